//! Finds the rows that belong to a consistent index, if the root page and the leaves come from different commits.
//!
//! The root page has the index, and the rows can end before or after it. etcd then skips entries, or applies them twice.
//! The rows at the index come from a complete WAL, from a replay after the last row, or from cutting off the later rows.
//! A result counts only if the WAL leads from it to every later row in any page, byte for byte. So no row is lost.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use bytes::Bytes;

use super::compaction::{before_compaction, predates_compaction};
use super::position::{Misfit, Position, SURE_IF_DISTINCT};
use crate::read::leaves::{each_row, revision_of};
use crate::read::request::{compacts_at, v3_request};
use crate::read::rows::{compacted, main_of, rows_at, with_other_buckets};
use crate::read::wal::until;
use crate::read::whole_history;
use crate::read::writes::Writes;
use crate::verify::sequence;
use crate::{BackendFile, DataDir, State};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Store};

/// Each cut costs a replay. Only denied or failed requests that repeat a write leave several.
const CUTS_TRIED: usize = 8;

/// A store as of its consistent index.
pub(crate) struct Realigned {
    pub(crate) store: Store<FileBackend>,
    /// The rows of all pages, which show how the later entries took effect.
    pub(crate) witness: FileBackend,
    /// The entry that wrote the newest row.
    pub(crate) committed: u64,
    /// Whether the WAL has also supplied the compacted rows.
    pub(crate) is_from_the_first: bool,
}

/// Realigns the readable contents `tree` of `file`. Returns `None` if they fit their index, or nothing is proven.
pub(crate) fn realigned(
    directory: &DataDir,
    file: &BackendFile,
    tree: &Store<FileBackend>,
) -> Option<Realigned> {
    let misfit = Misfit::of(directory, tree, tree.consistent_index())?;
    let is_complete = whole_history::check(directory, Some(misfit.log.first()?.index)).is_ok();
    let earlier = predates_compaction(directory, tree).then(|| before_compaction(tree)).flatten();
    let all = with_detached_rows(file, earlier.as_ref().unwrap_or(tree))?;
    let search = Search { misfit, all, compacted: compacted(tree.backend()) };
    is_complete.then(|| search.with_complete_log()).flatten().or_else(|| search.with_own_rows())
}

/// Whether entries after `index` have written the last rows of a store.
pub(crate) fn is_ahead(directory: &DataDir, store: &Store<FileBackend>, index: u64) -> bool {
    is_first_ahead(&positions(directory, store, index))
}

/// Whether the last rows of a store are ahead of entry `index`, or contradict it and fit several other entries.
pub(super) fn is_displaced(directory: &DataDir, store: &Store<FileBackend>, index: u64) -> bool {
    let positions = positions(directory, store, index);
    is_first_ahead(&positions) || positions.contains(&Position::Repeated)
}

/// The first position that names a side of the index decides.
fn is_first_ahead(positions: &[Position]) -> bool {
    matches!(positions.iter().find(|it| **it != Position::Repeated), Some(Position::Ahead(_)))
}

/// Places the last row by all rows that lead up to it, and then by a few: damaged or estimated rows can come before those.
fn positions(directory: &DataDir, store: &Store<FileBackend>, index: u64) -> Vec<Position> {
    let Some(misfit) = Misfit::of(directory, store, index) else { return Vec::new() };
    let run = uncompacted(store).rev().take_while(|at| has_revision(store, *at));
    let (Some(first), last) = (run.last(), store.revision()) else { return Vec::new() };
    let starts = [first, first.max(last - SURE_IF_DISTINCT + 1)];
    starts.into_iter().filter_map(|first| misfit.position(store, first..=last)).collect()
}

struct Search<'a> {
    misfit: Misfit<'a>,
    /// The tree, with the uncompacted rows of all other pages.
    all: Store<FileBackend>,
    /// The compact revision in the root page.
    compacted: i64,
}

