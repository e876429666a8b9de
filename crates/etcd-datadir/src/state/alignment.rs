//! Aligns the entries of a partial WAL with the revisions of the store that applied them.
//!
//! Replaying applied entries on the store's earlier state must reproduce the same revisions. An entry whose key and
//! value were put only once identifies a candidate position in the history. The candidate is accepted if the revisions
//! after it match the replay.

use std::ops::ControlFlow;

use bytes::Bytes;
use ordered::Map;
use prost::Message as _;

use super::State;
use super::compacted::without_compactions;
use super::loss::Loss;
use crate::read::backend::contents::REVISIONS_OF_META;
use crate::read::request::v3_request;
use crate::read::rows::main_of;
use crate::read::unloaded::Unloaded;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Rules, Store};
use etcd::proto::leasepb::Lease;
use etcd::proto::mvccpb::KeyValue;

/// Maximum number of distinct puts to search for.
const SOUGHT: usize = 200;
/// Maximum number of candidate positions to try.
const TRIED: usize = 4;
/// Rows to compare at the start of the entries and at the end of their first term.
const COMPARED: usize = 12;
/// How many of the compared rows must match. With fewer matches, other entries may have written them.
const CERTAIN: usize = 8;

/// Replays consecutive, already applied entries from the first position at which they align with the store's history.
/// Returns `None` if they do not align. Positions after a `lost` range are skipped, because the replay depends on all
/// earlier data.
pub(crate) fn join(
    store: &Store<FileBackend>,
    lost: &[Loss],
    applied: &[raft::Entry],
    rules: Rules,
) -> Option<State> {
    join_unloaded(store, lost, applied, &Unloaded::default(), rules)
}

/// Like `join`, for entries whose writes are loaded on demand.
pub(crate) fn join_unloaded(
    store: &Store<FileBackend>,
    lost: &[Loss],
    applied: &[raft::Entry],
    unloaded: &Unloaded,
    rules: Rules,
) -> Option<State> {
    let applied = without_compactions(applied.to_vec());
    let is_whole = |after: i64| lost.iter().all(|loss| loss.is_behind(after));
    let places = places(store, unloaded.load_each(&applied));
    let places = places.into_iter().filter(|(_, after)| is_whole(*after));
    let mut fitting = places.take(TRIED).filter_map(|(first, after)| {
        let earlier = before(store.backend(), &applied[first..], unloaded, after, !lost.is_empty());
        let earlier = Store::restore(earlier, rules).ok()?;
        made(store, earlier, &applied[first..], unloaded)
    });
    // Prefer a replay that ends at the store's last revision. Other positions fit only if revisions are missing or the
    // WAL was truncated.
    let first = fitting.next()?;
    let ends_with_store = |made: &State| made.store().revision() == store.revision();
    if ends_with_store(&first) {
        return Some(first);
    }
    Some(fitting.find(ends_with_store).unwrap_or(first))
}

/// Finds entries with a unique put. Returns each entry's position and the revision before it. Puts up to the compact
/// revision are skipped, because the keys at that time are unknown.
fn places(
    store: &Store<FileBackend>,
    entries: impl Iterator<Item = raft::Entry>,
) -> Vec<(usize, i64)> {
    let put = |(position, entry)| Some((position, v3_request(&entry)?.put?));
    // A put that occurs in two entries is not unique.
    let mut sought: Map<(Bytes, Bytes), (Option<usize>, Vec<i64>)> = Map::default();
    for (position, put) in entries.enumerate().filter_map(put) {
        let put = (put.key, put.value);
        if let Some((known, _)) = sought.get_mut(&put) {
            *known = None;
        } else if sought.len() < SOUGHT {
            sought.insert(put, (Some(position), Vec::new()));
        }
    }
    sought.retain(|_, (position, _)| position.is_some());
    if sought.is_empty() {
        return Vec::new();
    }
    store.backend().each(Bucket::Key, &mut |_, row| {
        let Ok(kv) = KeyValue::decode(row) else { return };
        if let Some((_, found)) = sought.get_mut(&(kv.key, kv.value)) {
            found.push(kv.mod_revision);
        }
    });
    let once = |(position, found): &(Option<usize>, Vec<i64>)| match found[..] {
        [revision] if revision > store.compact_revision() => Some(((*position)?, revision - 1)),
        _ => None,
    };
    let mut places: Vec<(usize, i64)> = sought.values().filter_map(once).collect();
    ordered::sort_by_key(&mut places, |place| place.0);
    places
}

/// Replays entries on the `earlier` store. Returns `None` if the resulting rows do not match `store`.
fn made(
    store: &Store<FileBackend>,
    earlier: Store<FileBackend>,
    entries: &[raft::Entry],
    unloaded: &Unloaded,
) -> Option<State> {
    let witness = |key: &[u8]| store.backend().get(Bucket::Key, key);
    // Check a short prefix first, to reject a wrong position quickly.
    let few = &entries[..entries.len().min(SOUGHT)];
    let begun = State::witnessed(earlier.clone(), unloaded.load_each(few), &witness).ok();
    let begun = begun.filter(|begun| fits(store.backend(), begun))?;
    if few.len() == entries.len() {
        return Some(begun);
    }
    let made = State::witnessed(earlier, unloaded.load_each(entries), &witness).ok();
    made.filter(|made| fits(store.backend(), made))
}

