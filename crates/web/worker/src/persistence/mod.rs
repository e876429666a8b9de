//! Persistence: where a run is kept, and when it is written there.
//!
//! A `Persistence` reads a [`Run`] and returns [`Slice`]s, which the shell writes to IndexedDB. It changes the run
//! only to finish its current nanosecond, and to collect its disks' changes.
//!
//! - No reply or frame shows an acknowledged write before the store has it, apart from the frames of a seek that
//!   is under way (`keeper`).
//! - The store has the open branch with its disks, and the others as scenarios (`branches`). Opening another branch
//!   therefore writes everything again.
//! - A store that fails halts the run, until the user tries again or goes on in memory. Nothing is dropped meanwhile.
//! - The run's [kind](web_protocol::RunKind) decides whether a change saves it as a copy (`unsaved`).
//! - A stored run comes back as after a power failure, unless it has later steps (`revive`).

mod branches;
mod keeper;
pub(crate) mod revive;
#[cfg(test)]
mod tests;
mod unsaved;

use phrase::{Say as _, say};
use sim::world::World;
use sim_tools::timeline::BranchId;
use web_protocol::{MemoryReason, Refusal, RequestId, StorageStatus};
use web_store::{Slice, StoreError};

pub(crate) use self::branches::lacks_room_for_branch;
pub use self::keeper::Keeper;
pub(crate) use self::keeper::{Released, file_slice};
pub use self::revive::{ReviveError, Revived, StoredRun, revive};
use self::unsaved::AtRisk;
pub use self::unsaved::Changes;
use crate::reply::Reply;
use crate::run::Run;

/// Number of retries for a slice that the browser aborts.
const TRIES: u32 = 3;

/// The storage of one run.
pub(crate) struct Persistence {
    place: Place,
    /// Numbers the attempts to write. The result of an earlier attempt is ignored.
    attempt: u32,
    /// The number of slices in a row that have failed.
    failures: u32,
    /// The branch that the store has, or would get.
    branch: BranchId,
    /// The journal's change counter when it was last stored.
    journal_changes: u64,
    at_risk: AtRisk,
    /// Whether the run has had a store, or was refused one. Only the user saves it again.
    has_tried_store: bool,
}

/// Where a run is kept.
pub enum Place {
    /// Only in this worker.
    Memory(MemoryReason),
    /// In IndexedDB. With a status, the store has failed, and the run is halted.
    Store(Box<Keeper>, Option<StorageStatus>),
}

impl From<Keeper> for Place {
    fn from(keeper: Keeper) -> Place {
        Place::Store(Box::new(keeper), None)
    }
}

impl From<MemoryReason> for Place {
    fn from(why: MemoryReason) -> Place {
        Place::Memory(why)
    }
}

/// What the end of a slice means for its session.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Written {
    /// The slice is tried again, or no longer matters.
    Nothing,
    Done(Released),
    Halted,
    /// The store is gone, and the run must go on in memory.
    Lost(MemoryReason),
}

impl Persistence {
    pub(crate) fn new(place: Place, run: &Run) -> Persistence {
        Persistence {
            has_tried_store: matches!(place, Place::Store(..)),
            place,
            attempt: 0,
            failures: 0,
            branch: run.branch(),
            journal_changes: run.journal.changes(),
            at_risk: AtRisk::Nothing,
        }
    }

    // ---- state ----

    fn keeper(&self) -> Option<&Keeper> {
        if let Place::Store(keeper, _) = &self.place { Some(keeper) } else { None }
    }

    fn keeper_mut(&mut self) -> Option<&mut Keeper> {
        if let Place::Store(keeper, _) = &mut self.place { Some(keeper) } else { None }
    }

    pub(crate) fn status(&self, real_ns: u64) -> StorageStatus {
        match &self.place {
            Place::Memory(why) => StorageStatus::InMemory { why: *why },
            Place::Store(keeper, None) => keeper.status(real_ns),
            Place::Store(_, Some(status)) => status.clone(),
        }
    }

    pub(crate) fn memory_reason(&self) -> Option<MemoryReason> {
        if let Place::Memory(why) = self.place { Some(why) } else { None }
    }

    /// Whether the run has a store that works.
    pub(crate) fn is_stored(&self) -> bool {
        matches!(self.place, Place::Store(_, None))
    }

    pub(crate) fn is_halted(&self) -> bool {
        matches!(self.place, Place::Store(_, Some(_)))
    }

    /// Whether a store that works has yet to get something.
    pub(crate) fn is_behind(&self) -> bool {
        self.is_stored() && self.keeper().is_some_and(Keeper::is_behind)
    }

    /// Whether the run must wait for the store.
    pub(crate) fn is_waited_for(&self, real_ns: u64) -> bool {
        let is_slow = |keeper: &Keeper| keeper.is_stalled(real_ns) || keeper.is_storing_edit();
        self.is_halted() || self.keeper().is_some_and(is_slow)
    }

