//! Why an archive is not read.

use phrase::{Phrase, Say};

/// An archive that is damaged, hostile or too large.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum ArchiveError {
    /// It cannot be read, or an entry is not allowed.
    #[say("{source_name}: {detail}")]
    Damaged {
        /// The archive, and the entry in it as far as known.
        source_name: String,
        /// Why.
        detail: Phrase,
    },
    /// It holds more than is sensible.
    #[say("{source_name}: too large, the limit is {limit}")]
    TooLarge {
        /// The archive or folder.
        source_name: String,
        /// What is exceeded.
        limit: Phrase,
    },
}
