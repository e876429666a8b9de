//! One commit of a database, and the questions that the WAL can answer about it.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::{compaction, last_rows};
use crate::read::backend::contents;
use crate::read::key_writes::KeyWrites;
use crate::read::leaves::{each_row, has_foreign_root, revision_of};
use crate::read::newest_rows::NewestRows;
use crate::read::release::release_of;
use crate::read::request::v3_request;
use crate::read::rows::{compacted, digest, main_of, newest_revision};
use crate::read::unloaded::Unloaded;
use crate::read::wal::{unloaded_log, until};
use crate::read::writes::{Writes, may_have_refused};
use crate::state::listing::Touched;
use crate::state::replay::{Booting, has_reads_or_nests};
use crate::verify::{InvalidRow, sequence};
use crate::{BackendFile, DataDir, State};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Row, Rules, Store};

/// Clients repeat their writes, so fewer revisions can also match the wrong entries. With more revisions, unrelated damage
/// could reject a tree.
pub(super) const REVISIONS_COMPARED: i64 = 32;

/// A tree whose root page is readable.
pub(super) struct Tree<'a> {
    directory: &'a DataDir,
    pub(super) file: BackendFile,
    pub(super) rows: FileBackend,
    /// Its consistent index.
    pub(super) index: u64,
    log: &'a [raft::Entry],
    unloaded: &'a Unloaded,
    reproducing: OnceCell<Option<u64>>,
}

/// Whether the pages form a tree, and each bucket has rows of its own kind.
pub(super) fn has_valid_pages(file: &BackendFile) -> bool {
    let is_valid = |bucket: Bucket| {
        let walk = contents::each(file, bucket.name(), &mut |item| {
            contents::check_pair(bucket, &item.key, &item.value)?;
            InvalidRow::of(bucket.name(), &item.key, &item.value)
                .map_or(Ok(()), |row| Err(row.record))
        });
        walk.is_ok()
    };
    file.file().check().problems.is_empty()
        && !has_foreign_root(file)
        && Bucket::ALL.into_iter().all(is_valid)
}

