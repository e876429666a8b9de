//! Selects the store that a repair starts from, which is the first of [`SOURCES`] that applies.

mod applied;
mod corrections;
mod realigned;

use std::ops::RangeInclusive;

use bytes::Bytes;
use ordered::Map;
use phrase::{Phrase, Say, say};

use self::corrections::{leave_out_invalid_meta, leave_out_unreadable};
use super::salvage::{salvage, salvage_tree, scan_leaves};
use super::{RepairError, misnamed_rows};
use crate::matching::mismatch::Suspects;
use crate::matching::two_histories::ChosenHistory;
use crate::read::kind::SNAP_DIRECTORY;
use crate::read::leaves::{
    has_detached_rows, has_detached_start, has_foreign_root, has_uncounted_rows,
};
use crate::read::rows::{main_of, rows_at};
use crate::read::wal::until;
use crate::read::whole_history;
use crate::state::divergence::shared;
use crate::state::loss::Loss;
use crate::{
    BackendError, BackendFile, DamageAt, DamageKind, DataDir, DataFile, Release, Verification,
    state, verify,
};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Row, Rules, Store};

/// The path of a member's backend.
const DB: &str = "member/snap/db";

/// The kinds of damage that revisions from the WAL can correct.
const OF_REVISIONS: [DamageKind; 3] =
    [DamageKind::Value, DamageKind::Revision, DamageKind::MissingRevision];

/// The starting point of a repair.
#[derive(Debug)]
pub(super) struct Base {
    pub(super) store: Store<FileBackend>,
    /// The index of the last entry applied to the store.
    pub(super) applied: u64,
    /// The last entry that the remains of the database show to be committed, or 0.
    pub(crate) committed: u64,
    /// Whether the store lacks rows that the WAL could not restore.
    pub(super) lacks_rows: bool,
    /// Whether the database was missing or had findings.
    pub(super) was_damaged: bool,
    /// The findings whose rows were kept.
    pub(super) unrepaired: Vec<Phrase>,
    /// The remains of the original database, which show how the entries after `applied` took effect.
    pub(super) witness: Option<FileBackend>,
    /// What was done.
    pub(super) done: Vec<Phrase>,
    /// What could not be kept.
    pub(super) discarded: Vec<Phrase>,
    /// What may be damaged and cannot be checked.
    pub(super) not_checked: Vec<Phrase>,
    /// The revisions outside of any replay whose values the WAL has restored.
    restored: Vec<i64>,
    /// The rows that differ from the WAL and were kept.
    pub(crate) suspect: Suspects,
    /// Whether the database has a different history and was discarded.
    pub(super) is_database_foreign: bool,
}

impl Base {
    fn new(store: Store<FileBackend>, applied: u64) -> Base {
        let (done, discarded, not_checked) = (Vec::new(), Vec::new(), Vec::new());
        Base {
            store,
            applied,
            committed: 0,
            lacks_rows: false,
            was_damaged: true,
            unrepaired: Vec::new(),
            witness: None,
            done,
            discarded,
            not_checked,
            restored: Vec::new(),
            suspect: Suspects::default(),
            is_database_foreign: false,
        }
    }

    /// Replaces the backend. The new backend must form a valid store.
    fn replace(&mut self, backend: FileBackend) {
        let applied = self.store.consistent_index();
        self.store =
            Store::restore(backend, self.store.rules()).expect("its revisions are as before");
        self.store.set_consistent_index(applied);
    }

    /// Records `lost` as discarded.
    fn without(mut self, lost: impl IntoIterator<Item = Loss>) -> Base {
        self.discarded.extend(lost.into_iter().map(|loss| loss.say()));
        self
    }
}

