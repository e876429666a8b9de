//! Keeps the user's cluster while the user is elsewhere, and brings it back.
//!
//! Only the workbench opens a saved cluster. Leaving it parks the session and releases its lock, so that another tab can
//! open it. A parked session goes on as it was, unless its store has changed since.

use std::rc::Rc;

use super::unsaved::ChangedRuns;
use super::{Shell, Store};
use crate::session::Session;
use web_protocol::{
    Answer, Event, MemoryReason, Opening, Refusal, RunId, RunKind, Saved, StorageStatus,
};
use web_store::lock::Ask;
use web_store::{Records, Writer, layout, registry};

/// The sessions that the user has left.
#[derive(Default)]
pub(super) struct Parking {
    /// A saved cluster, with its number and the state of its store at that time.
    stored: Option<(u32, Parked, Stamp)>,
    /// The user's cluster, if only this tab has all of it. A store that has stopped working stays locked.
    unsaved: Option<(Parked, Option<Store>)>,
    /// The run of a link or a scenario, until another run opens.
    visited: Option<Parked>,
    pub(super) changed: ChangedRuns,
}

pub(super) struct Parked {
    pub(super) id: RunId,
    pub(super) session: Session,
    was_playing: bool,
}

/// A store's writer record and checkpoint.
pub(super) type Stamp = (Option<Vec<u8>>, Vec<(u32, Vec<u8>)>);

pub(super) fn stamp(records: &Records) -> Stamp {
    (records.writer.clone(), records.checkpoint.clone())
}

impl Parked {
    pub(super) fn resume(mut self) -> Session {
        self.session.resume(self.was_playing);
        self.session
    }
}

impl Parking {
    pub(super) fn take_stored(&mut self, number: u32) -> Option<(Parked, Stamp)> {
        let (_, parked, stamp) = self.stored.take_if(|(own, ..)| *own == number)?;
        Some((parked, stamp))
    }

    /// Frees the memory of the saved cluster. It then opens as after a reload.
    pub(super) fn forget_stored(&mut self) {
        self.stored.take_if(|(_, parked, _)| !parked.session.has_unsaved_work());
    }

    /// Releases the lock of a saved cluster that the user wants as it is stored.
    pub(super) fn release(&mut self, number: u32) {
        if matches!(&self.unsaved, Some((_, Some(store))) if store.number == number) {
            self.forget_unsaved();
        }
    }

    pub(super) fn forget_unsaved(&mut self) {
        self.changed.keep(self.unsaved.take().map(|(parked, _)| parked));
    }

    pub(super) fn forget_visited(&mut self) {
        self.changed.keep(self.visited.take());
    }

    /// Lists the sessions that the workbench can return to.
    pub(super) fn sessions(&self) -> impl Iterator<Item = &Session> {
        let stored = self.stored.iter().map(|(_, parked, _)| parked);
        let unsaved = self.unsaved.iter().map(|(parked, _)| parked);
        stored.chain(unsaved).chain(&self.visited).map(|parked| &parked.session)
    }
}

impl Shell {
    pub(super) async fn hello(self: &Rc<Self>) -> Result<Answer, Refusal> {
        if self.has_cluster().await { self.enter().await } else { self.welcome().await }
    }

    pub(super) async fn leave(self: &Rc<Self>) -> Result<Answer, Refusal> {
        self.park().await;
        self.say(&Event::Left);
        Ok(Answer::Done)
    }

    pub(super) async fn enter(self: &Rc<Self>) -> Result<Answer, Refusal> {
        let is_welcome =
            self.session.borrow().as_ref().is_some_and(|it| it.run().kind() == RunKind::Welcome);
        if self.session.borrow().is_some() && !is_welcome {
            return Ok(Answer::Done);
        }
        let visited = self.parking.borrow_mut().visited.take();
        if let Some(visited) = visited {
            self.stage(visited.resume(), Opening::Continued);
        } else if self.is_embedded.get() {
            self.begin_in_memory(MemoryReason::Visiting);
        } else if !is_welcome || self.has_cluster().await || self.keep().await.is_err() {
            // Opening the store reports why Welcome's cluster could not be saved.
            return self.come_home(Ask::IfAvailable).await;
        }
        Ok(Answer::Done)
    }

    /// Closes the current session and opens the user's cluster.
    pub(super) async fn come_home(self: &Rc<Self>, ask: Ask) -> Result<Answer, Refusal> {
        // The notice has said that taking the cluster back discards this copy.
        if ask == Ask::Steal && self.memory_reason() == Some(MemoryReason::TakenOver) {
            self.discard();
        }
        self.park().await;
        self.parking.borrow_mut().forget_visited();
        let unsaved = self.parking.borrow_mut().unsaved.take_if(|_| ask != Ask::Steal);
        if let Some((parked, store)) = unsaved {
            self.store.replace(store);
            self.stage(parked.resume(), Opening::Resumed);
        } else {
            self.open_home(ask).await;
        }
        Ok(Answer::Done)
    }

    async fn has_cluster(&self) -> bool {
        let has_unsaved = self.parking.borrow().unsaved.is_some();
        has_unsaved
            || match registry::list().await.map_err(StorageStatus::from) {
                Ok(list) => !list.is_empty(),
                Err(status) => !matches!(status, StorageStatus::Missing { .. }),
            }
    }

    pub(super) fn memory_reason(&self) -> Option<MemoryReason> {
        self.session.borrow().as_ref()?.memory_reason()
    }

    /// Stores all changes of the session, and removes it with its store.
    async fn take_session(self: &Rc<Self>) -> Option<(Parked, Option<Store>)> {
        let was_playing =
            self.session.borrow().as_ref().is_some_and(|it| it.run().player().is_playing());
        self.come_to_rest().await;
        self.flush_words();
        let store = self.store.take();
        Some((Parked { id: self.run.get(), session: self.session.take()?, was_playing }, store))
    }

    /// Closes the session. It stays in memory only if it has unsaved changes.
    pub(super) async fn close(self: &Rc<Self>) {
        let parked = self.take_session().await.map(|(parked, _)| parked);
        self.parking.borrow_mut().changed.keep(parked);
    }

    /// Closes the session, and keeps it in memory.
    pub(super) async fn park(self: &Rc<Self>) {
        let Some((parked, store)) = self.take_session().await else { return };
        match (parked.session.memory_reason(), store) {
            _ if parked.session.run().kind().rules().saved == Saved::Never => {}
            (Some(MemoryReason::Visiting), _) => self.parking.borrow_mut().visited = Some(parked),
            (None, Some(store)) if parked.session.is_stored() => {
                let stamp = own_stamp(&store).await;
                self.parking.borrow_mut().stored = stamp.map(|it| (store.number, parked, it));
            }
            (_, store) => {
                let mut parking = self.parking.borrow_mut();
                parking.forget_unsaved();
                parking.unsaved = Some((parked, store));
            }
        }
    }
}

/// Returns the stamp of a store, unless another tab has taken it over. A store that cannot be read now is read again on
/// return, which reports the error.
async fn own_stamp(store: &Store) -> Option<Stamp> {
    let records = store.database.read(&[layout::Store::Meta]).await.ok()?;
    let writer = Writer::decode(records.writer.as_deref()?).ok()?;
    (writer.epoch == store.epoch).then(|| stamp(&records))
}
