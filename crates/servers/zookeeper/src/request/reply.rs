//! Responses to client requests.

use bytes::Bytes;

use super::Identity;
use crate::acl::Acl;
use crate::stat::ClientStat;

/// The response to a successful request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reply {
    /// A response without a body.
    Done,
    /// A node was created.
    Created {
        /// The path, including the suffix of a sequential node.
        path: String,
        /// The node's stat, if requested.
        stat: Option<ClientStat>,
    },
    /// A node's stat after the request.
    Stat(ClientStat),
    /// A node's data.
    Data {
        /// The data; `None` is null.
        data: Option<Bytes>,
        /// The node's stat.
        stat: ClientStat,
    },
    /// A node's ACL.
    Acl {
        /// The ACL entries.
        acl: Vec<Acl>,
        /// The node's stat.
        stat: ClientStat,
    },
    /// The children of a node.
    Children {
        /// The children's names, sorted.
        names: Vec<String>,
        /// The node's stat, if it was asked for.
        stat: Option<ClientStat>,
    },
    /// All earlier writes have been applied.
    Synced {
        /// The path that was sent.
        path: String,
    },
    /// The result of each write. If any write failed, none was applied.
    Multi(Vec<OperationResult>),
    /// The result of each read.
    MultiRead(Vec<ReadResult>),
    /// The session's ephemeral nodes.
    Ephemerals(Vec<String>),
    /// The number of descendants.
    Number(i32),
    /// The client's identities, without password hashes.
    WhoAmI(Vec<Identity>),
}

/// The result of one operation in a `multi`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OperationResult {
    /// A node was created.
    Created {
        /// The node's path.
        path: String,
        /// The node's stat, if requested.
        stat: Option<ClientStat>,
    },
    /// A node was deleted.
    Deleted,
    /// The node's data was set.
    DataSet(ClientStat),
    /// The version check passed.
    Checked,
    /// The `multi` failed. The value is the [`Code`](crate::Code) number for the failed write, 0 for earlier writes and
    /// -2 for later writes.
    Error(i32),
}

/// The result of one operation in a multi-read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReadResult {
    /// A node's data.
    Data {
        /// The data; `None` is null.
        data: Option<Bytes>,
        /// The node's stat.
        stat: ClientStat,
    },
    /// The names of a node's children.
    Children(Vec<String>),
    /// The read failed with this [`Code`](crate::Code) number.
    Error(i32),
}
