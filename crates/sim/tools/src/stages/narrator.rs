//! The interface through which an engine describes the [stages](crate::stages) of an action.
//!
//! An engine names each upstream call, with the arguments and the branch that its server reports. It is
//! asked right after the event, and only on a copy of the world, so it cannot affect a run.

use disk::Disk;
use phrase::Phrase;
use sim::activity::PowerCut;
use sim::base::Node;
use sim::engine::{Command, Message, Server, ServerEvent, Settings};
use sim::machine::{Machine, Started};
use sim::trace::TraceEvent;
use sim::view::{Call, LoggedWrite, StageView, TrailKind};
use sim::world::World;

use super::arrival::Receipt;
use super::durability::Recovered;
use super::last_write::Statement;
use super::write::Write;

pub(super) fn narrator(world: &World) -> &'static dyn Narrator {
    match world.spec().engine {
        Settings::Etcd(_) => &super::etcd::Narrator,
        Settings::Zookeeper(_) => &super::zookeeper::Narrator,
    }
}

/// Returns what a server has reported in the last event.
pub(super) fn reports(world: &World, node: Node) -> impl Iterator<Item = &ServerEvent> {
    world.trace().of_event(world.event()).into_iter().filter_map(move |record| {
        let TraceEvent::Reported(own, event) = &record.what else { return None };
        (*own == node).then_some(event)
    })
}

/// Returns a machine's running process, or else a copy of its last one, for the configuration.
pub(super) fn last_process(machine: &Machine) -> Option<&Server> {
    machine.server().or_else(|| Some(&machine.started()?.server))
}

/// Puts an engine's work into words.
pub(crate) trait Narrator: Sync {
    /// Names a position in the log: `entry 9`.
    fn entry(&self, index: u64) -> Phrase;

    /// Names the state after a write: `revision 2`.
    fn revision(&self, revision: i64) -> Phrase;

    /// Returns what the server has just logged at a write's position, if that is not the write.
    fn detour(&self, _write: &LoggedWrite, _server: &Server) -> Option<Detour> {
        None
    }

    /// Describes such an entry.
    fn detour_stage(&self, _: &Write<'_>, _: &Command, _: &Server) -> Option<StageView> {
        None
    }

    /// Whether the server has committed another entry at a write's position, although the request's trace takes it for the
    /// write. That happens when a lost fsync lets a term repeat.
    fn has_replaced(&self, _write: &LoggedWrite, _server: &Server) -> bool {
        false
    }

    /// Describes a step of a write on its leader.
    fn write(&self, kind: TrailKind, write: &Write<'_>, server: &Server) -> Vec<StageView>;

    /// Returns the servers whose copy of a write its leader counts, and the call that counts them. `None` if that server
    /// no longer leads.
    fn acknowledgments(&self, write: &Write<'_>, server: &Server) -> Option<(Vec<Node>, Call)>;

    /// Describes how a server has answered a read of a key.
    fn read(&self, command: &Command, world: &World, node: Node) -> Option<StageView>;

    /// Returns the work that a server begins when it applies a write, or when any other request is sent to it.
    fn work(&self, command: &Command, machine: &Machine) -> Option<Box<dyn Work>>;

    /// Describes a startup. The result is empty if it fails.
    fn startup(&self, startup: &Startup<'_>) -> Vec<StageView>;

    /// Names the damage at which a startup has failed.
    fn failed_start(&self, world: &World, node: Node) -> Option<StageView>;

    /// Describes an event of a server, if it can be a stage.
    fn event(&self, event: &ServerEvent, world: &World, node: Node) -> Option<(Topic, StageView)>;

    /// Says what a running server has just done with a message, if there is more to say than that it has arrived.
    fn receipt(&self, receipt: &Receipt<'_>) -> Option<StageView>;

    /// Whether a message without entries tests where its receiver's log matches the leader's.
    fn is_probe(&self, _world: &World, _from: Node, _message: &Message) -> bool {
        false
    }

    /// Describes the start of a new log file.
    fn new_log_file(&self, event: &ServerEvent, world: &World, node: Node) -> Option<StageView>;

    /// Describes what a server does to its files unasked, during a load.
    fn under_load(&self, event: &ServerEvent, world: &World, node: Node) -> Option<StageView>;

    /// Says why a running server still has its oldest log file, if it has several.
    fn retention(&self, world: &World, node: Node) -> Option<StageView>;

    /// Describes the work on a file that the power cut of this event has interrupted.
    fn interrupted_work(&self, _world: &World, _node: Node) -> Option<StageView> {
        None
    }

    /// Says what the command `campaign` has just done to a server.
    fn timeout(&self, world: &World, node: Node) -> Phrase;

    /// Starts a second server of a machine from this disk. `None` if it refuses the files.
    fn recover(&self, machine: &Machine, disk: Disk) -> Option<Box<dyn Recovered>>;

    /// Whether a server of this machine would exit because it cannot read the log on this disk.
    fn refuses_log(&self, machine: &Machine, disk: &Disk) -> bool;

    /// Whether a server's data has a write.
    fn shows(&self, server: &Server, write: &LoggedWrite) -> bool;

    /// Whether a server has saved the leader's log up to `index`, and has no tail that the leader must still replace.
    fn has_saved(&self, _server: &Server, _leader: &Server, _index: u64) -> bool {
        true
    }

    /// Describes a value or a row that a running server has read from a damaged file without noticing.
    fn damaged_value(&self, _world: &World, _node: Node) -> Option<Statement> {
        None
    }
}

/// A server that has just begun to start.
pub(crate) struct Startup<'a> {
    pub(crate) node: Node,
    pub(crate) started: &'a Started,
    /// The last entry that the server is known to have written before.
    pub(crate) written: Option<u64>,
    /// The power cut that has ended its last process.
    pub(crate) cut: Option<&'a PowerCut>,
}

impl Startup<'_> {
    /// Returns the names of the files in a directory that the power cut has lost, in order.
    pub(super) fn lost_files(&self, directory: &str) -> Vec<String> {
        let Some(PowerCut { before, after, .. }) = self.cut else { return Vec::new() };
        // A repair may have written the file again.
        let is_lost = |name: &String| {
            let path = format!("{directory}/{name}");
            !after.exists(&path) && !self.started.disk.exists(&path)
        };
        file_names(before, directory).into_iter().filter(is_lost).collect()
    }
}

pub(super) fn file_names(disk: &Disk, directory: &str) -> Vec<String> {
    disk.list(directory).unwrap_or_default().into_iter().map(|entry| entry.name).collect()
}

/// A log entry that a request causes in place of its write, or before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Detour {
    /// It records only that the request has failed.
    Error,
    /// It creates a parent of the write's znode.
    Parent,
}

/// Work that a server does over several events.
pub(crate) trait Work {
    /// Looks at a running server after an event, and returns the next stage if the server has reached it.
    fn next_stage(&mut self, world: &World, node: Node) -> Option<StageView>;

    /// Whether no stage is left.
    fn is_done(&self) -> bool;
}

/// What a server's event is about. It becomes a stage only if the action is about that too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Topic {
    /// This server's attempt to become leader.
    Election(Node),
    /// A vote that the first server gives to the second.
    Vote(Node, Node),
    /// A vote that this candidate did not get. It is a stage even if another candidate wins.
    Refusal(Node),
    /// A request of this candidate that got no response. Most elections have one.
    Ignored(Node),
    /// Bringing this server up to date.
    CatchUp(Node),
    /// This server's files.
    Files(Node),
    /// The list of members.
    Members,
}
