//! The gRPC status code of each error.
//!
//! Source: etcd release-3.4, `etcdserver/api/v3rpc/rpctypes/error.go` and `v3rpc/util.go`.

use super::RequestError;
use crate::auth::AuthError;

/// The gRPC status codes that the servers return.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "gRPC defines the names")]
pub enum Code {
    Ok = 0,
    Cancelled = 1,
    Unknown = 2,
    InvalidArgument = 3,
    DeadlineExceeded = 4,
    NotFound = 5,
    PermissionDenied = 7,
    ResourceExhausted = 8,
    FailedPrecondition = 9,
    OutOfRange = 11,
    Unimplemented = 12,
    Internal = 13,
    Unavailable = 14,
    DataLoss = 15,
    Unauthenticated = 16,
}

impl RequestError {
    /// Returns the status code that a client gets with the error.
    pub fn code(&self) -> Code {
        use RequestError as E;
        match self {
            E::EmptyKey
            | E::KeyNotFound
            | E::ValueProvided
            | E::LeaseProvided
            | E::TooManyOperations
            | E::DuplicateKey
            | E::InvalidSortOption
            | E::MemberBadUrls
            | E::TooLarge => Code::InvalidArgument,
            E::Compacted | E::FutureRevision | E::LeaseTtlTooLarge => Code::OutOfRange,
            E::NoSpace => Code::ResourceExhausted,
            E::LeaseNotFound | E::MemberNotFound => Code::NotFound,
            E::LeaseExists
            | E::MemberExists
            | E::PeerUrlExists
            | E::MemberNotLearner
            | E::LearnerNotReady
            | E::TooManyLearners
            | E::NotLeader
            | E::BadLeaderTransferee => Code::FailedPrecondition,
            E::NoLeader
            | E::LeaderChanged
            | E::Stopped
            | E::Timeout
            | E::TimeoutLeaderFailure
            | E::TimeoutConnectionLost
            | E::Unhealthy
            | E::NotSupportedForLearner
            | E::ConnectionRefused => Code::Unavailable,
            E::Corrupt => Code::DataLoss,
            E::DeadlineExceeded => Code::DeadlineExceeded,
            E::NoAuthStatus => Code::Unimplemented,
            E::Auth(error) => auth_code(*error),
            // etcd's table omits these errors.
            E::TooManyRequests
            | E::ProposalDropped
            | E::MemberNotEnoughStarted
            | E::NotDefragmented(_)
            | E::Log(_)
            | E::NoAuthService => Code::Unknown,
        }
    }
}

fn auth_code(error: AuthError) -> Code {
    use AuthError as E;
    match error {
        E::UserEmpty
        | E::RoleEmpty
        | E::Failed
        | E::PermissionNotGiven
        | E::InvalidManagement
        | E::OldRevision => Code::InvalidArgument,
        E::NotEnabled
        | E::NoRootUser
        | E::NoRootRole
        | E::UserNotFound
        | E::RoleNotFound
        | E::UserExists
        | E::RoleExists
        | E::RoleNotGranted
        | E::PermissionNotGranted => Code::FailedPrecondition,
        E::Denied => Code::PermissionDenied,
        E::InvalidToken => Code::Unauthenticated,
        E::NoPassword | E::PasswordTooLong => Code::Unknown,
    }
}
