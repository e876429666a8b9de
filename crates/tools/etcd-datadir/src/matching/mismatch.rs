//! Finds the rows that the WAL entry of their revision does not write.
//!
//! Such a row is damaged, and the WAL's put replaces it, only if all of these hold:
//!
//! - Intact rows confirm the numbering before and after the entry. The end of a WAL that reaches the consistent index
//!   confirms it too.
//! - An unconditional put or [`SURE`] matches precede the entry, because a failed transaction may repeat a put from
//!   before the WAL.
//! - The database has applied the entry's term. After a WAL was truncated, etcd skips the first entries of its next term.
//!   In a later term, [`SURE`] earlier matches prove this, or one match if only a single bit differs.
//! - The key and the length of the value are equal, or only one bit of the key differs.
//! - No other entry nearby can have written the stored value, or counting allows no other numbering.
//! - A row that no repeated write explains confirms the consistent index. Otherwise only a flipped bit counts, and only if
//!   no entry has the stored value.
//! - The WAL has one term, or clients do not repeat the stored value.
//!
//! In any other case the row is only suspect, because the matching may be wrong.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use bytes::Bytes;
use phrase::{Phrase, say};
use prost::Message as _;

use super::attempts::{Attempt, Outcome};
use super::numbering::{Anchor, Evidence};
use super::{Applied, Matching, SURE};
use crate::read::request::v3_request;
use crate::read::rows::{digest, is_a_bit_away, main_of};
use crate::read::wal::until;
use crate::read::writes::{Writes, named};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::PutRequest;
use etcd_fields::masking::key_of_row;

/// Each differing row costs a search of the entries around it. More such rows are not checked.
const DIFFERING_MAX: usize = 1000;
/// A row without a decided entry is checked only if at most this many attempts are candidates.
const CANDIDATES_MAX: usize = 1000;

/// What a comparison of the rows with the entries found.
#[derive(Debug, Default)]
pub(crate) struct Mismatches {
    /// The damaged rows as their entries wrote them, by their key in the database.
    pub(crate) damaged: BTreeMap<Bytes, Bytes>,
    pub(crate) suspect: Suspects,
    /// The last revision that no entry confirms or contradicts, or 0.
    pub(crate) unchecked: i64,
}

/// The revisions and keys of the rows that differ from the WAL, where that does not prove damage.
#[derive(Debug, Clone, Default)]
pub(crate) struct Suspects(pub(crate) BTreeSet<(i64, Bytes)>);

enum RowCheck {
    Confirmed,
    Unchecked,
    Differs,
}

/// A row, in the terms of the log.
#[derive(Clone, Copy)]
struct StoredRow {
    /// `None` if no entry has the key.
    key: Option<usize>,
    /// The digest of its value. `None` for a tombstone.
    value: Option<u128>,
}

impl StoredRow {
    fn is_written_by(self, attempt: &Attempt) -> bool {
        let mut own = attempt.writes.iter().filter(|write| Some(write.key) == self.key);
        own.any(|write| write.digest == self.value && !write.keeps_value)
    }

    fn may_be_written_by(self, attempt: &Attempt) -> bool {
        let keeps_value =
            attempt.writes.iter().any(|one| Some(one.key) == self.key && one.keeps_value);
        attempt.is_gap() || keeps_value || self.is_written_by(attempt)
    }
}

impl Mismatches {
    /// Makes the damaged rows after a revision suspect, because the WAL has a different history from there.
    pub(crate) fn doubt_after(&mut self, revision: i64) {
        for (name, row) in self.damaged.extract_if(.., |name, _| main_of(name) > revision) {
            self.suspect.0.insert((main_of(&name), KeyValue::decode(row).unwrap_or_default().key));
        }
    }
}

impl Suspects {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Names the keys of the suspect rows.
    pub(crate) fn warning(&self) -> Option<Phrase> {
        let ((first, _), (last, _)) = (self.0.first()?, self.0.last()?);
        let keys: ordered::Set<&Bytes> = self.0.iter().map(|(_, key)| key).collect();
        let revisions = if first == last {
            say!("revision {first}")
        } else {
            say!("revisions {first} to {last}")
        };
        Some(say!(
            "these keys may have damaged values in {revisions}: {}. No WAL entry writes those values \
             there, but the files do not prove which entry wrote them, so `repair` keeps them. Compare with \
             `quorarium log`",
            named(&keys.iter().copied().collect::<Vec<_>>())
        ))
    }
}

