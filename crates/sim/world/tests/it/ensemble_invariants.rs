//! Tests that an ensemble's invariants hold under survivable faults, and that each injected bug violates its listed
//! invariant.

use std::path::Path;

use sim::bugs::BugId;
use sim::check::{Invariant, State};
use sim::{Scenario, World};
use sim_tools::seed_search;

use crate::support::{Store, command, played, scenario, seeds};

/// Each bug of an ensemble, its ground, and a seed that shows it there.
const BUGS: [(&str, &str, u64); 12] = [
    ("epoch-before-transactions", "power-cut-in-diff", 1),
    ("snap-not-saved", "broken-snap", 1),
    ("votes-ignore-epoch", "quiet", 59),
    ("votes-differ-by-round", "rounds", 21),
    ("dial-holds-up-votes", "silent-host", 1),
    ("epoch-in-memory-first", "busy", 10),
    ("diff-moves-last-zxid", "busy", 89),
    ("diff-across-gap", "gap-in-log", 1),
    ("check-is-proposed", "busy", 1),
    ("commit-before-uptodate", "busy", 1),
    ("ack-before-transactions", "busy", 3),
    ("leaves-while-logging", "busy", 3),
];

fn ground_text(name: &str) -> String {
    let folder = if name == "zookeeper-chaos" { "../../../www/scenarios" } else { "tests/grounds" };
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("{folder}/{name}.scn"));
    std::fs::read_to_string(path).unwrap()
}

fn assert_clean(ground: &Scenario, seed: u64) -> Vec<Invariant> {
    let run = seed_search::run(ground, seed, &[]);
    assert_eq!((run.violations, run.inconclusive), (vec![], vec![]), "seed {seed} of {ground}");
    run.exercised
}

#[test]
fn each_bug_breaks_its_promise_with_a_seed_that_is_clean_without_it() {
    for (id, ground, known) in BUGS {
        let (bug, ground) = (BugId::find(id).unwrap(), scenario(&ground_text(ground)));
        let (invariant, broken) =
            (bug.info().unwrap().invariant, seed_search::with_bugs(&ground, &[bug]));
        let shows = |seed: &u64| {
            seed_search::run(&broken, *seed, &[invariant])
                .violations
                .iter()
                .any(|one| one.invariant == invariant)
        };
        // A change of the servers moves the seeds.
        let seed = [known].into_iter().chain(1..=300).find(shows);
        assert_clean(&ground, seed.unwrap_or_else(|| panic!("no seed shows {id}")));
    }
}

#[test]
fn ensembles_of_any_size_keep_every_promise_and_put_each_to_the_test() {
    let chaos = ground_text("zookeeper-chaos");
    let voters = |nodes| chaos.replace("nodes=4 seed=1 observers=1", nodes);
    let grounds = [
        voters("nodes=2"),
        voters("nodes=5"),
        ground_text("reconfig"),
        ground_text("client-cut"),
        chaos.clone(),
    ];
    let mut unseen = played("cluster zookeeper nodes=3\n1s end\n").checks().invariants();
    for ground in grounds.map(|text| scenario(&text)) {
        for seed in seeds(1..3) {
            let looked = assert_clean(&ground, seed);
            unseen.retain(|invariant| !looked.contains(invariant));
        }
    }
    assert_eq!(unseen, []);
}

#[test]
fn whole_api_is_served_as_the_model_expects_standalone_and_in_an_ensemble() {
    let ensemble = ground_text("zookeeper-api");
    for text in [ensemble.replace("nodes=3", "nodes=1"), ensemble] {
        let ground = scenario(&text);
        assert!(ground.to_string().contains(" api=all "), "the setting is saved");
        let seeds = reference::by_tier(1, 100);
        let runs: Vec<_> = (1..=seeds).map(|seed| assert_clean(&ground, seed)).collect();
        assert!(runs.iter().all(|exercised| exercised.contains(&Invariant::Replay)));
        // In a few runs, the faults leave no watch that fires.
        let watched = runs.iter().filter(|exercised| exercised.contains(&Invariant::Z5)).count();
        assert!(10 * watched >= 9 * runs.len(), "{watched} runs had a watch event");
    }
}

