//! Decides whether the valid rows in any page of a database contradict a replay.
//!
//! Pages have no checksums, so a row that differs is either damaged or from another history. It counts as damaged only if
//! it has kept its length, most rows agree, an intact tree lacks no other row, and the WAL cannot have been cut before it.

use std::collections::BTreeMap;

use phrase::{Phrase, say};

use super::{Replay, equal};
use crate::DataDir;
use crate::read::leaves::each_whole_row;
use crate::read::rows::{compacted, digest, rows_at};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Store};

/// A row's revision, and whether it is a tombstone.
type Name = (Revision, bool);
/// The length and the digest of a row.
type Contents = (usize, u128);

#[derive(Default)]
pub(super) struct Remains {
    /// The copies of each row. Compared rows are removed.
    rows: BTreeMap<Name, Vec<Contents>>,
    tree: Option<Tree>,
    pub(super) matching: usize,
    /// The puts among them. A tombstone has only a key, so an unrelated one can match.
    pub(super) matching_puts: usize,
    /// The revisions that differ, and whether damage can explain it.
    differing: Vec<(i64, bool)>,
    /// The rows that no page has, in order.
    absent: Vec<Revision>,
    /// The revisions that an intact tree has applied and lacks.
    skipped: Vec<i64>,
    /// The revisions after which the WAL may have been cut and continued.
    pub(super) cuts: Vec<i64>,
    /// Whether the replay has had the tree's leases, users and roles.
    has_same_buckets: bool,
}

/// A database whose root page is readable.
struct Tree {
    backend: FileBackend,
    index: u64,
    compacted: i64,
    is_intact: bool,
    /// False if the other meta page is unreadable, and may have had a later commit.
    is_newest: bool,
}

impl Remains {
    pub(super) fn of(directory: &DataDir) -> Remains {
        let mut remains = Remains::default();
        let Ok(file) = directory.backend() else { return remains };
        each_whole_row(&file, &mut |at, row| {
            let copies = remains
                .rows
                .entry((at.revision, at.tombstone))
                .or_insert_with(|| Vec::with_capacity(1));
            let copy = contents(row);
            if copies.last() != Some(&copy) {
                copies.push(copy);
            }
        });
        if let (Ok(backend), Ok(index @ 1..)) =
            (FileBackend::new(file.file().clone()), file.consistent_index())
        {
            let is_intact = file.file().check().problems.is_empty();
            remains.tree = Some(Tree {
                compacted: compacted(&backend),
                backend,
                index,
                is_intact,
                is_newest: file.file().previous_root().is_some(),
            });
        }
        remains
    }

    /// An empty backend. It shares equal values with the file, so they need not fit in memory.
    pub(super) fn empty_backend(&self) -> FileBackend {
        self.intact_tree().map(|tree| tree.backend.emptied()).unwrap_or_default()
    }

    fn intact_tree(&self) -> Option<&Tree> {
        self.tree.as_ref().filter(|tree| tree.is_intact)
    }

    /// Whether the replay has had the tree's leases, users and roles. `None` without a tree that reaches entry `first`.
    pub(super) fn confirms_buckets(&self, first: u64) -> Option<bool> {
        self.tree.as_ref().filter(|tree| tree.index >= first).map(|_| self.has_same_buckets)
    }

    /// Whether the traces of a cut could be in lost pages.
    pub(super) fn may_hide_cut(&self) -> bool {
        !self.cuts.is_empty() && !self.has_last_commit()
    }

    pub(super) fn has_last_commit(&self) -> bool {
        self.intact_tree().is_some_and(|tree| tree.is_newest)
    }

    fn take(&mut self, name: &[u8], row: &[u8]) {
        let Some(at) = Revision::from_bytes(name) else { return };
        match self.rows.remove(&(at.revision, at.tombstone)) {
            None => self.absent.push(at.revision),
            Some(copies) if copies.contains(&contents(row)) => {
                self.matching += 1;
                self.matching_puts += usize::from(!at.tombstone);
            }
            Some(copies) => self
                .differing
                .push((at.revision.main, copies.iter().any(|copy| copy.0 == row.len()))),
        }
    }

    /// Compares a whole state.
    pub(super) fn take_all(&mut self, state: &Replay) {
        state.store().backend().each(Bucket::Key, &mut |name, row| self.take(name, row));
        self.take_buckets(state);
    }

