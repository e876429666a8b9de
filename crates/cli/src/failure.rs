//! The errors that stop a command. Each prints as one line that names the file or option at fault.

use std::path::PathBuf;

use etcd_datadir::{DataDirError, StateError};

/// Invalid usage, unreadable input or a write error. The exit code is 2.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    /// A file or directory cannot be read.
    #[error("{}: {error}", path.display())]
    Read { path: PathBuf, error: std::io::Error },
    /// An archive is damaged, unsafe or too large.
    #[error(transparent)]
    Archive(#[from] archive::ArchiveError),
    /// The input is not a data directory.
    #[error("{source_name}: {error}")]
    NoDataDir {
        /// The input's path or description.
        source_name: String,
        error: DataDirError,
    },
    /// The directory's state, or the requested part of it, cannot be read.
    #[error("{source_name}: {detail}")]
    State {
        /// The input's path or description.
        source_name: String,
        /// The reason, with the file and offset if known.
        detail: String,
    },
    /// The command does not support this kind of input.
    #[error("{source_name}: {detail}")]
    Unsupported {
        /// The input's path or description.
        source_name: String,
        /// The problem, and the command to use instead.
        detail: String,
    },
    /// A scenario cannot be parsed.
    #[error("{}: {error}", path.display())]
    Scenario { path: PathBuf, error: sim::scenario::ParseError },
    /// A link cannot be decoded or encoded.
    #[error("{0}")]
    Link(#[from] sim::link::LinkError),
    /// An argument is invalid.
    #[error("{0}")]
    Usage(String),
    /// A file cannot be written.
    #[error("{}: {error}", path.display())]
    Write { path: PathBuf, error: std::io::Error },
    /// Standard output cannot be written. A closed pipe does not count as an error.
    #[error("standard output: {0}")]
    Output(#[from] std::io::Error),
}

impl Failure {
    pub(crate) fn state(source_name: String, error: &dyn std::fmt::Display) -> Failure {
        Failure::State { source_name, detail: error.to_string() }
    }

    /// Wraps an error from reading keys. Suggests `repair` if the cause is damage.
    pub(crate) fn keys(source_name: String, error: &StateError) -> Failure {
        let is_asked = matches!(error, StateError::Request(_));
        let hint = if is_asked { "" } else { " (use `repair` to recover the readable data)" };
        Failure::State { source_name, detail: format!("{error}{hint}") }
    }
}
