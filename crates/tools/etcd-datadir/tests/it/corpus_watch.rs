//! Watches real etcd's stores from the oldest available revision, and checks that the events match what the real server
//! sent.

use std::path::Path;

use crate::corpus::{self, ETCD_FIELDS, check_key};
use bytes::Bytes;
use etcd::mvcc::{FileBackend, Store};
use etcd::request::{Event, EventKind, WatchCreate, WatchRequest, WatchStreamId};
use etcd::watch::Watches;
use serde_json::Value;

const STREAM: WatchStreamId = WatchStreamId(1);
const TICK_NS: u64 = 100_000_000;

/// Everything that a watch on all keys from `start_revision` on is told.
fn told(store: &Store<FileBackend>, start_revision: i64) -> Vec<Event> {
    let range_end = Bytes::from_static(b"\0");
    let create = WatchCreate { range_end, start_revision, ..WatchCreate::default() };
    let mut watches = Watches::default();
    watches.request(store, 0, STREAM, WatchRequest::Create(create));
    let mut events = Vec::new();
    for tick in 1.. {
        let responses = watches.take_responses();
        let taken = WatchRequest::Taken { responses: responses.len() };
        let compacted = responses.iter().any(|(_, response)| response.compact_revision != 0);
        assert!(!compacted, "nothing is missing");
        events.extend(responses.into_iter().flat_map(|(_, response)| response.events));
        let (synced, unsynced, victims) = watches.counts();
        if synced == 1 {
            assert_eq!((unsynced, victims), (0, 0));
            return events;
        }
        watches.request(store, tick * TICK_NS, STREAM, taken);
        watches.tick(store, tick * TICK_NS);
    }
    unreachable!("the loop ends when the watch is up to date");
}

fn check(ours: &Event, truth: &Value) {
    let is_delete = truth["type"] == "DELETE";
    assert_eq!(ours.kind == EventKind::Delete, is_delete);
    check_key("watch event", &ours.kv, &truth["kv"], ETCD_FIELDS);
}

fn compare(folder: &Path, case: &str, truth: &str) -> usize {
    let truth = corpus::truth(folder, truth);
    let theirs = truth["events"].as_array().unwrap();
    let state = corpus::open(folder, case).state().unwrap();
    let start = state.store().compact_revision().max(0) + 1;
    let ours = told(state.store(), start);
    assert_eq!(ours.len(), theirs.len(), "{case} from {start}");
    ours.iter().zip(theirs).for_each(|(event, truth)| check(event, truth));
    ours.len()
}

#[reference::test]
fn a_watch_over_a_restored_store_tells_what_the_real_one_told() {
    let Some(folder) = corpus::folder() else { return };
    // These two were left behind while the cluster went on.
    let is_whole = |case: &str| !matches!(case, "C_delta" | "C_victim_beta_kill9");
    let cases = corpus::UNDAMAGED.into_iter().filter(|(case, _)| is_whole(case));
    let compared: usize = cases.map(|(case, truth)| compare(&folder, case, truth)).sum();
    assert!(compared > 1000, "{compared} events compared");
}
