//! Tests that acknowledged writes survive SIGKILL.

use std::path::Path;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use rustix::process::Signal;
use serde_json::{Value, json};
use sim::rng::{Consumer, Stream};

use super::{keys, stop};
use crate::real::ours;
use crate::stand_in::{Etcd, FLAGS, assert_verified, folder};

/// Returns the revision, and every key with its revisions, value and lease.
pub(super) fn everything(etcd: &Etcd) -> (Value, Value) {
    let reply = etcd.post("kv/range", &json!({ "key": "AA==", "range_end": "AA==" }));
    assert!(reply["header"].is_object(), "{reply}");
    (reply["header"]["revision"].clone(), reply["kvs"].clone())
}

/// Sends random writes. Some of them fail, and are in the log anyway.
pub(super) fn write_randomly(etcd: &Etcd, random: &mut Stream, count: usize) {
    for _ in 0..count {
        let key = BASE64_STANDARD.encode(format!("k{}", random.below(6)));
        let (lease, value) = (random.below(3), BASE64_STANDARD.encode(random.draw().to_string()));
        let put = json!({ "key": key, "value": value, "lease": lease });
        let compare =
            json!([{ "key": key, "target": "VERSION", "result": "GREATER", "version": 1 }]);
        let (path, body) = match random.below(10) {
            0 => ("kv/deleterange", json!({ "key": key })),
            1 | 2 => ("lease/grant", json!({ "ID": lease + 1, "TTL": 600 })),
            3 => ("lease/revoke", json!({ "ID": lease })),
            4 => ("kv/compaction", json!({ "revision": random.below(10) })),
            5 => ("kv/txn", json!({ "compare": compare, "failure": [{ "request_put": put }] })),
            _ => ("kv/put", put),
        };
        etcd.post(path, &body);
    }
}

fn term(etcd: &Etcd) -> u64 {
    let reply = etcd.post("kv/range", &json!({ "key": "AA==" }));
    reply["header"]["raft_term"].as_str().unwrap().parse().unwrap()
}

fn kill_and_compare(folder: &Path, mut etcd: Etcd, case: &str) {
    let (before, term_before) = (everything(&etcd), term(&etcd));
    etcd.stop(Signal::KILL);
    assert_verified(folder);
    let etcd = Etcd::start(folder, FLAGS);
    assert_eq!(everything(&etcd), before, "{case}");
    assert!(term(&etcd) > term_before, "{case}: term {} after {term_before}", term(&etcd));
}

#[test]
fn sigkill_keeps_a_term_without_writes() {
    let folder = folder("killed-term");
    let etcd = Etcd::start(&folder, &format!("{FLAGS} QUORARIUM_NODES=3 QUORARIUM_CONTROL=0"));
    for node in [2, 3, 1, 2, 3] {
        etcd.inject(&format!("move-leader n{node}"));
    }
    kill_and_compare(&folder, etcd, "after leader changes");
}

#[test]
fn sigkill_keeps_generated_writes_through_snapshots_and_faults() {
    for seed in 0..reference::by_tier(4, 24) {
        let mut random = Stream::new(seed, Consumer::Release);
        let folder = folder(&format!("killed-{seed}"));
        let (minor, nodes) = (4 + seed % 4, [1, 3][usize::from(seed % 3 == 1)]);
        let flags = format!(
            "{FLAGS} QUORARIUM_ETCD_VERSION=3.{minor} QUORARIUM_NODES={nodes} QUORARIUM_CONTROL=0 --snapshot-count=3 \
             --heartbeat-interval=10 --election-timeout=100"
        );
        for round in 0..2 {
            let etcd = Etcd::start(&folder, &flags);
            write_randomly(&etcd, &mut random, 20);
            etcd.inject(
                ["kill leader", "stop leader", "kill n1"][round + usize::from(seed % 2 == 0)],
            );
            etcd.inject("restart all");
            write_randomly(&etcd, &mut random, 20);
            kill_and_compare(&folder, etcd, &format!("seed {seed}, round {round}"));
        }
    }
}

#[test]
fn sigkill_keeps_the_history_that_a_fault_has_left() {
    let folder = folder("killed-wiped");
    let etcd = Etcd::start(&folder, &format!("{FLAGS} QUORARIUM_CONTROL=0"));
    etcd.put("wiped");
    for line in ["wipe n1", "restart n1"] {
        etcd.inject(line);
    }
    for key in ["a", "b", "c"] {
        etcd.put(key);
    }
    kill_and_compare(&folder, etcd, "after a wipe");
    assert_eq!(keys(&folder), ["a", "b", "c"]);
}

#[test]
fn sigkill_keeps_the_release_the_peer_url_and_a_new_learner() {
    let folder = folder("killed-members");
    let flags = format!("{FLAGS} --initial-advertise-peer-urls=http://localhost:7380");
    let mut etcd = Etcd::start(&folder, &flags);
    etcd.post(
        "cluster/member/add",
        &json!({ "peerURLs": ["http://localhost:8380"], "isLearner": true }),
    );
    etcd.put("a");
    etcd.stop(Signal::KILL);
    let inspection =
        ours(&["inspect", "--json", folder.join("data").to_str().unwrap()]).to_string();
    assert!(
        inspection.contains("http://localhost:7380")
            && inspection.contains("http://localhost:8380")
    );
    assert!(!inspection.contains("http://n1:2380"), "{inspection}");
    let mut etcd = Etcd::start(&folder, &format!("{flags} --force-new-cluster"));
    assert!(
        etcd.post("maintenance/status", &json!({}))["version"]
            .as_str()
            .unwrap()
            .starts_with("3.6.")
    );
    assert_eq!(etcd.keys(), ["a"]);
    stop(&mut etcd);
}

/// The limit stops the write that follows a wipe after its commit, when it extends the segment.
#[test]
#[cfg(target_os = "linux")]
fn exit_after_a_half_written_update_leaves_a_directory_that_starts() {
    let folder = folder("killed-half-written");
    let mut etcd = Etcd::start(&folder, &format!("{FLAGS} QUORARIUM_CONTROL=0"));
    etcd.put("wiped");
    let segment = std::fs::File::options().write(true).open(folder.join(super::SEGMENT)).unwrap();
    segment.set_len(1 << 16).unwrap();
    drop(segment);
    etcd.limit_file_size(1024);
    etcd.inject("wipe n1");
    // The stand-in can exit before it responds.
    etcd.try_inject("restart n1");
    assert_eq!(etcd.wait().code(), Some(1));
    assert!(etcd.logged("--data-dir", "msg").contains("to complete the write"), "{:?}", etcd.log);
    assert_eq!(keys(&folder), [""; 0]);
    assert_verified(&folder);
}
