//! Starts real servers on the disks that crash tests leave. They must agree with the simulated servers on whether they
//! start, and on their data. Where the grid says that the real server differs, it must do the opposite.
//!
//! Each action is tested with all fsyncs, and without each of them. `QUORARIUM_CRASHED_DISKS` selects among
//! the different disks of one test, once among the runs that fail and once among those that pass.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use reference::Etcd;
use serde_json::Value;
use sim::console::{self, Entered};
use sim::scenario::SECOND_NS;
use sim::view::CrashOptions;
use sim::{Node, Scenario, World};
use sim_tools::crash_test::{CrashTest, Subject};

use super::cases::{CASES, Case};
use crate::real::{self, scratch};
use crate::real_ensemble::{self, Member};

/// What a server has after its start, or `None` if it exits.
type Started<T> = Option<T>;

/// The disks of one run.
struct Crashed {
    world: World,
    /// The server that has failed, or else the server of the crash point.
    node: Node,
    /// Names the run in a failure.
    name: String,
    /// Whether the grid says that the real server differs.
    differs: bool,
}

/// Lists the runs to compare. `seen` has the disks that earlier tests have listed.
fn crashed(case: &Case, source: &str, seen: &mut BTreeSet<u64>) -> Vec<Crashed> {
    let (scenario, mut chosen) = (Scenario::parse(source).unwrap(), Vec::new());
    let range = reference::range("QUORARIUM_CRASHED_DISKS", 0..6);
    for skipped in std::iter::once(&"none").chain(case.fsyncs()) {
        let options = CrashOptions { only: None, skipped: Some(vec![(*skipped).to_owned()]) };
        let mut test =
            CrashTest::new(Subject::of_scenario(&scenario, None).unwrap(), &options).unwrap();
        let mut by_result = [BTreeMap::new(), BTreeMap::new()];
        while let Some(run) = test.advance() {
            let node = run.server.unwrap();
            let name = format!(
                "{} without {skipped}, {:?}, {:?}",
                case.name,
                run.cell,
                test.faults_of(&run)
            );
            let hash = hash_of(&run.crashed, node);
            if !seen.contains(&hash) {
                // The order of the hashes is unrelated to the rows.
                by_result[usize::from(run.failure.is_some())].insert(
                    hash,
                    Crashed { world: run.crashed, node, name, differs: run.difference.is_some() },
                );
            }
        }
        for disks in by_result {
            for (_, (hash, disk)) in (0..).zip(disks).filter(|(at, _)| range.contains(at)) {
                chosen.extend(seen.insert(hash).then_some(disk));
            }
        }
    }
    chosen
}

/// A spare WAL segment that is still empty makes no difference.
fn hash_of(world: &World, node: Node) -> u64 {
    let (mut files, mut hasher) =
        (sim_tools::viewer::contents(world, node).unwrap(), DefaultHasher::new());
    files.retain(|(path, _, bytes)| {
        !(path.starts_with("member/wal/") && bytes.is_empty() && path.contains(".tmp"))
    });
    files.hash(&mut hasher);
    hasher.finish()
}

/// Unpacks what the web app's *Download* gives, as a user would.
fn export(world: &World, node: Node, folder: &Path) -> PathBuf {
    let archive = folder.join("files.tar.gz");
    fs::create_dir_all(folder).unwrap();
    fs::write(&archive, sim_tools::viewer::archive(world, node, 1_700_000_000).unwrap()).unwrap();
    assert!(
        Command::new("tar")
            .arg("xf")
            .arg(archive)
            .arg("-C")
            .arg(folder)
            .status()
            .unwrap()
            .success()
    );
    folder.join(node.to_string())
}

/// Runs a line, and returns what it prints within a few seconds.
fn enter(world: &mut World, line: &str) -> Option<String> {
    let entered = console::enter(world, line).unwrap();
    world.run_until(world.now_ns() + 6 * SECOND_NS);
    let Entered::Asked(performed) = entered else { return None };
    console::answer(world, performed)
        .filter(|answer| answer.ok)
        .map(|answer| answer.output.into_english())
}

/// Returns the crashed world once its requests have ended. The real server gets only the files, so no request from
/// before the power cut may reach the simulated one.
fn without_requests(crashed: &Crashed) -> World {
    let mut world = crashed.world.clone();
    world.run_until(world.now_ns() + 60 * SECOND_NS);
    assert_eq!(world.up().count(), 0, "a running server would change its files");
    world
}

