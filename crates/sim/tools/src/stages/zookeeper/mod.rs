//! Describes the stages of an action on ZooKeeper.

mod detour;
mod events;
mod failed_start;
mod log_files;
mod receipt;
mod recovered;
mod startup;
mod votes;
mod write;

use ::zookeeper::Zxid;
use ::zookeeper::server::quorum::{PeerState, QuorumEvent};
use ::zookeeper::server::{ServerEvent, View};
use disk::Disk;
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine;
use sim::engine::zookeeper::EventDetail;
use sim::engine::{Command, Server};
use sim::machine::Machine;
use sim::view::{Call, LoggedWrite, Place, StageName, StageView, TrailKind};
use sim::world::World;

use crate::stages::arrival::Receipt;
use crate::stages::durability::Recovered;
use crate::stages::narrator;
use crate::stages::narrator::{Detour, Startup, Topic, Work, last_process, reports};
use crate::stages::write::Write;

pub(super) struct Narrator;

fn view(server: &Server) -> View<'_> {
    server.zookeeper().server().view()
}

fn zxid(index: u64) -> Zxid {
    Zxid(index.cast_signed())
}

fn server_event(event: &engine::ServerEvent) -> Option<&ServerEvent> {
    if let EventDetail::Server(event) = &event.zookeeper().what { Some(event) } else { None }
}

/// Returns what an ensemble member has reported in the last event.
fn quorum_events(world: &World, node: Node) -> impl Iterator<Item = &QuorumEvent> {
    reports(world, node).filter_map(|event| {
        let ServerEvent::Quorum(event) = server_event(event)? else {
            return None;
        };
        Some(event)
    })
}

impl narrator::Narrator for Narrator {
    fn entry(&self, index: u64) -> Phrase {
        say!("transaction {}", zxid(index))
    }

    fn revision(&self, revision: i64) -> Phrase {
        format!("zxid {}", zxid(revision.cast_unsigned())).into()
    }

    fn detour(&self, write: &LoggedWrite, server: &Server) -> Option<Detour> {
        detour::of(write, view(server))
    }

    fn detour_stage(
        &self,
        write: &Write<'_>,
        command: &Command,
        server: &Server,
    ) -> Option<StageView> {
        detour::stage(write, &command.zookeeper().ask, view(server))
    }

    fn write(&self, kind: TrailKind, write: &Write<'_>, server: &Server) -> Vec<StageView> {
        write::stages(kind, write, server)
    }

    fn acknowledgments(&self, write: &Write<'_>, server: &Server) -> Option<(Vec<Node>, Call)> {
        write::try_to_commit(write, view(server).peer()?)
    }

    fn read(&self, command: &Command, world: &World, node: Node) -> Option<StageView> {
        let server = world.machine(node).server()?;
        let path = command.key().filter(|_| command.verb() == "get")?;
        let sentence = if view(server).peer().is_some() {
            say!("{node} reads its own data without asking the others, so the result can be stale.")
        } else {
            say!("{node} reads from the tree in its memory. It does not need the disk.")
        };
        let branch = say!("the tree is at transaction {}", view(server).database()?.last_processed);
        let stage = StageView::inside(node, StageName::Read, sentence).at(&[Place::State]);
        Some(stage.calling("DataTree.getData", files::report::excerpt(path.as_bytes()), branch))
    }

    fn work(&self, _: &Command, _: &Machine) -> Option<Box<dyn Work>> {
        None
    }

    fn startup(&self, startup: &Startup<'_>) -> Vec<StageView> {
        startup::stages(startup)
    }

    fn failed_start(&self, world: &World, node: Node) -> Option<StageView> {
        failed_start::stage(world.machine(node))
    }

    fn event(
        &self,
        event: &engine::ServerEvent,
        world: &World,
        node: Node,
    ) -> Option<(Topic, StageView)> {
        events::stage(server_event(event)?, world, node)
    }

    fn receipt(&self, receipt: &Receipt<'_>) -> Option<StageView> {
        receipt::describe(receipt)
    }

    fn new_log_file(
        &self,
        event: &engine::ServerEvent,
        _: &World,
        node: Node,
    ) -> Option<StageView> {
        let event = server_event(event)?;
        if matches!(event, ServerEvent::LogFileFull) {
            return Some(log_files::full(node));
        }
        matches!(event, ServerEvent::LogRolled).then(|| log_files::rolled(node))
    }

    fn under_load(
        &self,
        event: &engine::ServerEvent,
        world: &World,
        node: Node,
    ) -> Option<StageView> {
        if let ServerEvent::Synced { zxid } = server_event(event)? {
            return log_files::group_commit(world, node, *zxid);
        }
        // A snapshot from the leader is saved in another way, and is not safe until the new epoch is saved too.
        self.event(event, world, node)
            .filter(|(topic, _)| *topic == Topic::Files(node) && world.is_serving(node))
            .map(|(_, stage)| stage)
    }

    fn retention(&self, world: &World, node: Node) -> Option<StageView> {
        log_files::retention(world, node)
    }

    fn timeout(&self, world: &World, node: Node) -> Phrase {
        let left = quorum_events(world, node).find_map(|event| {
            if let QuorumEvent::Left { state, .. } = event { Some(*state) } else { None }
        });
        match left {
            Some(PeerState::Leading) => say!(
                "The simulator makes {node} step down, as if its followers had stopped responding."
            ),
            Some(_) => {
                say!("The simulator makes {node} give up on its leader, as after a read timeout.")
            }
            None => say!("The simulator lets the current timeout of {node} expire early."),
        }
    }

    fn recover(&self, machine: &Machine, disk: Disk) -> Option<Box<dyn Recovered>> {
        Some(Box::new(recovered::start(view(last_process(machine)?).config(), disk)?))
    }

    fn refuses_log(&self, machine: &Machine, disk: &Disk) -> bool {
        last_process(machine).is_some_and(|it| recovered::refuses_log(view(it).config(), disk))
    }

    fn shows(&self, server: &Server, write: &LoggedWrite) -> bool {
        view(server).database().is_some_and(|database| recovered::shows(database, write))
    }
}
