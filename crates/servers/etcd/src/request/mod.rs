//! etcd's v3 API as plain data: requests, responses and errors.
//!
//! # Contract
//!
//! The caller submits a [`Request`] with an ID of its choice ([`Input::Request`](crate::server::Input::Request)). The
//! server responds once with that ID and either the matching [`Reply`] or a [`RequestError`]. A server that stops sends
//! no response. Watches use streams instead: see [`watch`](WatchRequest).
//!
//! | service | requests |
//! |---|---|
//! | KV | `Range`, `Put`, `DeleteRange`, `Txn`, `Compact` |
//! | Lease | `LeaseGrant`, `LeaseRevoke`, `LeaseKeepAlive`, `LeaseTimeToLive`, `Leases` |
//! | Cluster | `MemberAdd`, `MemberRemove`, `MemberUpdate`, `MemberPromote`, `MemberList` |
//! | Maintenance | `Status`, `Alarm`, `Defragment`, `Hash`, `HashKv`, `MoveLeader`, `Snapshot` |
//! | Auth | `Auth`; `Signed` is any request with a token |
//!
//! A [`Call`] converts a gRPC message to a request. `Log` is not part of etcd's API. It triggers work that a server
//! otherwise does automatically ([`LogWork`]).
//!
//! Any server accepts writes and linearizable reads, and routes them through raft. Only the leader serves keep-alives,
//! time-to-live requests, promotions and `MoveLeader`. The remaining requests concern the server that receives them. An
//! invalid request is rejected before it is proposed. Locks and elections are not included, because clients build them
//! from these requests.

mod call;
mod check;
mod cluster;
mod code;
mod error;
mod kv;
mod lease;
mod log;
mod maintenance;
mod txn;
mod watch;
mod wire;

pub use call::{Call, CallBody, CallError, user_of_certificate};
pub use check::check_urls;
pub use cluster::{MemberAdd, MemberChangeReply, MemberListReply, MemberUpdate};
pub use code::Code;
pub use error::RequestError;
pub use kv::{
    Compact, CompactReply, DeleteRange, DeleteRangeReply, KeyValue, Put, PutReply, Range,
    RangeReply, SortOrder, SortTarget,
};
pub use lease::{
    LeaseGrant, LeaseGrantReply, LeaseKeepAliveReply, LeaseRevokeReply, LeaseTimeToLive,
    LeaseTimeToLiveReply, LeasesReply,
};
pub use log::{LogRefusal, LogWork};
pub use maintenance::{
    Alarm, AlarmAction, AlarmChange, AlarmKind, AlarmReply, HashKvReply, HashReply, SnapshotReply,
    StatusReply,
};
pub use txn::{
    Compare, CompareResult, CompareTarget, Operation, OperationReply, TXN_OPS_MAX, Txn, TxnReply,
};
pub use watch::{
    Event, EventKind, WATCH_STREAM_CAPACITY, WatchCreate, WatchRequest, WatchResponse,
    WatchStreamId,
};

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The caller's ID for a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId(pub u64);

/// One call of etcd's API.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// `KV.Put`.
    Put(Put),
    /// `KV.Range`.
    Range(Range),
    /// `KV.DeleteRange`.
    DeleteRange(DeleteRange),
    /// `KV.Compact`.
    Compact(Compact),
    /// `Cluster.MemberList`.
    MemberList,
    /// `Maintenance.Status`.
    Status,
    /// `Maintenance.HashKV`.
    HashKv {
        /// Hash up to this revision; 0 means the current one.
        revision: i64,
    },
    /// `KV.Txn`.
    Txn(Txn),
    /// `Lease.LeaseGrant`.
    LeaseGrant(LeaseGrant),
    /// `Lease.LeaseRevoke`.
    LeaseRevoke {
        /// The lease.
        id: i64,
    },
    /// One message of `Lease.LeaseKeepAlive`.
    LeaseKeepAlive {
        /// The lease.
        id: i64,
    },
    /// `Lease.LeaseTimeToLive`.
    LeaseTimeToLive(LeaseTimeToLive),
    /// `Lease.LeaseLeases`.
    Leases,
    /// `Maintenance.Alarm`.
    Alarm(AlarmChange),
    /// `Maintenance.Defragment`.
    Defragment,
    /// `Maintenance.Hash`.
    Hash,
    /// `Cluster.MemberAdd`.
    MemberAdd(MemberAdd),
    /// `Cluster.MemberRemove`.
    MemberRemove {
        /// The member.
        id: u64,
    },
    /// `Cluster.MemberUpdate`.
    MemberUpdate(MemberUpdate),
    /// `Cluster.MemberPromote`: a learner gets a vote.
    MemberPromote {
        /// The learner.
        id: u64,
    },
    /// `Maintenance.MoveLeader`.
    MoveLeader {
        /// The member that is to lead.
        target: u64,
    },
    /// `Maintenance.Snapshot`.
    Snapshot,
    /// Work on the raft log.
    Log(LogWork),
    /// An `Auth` service request, as the encoded `InternalRaftRequest` that a [`Call`] produces.
    Auth(Bytes),
    /// A request with a token.
    Signed(String, Box<Request>),
}

