//! The inside of a server: its log and its state, each in memory and on disk.
//!
//! Every place is a row of [`Tile`]s. A followed write has its own tile, and everything between two such tiles or
//! markers is one tile, so the view's size does not depend on the amount of data.

use serde::{Deserialize, Serialize};

use crate::Label;

/// Where a server keeps its data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StorageView {
    /// The log in memory; `None` unless the process has loaded it.
    pub log: Option<MemoryLog>,
    /// The log on disk.
    pub wal: DiskLog,
    /// The keys and values.
    pub state: StateView,
    /// What moves between the places.
    pub transfer: Option<Transfer>,
    /// What has changed within the last half second.
    pub changes: Vec<StorageChange>,
    /// The stages of the last startup that can be shown. Empty if the server started without data.
    pub stages: Vec<Stage>,
    /// The stage that this view shows, or `None` for the current state.
    pub stage: Option<Stage>,
}

/// One entry or revision, or several that follow each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tile {
    /// The first index, zxid or revision.
    pub first: u64,
    /// The last index, zxid or revision.
    pub last: u64,
    /// The number of entries or rows.
    pub count: u64,
    /// The request of the followed write that this tile stands for.
    pub write: Option<u64>,
    /// Whether the contents are safe.
    pub state: TileState,
}

/// Whether a tile's contents are safe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TileState {
    /// Nothing special.
    Plain,
    /// Not synced to this server's disk.
    Unsynced,
    /// Compacted, but not yet deleted from the database.
    Compacted,
    /// A record that a crash has left incomplete.
    Torn,
    /// A damaged record.
    Corrupt,
}

/// The log in memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemoryLog {
    /// The index of the entry before the first entry, if the engine keeps one.
    pub sentinel: Option<u64>,
    /// The entries.
    pub entries: Vec<Tile>,
    /// The commit index, if the engine has one.
    pub committed: Option<u64>,
    /// The last applied entry.
    pub applied: Option<u64>,
}

/// The log on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskLog {
    /// The entries that would survive a power cut, up to the first damaged record.
    pub synced: Vec<Tile>,
    /// The entries that are written but not synced.
    pub unsynced: Vec<Tile>,
    /// The record at which a startup would stop reading.
    pub damaged: Option<Tile>,
    /// The number of log files.
    pub files: u64,
    /// The last entry that the newest snapshot file covers.
    pub snapshot: Option<u64>,
}

/// The keys and values of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StateView {
    /// An index in memory, and revisions in a database file.
    Revisions(Revisions),
    /// A tree in memory, and a copy in a snapshot file.
    Trees {
        /// The tree in memory.
        memory: Option<TreeSample>,
        /// The tree in the newest readable snapshot.
        snapshot: Option<TreeSample>,
    },
}

/// The revisions of a key-value store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revisions {
    /// The key index: a row for each followed key, and one for all other keys.
    pub index: Option<Vec<IndexRow>>,
    /// The rows in the open batch.
    pub batch: Option<Vec<Tile>>,
    /// The time between batch commits.
    pub batch_interval_ns: u64,
    /// The rows that are being written to the database.
    pub unsynced: Vec<Tile>,
    /// The database as a power cut would leave it; `None` if it is missing or unreadable.
    pub database: Option<DatabaseView>,
}

/// The revisions of one key, or of all keys that are not followed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexRow {
    /// The key, or `None` for the other keys.
    pub key: Option<String>,
    /// The position of the (last) key among all keys, from 0.
    pub position: u64,
    /// The number of keys.
    pub keys: u64,
    /// Their revisions.
    pub revisions: Vec<Tile>,
}

/// A database file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseView {
    /// The rows of the key bucket.
    pub rows: Vec<Tile>,
    /// The last entry that the file reflects.
    pub consistent_index: u64,
    /// The revision of the last compaction, or 0.
    pub compact_revision: u64,
    /// The size, including free pages.
    pub bytes: u64,
    /// The size of the free pages.
    pub free_bytes: u64,
}

/// The followed nodes of a tree.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TreeSample {
    /// The followed nodes that exist, ordered by path.
    pub nodes: Vec<NodeSample>,
    /// The number of other nodes, without the root and the server's own nodes.
    pub others: u64,
}

/// A node of a tree.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeSample {
    /// The path and the data.
    pub label: Label,
    /// The position among all nodes in tree order, from 0.
    pub position: u64,
    /// The transaction that set the data.
    pub zxid: u64,
    /// The request of that transaction, if it is followed.
    pub write: Option<u64>,
}

/// A movement of data between two places. The number is the request of a followed write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Transfer {
    /// From the log in memory to the log file.
    Append(u64),
    /// From the log file's cache to the disk.
    Fsync(u64),
    /// From the log to the state.
    Apply(u64),
    /// From the batch to the database.
    Commit(u64),
    /// From the database to a new database file.
    Defragment,
}

/// A change of a server's storage that leaves no trace in its state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StorageChange {
    /// A snapshot file was saved.
    SnapshotSaved,
    /// The leader's snapshot replaced the log and the state.
    SnapshotInstalled,
    /// Old entries were dropped from memory.
    LogCompacted,
    /// An old log file was deleted.
    FileDeleted,
    /// A torn record was cut off.
    TornRecordCut,
    /// Old revisions were deleted from the database.
    KeysCompacted,
}

/// A stage of a startup, in the order in which they run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Stage {
    /// The newest snapshot is loaded.
    Load,
    /// The log is read from the disk.
    Replay,
    /// The key index is rebuilt from the database.
    Rebuild,
    /// The committed entries that the database lacks are applied.
    Apply,
}
