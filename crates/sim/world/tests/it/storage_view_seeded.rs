//! Checks the pictures in seeded runs with overwrites, received snapshots, purges, torn writes and flipped bits.
//!
//! - A viewer that has seen the whole run shows what a new viewer shows, also after going back in time.
//! - The memory band matches the server, and a flipped bit in any file does not change it.
//! - The disk band matches the data directory readers, and marks a flipped bit.

use std::ops::ControlFlow;

use disk::Disk;
use etcd::mvcc::backend::Busy;
use etcd::mvcc::{Backend as _, Bucket, Revision};
use etcd::server::BootStep;
use sim::base::MILLISECOND_NS;
use sim::rng::{Consumer, Stream};
use sim::view::{
    FileRole, Mark, Opened, PagePick, Query, StateView, StorageChange, StorageView, Tile, TileState,
};
use sim::{Node, World};
use sim_tools::viewer::Viewer;

use crate::storage_view::{revisions, watched};
use crate::storage_view_chaos::{after_power_cut, compare, put_in_entry, wal_entries};
use crate::support::seeds;

const OPENED: [Opened; 6] = [
    Opened::MemoryLog,
    Opened::KeyIndex(None),
    Opened::Log,
    Opened::Database(None),
    Opened::Database(Some(PagePick::Id(3))),
    Opened::Snapshot(None, None),
];

/// What differs between the engines.
struct Engine {
    cluster: &'static str,
    /// The lines of each thing that a user does. `NODE` is a random server, and `VALUE` is new.
    actions: &'static [&'static [&'static str]],
    check: fn(&World, Node, &StorageView),
}

const ETCD: Engine = Engine {
    cluster: "cluster etcd nodes=3 tick=20ms segment=4KiB snapshot-count=30 catch-up=4 max-wals=2 compaction-batch=10",
    actions: &[
        &["put pet VALUE", "txn then 'put a VALUE' 'put b VALUE'", "del a"],
        &["load put key=k/{0..3} value=200B rate=400/s count=25"],
        &["put pet VALUE", "compact REVISION", "on NODE defrag"],
        &[
            "isolate LEADER",
            "on LEADER put pet VALUE",
            "wait 900",
            "put pet VALUE",
            "heal",
            "wait 200",
        ],
        &[
            "isolate NODE",
            "wait 900",
            "load put key=k value=99B rate=900/s count=45",
            "wait 200",
            "heal",
            "wait 300",
        ],
        &["crash NODE torn during wal-append", "put long LONG", "wait 50", "restart NODE"],
        &["snapshot take NODE", "wait 100", "flip", "crash NODE", "restart NODE"],
        &["flip", "put pet VALUE"],
        &["disk rot NODE 3", "put pet VALUE", "wait 100", "disk repair NODE"],
        &["disk lie NODE", "put pet VALUE", "wait 150"],
        &["crash NODE", "repair-files NODE", "restart NODE"],
    ],
    check: check_etcd,
};

const ZOOKEEPER: Engine = Engine {
    cluster: "cluster zookeeper nodes=NODES tickTime=100ms snapCount=12",
    actions: &[
        &["set -p /pet VALUE", "create -e /VALUE x"],
        &["load put key=/k/{0..3} value=200B rate=400/s count=25"],
        &[
            "isolate LEADER",
            "on LEADER set -p /pet VALUE",
            "wait 1200",
            "set -p /pet VALUE",
            "heal",
            "wait 600",
        ],
        &["crash NODE", "wipe NODE", "restart NODE", "wait 600"],
        &["crash NODE torn during wal-append", "set -p /long LONG", "wait 50", "restart NODE"],
        &["snapshot NODE", "wait 100", "flip", "crash NODE", "restart NODE"],
        &["flip", "set -p /pet VALUE"],
        &["purge NODE"],
        &["crash NODE", "repair-files NODE", "restart NODE"],
    ],
    check: check_zookeeper,
};

/// Counts what the runs have shown, so that no check is vacuous.
#[derive(Debug, Default)]
struct Seen {
    overwritten: usize,
    installed: usize,
    deletable: usize,
    purged: usize,
    damaged: usize,
    flips: usize,
}

struct Run<'a> {
    engine: &'a Engine,
    world: World,
    viewer: Viewer,
    random: Stream,
    seen: &'a mut Seen,
}

