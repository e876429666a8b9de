//! Replays the entries of a partial WAL on the store that applied them, rolled back to an earlier revision.
//!
//! The [`Matching`] says where to start. A replay also checks what the matching cannot: versions, leases, deletions and
//! missing rows. But it starts from rows that may be damaged themselves. So it is accepted only if it gives the entries
//! the same revisions as the matching does, and differs from the store only where the matching has an entry
//! whose request alone determines the row.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use bytes::Bytes;
use prost::Message as _;

use super::State;
use super::compacted::without_compactions;
use super::loss::Loss;
use crate::matching::{Matching, SURE};
use crate::read::backend::contents::REVISIONS_OF_META;
use crate::read::differences::has_other_digits;
use crate::read::request::v3_request;
use crate::read::rows::{main_of, rows_at};
use crate::read::unloaded::Unloaded;
use crate::read::wal::until;
use crate::read::writes::{Write, Writes};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, KeyRange, Revision, Row, Store};
use etcd::proto::leasepb::Lease;

/// Maximum number of starting positions to try.
const TRIED: usize = 4;

/// Replays consecutive, already applied entries from the first position that the matching is sure of. Positions after a
/// `lost` range are skipped, because the replay depends on all earlier data.
pub(crate) fn join(
    store: &Store<FileBackend>,
    lost: &[Loss],
    matching: &Matching,
    (run, unloaded): (&[raft::Entry], &Unloaded),
) -> Option<State> {
    let indexes = (run.first()?.index, run.last()?.index);
    matching.confirmed(indexes).nth(SURE - 1)?;
    let run = without_compactions(run.to_vec());
    let is_whole =
        |(_, revision): &(u64, i64)| lost.iter().all(|loss| loss.is_behind(revision - 1));
    let mut wrong = 0;
    for _ in 0..TRIED {
        let mut starts = matching.starts(indexes).filter(is_whole);
        let (index, revision) = starts.find(|(_, revision)| *revision > wrong)?;
        let (passed, entries) = run.split_at(run.partition_point(|entry| entry.index < index));
        let leases = Leases::of(store.backend(), (passed, entries), unloaded, revision - 1);
        if !lost.is_empty() && leases.has_unknown() {
            return None;
        }
        let earlier = before(store.backend(), index, revision - 1, &leases);
        let earlier = Store::restore(earlier, store.rules()).ok()?;
        let witness = |key: &[u8]| store.backend().get(Bucket::Key, key);
        let made = State::witnessed(earlier, unloaded.load_each(entries), &witness).ok()?;
        let made = placed_in_term(made, matching, passed, entries[0].term);
        let disagrees = |(index, revision): &(u64, i64)| made.entry_of(*revision) != Some(*index);
        let renumbered = matching.confirmed((index, indexes.1)).find(disagrees).map(|(_, at)| at);
        // Revisions after the store's last one replace nothing.
        let is_proven = |revision: i64| {
            let entry = made.entry_of(revision).and_then(|index| until(entries, index).last());
            entry.is_none_or(|entry| {
                revision > store.revision()
                    || (matching.revision_of(entry.index) == Some(revision)
                        && !depends_on_store(&unloaded.load(entry))
                        && !may_be_intact(store.backend(), &made, matching, revision))
            })
        };
        let derived = || {
            differences(store.backend(), &made, lost.is_empty())
                .into_iter()
                .find(|at| !is_proven(*at))
        };
        match renumbered.or_else(derived) {
            Some(revision) => wrong = revision,
            None => return matching.allows_end(indexes.1, made.store().revision()).then_some(made),
        }
    }
    None
}

/// The replayed revisions in which the backend has other keys or values. If it `is_whole`, a row that it lacks counts too.
fn differences(backend: &FileBackend, made: &State, is_whole: bool) -> BTreeSet<i64> {
    let (replayed, mut found) = (made.store().backend(), BTreeSet::new());
    let from = Revision::new(made.begins_after() + 1, 0).to_bytes();
    let mut compare = |one: &FileBackend, other: &FileBackend| {
        one.scan(Bucket::Key, &from, None, &mut |name, row| {
            let is_same = other
                .get(Bucket::Key, name)
                .is_some_and(|other| other == row || content(&other) == content(row));
            found.extend((!is_same).then(|| main_of(name)));
            ControlFlow::Continue(())
        });
    };
    compare(backend, replayed);
    if is_whole {
        compare(replayed, backend);
    }
    found
}

/// Whether a valid row that differs from the replay's at a revision may be intact, with a wrong numbering.
fn may_be_intact(backend: &FileBackend, made: &State, matching: &Matching, revision: i64) -> bool {
    rows_at(backend, revision).iter().any(|(name, row)| {
        let written = made.store().backend().get(Bucket::Key, name);
        if Revision::from_bytes(name).is_some_and(|stored| stored.tombstone) {
            let is_other = |written: Bytes| has_other_digits(row, &written);
            return matching.spans_terms() && written.is_none_or(is_other);
        }
        Row::read(row).is_some_and(|row| row.mod_revision == revision)
            && matching.may_be_intact(row, &written.unwrap_or_default())
    })
}

