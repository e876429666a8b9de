//! Overwrites the same keys, with two compactions and a defragmentation, on etcd 3.4 and 3.5.
//!
//! The comparison allows for two differences that `docs/reference/compatibility.md` lists: the real size in use falls a
//! few commits later, and a real `.snap` file has two more fields.

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd::snap::SnapName;
use reference::Etcd;
use serde_json::Value;
use sim::World;
use sim::view::{Metric, Sizes};

use super::figure::Figure;
use super::{Pair, enter, last_sizes, list, measured, print_differences, run_for, when_settled};
use crate::real::{Server, has_programs, scratch};

/// Each key is written once between two samples. The real server's free pages vary by 0.5 MB with its timing, which is 5%
/// of these keys.
const KEYS: u64 = 500;
/// With these, the load fills more than two WAL segments of the real size.
const VALUE_BYTES: usize = 20_000;
const WRITES: u64 = 7_000;
/// This leaves three snapshots. With more than five, the real server's purge would depend on the wall clock.
const SNAPSHOT_COUNT: u64 = 2_100;
/// The commands, each with the writes before it. The second rise reuses free pages, and the third does not.
const COMMANDS: [(u64, &str); 3] = [(2_500, "compact"), (4_500, "compact"), (5_000, "defrag")];

const SIZES: [Metric; 5] = [
    Metric::DbBytes,
    Metric::DbInUseBytes,
    Metric::WalBytes,
    Metric::SnapshotBytes,
    Metric::ReplayEntries,
];

#[test]
#[ignore = "long tier: real etcd 3.4"]
fn the_sizes_follow_real_etcd_3_4() {
    let Some(etcd) = Etcd::v3_4().filter(|_| has_programs()) else { return };
    compare(&etcd);
}

#[test]
#[ignore = "long tier: real etcd 3.5"]
fn the_sizes_follow_real_etcd_3_5() {
    let Some(etcd) = Etcd::v3_5().filter(|_| has_programs()) else { return };
    let figure = Figure {
        file: "sizes-etcd.svg",
        server: &format!("etcd {}", etcd.version),
        metrics: [Metric::DbBytes, Metric::DbInUseBytes],
    };
    figure.freeze(&compare(&etcd));
}

fn compare(etcd: &Etcd) -> Vec<Pair> {
    let pairs = run(etcd);
    print_differences(&etcd.version, &pairs, &SIZES);
    for pair in &pairs {
        for metric in SIZES {
            pair.assert_close(metric);
        }
        pair.assert_within_one(Metric::WalFiles);
        pair.assert_within_one(Metric::SnapshotFiles);
    }
    let last = &pairs[pairs.len() - 1].real;
    assert_eq!((last[Metric::WalFiles], last[Metric::SnapshotFiles]), (3, 3), "as planned");
    pairs
}

