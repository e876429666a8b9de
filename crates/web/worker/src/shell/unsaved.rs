//! Saves a visited run as a copy at the user's first change.
//!
//! A changed run that is not stored waits in memory after the user has left it, until the user discards it or the page
//! closes. The page lists those runs, and asks before it closes.

use std::rc::Rc;

use web_protocol::{Answer, Event, MemoryReason, Opening, Refusal, RunId, Unsaved, UnsavedRun};

use super::Shell;
use super::home::Parked;
use crate::persistence::Changes;
use crate::session::Session;

/// The runs with their descriptions, oldest first.
#[derive(Default)]
pub(super) struct ChangedRuns(Vec<(Parked, UnsavedRun)>);

impl ChangedRuns {
    /// Takes a run that would otherwise end, and keeps it if it has unsaved changes.
    pub(super) fn keep(&mut self, parked: Option<Parked>) {
        let Some(mut parked) = parked.filter(|it| it.session.changes() != Changes::None) else {
            return;
        };
        // If this was the user's cluster, another one has taken its place.
        if parked.session.memory_reason() != Some(MemoryReason::Visiting) {
            parked.session.go_on_in_memory(MemoryReason::Visiting);
        }
        let run = parked.session.run();
        let description = UnsavedRun {
            id: parked.id,
            title: run.world().recorded().title().map(str::to_owned),
            last_change: run.last_change(),
            newest_ns: run.world().now_ns(),
        };
        self.0.push((parked, description));
    }

    /// Removes the newest run that matches.
    pub(super) fn take(&mut self, is_wanted: impl Fn(&Parked) -> bool) -> Option<Parked> {
        let at = self.0.iter().rposition(|(parked, _)| is_wanted(parked))?;
        Some(self.0.remove(at).0)
    }

    pub(super) fn discard(&mut self, runs: &[RunId]) {
        self.0.retain(|(parked, _)| !runs.contains(&parked.id));
    }
}

impl Shell {
    pub(super) fn needs_copy(&self) -> bool {
        self.session.borrow().as_ref().is_some_and(|it| it.changes() == Changes::NeedCopy)
    }

    /// If this fails, the page warns of unsaved changes, and *Save a copy* reports the reason.
    pub(super) async fn save_copy(self: &Rc<Self>) {
        let previous = self.find_home().await.ok().flatten().map(|entry| entry.id());
        match self.keep().await {
            Ok(_) => self.say(&Event::Copied(previous)),
            Err(_) => self.session.borrow_mut().iter_mut().for_each(Session::give_up_copy),
        }
    }

    /// Opens a changed run. After a double click, it is open already.
    pub(super) async fn reopen_changed(self: &Rc<Self>, run: RunId) -> Result<Answer, Refusal> {
        if self.parking.borrow().changed.0.iter().any(|(parked, _)| parked.id == run) {
            self.park().await;
        }
        let parked = self.parking.borrow_mut().changed.take(|parked| parked.id == run);
        if let Some(parked) = parked {
            self.stage(parked.resume(), Opening::Changed { is_linked: false });
        }
        Ok(Answer::Done)
    }

    /// Sends the state of the unsaved work, if it has changed.
    pub(super) fn report_unsaved(&self) {
        let (open, parking) = (self.session.borrow(), self.parking.borrow());
        let left: Vec<_> = parking.changed.0.iter().map(|(_, run)| run.clone()).collect();
        let unsaved = Unsaved {
            exists: !left.is_empty()
                || open.iter().chain(parking.sessions()).any(Session::has_unsaved_work),
            is_open: open.as_ref().is_some_and(|it| it.changes() == Changes::NeedWarning),
            left,
        };
        if *self.unsaved.borrow() != unsaved {
            self.say(&Event::Unsaved(unsaved.clone()));
            self.unsaved.replace(unsaved);
        }
    }
}
