//! What clients ask, as plain data, and what they are answered.
//!
//! A [`Request`] is what a client's library sends, after its own checks or without them: the server checks all of it
//! again. Each write takes a transaction number, even if it fails. Every request has one answer: a [`Reply`], or the
//! [`Code`](crate::Code) with which it failed.
//!
//! | file | contents |
//! |---|---|
//! | `reply` | answers |
//! | `identity` | by which schemes clients are known, and what access lists mean |
//! | `length` | how long a request may be |
//! | `path` | which paths a node may have |
//!
//! Left out: SASL.

mod identity;
mod length;
mod path;
mod reply;

pub use identity::Identity;
pub(crate) use identity::{authenticate, may, resolve};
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
    /// Several writes: all are done, or none.
    Multi(Vec<Write>),
    /// Sets a node's access list.
    SetAcl {
        /// Its path.
        path: String,
        /// The list.
        acl: Vec<Acl>,
        /// The version of the list that it must have; -1 for any.
        version: i32,
    },
    /// What needs no transaction.
    Read(Read),
    /// Adds an identity to the connection. It is answered at once; after a failure the connection is closed.
    Auth {
        /// `digest` or `ip`.
        scheme: String,
        /// For `digest`: `user:password`.
        credentials: Bytes,
    },
    /// Ends the session.
    CloseSession,
    /// Changes the servers of an ensemble. The answer is the new `/zookeeper/config`.
    Reconfig(Box<Reconfig>),
}

/// Another configuration: the servers that join and leave, or all of them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reconfig {
    /// Lines `server.N=ADDRESS` with commas between them. A server that is listed already is replaced.
    pub joining: Option<String>,
    /// Numbers of servers with commas between them.
    pub leaving: Option<String>,
    /// The whole new list, in the form of `joining`.
    pub members: Option<String>,
    /// The version that the configuration must have; -1 for any.
    pub from_version: i64,
}

/// A write, alone or in a [`Request::Multi`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Write {
    /// Creates a node. The answer contains its path. It contains the stat too if `with_stat` asks for it (`create2`) of
    /// a write that is alone, or if the node is a container or has a TTL.
    Create {
        /// The node.
        node: CreateNode,
        /// Whether the client wants the stat.
        with_stat: bool,
    },
    /// Deletes a node without children.
    Delete {
        /// Its path.
        path: String,
        /// The version that it must have; -1 for any.
        version: i32,
    },
    /// Sets a node's data.
    SetData {
        /// Its path.
        path: String,
        /// The data.
        data: Option<Bytes>,
        /// The version that it must have; -1 for any.
        version: i32,
    },
    /// Changes nothing, and fails unless the node has this version.
    Check {
        /// Its path.
        path: String,
        /// The version that it must have; -1 for any.
        version: i32,
    },
}

/// A request that needs no transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Read {
    /// Asks for a node's stat. Needs no permission.
    Exists {
        /// Its path.
        path: String,
        /// Whether to report the next creation, deletion or change of data, once.
        watch: bool,
    },
    /// Reads a node's data.
    GetData {
        /// Its path.
        path: String,
        /// Whether to report the next deletion or change of data, once.
        watch: bool,
    },
    /// Reads a node's access list. Without the permission `ADMIN` the digests in it are hidden.
    GetAcl {
        /// Its path.
        path: String,
    },
    /// Lists the names of a node's children, in order.
    GetChildren {
        /// Its path.
        path: String,
        /// Whether to report the next creation or deletion of a child, or the node's own deletion, once.
        watch: bool,
        /// Whether the client wants the node's stat as well (`getChildren2`).
        with_stat: bool,
    },
    /// Several reads.
    Multi(Vec<ReadOperation>),
    /// Waits for the writes that came before it. On a server alone every request does.
    Sync {
        /// Any path, which comes back.
        path: String,
    },
    /// Adds a watch that stays.
    AddWatch {
        /// The node's path, whether it exists or not.
        path: String,
        /// Whether to report changes of everything below it as well.
        is_recursive: bool,
    },
    /// Asks whether there is such a watch. Up to 3.8 another client's counts too.
    CheckWatches {
        /// The node's path.
        path: String,
        /// Which watch.
        kind: WatcherKind,
    },
    /// Removes the client's watches.
    RemoveWatches {
        /// The node's path.
        path: String,
        /// Which ones.
        kind: WatcherKind,
    },
    /// Sets the watches of a client that has come back; what it missed is reported at once.
    SetWatches(Box<SetWatches>),
    /// Lists the nodes that end with the client's session.
    GetEphemerals {
        /// What the paths must begin with; all are listed for `/` and for white space.
        prefix: String,
    },
    /// Counts the nodes below one.
    GetAllChildrenNumber {
        /// Its path.
        path: String,
    },
    /// Lists the identities of the connection.
    WhoAmI,
}

/// One read among several.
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
    /// Its path, without the number if it is sequential.
    pub path: String,
    /// Its data.
    pub data: Option<Bytes>,
    /// Its access list.
    pub acl: Vec<Acl>,
    /// What kind of node.
    pub mode: CreateMode,
}

/// The kinds of nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum CreateMode {
    /// It stays until it is deleted.
    #[default]
    Persistent,
    /// The same, and its name gets the next number of its parent.
    PersistentSequential,
    /// It ends with the session.
    Ephemeral,
    /// The same, and its name gets the next number of its parent.
    EphemeralSequential,
    /// The server deletes it some time after its last child is gone.
    Container,
    /// The server deletes it some time after it had no children and no change for so long.
    PersistentWithTtl {
        /// In milliseconds.
        ttl_ms: i64,
    },
    /// The same, and its name gets the next number of its parent.
    PersistentSequentialWithTtl {
        /// In milliseconds.
        ttl_ms: i64,
    },
}

impl CreateMode {
    /// Stands for flags that do not fit the request's type.
    pub(crate) const INVALID: CreateMode = CreateMode::PersistentWithTtl { ttl_ms: i64::MIN };

    /// Whether the node's name gets a number.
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

/// The watches that a request is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WatcherKind {
    /// Those of [`Read::GetChildren`], and half of one that stays.
    Children,
    /// Those of [`Read::GetData`] and [`Read::Exists`], and the other half of one that stays.
    Data,
    /// All of them.
    Any,
}

/// The watches of a client that has come back.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SetWatches {
    /// The last transaction that the client has seen.
    pub relative_zxid: Zxid,
    /// Paths of nodes whose data it has read.
    pub data: Vec<String>,
    /// Paths where it has found no node.
    pub exist: Vec<String>,
    /// Paths of nodes whose children it has listed.
    pub child: Vec<String>,
    /// Paths of watches that stay.
    pub persistent: Vec<String>,
    /// The same for everything below.
    pub persistent_recursive: Vec<String>,
}
