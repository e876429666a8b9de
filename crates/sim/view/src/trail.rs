//! The trace of one request: its causal chain from the console to the response.

use serde::{Deserialize, Serialize};

use crate::base::{Node, Outcome, RecordPosition, RequestKind};

/// The trace of one request, in event order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trail {
    /// Request id.
    pub request: u64,
    /// The request, as a scenario command.
    pub command: String,
    /// How the cluster handles the request.
    pub kind: RequestKind,
    /// Whether the fsync of its log record commits the request, as on a standalone server, which has no separate commit
    /// step.
    pub is_committed_by_sync: bool,
    /// For a compaction request, the compact revision.
    pub compacts: Option<i64>,
    /// The number of revisions deleted in each [`TrailKind::Deleted`] step.
    pub deleted: Vec<u64>,
    /// The number of members, or of an ensemble's voters, when the request was sent.
    pub servers: usize,
    /// The index of the request's log entry.
    pub index: Option<u64>,
    /// That entry's term.
    pub term: Option<u64>,
    /// The term of the entry that was committed at that index instead, or the epoch that began without the request.
    pub overwritten_in: Option<u64>,
    /// The revision that the request created.
    pub revision: Option<i64>,
    /// What happened so far.
    pub steps: Vec<TrailStep>,
    /// The outcome for the client, once it has stopped waiting.
    pub outcome: Option<Outcome>,
}

/// The final result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The client received a success response.
    Acknowledged,
    /// The client received a definite failure.
    Failed,
    /// The client got no response, and the request may still take effect.
    Unknown,
    /// The client got no response, but the request took effect.
    Committed,
    /// The client got no response, and the request will never take effect because its entry was overwritten.
    Overwritten,
}

impl Ending {
    /// Returns a one-word name.
    pub fn name(self) -> &'static str {
        match self {
            Ending::Acknowledged => "acknowledged",
            Ending::Failed => "failed",
            Ending::Unknown => "unknown",
            Ending::Committed => "committed",
            Ending::Overwritten => "overwritten",
        }
    }
}

impl Trail {
    /// Returns the final result, once the client has stopped waiting.
    pub fn ending(&self) -> Option<Ending> {
        Some(match self.outcome? {
            Outcome::Acknowledged => Ending::Acknowledged,
            Outcome::Failed => Ending::Failed,
            Outcome::Unknown if self.is_committed() => Ending::Committed,
            Outcome::Unknown if self.overwritten_in.is_some() => Ending::Overwritten,
            Outcome::Unknown => Ending::Unknown,
        })
    }

    /// Whether a server has learned that the request is committed.
    pub fn is_committed(&self) -> bool {
        self.steps.iter().any(|step| step.kind == TrailKind::Committed)
    }
}

/// One step in a request trace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrailStep {
    /// The event number.
    pub event: u64,
    /// The event's virtual time.
    pub at_ns: u64,
    /// Where it happened; `None` for the client.
    pub node: Option<Node>,
    /// What happened.
    pub kind: TrailKind,
    /// For a message, the server at the other end.
    pub peer: Option<Node>,
    /// The record in the write-ahead log (appended, synced).
    pub record: Option<RecordPosition>,
}

/// What happened in a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TrailKind {
    /// The client sent the request.
    Sent,
    /// A server received the request.
    Received,
    /// An ensemble's learner forwarded the request to the leader.
    Forwarded,
    /// The leader created a log entry for the request.
    Proposed,
    /// A server wrote the entry to its log; a power cut could still lose it.
    Appended,
    /// The entry is durable on that server's disk.
    Synced,
    /// The leader sent the entry to a peer.
    Replicated,
    /// A peer's acknowledgment of the entry arrived.
    Acked,
    /// A server learned that the entry is committed.
    Committed,
    /// A server applied the entry.
    Applied,
    /// The server replied.
    Replied,
    /// The reply reached the client.
    Ended,
    /// The server recorded the start of the compaction on disk.
    Scheduled,
    /// The compacted revisions were removed from the index.
    Walked,
    /// A batch of revisions was deleted on disk, and more batches follow.
    Deleted,
    /// The server recorded the end of the compaction on disk.
    Finished,
}
