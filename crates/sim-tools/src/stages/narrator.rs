//! The interface through which an engine describes the [stages](crate::stages) of an action.
//!
//! An engine names each upstream call, with the arguments and the branch that its server's events and state show. It is
//! asked right after the event, and only on a copy of the world, so it cannot affect a run.

use phrase::Phrase;
use sim::base::Node;
use sim::engine::{Command, Message, Server, ServerEvent};
use sim::machine::{Machine, Started};
use sim::view::{Call, Label, StageView, TrailKind};

/// Puts an engine's work into words.
pub(crate) trait Narrator: Sync {
    /// Names a position in the log: `entry 9`.
    fn entry(&self, index: u64) -> Phrase;

    /// Whether the server has just logged an error at this position, in place of the write.
    fn is_error(&self, _index: u64, _server: &Server) -> bool {
        false
    }

    /// Describes a step of a write on the server that logged it first.
    fn write(&self, kind: TrailKind, write: &Write, server: &Server) -> Vec<StageView>;

    /// Returns the call in which a leader finds that it cannot commit an entry.
    fn uncommitted(&self, write: &Write, server: &Server) -> Option<Call>;

    /// Describes how a server has answered a read of a key.
    fn read(&self, command: &Command, node: Node, server: &Server) -> Option<StageView>;

    /// Returns the work that a server begins when it applies a write, or when any other request is sent to it.
    fn work(&self, command: &Command, machine: &Machine) -> Option<Box<dyn Work>>;

    /// Describes a startup. The result is empty if it fails. `written` is the last entry that the server is known to
    /// have written before.
    fn startup(&self, node: Node, started: &Started, written: Option<u64>) -> Vec<StageView>;

    /// Describes an event of a server, if it can be a stage.
    fn event(&self, event: &ServerEvent, node: Node, server: &Server)
    -> Option<(Topic, StageView)>;

    /// Describes a message that a server has sent, if it is a refusal.
    fn refusal(
        &self,
        _message: &Message,
        _from: &Machine,
        _to: &Machine,
    ) -> Option<(Topic, StageView)> {
        None
    }

    /// Describes a message that `to` has just received, if `to` drops it without a response.
    fn ignored(
        &self,
        _message: &Message,
        _from: Node,
        _to: &Machine,
    ) -> Option<(Topic, StageView)> {
        None
    }
}

/// A write that has a position in the log.
pub(crate) struct Write {
    /// The server that logged it first.
    pub(crate) node: Node,
    pub(crate) label: Label,
    pub(crate) index: u64,
    pub(crate) term: u64,
    /// The revision that it created, once it is applied.
    pub(crate) revision: Option<i64>,
    /// The voters whose fsync that server knows of.
    pub(crate) holders: Vec<Node>,
    /// The number of voters.
    pub(crate) voters: usize,
    pub(crate) is_committed: bool,
}

impl Write {
    pub(crate) fn majority(&self) -> usize {
        self.voters / 2 + 1
    }
}

/// Work that a server does over several events.
pub(crate) trait Work {
    /// Looks at a running server after an event, and returns the next stage if the server has reached it.
    fn next_stage(&mut self, machine: &Machine) -> Option<StageView>;

    /// Whether no stage is left.
    fn is_done(&self) -> bool;
}

/// What a server's event is about. It becomes a stage only if the action is about that too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Topic {
    /// This server's attempt to become leader.
    Election(Node),
    /// A vote that this candidate did not get. It is a stage even if another candidate wins.
    Refusal(Node),
    /// Bringing this server up to date.
    CatchUp(Node),
    /// This server's files.
    Files(Node),
    /// The list of members.
    Members,
}
