//! The lanes of *Over time*: what each draws, which box it opens, and which settings shape it.

use sim_view::{Cause, CauseKind, CurvesView, Metric, Sizes};

use crate::model::inspected::Panel;

/// One curve, with its name and its settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lane {
    RaftLog,
    Database,
    Wal,
    Replay,
    Tree,
    TransactionLogs,
    Snapshots,
    TransactionReplay,
    Writes,
    Lag,
}

/// A setting of the `cluster` line, and the values to choose from, as that line prints them.
pub(crate) type Setting = (&'static str, &'static [&'static str]);

pub(crate) const AUTO_COMPACTION: &str = "auto-compaction";
pub(crate) const PURGE_INTERVAL: &str = "autopurge.purgeInterval";
pub(crate) const MAX_WALS: &str = "max-wals";

const COUNTS: &[&str] = &["100", "250", "1000", "10000", "100000"];

/// A value from a time on. It is `None` while the server is down.
pub(crate) type Point = (u64, Option<u64>);

impl Lane {
    pub(super) const OF_RAFT: [Lane; 5] =
        [Lane::RaftLog, Lane::Database, Lane::Wal, Lane::Replay, Lane::Writes];
    pub(super) const OF_TREE: [Lane; 5] =
        [Lane::Tree, Lane::TransactionLogs, Lane::Snapshots, Lane::TransactionReplay, Lane::Writes];

    /// Returns its name in the markup, and in a story's `hide` and `focus`.
    pub(crate) fn id(self) -> &'static str {
        match self {
            Lane::RaftLog => "raft-log",
            Lane::Database => "database",
            Lane::Wal | Lane::TransactionLogs => "WAL",
            Lane::Replay | Lane::TransactionReplay => "replay",
            Lane::Tree => "index",
            Lane::Snapshots => "snapshot",
            Lane::Writes => "writes",
            Lane::Lag => "lag",
        }
    }

    /// Returns the classes for its color and its height.
    pub(crate) fn class(self) -> &'static str {
        match self {
            Lane::RaftLog | Lane::Tree => "in-memory",
            Lane::Database | Lane::TransactionLogs => "on-disk high",
            Lane::Wal | Lane::Replay | Lane::Snapshots | Lane::TransactionReplay => "on-disk",
            Lane::Writes | Lane::Lag => "low",
        }
    }

    /// Returns the metric of its curve, and the one that is named beside its value. The writes have neither.
    pub(crate) fn metrics(self) -> Option<(Metric, Option<Metric>)> {
        Some(match self {
            Lane::RaftLog => (Metric::RaftLogBytes, Some(Metric::RaftLogEntries)),
            Lane::Database => (Metric::DbBytes, Some(Metric::DbInUseBytes)),
            Lane::Wal | Lane::TransactionLogs => (Metric::WalBytes, Some(Metric::WalFiles)),
            Lane::Replay | Lane::TransactionReplay => {
                (Metric::ReplayEntries, Some(Metric::ReplayBytes))
            }
            Lane::Tree => (Metric::DataBytes, Some(Metric::Znodes)),
            Lane::Snapshots => (Metric::SnapshotBytes, Some(Metric::SnapshotFiles)),
            Lane::Lag => (Metric::LagEntries, None),
            Lane::Writes => return None,
        })
    }

    /// Returns the box that its name opens.
    pub(crate) fn panel(self) -> Option<Panel> {
        Some(match self {
            Lane::RaftLog => Panel::Raft,
            Lane::Tree => Panel::Keys,
            Lane::Database | Lane::Snapshots => Panel::Database,
            Lane::Wal | Lane::Replay | Lane::TransactionLogs | Lane::TransactionReplay => {
                Panel::Wal
            }
            Lane::Writes | Lane::Lag => return None,
        })
    }

    pub(crate) fn settings(self) -> &'static [Setting] {
        match self {
            Lane::RaftLog => &[("catch-up", &["50", "500", "5000", "50000"])],
            Lane::Database => &[
                (
                    AUTO_COMPACTION,
                    &["", "10s", "30s", "60s", "120s", "300s", "3600s", "1000", "10000"],
                ),
                ("quota", &["256KiB", "1MiB", "4MiB", "16MiB", "64MiB", "2048MiB", "8192MiB"]),
            ],
            Lane::Wal => &[(MAX_WALS, &["2", "5", "20", "0"])],
            Lane::Replay => &[("snapshot-count", COUNTS)],
            Lane::TransactionLogs => &[
                (PURGE_INTERVAL, &["", "10s", "60s", "300s", "3600s"]),
                ("preAllocSize", &["64KiB", "1MiB", "64MiB"]),
            ],
            Lane::Snapshots => &[("autopurge.snapRetainCount", &["3", "10", "30"])],
            Lane::TransactionReplay => &[("snapCount", COUNTS)],
            Lane::Tree | Lane::Writes | Lane::Lag => &[],
        }
    }

    /// Whether a cause is a mark on this lane.
    pub(crate) fn has_mark(self, cause: &Cause) -> bool {
        let is_replay = matches!(self, Lane::Replay | Lane::TransactionReplay);
        let falls = self.metrics().is_some_and(|(metric, _)| cause.fall(metric) > 0);
        match cause.kind {
            CauseKind::Compaction | CauseKind::Quota | CauseKind::Defragmentation => {
                self == Lane::Database
            }
            CauseKind::Restart => is_replay,
            CauseKind::Crash => self.panel().is_some(),
            CauseKind::Install => falls || is_replay,
            CauseKind::Snapshot | CauseKind::Truncation => is_replay || falls && self != Lane::Lag,
            CauseKind::LogCompaction => self == Lane::RaftLog,
            CauseKind::Deletion => self == Lane::Tree,
            CauseKind::Purge => {
                falls && matches!(self, Lane::Wal | Lane::TransactionLogs | Lane::Snapshots)
            }
        }
    }

    /// Returns the points of its curve, or else of the part of the database that is in use.
    pub(crate) fn points(self, curves: &CurvesView, is_inner: bool) -> Vec<Point> {
        let Some((outer, inner)) = self.metrics() else { return writes(curves) };
        let metric = inner.filter(|_| is_inner).unwrap_or(outer);
        let value = |sizes: Sizes| sizes[metric];
        curves.samples.iter().map(|sample| (sample.at_ns, sample.sizes.map(value))).collect()
    }

    /// Returns the time within which its points are joined by a slope, and not by a step.
    pub(crate) fn period_ns(self, curves: &CurvesView) -> u64 {
        2 * if self == Lane::Writes { curves.write_period_ns } else { curves.period_ns }
    }
}

