//! The pictures of damaged files, overwrites, compactions and owners, in scenarios whose pictures are known.

use sim::base::MILLISECOND_NS;
use sim::view::{
    CompactionEffect, CompactionPhase, KeyIndexView, Mark, Opened, PagePick, Query, Stage,
    StateView, StorageView, WatchCursor,
};
use sim::{Node, World};
use sim_tools::viewer::Viewer;

use crate::storage_view::{offset_of, revisions, row, storage_at, watched};
use crate::support::{run_for, typed};

const ETCD: &str = "cluster etcd nodes=1 seed=1\n";

fn seen(viewer: &mut Viewer, world: &World, opened: Opened) -> StorageView {
    let query =
        Query { node: Some(Node(1)), has_storage: true, opened: Some(opened), ..Query::default() };
    viewer.view(world, &query).storage.unwrap()
}

fn opened(world: &World, opened: Opened) -> StorageView {
    seen(&mut Viewer::new(), world, opened)
}

fn index(world: &World) -> KeyIndexView {
    *revisions(&opened(world, Opened::KeyIndex(Some(0)))).opened_index.clone().unwrap()
}

/// Enters lines in a new cluster, with a pause after each.
fn after(cluster: &str, lines: &[&str]) -> World {
    let mut world = watched(cluster);
    run_for(&mut world, 2);
    enter(&mut world, lines);
    world
}

fn enter(world: &mut World, lines: &[&str]) {
    for line in lines {
        sim::console::enter(world, line).unwrap();
        world.run_until(world.now_ns() + 300 * MILLISECOND_NS);
    }
}

#[test]
fn a_flipped_bit_in_any_page_leaves_the_batch_empty_and_is_marked_until_it_is_undone() {
    let world = after(ETCD, &["put pet cat", "put pet dog"]);
    let whole = opened(&world, Opened::Database(None));
    let pages = revisions(&whole).tree.as_ref().unwrap().file.pages;
    for (page, byte) in (0..pages).flat_map(|page| [(page, 0), (page, 16), (page, 4_000)]) {
        let mut world = world.clone();
        let line = format!("flip n1 member/snap/db {}", page * 4_096 + byte);
        typed(&mut world, &line);
        let view = opened(&world, Opened::Database(None));
        let state = revisions(&view);
        let waiting =
            (row(state.batch.as_ref().unwrap()), row(&state.unsynced), state.unsynced_pages);
        assert_eq!(waiting, (String::new(), String::new(), 0), "{line}");
        let tree = state.tree.as_ref().unwrap();
        assert_eq!(tree.file.cells[usize::try_from(page).unwrap()], Mark::Damaged, "{line}");
        assert!(tree.damage.is_some(), "{line}");
        typed(&mut world, &line);
        assert_eq!(
            revisions(&opened(&world, Opened::Database(None))).tree,
            revisions(&whole).tree,
            "{line}"
        );
    }
}

#[test]
fn a_damaged_row_outside_the_keys_is_named_by_its_bucket() {
    let mut world = after(ETCD, &[]);
    let root = revisions(&opened(&world, Opened::Log)).tree.clone().unwrap().levels[0].pages[0].id;
    let disk = world.disk(Node(1));
    let file = sim::engine::etcd::sizes::file_id(disk).unwrap();
    let page = disk.read_range(file, root * 4_096..(root + 1) * 4_096).unwrap();
    let at = page.windows(4).position(|bytes| bytes == b"http").unwrap() as u64;
    let flip = format!("flip n1 member/snap/db {}", root * 4_096 + at);
    enter(&mut world, &[&flip]);
    let damage = revisions(&opened(&world, Opened::Log)).tree.clone().unwrap().damage.unwrap();
    assert_eq!(damage, "A row of the bucket “members” has a flipped bit.");
}

