//! The series of sizes agree with the servers' memory and files, and each cause holds when it is tried.

use std::fmt::Write as _;

use chacha20::ChaCha8Rng;
use ordered::{Map, Set};
use rand_core::{Rng as _, SeedableRng as _};
use sim::base::SECOND_NS;
use sim::engine::Server;
use sim::head::Head;
use sim::machine::Process as _;
use sim::series::{SAMPLES_MAX, Series};
use sim::view::{Cause, CauseKind, Metric, Sizes};
use sim::{Node, World};

use crate::support::{run_for, scenario, seeds, typed, world};

const ETCD: &str = "snapshot-count=40 catch-up=15 segment=8KiB max-wals=2 max-snapshots=2 \
                    compaction-batch=20 quota=200KB";
const ETCD_LINES: &[&str] = &["on N defrag", "compact R", "compact R", "alarm disarm"];
const ZOOKEEPER: &str = "snapCount=40 preAllocSize=8KiB tickTime=200ms";
const ZOOKEEPER_LINES: &[&str] = &["purge N", "purge N", "snapshot N", "delete /k3"];
const FAULTS: &[&str] = &["crash N", "kill N", "isolate N", "isolate leader", "crash all"];

/// Returns a load with random faults and maintenance.
fn random_run(seed: u64) -> String {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut below = |count: usize| random.next_u32() as usize % count;
    let nodes = [1, 3, 3][below(3)];
    let version = ["3.4.34", "3.5.30", "3.6.5"][below(3)];
    let (cluster, lines) = if seed.is_multiple_of(2) {
        (format!("etcd version={version} {ETCD}"), ETCD_LINES)
    } else {
        (format!("zookeeper {ZOOKEEPER}"), ZOOKEEPER_LINES)
    };
    let value = [10, 300][below(2)];
    let mut text = format!("cluster {cluster} nodes={nodes} seed={seed}\n");
    writeln!(text, "2s load put key=/k{{0..9}} value={value}B rate=30/s for=24s").unwrap();
    for second in (4..28).step_by(4) {
        let line = if below(3) == 0 { FAULTS[below(FAULTS.len())] } else { lines[below(4)] };
        let line = line.replace('N', &format!("n{}", 1 + below(nodes)));
        let line = line.replace('R', &(second * 10).to_string());
        writeln!(text, "{second}s {line}\n{0}s heal\n{0}s restart all", second + 3).unwrap();
    }
    text + "30s end\n"
}

fn measured(text: &str) -> World {
    let mut world = world(text);
    world.keep_series();
    world
}

fn run(text: &str) -> World {
    let mut world = measured(text);
    world.run_until(scenario(text).ends_ns());
    world
}

fn series(world: &World) -> &Series {
    world.series().unwrap()
}

/// Finds the sizes the slow way, apart from the replay and the lag.
fn counted(world: &World, node: Node) -> Option<Vec<(Metric, u64)>> {
    let (mut all, log, snapshot) = match world.machine(node).server()? {
        Server::Etcd(server) => {
            let view = server.server().view();
            let status = view.status_reply()?;
            let first = view.stored_sentinel().index + 1;
            let storage = view.storage()?;
            let last = raft::Storage::last_index(storage).unwrap();
            let entries = raft::Storage::entries(storage, first, last + 1, u64::MAX);
            let entries = entries.unwrap_or_default();
            let own = vec![
                (Metric::RaftLogEntries, entries.len() as u64),
                (Metric::RaftLogBytes, entries.iter().map(|entry| entry.data.len() as u64).sum()),
                (Metric::DbBytes, status.db_size_bytes),
                (Metric::DbInUseBytes, status.db_size_in_use_bytes),
            ];
            (own, "/member/wal/*.wal", "/member/snap/*.snap")
        }
        Server::Zookeeper(server) => {
            let tree = &server.server().view().database()?.tree;
            let sizes = tree.nodes().map(|(path, znode)| (path.len() + znode.data_len()) as u64);
            let own = vec![
                (Metric::Znodes, tree.nodes().count() as u64 - 4),
                (Metric::DataBytes, 1 + sizes.sum::<u64>()),
            ];
            (own, "/log.*", "/snapshot.*")
        }
    };
    let kinds = [
        (log, Metric::WalFiles, Metric::WalBytes),
        (snapshot, Metric::SnapshotFiles, Metric::SnapshotBytes),
    ];
    for (pattern, count, bytes) in kinds {
        let (start, end) = pattern.split_once('*').unwrap();
        let mut files = world.disk(node).files();
        files.retain(|(path, _)| path.contains(start) && path.ends_with(end));
        all.push((count, files.len() as u64));
        all.push((bytes, files.iter().map(|(_, file)| file.len).sum()));
    }
    Some(all)
}