/// Where a repaired store can come from.
#[derive(Debug, Clone, Copy)]
enum Source {
    /// The rows end before or after the consistent index, and the WAL proves which rows belong to that index.
    Realigned,
    /// The WAL is complete, and the database has a different history.
    CompleteLog,
    /// The database opens. It is kept, with corrections from the WAL.
    OpenedStore,
    /// The database does not open. Its readable pages are kept, with corrections from the WAL.
    ReadablePages,
    /// The database is missing or its tree is unreadable. The WAL is used if nothing contradicts it.
    UncontradictedLog,
    /// The WAL cannot help. Revisions are salvaged from all leaf pages.
    LeafPages,
}

/// The sources in order of preference.
const SOURCES: [Source; 6] = [
    Source::Realigned,
    Source::CompleteLog,
    Source::OpenedStore,
    Source::ReadablePages,
    Source::UncontradictedLog,
    Source::LeafPages,
];

/// What is known about a directory's database and WAL.
struct Sources<'a> {
    directory: &'a DataDir,
    /// The raft log.
    entries: &'a Map<u64, raft::Entry>,
    rules: Rules,
    path: String,
    backend: Result<BackendFile, BackendError>,
    /// Damage in the database.
    damage: Vec<DamageAt>,
    /// What could not be checked in the database.
    not_checked: Vec<Phrase>,
    /// The rows that `verify` suspects.
    suspect: Suspects,
    /// The store, if the database opens and has a consistent index.
    store: Option<Store<FileBackend>>,
    /// Whether the rows end before a compaction. If that is unfinished, `verify` reports only its marker.
    predates_compaction: bool,
    /// The last entry before the first gap, if the WAL covers the full history. Otherwise the reason why it does not.
    log: Result<u64, Phrase>,
}

/// Finds the best store in a directory for `release`. Returns `None` if the WAL is incomplete and has a different
/// history than the database, in which case none of its entries may be used.
pub(super) fn base(
    directory: &DataDir,
    entries: &Map<u64, raft::Entry>,
    release: Release,
    is_rolled_back: bool,
) -> Result<Option<Base>, RepairError> {
    let sources = Sources::of(directory, entries, release);
    if is_rolled_back && let Some(base) = sources.proven() {
        return Ok(Some(base));
    }
    let is_complete = sources.log.as_ref().ok() == entries.keys().next_back();
    if sources.is_of_other_store() && !is_complete {
        return Ok(None);
    }
    let found = SOURCES.into_iter().find_map(|source| sources.base(source));
    let mut base = found.ok_or_else(|| sources.nothing_left())?;
    if verify::stale::is_ahead(directory, &base.store, base.applied) {
        return Err(RepairError::RowsAhead { index: base.applied });
    }
    base.lacks_rows = !base.discarded.is_empty();
    base.was_damaged = is_rolled_back
        || sources.store.is_none()
        || !sources.damage.is_empty()
        || !base.suspect.is_empty();
    if sources.path != DB {
        base.done.insert(0, say!("used {} as the database", sources.path));
    }
    if sources.is_of_other_store() {
        base.is_database_foreign = true;
        base.discarded.insert(0, ChosenHistory::Log.other().into());
    } else {
        sources.restore_replaced_keys(&mut base);
    }
    Ok(Some(base))
}

