//! Finds where the histories of a store and its WAL diverge, and tells divergence from damage.
//!
//! Histories diverge when a WAL is truncated and the server continues. The server then starts a new term and treats its
//! first entries as already applied, so the store can hold valid revisions that differ from the replay, even by a
//! single bit.
//!
//! In the first term, every difference is damage. In a later term, matching rows prove little, because clients repeat
//! their writes. A valid row that differs is then damaged only if enough earlier rows of its term match:
//!
//! | Difference | Matches if both histories end at the same revision | Otherwise |
//! |---|---|---|
//! | A run of zeros, an old page inside a value, or one bit that gives neither a repeated value nor another number | 1 | [`SURE`] |
//! | One run of bytes | [`SURE`] | Never damage |
//! | A repeated value, several other bits in a number, or another version after a compaction | [`SURE_IF_PLAUSIBLE`] | Never damage |
//!
//! Any other differing value of the same length is doubtful, and a second such value indicates divergence.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use bytes::Bytes;
use prost::Message as _;

use crate::State;
use crate::matching::SURE;
use crate::read::differences::{
    has_another_value, has_another_version, has_old_page, has_other_digits, has_other_length,
    is_other_put, is_zeroed,
};
use crate::read::request::v3_request;
use crate::read::rows::{digest, is_a_bit_away, main_of, rows_at};
use crate::read::wal::until;
use crate::read::writes::Writes;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Row, Store};
use etcd::proto::mvccpb::KeyValue;

/// If clients may have written a differing row, this many rows of its term must match before it.
const SURE_IF_PLAUSIBLE: usize = 4 * SURE;

/// How a stored revision compares with the replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RowMatch {
    Same,
    Damaged,
    /// The row is valid but different, so the WAL may have a different history.
    Another,
}

/// How a valid row differs from the replay's row.
enum Difference {
    /// No client writes this.
    Unnatural,
    /// Damage explains it better than a different write.
    Odd,
    /// Either explains it.
    Plausible,
    /// No damage explains it.
    OtherPut,
}

/// Compares a store's revisions, in order, with the replay.
pub(crate) struct Divergence<'a> {
    made: &'a State,
    /// Whether the WAL has all applied entries, and they end at the store's last revision.
    ends_alike: bool,
    is_compacted: bool,
    /// The digests of the replay's values, or none if clients never repeat a value.
    values: OnceCell<BTreeSet<u128>>,
    /// The last matching revision.
    agreed: i64,
    /// The number of matching revisions in the term of `agreed`.
    agreed_in_term: usize,
    /// The first revision that could be either damage or a different put.
    doubtful: Option<i64>,
    /// The first revision that is a different put, or the second doubtful revision.
    first: Option<i64>,
    /// The last revision seen, or the compact revision. `None` if revisions may be missing.
    before: Option<i64>,
    /// Whether a put was seen that neither damage nor a truncated WAL explains.
    has_foreign_put: bool,
    /// The number of consecutive differing puts, up to the last revision seen.
    differing: usize,
}

