//! Finds leaves that are older than the compaction markers in the root page. No gap shows that compacted rows are missing.

use crate::read::rows::{compacted, interrupted, mark, rows_at, with_marks};
use crate::verify::sequence;
use etcd::mvcc::store::FINISHED_COMPACT_REVISION;
use etcd::mvcc::{FileBackend, Store};

/// Whether the rows end before the compact revision. In an intact store, a compaction has then removed a last tombstone.
pub(super) fn ends_before_compaction(store: &Store<FileBackend>) -> bool {
    let revision = compacted(store.backend());
    revision >= store.revision().max(2) && rows_at(store.backend(), revision).is_empty()
}

/// Whether the rows end before the compact revision, although no compaction can have removed the last row.
pub(super) fn lacks_last_row(store: &Store<FileBackend>) -> bool {
    // A compaction removes a last tombstone only after all earlier rows.
    ends_before_compaction(store)
        && (interrupted(store.backend()).is_some() || has_superseded_rows(store))
}

/// Whether a key has several revisions up to a finished compaction, which keeps at most one.
pub(super) fn has_superseded_rows(store: &Store<FileBackend>) -> bool {
    has_superseded_rows_until(store, mark(store.backend(), FINISHED_COMPACT_REVISION))
}

pub(super) fn has_superseded_rows_until(store: &Store<FileBackend>, revision: i64) -> bool {
    store.index().iter().any(|(_, key)| {
        matches!(key.revisions()[..], [first, next, ..] if first.main < next.main && next.main <= revision)
    })
}

/// The same rows with the markers of an earlier compaction, so that a replay can run the last compaction again.
pub(super) fn before_compaction(store: &Store<FileBackend>) -> Option<Store<FileBackend>> {
    let rows = store.backend();
    if interrupted(rows).is_some() {
        return compacted_at(store, mark(rows, FINISHED_COMPACT_REVISION));
    }
    // The earlier markers are overwritten. That compaction reached at least the last row that lacks a predecessor.
    let (flawed, _) = sequence::flaws(&compacted_at(store, 0)?);
    compacted_at(store, flawed.last().copied().unwrap_or(0))
}

fn compacted_at(store: &Store<FileBackend>, revision: i64) -> Option<Store<FileBackend>> {
    Store::restore(with_marks(store.backend(), revision), store.rules()).ok()
}
