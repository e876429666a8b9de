//! The opened Raft log: the arrays `ents` and `unstable`, and the last call that changed `ents`.
//!
//! The view has only the entries near the ends of the arrays, near that call's index and near the selected entry, so
//! its size does not depend on the length of the log.

use serde::{Deserialize, Serialize};

use crate::base::Node;
use crate::{Content, EntryView};

/// The in-memory Raft log. [`MemoryLog`](crate::MemoryLog) has its commit index and its last applied entry.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaftView {
    /// The array of `MemoryStorage`.
    pub ents: Ents,
    /// The last call that changed `MemoryStorage`, and the array before it.
    pub change: Option<(StorageMethod, Ents)>,
    /// The entries that are not saved yet.
    pub unstable: Unstable,
    /// The term and the vote; `None` until a startup has read them.
    pub hard_state: Option<(u64, Option<Node>)>,
    /// The snapshot in `MemoryStorage`.
    pub snapshot: Option<SnapshotMetadata>,
    /// The last entry that the snapshot on disk covers; 0 for none.
    pub saved_snapshot: u64,
    /// The last entry that a newer snapshot without a file covers. etcd takes those from 3.6.
    pub memory_snapshot: Option<u64>,
    /// The most recently removed entries.
    pub dropped: Option<DroppedView>,
    /// What `MemoryStorage` returns for each index in this view, and for the indexes on both sides of `ents`.
    pub lookups: Vec<Lookup>,
    /// The selected entry, if the log has it.
    pub entry: Option<EntryView>,
}

/// The array `ents` at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ents {
    /// The index and term of `ents[0]`.
    pub sentinel: (u64, u64),
    /// The last index, which is the sentinel's if there is no entry.
    pub last_index: u64,
    /// Some of the entries, by ascending index.
    pub entries: Vec<Slot>,
}

impl Ents {
    /// Returns `len(ents)`, which counts the sentinel.
    pub fn length(&self) -> u64 {
        self.last_index - self.sentinel.0 + 1
    }

    /// Returns the position of an index in the array.
    pub fn position(&self, index: u64) -> Option<u64> {
        index.checked_sub(self.sentinel.0).filter(|_| index <= self.last_index)
    }

    /// Returns an entry, if the view has it.
    pub fn entry(&self, index: u64) -> Option<&Slot> {
        self.entries.iter().find(|entry| entry.index == index)
    }
}

/// An entry in an array.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Slot {
    /// The index.
    pub index: u64,
    /// The term.
    pub term: u64,
    /// What it holds.
    pub content: Content,
}

/// A method that changes `MemoryStorage`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StorageMethod {
    /// `Append`, with the index of its first entry.
    Append(u64),
    /// `Compact`.
    Compact,
    /// `CreateSnapshot`, with the index of the snapshot that it replaces, or 0.
    CreateSnapshot(u64),
    /// `ApplySnapshot`.
    ApplySnapshot,
}

/// The part of the log that is not saved yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unstable {
    /// The index of its first entry.
    pub offset: u64,
    /// The number of its entries.
    pub length: u64,
    /// Its first entries.
    pub entries: Vec<Slot>,
    /// The index of a snapshot from the leader.
    pub snapshot: Option<u64>,
}

/// The position and the members of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotMetadata {
    /// The last entry that it covers.
    pub index: u64,
    /// That entry's term.
    pub term: u64,
    /// The voters; `None` for a member without a machine.
    pub voters: Vec<Option<Node>>,
}

/// The results of `Term(index)` and `Entries(index, index + 1)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lookup {
    /// The index.
    pub index: u64,
    /// The term.
    pub term: Result<u64, LookupError>,
    /// Whether the entry is returned.
    pub entries: Result<(), LookupError>,
}

/// Why `MemoryStorage` returns nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LookupError {
    /// `ErrCompacted`.
    Compacted,
    /// `ErrUnavailable`.
    Unavailable,
    /// The range is out of bounds, and the call panics.
    OutOfBounds,
}

/// Entries that were removed from the in-memory Raft log together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DroppedView {
    /// Why they were removed.
    pub by: DroppedBy,
    /// The first removed index.
    pub first: u64,
    /// The last removed index.
    pub last: u64,
}

/// Why entries were removed from the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DroppedBy {
    /// A leader's entries overwrote them.
    Append,
    /// A snapshot covers them.
    Compact,
    /// A leader's snapshot replaced the whole log.
    Snapshot,
}
