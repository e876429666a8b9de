//! Client operations, as invariant checks and workloads see them.

use std::sync::Arc;

use xxhash_rust::xxh3::xxh3_64;

use super::Command;
use crate::base::{ClientId, Node, Outcome, SECOND_NS};
use crate::event_key::Key;
use crate::machine::Answer;
use crate::view::Response;

/// etcdctl's `--command-timeout`.
pub const PATIENCE_NS: u64 = 5 * SECOND_NS;

/// A client operation.
#[derive(Clone, Debug)]
pub struct Operation {
    /// The request ID, unique within a run.
    pub request: u64,
    /// The client.
    pub client: ClientId,
    /// The action that started the operation, or 0 for a workload.
    pub action: u64,
    /// The destination server.
    pub node: Node,
    /// The server that the command's `on` names. It may have passed the request on to the leader.
    pub named: Option<Node>,
    /// The command to execute.
    pub command: Arc<Command>,
    /// When the client sent the request.
    pub started_ns: u64,
    /// How long an external client's request may have waited in its connection before that.
    pub held_ns: u64,
    /// How far the operation has progressed.
    pub progress: Progress,
    /// The scheduled event that ends the operation at its timeout.
    pub timeout: Option<Key>,
    /// The watcher that represents the operation's session, if the session can move between servers.
    pub session: Option<u64>,
}

/// The progress of an operation.
#[derive(Clone, Debug)]
pub enum Progress {
    /// Queued in the client until its session has a connection.
    Waiting {
        /// Whether the connection must be to the operation's own server.
        is_named: bool,
    },
    /// The request is in flight.
    Asking {
        /// The arrival time.
        arrives_ns: u64,
    },
    /// The server is processing the request.
    AtServer,
    /// The response is in flight.
    Answering {
        /// When the server replied.
        sent_ns: u64,
        /// The arrival time.
        arrives_ns: u64,
        /// The server's response.
        answer: Arc<Answer>,
    },
}

/// A completed operation.
#[derive(Clone, Debug)]
pub struct Ended {
    /// The operation as it was when it ended.
    pub operation: Operation,
    /// The virtual time at which it ended.
    pub at_ns: u64,
    /// Whether it took effect, as far as the client can tell.
    pub outcome: Outcome,
    /// The server's response, or the client's own error if there was none.
    pub answer: Arc<Answer>,
}

impl Ended {
    /// Returns the gist of what the client has got.
    pub fn response(&self) -> Response {
        let revision = self.answer.revision.unwrap_or_default();
        self.answer.body.response(&self.operation.command, revision, self.outcome)
    }

    /// Hashes all that the engine's real client would print. A command that only the simulator has prints our own words.
    pub fn printed_digest(&self) -> u64 {
        let Operation { command, node, .. } = &self.operation;
        if command.is_simulator_only() {
            return 0;
        }
        let printed = self.answer.body.print(command, *node);
        xxh3_64(printed.as_deref().unwrap_or_else(|error| error).as_bytes())
    }

    /// Returns the last line of what the engine's real client would print, be it output or an error.
    pub fn last_line(&self) -> String {
        let Operation { command, node, .. } = &self.operation;
        let printed = self.answer.body.print(command, *node);
        let printed = printed.map_or_else(|error| error, phrase::Phrase::into_english);
        printed.lines().rfind(|line| !line.is_empty()).unwrap_or_default().to_owned()
    }
}

impl Operation {
    /// When the request reaches its server.
    pub fn arrives_ns(&self) -> u64 {
        match self.progress {
            Progress::Asking { arrives_ns } => arrives_ns,
            Progress::Waiting { .. } | Progress::AtServer | Progress::Answering { .. } => {
                self.started_ns
            }
        }
    }

    /// Whether the operation is still queued in its client.
    pub fn is_waiting(&self) -> bool {
        matches!(self.progress, Progress::Waiting { .. })
    }

    /// Returns the server that the operation waits for, if its command names one.
    pub fn waits_for(&self) -> Option<Node> {
        matches!(self.progress, Progress::Waiting { is_named: true }).then_some(self.node)
    }
}
