//! Detects a loss at the compact revision, whose tombstones still exist.
//!
//! The earlier state is compacted, so the entries cannot be replayed. Instead, this collects every entry that may have
//! written the tombstones. Keys are certainly lost only if all candidates imply the same missing puts.

use std::ops::ControlFlow;

use bytes::Bytes;
use files::checksum::crc32c;
use ordered::{Map, Set, SharedMap, SharedSet};
use prost::Message as _;

use super::refusals::Refusals;
use super::{Losses, LostPuts, created};
use crate::read::request::v3_request;
use crate::read::rows::scheduled;
use crate::read::unloaded::Unloaded;
use crate::read::wal::until;
use crate::read::writes::{Write, Writes};
use etcd::apply::holds;
use etcd::mvcc::revision::StoredRevision;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, KeyRange, Revision, Rules, Store};
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::{Compare, PutRequest};

/// Comparisons are evaluated for at most this many candidates, since each reads the database.
const EVALUATED_MAX: usize = 16;

pub(super) fn lost(
    backend: &FileBackend,
    log: &[raft::Entry],
    unloaded: &Unloaded,
    applied: u64,
) -> Option<Losses> {
    let left = RemainingRows::of(backend, scheduled(backend))?;
    let compacts = |entry: &raft::Entry| {
        let compaction = v3_request(entry).and_then(|request| request.compaction);
        compaction.is_some_and(|compaction| compaction.revision == left.revision)
    };
    let known = until(log, applied);
    // The consistent index of 3.4 does not count a compaction.
    let end = known.iter().rposition(compacts).or_else(|| log.iter().position(compacts))?;
    let mut refusals = Refusals::of(backend, log)?;
    let mut later = LaterPuts::of(backend, left.revision);
    for entry in unloaded.load_each(known.get(end..).unwrap_or_default()) {
        later.take(&v3_request(&entry).map_or_default(|request| Writes::of(*request)));
    }
    let before = &mut unloaded.load_each(&log[..end]).rev();
    let (mut candidates, is_complete) = left.candidates(later, &mut refusals, before);
    candidates.iter().find(|one| !one.rows.is_empty())?;
    if candidates.len() <= EVALUATED_MAX {
        candidates.retain(|one| {
            let entry = until(log, one.index).last().map(|entry| unloaded.load(entry));
            entry.is_none_or(|entry| left.may_come_from(backend, &entry, &one.rows))
        });
    }
    let is_certain = is_complete
        && log.last()?.index >= applied
        && candidates.windows(2).all(|pair| pair[0].rows == pair[1].rows);
    candidates.truncate(if is_certain { 1 } else { EVALUATED_MAX });
    let mut losses = Losses::default();
    for mut one in candidates {
        // Until the compaction, deleting the keys still writes tombstones.
        let index = one.index;
        let since = known.iter().skip_while(|entry| entry.index <= index || !compacts(entry));
        let since = &mut since.map(|entry| unloaded.load(entry));
        let mut undecided = one.keep_wanted(backend, left.revision, &mut refusals, since);
        if !is_certain {
            undecided.extend(one.rows.drain(..).map(|(_, kv)| kv.key));
        }
        for key in undecided {
            losses.undecided.get_or_insert_with(key, || index);
        }
        losses.certain.extend((!one.rows.is_empty()).then_some(one));
    }
    Some(losses)
}

impl LostPuts {
    /// Keeps the rows that later revisions depend on, and the rows of keys that would still exist. Returns the keys
    /// that may have been deleted. Those are uncertain because a server writes no tombstone for a key that it has lost.
    fn keep_wanted(
        &mut self,
        backend: &FileBackend,
        revision: i64,
        refusals: &mut Refusals,
        since: &mut dyn Iterator<Item = raft::Entry>,
    ) -> Vec<Bytes> {
        let mut is_wanted: Vec<Option<bool>> = vec![None; self.rows.len()];
        each_after(backend, revision, &mut |at, later| {
            if let Some(place) = self.rows.iter().position(|(_, kv)| kv.key == later.key) {
                is_wanted[place].get_or_insert(at.tombstone || later.create_revision == revision);
            }
        });
        let mut may_be_deleted = SharedSet::new();
        for entry in since {
            let Some(writes) = v3_request(&entry).map(|request| Writes::of(*request)) else {
                continue;
            };
            for ((_, kv), is_wanted) in self.rows.iter().zip(&mut is_wanted) {
                if is_wanted.is_some() || !writes.may_delete(&kv.key) {
                    continue;
                }
                if refusals.is_certain(&entry, &writes) {
                    *is_wanted = Some(false);
                } else {
                    may_be_deleted.insert(kv.key.clone());
                }
            }
        }
        let is_alive = |id: i64| id == 0 || backend.get(Bucket::Lease, &id.to_be_bytes()).is_some();
        let (mut is_wanted, mut undecided) = (is_wanted.into_iter(), Vec::new());
        self.rows.retain(|(_, kv)| match is_wanted.next().flatten() {
            Some(is_wanted) => is_wanted,
            None if is_alive(kv.lease) && may_be_deleted.contains(&kv.key) => {
                undecided.push(kv.key.clone());
                false
            }
            None => is_alive(kv.lease),
        });
        undecided
    }
}

