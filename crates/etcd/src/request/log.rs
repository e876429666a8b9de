//! What etcd does with its raft log by itself, on request: its own API has no call for it.

use serde::{Deserialize, Serialize};

/// One piece of that work, on the server that is asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogWork {
    /// Takes a snapshot now, and not only after `--snapshot-count` entries.
    TakeSnapshot,
    /// Drops entries from memory up to this one, which becomes the sentinel. Entries that no snapshot
    /// covers stay.
    Compact {
        /// The last entry that goes.
        index: u64,
    },
}

/// Why it is not done.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum LogRefusal {
    /// A snapshot would be the one that is there.
    #[error("no entry was applied since the snapshot at index {0} (ErrSnapOutOfDate)")]
    Unchanged(u64),
    /// A restart needs the entry.
    #[error("the last snapshot covers entries up to {0}; later ones are needed for a restart")]
    NotCovered(u64),
    /// The entry is not in memory any more.
    #[error("entries up to {0} are compacted already (ErrCompacted)")]
    Compacted(u64),
    /// Or the follower would need the next snapshot as soon as it has this one.
    #[error("a snapshot is on its way to another member, which will need the entries after it")]
    SnapshotUnderWay,
}