impl<'a> Sources<'a> {
    fn of(
        directory: &'a DataDir,
        entries: &'a Map<u64, raft::Entry>,
        release: Release,
    ) -> Sources<'a> {
        let (path, rules) = (newest_backend(directory), release.rules());
        let (found, verify::Coverage { ranges: mut covered, suspect }) =
            verify::backend_damage(directory, &path, release);
        let Verification { mut damage, not_checked, .. } = found;
        let backend = BackendFile::at(directory, &path);
        let store = backend.as_ref().ok().and_then(|backend| backend.store(rules).ok());
        let mut store = store.filter(has_consistent_index);
        // One valid meta page is enough, and nothing reads the bytes after the last page, such as a backup's digest.
        if store.is_some() {
            damage
                .retain(|damage| !matches!(damage.kind, DamageKind::MetaPage | DamageKind::Length));
        }
        let predates_compaction = !damage.is_empty()
            && store.as_ref().is_some_and(|it| verify::stale::predates_compaction(directory, it));
        let log = last_from_the_first(directory, entries);
        // The comparison with the WAL is meaningless if a bucket was renamed.
        let is_renamed = damage.iter().any(|damage| damage.kind == DamageKind::Bucket);
        if is_renamed {
            covered.clear();
        }
        // If the database could not be compared, prefer a complete WAL.
        if is_renamed || (!damage.is_empty() && covered.is_empty() && log.is_ok()) {
            store = None;
        }
        // The database may have applied more entries than its consistent index says.
        if let (Some(store), Some(covered)) = (&mut store, covered.last())
            && damage.iter().any(is_of_index)
        {
            store.set_consistent_index(covered.made.applied_index());
        }
        Sources {
            directory,
            entries,
            rules,
            path,
            backend,
            damage,
            not_checked,
            suspect,
            store,
            predates_compaction,
            log,
        }
    }
}

