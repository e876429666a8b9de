//! Tests the view of where a server keeps its data. During chaos runs, it is compared with the server's state, and with
//! what the data directory readers find on the disk before and after a power cut.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use bytes::Bytes;
use disk::Disk;
use etcd::mvcc::{Revision, Row};
use etcd::proto::raftpb;
use etcd::wal::{Decoder, RecordKind};
use prost::Message as _;
use sim::base::MILLISECOND_NS;
use sim::timeline::Timeline;
use sim::view::{
    Color, Label, Outcome, Query, Revisions, Stage, StateView, StorageChange, StorageView, Tile,
    TileState, Transfer, View, Window, WriteView,
};
use sim::viewer::Viewer;
use sim::{Node, World};

use crate::support::{scenario, seeds, world};

/// Positions, each with the bytes that are stored there.
type Contents = Vec<(u64, Bytes)>;

fn view(
    viewer: &mut Viewer,
    world: &World,
    node: Node,
    stage: Option<Stage>,
) -> (StorageView, Vec<WriteView>) {
    let hidden = Window { first: 0, rows: 0 };
    let lists = Query { log: hidden, wal: hidden, keys: hidden, steps: hidden, ..Query::default() };
    let query = Query { node: Some(node), has_storage: true, stage, ..lists };
    let View { storage, writes, .. } = viewer.view(world, &query);
    (storage.unwrap(), writes)
}

fn revisions(view: &StorageView) -> &Revisions {
    let StateView::Revisions(revisions) = &view.state else { panic!("{view:?} has a tree") };
    revisions
}

fn after_power_cut(disk: &Disk) -> Disk {
    let mut disk = disk.clone();
    disk.crash(&mut |_| false);
    disk
}

/// A write can stay in a run if its client got no reply and no server reported its entry.
fn is_traced(write: &WriteView) -> bool {
    write.entry.is_some() || write.outcome != Some(Outcome::Unknown)
}

/// Compares a row of tiles with the truth. A tile that names a write must hold its value, and returns how many do.
fn compare(tiles: &[Tile], truth: &Contents, writes: &[WriteView], what: &str) -> usize {
    let counted: u64 = tiles.iter().map(|tile| tile.count).sum();
    assert_eq!(counted, truth.len() as u64, "{what}: {tiles:?}");
    let (mut rest, mut named) = (&truth[..], 0);
    for tile in tiles {
        let own = rest.split_off(..usize::try_from(tile.count).unwrap()).unwrap();
        assert_eq!((tile.first, tile.last), (own[0].0, own[own.len() - 1].0), "{what}: {tiles:?}");
        for write in writes.iter().filter(|write| is_traced(write)) {
            let Label::Put { value, .. } = &write.label else { continue };
            let has_it = |(_, bytes): &(u64, Bytes)| {
                bytes.windows(value.len()).any(|part| part == value.as_bytes())
            };
            let is_named = tile.write == Some(write.request);
            assert_eq!(
                is_named,
                own.iter().any(has_it),
                "{what}: {write:?} in {tile:?}, {:?}",
                own[0]
            );
            named += usize::from(is_named);
        }
    }
    named
}

/// Reads the entries in a WAL up to the first error.
fn wal_entries(disk: &Disk) -> Contents {
    let Ok(directory) = etcd_datadir::DataDir::from_disk(disk, sim::engine::etcd::DATA_DIR) else {
        return Vec::new();
    };
    let (mut decoder, mut entries) = (Decoder::new(directory.segments()), BTreeMap::new());
    while let Ok(Some(record)) = decoder.next_record() {
        if record.kind == RecordKind::Entry {
            let entry = raftpb::Entry::decode(record.data.unwrap()).unwrap();
            entries.split_off(&entry.index);
            entries.insert(entry.index, entry.data.unwrap_or_default());
        }
    }
    entries.into_iter().collect()
}

fn database_rows(disk: &Disk) -> Option<Contents> {
    let id = disk.open(&format!("{}/member/snap/db", sim::engine::etcd::DATA_DIR)).ok()?;
    let file = bolt::File::open_mapped(disk.map(id).ok()?).ok()?;
    let Some(bucket) = file.root().bucket(b"key").unwrap() else { return Some(Vec::new()) };
    let (mut cursor, mut rows) = (bucket.cursor(), Vec::new());
    let mut next = cursor.first().unwrap();
    while let Some(item) = next {
        let revision = Revision::from_bytes(&item.key).unwrap().revision.main;
        rows.push((
            revision.cast_unsigned(),
            Bytes::copy_from_slice(Row::read(&item.value).unwrap().value),
        ));
        next = cursor.next().unwrap();
    }
    Some(rows)
}

