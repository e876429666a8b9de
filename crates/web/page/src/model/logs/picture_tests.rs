//! Compares the picture with the servers' memory, and with their files as `verify` reads them.

use std::collections::BTreeMap;

use sim::base::MILLISECOND_NS;
use sim::engine::etcd::wording::content;
use sim::engine::{etcd, zookeeper};
use sim::machine::Machine;
use sim::{Scenario, World};
use sim_tools::viewer::Viewer;
use sim_view::{Content, Label, Query, View};
use web_protocol::{Frame, Playback};

use super::*;

const DESKTOP: Room = Room { wide: 5, narrow: 9 };
const PHONE: Room = Room { wide: 3, narrow: 3 };

/// The term of each position.
type Terms = BTreeMap<u64, u64>;

fn world(text: &str) -> World {
    let mut world = World::of_scenario(&Scenario::parse(text).expect("a scenario"));
    world.begin_timeline();
    world
}

fn is_zookeeper(world: &World) -> bool {
    world.spec().engine.engine().name == "zookeeper"
}

fn cluster_of(view: View, has_epochs: bool) -> Cluster {
    let frame = Frame {
        playback: Playback::default(),
        action: sim_view::ActionView::default(),
        steps: None,
        heading: sim_view::Heading::default(),
        notes: None,
        crash_test: None,
        view,
    };
    Cluster::of(&ViewModel::after(None, frame), has_epochs, false).expect("the view has the logs")
}

fn cluster(viewer: &mut Viewer, world: &World) -> Cluster {
    let view = viewer.view(world, &Query { has_logs: true, ..Query::default() });
    cluster_of(view, is_zookeeper(world))
}

fn picture_at(text: &str, milliseconds: u64, room: Room) -> Picture {
    let mut world = world(text);
    world.run_until(milliseconds * MILLISECOND_NS);
    cluster(&mut Viewer::new(), &world).picture(room)
}

/// What a server really has.
#[derive(Default)]
struct Truth {
    memory: Option<Terms>,
    /// The commands in memory that set a value.
    puts: BTreeMap<u64, Label>,
    written: Terms,
    /// What a power cut would leave at the least.
    synced: Terms,
}

impl Truth {
    fn of(machine: &Machine, is_zookeeper: bool) -> Truth {
        let mut cut = machine.disk.clone();
        cut.crash(&mut |_| false);
        let read = |disk| {
            if is_zookeeper {
                let directory =
                    zookeeper_datadir::DataDir::from_disk(disk, zookeeper::layout::LOG_DIR);
                directory.map_or_default(|directory| transactions(&directory))
            } else {
                let directory = etcd_datadir::DataDir::from_disk(disk, etcd::DATA_DIR);
                directory.map_or_default(|directory| entries(&directory))
            }
        };
        let mut truth =
            Truth { written: read(&machine.disk), synced: read(&cut), ..Truth::default() };
        let Some(server) = machine.server().filter(|server| !server.is_booting()) else {
            return truth;
        };
        let mut all = Vec::new();
        if is_zookeeper {
            let peer = server.zookeeper().server().view().peer().expect("an ensemble");
            all.extend(peer.recent().chain(peer.uncommitted()).map(|logged| {
                let zxid = logged.header.zxid.0.cast_unsigned();
                (zxid, zxid >> 32, Content::Command(zookeeper::wording::label(&logged.txn)))
            }));
        } else {
            let entries = server.etcd().server().view().entries(0..u64::MAX);
            all.extend(entries.iter().map(|entry| (entry.index, entry.term, content(entry))));
        }
        truth.memory = Some(all.iter().map(|(position, term, _)| (*position, *term)).collect());
        for (position, _, content) in all {
            if let Content::Command(label @ Label::Put { .. }) = content {
                truth.puts.insert(position, label);
            }
        }
        truth
    }
}

fn entries(directory: &etcd_datadir::DataDir) -> Terms {
    let mut terms = Terms::new();
    for record in directory.log().take_while(|record| record.kind != "damaged") {
        if let ("entry", Some(index), Some(term)) = (record.kind, record.index, record.term) {
            terms.split_off(&index);
            terms.insert(index, term);
        }
    }
    terms
}

