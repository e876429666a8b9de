//! Tests the views of all logs against their files, and against what the leader then does.

use etcd_datadir::DataDir;
use sim::engine::etcd::DATA_DIR;
use sim::view::{Cargo, Entries, LogView, Query, StorageChange};
use sim::{Node, World};
use sim_tools::viewer::Viewer;

use crate::support::{run_for, typed, world};

fn logs(world: &World) -> Vec<LogView> {
    Viewer::new().view(world, &Query { has_logs: true, ..Query::default() }).logs
}

fn conflict(log: &LogView) -> Option<u64> {
    log.current().runs.iter().find(|run| run.is_conflict).map(|run| run.first)
}

fn started(cluster: &str) -> (World, Node, Node) {
    let mut world = world(cluster);
    world.begin_timeline();
    run_for(&mut world, 5);
    let leader = world.leader().unwrap();
    (world, leader, Node(leader.0 % 3 + 1))
}

fn enter(world: &mut World, lines: &[String]) {
    for line in lines {
        typed(world, line);
        run_for(world, 1);
    }
}

/// Heals the network, and says whether a server installs a snapshot to catch up.
fn installs_snapshot(mut world: World, node: Node) -> bool {
    typed(&mut world, "heal");
    let query = Query { node: Some(node), has_storage: true, ..Query::default() };
    let mut viewer = Viewer::new();
    let mut has_installed = false;
    for _ in 0..30 {
        world.run_until(world.now_ns() + 100 * sim::base::MILLISECOND_NS);
        let changes = viewer.view(&world, &query).storage.unwrap().changes;
        has_installed |= changes.contains(&StorageChange::SnapshotInstalled);
    }
    let all = logs(&world);
    assert!(all.iter().all(|log| log.last() == all[0].last()), "the follower has caught up");
    has_installed
}

#[test]
fn a_follower_gets_a_snapshot_exactly_if_the_picture_says_so() {
    let mut predictions = Vec::new();
    for missed in 0..=5 {
        let (mut world, leader, follower) = started("cluster etcd nodes=3 seed=3 catch-up=3\n");
        let mut lines = vec![format!("on {leader} put pet cat"); 4];
        lines.push(format!("isolate {follower}"));
        lines.extend(vec![format!("on {leader} put pet dog"); missed]);
        lines.extend([format!("on {leader} snapshot take"), format!("on {leader} put pet fox")]);
        enter(&mut world, &lines);
        let all = logs(&world);
        let leading = all[leader.index()].current();
        let last = all[follower.index()].last().0;
        assert_eq!(leading.last().0 - last, missed as u64 + 1);
        let has_gap = last < leading.base.0;
        assert_eq!(has_gap, installs_snapshot(world, follower), "{missed} entries");
        predictions.push(has_gap);
    }
    assert_eq!(predictions, [false, false, false, false, true, true]);
}

#[test]
fn the_entries_that_a_leader_overwrites_are_marked_before() {
    let (mut world, old, _) = started("cluster etcd nodes=3 seed=3\n");
    typed(&mut world, &format!("isolate {old}"));
    let first = logs(&world)[old.index()].last().0 + 1;
    typed(&mut world, &format!("load put key=pet value=8B rate=100/s count=2 on={old}"));
    run_for(&mut world, 5);
    let all = logs(&world);
    let own = &all[old.index()];
    assert_eq!((conflict(own), own.last().0), (Some(first), first + 1));
    assert_eq!(all.iter().filter_map(conflict).count(), 1);
    enter(&mut world, &["heal".to_owned(), "put pet cat".to_owned()]);
    let all = logs(&world);
    assert!(
        all.iter().all(|log| conflict(log).is_none() && log.memory == all[0].memory),
        "{all:?}"
    );
    assert_eq!(all[old.index()].overwritten.first().map(|(index, _)| *index), Some(first));
}

