//! Corrects a backend's revisions from the WAL that wrote them.
//!
//! A damaged revision gets the WAL's value, a missing revision is restored, and a revision that no entry wrote is
//! removed. An intact revision with a different value is kept and reported, because the WAL may be the side with a
//! different history.

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message as _;

use crate::State;
use crate::read::rows::{main_of, rows_at};
use crate::state::divergence::{Divergence, RowMatch};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Store};
use etcd::proto::mvccpb::KeyValue;

/// A corrected store and its changes.
pub(super) struct Correction {
    pub(super) store: Store<FileBackend>,
    /// The revisions that were corrected, in no particular order.
    pub(super) changed: Vec<i64>,
    /// The revisions that were kept although the WAL has a different value, each with the key in the WAL.
    pub(super) kept: BTreeMap<i64, Bytes>,
    /// The first revision that was compared. Earlier revisions may have been compacted.
    pub(super) first: i64,
}

/// Corrects a store from the replayed state `made`, up to the `last` revision that they share. Returns `None` if the
/// result is not a valid store.
///
/// If pages are lost, all uncompacted revisions are restored. Otherwise only revisions that the store certainly had are
/// restored, because a truncated WAL can produce revisions that the store never had.
pub(super) fn correct(
    store: &Store<FileBackend>,
    made: &State,
    last: i64,
    are_pages_lost: bool,
) -> Option<Correction> {
    let (there, log) = (store.backend(), made.store());
    let compact = log.compact_revision().max(store.compact_revision());
    let is_compacted_alike = log.compact_revision() == store.compact_revision() && compact <= last;
    // Compacted revisions may remain until the compaction finishes.
    let is_complete = store.compactions().next().is_none();
    let end = (last == i64::MAX).then(|| store.revision());
    // In a later term, a write that the WAL has lost may have replaced or deleted a compacted row.
    let is_one_history = made.is_of_first_term(compact) || end == Some(log.revision());
    let is_exact = is_compacted_alike && (are_pages_lost || (is_complete && is_one_history));
    let first = if is_exact { 0 } else { compact + 1 };
    // Whether the last tombstone remains depends on the release that compacted.
    let is_left = |key: &[u8]| {
        let is_deletion = Revision::from_bytes(key).is_some_and(|stored| stored.tombstone);
        is_deletion && main_of(key) <= compact && !are_pages_lost
    };
    let (mut backend, mut changed, mut kept) = (there.clone(), Vec::new(), BTreeMap::new());
    let mut divergence = Divergence::new(made, (!are_pages_lost).then_some(compact), end);
    there.each(Bucket::Key, &mut |key, value| {
        let revision = main_of(key);
        // A replay that starts later only copies the earlier rows, and may compact them differently if one is damaged.
        if revision > last || (2..=made.begins_after()).contains(&revision) {
            return;
        }
        let right = log.backend().get(Bucket::Key, key);
        let is_compacting = !is_complete && revision <= compact;
        if right.is_none() && (revision < first || is_left(key) || is_compacting) {
            return;
        }
        // Salvaging can bring compacted rows back from free pages.
        let is_salvaged = are_pages_lost && right.is_none() && revision <= compact;
        let found = if is_salvaged {
            RowMatch::Damaged
        } else {
            divergence.take(key, value, right.as_ref())
        };
        match (found, right) {
            (RowMatch::Same, _) => {}
            (RowMatch::Another, right) => {
                kept.insert(revision, key_of(right.as_deref().unwrap_or(value)));
            }
            (RowMatch::Damaged, Some(right)) => {
                backend.put(Bucket::Key, key, right);
                changed.push(revision);
            }
            (RowMatch::Damaged, None) => {
                backend.delete(Bucket::Key, key);
                changed.push(revision);
            }
        }
    });
    let corrected = backend.clone();
    log.backend().each(Bucket::Key, &mut |key, value| {
        let revision = main_of(key);
        let is_covered = (first..=last).contains(&revision);
        if !is_covered || is_left(key) || there.get(Bucket::Key, key).is_some() {
            return;
        }
        let is_part_there = || !rows_at(&corrected, revision).is_empty();
        if are_pages_lost || divergence.is_applied(revision, is_part_there()) {
            backend.put(Bucket::Key, key, Bytes::copy_from_slice(value));
            changed.push(revision);
        } else if revision <= store.revision() {
            kept.entry(revision).or_insert_with(|| key_of(value));
        }
    });
    let mut right = Store::restore(backend, store.rules()).ok()?;
    right.set_consistent_index(store.consistent_index());
    Some(Correction { store: right, changed, kept, first })
}

fn key_of(row: &[u8]) -> Bytes {
    KeyValue::decode(row).unwrap_or_default().key
}