/// Counts what the runs have shown, so that no comparison is vacuous.
#[derive(Debug, Default)]
struct Seen {
    named: usize,
    unsynced: usize,
    batches: usize,
    down: usize,
    snapshots: usize,
}

fn check_etcd(viewer: &mut Viewer, world: &World, node: Node, seen: &mut Seen, what: &str) {
    let ((view, writes), machine) = (view(viewer, world, node, None), world.machine(node));
    let (live, cut) = (wal_entries(&machine.disk), after_power_cut(&machine.disk));
    // A power cut can bring back a deleted file, and takes a new WAL that is not yet renamed.
    let mut durable = wal_entries(&cut);
    durable.retain(|(index, _)| live.first().is_some_and(|(first, _)| index >= first));
    seen.named += compare(&view.wal.synced, &durable, &writes, &format!("{what}, WAL"));
    let written = live
        .into_iter()
        .filter(|(index, _)| view.wal.unsynced.first().is_some_and(|tile| *index >= tile.first));
    compare(&view.wal.unsynced, &written.collect(), &writes, &format!("{what}, unsynced"));
    let state = revisions(&view);
    let path = format!("{}/member/snap/db", sim::engine::etcd::DATA_DIR);
    if let Some((database, rows)) = state
        .database
        .as_ref()
        .zip(database_rows(&cut))
        .filter(|_| machine.disk.is_name_durable(&path))
    {
        seen.named += compare(&database.rows, &rows, &writes, &format!("{what}, database"));
    }
    seen.unsynced += view.wal.unsynced.len();
    seen.snapshots += usize::from(view.wal.snapshot.is_some());

    let Some(server) = machine.server().filter(|server| !server.is_booting()) else {
        seen.down += 1;
        return assert!(
            view.log.is_none() && state.index.is_none() && state.batch.is_none(),
            "{what}"
        );
    };
    let (server, log) = (server.etcd().server().view(), view.log.as_ref().unwrap());
    let entries =
        server.entries(0..u64::MAX - 1).into_iter().map(|entry| (entry.index, entry.data));
    seen.named += compare(&log.entries, &entries.collect(), &writes, &format!("{what}, log"));
    let own = server.log();
    assert_eq!(
        [log.sentinel, log.committed, log.applied],
        [own.sentinel.index, own.committed, own.applied].map(Some),
        "{what}"
    );
    assert!(
        log.entries
            .iter()
            .all(|tile| (tile.state == TileState::Unsynced) == (tile.last >= own.unstable_offset)),
        "{what}"
    );
    let index = server.store().unwrap().index();
    let indexed: Vec<u64> = index
        .iter()
        .flat_map(|(_, key)| key.revisions())
        .map(|revision| revision.main.cast_unsigned())
        .collect();
    let (rows, count) = (state.index.as_ref().unwrap(), |tiles: &[Tile]| {
        tiles.iter().map(|tile| tile.count).sum::<u64>()
    });
    assert_eq!(rows.iter().map(|row| row.keys).sum::<u64>(), index.len() as u64, "{what}");
    assert_eq!(
        rows.iter().map(|row| count(&row.revisions)).sum::<u64>(),
        indexed.len() as u64,
        "{what}"
    );
    let saved =
        state.database.as_ref().and_then(|file| file.rows.last()).map_or(0, |tile| tile.last);
    let newer = indexed.iter().filter(|revision| **revision > saved).count() as u64;
    let batch = state.batch.as_ref().unwrap();
    assert!(
        count(batch) + count(&state.unsynced) >= newer,
        "{what}: every revision is in the database or on its way"
    );
    seen.batches += batch.len();
}