fn transactions(directory: &zookeeper_datadir::DataDir) -> Terms {
    let reached = directory.records().filter(|record| record.is_reached);
    let zxids = reached.filter_map(|record| Some(record.what.ok()?.header.zxid.0.cast_unsigned()));
    zxids.map(|zxid| (zxid, zxid >> 32)).collect()
}

fn held(tiles: &[Tile]) -> impl Iterator<Item = (&Tile, &Held)> {
    tiles.iter().filter_map(|tile| {
        if let Kind::Entries(held) = &tile.kind { Some((tile, held)) } else { None }
    })
}

/// Checks that the tiles have exactly these entries, and lie side by side in their order.
fn check_strip(tiles: &[Tile], terms: &Terms, at: &str) {
    for tile in tiles {
        let inside: Vec<(&u64, &u64)> = terms.range(tile.first..=tile.last).collect();
        assert!(0.0 <= tile.borders.0 && tile.borders.0 < tile.borders.1, "{at}: {tile:?}");
        assert!(tile.borders.1 < 1.001, "{at}: {tile:?}");
        match &tile.kind {
            Kind::Entries(held) => {
                assert_eq!(held.count, inside.len() as u64, "{at}: {tile:?}");
                let ends = [(&tile.first, &held.terms.0), (&tile.last, &held.terms.1)];
                assert_eq!([inside[0], inside[inside.len() - 1]], ends, "{at}");
            }
            Kind::Compacted | Kind::InSnapshot(_) | Kind::Damaged(_) => {
                assert_eq!(inside, [], "{at}: {tile:?}");
            }
        }
    }
    let drawn: u64 = held(tiles).map(|(_, held)| held.count).sum();
    assert_eq!(drawn, terms.len() as u64, "{at}: {tiles:?}");
    for pair in tiles.windows(2) {
        let is_apart =
            pair[0].last < pair[1].first && pair[0].borders.1 <= pair[1].borders.0 + 1e-9;
        assert!(is_apart, "{at}: {pair:?}");
    }
}

/// How often the pictures have shown each rare thing.
#[derive(Debug, Default)]
struct Seen {
    unsynced: u32,
    conflicts: u32,
    hollows: u32,
    carets: u32,
    flags: u32,
    uncommitted: u32,
    down: u32,
    commands: u32,
}

fn check_row(world: &World, row: &Row, truth: &Truth, at: &str, seen: &mut Seen) {
    let machine = world.machine(row.nodes[0]);
    assert_eq!(row.memory.is_some(), truth.memory.is_some(), "{at}");
    check_strip(&row.disk, &truth.written, at);
    for (tile, held) in held(&row.disk) {
        let survives = |(position, term)| truth.synced.get(position) == Some(term);
        let mut inside = truth.written.range(tile.first..=tile.last);
        assert!(inside.all(|entry| survives(entry) == held.is_synced), "{at}: {tile:?}");
        seen.unsynced += u32::from(!held.is_synced);
    }
    seen.hollows += u32::from(row.disk.iter().any(|tile| matches!(tile.kind, Kind::InSnapshot(_))));
    if row.snapshot_at.is_some() {
        let snapshot = row.facts.snapshot;
        let names = [format!("-{snapshot:016x}.snap"), format!("/snapshot.{snapshot:x}")];
        let is_it = |path: &str| names.iter().any(|name| path.contains(name));
        assert!(machine.disk.files().iter().any(|(path, _)| is_it(path)), "{at}: {snapshot}");
        seen.flags += 1;
    }
    let (Some(tiles), Some(terms), Some(server)) = (&row.memory, &truth.memory, machine.server())
    else {
        seen.down += 1;
        return assert_eq!(row.commit_at, None, "{at}");
    };
    check_strip(tiles, terms, at);
    for (tile, held) in held(tiles) {
        if let (Some(label), Some(content)) = (truth.puts.get(&tile.last), &held.content) {
            assert_eq!((held.count, content), (1, &Content::Command(label.clone())), "{at}");
            seen.commands += 1;
        }
    }
    if let Some(bar) = row.commit_at {
        let commit = server.status().commit;
        assert_eq!(row.facts.committed, commit, "{at}");
        for tile in tiles {
            assert_eq!(tile.last <= commit, tile.borders.1 <= bar + 1e-9, "{at}: {tile:?} {bar}");
        }
    }
}