#[test]
fn a_snapshot_that_a_startup_has_written_again_is_readable() {
    let mut world =
        after("cluster zookeeper nodes=1 seed=1\n", &["create /pet cat", "snapshot n1"]);
    let mut viewer = Viewer::new();
    let mut loaded = |world: &World| {
        let view = seen(&mut viewer, world, Opened::Snapshot(None, None));
        (view.wal.snapshot, view.files.iter().any(|file| file.mark == Mark::Damaged))
    };
    assert_eq!(loaded(&world), (Some(2), false));
    let flip = format!("flip n1 version-2/snapshot.2 {}", offset_of(&world, "snapshot.2", b"cat"));
    enter(&mut world, &[&flip]);
    assert_eq!(loaded(&world), (Some(0), true));
    enter(&mut world, &["crash n1", "restart n1"]);
    assert_eq!(loaded(&world), (Some(2), false));
}

#[test]
fn an_overwritten_entry_is_before_its_successor_and_only_once() {
    let mut world = watched(
        "cluster etcd nodes=3 seed=1 tick=20ms\n0.8s isolate n1\n0.8s on n1 put pet cat\n1.8s on n2 put pet dog\n2s heal\n",
    );
    while world.now_ns() < 3_000 * MILLISECOND_NS {
        world.step();
        let wal = opened(&world, Opened::Log).wal;
        assert!(wal.overwritten.is_none() || !row(&wal.synced).contains("pet=cat"), "{wal:?}");
    }
    let wal = opened(&world, Opened::Log).wal;
    let old = wal.overwritten.unwrap();
    assert_eq!(
        (row(std::slice::from_ref(&old.tile)), old.tile.last, old.after),
        ("pet=cat".into(), 9, 8)
    );
    assert_eq!(row(&wal.synced), "×8 ×1 pet=dog");
}

#[test]
fn a_file_lists_its_entries_on_both_sides_of_a_received_snapshot() {
    let mut world = watched(
        "cluster etcd nodes=3 seed=1 tick=20ms snapshot-count=50 catch-up=2\n0.9s crash n1\n\
         2s load put key=k value=8B rate=500/s count=100 on=n2\n3s restart n1\n4s on n2 put pet cat\n",
    );
    let wal = storage_at(&mut world, 5_000).wal;
    let last = world.machine(Node(1)).last_status().last_index;
    assert_eq!(wal.files[0].entries, [(1, 8), (wal.snapshot.unwrap() + 1, last)]);
}

#[test]
fn tiles_end_where_files_end_and_a_purge_deletes_only_marked_segments() {
    let mut world = watched(
        "cluster etcd nodes=1 seed=1 segment=4KiB max-wals=1\n1s load put key=k value=200B rate=200/s count=40\n\
         2s snapshot take n1\n3s load put key=k value=200B rate=200/s count=25\n",
    );
    let wal = storage_at(&mut world, 29_000).wal;
    for file in &wal.files {
        assert!(
            file.last().is_none_or(|last| wal.synced.iter().any(|tile| tile.last == last)),
            "{wal:?}"
        );
    }
    let (deletable, kept): (Vec<_>, Vec<_>) = wal.files.iter().partition(|file| file.is_deletable);
    let left = storage_at(&mut world, 32_000).wal.files;
    assert!(!deletable.is_empty() && kept.len() > 1, "{wal:?}");
    assert!(left.iter().map(|file| &file.name).eq(kept.iter().map(|file| &file.name)), "{left:?}");
}

