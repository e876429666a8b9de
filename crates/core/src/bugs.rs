//! Injected bugs: defects from etcd or similar servers that the simulator can switch on.
//!
//! [`raft::Bugs`] covers the raft core, and this module covers the server around it. Each bug is a single condition at
//! the place that enforces the rule. Without the cargo feature `bugs`, no bug is ever active.

use serde::{Deserialize, Serialize};

/// A bug that can be injected into the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Bug {
    /// A follower acknowledges an append before its log is durable.
    AcknowledgeBeforeSync,
    /// A leader serves reads based on its lease, which is safe only if the clocks are accurate.
    ReadByLease,
    /// The WAL is truncated at any corrupt record, not only at a torn tail.
    CutAtAnyDamage,
    /// A new segment is written to before its name is durable (etcd 6368).
    SegmentNameNotSynced,
    /// A failed fsync is retried. The retry succeeds because the pages were marked clean.
    SyncRetried,
    /// A crash loses a scheduled compaction and its revision (etcd 17780). In the affected releases, a compaction at a
    /// tombstone's revision also removed the tombstone.
    ScheduledRevisionForgotten,
    /// A tombstone at the compact revision is removed (etcd 18089).
    TombstoneRemoved,
    /// The consistent index is committed separately from the data that it covers (etcd 13766).
    IndexApartFromData,
    /// The snapshot directory is not synced (etcd 22340).
    SnapshotNameNotSynced,
    /// A slow watcher resumes at the current revision, even if events that it missed were compacted (etcd 17529).
    SlowWatcherSkips,
    /// A former leader keeps revoking leases (etcd 15247).
    FormerLeaderRevokes,
    /// Startup skips WAL entries at or below the snapshot index, but keeps the entries that they overwrite (etcd
    /// 22442).
    OverwriteSkipped,
    /// A server accepts messages from removed members.
    AcceptsRemovedMember,
    /// A compaction loses the keys that were deleted and put again at its revision (etcd 22376).
    ReplacedKeysLost,
    /// A promotion is not saved in the database (etcd 19557).
    PromotionNotSaved,
    /// Only the member that answers the client checks a transaction's reads (etcd 18667).
    ReadsCheckedOnce,
    /// Permissions are not checked in nested transactions (CVE-2026-33343).
    NestedTxnUnchecked,
}

/// A set of injected bugs for the server and its raft core. The default is empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bugs {
    /// The bugs injected into the raft core.
    pub core: raft::Bugs,
    own: u32,
}

impl Bugs {
    /// The empty set.
    pub const NONE: Bugs = Bugs { core: raft::Bugs::NONE, own: 0 };

    /// Returns the set with `bug` added.
    #[must_use]
    pub const fn with(self, bug: Bug) -> Self {
        Self { own: self.own | 1 << bug as u32, ..self }
    }

    /// Returns the set with a raft bug added.
    #[must_use]
    pub const fn with_core(self, bug: raft::Bug) -> Self {
        Self { core: self.core.with(bug), ..self }
    }

    /// Whether `bug` is active.
    pub const fn has(self, bug: Bug) -> bool {
        cfg!(feature = "bugs") && self.own & 1 << bug as u32 != 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_is_broken_only_by_its_own_bug_and_only_with_the_feature() {
        let bugs = Bugs::default().with(Bug::SyncRetried);
        assert_eq!(bugs.has(Bug::SyncRetried), cfg!(feature = "bugs"), "it was put in");
        assert!(!bugs.has(Bug::AcknowledgeBeforeSync), "another one was not");
        assert!(!Bugs::default().has(Bug::SyncRetried), "nothing is broken unasked");
    }
}
