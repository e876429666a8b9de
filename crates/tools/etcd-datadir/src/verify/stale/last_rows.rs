//! Checks that a store's last rows come from the last entries up to its consistent index.
//!
//! The entries are read backward. Each one either wrote the next older revision or had no effect, and the search keeps
//! every revision that is still possible. It needs no replay, so it does not depend on permissions or leases.

use std::borrow::Borrow;
use std::collections::BTreeSet;
use std::iter::once;

use bytes::Bytes;

use crate::read::request::v3_request;
use crate::read::rows::rows_at;
use crate::read::unloaded::Unloaded;
use crate::read::wal::until;
use crate::read::writes::{Write, Writes, guard};
use etcd::apply::reads_the_past;
use etcd::mvcc::{FileBackend, Revision, Row, Store};

/// Each request that may have failed adds a possible revision. Keeping only the lowest revisions makes the search linear.
const POSSIBLE_MAX: usize = 64;

/// Compares up to `count` revisions. With `may_refuse`, an alarm or a permission may have stopped any request.
pub(super) fn fit(
    store: &Store<FileBackend>,
    log: &[raft::Entry],
    unloaded: &Unloaded,
    may_refuse: bool,
    count: i64,
) -> bool {
    let (applied, later) = log.split_at(until(log, store.consistent_index()).len());
    let requests =
        |entries| unloaded.load_each(entries).filter_map(|entry| Request::of(&entry, may_refuse));
    let last = store.revision();
    let floor = (last - count).max(store.compact_revision());
    let mut possible = BTreeSet::from([last]);
    let mut backward = requests(applied).rev();
    while let Some(request) = backward.next() {
        match possible.first() {
            None => return false,
            Some(first) if *first <= floor => {
                return fit_compacted(store, once(request).chain(backward), possible, last - count);
            }
            Some(_) => {}
        }
        possible = request.revisions_before(store, &possible);
    }
    // A row that no applied entry wrote is older than the WAL, or newer than the consistent index. If any request may
    // have failed, the rows after it can have matched any earlier request, and prove nothing.
    let is_ahead = |at| requests(later).any(|request| request.may_have_written(store, at));
    possible.first().is_some_and(|&first| (first < last && !may_refuse) || !is_ahead(first))
}

/// Continues [`fit`] down to `floor`, with the rows that the compaction has kept. Without them, a store that was
/// compacted at its last revision would fit any entry.
fn fit_compacted(
    store: &Store<FileBackend>,
    requests: impl Iterator<Item = Request>,
    mut possible: BTreeSet<i64>,
    floor: i64,
) -> bool {
    for request in requests {
        // Dropping a revision could drop the true one, because most of them have no row to contradict.
        if possible.len() > POSSIBLE_MAX || possible.first().is_none_or(|it| *it <= floor.max(1)) {
            break;
        }
        let may_fail = !request.always_puts();
        let unchanged = possible.iter().copied().filter(|_| may_fail);
        let written =
            possible.iter().filter(|at| request.explains(&rows_at(store.backend(), **at)));
        possible = unchanged.chain(written.map(|at| at - 1)).collect();
    }
    !possible.is_empty()
}

/// Counts the revisions from `last` down that `requests`, newest first, may have written, up to `count`. Returns `None` if
/// the requests contradict the rows.
pub(super) fn explained(
    store: &Store<FileBackend>,
    mut requests: impl Iterator<Item = impl Borrow<Request>>,
    last: i64,
    count: i64,
) -> Option<i64> {
    let mut possible = BTreeSet::from([last]);
    while last - possible.first()? < count
        && let Some(request) = requests.next()
    {
        possible = request.borrow().revisions_before(store, &possible);
    }
    Some(last - possible.first()?)
}

pub(super) struct Request {
    /// The index of its entry.
    pub(super) index: u64,
    writes: Writes,
    guard: Option<(Bytes, i64)>,
    is_revocation: bool,
    may_refuse: bool,
}

impl Request {
    pub(super) fn of(entry: &raft::Entry, may_refuse: bool) -> Option<Request> {
        let request = v3_request(entry)?;
        let txn = request.txn.as_ref();
        Some(Request {
            index: entry.index,
            guard: txn.and_then(guard).map(|(key, revision)| (key.clone(), revision)),
            is_revocation: request.lease_revoke.is_some(),
            may_refuse: may_refuse || txn.is_some_and(reads_the_past),
            writes: Writes::of(*request),
        })
    }

    /// The revisions that the store may have had before the request, given those that it may have had `after` it.
    pub(super) fn revisions_before(
        &self,
        store: &Store<FileBackend>,
        after: &BTreeSet<i64>,
    ) -> BTreeSet<i64> {
        let after = after.iter().copied().take(POSSIBLE_MAX);
        let unchanged = after.clone().filter(|at| !self.must_write(store, *at));
        let written = after.filter(|at| self.may_have_written(store, *at));
        unchanged.chain(written.map(|at| at - 1)).collect()
    }

    /// Whether the request puts a key in any store.
    pub(super) fn always_puts(&self) -> bool {
        !self.may_refuse && self.writes.always_puts()
    }

    pub(super) fn may_delete(&self) -> bool {
        self.is_revocation || self.writes.all().iter().any(|write| write.put().is_none())
    }

    /// Whether the request's guard holds at `revision`, if it has one.
    fn guard_holds(&self, store: &Store<FileBackend>, revision: i64) -> Option<bool> {
        let (key, compared) = self.guard.as_ref()?;
        Some(store.index().get(key, revision).map_or(0, |found| found.modified.main) == *compared)
    }

    /// Whether the request changes the store as it was at `revision`.
    pub(super) fn must_write(&self, store: &Store<FileBackend>, revision: i64) -> bool {
        let Request { writes, may_refuse, .. } = self;
        let runs = !writes.is_conditional()
            || (writes.paths().count() == 2 && self.guard_holds(store, revision) == Some(true));
        let deletes = matches!(writes.all(), [Write::Delete(range, _)]
            if store.index().range(range, revision).next().is_some());
        !may_refuse && (writes.always_puts() || (runs && (writes.has_plain_puts() || deletes)))
    }

    pub(super) fn may_have_written(&self, store: &Store<FileBackend>, revision: i64) -> bool {
        let rows = rows_at(store.backend(), revision);
        !rows.is_empty()
            && self.explains(&rows)
            && self.guard_holds(store, revision - 1) != Some(false)
    }

    /// Whether the request can write a revision that has these `rows`, and perhaps others.
    fn explains(&self, rows: &[(Bytes, Bytes)]) -> bool {
        let is_own = |(name, row): &(Bytes, Bytes)| {
            let (Some(at), Some(row)) = (Revision::from_bytes(name), Row::read(row)) else {
                return false;
            };
            if at.tombstone {
                return self.is_revocation || self.writes.may_delete(row.key);
            }
            self.writes
                .puts()
                .any(|put| put.key == row.key && (put.ignore_value || put.value == row.value))
        };
        (self.is_revocation || !self.writes.all().is_empty()) && rows.iter().all(is_own)
    }
}
