//! Decides which WAL entry wrote which revision. Every command that compares an incomplete WAL with a database uses
//! this [`Matching`].
//!
//! The WAL records requests, not results. It has transactions whose comparison failed, and it has no revisions. Without
//! the state at its start it cannot be replayed. Three kinds of evidence remain:
//!
//! 1. Counting. A request creates at most one revision, and a plain put creates exactly one. An entry that the WAL has
//!    lost may have created one. The last applied entry ends at the database's last revision.
//! 2. Rows. A row gives the revision of a put with the same key and value, if counting leaves no other writer.
//! 3. Comparisons. `mod_revision(key) == R` shows that an earlier put of that key created revision R. Kubernetes guards
//!    every write in this way. It also shows that later comparisons with R, or with less than R, failed.
//!    A comparison with 0 fails while the key exists.
//!
//! An entry that the evidence does not decide stays undecided. [`mismatch`] has the stricter rule for calling a row
//! damaged.
//!
//! `verify`, `history` and several steps of `repair` each build a [`Matching`] from a different state, so their
//! conclusions can differ.

pub(crate) mod attempts;
pub(crate) mod mismatch;
mod numbering;
mod puts;
pub(crate) mod two_histories;

use std::ops::RangeInclusive;

use etcd::mvcc::{Bucket, FileBackend, Revision, Row};

use self::attempts::{Attempt, Log, Outcome};
use self::numbering::{Anchor, Numbering};
use self::puts::Record;
use crate::read::backend::contents::REVISION_END;
use crate::read::differences::has_other_digits;
use crate::read::rows::{compacted, digest, is_a_bit_away};
use crate::read::unloaded::Unloaded;
use crate::read::wal::until;
use crate::read::writes::may_have_refused;
use etcd::mvcc::revision::StoredRevision;

/// This many matches are no coincidence. One or two can be: a transaction that failed at the start of the WAL may repeat
/// a put from before the WAL.
pub(crate) const SURE: usize = 4;

/// The entries that a database has applied.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Applied<'a> {
    /// In order, with gaps where the WAL is damaged. Entries after `index` are ignored.
    pub(crate) entries: &'a [raft::Entry],
    pub(crate) unloaded: &'a Unloaded,
    /// The consistent index.
    pub(crate) index: u64,
    /// Whether entry `index` certainly ends at the database's last revision. It may not if the index is a guess or the
    /// last page is lost.
    pub(crate) is_end_known: bool,
}

/// The outcome of each applied entry.
#[derive(Debug)]
pub(crate) struct Matching {
    log: Log,
    numbering: Numbering,
    /// The term of the WAL's last entry.
    last_term: u64,
    /// The revision up to which the database may lack rows, or 0.
    compacted: i64,
}

impl Matching {
    pub(crate) fn new(applied: Applied<'_>, backend: &FileBackend) -> Matching {
        Matching::with_values(applied, backend, &|_| false)
    }

    /// Also keeps the values that the entries put to the wanted keys.
    pub(crate) fn with_values(
        applied: Applied<'_>,
        backend: &FileBackend,
        is_wanted: &dyn Fn(&[u8]) -> bool,
    ) -> Matching {
        let entries = until(applied.entries, applied.index);
        let may_refuse = may_have_refused(backend, entries);
        let loaded = applied.unloaded.load_each(entries);
        let mut log = Log::read(loaded, applied.index, may_refuse, is_wanted);
        let compacted = compacted(backend);
        let Rows { records, last, is_last_known } = Rows::of(&log, backend, compacted);
        let is_end_known = applied.is_end_known && is_last_known;
        let numbering = Numbering::of(&mut log, &records, last, is_end_known);
        let last_term = applied.entries.last().map_or(0, |last| last.term);
        Matching { log, numbering, last_term, compacted }
    }

    pub(crate) fn log(&self) -> &Log {
        &self.log
    }

    /// The entries with an index in `run` whose revision a row confirms, each with that revision, oldest first.
    pub(crate) fn confirmed(&self, run: (u64, u64)) -> impl Iterator<Item = (u64, i64)> {
        self.anchors_in(run).map(|(revision, _, attempt)| (attempt.index, revision))
    }

    /// Like `confirmed`, without the compacted revisions and without those that a coincidence could explain. The
    /// database has the whole state before each of these entries, so a replay can start there.
    pub(crate) fn starts(&self, run: (u64, u64)) -> impl Iterator<Item = (u64, i64)> {
        let is_start = |(revision, anchor, _): &(i64, Anchor, &Attempt)| {
            *revision > self.compacted && anchor.support >= SURE
        };
        self.anchors_in(run).filter(is_start).map(|(revision, _, one)| (one.index, revision))
    }

    /// Whether a row confirms the consistent index, from which the numbering counts back. Writes that repeat fit a wrong
    /// index just as well.
    pub(crate) fn confirms_index(&self) -> bool {
        self.numbering.has_distinct_row
    }

