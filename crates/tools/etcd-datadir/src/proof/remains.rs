//! Decides whether the valid rows in any page of a database contradict a replay.
//!
//! Pages have no checksums, so a row that differs is either damaged or from another history. It counts as damaged only if
//! it has kept its length, most rows agree, an intact tree lacks no other row, and the WAL cannot have been cut before it.

use std::collections::BTreeMap;

use phrase::{Phrase, say};

use super::{Fit, Origin, Replay, Source, equal};
use crate::DataDir;
use crate::read::differences::{has_old_page, is_filled};
use crate::read::earlier_data::Signs;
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
    /// The first of those of which it has some rows.
    partial: Option<i64>,
    /// The first revision after which the WAL may have been cut and continued.
    pub(super) cut: Option<i64>,
    pub(super) signs: Signs,
    /// The index and the compact revision at which the replay starts.
    start: (u64, i64),
    /// Whether a row differs from that start, and either of the two could be the damaged one.
    is_start_disputed: bool,
    /// Whether the replay has had the tree's leases, users and roles.
    has_same_buckets: bool,
}

/// A database whose root page is readable.
struct Tree {
    backend: FileBackend,
    index: u64,
    compacted: i64,
    is_intact: bool,
    /// Whether it hides no write. An invalid row can be any write, and an unreadable meta page can be a later commit.
    is_complete: bool,
}

impl Remains {
    pub(super) fn of(directory: &DataDir) -> Remains {
        let mut remains = Remains::default();
        let Ok(file) = directory.backend() else { return remains };
        let has_valid_rows = each_whole_row(&file, &mut |at, row| {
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
                is_complete: has_valid_rows && file.file().previous_root().is_some(),
            });
        }
        remains
    }

    /// An empty backend. It shares equal values with the file, so they need not fit in memory.
    pub(super) fn empty_backend(&self) -> FileBackend {
        self.intact_tree().map_or_default(|tree| tree.backend.emptied())
    }

    fn intact_tree(&self) -> Option<&Tree> {
        self.tree.as_ref().filter(|tree| tree.is_intact)
    }

    fn take(&mut self, name: &[u8], row: &[u8]) {
        // The row of a revision bump comes from this database, so it is no evidence.
        let Some(at) = Revision::from_bytes(name).filter(|_| !row.is_empty()) else { return };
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

    /// Compares the state from which a replay starts.
    pub(super) fn take_start(&mut self, state: &Replay) {
        self.start = (state.index, state.store().compact_revision());
        state.store().backend().each(Bucket::Key, &mut |name, row| {
            let before = self.differing.len();
            self.take(name, row);
            if self.differing.len() > before {
                let own = self.tree.as_ref().and_then(|tree| tree.backend.get(Bucket::Key, name));
                self.is_start_disputed |=
                    !own.is_some_and(|own| is_filled(&own, row) || has_old_page(&own, row));
            }
        });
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
            self.partial = self.partial.or(is_stored.then_some(revision));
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
            self.has_same_buckets = equal::other_bucket(&tree.backend, state.store().backend())
                .is_none()
                && equal::hashes(&tree.backend, state);
        }
    }

    /// Forgets the rows after a revision.
    pub(super) fn truncate(&mut self, last: i64) {
        self.rows.retain(|(at, _), _| at.main <= last);
    }

    /// Adds the doubts about a source whose replay has ended.
    pub(super) fn judge(mut self, mut source: Source<'_>) -> Source<'_> {
        let other_history = self.take_rest(source.state.store()).err();
        let difference = self.difference(source.state.store());
        let is_close = self.differing.len() < self.matching
            && self.cut.is_none_or(|cut| self.differing.iter().all(|it| it.0 <= cut));
        let doubt = self.doubt(source.origin);
        if self.is_start_disputed && source.origin == Origin::Backup {
            source.fit = source.fit.min(Fit::Possible);
        }
        source
            .doubted(Fit::Contradicted, other_history)
            .doubted(if is_close { Fit::Possible } else { Fit::Contradicted }, difference)
            .doubted(Fit::Good, doubt)
    }

    /// What too little of the database is left to show.
    fn doubt(&self, origin: Origin) -> Option<Phrase> {
        let has_all_writes = self.intact_tree().is_some_and(|tree| tree.is_complete);
        let has_buckets = self.tree.as_ref().is_some_and(|tree| tree.index >= self.start.0);
        if origin == Origin::Backup && has_buckets && !self.has_same_buckets {
            Some(say!("it has other leases, users or roles"))
        } else if origin == Origin::Backup && self.start.0 == 0 && !has_all_writes {
            // No entry ties the backup of a restore to the WAL. Another backup can have the same keys.
            Some(say!("the database does not show that it was restored from this file"))
        } else if self.cut.is_some() && !has_all_writes {
            Some(say!(
                "a restart can cut the WAL, and only an intact database shows that it did not"
            ))
        } else if self.has_same_buckets && (has_all_writes || self.matching_puts > 0) {
            None
        } else {
            // Earlier keys would have shifted every revision.
            let may_have_keys = origin != Origin::Wal || self.matching_puts == 0;
            self.signs
                .of_keys
                .clone()
                .filter(|_| may_have_keys)
                .or_else(|| self.signs.other.clone())
        }
    }

    /// Fails if a page has a row that the replay never wrote.
    fn take_rest(&mut self, store: &Store<FileBackend>) -> Result<(), Phrase> {
        let end = store.revision();
        for (name, copies) in self.rows.iter().filter(|(name, _)| name.0.main > self.start.1) {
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
        Ok(())
    }

    /// A difference that damage does not certainly explain.
    fn difference(&self, store: &Store<FileBackend>) -> Option<Phrase> {
        let may_be_damage = self.differing.len() < self.matching && self.skipped.is_empty();
        let other = self.differing.iter().find(|it| !(may_be_damage && it.1)).map(|it| it.0);
        let partial =
            self.partial.map(|revision| say!("the database lacks part of revision {revision}"));
        other.map(other_write).or(partial).or_else(|| {
            let what = self.trace_of_cut(store)?;
            Some(say!("the database and the WAL differ in {what}, through damage or a restart that cut the WAL"))
        })
    }

    /// After a cut, the database has changes that the WAL lacks, and skips the first entries of the next term. If clients
    /// repeat a write, any later revision can be the first to show it.
    fn trace_of_cut(&self, store: &Store<FileBackend>) -> Option<Phrase> {
        let cut = self.cut?;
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

fn other_write(revision: i64) -> Phrase {
    say!("the database has another write at revision {revision}")
}
