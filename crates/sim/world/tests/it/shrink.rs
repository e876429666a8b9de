//! Tests that shrinking a failing scenario gives a smaller scenario with the same violation.

use sim::bugs::BugId;
use sim::check::Invariant;
use sim::scenario::{Action, Statement};
use sim::{Scenario, World};
use sim_tools::seed_search;
use sim_tools::shrink::Shrink;

/// Much happens that has nothing to do with any bug.
const BUSY: &str = "\
cluster etcd nodes=5 seed=3 segment=8KB snapshot-count=60 catch-up=8
0s      load put key=k/{0..4} value=64B rate=40/s
0s      load mix clients=2 watches=1
1s      chaos for=8s faults=loss,pause,delay
2s      crash n4
3s      restart all
3s      isolate leader
5s      heal
9s      crash leader
10s     restart all
12s     end
expect leader within 5s
";

fn busy(bug: &str) -> Scenario {
    let bug = BugId::find(bug).expect("it is in the list");
    seed_search::with_bugs(&Scenario::parse(BUSY).expect("it is a scenario"), &[bug])
}

fn found(scenario: &Scenario) -> World {
    let mut world = World::of_scenario(scenario);
    world.run_scenario(scenario, scenario.ends_ns(), &mut |_| {});
    world
}

/// As small as it gets.
fn shrunk(scenario: &Scenario, invariant: Invariant) -> Shrink {
    let mut shrink = Shrink::new(scenario, Some(invariant)).expect("the run breaks it");
    while shrink.step() {}
    shrink
}

#[test]
fn what_is_left_breaks_the_same_promise_and_only_with_the_bug() {
    let bugs = [
        ("acknowledge-before-fsync", Invariant::R7, 3),
        ("tombstone-removed", Invariant::M4, 6),
        ("vote-not-persisted", Invariant::R8, 3),
    ];
    for (bug, invariant, lines_max) in bugs {
        let shrink = shrunk(&busy(bug), invariant);
        let text = shrink.scenario().to_string();
        // Nothing but the text counts.
        let mut scenario = Scenario::parse(&text).expect("it reads back");
        assert!(found(&scenario).checks().results().is_broken(invariant), "{bug}: {text}");
        let lines = text.lines().filter(|line| !line.starts_with('#')).count();
        assert!(lines <= lines_max, "{bug}: {text}");
        let is_bug = |statement: &Statement| matches!(statement, Statement::At(_, Action::Bug(_)));
        scenario.lines.retain(|line| !is_bug(&line.statement));
        assert!(!found(&scenario).checks().results().is_broken(invariant), "{bug}: {text}");
    }
}

#[test]
fn the_same_steps_lead_to_the_same_scenario_and_each_may_be_the_last() {
    let scenario = busy("tombstone-removed");
    let mut pair = [(); 2].map(|()| Shrink::new(&scenario, None).expect("the run breaks one"));
    for _ in 0..60 {
        let [one, other] = &mut pair;
        assert_eq!(one.step(), other.step());
        assert_eq!(one.scenario(), other.scenario());
    }
    let [one, _] = &pair;
    assert!(
        found(one.scenario()).checks().results().is_broken(one.invariant()),
        "{}",
        one.scenario()
    );
}

#[test]
fn a_run_that_keeps_its_promises_has_nothing_to_be_made_smaller() {
    let scenario = Scenario::parse(BUSY).expect("it is a scenario");
    assert!(Shrink::new(&scenario, None).is_none());
    assert!(Shrink::new(&busy("acknowledge-before-fsync"), Some(Invariant::L1)).is_none());
}
