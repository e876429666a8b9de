//! What checks are told of clients and quorums.

use std::sync::Arc;

use crate::engine::{Command, Watch};
use crate::scenario::Node;

/// The servers of the quorum that is left alone, if there is one.
pub struct LeftAlone {
    /// They.
    pub quorum: Vec<Node>,
    /// Whether each of them hears each other one, and not only the leader.
    pub is_clique: bool,
    /// Whether no server, also outside of it, can depose a leader that it hears.
    pub keeps_leader: bool,
    /// How long it may take to make progress.
    pub patience_ns: u64,
}

/// A request on its way.
pub struct Asked<'a> {
    /// Its id.
    pub request: u64,
    /// Whose it is.
    pub client: u32,
    /// The first request of the operation, if this one asks again.
    pub retry_of: Option<u64>,
    /// What is asked.
    pub command: &'a Arc<Command>,
}

/// A watch that is opened.
#[derive(Clone, Copy)]
pub struct WatchOpened<'a> {
    /// The watch.
    pub watcher: u64,
    /// Whose it is.
    pub client: u32,
    /// The new stream.
    pub stream: u64,
    /// The server.
    pub node: Node,
    /// What the client wants to hear of.
    pub watch: &'a Watch,
    /// The first revision that it wants; 0 for whatever comes next.
    pub from_revision: i64,
}
