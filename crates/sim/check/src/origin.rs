//! Where the data that a server starts from came from.
//!
//! An operator can start a server from a snapshot, from a copy, or without the other members. That begins a new
//! *history*: the cluster continues from an earlier revision, and uses the later revisions again. Invariants hold
//! within each history.

use phrase::Phrase;
use sim_core::base::Node;

/// The state in a data directory or a snapshot file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin {
    /// Its history; `None` if the checker has not seen the data being written.
    pub history: Option<u32>,
    /// Its last revision.
    pub revision: i64,
    /// The server that left the files when it stopped, and the number of its start.
    pub writer: Option<(Node, u32)>,
    /// Whether `snapshot restore` wrote the files.
    pub is_restored: bool,
}

impl Origin {
    /// The origin of files that belong to no known history.
    pub const UNKNOWN: Origin =
        Origin { history: None, revision: 0, writer: None, is_restored: false };
}

/// What a starting server finds in its data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Data {
    /// No operator has touched any file.
    Untouched,
    /// There is no log.
    Empty,
    /// There is a log.
    Files(Origin),
}

/// An acknowledged write that a cluster does not have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostWrite {
    /// The command, such as `put a 1`. It omits a long value.
    pub command: String,
    /// The revision that it was acknowledged with.
    pub revision: i64,
    /// The start that left it out, if an operator caused the loss.
    pub fork: Option<Fork>,
    /// The history in which it was acknowledged.
    pub(crate) history: u32,
}

/// The beginning of a history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fork {
    /// When the first server started.
    pub at_ns: u64,
    /// That server.
    pub node: Node,
    /// How it started.
    pub cause: Phrase,
    /// Whether it dropped the other members.
    pub is_forced: bool,
    /// The last revision that it took over, once a leader has committed it.
    pub revision: Option<i64>,
}
