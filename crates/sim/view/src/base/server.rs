//! Server numbers, and the parts of a server's state that all engines have.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A server number, from 1. Written as `n1`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Node(pub u32);

impl Node {
    /// Returns the zero-based index.
    pub fn index(self) -> usize {
        self.0 as usize - 1
    }

    /// Returns the server at a zero-based index.
    pub fn at(index: usize) -> Node {
        Node(u32::try_from(index + 1).expect("at most NODES_MAX nodes"))
    }
}

impl fmt::Display for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{}", self.0)
    }
}

/// A server's Raft role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// Follows a leader, or waits for one.
    #[default]
    Follower,
    /// Requests pre-votes.
    PreCandidate,
    /// Requests votes.
    Candidate,
    /// Leads the current term.
    Leader,
}

/// A countdown in ticks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timer {
    /// The ticks since the last reset.
    pub elapsed: u32,
    /// The timer fires after this many ticks.
    pub timeout: u32,
}

/// A record's position in the log files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordPosition {
    /// Sequence number of the segment.
    pub segment: u64,
    /// Offset in the segment.
    pub offset: u64,
    /// Length of the frame.
    pub length: u64,
}
