//! Overwrites the same znodes, with two purges, on ZooKeeper 3.8.
//!
//! ZooKeeper saves a snapshot after a random number of transactions. That number decides how many files there are, and
//! how many transactions a purge keeps. So the counts must fit its range, and the files' sizes are compared for each
//! snapshot and for each kept transaction.

#[path = "../../../../servers/zookeeper/tests/it/real/client.rs"]
#[allow(dead_code, reason = "the client of the `zookeeper` crate's tests, which use the rest")]
mod client;
#[path = "../../../../servers/zookeeper/tests/it/real/wire.rs"]
mod wire;

use std::fs;
use std::path::Path;
use std::process::Command;

use sim::engine::zookeeper::LOG_DIR;
use sim::view::{Metric, Sizes};
use sim::{Node, World};
use zookeeper::request::{CreateMode, CreateNode, Request, Write};
use zookeeper::{Acl, FileKind};

use self::client::{RealClient, four_letters};
use super::figure::Figure;
use super::{Pair, enter, is_close, last_sizes, list, measured, print_differences, when_settled};
use crate::real::scratch;
use crate::real_ensemble::{LOGGER, Member, PROGRAM};

/// All znodes exist before the first snapshot, so that the later snapshots have one size.
const ZNODES: u64 = 40;
/// With these, the preallocated end of a log is at most 7% of it.
const VALUE_BYTES: usize = 10_000;
const WRITES: u64 = 3_000;
const SNAP_COUNT: u64 = 200;
/// The writes between two samples. At most one snapshot begins among them, so a slow server skips none.
const ROUND: u64 = SNAP_COUNT / 2;
const PURGES: [u64; 2] = [1_200, 2_400];
/// A purge keeps this many snapshots.
const RETAINED: u64 = 3;

#[test]
#[ignore = "long tier: real ZooKeeper"]
fn the_sizes_follow_real_zookeeper() {
    let has_jar = reference::found(Path::new(PROGRAM).exists(), "ZooKeeper 3.8");
    if !has_jar || !reference::program("Java", Command::new("java").arg("-version"), "version") {
        return;
    }
    let data = scratch("sizes-zookeeper").join("data");
    let address = reference::own_address();
    let settings =
        format!("snapCount={SNAP_COUNT}\nforceSync=no\n4lw.commands.whitelist=srvr,mntr");
    let mut member = Member::spawn(Command::new("java"), &data, address, &settings);
    assert!(member.started().is_some(), "{}", member.log());
    let address = format!("{address}:2181");
    let mut client = RealClient::connect(&address);
    let mut world = measured(&format!("cluster zookeeper nodes=1 snapCount={SNAP_COUNT}"));
    let mut pairs: Vec<Pair> = Vec::new();
    for writes in 1..=WRITES {
        write(writes - 1, &mut client, &mut world);
        if writes.is_multiple_of(ROUND) {
            pairs.push(sample(writes, None, &data, &address, &world));
        }
        if PURGES.contains(&writes) {
            purge(&data);
            enter(&mut world, "purge n1");
            pairs.push(sample(writes, Some("purge"), &data, &address, &world));
        }
    }
    check_counts(&pairs);
    // Until the first purge, both servers have all transactions.
    let unpurged = &pairs[..pairs.partition_point(|pair| pair.writes < PURGES[0])];
    for pair in unpurged {
        pair.assert_close(Metric::WalBytes);
    }
    print_differences("3.8.0", unpurged, &[Metric::WalBytes, Metric::Znodes, Metric::DataBytes]);
    let metrics = [Metric::WalBytes, Metric::SnapshotBytes];
    Figure { file: "sizes-zookeeper.svg", server: "ZooKeeper 3.8.0", metrics }.freeze(&pairs);
}

/// Sends the same write to both servers.
fn write(number: u64, client: &mut RealClient, world: &mut World) {
    let path = format!("/k{}", number % ZNODES);
    let value = format!("{number:0VALUE_BYTES$}");
    let verb = if number < ZNODES { "create" } else { "set" };
    enter(world, &format!("{verb} {path} {value}"));
    let data = Some(value.into());
    let write = if number < ZNODES {
        let node =
            CreateNode { path, data, acl: vec![Acl::world(31)], mode: CreateMode::Persistent };
        Write::Create { node, with_stat: false }
    } else {
        Write::SetData { path, data, version: -1 }
    };
    client.call(&Request::Write(write)).result.unwrap();
}

