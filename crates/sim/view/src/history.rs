//! The MVCC history: the revisions of some keys, what a compaction does to them, and its progress.

use serde::{Deserialize, Serialize};

use crate::Label;

/// A few neighboring keys in the index of a running server, or the loaded keys of a data directory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyIndexView {
    /// The keys in order, with those that a compaction has removed from the index but not yet from the database.
    pub rows: Vec<Lifeline>,
    /// The position of the first of them that is in the index.
    pub first: u64,
    /// The number of keys in the index.
    pub keys: u64,
    /// The newest revision.
    pub revision: i64,
    /// The revision of the last compaction, or 0 for none.
    pub compacted: i64,
    /// The revision of the previewed compaction, or else of the last one.
    pub at: i64,
    /// The running or most recent compaction.
    pub compaction: Option<CompactionView>,
    /// The newest revisions of these keys whose rows the newest commit deletes, in ascending order.
    pub vacated: Vec<i64>,
    /// The newest watches of the user.
    pub watches: Vec<WatchCursor>,
}

/// How far a watch has come.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchCursor {
    /// The command that has started it, with its server if that is another one.
    pub command: String,
    /// The first revision that it has not been sent.
    pub next: i64,
    /// Whether a server has cancelled it, because that revision is compacted.
    pub is_cancelled: bool,
}

impl KeyIndexView {
    /// The number of keys on a page of the index.
    pub const KEYS: u64 = 5;
    /// The most revisions of a key that a page may draw. Its history has one more, unless it has none.
    pub const COLUMNS: usize = 12;
}

/// A key of a [`KeyIndexView`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lifeline {
    /// The key.
    pub key: String,
    /// Its position in the index, unless it has left the index.
    pub position: Option<u64>,
    /// The lease of its newest revision, or 0 for none.
    pub lease: i64,
    /// Its newest revisions.
    pub history: KeyHistory,
    /// The number of revisions before those.
    pub older: u64,
}

/// One key: etcd's `keyIndex`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyHistory {
    /// The key's newest changes, in ascending order.
    pub changes: Vec<ChangeView>,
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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeView {
    /// The revision.
    pub revision: i64,
    /// The position of its row within the revision.
    pub sub: u64,
    /// The revision that began its generation, or 0 if only a tombstone is left. Unlike the generation's position, this
    /// stays the same in a compaction.
    pub created: i64,
    /// The write in its row. A data directory's has no value, which could be a secret.
    pub label: Option<Label>,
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
    /// Committing the last deletions. The database file still has those rows.
    Commit,
    /// Complete.
    Finished,
}
