//! Reconciles the scheduled and finished compaction markers when they contradict each other.
//!
//! In a valid store, a compaction is scheduled before it finishes, and never beyond the last revision.

use crate::read::backend::contents::REVISIONS_OF_META;
use crate::read::rows::{main_of, with_marks};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Store};

/// Returns the backend with both markers set to the revision that was actually compacted. A compaction beyond the last
/// revision counts only if a WAL entry `is_requested` it; the last revisions are then lost.
pub(super) fn agreed(
    store: &Store<FileBackend>,
    is_requested: &dyn Fn(i64) -> bool,
) -> FileBackend {
    let backend = store.backend();
    let [began, completed] = REVISIONS_OF_META
        .map(|name| backend.get(Bucket::Meta, name).map_or(0, |value| main_of(&value)));
    // A scheduled compaction has removed nothing yet. Trust the finished marker unless all its revisions still exist.
    let is_all_there = || {
        let revisions = revisions(backend);
        let end = revisions.last().map_or(0, |last| completed.min(*last));
        let between = revisions.iter().filter(|revision| (began + 1..=end).contains(revision));
        i64::try_from(between.count()) == Ok(end - began)
    };
    let is_beyond_rows = is_requested(began) && revisions(backend).last() < Some(&began);
    let is_began = is_beyond_rows || (began < completed && is_all_there());
    with_marks(backend, if is_began { began } else { completed })
}

/// The distinct main revisions of a backend, ascending.
fn revisions(backend: &FileBackend) -> Vec<i64> {
    let mut revisions = Vec::new();
    backend.each(Bucket::Key, &mut |key, _| revisions.push(main_of(key)));
    revisions.dedup();
    revisions
}
