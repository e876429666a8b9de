//! Compacts the in-memory raft log between snapshot files, as etcd does from 3.6.
//!
//! Raft needs a snapshot in `MemoryStorage` before entries can leave it, but that snapshot needs no file. Once more than
//! 100 entries follow the last snapshot of either kind, the server creates one in memory, and drops all but the
//! catch-up entries. The disk is unchanged: no segment is released, and a restart replays the WAL from the last file.
//!
//! etcd drops the entries right after it applies them. This server waits for its next input, so that an observer can
//! read every entry after the step that applied it.
//!
//! Source: etcd release-3.6, `snapshotIfNeededAndCompactRaftLog` in `server/etcdserver/server.go`.

use super::running::Running;
use super::{Effects, Fatal};
use crate::release::Rule;

/// etcd's `memorySnapshotCount`.
const MEMORY_SNAPSHOT_COUNT: u64 = 100;

/// The last snapshot that was taken without a file.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct MemorySnapshot {
    /// The last entry that it covers, or 0.
    index: u64,
    /// Whether the log compaction that follows it has yet to run.
    owes_compaction: bool,
}

impl Running {
    /// The index of the last snapshot without a file, unless a file covers it by now.
    pub(super) fn snapshot_without_file(&self) -> Option<u64> {
        let saved = self.snapshots.saved.map_or(0, |saved| saved.index);
        Some(self.memory_snapshot.index).filter(|index| *index > saved)
    }

    /// Takes a snapshot in memory if one is due.
    pub(super) fn snapshot_in_memory(&mut self) -> Result<(), Fatal> {
        let applied = self.applier.applied().index;
        let last = self.memory_snapshot.index.max(self.snapshots.index);
        if applied <= last + MEMORY_SNAPSHOT_COUNT
            || !self.config.version.has(Rule::COMPACTS_LOG_WITHOUT_FILE)
        {
            return Ok(());
        }
        // etcd prefers the snapshot with a file, and takes no other until that file is saved.
        let awaits_file = self.is_snapshot_due() || self.snapshots.being_saved().is_some();
        // During a save, `MemoryStorage` may not have the applied entries yet.
        if awaits_file || self.saving.is_some() {
            return Ok(());
        }
        self.create_snapshot(applied).map_err(raft::Error::from)?;
        self.memory_snapshot = MemorySnapshot { index: applied, owes_compaction: true };
        Ok(())
    }

    /// Runs the log compaction that follows a snapshot in memory.
    pub(super) fn compact_after_memory_snapshot(
        &mut self,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if !std::mem::take(&mut self.memory_snapshot.owes_compaction) {
            return Ok(());
        }
        let index = self.memory_snapshot.index;
        self.compact_log(index, Some(index), effects)
    }
}
