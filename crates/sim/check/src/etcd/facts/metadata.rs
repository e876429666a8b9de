//! The history of what a store holds besides keys and users: leases, alarms and the compact revision.
//!
//! These have no revisions, so their history is kept by log index. That lets the checks compare a server that lags.

use std::ops::ControlFlow;

use bytes::Bytes;
use etcd::mvcc::{Backend as _, Bucket, DiskBackend, Store};
use etcd::proto::leasepb::Lease;
use etcd::proto::rpc::AlarmMember;
use ordered::{Map, SharedMap};
use prost::Message as _;

/// The name of a number in the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Row {
    CompactRevision,
    /// A lease's TTL in seconds.
    Lease(i64),
    /// A lease's remaining seconds at its last checkpoint, unless that is the whole TTL.
    Checkpoint(i64),
    /// An active alarm, by member and type. The number is 1.
    Alarm(u64, i32),
}

pub(crate) type Rows = Map<Row, i64>;

/// Each row's value from a log index on, or `None` if that entry removed it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Metadata(SharedMap<(Row, u64), Option<i64>>);

impl Metadata {
    pub(super) fn set(&mut self, row: Row, index: u64, value: Option<i64>) {
        if self.get(row, index) != value {
            self.0.insert((row, index), value);
        }
    }

    /// A row's value after an entry.
    pub(crate) fn get(&self, row: Row, index: u64) -> Option<i64> {
        *self.0.range((row, 0)..=(row, index)).next_back()?.1
    }

    /// All rows after an entry.
    pub(crate) fn at(&self, index: u64) -> Rows {
        let mut rows = Rows::new();
        for ((row, _), value) in self.0.iter().filter(|((_, since), _)| *since <= index) {
            match value {
                Some(value) => rows.insert(*row, *value),
                None => rows.remove(row),
            };
        }
        rows
    }

    /// Drops the values that were replaced up to an entry.
    pub(super) fn forget_before(&mut self, index: u64) {
        let later = self.0.iter().filter(|((_, since), _)| *since > index);
        let later = later.map(|(name, value)| (*name, *value));
        let current = self.at(index).into_iter().map(|(row, value)| ((row, 0), Some(value)));
        self.0 = current.chain(later).collect();
    }
}

/// Reads the rows from a store.
pub(crate) fn rows_of(store: &Store<DiskBackend>) -> Rows {
    let mut rows = Rows::new();
    if store.compact_revision() >= 0 {
        rows.insert(Row::CompactRevision, store.compact_revision());
    }
    for (_, value) in pairs(store, Bucket::Lease) {
        let Lease { id, ttl, remaining_ttl } = Lease::decode(value).unwrap_or_default();
        rows.insert(Row::Lease(id), ttl);
        if remaining_ttl != 0 {
            rows.insert(Row::Checkpoint(id), remaining_ttl);
        }
    }
    for (key, _) in pairs(store, Bucket::Alarm) {
        let AlarmMember { member_id, alarm } = AlarmMember::decode(key).unwrap_or_default();
        rows.insert(Row::Alarm(member_id, alarm), 1);
    }
    rows
}

/// Returns the keys and values of a bucket.
pub(crate) fn pairs(store: &Store<DiskBackend>, bucket: Bucket) -> Vec<(Bytes, Bytes)> {
    let mut pairs = Vec::new();
    store.backend().scan(bucket, &[], None, &mut |key, value| {
        pairs.push((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
        ControlFlow::Continue(())
    });
    pairs
}