fn run(etcd: &Etcd) -> Vec<Pair> {
    let real = Real::start(etcd);
    let version = &etcd.version;
    let mut world = measured(&format!(
        "cluster etcd nodes=1 version={version} snapshot-count={SNAPSHOT_COUNT}"
    ));
    let load = format!(
        "load put key=k/{{0..{}}} keys=in-order value={VALUE_BYTES}B rate={KEYS}/s count={KEYS}",
        KEYS - 1
    );
    let value = STANDARD.encode(vec![b'0'; VALUE_BYTES]);
    let mut pairs = Vec::new();
    for writes in (1..=WRITES / KEYS).map(|round| round * KEYS) {
        for key in (0..KEYS).map(|number| STANDARD.encode(format!("k/{number}"))) {
            real.call("kv/put", &format!(r#"{{"key":"{key}","value":"{value}"}}"#));
        }
        enter(&mut world, &load);
        run_for(&mut world, 2);
        pairs.push(Pair { writes, command: None, ours: last_sizes(&world), real: real.sizes() });
        let Some((_, command)) = COMMANDS.into_iter().find(|(at, _)| *at == writes) else {
            continue;
        };
        if command == "compact" {
            compact(&real, &mut world);
        } else {
            real.call("maintenance/defragment", "{}");
            enter(&mut world, "defrag");
        }
        run_for(&mut world, 1);
        let command = Some(command);
        pairs.push(Pair { writes, command, ours: last_sizes(&world), real: real.sizes() });
    }
    pairs
}

/// Compacts all history on both servers, and commits a few small writes.
fn compact(real: &Real, world: &mut World) {
    let status = real.call("maintenance/status", "{}");
    let revision = status["header"]["revision"].as_str().unwrap();
    real.call("kv/compaction", &format!(r#"{{"revision":{revision},"physical":true}}"#));
    enter(world, &format!("compact {revision} --physical"));
    // bbolt reuses a page once no reader can see it, and etcd closes its old readers in the background. The freed pages
    // therefore count as in use for up to three more commits.
    for _ in 0..4 {
        real.call("kv/put", r#"{"key":"YQ==","value":"YQ=="}"#);
        real.commit();
        enter(world, "put a a");
        run_for(world, 1);
    }
}

/// A real server, and its `member` directory.
struct Real {
    server: Server,
    member: PathBuf,
}

impl Real {
    fn start(etcd: &Etcd) -> Real {
        let data = scratch(&format!("sizes-{}", etcd.program)).join("data");
        let flags = ["--unsafe-no-fsync", &format!("--snapshot-count={SNAPSHOT_COUNT}")];
        let mut server = Server::launch(etcd.program, &data, "n1", &flags);
        server.wait();
        Real { server, member: data.join("member") }
    }

    /// Sends a request through the JSON gateway, because thousands of etcdctl processes would take minutes.
    fn call(&self, method: &str, body: &str) -> Value {
        let mut stream = TcpStream::connect(self.server.address()).unwrap();
        let length = body.len();
        // In HTTP/1.0, the response has no chunks, and ends with the connection.
        let request =
            format!("POST /v3/{method} HTTP/1.0\r\nContent-Length: {length}\r\n\r\n{body}");
        stream.write_all(request.as_bytes()).unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).unwrap();
        assert_eq!(response.split(' ').nth(1), Some("200"), "{method}: {response}");
        serde_json::from_str(response.split_once("\r\n\r\n").unwrap().1).unwrap()
    }

    /// Commits the open batch, which would otherwise take an unknown time.
    fn commit(&self) {
        self.call("maintenance/hash", "{}");
    }

    fn sizes(&self) -> Sizes {
        self.commit();
        when_settled("a snapshot", || {
            Some(self.read()).filter(|sizes| sizes[Metric::ReplayEntries] <= SNAPSHOT_COUNT)
        })
    }

    fn read(&self) -> Sizes {
        let status = self.call("maintenance/status", "{}");
        let number = |name: &str| status[name].as_str().unwrap().parse::<u64>().unwrap();
        let segments = files(&self.member, "wal");
        let snapshots = files(&self.member, "snap");
        let indexes = snapshots.iter().map(|(name, _)| SnapName::parse(name).unwrap().index);
        let mut sizes = Sizes::default();
        sizes[Metric::DbBytes] = number("dbSize");
        sizes[Metric::DbInUseBytes] = number("dbSizeInUse");
        sizes[Metric::WalFiles] = segments.len() as u64;
        sizes[Metric::WalBytes] = segments.iter().map(|(_, len)| len).sum();
        sizes[Metric::SnapshotFiles] = snapshots.len() as u64;
        sizes[Metric::SnapshotBytes] = snapshots
            .iter()
            .map(|(name, len)| len - unsimulated_bytes(&self.member.join("snap").join(name)))
            .sum();
        sizes[Metric::ReplayEntries] = number("raftIndex") - indexes.max().unwrap_or(0);
        sizes
    }
}

/// Lists `wal/*.wal` or `snap/*.snap`, without a file that was only just created.
fn files(member: &Path, kind: &str) -> Vec<(String, u64)> {
    let mut files = list(&member.join(kind));
    files.retain(|(name, len)| Path::new(name).extension() == Some(kind.as_ref()) && *len > 0);
    files
}

/// Returns the length of the v2 store's event history and statistics in a `.snap` file.
fn unsimulated_bytes(path: &Path) -> u64 {
    let bytes = fs::read(path).unwrap();
    let offset = |field: &str| {
        let name = format!(r#""{field}":"#);
        bytes.windows(name.len()).position(|window| window == name.as_bytes()).unwrap() as u64
    };
    let history = offset("CurrentIndex") - offset("WatcherHub");
    let statistics = offset("CurrentVersion") - offset("Stats");
    history + statistics
}