#[test]
fn dropped_rows_stay_until_their_commit_is_complete_whenever_it_begins() {
    for delay_ms in (0..100).step_by(7) {
        let mut world = after(ETCD, &["put pet cat", "del pet", "put pet dog", "put pet fox"]);
        world.run_until(world.now_ns() + delay_ms * MILLISECOND_NS);
        sim::console::enter(&mut world, "compact 5 --physical").unwrap();
        let columns = |index: &KeyIndexView| -> Vec<(i64, i64)> {
            index.rows[0].history.changes.iter().map(|it| (it.revision, it.created)).collect()
        };
        let mut was_crossed_out = false;
        while index(&world).compaction.is_none_or(|job| job.stage != CompactionPhase::Finished) {
            let index = index(&world);
            assert_eq!(columns(&index), [(2, 2), (3, 2), (4, 4), (5, 4)], "{delay_ms}: {index:?}");
            was_crossed_out |= index.rows[0].history.changes[0].fate == CompactionEffect::Deleted;
            world.step();
        }
        let index = index(&world);
        assert_eq!(
            (was_crossed_out, columns(&index), index.vacated),
            (true, vec![(5, 4)], vec![2, 3, 4])
        );
    }
}

#[test]
fn each_row_of_a_transaction_opens_its_own_bytes() {
    let world = after(ETCD, &["txn then 'put a one' 'put b two'"]);
    let rows = revisions(&opened(&world, Opened::Log)).database.clone().unwrap().rows;
    for (tile, value) in rows.iter().zip([b"one", b"two"]) {
        let view = opened(&world, Opened::Database(Some(PagePick::Revision(tile.last, tile.sub))));
        let page = revisions(&view).tree.clone().unwrap().opened.unwrap();
        assert!(page.piece.bytes.ends_with(value), "{tile:?}");
    }
    assert_eq!(row(&rows), "a=one b=two");
}

#[test]
fn a_watch_is_a_cursor_that_only_its_own_lag_puts_behind_a_compaction() {
    let lines = ["watch quiet", "put pet cat", "put pet dog", "compact 3", "watch pet --rev 2"];
    let cursor = |it: &WatchCursor| (it.next, it.is_cancelled);
    let watches = index(&after(ETCD, &lines)).watches;
    assert_eq!(watches.iter().map(cursor).collect::<Vec<_>>(), [(4, false), (2, true)]);
}

#[test]
fn keys_and_znodes_with_an_owner_are_marked() {
    let world = after(ETCD, &["lease grant 60 --id 1a", "put own x --lease 1a", "put free y"]);
    let rows = revisions(&opened(&world, Opened::Log)).index.clone().unwrap().rows;
    assert_eq!(
        rows.iter().map(|row| (&*row.key, row.lease)).collect::<Vec<_>>(),
        [("own", 0x1a), ("free", 0)]
    );
    let lines = ["create -c /box", "create /free y", "create -e /own x"];
    let world = after("cluster zookeeper nodes=1 seed=1\n", &lines);
    let StateView::Trees(trees) = opened(&world, Opened::Log).state else {
        panic!("it has a tree")
    };
    let nodes = trees.memory.unwrap().nodes;
    assert_eq!(
        nodes.iter().map(|node| node.is_ephemeral).collect::<Vec<_>>(),
        [false, false, true]
    );
}

#[test]
fn the_raft_log_knows_the_snapshot_that_a_startup_loads() {
    let world = after(ETCD, &["put pet cat", "snapshot take n1", "crash n1", "restart n1"]);
    let stage = Some(Stage::Load);
    let query = Query {
        node: Some(Node(1)),
        has_storage: true,
        opened: Some(Opened::MemoryLog),
        stage,
        ..Query::default()
    };
    let view = Viewer::new().view(&world, &query).storage.unwrap();
    assert_eq!(Some(view.log.unwrap().raft.unwrap().saved_snapshot), view.wal.snapshot);
}

#[test]
fn a_log_file_with_a_damaged_header_has_no_readable_transaction() {
    let lines = ["create /pet cat", "flip n1 version-2/log.1 0"];
    let wal = opened(&after("cluster zookeeper nodes=1 seed=1\n", &lines), Opened::Log).wal;
    assert_eq!((row(&wal.synced), row(&wal.after_damage)), (String::new(), "×1 /pet=cat".into()));
    assert_eq!(wal.files[0].slices[0].state, sim::view::TileState::Corrupt);
}
