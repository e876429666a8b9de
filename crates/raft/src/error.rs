//! The crate's error type.

use std::fmt;
use std::ops::Deref;

use thiserror::Error;

use crate::storage::StorageError;

/// An error from a node. After `Fatal`, the node must be dropped.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Error {
    /// The proposal was not appended. The caller may retry it.
    #[error("raft proposal dropped")]
    ProposalDropped,
    /// The read was dropped because no leader is known. The caller may retry it.
    #[error("raft read dropped")]
    ReadDropped,
    /// The caller passed in a message that only the node itself may generate.
    #[error("raft: cannot step raft local message")]
    StepLocalMsg,
    /// A response came from a node that is not in the configuration.
    #[error("raft: cannot step as peer not found")]
    StepPeerNotFound,
    /// A message is malformed. The node's state is unchanged.
    #[error("raft: invalid message: {0}")]
    InvalidMessage(Text),
    /// The node cannot start with the given options or storage.
    #[error("{0}")]
    Config(Text),
    /// The storage returned an error.
    #[error(transparent)]
    Storage(Box<StorageError>),
    /// External data violated an assumption that consensus depends on. Real etcd would crash with this message. The
    /// node must not be used again.
    #[error("{0}")]
    Fatal(Text),
}

/// An error message stored behind a thin pointer. This keeps a `Result` at two words, so that it is returned in
/// registers. Most functions in this crate return a `Result`.
#[derive(Clone, PartialEq, Eq)]
#[allow(clippy::box_collection, reason = "a box of a `str` would be two words by itself")]
pub struct Text(Box<String>);

impl Deref for Text {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl From<String> for Text {
    #[cold]
    fn from(text: String) -> Self {
        Self(Box::new(text))
    }
}

impl From<&str> for Text {
    #[cold]
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, f)
    }
}

impl From<StorageError> for Error {
    #[cold]
    fn from(error: StorageError) -> Self {
        Self::Storage(Box::new(error))
    }
}

/// The result of a node operation.
pub type Result<T> = std::result::Result<T, Error>;

/// Returns early with [`Error::Fatal`].
macro_rules! fatal {
    ($($arg:tt)+) => {
        return Err($crate::error::fatal_error(format_args!($($arg)+)))
    };
}

pub(crate) use fatal;

/// A separate cold function, to keep the formatting code out of hot paths.
#[cold]
pub(crate) fn fatal_error(message: fmt::Arguments<'_>) -> Error {
    Error::Fatal(message.to_string().into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_two_words() {
        assert!(size_of::<Result<()>>() <= 2 * size_of::<usize>(), "a call gives it in registers");
    }

    #[test]
    fn an_error_says_its_text() {
        let error = Error::Fatal("no log".into());
        assert_eq!(
            (error.to_string().as_str(), format!("{error:?}")),
            ("no log", "Fatal(\"no log\")".into())
        );
    }
}
