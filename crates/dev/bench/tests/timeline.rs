//! Checks the memory used by a run's timeline. This binary has a single test, because the allocation counter is
//! process-wide.

#![cfg(feature = "sim")]

use std::time::Instant;

use bench::shared::allocation::live_bytes;
use sim::{Scenario, World};
use sim_tools::timeline::{Timeline, Wanted};

/// The cluster of a first visit under 100 requests a second.
const BUSY: &str = "\
cluster etcd nodes=3 seed=42 tick=50ms latency=6ms..18ms sync=2ms..8ms segment=1MB snapshot-count=1000 catch-up=500 auto-compaction=10000
0s load put key=user/{0..1000} value=100B rate=100/s
";
/// Far more writes than people look at.
const LARGE: &str = "\
cluster etcd nodes=1 seed=1 snapshot-count=1000 catch-up=200
1s load put key=user/{0..99999} value=100B rate=1500/s
";
const MINUTE_NS: u64 = 60_000_000_000;
const BOUND_BYTES: u64 = 50 << 20;
const LARGE_BOUND_BYTES: u64 = 400 << 20;

fn played(scenario: &Scenario) -> Timeline {
    let mut timeline = Timeline::new(World::of_scenario(scenario));
    while timeline.newest().now_ns() < MINUTE_NS {
        timeline.step();
    }
    timeline
}

/// What a minute keeps beyond the world itself.
fn history_bytes(scenario: &Scenario, play: impl FnOnce(Timeline)) -> u64 {
    let before = live_bytes();
    let timeline = played(scenario);
    let with_history = live_bytes() - before;
    play(timeline);
    let mut world = World::of_scenario(scenario);
    world.forget_trace();
    world.run_until(MINUTE_NS);
    with_history - (live_bytes() - before)
}

/// Also prints the slowest seek times. Run with `--release --nocapture` to see them.
#[test]
#[ignore = "long tier: slow"]
fn a_busy_minute_keeps_at_most_50_mb_of_history_and_a_large_database_400() {
    let scenario = Scenario::parse(BUSY).expect("a scenario");
    let history = history_bytes(&scenario, |mut timeline| {
        let mut slowest = (0, 0);
        let last = timeline.newest().event();
        for event in (0..last).step_by(997).collect::<Vec<_>>().into_iter().rev() {
            let began = Instant::now();
            timeline.look_for(Wanted::Event(event)).expect("it has been");
            while timeline.shown().event() < event {
                timeline.step();
            }
            slowest = slowest.max((began.elapsed().as_micros(), event));
        }
        println!("{last} events, slowest {slowest:?} µs");
    });
    println!("{} KB of history", history >> 10);
    assert!(history < BOUND_BYTES, "{history} bytes");
    let large = Scenario::parse(LARGE).expect("a scenario");
    let history = history_bytes(&large, drop);
    println!("{} KB of history of a large database", history >> 10);
    assert!(history < LARGE_BOUND_BYTES, "{history} bytes");
}