impl Sources<'_> {
    /// Returns the store from `source`, or `None` if that source does not apply.
    fn base(&self, source: Source) -> Option<Base> {
        match source {
            Source::Realigned => self.realigned(),
            Source::CompleteLog => self
                .log
                .as_ref()
                .ok()
                .filter(|_| self.is_of_other_store())
                .map(|last| self.rebuilt(*last)),
            Source::OpenedStore => self.opened(),
            Source::ReadablePages => self.salvaged(),
            Source::UncontradictedLog => self.uncontradicted_log(),
            Source::LeafPages => self.scan_leaves(),
        }
    }

    /// Keeps an earlier commit whose replay gives all later rows. The WAL may correct its values, but must not move its
    /// end: a WAL that was cut and continued would otherwise renumber those rows.
    fn proven(&self) -> Option<Base> {
        let store = self.backend.as_ref().ok()?.store(self.rules).ok()?;
        let end = (store.revision(), store.consistent_index());
        let corrected = self.opened().filter(|base| (base.store.revision(), base.applied) == end);
        let mut base = corrected.unwrap_or_else(|| {
            let kept =
                self.damage.iter().map(|damage| say!("{} (kept unchanged)", self.message(damage)));
            Base {
                unrepaired: kept.collect(),
                not_checked: self.not_checked.clone(),
                ..Base::new(store, end.1)
            }
        });
        base.lacks_rows = !base.discarded.is_empty();
        self.restore_replaced_keys(&mut base);
        Some(base)
    }

    /// Keeps a database that opens and hides no rows.
    fn opened(&self) -> Option<Base> {
        let store = self.store.as_ref().filter(|store| !self.hides_rows(store))?;
        let mut base = self.as_it_is(store.clone());
        // A repair also reads the entries after a hole, so its matching can leave other rows undecided.
        let is_kept = |(revision, _): &&(i64, Bytes)| {
            rows_at(store.backend(), *revision) == rows_at(base.store.backend(), *revision)
        };
        base.suspect.0.extend(self.suspect.0.iter().filter(is_kept).cloned());
        Some(Base { not_checked: self.not_checked.clone(), ..base })
    }

    /// Whether a tree that opens has lost its `key` bucket, pages or elements, or misleads searches with a wrong key in a branch.
    fn hides_rows(&self, store: &Store<FileBackend>) -> bool {
        let Ok(file) = &self.backend else { return false };
        let has = |kind| self.damage.iter().any(|damage| damage.kind == kind);
        let misleads = || {
            let (rows, mut is_missed) = (store.backend(), false);
            rows.each(Bucket::Key, &mut |name, _| {
                is_missed |= rows.get(Bucket::Key, name).is_none();
            });
            is_missed
        };
        self.is_stale()
            || (has(DamageKind::Value) && has_detached_start(file, store.backend()))
            || (has(DamageKind::Element) && file.lacks_keys())
            || (has(DamageKind::MissingRevision) && has_detached_rows(file, store.backend()))
            || (has(DamageKind::KeyOrder) && misleads())
            || ((has(DamageKind::Page) || has(DamageKind::Element)) && has_uncounted_rows(file))
    }

    /// Whether the tree has a page with old contents, and so may lack rows that other pages have.
    fn is_stale(&self) -> bool {
        self.damage.iter().any(|damage| damage.kind == DamageKind::StalePage)
            || self.predates_compaction
    }

    /// Whether the database has a different history than the WAL.
    fn is_of_other_store(&self) -> bool {
        self.damage.iter().any(|damage| damage.kind == DamageKind::OtherStore)
    }

    /// Salvages the readable pages and restores the rest from the WAL. Returns `None` if more than revisions is damaged
    /// and the WAL is complete.
    fn salvaged(&self) -> Option<Base> {
        let file = self.backend.as_ref().ok().filter(|file| !has_foreign_root(file))?;
        let is_stale = self.is_stale();
        let (mut store, gone) = salvage_tree(file, self.rules, is_stale).ok()?;
        let is_index_known = has_consistent_index(&store);
        let not_checked = if is_index_known {
            self.remove_unapplied(&mut store, &gone)
        } else if self.entry_of_last_row(&store).is_some() {
            return None;
        } else {
            Some(self.assume_applied(&mut store, &gone))
        };
        let applied = store.consistent_index();
        let is_other = |damage: &DamageAt| {
            matches!(
                damage.kind,
                DamageKind::Meta
                    | DamageKind::ConsistentIndex
                    | DamageKind::CompactRevision
                    | DamageKind::Member
                    | DamageKind::Lease
                    | DamageKind::User
                    | DamageKind::Role
                    | DamageKind::Bucket
            )
        };
        let are_revisions = !gone.is_empty()
            && !is_stale
            && gone.iter().all(Loss::is_of_revisions)
            && !self.damage.iter().any(is_other);
        // A complete WAL also rebuilds members, users and leases.
        if !are_revisions && self.log_reaches(applied) && self.is_log_uncontradicted(Some(&store)) {
            return None;
        }
        let done = vec![say!("{}: salvaged all readable data", self.path)];
        let (mut base, covered) =
            self.beside(Base { done, ..Base::new(store, applied) }, gone, is_index_known);
        self.correct_salvaged_marks(&mut base);
        base.not_checked.extend(not_checked);
        base.not_checked.extend(beyond(&covered, base.store.revision()));
        let unreadable = leave_out_unreadable(&mut base, self.log.is_ok()).into_iter();
        base.discarded.extend(
            unreadable.map(|invalid| say!("{}: {}: unreadable", self.path, invalid.record)),
        );
        let renamed = misnamed_rows::settle(base.store.backend_mut()).into_iter();
        base.discarded
            .extend(renamed.map(|row| say!("{} (kept under the name in use)", row.record)));
        let invalid = leave_out_invalid_meta(&mut base, &self.damage).into_iter();
        base.discarded.extend(invalid.map(|damage| say!("{} (left out)", self.message(damage))));
        if !are_revisions {
            self.add_what_the_log_has(&mut base);
        }
        Some(self.with_hidden_loss(base))
    }

    /// Whether the WAL starts at the beginning, and no row in the backend's remaining pages may be from another history.
    fn is_log_uncontradicted(&self, left: Option<&Store<FileBackend>>) -> bool {
        let Ok(last) = self.log else { return false };
        let file = self.backend.as_ref().ok();
        let scan_leaves =
            file.and_then(|file| scan_leaves(file, self.rules)).map(|(store, _)| store);
        let Some(store) = scan_leaves.as_ref().or(left) else { return true };
        let witness = |key: &[u8]| store.backend().get(Bucket::Key, key);
        let known = self.known();
        let agrees = |applied: u64| {
            state::made(until(&known, applied), self.rules, &witness).is_ok_and(|made| {
                let shared = shared(&made, &known, store, applied <= last, true);
                shared.last == i64::MAX && !shared.is_doubtful
            })
        };
        // The consistent index may be damaged too.
        file.and_then(|file| file.consistent_index().ok()).is_some_and(agrees) || agrees(last)
    }

    /// Uses the WAL if the remains of the database do not contradict it. For a restored store whose database is
    /// missing, this recovers only the writes since the restore.
    fn uncontradicted_log(&self) -> Option<Base> {
        let is_missing = self.directory.files().iter().all(|file| file.path != self.path);
        match &self.log {
            Ok(last) => {
                let left =
                    self.backend.as_ref().ok().and_then(|file| scan_leaves(file, self.rules));
                let committed =
                    left.map_or(Some(0), |(store, _)| self.entry_of_last_row(&store))?;
                self.is_log_uncontradicted(None).then(|| Base { committed, ..self.rebuilt(*last) })
            }
            Err(reason) => {
                let last = consecutive(self.entries, 0).last().filter(|_| is_missing)?;
                let before = say!("data from before the first WAL entry: {reason}");
                Some(Base { discarded: vec![before], ..self.rebuilt(last.index) })
            }
        }
    }

    /// Returns an empty store for replaying the WAL up to entry `last`. A database with a different history is not used
    /// as a witness.
    fn rebuilt(&self, last: u64) -> Base {
        let done = vec![say!("rebuilt {} from {last} WAL entries", self.path)];
        let file = self.backend.as_ref().ok().filter(|_| !self.is_of_other_store());

        let left =
            file.filter(|_| !self.is_stale()).and_then(|file| salvage(file, self.rules).ok());
        let leaves = file.filter(|_| left.is_none()).and_then(|file| scan_leaves(file, self.rules));
        let rows = left.as_ref().or(leaves.as_ref());
        let committed = rows.and_then(|(store, _)| self.entry_of_last_row(store));
        let witness = rows.map(|(store, _)| store.backend().clone());
        Base { witness, done, committed: committed.unwrap_or(0), ..Base::new(empty(self.rules), 0) }
    }

    /// Salvages revisions from all leaf pages of a backend whose root is lost.
    fn scan_leaves(&self) -> Option<Base> {
        let (mut store, lost) = scan_leaves(self.backend.as_ref().ok()?, self.rules)?;
        let not_checked = vec![self.assume_applied(&mut store, &lost)];
        let applied = store.consistent_index();
        // A free page can have a damaged copy of an intact row.
        let (mut base, _) =
            self.beside(Base { not_checked, ..Base::new(store, applied) }, lost, false);
        self.add_what_the_log_has(&mut base);
        Some(base)
    }

    fn nothing_left(&self) -> RepairError {
        let missing = || say!("{} is missing", self.path);
        let backend = self.damage.first().map_or_else(missing, |damage| self.message(damage));
        let log = match &self.log {
            Ok(last) => say!("it ends at entry {last} and has a different history"),
            Err(reason) => reason.clone(),
        };
        RepairError::NothingLeft { backend, log }
    }

    fn message(&self, damage: &DamageAt) -> Phrase {
        say!("{}: {}: {}", self.path, damage.record, damage.detail)
    }

    /// The WAL entries up to the first gap.
    fn known(&self) -> Vec<raft::Entry> {
        let first = self.entries.keys().next().map_or(0, |first| first - 1);
        consecutive(self.entries, first).cloned().collect()
    }

    /// The entry that writes the last valid row of a store, or 0 if it has none. Returns `None` if a replay of the WAL from
    /// its first entry does not get that far.
    fn entry_of_last_row(&self, store: &Store<FileBackend>) -> Option<u64> {
        self.log.as_ref().ok()?;
        let mut last = 0;
        store.backend().each(Bucket::Key, &mut |name, row| {
            let revision =
                Row::read(row).map(|row| row.mod_revision).filter(|at| *at == main_of(name));
            let is_next = main_of(name) == last + 1;
            last = revision.unwrap_or(last + i64::from(is_next));
        });
        let witness = |key: &[u8]| store.backend().get(Bucket::Key, key);
        let made = state::made(&self.known(), self.rules, &witness).ok()?;
        (made.store().revision() >= last).then(|| made.entry_of(last).unwrap_or(0))
    }

    /// Whether the WAL covers the full history up to `index`.
    fn log_reaches(&self, index: u64) -> bool {
        self.log.as_ref().is_ok_and(|last| *last >= index)
    }
}

