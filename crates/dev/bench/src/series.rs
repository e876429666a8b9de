//! Benchmarks what it costs to measure the servers' sizes. Each run is a pair of cases, `series/RUN/off` and
//! `series/RUN/on`, which differ only in [`World::keep_series`].

use ::sim::{Scenario, World};

use crate::Listener;
use crate::shared::measure::{Effort, Measurement, blocks};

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

pub(crate) fn run(filter: &str, effort: Effort, report: Listener<'_>) {
    for (name, cluster, lines) in RUNS {
        let text = format!("cluster {cluster} seed=1\n{lines}\n");
        let scenario = Scenario::parse(&text).expect("a scenario of this file");
        for (state, is_measured) in [("off", false), ("on", true)] {
            let case = format!("series/{name}/{state}");
            if case.contains(filter) {
                report(&measure(&case, &scenario, is_measured, effort));
            }
        }
    }
}

/// One operation is the whole run, with its invariant checks.
fn measure(case: &str, scenario: &Scenario, is_measured: bool, effort: Effort) -> Measurement {
    let run = |(): &mut ()| {
        let mut world = World::of_scenario(scenario);
        if is_measured {
            world.keep_series();
        }
        world.run_until(scenario.ends_ns());
        assert!(world.operations().acknowledged >= 25, "{case}: {:?}", world.operations());
    };
    blocks(case, 1, effort, &mut (), |()| (), run)
}
