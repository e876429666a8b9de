//! Tests the comparison of all servers against their files, and against what the leader then does.

use etcd_datadir::DataDir;
use sim::engine::etcd::DATA_DIR;
use sim::view::{Extents, Query, StorageChange, TermRun};
use sim::{Node, World};
use sim_tools::viewer::Viewer;
use sim_tools::viewer::extents::{fold, runs};

use crate::support::{run_for, typed, world};

fn extents(world: &World) -> Vec<Extents> {
    Viewer::new().view(world, &Query { has_extents: true, ..Query::default() }).extents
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
    let (mut viewer, mut has_installed) = (Viewer::new(), false);
    for _ in 0..30 {
        world.run_until(world.now_ns() + 100 * sim::base::MILLISECOND_NS);
        let changes = viewer.view(&world, &query).storage.unwrap().changes;
        has_installed |= changes.contains(&StorageChange::SnapshotInstalled);
    }
    assert_eq!(extents(&world)[node.index()].lack, None, "the follower has caught up");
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
        let lack = extents(&world)[follower.index()].lack.unwrap();
        assert_eq!(lack.last + 1 - lack.first, missed as u64 + 1);
        assert_eq!(
            lack.needs_snapshot,
            Some(installs_snapshot(world, follower)),
            "{missed} entries"
        );
        predictions.extend(lack.needs_snapshot);
    }
    assert_eq!(predictions, [false, false, false, false, true, true]);
}

#[test]
fn the_entries_that_a_leader_overwrites_are_marked_before() {
    let (mut world, old, _) = started("cluster etcd nodes=3 seed=3\n");
    typed(&mut world, &format!("isolate {old}"));
    let first = extents(&world)[old.index()].last() + 1;
    typed(&mut world, &format!("load put key=pet value=8B rate=100/s count=2 on={old}"));
    run_for(&mut world, 5);
    let all = extents(&world);
    assert_eq!((all[old.index()].conflict, all[old.index()].last()), (Some(first), first + 1));
    assert_eq!(all.iter().filter(|own| own.conflict.is_some()).count(), 1);
    enter(&mut world, &["heal".to_owned(), "put pet cat".to_owned()]);
    let all = extents(&world);
    assert!(all.iter().all(|own| own.conflict.is_none() && own.log == all[0].log), "{all:?}");
    let logs = Viewer::new().view(&world, &Query { has_logs: true, ..Query::default() }).logs;
    assert_eq!(logs[old.index()].overwritten.first().map(|(index, _)| *index), Some(first));
}

#[test]
fn each_run_of_a_file_is_in_that_file_also_after_a_snapshot_has_left_a_gap() {
    let cluster = "cluster etcd nodes=3 seed=3 segment=8KiB snapshot-count=60 catch-up=5\n";
    let (mut world, leader, follower) = started(cluster);
    let load = format!("load put key=k value=40B rate=200/s count=150 on={leader}");
    let lines =
        [format!("isolate {follower}"), load, "heal".into(), "put a b".into(), "kill all".into()];
    enter(&mut world, &lines);
    for (own, machine) in extents(&world).iter().zip(world.machines()) {
        let directory = DataDir::from_disk(&machine.disk, DATA_DIR).unwrap();
        let records = directory.log().filter(|record| record.kind == "entry");
        let found: Vec<_> = records
            .map(|record| (record.file.replace("member/wal/", ""), record.index.unwrap()))
            .collect();
        let drawn = own
            .files
            .iter()
            .flat_map(|run| (run.first..=run.last).map(|index| (run.name.clone(), index)));
        assert_eq!(drawn.collect::<Vec<_>>(), found, "{}", machine.node());
        assert_eq!(own.state, Some(directory.state().unwrap().backend_index()));
        assert_eq!(
            (own.is_in_memory, own.snapshot.as_ref().map(|it| it.1)),
            (false, Some(own.compacted))
        );
    }
    let files = &extents(&world)[follower.index()].files;
    assert!(files.windows(2).any(|pair| pair[0].last + 100 < pair[1].first), "{files:?}");
}

#[test]
fn an_old_zookeeper_leader_diverges_until_it_follows_the_next() {
    let (mut world, old, _) = started("cluster zookeeper nodes=3 seed=3 tickTime=200ms\n");
    enter(&mut world, &[format!("on {old} create /pet cat")]);
    let first = extents(&world)[old.index()].last() + 1;
    typed(&mut world, &format!("isolate {old}"));
    typed(&mut world, &format!("on {old} set /pet dog"));
    run_for(&mut world, 8);
    let leader = world.leader().filter(|leader| *leader != old).unwrap();
    enter(&mut world, &[format!("on {leader} set /pet fox")]);
    let own = &extents(&world)[old.index()];
    assert_eq!((own.conflict, own.lack.map(|lack| lack.last >> 32)), (Some(first), Some(2)));
    typed(&mut world, "heal");
    run_for(&mut world, 8);
    let all = extents(&world);
    assert!(all.iter().all(|own| own.conflict.is_none() && own.lack.is_none()), "{all:?}");
    assert!(all[old.index()].log.iter().all(|run| !(run.first..=run.last).contains(&first)));
}

#[test]
fn a_gap_ends_a_run() {
    let positions = [1, 2, 3, 7, 9, 10];
    assert_eq!(runs(positions.len(), &|at| positions[at]), [(1, 3), (7, 7), (9, 10)]);
    assert_eq!(runs(0, &|at| positions[at]), []);
}

#[test]
fn folding_keeps_every_entry_and_the_start_of_a_conflict() {
    let log = (1..=20).map(|at| TermRun { first: at, last: at, terms: (at, at) }).collect();
    let mut own = Extents { log, ..Extents::default() };
    let mut conflicting = Extents { conflict: Some(5), ..own.clone() };
    fold(&mut own);
    fold(&mut conflicting);
    assert_eq!((own.log.len(), own.log[0]), (8, TermRun { first: 1, last: 13, terms: (1, 13) }));
    assert_eq!((conflicting.log[0].last, conflicting.log[1].first), (4, 5));
}
