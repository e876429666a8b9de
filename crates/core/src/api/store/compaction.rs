//! Removes history, and visits only the keys that have some to lose.
//!
//! The file goes through the states of etcd's compaction: `scheduledCompactRev` is set, rows are deleted in the order of
//! their revisions, and `finishedCompactRev` is set. A store that opens in between has a history that it can compact again.

use std::cmp::Reverse;
use std::collections::binary_heap::PeekMut;

use bolt::DbError;

use super::database::{Database, open_bucket, put_meta};
use crate::Disk;
use crate::mvcc::revision::StoredRevision;
use crate::mvcc::store::{FINISHED_COMPACT_REVISION, SCHEDULED_COMPACT_REVISION};
use crate::mvcc::{Bucket, Revision, Rules};

/// The deletions in one commit, as in etcd. The next commit can reuse their pages, so a compaction needs little room.
const BATCH_ROWS: usize = 1000;

impl Database {
    /// After an error, reads see the whole history, and only a new opening can compact it.
    pub(super) fn compact(&mut self, disk: &mut Disk, revision: i64) -> Result<(), DbError> {
        let keys: Vec<_> = std::iter::from_fn(|| self.pop_compactable(revision)).collect();
        let histories =
            keys.iter().filter_map(|key| self.index.get(key)).map(|entry| &entry.history);
        let mut removed: Vec<StoredRevision> =
            histories.flat_map(|history| history.removed_by(revision, Rules::CURRENT)).collect();
        removed.sort_unstable_by_key(|row| row.revision);
        self.delete_rows(disk, revision, &removed)?;

        for key in keys {
            let history = &mut self.index.get_mut(&key).expect("it has a history").history;
            history.compact(revision, Rules::CURRENT, &mut Vec::new());
            if history.is_empty() {
                self.index.remove(&key);
            } else if let Some(from) = history.compactable_from() {
                self.compactable.push(Reverse((from, key)));
            }
        }
        self.compact_revision = revision;
        self.is_compacting = false;
        Ok(())
    }

    fn pop_compactable(&mut self, revision: i64) -> Option<Box<[u8]>> {
        let first = self.compactable.peek_mut().filter(|first| first.0.0 <= revision)?;
        let Reverse((_, key)) = PeekMut::pop(first);
        Some(key)
    }

    fn delete_rows(
        &mut self,
        disk: &mut Disk,
        revision: i64,
        mut rows: &[StoredRevision],
    ) -> Result<(), DbError> {
        // The original keeps its pages for reads, in case a later commit fails.
        let mut db = self.db().clone();
        let name = Revision::new(revision, 0).to_bytes();
        loop {
            let mut tx = db.begin();
            let bucket = open_bucket(&mut tx, Bucket::Key);
            for row in rows.split_off(..rows.len().min(BATCH_ROWS)).unwrap_or_default() {
                let deleted = if row.tombstone {
                    tx.delete(bucket, &row.revision.to_tombstone_bytes())
                } else {
                    tx.delete(bucket, &row.revision.to_bytes())
                };
                deleted.expect("the index has only rows, and no buckets");
            }
            put_meta(&mut tx, SCHEDULED_COMPACT_REVISION, &name);
            if rows.is_empty() {
                put_meta(&mut tx, FINISHED_COMPACT_REVISION, &name);
            }
            db.commit_and_wait(tx, &mut disk.device)?;
            if rows.is_empty() {
                self.replace_db(db);
                return Ok(());
            }
        }
    }
}
