//! Finds leaves that are older than the compaction markers in the root page. No gap shows that compacted rows are missing.

use crate::read::rows::{compacted, interrupted, mark, rows_at};
use etcd::mvcc::store::FINISHED_COMPACT_REVISION;
use etcd::mvcc::{FileBackend, Store};

/// Whether the rows end before the compact revision, although no compaction can have removed the last row.
pub(super) fn lacks_last_row(store: &Store<FileBackend>) -> bool {
    let (rows, revision) = (store.backend(), compacted(store.backend()));
    // A compaction removes a last tombstone only after all earlier rows.
    revision >= store.revision().max(2)
        && rows_at(rows, revision).is_empty()
        && (interrupted(rows).is_some() || has_superseded_rows(store))
}

/// Whether a key has several revisions up to a finished compaction, which keeps at most one.
pub(super) fn has_superseded_rows(store: &Store<FileBackend>) -> bool {
    let finished = mark(store.backend(), FINISHED_COMPACT_REVISION);
    store.index().iter().any(|(_, key)| {
        matches!(key.revisions()[..], [first, next, ..] if first.main < next.main && next.main <= finished)
    })
}
