//! Errors from reading a backend.

use phrase::{Phrase, Say, say};

use bolt::{OpenError, Problem, ReadError};
use etcd::mvcc::RestoreError;

/// An error while reading a backend.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum BackendError {
    /// The file does not exist.
    #[say("{path}: not found")]
    Missing {
        /// The expected path.
        path: String,
    },
    /// Both meta pages are damaged.
    #[say("{path}: failed to open database: {error}")]
    Open {
        /// Path of the file.
        path: String,
        /// The faults of both meta pages.
        error: OpenError,
    },
    /// A page is damaged.
    #[say("{path}: {problem}")]
    Damaged {
        /// Path of the file.
        path: String,
        /// The damage and its location.
        problem: Problem,
    },
    /// A key or value is invalid for its bucket.
    #[say("{path}: offset {offset}: bucket {bucket}: {detail}")]
    Malformed {
        /// Path of the file.
        path: String,
        /// File offset of the value.
        offset: u64,
        /// Name of the bucket.
        bucket: &'static str,
        /// What is wrong.
        detail: Phrase,
    },
    /// The revisions do not form a valid store.
    #[say("{path}: {error}")]
    Restore {
        /// Path of the file.
        path: String,
        /// What is wrong.
        error: RestoreError,
    },
    /// Reading from the underlying source failed.
    #[say("{path}: {error}")]
    Unreadable {
        /// Path of the file.
        path: String,
        /// The error from the source.
        error: ReadError,
    },
    /// The digest at the end of the file does not match the contents.
    #[say("{path}: offset {offset}: expected sha256 {expected}, got {found}")]
    Digest {
        /// Path of the file.
        path: String,
        /// File offset of the digest.
        offset: u64,
        /// The stored digest, formatted as etcdctl prints it.
        expected: String,
        /// The computed digest, in the same format.
        found: String,
    },
}

impl BackendError {
    /// Splits the error into the path and a description without the path.
    pub(crate) fn parts(&self) -> (String, Phrase) {
        let detail = match self {
            BackendError::Damaged { problem, .. } => {
                say!("page {}: {}", problem.page, problem.fault)
            }
            BackendError::Malformed { bucket, detail, .. } => say!("bucket {bucket}: {detail}"),
            BackendError::Digest { expected, found, .. } => {
                format!("expected sha256 {expected}, got {found}").into()
            }
            BackendError::Open { error, .. } => say!("failed to open database: {error}"),
            BackendError::Restore { error, .. } => error.say(),
            BackendError::Unreadable { error, .. } => error.say(),
            BackendError::Missing { .. } => self.say(),
        };
        (self.path().into(), detail)
    }

    fn path(&self) -> &str {
        match self {
            BackendError::Missing { path }
            | BackendError::Open { path, .. }
            | BackendError::Damaged { path, .. }
            | BackendError::Malformed { path, .. }
            | BackendError::Restore { path, .. }
            | BackendError::Unreadable { path, .. }
            | BackendError::Digest { path, .. } => path,
        }
    }

    /// The file offset of the error, if it has one.
    pub fn offset(&self) -> Option<u64> {
        match self {
            BackendError::Damaged { problem, .. } => Some(problem.offset),
            BackendError::Malformed { offset, .. } | BackendError::Digest { offset, .. } => {
                Some(*offset)
            }
            BackendError::Open { .. } => Some(0),
            BackendError::Missing { .. }
            | BackendError::Unreadable { .. }
            | BackendError::Restore { .. } => None,
        }
    }
}
