//! Describes the stages of an action on etcd. Function names are from 3.4; `www/sources.txt` has their later names.

mod peers;
mod startup;
mod work;
mod write;

use ::etcd::server::View;
use phrase::{Phrase, say, text};
use sim::base::Node;
use sim::engine;
use sim::engine::etcd::Command;
use sim::engine::{Message, Server, ServerEvent};
use sim::machine::{Machine, Started};
use sim::view::{Call, StageView, TrailKind};

use crate::stages::narrator;
use crate::stages::narrator::{Topic, Work, Write};

pub(super) struct Narrator;

fn view(server: &Server) -> View<'_> {
    server.etcd().server().view()
}

impl narrator::Narrator for Narrator {
    fn entry(&self, index: u64) -> Phrase {
        say!("entry {index}")
    }

    fn write(&self, kind: TrailKind, write: &Write, server: &Server) -> Vec<StageView> {
        write::stages(kind, write, server)
    }

    fn uncommitted(&self, _: &Write, server: &Server) -> Option<Call> {
        write::maybe_commit(server)
    }

    fn read(&self, command: &engine::Command, node: Node, server: &Server) -> Option<StageView> {
        let Command::Get(get) = command.etcd() else { return None };
        let applied = view(server).log().applied;
        let (sentence, branch) = if get.serializable {
            (
                say!(
                    "{node} reads its own data without asking the others, so the result can be stale."
                ),
                say!("serializable: read at once, after entry {applied}"),
            )
        } else {
            (
                say!(
                    "A majority has confirmed the leader, so the data on {node} is current. {node} reads it."
                ),
                say!("linearizable: wait for the read index, then read after entry {applied}"),
            )
        };
        let key = files::report::excerpt(get.keys.key.as_bytes());
        Some(StageView::inside(node, text!("stage" => "Read"), sentence).calling(
            "EtcdServer.Range",
            key,
            branch,
        ))
    }

    fn work(&self, command: &engine::Command, machine: &Machine) -> Option<Box<dyn Work>> {
        work::of(command.etcd(), view(machine.server()?))
    }

    fn startup(&self, node: Node, started: &Started, written: Option<u64>) -> Vec<StageView> {
        startup::stages(node, started, written)
    }

    fn event(
        &self,
        event: &ServerEvent,
        node: Node,
        server: &Server,
    ) -> Option<(Topic, StageView)> {
        peers::event(event.etcd(), node, server)
    }

    fn refusal(
        &self,
        message: &Message,
        from: &Machine,
        to: &Machine,
    ) -> Option<(Topic, StageView)> {
        let sim::engine::etcd::Message::Raft(message) = message.etcd() else { return None };
        peers::refusal(message, from, to)
    }

    fn ignored(&self, message: &Message, from: Node, to: &Machine) -> Option<(Topic, StageView)> {
        let sim::engine::etcd::Message::Raft(message) = message.etcd() else { return None };
        Some((Topic::Refusal(from), peers::vote_ignored(message, from, to)?))
    }
}
