//! The exit of a server: etcd's message for people, and a [`Cause`] for code that must tell exits apart.

use bolt::DbError;
use disk::DiskError;

use super::{REMOVED, TERMINATED};
use crate::apply::ApplyError;
use crate::mvcc::backend::BackendError;
use crate::wal::WalError;

/// Why the process exited, with the message that real etcd would log.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct Fatal {
    /// The last line of its log.
    pub reason: String,
    /// The underlying error.
    pub cause: Cause,
}

/// The class of a fatal error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    /// A disk operation failed.
    Disk(DiskError),
    /// A checksum in the WAL does not match.
    Checksum,
    /// The member was removed from the cluster.
    Removed,
    /// The server was asked to stop.
    Terminated,
    /// A file, an entry or a message is invalid, or contradicts the server's state.
    Invalid,
}

impl Fatal {
    pub(super) fn invalid(reason: String) -> Fatal {
        Fatal { reason, cause: Cause::Invalid }
    }

    pub(super) fn removed() -> Fatal {
        Fatal { reason: REMOVED.to_owned(), cause: Cause::Removed }
    }

    pub(super) fn terminated() -> Fatal {
        Fatal { reason: TERMINATED.to_owned(), cause: Cause::Terminated }
    }

    pub(super) fn of_disk(step: &str, error: &DiskError) -> Fatal {
        Fatal { reason: format!("{step}: {error}"), cause: Cause::Disk(error.clone()) }
    }

    pub(super) fn of_wal(step: &str, error: &WalError) -> Fatal {
        Fatal { reason: format!("{step}: {}", error.reason()), cause: error.into() }
    }

    /// Puts the step that failed in front of the message.
    pub(super) fn during(self, step: &str) -> Fatal {
        Fatal { reason: format!("{step}: {}", self.reason), ..self }
    }
}

impl From<raft::Error> for Fatal {
    fn from(error: raft::Error) -> Self {
        Self::invalid(error.to_string())
    }
}

impl From<ApplyError> for Fatal {
    fn from(error: ApplyError) -> Self {
        Self::invalid(error.to_string())
    }
}

impl From<&WalError> for Cause {
    fn from(error: &WalError) -> Self {
        match error {
            WalError::Disk(error) => Cause::Disk(error.clone()),
            WalError::RecordCrc { .. } | WalError::ChainCrc { .. } => Cause::Checksum,
            WalError::UnexpectedEof { .. }
            | WalError::RecordTooLarge { .. }
            | WalError::Malformed { .. }
            | WalError::UnexpectedBlockType { .. }
            | WalError::ConflictingMetadata { .. }
            | WalError::SnapshotMismatch { .. }
            | WalError::Hole { .. }
            | WalError::SnapshotNotFound { .. }
            | WalError::FileNotFound { .. } => Cause::Invalid,
        }
    }
}

impl From<&BackendError> for Cause {
    fn from(error: &BackendError) -> Self {
        match &error.source {
            DbError::Disk(error) => Cause::Disk(error.clone()),
            DbError::Open(_) | DbError::Damaged { .. } => Cause::Invalid,
        }
    }
}