const READS: [&[&str]; 2] =
    [&["get", "a", "--from-key"], &["get", "a", "--from-key", "--rev", "2"]];

/// Returns the revision, the keys, and whether the history reaches back to the first write.
fn simulated_etcd(crashed: &Crashed) -> Started<(i64, String, bool)> {
    let (mut world, node) = (without_requests(crashed), &crashed.node);
    let alone = if world.spec().founders() > 1 { " force-new-cluster" } else { "" };
    enter(&mut world, &format!("restart {node}{alone}"));
    let [keys, old] =
        READS.map(|words| enter(&mut world, &format!("on {node} {}", words.join(" "))));
    Some((world.status(*node)?.revision, keys?.trim_end().to_owned(), old.is_some()))
}

/// A member of a larger cluster starts alone, because the files name its peers by hosts that do not exist.
fn real_etcd(
    etcd: &Etcd,
    address: Ipv4Addr,
    crashed: &Crashed,
) -> (Started<(i64, String, bool)>, String) {
    let directory = export(&crashed.world, crashed.node, &scratch("crashed-etcd"));
    let (endpoint, log) = (format!("http://{address}:2379"), directory.with_extension("log"));
    let mut server = Command::new(etcd.program)
        .args(["--name", &crashed.node.to_string(), "--data-dir", directory.to_str().unwrap()])
        .args(["--listen-client-urls", &endpoint, "--advertise-client-urls", &endpoint])
        .args(["--listen-peer-urls", &format!("http://{address}:2380")])
        .args(["--heartbeat-interval", "10", "--election-timeout", "100"])
        .args((crashed.world.spec().founders() > 1).then_some("--force-new-cluster"))
        // Requests to peers go to a closed port of this test, so no name is looked up.
        .env("HTTP_PROXY", format!("http://{address}:9"))
        .stdout(Stdio::null())
        .stderr(fs::File::create(&log).unwrap())
        .spawn()
        .unwrap();
    let ask = |words: &[&str]| {
        let output = Command::new("etcdctl")
            .args(["--endpoints", &endpoint, "--command-timeout", "1s"])
            .args(words)
            .output()
            .unwrap();
        output
            .status
            .success()
            .then(|| String::from_utf8(output.stdout).unwrap().trim_end().to_owned())
    };
    let (begun, mut keys) = (Instant::now(), None);
    while keys.is_none()
        && server.try_wait().unwrap().is_none()
        && begun.elapsed() < Duration::from_secs(20)
    {
        std::thread::sleep(Duration::from_millis(20));
        keys = TcpStream::connect((address, 2379)).ok().and_then(|_| ask(READS[0]));
    }
    let started = keys.and_then(|keys| {
        let header: Value = serde_json::from_str(&ask(&["get", "a", "-w", "json"])?).unwrap();
        Some((header["header"]["revision"].as_i64().unwrap(), keys, ask(READS[1]).is_some()))
    });
    let _ = server.kill();
    server.wait().unwrap();
    (started, fs::read_to_string(log).unwrap())
}

fn simulated_zookeeper(crashed: &Crashed) -> Started<BTreeMap<String, String>> {
    let mut world = without_requests(crashed);
    enter(&mut world, "restart all");
    let paths = enter(&mut world, &format!("as reader on {} ls -R /", crashed.node))?;
    let server = world.machine(crashed.node).server()?;
    let node = |path: &str| {
        (path.to_owned(), String::from_utf8(server.value(path.as_bytes()).unwrap()).unwrap())
    };
    Some(
        paths
            .lines()
            .filter(|path| *path != "/" && !path.starts_with("/zookeeper"))
            .map(node)
            .collect(),
    )
}

/// Tests run in parallel, so each needs its own `folder`.
fn real_zookeeper(
    folder: &str,
    addresses: &[Ipv4Addr],
    crashed: &Crashed,
) -> (Started<BTreeMap<String, String>>, String) {
    let (folder, all) = (scratch(folder), &addresses[..crashed.world.machines().len()]);
    let start = |(address, number): (&Ipv4Addr, u32)| {
        Member::start(
            &export(&crashed.world, Node(number), &folder),
            *address,
            if all.len() > 1 { all } else { &[] },
        )
    };
    let mut members: Vec<Member> = all.iter().zip(1..).map(start).collect();
    let member = &mut members[crashed.node.index()];
    let node = |line: &str| {
        let node: Value = serde_json::from_str(line).unwrap();
        (node["path"].as_str().unwrap().to_owned(), node["data"].as_str().unwrap().to_owned())
    };
    let nodes = member
        .started()
        .map(|_| String::from_utf8(member.nodes()).unwrap().lines().map(node).collect());
    (nodes, member.log())
}

