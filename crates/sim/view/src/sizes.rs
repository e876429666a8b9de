//! A server's sizes at one time, and the events that bring them down.
//!
//! Saved clusters store a [`Metric`] and a [`CauseKind`] by its position, so add new ones at the end.

use std::ops::{Index, IndexMut};

use serde::{Deserialize, Serialize};

/// A number that is measured on each server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Metric {
    /// The length of the WAL's segments or of the transaction logs, with their preallocated space.
    WalBytes,
    /// The number of those files.
    WalFiles,
    /// The length of the snapshot files.
    SnapshotBytes,
    /// Their number.
    SnapshotFiles,
    /// The entries or transactions that a restart would replay.
    ReplayEntries,
    /// Their size.
    ReplayBytes,
    /// The entries that a running server has applied, and this one has not.
    LagEntries,
    /// etcd's entries in memory.
    RaftLogEntries,
    /// The size of their data.
    RaftLogBytes,
    /// The size of etcd's database.
    DbBytes,
    /// That size without the free pages.
    DbInUseBytes,
    /// ZooKeeper's znodes, without the built-in ones.
    Znodes,
    /// The size of all paths and data in the tree.
    DataBytes,
}

impl Metric {
    /// The number of metrics.
    pub const COUNT: usize = Metric::DataBytes as usize + 1;

    /// Returns the name of its column in exported data.
    pub fn column(self) -> &'static str {
        match self {
            Metric::WalBytes => "wal_bytes",
            Metric::WalFiles => "wal_files",
            Metric::SnapshotBytes => "snapshot_bytes",
            Metric::SnapshotFiles => "snapshot_files",
            Metric::ReplayEntries => "replay_entries",
            Metric::ReplayBytes => "replay_bytes",
            Metric::LagEntries => "lag_entries",
            Metric::RaftLogEntries => "raft_log_entries",
            Metric::RaftLogBytes => "raft_log_bytes",
            Metric::DbBytes => "db_size_bytes",
            Metric::DbInUseBytes => "db_size_in_use_bytes",
            Metric::Znodes => "znodes",
            Metric::DataBytes => "data_bytes",
        }
    }

    /// Whether its unit is bytes.
    pub fn is_bytes(self) -> bool {
        self.column().ends_with("_bytes")
    }
}

/// The value of each metric. Those of another engine are 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sizes(pub [u64; Metric::COUNT]);

impl Sizes {
    /// Returns the larger value of each metric.
    #[must_use]
    pub fn larger(&self, other: &Sizes) -> Sizes {
        Sizes(std::array::from_fn(|at| self.0[at].max(other.0[at])))
    }
}

impl Index<Metric> for Sizes {
    type Output = u64;

    fn index(&self, metric: Metric) -> &u64 {
        &self.0[metric as usize]
    }
}

impl IndexMut<Metric> for Sizes {
    fn index_mut(&mut self, metric: Metric) -> &mut u64 {
        &mut self.0[metric as usize]
    }
}

/// A server's sizes from one time on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    /// When they were measured.
    pub at_ns: u64,
    /// `None` while the server is down or reads its disk.
    pub sizes: Option<Sizes>,
}

/// The slowest of the writes that ended within a short time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SlowWrite {
    /// When it ended.
    pub at_ns: u64,
    /// How long its client has waited.
    pub took_ns: u64,
}

/// What makes a size fall, or stop growing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum CauseKind {
    /// The server has saved a snapshot.
    Snapshot,
    /// It has dropped entries from memory, without saving a snapshot.
    LogCompaction,
    /// It has deleted old revisions.
    Compaction,
    /// It has rewritten its database.
    Defragmentation,
    /// Old files were deleted.
    Purge,
    /// The leader's snapshot has replaced its state.
    Install,
    /// It has removed entries that the leader does not have.
    Truncation,
    /// Znodes were deleted.
    Deletion,
    /// It has lost power or exited.
    Crash,
    /// It has started again.
    Restart,
    /// The NOSPACE alarm has begun to block writes.
    Quota,
}

impl CauseKind {
    /// The number of kinds.
    pub const COUNT: usize = CauseKind::Quota as usize + 1;
}

/// One such event on a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    /// What has happened.
    pub kind: CauseKind,
    /// When it was complete.
    pub at_ns: u64,
    /// The sizes just before it began. A restart has only what it has replayed.
    pub before: Sizes,
    /// The sizes afterwards. They are 0 after a crash. A compaction has the part in use after its last commit.
    pub after: Sizes,
}

impl Cause {
    /// Returns by how much a metric has fallen.
    pub fn fall(&self, metric: Metric) -> u64 {
        self.before[metric].saturating_sub(self.after[metric])
    }
}