fn check_zookeeper(viewer: &mut Viewer, world: &World, node: Node, seen: &mut Seen, what: &str) {
    let ((view, writes), machine) = (view(viewer, world, node, None), world.machine(node));
    let open = |disk: &Disk| {
        zookeeper::datadir::DataDir::from_disk(disk, sim::engine::zookeeper::DATA_DIR).ok()
    };
    let transactions = |disk: &Disk| -> Contents {
        let Some(directory) = open(disk) else { return Vec::new() };
        let reached = directory
            .records()
            .filter(|record| record.is_reached)
            .filter_map(|record| record.what.ok());
        reached
            .map(|logged| (logged.header.zxid.0.cast_unsigned(), logged.txn.to_string().into()))
            .collect()
    };
    let all = [&view.wal.synced[..], &view.wal.unsynced].concat();
    seen.named +=
        compare(&all, &transactions(&machine.disk), &writes, &format!("{what}, log files"));
    seen.unsynced += view.wal.unsynced.len();
    let StateView::Trees { memory, snapshot } = &view.state else { panic!("{what}") };
    let restored = open(&machine.disk).and_then(|directory| directory.database().restore().ok());
    if let Some(restored) = restored {
        assert_eq!(
            view.wal.snapshot,
            restored.snapshot.map(|zxid| zxid.0.cast_unsigned()),
            "{what}"
        );
        seen.snapshots += usize::from(snapshot.is_some());
    }
    let Some(server) = machine.server().filter(|server| !server.is_booting()) else {
        seen.down += 1;
        return assert!(view.log.is_none() && memory.is_none(), "{what}");
    };
    for node in memory.iter().flat_map(|tree| &tree.nodes) {
        let Label::Put { key, value } = &node.label else { panic!("{what}") };
        assert_eq!(server.value(key.as_bytes()).as_deref(), Some(value.as_bytes()), "{what}");
        let write =
            writes.iter().filter(|write| is_traced(write)).find(|write| write.label == node.label);
        assert_eq!(node.write, write.map(|write| write.request), "{what}");
    }
}

/// Whether no sector is unreadable. The readers of data directories give up on such a disk.
fn is_readable(world: &World, node: Node) -> bool {
    sim::viewer::contents(world, node).is_ok()
}

/// Runs chaos with a typed write every 400 ms, and checks some server every few events.
fn during_chaos(
    start: &str,
    write: &str,
    check: fn(&mut Viewer, &World, Node, &mut Seen, &str),
) -> Seen {
    let mut seen = Seen::default();
    for seed in seeds(1..reference::by_tier(2, 8)) {
        let mut text = start.replace("SEED", &seed.to_string());
        for number in 0..30 {
            writeln!(text, "{}ms {write}{} typed-{number}-", 2_000 + number * 400, number % 3)
                .unwrap();
        }
        let scenario = scenario(&text);
        let (mut world, mut viewer) = (World::of_scenario(&scenario), Viewer::new());
        world.run_scenario(&scenario, scenario.ends_ns(), &mut |world| {
            let node = Node::at(usize::try_from(world.event()).unwrap() % world.machines().len());
            if world.event() % 37 == 0 && is_readable(world, node) {
                check(
                    &mut viewer,
                    world,
                    node,
                    &mut seen,
                    &format!("seed {seed}, event {}, {node}", world.event()),
                );
            }
        });
    }
    seen
}

#[test]
fn storage_of_etcd_matches_its_files_and_its_state_during_chaos() {
    let start = "cluster etcd nodes=3 seed=SEED election=5 segment=4KiB snapshot-count=40 catch-up=8 compaction-batch=10\n\
        0s load mix clients=2 key=k/{0..9} think=20ms..150ms timeout=2s put=6 del=2 txn=3 compact=1 for=13s\n\
        1s chaos for=12s\n";
    let seen = during_chaos(start, "put key", check_etcd);
    assert!(
        [seen.named, seen.unsynced, seen.batches, seen.down, seen.snapshots]
            .iter()
            .all(|count| *count > 0),
        "{seen:?}"
    );
}

#[test]
fn storage_of_zookeeper_matches_its_files_and_its_state_during_chaos() {
    for nodes in [1, 3] {
        let start = format!(
            "cluster zookeeper nodes={nodes} seed=SEED tickTime=200ms snapCount=40\n\
             0s load sessions clients=2 key=/k/{{0..9}} think=20ms..100ms for=13s\n\
             1s create /key0 new-0\n1s create /key1 new-1\n1s create /key2 new-2\n1500ms chaos for=12s\n"
        );
        let seen = during_chaos(&start, "set /key", check_zookeeper);
        assert!(
            [seen.named, seen.unsynced, seen.down, seen.snapshots].iter().all(|count| *count > 0),
            "{seen:?}"
        );
    }
}

