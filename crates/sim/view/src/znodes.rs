//! The ZooKeeper-specific view of a server: znodes, sessions and snapshots.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::ensemble::Sheet;
use crate::base::Node;

/// The state of a ZooKeeper server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZookeeperView {
    /// The data tree.
    pub tree: TreeView,
    /// The client sessions. In an ensemble, this includes the sessions on all servers.
    pub sessions: SessionsView,
    /// The snapshots on its disk.
    pub snapshots: SnapshotsView,
    /// The ensemble's tables, if the query asked for them.
    pub ensemble: Vec<Sheet>,
}

/// A server's data tree.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TreeView {
    /// The last transaction applied to the tree.
    pub zxid: u64,
    /// The requested window. Children follow their parents.
    pub nodes: Vec<ZnodeView>,
    /// The index of the window's first znode, from 0.
    pub first: u64,
    /// The total number of znodes.
    pub total: u64,
}

/// The sessions of a server's clients.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionsView {
    /// Up to 64 sessions, ordered by ID.
    pub shown: Vec<SessionView>,
    /// The server that tracks session expiry. While there is none, no session expires.
    pub clock: Option<Node>,
    /// The total number of sessions.
    pub total: u64,
}

/// When a server's next snapshot is due.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotsView {
    /// The number of transactions since the last snapshot began.
    pub since: u64,
    /// `snapCount`: the maximum number of transactions between snapshots.
    pub count: u64,
}

/// A client that has a session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SessionClient {
    /// The console.
    Console,
    /// The workload client with this number.
    Load(u32),

    /// The client with this name after `as`.
    Named(String),
}

/// A client's session.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionView {
    /// The session ID.
    pub id: i64,
    /// The owning client, if it has contacted the server since startup.
    pub client: Option<SessionClient>,
    /// Whether the client is connected. If not, the server waits for it to reconnect.
    pub is_connected: bool,
    /// The number of pings that a simulated client has sent on this connection.
    pub pings: u64,
    /// The client's current or last server, if known.
    pub server: Option<Node>,
    /// The session timeout in milliseconds.
    pub timeout_ms: u64,
    /// The time left without contact from the client. At 0, the server expires the session on its next tick.
    pub left_ms: u64,
    /// Up to 32 of the session's ephemeral nodes.
    pub ephemerals: Vec<String>,
    /// The total number of its ephemeral nodes.
    pub ephemerals_total: u64,
    /// Up to 32 of the client's watches, as path and kind.
    pub watches: Vec<(String, String)>,
    /// The total number of the client's watches.
    pub watches_total: u64,
}

/// A znode.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZnodeView {
    /// The absolute path.
    pub path: String,
    /// The data as text, with other bytes escaped as `\xNN`.
    pub data: String,
    /// The transaction that created it.
    pub czxid: u64,
    /// The last transaction that set its data.
    pub mzxid: u64,
    /// The last transaction that created or deleted a child.
    pub pzxid: u64,
    /// When it was created, in milliseconds since 1970.
    pub ctime: i64,
    /// When the data was last set, in milliseconds since 1970.
    pub mtime: i64,
    /// The number of changes to the data.
    pub version: i32,
    /// The number of times a child was created or deleted.
    pub cversion: i32,
    /// The number of changes to the ACL.
    pub aversion: i32,
    /// The session that owns an ephemeral node, or 0.
    pub ephemeral_owner: i64,
    /// The data length in bytes.
    pub bytes: i32,
    /// The number of children.
    pub children: i32,
    /// For a container or TTL node, describes when the server deletes it.
    pub ends: Option<Phrase>,
}
