//! Selects the messages that a network rule affects, by link and by message kind.
//!
//! ```text
//! n3               from or to n3            kinds=append,vote
//! n1->n2           from n1 to n2 only
//! n1<->n2          between the two
//! ```
//!
//! The default is all links and all kinds.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::base::Node;

/// Links between servers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Links {
    /// All links.
    #[default]
    All,
    /// The links from or to this server.
    Of(Node),
    /// The link from the first server to the second.
    From(Node, Node),
    /// Both directions between two servers.
    Between(Node, Node),
}

impl Links {
    /// Whether the selection includes the link from one server to another.
    pub fn contain(self, from: Node, to: Node) -> bool {
        match self {
            Links::All => true,
            Links::Of(node) => node == from || node == to,
            Links::From(one, other) => (one, other) == (from, to),
            Links::Between(one, other) => (one, other) == (from, to) || (other, one) == (from, to),
        }
    }
}

impl fmt::Display for Links {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Links::All => f.write_str("all"),
            Links::Of(node) => node.fmt(f),
            Links::From(one, other) => write!(f, "{one}->{other}"),
            Links::Between(one, other) => write!(f, "{one}<->{other}"),
        }
    }
}

/// The kind of a peer message, as used by network rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum MessageKind {
    /// Entries for a follower.
    Append,
    /// The response to the preceding kind of request.
    AppendResponse,
    /// A leader's heartbeat.
    Heartbeat,
    /// The response to the preceding kind of request.
    HeartbeatResponse,
    /// A vote or pre-vote request.
    Vote,
    /// The response to the preceding kind of request.
    VoteResponse,
    /// A snapshot of the state machine.
    Snapshot,
    /// A proposal forwarded to the leader.
    Proposal,
    /// A read index request or response.
    Read,
    /// Leadership transfer and all other messages.
    Other,
}

impl MessageKind {
    /// Whether such messages keep flowing without a user's action: heartbeats, and under a load also its entries.
    pub fn is_routine(self, is_loaded: bool) -> bool {
        match self {
            MessageKind::Heartbeat | MessageKind::HeartbeatResponse => true,
            MessageKind::Append | MessageKind::AppendResponse | MessageKind::Proposal => is_loaded,
            MessageKind::Vote
            | MessageKind::VoteResponse
            | MessageKind::Snapshot
            | MessageKind::Read
            | MessageKind::Other => false,
        }
    }

    /// All kinds, with their names in the scenario language.
    pub const ALL: [(MessageKind, &'static str); 10] = [
        (MessageKind::Append, "append"),
        (MessageKind::AppendResponse, "append-response"),
        (MessageKind::Heartbeat, "heartbeat"),
        (MessageKind::HeartbeatResponse, "heartbeat-response"),
        (MessageKind::Vote, "vote"),
        (MessageKind::VoteResponse, "vote-response"),
        (MessageKind::Snapshot, "snapshot"),
        (MessageKind::Proposal, "proposal"),
        (MessageKind::Read, "read"),
        (MessageKind::Other, "other"),
    ];

    /// Returns the name in the scenario language.
    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].1
    }

    fn bit(self) -> u16 {
        1 << self as u16
    }
}

/// A set of message kinds. The empty set means all kinds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kinds(u16);

impl Kinds {
    /// Every kind.
    pub const ALL: Kinds = Kinds(0);

    /// Creates a set from a list.
    pub fn of(kinds: &[MessageKind]) -> Kinds {
        Kinds(kinds.iter().fold(0, |bits, kind| bits | kind.bit()))
    }

    /// Adds a kind. Returns false if it was already present.
    pub(crate) fn insert(&mut self, kind: MessageKind) -> bool {
        let was_there = self.0 & kind.bit() != 0;
        self.0 |= kind.bit();
        !was_there
    }

    /// Whether the set includes a kind.
    pub fn contain(self, kind: MessageKind) -> bool {
        self.0 == 0 || self.0 & kind.bit() != 0
    }

    /// Whether the set matches all kinds.
    pub fn is_all(self) -> bool {
        self.0 == 0
    }
}

impl fmt::Display for Kinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let members = MessageKind::ALL.iter().filter(|(kind, _)| self.contain(*kind));
        let names: Vec<&str> = members.map(|(_, name)| *name).collect();
        f.write_str(&names.join(","))
    }
}

/// The messages that a rule affects. Displays each part with a leading space, and omits defaults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Selector {
    /// The affected links.
    pub links: Links,
    /// The affected message kinds.
    pub kinds: Kinds,
}

impl Selector {
    /// Selects all messages on these links.
    pub fn on(links: Links) -> Selector {
        Selector { links, kinds: Kinds::ALL }
    }

    /// Whether the selector matches a message.
    pub fn contains(self, from: Node, to: Node, kind: MessageKind) -> bool {
        self.links.contain(from, to) && self.kinds.contain(kind)
    }
}

impl fmt::Display for Selector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.links != Links::All {
            write!(f, " {}", self.links)?;
        }
        if !self.kinds.is_all() {
            write!(f, " kinds={}", self.kinds)?;
        }
        Ok(())
    }
}