impl Matching {
    /// Compares the puts in the database with their entries, except for the revisions that a replay `is_covered` by.
    pub(crate) fn mismatches(
        &self,
        applied: Applied<'_>,
        backend: &FileBackend,
        is_covered: &dyn Fn(i64) -> bool,
    ) -> Mismatches {
        let (mut found, mut differing) = (Mismatches::default(), Vec::new());
        let decided: Vec<(i64, &Attempt)> = self
            .log
            .attempts
            .iter()
            .filter_map(|one| Some((one.outcome.revision()?, one)))
            .collect();
        let writer = |revision: i64| {
            decided.binary_search_by_key(&revision, |one| one.0).ok().map(|at| decided[at].1)
        };
        backend.each(Bucket::Key, &mut |name, row| {
            let Some(stored) = Revision::from_bytes(name) else { return };
            let revision = stored.revision.main;
            // The checks without a WAL report a row that cannot be decoded.
            let kv = Some(row).filter(|row| !row.is_empty() && !is_covered(revision));
            let Some(kv) = kv.and_then(|row| KeyValue::decode(row).ok()) else { return };
            match self.check(revision, writer(revision), self.stored_row(&kv, stored.tombstone)) {
                RowCheck::Confirmed => {}
                RowCheck::Unchecked => found.unchecked = revision,
                RowCheck::Differs if differing.len() >= DIFFERING_MAX => found.unchecked = revision,
                RowCheck::Differs => differing.push((
                    revision,
                    Bytes::copy_from_slice(name),
                    Bytes::copy_from_slice(key_of_row(row, &kv.key)),
                )),
            }
        });
        let revisions: Vec<i64> = differing.iter().map(|(revision, ..)| *revision).collect();
        for (revision, name, key) in differing {
            let attempt = writer(revision).or_else(|| self.only_put_of(&key, revision));
            match attempt.and_then(|one| self.original(one, applied, backend, &name, &revisions)) {
                Some(original) => _ = found.damaged.insert(name, original),
                None => _ = found.suspect.0.insert((revision, key)),
            }
        }
        found
    }

    fn check(&self, revision: i64, writer: Option<&Attempt>, row: StoredRow) -> RowCheck {
        match writer {
            Some(writer) if row.is_written_by(writer) && self.may_be_coincidence(revision) => {
                RowCheck::Unchecked
            }
            Some(writer) if row.is_written_by(writer) => RowCheck::Confirmed,
            // A deletion of a range does not name its keys.
            _ if row.value.is_none() => RowCheck::Unchecked,
            _ if !self.is_supported(revision) => RowCheck::Unchecked,
            Some(writer) if row.may_be_written_by(writer) => RowCheck::Unchecked,
            Some(_) => RowCheck::Differs,
            None if self.has_no_writer(revision, row) => RowCheck::Differs,
            None => RowCheck::Unchecked,
        }
    }

    /// Whether only a repeated value pairs a row with its entry, among entries that may have failed. Damage can then have
    /// given the row the value of such an entry.
    fn may_be_coincidence(&self, revision: i64) -> bool {
        let anchor = self.numbering.anchors.get(&revision);
        anchor.is_some_and(|anchor| anchor.evidence == Evidence::RepeatedRow)
            && self.flanks(revision).is_none_or(|(before, after)| {
                self.log.attempts[before.position + 1..after.position]
                    .iter()
                    .any(|one| !one.cannot_fail)
            })
    }

    /// Whether the anchors before a revision are no coincidence.
    fn is_supported(&self, revision: i64) -> bool {
        let before = self.numbering.anchors.range(..revision).next_back();
        before.is_some_and(|(_, anchor)| anchor.support >= SURE)
    }

    /// Whether no entry between the nearest confirmed rows can have written a row.
    fn has_no_writer(&self, revision: i64, row: StoredRow) -> bool {
        self.flanks(revision).is_some_and(|(before, after)| {
            let between = &self.log.attempts[before.position + 1..after.position];
            between.len() <= CANDIDATES_MAX && !between.iter().any(|one| row.may_be_written_by(one))
        })
    }

    /// The only attempt between the nearest confirmed rows that writes a key.
    fn only_put_of(&self, key: &[u8], revision: i64) -> Option<&Attempt> {
        let ((before, after), key) = (self.flanks(revision)?, self.log.key_id(key)?);
        let between = self.log.attempts[before.position + 1..after.position].iter();
        let mut puts = between.filter(|one| {
            one.outcome == Outcome::Undecided && one.writes.iter().any(|write| write.key == key)
        });
        puts.next().filter(|_| puts.next().is_none())
    }

    fn stored_row(&self, kv: &KeyValue, is_tombstone: bool) -> StoredRow {
        StoredRow {
            key: self.log.key_id(&kv.key),
            value: (!is_tombstone).then(|| digest(&kv.value)),
        }
    }

    /// The nearest anchors before and after a revision that a row or the end confirms.
    fn flanks(&self, revision: i64) -> Option<(Anchor, Anchor)> {
        Some((*self.rows_before(revision).next()?.1, *self.rows_after(revision).next()?.1))
    }

    /// The anchors before a revision that a row confirms, nearest first.
    fn rows_before(&self, revision: i64) -> impl Iterator<Item = (&i64, &Anchor)> {
        self.numbering.anchors.range(..revision).rev().filter(|(_, anchor)| anchor.is_stored())
    }

