//! The inside of a server: its log and its state, each in memory and on disk.
//!
//! Every place is a row of [`Tile`]s, which are read from the server's memory and disk. The newest commands have their
//! own tiles, and everything before or between them is one tile, so the view's size does not depend on the amount of data.

use serde::{Deserialize, Serialize};

use crate::{
    DiskFile, Label, LogFile, OpenedRecord, OpenedSnapshot, PagePick, PageStrip, PageTree, RaftView,
};

/// Where a server keeps its data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StorageView {
    /// The log in memory; `None` unless the process has loaded it.
    pub log: Option<MemoryLog>,
    /// The log on disk.
    pub wal: DiskLog,
    /// The keys and values.
    pub state: StateView,
    /// The files, and those that were just deleted, by path.
    pub files: Vec<DiskFile>,
    /// The selected snapshot file, while the snapshots are open.
    pub opened_snapshot: Option<Box<OpenedSnapshot>>,
    /// The kinds of fsync that `skip-sync` can switch off: each name, its description, and whether it is off.
    pub fsyncs: Vec<(String, phrase::Phrase, bool)>,
    /// What moves between the places.
    pub transfer: Option<Transfer>,
    /// What has changed within the last half second.
    pub changes: Vec<StorageChange>,
    /// The stage that this view shows, or `None` for the current state.
    pub stage: Option<Stage>,
}

impl StorageView {
    /// Describes files that no server runs on.
    pub fn of_files(files: Vec<DiskFile>, wal: DiskLog, state: Revisions) -> StorageView {
        StorageView {
            log: None,
            wal,
            state: StateView::Revisions(Box::new(state)),
            files,
            opened_snapshot: None,
            fsyncs: Vec::new(),
            transfer: None,
            changes: Vec::new(),
            stage: None,
        }
    }
}

/// A box that is open, and needs more detail.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Opened {
    /// The log in memory.
    MemoryLog,
    /// The key index, at the key with this position. The default is the key of the last write by hand.
    KeyIndex(Option<u64>),
    /// The log files.
    Log,
    /// The database, and perhaps one page.
    Database(Option<PagePick>),
    /// The snapshot files: perhaps the one at an index or zxid, and perhaps its part at a byte.
    Snapshot(Option<u64>, Option<u64>),
}

/// The size limit of a running server's database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    /// The limit.
    pub bytes: u64,
    /// Whether the NOSPACE alarm is raised.
    pub has_alarm: bool,
}

impl Quota {
    /// Whether a button may fill it. Every server keeps those writes in its log and its database.
    pub fn is_small(self) -> bool {
        self.bytes <= 4 << 20
    }
}

/// The size of a place, in entries, revisions, nodes or bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gauge {
    /// The current size.
    pub size: u64,
    /// The larger size before something was just removed.
    pub before: Option<u64>,
}

/// One entry or revision, or several that follow each other.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tile {
    /// The first index, zxid or revision.
    pub first: u64,
    /// The last index, zxid or revision.
    pub last: u64,
    /// The position of the last row within its revision, from 0. A transaction writes several rows.
    pub sub: u64,
    /// The number of entries or rows.
    pub count: u64,
    /// The command or row, if the tile has only one. The cluster's own bookkeeping has no label.
    pub label: Option<Label>,
    /// Whether the contents are safe.
    pub state: TileState,
}

impl Tile {
    /// Creates the tile of one entry or row.
    pub fn one(position: u64, label: Option<Label>, state: TileState) -> Tile {
        Tile { first: position, last: position, sub: 0, count: 1, label, state }
    }

    /// Extends the tile by a neighbor. It keeps its state only if that is true of both.
    pub fn join(&mut self, other: &Tile) {
        self.sub = (self.last, self.sub).max((other.last, other.sub)).1;
        (self.first, self.last) = (self.first.min(other.first), self.last.max(other.last));
        (self.count, self.label) = (self.count + other.count, None);
        if self.state != other.state {
            self.state = TileState::Plain;
        }
    }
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
    /// Not synced when the power failed, and no startup will read it.
    Lost,
    /// Not synced when the power failed, but it reached the disk.
    Kept,
    /// An entry that is still in its file, although a later record replaces it.
    Overwritten,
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
    /// The number of entries.
    pub gauge: Gauge,
    /// The transactions in the buffer of ZooKeeper's log file. A server flushes it in the event that fills it, so only
    /// a [stage](crate::Picture::Buffered) has any.
    pub buffer: Vec<Tile>,
    /// The arrays of a Raft log, while its box is open.
    pub raft: Option<Box<RaftView>>,
}