    /// Whether a `stored` row may be intact, although the numbering expects the `written` one there. The numbering is
    /// wrong if the consistent index is, or if a server has skipped entries after its WAL was truncated.
    pub(crate) fn may_be_intact(&self, stored: &[u8], written: &[u8]) -> bool {
        let [value, expected] =
            [stored, written].map(|row| Row::read(row).map_or(&[][..], |row| row.value));
        let is_flipped = || is_a_bit_away(value, expected) && self.log.puts_of(value) == 0;
        if !self.confirms_index() && !is_flipped() {
            return true;
        }
        let is_repeated = |one| value != expected && self.log.puts_of(one) > 1;
        let is_plausible = || is_repeated(expected) || has_other_digits(stored, written);
        self.spans_terms()
            && (is_repeated(value) || (self.numbering.has_misplaced_row && is_plausible()))
    }

    /// Whether the WAL has no write from an earlier term.
    pub(crate) fn is_first_term(&self, term: u64) -> bool {
        self.log.attempts.first().is_none_or(|first| first.term == term)
    }

    /// Whether the WAL has a write from before its last term.
    pub(crate) fn spans_terms(&self) -> bool {
        !self.is_first_term(self.last_term)
    }

    pub(crate) fn is_last_attempt_applied(&self) -> bool {
        self.log.attempts.last().is_some_and(|last| last.outcome.revision().is_some())
    }

    /// The revision that an entry certainly created.
    pub(crate) fn revision_of(&self, index: u64) -> Option<i64> {
        self.attempt(index)?.outcome.revision()
    }

    /// Whether an entry certainly created no revision.
    pub(crate) fn is_rejected(&self, index: u64) -> bool {
        self.attempt(index).is_some_and(|attempt| attempt.outcome == Outcome::Rejected)
    }

    pub(crate) fn is_single_put(&self, index: u64) -> bool {
        self.attempt(index).is_some_and(|attempt| attempt.is_single_put)
    }

    /// The revisions that counting leaves for an entry, if it created one.
    pub(crate) fn possible_revisions(&self, index: u64) -> Option<RangeInclusive<i64>> {
        let position = self.position(index)?;
        match self.log.attempts[position].outcome {
            Outcome::Applied(revision) => Some(revision..=revision),
            Outcome::Undecided => self.numbering.possible(position),
            Outcome::Rejected => None,
        }
    }

    fn position(&self, index: u64) -> Option<usize> {
        self.log.attempts.binary_search_by_key(&index, |one| one.index).ok()
    }

    fn attempt(&self, index: u64) -> Option<&Attempt> {
        Some(&self.log.attempts[self.position(index)?])
    }

    /// Whether counting allows the store to be at `revision` after entry `index`, the last entry before a gap or the end.
    pub(crate) fn allows_end(&self, index: u64, revision: i64) -> bool {
        let next = self.log.attempts.partition_point(|attempt| attempt.index <= index);
        self.numbering.allows(revision, next)
    }

    fn anchors_in(
        &self,
        (first, last): (u64, u64),
    ) -> impl Iterator<Item = (i64, Anchor, &Attempt)> {
        self.numbering.anchors.iter().filter_map(move |(revision, anchor)| {
            let attempt = self.log.attempts.get(anchor.position)?;
            (anchor.is_stored() && (first..=last).contains(&attempt.index))
                .then_some((*revision, *anchor, attempt))
        })
    }
}

/// The valid rows of a database.
struct Rows {
    /// The puts of the keys that the log has, oldest first.
    records: Vec<Record>,
    last: i64,
    /// Whether the last row is valid. Otherwise `last` is only a lower bound.
    is_last_known: bool,
}

impl Rows {
    fn of(log: &Log, backend: &FileBackend, compacted: i64) -> Rows {
        let mut rows = Rows { records: Vec::new(), last: 1, is_last_known: true };
        backend.each(Bucket::Key, &mut |name, row| {
            let revision =
                Revision::from_bytes(name).and_then(|at| rows.take(log, at, row, compacted));
            rows.is_last_known = revision.is_some();
            rows.last = rows.last.max(revision.unwrap_or(0));
        });
        rows.records.sort_by_key(|record| record.revision);
        rows.last = rows.last.max(compacted).min(REVISION_END);
        rows
    }

    /// Returns the revision of a valid row.
    fn take(&mut self, log: &Log, at: StoredRevision, row: &[u8], compacted: i64) -> Option<i64> {
        let revision = at.revision.main;
        // A tombstone does not repeat its revision, so only its predecessor confirms it.
        if at.tombstone || row.is_empty() {
            return (revision <= self.last.max(compacted).saturating_add(1)).then_some(revision);
        }
        let row = Row::read(row).filter(|row| row.mod_revision == revision)?;
        let record =
            |key| Record { key, revision, value: digest(row.value), is_first: row.version == 1 };
        self.records.extend(log.key_id(row.key).map(record));
        Some(revision)
    }
}
