//! The `Check` trait, and the notifications that a check receives from the simulator.

use disk::Disk;
use etcd::request::{Request, WatchCreate, WatchResponse};
use etcd::server::ServerEvent as EtcdEvent;
use sim_core::base::Node;
use sim_core::engine::etcd::{Command, Message, call};
use sim_core::engine::{self, ServerEvent};
use sim_core::machine::{Answer, Effects, Fatal, Machine};

use super::facts::{Facts, StepChanges};
use crate::{CheckResults, FaultFreeServers, RequestSent, WatchOpened};

/// A check for a group of invariants. Each method handles one kind of notification, and does nothing by default.
pub(super) trait Check {
    /// A server that takes part in consensus has processed an input.
    fn stepped(&mut self, _: &Facts, _: &Step<'_>, _: &StepChanges, _: &mut CheckResults) {}

    /// A server has accepted a message.
    fn received(&mut self, _: &Facts, _: &Received, _: &mut CheckResults) {}

    /// A process exited on its own.
    fn died(&mut self, _: &Facts, _node: Node, _: &Fatal, _: &mut CheckResults) {}

    /// A process stopped for any reason.
    fn stopped(&mut self, _: Node) {}

    /// The cluster was disturbed, for example by a fault.
    fn disturbed(&mut self) {}

    /// Called from time to time with the servers of the fault-free quorum. The list is empty if there is no such
    /// quorum.
    fn fault_free(&mut self, _: &Facts, _: &FaultFreeServers, _: &mut CheckResults) {}

    /// A client sent a request.
    fn asked(&mut self, _: &Facts, _: &RequestSent<'_>) {}

    /// A server sent a response.
    fn answered(&mut self, _: &Facts, _: &Answered<'_>, _: &mut CheckResults) {}

    /// A client received the response or gave up.
    fn ended(&mut self, _: &Facts, _: &Ended<'_>, _: &mut CheckResults) {}

    /// A client opened a watch, or reopened it after a disconnect.
    fn watch_opened(&mut self, _: WatchOpened<'_>) {}

    /// A client that speaks the watch protocol itself received the response to a creation.
    fn external_watch(&mut self, _: &Facts, _: &ExternalWatch<'_>, _: &mut CheckResults) {}

    /// A client ends its watch.
    fn watch_closed(&mut self, _stream: u64) {}

    /// A client received a response on a watch stream.
    fn watch_received(&mut self, _: &Facts, _stream: u64, _: &WatchResponse, _: &mut CheckResults) {
    }

    /// Runs the checks that are only possible at the end of a run.
    fn at_end(&mut self, _: &Facts, _: &[Machine], _: &mut CheckResults) {}
}

/// One input to a server, and its effects.
#[derive(Clone, Copy)]
pub(super) struct Step<'a> {
    pub(super) node: Node,
    pub(super) machine: &'a Machine,
    pub(super) effects: &'a Effects,
}

impl<'a> Step<'a> {
    pub(super) fn messages(&self) -> impl Iterator<Item = (Node, &'a raft::Message)> + use<'a> {
        self.effects
            .messages
            .iter()
            .filter_map(|(to, message)| Some((*to, raft_of(message.etcd())?)))
    }

    pub(super) fn events(&self) -> impl Iterator<Item = &'a EtcdEvent> + use<'a> {
        self.effects.trace.iter().map(ServerEvent::etcd)
    }

    pub(super) fn disk(&self) -> &'a Disk {
        &self.machine.disk
    }
}

fn raft_of(message: &Message) -> Option<&raft::Message> {
    match message {
        Message::Raft(message) => Some(message),
        Message::Snapshot(snapshot) => Some(&snapshot.message),
        Message::Dial(_) | Message::Removed(_) | Message::SnapshotStatus(_) | Message::Hash(_) => {
            None
        }
    }
}

/// A message that a server has accepted.
#[derive(Clone, Copy)]
pub(super) struct Received {
    pub(super) from: Node,
    pub(super) to: Node,
    pub(super) msg_type: raft::MessageType,
}

/// A server's answer to a request.
pub(super) struct Answered<'a> {
    pub(super) node: Node,
    pub(super) request: u64,
    /// The request, if the command is a single etcd API call.
    pub(super) asked: Option<Request>,
    pub(super) is_read: bool,
    pub(super) answer: &'a Answer,
}

/// A request to create a watch on a stream, with its response.
pub(super) struct ExternalWatch<'a> {
    pub(super) node: Node,
    pub(super) stream: u64,
    pub(super) create: &'a WatchCreate,
    pub(super) response: &'a WatchResponse,
    /// The server's applied index when the client sent the request.
    pub(super) applied: u64,
}

/// The end of a request.
pub(super) struct Ended<'a> {
    pub(super) node: Node,
    pub(super) request: u64,
    pub(super) command: &'a Command,
    /// When the client sent the request.
    pub(super) started_ns: u64,
    pub(super) answer: &'a Answer,
}

/// Converts a command to its request, for a check that ignores puts. The conversion would copy their values.
pub(super) fn call_unless_put(command: &engine::Command) -> Option<Request> {
    let command = command.etcd();
    if matches!(command, Command::Put(_)) { None } else { call(command) }
}
