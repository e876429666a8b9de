//! Finds pages with old contents, which a disk leaves if it loses a write that it has acknowledged (bbolt issue 562).
//!
//! Such a page looks valid, so only other evidence shows it:
//!
//! * A commit never overwrites the tree of the previous commit. That tree plus the WAL must give the current tree.
//! * Rows never change, so a row in any page is a write that the server has applied.
//!
//! A healthy file can fail the first test too, because a commit that a crash interrupts does overwrite the older tree.
//! An earlier tree therefore replaces the current tree only if it has no damage and agrees with the WAL, and if its
//! replay reproduces every later row in the file. See [`Tree::is_consistent`]. The candidates are the tree of the other
//! meta page, and the newest [`FREED_ROOTS_TRIED`] root pages in free pages.
//!
//! If several commits have lost writes, no tree may be intact. [`realign`] then compares the rows with the WAL.
//!
//! An intact commit comes before salvage: `repair` reads the file from that tree's root, and then sees an ordinary
//! directory.

mod compaction;
mod last_rows;
mod position;
mod realign;
mod tree;

use std::cmp::Reverse;

use files::report::{DamageAt, DamageKind, Verification};
use phrase::{Phrase, Text, say, text};

pub(crate) use self::compaction::predates_compaction;
use self::realign::is_displaced;
pub(crate) use self::realign::{Realigned, is_ahead, realigned};
use self::tree::Tree;
use crate::read::leaves::{each_row, has_foreign_root, revision_of};
use crate::read::members;
use crate::read::newest_rows::NewestRows;
use crate::read::rows::{compacted, main_of};
use crate::read::wal::log_outline;
use crate::read::whole_history;
use crate::{BackendFile, DataDir};
use bolt::Salvaged;
use etcd::mvcc::{Bucket, FileBackend, Rules, Store};

/// Each root page in a free page costs several passes over the file.
const FREED_ROOTS_TRIED: usize = 6;

/// A restore sets the consistent index to the number of members.
const RESTORED_INDEX_MAX: u64 = 9;

const CAUSE: Text = text!("A page may have kept its old contents in a power failure");

/// What is wrong with a tree whose pages are all valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stale {
    /// The root page has rows instead of buckets.
    Root,
    /// An earlier commit is intact, and shows that the last commit is not.
    LastCommit(EarlierCommit),
    /// Pages outside the tree have applied revisions up to this one.
    LaterRows(i64),
    /// The rows end before or after the consistent index.
    Misaligned,
    /// The last two commits contradict each other, and the WAL fits both.
    Undecided,
}

/// An intact tree that the WAL can bring up to date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct EarlierCommit {
    /// Its root page.
    pub(crate) root: u64,
    /// Its consistent index.
    pub(crate) index: u64,
    /// The last entry that the file shows to be applied, and therefore committed.
    pub(crate) committed: u64,
}

/// Checks a member's database. [`DataDir::stale`] caches the result.
pub(crate) fn find(directory: &DataDir) -> Option<Stale> {
    let file = directory.backend().ok()?;
    if has_foreign_root(&file) {
        return Some(Stale::Root);
    }
    let current = Tree::open(directory, file.clone())?;
    let previous =
        file.file().previous_root().and_then(|root| Tree::open(directory, file.with_root(root)));
    let found = previous.and_then(|previous| compare(directory, &previous, &current));
    let found = found.or_else(|| current.last_detached_revision().map(Stale::LaterRows));
    let found = match found {
        None | Some(Stale::Undecided) if is_misaligned(directory, &file) => Stale::Misaligned,
        found => found?,
    };
    file.file().check().problems.is_empty().then_some(found)
}

fn is_misaligned(directory: &DataDir, file: &BackendFile) -> bool {
    // A restored database is also ahead of its index, but its other buckets do not belong to this WAL.
    let is_own = |tree: &Store<FileBackend>| tree.consistent_index() > RESTORED_INDEX_MAX;
    let Some(tree) = file.store(Rules::CURRENT).ok().filter(is_own) else { return false };
    let is_found = predates_compaction(directory, &tree)
        || match realigned(directory, file, &tree) {
            Some(right) => right.store.revision() != tree.revision(),
            None => is_displaced(directory, &tree, tree.consistent_index()),
        };
    is_found && members::is_listed(directory)
}

