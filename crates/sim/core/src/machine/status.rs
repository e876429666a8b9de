//! The engine-independent status of a server.

use crate::base::{Node, Role, Timer};

/// A server's own view of its state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServerStatus {
    /// Whether it is still reading its disk at startup.
    pub is_booting: bool,
    /// The server's Raft role.
    pub role: Role,
    /// Whether it is a non-voting member.
    pub is_learner: bool,
    /// The current term.
    pub term: u64,
    /// The leader, as far as this server knows.
    pub leader: Option<Node>,
    /// The candidate that it voted for.
    pub vote: Option<Node>,
    /// The index of the last log entry.
    pub last_index: u64,
    /// Commit index.
    pub commit: u64,
    /// Applied index.
    pub applied: u64,
    /// The current store revision.
    pub revision: i64,
    /// The election timer, which contact with a leader resets.
    pub election: Timer,
}
