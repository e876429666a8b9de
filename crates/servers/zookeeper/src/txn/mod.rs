//! Transactions: the changes that a leader orders and every server applies.
//!
//! ```text
//! off 0   long   session                32 bytes   header
//! off 8   int    cxid, the client's request ID
//! off 12  long   zxid
//! off 20  long   time, in milliseconds since the Unix epoch
//! off 28  int    type
//! off 32  …      the record of that type
//!         int    2, long digest of the whole tree after this transaction; since 3.6, if enabled
//! ```
//!
//! A transaction records results, not conditions: the sequence number, the new version, or the paths deleted with a
//! session. A failed request becomes a [`Txn::Error`], which only consumes a zxid.

mod decode;
mod encode;
mod name;

pub use decode::{TxnError, TxnErrorKind};

use bytes::Bytes;

use crate::Zxid;
use crate::acl::Acl;

/// One transaction as the log contains it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Logged {
    /// The session, zxid and time.
    pub header: Header,
    /// The change that a transaction makes.
    pub txn: Txn,
    /// The digest of the tree afterwards.
    pub digest: Option<i64>,
}

/// The header common to all transactions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Header {
    /// The session ID, or 0 for the server's own transactions.
    pub session: i64,
    /// The client's request ID.
    pub cxid: i32,
    /// The transaction ID.
    pub zxid: Zxid,
    /// When the leader prepared it, in milliseconds since 1970.
    pub time: i64,
}

/// The change that a transaction makes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Txn {
    /// A session begins.
    CreateSession {
        /// The session timeout in milliseconds.
        timeout_ms: i32,
    },
    /// A session ends.
    CloseSession {
        /// The ephemeral nodes to delete. `None` in 3.5 logs, or if `zookeeper.closeSessionTxn.enabled` is false.
        paths: Option<Vec<String>>,
    },
    /// A request failed.
    Error {
        /// The [`Code`](crate::Code) number.
        code: i32,
    },
    /// A node is created.
    Create(Create),
    /// A node is deleted.
    Delete {
        /// The node's path.
        path: String,
        /// Whether the server deleted the node as an empty container or an expired TTL node.
        is_by_server: bool,
    },
    /// A node's data is set.
    SetData {
        /// The node's path.
        path: String,
        /// The new data; `None` is null.
        data: Option<Bytes>,
        /// The new version.
        version: i32,
        /// Whether the data is an ensemble configuration.
        is_reconfig: bool,
    },
    /// A node's ACL is set.
    SetAcl {
        /// The node's path.
        path: String,
        /// The new ACL.
        acl: Option<Vec<Acl>>,
        /// The new ACL version.
        version: i32,
    },
    /// A version that was checked within a [`Txn::Multi`].
    Check {
        /// The node's path.
        path: String,
        /// The node's version.
        version: i32,
    },
    /// Several atomic operations. If any is a [`Txn::Error`], none is applied.
    Multi(Vec<Txn>),
    /// An operation that precedes the failed operation in a `multi`, from a server that marked it as an error before
    /// logging it. It has the error type, but still has the operation's own record.
    Undone {
        /// The operation's encoded record.
        record: Bytes,
    },
}

/// A node that is created.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Create {
    /// The path, including the suffix of a sequential node.
    pub path: String,
    /// The node's data; `None` is null.
    pub data: Option<Bytes>,
    /// The node's ACL.
    pub acl: Option<Vec<Acl>>,
    /// The node's lifetime and the request type that created it.
    pub kind: CreateKind,
    /// The parent's new `cversion`, or -1 in 3.3 logs.
    pub parent_cversion: i32,
}

/// The four types of transaction that create a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CreateKind {
    /// `create`.
    Node {
        /// Whether the node is ephemeral.
        is_ephemeral: bool,
    },
    /// `create2`, whose response includes the node's stat.
    WithStat {
        /// Whether the node is ephemeral.
        is_ephemeral: bool,
    },
    /// A container.
    Container,
    /// A node with a time to live.
    Ttl {
        /// The TTL in milliseconds.
        ms: i64,
    },
}

/// The numeric transaction types.
mod number {
    pub(super) const CREATE: i32 = 1;
    pub(super) const DELETE: i32 = 2;
    pub(super) const SET_DATA: i32 = 5;
    pub(super) const SET_ACL: i32 = 7;
    pub(super) const CHECK: i32 = 13;
    pub(super) const MULTI: i32 = 14;
    pub(super) const CREATE2: i32 = 15;
    pub(super) const RECONFIG: i32 = 16;
    pub(super) const CREATE_CONTAINER: i32 = 19;
    pub(super) const DELETE_CONTAINER: i32 = 20;
    pub(super) const CREATE_TTL: i32 = 21;
    pub(super) const ERROR: i32 = -1;
    pub(super) const CREATE_SESSION: i32 = -10;
    pub(super) const CLOSE_SESSION: i32 = -11;
}

/// The version of the digests that are in use since 3.6.
pub const DIGEST_VERSION: i32 = 2;

impl Txn {
    /// Returns the numeric transaction type.
    pub fn kind(&self) -> i32 {
        match self {
            Txn::CreateSession { .. } => number::CREATE_SESSION,
            Txn::CloseSession { .. } => number::CLOSE_SESSION,
            Txn::Error { .. } | Txn::Undone { .. } => number::ERROR,
            Txn::Create(create) => match create.kind {
                CreateKind::Node { .. } => number::CREATE,
                CreateKind::WithStat { .. } => number::CREATE2,
                CreateKind::Container => number::CREATE_CONTAINER,
                CreateKind::Ttl { .. } => number::CREATE_TTL,
            },
            Txn::Delete { is_by_server: false, .. } => number::DELETE,
            Txn::Delete { is_by_server: true, .. } => number::DELETE_CONTAINER,
            Txn::SetData { is_reconfig: false, .. } => number::SET_DATA,
            Txn::SetData { is_reconfig: true, .. } => number::RECONFIG,
            Txn::SetAcl { .. } => number::SET_ACL,
            Txn::Check { .. } => number::CHECK,
            Txn::Multi(_) => number::MULTI,
        }
    }

    /// Returns the path of the target node, if any.
    pub fn path(&self) -> Option<&str> {
        match self {
            Txn::Create(Create { path, .. })
            | Txn::Delete { path, .. }
            | Txn::SetData { path, .. }
            | Txn::SetAcl { path, .. }
            | Txn::Check { path, .. } => Some(path),
            Txn::CreateSession { .. }
            | Txn::CloseSession { .. }
            | Txn::Error { .. }
            | Txn::Undone { .. }
            | Txn::Multi(_) => None,
        }
    }

    /// Returns the type and the first few paths, without any data: `multi /a /b`.
    pub fn subject(&self) -> String {
        const PATHS_MAX: usize = 10;
        let operations = if let Txn::Multi(all) = self { all } else { std::slice::from_ref(self) };
        let paths = operations.iter().filter_map(Txn::path).take(PATHS_MAX);
        paths.fold(self.name().to_owned(), |text, path| {
            format!("{text} {}", files::report::escaped(path))
        })
    }
}