/// Whether the tree has every row of the file, and only ends before its consistent index. etcd also leaves such a file when
/// it continues a WAL that was cut.
pub(crate) fn has_only_skipped_entries(directory: &DataDir) -> bool {
    let file = directory.backend().ok().filter(|_| directory.stale() == Some(Stale::Misaligned));
    file.and_then(|file| Tree::open(directory, file)).is_some_and(|tree| {
        tree.last_reproducing_entry() == Some(0)
            && tree.file.store(Rules::CURRENT).is_ok_and(|store| {
                !is_ahead(directory, &store, tree.index) && !predates_compaction(directory, &store)
            })
    })
}

/// Whether another finding already makes a repair rebuild the database at `path`, and keep the WAL.
fn is_reported(directory: &DataDir, path: &str, found: &Verification) -> bool {
    let first = log_outline(directory).first().map(|first| first.index);
    found.damage.iter().filter(|damage| damage.file == path).any(|damage| {
        damage.kind != DamageKind::OtherStore || whole_history::check(directory, first).is_ok()
    })
}

/// Adds the finding for the database at `path`.
pub(super) fn check(directory: &DataDir, path: &str, found: &mut Verification) {
    let Some(file) = directory.backend().ok().filter(|file| file.path() == path) else { return };
    // That finding already explains why the last commit differs.
    if found.damage.iter().any(|damage| damage.kind == DamageKind::ConsistentIndex) {
        return;
    }
    let detail: Phrase = match directory.stale() {
        None => return,
        Some(Stale::Undecided) => return found.not_checked.push(say!(
            "the consistent index: the last two commits of the database contradict each other, and the WAL fits both"
        )),
        Some(Stale::Misaligned) if is_reported(directory, path, found) => return,
        Some(Stale::Misaligned) => say!("its last revisions do not match its consistent index"),
        Some(Stale::Root) => say!("its root page has other data instead of the buckets"),
        Some(Stale::LastCommit(EarlierCommit { index, .. })) => {
            say!("the last commit differs from an earlier commit plus the WAL after entry {index}")
        }
        Some(Stale::LaterRows(last)) => {
            say!("pages outside the tree have later writes, up to revision {last}")
        }
    };
    let meta = file.file().meta();
    let place = (meta.root.saturating_mul(meta.page_bytes.into()), 0);
    let (record, detail) = (text!("the page tree"), say!("{detail}. {CAUSE}"));
    found.damage.retain(|damage| damage.kind != DamageKind::OtherStore);
    found.damage.push(DamageAt::new(path, place, DamageKind::StalePage, record, detail));
}

/// Finds the newest intact commit, if the current tree is damaged.
pub(crate) fn earlier_commit(directory: &DataDir) -> Option<EarlierCommit> {
    let file = directory.backend().ok().filter(|_| !directory.segments().is_empty())?;
    match directory.stale() {
        Some(Stale::LastCommit(commit)) => Some(commit),
        Some(Stale::Undecided) => None,
        Some(Stale::Misaligned) | None if tree::has_valid_pages(&file) => None,
        Some(Stale::Root | Stale::LaterRows(_) | Stale::Misaligned) | None => {
            intact_commit(directory, &file)
        }
    }
}

/// Tries the tree of the other meta page, and then the root pages that are left in free pages.
fn intact_commit(directory: &DataDir, file: &BackendFile) -> Option<EarlierCommit> {
    let open = |root| Tree::open(directory, file.with_root(root));
    let previous = file.file().previous_root().and_then(open);
    previous.and_then(|previous| instead_of(&previous, file)).or_else(|| {
        let mut freed: Vec<Tree> = file
            .file()
            .root_pages()
            .filter(|root| *root != file.file().meta().root)
            .filter_map(open)
            .collect();
        ordered::sort_by_key(&mut freed, |tree| Reverse(tree.index));
        freed.iter().take(FREED_ROOTS_TRIED).find_map(|tree| {
            // Later commits may have reused any of its pages, so it must account for every key in the file.
            instead_of(tree, file).filter(|_| tree.missing_keys(&all_rows(file)) == 0)
        })
    })
}

