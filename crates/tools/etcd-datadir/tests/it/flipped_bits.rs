//! Checks that any flipped bit in a database is repaired if the WAL contains the full history.

use std::ops::Range;

use crate::machine::{Machine, directory};
use etcd::mvcc::Bucket;
use etcd::request::{Compact, DeleteRange, LeaseGrant, Operation, Put, Request, Txn};
use etcd_datadir::{DataDir, DataFile};

const DB: &str = "member/snap/db";

/// A small directory with something of everything that a log makes.
fn files() -> Vec<DataFile> {
    let mut machine = Machine::boot(&[]);
    let put = |key: &str, value: &str| Put {
        key: key.to_owned().into(),
        value: value.to_owned().into(),
        ..Put::default()
    };
    for number in 0..30 {
        machine.put(&format!("key-{number}"), &format!("value {number}"));
        if number % 7 == 3 {
            let one = DeleteRange { key: format!("key-{number}").into(), ..DeleteRange::default() };
            let both = [put("both", "1"), put("hot", &number.to_string())].map(Operation::Put);
            machine.call(Request::DeleteRange(one)).unwrap();
            machine.call(Request::Txn(Txn { success: both.into(), ..Txn::default() })).unwrap();
        }
        if number == 15 {
            machine.call(Request::Compact(Compact { revision: 12, physical: true })).unwrap();
            machine.call(Request::LeaseGrant(LeaseGrant { ttl: 3600, id: 77 })).unwrap();
            machine.call(Request::Put(Put { lease: 77, ..put("leased", "1") })).unwrap();
        }
    }
    machine.files()
}

/// All that a server would serve: the last revision, the compact one, and the rows of these buckets.
fn held(directory: &DataDir) -> (i64, i64, Vec<Vec<(bytes::Bytes, bytes::Bytes)>>) {
    let state = directory.state().unwrap();
    let store = state.store();
    let buckets = [Bucket::Key, Bucket::Lease, Bucket::Alarm];
    let rows = buckets.map(|bucket| store.backend().bucket(bucket)).into();
    (store.revision(), store.compact_revision(), rows)
}

/// Flips bits of the database one at a time, and repairs.
fn flip(files: &[DataFile], bits: Range<usize>, stride: usize) {
    let whole = held(&directory(files.to_vec()));
    for at in bits.step_by(stride) {
        let flip = |file: &DataFile| {
            if file.path == DB {
                let mut bytes = file.kept().unwrap().to_vec();
                bytes[at / 8] ^= 1 << (at % 8);
                DataFile::new(DB, bytes, file.len())
            } else {
                file.clone()
            }
        };
        let place = format!("byte {}, bit {}", at / 8, at % 8);
        let damaged = directory(files.iter().map(flip).collect());
        let repaired =
            damaged.repair(None, 0, Vec::new()).unwrap_or_else(|error| panic!("{place}: {error}"));
        assert_eq!(repaired.discarded, <[&str; 0]>::default(), "{place}: {:?}", repaired.done);
        assert!(held(&directory(repaired.files)) == whole, "{place}: {:?}", repaired.done);
    }
}

#[test]
fn any_flipped_bit_of_a_database_is_put_right_by_a_log_that_tells_all() {
    // Bits from one flipped bit to the next. Primes reach every position in a byte.
    let given = std::env::var("QUORARIUM_FLIP_STRIDE").ok();
    let stride = given.map_or(reference::by_tier(1009, 101), |stride| stride.parse().unwrap());
    let files = files();
    let db = files.iter().find(|file| file.path == DB).unwrap();
    let bits = db.kept().unwrap().len() * 8;
    std::thread::scope(|scope| {
        for half in [0..bits / 2, bits / 2..bits] {
            scope.spawn(|| flip(&files, half, stride));
        }
    });
    println!("{} of {bits} bits flipped", bits.div_ceil(stride));
}
