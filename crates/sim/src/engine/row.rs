//! A row of the table: what is known of an engine, and done by it, beside its types.

use std::fmt;

use disk::Disk;
use ordered::Set;
use phrase::{Phrase, Text};

use super::{Caches, Checks, Command, Layout, Memory, Server, Settings};
use crate::bugs::{Toggle, ToggleInfo};
use crate::check::Promise;
use crate::machine::{Machine, Start};
use crate::rng::Stream;
use crate::scenario::verb::Verb;
use crate::scenario::{ClusterSpec, Expected, Node};
use crate::view::{Inside, LogView, NodeView, Query, WalView};
use crate::world::World;

/// Whether something is true of these machines; if not, what is the case instead.
type Find = fn(&[Machine], &Expected) -> Result<(), Phrase>;

/// What is known of an engine before any of its processes runs.
pub struct Engine {
    /// As the first line of a scenario names it.
    pub name: &'static str,
    /// That line's grammar.
    pub(crate) usage: &'static str,
    /// Most servers that a cluster of it can have.
    pub(crate) nodes_max: u32,
    /// How many it has unless the line says so.
    pub(crate) nodes_usual: u32,
    /// Whether several of its servers are an ensemble: they talk over connections that keep their order and break as a
    /// whole, they keep exact timers, and sessions move between them. Otherwise each message travels on its own.
    pub(crate) has_connections: bool,
    /// The usual tick of a server's clock.
    pub(crate) tick_ns: u64,
    /// The real server's name for the setting `tick`, which also takes a number of milliseconds.
    pub(crate) tick_key: Option<&'static str>,
    /// Every setting of that line, in the order in which it is printed.
    pub(crate) keys: &'static [&'static str],
    /// Its own settings as they are without a word.
    pub(crate) usual: fn() -> Settings,
    /// What its clients can ask, by family, in the order in which `help` lists them.
    pub(crate) verbs: &'static [&'static [Verb]],
    /// The command that writes a value to a key. In an ensemble a load has a session for each server, which is given.
    pub(crate) write: fn(String, String, Option<Node>) -> Command,
    /// The command that keeps alive what has this number, if its clients have such things.
    pub(crate) renewal: Option<fn(i64) -> Command>,
    /// What joins a client to a server for as long as it listens.
    pub(crate) stream: Text,
    /// What its clients say when there is no answer.
    pub(crate) no_answer: NoAnswer,
    /// Kinds of load that only its clients have.
    pub(crate) loads: &'static [&'static str],
    /// Known bugs of its servers.
    pub(crate) toggles: &'static [ToggleInfo],
    /// Where its servers keep what.
    pub layout: Layout,
    /// The id of the member that a machine is, before a process says so: by what is remembered, else by
    /// its disk.
    pub(crate) member_id: fn(&ClusterSpec, Node, &Disk, &mut Memory) -> u64,
    /// Whether a process could start, or with what words it would exit before it does anything.
    pub(crate) may_start: fn(&Site<'_>, &Memory) -> Result<(), String>,
    /// A process that has not touched its disk yet, with these bugs and with randomness of its own.
    pub(crate) start: fn(&Site<'_>, &mut Memory, &Set<Toggle>, &mut Stream) -> Server,
    /// Writes what a server of the beginning has on its new disk, in a cluster with given logs; `None` if it has no
    /// such clusters.
    pub(crate) write_past: Option<fn(&ClusterSpec, Node, &mut Disk)>,
    /// Where a bit of the n-th record of a log file can turn over so that a server notices: offset and
    /// mask.
    pub(crate) rot: fn(&Disk, &str, u32) -> Option<(u64, u8)>,
    /// Judges the expectations that only an ensemble has.
    pub(crate) find: Option<Find>,
    /// What a cluster of these machines is held to.
    pub(crate) checks: fn(&[Machine]) -> Checks,
    /// The promises of each kind of cluster that it has, in the order of the table.
    pub promises: fn() -> Vec<Vec<Promise>>,
    /// Adds to a server on the stage what its status does not contain.
    pub(crate) on_stage: fn(&World, &Machine, &mut NodeView),
    /// What panels show of a server.
    pub(crate) inside: fn(&mut Caches, &World, &Machine, &Query) -> (WalView, Inside),
    /// The outline of a server's log; `None` if servers have no common log.
    pub(crate) log: Option<fn(&mut Caches, &Machine) -> LogView>,
}

/// What a client says that has got no answer.
pub(crate) struct NoAnswer {
    /// The connection was refused.
    pub(crate) refused: &'static str,
    /// The server went away with the request in hand.
    pub(crate) broken: &'static str,
    /// It takes too long.
    pub(crate) late: &'static str,
}

/// Where a process is to start.
#[derive(Clone, Copy)]
pub(crate) struct Site<'a> {
    pub(crate) spec: &'a ClusterSpec,
    pub(crate) node: Node,
    /// Whether a server ran there before and left its log.
    pub(crate) has_log: bool,
    /// A server that runs already and answers questions about the cluster.
    pub(crate) other: Option<&'a Server>,
    /// The member ids of the other machines.
    pub(crate) taken: &'a [u64],
    /// With which flags.
    pub(crate) start: Start,
}

impl fmt::Debug for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}