/// Compares all runs before it fails, and prints how many there were.
fn compare<T: PartialEq + std::fmt::Debug>(
    runs: &[Crashed],
    both: impl Fn(&Crashed) -> (Started<T>, (Started<T>, String)),
) {
    let (mut exits, mut differences) = (0, Vec::new());
    for run in runs {
        let (simulated, (real, log)) = both(run);
        exits += usize::from(real.is_none());
        let is_as_said =
            if run.differs { simulated.is_some() != real.is_some() } else { simulated == real };
        if !is_as_said {
            let end = log
                .lines()
                .rev()
                .filter(|line| !line.starts_with('\t'))
                .take(12)
                .collect::<Vec<_>>()
                .join("\n");
            differences
                .push(format!("{}\nsimulated: {simulated:?}\nreal: {real:?}\n{end}", run.name));
        }
    }
    let announced = runs.iter().filter(|run| run.differs).count();
    println!(
        "{} disks: the real server exits on {exits}, and differs as announced on {announced}",
        runs.len()
    );
    assert!(differences.is_empty(), "{} differ:\n{}", differences.len(), differences.join("\n\n"));
    assert!(exits < runs.len());
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn crashed_disks_start_real_etcd_as_they_start_the_simulated_one() {
    let Some(etcd) = Etcd::v3_5().filter(|_| real::has_programs()) else { return };
    let (address, mut seen) = (reference::own_address(), BTreeSet::new());
    let text = |case: &Case| {
        case.text(case.nodes_min).replacen("etcd", &format!("etcd version={}", etcd.version), 1)
    };
    let cases = CASES.iter().filter(|case| case.is_etcd());
    let runs: Vec<Crashed> = cases.flat_map(|case| crashed(case, &text(case), &mut seen)).collect();
    compare(&runs, |run| (simulated_etcd(run), real_etcd(&etcd, address, run)));
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn crashed_disks_start_real_zookeeper_as_they_start_the_simulated_one() {
    if !real_ensemble::has_programs() {
        return;
    }
    let (addresses, mut seen) = ([(); 3].map(|()| reference::own_address()), BTreeSet::new());
    // A reconfiguration stores its servers' hosts, which do not exist.
    let cases = CASES.iter().filter(|case| !case.is_etcd() && !case.name.contains("membership"));
    let runs: Vec<Crashed> =
        cases.flat_map(|case| crashed(case, &case.text(case.nodes_min), &mut seen)).collect();
    compare(&runs, |run| {
        (simulated_zookeeper(run), real_zookeeper("crashed-zookeeper", &addresses, run))
    });
}

#[test]
#[ignore = "long tier: needs a real ZooKeeper"]
fn exits_without_a_skipped_fsync_are_those_of_real_zookeeper() {
    if !real_ensemble::has_programs() {
        return;
    }
    let addresses = [(); 3].map(|()| reference::own_address());
    let rejoining = "zookeeper nodes=3; 3s create /a 1; 4s kill n1; 4s wipe n1; 9s restart n1";
    for (lines, message) in [
        ("zookeeper; 3s create /a 1; 4s load put count=1 value=1500B", "CRC check failed"),
        (rejoining, "is older than the last zxid"),
        (rejoining, "Found null in"),
        (rejoining, "Not able to find valid snapshots"),
    ] {
        let scenario =
            Scenario::parse(&format!("cluster {}\n", lines.replace("; ", "\n"))).unwrap();
        let subject = Subject::of_scenario(&scenario, None).unwrap();
        let mut test = CrashTest::new(subject, &CrashOptions::default()).unwrap();
        let run = std::iter::from_fn(|| test.advance())
            .find(|run| run.failure.as_ref().is_some_and(|failure| failure.contains(message)))
            .expect(message);
        assert!(
            test.grid().notices.iter().any(|notice| notice.starts_with("Real ZooKeeper can fail"))
        );
        let crashed = Crashed {
            world: run.crashed,
            node: run.server.unwrap(),
            name: message.into(),
            differs: false,
        };
        let (started, log) = real_zookeeper("exiting-zookeeper", &addresses, &crashed);
        assert!(started.is_none() && log.contains(message), "{message}: {log}");
    }
}