impl Request {
    /// Puts one key.
    pub fn put(key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self::Put(Put { key: key.into(), value: value.into(), ..Put::default() })
    }

    /// Reads one key, linearizably.
    pub fn get(key: impl Into<Bytes>) -> Self {
        Self::Range(Range { key: key.into(), ..Range::default() })
    }

    /// Deletes one key.
    pub fn delete(key: impl Into<Bytes>) -> Self {
        Self::DeleteRange(DeleteRange { key: key.into(), ..DeleteRange::default() })
    }
}

/// Identifies the responding member and its state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResponseHeader {
    /// The cluster.
    pub cluster_id: u64,
    /// The responding member's ID.
    pub member_id: u64,
    /// The store revision of the response, or 0 if the response does not concern the store.
    pub revision: i64,
    /// The term of the last entry that the member has applied.
    pub raft_term: u64,
}

/// The response to the request with the same name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// To [`Request::Put`].
    Put(PutReply),
    /// To [`Request::Range`].
    Range(RangeReply),
    /// To [`Request::DeleteRange`].
    DeleteRange(DeleteRangeReply),
    /// To [`Request::Compact`].
    Compact(CompactReply),
    /// To [`Request::MemberList`].
    MemberList(MemberListReply),
    /// To [`Request::Status`].
    Status(StatusReply),
    /// To [`Request::HashKv`].
    HashKv(HashKvReply),
    /// To [`Request::Txn`].
    Txn(TxnReply),
    /// To [`Request::LeaseGrant`].
    LeaseGrant(LeaseGrantReply),
    /// To [`Request::LeaseRevoke`].
    LeaseRevoke(LeaseRevokeReply),
    /// To [`Request::LeaseKeepAlive`].
    LeaseKeepAlive(LeaseKeepAliveReply),
    /// To [`Request::LeaseTimeToLive`].
    LeaseTimeToLive(LeaseTimeToLiveReply),
    /// To [`Request::Leases`].
    Leases(LeasesReply),
    /// To [`Request::Alarm`].
    Alarm(AlarmReply),
    /// To [`Request::Defragment`].
    Defragment,
    /// To [`Request::Hash`].
    Hash(HashReply),
    /// To the requests that change members.
    MemberChange(MemberChangeReply),
    /// To [`Request::MoveLeader`].
    MoveLeader,
    /// To [`Request::Snapshot`].
    Snapshot(SnapshotReply),
    /// To [`Request::Log`].
    Log {
        /// The last entry that the snapshot covers, or that the compaction dropped.
        index: u64,
    },
    /// To [`Request::Auth`].
    Auth {
        /// The response header.
        header: ResponseHeader,
        /// The second field of the response: a token, names, or encoded permissions. For `AuthStatus`, whether
        /// authentication is enabled and the auth revision, both as text.
        items: Vec<Bytes>,
    },
}

impl Reply {
    pub(crate) fn header_mut(&mut self) -> Option<&mut ResponseHeader> {
        Some(match self {
            Self::Put(reply) => &mut reply.header,
            Self::Range(reply) => &mut reply.header,
            Self::DeleteRange(reply) => &mut reply.header,
            Self::Compact(reply) => &mut reply.header,
            Self::MemberList(reply) => &mut reply.header,
            Self::Status(reply) => &mut reply.header,
            Self::HashKv(reply) => &mut reply.header,
            Self::Txn(reply) => &mut reply.header,
            Self::LeaseGrant(reply) => &mut reply.header,
            Self::LeaseRevoke(reply) => &mut reply.header,
            Self::LeaseKeepAlive(reply) => &mut reply.header,
            Self::LeaseTimeToLive(reply) => &mut reply.header,
            Self::Leases(reply) => &mut reply.header,
            Self::Auth { header, .. } => header,
            Self::Hash(reply) => &mut reply.header,
            Self::MemberChange(reply) => &mut reply.header,
            Self::Alarm(_)
            | Self::Defragment
            | Self::MoveLeader
            | Self::Snapshot(_)
            | Self::Log { .. } => return None,
        })
    }

    /// The store revision of the response, or `None` if the response does not concern the store.
    pub fn revision(&self) -> Option<i64> {
        let header = match self {
            Self::Put(reply) => &reply.header,
            Self::Range(reply) => &reply.header,
            Self::DeleteRange(reply) => &reply.header,
            Self::Compact(reply) => &reply.header,
            Self::Status(reply) => &reply.header,
            Self::HashKv(reply) => &reply.header,
            Self::Txn(reply) => &reply.header,
            Self::LeaseGrant(reply) => &reply.header,
            Self::LeaseRevoke(reply) => &reply.header,
            Self::LeaseKeepAlive(reply) => &reply.header,
            Self::LeaseTimeToLive(reply) => &reply.header,
            Self::Leases(reply) => &reply.header,
            Self::Hash(reply) => &reply.header,
            Self::MemberList(_)
            | Self::Auth { .. }
            | Self::MemberChange(_)
            | Self::Alarm(_)
            | Self::Defragment
            | Self::MoveLeader
            | Self::Snapshot(_)
            | Self::Log { .. } => return None,
        };
        Some(header.revision)
    }
}
