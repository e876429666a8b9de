//! Describes the stages of an action on etcd. Function names are from 3.4; `www/sources.txt` has their later names.

mod appends;
mod commit;
mod damage;
mod failed_start;
mod interrupted;
mod memory_snapshot;
mod peers;
mod receipt;
mod recovered;
mod segments;
mod startup;
mod votes;
mod work;
mod write;

use ::etcd::server::{Decision, ServerEvent as Event, View};
use disk::Disk;
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine;
use sim::engine::etcd::Command;
use sim::engine::{Server, ServerEvent};
use sim::machine::Machine;
use sim::view::{Call, LoggedWrite, Place, StageName, StageView, TrailKind};
use sim::world::World;

use crate::stages::arrival::Receipt;
use crate::stages::durability::{Recovered, are_all_reliable};
use crate::stages::last_write::Statement;
use crate::stages::narrator;
use crate::stages::narrator::{Startup, Topic, Work, last_process, reports};
use crate::stages::write::Write;

pub(super) struct Narrator;

fn view(server: &Server) -> View<'_> {
    server.etcd().server().view()
}

/// Returns the branches that a server has taken in the last event.
fn decisions(world: &World, node: Node) -> impl Iterator<Item = Decision> {
    reports(world, node).filter_map(|event| {
        if let Event::Decided(decision) = event.etcd() { Some(*decision) } else { None }
    })
}

impl narrator::Narrator for Narrator {
    fn entry(&self, index: u64) -> Phrase {
        say!("entry {index}")
    }

    fn revision(&self, revision: i64) -> Phrase {
        say!("revision {revision}")
    }

    fn has_replaced(&self, write: &LoggedWrite, server: &Server) -> bool {
        let entry = view(server).entries(write.index..write.index + 1).pop();
        server.status().commit >= write.index
            && entry.is_some_and(|entry| !recovered::is_entry_of(&entry, write))
    }

    fn write(&self, kind: TrailKind, write: &Write<'_>, server: &Server) -> Vec<StageView> {
        write::stages(kind, write, server)
    }

    fn acknowledgments(&self, write: &Write<'_>, server: &Server) -> Option<(Vec<Node>, Call)> {
        write::maybe_commit(write.entry.index, server)
    }

    fn read(&self, command: &engine::Command, world: &World, node: Node) -> Option<StageView> {
        let Command::Get(get) = command.etcd() else { return None };
        let applied = view(world.machine(node).server()?).log().applied;
        let sentence = if get.revision > 0 {
            say!("{node} reads its data as it was at revision {}.", get.revision)
        } else if get.serializable {
            say!("{node} reads its own data without asking the others, so the result can be stale.")
        } else if are_all_reliable(world) {
            say!(
                "A majority has confirmed the leader, so the data on {node} is current. {node} reads it."
            )
        } else {
            say!("{node} has applied its log up to the leader's read index, and reads its data.")
        };
        let branch = if get.serializable {
            say!("serializable: read at once, after entry {applied}")
        } else {
            say!("linearizable: wait for the read index, then read after entry {applied}")
        };
        let key = files::report::excerpt(get.keys.key.as_bytes());
        Some(StageView::inside(node, StageName::Read, sentence).at(&[Place::State]).calling(
            "EtcdServer.Range",
            key,
            branch,
        ))
    }

    fn work(&self, command: &engine::Command, machine: &Machine) -> Option<Box<dyn Work>> {
        work::of(command.etcd(), view(machine.server()?))
    }

    fn startup(&self, startup: &Startup<'_>) -> Vec<StageView> {
        startup::stages(startup)
    }

    fn failed_start(&self, world: &World, node: Node) -> Option<StageView> {
        failed_start::stage(world, node)
    }

    fn event(&self, event: &ServerEvent, world: &World, node: Node) -> Option<(Topic, StageView)> {
        peers::event(event.etcd(), world, node)
    }

    fn receipt(&self, receipt: &Receipt<'_>) -> Option<StageView> {
        receipt::describe(receipt)
    }

    fn is_probe(&self, world: &World, from: Node, message: &engine::Message) -> bool {
        let all = world.machine(from).server().map_or_default(appends::progress);
        all.iter()
            .any(|(id, one)| *id == message.member() && one.state == raft::ProgressState::Probe)
    }

    fn new_log_file(&self, event: &ServerEvent, world: &World, node: Node) -> Option<StageView> {
        segments::cut(event.etcd(), world, node)
    }

    fn under_load(&self, event: &ServerEvent, world: &World, node: Node) -> Option<StageView> {
        segments::snapshot_saved(event.etcd(), node)
            .or_else(|| memory_snapshot::compacted(event.etcd(), world, node))
            .or_else(|| Some(segments::purged(event.etcd(), world, node)?.1))
    }

    fn retention(&self, world: &World, node: Node) -> Option<StageView> {
        segments::retention_after_load(world, node)
    }

    fn interrupted_work(&self, world: &World, node: Node) -> Option<StageView> {
        commit::interrupted(world, node)
    }

    fn timeout(&self, _: &World, node: Node) -> Phrase {
        say!("The election timer of {} runs out early.", node)
    }

    fn recover(&self, machine: &Machine, disk: Disk) -> Option<Box<dyn Recovered>> {
        Some(Box::new(recovered::start(view(last_process(machine)?).config(), disk)?))
    }

    fn refuses_log(&self, machine: &Machine, disk: &Disk) -> bool {
        last_process(machine).is_some_and(|it| damage::refuses_wal(view(it).config(), disk))
    }

    fn shows(&self, server: &Server, write: &LoggedWrite) -> bool {
        recovered::shows(view(server), write)
    }

    fn has_saved(&self, server: &Server, leader: &Server, index: u64) -> bool {
        peers::has_saved(view(server), view(leader), index)
    }

    fn damaged_value(&self, world: &World, node: Node) -> Option<Statement> {
        damage::damaged_value(world, node).or_else(|| damage::damaged_row(world, node))
    }
}