/// Kills a server, and returns the number and the size of the entries that it reads back on its own.
fn replay(world: &World, node: Node) -> (u64, u64) {
    let mut world = world.for_trials();
    world.cancel_actions();
    world.stop_checking();
    typed(&mut world, "kill all");
    run_for(&mut world, 1);
    typed(&mut world, &format!("restart {node}"));
    loop {
        world.step();
        match world.machine(node).server().filter(|server| !server.is_booting()) {
            Some(Server::Etcd(server)) => {
                let entries = server.server().view().entries(0..u64::MAX);
                let bytes = entries.iter().map(|entry| entry.data.len() as u64).sum();
                return (entries.len() as u64, bytes);
            }
            Some(Server::Zookeeper(server)) => {
                let replayed = server.server().view().replayed();
                return (replayed.transactions, replayed.bytes);
            }
            None => {}
        }
    }
}

/// Whether all that a server has appended is in its files, and counted as durable.
fn is_settled(world: &World, node: Node) -> bool {
    match world.machine(node).server() {
        Some(Server::Etcd(server)) => {
            let view = server.server().view();
            !view.is_syncing() && view.log().being_saved.is_none()
        }
        Some(Server::Zookeeper(server)) => {
            let view = server.server().view();
            view.first_pending().is_none() && view.snapshot().is_none() && server.is_serving()
        }
        None => false,
    }
}

#[test]
fn every_sample_is_true_and_every_fall_has_a_cause() {
    let mut kinds = Set::new();
    for seed in seeds(0..12) {
        kinds.extend(follow(&random_run(seed)));
    }
    let usual = [
        CauseKind::Snapshot,
        CauseKind::Compaction,
        CauseKind::Defragmentation,
        CauseKind::Purge,
        CauseKind::Install,
        CauseKind::Deletion,
        CauseKind::Crash,
        CauseKind::Restart,
        CauseKind::Quota,
    ];
    assert!(usual.iter().all(|kind| kinds.contains(kind)), "{kinds:?}");
}

#[test]
#[ignore = "long tier: many seeds"]
fn every_sample_is_true_for_many_seeds() {
    for seed in seeds(12..100) {
        follow(&random_run(seed));
    }
}

/// Checks the series after each event, and returns the kinds of its causes.
fn follow(text: &str) -> Vec<CauseKind> {
    let mut world = measured(text);
    let nodes: Vec<Node> = series(&world).nodes().collect();
    let mut last: Vec<Option<Sizes>> = vec![None; nodes.len()];
    let mut highest = Map::new();
    let mut unproved = Set::new();
    while world.now_ns() < 30 * SECOND_NS {
        world.step();
        for node in nodes.iter().copied() {
            let place = format!("{node} at {} of\n{text}", world.now_ns());
            let now = series(&world).last(node).and_then(|sample| sample.sizes);
            let before = std::mem::replace(&mut last[node.index()], now);
            if before == now && !world.event().is_multiple_of(16) {
                continue;
            }
            let found = counted(&world, node);
            assert_eq!(now.is_some(), found.is_some(), "{place}");
            for (metric, value) in found.into_iter().flatten() {
                assert_eq!(now.unwrap()[metric], value, "{metric:?} of {place}");
                let most: &mut u64 = highest.get_or_default((node, metric));
                *most = value.max(*most);
            }
            let mut causes = series(&world).causes(node);
            causes.retain(|cause| cause.at_ns == world.now_ns());
            if before != now {
                check_causes(&causes, before, now, &place);
            }
            if !causes.is_empty() {
                unproved.insert(node);
            }
            if let Some(now) = now.filter(|_| is_settled(&world, node) && unproved.remove(&node)) {
                let claimed = (now[Metric::ReplayEntries], now[Metric::ReplayBytes]);
                assert_eq!(claimed, replay(&world, node), "a restart of {place}");
            }
        }
    }
    for ((node, metric), value) in &highest {
        let kept = series(&world).highest(*node, *metric, u64::MAX);
        assert_eq!(kept, Some(*value), "{metric:?} of {node} in\n{text}");
    }
    let mut plain = self::world(text);
    plain.run_to_event(world.event());
    assert_eq!(plain.fingerprint(), world.fingerprint(), "{text}");
    nodes.iter().flat_map(|node| series(&world).causes(*node)).map(|cause| cause.kind).collect()
}

