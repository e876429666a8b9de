//! Snapshots and compacts the in-memory raft log on request, and records which entries were dropped last.
//!
//! A server does both automatically ([`snapshot`](super::snapshot)). A [`LogWork`] request does the work immediately,
//! under the same rules. A snapshot waits until the WAL and the backend batch are on disk. An entry is dropped only if
//! a snapshot covers it and no snapshot is being sent.
//!
//! Entries leave the log in three ways ([`DroppedBy`]). The most recent removal is recorded only for display.

use disk::Disk;
use raft::{EntryId, Storage as _, StorageError};

use super::running::Running;
use super::{Effects, Fatal, ServerEvent};
use crate::request::{LogRefusal, LogWork, Reply, RequestId};

/// The maximum number of dropped entries to record.
const REMEMBERED: u64 = 8;

/// Entries that were removed from the in-memory raft log together.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dropped {
    /// The operation that removed the entries.
    pub by: DroppedBy,
    /// The index of the first removed entry.
    pub first: u64,
    /// The index of the last removed entry.
    pub last: u64,
    /// Up to eight removed entries, closest to the remaining log.
    pub entries: Vec<EntryId>,
}

/// The `MemoryStorage` operation that removed entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DroppedBy {
    /// `Append`: a leader's entries overwrote them.
    Append,
    /// `Compact`: the last removed entry became the sentinel.
    Compact,
    /// `ApplySnapshot`: a leader's snapshot replaced the whole log.
    Snapshot,
}

impl Running {
    /// Runs the queued log requests.
    pub(super) fn work_on_log(
        &mut self,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        for (client, work) in std::mem::take(&mut self.log_work) {
            match work {
                LogWork::TakeSnapshot => self.snapshots.wanted_by.push(client),
                LogWork::SnapshotAt { index } => {
                    let done = self.plan_snapshot(index);
                    self.log_answers(vec![client], done, effects);
                }
                LogWork::Compact { index } => {
                    let done = self.compact_to(index, effects);
                    self.log_answers(vec![client], done, effects);
                }
            }
        }
        if self.snapshots.wanted_by.is_empty() {
            return Ok(());
        }
        self.trigger_snapshot(disk, effects)
    }

    fn plan_snapshot(&mut self, index: u64) -> Result<u64, LogRefusal> {
        let applied = self.applier.applied().index;
        if index <= applied {
            return Err(LogRefusal::Applied(applied));
        }
        self.snapshots.planned = Some(index);
        Ok(index)
    }

    /// Drops entries up to `index`, unless a restart or a snapshot transfer needs them.
    fn compact_to(&mut self, index: u64, effects: &mut Effects) -> Result<u64, LogRefusal> {
        let covered = self.snapshots.saved.map_or(0, |saved| saved.index);
        let first = self.node.storage().sentinel().index + 1;
        if index < first {
            return Err(LogRefusal::Compacted(first - 1));
        }
        if index > covered {
            return Err(LogRefusal::NotCovered(covered));
        }
        if self.transfers.are_under_way() {
            return Err(LogRefusal::SnapshotUnderWay);
        }
        let compacted = self.compact_storage(index, effects);
        compacted.expect("a snapshot covers only entries that were there");
        Ok(index)
    }

    /// Drops entries up to `index` from memory; on the disk they stay until a purge.
    pub(super) fn compact_storage(
        &mut self,
        index: u64,
        effects: &mut Effects,
    ) -> Result<(), StorageError> {
        let first = self.node.storage().sentinel().index + 1;
        let from = first.max((index + 1).saturating_sub(REMEMBERED));
        let entries = self.stored(from, index);
        self.node.storage_mut().compact(index)?;
        self.dropped = Some(Dropped { by: DroppedBy::Compact, first, last: index, entries });
        effects.trace.push(ServerEvent::LogCompacted { index });
        Ok(())
    }

    /// Records the stored entries that a leader's entries will overwrite, starting at `first`. Returns whether there are any.
    pub(super) fn overwrites_from(&mut self, first: u64) -> bool {
        let overwrites = first <= self.last_stored();
        if overwrites {
            self.drops_from(first, DroppedBy::Append);
        }
        overwrites
    }

    /// Records that all stored entries from `first` on are about to be dropped.
    pub(super) fn drops_from(&mut self, first: u64, by: DroppedBy) {
        let last = self.last_stored();
        if first <= last {
            let entries = self.stored(first, last.min(first + REMEMBERED - 1));
            self.dropped = Some(Dropped { by, first, last, entries });
        }
    }

    fn last_stored(&self) -> u64 {
        self.node.storage().last_index().expect("a log in memory has an end")
    }

    fn stored(&self, first: u64, last: u64) -> Vec<EntryId> {
        let storage = self.node.storage();
        let id = |index| Some(EntryId { term: storage.term(index).ok()?, index });
        (first..=last).filter_map(id).collect()
    }

    /// Sends the same result to each client.
    pub(super) fn log_answers(
        &self,
        clients: Vec<RequestId>,
        done: Result<u64, LogRefusal>,
        effects: &mut Effects,
    ) {
        for client in clients {
            let answer = done.map(|index| Reply::Log { index }).map_err(Into::into);
            self.reply(client, answer, effects);
        }
    }
}