    /// Whether a frame may be shown at once.
    pub(crate) fn may_show(&self, run: &Run) -> bool {
        self.keeper().is_none_or(|keeper| keeper.may_show(run))
    }

    /// Returns the branches that did not fit into the store.
    pub(crate) fn omitted_branches(&self) -> &[BranchId] {
        self.keeper().map_or(&[], Keeper::omitted_branches)
    }

    // ---- writing ----

    /// Holds replies until the store has caught up, and returns those that need not wait.
    pub(crate) fn hold(&mut self, mut replies: Vec<Reply>) -> Vec<Reply> {
        if let Some(keeper) = self.keeper_mut() {
            keeper.hold(std::mem::take(&mut replies));
        }
        replies
    }

    /// Holds a request until everything is stored, or returns its refusal.
    pub(crate) fn flush(&mut self, id: RequestId) -> Option<Reply> {
        let message = match &mut self.place {
            Place::Store(keeper, None) => {
                keeper.flush(id);
                return None;
            }
            Place::Store(_, Some(status)) => status.say(),
            Place::Memory(_) => say!("this cluster is in memory only"),
        };
        Some((id, Err(Refusal::Storage { message })))
    }

    /// Makes the replay of an edit wait until the store has that edit.
    pub(crate) fn store_edit(&mut self) {
        self.keeper_mut().into_iter().for_each(Keeper::store_edit);
    }

    /// Writes the open branch in full if it is another one than before, and returns whether it is.
    pub(crate) fn follow_branch(&mut self, run: &Run) -> bool {
        let has_changed = std::mem::replace(&mut self.branch, run.branch()) != run.branch();
        if has_changed && let Some(keeper) = self.keeper_mut() {
            keeper.change_run(run.world());
            self.attempt += 1;
        }
        has_changed
    }

    /// Stores the other branches with the next slice.
    pub(crate) fn keep_branches(&mut self, run: &Run) {
        if let Some(keeper) = self.keeper_mut() {
            keeper.note_branches(run);
        }
    }

    /// Returns the slice that is due, with the number of this attempt. An idle run is written rarely.
    pub(crate) fn next_slice(
        &mut self,
        run: &mut Run,
        real_ns: u64,
        is_idle: bool,
    ) -> Option<(Slice, u32)> {
        let Place::Store(keeper, None) = &mut self.place else { return None };
        let changes = run.journal.changes();
        if std::mem::replace(&mut self.journal_changes, changes) != changes {
            keeper.note_journal(run);
        }
        // The first action on the host adds a disk.
        if !keeper.has_disks_of(run.world()) {
            keeper.change_run(run.world());
            self.attempt += 1;
        }
        Some((keeper.next_slice(run, real_ns, is_idle)?, self.attempt))
    }

    /// Handles the result of a slice's transaction. `world` is the run's latest.
    pub(crate) fn slice_ended(
        &mut self,
        world: &World,
        (number, attempt): (u64, u32),
        outcome: Result<(), StoreError>,
    ) -> Written {
        let Place::Store(keeper, halt) = &mut self.place else { return Written::Nothing };
        if attempt != self.attempt {
            keeper.old_slice_ended();
            return Written::Nothing;
        }
        let Err(error) = outcome else {
            self.failures = 0;
            return Written::Done(keeper.completed(number));
        };
        keeper.failed();
        if let StoreError::OutOfOrder { found, .. } = &error {
            keeper.begin_again(*found, world);
        }
        self.attempt += 1;
        self.failures += 1;
        match error {
            StoreError::Lost { .. } => Written::Lost(MemoryReason::TakenOver),
            StoreError::Deleted => Written::Lost(MemoryReason::Deleted),
            StoreError::Closed { .. }
            | StoreError::Aborted { .. }
            | StoreError::OutOfOrder { .. }
                if self.failures < TRIES =>
            {
                Written::Nothing
            }
            StoreError::Closed { .. }
            | StoreError::Aborted { .. }
            | StoreError::OutOfOrder { .. }
            | StoreError::Missing { .. }
            | StoreError::Newer { .. }
            | StoreError::Blocked
            | StoreError::Full { .. }
            | StoreError::Damaged(_) => {
                *halt = Some(error.into());
                Written::Halted
            }
        }
    }

    // ---- changing the place ----

    /// Ends a halt.
    pub(crate) fn try_again(&mut self) {
        if let Place::Store(_, halt) = &mut self.place
            && halt.take().is_some()
        {
            self.failures = 0;
        }
    }

    /// Moves the run to a new store or to memory, and returns the replies that have waited for the old store.
    pub(crate) fn move_to(&mut self, place: Place) -> Vec<Reply> {
        let old = std::mem::replace(&mut self.place, place);
        self.note_move();
        self.attempt += 1;
        self.failures = 0;
        let Place::Store(keeper, _) = old else { return Vec::new() };
        let (mut replies, flushes) = keeper.into_waiting();
        replies.extend(flushes.into_iter().filter_map(|id| self.flush(id)));
        replies
    }
}
