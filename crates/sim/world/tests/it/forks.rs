//! Tests forking a run at an event and continuing it with another seed.

use sim::check::Invariant;
use sim::{Scenario, World};
use sim_tools::seed_search;
use sim_tools::seed_search::{FUTURES, Failure, Fork, Inevitable, Run, Sample, steepest};

use crate::support::scenario;

/// A leader that is cut off answers reads of its own, now and then after others have written.
const STALE: &str = "\
cluster etcd nodes=3 seed=4
0s      bug local-read
0s      load mix clients=2 key=k/{0..1} think=20ms..200ms put=1 get=3
0s      load operator think=300ms..2s
1s      chaos for=3s faults=loss,delay
4s      isolate leader
6s      end
";

#[test]
fn a_seed_has_one_future_which_is_a_scenario_of_its_own() {
    let scenario = scenario(STALE);
    for event in [0, 300, 1_000] {
        let fork = Fork::new(&scenario, event).expect("the run is longer");
        let runs = [1, 2, 3].map(|seed| fork.run(seed, &[]));
        let fingerprints = runs.each_ref().map(|run: &Run| run.fingerprint);
        assert!(fingerprints[0] != fingerprints[1] && fingerprints[1] != fingerprints[2]);
        assert_eq!(fork.run(2, &[]), runs[1], "again");
        let alone = fork.scenario(2);
        let again = seed_search::run(&alone, alone.cluster.seed, &[]);
        assert_eq!(
            (again.fingerprint, again.violations),
            (fingerprints[1], runs[1].violations.clone())
        );
    }
    assert!(Fork::new(&scenario, 10_000_000).is_none(), "it ends before");
}

#[test]
fn a_violation_becomes_more_likely_and_cannot_be_undone() {
    // A late fault that violates an invariant only with some seeds.
    let scenario = scenario(
        "cluster etcd nodes=3 seed=1\n0s bug cut-at-any-damage\n\
         0s load put key=k/{0..9} value=16B rate=50/s\n2s chaos for=2s faults=disk-rot,crash\n5s end\n",
    );
    let invariant = Invariant::W3;
    let seed = (1..200)
        .find(|seed| !seed_search::run(&scenario, *seed, &[invariant]).violations.is_empty());
    let mut scenario = scenario;
    scenario.cluster.seed = seed.expect("one of these seeds breaks it");
    let mut world = World::of_scenario(&scenario);
    while !world.checks().results().is_broken(invariant) {
        world.step().expect("it is broken before the end");
    }
    let count = |event| {
        let fork = Fork::new(&scenario, event).expect("the run is longer");
        let breaks = |seed: &u32| {
            let run = fork.run(*seed, &[invariant]);
            run.violations.iter().any(|violation| violation.invariant == invariant)
        };
        (1..=20).filter(breaks).count()
    };
    assert_eq!(count(world.event()), 20, "it has happened");
    let from_the_start = count(0);
    assert!(from_the_start < 20, "not all have the same bad luck: {from_the_start}");
}

fn curve(scenario: &Scenario, fate: Failure) -> Vec<Sample> {
    let mut search = Inevitable::new(scenario, fate).expect("the run comes to it");
    while search.step() {}
    search.samples().collect()
}

#[test]
fn who_follows_a_leader_is_decided_when_the_others_begin_to_follow_it() {
    let text = |seed| {
        format!(
            "cluster etcd nodes=3 seed={seed} latency=10ms\n0s expect leader n1 within 3s\n\
             3s crash n1\n6s expect leader n3\n7s end\n"
        )
    };
    let led = |seed: &u32| {
        let run = seed_search::run(&scenario(&text(*seed)), u64::from(*seed), &[]);
        run.unmet.iter().map(|one| one.line).eq([4])
    };
    let seed = (1..100).find(led).expect("n1 leads first, then n2");
    let scenario = scenario(&text(seed));
    let moments = curve(&scenario, Failure::Unmet("expect leader n3".to_owned()));
    let (before, after) = steepest(&moments).expect("there is a cause");
    assert!(after.event == before.event + 1, "it is a single event: {moments:?}");
    // A follower draws its election timeout once, when it begins to follow.
    assert!(after.at_ns < 3_000_000_000, "before the leader lost its power: {moments:?}");
    assert_eq!(moments.last().map(|last| last.alike), Some(FUTURES), "it has happened");
    assert!(moments[0].alike < FUTURES, "n3 could have won: {moments:?}");
    assert_eq!(curve(&scenario, Failure::Unmet("expect leader n3".to_owned())), moments, "again");
    assert!(Inevitable::new(&scenario, Failure::Broken(Invariant::R1)).is_none(), "it is kept");
}
