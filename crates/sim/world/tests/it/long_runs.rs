//! A long run is checked to its end, and any of its moments is a short replay away.

use sim::World;
use sim::base::SECOND_NS;
use sim::invariant::{Invariant, State};
use sim_tools::timeline::{Timeline, Wanted};

use crate::support::{played, scenario};

/// Writes a key, and after a load reads it from a leader that the others have replaced.
fn read_from_deposed_leader(bug: &str, operations: u64) -> World {
    let text = format!(
        "cluster etcd nodes=3 seed=14 pre-vote=false latency=10ms sync=4ms\n{bug}\
         2s on n1 put color red\n\
         3s load put key=k{{1..500}} rate=2000/s count={operations}\n\
         40s isolate n1\n\
         44s on n3 put color blue\n\
         45s load put key=k{{1..500}} rate=2000/s count=9000 on=n3\n\
         51s on n1 get color\n\
         60s end\n"
    );
    let world = played(&text);
    assert!(world.operations().acknowledged > operations + 9_000, "{:?}", world.operations());
    world
}

#[test]
#[ignore = "long tier: slow"]
fn a_stale_read_after_60_000_operations_violates_linearizability() {
    let sound = read_from_deposed_leader("", 60_000);
    let state = sound.checks().results().state(Invariant::Linearizable);
    assert!(matches!(state, State::Holds { .. }), "{state:?}");

    // The put that makes the read stale is two windows before it.
    let world = read_from_deposed_leader("0s bug local-read\n", 60_000);
    let violations = world.checks().results().violations();
    let found = violations.iter().find(|one| one.invariant == Invariant::Linearizable).unwrap();
    assert_eq!(found.virtual_ns / SECOND_NS, 51);
    assert_eq!(found.requests, [60_002, 69_003], "the put of blue, and the read");
}

#[test]
fn an_entry_keeps_its_term_after_the_checks_have_forgotten_it() {
    let text = "cluster etcd nodes=3 seed=1\n2s load put rate=100/s for=8s\n4s crash all\n4.5s restart all\n";
    let terms = |entries| {
        let scenario = scenario(text);
        let mut world = World::of_scenario(&scenario);
        world.remember_entries(entries);
        world.run_until(12 * SECOND_NS);
        let leader = world.leader().unwrap();
        (0..1_000).map(|index| world.checks().term_of(leader, index)).collect::<Vec<_>>()
    };
    let all = terms(10_000);
    assert!(all[10].is_some() && all[400] > all[10] && all[999].is_none(), "{all:?}");
    assert_eq!(terms(30), all);
}

/// Returns the most events that the way to any of 100 times replays, and the number of all events.
fn longest_replay(text: &str, end_ns: u64) -> (u64, u64) {
    let mut timeline = Timeline::new(World::of_scenario(&scenario(text)));
    let wanted = timeline.look_for(Wanted::Time(end_ns)).unwrap();
    while wanted.is_ahead_of(timeline.shown()) {
        timeline.step();
    }
    let mut longest = 0;
    for part in (1..100).rev() {
        let event = timeline.newest().event() / 100 * part;
        timeline.look_for(Wanted::Event(event)).unwrap();
        longest = longest.max(event - timeline.shown().event());
    }
    (longest, timeline.newest().event())
}

#[test]
fn any_moment_of_a_steady_run_is_at_most_a_twentieth_of_it_away() {
    let idle = ("cluster etcd nodes=3 seed=1\n", 3_600);
    let busy = ("cluster zookeeper nodes=3 seed=1\n1s load put key=/k{1..9} rate=200/s\n", 40);
    for (text, seconds) in [idle, busy] {
        let (longest, events) = longest_replay(text, seconds * SECOND_NS);
        assert!(longest <= events / 20, "{longest} of {events} events: {text}");
    }
}

#[test]
fn a_step_back_after_a_long_seek_replays_few_events() {
    let text = "cluster etcd nodes=3 seed=1\n1s load put rate=200/s\n";
    let mut timeline = Timeline::new(World::of_scenario(&scenario(text)));
    for event in [200_000, 101_000] {
        timeline.look_for(Wanted::Event(event)).unwrap();
        while timeline.shown().event() < event {
            timeline.step();
        }
        timeline.look_for(Wanted::Event(event - 1)).unwrap();
        assert!(event - timeline.shown().event() < 5_500, "from {}", timeline.shown().event());
    }
}