    /// The anchors after a revision that a row or the end confirms.
    fn rows_after(&self, revision: i64) -> impl Iterator<Item = (&i64, &Anchor)> {
        let later = self.numbering.anchors.range((Bound::Excluded(revision), Bound::Unbounded));
        later.filter(|(_, anchor)| anchor.evidence != Evidence::Comparison)
    }

    /// The row that an attempt wrote, if the stored row `name` is certainly a damaged copy of it.
    fn original(
        &self,
        attempt: &Attempt,
        applied: Applied<'_>,
        backend: &FileBackend,
        name: &[u8],
        differing: &[i64],
    ) -> Option<Bytes> {
        let stored = backend.get(Bucket::Key, name)?;
        let kv = KeyValue::decode(stored.clone()).ok()?;
        let entry = applied.unloaded.load(until(applied.entries, attempt.index).last()?);
        let writes = Writes::of(*v3_request(&entry)?);
        let has_flipped_key =
            |put: &PutRequest| put.value == kv.value && is_a_bit_away(&put.key, &kv.key);
        let mut puts = writes.puts().filter(|put| put.key == kv.key || has_flipped_key(put));
        let put = puts.next().filter(|put| !put.ignore_value && puts.next().is_none())?;
        let (revision, is_flipped) =
            (main_of(name), is_a_bit_away(&put.value, &kv.value) || has_flipped_key(put));
        let (before, after) = self.flanks(revision)?;
        let (key, value) = (put.key.clone(), put.value.clone());
        let written = KeyValue { key, value, ..kv.clone() }.encode_to_vec();
        let is_certain = put.value.len() == kv.value.len()
            && (is_flipped || attempt.outcome != Outcome::Undecided)
            && !self.may_be_intact(&stored, &written)
            && (after.evidence != Evidence::End || self.numbering.is_end_exact)
            && !self.numbering.has_gap(before.position, after.position)
            && self.is_term_applied(attempt, revision, is_flipped)
            && self.is_counted_within_term(attempt, before, after)
            && self.is_only_explanation(
                attempt,
                revision,
                self.stored_row(&kv, false),
                differing,
            )?;
        is_certain.then(|| written.into())
    }

    /// Whether earlier anchors show that the database has applied an attempt's term. After a WAL was truncated, a server
    /// skips the first entries of its next term.
    fn is_term_applied(&self, attempt: &Attempt, revision: i64, is_flipped: bool) -> bool {
        let earlier = self.numbering.anchors.range(..revision).rev().take(SURE);
        let terms = earlier.map(|(_, anchor)| self.log.attempts[anchor.position].term);
        let in_term = terms.filter(|term| *term == attempt.term).count();
        in_term == SURE || (in_term > 0 && (is_flipped || self.is_first_term(attempt.term)))
    }

    /// Whether an attempt's revision does not depend on a later term, whose first entries a server may have skipped.
    fn is_counted_within_term(&self, attempt: &Attempt, before: Anchor, after: Anchor) -> bool {
        let attempts = &self.log.attempts;
        let term = attempts.get(after.position).map_or(self.last_term, |next| next.term);
        let mut earlier =
            attempts[before.position + 1..].iter().take_while(|one| one.index < attempt.index);
        let names_revision = attempt.guard.is_some_and(|(_, revision)| revision > 0);
        term == attempt.term || names_revision || earlier.all(|one| one.least_revisions() == 1)
    }

    /// Whether a row cannot instead be intact, with a damaged neighbor that has misled the numbering. `differing` has the
    /// revisions of all rows that differ.
    fn is_only_explanation(
        &self,
        writer: &Attempt,
        revision: i64,
        row: StoredRow,
        differing: &[i64],
    ) -> Option<bool> {
        let (before, after) = self.flanks(revision)?;
        let (first, from) = self.rows_before(revision).take(SURE).last()?;
        let (last, to) = self.rows_after(revision).take(SURE).last()?;
        let nearby = &self.log.attempts[from.position..to.position];
        let is_repeated = [before, after].iter().any(|one| one.evidence == Evidence::RepeatedRow);
        let is_rigid = nearby.iter().all(|one| one.least_revisions() == one.most_revisions());
        // Repeated values can match under a wrong numbering, but then more rows differ.
        let place = |bound: &i64| differing.partition_point(|other| other < bound);
        let is_isolated = !is_repeated || place(last) - place(first) == 1;
        // The writer's comparison names a later version, so a comparison with an earlier one fails at this revision.
        let is_outdated = |other: &Attempt| match (other.guard, writer.guard) {
            (Some((key, older)), Some((own, newer))) => {
                key == own && (1..newer).contains(&older) && newer < revision
            }
            _ => false,
        };
        let is_rival = |other: &Attempt| row.may_be_written_by(other) && !is_outdated(other);
        Some(is_isolated && (is_rigid || !nearby.iter().any(is_rival)))
    }
}
