//! Finds leaves that are older than the compaction markers in the root page. No gap shows that compacted rows are missing.

use super::last_rows::Request;
use crate::DataDir;
use crate::read::request::compacts_at;
use crate::read::rows::{compacted, interrupted, mark, rows_at, scheduled, with_marks};
use crate::read::wal::{unloaded_log, until};
use crate::read::writes::may_have_refused;
use crate::verify::sequence;
use etcd::mvcc::store::FINISHED_COMPACT_REVISION;
use etcd::mvcc::{FileBackend, Store};

/// Whether the rows end before the compact revision. In an intact store, a compaction has then removed a last tombstone.
fn ends_before_compaction(store: &Store<FileBackend>) -> bool {
    let revision = compacted(store.backend());
    revision >= store.revision().max(2) && rows_at(store.backend(), revision).is_empty()
}

/// Whether the rows end before the compact revision, although no compaction can have removed the last row.
pub(super) fn lacks_last_row(store: &Store<FileBackend>) -> bool {
    // A compaction removes a last tombstone only after all earlier rows.
    ends_before_compaction(store)
        && (interrupted(store.backend()).is_some() || has_superseded_rows(store))
}

/// Whether the rows are older than the last compaction, and so lack the writes up to its revision.
pub(crate) fn predates_compaction(directory: &DataDir, store: &Store<FileBackend>) -> bool {
    let (rows, revision) = (store.backend(), compacted(store.backend()));
    // A repair that has lost rows sets both markers without a compaction.
    let is_finished = || {
        scheduled(rows) == mark(rows, FINISHED_COMPACT_REVISION)
            && !sequence::has_repair_losses(rows)
    };
    // Otherwise a marker may be damaged. etcd 3.4 stores it before the consistent index reaches its entry.
    let is_requested = || compacts_at(unloaded_log(directory).0, revision);
    ends_before_compaction(store)
        && (is_finished() || is_requested())
        && (has_superseded_rows_until(store, revision) || ends_with_put(directory, store))
}

/// Whether the applied entries prove that the last revision is a put, which every compaction keeps.
fn ends_with_put(directory: &DataDir, store: &Store<FileBackend>) -> bool {
    let ((log, unloaded), index) = (unloaded_log(directory), store.consistent_index());
    let run = until(log, index).chunk_by(|one, next| one.index + 1 == next.index).next_back();
    let run = run.filter(|run| run[run.len() - 1].index == index).unwrap_or_default();
    let may_refuse = may_have_refused(store.backend(), log);
    let requests = unloaded.load_each(run).filter_map(|entry| Request::of(&entry, may_refuse));
    requests.rev().take_while(|it| !it.may_delete()).any(|it| it.always_puts())
}

/// Whether a key has several revisions up to a finished compaction, which keeps at most one.
pub(super) fn has_superseded_rows(store: &Store<FileBackend>) -> bool {
    has_superseded_rows_until(store, mark(store.backend(), FINISHED_COMPACT_REVISION))
}

fn has_superseded_rows_until(store: &Store<FileBackend>, revision: i64) -> bool {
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