fn check_causes(causes: &[Cause], before: Option<Sizes>, now: Option<Sizes>, place: &str) {
    let has = |kinds: &[CauseKind]| causes.iter().any(|cause| kinds.contains(&cause.kind));
    let Some((before, now)) = before.zip(now) else {
        assert_eq!(has(&[CauseKind::Crash]), now.is_none(), "{place}");
        return;
    };
    let of_log = [CauseKind::Snapshot, CauseKind::Install, CauseKind::Truncation];
    let explanations: [(Metric, &[CauseKind]); 5] = [
        (Metric::ReplayEntries, &of_log),
        (Metric::RaftLogEntries, &[&of_log[..], &[CauseKind::LogCompaction]].concat()),
        (Metric::DbBytes, &[CauseKind::Defragmentation, CauseKind::Install]),
        (Metric::WalFiles, &[CauseKind::Purge, CauseKind::Truncation, CauseKind::Install]),
        (Metric::Znodes, &[CauseKind::Deletion, CauseKind::Truncation, CauseKind::Install]),
    ];
    for (metric, kinds) in explanations {
        assert!(now[metric] >= before[metric] || has(kinds), "{metric:?}: {causes:?} of {place}");
    }
    for cause in causes {
        assert_eq!(cause.after, now, "{place}");
        // A compaction takes several commits, and a purge can remove several files.
        let files = |sizes: Sizes| sizes[Metric::WalFiles] + sizes[Metric::SnapshotFiles];
        let is_continued = cause.kind == CauseKind::Compaction
            || (cause.kind == CauseKind::Purge && files(cause.before) > files(before));
        assert!(cause.before == before || is_continued, "{place}");
    }
}

#[test]
fn a_purge_of_several_files_is_one_cause() {
    let mut world = measured(
        "cluster etcd nodes=1 snapshot-count=50 segment=8KiB max-wals=2 max-snapshots=2\n\
         2s load put key=k value=200B rate=20/s for=20s",
    );
    world.run_until(29 * SECOND_NS);
    let before = series(&world).last(Node(1)).unwrap().sizes.unwrap();
    assert!(before[Metric::WalFiles] > 5 && before[Metric::SnapshotFiles] > 5, "{before:?}");
    world.run_until(35 * SECOND_NS);
    let mut purges = series(&world).causes(Node(1));
    purges.retain(|cause| cause.kind == CauseKind::Purge);
    let [purge] = purges[..] else { panic!("{purges:?}") };
    assert_eq!(purge.before, before);
    assert_eq!(Some(purge.after), series(&world).last(Node(1)).unwrap().sizes);
    assert_eq!(purge.after[Metric::SnapshotFiles], 2);
}

#[test]
fn a_compaction_frees_pages_and_only_a_defragmentation_shrinks_the_file() {
    let world = run("cluster etcd nodes=1 compaction-batch=50\n\
                     2s load put key=k value=1KB rate=100/s count=400\n\
                     10s compact 400\n15s defrag\n20s end");
    let causes = series(&world).causes(Node(1));
    let kinds: Vec<CauseKind> = causes.iter().map(|cause| cause.kind).collect();
    assert_eq!(kinds, [CauseKind::Compaction, CauseKind::Defragmentation]);
    let [compaction, defragmentation] = [causes[0], causes[1]];
    assert!(compaction.before[Metric::DbInUseBytes] > 400_000, "{compaction:?}");
    assert!(compaction.after[Metric::DbInUseBytes] < 30_000, "{compaction:?}");
    assert_eq!(compaction.fall(Metric::DbBytes), 0);
    assert_eq!(
        compaction.after[Metric::DbInUseBytes],
        defragmentation.before[Metric::DbInUseBytes]
    );
    assert!(defragmentation.after[Metric::DbBytes] < 30_000, "{defragmentation:?}");
}

#[test]
fn a_follower_that_is_cut_off_lags_by_the_writes_that_it_misses() {
    for cluster in ["etcd nodes=3 seed=1", "zookeeper nodes=3 seed=1"] {
        let mut world = measured(&format!("cluster {cluster}\n5s end"));
        run_for(&mut world, 5);
        let leader = world.leader().unwrap();
        let follower = Node(leader.0 % 3 + 1);
        typed(&mut world, &format!("isolate {follower}"));
        typed(&mut world, &format!("load put key=/k rate=50/s count=100 on={leader}"));
        run_for(&mut world, 4);
        let lag = |world: &World, node| series(world).last(node).unwrap().sizes.unwrap();
        // ZooKeeper also logs the session.
        assert!((100..=102).contains(&lag(&world, follower)[Metric::LagEntries]), "{cluster}");
        assert_eq!(lag(&world, leader)[Metric::LagEntries], 0, "{cluster}");
        typed(&mut world, "heal");
        run_for(&mut world, 30);
        assert_eq!(lag(&world, follower)[Metric::LagEntries], 0, "{cluster}");
    }
}

