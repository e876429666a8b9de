//! The branches that a server takes, for a caller that explains them.
//!
//! A server reports a [`Decision`] where it takes the branch, and only if [`Effects::wants_decisions`] is set. A decision
//! says what the server did. Whether its data is durable depends on the disk.
//!
//! Only the copy of a run that finds a step's stages asks for decisions, and no fingerprint includes them.

use std::fmt;

use super::{Effects, ServerEvent};
use crate::snap::SnapName;

/// A branch that a server has taken, with its arguments.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Decision {
    /// Raft has turned down a message.
    Raft(raft::Decision),
    /// A `Ready` has entries for `MemoryStorage.Append`.
    Append {
        /// The first entry.
        first: u64,
        /// The last entry.
        last: u64,
        /// Whether they replace stored entries.
        replaces: bool,
    },
    /// A committed entry was not applied, because it is not above the consistent index.
    EntrySkipped {
        /// The entry.
        index: u64,
        /// The store's consistent index.
        consistent_index: u64,
    },
    /// The last fsync of a backend commit has ended.
    BatchCommitted {
        /// The last entry that was applied before it.
        applied: u64,
        /// The index that it has saved. Before 3.5, only an entry that changes a key moves it.
        consistent_index: u64,
    },
    /// The backend is committed, so the server starts to write this snapshot file.
    SnapshotFileBegun(SnapName),
    /// The last fsync of this snapshot file has ended, so the server records it in the WAL.
    SnapshotFileSaved(SnapName),
    /// The backend is locked, and is being copied.
    DefragmentationBegun,
    /// The copy has replaced the backend.
    Defragmented,
}

impl Effects {
    pub(super) fn decide(&mut self, decision: Decision) {
        if self.wants_decisions {
            self.trace.push(ServerEvent::Decided(decision));
        }
    }
}

/// Holds raft's decision about a message until the server takes it.
#[derive(Debug, Clone, Default)]
pub(super) struct RaftDecision(pub(super) Option<raft::Decision>);

impl raft::Logger for RaftDecision {
    #[inline]
    fn enabled(&self) -> bool {
        false
    }

    fn log(&self, _: raft::Level, _: fmt::Arguments<'_>) {}

    fn decided(&mut self, decision: raft::Decision) {
        self.0 = Some(decision);
    }
}
