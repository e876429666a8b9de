//! Errors from disk operations and from importing a stored disk.

use serde::{Deserialize, Serialize};

use crate::{FileId, PageKey};

/// An error from a disk operation. A failed operation has no effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum DiskError {
    /// No such file or directory.
    #[error("{path}: no such file or directory")]
    NotFound {
        /// The requested path.
        path: String,
    },
    /// The path already exists.
    #[error("{path}: file exists")]
    Exists {
        /// The requested path.
        path: String,
    },
    /// The operation requires a directory.
    #[error("{path}: not a directory")]
    NotADirectory {
        /// The requested path.
        path: String,
    },
    /// The operation requires a regular file.
    #[error("{path}: is a directory")]
    IsADirectory {
        /// The requested path.
        path: String,
    },
    /// Only an empty directory can be removed or replaced.
    #[error("{path}: directory not empty")]
    NotEmpty {
        /// The requested path.
        path: String,
    },
    /// The path is not absolute or has an invalid component, or a rename would move a directory into itself.
    #[error("{path}: invalid path")]
    InvalidPath {
        /// The requested path.
        path: String,
    },
    /// The disk is full, or the file would exceed the maximum file size.
    #[error("no space left on device")]
    NoSpace,
    /// The file has been removed.
    #[error("file {} was removed", file.0)]
    Removed {
        /// The caller's stale file ID.
        file: FileId,
    },
    /// The device failed.
    #[error("{}input/output error", prefix(detail))]
    Io {
        /// The failed operation in Go's wording, such as `read /path`. Empty for an fdatasync, because Go returns that
        /// system error without context.
        detail: String,
    },
    /// The power has been lost. The simulator has not stopped the process yet.
    #[error("power lost")]
    PowerLost,
}

fn prefix(detail: &str) -> String {
    if detail.is_empty() { String::new() } else { format!("{detail}: ") }
}

/// An error from importing stored metadata and pages, which are untrusted input.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ImportError {
    /// The metadata cannot be decoded.
    #[error("disk metadata: {detail}")]
    Metadata {
        /// A description of the problem.
        detail: String,
    },
    /// The metadata can be decoded but is inconsistent.
    #[error("disk metadata: inode {}: {detail}", file.0)]
    Inode {
        /// The inconsistent inode.
        file: FileId,
        /// A description of the problem.
        detail: String,
    },
    /// A page's record cannot be decoded, or belongs to no file.
    #[error("page {} of file {}: {detail}", key.page, key.file.0)]
    Page {
        /// The invalid page.
        key: PageKey,
        /// A description of the problem.
        detail: String,
    },
}
