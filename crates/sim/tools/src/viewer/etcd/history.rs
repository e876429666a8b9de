//! Builds the grid of keys by revisions, which shows each key's changes and what a compaction keeps.
//!
//! Only revisions that changed a displayed key get a column, so the grid is not empty when it shows a few keys out of
//! many. To find what a compaction keeps, the view compacts a copy of etcd's own index. A revision that was dropped
//! from the index is shown until it is also deleted from the database file.

use std::ops::ControlFlow;

use bytes::Bytes;
use etcd::mvcc::key_index::KeyIndex;
use etcd::mvcc::{Backend, Bucket, CompactionState, DiskBackend, KeyRange, Revision, Row, Store};
use ordered::Map;
use sim::view::{
    ChangeView, CompactionEffect, CompactionPhase, CompactionView, HistoryView, KeyHistory, Query,
    SpaceView, StoreView,
};

/// The maximum number of columns.
const COLUMNS: usize = 40;
/// The number of revisions below the compact revision that are looked up in the file.
const DELETED_LOOKED_AT: i64 = 512;

/// The revisions that remain only in the database file, by key.
type Deleted = Map<Bytes, Vec<ChangeView>>;

/// Builds the history of the keys in a server's view, and the effect of a compaction on the database.
pub(super) fn history(store: &Store<DiskBackend>, keys: &StoreView, query: &Query) -> HistoryView {
    let deleted = deleted(store, store.compact_revision().max(0));
    let past = (query.cut, query.until);
    HistoryView {
        compaction: compaction(store),
        room: room(store),
        ..history_view(store, &KeyRange::all(), keys, past, &deleted)
    }
}

/// Builds the history of the keys that `keys` selects from a range. The history ends at one revision, and previews a
/// compaction at another.
pub fn history_view<B: Backend>(
    store: &Store<B>,
    range: &KeyRange,
    keys: &StoreView,
    (cut, until): (Option<i64>, Option<i64>),
    deleted: &Deleted,
) -> HistoryView {
    let at = cut.unwrap_or(store.compact_revision().max(0)).min(store.revision());
    let until = until.unwrap_or(i64::MAX);
    let first = usize::try_from(keys.first).unwrap_or(usize::MAX);
    let shown = store.index().histories(range).skip(first).take(keys.keys.len());
    let mut rows: Vec<KeyHistory> = shown
        .map(|(key, index)| {
            let mut row = row(store, index, at, until);
            let gone = deleted.get(key).into_iter().flatten();
            row.changes.extend(gone.filter(|change| change.revision <= until).copied());
            row
        })
        .collect();
    let mut columns: Vec<i64> =
        rows.iter().flat_map(|row| &row.changes).map(|change| change.revision).collect();
    ordered::sort_by_key(&mut columns, |revision| *revision);
    columns.dedup();
    let surplus = columns.len().saturating_sub(COLUMNS);
    columns.drain(..surplus);
    let first = columns.first().copied().unwrap_or(0);
    let has_earlier = surplus > 0 || rows.iter().any(|row| row.changes.len() >= COLUMNS);
    for row in &mut rows {
        row.changes.retain(|change| change.revision >= first);
        ordered::sort_by_key(&mut row.changes, |change| change.revision);
    }
    HistoryView { at, columns, has_earlier, rows, ..HistoryView::default() }
}

/// One key, its newest changes first.
fn row<B: Backend>(store: &Store<B>, index: &KeyIndex, at: i64, until: i64) -> KeyHistory {
    let mut kept = Vec::new();
    index.clone().compact(at, store.rules(), &mut kept);
    let stays = kept.first().map(|revision| revision.main);
    let (mut changes, mut goes) = (Vec::new(), 0);
    let lives = index.generations();
    let is_over = |life: usize| life + 1 < lives.len();
    for (life, generation) in lives.iter().enumerate().rev() {
        for (place, revision) in generation.revisions.iter().enumerate().rev() {
            let is_tombstone = is_over(life) && place + 1 == generation.revisions.len();
            let fate = match revision.main {
                main if main > at => CompactionEffect::Later,
                main if Some(main) == stays => CompactionEffect::Stays,
                _ => CompactionEffect::Goes,
            };
            goes += u64::from(fate == CompactionEffect::Goes);
            if changes.len() < COLUMNS && revision.main <= until {
                changes.push(ChangeView { revision: revision.main, is_tombstone, fate });
            }
        }
    }
    let generations = lives.iter().filter(|life| !life.revisions.is_empty()).count() as u64;
    let (generation, stop) = index.compaction_point(at, store.rules());
    let skipped = lives[generation].revisions.len() - stop.map_or(0, |stop| stop + 1);
    KeyHistory {
        changes,
        generations,
        stays,
        goes,
        keeps_tombstone: is_over(generation) && skipped == 0,
        generation: generation as u64,
        skipped: skipped as u64,
    }
}

/// Finds the last revisions that a compaction has dropped from the index but not yet from the file, by key.
fn deleted(store: &Store<DiskBackend>, floor: i64) -> Deleted {
    let mut deleted = Deleted::new();
    let is_walked = store
        .compaction_progress()
        .is_some_and(|progress| progress.stage != CompactionState::Queued);
    if !is_walked {
        return deleted;
    }
    let (from, end) = ((floor - DELETED_LOOKED_AT).max(0), (floor + 1).to_be_bytes());
    let from = Revision::new(from, 0).to_bytes();
    let mut left = DELETED_LOOKED_AT;
    store.backend().scan_file(Bucket::Key, &from, Some(&end), &mut |name, value| {
        let (Some(stored), Some(row)) = (Revision::from_bytes(name), Row::read(value)) else {
            return ControlFlow::Break(());
        };
        let oldest = |index: &KeyIndex| index.generations().first()?.revisions.first().copied();
        let oldest = store.index().key(row.key).and_then(oldest);
        if oldest.is_none_or(|oldest| stored.revision < oldest) {
            let (revision, is_tombstone) = (stored.revision.main, stored.tombstone);
            let change = ChangeView { revision, is_tombstone, fate: CompactionEffect::Deleted };
            deleted.get_or_default(Bytes::copy_from_slice(row.key)).push(change);
        }
        left -= 1;
        if left > 0 { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    deleted
}

fn compaction(store: &Store<DiskBackend>) -> Option<CompactionView> {
    let progress = store.compaction_progress()?;
    Some(CompactionView {
        revision: progress.revision,
        stage: match progress.stage {
            CompactionState::Queued => CompactionPhase::Queued,
            CompactionState::Index => CompactionPhase::Index,
            CompactionState::Backend(revision) => CompactionPhase::Backend(revision),
            CompactionState::Finished => CompactionPhase::Finished,
        },
        waiting: store.compactions().count().saturating_sub(1) as u64,
        kept: progress.kept,
        batches: progress.batches,
        deleted: progress.deleted,
        in_use_before: progress.in_use_bytes,
    })
}

fn room(store: &Store<DiskBackend>) -> SpaceView {
    let backend = store.backend();
    let page_bytes = u64::from(backend.db().file().meta().page_bytes);
    let (size_bytes, in_use_bytes) = (backend.size_bytes(), backend.in_use_bytes());
    SpaceView {
        size_bytes,
        free_pages: (size_bytes - in_use_bytes) / page_bytes,
        batch: backend.pending() as u64,
    }
}