/// The rows that a compaction has left at its own revision.
struct RemainingRows {
    revision: i64,
    /// By sub revision: whether the row is a tombstone, and its content.
    rows: Map<i64, (bool, KeyValue)>,
}

impl RemainingRows {
    /// Returns `None` if the revision has no tombstone.
    fn of(backend: &FileBackend, revision: i64) -> Option<RemainingRows> {
        let mut rows = Map::new();
        let [from, to] =
            [revision, revision.checked_add(1)?].map(|main| Revision::new(main, 0).to_bytes());
        backend.scan(Bucket::Key, &from, Some(&to), &mut |name, value| {
            rows.extend(row(name, value).map(|(at, kv)| (at.revision.sub, (at.tombstone, kv))));
            ControlFlow::Continue(())
        });
        let has_tombstone = rows.values().any(|(is_tombstone, _)| *is_tombstone);
        has_tombstone.then_some(RemainingRows { revision, rows })
    }

    /// Finds the entries that may have written the revision, each with the puts that would then be missing. Also
    /// returns whether older entries are ruled out. `entries` are the entries before the compaction, newest first.
    fn candidates(
        &self,
        mut later: LaterPuts,
        refusals: &mut Refusals,
        entries: &mut dyn Iterator<Item = raft::Entry>,
    ) -> (Vec<LostPuts>, bool) {
        let candidate = |index, rows| LostPuts { index, rows, is_revision_assumed: false };
        let (mut found, mut revokes, mut leases) = (Vec::new(), Vec::new(), Set::new());
        let (mut oldest_put, mut is_complete, mut is_lease_known) = (None, false, false);
        for entry in entries {
            let Some(request) = v3_request(&entry) else { continue };
            revokes.extend(request.lease_revoke.map(|revoke| (entry.index, revoke.id)));
            let writes = Writes::of(*request);
            if later.take(&writes) {
                continue;
            }
            let fitting: Vec<_> =
                writes.paths().filter_map(|path| self.missing_of(&path)).collect();
            let has_puts = writes.has_plain_puts();
            // If the entry took effect and no later revision has its put, it wrote this revision or an older revision.
            let is_older = has_puts && writes.puts().any(|put| later.lacks(put));
            is_complete = (is_older || !fitting.is_empty()) && refusals.is_certain(&entry, &writes);
            if is_complete && !has_puts {
                // This entry deleted the keys, so the next entry that puts them had nothing to delete.
                found.retain(|one: &LostPuts| Some(one.index) != oldest_put);
            }
            is_lease_known = is_complete && !fitting.is_empty();
            for put in writes.puts().filter(|put| self.deletes(&put.key)) {
                (oldest_put, is_lease_known) = (Some(entry.index), is_complete);
                leases.insert(put.lease);
            }
            found.extend(fitting.into_iter().map(|rows| candidate(entry.index, rows)));
            if is_complete {
                break;
            }
        }
        // Revoking a lease also deletes its keys.
        let revoke = revokes.iter().find(|(_, id)| !is_lease_known || leases.contains(id));
        found.extend(revoke.map(|(index, _)| candidate(*index, Vec::new())));
        (found, is_complete)
    }

    /// Whether an entry's comparisons are consistent with it writing the revision and losing `rows`.
    fn may_come_from(
        &self,
        backend: &FileBackend,
        entry: &raft::Entry,
        rows: &[(Revision, KeyValue)],
    ) -> bool {
        let Some(mut request) = v3_request(entry) else { return true };
        let Some(txn) = &mut request.txn else { return true };
        let compares = std::mem::take(&mut txn.compare);
        let held: Vec<_> = compares.iter().map(|compare| self.held(backend, compare)).collect();
        if held.contains(&Some(false)) {
            txn.success = std::mem::take(&mut txn.failure);
        } else if held.contains(&None) {
            return true;
        }
        Writes::of(*request).paths().any(|path| self.missing_of(&path).is_some_and(|it| it == rows))
    }