fn storage(viewer: &mut Viewer, world: &World, node: Node, opened: Opened) -> StorageView {
    let query =
        Query { node: Some(node), has_storage: true, opened: Some(opened), ..Query::default() };
    viewer.view(world, &query).storage.unwrap()
}

/// Returns everything that the memory band draws.
fn memory(view: &StorageView) -> String {
    match &view.state {
        StateView::Revisions(it) => {
            format!("{:?}", (&view.log, &it.index, &it.opened_index, &it.batch))
        }
        StateView::Trees(it) => format!("{:?}", (&view.log, &it.memory, it.nodes)),
    }
}

impl Run<'_> {
    fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[usize::try_from(self.random.below(items.len() as u64)).unwrap()].clone()
    }

    fn node(&mut self) -> Node {
        let nodes: Vec<Node> =
            self.world.machines().iter().map(sim::machine::Machine::node).collect();
        self.pick(&nodes)
    }

    fn act(&mut self) {
        let node = self.node();
        let leader = self.world.leader().unwrap_or(node);
        for line in self.pick(self.engine.actions) {
            if let Some(milliseconds) = line.strip_prefix("wait ") {
                self.run_for(milliseconds.parse().unwrap(), node);
                continue;
            }
            let line = match *line {
                "flip" => self.flip(node).map(|(line, _)| line),
                _ => Some(
                    line.replace("NODE", &node.to_string())
                        .replace("LEADER", &leader.to_string())
                        .replace("VALUE", &format!("v{}", self.world.event()))
                        .replace(
                            "REVISION",
                            &self.world.machine(leader).last_status().revision.to_string(),
                        )
                        .replace("LONG", &"x".repeat(1_500)),
                ),
            };
            if let Some(line) = line {
                sim::console::enter(&mut self.world, &line).unwrap();
                self.run_for(15, node);
            }
        }
    }

    /// Checks the pictures at some of the events on the way, mostly those of one server.
    fn run_for(&mut self, milliseconds: u64, node: Node) {
        let until_ns = self.world.now_ns() + milliseconds * MILLISECOND_NS;
        let rarity = if milliseconds > 150 { 40 } else { 6 };
        while self.world.next_event_ns().is_some_and(|at_ns| at_ns <= until_ns) {
            self.world.step();
            if self.random.below(rarity) == 0 {
                let other = self.node();
                let node = self.pick(&[node, node, other]);
                self.check(node);
            }
        }
        self.world.run_until(until_ns);
    }

    fn check(&mut self, node: Node) {
        let opened = self.pick(&OPENED);
        let view = storage(&mut self.viewer, &self.world, node, opened);
        let fresh = storage(&mut Viewer::new(), &self.world, node, opened);
        assert_eq!(view, fresh, "a cache is stale at event {}, {node}", self.world.event());
        (self.engine.check)(&self.world, node, &view);
        let is_deleted =
            |file: &sim::view::DiskFile| (file.role, file.mark) == (FileRole::Log, Mark::Removed);
        self.seen.overwritten += usize::from(view.wal.overwritten.is_some());
        self.seen.installed +=
            usize::from(view.changes.contains(&StorageChange::SnapshotInstalled));
        self.seen.deletable += usize::from(view.wal.files.iter().any(|file| file.is_deletable));
        self.seen.purged += usize::from(view.files.iter().any(is_deleted));
        self.seen.damaged += usize::from(view.wal.damaged.is_some());
        if self.world.is_running(node) && self.random.below(3) == 0 {
            self.check_a_flip(node, opened);
        }
    }

    /// Returns a line that flips a bit, and the name of its file. The start of a page matters most.
    fn flip(&mut self, node: Node) -> Option<(String, String)> {
        let disk = self.world.disk(node).clone();
        let mut files = disk.files();
        files.retain(|(_, entry)| disk.data_end(entry.file) > 0);
        let (path, entry) = (!files.is_empty()).then(|| self.pick(&files))?;
        let anywhere = self.random.below(disk.data_end(entry.file));
        let early = anywhere / 4_096 * 4_096 + anywhere % 4_096 % 96;
        let offset = self.pick(&[anywhere, early]);
        Some((format!("flip {node} {path} {offset} {}", self.random.below(8)), entry.name))
    }

    /// Flips a bit in a copy of the world.
    fn check_a_flip(&mut self, node: Node, opened: Opened) {
        let Some((line, name)) = self.flip(node) else { return };
        let mut copy = self.world.clone();
        copy.run_until(copy.now_ns() + 1);
        if copy.next_event_ns() <= Some(copy.now_ns() + 2) {
            return;
        }
        let mut viewer = self.viewer.clone();
        let before = storage(&mut viewer, &copy, node, opened);
        sim::console::enter(&mut copy, &line).unwrap();
        copy.step();
        let after = storage(&mut viewer, &copy, node, opened);
        assert_eq!(after, storage(&mut Viewer::new(), &copy, node, opened), "{line}");
        assert_eq!(memory(&after), memory(&before), "{line}");
        let was_damaged =
            before.files.iter().any(|it| it.name() == name && it.mark == Mark::Damaged);
        let is_damaged = after.files.iter().any(|it| it.name() == name && it.mark == Mark::Damaged);
        assert!(was_damaged || is_damaged, "{line} leaves no mark");
        if let StateView::Revisions(state) = &after.state {
            assert_eq!(state.unsynced_pages, revisions(&before).unsynced_pages, "{line}");
            let is_told = state.tree.as_ref().is_none_or(|tree| tree.damage.is_some());
            assert!(name != "db" || was_damaged || is_told, "{line} is not explained");
        }
        self.seen.flips += 1;
    }
}