#[test]
fn the_disk_has_the_entries_of_its_files_also_after_a_snapshot_has_left_a_gap() {
    let cluster = "cluster etcd nodes=3 seed=3 segment=8KiB snapshot-count=60 catch-up=5\n";
    let (mut world, leader, follower) = started(cluster);
    let load = format!("load put key=k value=40B rate=200/s count=150 on={leader}");
    let lines =
        [format!("isolate {follower}"), load, "heal".into(), "put a b".into(), "kill all".into()];
    enter(&mut world, &lines);
    for (log, machine) in logs(&world).iter().zip(world.machines()) {
        let directory = DataDir::from_disk(&machine.disk, DATA_DIR).unwrap();
        let records = directory.log().filter(|record| record.kind == "entry");
        let found: Vec<_> = records.filter_map(|record| record.index).collect();
        let drawn = log.disk.runs.iter().flat_map(|run| run.first..=run.last);
        assert_eq!(drawn.collect::<Vec<_>>(), found, "{}", machine.node());
        assert!(log.memory.is_none() && log.disk.base.0 > 100, "{log:?}");
    }
    let runs = &logs(&world)[follower.index()].disk.runs;
    assert!(runs.windows(2).any(|pair| pair[0].last + 100 < pair[1].first), "{runs:?}");
}

#[test]
fn an_old_zookeeper_leader_diverges_until_it_follows_the_next() {
    let (mut world, old, _) = started("cluster zookeeper nodes=3 seed=3 tickTime=200ms\n");
    enter(&mut world, &[format!("on {old} create /pet cat")]);
    let first = logs(&world)[old.index()].last().0 + 1;
    typed(&mut world, &format!("isolate {old}"));
    typed(&mut world, &format!("on {old} set /pet dog"));
    run_for(&mut world, 8);
    let leader = world.leader().filter(|leader| *leader != old).unwrap();
    enter(&mut world, &[format!("on {leader} set /pet fox")]);
    let all = logs(&world);
    assert_eq!((conflict(&all[old.index()]), all[leader.index()].last().1), (Some(first), 2));
    typed(&mut world, "heal");
    run_for(&mut world, 8);
    let all = logs(&world);
    assert!(
        all.iter().all(|log| conflict(log).is_none() && log.last() == all[0].last()),
        "{all:?}"
    );
    assert_eq!(all[old.index()].current().run_of(first), None);
}

#[test]
#[expect(clippy::wildcard_enum_match_arm, reason = "the other messages are no part of it")]
fn a_repair_sends_a_rejection_and_then_the_entries_from_the_conflict_on() {
    let mut world = world(include_str!("../../../../../www/scenarios/log-matching.scn"));
    let mut viewer = Viewer::new();
    let mut sent = Vec::new();
    while world.now_ns() < 6 * sim::scenario::SECOND_NS && world.step().is_some() {
        let view = viewer.view(&world, &Query { has_logs: true, ..Query::default() });
        sent.extend(view.transits.into_iter().filter_map(|transit| match transit.cargo {
            Cargo::Rejected(index) if transit.from == Node(1) => Some(("rejected", index)),
            Cargo::Entries(first, ..) if transit.to == Node(1) => Some(("entries", first)),
            _ => None,
        }));
    }
    sent.dedup();
    let repair = [("entries", 11), ("rejected", 10), ("entries", 10)];
    assert!(sent.windows(3).any(|window| window == repair), "{sent:?}");
}

#[test]
fn an_entry_replaces_those_from_its_position_on_and_a_gap_ends_a_run() {
    let mut entries = Entries::default();
    for (position, term) in [(1, 1), (2, 1), (3, 2), (4, 2), (4, 3), (3, 2), (7, 2), (8, 2)] {
        entries.append(position, term);
    }
    let runs: Vec<_> = entries.runs.iter().map(|run| (run.first, run.last, run.term)).collect();
    assert_eq!(runs, [(1, 2, 1), (3, 3, 2), (7, 8, 2)]);
}
