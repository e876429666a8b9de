//! What the page knows about stored sessions and session files.

use phrase::{Phrase, Say, say};
use serde::{Deserialize, Serialize};
use web_db::StoreError;

use crate::RunId;

/// The header of a session file.
pub const MAGIC: &[u8] = b"quorarium session ";

/// Maximum length of a session name in bytes.
const NAME_BYTES_MAX: usize = 120;

/// Identifies a stored session for all time. A browser never reuses a number, unless it has deleted all site data. The
/// time of creation tells those sessions apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionId {
    /// As in [`Entry`].
    pub number: u32,
    /// As in [`Entry`].
    pub created_ms: u64,
}

/// A session's entry in the list.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// The number in the name of its database.
    pub number: u32,
    /// The name that the user gave it, or empty.
    pub name: String,
    /// The engine's scenario name.
    pub engine: String,
    /// The creation time in Unix milliseconds, or 0 if unknown.
    pub created_ms: u64,
    /// When the session was last open, in Unix milliseconds.
    pub opened_ms: u64,
    /// The size of its servers' disks at that time.
    pub bytes: u64,
}

impl Entry {
    /// Returns the session's identity.
    pub fn id(&self) -> SessionId {
        SessionId { number: self.number, created_ms: self.created_ms }
    }

    /// Sets the name from user input.
    pub fn rename(&mut self, name: &str) {
        let name = name.trim();
        name[..name.floor_char_boundary(NAME_BYTES_MAX)].clone_into(&mut self.name);
    }
}

/// A session of this browser.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSession {
    /// The session's entry in the session list.
    pub entry: Entry,
    /// Where it is open.
    pub place: SessionLocation,
}

/// Where a stored session is open.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionLocation {
    /// In this tab.
    Here,
    /// In another tab.
    OtherTab,
    /// Nowhere.
    Closed,
}

/// Where the session is kept.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum StorageStatus {
    /// In IndexedDB.
    Persistent {
        /// Write batches completed so far.
        slices: u64,
        /// Write batches in progress.
        in_flight: u32,
        /// The virtual time of the last completed write batch, in nanoseconds.
        saved_ns: u64,
        /// The world waits, because the store cannot keep up or does not have the cluster yet.
        stalled: bool,
    },
    /// Only in memory.
    InMemory {
        /// Why the session is not stored.
        why: MemoryReason,
    },
    /// Another tab has the session.
    HeldByOtherTab,
    /// IndexedDB is full. The run is paused until the user frees space and resumes, or continues in memory.
    Full {
        /// The browser's error message.
        message: Phrase,
    },
    /// IndexedDB is unavailable or failed to open.
    Missing {
        /// The browser's error message.
        message: Phrase,
    },
    /// IndexedDB has started to reject writes. The run is paused until the user resumes or continues in memory.
    Failing {
        /// The browser's error message.
        message: Phrase,
    },
    /// The stored session cannot be opened; names the object store and the key.
    Damaged {
        /// The error message.
        message: Phrase,
    },
    /// A later release stored the session. It was left untouched.
    Newer {
        /// The error message.
        message: Phrase,
    },
    /// The stored session does not fit into memory. It was left untouched.
    TooLarge {
        /// The error message.
        message: Phrase,
    },
    /// The tab's previous worker has stopped, so this one has not opened the stored session.
    Unopened,
}

impl From<StoreError> for StorageStatus {
    fn from(error: StoreError) -> StorageStatus {
        let message = phrase::Say::say(&error);
        match error {
            StoreError::Lost { .. } => StorageStatus::HeldByOtherTab,
            StoreError::Full { .. } => StorageStatus::Full { message },
            StoreError::Damaged(_) => StorageStatus::Damaged { message },
            StoreError::Newer { .. } => StorageStatus::Newer { message },
            StoreError::Missing { .. } | StoreError::Blocked => StorageStatus::Missing { message },
            StoreError::Closed { .. }
            | StoreError::Deleted
            | StoreError::OutOfOrder { .. }
            | StoreError::Aborted { .. } => StorageStatus::Failing { message },
        }
    }
}

/// A short form for error messages.
impl Say for StorageStatus {
    fn say(&self) -> Phrase {
        match self {
            Self::Persistent { .. } => say!("the cluster is saved in IndexedDB"),
            Self::InMemory { .. } => say!("the cluster is in memory only"),
            Self::HeldByOtherTab => say!("the cluster is open in another tab"),
            Self::Full { message }
            | Self::Missing { message }
            | Self::Failing { message }
            | Self::Damaged { message }
            | Self::Newer { message }
            | Self::TooLarge { message } => message.clone(),
            Self::Unopened => say!("no cluster is open"),
        }
    }
}

/// The user's work that only this tab has.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unsaved {
    /// Whether there is any, in any run or branch.
    pub exists: bool,
    /// Whether the open run has changes that are not stored.
    pub is_open: bool,
    /// The changed runs that the user has left, oldest first.
    pub left: Vec<UnsavedRun>,
}

/// A run that the user has changed and left.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnsavedRun {
    /// The ID that it had while it was open.
    pub id: RunId,
    /// The title of its scenario.
    pub title: Option<String>,
    /// The line of its last change.
    pub last_change: Option<String>,
    /// The virtual time of its latest event.
    pub newest_ns: u64,
}

/// Why a session is only in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MemoryReason {
    /// The run is not the user's cluster, and no copy of it is saved. The stored session is untouched.
    Visiting,
    /// The browser offers no IndexedDB.
    NoStorage,
    /// The user chose this after IndexedDB failed.
    Chosen,
    /// Another tab took the session over.
    TakenOver,
    /// The stored session was deleted while it was open.
    Deleted,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_trimmed_and_cut_between_two_letters() {
        let mut entry = Entry::default();
        entry.rename(&format!("  x{}", "é".repeat(200)));
        assert_eq!(entry.name.len(), NAME_BYTES_MAX - 1);
    }
}
