//! Defines a row of the engine table: an engine's constants and functions, apart from its types.

use std::fmt;

use disk::Disk;
use ordered::Set;
use phrase::{Phrase, Text};

use super::data::Data;
use super::{Command, Gauges, Layout, Memory, Server, Settings};
use crate::base::Node;
use crate::bugs::{BugId, BugInfo};
use crate::fault::Flip;
use crate::machine::{Machine, Start};
use crate::rng::Stream;
use crate::scenario::error::Problem;
use crate::scenario::verb::Verb;
use crate::scenario::word::Words;
use crate::scenario::{ClusterSpec, Expected};

/// Checks an expectation against the machines. The error describes the actual state.
type Find = fn(&[Machine], &Expected) -> Result<(), Phrase>;

/// The static description of an engine.
pub struct Engine {
    /// The engine's name on the `cluster` line.
    pub name: &'static str,
    /// The grammar of the `cluster` line.
    pub(crate) usage: &'static str,
    /// The maximum number of servers in a cluster.
    pub nodes_max: u32,
    /// The default number of servers.
    pub(crate) nodes_usual: u32,
    /// Whether the servers form an ensemble. Ensemble members use ordered connections that fail as a whole, have exact
    /// timers, and let sessions move between them. Otherwise each message is delivered independently.
    pub(crate) has_connections: bool,
    /// Whether an operator can work on the servers' host, and read their logs.
    pub has_host: bool,
    /// The default tick interval.
    pub(crate) tick_ns: u64,
    /// The real server's name for the setting `tick`, which also takes a number of milliseconds.
    pub(crate) tick_key: Option<&'static str>,
    /// All keys of the `cluster` line, in print order.
    pub keys: &'static [&'static str],
    /// Returns the engine's default settings.
    pub(crate) usual: fn() -> Settings,
    /// The client commands by family, in the order in which `help` lists them.
    pub(crate) verbs: &'static [&'static [Verb]],
    /// Explains the syntax of the real client that these commands lack, if a line has any.
    pub(crate) pasted: fn(&Words) -> Option<Problem>,
    /// Builds the command that writes a value to a key. In an ensemble, a workload has one session per server, selected
    /// by the last argument.
    pub write: fn(String, String, Option<Node>) -> Command,
    /// Builds the command that renews the object with this ID, if the engine has such objects.
    pub renewal: Option<fn(i64) -> Command>,
    /// Builds the command that closes a client's session, if the engine has sessions.
    pub(crate) close: Option<fn() -> Command>,
    /// The name for a client's long-lived stream to a server.
    pub stream: Text,
    /// The client's error messages for a request without a response.
    pub no_answer: NoAnswer,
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
    pub newest_bit: fn(&Machine) -> Option<Flip>,
    /// Returns the files in the log directory that an operator's purge deletes if it keeps this many snapshots.
    pub(crate) old_files: fn(&Disk, u32) -> Vec<String>,
    /// Evaluates the expectations that apply only to ensembles.
    pub find: Option<Find>,
    /// Returns the last index of the log that a machine has stored; `None` if servers have no common log.
    pub stored_index: Option<fn(&Machine) -> u64>,
    /// Returns the data of a server that serves clients.
    pub data: fn(&Server) -> Option<Data>,
    /// Measures the log and the state in memory, once they are loaded. This runs after most events.
    pub memory_sizes: fn(&Server) -> Option<[u64; 2]>,
    /// Returns the size of the database, or 0 if there is none.
    pub database_bytes: fn(&Disk) -> u64,
    /// Reads the sizes for the curves of a run.
    pub gauges: Gauges,
}

/// A client's error messages for a request that got no response.
pub struct NoAnswer {
    /// The connection was refused.
    pub refused: super::ClientError,
    /// The server went down while it was handling the request.
    pub broken: super::ClientError,
    /// The request timed out.
    pub late: super::ClientError,
}

/// The environment in which a process starts.
#[derive(Clone, Copy)]
pub struct StartContext<'a> {
    /// The cluster's settings.
    pub spec: &'a ClusterSpec,
    /// The machine that the process runs on.
    pub node: Node,
    /// Whether a server ran there before and left its log.
    pub has_log: bool,
    /// A running server that can be queried about the cluster.
    pub other: Option<&'a Server>,
    /// The member ids of the other machines.
    pub taken: &'a [u64],
    /// The startup flags.
    pub start: Start,
    /// The identity and settings that follow from an operator's flags and files.
    pub launch: Option<&'a super::Launch>,
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
