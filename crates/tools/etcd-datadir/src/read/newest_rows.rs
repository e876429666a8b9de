//! The newest row of each key, among rows that arrive in any order. Values are kept as digests.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::rows::digest;
use etcd::mvcc::{Bucket, FileBackend, Revision, Row};

#[derive(Debug, Default)]
pub(crate) struct NewestRows(BTreeMap<Bytes, NewestRow>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NewestRow {
    pub(crate) revision: Revision,
    /// The digest of the value. `None` for a deletion.
    pub(crate) value: Option<u128>,
    pub(crate) lease: i64,
}

impl NewestRows {
    pub(crate) fn of(backend: &FileBackend) -> NewestRows {
        let mut rows = NewestRows::default();
        backend.each(Bucket::Key, &mut |name, row| rows.take(name, row));
        rows
    }

    /// Ignores a pair that is not a row of the `key` bucket.
    pub(crate) fn take(&mut self, name: &[u8], row: &[u8]) {
        let (Some(at), Some(row)) = (Revision::from_bytes(name), Row::read(row)) else { return };
        let value = (!at.tombstone).then(|| digest(row.value));
        let new = NewestRow { revision: at.revision, value, lease: row.lease };
        match self.0.get_mut(row.key) {
            Some(known) if known.revision < new.revision => *known = new,
            None if !row.key.is_empty() => _ = self.0.insert(Bytes::copy_from_slice(row.key), new),
            Some(_) | None => {}
        }
    }

    pub(crate) fn get(&self, key: &[u8]) -> Option<NewestRow> {
        self.0.get(key).copied()
    }

    /// The digest of a key's current value, if the key exists.
    pub(crate) fn value(&self, key: &[u8]) -> Option<u128> {
        self.get(key)?.value
    }

    /// The keys whose newest row is a put, in key order.
    pub(crate) fn live(&self) -> impl Iterator<Item = (&Bytes, NewestRow)> {
        self.0.iter().filter(|(_, row)| row.value.is_some()).map(|(key, row)| (key, *row))
    }

    /// The revision of the last put that is a key's newest row, or 0.
    pub(crate) fn last_put(&self) -> i64 {
        self.live().map(|(_, row)| row.revision.main).max().unwrap_or(0)
    }

    /// Whether the key has no row at `revision` or later.
    pub(crate) fn lacks(&self, key: &[u8], revision: Revision) -> bool {
        self.get(key).is_none_or(|row| row.revision < revision)
    }
}