/// Does what `zkCleanup.sh` does. The shortest interval of autopurge is an hour.
fn purge(data: &Path) {
    let mut java = Command::new("java");
    java.args(["-XX:TieredStopAtLevel=1", "-cp", &format!("{PROGRAM}:{LOGGER}")]);
    java.arg("org.apache.zookeeper.server.PurgeTxnLog").arg(data);
    let output = java.args(["-n", &RETAINED.to_string()]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

/// Reads both servers, and compares their sizes.
fn sample(
    writes: u64,
    command: Option<&'static str>,
    data: &Path,
    address: &str,
    world: &World,
) -> Pair {
    let directory = data.join("version-2");
    let real_files = when_settled("a snapshot", || settled_files(&directory));
    let real = when_settled("`mntr`", || real_sizes(&real_files, address));
    let mut world = world.clone();
    // Our snapshots are also written in the background.
    super::run_for(&mut world, 1);
    let listed = world.disk(Node(1)).list(LOG_DIR).unwrap();
    let our_files: Vec<_> = listed.into_iter().map(|file| (file.name, file.len)).collect();
    let pair = Pair { writes, command, ours: last_sizes(&world), real };
    pair.assert_close(Metric::Znodes);
    pair.assert_close(Metric::DataBytes);
    let ours = unit_sizes(&pair.ours, &our_files, writes);
    let real = unit_sizes(&pair.real, &real_files, writes);
    assert!(
        is_close(ours.0, real.0),
        "{}: {our_files:?} {real_files:?}",
        pair.place(Metric::WalBytes)
    );
    if let Some((ours, real)) = ours.1.zip(real.1) {
        assert!(
            is_close(ours, real),
            "{}: {our_files:?} {real_files:?}",
            pair.place(Metric::SnapshotBytes)
        );
    }
    pair
}

/// Returns the logs' bytes for each of their transactions, and the bytes of a snapshot unless the only one is empty.
fn unit_sizes(sizes: &Sizes, files: &[(String, u64)], writes: u64) -> (u64, Option<u64>) {
    // The session has the first zxid.
    let last_zxid = writes + 1;
    let first_zxid = of_kind(files, FileKind::Log).map(|(zxid, _)| zxid).min().unwrap();
    let full = of_kind(files, FileKind::Snapshot).filter(|(zxid, _)| *zxid > 0).count() as u64;
    (
        sizes[Metric::WalBytes] / (last_zxid - first_zxid + 1),
        sizes[Metric::SnapshotBytes].checked_div(full),
    )
}

/// Checks that a purge leaves as many files on both servers, and that both then add files at a rate that `snapCount`
/// allows.
fn check_counts(pairs: &[Pair]) {
    let mut start = &pairs[0];
    for pair in pairs {
        if pair.command.is_some() {
            start = pair;
        }
        let writes = pair.writes - start.writes;
        let possible = writes / (SNAP_COUNT + 1)..=writes.div_ceil(SNAP_COUNT / 2);
        for metric in [Metric::WalFiles, Metric::SnapshotFiles] {
            start.assert_within_one(metric);
            for added in
                [pair.ours[metric] - start.ours[metric], pair.real[metric] - start.real[metric]]
            {
                // A sample can fall between a new snapshot and its log.
                let is_possible =
                    possible.start().saturating_sub(1) <= added && added <= possible.end() + 1;
                assert!(is_possible, "{}: {added} new, expected {possible:?}", pair.place(metric));
            }
        }
    }
    for pair in pairs.iter().filter(|pair| pair.command.is_some()) {
        assert_eq!(pair.ours[Metric::SnapshotFiles], RETAINED);
    }
}

/// Returns each file's zxid and length.
fn of_kind(files: &[(String, u64)], kind: FileKind) -> impl Iterator<Item = (u64, u64)> {
    files.iter().filter_map(move |(name, len)| Some((kind.zxid(name)?.0.cast_unsigned(), *len)))
}

/// Lists the real files, unless a snapshot is under way.
fn settled_files(directory: &Path) -> Option<Vec<(String, u64)>> {
    /// The path `/`, which ends a snapshot.
    const END: &[u8] = b"\0\0\0\x01/";
    let files = list(directory);
    let (newest, len) = of_kind(&files, FileKind::Snapshot).max()?;
    let (log, _) = of_kind(&files, FileKind::Log).max()?;
    // A new log begins with a snapshot, whose thread may not have applied the last transaction of the old log.
    let has_begun = newest + 2 >= log;
    let bytes = fs::read(directory.join(format!("snapshot.{newest:x}"))).unwrap();
    (has_begun && bytes.len() as u64 == len && bytes.ends_with(END)).then_some(files)
}

fn real_sizes(files: &[(String, u64)], address: &str) -> Option<Sizes> {
    /// `/`, `/zookeeper`, its two children, and a second name of the root.
    const BUILT_IN: u64 = 5;
    let monitor = four_letters(address, "mntr")?;
    let number = |name: &str| {
        let mut lines = monitor.lines().filter_map(|line| line.split_once('\t'));
        lines.find(|(key, _)| *key == name).unwrap().1.parse::<u64>().unwrap()
    };
    let mut sizes = Sizes::default();
    sizes[Metric::Znodes] = number("zk_znode_count") - BUILT_IN;
    sizes[Metric::DataBytes] = number("zk_approximate_data_size");
    for (kind, count, bytes) in [
        (FileKind::Log, Metric::WalFiles, Metric::WalBytes),
        (FileKind::Snapshot, Metric::SnapshotFiles, Metric::SnapshotBytes),
    ] {
        sizes[count] = of_kind(files, kind).count() as u64;
        sizes[bytes] = of_kind(files, kind).map(|(_, len)| len).sum();
    }
    Some(sizes)
}