    /// Whether a comparison was true before the revision. Returns `None` if the revision changed one of its keys.
    fn held(&self, backend: &FileBackend, compare: &Compare) -> Option<bool> {
        let range = KeyRange::new(&compare.key, &compare.range_end);
        if self.rows.values().any(|(_, kv)| range.contains(&kv.key)) {
            return None;
        }
        let mut history = FileBackend::default();
        backend.each(Bucket::Key, &mut |name, value| {
            let is_compared = |(at, kv): (StoredRevision, KeyValue)| {
                at.revision.main < self.revision && range.contains(&kv.key)
            };
            if row(name, value).is_some_and(is_compared) {
                history.put(Bucket::Key, name, Bytes::copy_from_slice(value));
            }
        });
        Some(holds(&Store::restore(history, Rules::CURRENT).ok()?, compare))
    }

    fn deletes(&self, key: &Bytes) -> bool {
        self.rows.values().any(|(is_tombstone, kv)| *is_tombstone && kv.key == *key)
    }

    /// The puts that are missing if these writes produced the revision. Returns `None` if they cannot have produced it.
    fn missing_of(&self, path: &[&Write]) -> Option<Vec<(Revision, KeyValue)>> {
        let (mut sub, mut deleted) = (0, SharedSet::new());
        let mut missing: Vec<(Revision, KeyValue)> = Vec::new();
        for write in path {
            match write {
                Write::Put(put) => {
                    match self.rows.get(&sub) {
                        Some((false, kv)) if kv.key == put.key => {}
                        Some(_) => return None,
                        None if deleted.contains(&put.key) => {
                            missing.push(created(Revision::new(self.revision, sub), put));
                        }
                        // A later deletion in the same transaction superseded this put.
                        None => {}
                    }
                    sub += 1;
                }
                Write::Delete(range, _) => {
                    // The second tombstone of a key is removed together with the put before it.
                    let mut removed =
                        missing.extract_if(.., |(_, kv)| range.contains(&kv.key)).count();
                    loop {
                        match self.rows.get(&sub) {
                            Some((true, kv)) if range.contains(&kv.key) => {
                                deleted.insert(kv.key.clone());
                            }
                            None if removed > 0 => removed -= 1,
                            Some(_) | None => break,
                        }
                        sub += 1;
                    }
                }
            }
        }
        self.rows.range(sub..).next().is_none().then_some(missing)
    }
}

/// Counts the puts after a revision, by the checksums of key and value.
struct LaterPuts(SharedMap<u64, u64>);

impl LaterPuts {
    fn of(backend: &FileBackend, revision: i64) -> LaterPuts {
        let mut counts = SharedMap::new();
        each_after(backend, revision, &mut |at, kv| {
            if !at.tombstone {
                *counts.get_or_default(checksum(&kv.key, &kv.value)) += 1;
            }
        });
        LaterPuts(counts)
    }

    fn lacks(&self, put: &PutRequest) -> bool {
        !self.0.contains_key(&checksum(&put.key, &put.value))
    }

    /// Removes the puts of one execution path if all of them are present, and returns whether they were.
    fn take(&mut self, writes: &Writes) -> bool {
        writes.paths().any(|path| self.take_path(&path))
    }

    fn take_path(&mut self, path: &[&Write]) -> bool {
        let puts = path.iter().filter_map(|write| write.put());
        let sums: Vec<u64> = puts.map(|put| checksum(&put.key, &put.value)).collect();
        let is_there = |sum: &u64| self.0.get(sum).is_some_and(|count| *count > 0);
        if sums.is_empty() || !sums.iter().all(is_there) {
            return false;
        }
        for sum in sums {
            let count = self.0.get_or_default(sum);
            *count = count.saturating_sub(1);
        }
        true
    }
}

fn checksum(key: &[u8], value: &[u8]) -> u64 {
    u64::from(crc32c(key)) << 32 | u64::from(crc32c(value))
}

fn each_after(
    backend: &FileBackend,
    revision: i64,
    visit: &mut dyn FnMut(StoredRevision, KeyValue),
) {
    backend.scan(
        Bucket::Key,
        &Revision::new(revision + 1, 0).to_bytes(),
        None,
        &mut |name, value| {
            if let Some((at, kv)) = row(name, value) {
                visit(at, kv);
            }
            ControlFlow::Continue(())
        },
    );
}

fn row(name: &[u8], value: &[u8]) -> Option<(StoredRevision, KeyValue)> {
    Some((Revision::from_bytes(name)?, KeyValue::decode(value).ok()?))
}
