//! Discards a learner's transactions that are not in the leader's history.
//!
//! Such transactions may be in the tree, the log and the snapshots. Upstream truncates the log and reloads its files,
//! so a snapshot that contains them brings them back. This implementation also removes those snapshots, and restores
//! the tree at exactly the leader's zxid. If the files cannot restore that state, the learner changes nothing and
//! requests a `SNAP`.
//!
//! Files are removed one at a time, newest first, so that a power failure leaves no gap in the history.
//!
//! Source: release-3.8, `ZKDatabase.truncateLog`, `FileTxnLog.truncate`.

use super::learner::Stop;
use super::pending_io::IoTask;
use super::{ExitReason, Io, Peer, QuorumEvent, history};
use crate::database::{Files, Restored};
use crate::server::backlog::Backlog;
use crate::server::{Fatal, boot};
use crate::txnlog::LogFile;
use crate::{Zxid, jute};

impl Peer {
    /// Handles `TRUNC`.
    pub(super) fn truncate(&mut self, zxid: Zxid, io: &mut Io<'_>) -> Result<(), Stop> {
        let files = boot::files(&self.running.config, io.disk)?;
        let Some(restored) = state_at(zxid, &files) else {
            self.wants_snapshot_in = Some(self.learner().epoch);
            return Err(ExitReason::CannotTruncate.into());
        };
        self.pending_io.extend(snapshots_after(restored.snapshot.unwrap_or_default(), &files));
        self.pending_io.extend(log_after(zxid, &files.logs));
        self.running.backlog = Backlog::of(&restored);
        self.running.replace(restored.database);
        self.recent.retain(|proposal| proposal.zxid() <= zxid);
        self.report(QuorumEvent::Truncated(zxid), io);
        Ok(())
    }

    /// Writes the tree from a `SNAP`, then removes the files that recovery would prefer to it or replay over it.
    pub(super) fn save_snap(&mut self, io: &mut Io<'_>) -> Result<(), Fatal> {
        let (zxid, files) = (self.last_applied(), boot::files(&self.running.config, io.disk)?);
        self.wants_snapshot_in = None;
        self.pending_io.push(IoTask::Snapshot { is_synced: true });
        self.pending_io.extend(log_after(zxid, &files.logs));
        self.pending_io.extend(snapshots_after(zxid, &files));
        Ok(())
    }
}

/// Restores the database at `zxid` from the newest snapshot with no later changes.
fn state_at(zxid: Zxid, files: &Files) -> Option<Restored> {
    let mut candidates = files.snapshots.iter().rev().filter(|file| file.zxid <= zxid);
    let mut restored = candidates.find_map(|file| {
        let snapshot = file.read(jute::LENGTH_MAX).ok()?;
        (snapshot.fuzzy_until(file.zxid) <= zxid).then(|| Restored::from(file.zxid, snapshot))
    })?;
    restored.replay(&files.logs, Some(zxid), jute::LENGTH_MAX).ok()?;
    // No transaction has counter 0, so the epoch's first transaction marks the position.
    let begins_epoch = || {
        let next = history::read(&files.logs, zxid).next();
        zxid.counter() == 0 && next.is_some_and(|next| next.zxid() == zxid.next())
    };
    let is_there = restored.database.last_processed == zxid || begins_epoch();
    (is_there && restored.gaps.is_empty()).then_some(restored)
}

fn snapshots_after(zxid: Zxid, files: &Files) -> Vec<IoTask> {
    let later = files.snapshots.iter().rev().take_while(|file| file.zxid > zxid);
    later.map(|file| IoTask::Remove { path: file.file.path.clone() }).collect()
}

fn log_after(zxid: Zxid, logs: &[LogFile]) -> Vec<IoTask> {
    let (kept, later) = logs.split_at(logs.partition_point(|log| log.zxid <= zxid));
    let removals = later.iter().rev().map(|log| IoTask::Remove { path: log.file.path.clone() });
    let cut = kept.last().and_then(|log| {
        let mut entries = log.entries();
        let mut all = std::iter::from_fn(|| entries.read().ok());
        let first_later = all.find(|entry| entry.logged.header.zxid > zxid)?;
        Some(IoTask::Cut { path: log.file.path.clone(), length: first_later.offset })
    });
    removals.chain(cut).collect()
}
