//! Storage errors, classified by what the user can do about them.

use phrase::{Phrase, Say};
use thiserror::Error;

use super::record::Damage;

/// An error from IndexedDB or from the stored records.
#[derive(Debug, Clone, PartialEq, Eq, Error, Say)]
pub enum StoreError {
    /// IndexedDB is unavailable or failed to open.
    #[say("IndexedDB would not open: {message}")]
    Missing {
        /// The browser's error message.
        message: Phrase,
    },
    /// A later release changed the database.
    #[say("a newer version of Quorarium saved the cluster: {message}")]
    Newer {
        /// The browser's error message.
        message: Phrase,
    },
    /// Another connection is blocking the database.
    #[say("IndexedDB is blocked by another tab")]
    Blocked,
    /// The browser closed the connection, as some browsers do for background tabs, or had an internal error.
    #[say("the browser closed IndexedDB: {message}")]
    Closed {
        /// The browser's error message.
        message: Phrase,
    },
    /// The user or the browser deleted the session.
    #[say("the saved cluster was deleted")]
    Deleted,
    /// The storage quota is exhausted.
    #[say("IndexedDB is full: {message}")]
    Full {
        /// The browser's error message.
        message: Phrase,
    },
    /// Another writer opened the session. The slice was not written.
    #[say("another tab writes this cluster now (its epoch is {theirs}, ours is {ours})")]
    Lost {
        /// This writer's epoch.
        ours: u64,
        /// The stored epoch.
        theirs: u64,
    },
    /// The previous slice is not stored. The slice was not written.
    #[say("slice {expected} should be the last one in IndexedDB, but {found} is")]
    OutOfOrder {
        /// The number of the previous slice.
        expected: u64,
        /// The number of the last stored slice.
        found: u64,
    },
    /// The browser aborted the transaction for another reason.
    #[say("IndexedDB aborted: {message}")]
    Aborted {
        /// The browser's error message.
        message: Phrase,
    },
    /// A record is corrupt.
    #[say("the saved cluster is damaged: {0}")]
    Damaged(#[from] Damage),
}
