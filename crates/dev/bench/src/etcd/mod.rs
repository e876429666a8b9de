//! Benchmarks and performance targets for etcd's WAL, MVCC store and bbolt backend.
//!
//! All files are on the in-memory simulated disk, so the results do not include real fsync time.

mod bolt;
mod mvcc;
mod wal;

use crate::shared::measure::Effort;
use crate::{Area, Listener, Target};

/// The benchmarks for `crates/servers/etcd`.
pub const AREA: Area = Area {
    name: "etcd",
    run: |selection, report| {
        let (filter, effort) = (&selection.filter[..], selection.effort);
        wal::run(filter, effort, report);
        mvcc::run(filter, effort, report);
        bolt::run(filter, effort, report);
    },
    targets: TARGETS,
};

/// The filter, effort and result listener for a benchmark run.
struct Asked<'a, 'b> {
    filter: &'a str,
    effort: Effort,
    report: Listener<'b>,
}

impl Asked<'_, '_> {
    fn is_for(&self, group: &str) -> bool {
        group.contains(self.filter) || self.filter.starts_with(group)
    }
}

const fn target(case: &'static str, ns: f64) -> Target {
    Target { ns: Some(ns), ..Target::of(case) }
}

const TARGETS: &[Target] = &[
    target("wal/encode/100B/batch-1000", 150.0),
    target("wal/read/1000B/byte", 1.0),
    target("mvcc/put", 1000.0),
    target("mvcc/update", 1000.0),
    target("mvcc/put/committed", 3000.0),
    target("mvcc/update/committed", 3000.0),
    target("mvcc/range/one-key", 1000.0),
    target("mvcc/range/100-keys", 15_000.0),
    target("mvcc/restore", 600.0),
    target("mvcc/compact-index/10000-keys", 200_000.0),
];
