//! Restores the keys of lost pages from a WAL that cannot be replayed, because the state before its first entry is gone.
//!
//! A key is restored only if its last write certainly took effect, and no row has that write or a later one. The
//! value is then certain. The revision and the version are exact if the [`Matching`] and the key's earlier writes
//! determine them, and are otherwise estimated and reported. Earlier versions of the key stay lost.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use bytes::Bytes;
use prost::Message as _;

use crate::matching::Matching;
use crate::read::key_writes::{KeyWrite, KeyWrites};
use crate::read::newest_rows::NewestRows;
use crate::read::rows::{compacted, digest, rows_at};
use crate::state::loss::Loss;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision};
use etcd::proto::mvccpb::KeyValue;

/// A database with the restored keys.
pub(super) struct Restored {
    pub(super) backend: FileBackend,
    /// The main revision of each new row.
    pub(super) revisions: Vec<i64>,
    /// The keys whose revision or version is an estimate.
    pub(super) estimated: BTreeSet<Bytes>,
    /// The revisions that are complete again.
    complete: BTreeSet<i64>,
}

/// The last write of a key, which the database lacks.
struct Missing<'a> {
    key: &'a Bytes,
    last: &'a KeyWrite,
    /// The writes right before it that certainly took effect.
    earlier: Vec<&'a KeyWrite>,
    /// The revisions that it can have created.
    revisions: RangeInclusive<i64>,
}

struct Remains<'a> {
    backend: &'a FileBackend,
    rows: &'a NewestRows,
    writes: &'a KeyWrites,
    matching: &'a Matching,
    lost: Vec<RangeInclusive<i64>>,
    may_refuse: bool,
}

/// `entries` end at the consistent index. With `may_refuse`, an alarm or a permission may have stopped any of them.
pub(super) fn restore(
    backend: &FileBackend,
    losses: &[Loss],
    entries: &[raft::Entry],
    matching: &Matching,
    may_refuse: bool,
) -> Restored {
    let rows = &NewestRows::of(backend);
    let writes = &KeyWrites::of(entries.iter().cloned(), rows.live(), may_refuse);
    let lost = losses.iter().filter_map(Loss::affected_revisions).collect();
    let remains = Remains { backend, rows, writes, matching, lost, may_refuse };
    let mut missing: Vec<Missing> =
        writes.iter().filter_map(|(key, own)| remains.missing(key, own)).collect();
    ordered::sort_by_key(&mut missing, |one| (one.last.index, one.last.position));
    let (revisions, estimated, complete) = Default::default();
    let mut restored = Restored { backend: backend.clone(), revisions, estimated, complete };
    for one in &missing {
        remains.add(one, &mut restored);
    }
    restored
}

impl Restored {
    /// Whether nothing is left of a loss.
    pub(super) fn covers(&self, loss: &Loss) -> bool {
        loss.held
            .revisions()
            .is_some_and(|mut lost| lost.all(|revision| self.complete.contains(&revision)))
    }
}

