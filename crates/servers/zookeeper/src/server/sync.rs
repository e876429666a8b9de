//! Writes transactions to the log in batches.
//!
//! Requests that arrive during a sync wait, and are then appended and synced together. A read proceeds immediately
//! unless a write is queued before it.
//!
//! After enough transactions or log bytes, the server rolls the log and starts a snapshot. The threshold is randomized
//! so that the members of an ensemble do not all snapshot at once. A log file that exceeds its size limit is rolled after
//! its commit, without a snapshot.
//!
//! Source: release-3.8, `SyncRequestProcessor.java`, `FileTxnLog.commit`.

use std::collections::VecDeque;
use std::sync::Arc;

use disk::{Disk, DiskError, Ticket};

use super::config::NANOS_PER_MILLI;
use super::prepare::Caller;
use super::running::Running;
use super::{Cause, Effects, Fatal, ServerConfig, ServerEvent};
use crate::Zxid;
use crate::code::Code;
use crate::random::Random;
use crate::request::Read;
use crate::txn::{Logged, Txn};

/// A queued read or write.
#[derive(Debug, Clone)]
pub(super) enum Work {
    Ping,
    Read(Read),
    Invalid(Code),
    Write(Arc<Logged>),
}

/// Requests that are waiting to be logged and applied.
#[derive(Debug, Clone, Default)]
pub(super) struct Syncing {
    /// Prepared requests that are not in a batch yet.
    queued: VecDeque<(Caller, Work)>,
    /// The appended transactions, and the reads between them.
    batch: Vec<(Caller, Work)>,
    /// The batch's pending syncs.
    tickets: Vec<Ticket>,
    /// Whether another log file must be synced after them.
    has_next_file: bool,
    /// When the syncs started.
    since_ns: u64,
    /// Number of slow syncs.
    pub(super) slow: usize,
}

impl Syncing {
    pub(super) fn queue(&mut self, caller: Caller, work: Work) {
        self.queued.push_back((caller, work));
    }

    pub(super) fn waits_for(&self, ticket: Ticket) -> bool {
        self.tickets.contains(&ticket)
    }

    /// Returns a transaction that is waiting to be logged or synced.
    pub(super) fn transaction(&self, zxid: Zxid) -> Option<&Logged> {
        self.batch.iter().chain(&self.queued).rev().find_map(|(_, work)| match work {
            Work::Write(logged) if logged.header.zxid == zxid => Some(&**logged),
            Work::Write(_) | Work::Ping | Work::Read(_) | Work::Invalid(_) => None,
        })
    }

    /// Returns the oldest such transaction.
    pub(super) fn first_zxid(&self) -> Option<Zxid> {
        self.batch.iter().chain(&self.queued).find_map(|(_, work)| match work {
            Work::Write(logged) => Some(logged.header.zxid),
            Work::Ping | Work::Read(_) | Work::Invalid(_) => None,
        })
    }

    /// Whether a batch is being synced.
    pub(super) fn is_under_way(&self) -> bool {
        !self.tickets.is_empty()
    }

    /// Returns the number of requests that are not in a batch yet.
    pub(super) fn queued(&self) -> usize {
        self.queued.len()
    }

    /// How many requests are not answered yet.
    pub(super) fn len(&self) -> usize {
        self.queued.len() + self.batch.len()
    }
}

/// When to take a snapshot.
#[derive(Debug, Clone)]
pub(super) struct SnapshotRule {
    random: Random,
    /// Transactions since the last snapshot began.
    pub(super) transactions: u64,
    transactions_max: u64,
    log_bytes_max: u64,
}

impl SnapshotRule {
    pub(super) fn new(config: &ServerConfig, seed: u64) -> SnapshotRule {
        let random = Random::new(seed.cast_signed());
        let mut rule =
            SnapshotRule { random, transactions: 0, transactions_max: 0, log_bytes_max: 0 };
        rule.draw(config);
        rule
    }

    fn draw(&mut self, config: &ServerConfig) {
        let mut spread = |limit: u64| limit / 2 + self.random.below(limit / 2);
        self.transactions_max = spread(config.snapshot_count.max(2));
        self.log_bytes_max = match config.snapshot_log_bytes {
            0 => u64::MAX,
            limit => spread(limit),
        };
        self.transactions = 0;
    }
}

/// Returns the fatal error for a failed log write.
pub(super) fn failed(error: &DiskError) -> Fatal {
    let reason = "Severe unrecoverable error, from thread : SyncThread:0: java.io.IOException";
    Fatal { reason: format!("{reason}: {error}"), cause: Cause::Disk(error.clone()) }
}