/// A sawtooth of 60 teeth over 30 days, each with 250 writes.
const MONTH: &str = "cluster etcd nodes=1 tick=10m election=5 snapshot-count=249\n";

#[test]
#[ignore = "long tier: 30 days"]
fn a_month_keeps_every_tooth_in_a_bounded_series() {
    let burst = |day| format!("{}h load put key=k rate=100/s count=250\n", 2 + day * 12);
    let world = run(&format!("{MONTH}{}720h end", (0..60).map(burst).collect::<String>()));
    check_teeth(&world, 60, 245);
}

#[test]
fn a_thinned_series_keeps_every_tooth() {
    let world = run("cluster etcd nodes=1 snapshot-count=99\n\
                     2s load put key=k rate=200/s count=5000\n30s end");
    check_teeth(&world, 50, 100);
}

fn check_teeth(world: &World, teeth: usize, height: u64) {
    let samples = series(world).samples(Node(1));
    assert!(samples.len() <= SAMPLES_MAX, "{}", samples.len());
    let replay = samples.iter().filter_map(|sample| Some(sample.sizes?[Metric::ReplayEntries]));
    let replay: Vec<u64> = replay.collect();
    let drops = replay.windows(2).filter(|pair| pair[0] >= height && pair[1] < height / 4);
    assert_eq!(drops.count(), teeth, "the drops of the replay");
    let rows = world.metrics().unwrap().rows;
    let is_listed = |sizes| rows.iter().any(|row| row.sizes == sizes);
    assert!(samples.iter().all(|sample| is_listed(sample.sizes)), "the table lacks a sample");
}

#[test]
fn a_saved_series_goes_on_as_if_the_world_had_only_reloaded() {
    for seed in [2, 3] {
        let mut world = measured(&random_run(seed));
        run_for(&mut world, 14);
        world.settle();
        let head = Head::decode(&world.head().encode()).unwrap();
        let mut resumed = World::resume(head, world.disks().cloned().collect()).unwrap();
        for world in [&mut world, &mut resumed] {
            typed(world, "reload");
            world.run_until(30 * SECOND_NS);
        }
        for node in series(&world).nodes() {
            assert_eq!(series(&resumed).causes(node), series(&world).causes(node));
            assert_eq!(series(&resumed).samples(node), series(&world).samples(node));
        }
    }
}

#[test]
fn the_table_has_each_server_at_each_time_and_nothing_for_one_that_is_down() {
    let world = run("cluster etcd nodes=3\n2s load put key=k rate=50/s for=8s on=leader\n\
                     4s crash n2\n7s restart n2\n12s end");
    let text = world.metrics().unwrap().to_string();
    let mut lines = text.lines();
    let header = "time_s,server,wal_bytes,wal_files,snapshot_bytes,replay_entries,replay_bytes,lag_entries,\
                  slowest_write_ms,raft_log_entries,raft_log_bytes,db_size_bytes,db_size_in_use_bytes";
    assert_eq!(lines.next(), Some(header));
    let rows: Vec<Vec<&str>> = lines.map(|line| line.split(',').collect()).collect();
    let seconds = |row: &[&str]| row[0].parse::<f64>().unwrap();
    assert!(rows.is_sorted_by(|one, next| seconds(one) <= seconds(next)));
    for sample in rows.chunks(3) {
        let names: Vec<_> = sample.iter().map(|row| (row[0], row[1], row.len())).collect();
        assert_eq!(names, ["n1", "n2", "n3"].map(|name| (sample[0][0], name, 13)));
        let is_empty = sample[1][2..].iter().all(|value| value.is_empty());
        let time = seconds(&sample[1]);
        if !(7.0..7.1).contains(&time) && time > 0.1 {
            assert_eq!(is_empty, (4.0..7.0).contains(&time), "{sample:?}");
        }
    }
    assert!(rows.iter().any(|row| row[8].parse::<f64>().is_ok_and(|ms| ms > 1.0)));
}