impl<'a> Divergence<'a> {
    /// Pass the compact revision only if no page is lost, so that the revisions after it are consecutive. Pass the
    /// store's `last` revision only if the WAL has all applied entries.
    pub(crate) fn new(made: &'a State, compact: Option<i64>, last: Option<i64>) -> Divergence<'a> {
        // The first revision is 2.
        let before = compact.map(|compact| compact.max(1));
        Divergence {
            made,
            ends_alike: last == Some(made.store().revision()),
            is_compacted: compact.is_none_or(|compact| compact > 1),
            values: OnceCell::new(),
            agreed: 0,
            agreed_in_term: 0,
            doubtful: None,
            first: None,
            before,
            has_foreign_put: false,
            differing: 0,
        }
    }

    /// Compares the next revision with its replayed value.
    pub(crate) fn take(&mut self, key: &[u8], value: &[u8], made: Option<&Bytes>) -> RowMatch {
        let revision = main_of(key);
        let is_whole = is_whole(key, value) && !self.is_stray(key);
        if is_whole {
            self.before = self.before.map(|before| before.max(revision));
        }
        if made.is_some_and(|made| made == value || self.is_of_older_key(value, made)) {
            let is_new_term = self.made.term_of(revision).1 >= self.agreed;
            self.agreed_in_term = if is_new_term { 1 } else { self.agreed_in_term + 1 };
            self.agreed = revision;
            return RowMatch::Same;
        }
        let is_flipped = made.is_some_and(|made| is_a_bit_away(value, made));
        // One history may be a prefix of the other.
        let is_covered = revision <= self.made.store().revision();
        if !is_whole || (is_covered && self.is_damaged(revision, value, made)) {
            return RowMatch::Damaged;
        }
        let is_doubtful = is_flipped || made.is_some_and(|made| has_another_value(value, made));
        if is_doubtful && self.doubtful.is_none() {
            self.doubtful = Some(revision);
        } else {
            self.first.get_or_insert(revision);
        }
        RowMatch::Another
    }

    /// Whether a valid row that differs from the replay cannot be a different write.
    fn is_damaged(&self, revision: i64, row: &[u8], made: Option<&Bytes>) -> bool {
        if self.made.is_of_first_term(revision) {
            return true;
        }
        let Some(made) = made else {
            return self.has_agreed(revision, 1) && self.is_written_at(revision, row);
        };
        let enough = match (self.difference(row, made), self.ends_alike) {
            (Difference::Unnatural, true) => 1,
            (Difference::Unnatural, false) | (Difference::Odd, true) => SURE,
            (Difference::Plausible, true) => SURE_IF_PLAUSIBLE,
            (Difference::Odd | Difference::Plausible, false) | (Difference::OtherPut, _) => {
                return false;
            }
        };
        self.has_agreed(revision, enough)
    }

    fn difference(&self, row: &[u8], made: &[u8]) -> Difference {
        let (is_flipped, is_number) = (is_a_bit_away(row, made), has_other_digits(row, made));
        // Lost writes that a compaction has removed show only in the versions of later rows.
        let is_plausible = self.has_repeated_value(row, made)
            || (is_number && !is_flipped)
            || (self.is_compacted && has_another_version(row, made));
        if is_zeroed(row, made)
            || has_old_page(row, made)
            || (is_flipped && !is_number && !is_plausible)
        {
            Difference::Unnatural
        } else if is_other_put(row, made) {
            Difference::OtherPut
        } else if is_plausible {
            Difference::Plausible
        } else {
            Difference::Odd
        }
    }

    /// Takes a row up to the `compact` revision that the replay lacks, although no compaction explains that.
    pub(crate) fn take_unwritten(&mut self, key: &[u8], row: &[u8], compact: i64) {
        let is_put = Revision::from_bytes(key).is_some_and(|stored| !stored.tombstone);
        if is_put && is_whole(key, row) && !self.made.is_of_first_term(compact) {
            self.first.get_or_insert(main_of(key));
        }
    }

    /// Whether the replay has this row under another sub revision.
    fn is_written_at(&self, revision: i64, row: &[u8]) -> bool {
        rows_at(self.made.store().backend(), revision).iter().any(|(_, made)| made == row)
    }

    /// Whether clients repeat their values, and a row has one of them in place of the value in `made`.
    fn has_repeated_value(&self, row: &[u8], made: &[u8]) -> bool {
        let value = |row: &[u8]| Row::read(row).map(|row| digest(row.value));
        let values = self.values.get_or_init(|| {
            let (mut values, mut repeats) = (BTreeSet::new(), false);
            self.made.store().backend().each(Bucket::Key, &mut |name, row| {
                let is_put = Revision::from_bytes(name).is_some_and(|stored| !stored.tombstone);
                repeats |= value(row).is_some_and(|value| is_put && !values.insert(value));
            });
            if repeats { values } else { BTreeSet::new() }
        });
        value(row).is_some_and(|own| Some(own) != value(made) && values.contains(&own))
    }

    /// Checks the next revision for signs of a restored database that was copied here. Call it before
    /// [`Divergence::take`]. `is_all` means that the WAL has all applied entries.
    pub(crate) fn detect_other_store(
        &mut self,
        key: &[u8],
        value: &[u8],
        made: Option<&Bytes>,
        is_all: bool,
    ) {
        if made.is_some_and(|made| made == value) {
            self.differing = 0;
            return;
        }
        let revision = main_of(key);
        let is_beyond = is_all && revision > self.made.store().revision();
        let is_put = Revision::from_bytes(key).is_some_and(|stored| !stored.tombstone);
        if !(is_put
            && (is_beyond || made.is_some())
            && is_whole(key, value)
            && self.made.is_of_first_term(revision)
            && !self.is_written_at(revision, value))
        {
            return;
        }
        let made = made.filter(|made| !self.is_of_older_key(value, made));
        self.has_foreign_put |= is_beyond || made.is_some_and(|made| has_other_length(value, made));
        self.differing +=
            usize::from(made.is_some_and(|made| !is_all || !has_another_value(value, made)));
    }

    /// Whether the WAL did not produce the store: the store has different puts in the first term,
    /// or in place of the WAL's last puts. If the WAL has all applied entries, differences in values only count as
    /// damage.
    pub(crate) fn is_other_store(&self) -> bool {
        self.has_foreign_put || self.differing > 1
    }

    /// Whether a tombstone's revision is impossibly far ahead. Its value has no revision to check the key against.
    fn is_stray(&self, key: &[u8]) -> bool {
        let is_behind = |before: i64| main_of(key) > before.saturating_add(1);
        let is_deletion = Revision::from_bytes(key).is_some_and(|stored| stored.tombstone);
        is_deletion && self.before.is_some_and(is_behind)
    }

    /// Whether a row matches except for `create_revision` and `version`. For a key that either side says predates the
    /// entries, the replay derives those from the store, which may be damaged.
    fn is_of_older_key(&self, value: &[u8], made: &[u8]) -> bool {
        let (Ok(kv), Ok(made)) = (KeyValue::decode(value), KeyValue::decode(made)) else {
            return false;
        };
        let KeyValue { create_revision, version, .. } = made;
        let is_older = |revision: i64| (2..=self.made.begins_after()).contains(&revision);
        (is_older(create_revision) || is_older(kv.create_revision))
            && made == KeyValue { create_revision, version, ..kv }
    }

    /// Whether the revisions seen so far show that the store has applied the term of `revision`. If part of the
    /// revision exists, it may come from a different put, so more matches are required.
    pub(crate) fn is_applied(&self, revision: i64, is_part_there: bool) -> bool {
        self.has_agreed(revision, if is_part_there { SURE } else { 1 })
    }

    /// Like `is_applied`, with `enough` as the required number of matches.
    fn has_agreed(&self, revision: i64, enough: usize) -> bool {
        let before = self.made.term_of(revision).1;
        let earlier =
            if before == self.made.begins_after() { self.made.earlier_matches() } else { 0 };
        self.made.is_of_first_term(revision)
            || (self.agreed > before && earlier + self.agreed_in_term >= enough)
    }

    /// Whether a revision could be either damage or a different put.
    pub(crate) fn is_doubtful(&self) -> bool {
        self.doubtful.is_some()
    }

    /// The first revision at which the histories differ.
    pub(crate) fn since(&self) -> Option<i64> {
        self.first.map(|first| self.doubtful.map_or(first, |doubtful| doubtful.min(first)))
    }

    /// The last revision that is certainly before the divergence. Identical puts can hide the exact point.
    pub(crate) fn after(&self) -> Option<i64> {
        self.since().map(|since| self.made.term_of(since).1)
    }
}

/// Whether a row is valid on its own.
fn is_whole(key: &[u8], value: &[u8]) -> bool {
    Revision::from_bytes(key).is_some_and(|stored| {
        let is_its_own = |kv: KeyValue| stored.tombstone || kv.mod_revision == stored.revision.main;
        KeyValue::decode(value).is_ok_and(is_its_own)
    })
}

/// How far a store and a replay share their history.
pub(crate) struct Shared {
    /// The last shared revision, or `i64::MAX` if they have the same history.
    pub(crate) last: i64,
    /// Whether a revision could be either damage or a different put.
    pub(crate) is_doubtful: bool,
}

/// Compares a store with the replay `made` of `entries`. `is_all` means that the store has applied no entry beyond the WAL.
pub(crate) fn shared(
    made: &State,
    entries: &[raft::Entry],
    store: &Store<FileBackend>,
    is_all: bool,
    are_pages_lost: bool,
) -> Shared {
    let log = made.store();
    let last = if is_all { i64::MAX } else { log.revision() };
    let compact = log.compact_revision().max(store.compact_revision()).max(made.begins_after());
    let (consecutive, end) =
        ((!are_pages_lost).then_some(compact), is_all.then(|| store.revision()));
    let mut divergence = Divergence::new(made, consecutive, end);
    // Rows that are salvaged from free pages may be compacted ones.
    let is_compacted_alike = !are_pages_lost
        && made.begins_after() <= 1
        && log.compact_revision() == store.compact_revision()
        && store.compactions().next().is_none();
    store.backend().each(Bucket::Key, &mut |key, value| {
        let (revision, written) = (main_of(key), log.backend().get(Bucket::Key, key));
        let is_replayed = (made.begins_after() + 1..=last).contains(&revision);
        // The histories can part below the compact revision too.
        if is_replayed && (written.is_some() || revision > compact) {
            divergence.take(key, value, written.as_ref());
        } else if is_replayed
            && (is_compacted_alike || !is_requested(made, entries, revision, value))
        {
            divergence.take_unwritten(key, value, compact);
        }
    });
    Shared { last: divergence.after().unwrap_or(i64::MAX), is_doubtful: divergence.is_doubtful() }
}

/// Whether the entry that wrote `revision` in the replay has the put in `row`.
fn is_requested(made: &State, entries: &[raft::Entry], revision: i64, row: &[u8]) -> bool {
    let entry = made.entry_of(revision).and_then(|index| until(entries, index).last());
    let (Some(request), Some(row)) = (entry.and_then(v3_request), Row::read(row)) else {
        return false;
    };
    Writes::of(*request)
        .puts()
        .any(|put| put.key == row.key && (put.ignore_value || put.value == row.value))
}
