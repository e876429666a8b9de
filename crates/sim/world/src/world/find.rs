//! Queries on a world: which servers are running, which is the leader, and which can reach each other.

use super::World;
use crate::base::{ClientId, MILLISECOND_NS, Node, Role};
use crate::engine::{Command, Operation, Progress, Server};
use crate::machine::{Machine, ServerStatus};
use crate::network::Flight;

impl World {
    /// Returns the running servers, ordered by number.
    pub fn up(&self) -> impl Iterator<Item = Node> {
        self.machines.iter().filter(|machine| machine.is_up()).map(Machine::node)
    }

    /// Returns the status of a running server.
    pub fn status(&self, node: Node) -> Option<ServerStatus> {
        self.machine(node).server().map(|server| server.status())
    }

    /// Returns the running leader with the highest term.
    pub fn leader(&self) -> Option<Node> {
        self.up()
            .filter_map(|node| self.status(node).map(|status| (node, status)))
            .filter(|(_, status)| status.role == Role::Leader)
            .max_by_key(|(_, status)| status.term)
            .map(|(node, _)| node)
    }

    /// Returns the server whose store is queried: the leader, or else the server with the highest applied index.
    pub fn witness(&self) -> Option<Node> {
        let most =
            || self.up().max_by_key(|node| self.status(*node).map_or(0, |status| status.applied));
        self.leader().or_else(most)
    }

    /// Returns the peer from which a server without a log gets the member list. etcd queries the reachable peers in
    /// turn until one responds. A peer that is still reading its disk does not respond.
    pub(super) fn answering(&self, joining: Node) -> Option<&Server> {
        let is_reached = |other: &Node| {
            self.network.connected(joining, *other) && self.network.connected(*other, joining)
        };
        let answers =
            |node: &Node| self.machine(*node).server().is_some_and(|server| !server.is_booting());
        let witness = self.witness();
        let best = self.up().filter(is_reached).filter(answers).max_by_key(|node| {
            (Some(*node) == witness, self.status(*node).map_or(0, |status| status.applied))
        });
        self.machine(best?).server()
    }

    /// Returns the members according to the most up-to-date server, or else the initial members.
    pub fn members(&self) -> Vec<Node> {
        let witness = self.witness().and_then(|witness| self.machine(witness).server());
        let mut members: Vec<Node> = witness
            .map_or_default(|server| server.members())
            .into_iter()
            .map(|(node, _)| node)
            .collect();
        members.retain(|node| node.index() < self.machines.len());
        ordered::sort_by_key(&mut members, |node| *node);
        if members.is_empty() {
            members = (1..=self.founders).map(Node).collect();
        }
        members
    }

    /// Whether nothing of interest to a user is happening. No server is starting, and no vote, snapshot, read, request or
    /// response is in flight. A workload's messages and log entries do not count.
    pub fn is_quiet(&self) -> bool {
        let travels = |operation: &Operation| {
            (operation.action != 0)
                && matches!(
                    operation.progress,
                    Progress::Asking { .. } | Progress::Answering { .. }
                )
        };
        self.is_calm() && !self.clients.all_pending().any(travels)
    }

    /// Whether the cluster works, and has nothing to do but heartbeats.
    pub fn is_idle(&self) -> bool {
        self.clients.workloads().next().is_none() && self.is_quiet() && !self.waits_for_timer()
    }

    /// Whether a user is waiting for a timer: nothing but routine messages travels, and either no leader has a quorum
    /// or a console request is overdue.
    pub fn waits_for_timer(&self) -> bool {
        const OVERDUE_NS: u64 = 150 * MILLISECOND_NS;
        let is_overdue = |operation: &Operation| {
            operation.client == ClientId::CONSOLE && operation.started_ns + OVERDUE_NS < self.now_ns
        };
        let is_leaderless = || {
            self.up().next().is_some()
                && !self.leader().is_some_and(|leader| self.votes_in_majority(leader))
        };
        (self.clients.all_pending().any(is_overdue) || is_leaderless()) && self.is_calm()
    }

    /// Whether no server is starting, and only routine messages are in flight.
    fn is_calm(&self) -> bool {
        let is_loaded = self.clients.workloads().next().is_some();
        let is_routine = |flight: &Flight| flight.message.kind().is_routine(is_loaded);
        let is_stalled = |flight: &Flight| self.has_connections() && flight.is_held();
        let boots = |node: Node| self.status(node).is_some_and(|status| status.is_booting);
        !self.up().any(boots)
            && self.network.flights().all(|(_, flight)| is_routine(flight) || is_stalled(flight))
    }

    /// Picks the server for a client that can choose: the leader for leader-only commands, else the first server that
    /// reaches a majority, else the first running server.
    pub fn contact(&self, command: &Command) -> Node {
        let leader = self.leader().filter(|_| command.is_for_leader());
        let able = || self.up().find(|node| self.votes_in_majority(*node));
        leader.or_else(able).or_else(|| self.up().next()).unwrap_or(Node(1))
    }

    /// Whether two servers can reach each other.
    pub(super) fn are_connected(&self, one: Node, other: Node) -> bool {
        one == other || self.network.connected(one, other) && self.network.connected(other, one)
    }
}
