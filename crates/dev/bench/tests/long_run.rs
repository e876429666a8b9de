//! Checks that a long run takes little more memory than its servers' files and logs. This binary has a single test,
//! because the allocation counter is process-wide.

#![cfg(feature = "sim")]

use bench::shared::allocation::live_bytes;
use sim::view::Metric;
use sim::{Scenario, World};

const LOADS: [(&str, &str); 5] = [
    ("etcd nodes=3 auto-compaction=1m", "key=k{1..100} value=100B rate=200/s for=500s"),
    ("etcd nodes=3", "key=k{1..100000} value=256B rate=1000/s for=100s"),
    ("etcd nodes=5 auto-compaction=10s", "key=k{1..500} value=10KB rate=50/s for=100s"),
    ("zookeeper nodes=3", "key=/k{1..30000} value=16B rate=500/s for=60s keys=in-order"),
    ("zookeeper nodes=5", "key=/k{1..50} value=2KB rate=100/s for=200s"),
];

/// Returns the size of all files, and of the logs in the servers' memory.
fn files_and_logs(world: &World) -> u64 {
    let series = world.series().expect("the world is measured");
    let log = |node| Some(series.last(node)?.sizes?[Metric::RaftLogBytes]);
    world.file_bytes() + series.nodes().filter_map(log).sum::<u64>()
}

#[test]
#[ignore = "long tier: slow"]
fn the_peak_is_at_most_one_and_a_half_times_the_files_and_logs() {
    for (cluster, load) in LOADS {
        let text = format!("cluster {cluster} seed=3\n1s load put {load}\n");
        let before = live_bytes();
        let mut world = World::of_scenario(&Scenario::parse(&text).expect("a scenario"));
        world.keep_series();
        world.keep_last_event();
        let mut peak = 0;
        let mut largest = 0;
        while world.event() < 1_000 || world.clients().workloads().next().is_some() {
            world.run_to_event(world.event() + 100);
            peak = peak.max(live_bytes() - before);
            largest = largest.max(files_and_logs(&world));
        }
        println!(
            "{:.2} times {} MB: {cluster}, {load}",
            peak as f64 / largest as f64,
            largest >> 20
        );
        assert!(peak <= largest / 2 * 3, "{peak} bytes for {largest}: {cluster}, {load}");
    }
}
