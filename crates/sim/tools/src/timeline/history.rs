//! The history of one run: [checkpoints](super::checkpoints) of the world, marks for notable events, and the requests of
//! external clients.

use std::sync::Arc;

use phrase::{Phrase, say};
use sim::base::MarkKind;
use sim::invariant::Violation;
use sim::trace::Mark;
use sim::view::timeline::RequestRow;
use sim::world::{Delivery, World};

use super::Wanted;
use super::checkpoints::Checkpoints;

/// The maximum number of marks. Plain actions are dropped first, since each external request is one.
const MARKS_MAX: usize = 2_000;
/// The maximum number of requests. A scenario has no more lines, but a live cluster can go on.
const REQUESTS_MAX: usize = 100_000;

/// Whether the replay of a resumed run's lines arrives at the world that was stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Past {
    /// It does, or there is no such replay.
    Same,
    /// The replay has not got that far.
    Unchecked,
    /// It does not.
    Differs,
}

impl Past {
    /// Returns a warning for the user, if one is needed.
    pub fn notice(self) -> Option<Phrase> {
        (self == Past::Differs).then(|| {
            say!(
                "This cluster's past replays differently, probably because another version of Quorarium saved it. Its servers keep the data that was saved, but earlier steps, edits and links use the replay."
            )
        })
    }
}

/// The checkpoints and marks of one run.
#[derive(Clone)]
pub struct History {
    pub(super) checkpoints: Checkpoints,
    /// In event order.
    marks: Vec<Arc<Mark>>,
    /// The requests of external clients, in event order.
    requests: Vec<Arc<RequestRow>>,
    /// The number of changes to `requests`.
    request_changes: u64,
    /// The number of violations that already have a mark.
    violations: usize,
    /// The same for the replay from before the resume, which counts its own.
    recalled_violations: usize,
    /// The event at which the run was resumed, if it was.
    pub(super) resumed: u64,
    /// The first event of an edit that has taken over the earlier checkpoints of its original, or 0.
    pub(super) diverged: u64,
    /// The world of the resume, unless the replay of the past is known to arrive at it. Later events replay from it.
    stored: Option<Arc<World>>,
    /// Whether the replay of the past is known to miss that world.
    past_differs: bool,
}

impl History {
    /// Starts a history with this world. The run may have been resumed at a later event.
    pub(super) fn new(first: &World, resumed: u64) -> History {
        History {
            checkpoints: Checkpoints::new(first),
            marks: Vec::new(),
            requests: Vec::new(),
            request_changes: 0,
            violations: 0,
            recalled_violations: 0,
            resumed,
            diverged: 0,
            stored: None,
            past_differs: false,
        }
    }

    /// Starts the history of a resumed world, whose past is replayed from `first`.
    pub(super) fn with_past(first: &World, stored: &World) -> History {
        let mut history = History::new(first, stored.event());
        let stored = Arc::new(stored.checkpoint());
        history.checkpoints.push(Arc::clone(&stored));
        history.stored = Some(stored);
        history
    }

    pub(super) fn marks(&self) -> &[Arc<Mark>] {
        &self.marks
    }

    pub(super) fn requests(&self) -> &[Arc<RequestRow>] {
        &self.requests
    }

    pub(super) fn request_changes(&self) -> u64 {
        self.request_changes
    }

    pub(super) fn first(&self) -> &World {
        self.checkpoints.first()
    }

    pub(super) fn resumed(&self) -> u64 {
        self.resumed
    }

    pub(super) fn stored(&self) -> Option<&World> {
        self.stored.as_deref()
    }

    pub(super) fn past(&self) -> Past {
        match (&self.stored, self.past_differs) {
            (None, _) => Past::Same,
            (Some(_), false) => Past::Unchecked,
            (Some(_), true) => Past::Differs,
        }
    }

    /// Records whether the replay of the past has arrived at the stored world.
    pub(super) fn judge_past(&mut self, is_same: bool) {
        if is_same {
            self.stored = None;
        }
        self.past_differs = self.stored.is_some();
    }

    /// Replays the next event. A replay of the past that misses the stored world continues with that world, because the
    /// later actions were given to it.
    pub(super) fn step_again(&mut self, world: &mut World, newest: &World) -> Option<u64> {
        let is_past = world.event() < self.resumed;
        let event = world.step_again(newest);
        let Some(stored) = self.stored.as_deref() else { return event };
        let has_missed = event.is_none()
            || world.now_ns() > stored.now_ns()
            || world.event() == stored.event() && world.fingerprint() != stored.fingerprint();
        if is_past && has_missed {
            *world = stored.clone();
            self.past_differs = true;
            return Some(world.event());
        }
        event
    }

