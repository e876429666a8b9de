//! Any number of writes in one bbolt transaction. Each write is a revision, and sees the writes before it.
//!
//! A write changes the index at once. The database's revision advances only with the commit, so its readers never see
//! a batch that has failed.

use std::cmp::Reverse;

use bolt::{BucketId, DbError, Tx};
use bytes::Bytes;

use super::database::{Database, Entry, open_bucket, put_meta};
use crate::mvcc::key_index::KeyIndex;
use crate::mvcc::store::CONSISTENT_INDEX;
use crate::mvcc::{Bucket, Revision, Row};
use crate::{Change, Condition, Disk, Error};

pub(super) struct Batch<'a> {
    database: &'a mut Database,
    tx: Tx,
    rows: BucketId,
    pub(super) revision: i64,
    pub(super) applied_index: u64,
}

impl Batch<'_> {
    pub(super) fn begin(database: &mut Database) -> Batch<'_> {
        let mut tx = database.db().begin();
        let rows = open_bucket(&mut tx, Bucket::Key);
        let Database { revision, applied_index, .. } = *database;
        Batch { database, tx, rows, revision, applied_index }
    }

    /// Makes checked changes if all conditions hold, and returns the batch's revision.
    pub(super) fn write(
        &mut self,
        conditions: &[Condition],
        changes: &[Change],
    ) -> Result<i64, Error> {
        for (position, condition) in conditions.iter().enumerate() {
            let found = self.database.get(&condition.key, self.revision);
            if !condition.holds(found.as_ref()) {
                return Err(Error::ConditionFailed { position, found: found.map(Box::new) });
            }
        }
        let mut next = Revision::new(self.revision + 1, 0);
        for Change { key, value } in changes {
            match value {
                Some(value) => self.put(key, value, next),
                None if self.delete(key, next) => {}
                None => continue,
            }
            self.revision = next.main;
            next.sub += 1;
        }
        Ok(self.revision)
    }

    pub(super) fn commit(self, disk: &mut Disk) -> Result<(), DbError> {
        let Batch { database, mut tx, revision, applied_index, .. } = self;
        if revision == database.revision && applied_index == database.applied_index {
            return Ok(());
        }
        put_meta(&mut tx, CONSISTENT_INDEX, &applied_index.to_be_bytes());
        database.commit(tx, disk)?;
        database.revision = revision;
        database.applied_index = applied_index;
        Ok(())
    }

    fn put(&mut self, key: &[u8], value: &[u8], revision: Revision) {
        let entry = self.database.index.get_mut(key);
        let before = entry.as_ref().and_then(|entry| entry.history.get(revision.main));
        let row = Row {
            key,
            create_revision: before.map_or(revision.main, |found| found.created.main),
            mod_revision: revision.main,
            version: before.map_or(0, |found| found.version) + 1,
            value,
            lease: 0,
        };
        let newest = put_row(&mut self.tx, self.rows, &revision.to_bytes(), &row).into();
        let Some(entry) = entry else {
            let history = KeyIndex::created(revision);
            return self.database.index.insert(key, Entry { history, newest });
        };
        if entry.history.compactable_from().is_none() {
            self.database.compactable.push(Reverse((revision.main, key.into())));
        }
        entry.history.put(revision);
        entry.newest = newest;
    }

    /// Returns `false` if the key does not exist.
    fn delete(&mut self, key: &[u8], revision: Revision) -> bool {
        let entry = self.database.index.get_mut(key).filter(|entry| entry.history.exists());
        let Some(entry) = entry else { return false };
        if entry.history.compactable_from().is_none() {
            self.database.compactable.push(Reverse((revision.main, key.into())));
        }
        let row = Row { key, ..Row::default() };
        put_row(&mut self.tx, self.rows, &revision.to_tombstone_bytes(), &row);
        entry.newest.take();
        entry.history.tombstone(revision)
    }
}

/// Returns the encoded row, which shares one allocation with its name.
fn put_row(tx: &mut Tx, rows: BucketId, name: &[u8], row: &Row<'_>) -> Bytes {
    let mut encoded = Bytes::from(row.encode_after(name));
    let name = encoded.split_to(name.len());
    tx.put_bytes(rows, &name, encoded.clone()).expect("a checked change has a new revision");
    encoded
}
