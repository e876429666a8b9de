//! Tests chaos plans: the faults that they draw, that the cluster survives them, and that a run replays without its
//! plan.
//!
//! `SEEDS=1..4000` runs those seeds instead of the short default set; see docs/internals/testing.md.

use std::collections::BTreeMap;

use crate::support::{scenario, seeds, world};
use sim::World;
use sim::engine::ServerEvent;
use sim::scenario::Scenario;
use sim::trace::TraceEvent;

const CHAOS: &str = include_str!("../../../../../www/scenarios/chaos.scn");

fn chaos(seed: u64) -> Scenario {
    let mut chaos = scenario(CHAOS);
    chaos.cluster.seed = seed;
    chaos
}

/// A run to its end, and how many torn logs were repaired.
fn run(scenario: &Scenario, until_ns: u64) -> (World, u64) {
    let mut world = World::of_scenario(scenario);
    let mut repairs = 0;
    world.run_scenario(scenario, until_ns, &mut |world| {
        let told = world.trace().of_event(world.event());
        repairs += told.iter().map(|record| u64::from(is_repair(&record.what))).sum::<u64>();
    });
    world.finish_checks();
    (world, repairs)
}

fn is_repair(what: &TraceEvent) -> bool {
    use etcd::server::ServerEvent::Repaired;
    matches!(what, TraceEvent::Reported(_, ServerEvent::Etcd(Repaired { .. })))
}

#[test]
fn a_silent_load_begins_nothing() {
    let text = "cluster etcd nodes=1 seed=1\n8s load mix silence=3s think=5ms..50ms\n21s end\n";
    let scenario = scenario(text);
    let (mut world, mut begun) = (World::of_scenario(&scenario), 0);
    world.run_scenario(&scenario, scenario.ends_ns(), &mut |world| {
        for record in world.trace().of_event(world.event()) {
            if matches!(record.what, TraceEvent::Requested { retry_of: None, .. }) {
                begun += 1;
                assert!(record.at_ns % 10_000_000_000 < 7_000_000_000, "{record:?}");
            }
        }
    });
    assert!(begun > 0, "somebody worked");
}

#[test]
fn a_run_replays_from_its_actions_without_the_plan() {
    let mut all = String::new();
    for seed in 1..reference::by_tier(3, 6) {
        let until_ns = 60_000_000_000;
        let (played, _) = run(&chaos(seed), until_ns);
        let text = played.recorded().to_string();
        assert!(text.contains("chaos for=28s drawn") && text.contains("restart all"), "{text}");
        let (replayed, _) = run(&scenario(&text), until_ns);
        assert_eq!(replayed.fingerprint(), played.fingerprint(), "seed {seed}: {text}");
        assert_eq!(replayed.faults_drawn(), played.faults_drawn());
        assert_eq!(replayed.faults_fired(), played.faults_fired());
        all += &text;
    }
    for drawn in [" kinds=", "disk flush ", "reload"] {
        assert!(all.contains(drawn), "no plan draws `{drawn}`");
    }
}

/// In the run of seed 843 a server loses power just before a request for a change of members that has
/// arrived there: it notices a broken link, and what it sends then is what the crash waits for.
#[test]
#[ignore = "long tier: slow"]
fn restless_runs_break_no_promise_and_replay_without_their_plans() {
    for seed in [2, 843] {
        let mut restless = scenario(include_str!("../../../../../www/scenarios/restless.scn"));
        restless.cluster.seed = seed;
        let until_ns = restless.ends_ns();
        let (played, _) = run(&restless, until_ns);
        assert_eq!(played.checks().results().violations(), [], "seed {seed}");
        let (replayed, _) = run(&scenario(&played.recorded().to_string()), until_ns);
        assert_eq!(replayed.fingerprint(), played.fingerprint(), "seed {seed}");
    }
}

#[test]
fn a_fault_that_is_left_out_moves_no_other_choice() {
    let actions = |faults: &str| {
        let mut world =
            world(&format!("cluster etcd nodes=5 seed=9\n1s chaos for=20s faults={faults}\n"));
        world.run_until(22_000_000_000);
        let lines = world.recorded_lines().iter().skip(1);
        lines.map(ToString::to_string).collect::<Vec<_>>()
    };
    let of_loss = |lines: Vec<String>| {
        lines.into_iter().filter(|line| line.contains("loss")).collect::<Vec<_>>()
    };
    let alone = of_loss(actions("loss"));
    assert!(!alone.is_empty(), "it is in play");
    assert_eq!(alone, of_loss(actions("loss,delay,partition,crash,skew")));
}

/// In a silence no later write sets one free that hangs.
#[test]
fn chaos_breaks_no_promise_while_clients_are_silent_now_and_then() {
    let text = include_str!("../../../../../www/scenarios/chaos.scn");
    let silent = text.replace("load mix", "load mix silence=3s");
    for seed in seeds(1..reference::by_tier(2, 4)) {
        let mut scenario = scenario(&silent);
        scenario.cluster.seed = seed;
        let (world, _) = run(&scenario, scenario.ends_ns());
        assert_eq!(world.checks().results().violations(), [], "seed {seed}");
    }
}

#[test]
fn chaos_breaks_no_promise_that_is_judged_with_a_short_memory() {
    for seed in seeds(1..reference::by_tier(2, 5)) {
        let chaos = chaos(seed);
        let mut world = World::of_scenario(&chaos);
        world.remember_entries(30);
        world.run_scenario(&chaos, chaos.ends_ns(), &mut |_| {});
        assert_eq!(world.checks().results().violations(), [], "seed {seed}");
        assert_eq!(world.checks().linearizable(), Ok(()), "seed {seed}, in windows of 30");
    }
}

#[test]
fn chaos_breaks_no_promise_and_the_cluster_serves_again() {
    let (mut drawn, mut fired) = (BTreeMap::new(), BTreeMap::new());
    let (mut acknowledged, mut unfired, mut count, mut repairs) = (0, 0_u64, 0_u64, 0);
    let mut alarms = Vec::new();
    for seed in seeds(1..reference::by_tier(4, 9)) {
        let chaos = chaos(seed);
        let (world, repaired) = run(&chaos, chaos.ends_ns());
        for name in world.faults_drawn().iter() {
            *drawn.entry(name).or_insert(0_u64) += 1;
        }
        for name in world.faults_fired().iter() {
            *fired.entry(name).or_insert(0_u64) += 1;
        }
        unfired += u64::from(!world.faults_drawn().without(&world.faults_fired()).is_empty());
        count += 1;
        acknowledged += world.operations().acknowledged;
        repairs += repaired;
        let mut alarm = |what: String| alarms.push(format!("seed {seed}: {what}"));
        for judgement in world.judgements().iter().filter(|one| one.ok != Some(true)) {
            alarm(format!("{}: {}", judgement.expectation, judgement.detail));
        }
        for violation in world.checks().results().violations() {
            alarm(format!("{:?}: {}", violation.invariant, violation.detail));
        }
    }
    println!(
        "{count} seeds, {acknowledged} operations, {repairs} repairs; {unfired} with a fault that \
         did nothing"
    );
    for (name, drawn) in &drawn {
        println!("{name:<28} drawn {drawn:>6} fired {:>6}", fired.get(name).unwrap_or(&0));
    }
    assert!(alarms.is_empty(), "{} alarms: {:#?}", alarms.len(), &alarms[..alarms.len().min(20)]);
    assert!(acknowledged > count * 300, "it was no load: {acknowledged}");
}