/// Checks the marks that depend on the leader, if every running server is in its term.
fn check_against_leader(
    world: &World,
    picture: &Picture,
    truths: &[Truth],
    at: &str,
    seen: &mut Seen,
) {
    let term = |node: Node| world.machine(node).last_status().term;
    let newest = world.machines().iter().map(|machine| term(machine.node())).max();
    let Some(leader) = world.leader().filter(|leader| Some(term(*leader)) == newest) else {
        return;
    };
    let leading = truths[leader.index()].memory.as_ref().expect("the leader runs");
    let Some((first, _)) = leading.first_key_value() else { return };
    for row in &picture.rows {
        for (tile, held) in held(&row.disk).chain(held(row.memory.as_deref().unwrap_or_default())) {
            if tile.last >= *first {
                let is_shared = leading.get(&tile.last) == Some(&held.terms.1);
                assert_eq!(held.is_conflict, !is_shared, "{at}: {tile:?}");
                seen.conflicts += u32::from(held.is_conflict);
            }
        }
        if !is_zookeeper(world) && row.nodes[0] != leader {
            let server = world.machine(leader).server().expect("the leader runs");
            let progress = server.etcd().server().view().raft_status().expect("it runs").progress;
            let member = world.machine(row.nodes[0]).member_id();
            let next = progress.iter().find(|(id, _)| *id == member).map(|(_, it)| it.next_index);
            assert_eq!(
                row.facts.next,
                next.filter(|next| *next <= server.status().last_index),
                "{at}"
            );
            seen.carets += u32::from(row.next_at.is_some());
        }
    }
}

/// `committed` has the entries up to the commit index of any server so far.
fn check_counts(picture: &Picture, truths: &[Truth], committed: &Terms, at: &str, seen: &mut Seen) {
    for count in &picture.counts {
        let position = count.position;
        let shown =
            picture.rows.iter().flat_map(|row| held(row.memory.as_ref().unwrap_or(&row.disk)));
        let shown = shown.filter(|(tile, held)| tile.last == position && !held.is_conflict);
        let holders = |term: u64| {
            let has_it = |(truth, row): &(&Truth, &Rc<Row>)| {
                [&truth.written, &truth.synced].iter().all(|it| it.get(&position) == Some(&term))
                    || count.is_committed && position <= row.facts.snapshot
            };
            truths.iter().zip(&picture.rows).filter(has_it).count()
        };
        assert_eq!(count.is_committed, committed.contains_key(&position), "{at}: {count:?}");
        let holders =
            shown.map(|(_, held)| holders(held.terms.1)).max().expect("a tile is counted");
        assert_eq!(count.disks, (holders, truths.len()), "{at}: {count:?}");
        seen.uncommitted += u32::from(!count.is_committed);
    }
}

/// Follows a run event by event, and checks the pictures at some of them.
fn check_run(text: &str, until_ns: u64, seen: &mut Seen) {
    const EVENTS_BETWEEN: u64 = 41;
    let mut world = world(text);
    let is_zookeeper = is_zookeeper(&world);
    let mut viewer = Viewer::new();
    let mut committed = Terms::new();
    while world.now_ns() < until_ns && world.step().is_some() {
        note_commits(&world, &mut committed);
        if !world.event().is_multiple_of(EVENTS_BETWEEN) {
            continue;
        }
        let truths: Vec<_> =
            world.machines().iter().map(|it| Truth::of(it, is_zookeeper)).collect();
        let cluster = cluster(&mut viewer, &world);
        for room in [DESKTOP, PHONE] {
            let picture = cluster.picture(room);
            let at = format!("event {} of {text}", world.event());
            assert!(picture.axis.columns.len() <= room.narrow, "{at}");
            for (row, truth) in picture.rows.iter().zip(&truths) {
                check_row(&world, row, truth, &format!("{} at {at}", row.nodes[0]), seen);
            }
            check_against_leader(&world, &picture, &truths, &at, seen);
            check_counts(&picture, &truths, &committed, &at, seen);
        }
    }
}

fn note_commits(world: &World, committed: &mut Terms) {
    let known = committed.last_key_value().map_or(0, |(position, _)| *position);
    for server in world.machines().iter().filter_map(Machine::server) {
        let commit = server.status().commit;
        if commit <= known || server.is_booting() {
            continue;
        }
        if !is_zookeeper(world) {
            let view = server.etcd().server().view();
            committed.extend((known + 1..=commit).filter_map(|at| Some((at, view.term_at(at)?))));
        } else if server.is_serving() {
            let peer = server.zookeeper().server().view().peer().expect("an ensemble");
            let zxids = peer.recent().map(|logged| logged.header.zxid.0.cast_unsigned());
            committed.extend(zxids.map(|zxid| (zxid, zxid >> 32)));
        }
    }
}

