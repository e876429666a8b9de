//! Snapshots and compacts the in-memory raft log on request.
//!
//! A server does both automatically ([`snapshot`](super::snapshot)). A [`LogWork`] request does the work immediately,
//! under the same rules. A snapshot waits until the WAL and the backend batch are on disk. An entry is dropped only if
//! a snapshot covers it and no snapshot is being sent.

use disk::Disk;
use raft::StorageError;

use super::log_changes::{Dropped, DroppedBy, StorageCall, StorageMethod};
use super::running::Running;
use super::{Effects, Fatal, ServerEvent};
use crate::request::{LogRefusal, LogWork, Reply, RequestId};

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

    /// Drops entries up to `index`, if a snapshot covers them and no snapshot transfer needs them.
    fn compact_to(&mut self, index: u64, effects: &mut Effects) -> Result<u64, LogRefusal> {
        let saved = self.snapshots.saved.map_or(0, |saved| saved.index);
        let covered = self.snapshot_without_file().unwrap_or(saved);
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
        let compacted = self.compact_storage(index, None, effects);
        compacted.expect("a snapshot covers only entries that were there");
        Ok(index)
    }

    /// Drops entries up to `index` from memory; on the disk they stay until a purge.
    pub(super) fn compact_storage(
        &mut self,
        index: u64,
        memory_snapshot: Option<u64>,
        effects: &mut Effects,
    ) -> Result<(), StorageError> {
        let storage = self.node.storage();
        let call = StorageCall::on(storage, StorageMethod::Compact);
        let dropped = Dropped::of(storage, DroppedBy::Compact, call.sentinel.index + 1, index);
        let bytes = storage.bytes_after(0);
        self.node.storage_mut().compact(index)?;
        self.snapshots.dropped_bytes += bytes - self.node.storage().bytes_after(0);
        (self.storage_call, self.dropped) = (Some(call), Some(dropped));
        effects.trace.push(ServerEvent::LogCompacted { index, memory_snapshot });
        Ok(())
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
