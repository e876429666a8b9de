//! Automatic compaction (`--auto-compaction-mode` and `--auto-compaction-retention`).
//!
//! In *periodic* mode, every server samples its revision ten times per period, or ten times per hour if the period is
//! longer than an hour. After one period, the leader compacts at the oldest sample, which is slightly more than a
//! period old. It repeats that every period or every hour, whichever is shorter.
//!
//! In *revision* mode, the leader checks every five minutes and keeps the most recent revisions. In both modes, a
//! failed compaction is retried at the next check.
//!
//! Source: etcd release-3.4, `etcdserver/api/v3compactor/{periodic,revision}.go`.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::proposals::Proposer;
use super::running::Running;
use crate::proto::etcdserverpb::InternalRaftRequest;
use crate::proto::rpc::CompactionRequest;

const HOUR_NS: u64 = 3_600_000_000_000;
const NOTES_A_PERIOD: u64 = 10;
const REVISIONS_CHECK_NS: u64 = 300_000_000_000;

/// How much history automatic compaction keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Retention {
    /// Keep the history from the last N nanoseconds. N must be at least 10.
    Period(u64),
    /// Keep the last N revisions.
    Revisions(i64),
}

impl Retention {
    /// The interval between checks.
    fn check_interval_ns(self) -> u64 {
        match self {
            Retention::Period(period_ns) => period_ns.min(HOUR_NS) / NOTES_A_PERIOD,
            Retention::Revisions(_) => REVISIONS_CHECK_NS,
        }
    }
}

/// A server's automatic compaction state.
#[derive(Debug, Clone)]
pub(super) struct AutoCompaction {
    next_ns: u64,
    /// The revisions sampled during the last period, oldest first.
    notes: VecDeque<i64>,
    /// When the next periodic compaction is due.
    due_ns: u64,
    /// The revision of the last requested compaction.
    pub(super) requested: i64,
    /// The revision of the last successful compaction.
    last: i64,
}

impl AutoCompaction {
    pub(super) fn at_start(now_ns: u64, retention: Option<Retention>, revision: i64) -> Self {
        let next_ns = now_ns + retention.map_or(0, Retention::check_interval_ns);
        let due_ns = match retention {
            Some(Retention::Period(period_ns)) => now_ns + period_ns,
            Some(Retention::Revisions(_)) | None => now_ns,
        };
        Self { next_ns, notes: VecDeque::from([revision]), due_ns, requested: 0, last: 0 }
    }

    /// Samples the revision. On a leader, returns the revision to compact at if a compaction is due.
    fn check(
        &mut self,
        now_ns: u64,
        retention: Retention,
        revision: i64,
        is_leader: bool,
    ) -> Option<i64> {
        let wanted = self.wanted(now_ns, retention, revision).filter(|_| is_leader);
        self.note(now_ns, retention, revision);
        self.requested = wanted.unwrap_or(self.requested);
        wanted
    }

    /// Records that the requested compaction succeeded, and schedules the next one.
    fn done(&mut self, now_ns: u64, retention: Retention) {
        self.last = self.requested;
        self.next_ns = now_ns + retention.check_interval_ns();
        if let Retention::Period(period_ns) = retention {
            self.due_ns = now_ns + period_ns.min(HOUR_NS);
        }
    }

    /// The revision to compact at, if a compaction is due.
    fn wanted(&self, now_ns: u64, retention: Retention, revision: i64) -> Option<i64> {
        match retention {
            Retention::Period(_) => self.notes.front().copied().filter(|_| now_ns >= self.due_ns),
            Retention::Revisions(kept) => {
                Some(revision - kept).filter(|wanted| *wanted > 0 && *wanted != self.last)
            }
        }
    }

    fn note(&mut self, now_ns: u64, retention: Retention, revision: i64) {
        self.next_ns = now_ns + retention.check_interval_ns();
        if let Retention::Period(period_ns) = retention {
            self.notes.push_back(revision);
            if self.notes.len() as u64 > period_ns / retention.check_interval_ns() + 1 {
                self.notes.pop_front();
            }
        }
    }
}

impl Running {
    /// Proposes an automatic compaction if one is due.
    pub(super) fn compact_in_time(&mut self, now_ns: u64) {
        let Some(retention) = self.config.auto_compaction else { return };
        let is_waiting = || self.proposals.has(Proposer::Compaction);
        if now_ns < self.auto_compaction.next_ns || is_waiting() {
            return;
        }
        let (current, is_leader) = (self.applier.store().revision(), self.is_leader());
        let wanted = self.auto_compaction.check(now_ns, retention, current, is_leader);
        if let Some(revision) = wanted {
            let compaction = Some(CompactionRequest { revision, physical: false });
            let request = InternalRaftRequest { compaction, ..InternalRaftRequest::default() };
            // A rejected proposal is retried at the next check.
            let _refused = self.propose_v3(now_ns, request, Proposer::Compaction);
        }
    }

    /// Called when an automatic compaction was applied, or its revision was already compacted.
    pub(super) fn compacted_in_time(&mut self, now_ns: u64) {
        if let Some(retention) = self.config.auto_compaction {
            self.auto_compaction.done(now_ns, retention);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE_NS: u64 = 60_000_000_000;

    /// Returns the minute and revision of each compaction on a leader whose revision grows by ten per minute.
    fn compacted(retention: Retention, minutes: u64) -> Vec<(u64, i64)> {
        let mut auto = AutoCompaction::at_start(0, Some(retention), 1);
        let mut done = Vec::new();
        for minute in 1..=minutes {
            let (now_ns, revision) = (minute * MINUTE_NS, 1 + 10 * minute.cast_signed());
            if now_ns < auto.next_ns {
                continue;
            }
            if let Some(wanted) = auto.check(now_ns, retention, revision, true) {
                done.push((minute, wanted));
                auto.done(now_ns, retention);
            }
        }
        done
    }

    #[test]
    fn a_period_of_history_is_kept_and_the_rest_compacted_each_hour() {
        let two_hours = Retention::Period(2 * HOUR_NS);
        assert_eq!(compacted(two_hours, 250), [(120, 1), (180, 541), (240, 1141)]);
        let half_an_hour = Retention::Period(HOUR_NS / 2);
        assert_eq!(compacted(half_an_hour, 95), [(30, 1), (60, 271), (90, 571)]);
    }

    #[test]
    fn the_last_revisions_are_kept() {
        assert_eq!(compacted(Retention::Revisions(60), 16), [(10, 41), (15, 91)]);
    }

    #[test]
    fn what_was_refused_is_asked_for_again_at_the_next_look() {
        let kept = Retention::Revisions(60);
        let mut auto = AutoCompaction::at_start(0, Some(kept), 1);
        assert_eq!(auto.check(REVISIONS_CHECK_NS, kept, 101, true), Some(41));
        assert_eq!(auto.check(2 * REVISIONS_CHECK_NS, kept, 101, true), Some(41));
        auto.done(2 * REVISIONS_CHECK_NS, kept);
        assert_eq!(auto.check(3 * REVISIONS_CHECK_NS, kept, 101, true), None);
    }
}