    /// Records the latest event of the run. `destination` is the target of its seek.
    pub(super) fn note(&mut self, world: &mut World, destination: Option<&Wanted>) {
        self.violations = self.note_event(world, self.violations);
        self.checkpoints.follow(world, world, destination);
    }

    /// Records a replayed event from before the resume.
    pub(super) fn note_recalled(&mut self, world: &mut World, newest: &World) {
        // A replay that differs can have more events. Their numbers belong to the resumed run.
        if world.event() > self.resumed {
            world.take_marks();
            return;
        }
        self.recalled_violations = self.note_event(world, self.recalled_violations);
        if world.event() < self.resumed {
            self.checkpoints.follow(world, newest, Some(&Wanted::Event(self.resumed)));
        }
    }

    /// Adds the last event's marks and requests, and the violations after the first `known`. Returns the number of all
    /// violations.
    fn note_event(&mut self, world: &mut World, known: usize) -> usize {
        let mut marks = world.take_marks();
        let violations = world.checks().results().violations();
        if !marks.is_empty() || violations.len() > known {
            marks.extend(violations.iter().skip(known).map(violation_mark));
            self.insert(marks);
        }
        if !world.deliveries().is_empty() {
            self.note_requests(world);
        }
        violations.len()
    }

    fn note_requests(&mut self, world: &World) {
        for delivery in world.deliveries() {
            let end = self.requests.partition_point(|row| row.event <= world.event());
            if let Some(row) = delivery.row(world) {
                self.requests.insert(end, Arc::new(row));
                self.request_changes += 1;
            } else if let Delivery::Lost(client, id) = *delivery
                && let Some(row) = self.requests[..end]
                    .iter_mut()
                    .rfind(|row| (row.client, row.id, row.is_lost) == (client, id, false))
            {
                Arc::make_mut(row).is_lost = true;
                self.request_changes += 1;
            }
        }
        if self.requests.len() > REQUESTS_MAX {
            self.requests.drain(..REQUESTS_MAX / 10);
        }
    }

    fn insert(&mut self, marks: Vec<Mark>) {
        for mark in marks {
            let place = self.marks.partition_point(|other| other.event <= mark.event);
            // An action's mark also covers its immediate effects.
            match place.checked_sub(1).map(|last| &mut self.marks[last]) {
                Some(last) if last.event == mark.event && last.kind == MarkKind::Act => {
                    *last = Arc::new(Mark { kind: mark.kind, ..Mark::clone(last) });
                }
                _ => self.marks.insert(place, Arc::new(mark)),
            }
        }
        while self.marks.len() > MARKS_MAX {
            let older = &self.marks[..MARKS_MAX / 2];
            self.marks
                .remove(older.iter().position(|mark| mark.kind == MarkKind::Act).unwrap_or(0));
        }
    }

    /// Returns the last checkpoint for which `is_before` is true, or else the first checkpoint.
    pub(super) fn last(&self, is_before: impl Fn(&World) -> bool) -> &Arc<World> {
        let last = self.checkpoints.last(&is_before);
        match &self.stored {
            Some(stored) if last.event() < stored.event() && is_before(stored) => stored,
            Some(_) | None => last,
        }
    }

    /// Discards the history after this world's event.
    pub(super) fn cut(&mut self, last: &World) {
        self.checkpoints.cut(last.event());
        self.marks.retain(|mark| mark.event <= last.event());
        if last.event() < self.resumed {
            self.stored = None;
            self.past_differs = false;
        }
        self.resumed = self.resumed.min(last.event() + 1);
        self.diverged = self.diverged.min(last.event() + 1);
        self.requests.retain(|row| row.event <= last.event());
        self.violations = last.checks().results().violations().len();
    }
}

pub(crate) fn violation_mark(violation: &Violation) -> Mark {
    Mark {
        event: violation.event,
        at_ns: violation.virtual_ns,
        kind: MarkKind::Violation,
        node: violation.nodes.first().copied(),
        text: say!("violates {}: {}", violation.invariant.id(), violation.detail),
        reason: None,
    }
}