fn positions(tiles: &[Tile]) -> u64 {
    tiles.iter().map(|tile| tile.count).sum()
}

/// Lists the entries of all files.
fn listed(view: &StorageView) -> Vec<u64> {
    let runs = view.wal.files.iter().flat_map(|file| &file.entries);
    runs.flat_map(|(first, last)| *first..=*last).collect()
}

fn check_etcd(world: &World, node: Node, view: &StorageView) {
    let machine = world.machine(node);
    let what = format!("event {}, {node}", world.event());
    let in_files = wal_entries(&machine.disk);
    assert_eq!(listed(view), in_files.iter().map(|entry| entry.0).collect::<Vec<_>>(), "{what}");
    if view.wal.unsynced.is_empty() && machine.disk.faults().met.lying_syncs == 0 {
        compare(&view.wal.synced, &in_files, &what);
    }
    if let Some(old) = &view.wal.overwritten {
        // The entry that replaces it, or an earlier one, comes next in the file.
        let next = view.wal.synced.iter().find(|tile| tile.last > old.after).unwrap();
        assert!(old.after < next.first && next.first <= old.tile.last, "{what}: {old:?}");
    }
    check_deletable_segments(world, node, view);

    let Some(server) = machine.server().filter(|server| !server.is_booting()) else { return };
    let server = server.etcd().server().view();
    let entries = server.entries(0..u64::MAX - 1).into_iter();
    let entries = entries.map(|entry| (entry.index, put_in_entry(&entry.data))).collect();
    compare(&view.log.as_ref().unwrap().entries, &entries, &what);
    let backend = server.store().unwrap().backend();
    let mut rows = std::collections::BTreeSet::new();
    backend.scan(Bucket::Key, &[], None, &mut |name, _| {
        rows.extend(Revision::from_bytes(name).map(|_| name.to_vec()));
        ControlFlow::Continue(())
    });
    backend.scan_file(Bucket::Key, &[], None, &mut |name, _| {
        rows.remove(name);
        ControlFlow::Continue(())
    });
    let batch = revisions(view).batch.as_ref().unwrap();
    let in_batch = if backend.busy() == Some(Busy::Commit) { 0 } else { rows.len() as u64 };
    assert_eq!(positions(batch), in_batch, "{what}: {batch:?}");
}

/// A server that starts with the deletable segments also starts without them.
fn check_deletable_segments(world: &World, node: Node, view: &StorageView) {
    let Some(started) = world.machine(node).started() else { return };
    let starts = |disk: &Disk| {
        !matches!(started.server.etcd().server().recovery(disk).last(), Some(BootStep::Refused(_)))
    };
    let mut disk = world.disk(node).clone();
    for file in view.wal.files.iter().filter(|file| file.is_deletable) {
        disk.remove(&format!("{}/{}", sim::engine::etcd::LOG_DIR, file.name)).unwrap();
    }
    let is_same = disk.files().len() == world.disk(node).files().len();
    assert!(is_same || starts(&disk) || !starts(world.disk(node)), "event {}", world.event());
}

