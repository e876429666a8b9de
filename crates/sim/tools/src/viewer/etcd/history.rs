//! Builds the grid of keys by revisions, which shows each key's changes and what a compaction keeps.
//!
//! Only revisions that changed a displayed key get a column, so the grid is not empty when it shows a few keys out of
//! many. To find what a compaction keeps, the view compacts a copy of etcd's own index.

use etcd::mvcc::key_index::KeyIndex;
use etcd::mvcc::{Backend, KeyRange, Revision, Store};
use sim::view::{ChangeView, CompactionEffect, HistoryView, KeyHistory, Label, StoreView};

/// The maximum number of columns.
const COLUMNS: usize = 40;

/// Which revisions of a key are listed.
pub(super) struct Listed<'a> {
    /// The revision of the compaction.
    pub(super) at: i64,
    /// The last revision.
    pub(super) until: i64,
    /// The most revisions.
    pub(super) count: usize,
    pub(super) label: &'a dyn Fn(Revision) -> Option<Label>,
}

/// Builds the history of the keys that `keys` selects from a range. The history ends at one revision, and previews a
/// compaction at another.
pub fn history_view<B: Backend>(
    store: &Store<B>,
    range: &KeyRange,
    keys: &StoreView,
    (cut, until): (Option<i64>, Option<i64>),
) -> HistoryView {
    let at = cut.unwrap_or(store.compact_revision().max(0)).min(store.revision());
    let listed = Listed { at, until: until.unwrap_or(i64::MAX), count: COLUMNS, label: &|_| None };
    let first = usize::try_from(keys.first).unwrap_or(usize::MAX);
    let shown = store.index().histories(range).skip(first).take(keys.keys.len());
    let mut rows: Vec<KeyHistory> = shown.map(|(_, index)| row(store, index, &listed)).collect();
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
    }
    HistoryView { at, columns, has_earlier, rows }
}

/// Describes one key.
pub(super) fn row<B: Backend>(
    store: &Store<B>,
    index: &KeyIndex,
    listed: &Listed<'_>,
) -> KeyHistory {
    let &Listed { at, until, count, label } = listed;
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
            if changes.len() < count && revision.main <= until {
                changes.push(ChangeView {
                    revision: revision.main,
                    sub: revision.sub.cast_unsigned(),
                    created: generation.created.main,
                    label: label(*revision),
                    is_tombstone,
                    fate,
                });
            }
        }
    }
    changes.reverse();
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
