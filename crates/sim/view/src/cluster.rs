//! The cluster view: servers, in-flight messages, clients and recent events.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::ensemble::ZabPhase;
use super::external::{ExternalClientView, LeaseView};
use crate::NarrationView;
use crate::base::{Node, Role, Timer, Tone};
use crate::invariant::{State, Violation};

/// The cluster at one point in time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterView {
    /// Virtual time.
    pub now_ns: u64,
    /// The number of events so far.
    pub event: u64,
    /// The run's fingerprint up to here.
    pub fingerprint: u64,
    /// The tick interval.
    pub tick_ns: u64,
    /// The servers, ordered by number.
    pub nodes: Vec<NodeView>,
    /// The names of the injected bugs.
    pub bugs: Vec<String>,
    /// The running leader with the highest term.
    pub leader: Option<Node>,
    /// The groups of connected servers. There is one group unless the network is partitioned.
    pub groups: Vec<Vec<Node>>,
    /// The voting members. Empty unless the network is partitioned.
    pub voters: Vec<Node>,
    /// Whether a link loses, delays or otherwise disturbs messages, or is cut in one direction.
    pub has_link_faults: bool,
    /// The sender and the receiver of each direction that is cut on its own.
    pub cuts: Vec<(Node, Node)>,
    /// The servers with a delay on all their messages.
    pub slowed: Vec<Node>,
    /// The in-flight messages, oldest first.
    pub messages: Vec<MessageView>,
    /// Recently lost messages, oldest first.
    pub losses: Vec<LossView>,
    /// The clients and their operations.
    pub clients: ClientsView,
    /// The story's text for this point in time.
    pub narration: Option<NarrationView>,
    /// Recent events, newest last.
    pub log: Vec<LogLine>,
    /// Every `expect` so far.
    pub expectations: Vec<ExpectationView>,
    /// Every invariant, in table order.
    #[serde(rename = "promises")]
    pub invariants: Vec<InvariantView>,
    /// The invariant violations, in the order in which they were found.
    pub violations: Vec<Violation>,
}

/// The status of one invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvariantView {
    /// The ID, such as `R1`.
    pub id: String,
    /// The invariant as one sentence.
    pub says: Phrase,
    /// Whether it holds, is violated or is unknown.
    pub state: State,
}

/// One server in the cluster view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeView {
    /// The server number.
    pub node: Node,
    /// The name, such as `n1`.
    pub name: String,
    /// The member ID.
    pub id: u64,
    /// Whether the server is running.
    pub condition: Condition,
    /// The Raft role, or the last role if the server is not running.
    pub role: Role,
    /// Whether it is a learner, which has no vote until it is promoted.
    pub is_learner: bool,
    /// The phase that an ensemble member has reached since its last election.
    pub phase: Option<ZabPhase>,
    /// Raft term, or `currentEpoch`.
    pub term: u64,
    /// The leader, as far as this server knows.
    pub leader: Option<Node>,
    /// The candidate that it voted for in this term.
    pub vote: Option<Node>,
    /// The index of the last Raft log entry.
    pub last_index: u64,
    /// Raft commit index.
    pub commit: u64,
    /// Raft applied index.
    pub applied: u64,
    /// The current store revision.
    pub revision: i64,
    /// The election timer, which contact with a leader resets.
    pub election: Timer,
    /// The time of the next tick, or 0 if the server is not running.
    pub next_tick_ns: u64,
    /// The number of startups.
    pub boots: u32,
}

/// The state of a server's process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Condition {
    /// The server is reading its disk at startup.
    Booting,
    /// The server is running.
    #[default]
    Up,
    /// The machine is off.
    Down,
    /// The process has exited.
    Failed {
        /// The exit message.
        reason: String,
    },
}

/// The source or destination of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Endpoint {
    /// A server.
    Node(Node),
    /// A simulated client. 0 is the console, and workload clients are numbered from 1.
    Client(u32),
    /// An external client's connection, as an index into [`ClientsView::external`].
    #[serde(rename = "Program")]
    External(u32),
    /// A client that `as` has named.
    Named(crate::ClientName),
}

/// The class of a message, which determines its color and shape.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MessageClass {
    /// Votes and pre-votes.
    Vote,
    /// Appends.
    Append,
    /// Responses to appends.
    AppendResponse,
    /// A snapshot, for a follower whose entries are gone from the leader's log.
    Snapshot,
    /// Heartbeats and their responses.
    Heartbeat,
    /// Proposals forwarded to the leader.
    Proposal,
    /// Read index requests and responses.
    Read,
    /// A client's request.
    Request,
    /// A server's reply to a client.
    Reply,
    /// Anything else.
    Other,
}

/// A message in flight.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageView {
    /// An ID that is unique within a run.
    pub id: u64,
    /// Sender.
    pub from: Endpoint,
    /// Receiver.
    pub to: Endpoint,
    /// The message class.
    pub class: MessageClass,
    /// Whether the message is a response.
    pub is_response: bool,
    /// The key in the table of upstream functions (`www/sources.txt`), or empty.
    pub source: String,
    /// The message type, such as `MsgApp`, or the client's verb.
    pub kind: String,
    /// A short summary of the content.
    pub label: Phrase,
    /// A letter and a caption to draw, if the class is not specific enough.
    pub sign: Option<(char, Phrase)>,
    /// The send time.
    pub sent_ns: u64,
    /// The scheduled arrival time.
    pub arrives_ns: u64,
    /// Whether the message is held until it is released.
    pub is_held: bool,
}

/// A message that did not arrive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LossView {
    /// When the message was lost.
    pub at_ns: u64,
    /// The [`MessageView::id`], or 0 if the message was never sent.
    pub id: u64,
    /// Sender.
    pub from: Node,
    /// Receiver.
    pub to: Node,
}

/// The clients and their operations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientsView {
    /// The number of acknowledged operations.
    pub acknowledged: u64,
    /// The number of operations that definitely had no effect.
    pub failed: u64,
    /// The number of operations with an unknown outcome.
    pub unknown: u64,
    /// The first few connections of external clients.
    #[serde(rename = "programs")]
    pub external: Vec<ExternalClientView>,
    /// The first few leases.
    pub leases: Vec<LeaseView>,
    /// Whether a workload is running.
    pub has_load: bool,
    /// Up to 64 watches of the console and workloads, oldest first.
    pub watchers: Vec<WatcherView>,
}

/// One watch of one client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatcherView {
    /// The watcher number, unique within a run.
    pub watcher: u64,
    /// The client number. 0 is the console.
    pub client: u32,
    /// The server that the watcher is connected or connecting to.
    pub node: Node,
    /// Whether it is connected.
    pub connected: bool,
    /// What it watches, as a scenario command.
    pub command: String,
    /// The number of events received.
    pub events: u64,
    /// Up to 16 recent events as etcdctl prints them, oldest first.
    pub latest: Vec<String>,
    /// Why it ended.
    pub ended: Option<Phrase>,
}

/// One line in the event log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogLine {
    /// The event number.
    pub event: u64,
    /// The event's virtual time.
    pub at_ns: u64,
    /// The server involved, if any.
    pub node: Option<Node>,
    /// The tone, which determines the line's color.
    pub tone: Tone,
    /// The key in the table of upstream functions (`www/sources.txt`), or empty.
    pub source: String,
    /// The description.
    pub text: Phrase,
}

/// An `expect` and its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpectationView {
    /// The workload, as a scenario command.
    pub text: String,
    /// Whether it passed, or `None` while it is pending.
    pub ok: Option<bool>,
    /// What was found instead, or when it became true.
    pub detail: Phrase,
}