const PETS: &str = "cluster etcd nodes=3 seed=50 latency=1ms sync=4ms\n1.5s on n1 del nothing\n2s snapshot take n1\n\
    2.5s raft compact n1 9\n3s on n1 put cup tea\n3.5s on n1 put pet cat\n4.03s on n1 put pet dog\n";

/// Steps to the last event up to a time.
fn run_to(timeline: &mut Timeline, milliseconds: u64) {
    while timeline
        .shown()
        .next_event_ns()
        .is_some_and(|at_ns| at_ns <= milliseconds * MILLISECOND_NS)
    {
        timeline.step();
    }
}

/// Writes a row as the labels of its writes and the sizes of its runs.
fn row(tiles: &[Tile], writes: &[WriteView]) -> String {
    let name = |tile: &Tile| match writes.iter().find(|write| Some(write.request) == tile.write) {
        Some(write) => write.label.to_string(),
        None => format!("×{}", tile.count),
    };
    tiles.iter().map(name).collect::<Vec<_>>().join(" ")
}

#[test]
fn storage_shows_each_move_of_a_write_in_order() {
    let (mut timeline, mut viewer, mut moves) =
        (Timeline::new(world(PETS)), Viewer::new(), Vec::new());
    run_to(&mut timeline, 4_030);
    while timeline.shown().now_ns() < 5_000 * MILLISECOND_NS {
        timeline.step();
        moves.push(view(&mut viewer, timeline.shown(), Node(1), None).0.transfer);
    }
    moves.dedup();
    let (_, writes) = view(&mut viewer, timeline.shown(), Node(1), None);
    let expected = [Transfer::Append, Transfer::Fsync, Transfer::Apply, Transfer::Commit]
        .map(|it| it(writes[3].request));
    assert_eq!(
        (moves.last(), moves.iter().flatten().copied().collect::<Vec<_>>()),
        (Some(&None), expected.to_vec())
    );
    let revisions: Vec<Option<u64>> = writes.iter().map(|write| write.revision).collect();
    assert_eq!(
        revisions,
        [None, Some(2), Some(3), Some(4)],
        "deleting nothing creates no revision"
    );
}

#[test]
fn storage_shows_a_torn_record_and_the_stages_of_the_recovery() {
    let text = format!("{PETS}4.05s on n1 put pet fox\n4.053s crash all torn\n5s restart all\n");
    let (mut timeline, mut viewer) = (Timeline::new(world(&text)), Viewer::new());
    run_to(&mut timeline, 4_500);
    let (down, writes) = view(&mut viewer, timeline.shown(), Node(1), None);
    assert_eq!(row(&down.wal.synced, &writes), "×9 cup=tea pet=cat pet=dog");
    assert_eq!(
        (row(down.wal.damaged.as_slice(), &writes), down.wal.damaged.unwrap().state),
        ("pet=fox".into(), TileState::Torn)
    );
    assert_eq!(down.stages, []);

    run_to(&mut timeline, 8_000);
    let stages = [Stage::Load, Stage::Replay, Stage::Rebuild, Stage::Apply].map(|stage| {
        let (view, writes) = view(&mut viewer, timeline.shown(), Node(1), Some(stage));
        let (log, state) = (view.log.as_ref().unwrap(), revisions(&view));
        assert_eq!(row(&state.database.as_ref().unwrap().rows, &writes), "cup=tea pet=cat");
        assert_eq!(
            (view.wal.damaged.is_some(), view.changes == [StorageChange::TornRecordCut]),
            (stage == Stage::Load, stage == Stage::Replay)
        );
        let index: Vec<Tile> =
            state.index.iter().flatten().flat_map(|row| row.revisions.clone()).collect();
        let rows = [&log.entries, &index, &state.batch.clone().unwrap_or_default()]
            .map(|tiles| row(tiles, &writes));
        format!("{:?} {}", log.applied, rows.join("|"))
    });
    assert_eq!(
        stages,
        [
            "None ||",
            "Some(9) cup=tea pet=cat pet=dog||",
            "Some(9) cup=tea pet=cat pet=dog|cup=tea pet=cat|",
            "Some(12) cup=tea pet=cat pet=dog|cup=tea pet=cat pet=dog|pet=dog",
        ]
    );
}

