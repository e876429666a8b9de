//! A loss at the compact revision. Its tombstones are still there, and show which transaction made it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use bytes::Bytes;
use prost::Message as _;

use super::{Assumed, LostPuts, created, scheduled};
use crate::datadir::request::v3_request;
use crate::datadir::state::until;
use crate::datadir::unloaded::Unloaded;
use crate::datadir::writes::{Write, Writes};
use crate::mvcc::revision::StoredRevision;
use crate::mvcc::{Backend as _, Bucket, FileBackend, Revision};
use crate::proto::mvccpb::KeyValue;

pub(super) fn lost(
    backend: &FileBackend,
    log: &[raft::Entry],
    unloaded: &Unloaded,
    applied: u64,
) -> Option<LostPuts> {
    let left = Left::of(backend, scheduled(backend))?;
    let compacts = |entry: &raft::Entry| {
        let compaction = v3_request(entry).and_then(|request| request.compaction);
        compaction.is_some_and(|compaction| compaction.revision == left.revision)
    };
    let before = &log[..log.iter().rposition(compacts)?];
    let mut lost = left.transaction(backend, &mut unloaded.load_each(before).rev())?;
    let since = until(log, applied).get(until(log, lost.index).len()..).unwrap_or_default();
    lost.keep_wanted(backend, left.revision, &mut unloaded.load_each(since));
    (!lost.rows.is_empty()).then_some(lost)
}

impl LostPuts {
    /// Keeps the rows that later revisions build on, and those of keys that would still exist. A server that has lost
    /// a key writes no tombstone when a client deletes it or its lease ends.
    fn keep_wanted(
        &mut self,
        backend: &FileBackend,
        revision: i64,
        since: &mut dyn Iterator<Item = raft::Entry>,
    ) {
        let mut is_wanted: Vec<Option<bool>> = vec![None; self.rows.len()];
        each_after(backend, revision, &mut |at, later| {
            if let Some(place) = self.rows.iter().position(|(_, kv)| kv.key == later.key) {
                is_wanted[place].get_or_insert(at.tombstone || later.create_revision == revision);
            }
        });
        for writes in since.filter_map(|entry| Some(Writes::of(*v3_request(&entry)?))) {
            for ((_, kv), is_wanted) in self.rows.iter().zip(&mut is_wanted) {
                *is_wanted = is_wanted.or(writes.may_delete(&kv.key).then_some(false));
            }
        }
        let is_alive = |id: i64| id == 0 || backend.get(Bucket::Lease, &id.to_be_bytes()).is_some();
        let mut is_wanted = is_wanted.into_iter();
        self.rows
            .retain(|(_, kv)| is_wanted.next().flatten().unwrap_or_else(|| is_alive(kv.lease)));
    }
}

/// What a compaction has left of its own revision.
struct Left {
    revision: i64,
    /// By sub revision: whether the row is a tombstone, and its content.
    rows: BTreeMap<i64, (bool, KeyValue)>,
}

impl Left {
    /// Nothing if there is no tombstone.
    fn of(backend: &FileBackend, revision: i64) -> Option<Left> {
        let mut rows = BTreeMap::new();
        let [from, to] =
            [revision, revision.checked_add(1)?].map(|main| Revision::new(main, 0).to_bytes());
        backend.scan(Bucket::Key, &from, Some(&to), &mut |name, value| {
            rows.extend(row(name, value).map(|(at, kv)| (at.revision.sub, (at.tombstone, kv))));
            ControlFlow::Continue(())
        });
        rows.values().any(|(is_tombstone, _)| *is_tombstone).then_some(Left { revision, rows })
    }

    /// Searches the entries before the compaction, newest first, for the one that made the revision. Nothing if that
    /// may have been a plain deletion or the end of a lease.
    fn transaction(
        &self,
        backend: &FileBackend,
        entries: &mut dyn Iterator<Item = raft::Entry>,
    ) -> Option<LostPuts> {
        let mut later = LaterPuts::of(backend, self.revision);
        let (mut revoked, mut found) = (Vec::new(), None);
        for entry in entries {
            let Some(request) = v3_request(&entry) else { continue };
            revoked.extend(request.lease_revoke.map(|revoke| revoke.id));
            let writes = Writes::of(*request);
            if writes.paths().any(|path| later.take(&path)) {
                continue;
            }
            let mut of_deleted = writes.puts().filter(|put| self.deletes(&put.key)).peekable();
            let is_related = of_deleted.peek().is_some();
            if of_deleted.any(|put| revoked.contains(&put.lease)) {
                return None;
            }
            let is_conditional = writes.is_conditional();
            match writes.paths().find_map(|path| self.missing_of(&path)) {
                Some(rows) if rows.is_empty() => return None,
                Some(rows) if found.is_none() => {
                    let assumed = is_conditional.then_some(Assumed::Comparisons);
                    found = Some(LostPuts { index: entry.index, rows, assumed });
                    if !is_conditional {
                        break;
                    }
                }
                // An entry that made an older revision.
                _ if is_related && found.is_some() => break,
                _ if !is_conditional && writes.has_plain_puts() => break,
                _ => {}
            }
        }
        found
    }

    fn deletes(&self, key: &Bytes) -> bool {
        self.rows.values().any(|(is_tombstone, kv)| *is_tombstone && kv.key == *key)
    }

    /// The puts of deleted keys that are missing if these writes made the revision; nothing if they did not.
    fn missing_of(&self, path: &[&Write]) -> Option<Vec<(Revision, KeyValue)>> {
        let (mut sub, mut deleted) = (0, BTreeSet::new());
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
                        // A later deletion of the same transaction has superseded it.
                        None => {}
                    }
                    sub += 1;
                }
                Write::Delete(range) => {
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

/// How often each key was put with each value after a revision, by their checksums.
struct LaterPuts(BTreeMap<u64, u64>);

impl LaterPuts {
    fn of(backend: &FileBackend, revision: i64) -> LaterPuts {
        let mut counts = BTreeMap::new();
        each_after(backend, revision, &mut |at, kv| {
            *counts.entry(checksum(&kv.key, &kv.value)).or_default() += u64::from(!at.tombstone);
        });
        LaterPuts(counts)
    }

    /// Removes the puts of a path if all of them are there, and returns whether they were.
    fn take(&mut self, path: &[&Write]) -> bool {
        let puts = path.iter().filter_map(|write| write.put());
        let sums: Vec<u64> = puts.map(|put| checksum(&put.key, &put.value)).collect();
        let is_there = |sum: &u64| self.0.get(sum).is_some_and(|count| *count > 0);
        if sums.is_empty() || !sums.iter().all(is_there) {
            return false;
        }
        for sum in sums {
            self.0.entry(sum).and_modify(|count| *count = count.saturating_sub(1));
        }
        true
    }
}

fn checksum(key: &[u8], value: &[u8]) -> u64 {
    u64::from(crc32c::crc32c(key)) << 32 | u64::from(crc32c::crc32c(value))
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