/// Returns the slowest writes as a curve that is 0 while no write ends.
fn writes(curves: &CurvesView) -> Vec<Point> {
    // With one write in each pixel or two, single spikes would only look like noise.
    let pause_ns = (2 * curves.write_period_ns).max(curves.end_ns / 200);
    let mut points = vec![(0, Some(0))];
    for (at, write) in curves.writes.iter().enumerate() {
        points.push((write.at_ns, Some(write.took_ns)));
        if curves.writes.get(at + 1).is_none_or(|next| next.at_ns - write.at_ns > pause_ns) {
            points.push((write.at_ns + 1, Some(0)));
        }
    }
    points
}

/// Returns a server's sizes at a time, as far as its samples tell.
pub(crate) fn sizes_at(curves: &CurvesView, at_ns: u64) -> Option<Sizes> {
    let count = curves.samples.partition_point(|sample| sample.at_ns <= at_ns);
    curves.samples[..count].last().filter(|_| at_ns <= curves.end_ns)?.sizes
}

/// Returns how long the slowest write has taken that ended within a time before `at_ns`.
pub(crate) fn slowest_write_ns(curves: &CurvesView, at_ns: u64, within_ns: u64) -> Option<u64> {
    let first_ns = at_ns.saturating_sub(within_ns.max(2 * curves.write_period_ns));
    let near = curves.writes.iter().filter(|write| (first_ns..=at_ns).contains(&write.at_ns));
    near.map(|write| write.took_ns).max()
}