#[test]
fn storage_names_a_write_whose_server_lost_power_while_appending_it() {
    let torn = (1..=8).filter_map(|seed| {
        let text = format!("cluster etcd nodes=1 seed={seed}\n2s crash n1 during wal-append torn\n2.1s put pet {}\n3s end\n", "x".repeat(2_000));
        let (view, writes) = view(&mut Viewer::new(), &crate::support::played(&text), Node(1), None);
        Some(view.wal.damaged?.write == Some(writes[0].request))
    });
    let named: Vec<bool> = torn.collect();
    assert!(!named.is_empty() && !named.contains(&false), "{named:?}");
}

#[test]
#[ignore = "long tier: slow"]
fn storage_reports_compactions_snapshots_and_defragmentation() {
    let text = "cluster etcd nodes=3 seed=1 latency=1ms sync=4ms snapshot-count=300 catch-up=20 segment=4KB\n900ms crash n3\n\
        1s load put key=pet value=100B rate=200/s count=500\n4s restart n3\n5s on n3 compact 480\n7s on n3 defrag\n";
    let (mut timeline, mut viewer) = (Timeline::new(world(text)), Viewer::new());
    let (mut changes, mut sizes, mut was_compacted, mut was_defragmented) =
        ([const { Vec::new() }; 2], Vec::new(), false, false);
    while timeline.shown().now_ns() < 32_000 * MILLISECOND_NS {
        timeline.step();
        let [first, third] =
            [1, 3].map(|node| view(&mut viewer, timeline.shown(), Node(node), None).0);
        for (seen, view) in changes.iter_mut().zip([&first, &third]) {
            seen.extend(view.changes.iter().find(|change| !seen.contains(*change)).copied());
        }
        let database = revisions(&third).database.iter();
        was_compacted |= database
            .clone()
            .flat_map(|file| &file.rows)
            .any(|tile| tile.state == TileState::Compacted);
        was_defragmented |= third.transfer == Some(Transfer::Defragment);
        sizes.extend(database.map(|file| (file.bytes, file.free_bytes)));
    }
    for change in
        [StorageChange::SnapshotSaved, StorageChange::LogCompacted, StorageChange::FileDeleted]
    {
        assert!(changes[0].contains(&change), "{change:?} in {changes:?}");
    }
    assert!(
        changes[1].contains(&StorageChange::SnapshotInstalled)
            && changes[1].contains(&StorageChange::KeysCompacted),
        "{changes:?}"
    );
    assert!(was_compacted && was_defragmented);
    let (largest, last) = (*sizes.iter().max().unwrap(), sizes[sizes.len() - 1]);
    assert!(
        largest.1 * 2 > largest.0 && last.0 * 2 < largest.0,
        "only defrag shrinks the file: {largest:?}, {last:?}"
    );
}

#[test]
fn followed_writes_outlast_reads_and_take_the_color_that_they_name() {
    let mut text =
        "cluster etcd nodes=1 seed=1\n1s put a 1\n2s put a RED\n3s put b 2\n4s del a\n5s put c 3\n"
            .to_owned();
    (0..20).for_each(|number| writeln!(text, "{}ms get a", 6_000 + number * 50).unwrap());
    let (_, writes) = view(&mut Viewer::new(), &crate::support::played(&text), Node(1), None);
    let found: Vec<(String, Color)> =
        writes.iter().map(|write| (write.label.to_string(), write.color)).collect();
    let expected = [
        ("a=RED", Color::Red),
        ("b=2", Color::Amber),
        ("del a", Color::Blue),
        ("c=3", Color::Pink),
    ];
    assert_eq!(found, expected.map(|(label, color)| (label.to_owned(), color)));
}

#[test]
fn storage_of_100_000_entries_is_a_few_tiles() {
    let count = reference::by_tier(3_000, 100_000);
    let text = format!(
        "cluster etcd nodes=1 seed=1\n1s load put key=user/{{0..999}} rate=10000/s count={count}\n1.2s put pet dog\n12s end\n"
    );
    let (view, writes) = view(&mut Viewer::new(), &crate::support::played(&text), Node(1), None);
    let rows = &revisions(&view).database.as_ref().unwrap().rows;
    assert_eq!(rows.iter().map(|tile| tile.count).sum::<u64>(), count + 1);
    assert!(
        row(rows, &writes).contains(" pet=dog ")
            && row(&view.wal.synced, &writes).contains(" pet=dog ")
    );
    assert!(postcard::to_allocvec(&view).unwrap().len() < 400, "{view:?}");
}