    /// Compares what the last entry did to a store at revision `before`. Returns whether a page has one of its rows.
    pub(super) fn take_entry(&mut self, replay: &Replay, before: i64, is_write: bool) -> bool {
        let (matching, absent, revision) = (self.matching, self.absent.len(), before + 1);
        for (name, row) in rows_at(replay.store().backend(), revision) {
            self.take(&name, &row);
        }
        let is_stored = self.matching > matching;
        if self.absent.len() > absent
            && self
                .intact_tree()
                .is_some_and(|tree| replay.index <= tree.index && revision > tree.compacted)
        {
            self.skipped.push(revision);
            self.differing.extend(is_stored.then_some((revision, false)));
        }
        if !is_write || self.tree.as_ref().is_some_and(|tree| tree.index == replay.index) {
            self.take_buckets(replay);
        }
        is_stored
    }

    /// Before 3.5, these buckets can be ahead of the consistent index.
    fn take_buckets(&mut self, state: &Replay) {
        if let Some(tree) =
            self.tree.as_ref().filter(|tree| !self.has_same_buckets && state.index >= tree.index)
        {
            self.has_same_buckets = equal::small_buckets(&tree.backend, state.store().backend())
                && equal::hashes(&tree.backend, state);
        }
    }

    /// Forgets the rows after a revision.
    pub(super) fn truncate(&mut self, last: i64) {
        self.rows.retain(|(at, _), _| at.main <= last);
    }

    /// Returns the revisions that are damaged, or the contradiction. The replay has ended with `store`, and has had all
    /// rows after revision `since`.
    pub(super) fn judge(
        mut self,
        store: &Store<FileBackend>,
        since: i64,
    ) -> Result<Vec<i64>, Phrase> {
        let end = store.revision();
        for (name, copies) in self.rows.iter().filter(|(name, _)| name.0.main > since) {
            let revision = name.0.main;
            match misnamed(*name, copies, store.backend()) {
                Some(own) if revision != end + 1 => {
                    self.skipped.retain(|skipped| *skipped != own);
                    self.differing.push((revision.max(own), true));
                }
                _ if revision > end => {
                    return Err(say!(
                        "the database continues after revision {end}, where the replay ends"
                    ));
                }
                _ => return Err(other_write(revision)),
            }
        }
        let may_be_damage = self.differing.len() < self.matching && self.skipped.is_empty();
        if let Some((revision, _)) = self.differing.iter().find(|it| !(may_be_damage && it.1)) {
            return Err(other_write(*revision));
        }
        match self.trace_of_cut(store) {
            Some(what) => Err(say!(
                "the database and the WAL differ in {what}. That is damage, or etcd cut the WAL at a restart and continued it"
            )),
            None => Ok(self.differing.iter().map(|it| it.0).collect()),
        }
    }

    /// After a cut, the database has changes that the WAL lacks, and skips the first entries of the next term. If clients
    /// repeat a write, any later revision can be the first to show it.
    fn trace_of_cut(&self, store: &Store<FileBackend>) -> Option<Phrase> {
        let cut = *self.cuts.first()?;
        let differing = self.differing.iter().map(|it| it.0).filter(|revision| *revision > cut);
        let skipped = self.skipped.iter().copied().filter(|revision| *revision > cut);
        let compacted = self.intact_tree().map_or(0, |tree| tree.compacted);
        let is_kept = |at: &&Revision| store.backend().get(Bucket::Key, &at.to_bytes()).is_some();
        let deleted = self
            .absent
            .iter()
            .take_while(|at| at.main <= compacted)
            .filter(is_kept)
            .map(|at| at.main);
        let unrequested = (compacted > store.compact_revision().max(0)).then_some(compacted);
        match differing.chain(skipped).chain(deleted).chain(unrequested).next() {
            Some(revision) => Some(say!("revision {revision}")),
            None => (self.tree.is_some() && !self.has_same_buckets)
                .then(|| say!("the last entry, the leases, the users or the roles")),
        }
    }
}

/// Returns the revision at which the replay has this row, if that name is one bit away. No row repeats its sub revision,
/// and a tombstone has no revision at all, so such a row stays valid.
fn misnamed((at, is_tombstone): Name, copies: &[Contents], replay: &FileBackend) -> Option<i64> {
    let flipped = |bit: u8| {
        [Revision::new(at.main ^ (1 << bit), at.sub), Revision::new(at.main, at.sub ^ (1 << bit))]
    };
    let is_it = |other: &Revision| {
        let name: &[u8] =
            if is_tombstone { &other.to_tombstone_bytes() } else { &other.to_bytes() };
        replay.get(Bucket::Key, name).is_some_and(|row| copies == [contents(&row)])
    };
    (0..63).flat_map(flipped).find(is_it).map(|own| own.main)
}

fn contents(row: &[u8]) -> Contents {
    (row.len(), digest(row))
}

pub(super) fn other_write(revision: i64) -> Phrase {
    say!("the database has another write at revision {revision}")
}