/// Describes the revisions up to `last` that are outside the ranges `covered`, and so could not be checked.
fn beyond(covered: &[RangeInclusive<i64>], last: i64) -> Option<Phrase> {
    let is_all = |one: &RangeInclusive<i64>| *one.start() <= 2 && *one.end() >= last;
    if covered.iter().any(is_all) {
        return None;
    }
    let range =
        |one: &RangeInclusive<i64>| say!("range" => "{} to {}", one.start(), last.min(*one.end()));
    let covered: Vec<_> = covered.iter().filter(|one| !one.is_empty()).collect();
    Some(if covered.is_empty() {
        say!("all revisions: the WAL does not cover them")
    } else {
        say!(
            "all revisions except {}: the WAL does not cover them",
            Phrase::list(covered.into_iter().map(range))
        )
    })
}

/// Whether the damage is a wrong consistent index.
fn is_of_index(damage: &DamageAt) -> bool {
    damage.kind == DamageKind::ConsistentIndex
}

/// Whether the damage is in the compaction markers.
fn is_of_compaction(damage: &DamageAt) -> bool {
    damage.kind == DamageKind::CompactRevision
}

/// The entries that follow an index without a gap.
pub(super) fn consecutive(
    entries: &Map<u64, raft::Entry>,
    from: u64,
) -> impl Iterator<Item = &raft::Entry> {
    let following = entries.range(from.saturating_add(1)..).map(|(_, entry)| entry);
    let expected = from.saturating_add(1)..;
    following.zip(expected).take_while(|(entry, index)| entry.index == *index).map(|pair| pair.0)
}