impl<'a> Remains<'a> {
    fn missing(&self, key: &'a Bytes, writes: &'a [KeyWrite]) -> Option<Missing<'a>> {
        let mut earlier = self.last_certain(writes);
        let last = earlier.pop()?;
        let revisions = self.matching.possible_revisions(last.index)?;
        let is_whole = last.put.as_ref().is_none_or(|put| !put.ignore_value && !put.ignore_lease);
        let is_newer = self.rows.lacks(key, Revision::new(*revisions.start(), 0));
        let changes = self.rows.value(key) != last.value().map(|value| digest(value))
            || (last.put.is_some() && revisions.start() == revisions.end());
        (is_whole && is_newer && changes).then_some(Missing { key, last, earlier, revisions })
    }

    /// The writes that took effect, after the last one whose outcome is unknown.
    fn last_certain(&self, writes: &'a [KeyWrite]) -> Vec<&'a KeyWrite> {
        let mut certain = Vec::new();
        for write in writes.iter().filter(|write| !self.writes.has_gap_after(write)) {
            match self.has_happened(write, certain.last().copied()) {
                Some(true) => certain.push(write),
                Some(false) => {}
                None => certain.clear(),
            }
        }
        certain
    }

    /// `before` is the write that left the key's current state, if that is known.
    fn has_happened(&self, write: &KeyWrite, before: Option<&KeyWrite>) -> Option<bool> {
        if write.is_unconditional
            || (write.is_only_outcome && self.matching.revision_of(write.index).is_some())
        {
            return Some(true);
        }
        // Any other deletion may stand for several entries.
        if self.matching.is_rejected(write.index)
            && (write.put.is_some() || write.revoked.is_some() || write.is_only_outcome)
        {
            return Some(false);
        }
        if let Some(lease) = write.revoked {
            let before = before?;
            let is_certain =
                !self.may_refuse && before.put.as_ref().is_some_and(|put| put.lease == lease);
            return (is_certain || !before.may_attach(lease)).then_some(is_certain);
        }
        let (before, compared) = (before?, write.previous?);
        let modified = if before.put.is_some() {
            self.matching.possible_revisions(before.index)?
        } else {
            0..=0
        };
        let holds = modified.contains(&compared);
        (!holds || modified.start() == modified.end()).then_some(holds)
    }

    fn add(&self, missing: &Missing<'_>, restored: &mut Restored) {
        let Some(main) = self.place(missing) else { return };
        let (key, last) = (missing.key.clone(), missing.last);
        let is_free = |at: &Revision| {
            let has = |name: &[u8]| restored.backend.get(Bucket::Key, name).is_some();
            !has(&at.to_bytes()) && !has(&at.to_tombstone_bytes())
        };
        let mut subs = (last.position..i64::MAX).map(|sub| Revision::new(main, sub));
        let Some(at) = subs.find(is_free) else { return };
        let mut is_exact = missing.revisions.start() == missing.revisions.end();
        let mut row = KeyValue { key: key.clone(), ..KeyValue::default() };
        let name = match &last.put {
            None => at.to_tombstone_bytes().to_vec(),
            Some(put) => {
                let (create_revision, version, is_counted) = self.version(missing, main);
                let (value, lease) = (put.value.clone(), put.lease);
                row =
                    KeyValue { create_revision, mod_revision: main, version, value, lease, ..row };
                is_exact &= is_counted;
                at.to_bytes().to_vec()
            }
        };
        restored.backend.put(Bucket::Key, &name, row.encode_to_vec().into());
        restored.revisions.push(main);
        restored.estimated.extend((!is_exact).then_some(key));
        restored
            .complete
            .extend((is_exact && self.matching.is_single_put(last.index)).then_some(main));
    }

    /// The revision for a write. It must be among the lost ones, and an estimate must not join the rows of another write.
    fn place(&self, Missing { revisions, last, .. }: &Missing<'_>) -> Option<i64> {
        let (first, end) = (*revisions.start(), *revisions.end());
        let is_exact = first == end && !self.matching.is_single_put(last.index);
        let is_free = |at: &i64| is_exact || rows_at(self.backend, *at).is_empty();
        // A compaction removes a deletion, so a row from a free page can lack it without any loss.
        let removed = last.put.is_none().then(|| 2..=compacted(self.backend));
        let within = |lost: &RangeInclusive<i64>| {
            (first.max(*lost.start())..=end.min(*lost.end())).find(is_free)
        };
        self.lost.iter().chain(&removed).find_map(within)
    }

    /// Counts the puts back to the key's creation or to its newest row. Returns the `create_revision`, the version, and
    /// whether both are certain.
    fn version(&self, missing: &Missing<'_>, main: i64) -> (i64, i64, bool) {
        let stored = self.stored(missing.key);
        let (mut count, mut created, mut first) = (1, Some(main), missing.last);
        let mut earlier = missing.earlier.iter().rev();
        loop {
            let before = earlier.next();
            let revision = before.and_then(|write| self.matching.revision_of(write.index));
            let is_previous =
                |row: &&KeyValue| first.previous.or(revision) == Some(row.mod_revision);
            if let Some(row) = stored.as_ref().filter(is_previous) {
                return (row.create_revision, (row.version + count).min(main), true);
            }
            let is_creation =
                first.previous == Some(0) || before.is_some_and(|write| write.put.is_none());
            let Some(before) = before.filter(|_| !is_creation) else {
                let count = count.min(main - 1);
                return match stored.filter(|_| !is_creation) {
                    Some(row) => (row.create_revision, row.version + 1, false),
                    None => (
                        created.unwrap_or(main - count + 1),
                        count,
                        is_creation && created.is_some(),
                    ),
                };
            };
            (count, created, first) = (count + 1, revision, before);
        }
    }

    /// The key's newest row, if it is a put.
    fn stored(&self, key: &[u8]) -> Option<KeyValue> {
        KeyValue::decode(self.backend.get(Bucket::Key, &self.rows.get(key)?.revision.to_bytes())?)
            .ok()
    }
}
