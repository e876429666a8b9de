//! Tests the view of where a server keeps its data, in scenarios whose pictures are known.

use std::fmt::Write as _;

use sim::base::MILLISECOND_NS;
use sim::view::{
    Color, Gauge, Label, Query, Revisions, Stage, StateView, StorageChange, StorageView, Tile,
    TileState, Transfer, View, Window, WriteView,
};
use sim::{Node, World};
use sim_tools::timeline::Timeline;
use sim_tools::viewer::Viewer;

use crate::support::{command, world};

pub(crate) fn view(
    viewer: &mut Viewer,
    world: &World,
    node: Node,
    stage: Option<Stage>,
) -> (StorageView, Vec<WriteView>) {
    let hidden = Window { first: 0, rows: 0 };
    let lists = Query { keys: hidden, ..Query::default() };
    let query = Query { node: Some(node), has_storage: true, stage, ..lists };
    let View { storage, writes, .. } = viewer.view(world, &query);
    (storage.unwrap(), writes)
}

pub(crate) fn revisions(view: &StorageView) -> &Revisions {
    let StateView::Revisions(revisions) = &view.state else { panic!("{view:?} has a tree") };
    revisions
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
pub(crate) fn row(tiles: &[Tile]) -> String {
    let name = |tile: &Tile| match &tile.label {
        Some(label) => label.to_string(),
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
    let expected =
        [Transfer::Append(12), Transfer::Fsync(12), Transfer::Apply(4), Transfer::Commit(4)];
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
    let (down, _) = view(&mut viewer, timeline.shown(), Node(1), None);
    assert_eq!(row(&down.wal.synced), "×8 del nothing cup=tea pet=cat pet=dog");
    assert_eq!(
        (row(down.wal.damaged.as_slice()), down.wal.damaged.unwrap().state),
        ("pet=fox".into(), TileState::Torn)
    );
    let (asked, _) = view(&mut viewer, timeline.shown(), Node(1), Some(Stage::Load));
    assert_eq!(asked.stage, None, "a server that is down has no startup to show");

    run_to(&mut timeline, 8_000);
    let stages = [Stage::Load, Stage::Replay, Stage::Rebuild, Stage::Apply].map(|stage| {
        let (view, _) = view(&mut viewer, timeline.shown(), Node(1), Some(stage));
        let (log, state) = (view.log.as_ref().unwrap(), revisions(&view));
        assert_eq!(row(&state.database.as_ref().unwrap().rows), "cup=tea pet=cat");
        assert_eq!(
            (view.wal.damaged.is_some(), view.changes == [StorageChange::TornRecordCut]),
            (stage == Stage::Load, stage == Stage::Replay)
        );
        let index: Vec<Tile> = state
            .index
            .iter()
            .flat_map(|index| &index.rows)
            .flat_map(|row| row.revisions.clone())
            .collect();
        let rows = [&log.entries, &index, &state.batch.clone().unwrap_or_default()]
            .map(|tiles| row(tiles));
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
        Some(storage_at(&mut watched(&text), 3_000).wal.damaged?.label == Some(Label::put(b"pet", &[b'x'; 2_000])))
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
        let free = revisions(&third).tree.iter().map(|tree| tree.file.free * tree.file.page_bytes);
        sizes.extend(database.map(|file| file.gauge.size).zip(free));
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
        ("a=RED", Color::Pink),
        ("b=2", Color::Blue),
        ("del a", Color::Slate),
        ("c=3", Color::Teal),
    ];
    assert_eq!(found, expected.map(|(label, color)| (label.to_owned(), color)));
}

/// Returns what the view says about the copy of the last write on n3.
fn copy_on_n3(world: &World) -> Option<bool> {
    let (_, writes) = view(&mut Viewer::new(), world, Node(1), None);
    let copies = &writes.last().unwrap().copies;
    copies.iter().find(|(node, _)| *node == Node(3)).map(|(_, is_synced)| *is_synced)
}

#[test]
fn a_copy_is_syncing_or_synced_only_while_that_is_true() {
    for (engine, log, write) in [("etcd", "wal", "put"), ("zookeeper", "log", "create")] {
        let skip = format!("2.9s skip-sync {log}");
        let slow = "2.9s disk slow n3 900ms";
        let cases = [
            ("", "", Some(true)),
            (slow, "", Some(false)),
            ("", "3.1s crash n3", Some(true)),
            (slow, "3.1s crash n3", None),
            (slow, "3.1s crash n3\n3.2s isolate n3\n3.3s restart n3", None),
            ("2.9s disk lie n3 9", "", None),
            (&skip, "", None),
        ];
        for (before, after, expected) in cases {
            let text = format!(
                "cluster {engine} nodes=3 seed=50\n2.5s on n1 {write} /cup tea\n{before}\n\
                 3s on n1 {write} /pet cat\n{after}\n3.5s end\n"
            );
            assert_eq!(copy_on_n3(&crate::support::played(&text)), expected, "{text}");
        }
    }
    let observed = "cluster zookeeper nodes=3 observers=1\n3s on n1 create /pet cat\n3.5s end\n";
    assert_eq!(copy_on_n3(&crate::support::played(observed)), None);
}

#[test]
fn storage_of_100_000_entries_is_a_few_tiles() {
    let count = reference::by_tier(3_000, 100_000);
    let text = format!(
        "cluster etcd nodes=1 seed=1\n1s load put key=user/{{0..999}} rate=10000/s count={count}\n11.5s put pet dog\n12s end\n"
    );
    let (view, _) = view(&mut Viewer::new(), &crate::support::played(&text), Node(1), None);
    let rows = &revisions(&view).database.as_ref().unwrap().rows;
    assert_eq!(rows.iter().map(|tile| tile.count).sum::<u64>(), count + 1);
    assert!(row(rows).ends_with(" pet=dog") && row(&view.wal.synced).ends_with(" pet=dog"));
    let index = revisions(&view).index.as_ref().unwrap();
    assert_eq!([rows.len(), view.wal.synced.len(), index.rows.len()], [9, 9, 8]);
    assert!(postcard::to_vec(&view).unwrap().len() < 3_000, "{view:?}");
}

/// Returns a world that remembers what the pictures need, as in the web app.
pub(crate) fn watched(text: &str) -> World {
    Timeline::new(world(text)).shown().clone()
}

fn view_at(world: &mut World, milliseconds: u64) -> View {
    world.run_until(milliseconds * MILLISECOND_NS);
    Viewer::new().view(world, &Query { node: Some(Node(1)), has_storage: true, ..Query::default() })
}

pub(crate) fn storage_at(world: &mut World, milliseconds: u64) -> StorageView {
    view_at(world, milliseconds).storage.unwrap()
}

/// Each kind of cluster, and the start of its command that writes a new key.
const CLUSTERS: [(&str, &str); 3] = [
    ("etcd nodes=3", "put /"),
    ("zookeeper nodes=1", "create /"),
    ("zookeeper nodes=3", "create /"),
];

#[test]
fn storage_colors_tell_the_values_of_the_lessons_and_the_workbench_apart() {
    let groups =
        ["cat dog fox owl elk ant", "tea cat dog fox", "1 2 3 4 5", "ready moved still", "A B"];
    for group in groups {
        let colors: Vec<Color> = group.split(' ').map(Color::of).collect();
        assert!(
            (1..colors.len()).all(|at| !colors[..at].contains(&colors[at])),
            "{group}: {colors:?}"
        );
    }
}

#[test]
fn a_value_never_has_the_color_of_the_five_before_it_and_keeps_its_color() {
    let values = ["red", "milk", "dog", "oslo", "cat", "x", "fox", "otter", "y", "owl", "z"];
    assert_eq!(Color::of("milk"), Color::of("dog"), "the usual colors");
    let lines = (2..).zip(values).map(|(second, value)| format!("{second}s put k {value}\n"));
    let mut world =
        crate::support::world(&format!("cluster etcd nodes=1\n{}", lines.collect::<String>()));
    let mut colors: Vec<Color> = Vec::new();
    for (second, value) in (2..).zip(values) {
        while world.now_ns() < second * 1_000_000_000 + 500_000_000 {
            world.step();
        }
        let view = Viewer::new().view(&world, &Query::default());
        let palette = &view.annotations.palette;
        let color = palette.of_value(value);
        assert!(!colors.iter().rev().take(5).any(|other| *other == color), "{value}: {colors:?}");
        assert_eq!(
            view.annotations.values[0].as_ref().unwrap().color,
            Some(color),
            "on the server"
        );
        colors.push(color);
        assert!(values.iter().zip(&colors).all(|(own, color)| palette.of_value(own) == *color));
    }
    assert_eq!(colors[0], Color::Pink);
}

#[test]
fn storage_and_the_circles_show_writes_that_have_no_request_trace() {
    for (cluster, _) in CLUSTERS {
        let text = format!(
            "cluster {cluster} seed=1\n3s load put key=/k{{1..3}} value=16B rate=10/s count=9\n6s crash all\n7s restart all\n"
        );
        let mut world = watched(&text);
        let [before, down, after] = [5_000, 6_500, 12_000].map(|at| view_at(&mut world, at));
        let labels = |view: &View| -> Vec<Label> {
            view.storage
                .iter()
                .flat_map(|view| &view.wal.synced)
                .filter_map(|tile| tile.label.clone())
                .collect()
        };
        let Some(Label::Put { key, value }) = labels(&before).pop() else { panic!("{cluster}") };
        assert_eq!(
            [labels(&down), labels(&after)],
            [labels(&before), labels(&before)],
            "{cluster}"
        );
        assert_eq!((after.writes.len(), after.annotations.key), (0, Some(key)), "{cluster}");
        assert_eq!(after.annotations.values[0].as_ref().unwrap().text, value, "{cluster}");
    }
}

/// Arms a crash, writes, and returns the fate of the record. Checks it against what a startup then reads.
fn fate_of(cluster: &str, write: &str, crash: &str) -> Option<TileState> {
    let value = "x".repeat(700);
    let text = format!(
        "cluster {cluster}\n3s on n1 {write}cup tea\n4s crash n1 {crash}\n4.1s on n1 {write}pet {value}\n4.6s crash all\n5s restart n1\n"
    );
    let (mut world, label) = (watched(&text), Some(Label::put(b"/pet", value.as_bytes())));
    assert_eq!(view_at(&mut world, 4_050).annotations.armed, [Node(1)], "{cluster} {crash}");
    let fate = storage_at(&mut world, 4_500).wal.at_power_cut.pop()?;
    assert_eq!(fate.label, label, "{cluster} {crash}");
    let View { storage, annotations, .. } = view_at(&mut world, 5_500);
    let wal = storage.unwrap().wal;
    assert_eq!(
        wal.synced.iter().any(|tile| tile.label == label),
        fate.state == TileState::Kept,
        "{cluster} {crash}"
    );
    assert!(wal.at_power_cut.is_empty() && annotations.armed.is_empty(), "{cluster} {crash}");
    Some(fate.state)
}

#[test]
fn storage_marks_an_armed_server_and_then_the_fate_of_its_unsynced_record() {
    for (cluster, write) in CLUSTERS {
        for crash in ["during wal-append", "at disk-operation 2"] {
            assert_eq!(fate_of(cluster, write, crash), Some(TileState::Lost), "{cluster} {crash}");
        }
        let mut missing = vec![TileState::Lost, TileState::Torn, TileState::Kept];
        let has_all = (1..60).any(|seed| {
            let fate = fate_of(&format!("{cluster} seed={seed}"), write, "torn during wal-append")
                .unwrap();
            missing.retain(|state| *state != fate);
            missing.is_empty()
        });
        assert!(has_all, "{cluster}: {missing:?}");
    }
}

/// Returns the gauges of the log, the index and the database.
fn gauges(view: &StorageView) -> [Gauge; 3] {
    let state = revisions(view);
    [
        view.log.as_ref().unwrap().gauge,
        state.index.as_ref().unwrap().gauge,
        state.database.as_ref().unwrap().gauge,
    ]
}

#[test]
fn storage_gauges_fall_only_in_the_place_that_was_compacted() {
    let mut world = watched(
        "cluster etcd nodes=1 seed=1\n1s load put key=pet value=500B rate=200/s count=100\n3s snapshot take n1\n\
         3.5s raft compact n1 100\n5s compact 101\n7s defrag\n",
    );
    let [full, log, keys, file] =
        [2_900, 4_900, 6_900, 9_000].map(|at| gauges(&storage_at(&mut world, at)));
    assert!(full.iter().all(|gauge| gauge.before.is_none() && gauge.size >= 100), "{full:?}");
    assert_eq!(log[0], Gauge { size: full[0].size - 100, before: Some(full[0].size) });
    assert_eq!(keys[1], Gauge { size: 1, before: Some(100) });
    assert_eq!([log[1], log[2], keys[0], keys[2]].map(|gauge| gauge.before), [None; 4]);
    assert!(file[2].before == Some(keys[2].size) && file[2].size * 2 < keys[2].size, "{file:?}");
}

#[test]
fn storage_is_the_same_after_going_back_in_time() {
    for (cluster, write) in CLUSTERS {
        let text = format!(
            "cluster {cluster} seed=1\n3s {write}a 1\n4s {write}b 2\n5s crash n1 during wal-append\n5.1s {write}c 3\n"
        );
        let (mut timeline, mut viewer) = (Timeline::new(world(&text)), Viewer::new());
        let seen = [3_900, 4_900, 5_900].map(|milliseconds| {
            run_to(&mut timeline, milliseconds);
            (timeline.shown().clone(), view(&mut viewer, timeline.shown(), Node(1), None).0)
        });
        for (earlier, expected) in seen.iter().rev() {
            assert_eq!(&view(&mut viewer, earlier, Node(1), None).0, expected, "{cluster}");
        }
    }
}

#[test]
fn storage_predicts_the_next_snapshot_also_after_a_restart() {
    let mut world = watched(
        "cluster etcd nodes=1 seed=1 snapshot-count=20\n2s load put key=k rate=20/s count=20\n4s crash n1\n4.1s restart n1\n\
         7s load put key=k rate=20/s count=20\n",
    );
    let [first, second, third] = [1_900, 6_900, 9_000].map(|at| storage_at(&mut world, at).wal);
    assert_eq!([first.next_snapshot, second.next_snapshot], [Some(21), Some(42)]);
    assert_eq!([second.snapshot, third.snapshot], [Some(21), Some(42)]);
}

#[test]
fn storage_shows_the_stages_of_a_startup_that_is_still_running() {
    let mut world = watched(&format!("{PETS}4.5s crash n1\n5s restart n1\n"));
    storage_at(&mut world, 5_001);
    assert!(world.machine(Node(1)).server().unwrap().is_booting());
    let (replay, _) = view(&mut Viewer::new(), &world, Node(1), Some(Stage::Replay));
    assert_eq!(replay.stage, Some(Stage::Replay));
    assert_eq!(row(&replay.log.unwrap().entries), "cup=tea pet=cat pet=dog");
}

/// Finds the offset of some bytes in a file of n1.
pub(crate) fn offset_of(world: &World, path: &str, bytes: &[u8]) -> usize {
    let files = sim_tools::viewer::contents(world, Node(1)).unwrap();
    let (.., contents) = files.iter().find(|(own, ..)| own.contains(path)).unwrap();
    contents.windows(bytes.len()).position(|window| window == bytes).unwrap()
}

#[test]
fn storage_lists_the_entries_after_a_damaged_record() {
    let engines =
        [("etcd", "put /", ".wal", "wal"), ("zookeeper", "create /", "log.", "version-2/log.1")];
    for (engine, write, name, path) in engines {
        let text = format!(
            "cluster {engine} nodes=1 seed=1\n1s {write}a cat\n2s {write}b dog\n3s {write}c fox\n5s {write}d owl\n"
        );
        let mut world = watched(&text);
        world.run_until(4_000 * MILLISECOND_NS);
        world.perform(command(&format!("flip n1 {path} {}", offset_of(&world, name, b"dog"))));
        let wal = storage_at(&mut world, 6_000).wal;
        assert!(row(&wal.synced).ends_with("/a=cat"), "{engine}: {wal:?}");
        assert_eq!(wal.damaged.map(|tile| tile.state), Some(TileState::Corrupt), "{engine}");
        assert_eq!(row(&wal.after_damage), "/c=fox /d=owl", "{engine}");
    }
}

#[test]
fn storage_ends_a_tile_where_the_snapshot_ends() {
    for (cluster, load, snapshot) in
        [("etcd", "k", "snapshot take n1"), ("zookeeper", "/k", "snapshot n1")]
    {
        let load = format!("load put key={load} value=9B rate=100/s count=50");
        let mut world = watched(&format!(
            "cluster {cluster} nodes=1 seed=1\n1s {load}\n2s {snapshot}\n3s {load}\n"
        ));
        let wal = storage_at(&mut world, 5_000).wal;
        assert!(wal.snapshot > Some(50), "{cluster}: {wal:?}");
        assert_eq!(Some(wal.synced[0].last), wal.snapshot, "{cluster}");
    }
}

#[test]
fn storage_has_a_commit_without_its_fsync_among_the_unsynced_data() {
    let mut world =
        watched("cluster etcd nodes=1 seed=1\n1s skip-sync db-pages,db-meta\n2s put pet cat\n");
    let view = storage_at(&mut world, 3_000);
    let state = revisions(&view);
    assert_eq!(
        (row(state.batch.as_ref().unwrap()), row(&state.unsynced)),
        (String::new(), "pet=cat".into())
    );
    assert_eq!(row(&state.database.as_ref().unwrap().rows), "");
    assert!(state.unsynced_pages >= 2, "a leaf and a meta page: {state:?}");
}

#[test]
fn storage_marks_a_flipped_row_for_as_long_as_the_file_has_it() {
    let marks = |restart: &str| {
        let mut world = watched(&format!(
            "cluster etcd nodes=1 seed=1\n1s put pet cow\n{restart}7s put cup tea\n8s defrag\n9s put pet dog\n10s compact 4\n"
        ));
        world.run_until(2_000 * MILLISECOND_NS);
        let offset = offset_of(&world, "snap/db", b"cow") + 2;
        world.perform(command(&format!("flip n1 member/snap/db {offset}")));
        [2_100, 7_500, 8_500, 11_000]
            .map(|at| revisions(&storage_at(&mut world, at)).database.clone().unwrap().flipped)
    };
    // After a restart, each commit and the defragmentation copy the damaged row.
    assert_eq!(
        marks("2.5s crash n1\n3s restart n1\n"),
        [vec![(2, 0)], vec![(2, 0)], vec![(2, 0)], vec![]]
    );
    // A running server still has the page as it was, and its next commit writes the row again.
    assert_eq!(marks(""), [vec![(2, 0)], vec![], vec![], vec![]]);
}

#[test]
fn storage_nests_the_newest_znodes_below_their_ancestors() {
    let deep = "/d".repeat(40);
    let mut world = watched(&format!(
        "cluster zookeeper nodes=1 seed=1\n1s set -p /app/db/host alpha\n1.5s create /app-2 x\n\
         2s load put key=/app/db/k{{1..20}} value=9B rate=100/s count=20 keys=in-order\n4s set -p {deep} end\n"
    ));
    let mut sample = |at| {
        let StateView::Trees(trees) = storage_at(&mut world, at).state else {
            panic!("it has a tree")
        };
        let tree = trees.memory.unwrap();
        (
            tree.nodes.into_iter().map(|node| (node.depth, node.name)).collect::<Vec<_>>(),
            tree.others,
        )
    };
    let named = |nodes: &[(usize, &str)]| {
        nodes.iter().map(|(depth, name)| (*depth, (*name).to_owned())).collect::<Vec<_>>()
    };
    assert_eq!(sample(1_900), (named(&[(0, "app"), (1, "db"), (2, "host"), (0, "app-2")]), 0));
    let (nodes, others) = sample(3_900);
    assert_eq!(
        (&nodes[..3], nodes.len(), others),
        (&named(&[(0, "app"), (1, "db"), (2, "k13")])[..], 10, 14)
    );
    let (nodes, _) = sample(8_000);
    let path: Vec<&str> = nodes.iter().map(|(_, name)| &**name).collect();
    assert!(
        nodes.len() <= 20 && nodes.iter().enumerate().all(|(at, (depth, _))| at == *depth),
        "{nodes:?}"
    );
    assert_eq!(format!("/{}", path.join("/")), deep);
}
