//! Benchmarks the MVCC store: puts, range reads, restore and index compaction.

use std::hint::black_box;

use bytes::Bytes;
use disk::Disk;
use etcd::mvcc::backend::{BackendOptions, Opened, Opening};
use etcd::mvcc::index::Index;
use etcd::mvcc::{DiskBackend, KeyRange, RangeOptions, Revision, Rules, Store};

use super::Asked;
use crate::Listener;
use crate::shared::measure::{Effort, blocks};

const KEYS: u64 = 10_000;

pub(super) fn run(filter: &str, effort: Effort, report: Listener<'_>) {
    let mut asked = Asked { filter, effort, report };
    for (case, is_update) in [("mvcc/put", false), ("mvcc/update", true)] {
        put(&mut asked, case, is_update, false);
        put(&mut asked, &format!("{case}/committed"), is_update, true);
    }
    if asked.is_for("mvcc/range") {
        ranges(&mut asked);
    }
    restore(&mut asked);
    if asked.is_for("mvcc/compact-index") {
        compact_index(&mut asked);
    }
}

/// A server's store, on the simulator's disk.
struct OnDisk {
    store: Store<DiskBackend>,
    disk: Disk,
}

impl OnDisk {
    fn new() -> Self {
        let mut disk = Disk::new(1 << 34);
        let opened = Opening::begin(&mut disk, "/db", BackendOptions::default());
        let mut opened = opened.expect("an empty disk");
        for ticket in disk.take_issued() {
            disk.complete(ticket);
            if let Opened::Waiting(opening) = opened {
                opened = opening.on_synced(ticket);
            }
        }
        let Opened::Ready(backend) = opened else { unreachable!("all syncs are done") };
        let store = Store::restore(*backend, Rules::CURRENT).expect("an empty backend");
        Self { store, disk }
    }

    fn put_all(&mut self, keys: &[Bytes]) {
        for key in keys {
            let mut txn = self.store.write();
            txn.put(key.clone(), Bytes::from_static(&[b'v'; 100]), 0);
            txn.end();
        }
    }

    /// Commits the open batch and completes all its syncs.
    fn commit(&mut self) {
        let (backend, disk) = (self.store.backend_mut(), &mut self.disk);
        backend.begin_commit(disk).expect("a sound disk");
        while let Some(ticket) = backend.waits_for() {
            disk.complete(ticket);
            backend.on_synced(ticket, disk).expect("a sound disk");
        }
    }
}

/// Generates keys that are spread evenly over the key space, like random keys.
fn keys(count: u64) -> Vec<Bytes> {
    let mixed = |number: u64| number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let key = |number| format!("user/{:016x}/{number:032}", mixed(number)).into();
    (0..count).map(key).collect()
}

/// A block is 1,000 puts.
const BATCH: usize = 1000;

/// Puts 10,000 keys in batches of 1,000, then starts over with a new store. `with_commit` includes each batch's commit
/// in the measurement. With `is_update`, all keys already exist.
fn put(asked: &mut Asked<'_, '_>, case: &str, is_update: bool, with_commit: bool) {
    if !case.contains(asked.filter) {
        return;
    }
    let keys = keys(KEYS);
    let filled = || {
        let mut at = OnDisk::new();
        if is_update {
            at.put_all(&keys);
            at.commit();
        }
        at
    };
    let mut state = (filled(), 0);
    let found = blocks(
        case,
        BATCH as u64,
        asked.effort,
        &mut state,
        |(at, done)| {
            if *done == keys.len() {
                (*at, *done) = (filled(), 0);
            } else if !with_commit {
                at.commit();
            }
        },
        |(at, done)| {
            at.put_all(&keys[*done..*done + BATCH]);
            if with_commit {
                at.commit();
            }
            *done += BATCH;
        },
    );
    (asked.report)(&found);
}

/// Measures range reads over 10,000 committed keys. The last case adds 1,000 uncommitted keys, as on a server under
/// write load.
fn ranges(asked: &mut Asked<'_, '_>) {
    let mut keys = keys(KEYS);
    let mut at = OnDisk::new();
    at.put_all(&keys);
    at.commit();
    keys.sort_unstable();
    let some: Vec<KeyRange> =
        keys.iter().step_by(37).map(|key| KeyRange::One(key.clone())).collect();
    let wide: Vec<KeyRange> = (0..keys.len() - 100)
        .step_by(997)
        .map(|from| KeyRange::Until(keys[from].clone(), keys[from + 100].clone()))
        .collect();
    read(asked, &mut at, "one-key", &some);
    read(asked, &mut at, "100-keys", &wide);
    at.put_all(&self::keys(KEYS + 1000)[keys.len()..]);
    read(asked, &mut at, "100-keys/open-batch", &wide);
}

fn read(asked: &mut Asked<'_, '_>, at: &mut OnDisk, what: &str, ranges: &[KeyRange]) {
    let case = format!("mvcc/range/{what}");
    if !case.contains(asked.filter) {
        return;
    }
    let all = |at: &mut OnDisk| {
        for range in ranges {
            let found = at.store.range(range, RangeOptions::default());
            black_box(found.expect("it can be read"));
        }
    };
    (asked.report)(&blocks(&case, ranges.len() as u64, asked.effort, at, |_| (), all));
}

/// Restores 10,000 keys with ten revisions each. One operation is one revision.
fn restore(asked: &mut Asked<'_, '_>) {
    let case = "mvcc/restore";
    if !case.contains(asked.filter) {
        return;
    }
    let mut at = OnDisk::new();
    for _ in 0..10 {
        at.put_all(&keys(KEYS));
        at.commit();
    }
    let mut state = (at.store.backend().clone(), None);
    let found = blocks(
        case,
        KEYS * 10,
        asked.effort,
        &mut state,
        |(_, restored)| *restored = None,
        |(backend, restored)| {
            let store = Store::restore(backend.clone(), Rules::CURRENT);
            *restored = Some(store.expect("what a store wrote"));
        },
    );
    (asked.report)(&found);
}

/// Compacts a clone of a 10,000-key index at the latest revision. Each key has one revision, except in `ten-each`,
/// where compaction removes nine of ten revisions.
fn compact_index(asked: &mut Asked<'_, '_>) {
    for (case, times) in
        [("mvcc/compact-index/10000-keys", 1), ("mvcc/compact-index/10000-keys-ten-each", 10)]
    {
        if !case.contains(asked.filter) {
            continue;
        }
        let (keys, mut index, mut at) = (keys(KEYS), Index::default(), 1);
        for key in keys.iter().cycle().take(keys.len() * times) {
            at += 1;
            index.put(key, Revision::new(at, 0));
        }
        let mut state = (index.clone(), Vec::new());
        let found = blocks(
            case,
            1,
            asked.effort,
            &mut state,
            |(copy, kept)| {
                *copy = index.clone();
                kept.clear();
            },
            |(copy, kept)| {
                let mut from = Some(Bytes::new());
                while let Some(bound) = from {
                    from = copy.compact(&bound, 100_000, at, Rules::CURRENT, kept);
                }
            },
        );
        (asked.report)(&found);
    }
}
