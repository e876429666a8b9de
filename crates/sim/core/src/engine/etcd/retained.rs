//! Tells what a server still holds that a compaction or a defragmentation could remove.

use ::etcd::mvcc::{KeyRange, RangeOptions};

use super::Server;

/// The extent of a server's log and database.
#[derive(Clone, Copy, Debug)]
pub struct Retained {
    /// The first entry in memory.
    pub first_index: u64,
    /// The last applied entry.
    pub applied: u64,
    /// The last entry that the newest snapshot file covers, or 0.
    pub snapshot: u64,
    /// The last entry that a log compaction may drop. From 3.6, a snapshot without a file can cover it.
    pub covered: u64,
    /// The size of the database, with its free pages.
    pub database_bytes: u64,
}

impl Server {
    /// Returns what the server has not compacted yet.
    pub fn retained(&self) -> Retained {
        let view = self.server().view();
        let ::etcd::server::LogView { first_index, applied, snapshot, memory_snapshot, .. } =
            view.log();
        let covered = memory_snapshot.unwrap_or(snapshot);
        let database_bytes = view.status_reply().map_or(0, |status| status.db_size_bytes);
        Retained { first_index, applied, snapshot, covered, database_bytes }
    }

    /// Whether a key was overwritten or deleted since the last compaction: not every revision has created a key.
    pub fn has_old_revisions(&self) -> bool {
        let Some(store) = self.server().view().store() else { return false };
        let Ok(all) = store.range(&KeyRange::all(), RangeOptions::default()) else { return false };
        let since = store.compact_revision().max(1);
        let newer = || all.kvs.iter().filter(|pair| pair.mod_revision > since);
        newer().any(|pair| pair.version > 1)
            || (newer().count() as u64) < store.revision().abs_diff(since)
    }

    /// Whether the end of the last key compaction is not on disk yet.
    pub fn is_compacting(&self) -> bool {
        let view = self.server().view();
        let (_, finished) = view.durable_compactions();
        view.store().is_some_and(|store| store.compact_revision() > finished.max(0))
    }
}
