//! Tests that a request trace matches what happened to the request.
//!
//! `SEEDS=1..1001` runs those seeds instead of the short default set; see docs/internals/testing.md.

use std::collections::BTreeMap;

use crate::support::{command, run_for, seeds, world};
use sim::World;
use sim::scenario::SECOND_NS;
use sim::view::{Ending, RequestKind, Trail, TrailKind};

/// As many as are kept.
const REQUESTS: u64 = 15;

/// A run under every fault, with puts from the console at servers in turn.
fn chaos(seed: u64) -> World {
    let puts = (0..REQUESTS).map(|number| {
        let (at, node) = (2_000 + number * 850, number % 5 + 1);
        format!("{at}ms on n{node} put console/{number} value\n")
    });
    let text = format!(
        "cluster etcd nodes=5 seed={seed} election=5 pre-vote=any segment=4KiB snapshot-count=40\n\
         0s load mix clients=2 key=k/{{0..9}} value=100B think=20ms..150ms put=1 get=1\n\
         1s chaos for=14s\n{}",
        puts.collect::<String>()
    );
    let mut world = world(&text);
    world.run_until(30 * SECOND_NS);
    world
}

/// Why the trail is wrong, if it is.
fn judge(world: &World, trail: &Trail) -> Result<Option<Ending>, String> {
    let ending = trail.ending();
    let took_effect = world.checks().took_effect(trail.request);
    let is_right = match ending {
        Some(Ending::Acknowledged | Ending::Committed) => took_effect,
        Some(Ending::Failed | Ending::Unknown | Ending::Overwritten) => !took_effect,
        None => true,
    };
    if is_right { Ok(ending) } else { Err(format!("took effect: {took_effect}, but: {trail:#?}")) }
}

#[test]
fn the_last_word_on_a_request_is_what_the_checks_know_of_it() {
    let mut endings = BTreeMap::new();
    // The short range is one in which every ending occurs.
    for seed in seeds(reference::by_tier(13..19, 1..51)) {
        let world = chaos(seed);
        for trail in world.trails().all() {
            let ending =
                judge(&world, trail).unwrap_or_else(|wrong| panic!("seed {seed}: {wrong}"));
            *endings.entry(ending.map(Ending::name)).or_insert(0) += 1;
        }
    }
    println!("{endings:?}");
    for ending in [Ending::Acknowledged, Ending::Committed, Ending::Overwritten] {
        assert!(endings.contains_key(&Some(ending.name())), "no run has {ending:?}: {endings:?}");
    }
}

#[test]
fn a_write_that_only_a_deposed_leader_has_is_overwritten_and_never_committed() {
    let mut world = world("cluster etcd nodes=3 seed=4\n");
    run_for(&mut world, 2);
    let old = world.leader().expect("somebody leads");
    world.perform(command(&format!("isolate {old}")));
    world.perform(command(&format!("on {old} put a lost")));
    run_for(&mut world, 9);
    let trail = world.trails().last().expect("there was a request");
    assert_eq!(trail.ending(), Some(Ending::Overwritten), "{trail:#?}");
    assert!(trail.overwritten_in > trail.term, "by a later leader");
    let synced = trail.steps.iter().filter(|step| step.kind == TrailKind::Synced);
    assert_eq!(synced.filter_map(|step| step.node).collect::<Vec<_>>(), [old]);
    assert_eq!(trail.revision, None);
}

#[test]
fn what_only_asks_is_told_by_the_command_and_not_by_its_words() {
    for (line, kind) in [
        ("get a", RequestKind::Read),
        ("member list", RequestKind::Read),
        ("member add n4", RequestKind::Write),
        ("put get get", RequestKind::Write),
        ("txn then 'get a'", RequestKind::Read),
        ("txn then 'put a b'", RequestKind::Write),
        ("endpoint status", RequestKind::Act),
        ("snapshot take n1", RequestKind::Act),
        ("defrag", RequestKind::Act),
    ] {
        let mut world = world("cluster etcd nodes=4 members=3 seed=4\n");
        // Until the cluster is healthy enough for a new member.
        run_for(&mut world, 8);
        world.perform(command(line));
        run_for(&mut world, 2);
        let trail = world.trails().last().expect("there was a request");
        assert_eq!(
            (trail.kind, trail.index.is_some()),
            (kind, kind == RequestKind::Write),
            "{line}"
        );
    }
}
