//! Describes the key index: its size, and the revisions of the keys that changed last.

use ::etcd::mvcc::key_index::KeyIndex;
use ::etcd::mvcc::{Backend, Bucket, DiskBackend, Revision, Row, Store};
use files::report::excerpt;
use sim::view::{IndexRow, IndexView, Tile, TileState};

use super::revisions::{label, number, tiles};
use crate::viewer::readers::{LABELS, Subject, is_by_hand, is_filler, newest};

/// The labels in a long history that a workload wrote. They have no color, but would be half of the view's size.
const WORKLOAD_LABELS: usize = 3;

/// Describes the index without the revisions above `limit`.
pub(super) fn view(subject: &Subject<'_>, store: &Store<DiskBackend>, limit: u64) -> IndexView {
    let (mut keys, mut revisions) = (0, 0);
    let changed = (0..).zip(store.index().iter()).filter_map(|(position, (key, history))| {
        let (count, last) = count_up_to(history, limit)?;
        (keys, revisions) = (keys + 1, revisions + count);
        Some((last, (position, key, history)))
    });
    let read = |revision| label(revision, &|name| store.backend().get(Bucket::Key, name));
    let rows = newest(changed).into_iter().map(|(_, (position, key, history))| {
        let own = up_to(history, limit);
        let lease = own.last().map_or(0, |newest| lease(store, *newest));
        let revisions = folded(tiles(&own, TileState::Plain, &read));
        IndexRow { key: excerpt(key), position, lease, revisions }
    });
    IndexView { rows: rows.collect(), keys, gauge: subject.gauge(subject.levels.state, revisions) }
}

/// Returns the lease of a revision, or 0 for none. A tombstone has none.
pub(super) fn lease<B: Backend>(store: &Store<B>, revision: Revision) -> i64 {
    let bytes = store.backend().get(Bucket::Key, &revision.to_bytes());
    bytes.and_then(|bytes| Some(Row::read(&bytes)?.lease)).unwrap_or(0)
}

fn folded(mut tiles: Vec<Tile>) -> Vec<Tile> {
    if tiles.len() > LABELS && !tiles.iter().filter_map(|tile| tile.label.as_ref()).any(is_by_hand)
    {
        while tiles.len() > 1 + WORKLOAD_LABELS {
            let next = tiles.remove(1);
            tiles[0].join(&next);
        }
    }
    tiles
}

fn up_to(history: &KeyIndex, limit: u64) -> Vec<Revision> {
    let mut revisions = history.revisions();
    revisions.retain(|revision| number(revision.main) <= limit);
    revisions
}

/// Returns the number of a key's revisions and the last of them, if it has any.
fn count_up_to(history: &KeyIndex, limit: u64) -> Option<(u64, u64)> {
    let last = number(history.modified().main);
    if last <= limit {
        return Some((history.len() as u64, last));
    }
    let revisions = up_to(history, limit);
    Some((revisions.len() as u64, number(revisions.last()?.main)))
}

pub(super) fn newest_key(store: &Store<DiskBackend>) -> Option<Vec<u8>> {
    let newest =
        store.index().iter().max_by_key(|(key, history)| (!is_filler(key), history.modified()));
    newest.map(|(key, _)| key.to_vec())
}

/// Lists all revisions in ascending order.
pub(super) fn revisions(store: &Store<DiskBackend>) -> Vec<Revision> {
    let mut all = Vec::new();
    for (_, history) in store.index().iter() {
        history.each_revision(|revision| all.push(revision));
    }
    all.sort_unstable();
    all
}
