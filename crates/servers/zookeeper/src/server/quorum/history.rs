//! Chooses how the leader synchronizes a learner. The first matching row applies.
//!
//! | the learner's last zxid | the leader sends |
//! |---|---|
//! | equals the leader's | an empty `DIFF` |
//! | is after the leader's last commit | `TRUNC` to that commit |
//! | is in the leader's memory, or in a log that is small relative to a snapshot | `DIFF` and the later transactions |
//! | is absent there, and the next zxid has the same epoch | `TRUNC` to the previous zxid, and the rest |
//! | anything else | `SNAP` |
//!
//! A log on disk has a gap wherever its server received a `SNAP`. Between two epochs the zxids do not reveal the gap,
//! but a snapshot with a zxid inside the gap does. Upstream sends a `DIFF` across such a gap.
//!
//! Source: release-3.8, `LearnerHandler.syncFollower`, `ZKDatabase.getProposalsFromTxnLog`.

use std::collections::VecDeque;
use std::sync::Arc;

use disk::Disk;

use super::{Bug, EnsembleConfig, Packet, Peer, Proposal, SyncReason};
use crate::Zxid;
use crate::database::Files;
use crate::server::{Fatal, boot};
use crate::snapshot::SnapshotWriter;
use crate::txnlog::{LogFile, Replay};

/// `snapshotSizeFactor`: the largest log to send instead of a snapshot, as a percentage of the snapshot size.
const LOG_PERCENT_MAX: u64 = 33;

/// The packets that synchronize a learner.
pub(super) struct Plan {
    pub(super) reason: SyncReason,
    /// `DIFF`, `TRUNC` or `SNAP`.
    pub(super) first: Packet,
    /// The transactions that follow, each sent as `PROPOSAL` and `COMMIT`.
    pub(super) committed: Vec<Proposal>,
}

/// Returns the log's readable transactions, starting at `from`.
pub(super) fn read(logs: &[LogFile], from: Zxid) -> impl Iterator<Item = Proposal> {
    let mut replay = Replay::new(logs, from);
    std::iter::from_fn(move || Some(Proposal(Arc::new(replay.read().ok()??.logged))))
}

pub(super) fn remember(recent: &mut VecDeque<Proposal>, new: Proposal, config: &EnsembleConfig) {
    if recent.len() > config.commit_log_count {
        recent.pop_front();
    }
    recent.push_back(new);
}

impl Peer {
    /// Plans the synchronization of a learner whose last zxid is `last`.
    pub(super) fn plan(&self, last: Zxid, disk: &mut Disk) -> Result<Plan, Fatal> {
        let own = self.last_applied();
        let end = |proposal: Option<&Proposal>| proposal.map_or(own, Proposal::zxid);
        let (min, max) = (end(self.recent.front()), end(self.recent.back()));
        let nothing = |reason, first| Plan { reason, first, committed: Vec::new() };
        Ok(if last == own || last == max {
            nothing(SyncReason::Equal, Packet::Diff(last))
        } else if last > max && last.counter() != 0 {
            nothing(SyncReason::Uncommitted, Packet::Trunc(max))
        } else if last > max {
            self.snap(SyncReason::NotInLog)
        } else if last >= min {
            self.diff(self.recent.iter().cloned().collect(), last, SyncReason::InMemory)
        } else {
            match self.on_disk(last, min, &boot::files(&self.running.config, disk)?) {
                Ok(mut history) => {
                    history.extend(self.recent.iter().skip(1).cloned());
                    self.diff(history, last, SyncReason::OnDisk)
                }
                Err(reason) => self.snap(reason),
            }
        })
    }

    /// `history` must start at or before `last` and end after it.
    fn diff(&self, mut history: Vec<Proposal>, last: Zxid, reason: SyncReason) -> Plan {
        let committed = history.split_off(history.partition_point(|one| one.zxid() <= last));
        let (Some(before), Some(next), Some(max)) =
            (history.last(), committed.first(), committed.last())
        else {
            return self.snap(SyncReason::NotInLog);
        };
        if before.zxid() == last || last.counter() == 0 {
            Plan { reason, first: Packet::Diff(max.zxid()), committed }
        } else if next.zxid().epoch() == last.epoch() {
            Plan { reason: SyncReason::Uncommitted, first: Packet::Trunc(before.zxid()), committed }
        } else {
            self.snap(SyncReason::OtherEpoch)
        }
    }

    /// Reads the gap-free log from the file that contains `last` up to and including `min`.
    fn on_disk(&self, last: Zxid, min: Zxid, files: &Files) -> Result<Vec<Proposal>, SyncReason> {
        let after = files.logs.partition_point(|log| log.zxid <= last);
        let logs = &files.logs[after.checked_sub(1).ok_or(SyncReason::NotInLog)?..];
        let log_bytes: u64 = logs[1..].iter().map(|log| log.file.len()).sum();
        let snapshot_bytes = files.snapshots.last().map_or(0, |snapshot| snapshot.file.len());
        if log_bytes.saturating_mul(100) > snapshot_bytes.saturating_mul(LOG_PERCENT_MAX) {
            return Err(SyncReason::LogTooLarge);
        }
        let logged = read(logs, logs[0].zxid).take_while(|one| one.zxid() <= min);
        if self.has(Bug::DiffAcrossGap) {
            let before = logged.filter(|one| one.zxid() < min);
            return Ok(before.chain(self.recent.front().cloned()).collect());
        }
        let mut history: Vec<Proposal> = Vec::new();
        for proposal in logged {
            if history.last().is_some_and(|before| has_hole(before.zxid(), proposal.zxid(), files))
            {
                history.clear();
            }
            history.push(proposal);
        }
        let is_complete = history.last().is_some_and(|end| end.zxid() == min);
        is_complete.then_some(history).ok_or(SyncReason::NotInLog)
    }

    fn snap(&self, reason: SyncReason) -> Plan {
        let database = &self.running.database;
        let (mut writer, mut bytes) = SnapshotWriter::begin(&database.sessions, &database.tree);
        bytes.extend(writer.nodes(&database.tree, usize::MAX).unwrap_or_default());
        bytes.extend(writer.finish(None, None));
        let first = Packet::Snap { zxid: self.last_applied(), snapshot: bytes.into() };
        Plan { reason, first, committed: Vec::new() }
    }
}

/// Whether transactions may be missing between two adjacent log records.
fn has_hole(before: Zxid, next: Zxid, files: &Files) -> bool {
    let is_between = |zxid: Zxid| before < zxid && zxid < next;
    next != before.next()
        && (!before.is_followed_by(next) || files.snapshots.iter().any(|one| is_between(one.zxid)))
}