const FAULTS: &str =
    "1s chaos for=12s faults=crash,partition,isolate,disk-slow,disk-full,crash-during-wal-append";

#[test]
fn every_tile_bar_count_and_flag_of_etcd_is_true_under_random_faults() {
    let mut seen = Seen::default();
    for seed in 0..reference::by_tier(2, 60) {
        let nodes = 3 + seed % 2 * 2;
        let text = format!(
            "cluster etcd nodes={nodes} seed={seed} tick=40ms latency=3ms..12ms sync=4ms..20ms \
             segment=4KiB snapshot-count=25 catch-up=6\n0s load put key=k value=9B rate=15/s\n{FAULTS}\n"
        );
        check_run(&text, 14_000 * MILLISECOND_NS, &mut seen);
    }
    let Seen { unsynced, conflicts, hollows, carets, flags, uncommitted, down, commands } = seen;
    let all = [unsynced, conflicts, hollows, carets, flags, uncommitted, down, commands];
    assert!(all.iter().all(|count| *count > 0), "{seen:?}");
}

#[test]
fn every_tile_bar_count_and_flag_of_zookeeper_is_true_under_random_faults() {
    let mut seen = Seen::default();
    for seed in 0..reference::by_tier(2, 60) {
        let nodes = 3 + seed % 2 * 2;
        let text = format!(
            "cluster zookeeper nodes={nodes} seed={seed} tickTime=100ms latency=3ms..12ms \
             sync=4ms..20ms snapCount=25\n0s load put key=/k value=9B rate=15/s\n\
             1s chaos for=12s faults=crash,partition,isolate,disk-slow,disk-full\n"
        );
        check_run(&text, 14_000 * MILLISECOND_NS, &mut seen);
    }
    // Few seeds leave a leader with proposals that nobody else has.
    let deposed = "cluster zookeeper nodes=3 seed=1 tickTime=100ms\n\
        0s load put key=/k value=9B rate=100/s\n2s isolate leader\n5s heal\n";
    check_run(deposed, 6_000 * MILLISECOND_NS, &mut seen);
    let Seen { unsynced, conflicts, flags, uncommitted, down, commands, .. } = seen;
    let all = [unsynced, conflicts, flags, uncommitted, down, commands];
    assert!(all.iter().all(|count| *count > 0), "{seen:?}");
}

#[test]
fn newest_writes_get_a_column_each_and_the_setup_folds() {
    let text = "cluster etcd nodes=3 seed=1\n3s put pet cat\n3.1s put pet dog\n3.2s put pet fox\n";
    let picture = picture_at(text, 4_000, DESKTOP);
    assert_eq!(picture.axis.columns, [(1, 8), (9, 9), (10, 10), (11, 11)]);
    assert_eq!(picture.counts, [Count { position: 11, disks: (3, 3), is_committed: true }]);
    assert!(!picture.has_terms);
    assert_eq!(picture_at(text, 4_000, PHONE).axis.columns, [(1, 9), (10, 10), (11, 11)]);
}

#[test]
fn follower_that_needs_a_snapshot_ends_a_column_before_the_leaders_log_begins() {
    let text = "cluster etcd nodes=3 seed=1 snapshot-count=120 catch-up=10\n3s crash n3\n\
        3s load put key=k value=8B rate=200/s count=300 on=n1\n";
    for room in [DESKTOP, Room { wide: 4, narrow: 4 }] {
        let picture = picture_at(text, 6_000, room);
        let (compacted, _) = picture.rows[0].facts.memory.unwrap();
        assert_eq!(picture.axis.columns[..2], [(1, 8), (9, compacted)]);
        assert_eq!(picture.rows[2].facts.next, Some(9));
    }
}

