//! Defines a row of the engine table: an engine's constants and functions, apart from its types.

use std::fmt;

use disk::Disk;
use files::DataFile;
use ordered::Set;
use phrase::{Phrase, Text};

use super::storage::Readers;
use super::{Caches, Checks, Command, Layout, Memory, Server, Settings};
use crate::base::Node;
use crate::bugs::{BugId, BugInfo};
use crate::fault::Flip;
use crate::invariant::Invariant;
use crate::machine::{Machine, Repair, Start};
use crate::rng::Stream;
use crate::scenario::verb::Verb;
use crate::scenario::{ClusterSpec, Expected};
use crate::view::{Inside, LogView, NodeView, Query, Stage, WalView};

/// Checks an expectation against the machines. The error describes the actual state.
type Find = fn(&[Machine], &Expected) -> Result<(), Phrase>;

/// The static description of an engine.
pub struct Engine {
    /// The engine's name on the `cluster` line.
    pub name: &'static str,
    /// The grammar of the `cluster` line.
    pub(crate) usage: &'static str,
    /// The maximum number of servers in a cluster.
    pub(crate) nodes_max: u32,
    /// The default number of servers.
    pub(crate) nodes_usual: u32,
    /// Whether the servers form an ensemble. Ensemble members use ordered connections that fail as a whole, have exact
    /// timers, and let sessions move between them. Otherwise each message is delivered independently.
    pub(crate) has_connections: bool,
    /// Whether an operator can work on the servers' [host](crate::host), and read their logs.
    pub has_host: bool,
    /// The default tick interval.
    pub(crate) tick_ns: u64,
    /// The real server's name for the setting `tick`, which also takes a number of milliseconds.
    pub(crate) tick_key: Option<&'static str>,
    /// All keys of the `cluster` line, in print order.
    pub(crate) keys: &'static [&'static str],
    /// Returns the engine's default settings.
    pub(crate) usual: fn() -> Settings,
    /// The client commands by family, in the order in which `help` lists them.
    pub(crate) verbs: &'static [&'static [Verb]],
    /// Builds the command that writes a value to a key. In an ensemble, a workload has one session per server, selected
    /// by the last argument.
    pub(crate) write: fn(String, String, Option<Node>) -> Command,
    /// Builds the command that renews the object with this ID, if the engine has such objects.
    pub(crate) renewal: Option<fn(i64) -> Command>,
    /// Builds the command that closes a client's session, if the engine has sessions.
    pub(crate) close: Option<fn() -> Command>,
    /// The name for a client's long-lived stream to a server.
    pub(crate) stream: Text,
    /// The client's error messages for a request without a response.
    pub(crate) no_answer: NoAnswer,
    /// The workload kinds that only this engine supports.
    pub(crate) loads: &'static [&'static str],
    /// The engine's injected bugs.
    pub(crate) bugs: &'static [BugInfo],
    /// The paths of a server's files.
    pub layout: Layout,
    /// Returns a machine's member ID before its process reports one: the remembered ID, or else the ID on its disk.
    pub(crate) member_id: fn(&ClusterSpec, Node, &Disk, &mut Memory) -> u64,
    /// Checks whether a process can start. The error is the message that it would exit with.
    pub(crate) may_start: fn(&StartContext<'_>, &Memory) -> Result<(), String>,
    /// Creates a process with these injected bugs and its own random stream. The process has not accessed its disk yet.
    pub(crate) start: fn(&StartContext<'_>, &mut Memory, &Set<BugId>, &mut Stream) -> Server,
    /// Writes an initial member's disk in a cluster with given logs; `None` if the engine does not support given logs.
    pub(crate) write_past: Option<fn(&ClusterSpec, Node, &mut Disk)>,
    /// Returns the offset and mask of a bit in a log file's n-th record whose flip a server detects.
    pub(crate) rot: fn(&Disk, &str, u32) -> Option<(u64, u8)>,
    /// Returns the flip of such a bit in the newest durable log entry.
    pub(crate) newest_bit: fn(&Machine) -> Option<Flip>,
    /// Runs `quorarium repair` on the files of a data directory.
    pub(crate) repair: fn(&ClusterSpec, Vec<DataFile>) -> Result<Repair, Phrase>,
    /// Returns the files in the log directory that an operator's purge deletes.
    pub(crate) old_files: fn(&Disk) -> Vec<String>,
    /// Evaluates the expectations that apply only to ensembles.
    pub(crate) find: Option<Find>,
    /// Creates the invariant checks for a cluster of these machines.
    pub(crate) checks: fn(&[Machine]) -> Checks,
    /// Describes the stages of an action.
    pub(crate) narrator: &'static dyn super::narrator::Narrator,
    /// Describes disk operations and data for a crash test.
    pub(crate) durability: super::durability::Durability,
    /// The invariants for each kind of cluster that the engine supports, in table order.
    pub invariants: fn() -> Vec<Vec<Invariant>>,
    /// Adds the details that a server's status does not contain to its summary, at a virtual time.
    pub(crate) refine_summary: fn(&ClusterSpec, u64, &Machine, &mut NodeView),
    /// Builds a server's panel data.
    pub(crate) inside: fn(&mut Caches, &ClusterState<'_>, &Machine, &Query) -> (WalView, Inside),
    /// Describes where a server keeps its data.
    pub(crate) storage: Readers,
    /// The stages of a startup.
    pub(crate) stages: &'static [Stage],
    /// The outline of a server's log; `None` if servers have no common log.
    pub(crate) log: Option<Outline>,
}

/// Outlines a log, with the contents of its newest entries and of one more.
pub(crate) type Outline = fn(&mut Caches, &Checks, &Machine, Option<u64>) -> LogView;

/// What an engine may read about the whole cluster when it builds a server's view.
pub(crate) struct ClusterState<'a> {
    pub(crate) now_ns: u64,
    pub(crate) machines: &'a [Machine],
    /// The groups of connected servers.
    pub(crate) groups: &'a [Vec<Node>],
    pub(crate) checks: &'a Checks,
    /// The sessions of the console's clients, which outlive the servers that know their owners.
    pub(crate) sessions: &'a [&'a super::Session],
}

/// A client's error messages for a request that got no response.
pub(crate) struct NoAnswer {
    /// The connection was refused.
    pub(crate) refused: super::ClientError,
    /// The server went down while it was handling the request.
    pub(crate) broken: super::ClientError,
    /// The request timed out.
    pub(crate) late: super::ClientError,
}

/// The environment in which a process starts.
#[derive(Clone, Copy)]
pub(crate) struct StartContext<'a> {
    pub(crate) spec: &'a ClusterSpec,
    pub(crate) node: Node,
    /// Whether a server ran there before and left its log.
    pub(crate) has_log: bool,
    /// A running server that can be queried about the cluster.
    pub(crate) other: Option<&'a Server>,
    /// The member ids of the other machines.
    pub(crate) taken: &'a [u64],
    /// The startup flags.
    pub(crate) start: Start,
    /// The identity and settings that follow from an operator's flags and files.
    pub(crate) launch: Option<&'a super::Launch>,
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
