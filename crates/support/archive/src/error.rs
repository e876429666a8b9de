//! Errors from reading an archive.

use phrase::{Phrase, Say};

/// An archive that is damaged, hostile or too large.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum ArchiveError {
    /// The archive is unreadable or contains a forbidden entry.
    #[say("{source_name}: {detail}")]
    Damaged {
        /// The archive name, with the entry path if it is known.
        source_name: String,
        /// The problem.
        detail: Phrase,
    },
    /// The archive exceeds a limit.
    #[say("{source_name}: too large, the limit is {limit}")]
    TooLarge {
        /// The archive or folder.
        source_name: String,
        /// The limit that was exceeded, with its unit.
        limit: Phrase,
    },
}
