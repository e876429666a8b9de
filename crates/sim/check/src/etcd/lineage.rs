//! Tracks which [history](crate::Origin) each server has, and which writes a history took over from another.
//!
//! A run without an operator has one history. A start begins a new one if it is forced, or if its data directory is
//! restored, an older copy or empty and no running server shares that history.
//!
//! Each history has its own checks. A write is lost if it comes after the fork.

use std::ops::RangeInclusive;

use ordered::Map;
use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::machine::Machine;

use crate::{Data, Fork, Origin};

/// The histories of a run, by number.
#[derive(Clone, Debug)]
pub(super) struct Lineage {
    histories: Vec<History>,
    servers: Vec<Server>,
    /// For each watcher: its history, and the last revision that it had seen when it came from another one.
    watchers: Map<u64, (u32, Option<i64>)>,
}

#[derive(Clone, Debug, Default)]
struct History {
    /// `None` for the first history.
    fork: Option<Fork>,
    /// The data that it began with.
    source: Option<Origin>,
    cluster_id: u64,
    /// The servers that have ever had it.
    servers: Vec<Node>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Server {
    history: u32,
    starts: u32,
    /// The highest revision in its data directory.
    revision: i64,
}

/// How a starting server relates to its history.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    /// It has all that it had before, or is new to the history.
    Continues,
    /// It may have had more before.
    Rejoins,
    /// The history begins with it.
    Forks,
}

impl Lineage {
    pub(super) fn new(machines: &[Machine]) -> Lineage {
        let first =
            History { servers: machines.iter().map(Machine::node).collect(), ..History::default() };
        Lineage {
            histories: vec![first],
            servers: vec![Server::default(); machines.len()],
            watchers: Map::new(),
        }
    }

    /// A new machine belongs to the newest history in use.
    pub(super) fn add_machine(&mut self) {
        let history = self.servers.iter().map(|server| server.history).max().unwrap_or(0);
        self.servers.push(Server { history, ..Server::default() });
    }

    pub(super) fn of(&self, node: Node) -> u32 {
        self.servers[node.index()].history
    }

    pub(super) fn has_forked(&self) -> bool {
        self.histories.len() > 1
    }

    pub(super) fn is_in_use(&self, history: u32) -> bool {
        self.servers.iter().any(|server| server.history == history)
    }

    fn history(&self, history: u32) -> &History {
        &self.histories[history as usize]
    }

    pub(super) fn origin(&self, machine: &Machine) -> Origin {
        let Server { history, starts, revision } = self.servers[machine.node().index()];
        let writer = (!machine.is_up()).then_some((machine.node(), starts));
        Origin { history: Some(history), revision, writer, is_restored: false }
    }

    /// Notes a revision that a server has applied.
    pub(super) fn applied(&mut self, node: Node, revision: i64) {
        let server = &mut self.servers[node.index()];
        server.revision = server.revision.max(revision);
    }

    /// Assigns a starting server its history. `is_blank` tells whether its current one has no entry yet.
    pub(super) fn start(&mut self, start: &Start<'_>, is_blank: bool) -> Arrival {
        let (node, own) = (start.machine.node(), self.servers[start.machine.node().index()]);
        let own_origin = Origin {
            history: Some(own.history),
            revision: own.revision,
            writer: Some((node, own.starts)),
            is_restored: false,
        };
        let source = match start.data {
            Data::Untouched => Some(own_origin),
            Data::Files(origin) => Some(origin),
            Data::Empty => None,
        };
        let is_own = source.is_some_and(|source| source.writer == own_origin.writer);
        let known = match source {
            Some(_) if start.is_forced && start.machine.has_log() => None,
            Some(source) if source.is_restored => self.sibling(start, source, true),
            Some(source) if is_own => self.sibling(start, source, false).or(Some(own.history)),
            Some(source) => start
                .peers()
                .map(|peer| self.of(peer))
                .find(|one| Some(*one) == source.history)
                .or_else(|| self.sibling(start, source, false)),
            None => {
                start.peers().next().map(|peer| self.of(peer)).or(is_blank.then_some(own.history))
            }
        };
        let history = known.unwrap_or_else(|| self.fork(start, source));
        let revision = source.map_or(0, |source| source.revision);
        self.servers[node.index()] = Server { history, starts: own.starts + 1, revision };
        let servers = &mut self.histories[history as usize].servers;
        let is_new = !servers.contains(&node);
        servers.extend(is_new.then_some(node));
        match known {
            None => Arrival::Forks,
            Some(_) if is_new || is_own && history == own.history => Arrival::Continues,
            Some(_) => Arrival::Rejoins,
        }
    }

    /// Finds a history that another server has begun from the same snapshot, or from a copy of the same history.
    fn sibling(&self, start: &Start<'_>, source: Origin, is_restored: bool) -> Option<u32> {
        let is_sibling = |number: &u32| {
            let history = self.history(*number);
            let is_alike = |first: Origin| {
                (first.history, first.is_restored) == (source.history, is_restored)
                    && (!is_restored || first.revision == source.revision)
            };
            history.source.is_some_and(is_alike)
                && history.fork.as_ref().is_some_and(|fork| !fork.is_forced)
                && history.cluster_id == start.cluster_id()
                && !history.servers.contains(&start.machine.node())
        };
        self.servers.iter().map(|server| server.history).filter(is_sibling).max()
    }

