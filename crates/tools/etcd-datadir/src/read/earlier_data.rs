//! Finds signs that a server had data which its WAL did not write.
//!
//! etcd begins a new WAL on any database that it finds. Unlike a restore, that leaves no record in the WAL.

use std::collections::BTreeSet;

use phrase::{Phrase, say};

use super::members;
use super::request::v3_request;
use super::rows::rows_at;
use super::unloaded::is_write;
use super::wal::{has_later_term, unloaded_log, until};
use super::writes::{Write, Writes};
use crate::{BackendFile, DataDir};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Row, Store};
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::compare::TargetUnion;
use etcd::proto::rpc::{AlarmAction, Compare, CompareResult, PutRequest};
use prost::Message as _;

/// Whether the database of a WAL that starts at entry 1 ends with that WAL's puts, and also has older rows.
pub(crate) fn is_in_database(directory: &DataDir) -> Option<bool> {
    let (file, (log, unloaded)) = (directory.backend().ok()?, unloaded_log(directory));
    let index = file
        .consistent_index()
        .ok()
        .filter(|it| log.last().is_some_and(|last| (1..=last.index).contains(it)))?;
    let (first, newest) = outer_puts(&file).filter(|_| log[0].index == 1)?;
    let has = |entry: raft::Entry, is_it: &dyn Fn(&PutRequest) -> bool| {
        v3_request(&entry).is_some_and(|request| Writes::of(*request).puts().any(is_it))
    };
    // Most damage keeps the lengths, and leaves either the key or the value.
    let oldest = first.first()?;
    let resembles_oldest = |put: &PutRequest| {
        (put.key == oldest.key && (put.ignore_value || put.value.len() == oldest.value.len()))
            || (put.value == oldest.value && put.key.len() == oldest.key.len())
    };
    // Each revision needs an entry. In a later term, that entry may have been cut off.
    let may_write = |entry: &&raft::Entry| {
        entry.data.is_empty() || v3_request(entry).is_some_and(|it| it.lease_revoke.is_some())
    };
    // The outline has no data for a write, nor for the first entry of a leader.
    let writes =
        log.iter().filter(may_write).skip_while(|entry| unloaded.load(entry).data.is_empty());
    let entries = if has_later_term(log) { log.len() } else { writes.count() };
    let has_older = newest.mod_revision.unsigned_abs() > entries as u64 + 1
        || !(unloaded.load_each(log).any(|entry| has(entry, &resembles_oldest))
            || is_unshifted(&first, unloaded.load_each(log)));
    let wrote_newest =
        |put: &PutRequest| put.key == newest.key && (put.ignore_value || put.value == newest.value);
    Some(
        has_older
            && members::is_listed(directory)
            && (unloaded.load_each(until(log, index)).rev().any(|entry| has(entry, &wrote_newest))
                || !unloaded.load_each(log).any(|entry| has(entry, &|_| true))),
    )
}

/// Whether the WAL has enough writes for the revision of the first row that it wrote. Earlier data shifts that revision.
fn is_unshifted(rows: &[KeyValue], log: impl Iterator<Item = raft::Entry>) -> bool {
    let requests = log.filter_map(|entry| {
        v3_request(&entry).filter(|it| is_write(&entry) || it.lease_revoke.is_some())
    });
    let mut highest = vec![None; rows.len()];
    for (request, revision) in requests.zip(2..) {
        let writes = Writes::of(*request);
        for (row, highest) in rows.iter().zip(&mut highest) {
            if writes.puts().any(|put| put.key == row.key && put.value == row.value) {
                *highest = Some(revision);
            }
        }
    }
    rows.iter().zip(highest).find_map(|(row, highest)| Some(row.mod_revision <= highest?))
        == Some(true)
}

/// The first few valid puts of a database, and its last put if that is valid.
fn outer_puts(file: &BackendFile) -> Option<(Vec<KeyValue>, KeyValue)> {
    let bucket = file.file().root().bucket(Bucket::Key.name().as_bytes()).ok()??;
    let (mut forwards, mut backwards) = (bucket.cursor(), bucket.cursor());
    let is_put = |item: &bolt::Item| !item.key.ends_with(b"t") && !item.value.is_empty();
    let first = std::iter::from_fn(|| forwards.next().ok()?).filter(is_put).take(8);
    let last =
        std::iter::successors(backwards.last().ok()?, |_| backwards.prev().ok()?).find(is_put)?;
    let valid = |item: bolt::Item| {
        super::leaves::revision_of(&item.key, &item.value)?;
        KeyValue::decode(item.value.clone()).ok().filter(|kv| kv.encode_to_vec() == item.value)
    };
    Some((first.filter_map(valid).collect(), valid(last)?))
}

