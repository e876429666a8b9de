//! What clients and the server say to each other.

use serde::Serialize;

use crate::Zxid;
use crate::code::Code;
use crate::request::{Reply, Request};
use crate::session::Password;

/// The caller's number for a client's connection.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct ConnectionId(pub u64);

/// What a client says on its connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Said {
    /// The first word.
    Connect(Connect),
    /// It asks.
    Request {
        /// Its number for the request, which the transaction and the answer contain.
        xid: i32,
        /// The request.
        request: Request,
    },
    /// It sends a request that fails whatever the tree contains, such as one that ends too early.
    Invalid {
        /// Its number for the request.
        xid: i32,
        /// The answer, which keeps its place among the others.
        code: Code,
        /// Whether it takes a transaction number.
        is_write: bool,
    },
    /// It sends something that is not of the protocol, and loses its connection.
    Unknown {
        /// The number of a request whose type is unknown, which is answered first.
        xid: Option<i32>,
    },
    /// It is there. A session lives as long as something is said in it.
    Ping,
    /// The connection is gone. The session lives on until its timeout; [`Request::CloseSession`] ends it.
    Close,
}

/// A client wants a session, or to return to one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Connect {
    /// The address that the client has.
    pub address: String,
    /// The session to return to; 0 for a new one.
    pub session: i64,
    /// The password of that session.
    pub password: Password,
    /// The timeout that it wants, in milliseconds.
    pub timeout_ms: i32,
    /// The last transaction that it has seen. A server that has not come so far closes the connection.
    pub last_zxid_seen: Zxid,
}

/// What the server says on a connection.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Message {
    /// The client has a session.
    Connected {
        /// Its number.
        session: i64,
        /// With which the client can return to it.
        password: Password,
        /// The timeout that was negotiated, in milliseconds.
        timeout_ms: i32,
    },
    /// There is no such session any more, or the password is wrong. The connection is closed.
    SessionExpired,
    /// The answer to a request.
    Answer {
        /// The client's number of the request.
        xid: i32,
        /// The last transaction that the answer includes; 0 for `auth`.
        zxid: Zxid,
        /// The answer.
        result: Result<Reply, Code>,
    },
    /// The answer to [`Said::Ping`].
    Pong {
        /// The last transaction that the server has applied.
        zxid: Zxid,
    },
    /// Something happened that the client watches.
    Event(WatchEvent),
    /// The server has closed the connection, or never accepted it.
    Closed,
}

/// What happened to a node that a client watches.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct WatchEvent {
    /// What.
    pub kind: EventKind,
    /// The node's path; for a recursive watch, that of the node that changed.
    pub path: String,
}

/// What watches report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum EventKind {
    /// The node was created.
    Created,
    /// The node was deleted.
    Deleted,
    /// The node's data were set.
    DataChanged,
    /// A child was created or deleted.
    ChildrenChanged,
    /// The client has removed its watch on the data. No server sends this: the client's library reports it.
    DataWatchRemoved,
    /// The same of a watch on the children.
    ChildWatchRemoved,
    /// The same of a watch that stays.
    PersistentWatchRemoved,
}

impl EventKind {
    /// As clients are told it.
    pub fn name(self) -> &'static str {
        match self {
            EventKind::Created => "NodeCreated",
            EventKind::Deleted => "NodeDeleted",
            EventKind::DataChanged => "NodeDataChanged",
            EventKind::ChildrenChanged => "NodeChildrenChanged",
            EventKind::DataWatchRemoved => "DataWatchRemoved",
            EventKind::ChildWatchRemoved => "ChildWatchRemoved",
            EventKind::PersistentWatchRemoved => "PersistentWatchRemoved",
        }
    }
}
