//! Client requests and responses as plain data.
//!
//! A [`Request`] is what a client library sends. The server validates it whether or not the library did. Every write
//! consumes a zxid, even if it fails. Every request gets one response: a [`Reply`] or an error [`Code`](crate::Code).
//!
//! | file | contents |
//! |---|---|
//! | `reply` | responses |
//! | `identity` | authentication schemes and ACL checks |
//! | `length` | request size limit |
//! | `path` | path validation |
//!
//! SASL is not implemented.

mod identity;
mod length;
mod path;
mod reply;

pub use identity::{Identity, authenticate, may, resolve};
pub use length::LENGTH_MAX;
pub use path::is_valid as is_valid_path;
pub use reply::{OperationResult, ReadResult, Reply};

use bytes::Bytes;

use crate::Zxid;
use crate::acl::Acl;

/// A request of a client that has a session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    /// A write.
    Write(Write),
    /// Several writes, applied atomically.
    Multi(Vec<Write>),
    /// Sets a node's ACL.
    SetAcl {
        /// The node's path.
        path: String,
        /// The new ACL.
        acl: Vec<Acl>,
        /// The expected ACL version, or -1 for any.
        version: i32,
    },
    /// A request that needs no transaction.
    Read(Read),
    /// Adds an identity to the connection. The server responds immediately, and closes the connection on failure.
    Auth {
        /// `digest` or `ip`.
        scheme: String,
        /// For `digest`: `user:password`.
        credentials: Bytes,
    },
    /// Ends the session.
    CloseSession,
    /// Changes the ensemble's membership. The response is the new `/zookeeper/config`.
    Reconfig(Box<Reconfig>),
}

/// A membership change: either joining and leaving servers, or a complete new list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reconfig {
    /// Comma-separated `server.N=ADDRESS` entries. An entry replaces an existing server with that ID.
    pub joining: Option<String>,
    /// Comma-separated server IDs.
    pub leaving: Option<String>,
    /// The whole new list, in the form of `joining`.
    pub members: Option<String>,
    /// The expected configuration version, or -1 for any.
    pub from_version: i64,
}

/// A write, sent separately or in a [`Request::Multi`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Write {
    /// Creates a node and returns its path. The response includes the stat for a container, a TTL node, or a
    /// `with_stat` request (`create2`) outside a `multi`.
    Create {
        /// The node to create.
        node: CreateNode,
        /// Whether the client wants the stat.
        with_stat: bool,
    },
    /// Deletes a node without children.
    Delete {
        /// The node's path.
        path: String,
        /// The expected version, or -1 for any.
        version: i32,
    },
    /// Sets a node's data.
    SetData {
        /// The node's path.
        path: String,
        /// The new data; `None` is null.
        data: Option<Bytes>,
        /// The expected version, or -1 for any.
        version: i32,
    },
    /// Changes nothing, and fails unless the node has this version.
    Check {
        /// The node's path.
        path: String,
        /// The expected version, or -1 for any.
        version: i32,
    },
}

