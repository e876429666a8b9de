//! Tests that each stress scenario reaches the situation that it targets, and that the invariants hold there.

use std::collections::BTreeSet;

use sim::World;
use sim::bugs::BugId;
use sim::check::{Invariant, State};
use sim::scenario::{Node, SECOND_NS};
use sim_tools::seed_search;

use crate::support::{played, scenario, seeds};

const CLIENT_CUT: &str = include_str!("../grounds/client-cut.scn");
const SILENT_MEMBERS: &str = include_str!("../grounds/silent-members.scn");
const REFUSED_REVOCATION: &str = include_str!("../grounds/refused-revocation.scn");
const CHAOS: &str = include_str!("../../../../../www/scenarios/chaos.scn");
const RESTLESS: &str = include_str!("../../../../../www/scenarios/restless.scn");
const WHOLE_API: &str = include_str!("../../../../../www/scenarios/whole-api.scn");

#[test]
fn each_scenario_exercises_its_invariant() {
    let all = [
        (CLIENT_CUT, Invariant::Z9),
        (SILENT_MEMBERS, Invariant::Liveness),
        (REFUSED_REVOCATION, Invariant::L1),
    ];
    for (text, invariant) in all {
        for seed in seeds(1..2) {
            let run = seed_search::run(&scenario(text), seed, &[]);
            assert_eq!(
                (run.violations, run.inconclusive),
                (vec![], vec![]),
                "seed {seed} of {text}"
            );
            assert!(run.exercised.contains(&invariant), "seed {seed} of {text}");
        }
    }
}

/// Runs the chaos scenario, and in the long tier the restless scenario too, with another release.
fn check_release(version: &str) {
    let cluster = format!("\ncluster etcd version={version} compact-hash-check-time=1s ");
    for text in &[CHAOS, RESTLESS][..reference::by_tier(1, 2)] {
        let text = text.replace(" version=3.4.35", "").replace("\ncluster etcd ", &cluster);
        assert!(text.contains(&cluster), "{text}");
        for seed in seeds(reference::by_tier(1..2, 1..11)) {
            let run = seed_search::run(&scenario(&text), seed, &[]);
            assert_eq!(run.violations, [], "seed {seed} of {text}");
        }
    }
}

#[test]
fn etcd_3_5_violates_no_invariant_under_random_faults() {
    check_release("3.5.33");
}

#[test]
fn etcd_3_6_violates_no_invariant_under_random_faults() {
    check_release("3.6.14");
}

#[test]
fn whole_api_violates_no_invariant_also_with_a_short_memory() {
    let mut exercised = BTreeSet::new();
    let once_wrong = [
        101_768, // A member never published its name.
        115_215, // The leader had not applied a lease yet.
        210_539, // A read returned no values.
        304_689, // A change of roles denied an expiry.
        306_732, // A removed member's clock stood still.
        317_677, // A server used a proposal ID again.
        400_337, // Only a learner knew that a removal was committed.
        401_218, // A dropped membership change restarted the leases.
    ];
    let once_wrong = reference::by_tier(&[][..], &once_wrong[..]);
    for seed in seeds(reference::by_tier(1..4, 1..61)).chain(once_wrong.iter().copied()) {
        let mut scenario = scenario(WHOLE_API);
        scenario.cluster.seed = seed;
        let mut world = World::of_scenario(&scenario);
        if seed % 2 == 0 {
            world.remember_entries(30);
        }
        world.run_scenario(&scenario, scenario.ends_ns(), &mut |_| {});
        assert_eq!(world.checks().results().violations(), [], "seed {seed}");
        exercised.extend(world.checks().results().exercised_invariants());
    }
    assert!(exercised.contains(&Invariant::M9) && exercised.contains(&Invariant::Permissions));
}

#[test]
fn whole_api_finds_each_of_its_bugs() {
    for (id, seed) in
        [("promotion-not-saved", 12), ("reads-checked-once", 3), ("nested-txn-unchecked", 3)]
    {
        let bug = BugId::find(id).unwrap();
        let invariant = bug.info().unwrap().invariant;
        let run = seed_search::run(
            &seed_search::with_bugs(&scenario(WHOLE_API), &[bug]),
            seed,
            &[invariant],
        );
        assert!(
            run.violations.iter().any(|one| one.invariant == invariant),
            "{id}: {:?}",
            run.violations
        );
    }
}

#[test]
fn releases_in_a_range_are_chosen_by_the_seed_and_then_printed() {
    let chosen = |seed| {
        let line = format!("cluster etcd seed={seed} version=3.5..3.7");
        let cluster = scenario(&line).cluster;
        assert!(cluster.to_string().contains(" version=3.5..3.7"), "{cluster}");
        let world = World::new(cluster);
        assert_eq!(&scenario(&world.spec().to_string()).cluster, world.spec());
        world.spec().engine.version().unwrap()
    };
    let all: BTreeSet<String> = (1..20).map(chosen).collect();
    assert_eq!(Vec::from_iter(all), ["3.5.37", "3.6.18", "3.7.5"]);
    for range in ["3.7..3.5", "3.3..3.5", "3.5..3.8", "3.5.1..3.6", ".."] {
        assert!(
            sim::scenario::Scenario::parse(&format!("cluster etcd version={range}")).is_err(),
            "{range}"
        );
    }
}

#[test]
fn watches_of_an_external_client_are_judged() {
    let text = "cluster etcd nodes=3\n2s client 1 on n1 call Watch/Watch CgMKAWs=\n3s put k 1\n4s put k 2\n5s end\n";
    let world = played(text);
    let results = world.checks().results();
    assert_eq!(
        results.state(Invariant::WatchExact),
        State::Holds { looked: 2 },
        "one for each event"
    );
    // Before 3.4.25, a snapshot makes a watch deliver its events again.
    let old = played(
        "cluster etcd nodes=3 seed=14 version=3.4.20 snapshot-count=5 catch-up=1\n\
         2s client 1 on n3 call Watch/Watch CgMKAWs=\n3s put k 1\n4s isolate n3\n\
         4s load put key=other rate=20/s count=40\n8s heal\n12s end\n",
    );
    assert!(old.checks().results().is_broken(Invariant::WatchUnique));
}

#[test]
fn a_refused_revocation_is_repeated_seconds_later() {
    let mut world = World::of_scenario(&scenario(REFUSED_REVOCATION));
    let mut is_held_at = |seconds| {
        world.run_until(seconds * SECOND_NS);
        world.machine(Node(1)).server().unwrap().value(b"held").is_some()
    };
    assert_eq!([6, 12].map(&mut is_held_at), [true, false], "the lease expires at 4 s");
}

/// n1 forwards `old` with a delay, and the leader gets it after it has acknowledged `new`.
#[test]
fn the_leader_rejects_the_delayed_write_of_a_session_that_has_moved() {
    let world = played(
        "cluster zookeeper nodes=3 seed=1\n1s as a on n1 create /a\n2s delay 1s n1\n2.1s as a set /a old\n\
         2.2s isolate client a from n1\n2.3s as a set /a new\n4s heal\n6s expect value /a new\n6s end\n",
    );
    assert_eq!(world.judgements()[0].ok, Some(true));
    assert_eq!((world.operations().acknowledged, world.operations().unknown), (2, 1));
    assert!(matches!(world.checks().results().state(Invariant::Z3), State::Holds { .. }));
}
