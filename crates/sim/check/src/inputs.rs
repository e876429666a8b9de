//! The data about clients and quorums that the world passes to a checker.

use std::sync::Arc;

use sim_core::base::{ClientId, Node};
use sim_core::engine::{Command, Session, Watch};

/// The servers that no fault currently affects, which may form a quorum.
pub struct FaultFreeServers {
    /// The unaffected servers.
    pub quorum: Vec<Node>,
    /// Whether all of these servers can reach each other, not just the leader.
    pub is_clique: bool,
    /// Whether no server, inside or outside the quorum, can depose a leader that it can reach.
    pub keeps_leader: bool,
    /// The time within which the quorum must make progress.
    pub patience_ns: u64,
}

/// A request that a client has just sent.
pub struct RequestSent<'a> {
    /// The request ID.
    pub request: u64,
    /// The client.
    pub client: ClientId,
    /// The server that the request goes to.
    pub node: Node,
    /// The operation's first request, if this request is a retry.
    pub retry_of: Option<u64>,
    /// The command in the request.
    pub command: &'a Arc<Command>,
}

/// A watch stream that a client has just opened.
#[derive(Clone, Copy)]
pub struct WatchOpened<'a> {
    /// The watcher number.
    pub watcher: u64,
    /// The number of the new stream.
    pub stream: u64,
    /// The server that the stream connects to.
    pub node: Node,
    /// The watch request.
    pub watch: &'a Watch,
    /// The start revision, or 0 to start at the next change.
    pub from_revision: i64,
}

/// A connection that a client has just opened for its session.
#[derive(Clone, Copy)]
pub struct SessionOpened<'a> {
    /// The watcher number, which stays the same across the session's connections.
    pub watcher: u64,
    /// The client.
    pub client: ClientId,
    /// The number of the new stream.
    pub stream: u64,
    /// The state that the client has kept.
    pub session: &'a Session,
    /// The last transaction that the client has seen, or 0.
    pub last_seen: i64,
}
