//! What a server of ZooKeeper has: transactions, nodes, sessions and snapshots.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::ensemble::Sheet;
use super::recovery::RecoveryView;
use super::server::EntryView;
use crate::scenario::Node;

/// What a server of ZooKeeper has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZookeeperView {
    /// The transactions in its log.
    pub transactions: TransactionsView,
    /// Its nodes.
    pub tree: TreeView,
    /// The sessions of its clients; of an ensemble, those of all servers.
    pub sessions: SessionsView,
    /// The snapshots on its disk.
    pub snapshots: SnapshotsView,
    /// Transactions on their way to the disk.
    pub queue: QueueView,
    /// How it started last, if that is known.
    pub recovery: Option<RecoveryView>,
    /// The tables of its ensemble, if they were asked for.
    pub ensemble: Vec<Sheet>,
}

/// Transactions that are prepared and not yet applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueView {
    /// Number of those that wait for the next batch.
    pub queued: u64,
    /// Number of those that are written and wait for their sync.
    pub written: u64,
}

/// The transactions in a server's log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransactionsView {
    /// Zxid of the first one …
    pub oldest: u64,
    /// … and of the last one.
    pub newest: u64,
    /// The part that was asked for, in log order.
    pub rows: Vec<EntryView>,
    /// Number of its first row, from 0.
    pub first: u64,
    /// How many transactions there are.
    pub total: u64,
    /// The transaction that was asked for, or the newest: its number, and all of it.
    pub shown: Option<(u64, EntryView)>,
}

/// The nodes of a server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TreeView {
    /// The last transaction that was applied to them.
    pub zxid: u64,
    /// The part that was asked for: children follow their parents.
    pub nodes: Vec<ZnodeView>,
    /// Number of its first node, from 0.
    pub first: u64,
    /// How many nodes there are.
    pub total: u64,
}

/// The sessions of a server's clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionsView {
    /// By number; at most 64.
    pub shown: Vec<SessionView>,
    /// The server that counts their time. While none does, no session ends.
    pub clock: Option<Node>,
    /// How many there are in all.
    pub total: u64,
}

/// The snapshots on a server's disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotsView {
    /// Their files, newest last.
    pub files: Vec<SnapshotView>,
    /// Transactions since the last one began.
    pub since: u64,
    /// So many begin the next one, at most: `snapCount`.
    pub count: u64,
}

/// A client that has a session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionClient {
    /// The console.
    Console,
    /// The load of this number.
    Load(u32),

    /// The client with this name after `as`.
    Named(String),
}

/// A client's session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionView {
    /// Its number.
    pub id: i64,
    /// Whose it is, if its client has been heard of since the server started.
    pub client: Option<SessionClient>,
    /// Whether the client is connected. If not, the server waits for it.
    pub is_connected: bool,
    /// The server that it is connected to, or was last, if that is known.
    pub server: Option<Node>,
    /// Its whole timeout in milliseconds.
    pub timeout_ms: u64,
    /// So many of them are left, if the client is not heard of. The server ends it with its next tick.
    pub left_ms: u64,
    /// The nodes that end with it; at most 32.
    pub ephemerals: Vec<String>,
    /// How many there are in all.
    pub ephemerals_total: u64,
    /// What its client watches, as path and kind; at most 32.
    pub watches: Vec<(String, String)>,
    /// How many there are in all.
    pub watches_total: u64,
}

/// A snapshot file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotView {
    /// The last transaction that it certainly contains.
    pub zxid: u64,
    /// Bytes so far.
    pub bytes: u64,
    /// It is being written.
    pub is_under_way: bool,
}

/// A node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZnodeView {
    /// Its path.
    pub path: String,
    /// Its data as text; bytes that are not text as `\xNN`.
    pub data: String,
    /// The transaction that created it.
    pub czxid: u64,
    /// The last transaction that set its data.
    pub mzxid: u64,
    /// The last transaction that created or deleted a child.
    pub pzxid: u64,
    /// When it was created, in milliseconds since 1970.
    pub ctime: i64,
    /// When its data were set.
    pub mtime: i64,
    /// How often its data were set.
    pub version: i32,
    /// How often a child was created or deleted.
    pub cversion: i32,
    /// How often its access list was set.
    pub aversion: i32,
    /// The session that it ends with; 0 for none.
    pub ephemeral_owner: i64,
    /// Bytes of its data.
    pub bytes: i32,
    /// How many children it has.
    pub children: i32,
    /// When the server deletes it by itself: a container, or a node with a time to live.
    pub ends: Option<Phrase>,
}