    fn fork(&mut self, start: &Start<'_>, source: Option<Origin>) -> u32 {
        let node = start.machine.node();
        let cause = match source {
            Some(source) if source.is_restored => say!("{node} started from a restored snapshot"),
            Some(_) if start.is_forced => {
                say!("{node} started a new cluster with `force-new-cluster`")
            }
            Some(_) => say!("{node} started from a copy of a data directory"),
            None => say!("{node} started a new cluster with an empty data directory"),
        };
        let fork = Some(Fork {
            at_ns: start.now_ns,
            node,
            cause,
            is_forced: start.is_forced,
            revision: None,
        });
        self.histories.push(History {
            fork,
            source,
            cluster_id: start.cluster_id(),
            servers: Vec::new(),
        });
        sim_core::scenario::small(self.histories.len() as u64 - 1)
    }

    /// Moves a server to the history of the leader that it follows.
    pub(super) fn follow(&mut self, node: Node, leader: Node) {
        self.servers[node.index()].history = self.of(leader);
    }

    /// Whether no leader has yet committed what a server's history takes over.
    pub(super) fn is_undecided(&self, node: Node) -> bool {
        self.history(self.of(node)).fork.as_ref().is_some_and(|fork| fork.revision.is_none())
    }

    /// Notes the revision at which the first leader of a history took over. Returns how the history began.
    pub(super) fn decide(&mut self, leader: Node, revision: i64) -> Option<Phrase> {
        let number = self.of(leader);
        let History { fork, source, .. } = &mut self.histories[number as usize];
        // A bumped revision is not one of the old history.
        let revision =
            source.filter(|source| source.is_restored).map_or(revision, |source| source.revision);
        fork.as_mut().map(|fork| {
            fork.revision = Some(revision);
            fork.cause.clone()
        })
    }

    /// Returns a history and its ancestors, each with the last of its revisions that `history` has.
    fn ancestors(&self, history: u32) -> impl Iterator<Item = (u32, i64)> {
        std::iter::successors(Some((history, i64::MAX)), |&(number, last)| {
            let History { fork, source, .. } = self.history(number);
            let source = (*source)?;
            Some((source.history?, last.min(fork.as_ref()?.revision.unwrap_or(source.revision))))
        })
    }

    /// Whether a history has the write with this history and revision.
    pub(super) fn has(&self, history: u32, (written_in, revision): (u32, i64)) -> bool {
        self.ancestors(history).any(|(number, last)| number == written_in && revision <= last)
    }

    /// Whether a history lacks a write that the history it came from has, so that the loss is news.
    pub(super) fn is_first_without(&self, history: u32, write: (u32, i64)) -> bool {
        !self.has(history, write)
            && self.ancestors(history).nth(1).is_none_or(|(parent, _)| self.has(parent, write))
    }

    /// Returns the first fork on the way to a history that came after a write and left it out.
    pub(super) fn fork_without(&self, history: u32, write: (u32, i64)) -> Option<Fork> {
        let later = self
            .ancestors(history)
            .filter(|(number, _)| *number > write.0 && !self.has(*number, write));
        self.history(later.last()?.0).fork.clone()
    }

    /// Notes that a watcher asks a server for the changes from a revision on.
    pub(super) fn watch(&mut self, watcher: u64, node: Node, from_revision: i64) {
        let history = self.of(node);
        let known = self.watchers.get_or_insert_with(watcher, || (history, None));
        if known.0 != history {
            *known = (history, Some(from_revision - 1));
        }
    }

    /// Returns the revisions of its history that a watcher took for seen, because it had seen them in another.
    pub(super) fn skipped(&self, watcher: u64) -> Option<RangeInclusive<i64>> {
        let (history, seen) = *self.watchers.get(&watcher)?;
        let first = self.history(history).fork.as_ref()?.revision? + 1;
        Some(first..=seen?).filter(|skipped| !skipped.is_empty())
    }
}

/// A server that is about to start.
pub(super) struct Start<'a> {
    pub(super) now_ns: u64,
    pub(super) machine: &'a Machine,
    pub(super) machines: &'a [Machine],
    pub(super) data: Data,
    pub(super) is_forced: bool,
}

impl Start<'_> {
    fn cluster_id(&self) -> u64 {
        self.machine.server().map_or(0, |server| server.cluster_id())
    }

    /// Returns the running servers of its cluster that count it as a member, or do not know their members yet.
    fn peers(&self) -> impl Iterator<Item = Node> {
        let is_peer = |other: &&Machine| {
            let view = super::facts::shadow::view(other)
                .filter(|view| view.cluster_id() == self.cluster_id());
            let knows = |cluster: &::etcd::membership::Cluster| {
                !cluster.has_voters() || cluster.member(self.machine.member_id()).is_some()
            };
            other.node() != self.machine.node()
                && view.is_some_and(|view| view.cluster().is_none_or(knows))
        };
        self.machines.iter().filter(is_peer).map(Machine::node)
    }
}
