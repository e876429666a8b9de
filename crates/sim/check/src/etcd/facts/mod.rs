//! Tracks the cluster state that all checks share. This module reports no violations.
//!
//! ```text
//! shadow          each server's log, durable log and raft state; the committed log
//!   ↓
//! configurations  the members, on each server and at each index
//!   ↓
//! replay          the committed log applied once to the model: each entry's effect
//! ```
//!
//! The facts are updated for a whole step before any check runs. The step's changes are in its [`StepChanges`] and in the
//! server's [`Shadow`](shadow::Shadow).
//!
//! The model keeps the history of keys by revision, and of leases, alarms and users by log index, so a server that lags
//! is compared with the state that it should have. Its memory is bounded unless a server stays down: it forgets an
//! entry that all servers have once 50,000 newer entries are committed, or 4,096 if the entry is 30 seconds old.

mod access;
pub(super) mod configurations;
pub(super) mod digest;
pub(super) mod durable;
pub(super) mod log;
pub(super) mod metadata;
pub(super) mod model;
mod read;
pub(super) mod replay;
pub(super) mod shadow;
pub(super) mod users;

use configurations::Configurations;
use phrase::Text;
use replay::{Replay, Replayed};
use shadow::Shadows;
use sim_core::base::SECOND_NS;
use sim_core::machine::Machine;

use super::Step;
use crate::Past;

/// The cluster state that all checks share.
#[derive(Clone, Debug)]
pub(super) struct Facts {
    /// [`ENTRIES_KEPT`], or fewer in tests.
    pub(super) entries_kept: u64,
    /// A commit index, and when it was reached. Its entries are the next to be dropped.
    pub(super) aging: (u64, u64),
    pub(super) shadows: Shadows,
    pub(super) configurations: Configurations,
    pub(super) replay: Replay,
    pub(super) past: Past,
    /// The number of the [history](super::lineage) that these facts describe.
    pub(super) history: u32,
    /// Whether the servers' logs have entries from before these checks began.
    pub(super) is_resumed: bool,
}

/// The number of newer entries after which a committed entry is dropped, once all servers have it and agree on it. A
/// simulation can therefore run for days.
const ENTRIES_KEPT: u64 = 50_000;
/// The same for an entry whose request has long since timed out. Each checkpoint of a run holds the entries.
const OLD_ENTRIES_KEPT: u64 = 4_096;
const OLD_NS: u64 = 30 * SECOND_NS;

/// The facts that a step added.
#[derive(Debug, Default)]
pub(super) struct StepChanges {
    /// The highest known commit index before the step.
    pub(super) committed_before: u64,
    /// The entry whose configuration took effect for the first time on any server.
    pub(super) entered: Option<u64>,
    /// The newly committed entries.
    pub(super) replayed: Vec<Replayed>,
    /// The reason why the replay stopped, if it did.
    pub(super) lost: Option<Text>,
    /// Requests before this one have been forgotten.
    pub(super) forgotten: Option<u64>,
}

impl Facts {
    pub(super) fn new(machines: &[Machine]) -> Facts {
        Facts {
            entries_kept: ENTRIES_KEPT,
            aging: (0, 0),
            shadows: Shadows::new(machines),
            configurations: Configurations::default(),
            replay: Replay::new(),
            past: Past::default(),
            history: 0,
            is_resumed: false,
        }
    }

    /// Creates the facts of a new history, which begins with the data of one machine.
    pub(super) fn of_fork(machines: &[Machine], first: &Machine, history: u32) -> Facts {
        let shadows = Shadows::after(machines, durable::newest_snapshot(&first.disk).unwrap_or(0));
        let mut facts = Facts { shadows, history, ..Facts::new(&[]) };
        facts.replay.takes_store = facts.shadows.unseen > 0;
        facts
    }

    /// Starts the replay from an empty store after this entry. The replay is impossible if only newer snapshots remain.
    pub(super) fn begin_after(&mut self, index: u64) {
        if self.shadows.unseen == index {
            self.replay.begin_after(index);
        }
    }

    /// Updates the facts for one server step. Returns `None` if the server is not taking part in consensus.
    pub(super) fn follow(&mut self, step: &Step<'_>, now_ns: u64) -> Option<StepChanges> {
        self.shadows.follow(step.machine, &step.effects.trace);
        let shadow = self.shadows.of(step.node);
        if !shadow.is_up {
            return None;
        }
        let unseen = self.shadows.unseen;
        let entered = self.configurations.follow(shadow, step.machine, unseen);
        let committed_before = self.shadows.committed.last_index();
        self.shadows.commit(step.node);
        self.replay.proposed(&step.effects.trace);
        let mut changes = StepChanges { committed_before, entered, ..StepChanges::default() };
        self.replay.follow(self.shadows.committed.last_index(), step.machine, &mut changes);
        changes.forgotten = self.forget(now_ns);
        Some(changes)
    }

    /// Drops old entries once there are many. Returns the first request that is still remembered.
    fn forget(&mut self, now_ns: u64) -> Option<u64> {
        let (index, since_ns) = self.aging;
        let last = self.shadows.committed.last_index();
        let newer = last.saturating_sub(index);
        if newer < self.entries_kept && (newer < OLD_ENTRIES_KEPT || now_ns < since_ns + OLD_NS) {
            return None;
        }
        self.aging = (last, now_ns);
        let first_kept = self.shadows.everywhere(index);
        if first_kept <= self.shadows.unseen + 1 || !self.shadows.agree_at(first_kept) {
            return None;
        }
        self.shadows.forget_before(first_kept);
        Some(self.replay.forget_before(first_kept))
    }
}
