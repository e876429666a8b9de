//! Tells whether servers can form a majority, according to each server's own member list.

use super::World;
use crate::engine::Server;
use crate::machine::Machine;
use crate::scenario::Node;

impl World {
    /// Whether the server's process is up and not paused.
    pub fn is_running(&self, node: Node) -> bool {
        let machine = self.machine(node);
        machine.is_up() && !machine.is_paused()
    }

    /// Whether the server can exchange messages with a majority of its voters, including itself.
    pub fn reaches_majority(&self, node: Node) -> bool {
        let network = self.network();
        let is_connected = |other| network.connected(node, other) && network.connected(other, node);
        let is_reached = |other| other == node || self.is_running(other) && is_connected(other);
        self.machine(node).server().is_some_and(|server| is_majority(server, is_reached))
    }

    /// Whether the server has started, is a voter, and reaches a majority.
    pub fn votes_in_majority(&self, node: Node) -> bool {
        let is_voter =
            |server: &Server| !server.is_booting() && server.members().contains(&(node, true));
        self.is_running(node)
            && self.machine(node).server().is_some_and(is_voter)
            && self.reaches_majority(node)
    }

    /// Whether some server's member list has fewer than a majority of voters running.
    pub fn lacks_majority(&self) -> bool {
        let mut servers = self.machines().iter().filter_map(Machine::server);
        servers.any(|server| !is_majority(server, |node| self.is_running(node)))
    }
}

/// Whether `counts` is true for a majority of the server's voters. True if the server has no member list yet.
fn is_majority(server: &Server, counts: impl Fn(Node) -> bool) -> bool {
    let members = server.members();
    let voters = members.iter().filter(|(_, has_vote)| *has_vote);
    members.is_empty()
        || 2 * voters.clone().filter(|(node, _)| counts(*node)).count() > voters.count()
}
