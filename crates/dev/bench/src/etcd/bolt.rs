//! Benchmarks committing sorted keys to a bbolt file.

use bolt::{Db, DbOptions, Progress};
use bytes::Bytes;
use disk::{Disk, FileId};

use crate::shared::measure::{Effort, Measurement, blocks};

/// Number of batches to commit before starting again with an empty database.
const BATCHES: u64 = 20;

/// Measures commits of 1,000 and 10,000 keys to a database that holds up to 20 such batches. One operation is one key.
pub(super) fn run(filter: &str, effort: Effort, report: &mut dyn FnMut(&Measurement)) {
    for (case, count) in [("bolt/commit/1000-keys", 1000), ("bolt/commit/10000-keys", 10_000)] {
        if !case.contains(filter) {
            continue;
        }
        let mut state = (Database::new(), batch(0, 0), 0);
        report(&blocks(
            case,
            count,
            effort,
            &mut state,
            |(store, next, done)| {
                if *done % BATCHES == 0 {
                    *store = Database::new();
                }
                *next = batch(*done * count, count);
                *done += 1;
            },
            |(store, next, _)| store.commit(next),
        ));
    }
}

/// Builds `count` pairs like those in etcd's `key` bucket: ascending 17-byte keys and 100-byte values.
fn batch(first: u64, count: u64) -> Vec<(Vec<u8>, Vec<u8>)> {
    let key = |number: u64| {
        let mut key = number.to_be_bytes().to_vec();
        key.extend_from_slice(b"_\0\0\0\0\0\0\0\0");
        key
    };
    (first..first + count).map(|number| (key(number), vec![b'v'; 100])).collect()
}

/// A database on the simulator's disk.
struct Database {
    disk: Disk,
    db: Db,
}

impl Database {
    fn new() -> Self {
        let mut disk = Disk::new(1 << 34);
        let file: FileId = disk.create("/db").expect("an empty disk");
        let (db, ticket) =
            Db::create(&mut disk, file, DbOptions::default()).expect("an empty file");
        disk.complete(ticket);
        Self { disk, db }
    }

    fn commit(&mut self, batch: &[(Vec<u8>, Vec<u8>)]) {
        let mut tx = self.db.begin();
        let bucket = tx.create_bucket_if_missing(tx.root(), b"key").expect("a bucket");
        tx.set_fill_percent(bucket, 90);
        for (key, value) in batch {
            tx.put(bucket, key, Bytes::copy_from_slice(value)).expect("a key and a value");
        }
        let mut commit = self.db.commit(tx, &mut self.disk).expect("a sound disk");
        loop {
            let ticket = commit.ticket();
            self.disk.complete(ticket);
            let progress = commit.on_synced(ticket, &mut self.db, &mut self.disk);
            match progress.expect("a sound disk") {
                Progress::Waiting(next) => commit = next,
                Progress::Done => return,
            }
        }
    }
}
