//! Compares the backend with a replay of the WAL, which detects damaged values although pages have no checksums.
//!
//! A WAL that covers the full history reproduces all revisions. A partial WAL, or one that was truncated and continued,
//! is replayed from where the [`Matching`] places its entries. The matching also checks the values before that point,
//! which include the compacted revisions.

use std::cell::{LazyCell, OnceCell};

use bytes::Bytes;
use files::report::{DamageAt, DamageKind, Verification};
use phrase::{Phrase, Text, say, text};
use prost::Message as _;

use super::against_replay::{CommonRange, Comparison, Incomparable, SHOWN, differs, extra};
use super::compaction::Compaction;
use super::mapped::Pair;
use super::pages::Contents;
use super::{FatalExit, Release, buckets};
use crate::matching::mismatch::Suspects;
use crate::matching::two_histories::ChosenHistory;
use crate::matching::{Applied, Matching, SURE};
use crate::read::members;
use crate::read::request::v3_request;
use crate::read::rows::{compacted, main_of, newest_revision};
use crate::read::unloaded::Unloaded;
use crate::read::wal::{has_later_term, unloaded_log, until};
use crate::read::whole_history;
use crate::read::whole_history::OlderLog;
use crate::state::alignment::join;
use crate::state::assumed::is_contradicted;
use crate::state::made_next_to;
use crate::{BackendFile, DataDir, State};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Rules, Store};
use etcd::proto::mvccpb::KeyValue;

const UNCONFIRMED_INDEX: Text =
    text!("the consistent index: the WAL does not confirm which entries the database has applied");

/// What a comparison with the WAL found besides damage.
#[derive(Debug, Default)]
pub(crate) struct Coverage {
    /// In revision order.
    pub(crate) ranges: Vec<CoveredRange>,
    pub(crate) suspect: Suspects,
}

/// A range of the store's history that the WAL covers.
#[derive(Debug)]
pub(crate) struct CoveredRange {
    /// The replay of the entries that the store has applied.
    pub(crate) made: State,
    /// The last revision on which the store and the replay agree, apart from damage. After it, the WAL ends or has a
    /// different history. It is `i64::MAX` if the WAL covers all later revisions.
    pub(crate) last: i64,
    /// Whether one of the revisions could be either damage or a different put.
    is_doubtful: bool,
    /// Whether the WAL starts at the store's first revision.
    is_from_the_first: bool,
}

impl CoveredRange {
    /// Whether the range is certainly the store's full history.
    pub(crate) fn is_all(&self) -> bool {
        self.is_from_the_first && self.last == i64::MAX && !self.is_doubtful
    }
}

/// Compares the backend with the WAL, or adds the reason to `not_checked`.
pub(super) fn check(
    directory: &DataDir,
    path: &str,
    contents: &Contents,
    release: Release,
    Verification { damage: found, not_checked, .. }: &mut Verification,
) -> Coverage {
    if whole_history::older_log(directory) == Some(OlderLog::ToBeApplied) {
        let detail = text!(
            "a snapshot was restored next to the old WAL, which etcd replays over the restored keys"
        );
        found.push(other_store(path, detail));
        return Coverage::default();
    }
    let (log, unloaded) = unloaded_log(directory);
    let (rules, opened) = (release.rules(), OnceCell::new());
    let store = StoreAndLog { directory, path, contents, unloaded, rules, opened };
    let mut compared = store.log(log);
    if store.unloaded.has_failed() {
        compared = Err(Incomparable::Log(say!("the WAL changed while it was read")));
    }
    // Damage or a wrong consistent index can explain a newest revision that the WAL does not have.
    let is_of_index = |damage: &DamageAt| damage.kind == DamageKind::ConsistentIndex;
    let is_explained = found.iter().any(|damage| damage.file == path)
        || compared.as_ref().is_ok_and(|it| {
            it.differences.iter().any(is_of_index) || it.ends_with(None) || it.is_end_matched
        });
    if !is_explained
        && path.ends_with("/db")
        && directory.chosen_history().is_some_and(|chosen| chosen != ChosenHistory::Both)
    {
        compared = Err(Incomparable::Store);
    }
    if matches!(compared, Err(Incomparable::Store)) && store.has_lost_index(found) {
        compared = Err(Incomparable::Log(say!("the database has lost its consistent index")));
    }
    match compared {
        Ok(compared) => {
            // The check without the WAL may already have found this.
            let is_known = found.iter().any(|damage| damage.kind == DamageKind::CompactRevision);
            let is_new =
                |damage: &DamageAt| !is_known || damage.kind != DamageKind::CompactRevision;
            found.extend(compared.differences.into_iter().filter(is_new));
            not_checked.extend(compared.not_checked);
            Coverage { ranges: compared.covered, suspect: compared.suspect }
        }
        Err(Incomparable::Log(reason)) => {
            not_checked.push(say!("whether the database matches the WAL: {reason}"));
            Coverage::default()
        }
        Err(Incomparable::Store) => {
            let detail = text!(
                "its revisions do not match the WAL: it belongs to another cluster or is an older copy. etcd would \
                 mix the two"
            );
            found.push(other_store(path, detail));
            Coverage::default()
        }
    }
}