/// Doubts from the requests of a replay, which only the database can settle.
#[derive(Default)]
pub(crate) struct Signs {
    /// A request refers to an unknown key or revision.
    pub(crate) of_keys: Option<Phrase>,
    /// A request refers to an unknown lease or user, or lets a rejected write succeed.
    pub(crate) other: Option<Phrase>,
}

/// Checks that each request of a replay refers only to data that the replay has had. A client's mistake looks the same.
pub(crate) struct References {
    /// The leases granted so far. `None` if the replay starts from a database, which has forgotten revoked leases.
    leases: Option<BTreeSet<i64>>,
    /// The leases that puts have used.
    used: BTreeSet<i64>,
    /// The revision before the last write.
    written_at: i64,
}

impl References {
    pub(crate) fn after(start: &Store<FileBackend>) -> References {
        let is_empty = start.consistent_index() == 0 && start.revision() <= 1;
        References { leases: is_empty.then(BTreeSet::new), used: BTreeSet::new(), written_at: 0 }
    }

    /// Adds the signs of the next entry, unless an earlier entry had one of that kind.
    pub(crate) fn check(
        &mut self,
        entry: &raft::Entry,
        store: &Store<FileBackend>,
        signs: &mut Signs,
    ) {
        let (Some(request), index) = (v3_request(entry), entry.index) else { return };
        let unknown = || {
            say!("entry {index} refers to unknown data, as if the WAL began on another database")
        };
        let writes = Writes::of((*request).clone());
        if self.unblocks(&request, store) {
            signs.other.get_or_insert_with(|| {
                say!("etcd may have applied a rejected write after entry {index}")
            });
        }
        if self.has_unknown_key(&request, &writes, store) {
            signs.of_keys.get_or_insert_with(unknown);
        }
        if self.has_unknown_lease_or_user(&request, &writes, store) {
            signs.other.get_or_insert_with(unknown);
        }
        self.used.extend(leases_of(&writes));
        if let Some((leases, grant)) = self.leases.as_mut().zip(request.lease_grant) {
            leases.insert(grant.id);
        }
        if is_write(entry) {
            self.written_at = store.revision();
        }
    }

    /// Before 3.5, a restart applies the last rejected writes again, and they succeed if their obstacle is gone.
    fn unblocks(&self, request: &InternalRaftRequest, store: &Store<FileBackend>) -> bool {
        let disarms = request.alarm.is_some_and(|it| it.action() == AlarmAction::Deactivate);
        request.lease_grant.is_some_and(|grant| self.used.contains(&grant.id))
            || (disarms && self.written_at == store.revision())
    }

    fn has_unknown_key(
        &self,
        request: &InternalRaftRequest,
        writes: &Writes,
        store: &Store<FileBackend>,
    ) -> bool {
        let mut compares = request.txn.iter().flat_map(|txn| &txn.compare);
        let needs_key = |put: &PutRequest| {
            (put.ignore_value || put.ignore_lease) && store.index().key(&put.key).is_none()
        };
        let deletes_unknown = |write: &Write| matches!(write, Write::Delete(range, first) if range.contains(first) && store.index().histories(range).next().is_none());
        request.compaction.is_some_and(|it| it.revision > store.revision())
            || compares.any(|compare| self.expects_unknown(compare, store))
            || (self.leases.is_some()
                && (writes.all().iter().any(deletes_unknown) || writes.puts().any(needs_key)))
    }

    fn has_unknown_lease_or_user(
        &self,
        request: &InternalRaftRequest,
        writes: &Writes,
        store: &Store<FileBackend>,
    ) -> bool {
        let Some(leases) = &self.leases else { return false };
        let has_user = request.header.as_ref().is_some_and(|it| it.auth_revision > 1);
        (has_user && store.backend().get(Bucket::Auth, b"authEnabled").is_none())
            || leases_of(writes)
                .chain(request.lease_revoke.map(|it| it.id))
                .any(|id| !leases.contains(&id))
    }

    /// Whether a comparison names a revision that did not write its key, or a version or value of a key without history.
    fn expects_unknown(&self, compare: &Compare, store: &Store<FileBackend>) -> bool {
        let has_key =
            |(_, row): &(_, bytes::Bytes)| Row::read(row).is_some_and(|row| row.key == compare.key);
        match &compare.target_union {
            _ if compare.result() != CompareResult::Equal || !compare.range_end.is_empty() => false,
            Some(TargetUnion::ModRevision(at) | TargetUnion::CreateRevision(at)) => {
                *at > store.revision()
                    || (*at > store.compact_revision().max(1)
                        && !rows_at(store.backend(), *at).iter().any(has_key))
            }
            Some(TargetUnion::Version(1..) | TargetUnion::Value(_)) => {
                self.leases.is_some() && store.index().key(&compare.key).is_none()
            }
            Some(_) | None => false,
        }
    }
}

fn leases_of(writes: &Writes) -> impl Iterator<Item = i64> {
    writes.puts().map(|put| put.lease).filter(|id| *id != 0)
}
