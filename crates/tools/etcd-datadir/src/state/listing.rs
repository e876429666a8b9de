//! Lists the keys of a directory in batches, so that the values need not fit in memory.
//!
//! The results match [`State`]. The index holds only the requested keys and the keys that unapplied WAL entries touch,
//! and values are read batch by batch. Pending compactions are not run, because the revisions that they remove are
//! already unreadable. Memory grows with the data only when a compacted revision must be rebuilt from the WAL (see the
//! `compacted` module).

use bytes::Bytes;
use ordered::SharedSet;
use prost::Message as _;

use super::{State, StateError, compacted};
use crate::read::request::v3_request;
use crate::{DataDir, Uncommitted};
use etcd::mvcc::KeyRange;
use etcd::proto::etcdserverpb::{InternalRaftRequest, Metadata};
use etcd::proto::raftpb::HardState;
use etcd::proto::rpc::{RequestOp, TxnRequest, request_op};
use etcd::request::{Range, RangeReply, ResponseHeader};
use etcd::wal::{Decoder, RecordKind};

/// The result of a range request, returned in batches.
#[derive(Debug, Clone)]
pub struct Listing {
    state: State,
    pages: Pages,
}

impl Listing {
    pub(crate) fn of(directory: &DataDir, range: &Range) -> Result<Listing, StateError> {
        let state = compacted::reaching(directory, range)?;
        Ok(Listing { state, pages: Pages::new(range.clone()) })
    }

    /// Entries that are not included, although the cluster may have acknowledged them.
    pub fn uncommitted(&self) -> Option<Uncommitted> {
        self.state.uncommitted()
    }

    /// See [`State::permission_warnings`].
    pub fn permission_warnings(&self) -> impl Iterator<Item = phrase::Phrase> {
        self.state.permission_warnings()
    }

    /// Returns up to `keys` more keys, or `None` at the end. The reply's count covers all remaining keys.
    pub fn next_page(&mut self, keys: i64) -> Result<Option<RangeReply>, StateError> {
        self.pages.next(&self.state, keys)
    }
}

/// Builds the response header of a server with this directory, with the WAL's last term and no revision. All fields are
/// zero if there is no WAL.
pub(crate) fn response_header(directory: &DataDir) -> ResponseHeader {
    let mut header = ResponseHeader::default();
    let mut decoder = Decoder::new(directory.segments());
    while let Ok(Some(record)) = decoder.next_record() {
        let data = record.data.unwrap_or_default();
        if record.kind == RecordKind::Metadata
            && let Ok(Metadata { node_id, cluster_id }) = Metadata::decode(data.clone())
        {
            (header.member_id, header.cluster_id) = (node_id, cluster_id);
        } else if record.kind == RecordKind::State
            && let Ok(state) = HardState::decode(data)
        {
            header.raft_term = state.term;
        }
    }
    header
}

/// The progress of a range listing.
#[derive(Debug, Clone)]
pub(crate) struct Pages {
    /// What is still to be listed.
    rest: Option<Range>,
}

impl Pages {
    pub(crate) fn new(range: Range) -> Pages {
        Pages { rest: Some(range) }
    }

    /// Returns up to `keys` more keys from `state`, or `None` at the end.
    pub(crate) fn next(
        &mut self,
        state: &State,
        keys: i64,
    ) -> Result<Option<RangeReply>, StateError> {
        let Some(rest) = self.rest.take() else { return Ok(None) };
        let reply = state.range(&Range { limit: keys, ..rest.clone() })?;
        if let Some(problem) = state.problem() {
            return Err(problem);
        }
        let last = reply.kvs.last().filter(|_| reply.more);
        self.rest = last.map(|last| Range { key: behind(&last.key), ..rest });
        Ok(Some(reply))
    }
}

/// The smallest key that is greater than `key`.
fn behind(key: &[u8]) -> Bytes {
    [key, &[0]].concat().into()
}

/// The keys that WAL entries may compare or change.
#[derive(Debug, Default)]
pub(crate) struct Touched {
    keys: SharedSet<Bytes>,
    ranges: Vec<KeyRange>,
}

impl Touched {
    /// Collects the keys of `entries`.
    pub(crate) fn by(entries: &[raft::Entry]) -> Touched {
        let mut touched = Touched::default();
        for entry in entries {
            touched.take(entry);
        }
        touched
    }

    pub(crate) fn contains(&self, key: &[u8]) -> bool {
        self.keys.contains(key) || self.ranges.iter().any(|range| range.contains(key))
    }

    fn take(&mut self, entry: &raft::Entry) {
        let Some(request) = v3_request(entry) else { return };
        let InternalRaftRequest { put, delete_range, txn, .. } = *request;
        if let Some(put) = put {
            self.keys.insert(put.key);
        }
        if let Some(delete) = delete_range {
            self.range(&delete.key, &delete.range_end);
        }
        if let Some(txn) = txn {
            self.txn(&txn);
        }
    }

    fn range(&mut self, key: &Bytes, range_end: &Bytes) {
        match KeyRange::new(key, range_end) {
            KeyRange::One(key) => _ = self.keys.insert(key),
            range @ (KeyRange::From(_) | KeyRange::Until(..)) => self.ranges.push(range),
        }
    }

    fn txn(&mut self, txn: &TxnRequest) {
        for compare in &txn.compare {
            self.range(&compare.key, &compare.range_end);
        }
        for RequestOp { request } in txn.success.iter().chain(&txn.failure) {
            match request {
                Some(request_op::Request::RequestPut(put)) => _ = self.keys.insert(put.key.clone()),
                Some(request_op::Request::RequestDeleteRange(delete)) => {
                    self.range(&delete.key, &delete.range_end);
                }
                // A read affects only the response.
                Some(request_op::Request::RequestRange(_)) | None => {}
                Some(request_op::Request::RequestTxn(inner)) => self.txn(inner),
            }
        }
    }
}
