//! The MVCC history view: a grid of keys and revisions, compaction progress, and database usage.

use serde::{Deserialize, Serialize};

/// The revisions of the displayed keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HistoryView {
    /// The revision of the previewed or completed compaction, or 0 for none.
    pub at: i64,
    /// The revisions that changed a displayed key, in ascending order.
    pub columns: Vec<i64>,
    /// Whether there are earlier revisions.
    pub has_earlier: bool,
    /// One row per displayed key, in the order of the key list.
    pub rows: Vec<KeyHistory>,
    /// The running or most recent compaction.
    pub compaction: Option<CompactionView>,
    /// The space used by the database file.
    pub room: SpaceView,
}

/// One key: etcd's `keyIndex`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyHistory {
    /// The key's changes within the displayed columns, in ascending order.
    pub changes: Vec<ChangeView>,
    /// The number of generations, including the current generation.
    pub generations: u64,
    /// The revision at or below the compact revision that compaction keeps.
    pub stays: Option<i64>,
    /// The number of revisions that compaction removes.
    pub goes: u64,
    /// Whether the kept revision is a tombstone.
    pub keeps_tombstone: bool,
    /// The position in `generations` that `doCompact` picks.
    pub generation: u64,
    /// The number of newer revisions that `generation.walk` skips in that generation.
    pub skipped: u64,
}

/// A revision of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeView {
    /// The revision.
    pub revision: i64,
    /// It deletes the key, which ends a generation.
    pub is_tombstone: bool,
    /// What the compaction does to this revision.
    pub fate: CompactionEffect,
}

/// What a compaction does to a revision.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CompactionEffect {
    /// Kept, because it is newer than the compact revision.
    Later,
    /// Kept, because a read at the compact revision needs it.
    Stays,
    /// Removed, because it was superseded by then.
    Goes,
    /// Removed from the index, but still in the database file.
    Deleted,
}

/// The progress of a compaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompactionView {
    /// The lowest revision that stays readable.
    pub revision: i64,
    /// The current phase.
    pub stage: CompactionPhase,
    /// The number of compactions queued behind it.
    pub waiting: u64,
    /// The number of kept revisions at or below the compact revision.
    pub kept: u64,
    /// The number of deletion batches so far.
    pub batches: u32,
    /// The number of revisions deleted so far.
    pub deleted: u64,
    /// The database bytes in use before the compaction.
    pub in_use_before: u64,
}

/// The phases of a compaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CompactionPhase {
    /// Waiting to start.
    Queued,
    /// Compacting the in-memory index.
    Index,
    /// Deleting revisions from the database. Holds the revision reached so far.
    Backend(i64),
    /// Complete.
    Finished,
}

/// The space that a database uses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SpaceView {
    /// The total size of all pages.
    pub size_bytes: u64,
    /// The number of free pages.
    pub free_pages: u64,
    /// The number of changes that are not in the file yet.
    pub batch: u64,
}