#[test]
fn equal_followers_share_a_row_unless_one_is_selected() {
    let mut world = world("cluster etcd nodes=25 seed=1\n4s crash n7\n4.1s put pet cat\n");
    world.run_until(5_000 * MILLISECOND_NS);
    let mut cluster = cluster(&mut Viewer::new(), &world);
    let sizes = |cluster: &Cluster| -> Vec<usize> {
        cluster.picture(DESKTOP).rows.iter().map(|row| row.nodes.len()).collect()
    };
    assert_eq!(sizes(&cluster), [23, 1, 1]);
    cluster.selected = Some(Node(1));
    assert_eq!(sizes(&cluster), [1, 22, 1, 1]);
}

#[test]
fn long_and_different_logs_of_many_servers_get_few_tiles() {
    let world = world("cluster etcd nodes=25 seed=1\n");
    let mut view = Viewer::new().view(&world, &Query { has_logs: true, ..Query::default() });
    view.cluster.nodes.iter_mut().for_each(|node| node.boots = 1);
    for (server, log) in (0..).zip(&mut view.logs) {
        let run = |term: u64| EntryRun {
            is_synced: term.is_multiple_of(2),
            ..EntryRun::new(term * 1_000 + 1, term * 1_000 + 900, term)
        };
        log.disk = sim_view::Entries {
            base: (server * 7_000, 1),
            runs: (0..500 + server).map(run).collect(),
        };
    }
    let picture = cluster_of(view, false).picture(DESKTOP);
    assert_eq!((picture.rows.len(), picture.hidden), (ROWS_MAX, 25 - ROWS_MAX));
    assert!(picture.rows.iter().all(|row| row.disk.len() <= 3 * DESKTOP.narrow + 3), "{picture:?}");
}

#[test]
fn forecast_for_figure_7_is_the_papers() {
    let figure = include_str!("../../../../../../www/scenarios/figure-7.scn");
    let picture = picture_at(figure, 50, DESKTOP);
    let can_win = |row: &Rc<Row>| {
        let badges = &row.facts.standing.badges;
        [true, false].into_iter().find(|wins| badges.contains(&Badge::CanWin(*wins)))
    };
    let forecast: Vec<_> = picture.rows.iter().map(can_win).collect();
    assert_eq!(
        forecast,
        [Some(true), Some(false), Some(true), Some(true), Some(false), Some(false), None]
    );
}

#[test]
fn only_the_server_that_can_win_is_elected() {
    let engines = [("etcd", "", "put"), ("zookeeper", "tickTime=200ms", "create")];
    for (engine, settings, verb) in engines {
        for seed in 0..3 {
            let start = format!("cluster {engine} nodes=3 seed={seed} {settings}\n");
            let mut before = world(&start);
            before.run_until(4_000 * MILLISECOND_NS);
            let leader = before.leader().unwrap();
            let behind = Node(leader.0 % 3 + 1);
            let faults = format!(
                "4s isolate {behind}\n4s on {leader} {verb} /pet cat\n4.2s crash {leader}\n"
            );
            let mut world = world(&format!("{start}{faults}4.2s heal\n"));
            let with = |world: &World, wins| -> Vec<Node> {
                let mut rows = cluster(&mut Viewer::new(), world).picture(DESKTOP).rows;
                rows.retain(|row| row.facts.standing.badges.contains(&Badge::CanWin(wins)));
                rows.iter().map(|row| row.nodes[0]).collect()
            };
            world.run_until(4_201 * MILLISECOND_NS);
            let forecast = [with(&world, true), with(&world, false)];
            world.run_until(15_000 * MILLISECOND_NS);
            assert_eq!(forecast, [[world.leader().unwrap()], [behind]], "{start}");
        }
    }
}

#[test]
fn database_is_marked_when_its_server_reports_the_size_of_the_quota() {
    let mut world = world(
        "cluster etcd nodes=3 seed=1 quota=64KiB\n3s load put key=k value=2KB rate=20/s count=60\n",
    );
    for (milliseconds, is_full) in [(3_100, false), (7_000, true)] {
        world.run_until(milliseconds * MILLISECOND_NS);
        let rows = cluster(&mut Viewer::new(), &world).picture(DESKTOP).rows;
        for (row, machine) in rows.iter().zip(world.machines()) {
            let bytes = machine.server().unwrap().etcd().server().view().sizes().unwrap().db_bytes;
            assert_eq!(
                (row.state_bytes, row.facts.is_over_quota),
                (Some(bytes), bytes >= 64 << 10)
            );
        }
        assert_eq!(rows.iter().any(|row| row.facts.is_over_quota), is_full);
    }
}
