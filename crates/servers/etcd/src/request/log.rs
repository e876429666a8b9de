//! Requests to snapshot or compact the raft log on demand. Real etcd does both automatically and has no API for them.

use serde::{Deserialize, Serialize};

/// An operation on the raft log of the server that receives the request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogWork {
    /// Takes a snapshot now, without waiting for `--snapshot-count` entries.
    TakeSnapshot,
    /// Drops entries from memory up to `index`, which becomes the sentinel. A snapshot must cover the entries.
    Compact {
        /// The last entry to drop.
        index: u64,
    },
    /// Moves the next snapshot to an entry. Later snapshots, and those after a restart, follow `--snapshot-count` again.
    SnapshotAt {
        /// The entry that triggers the snapshot when it is applied.
        index: u64,
    },
}

/// Why an operation on the raft log was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum LogRefusal {
    /// No entry has been applied since the last snapshot.
    #[error("no entry was applied since the snapshot at index {0} (ErrSnapOutOfDate)")]
    Unchanged(u64),
    /// A restart needs the entry.
    #[error("the last snapshot covers entries up to {0}; later ones are needed for a restart")]
    NotCovered(u64),
    /// The entry is not in memory any more.
    #[error("entries up to {0} are compacted already (ErrCompacted)")]
    Compacted(u64),
    /// A snapshot is being sent. After a compaction, the follower would immediately need another snapshot.
    #[error("a snapshot is on its way to another member, which will need the entries after it")]
    SnapshotUnderWay,
    /// The entry can no longer trigger a snapshot.
    #[error("entries up to {0} are applied already")]
    Applied(u64),
}
