//! One server in depth: its log on the disk, its files, and what only servers of its engine have.

use files::report::Piece;
use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::cluster::NodeView;
use super::directory::{DirectoryView, TickView};
use super::history::HistoryView;
use super::own::ZookeeperView;
use super::recovery::RecoveryView;
use super::turns::LoopView;
use crate::scenario::Node;

/// One server in depth. A server without power shows its disk and its write-ahead log alone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerView {
    /// Which.
    pub node: Node,
    /// As on the stage.
    pub summary: NodeView,
    /// The log as it stands on the disk: records, and what their bytes mean.
    pub wal: WalView,
    /// Files.
    pub disk: DiskView,
    /// What only servers of its engine have.
    pub inside: Inside,
}

/// What only servers of one engine have: a variant for each.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(
    clippy::large_enum_variant,
    reason = "there is one in a picture, and it is moved a few times"
)]
pub enum Inside {
    /// A server of etcd.
    Etcd(EtcdView),
    /// A server of ZooKeeper.
    Zookeeper(ZookeeperView),
}

impl Inside {
    /// Gives keys or paths that are shown, each with its value if it has one.
    pub fn values(&self) -> Vec<(&str, Option<&str>)> {
        match self {
            Inside::Etcd(etcd) => {
                etcd.store.keys.iter().map(|key| (&*key.key, key.value.as_deref())).collect()
            }
            Inside::Zookeeper(zookeeper) => {
                let nodes = zookeeper.tree.nodes.iter();
                nodes.map(|node| (&*node.path, Some(&*node.data))).collect()
            }
        }
    }
}

/// What a server of etcd has in memory, and how it started.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EtcdView {
    /// The raft log.
    pub raft: RaftView,
    /// Its loop, if that was asked for.
    pub turns: LoopView,
    /// Keys.
    pub store: StoreView,
    /// How it started last, if that is known.
    pub recovery: Option<RecoveryView>,
}

/// The raft log as a strip.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RaftView {
    /// Index of the sentinel: the entry before the first one.
    pub sentinel_index: u64,
    /// Its term.
    pub sentinel_term: u64,
    /// First index that is there.
    pub first_index: u64,
    /// Last index.
    pub last_index: u64,
    /// Commit index.
    pub committed: u64,
    /// Applied index.
    pub applied: u64,
    /// The last entry whose effect the key-value store has.
    pub consistent_index: u64,
    /// First index that raft has not handed to storage for good.
    pub unstable_offset: u64,
    /// Last entry that the last snapshot covers; 0 for none.
    pub snapshot_index: u64,
    /// The same of a snapshot that is being saved.
    pub being_saved: Option<u64>,
    /// So many entries after the last snapshot there is the next one; 0 where raft has none.
    pub snapshot_count: u64,
    /// What went last.
    pub dropped: Option<DroppedView>,
    /// The part that was asked for, in log order.
    pub entries: Vec<EntryView>,
    /// The entry that was asked for, or the newest.
    pub entry: Option<EntryView>,
}

/// Entries that left the raft log in memory together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DroppedView {
    /// How.
    pub by: DroppedBy,
    /// The first of them …
    pub first: u64,
    /// … and the last.
    pub last: u64,
    /// A few of them, as index and term.
    pub entries: Vec<(u64, u64)>,
}

/// What made them go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DroppedBy {
    /// Entries of a leader took their place.
    Append,
    /// A snapshot covers them.
    Compact,
    /// A leader's snapshot took the place of the whole log.
    Snapshot,
}

/// How far an entry has come on this server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntryState {
    /// In memory alone.
    Unstable,
    /// On this server's disk.
    Appended,
    /// Committed.
    Committed,
    /// Applied to the key-value store.
    Applied,
    /// In the log of a member of an ensemble, and not committed; its tree may have it all the same.
    Uncommitted,
}

/// An entry of the raft log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryView {
    /// Index.
    pub index: u64,
    /// Term.
    pub term: u64,
    /// `put`, `empty`, `conf change` …
    pub kind: Phrase,
    /// What it does.
    pub summary: Phrase,
    /// Length of its data.
    pub bytes: u64,
    /// How far it has come.
    pub state: EntryState,
}

/// The write-ahead log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WalView {
    /// All segments, oldest first.
    pub segments: Vec<SegmentView>,
    /// The part that was asked for, in file order, without bytes and fields.
    pub rows: Vec<WalRow>,
    /// Number of its first row, from 0.
    pub first: u64,
    /// How many records there are.
    pub total: u64,
    /// The record that was asked for, or the newest: its number, and all of it.
    pub record: Option<(u64, WalRow)>,
    /// Where reading ended, when it was not the end of the log.
    pub damage: Option<DamageView>,
    /// What lies beside the log, of an etcd server.
    pub directory: Option<DirectoryView>,
}

/// Where reading a log ended before its end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DamageView {
    /// The file.
    pub file: String,
    /// The offset in it.
    pub offset: u64,
    /// What is wrong there.
    pub why: Phrase,
}

/// A segment file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SegmentView {
    /// File name.
    pub name: String,
    /// Sequence number.
    pub seq: u64,
    /// First index that it may hold.
    pub first_index: u64,
    /// Length of the file, preallocated part included.
    pub bytes: u64,
    /// Bytes that hold records.
    pub used_bytes: u64,
    /// Some of its records, evenly over those bytes.
    pub ticks: Vec<TickView>,
}

/// A record of a log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WalRow {
    /// Sequence number of its segment.
    pub segment: u64,
    /// Raft index (entries, snapshots).
    pub index: Option<u64>,
    /// Raft term (entries, states, snapshots).
    pub term: Option<u64>,
    /// Whether it is a file's header, which has no checksum.
    pub is_header: bool,
    /// The checksum that the record carries.
    pub crc: u32,
    /// Whether it fits the records before it.
    pub crc_ok: bool,
    /// Whether it survives a power cut now.
    pub synced: bool,
    /// Its frame: length field, record, padding; of the bytes at most 4 KiB.
    pub piece: Piece,
}

/// The key-value store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoreView {
    /// Current revision.
    pub revision: i64,
    /// Revision of the last compaction.
    pub compact_revision: i64,
    /// The part that was asked for, in key order, deleted keys with history included.
    pub keys: Vec<KeyView>,
    /// Number of its first key, from 0.
    pub first: u64,
    /// How many keys there are in all, deleted ones with history included.
    pub total: u64,
    /// How many of them are deleted.
    pub deleted: u64,
    /// Their revisions, where a store keeps them.
    pub history: Option<HistoryView>,
}

/// A key and the history of it that is held.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyView {
    /// As text; bytes that are not text as `\xNN`.
    pub key: String,
    /// The current value; `None` when it is deleted.
    pub value: Option<String>,
    /// Revision that created it; 0 when it is deleted.
    pub create_revision: i64,
    /// Revision of the last change.
    pub mod_revision: i64,
    /// Changes since it was created; 0 when it is deleted.
    pub version: i64,
    /// The lease that it hangs on; 0 for none.
    pub lease: i64,
    /// Earlier revisions that a read can still ask for, newest first.
    pub earlier: Vec<KeyRevision>,
}

/// A key at an earlier revision.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRevision {
    /// The revision.
    pub revision: i64,
    /// The value from then on; `None` for a deletion.
    pub value: Option<String>,
}

/// The disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskView {
    /// Every file, by path.
    pub files: Vec<FileView>,
    /// Syncs under way.
    pub syncs: u32,
}

/// A file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileView {
    /// Absolute path.
    pub path: String,
    /// Length.
    pub bytes: u64,
    /// End of the last byte that was ever written.
    pub written_bytes: u64,
}