/// Whether the replayed rows match the backend at the start and at the end of the first term. Both ends are checked
/// because an entry that was rejected for a reason not in the WAL shifts all later revisions.
fn fits(backend: &FileBackend, made: &State) -> bool {
    let first = Revision::new(made.begins_after() + 1, 0).to_bytes();
    let end = Revision::new(made.end_of_first_term() + 1, 0).to_bytes();
    let mut are_same = Vec::new();
    made.store().backend().scan(Bucket::Key, &first, Some(&end), &mut |key, value| {
        are_same.extend(backend.get(Bucket::Key, key).map(|there| there == value));
        ControlFlow::Continue(())
    });
    let is_certain = |rows: &[bool]| rows.iter().filter(|is_same| **is_same).count() >= CERTAIN;
    let few = are_same.len().min(COMPARED);
    is_certain(&are_same[..few]) && is_certain(&are_same[are_same.len() - few..])
}

/// Rolls the backend back to revision `after` and recreates all leases used since, because some have ended. The rows
/// show which leases had keys, so a put with any other lease was rejected. If rows `are_lost`, the leases of all puts
/// count.
fn before(
    backend: &FileBackend,
    entries: &[raft::Entry],
    unloaded: &Unloaded,
    after: i64,
    are_lost: bool,
) -> FileBackend {
    let mut earlier = backend.clone();
    let mut leases: Vec<i64> =
        unloaded.load_each(entries).filter_map(|entry| lease_of(&entry, are_lost)).collect();
    backend.each(Bucket::Key, &mut |key, row| {
        if main_of(key) > after {
            earlier.delete(Bucket::Key, key);
            leases.extend(KeyValue::decode(row).map(|kv| kv.lease));
        }
    });
    for id in leases.into_iter().filter(|id| *id != 0) {
        let lease = Lease { id, ttl: i64::from(u32::MAX), remaining_ttl: 0 };
        earlier.put(Bucket::Lease, &id.to_be_bytes(), lease.encode_to_vec().into());
    }
    for compaction in REVISIONS_OF_META {
        earlier.delete(Bucket::Meta, compaction);
    }
    let index = entries.first().map_or(0, |first| first.index - 1);
    earlier.put(Bucket::Meta, b"consistent_index", index.to_be_bytes().to_vec().into());
    earlier
}

/// The lease that an entry revokes or, if `is_put_counted`, attaches a key to.
fn lease_of(entry: &raft::Entry, is_put_counted: bool) -> Option<i64> {
    let request = v3_request(entry)?;
    let revoked = request.lease_revoke.map(|revoke| revoke.id);
    request.put.filter(|_| is_put_counted).map(|put| put.lease).or(revoked)
}

#[cfg(test)]
mod tests {
    use super::*;
    use etcd::proto::etcdserverpb::InternalRaftRequest;
    use etcd::proto::rpc::PutRequest;

    /// Sixty entries that each put a key. The first entry writes revision 2.
    fn puts(key: impl Fn(u64) -> String) -> Vec<raft::Entry> {
        let entry = |index| {
            let put = Some(PutRequest { key: key(index).into(), ..PutRequest::default() });
            let request = InternalRaftRequest { put, ..InternalRaftRequest::default() };
            raft::Entry { term: 1, index, ..raft::Entry::normal(request.encode_to_vec()) }
        };
        (1..=60).map(entry).collect()
    }

    /// The store that the entries produce, without the revisions after 21.
    fn store(entries: &[raft::Entry]) -> Store<FileBackend> {
        let empty = Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        let whole = State::uncompacted(empty, entries).unwrap();
        let mut backend = whole.store().backend().clone();
        whole.store().backend().each(Bucket::Key, &mut |key, _| {
            if main_of(key) > 21 {
                backend.delete(Bucket::Key, key);
            }
        });
        backend.put(Bucket::Meta, b"consistent_index", 60_u64.to_be_bytes().to_vec().into());
        Store::restore(backend, Rules::CURRENT).unwrap()
    }

    #[test]
    fn revisions_come_back_only_where_the_entries_fit_in_one_place() {
        let joined = |entries: &[raft::Entry]| {
            let made = join(&store(entries), &[], &entries[10..], Rules::CURRENT);
            made.map(|made| (made.begins_after(), made.store().revision()))
        };
        assert_eq!(joined(&puts(|index| format!("key {index}"))), Some((11, 61)), "all of them");
        // Any ten of these entries would match. Aligned with the first entry, revision 51 would be the last.
        assert_eq!(joined(&puts(|_| "alive".into())), None, "nobody knows");
    }
}
