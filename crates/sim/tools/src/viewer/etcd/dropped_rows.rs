//! Finds the rows that a compaction has dropped from the key index, in the server's own copy of its database.
//!
//! The deletions reach that copy when their commit begins, which can be in the same event as the pass over the index.
//! A row counts as stored until that commit is complete.

use std::ops::ControlFlow;

use bolt::File;
use bytes::Bytes;
use etcd::mvcc::key_index::KeyIndex;
use etcd::mvcc::{Bucket, CompactionState, DiskBackend, Revision, Row, Store};
use ordered::Map;
use sim::view::{ChangeView, CompactionEffect, Label};

use super::revisions::{committed, number};

/// The number of rows below the compact revision that are looked up in the file.
const ROWS_MAX: i64 = 512;

/// Revisions that the index no longer has, by key.
pub(super) type Dropped = Map<Bytes, Vec<ChangeView>>;

/// Returns the last dropped rows up to a revision that are still stored.
pub(super) fn stored(store: &Store<DiskBackend>, until: i64) -> Dropped {
    in_file(store, &committed(store.backend()), until)
}

/// Returns those that were stored before the last commit.
pub(super) fn stored_before(store: &Store<DiskBackend>, until: i64) -> Dropped {
    store.backend().previous().map_or_default(|file| in_file(store, &file, until))
}

fn in_file(store: &Store<DiskBackend>, file: &File, until: i64) -> Dropped {
    let mut dropped = Dropped::new();
    let has_begun =
        store.compaction_progress().is_some_and(|job| job.stage != CompactionState::Queued);
    let bucket = bolt::sound(file.root().bucket(Bucket::Key.name().as_bytes()));
    let Some(bucket) = bucket.filter(|_| has_begun) else { return dropped };
    let last = store.compact_revision().min(until).max(0);
    let from = Revision::new((last - ROWS_MAX).max(0), 0).to_bytes();
    let mut left = ROWS_MAX;
    bolt::sound(bucket.walk(&from, &mut |name, value| {
        let stored = Revision::from_bytes(name).filter(|it| it.revision.main <= last && left >= 0);
        let Some((stored, row)) = stored.zip(Row::read(value)) else {
            return ControlFlow::Break(());
        };
        let oldest = |index: &KeyIndex| index.generations().first()?.revisions.first().copied();
        if store.index().key(row.key).and_then(oldest).is_none_or(|it| stored.revision < it) {
            let changes = dropped.get_or_default(Bytes::copy_from_slice(row.key));
            // A tombstone's row has only its key.
            let ended = changes.last().filter(|it| !it.is_tombstone).map_or(0, |it| it.created);
            changes.push(ChangeView {
                revision: stored.revision.main,
                sub: number(stored.revision.sub),
                created: if stored.tombstone { ended } else { row.create_revision },
                label: (!stored.tombstone).then(|| Label::put(row.key, row.value)),
                is_tombstone: stored.tombstone,
                fate: CompactionEffect::Deleted,
            });
        }
        left -= 1;
        ControlFlow::Continue(())
    }));
    dropped
}
