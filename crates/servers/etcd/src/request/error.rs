//! Request errors with etcd's messages, and what a client can conclude from each error.

use serde::{Deserialize, Serialize};

use super::LogRefusal;
use crate::auth::AuthError;
use crate::mvcc::MvccError;

/// Why a request failed. The messages match etcd's.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum RequestError {
    /// The revision is below the compact revision.
    #[error("etcdserver: mvcc: required revision has been compacted")]
    Compacted,
    /// The revision has not been written yet.
    #[error("etcdserver: mvcc: required revision is a future revision")]
    FutureRevision,
    /// The key is empty.
    #[error("etcdserver: key is not provided")]
    EmptyKey,
    /// `ignore_value` or `ignore_lease` for a key that does not exist.
    #[error("etcdserver: key not found")]
    KeyNotFound,
    /// A put has both a value and `ignore_value`.
    #[error("etcdserver: value is provided")]
    ValueProvided,
    /// A put has both a lease and `ignore_lease`.
    #[error("etcdserver: lease is provided")]
    LeaseProvided,
    /// The lease does not exist.
    #[error("etcdserver: requested lease not found")]
    LeaseNotFound,
    /// The sort target is unknown.
    #[error("etcdserver: invalid sort option")]
    InvalidSortOption,
    /// The encoded request is larger than 1.5 MiB.
    #[error("etcdserver: request is too large")]
    TooLarge,
    /// More than 5000 committed entries wait to be applied.
    #[error("etcdserver: too many requests")]
    TooManyRequests,
    /// This server has no leader.
    #[error("etcdserver: no leader")]
    NoLeader,
    /// The leader changed while a read was waiting.
    #[error("etcdserver: leader changed")]
    LeaderChanged,
    /// No quorum answered in time.
    #[error("etcdserver: request timed out")]
    Timeout,
    /// As [`Timeout`](Self::Timeout), while a leader was being replaced.
    #[error("etcdserver: request timed out, possibly due to previous leader failure")]
    TimeoutLeaderFailure,
    /// As [`Timeout`](Self::Timeout), with the connection to the leader or a quorum lost.
    #[error("etcdserver: request timed out, possibly due to connection lost")]
    TimeoutConnectionLost,
    /// Raft dropped the proposal.
    #[error("raft proposal dropped")]
    ProposalDropped,
    /// The server is going down.
    #[error("etcdserver: server stopped")]
    Stopped,
    /// The server has not started listening on its client address.
    #[error("connection refused")]
    ConnectionRefused,
    /// A transaction has too many comparisons or operations.
    #[error("etcdserver: too many operations in txn request")]
    TooManyOperations,
    /// A transaction writes a key twice.
    #[error("etcdserver: duplicate key given in txn request")]
    DuplicateKey,
    /// A NOSPACE alarm is active, or the request would exceed the quota.
    #[error("etcdserver: mvcc: database space exceeded")]
    NoSpace,
    /// A CORRUPT alarm is active.
    #[error("etcdserver: corrupt cluster")]
    Corrupt,
    /// A lease with this ID already exists.
    #[error("etcdserver: lease already exists")]
    LeaseExists,
    /// The requested TTL exceeds the maximum.
    #[error("etcdserver: too large lease TTL")]
    LeaseTtlTooLarge,
    /// Only the leader serves this request, and this server is not the leader.
    #[error("etcdserver: not leader")]
    NotLeader,
    /// A learner serves only status requests and serializable reads.
    #[error("etcdserver: rpc not supported for learner")]
    NotSupportedForLearner,
    /// A member with this ID already exists.
    #[error("etcdserver: member ID already exist")]
    MemberExists,
    /// Another member has one of the peer URLs.
    #[error("etcdserver: Peer URLs already exists")]
    PeerUrlExists,
    /// The change would leave too few started members for a quorum.
    #[error("etcdserver: re-configuration failed due to not enough started members")]
    MemberNotEnoughStarted,
    /// The peer URLs are missing or invalid.
    #[error("etcdserver: given member URLs are invalid")]
    MemberBadUrls,
    /// There is no such member.
    #[error("etcdserver: member not found")]
    MemberNotFound,
    /// Only learners can be promoted.
    #[error("etcdserver: can only promote a learner member")]
    MemberNotLearner,
    /// The learner lags behind the leader's log.
    #[error("etcdserver: can only promote a learner member which is in sync with leader")]
    LearnerNotReady,
    /// There is a learner already.
    #[error("etcdserver: too many learner members in cluster")]
    TooManyLearners,
    /// The server is not connected to enough members.
    #[error("etcdserver: unhealthy cluster")]
    Unhealthy,
    /// Leadership cannot be given to that member.
    #[error("etcdserver: bad leader transferee")]
    BadLeaderTransferee,
    /// Defragmentation could not write its copy. Contains the disk's error message.
    #[error("{0}")]
    NotDefragmented(String),
    /// A request to snapshot or compact the raft log was rejected.
    #[error(transparent)]
    Log(#[from] LogRefusal),
    /// The Auth service rejected the request with this message.
    #[error(transparent)]
    Auth(AuthError),
    /// The server was configured without the Auth service.
    #[error("the server has no Auth service: it needs auth-token=simple")]
    NoAuthService,
    /// The release has no `AuthStatus` method.
    #[error("unknown method AuthStatus for service etcdserverpb.Auth")]
    NoAuthStatus,
    /// A proposal timed out while waiting for a leader.
    #[error("context deadline exceeded")]
    DeadlineExceeded,
}

impl RequestError {
    /// Whether the server's timeout or the client's deadline has expired.
    pub fn is_timeout(&self) -> bool {
        matches!(
            self,
            Self::Timeout
                | Self::TimeoutLeaderFailure
                | Self::TimeoutConnectionLost
                | Self::DeadlineExceeded
        )
    }

    /// Whether every member gets this error when it applies the request's log entry. Other errors depend on one
    /// server's current state, or occur before the request is proposed. `NoSpace` is not deterministic, because each
    /// server has a separate quota and backend.
    pub fn is_deterministic(&self) -> bool {
        matches!(
            self,
            Self::Compacted
                | Self::FutureRevision
                | Self::KeyNotFound
                | Self::LeaseNotFound
                | Self::LeaseExists
                | Self::LeaseTtlTooLarge
                | Self::Corrupt
                | Self::MemberExists
                | Self::PeerUrlExists
                | Self::MemberNotFound
                | Self::MemberNotLearner
                | Self::TooManyLearners
        )
    }

    /// Whether a write that failed with this error may still take effect, because it may have been proposed and its
    /// outcome is unknown.
    pub fn may_take_effect(&self) -> bool {
        matches!(
            self,
            Self::Timeout
                | Self::TimeoutLeaderFailure
                | Self::TimeoutConnectionLost
                | Self::LeaderChanged
                | Self::Stopped
                | Self::DeadlineExceeded
        )
    }
}

impl From<MvccError> for RequestError {
    fn from(error: MvccError) -> Self {
        match error {
            MvccError::Compacted => Self::Compacted,
            MvccError::FutureRevision => Self::FutureRevision,
        }
    }
}