/// Tells a replay that starts in `term`, after the entries `passed`, whether that is a later term of the WAL.
fn placed_in_term(made: State, matching: &Matching, passed: &[raft::Entry], term: u64) -> State {
    if matching.is_first_term(term) {
        return made;
    }
    let in_term = &passed[passed.partition_point(|entry| entry.term < term)..];
    let indexes =
        in_term.first().zip(in_term.last()).map(|(first, last)| (first.index, last.index));
    made.in_later_term(indexes.map_or(0, |indexes| matching.confirmed(indexes).count()))
}

fn content(row: &[u8]) -> Option<(&[u8], &[u8], i64)> {
    Row::read(row).map(|row| (row.key, row.value, row.lease))
}

/// Whether the keys and values that an entry writes depend on the store, and not only whether it writes them.
fn depends_on_store(entry: &raft::Entry) -> bool {
    let Some(request) = v3_request(entry) else { return false };
    let is_revocation = request.lease_revoke.is_some();
    let writes = Writes::of(*request);
    let is_derived = |write: &Write| match write {
        Write::Put(put) => put.ignore_value || put.ignore_lease,
        Write::Delete(range, _) => writes.all().len() > 1 || !matches!(range, KeyRange::One(_)),
    };
    is_revocation
        || writes.all().iter().any(is_derived)
        || writes.paths().filter(|path| !path.is_empty()).count() > 1
}

/// What the files show about the leases at the start of a replay. The database no longer has those that have ended since.
#[derive(Default)]
struct Leases {
    /// The leases that a replay starts with, in addition to the database's.
    recreated: BTreeSet<i64>,
    /// The leases that the database has, or that a row or an entry shows to be alive or ended.
    known: BTreeSet<i64>,
    /// The leases of the puts that are replayed.
    used: BTreeSet<i64>,
}

impl Leases {
    /// The replay of `entries` starts after revision `after` and after the entries `passed`.
    fn of(
        backend: &FileBackend,
        (passed, entries): (&[raft::Entry], &[raft::Entry]),
        unloaded: &Unloaded,
        after: i64,
    ) -> Leases {
        let (mut leases, mut ended) = (Leases::default(), BTreeSet::new());
        for request in passed.iter().filter_map(v3_request) {
            if let Some(grant) = request.lease_grant {
                leases.known.insert(grant.id);
                leases.recreated.insert(grant.id);
                ended.remove(&grant.id);
            }
            ended.extend(request.lease_revoke.map(|revoke| revoke.id));
        }
        for request in unloaded.load_each(entries).filter_map(|entry| v3_request(&entry)) {
            leases.known.extend(request.lease_grant.as_ref().map(|grant| grant.id));
            leases.recreated.extend(request.lease_revoke.as_ref().map(|revoke| revoke.id));
            leases.used.extend(Writes::of(*request).puts().map(|put| put.lease));
        }
        leases.recreated.retain(|id| !ended.contains(id));
        leases.known.extend(ended);
        backend.scan(Bucket::Key, &Revision::new(after + 1, 0).to_bytes(), None, &mut |_, row| {
            let lease = Row::read(row).map(|row| row.lease).filter(|id| *id != 0);
            leases.recreated.extend(lease);
            leases.known.extend(lease);
            ControlFlow::Continue(())
        });
        let is_stored = |id: &&i64| backend.get(Bucket::Lease, &id.to_be_bytes()).is_some();
        leases.known.extend(leases.used.iter().filter(is_stored).chain([&0]));
        leases
    }

    /// Whether only its row would show that a put had a valid lease.
    fn has_unknown(&self) -> bool {
        !self.used.is_subset(&self.known)
    }
}

/// Rolls the backend back to revision `after`, before entry `index`.
fn before(backend: &FileBackend, index: u64, after: i64, leases: &Leases) -> FileBackend {
    let mut earlier = backend.clone();
    backend.each(Bucket::Key, &mut |key, _| {
        if main_of(key) > after {
            earlier.delete(Bucket::Key, key);
        }
    });
    for &id in leases.recreated.iter().filter(|id| **id != 0) {
        let lease = Lease { id, ttl: i64::from(u32::MAX), remaining_ttl: 0 };
        earlier.put(Bucket::Lease, &id.to_be_bytes(), lease.encode_to_vec().into());
    }
    for compaction in REVISIONS_OF_META {
        earlier.delete(Bucket::Meta, compaction);
    }
    earlier.put(
        Bucket::Meta,
        b"consistent_index",
        index.saturating_sub(1).to_be_bytes().to_vec().into(),
    );
    earlier
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matching::Applied;
    use etcd::mvcc::Rules;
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
            let (store, unloaded) = (store(entries), &Unloaded::default());
            let applied =
                Applied { entries: &entries[10..], unloaded, index: 60, is_end_known: true };
            let matching = Matching::new(applied, store.backend());
            let made = join(&store, &[], &matching, (&entries[10..], unloaded));
            made.map(|made| (made.begins_after(), made.store().revision()))
        };
        assert_eq!(joined(&puts(|index| format!("key {index}"))), Some((11, 61)), "all of them");
        // Any ten of these entries would match. Aligned with the first entry, revision 51 would be the last.
        assert_eq!(joined(&puts(|_| "alive".into())), None, "nobody knows");
    }
}