/// The last entry before the first gap, if the WAL covers the full history. Otherwise the reason why it does not.
fn last_from_the_first(
    directory: &DataDir,
    entries: &Map<u64, raft::Entry>,
) -> Result<u64, Phrase> {
    whole_history::check(directory, entries.keys().next().copied())?;
    consecutive(entries, 0).last().map(|last| last.index).ok_or_else(|| say!("entry 1 is missing"))
}

/// The database with the highest consistent index: `db`, or a received `.snap.db` that was not installed.
fn newest_backend(directory: &DataDir) -> String {
    let index = |file: BackendFile| {
        Some((file.consistent_index().ok()?, file.path() == DB, file.path().to_owned()))
    };
    let found = database_files(directory).filter_map(index).max();
    found.map_or_else(|| DB.to_owned(), |(_, _, path)| path)
}

/// The databases that open: the directory's own, and those that it has received.
pub(super) fn database_files(directory: &DataDir) -> impl Iterator<Item = BackendFile> {
    let is_received = |file: &&DataFile| {
        file.path.strip_prefix(SNAP_DIRECTORY).is_some_and(|name| name.ends_with(".snap.db"))
    };
    let received = directory.files().iter().filter(is_received);
    received
        .map(|file| BackendFile::at(directory, &file.path))
        .chain([directory.backend()])
        .flatten()
}

/// Whether a store is empty or has a consistent index. Otherwise the WAL would be applied to it twice.
fn has_consistent_index(store: &Store<FileBackend>) -> bool {
    store.consistent_index() > 0 || store.revision() <= 1
}

fn empty(rules: Rules) -> Store<FileBackend> {
    Store::restore(FileBackend::default(), rules).expect("nothing to restore")
}
