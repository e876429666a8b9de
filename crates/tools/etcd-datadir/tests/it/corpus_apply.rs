//! Applies real etcd's logs from the first entry, and checks that every range, hash and member matches the real
//! server's responses.

use std::path::Path;

use crate::corpus::{self, SHORT_FIELDS, check_key, number};
use bytes::Bytes;
use etcd::apply::Applier;
use etcd::mvcc::{MemoryBackend, Store};
use etcd::request::{KeyValue, Range};
use etcd::server::Version;
use etcd::wal::{ReadMode, SnapshotMark, replay};
use serde_json::Value;

/// Cases whose whole log is there, and their server's release.
const CASES: [&str; 9] = [
    "A1_single",
    "A2_multiseg64m",
    "A3_smallseg",
    "A4_nospace",
    "A5_v2store",
    "A7_compact_on_tombstone",
    "A8_compact_head_delete",
    "B1_lowsnap",
    "B2_kill9",
];
const RELEASE: &str = "3.4.23";

fn applied(folder: &Path, case: &str) -> Applier {
    let directory = corpus::open(folder, case);
    let log = replay(directory.segments(), &SnapshotMark::default(), ReadMode::Read).unwrap();
    let rules = RELEASE.parse::<Version>().unwrap().rules();
    let store = Store::restore(MemoryBackend::default(), rules).unwrap();
    let mut applier = Applier::new(store);
    for entry in &log.entries {
        applier.apply(entry).unwrap_or_else(|error| panic!("{case}: {error}"));
        while applier.step_compaction(1000).is_some() {}
    }
    applier
}

fn everything(applier: &Applier, revision: i64) -> Vec<KeyValue> {
    let (key, range_end) = (Bytes::from_static(b"\0"), Bytes::from_static(b"\0"));
    applier.range(&Range { key, range_end, revision, ..Range::default() }).unwrap().kvs
}

#[reference::test]
fn what_real_servers_applied_is_what_we_apply() {
    let Some(folder) = corpus::folder() else { return };
    for case in CASES {
        let truth = corpus::truth(&folder, case);
        let applier = applied(&folder, case);
        assert_eq!(applier.store().revision(), number(&truth["revision"]), "{case}");
        assert_eq!(number(&truth["compact_revision"]), applier.store().compact_revision().max(0));
        for (revision, keys) in truth["range_at_rev"].as_object().unwrap() {
            let ours = everything(&applier, revision.parse().unwrap());
            let theirs = keys.as_array().unwrap();
            assert_eq!(ours.len(), theirs.len(), "{case} at {revision}");
            ours.iter()
                .zip(theirs)
                .for_each(|(kv, truth)| check_key(case, kv, truth, SHORT_FIELDS));
        }
        corpus::is_hash(case, applier.store().hash_kv(0), &truth["hashkv"]);
        for (revision, hash) in truth["hashkv_at"].as_object().unwrap() {
            corpus::is_hash(case, applier.store().hash_kv(revision.parse().unwrap()), hash);
        }
    }
}

#[reference::test]
fn members_and_their_names_come_from_the_log() {
    let Some(folder) = corpus::folder() else { return };
    for case in CASES {
        let truth = corpus::truth(&folder, case);
        let applier = applied(&folder, case);
        let theirs = truth["member_list"]["members"].as_array().unwrap();
        let ours: Vec<_> = applier.cluster().members().collect();
        assert_eq!(ours.len(), theirs.len(), "{case}");
        for (member, truth) in ours.iter().zip(theirs) {
            assert_eq!(truth["ID"], member.id);
            assert_eq!(truth["name"], *member.name);
            assert_eq!(truth["peerURLs"], Value::from(member.peer_urls.clone()));
            assert_eq!(truth["clientURLs"], Value::from(member.client_urls.clone()));
        }
    }
}