/// A request that needs no transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Read {
    /// Asks for a node's stat. Needs no permission.
    Exists {
        /// The node's path.
        path: String,
        /// Whether to set a one-time watch for creation, deletion or a data change.
        watch: bool,
    },
    /// Reads a node's data.
    GetData {
        /// The node's path.
        path: String,
        /// Whether to set a one-time watch for deletion or a data change.
        watch: bool,
    },
    /// Reads a node's ACL. Password hashes are hidden without the `ADMIN` permission.
    GetAcl {
        /// The node's path.
        path: String,
    },
    /// Lists the names of a node's children, in order.
    GetChildren {
        /// The node's path.
        path: String,
        /// Whether to set a one-time watch for child creation, child deletion or the node's deletion.
        watch: bool,
        /// Whether the client wants the node's stat as well (`getChildren2`).
        with_stat: bool,
    },
    /// Several reads.
    Multi(Vec<ReadOperation>),
    /// Waits for all earlier writes. On a standalone server, every request does so.
    Sync {
        /// Any path. The response echoes it.
        path: String,
    },
    /// Adds a persistent watch.
    AddWatch {
        /// The node's path, whether it exists or not.
        path: String,
        /// Whether the watch also covers all descendants.
        is_recursive: bool,
    },
    /// Checks whether a watch exists. Up to 3.8, another client's watch also counts.
    CheckWatches {
        /// The node's path.
        path: String,
        /// The watch type.
        kind: WatcherKind,
    },
    /// Removes the client's watches.
    RemoveWatches {
        /// The node's path.
        path: String,
        /// The watch type.
        kind: WatcherKind,
    },
    /// Restores a client's watches after a reconnect. Missed events are sent immediately.
    SetWatches(Box<SetWatches>),
    /// Lists the session's ephemeral nodes.
    GetEphemerals {
        /// A path prefix. `/` or whitespace matches every node.
        prefix: String,
    },
    /// Counts a node's descendants.
    GetAllChildrenNumber {
        /// The node's path.
        path: String,
    },
    /// Lists the identities of the connection.
    WhoAmI,
}

/// One operation of a multi-read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReadOperation {
    /// A node's data.
    Data(String),
    /// The names of a node's children.
    Children(String),
}

/// A node that a client wants to create.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreateNode {
    /// The path, without the suffix of a sequential node.
    pub path: String,
    /// The node's data; `None` is null.
    pub data: Option<Bytes>,
    /// The node's ACL.
    pub acl: Vec<Acl>,
    /// The node type.
    pub mode: CreateMode,
}

/// The kinds of nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum CreateMode {
    /// A node that exists until it is deleted.
    #[default]
    Persistent,
    /// Like the previous mode, with the parent's next sequence number appended to the name.
    PersistentSequential,
    /// A node that is deleted when its session ends.
    Ephemeral,
    /// Like the previous mode, with the parent's next sequence number appended to the name.
    EphemeralSequential,
    /// A node that the server deletes some time after its last child is deleted.
    Container,
    /// A node that the server deletes once it has had no children and no changes for the TTL.
    PersistentWithTtl {
        /// The TTL in milliseconds.
        ttl_ms: i64,
    },
    /// Like the previous mode, with the parent's next sequence number appended to the name.
    PersistentSequentialWithTtl {
        /// The TTL in milliseconds.
        ttl_ms: i64,
    },
}

impl CreateMode {
    /// Represents flags that are invalid for the request type.
    pub(crate) const INVALID: CreateMode = CreateMode::PersistentWithTtl { ttl_ms: i64::MIN };

    /// Whether a sequence number is appended to the node's name.
    pub fn is_sequential(self) -> bool {
        match self {
            CreateMode::PersistentSequential
            | CreateMode::EphemeralSequential
            | CreateMode::PersistentSequentialWithTtl { .. } => true,
            CreateMode::Persistent
            | CreateMode::Ephemeral
            | CreateMode::Container
            | CreateMode::PersistentWithTtl { .. } => false,
        }
    }
}

/// The watch types that a request refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WatcherKind {
    /// Watches set by [`Read::GetChildren`], and the child half of a persistent watch.
    Children,
    /// Watches set by [`Read::GetData`] or [`Read::Exists`], and the data half of a persistent watch.
    Data,
    /// Both types.
    Any,
}

/// The watches that a client restores after a reconnect.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SetWatches {
    /// The last transaction that the client has seen.
    pub relative_zxid: Zxid,
    /// Paths with a data watch.
    pub data: Vec<String>,
    /// Paths with an `exists` watch on a missing node.
    pub exist: Vec<String>,
    /// Paths with a child watch.
    pub child: Vec<String>,
    /// Paths with a persistent watch.
    pub persistent: Vec<String>,
    /// Paths with a persistent recursive watch.
    pub persistent_recursive: Vec<String>,
}
