//! Benchmarks what it costs to measure the servers' sizes. Each run is a pair of cases, `series/RUN/off` and
//! `series/RUN/on`, which differ only in [`World::keep_series`].
//!
//! The difference is smaller than the drift of a shared machine. So both worlds run together, in short alternating turns.

use ::sim::{Scenario, World};

use crate::Listener;
use crate::shared::allocation::allocations;
use crate::shared::clock::now_ns;
use crate::shared::measure::{Effort, Measurement};

/// The turns of each world in one run.
const TURNS: u64 = 100;
/// The runs of each case, unless a number of blocks is given.
const ROUNDS: usize = 5;

/// 4,000 writes, which thin the series several times.
const LOAD: &str = "2s load put key=/k{0..99} value=100B rate=200/s for=20s\n23s end";
/// A few writes, and then only heartbeats.
const IDLE: &str = "2s load put key=/k{0..99} value=100B rate=1/s count=30\n300s end";
/// With `snapCount=100`, these writes leave over 2,000 logs and snapshots.
const FILES: &str = "2s load put key=/k{0..9} value=100B rate=200/s for=400s\n403s end";

/// Each run's name, cluster and lines.
const RUNS: [(&str, &str, &str); 9] = [
    ("etcd-3/load", "etcd nodes=3", LOAD),
    ("etcd-5/load", "etcd nodes=5", LOAD),
    ("etcd-3/idle", "etcd nodes=3", IDLE),
    ("etcd-5/idle", "etcd nodes=5", IDLE),
    ("zookeeper-3/load", "zookeeper nodes=3", LOAD),
    ("zookeeper-5/load", "zookeeper nodes=5", LOAD),
    ("zookeeper-3/idle", "zookeeper nodes=3", IDLE),
    ("zookeeper-5/idle", "zookeeper nodes=5", IDLE),
    ("zookeeper-1/files", "zookeeper nodes=1 snapCount=100", FILES),
];

/// One of a pair, and what its runs have cost so far.
struct Case {
    name: String,
    is_measured: bool,
    /// The time of each run.
    times_ns: Vec<f64>,
    allocations: u64,
}

pub(crate) fn run(filter: &str, effort: Effort, report: Listener<'_>) {
    for (name, cluster, lines) in RUNS {
        let text = format!("cluster {cluster} seed=1\n{lines}\n");
        let scenario = Scenario::parse(&text).expect("a scenario of this file");
        let pair = [("off", false), ("on", true)].map(|(state, is_measured)| Case {
            name: format!("series/{name}/{state}"),
            is_measured,
            times_ns: Vec::new(),
            allocations: 0,
        });
        let mut cases = Vec::from(pair);
        cases.retain(|case| case.name.contains(filter));
        for _ in 0..effort.blocks.unwrap_or(ROUNDS).max(1) {
            run_together(&scenario, &mut cases);
        }
        for case in cases {
            report(&case.into_measurement());
        }
    }
}

/// Runs the whole scenario once for each case, with its invariant checks.
fn run_together(scenario: &Scenario, cases: &mut [Case]) {
    let mut runs = Vec::new();
    for case in cases {
        let mut world = World::of_scenario(scenario);
        if case.is_measured {
            world.keep_series();
        }
        runs.push((case, world, 0.0));
    }
    for turn in 1..=TURNS {
        // The second world finds warmer caches, so they take turns at that too.
        runs.reverse();
        for (case, world, spent_ns) in &mut runs {
            let allocated = allocations();
            let start_ns = now_ns();
            world.run_until(scenario.ends_ns() * turn / TURNS);
            *spent_ns += now_ns() - start_ns;
            case.allocations += allocations() - allocated;
        }
    }
    for (case, world, spent_ns) in runs {
        assert!(world.operations().acknowledged >= 25, "{}: {:?}", case.name, world.operations());
        case.times_ns.push(spent_ns);
    }
}

impl Case {
    /// One operation is a whole run.
    fn into_measurement(mut self) -> Measurement {
        self.times_ns.sort_by(f64::total_cmp);
        let runs = self.times_ns.len();
        Measurement {
            case: self.name,
            median_ns: self.times_ns[runs / 2],
            min_ns: self.times_ns[0],
            allocations: self.allocations as f64 / runs as f64,
            operations: runs as u64,
            bytes_per_entry: None,
        }
    }
}