impl Search<'_> {
    fn with_complete_log(&self) -> Option<Realigned> {
        let empty = Store::restore(self.all.backend().emptied(), self.all.rules()).ok()?;
        let made = self.replay(empty, self.misfit.index)?;
        Some(Realigned { is_from_the_first: true, ..self.proven(made)? })
    }

    fn with_own_rows(&self) -> Option<Realigned> {
        let (all, index) = (&self.all, self.misfit.index);
        let last = uncompacted(all).take_while(|at| has_revision(all, *at)).last()?;
        let from = |revision, entry| self.proven(self.replay(self.cut(revision, entry)?, index)?);
        match self.misfit.position(all, *uncompacted(all).start()..=last)? {
            // The last revision is written again, because a lost page may have a part of it.
            Position::Applied(entry) => {
                self.can_repeat(entry).then(|| from(last - 1, entry - 1))?
            }
            Position::Repeated => None,
            Position::Ahead(cuts) if cuts.len() > CUTS_TRIED => None,
            Position::Ahead(cuts) => {
                let mut proven = cuts.into_iter().filter_map(|revision| from(revision, index));
                proven.next().filter(|_| proven.next().is_none())
            }
        }
    }

    /// Whether the applied entries from `first` on write the same rows with the root page's later leases and users.
    fn can_repeat(&self, first: u64) -> bool {
        let mut used = BTreeSet::new();
        let entries = self.entries(first - 1, self.misfit.index);
        !self.misfit.may_refuse
            && entries.filter_map(|entry| v3_request(&entry)).all(|request| {
                let depends_on_time = request.lease_revoke.is_some()
                    || request.lease_grant.as_ref().is_some_and(|grant| used.contains(&grant.id));
                used.extend(Writes::of(*request).puts().map(|put| put.lease));
                !depends_on_time
            })
    }

    /// The rows up to `revision` as a store that has applied entry `index`. Returns `None` if rows are missing.
    fn cut(&self, revision: i64, index: u64) -> Option<Store<FileBackend>> {
        let mut backend = self.all.backend().clone();
        self.all.backend().each(Bucket::Key, &mut |name, _| {
            if main_of(name) > revision {
                backend.delete(Bucket::Key, name);
            }
        });
        let store = self.store(backend, index)?;
        (store.revision() == revision && !sequence::has_new_flaws(&store)).then_some(store)
    }

    /// Accepts a replay up to the consistent index, if it leads to every row. The other buckets stay as the tree has them.
    fn proven(&self, made: State) -> Option<Realigned> {
        let (witness, at_index) = (self.all.backend().clone(), made.store().revision());
        self.has_compaction(made.store()).then_some(())?;
        self.has_rows(&made, 0..=at_index).then_some(())?;
        let backend = with_other_buckets(made.compacted().store().backend(), &witness);
        let store = self.store(backend, self.misfit.index)?;
        let end = self.replay(store.clone(), u64::MAX)?;
        let committed = end.entry_of(self.all.revision()).unwrap_or(0);
        self.has_rows(&end, at_index + 1..=i64::MAX).then_some(Realigned {
            store,
            witness,
            committed,
            is_from_the_first: false,
        })
    }

    /// A truncated WAL can lack the root page's compaction, and with it the deletions before it.
    fn has_compaction(&self, made: &Store<FileBackend>) -> bool {
        let Misfit { log, index, .. } = self.misfit;
        // etcd 3.4 schedules a compaction without raising the consistent index.
        let is_next = || compacts_at(&log[until(log, index).len()..], self.compacted);
        made.compact_revision().max(0) >= self.compacted
            || (made.revision() >= self.compacted && is_next())
    }

    fn has_rows(&self, made: &State, revisions: RangeInclusive<i64>) -> bool {
        let (written, mut has_all) = (made.store().backend(), true);
        self.all.backend().each(Bucket::Key, &mut |name, row| {
            has_all &= !revisions.contains(&main_of(name))
                || written.get(Bucket::Key, name).is_some_and(|it| it == row);
        });
        has_all
    }

    fn store(&self, mut backend: FileBackend, index: u64) -> Option<Store<FileBackend>> {
        backend.put(Bucket::Meta, b"consistent_index", index.to_be_bytes().to_vec().into());
        Store::restore(backend, self.all.rules()).ok()
    }

    fn replay(&self, store: Store<FileBackend>, last: u64) -> Option<State> {
        let entries = self.entries(store.consistent_index(), last);
        State::witnessed(store, entries, &|name| self.all.backend().get(Bucket::Key, name)).ok()
    }

    fn entries(&self, after: u64, last: u64) -> impl Iterator<Item = raft::Entry> {
        let Misfit { log, unloaded, .. } = self.misfit;
        unloaded.load_each(until(&log[until(log, after).len()..], last))
    }
}

fn uncompacted(store: &Store<FileBackend>) -> RangeInclusive<i64> {
    compacted(store.backend()).max(1).saturating_add(1)..=store.revision()
}

fn has_revision(store: &Store<FileBackend>, revision: i64) -> bool {
    !rows_at(store.backend(), revision).is_empty()
}

/// Adds the uncompacted rows of the pages outside the tree. Compacted rows could bring deleted keys back.
fn with_detached_rows(file: &BackendFile, tree: &Store<FileBackend>) -> Option<Store<FileBackend>> {
    let (mut backend, compacted) = (tree.backend().clone(), compacted(tree.backend()));
    each_row(file, &mut |name, row| {
        let is_new = main_of(name) > compacted && backend.get(Bucket::Key, name).is_none();
        if is_new && revision_of(name, row).is_some() {
            backend.put(Bucket::Key, name, Bytes::copy_from_slice(row));
        }
    });
    Store::restore(backend, tree.rules()).ok()
}
