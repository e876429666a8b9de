//! The one error type of the API, and how the internal errors map to it.

use bolt::DbError;
use disk::DiskError;

use crate::KeyValue;
use crate::wal::WalError;

/// Why a call failed.
///
/// ```
/// use quorarium_core::{Disk, Error, Store};
///
/// let mut disk = Disk::new();
/// disk.write("/db", 0, b"not a database")?;
/// assert!(matches!(Store::open(&mut disk, "/db"), Err(Error::Damaged(_))));
/// # Ok::<(), Error>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The path does not exist.
    #[error("{0}: no such file or directory")]
    NotFound(String),
    /// An argument is not allowed. Nothing has changed.
    #[error("{0}")]
    Invalid(String),
    /// The virtual disk is full.
    #[error("no space left on device")]
    NoSpace,
    /// The disk has lost power. [`Disk::crash`](crate::Disk::crash) restores it.
    #[error("power lost")]
    PowerLost,
    /// The handle for this path can no longer write. A write has failed, the disk has crashed, its files were changed or
    /// opened again, or this is another disk. Reads still return what the handle last wrote.
    #[error("{0} is closed: open it again")]
    Closed(String),
    /// A file, or a record in IndexedDB, is damaged. The text names it. Nothing has changed.
    #[error("damaged: {0}")]
    Damaged(String),
    /// The revision or the log entry has been compacted.
    #[error("required revision has been compacted")]
    Compacted,
    /// The revision has not been written yet.
    #[error("required revision is a future revision")]
    FutureRevision,
    /// Another tab, or another handle in this tab, has the disk open.
    #[error("the disk is open in another tab or handle")]
    Locked,
    /// The browser has no room for a flush. The changes stay in memory, and the next flush includes them.
    #[error("the browser's storage quota is exceeded")]
    QuotaExceeded,
    /// IndexedDB is missing, or has failed for another reason. Or a [`TestCluster`](crate::TestCluster) does not respond.
    #[error("{0}")]
    Unavailable(String),
    /// Only the leader takes requests. This is the leader, if the replica knows it.
    #[error("this replica is not the leader")]
    NotLeader(Option<u64>),
    /// The leader has too many unfinished requests, is transferring its leadership, or cannot change the members yet. Try
    /// again later.
    #[error("the leader is busy: try again later")]
    Busy,
    /// A command has this many bytes, which is above the limit.
    #[error("the command has {0} bytes, but the limit is 8 MiB")]
    TooLarge(usize),
    /// These bytes are not a message for this replica. Nothing has changed.
    #[error("malformed message: {0}")]
    Malformed(String),
    /// A condition of [`Store::write_if`](crate::Store::write_if) does not hold. Nothing has changed.
    #[error("condition {position} does not hold")]
    ConditionFailed {
        /// The first such condition in the list, counted from 0.
        position: usize,
        /// Its key at that moment, or `None` if it did not exist.
        found: Option<Box<KeyValue>>,
    },
}

impl Error {
    pub(super) fn damaged(path: &str, detail: impl std::fmt::Display) -> Error {
        Error::Damaged(format!("{path}: {detail}"))
    }

    pub(super) fn of_bolt(path: &str, error: DbError) -> Error {
        if let DbError::Disk(error) = error { error.into() } else { Error::damaged(path, error) }
    }
}

/// Returns [`Error::Invalid`] unless a rule holds.
pub(super) fn require(holds: bool, rule: impl std::fmt::Display) -> Result<(), Error> {
    if holds { Ok(()) } else { Err(Error::Invalid(rule.to_string())) }
}

#[doc(hidden)]
impl From<DiskError> for Error {
    fn from(error: DiskError) -> Error {
        match error {
            DiskError::NotFound { path } => Error::NotFound(path),
            DiskError::InvalidPath { path } if !path.starts_with('/') => {
                Error::Invalid(format!("{path}: a path starts with /"))
            }
            DiskError::NoSpace => Error::NoSpace,
            DiskError::PowerLost => Error::PowerLost,
            DiskError::Exists { .. }
            | DiskError::NotADirectory { .. }
            | DiskError::IsADirectory { .. }
            | DiskError::NotEmpty { .. }
            | DiskError::InvalidPath { .. }
            | DiskError::Removed { .. }
            | DiskError::Io { .. } => Error::Invalid(error.to_string()),
        }
    }
}

#[doc(hidden)]
impl From<WalError> for Error {
    fn from(error: WalError) -> Error {
        if let WalError::Disk(error) = error {
            error.into()
        } else {
            Error::Damaged(error.to_string())
        }
    }
}