impl<'a> Tree<'a> {
    pub(super) fn open(directory: &'a DataDir, file: BackendFile) -> Option<Tree<'a>> {
        let (log, unloaded) = unloaded_log(directory);
        let (index, rows) =
            (file.consistent_index().ok()?, FileBackend::new(file.file().clone()).ok()?);
        let is_usable = !file.lacks_keys() && !log.is_empty();
        is_usable.then(|| Tree {
            directory,
            file,
            rows,
            index,
            log,
            unloaded,
            reproducing: OnceCell::new(),
        })
    }

    /// Whether the tree has no damage, ends where its consistent index says, and leads to all later rows in the file.
    pub(super) fn is_consistent(&self) -> bool {
        let is_intact = |store: Store<FileBackend>| {
            (self.index > 0 || store.revision() <= 1)
                && !sequence::has_new_flaws(&store)
                && !compaction::lacks_last_row(&store)
        };
        has_valid_pages(&self.file)
            && self.file.store(Rules::CURRENT).is_ok_and(is_intact)
            && self.fits(REVISIONS_COMPARED)
            && self.last_reproducing_entry().is_some()
    }

    /// Whether the last `count` revisions come from the last entries up to the consistent index.
    pub(super) fn fits(&self, count: i64) -> bool {
        let store = self.file.store(Rules::CURRENT);
        store.is_ok_and(|store| {
            last_rows::fit(&store, self.log, self.unloaded, self.may_refuse(), count)
        })
    }

    /// Whether the WAL has all entries from the tree's consistent index up to `index`.
    pub(super) fn reaches(&self, index: u64) -> bool {
        let bounds = self.log.first().zip(self.log.last());
        bounds.is_some_and(|(first, last)| {
            first.index.saturating_sub(1) <= self.index && self.index.max(index) <= last.index
        })
    }

    pub(super) fn may_refuse(&self) -> bool {
        may_have_refused(&self.rows, self.log)
    }

    /// The rows after entry `index` is applied. Compactions are not run.
    pub(super) fn rows_after(&self, index: u64) -> Option<FileBackend> {
        if index == self.index {
            return Some(self.rows.clone());
        }
        Some(self.replay(index)?.store().backend().clone())
    }

    fn replay(&self, index: u64) -> Option<State> {
        let entries = until(&self.log[until(self.log, self.index).len()..], index);
        let entries: Vec<raft::Entry> =
            self.reaches(index).then(|| self.unloaded.load_each(entries).collect())?;
        let touched = Touched::by(&entries);
        let store = self.file.store_of_keys(Rules::CURRENT, &|key| touched.contains(key)).ok()?;
        // Finding the release reads the WAL again, and only some transactions depend on it.
        let release = entries.iter().any(has_reads_or_nests).then(|| release_of(self.directory));
        let booting = release.map_or(Booting::BEFORE_3_7, |release| Booting::of(release, false));
        State::booted(store, &entries, booting).ok()
    }

    /// Visits the valid rows in any page that are newer than the tree.
    fn each_later_row(&self, visit: &mut dyn FnMut(&[u8], &[u8])) {
        let newest = newest_revision(&self.file).unwrap_or(0).max(compacted(&self.rows));
        // A small `key` bucket is a part of the root page, so only the current root leads to its newest rows.
        let Ok(current) = self.directory.backend() else { return };
        each_row(&current, &mut |name, row| {
            let is_later = main_of(name) > newest && self.rows.get(Bucket::Key, name).is_none();
            if is_later && revision_of(name, row).is_some() {
                visit(name, row);
            }
        });
    }

    /// The entry that writes the newest row in the file, or 0 if the tree has that row. Returns `None` if a replay does
    /// not reproduce every later row.
    pub(super) fn last_reproducing_entry(&self) -> Option<u64> {
        *self.reproducing.get_or_init(|| {
            let (state, mut last, mut torn) = (OnceCell::new(), Some(0), BTreeSet::new());
            self.each_later_row(&mut |name, row| {
                let state = state.get_or_init(|| self.replay(self.log.last()?.index));
                let writer = state.as_ref().and_then(|state| self.writer(state, name, row));
                torn.extend(writer.filter(|(_, is_torn)| *is_torn).map(|_| digest(row)));
                last = last.zip(writer).map(|(last, (entry, _))| entry.max(last));
            });
            last.filter(|_| torn.is_empty() || !self.has_in_single_page(&torn))
        })
    }

    /// Whether a leaf without overflow pages has one of these `rows`. Such a row is not torn.
    fn has_in_single_page(&self, rows: &BTreeSet<u128>) -> bool {
        let (file, mut found) = (self.file.file(), false);
        file.each_strewn_without_overflow(&mut |_, row| found |= rows.contains(&digest(row)));
        found
    }

    /// The entry with which a replay writes a row, and whether the row must be torn for that.
    fn writer(&self, state: &State, name: &[u8], row: &[u8]) -> Option<(u64, bool)> {
        let (written, index) =
            (state.store().backend().get(Bucket::Key, name)?, state.entry_of(main_of(name))?);
        // A value can run into an overflow page with old contents. Only a new term can begin another history.
        let term = |index| until(self.log, index).last().map(|entry| entry.term);
        let outline = |row| Row::read(row).map(|row| (row.key, row.version, row.value.len()));
        let is_torn = || outline(&written) == outline(row) && term(index) == term(self.index);
        (written == row || is_torn()).then_some((index, written != row))
    }

    /// The last revision that only pages outside the tree have, if the tree claims to have applied their entries. A
    /// snapshot of a busy server also has later rows in its free pages, but no entry of the restored server wrote those.
    pub(super) fn last_detached_revision(&self) -> Option<i64> {
        if self.last_reproducing_entry().is_some() {
            return None;
        }
        let content = |row: &[u8]| Row::read(row).map(|row| (digest(row.key), digest(row.value)));
        let (mut detached, mut last) = (BTreeSet::new(), 0);
        self.each_later_row(&mut |name, row| {
            detached.extend(content(row));
            last = last.max(main_of(name));
        });
        if self.fits(REVISIONS_COMPARED) {
            self.rows
                .each(Bucket::Key, &mut |_, row| _ = content(row).map(|it| detached.remove(&it)));
        }
        let mut applied = self
            .unloaded
            .load_each(until(self.log, self.index))
            .rev()
            .filter_map(|entry| v3_request(&entry));
        let is_applied = applied.any(|request| {
            Writes::of(*request)
                .puts()
                .any(|put| detached.contains(&(digest(&put.key), digest(&put.value))))
        });
        is_applied.then_some(last)
    }

    /// Counts the keys among `others` whose compacted row the tree lacks, although the WAL does not delete them.
    pub(super) fn missing_keys(&self, others: &NewestRows) -> usize {
        let (own, compacted) = (NewestRows::of(&self.rows), compacted(&self.rows));
        let missing = others
            .live()
            .filter(|(key, row)| row.revision.main <= compacted && own.lacks(key, row.revision));
        let missing: Vec<_> = missing.collect();
        if missing.is_empty() {
            return 0;
        }
        let writes =
            KeyWrites::of(self.unloaded.load_each(self.log), missing.iter().copied(), true);
        missing.iter().filter(|(key, _)| !writes.may_be_deleted(key)).count()
    }

    /// Whether `actual` contradicts both `expected` and the last grant or revocation of a lease up to entry `index`.
    pub(super) fn has_other_leases(
        &self,
        expected: &FileBackend,
        actual: &FileBackend,
        index: u64,
    ) -> bool {
        let mut is_granted = BTreeMap::new();
        for entry in self.log {
            let Some(request) = v3_request(entry) else { continue };
            // etcd 3.4 stores a lease without raising the consistent index, so a later entry may be applied too.
            let state = |is_granted| (entry.index <= index).then_some(is_granted);
            is_granted.extend(request.lease_grant.map(|grant| (grant.id, state(true))));
            is_granted.extend(request.lease_revoke.map(|revoke| (revoke.id, state(false))));
        }
        let differs = |(id, is_granted): (i64, Option<bool>)| {
            let has = |rows: &FileBackend| rows.get(Bucket::Lease, &id.to_be_bytes()).is_some();
            Some(has(expected)) == is_granted && Some(has(actual)) != is_granted
        };
        is_granted.into_iter().any(differs) && !self.may_refuse()
    }
}
