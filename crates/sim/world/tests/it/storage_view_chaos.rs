//! Compares the view of where a server keeps its data, during chaos runs, with the server's state, and with what the
//! data directory readers find on the disk before and after a power cut.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use bytes::Bytes;
use disk::Disk;
use etcd::mvcc::{Revision, Row};
use etcd::proto::{LoggedRequest, raftpb};
use etcd::wal::{Decoder, RecordKind};
use prost::Message as _;
use sim::view::{Label, StateView, Tile, TileState, Trees};
use sim::{Node, World};
use sim_tools::viewer::Viewer;
use zookeeper::txn::{Create, Txn};

use crate::storage_view::{revisions, view};
use crate::support::{scenario, seeds};

/// Positions, each with the key and value that are set there.
pub(crate) type Contents = Vec<(u64, Option<Label>)>;

pub(crate) fn after_power_cut(disk: &Disk) -> Disk {
    let mut disk = disk.clone();
    disk.crash(&mut |_| false);
    disk
}

/// Compares a row of tiles with the truth, and returns the number of labels that set a value.
pub(crate) fn compare(tiles: &[Tile], truth: &Contents, what: &str) -> usize {
    let counted: u64 = tiles.iter().map(|tile| tile.count).sum();
    assert_eq!(counted, truth.len() as u64, "{what}: {tiles:?}");
    let mut rest = &truth[..];
    for (place, tile) in tiles.iter().enumerate() {
        let own = rest.split_off(..usize::try_from(tile.count).unwrap()).unwrap();
        assert_eq!((tile.first, tile.last), (own[0].0, own[own.len() - 1].0), "{what}: {tiles:?}");
        if let Some(label) = &tile.label {
            assert_eq!(own, [(tile.last, label.key().map(|_| label.clone()))], "{what}");
        } else if own.iter().any(|(_, put)| put.is_some()) {
            let newer = tiles[place..].iter().filter(|tile| tile.label.is_some()).count();
            assert!(newer >= 8, "{what}: a new write is inside {tile:?}");
        }
    }
    tiles.iter().filter_map(|tile| tile.label.as_ref()?.key()).count()
}

pub(crate) fn put_in_entry(data: &Bytes) -> Option<Label> {
    let LoggedRequest::V3(request) = LoggedRequest::decode(data).ok()? else { return None };
    request.put.map(|put| Label::put(&put.key, &put.value))
}

fn put_in_transaction(txn: &Txn) -> Option<Label> {
    let (Txn::SetData { path, data, .. } | Txn::Create(Create { path, data, .. })) = txn else {
        return None;
    };
    Some(Label::put(path.as_bytes(), data.as_ref()?))
}

/// Reads the entries in a WAL up to the first error.
pub(crate) fn wal_entries(disk: &Disk) -> Contents {
    let Ok(directory) = etcd_datadir::DataDir::from_disk(disk, sim::engine::etcd::DATA_DIR) else {
        return Vec::new();
    };
    let (mut decoder, mut entries) = (Decoder::new(directory.segments()), BTreeMap::new());
    while let Ok(Some(record)) = decoder.next_record() {
        if record.kind == RecordKind::Entry {
            let entry = raftpb::Entry::decode(record.data.unwrap()).unwrap();
            entries.split_off(&entry.index);
            entries.insert(entry.index, put_in_entry(&entry.data.unwrap_or_default()));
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
        let (name, row) =
            (Revision::from_bytes(&item.key).unwrap(), Row::read(&item.value).unwrap());
        rows.push((
            name.revision.main.cast_unsigned(),
            (!name.tombstone).then(|| Label::put(row.key, row.value)),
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
    let ((view, _), machine) = (view(viewer, world, node, None), world.machine(node));
    let (live, cut) = (wal_entries(&machine.disk), after_power_cut(&machine.disk));
    // A power cut can bring back a deleted file, and takes a new WAL that is not yet renamed.
    let mut durable = wal_entries(&cut);
    durable.retain(|(index, _)| live.first().is_some_and(|(first, _)| index >= first));
    seen.named += compare(&view.wal.synced, &durable, &format!("{what}, WAL"));
    let written = live
        .into_iter()
        .filter(|(index, _)| view.wal.unsynced.first().is_some_and(|tile| *index >= tile.first));
    compare(&view.wal.unsynced, &written.collect(), &format!("{what}, unsynced"));
    let state = revisions(&view);
    let path = format!("{}/member/snap/db", sim::engine::etcd::DATA_DIR);
    if let Some((database, rows)) = state
        .database
        .as_ref()
        .zip(database_rows(&cut))
        .filter(|_| machine.disk.is_name_durable(&path))
    {
        seen.named += compare(&database.rows, &rows, &format!("{what}, database"));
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
    let entries = server
        .entries(0..u64::MAX - 1)
        .into_iter()
        .map(|entry| (entry.index, put_in_entry(&entry.data)));
    seen.named += compare(&log.entries, &entries.collect(), &format!("{what}, log"));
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
    let count = |tiles: &[Tile]| tiles.iter().map(|tile| tile.count).sum::<u64>();
    let shown = state.index.as_ref().unwrap();
    assert_eq!(
        [shown.keys, shown.gauge.size, index.revisions() as u64, shown.rows.len() as u64],
        [index.len(), indexed.len(), indexed.len(), index.len().min(8)].map(|size| size as u64),
        "{what}"
    );
    assert_eq!(log.gauge.size, count(&log.entries), "{what}");
    for row in &shown.rows {
        let key = row.key.as_bytes();
        assert_eq!(
            count(&row.revisions),
            index.key(key).unwrap().revisions().len() as u64,
            "{what}"
        );
        let value = machine.server().unwrap().value(key);
        let newest = value.map_or(Label::of_key("del", key), |value| Label::put(key, &value));
        assert_eq!(row.revisions.last().unwrap().label, Some(newest), "{what}");
    }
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
    let ((view, _), machine) = (view(viewer, world, node, None), world.machine(node));
    let open = |disk: &Disk| {
        zookeeper_datadir::DataDir::from_disk(disk, sim::engine::zookeeper::DATA_DIR).ok()
    };
    let transactions = |disk: &Disk| -> Contents {
        let Some(directory) = open(disk) else { return Vec::new() };
        let reached = directory
            .records()
            .filter(|record| record.is_reached)
            .filter_map(|record| record.what.ok());
        reached
            .map(|logged| (logged.header.zxid.0.cast_unsigned(), put_in_transaction(&logged.txn)))
            .collect()
    };
    // The end of an older file can be unsynced too.
    let durable = transactions(&after_power_cut(&machine.disk));
    let mut unsynced = transactions(&machine.disk);
    unsynced.retain(|transaction| !durable.contains(transaction));
    seen.named += compare(&view.wal.synced, &durable, &format!("{what}, synced"));
    seen.named += compare(&view.wal.unsynced, &unsynced, &format!("{what}, not synced"));
    seen.unsynced += view.wal.unsynced.len();
    let StateView::Trees(Trees { memory, snapshot, .. }) = &view.state else { panic!("{what}") };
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
        assert_eq!(Label::value(&server.value(key.as_bytes()).unwrap()), *value, "{what}");
        let tree = &server.zookeeper().server().view().database().unwrap().tree;
        assert_eq!(node.zxid, tree.node(key).unwrap().stat.mzxid.0.cast_unsigned(), "{what}");
    }
}

/// Whether no sector is unreadable. The readers of data directories give up on such a disk.
fn is_readable(world: &World, node: Node) -> bool {
    sim_tools::viewer::contents(world, node).is_ok()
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