/// The log on disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskLog {
    /// The entries that would survive a power cut, up to the first damaged record.
    pub synced: Vec<Tile>,
    /// The entries that are written but not synced.
    pub unsynced: Vec<Tile>,
    /// While the power is off: the entries that were not synced when it failed, each kept, torn or lost.
    pub at_power_cut: Vec<Tile>,
    /// The newest write that the last few synced entries have overwritten.
    pub overwritten: Option<Box<OldEntry>>,
    /// The record at which a startup would stop reading.
    pub damaged: Option<Tile>,
    /// The entries after that record, which a startup does not reach.
    pub after_damage: Vec<Tile>,
    /// The log files, oldest first, up to the first one whose records cannot be followed.
    pub files: Vec<LogFile>,
    /// The selected record, while the log is open.
    pub opened: Option<Box<OpenedRecord>>,
    /// The last entry that the newest snapshot file covers.
    pub snapshot: Option<u64>,
    /// The term and the number of members in that file, if it is a small, readable Raft snapshot.
    pub snapshot_metadata: Option<(u64, usize)>,
    /// The entry that triggers the next snapshot, if the server is running and does not choose it at random.
    pub next_snapshot: Option<u64>,
    /// The commit index in the synced records, if the log stores one.
    pub commit: Option<u64>,
}

/// An entry that is still in its file, although a later record replaces it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OldEntry {
    /// Its index and its command.
    pub tile: Tile,
    /// Its file's `seq`, and its offset.
    pub record: (u64, u64),
    /// The last entry of the log that comes before it in the files, or 0.
    pub after: u64,
}

/// The keys and values of a server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StateView {
    /// An index in memory, and revisions in a database file.
    Revisions(Box<Revisions>),
    /// A tree in memory, and a copy in a snapshot file.
    Trees(Trees),
}

/// A tree and its snapshots.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trees {
    /// The tree in memory.
    pub memory: Option<TreeSample>,
    /// The number of its nodes, without the root and the server's own nodes.
    pub nodes: Gauge,
    /// The tree in the newest readable snapshot.
    pub snapshot: Option<TreeSample>,
    /// The number of snapshot files.
    pub files: u64,
}

/// The revisions of a key-value store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Revisions {
    /// The key index.
    pub index: Option<IndexView>,
    /// Some of its keys in detail, if its box is open.
    pub opened_index: Option<Box<crate::KeyIndexView>>,
    /// The rows in the open batch.
    pub batch: Option<Vec<Tile>>,
    /// The time between batch commits.
    pub batch_interval_ns: u64,
    /// The rows that are being written to the database, or are in its file without an fsync.
    pub unsynced: Vec<Tile>,
    /// The number of the file's pages that are not synced.
    pub unsynced_pages: u64,
    /// The database as a power cut would leave it; `None` if it is missing or unreadable.
    pub database: Option<DatabaseView>,
    /// Its pages; `None` if it has no valid meta page.
    pub tree: Option<Box<PageTree>>,
    /// The name and the pages of the file that is to replace it.
    pub next_file: Option<(String, PageStrip)>,
    /// The quota, while the server runs.
    pub quota: Option<Quota>,
}

/// A key index.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexView {
    /// The keys that changed last, the newest at the end.
    pub rows: Vec<IndexRow>,
    /// The number of keys, including deleted keys that still have revisions.
    pub keys: u64,
    /// The number of revisions.
    pub gauge: Gauge,
}

/// The revisions of one key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IndexRow {
    /// The key.
    pub key: String,
    /// The position of the key among all keys, from 0.
    pub position: u64,
    /// The lease that owns the key, or 0 for none.
    pub lease: i64,
    /// Its revisions, with the labels of the rows that they point to.
    pub revisions: Vec<Tile>,
}

/// A database file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatabaseView {
    /// The rows of the key bucket.
    pub rows: Vec<Tile>,
    /// The rows with a bit that `flip` has changed, each as its revision and [`Tile::sub`]. bbolt has no checksum that
    /// would tell.
    pub flipped: Vec<(u64, u64)>,
    /// The revisions of the last compaction that was scheduled, and of the last that has finished.
    pub compactions: (u64, u64),
    /// The last entry that the file reflects.
    pub consistent_index: u64,
    /// The size in bytes, including free pages.
    pub gauge: Gauge,
}

/// The nodes of a tree that changed last, with their ancestors.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TreeSample {
    /// The nodes without the root. Each is followed by the nodes below it.
    pub nodes: Vec<NodeSample>,
    /// The number of other nodes, without the root and the server's own nodes.
    pub others: u64,
}

impl TreeSample {
    /// Returns the node that changed last. Within one transaction, that is the last in the tree.
    pub fn newest(&self) -> Option<&NodeSample> {
        self.nodes.iter().max_by_key(|node| node.zxid)
    }
}

/// A node of a tree.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeSample {
    /// The path and the data.
    pub label: Label,
    /// The path below the nearest ancestor in the sample. The sample omits some ancestors of a very deep node.
    pub name: String,
    /// The number of its ancestors in the sample.
    pub depth: usize,
    /// The position among all nodes in tree order, from 0.
    pub position: u64,
    /// The transaction that set the data.
    pub zxid: u64,
    /// Whether a session owns it.
    pub is_ephemeral: bool,
}

/// A movement of data between two places. The number is the position of the tile where it arrives.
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
    /// From the leader to the database.
    Install,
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
    /// An fsync failed.
    SyncFailed,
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