fn other_store(path: &str, detail: Text) -> DamageAt {
    let record = text!("part of a directory" => "the database");
    DamageAt::new(path, (0, 0), DamageKind::OtherStore, record, detail)
}

/// A complete WAL is replayed, and needs no matching.
type LazyMatching<'a> = LazyCell<Matching, Box<dyn FnOnce() -> Matching + 'a>>;

/// The result of a comparison.
#[derive(Default)]
struct Compared {
    /// In revision order.
    covered: Vec<CoveredRange>,
    differences: Vec<DamageAt>,
    not_checked: Vec<Phrase>,
    suspect: Suspects,
    /// Whether the matching has found the entry of the last row, and that row damaged.
    is_end_matched: bool,
}

impl Compared {
    /// Whether the WAL covers the store's last revisions and, if `newest` is given, ends exactly there.
    fn ends_with(&self, newest: Option<i64>) -> bool {
        self.covered.last().is_some_and(|covered| {
            let is_newest = |newest| covered.made.store().revision() == newest;
            covered.last == i64::MAX && newest.is_none_or(is_newest)
        })
    }
}

/// A store and the WAL to compare it with.
struct StoreAndLog<'a> {
    directory: &'a DataDir,
    path: &'a str,
    contents: &'a Contents,
    /// The WAL's writes.
    unloaded: &'a Unloaded,
    rules: Rules,
    opened: OnceCell<Option<Store<FileBackend>>>,
}

