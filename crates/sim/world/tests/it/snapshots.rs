//! Tests servers that take snapshots, send them to each other, and boot from them.

use std::collections::BTreeSet;

use crate::support::world;
use etcd::server::ServerEvent as Event;
use sim::engine::{Server, ServerEvent};
use sim::scenario::SECOND_NS;
use sim::trace::TraceEvent;
use sim::{Node, World};
use sim_tools::viewer::cluster_view;

const BEHIND: &str = "\
cluster etcd nodes=3 seed=5 snapshot-count=20 catch-up=5 segment=4KB
2s load put key=user/{0..19} value=64B rate=50/s
4s isolate n3
8s heal
10s crash n3
11s restart n3
20s expect leader
";

/// What servers told of snapshots, up to a time.
fn told(world: &mut World, until_ns: u64) -> Vec<(Node, Event)> {
    let mut told = Vec::new();
    while world.next_event_ns().is_some_and(|next_ns| next_ns <= until_ns) {
        world.step();
        for record in world.trace().of_event(world.event()) {
            if let TraceEvent::Reported(node, ServerEvent::Etcd(event)) = &record.what {
                told.push((*node, event.clone()));
            }
        }
    }
    told
}

fn hashes(world: &World) -> BTreeSet<u32> {
    let servers = world.machines().iter().filter_map(sim::machine::Machine::server);
    let store = |server: &Server| {
        let process = server.etcd();
        process.server().view().store().map(|store| store.hash_kv(0).expect("the present").hash)
    };
    servers.filter_map(store).collect()
}

#[test]
fn a_server_that_was_cut_off_gets_a_snapshot_and_boots_from_it() {
    let mut world = world(BEHIND);
    let before = told(&mut world, 8 * SECOND_NS);
    assert!(before.iter().any(|(_, event)| matches!(event, Event::LogCompacted { .. })), "short");
    let events = told(&mut world, 10 * SECOND_NS);
    let n3 = Node(3);
    let is = |node: Node, which: fn(&Event) -> bool| {
        events.iter().any(|(at, event)| *at == node && which(event))
    };
    assert!(is(n3, |event| matches!(event, Event::SnapshotReceived { .. })), "it got one");
    assert!(is(n3, |event| matches!(event, Event::SnapshotInstalled { .. })), "and took it");
    let sent =
        |(_, event): &(Node, Event)| matches!(event, Event::SnapshotSendEnded { ok: true, .. });
    assert!(events.iter().any(sent), "and the leader knows");

    let view = cluster_view(&world);
    let text = format!("{view:?}");
    assert!(text.contains("snapshot at index"), "the page has words for it");

    let events = told(&mut world, 12 * SECOND_NS);
    let loaded =
        |(at, event): &(Node, Event)| *at == n3 && matches!(event, Event::SnapshotLoaded { .. });
    assert!(events.iter().any(loaded), "the next life begins with it");
    world.run_until(15 * SECOND_NS);
    assert_eq!(hashes(&world).len(), 1, "all servers have the same keys");
    assert_eq!(world.checks().results().violations(), [], "no promise was broken on the way");
}

#[test]
fn segments_and_snapshots_are_purged_as_time_goes_by() {
    let mut world = world(BEHIND);
    let events = told(&mut world, 35 * SECOND_NS);
    let purged = events.iter().filter(|(_, event)| matches!(event, Event::FilePurged { .. }));
    assert!(purged.count() > 10, "several files a server");
    // The third server began its last life at 11 s, and purges every 30 s from there.
    for machine in &world.machines()[..2] {
        let names = machine.disk.list("/var/lib/etcd/member/snap").expect("it is there");
        let snaps = names.iter().filter(|entry| entry.name.strip_suffix(".snap").is_some()).count();
        assert!((1..30).contains(&snaps), "{}: {snaps} snapshots", machine.node());
    }
}

#[test]
fn compactions_without_a_file_have_no_row_and_keep_the_fingerprint_until_a_follower_notices() {
    let run = |catch_up: u64, fault: &str| {
        let mut world = world(&format!(
            "cluster etcd nodes=3 seed=1 version=3.6 catch-up={catch_up}\n{fault}\n\
             2s load put key=k rate=200/s count=450\n6s heal\n"
        ));
        world.run_until(9 * SECOND_NS);
        world
    };
    let first_index = |world: &World| {
        world.machine(world.leader().unwrap()).server().unwrap().etcd().retained().first_index
    };
    let short = run(20, "");
    let long = run(5_000, "");
    assert!(first_index(&short) > 380 && first_index(&long) == 2);
    assert_eq!(short.trace().fingerprint(), long.trace().fingerprint());
    assert_eq!(short.trace().notable().count(), long.trace().notable().count());

    let short = run(20, "0.1s isolate n3");
    let long = run(5_000, "0.1s isolate n3");
    let installed =
        |world: &World| world.machine(Node(3)).server().unwrap().etcd().retained().snapshot;
    assert!(installed(&short) > 0 && installed(&long) == 0, "only the short log needs a snapshot");
}