/// Brings both trees to the same entry, and decides which one is wrong if they differ.
fn compare(directory: &DataDir, previous: &Tree<'_>, current: &Tree<'_>) -> Option<Stale> {
    if current.index < previous.index && current.index <= RESTORED_INDEX_MAX {
        return None;
    }
    // A server deletes only entries that its database has. A tree that ends before the WAL therefore has an old root.
    if current.index < previous.index && !current.reaches(previous.index) {
        return instead_of(previous, &current.file).map(Stale::LastCommit);
    }
    let index = previous.index.max(current.index);
    let (expected, actual) = (previous.rows_after(index)?, current.rows_after(index)?);
    let has_old_leases = current.has_other_leases(&expected, &actual, index);
    let (ours, theirs) = (Outline::of(&actual), Outline::of(&expected));
    if ours == theirs && !has_old_leases {
        return None;
    }
    let is_wrong = has_old_leases || !current.is_consistent();
    let is_same_end = ours.last == theirs.last;
    if is_wrong {
        return intact_commit(directory, &current.file).map(Stale::LastCommit);
    }
    // An intact database outranks the replay, which may apply a request that the server denied.
    if is_same_end || current.may_refuse() || !previous.is_consistent() {
        return None;
    }
    // If a client repeats one write, only older rows show which tree has too few or too many.
    match [previous, current].map(|tree| tree.fits(i64::MAX)) {
        [true, false] => instead_of(previous, &current.file).map(Stale::LastCommit),
        [false, true] => None,
        _ => Some(Stale::Undecided),
    }
}

/// Accepts an earlier tree in place of the current tree of `file`.
fn instead_of(earlier: &Tree<'_>, file: &BackendFile) -> Option<EarlierCommit> {
    let applied = file.consistent_index().unwrap_or(0);
    if !earlier.reaches(applied) || !earlier.is_consistent() {
        return None;
    }
    // Damage in a small `key` bucket hides its later rows from the replay, and no leaf has a copy of them.
    let bucket = file.file().root().bucket(Bucket::Key.name().as_bytes()).ok().flatten();
    if bucket.is_some_and(|bucket| bucket.root_page().is_none()) && !tree::has_valid_pages(file) {
        return None;
    }
    // A tree that has shrunk to its last leaf can be consistent too.
    let own = NewestRows::of(&earlier.rows).live().count();
    let is_whole = earlier.missing_keys(&reachable_rows(file)) <= own;
    let committed = earlier.last_reproducing_entry()?.max(applied);
    let root = earlier.file.file().meta().root;
    is_whole.then_some(EarlierCommit { root, index: earlier.index, committed })
}

/// Enough of a tree to tell that it has the expected rows, without keeping them.
#[derive(PartialEq, Eq)]
struct Outline {
    count: u64,
    last: i64,
}

impl Outline {
    fn of(rows: &FileBackend) -> Outline {
        let mut outline = Outline { count: 0, last: compacted(rows) };
        rows.each(Bucket::Key, &mut |name, _| {
            outline = Outline { count: outline.count + 1, last: outline.last.max(main_of(name)) };
        });
        outline
    }
}

fn all_rows(file: &BackendFile) -> NewestRows {
    let mut rows = NewestRows::default();
    each_row(file, &mut |name, row| {
        if revision_of(name, row).is_some() {
            rows.take(name, row);
        }
    });
    rows
}

fn reachable_rows(file: &BackendFile) -> NewestRows {
    let mut rows = NewestRows::default();
    if let Ok(Some(bucket)) = file.file().root().bucket(Bucket::Key.name().as_bytes()) {
        bucket.salvage(&mut |next| {
            if let Salvaged::Pair(name, row) = next {
                rows.take(name, row);
            }
        });
    }
    rows
}
