//! Moves data directories between simulated servers and real etcd 3.5, in both directions.

use std::fs;
use std::path::{Path, PathBuf};

use bytes::Bytes;
use disk::Disk;
use etcd::request::{Compact, LeaseGrant, Put, Range, Request};
use etcd::server::ServerConfig;
use reference::Etcd;
use serde_json::Value;

use crate::ours::Ours;
use crate::real::{RealEtcd, gateway};

const FOLDERS: [&str; 2] = ["member/snap", "member/wal"];

/// Writes that lead to several snapshots, and to entries after the last snapshot.
fn writes() -> Vec<Request> {
    let put = |number: i64| {
        let (key, value) = (format!("k{}", number % 9).into(), number.to_string().into());
        Request::Put(Put { key, value, lease: 7 * (number % 2), ..Put::default() })
    };
    let mut writes = vec![Request::LeaseGrant(LeaseGrant { ttl: 10_000, id: 7 })];
    writes.extend((0..50).map(put));
    writes.extend([
        Request::delete("k1"),
        Request::Compact(Compact { revision: 20, physical: true }),
    ]);
    writes
}

/// Revokes the lease and reads all keys before and after. Returns the responses without their terms.
fn examine(mut ask: impl FnMut(&Request) -> Value) -> [Value; 4] {
    let all = Bytes::from_static(b"\0");
    let all = Range { key: all.clone(), range_end: all, ..Range::default() };
    let compacted = Request::Range(Range { revision: 19, ..all.clone() });
    let all = Request::Range(all);
    [&all, &compacted, &Request::LeaseRevoke { id: 7 }, &all].map(|request| {
        let mut response = ask(request);
        if let Some(Value::Object(header)) = response.get_mut("header") {
            header.remove("raft_term");
        }
        response
    })
}

fn ask_real(real: &mut RealEtcd, request: &Request) -> Value {
    let (path, body) = gateway::request(request);
    gateway::theirs(real.call(path, &body.to_string()))
}

/// A simulated server after all the writes.
fn written(version: &str) -> Ours {
    let mut ours = Ours::start(ServerConfig { snapshot_count: 20, ..Ours::config(version) });
    for request in writes() {
        ours.call(&request).unwrap();
    }
    ours
}

fn scratch(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    folder
}

fn export(disk: &Disk, root: &str, to: &Path) {
    for folder in FOLDERS {
        fs::create_dir_all(to.join(folder)).unwrap();
        for entry in disk.list(&format!("{root}/{folder}")).unwrap() {
            let file = disk.open(&format!("{root}/{folder}/{}", entry.name)).unwrap();
            let bytes = disk.read_range(file, 0..disk.len(file)).unwrap();
            fs::write(to.join(folder).join(&entry.name), bytes).unwrap();
        }
    }
}

fn import(from: &Path, root: &str) -> Disk {
    let mut disk = Disk::new(1 << 34);
    for folder in FOLDERS {
        disk.create_dir_all(&format!("{root}/{folder}")).unwrap();
        for entry in fs::read_dir(from.join(folder)).unwrap().map(Result::unwrap) {
            let file =
                disk.create(&format!("{root}/{folder}/{}", entry.file_name().display())).unwrap();
            let bytes = fs::read(entry.path()).unwrap();
            let used = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
            disk.write(file, 0, &bytes[..used]).unwrap();
            disk.set_len(file, bytes.len() as u64).unwrap();
        }
    }
    disk.crash(&mut |_| true);
    disk
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn a_real_3_5_server_starts_from_simulated_files() {
    let Some(etcd) = Etcd::v3_5() else { return };
    let (mut ours, folder) = (written(&etcd.version), scratch("to-real"));
    export(&ours.disk, &ours.server.view().config().data_dir, &folder.join("data"));
    let mut real = RealEtcd::start_in(&etcd, &folder, &[]);
    let theirs = examine(|request| ask_real(&mut real, request));
    assert_eq!(theirs, examine(|request| gateway::answer(&ours.call(request))));
    let log = fs::read_to_string(folder.join("log")).unwrap();
    assert!(log.contains("recovered v3 backend from snapshot"), "{log}");
}

#[test]
#[ignore = "long tier: needs a real etcd"]
fn simulated_3_5_and_3_6_servers_start_from_the_files_of_a_real_3_5_server() {
    let Some(etcd) = Etcd::v3_5() else { return };
    let folder = scratch("from-real");
    let mut real = RealEtcd::start_in(&etcd, &folder, &["--snapshot-count=20"]);
    for request in writes() {
        assert_eq!(ask_real(&mut real, &request)["error"], Value::Null);
    }
    drop(real);
    let mut reference = written(&etcd.version);
    let expected = examine(|request| gateway::answer(&reference.call(request)));
    for (version, of_cluster) in [("3.5.33", "3.5.0"), ("3.6.14", "3.6.0")] {
        let config = Ours::config(version);
        let disk = import(&folder.join("data"), &config.data_dir);
        let mut ours = Ours::start_on(config, disk);
        assert!(ours.server.view().log().snapshot > 0, "it loaded a snapshot");
        assert_eq!(examine(|request| gateway::answer(&ours.call(request))), expected, "{version}");
        assert_eq!(ours.server.view().cluster().unwrap().version(), Some(of_cluster));
    }
}