impl Running {
    /// Processes the queue until a sync starts or the queue is empty.
    pub(super) fn work(&mut self, disk: &mut Disk, effects: &mut Effects) -> Result<(), Fatal> {
        while !self.syncing.is_under_way() {
            let batch = self.syncing.batch.len();
            match self.syncing.queued.pop_front() {
                None if batch == 0 => return Ok(()),
                None => self.flush(disk, effects)?,
                Some((caller, Work::Write(logged))) => {
                    self.append(&logged, disk, effects)?;
                    self.syncing.batch.push((caller, Work::Write(logged)));
                }
                Some((caller, work)) if batch == 0 => self.finish(&caller, work, effects),
                Some(read) => self.syncing.batch.push(read),
            }
            // A power failure may keep a new file but lose the end of the old file. A member would then vote with a gap
            // in its log.
            let has_rolled = self.handover.is_some() && self.log.file().is_none();
            let is_full = self.syncing.batch.len() >= self.config.batch_max;
            if is_full
                || has_rolled && !self.syncing.batch.is_empty() && !self.syncing.is_under_way()
            {
                self.flush(disk, effects)?;
            }
        }
        Ok(())
    }

    fn append(
        &mut self,
        logged: &Logged,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        let appended = self.log.append(disk, logged).map_err(|error| failed(&error))?;
        self.backlog.logged(logged.header.zxid, appended.length, self.database.last_processed);
        effects.trace.push(ServerEvent::Appended {
            zxid: logged.header.zxid,
            file: appended.file,
            offset: appended.offset,
            length: appended.length,
        });
        let rule = &mut self.snapshot_rule;
        rule.transactions += 1;
        let is_due =
            rule.transactions > rule.transactions_max || self.log.bytes() > rule.log_bytes_max;
        if !is_due {
            return Ok(());
        }
        rule.draw(&self.config);
        self.log.roll(disk).map_err(|error| failed(&error))?;
        self.log.forget_bytes();
        effects.trace.push(ServerEvent::LogRolled);
        let contained = self.contained(logged);
        self.begin_snapshot(contained, self.config.syncs_snapshots, disk, effects)
    }

    /// Returns the last transaction that a snapshot started now is guaranteed to contain.
    fn contained(&self, appended: &Logged) -> Zxid {
        let mut batch = self.syncing.batch.iter();
        let next = batch.find_map(|(_, work)| match work {
            Work::Write(logged) => Some(&**logged),
            Work::Ping | Work::Read(_) | Work::Invalid(_) => None,
        });
        let next = next.unwrap_or(appended);
        if self.config.counts_half_multi && matches!(next.txn, Txn::Multi(_)) {
            return next.header.zxid;
        }
        self.database.last_processed
    }

    /// Starts syncing the batch.
    fn flush(&mut self, disk: &mut Disk, effects: &mut Effects) -> Result<(), Fatal> {
        if !self.config.force_sync {
            self.log.flush(disk).map_err(|error| failed(&error))?;
            self.roll_if_full(disk, effects)?;
            self.finish_batch(effects);
            return Ok(());
        }
        self.syncing.since_ns = self.now_ns;
        self.sync_log(disk).map_err(|error| failed(&error))
    }

    fn sync_log(&mut self, disk: &mut Disk) -> Result<(), DiskError> {
        (self.syncing.tickets, self.syncing.has_next_file) = self.log.commit(disk)?;
        Ok(())
    }

    /// Records a completed sync. Applies the batch after its last sync.
    pub(super) fn batch_synced(
        &mut self,
        ticket: Ticket,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.syncing.tickets.retain(|waited| *waited != ticket);
        if self.syncing.is_under_way() {
            return Ok(());
        }
        if self.syncing.has_next_file {
            return self.sync_log(disk).map_err(|error| failed(&error));
        }
        let last = self.syncing.batch.iter().rev().find_map(|(_, work)| match work {
            Work::Write(logged) => Some(logged.header.zxid),
            Work::Ping | Work::Read(_) | Work::Invalid(_) => None,
        });
        effects.trace.extend(last.map(|zxid| ServerEvent::Synced { zxid }));
        self.report_slow_sync(effects);
        self.roll_if_full(disk, effects)?;
        self.finish_batch(effects);
        Ok(())
    }

    /// Ends a committed log file that exceeds its limit. Its bytes still count toward the next snapshot.
    fn roll_if_full(&mut self, disk: &mut Disk, effects: &mut Effects) -> Result<(), Fatal> {
        let limit = self.config.log_file_bytes_max;
        let (written, reserved) = self.log.extent();
        if limit > 0 && written.max(reserved) > limit {
            self.log.roll(disk).map_err(|error| failed(&error))?;
            effects.trace.push(ServerEvent::LogFileFull);
        }
        Ok(())
    }

    fn report_slow_sync(&mut self, effects: &mut Effects) {
        let took_ms = (self.now_ns - self.syncing.since_ns) / NANOS_PER_MILLI;
        if took_ms > self.config.sync_warning_ms {
            self.syncing.slow += 1;
            let (written_bytes, file_bytes) = self.log.extent();
            effects.trace.push(ServerEvent::SlowSync { took_ms, written_bytes, file_bytes });
        }
    }

    fn finish_batch(&mut self, effects: &mut Effects) {
        for (caller, work) in std::mem::take(&mut self.syncing.batch) {
            match (&mut self.handover, work) {
                (Some(handover), Work::Write(logged)) => handover.made_durable(logged.header.zxid),
                (_, work) => self.finish(&caller, work, effects),
            }
        }
    }
}
