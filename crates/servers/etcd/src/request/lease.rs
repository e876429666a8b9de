//! The requests and responses of etcd's `Lease` service.
//!
//! Grants and revocations go through the log. Only the leader serves keep-alives and time-to-live requests, because
//! only the leader tracks expiry. Other servers return [`NotLeader`](super::RequestError::NotLeader). A real etcd
//! follower forwards these requests to the leader over HTTP. Here the client must do that.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::ResponseHeader;

/// Grants a lease.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseGrant {
    /// The requested TTL, in seconds. The server raises a shorter TTL to its minimum.
    pub ttl: i64,
    /// The ID; 0 lets the server choose one.
    pub id: i64,
}

/// Requests a lease's remaining TTL.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseTimeToLive {
    /// The lease.
    pub id: i64,
    /// Also return the attached keys.
    pub keys: bool,
}

/// The response to a lease grant.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseGrantReply {
    /// The response header. Granting a lease does not create a revision.
    pub header: ResponseHeader,
    /// The lease ID, which the server chose if the request had 0.
    pub id: i64,
    /// The granted TTL, in seconds.
    pub ttl: i64,
}

/// The response to a revocation. The lease and its keys were deleted at the header's revision.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseRevokeReply {
    /// The response header.
    pub header: ResponseHeader,
}

/// The response to a keep-alive, which resets the lease's TTL.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseKeepAliveReply {
    /// The response header.
    pub header: ResponseHeader,
    /// The lease.
    pub id: i64,
    /// The TTL in seconds, or 0 if the lease does not exist.
    pub ttl: i64,
}

/// A lease's remaining TTL.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseTimeToLiveReply {
    /// The response header.
    pub header: ResponseHeader,
    /// The lease.
    pub id: i64,
    /// The remaining seconds, rounded toward zero. The value can be negative if the lease has expired but has not been
    /// revoked yet. If the lease does not exist, it is −1 and `granted_ttl` is 0.
    pub ttl: i64,
    /// The granted TTL, in seconds.
    pub granted_ttl: i64,
    /// The attached keys in order, if requested.
    pub keys: Vec<Bytes>,
}

/// All leases.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeasesReply {
    /// The response header.
    pub header: ResponseHeader,
    /// The lease IDs. The leader sorts them by expiry.
    pub leases: Vec<i64>,
}
