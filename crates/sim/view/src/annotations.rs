//! The data that the cluster picture draws on and beside the servers: values, clients and votes.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::base::Node;
use crate::{Color, Label, MessageCard, Palette};

/// What the cluster picture adds to the servers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Annotations {
    /// The followed key: the one that a story's step names, or else the one that was written last.
    pub key: Option<String>,
    /// Each server's own applied value of that key. Empty if no key is followed.
    pub values: Vec<Option<Value>>,
    /// The colors of all values.
    pub palette: Palette,
    /// In a challenge, what else holds for each server, such as "paused".
    pub remarks: Vec<Phrase>,
    /// The few clients that were active last, in a fixed order.
    pub clients: Vec<ClientView>,
    /// The votes of the candidates, and of a leader that has just won.
    pub tallies: Vec<Tally>,
    /// In a story, the messages in flight that a step is about, one for each link.
    pub flights: Vec<MessageCard>,
    /// The running servers that will lose power at a crash point or a disk operation.
    pub armed: Vec<Node>,
    /// The running servers with an fsync that is switched off, or that will lie.
    pub unsynced: Vec<Node>,
    /// The servers that have run, and are no longer members.
    pub removed: Vec<Node>,
    /// The leader, and each server to which all its appends are lost.
    pub lossy: Vec<(Node, Node)>,
}

/// A value of a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Value {
    /// The start of the value, with unprintable bytes escaped.
    pub text: String,
    /// Its color.
    pub color: Option<Color>,
}

/// A client as the pictures draw it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Client {
    /// The console, which also sends a scenario's commands.
    Console,
    /// A client that `as` has named.
    Named(ClientName),
    /// All clients of a workload, by the number of the first.
    Load(u32),
    /// A connection of an external client.
    External(u32),
    /// An etcd watch, by its number.
    Watcher(u64),
}

/// The start of a client's name, in a form that can be copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ClientName([u8; 24]);

impl ClientName {
    /// Keeps as many characters of a name as fit.
    pub fn new(name: &str) -> ClientName {
        let mut bytes = [0; 24];
        let length = name.floor_char_boundary(bytes.len());
        bytes[..length].copy_from_slice(&name.as_bytes()[..length]);
        ClientName(bytes)
    }
}

impl std::fmt::Display for ClientName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(String::from_utf8_lossy(&self.0).trim_end_matches('\0'))
    }
}

/// A client with its latest request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientView {
    /// The client.
    pub client: Client,
    /// The server of the request; `None` for a workload that spreads its requests.
    pub node: Option<Node>,
    /// The request.
    pub label: Label,
    /// The number of requests so far.
    pub requests: u64,
    /// What the client knows about the request. A busy workload keeps its last reply until replies stop.
    pub reply: Reply,
    /// Whether the client has a session, but no connection to a server.
    pub is_disconnected: bool,
    /// Whether another action has run since the reply.
    pub is_past: bool,
}

/// What a client knows about a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// It has no reply yet.
    Waiting,
    /// The request succeeded.
    Ok,
    /// A read returned this value, or found no key.
    Read(Option<Value>),
    /// The request had no effect.
    Failed,
    /// The client or the server gave up waiting.
    TimedOut,
    /// The connection ended without a reply.
    Lost,
    /// The request succeeded, and the client has lost its connection since.
    Disconnected,
    /// The client has died.
    Dead,
    /// A transaction has run its `else` branch.
    CompareFailed,
    /// A watch waits for this revision.
    Needs(i64),
    /// A watch has ended.
    Canceled,
}

/// The votes that have reached a candidate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// The candidate.
    pub candidate: Node,
    /// Whether these are pre-votes.
    pub is_pre_vote: bool,
    /// Every voter: those that granted, in order of arrival, then those that refused, then those not heard from.
    pub votes: Vec<(Node, Option<bool>)>,
}

impl Tally {
    /// Counts the votes for the candidate.
    pub fn granted(&self) -> usize {
        self.votes.iter().filter(|(_, vote)| *vote == Some(true)).count()
    }
}