impl StoreAndLog<'_> {
    /// Whether damage hides the consistent index. The store then seems to have applied none of the entries that wrote it.
    fn has_lost_index(&self, found: &[DamageAt]) -> bool {
        matches!(self.contents.value("meta", b"consistent_index"), Ok(None))
            && found.iter().any(|damage| damage.file == self.path)
    }

    /// Compares the store with the WAL entries that it has applied.
    fn log(&self, log: &[raft::Entry]) -> Result<Compared, Incomparable> {
        let index = self.contents.value("meta", b"consistent_index").map_err(|exit| exit.reason)?;
        let index = index.and_then(|value| Some(u64::from_be_bytes(value[..].try_into().ok()?)));
        let index = index.unwrap_or(0);
        let applied = Applied { entries: log, unloaded: self.unloaded, index, is_end_known: true };
        let compared = self.entries(applied);
        let last = log.last().map_or(0, |last| last.index);
        if index >= last || compared.as_ref().is_ok_and(|compared| compared.ends_with(None)) {
            return compared;
        }
        let mut newest: Option<Pair> = None;
        let walk = self.contents.each("key", &mut |pair| {
            if newest.as_ref().is_none_or(|newest| main_of(&newest.key) <= main_of(&pair.key)) {
                newest = Some(pair.clone());
            }
            Ok(())
        });
        walk.map_err(|exit| exit.reason)?;
        let Some(newest) = newest.filter(|newest| self.may_be_wrong(index, log, newest)) else {
            return compared;
        };
        match self.entries(Applied { index: last, is_end_known: false, ..applied }) {
            Ok(mut further) if further.ends_with(Some(main_of(&newest.key))) => {
                let detail = say!(
                    "the index is {index}, but the database has revisions from later entries, which etcd would \
                     apply again"
                );
                let kind = DamageKind::ConsistentIndex;
                let record = "meta consistent_index";
                let damage = DamageAt::new(self.path, (0, 0), kind, record, detail);
                further.differences.push(damage);
                Ok(further)
            }
            Ok(_) | Err(_) => compared,
        }
    }

    /// Whether the store may have applied more entries than its consistent index says. `newest` is its last revision.
    ///
    /// A complete WAL shows how many revisions there must be. A partial WAL proves less, because later entries may put
    /// the same values again. The index is then trusted unless it is zero, the last put up to it is not the last
    /// revision, or it is before the WAL and differs from an entry's index in one bit.
    fn may_be_wrong(&self, index: u64, log: &[raft::Entry], newest: &Pair) -> bool {
        let Some(first) = log.first().map(|first| first.index) else { return false };
        if index == 0 || whole_history::check(self.directory, Some(first)).is_ok() {
            return true;
        }
        let is_a_bit_away = |entry: &raft::Entry| (entry.index ^ index).is_power_of_two();
        let applied = self.unloaded.load_each(until(log, index));
        let last_write = applied.rev().filter_map(|entry| v3_request(&entry)).find(|request| {
            request.put.is_some() || request.delete_range.is_some() || request.txn.is_some()
        });
        match last_write.and_then(|request| request.put) {
            Some(put) => KeyValue::decode(newest.value.clone())
                .is_ok_and(|last| (last.key, last.value) != (put.key, put.value)),
            None => index + 1 < first && log.iter().any(is_a_bit_away),
        }
    }

    /// Compares the store with the applied entries.
    fn entries(&self, applied: Applied<'_>) -> Result<Compared, Incomparable> {
        let (log, mut compared) = (applied.entries, Compared::default());
        let matching: LazyMatching =
            LazyCell::new(Box::new(|| Matching::new(applied, &self.backend())));
        let run = until(log, applied.index);
        let whole = match whole_history::check(self.directory, log.first().map(|first| first.index))
        {
            Ok(()) => self.unless_contradicted(self.replay_from_the_first(run)?, run),
            Err(reason) => Err(reason),
        };
        let made = match whole {
            Ok(made) => Some((made, true)),
            Err(reason) if run.is_empty() => return Err(reason.into()),
            Err(reason) => {
                let joined = self.join(run, &matching);
                self.values_before(joined.as_ref(), &matching, applied, reason, &mut compared)?;
                joined.map(|joined| (joined, false))
            }
        };
        if let Some((made, is_whole)) = made {
            self.ranges(made, is_whole, applied, &|run| self.join(run, &matching), &mut compared)?;
        }
        let is_confirmed = self.confirms_index(&compared, applied, &matching);
        compared.not_checked.extend((!is_confirmed).then(|| UNCONFIRMED_INDEX.into()));
        if !compared.covered.iter().any(CoveredRange::is_all) {
            compared.differences.extend(self.unrequested_compaction(applied, &matching)?);
            let message =
                text!("users, roles, leases and members: the WAL does not cover the full history");
            compared.not_checked.push(message.into());
        }
        Ok(compared)
    }

    /// Whether the database ends where the entries up to its consistent index do. A complete WAL that ends earlier raises no
    /// doubt.
    fn confirms_index(
        &self,
        compared: &Compared,
        applied: Applied<'_>,
        matching: &LazyMatching,
    ) -> bool {
        let is_whole = matches!(&compared.covered[..], [only] if only.is_from_the_first);
        if is_whole && applied.entries.last().is_none_or(|last| last.index < applied.index) {
            return true;
        }
        let has_end = if compared.covered.is_empty() {
            // No replay can start below the compact revision.
            matching.starts((0, u64::MAX)).next().is_none() && matching.is_last_attempt_applied()
        } else {
            compared.ends_with(Some(self.last_revision()))
        };
        has_end && compared.suspect.is_empty() && (is_whole || matching.confirms_index())
    }

    /// Finds a scheduled compaction that no entry requests, although the WAL has all entries since its revision.
    fn unrequested_compaction(
        &self,
        Applied { entries: log, index, .. }: Applied<'_>,
        matching: &LazyMatching,
    ) -> Result<Option<DamageAt>, Phrase> {
        let compaction = Compaction::of(self.contents).map_err(|exit| exit.reason)?;
        let Some(revision) = compaction.unrequested(log) else { return Ok(None) };
        let last_run = log.chunk_by(|one, next| one.index + 1 == next.index).next_back();
        let first =
            last_run.filter(|run| run[run.len() - 1].index >= index).map(|run| run[0].index);
        let sure = first.and_then(|first| matching.confirmed((first, index)).nth(SURE - 1));
        Ok(sure.filter(|(_, created)| *created <= revision).map(|_| {
            let detail = say!(
                "a compaction is scheduled at revision {revision}, but no WAL entry requests it"
            );
            DamageAt::new(self.path, (0, 0), DamageKind::CompactRevision, "bucket meta", detail)
        }))
    }

    fn replay_from_the_first(&self, run: &[raft::Entry]) -> Result<State, Phrase> {
        let witness = |key: &[u8]| match self.store() {
            Some(store) => store.backend().get(Bucket::Key, key),
            None => self.contents.value("key", key).ok().flatten(),
        };
        // The replay shares identical values with the backend instead of storing them.
        made_next_to(self.backend().emptied(), self.unloaded.load_each(run), self.rules, &witness)
    }

    /// Rejects a replay that the database disproves. The WAL is then used like a partial WAL.
    fn unless_contradicted(&self, made: State, run: &[raft::Entry]) -> Result<State, Phrase> {
        if is_contradicted(&made, &self.backend(), self.unloaded.load_each(run))
            && members::is_listed(self.directory)
        {
            return Err(say!(
                "the files do not show which requests etcd rejected before its last compaction"
            ));
        }
        Ok(made)
    }

    /// Compares the values that the replay `joined` does not cover. `reason` says why the WAL is incomplete.
    fn values_before(
        &self,
        joined: Option<&State>,
        matching: &Matching,
        applied: Applied<'_>,
        reason: Phrase,
        compared: &mut Compared,
    ) -> Result<(), Incomparable> {
        let (backend, after) = (self.backend(), joined.map_or(i64::MAX, State::begins_after));
        let found = matching.mismatches(applied, &backend, &|revision| revision > after);
        let is_empty =
            found.suspect.is_empty() && matching.confirmed((0, u64::MAX)).next().is_none();
        if is_empty || backend.problem().is_some() {
            return Err(reason.into());
        }
        compared.suspect = found.suspect;
        // Where a replay went wrong, a damaged row may have been taken for the value of another entry.
        let skipped = matching
            .starts((0, u64::MAX))
            .map(|(_, revision)| revision)
            .take_while(|at| *at <= after);
        let last = skipped.last().unwrap_or(0).max(found.unchecked);
        compared
            .not_checked
            .extend((last > 0).then(|| say!("values up to revision {last}: {reason}")));
        if found.damaged.is_empty() {
            return Ok(());
        }
        let walk = self.contents.each("key", &mut |pair| {
            let original = found.damaged.get(&pair.key);
            compared.is_end_matched = original.is_some();
            if original.is_some() && compared.differences.len() < SHOWN {
                let damage = differs(self.path, self.contents, pair, original);
                compared
                    .differences
                    .push(DamageAt { revision: Some(main_of(&pair.key)), ..damage });
            }
            Ok(())
        });
        walk.map_err(|exit| exit.reason.into())
    }

    /// Compares the store with a replay. Where their histories part, it continues with the next replay that `join` finds.
    fn ranges(
        &self,
        mut made: State,
        is_whole: bool,
        Applied { entries: log, index, .. }: Applied<'_>,
        join: &dyn Fn(&[raft::Entry]) -> Option<State>,
        compared: &mut Compared,
    ) -> Result<(), Incomparable> {
        let (mut applied, later) = log.split_at(until(log, index).len());
        // A WAL that ends early reproduces only the first revisions.
        let is_all = log.last().is_some_and(|last| last.index >= index);
        loop {
            let CommonRange { last, parted, is_doubtful } =
                self.stretch(&made, is_all, &mut compared.differences)?;
            let next = parted.and_then(|since| {
                let (term, _) = made.term_of(since);
                applied = &applied[applied.partition_point(|entry| entry.term < term)..];
                // A replay that differs in its first revision would be found again.
                let earliest = (since - 1).max(made.begins_after() + 1);
                join(applied).filter(|next| next.begins_after() >= earliest)
            });
            compared.not_checked.extend(not_covered(last, parted, next.as_ref()));
            let is_from_the_first = is_whole && compared.covered.is_empty();
            let covered = CoveredRange { made, last, is_doubtful, is_from_the_first };
            if covered.is_from_the_first {
                self.others(&covered, (log, later), compared).map_err(|exit| exit.reason)?;
            }
            compared.covered.push(covered);
            match next {
                Some(next) => made = next,
                None => return Ok(()),
            }
        }
    }

    /// Replays entries from where they align with the store's history.
    fn join(&self, run: &[raft::Entry], matching: &Matching) -> Option<State> {
        // Opening the store reads all of it.
        matching.starts((run.first()?.index, run.last()?.index)).next()?;
        join(self.store()?, &[], matching, (run, self.unloaded))
    }

    /// The database's rows, or no rows if it is too damaged.
    fn backend(&self) -> FileBackend {
        let file = BackendFile::at(self.directory, self.path).map(|opened| opened.file().clone());
        file.ok().and_then(|file| FileBackend::new(file).ok()).unwrap_or_default()
    }

    /// The database's last revision, or a lower one if its last row is damaged.
    fn last_revision(&self) -> i64 {
        let file = BackendFile::at(self.directory, self.path).ok();
        file.and_then(|file| newest_revision(&file)).unwrap_or(1).max(compacted(&self.backend()))
    }

    /// Opens the store on first use. Returns `None` if it is too damaged.
    fn store(&self) -> Option<&Store<FileBackend>> {
        let open = || BackendFile::at(self.directory, self.path).ok()?.store(self.rules).ok();
        self.opened.get_or_init(open).as_ref()
    }

    /// Compares revision by revision.
    fn stretch(
        &self,
        made: &State,
        is_all: bool,
        found: &mut Vec<DamageAt>,
    ) -> Result<CommonRange, Incomparable> {
        let StoreAndLog { directory, path, contents, .. } = self;
        let compaction = Compaction::of(contents).map_err(|exit| exit.reason)?;
        let mut comparison =
            Comparison::new(path, contents, made, compaction, is_all, self.last_revision());
        let walk = contents.each("key", &mut |pair| {
            comparison.take(pair);
            Ok(())
        });
        walk.map_err(|exit| exit.reason)?;
        let is_own = made.begins_after() > 1 || members::is_listed(directory);
        comparison.finish(is_own, found)
    }

    /// Compares the compacted range with a WAL that starts at the first revision. If the WAL is complete, also compares
    /// the other buckets.
    fn others(
        &self,
        covered: &CoveredRange,
        (log, later): (&[raft::Entry], &[raft::Entry]),
        compared: &mut Compared,
    ) -> Result<(), FatalExit> {
        let Compared { differences, not_checked, .. } = compared;
        let compaction = Compaction::of(self.contents)?;
        let (stored, made) =
            (compaction.revision(), covered.made.store().compact_revision().max(0));
        if covered.is_all() {
            let loaded: Vec<raft::Entry> = self.unloaded.load_each(later).collect();
            let others =
                buckets::check(self.path, self.contents, &covered.made, &loaded, not_checked)?;
            differences.extend(others);
            // Damage does not change both markers alike, but a truncated WAL can lose the request.
            let is_lost = compaction.is_complete() && has_later_term(log);
            if !is_lost && !compaction.is_made(made, log, later) {
                let detail =
                    say!("compacted at revision {stored}, but at {made} according to the WAL");
                let record = "bucket meta";
                differences.push(DamageAt::new(
                    self.path,
                    (0, 0),
                    DamageKind::CompactRevision,
                    record,
                    detail,
                ));
            }
        }
        if stored == made && stored <= covered.last && compaction.is_complete() {
            differences.extend(self.compacted(&covered.made, stored)?);
        }
        Ok(())
    }

    /// Compares the rows that a finished compaction has left.
    fn compacted(&self, made: &State, compact: i64) -> Result<Vec<DamageAt>, FatalExit> {
        let mut found = Vec::new();
        // Whether the last tombstone remains depends on the release that compacted.
        let is_left = |key: &[u8]| {
            Revision::from_bytes(key)
                .is_some_and(|stored| stored.revision.main <= compact && !stored.tombstone)
        };
        let mut left = Vec::new();
        made.store().backend().each(Bucket::Key, &mut |key, _| {
            left.extend(is_left(key).then(|| (Bytes::copy_from_slice(key), Bytes::new())));
        });
        buckets::beside(self.contents, Bucket::Key, left, &mut |key, stored, made| match stored {
            _ if !is_left(key) || found.len() >= SHOWN => {}
            Some(_) if made.is_some() => {}
            Some(pair) => found.push(extra(self.path, self.contents, pair)),
            None => {
                let Revision { main, sub } = Revision::from_bytes(key).expect("it is one").revision;
                let detail = text!("in the WAL, but not in the database");
                let record = say!("revision {main}_{sub}");
                found.push(DamageAt::new(
                    self.path,
                    (0, 0),
                    DamageKind::MissingRevision,
                    record,
                    detail,
                ));
            }
        })?;
        Ok(found)
    }
}

/// Describes what cannot be compared after a matching range.
fn not_covered(last: i64, parted: Option<i64>, next: Option<&State>) -> Option<Phrase> {
    let Some(since) = parted else {
        let message = || say!("values after revision {last}: the readable WAL ends there");
        return (last < i64::MAX).then(message);
    };
    let differ = match next {
        None => say!("values from revision {since}: the WAL has a different history"),
        Some(next) => say!(
            "values in revisions {since} to {}: the WAL has a different history",
            next.begins_after().max(since)
        ),
    };
    Some(say!("{differ}, as after --force-new-cluster or a WAL truncation"))
}
