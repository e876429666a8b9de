//! Describes a page of the opened key index: each key's generations, and the compaction that is running.
//!
//! A revision that the first pass has dropped from the index is listed until the second has deleted its row.

use bytes::Bytes;
use etcd::mvcc::key_index::KeyIndex;
use etcd::mvcc::{Backend, Bucket, CompactionState, DiskBackend, KeyRange, Store};
use files::report::excerpt;
use sim::view::{
    ChangeView, CompactionPhase, CompactionView, IndexView, KeyHistory, KeyIndexView, Label,
    Lifeline, Query, StoreView,
};

use super::dropped_rows;
use super::history::{CHANGES_MAX, Listed, row};
use super::key_index::lease;
use super::revisions::{committed, label, meta_number, number};
use crate::viewer::readers::is_by_hand;

/// The most keys on a page that have left the index.
const REMOVED_MAX: usize = 2;

/// Returns the position of the last key that a person has written, or else of the first key.
pub(super) fn default_key(index: &IndexView) -> u64 {
    let mut rows = index.rows.iter().rev();
    let by_hand = rows.find(|row| row.revisions.iter().flat_map(|it| &it.label).any(is_by_hand));
    by_hand.map_or(0, |row| row.position)
}

/// Describes the page that has the key at a position, without the revisions above `limit`.
pub(super) fn view(
    store: &Store<DiskBackend>,
    query: &Query,
    position: u64,
    limit: u64,
) -> KeyIndexView {
    let (index, keys) = (store.index(), store.index().len() as u64);
    let first = position.min(keys.saturating_sub(1)) / KeyIndexView::KEYS * KeyIndexView::KEYS;
    let revision = store.revision().min(i64::try_from(limit).unwrap_or(i64::MAX));
    let compacted = store.compact_revision().max(0);
    let listed = Listed {
        at: query.cut.unwrap_or(0).min(revision).max(compacted),
        until: query.until.unwrap_or(i64::MAX).min(revision),
        label: &|revision| label(revision, &|name| store.backend().get(Bucket::Key, name)),
    };
    let dropped = dropped_rows::stored(store, listed.until);
    let mut rest = (0..).zip(index.iter()).skip_while(|(position, _)| *position < first).peekable();
    let start = rest.peek().filter(|_| first > 0).map(|(_, (key, _))| *key);
    let mut rows: Vec<(&Bytes, Lifeline)> = Vec::new();
    while let Some((position, (key, history))) =
        rest.next_if(|(at, _)| *at < first + KeyIndexView::KEYS)
    {
        let line = Lifeline { position: Some(position), ..indexed(store, key, history, &listed) };
        rows.push((key, line));
    }
    let end = rest.next().map(|(_, (key, _))| key);
    let is_here = |key: &&Bytes| Some(*key) >= start && end.is_none_or(|end| *key < end);
    let removed = dropped.keys().filter(is_here).filter(|key| index.key(key).is_none());
    rows.extend(removed.take(REMOVED_MAX).map(|key| (key, named(key))));
    ordered::sort_by_key(&mut rows, |(key, _)| *key);
    let rows =
        rows.into_iter().map(|(key, line)| after(dropped.get(key).map_or(&[], |it| it), line));
    // A later key is in the index of a starting server, which is ahead of the stage.
    let rows = rows.filter(|line| query.until.is_some() || !line.history.changes.is_empty());
    KeyIndexView {
        rows: rows.collect(),
        first,
        keys,
        revision,
        compacted,
        at: listed.at,
        compaction: compaction(store),
        vacated: vacated(store, listed.until, &is_here),
        watches: Vec::new(),
    }
}

/// Describes the keys that `keys` has from a range of a data directory, up to the revision `until`, with a compaction
/// previewed at `cut`.
pub fn history_view<B: Backend>(
    store: &Store<B>,
    range: &KeyRange,
    keys: &StoreView,
    (cut, until): (Option<i64>, Option<i64>),
) -> KeyIndexView {
    let listed = Listed {
        at: cut.unwrap_or(0).min(keys.revision).max(keys.compact_revision),
        until: until.unwrap_or(i64::MAX),
        label: &|_| Some(Label::Other("put".to_owned())),
    };
    let first = usize::try_from(keys.first).unwrap_or(usize::MAX);
    let shown = store.index().histories(range).skip(first).take(keys.keys.len());
    let rows = shown.zip(keys.first..).map(|((key, index), position)| Lifeline {
        position: Some(position),
        ..indexed(store, key, index, &listed)
    });
    KeyIndexView {
        rows: rows.collect(),
        first: keys.first,
        keys: keys.total,
        revision: keys.revision,
        compacted: keys.compact_revision,
        at: listed.at,
        ..KeyIndexView::default()
    }
}

/// Lists the newest revisions that a page had before the last commit deleted their rows.
fn vacated(store: &Store<DiskBackend>, until: i64, is_here: &dyn Fn(&&Bytes) -> bool) -> Vec<i64> {
    let before = dropped_rows::stored_before(store, until);
    let own = before.iter().filter(|(key, _)| is_here(key));
    let (kept, removed): (Vec<_>, Vec<_>) =
        own.partition(|(key, _)| store.index().key(key).is_some());
    let shown = kept.into_iter().chain(removed.into_iter().take(REMOVED_MAX));
    let mut revisions: Vec<i64> =
        shown.flat_map(|(_, changes)| changes).map(|change| change.revision).collect();
    revisions.sort_unstable();
    revisions.dedup();
    revisions.split_off(revisions.len().saturating_sub(CHANGES_MAX))
}

fn named(key: &[u8]) -> Lifeline {
    Lifeline {
        key: excerpt(key),
        position: None,
        lease: 0,
        history: KeyHistory::default(),
        older: 0,
    }
}

fn indexed<B: Backend>(
    store: &Store<B>,
    key: &[u8],
    index: &KeyIndex,
    listed: &Listed<'_>,
) -> Lifeline {
    let (history, mut all) = (row(store, index, listed), 0);
    index.each_revision(|revision| all += u64::from(revision.main <= listed.until));
    let lease = lease(store, index.modified());
    Lifeline { lease, older: all - history.changes.len() as u64, history, ..named(key) }
}

/// Puts the revisions that only the file has before those in the index.
fn after(dropped: &[ChangeView], mut line: Lifeline) -> Lifeline {
    let changes = &mut line.history.changes;
    let hidden = dropped.len().saturating_sub(CHANGES_MAX - changes.len());
    changes.splice(..0, dropped[hidden..].iter().cloned());
    Lifeline { older: line.older + hidden as u64, ..line }
}

fn compaction(store: &Store<DiskBackend>) -> Option<CompactionView> {
    let progress = store.compaction_progress()?;
    let finished = meta_number(&committed(store.backend()), "finishedCompactRev");
    let is_committed = finished >= Some(number(progress.revision));
    Some(CompactionView {
        revision: progress.revision,
        stage: match progress.stage {
            CompactionState::Queued => CompactionPhase::Queued,
            CompactionState::Index => CompactionPhase::Index,
            CompactionState::Backend(revision) => CompactionPhase::Backend(revision),
            CompactionState::Finished if is_committed => CompactionPhase::Finished,
            CompactionState::Finished => CompactionPhase::Commit,
        },
        waiting: store.compactions().count().saturating_sub(1) as u64,
        kept: progress.kept,
        batches: progress.batches,
        deleted: progress.deleted,
    })
}
