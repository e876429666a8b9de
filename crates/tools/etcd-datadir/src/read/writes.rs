//! Extracts the puts and deletions from a WAL entry. The WAL does not show which branch of a transaction ran.

use bytes::Bytes;
use phrase::{Phrase, say};

use super::request::v3_request;
use super::rows::excerpt;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, KeyRange};
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::rpc::compare::TargetUnion;
use etcd::proto::rpc::request_op::Request as Operation;
use etcd::proto::rpc::{
    AlarmAction, CompareResult, CompareTarget, PutRequest, RequestOp, TxnRequest,
};

/// Nested transactions multiply the paths; at most this many are listed.
const PATHS_MAX: usize = 16;
/// A warning names at most this many keys.
const NAMED_MAX: usize = 20;

/// One operation that changes keys.
#[derive(Debug, Clone)]
pub(crate) enum Write {
    Put(PutRequest),
    /// The range to delete, and its first key.
    Delete(KeyRange, Bytes),
}

impl Write {
    pub(crate) fn put(&self) -> Option<&PutRequest> {
        match self {
            Write::Put(put) => Some(put),
            Write::Delete(..) => None,
        }
    }

    pub(crate) fn first_key(&self) -> Bytes {
        let (Write::Put(PutRequest { key, .. }) | Write::Delete(_, key)) = self;
        Bytes::copy_from_slice(key)
    }
}

/// The writes of one request.
#[derive(Debug, Default)]
pub(crate) struct Writes {
    /// The writes of all branches.
    all: Vec<Write>,
    /// For each outcome of the comparisons, the positions in `all` that are executed, in order.
    paths: Vec<Vec<usize>>,
}

impl Writes {
    pub(crate) fn of(request: InternalRaftRequest) -> Writes {
        let put = request.put.map(Operation::RequestPut);
        let delete = request.delete_range.map(Operation::RequestDeleteRange);
        let request = put.or(delete).or(request.txn.map(Operation::RequestTxn));
        let mut writes = Writes::default();
        writes.paths = writes.add_branch(vec![RequestOp { request }]);
        writes
    }

    fn add_branch(&mut self, operations: Vec<RequestOp>) -> Vec<Vec<usize>> {
        let mut paths = vec![Vec::new()];
        for operation in operations.into_iter().filter_map(|operation| operation.request) {
            let write = match operation {
                Operation::RequestPut(put) => Write::Put(put),
                Operation::RequestDeleteRange(delete) => {
                    Write::Delete(KeyRange::new(&delete.key, &delete.range_end), delete.key)
                }
                Operation::RequestRange(_) => continue,
                Operation::RequestTxn(txn) => {
                    paths = self.add_txn(&paths, txn);
                    continue;
                }
            };
            for path in &mut paths {
                path.push(self.all.len());
            }
            self.all.push(write);
        }
        paths
    }

    fn add_txn(&mut self, before: &[Vec<usize>], txn: TxnRequest) -> Vec<Vec<usize>> {
        let mut ends = self.add_branch(txn.success);
        // Without comparisons, the failure branch never runs.
        if !txn.compare.is_empty() {
            ends.extend(self.add_branch(txn.failure));
        }
        let mut paths = Vec::new();
        for path in before {
            paths.extend(ends.iter().map(|end| [&path[..], end].concat()));
        }
        paths.truncate(PATHS_MAX);
        paths
    }

    /// The possible sequences of writes. A server executed one of them.
    pub(crate) fn paths(&self) -> impl Iterator<Item = Vec<&Write>> {
        self.paths.iter().map(|path| path.iter().map(|place| &self.all[*place]).collect())
    }

    /// Whether comparisons decide which writes are executed.
    pub(crate) fn is_conditional(&self) -> bool {
        self.paths.len() > 1
    }

    /// The writes of all branches.
    pub(crate) fn all(&self) -> &[Write] {
        &self.all
    }

    /// The puts of all branches.
    pub(crate) fn puts(&self) -> impl Iterator<Item = &PutRequest> {
        self.all.iter().filter_map(Write::put)
    }

    /// Whether it has puts, and none of them depends on a lease or on an existing key.
    pub(crate) fn has_plain_puts(&self) -> bool {
        let is_plain = |put: &PutRequest| put.lease == 0 && !put.ignore_value && !put.ignore_lease;
        self.puts().next().is_some() && self.puts().all(is_plain)
    }

    /// Whether every outcome of the comparisons leads to a put that cannot fail.
    pub(crate) fn always_puts(&self) -> bool {
        let has_put = |path: Vec<&Write>| path.iter().any(|write| write.put().is_some());
        self.has_plain_puts() && self.paths.len() < PATHS_MAX && self.paths().all(has_put)
    }

    /// Whether it has plain puts, and only one comparison list decides about them.
    pub(crate) fn is_plain_branch(&self) -> bool {
        self.has_plain_puts() && self.paths.len() == 2
    }

    /// Whether some branch deletes a key.
    pub(crate) fn may_delete(&self, key: &[u8]) -> bool {
        self.all.iter().any(|write| matches!(write, Write::Delete(range, _) if range.contains(key)))
    }
}

/// Lists keys for a warning.
pub(crate) fn named(keys: &[&Bytes]) -> Phrase {
    let first = Phrase::list(keys.iter().take(NAMED_MAX).map(|key| excerpt(key)));
    match keys.len().saturating_sub(NAMED_MAX) {
        0 => first,
        more => say!("{first} and {more} more keys"),
    }
}

/// Whether authentication or an alarm may have made a server reject writes in the applied entries.
pub(crate) fn may_have_refused(backend: &FileBackend, applied: &[raft::Entry]) -> bool {
    let ends_refusals = |entry: &raft::Entry| {
        v3_request(entry).is_some_and(|request| {
            // Requests have a user only while authentication is on, which a damaged database may not show.
            request.header.as_ref().is_some_and(|header| !header.username.is_empty())
                || request.auth_disable.is_some()
                || request.alarm.is_some_and(|alarm| alarm.action() != AlarmAction::Get)
        })
    };
    backend.get(Bucket::Auth, b"authEnabled").is_some_and(|on| on[..] != [0])
        || !backend.bucket(Bucket::Alarm).is_empty()
        || applied.iter().any(ends_refusals)
}

/// Returns the key and revision if a transaction writes only when `mod_revision(key) == revision`.
pub(crate) fn guard(txn: &TxnRequest) -> Option<(&Bytes, i64)> {
    let [compare] = &txn.compare[..] else { return None };
    let only_reads = |operation: &RequestOp| {
        matches!(operation.request, None | Some(Operation::RequestRange(_)))
    };
    let is_guard = compare.target() == CompareTarget::Mod
        && compare.result() == CompareResult::Equal
        && compare.range_end.is_empty()
        && txn.failure.iter().all(only_reads);
    let revision = if let Some(TargetUnion::ModRevision(revision)) = compare.target_union {
        revision
    } else {
        0
    };
    is_guard.then_some((&compare.key, revision))
}
