//! Tracks a follower's replication progress on the leader (Raft 5.3; thesis 10.2.1 for pipelining).
//!
//! ```text
//!            snapshot needed             acknowledged
//!  Probe ───────────────────▶ Snapshot ─────────────▶ Probe
//!    │ ▲                                                │
//!    │ └── rejected, unreachable ── Replicate ◀─────────┘
//!    └───────── acknowledged ────────▶
//! ```

use std::fmt;

use crate::inflights::Inflights;

/// How the leader sends entries to a follower.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ProgressState {
    /// The leader sends one append at a time until it finds the index at which the logs match.
    #[default]
    Probe,
    /// The leader pipelines appends without waiting for responses.
    Replicate,
    /// The leader sends no entries while the follower waits for a snapshot.
    Snapshot,
}

impl fmt::Display for ProgressState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Probe => "StateProbe",
            Self::Replicate => "StateReplicate",
            Self::Snapshot => "StateSnapshot",
        })
    }
}

/// The leader's record of a follower's replication progress.
///
/// Invariants: `match_index < next_index`; `pending_snapshot` is nonzero only in the `Snapshot` state; `inflights` is
/// non-empty only in the `Replicate` state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The last index at which both logs are known to agree.
    pub match_index: u64,
    /// The index of the next entry to send.
    pub next_index: u64,
    /// The highest commit index sent so far in this state.
    sent_commit: u64,
    /// How the leader currently sends entries to the follower.
    pub state: ProgressState,
    /// The index of the in-flight snapshot, or zero.
    pub pending_snapshot: u64,
    /// Whether the follower has responded since the last quorum check.
    pub recent_active: bool,
    /// Whether the leader must wait for a response before it sends another append.
    pub flow_paused: bool,
    /// The unacknowledged append messages.
    pub inflights: Inflights,
    /// Whether the follower is a learner.
    pub is_learner: bool,
}

impl Progress {
    pub(crate) fn new(next_index: u64, inflights: Inflights, is_learner: bool) -> Self {
        Self { next_index, inflights, is_learner, ..Self::default() }
    }

    /// Whether sending appends to the follower is paused.
    pub fn is_paused(&self) -> bool {
        match self.state {
            ProgressState::Probe | ProgressState::Replicate => self.flow_paused,
            ProgressState::Snapshot => true,
        }
    }

    fn reset(&mut self, state: ProgressState) {
        self.flow_paused = false;
        self.pending_snapshot = 0;
        self.state = state;
        self.inflights.reset();
    }

    pub(crate) fn become_probe(&mut self) {
        // After a delivered snapshot, there is no need to probe below its index.
        let after_snapshot = match self.state {
            ProgressState::Snapshot => self.pending_snapshot + 1,
            ProgressState::Probe | ProgressState::Replicate => 0,
        };
        self.reset(ProgressState::Probe);
        self.next_index = after_snapshot.max(self.match_index + 1);
        self.limit_sent_commit();
    }

    pub(crate) fn become_replicate(&mut self) {
        self.reset(ProgressState::Replicate);
        self.next_index = self.match_index + 1;
    }

    pub(crate) fn become_snapshot(&mut self, index: u64) {
        self.reset(ProgressState::Snapshot);
        self.pending_snapshot = index;
        self.next_index = index + 1;
        self.sent_commit = index;
    }

    /// Records that a non-empty append was sent.
    #[inline]
    pub(crate) fn sent_entries(&mut self, entries: u64, bytes: u64) {
        match self.state {
            ProgressState::Replicate => {
                self.next_index += entries;
                self.inflights.add(self.next_index - 1, bytes);
                self.flow_paused = self.inflights.is_full();
            }
            ProgressState::Probe => self.flow_paused = true,
            ProgressState::Snapshot => panic!("sending append in unhandled state StateSnapshot"),
        }
    }

    /// Whether sending `commit` could advance the follower's commit index.
    pub(crate) fn can_bump_commit(&self, commit: u64) -> bool {
        commit > self.sent_commit && self.sent_commit < self.next_index - 1
    }

    pub(crate) fn set_sent_commit(&mut self, commit: u64) {
        self.sent_commit = commit;
    }

    /// Records that the follower's log matches up to `index`. Returns false if the acknowledgment is stale.
    #[inline]
    pub(crate) fn maybe_update(&mut self, index: u64) -> bool {
        if index <= self.match_index {
            return false;
        }
        self.match_index = index;
        self.next_index = self.next_index.max(index + 1);
        self.flow_paused = false;
        true
    }

    /// Lowers the next index after the follower rejected the append that follows `rejected`. `hint` is the follower's
    /// guess at the last matching index. Returns false if the rejection is stale.
    pub(crate) fn maybe_decrease(&mut self, rejected: u64, hint: u64) -> bool {
        if self.state == ProgressState::Replicate {
            if rejected <= self.match_index {
                return false;
            }
            self.next_index = self.match_index + 1;
            self.limit_sent_commit();
            return true;
        }
        // Only one probe is outstanding at a time, so a response to any other append is stale.
        if self.next_index - 1 != rejected {
            return false;
        }
        self.next_index = rejected.min(hint.saturating_add(1)).max(self.match_index + 1);
        self.limit_sent_commit();
        self.flow_paused = false;
        true
    }

    /// Resets the progress of a follower that lost its log. Probing restarts from the rejected append.
    pub(crate) fn forget_match(&mut self, rejected: u64) {
        self.reset(ProgressState::Probe);
        self.match_index = 0;
        self.next_index = rejected + 1;
    }

    /// Lowers `sent_commit`, because messages beyond the next index were probably lost.
    fn limit_sent_commit(&mut self) {
        assert!(self.match_index < self.next_index, "what matches is not sent again");
        self.sent_commit = self.sent_commit.min(self.next_index - 1);
    }
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} match={} next={}", self.state, self.match_index, self.next_index)?;
        if self.is_learner {
            f.write_str(" learner")?;
        }
        if self.is_paused() {
            f.write_str(" paused")?;
        }
        if self.pending_snapshot > 0 {
            write!(f, " pendingSnap={}", self.pending_snapshot)?;
        }
        if !self.recent_active {
            f.write_str(" inactive")?;
        }
        if self.inflights.count() > 0 {
            write!(f, " inflight={}", self.inflights.count())?;
            if self.inflights.is_full() {
                f.write_str("[full]")?;
            }
        }
        Ok(())
    }
}