fn check_zookeeper(world: &World, node: Node, view: &StorageView) {
    let machine = world.machine(node);
    let what = format!("event {}, {node}", world.event());
    let Ok(directory) =
        zookeeper_datadir::DataDir::from_disk(&machine.disk, sim::engine::zookeeper::DATA_DIR)
    else {
        return;
    };
    let reached = directory.records().filter(|record| record.is_reached);
    let zxids = reached.filter_map(|record| Some(record.what.ok()?.header.zxid.0.cast_unsigned()));
    assert_eq!(listed(view), zxids.collect::<Vec<_>>(), "{what}");
    if let Ok(restored) = directory.database().restore() {
        assert_eq!(view.wal.snapshot, restored.snapshot.map(|it| it.0.cast_unsigned()), "{what}");
    }
    let mut purged = machine.old_files();
    purged.retain(|name| name.starts_with("log."));
    let deletable = view.wal.files.iter().filter(|file| file.is_deletable);
    assert_eq!(deletable.map(|file| file.name.clone()).collect::<Vec<_>>(), purged, "{what}");

    // On a sound disk, what the server believes is so.
    let Some(log) = view.log.as_ref().filter(|_| machine.disk.is_reliable()) else { return };
    let unsynced = log.entries.iter().filter(|tile| tile.state == TileState::Unsynced);
    let first = unsynced.map(|tile| tile.first).min().unwrap_or(u64::MAX);
    let durable = after_power_cut(&machine.disk);
    let is_synced = |tile: &&Tile| tile.last < first && Some(tile.last) > view.wal.snapshot;
    if let Some(last) = log.entries.iter().rfind(is_synced) {
        let directory =
            zookeeper_datadir::DataDir::from_disk(&durable, sim::engine::zookeeper::DATA_DIR)
                .unwrap();
        let mut logged = directory.records().filter_map(|record| record.what.ok());
        assert!(logged.any(|it| it.header.zxid.0.cast_unsigned() == last.last), "{what}: {last:?}");
    }
}

fn play(engine: &Engine, seed: u64, counts: &mut Seen) {
    let nodes = if seed.is_multiple_of(3) { "1" } else { "3" };
    let world = watched(&format!("{} seed={seed}\n", engine.cluster.replace("NODES", nodes)));
    println!("seed {seed}");
    let mut run = Run {
        engine,
        world,
        viewer: Viewer::new(),
        random: Stream::new(seed, Consumer::Plan(u32::MAX)),
        seen: counts,
    };
    run.world.run_until(1_500 * MILLISECOND_NS);
    let mut past = Vec::new();
    for _ in 0..14 {
        run.act();
        past.push(run.world.clone());
    }
    // etcd purges every 30 seconds.
    run.world.run_until(31_000 * MILLISECOND_NS);
    past.push(run.world.clone());
    while let Some(world) = past.pop() {
        run.world = world;
        for index in 0..run.world.machines().len() {
            run.check(Node::at(index));
        }
    }
}

#[test]
fn pictures_of_etcd_match_its_memory_and_its_files_despite_damage() {
    let mut seen = Seen::default();
    for number in seeds(1..reference::by_tier(3, 130)) {
        play(&ETCD, number, &mut seen);
    }
    let Seen { overwritten, installed, deletable, purged, damaged, flips } = seen;
    assert!(![overwritten, installed, deletable, purged, damaged, flips].contains(&0), "{seen:?}");
}

#[test]
fn pictures_of_zookeeper_match_its_memory_and_its_files_despite_damage() {
    let mut seen = Seen::default();
    for number in seeds(1..reference::by_tier(4, 130)) {
        play(&ZOOKEEPER, number, &mut seen);
    }
    let Seen { installed, deletable, purged, damaged, flips, .. } = seen;
    assert!(![installed, deletable, purged, damaged, flips].contains(&0), "{seen:?}");
}