/// n1 misses a write. The leader loses its disk and elects n1, while the third server is away.
const WIPED: &str = "\
cluster zookeeper nodes=3 seed=1 tickTime=200ms
1s      crash n1
2s      on n2 create /a
3s      crash n2
3s      wipe n3
4s      restart n1
4s      restart n3
8s      end
";

#[test]
fn what_a_wiped_disk_takes_from_the_ensemble_is_unknown_and_not_kept() {
    let world = played(WIPED);
    let found = world.checks().results();
    assert_eq!(found.violations(), []);
    let State::Unknown { why } = found.state(Invariant::W1) else { panic!("the write is lost") };
    assert!(why.starts_with("the disk of n3 was wiped, and then n1 "), "{why}");
}

#[test]
fn without_force_sync_a_power_cut_breaks_the_promise_of_an_answer_and_no_other() {
    let world = played(
        "cluster zookeeper nodes=3 seed=1 tickTime=200ms forceSync=false\n1s create /a\n2s crash all\n\
         3s restart all\n8s end\n",
    );
    let broken = world.checks().results().violations().iter().map(|one| one.invariant);
    assert_eq!(broken.collect::<Vec<_>>(), [Invariant::W1]);
}

#[test]
fn a_resumed_ensemble_is_judged_from_its_next_leader_on() {
    let mut world = World::of_scenario(&scenario(
        "cluster zookeeper nodes=3 seed=1 tickTime=200ms\n0s load sessions think=20ms..200ms\n6s end\n",
    ));
    world.run_until(2_000_000_000);
    world.settle();
    let mut store = Store::default();
    store.follow(&mut world);
    let mut resumed = World::resume(world.head(), store.disks()).unwrap();
    assert_eq!(
        resumed.checks().results().exercised_invariants().count(),
        0,
        "it knows nothing of before"
    );
    resumed.perform(command("reload"));
    resumed.run_until(6_000_000_000);
    let found = resumed.checks().results();
    assert_eq!(found.violations(), []);
    for invariant in [Invariant::R7, Invariant::Replay, Invariant::Z1, Invariant::Z7] {
        assert!(matches!(found.state(invariant), State::Holds { .. }), "{}", invariant.id());
    }
}

#[test]
fn no_progress_is_demanded_of_a_server_whose_clock_stands_still() {
    let world = played(
        "cluster zookeeper nodes=3 seed=1 tickTime=100ms cnxTimeout=1s\n20s jump n1 -20s\n21s crash n3\n38s end\n",
    );
    assert_eq!(world.leader(), None, "n1 never notices that its leader is gone");
    assert_eq!(world.checks().results().violations(), []);
}

/// The leader still counts on n2 when it proposes five voters. Without n2 it needs an observer, which acknowledges nothing.
#[test]
fn a_leader_that_cannot_commit_a_reconfiguration_without_an_observer_resigns() {
    let ground = scenario(
        "cluster zookeeper nodes=5 observers=2 tickTime=200ms reconfigEnabled=true skipACL=true\n\
         1s on n3 create /a\n1.5s kill n1\n1.5s restart n1\n2s isolate n4\n2s isolate n5\n3.5s heal\n\
         6s crash n2\n6s on n3 reconfig -add n4,n5\n45s end\n",
    );
    for seed in 1..4 {
        assert!(assert_clean(&ground, seed).contains(&Invariant::Liveness));
    }
}

#[test]
fn seeds_that_once_raised_an_alarm_are_clean() {
    let (busy, cut) =
        (include_str!("../grounds/busy.scn"), include_str!("../grounds/client-cut.scn"));
    for (text, seed, what) in [
        (busy, 900_987, "a sync fails during a TRUNC"),
        (
            busy,
            2_002_513,
            "a replaced leader answers `sync` after the next one has committed its proposals",
        ),
        (cut, 2_000_455, "a paused leader proposes a write whose client has moved on"),
    ] {
        let scenario = Scenario::parse(text).expect("it is a scenario");
        assert_eq!(seed_search::run(&scenario, seed, &[]).violations, [], "{what}");
    }
}
