//! Compares the rows of a database with those of one replay, and describes each difference.

use std::ops::RangeInclusive;

use bytes::Bytes;
use files::report::{DamageAt, DamageKind};
use phrase::{Phrase, say, text};
use prost::Message as _;

use super::compaction::Compaction;
use super::mapped::Pair;
use super::pages::Contents;
use crate::State;
use crate::read::rows::{excerpt, number_excerpt};
use crate::state::divergence::{Divergence, RowMatch};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd_fields::masking::{HIDDEN, key_of_row, may_be_secret};

/// Maximum number of differences to list.
pub(super) const SHOWN: usize = 100;

/// How far a WAL and a store agree.
pub(super) struct CommonRange {
    /// See [`super::CoveredRange`].
    pub(super) last: i64,
    /// The first revision at which their histories differ.
    pub(super) parted: Option<i64>,
    pub(super) is_doubtful: bool,
}

/// Why the store and the WAL cannot be compared.
pub(super) enum Incomparable {
    /// The WAL cannot be aligned with the store or replayed.
    Log(Phrase),
    /// They are unrelated.
    Store,
}

impl From<Phrase> for Incomparable {
    fn from(reason: Phrase) -> Incomparable {
        Incomparable::Log(reason)
    }
}

/// A revision-by-revision comparison.
pub(super) struct Comparison<'a> {
    path: &'a str,
    contents: &'a Contents,
    made: &'a FileBackend,
    /// The revisions that the WAL covers.
    covered: RangeInclusive<i64>,
    /// The compacted revisions in which the replay must have every put that the database has.
    compacted: RangeInclusive<i64>,
    /// The numbers of matching and differing revisions.
    same: usize,
    others: usize,
    divergence: Divergence<'a>,
    found: Vec<DamageAt>,
}

impl<'a> Comparison<'a> {
    /// `is_all` means that the WAL has all applied entries. `last` is the database's last revision.
    pub(super) fn new(
        path: &'a str,
        contents: &'a Contents,
        state: &'a State,
        compaction: Compaction,
        is_all: bool,
        last: i64,
    ) -> Self {
        let (stored, replayed) = (compaction.revision(), state.store().compact_revision());
        let before = stored.max(replayed).max(state.begins_after());
        // If the WAL has all applied entries, the store must have no revision beyond the replay.
        let covered = before + 1..=if is_all { i64::MAX } else { state.store().revision() };
        let is_alike = stored == replayed && compaction.is_complete() && state.begins_after() <= 1;
        let first = if is_alike { 0 } else { replayed.max(state.begins_after()) + 1 };
        let compacted = first..=if is_alike { stored } else { stored.min(*covered.end()) };
        let made = state.store().backend();
        let divergence = Divergence::new(state, Some(before), is_all.then_some(last));
        Comparison {
            path,
            contents,
            made,
            covered,
            compacted,
            same: 0,
            others: 0,
            divergence,
            found: Vec::new(),
        }
    }

    pub(super) fn take(&mut self, pair: &Pair) {
        let revision = Revision::from_bytes(&pair.key).map(|stored| stored.revision.main);
        let made = self.made.get(Bucket::Key, &pair.key);
        let is_all = *self.covered.end() == i64::MAX;
        self.divergence.detect_other_store(&pair.key, &pair.value, made.as_ref(), is_all);
        if made.is_none() && revision.is_none_or(|revision| !self.covered.contains(&revision)) {
            if revision.is_some_and(|revision| self.compacted.contains(&revision)) {
                self.divergence.take_unwritten(&pair.key, &pair.value, *self.compacted.end());
            }
            return;
        }
        if self.divergence.take(&pair.key, &pair.value, made.as_ref()) == RowMatch::Same {
            self.same += 1;
            return;
        }
        self.others += 1;
        if self.found.len() < SHOWN {
            let damage = differs(self.path, self.contents, pair, made.as_ref());
            self.found.push(DamageAt { revision, ..damage });
        }
    }

    /// Adds the differences up to where the histories diverge. Fails if the store and the WAL are unrelated, which is
    /// assumed when most revisions differ, unless `is_own` says that the database belongs to the WAL's member.
    pub(super) fn finish(
        self,
        is_own: bool,
        found: &mut Vec<DamageAt>,
    ) -> Result<CommonRange, Incomparable> {
        if (self.others > self.same && !is_own) || self.divergence.is_other_store() {
            return Err(Incomparable::Store);
        }
        let Comparison { divergence, covered, found: differences, .. } = self;
        let parted = divergence.since();
        let is_before =
            |damage: &DamageAt| parted.is_none_or(|since| damage.revision < Some(since));
        found.extend(differences.into_iter().filter(is_before));
        let last = divergence.after().unwrap_or(*covered.end());
        Ok(CommonRange { last, parted, is_doubtful: divergence.is_doubtful() })
    }
}

/// Describes a revision that differs from the replay, or that the replay does not have.
pub(super) fn differs(
    path: &str,
    contents: &Contents,
    pair: &Pair,
    made: Option<&Bytes>,
) -> DamageAt {
    let Some(expected) = made else { return extra(path, contents, pair) };
    let same = alike(pair.value.iter(), expected.iter());
    let behind = alike(pair.value.iter().rev(), expected.iter().rev());
    let length = pair.value.len().saturating_sub(same + behind).max(1);
    let at = pair.value_offset + same as u64;
    // The replay's row is intact, and has both the key and the value.
    let is_secret = may_be_secret(expected, expected);
    let byte = |bytes: &Bytes| match bytes.get(same) {
        None => say!("byte" => "nothing"),
        Some(_) if is_secret => HIDDEN.to_owned().into(),
        Some(byte) => format!("0x{byte:02x}").into(),
    };
    let detail = say!(
        "differs from the WAL: byte {at} is {}, expected {}. etcd cannot detect this, because pages have no checksum",
        byte(&pair.value),
        byte(expected)
    );
    let is_one_byte = pair.value.len() == expected.len() && same + behind + 1 == expected.len();
    let difference = if is_one_byte { pair.value[same] ^ expected[same] } else { 0 };
    let bit = (0..8).find(|bit| difference == 1 << bit);
    let damage =
        DamageAt::new(path, (at, length as u64), DamageKind::Value, record(contents, pair), detail);
    DamageAt { bit, ..damage }
}

/// The length of the common prefix.
fn alike<'a>(ours: impl Iterator<Item = &'a u8>, theirs: impl Iterator<Item = &'a u8>) -> usize {
    ours.zip(theirs).take_while(|(ours, theirs)| ours == theirs).count()
}

pub(super) fn extra(path: &str, contents: &Contents, pair: &Pair) -> DamageAt {
    let at = pair.value_offset - pair.key.len() as u64;
    let detail = text!("no WAL entry writes this revision");
    let length = (pair.key.len() + pair.value.len()) as u64;
    DamageAt::new(path, (at, length), DamageKind::Revision, record(contents, pair), detail)
}

fn record(contents: &Contents, pair: &Pair) -> Phrase {
    let page = pair.offset / contents.page_bytes;
    let revision = Revision::from_bytes(&pair.key).map_or_else(
        || number_excerpt(&pair.key),
        |stored| format!("{}_{}", stored.revision.main, stored.revision.sub),
    );
    let index = pair.index;
    match KeyValue::decode(pair.value.clone()) {
        Ok(kv) => {
            say!(
                "page {page} element {index}: revision {revision} of key {}",
                excerpt(key_of_row(&pair.value, &kv.key))
            )
        }
        Err(_) => say!("page {page} element {index}: revision {revision}"),
    }
}
