//! The estimate of a steady load's files is never too small, and not far too large.

use sim::base::SECOND_NS;
use sim::view::{SteadyLoad, Task};
use sim_tools::tasks::{future_ns, load_bytes};

use super::bench::{begin, started};

const CLUSTERS: [&str; 7] = [
    "etcd nodes=1",
    "etcd nodes=1 quota=300KB",
    "etcd nodes=3 segment=32KiB max-wals=2 snapshot-count=250 auto-compaction=5s",
    "etcd nodes=1 segment=32KiB max-wals=0 auto-compaction=100",
    "zookeeper nodes=1",
    "zookeeper nodes=1 snapCount=100",
    "zookeeper nodes=3 snapCount=100 autopurge.purgeInterval=5s",
];

fn check(cluster: &str, load: SteadyLoad) {
    let mut world = started(&format!("cluster {cluster}"));
    let before = world.file_bytes();
    let estimate = load_bytes(&world, load);
    begin(&mut world, &Task::SteadyLoad(load)).unwrap();
    let end_ns = future_ns(&world).unwrap();
    let mut most = 0;
    while world.now_ns() < end_ns {
        world.step();
        most = most.max(world.file_bytes().saturating_sub(before));
    }
    assert!(world.now_ns() > u64::from(load.seconds) * SECOND_NS, "{load:?} has not ended");
    assert!((most..3 * most).contains(&estimate), "{estimate} for {most}: {cluster}, {load:?}");
}

#[test]
fn the_estimate_bounds_the_files_of_a_small_load() {
    for cluster in CLUSTERS {
        check(cluster, SteadyLoad { rate: 50, keys: 20, value_bytes: 700, seconds: 20 });
    }
}

#[test]
#[ignore = "long tier: many loads"]
fn the_estimate_bounds_the_files_for_any_size_of_value() {
    for cluster in CLUSTERS {
        for (value_bytes, keys) in [(16, 1), (256, 2_000), (2_100, 5), (4_200, 50), (50_000, 3)] {
            check(cluster, SteadyLoad { rate: 30, keys, value_bytes, seconds: 100 });
        }
    }
}
