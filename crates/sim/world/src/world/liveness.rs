//! Finds the servers that no fault affects, and that must therefore make progress.

use super::World;
use crate::base::Node;
use crate::check::FaultFreeServers;
use crate::fault::PATIENCE_ELECTIONS;
use crate::scenario::ClusterSpec;

/// The step limit for the search for fully connected servers. It is enough for any partition of ten servers.
const CLIQUE_STEPS_MAX: u32 = 1_000;

impl World {
    /// Reports the fault-free servers to the liveness check.
    pub(super) fn check_liveness(&mut self) {
        let ClusterSpec { latency, sync, .. } = &*self.spec;
        let timeouts = || self.machines.iter().map(|machine| machine.election_ns);
        let election_ns = timeouts().min().unwrap_or(0);
        // A vote request and its response each need an fsync. If a round trip exceeds the election timeout, no election
        // has to succeed.
        let may_elect = 2 * (latency.high_ns + sync.high_ns) < election_ns;
        let quorum = if may_elect { self.fault_free_quorum() } else { Vec::new() };
        let longest_ns = timeouts().max().unwrap_or(0);
        let (keeps_leader, patience_ns) = (self.keeps_leader(), longest_ns * PATIENCE_ELECTIONS);
        let is_clique = self.is_clique(&quorum);
        self.checks.check_liveness(FaultFreeServers {
            quorum,
            is_clique,
            keeps_leader,
            patience_ns,
        });
    }

    /// Returns the servers that must make progress: those connected to the leader or, without a leader, the largest
    /// fully connected set.
    ///
    /// Returns none if a fault affects them, or if only chance decides the election. That is the case when only some
    /// servers use pre-vote: a server with a different term can then stay ahead of the others, or stay behind and be
    /// ignored, for an unbounded time.
    fn fault_free_quorum(&self) -> Vec<Node> {
        let quorum = if self.network.is_quiet() { self.in_touch() } else { Vec::new() };
        let reaches = |node: &Node| {
            let connected = |from, to| self.network.connected(from, to);
            quorum.iter().any(|one| connected(*node, *one) || connected(*one, *node))
        };
        let near: Vec<Node> = self.up().filter(reaches).collect();
        let asks =
            |node: &Node| self.machine(*node).server().is_some_and(|one| one.uses_pre_vote());
        let all_ask = near.iter().all(asks);
        let is_mixed = !all_ask && near.iter().any(asks);
        let without_pre_vote = if all_ask { Vec::new() } else { near };
        let is_fault_free = !is_mixed && self.checks.is_on_its_own(&quorum, &without_pre_vote);
        if is_fault_free { quorum } else { Vec::new() }
    }

    /// Whether no running server can depose a leader that a quorum can reach.
    fn keeps_leader(&self) -> bool {
        self.up().all(|node| self.machine(node).is_undisturbed())
    }

    fn in_touch(&self) -> Vec<Node> {
        let runs = |node: &Node| {
            self.machine(*node).is_undisturbed()
                && self.machine(*node).server().is_some_and(|server| !server.is_booting())
        };
        let up: Vec<Node> = self.up().filter(runs).collect();
        if self.network.is_whole() {
            return up;
        }
        let leader = self.leader().filter(|one| up.contains(one) && self.votes_in_majority(*one));
        match leader {
            Some(leader) => up.into_iter().filter(|one| self.are_connected(leader, *one)).collect(),
            None => self.largest_clique(up, &mut CLIQUE_STEPS_MAX.clone()),
        }
    }

    /// Whether all of these servers can reach each other.
    fn is_clique(&self, servers: &[Node]) -> bool {
        let reaches_all = |one: &Node| servers.iter().all(|other| self.are_connected(*one, *other));
        self.network.is_whole() || servers.iter().all(reaches_all)
    }

    /// Returns the largest fully connected subset. Branches on the least connected server: either it is excluded, or
    /// the servers that it cannot reach are. Once `steps` runs out, it is always excluded.
    fn largest_clique(&self, servers: Vec<Node>, steps: &mut u32) -> Vec<Node> {
        let unreachable =
            |one: &Node| servers.iter().filter(|other| !self.are_connected(*one, **other)).count();
        let loneliest = servers.iter().copied().max_by_key(unreachable);
        let Some(one) = loneliest.filter(|one| unreachable(one) > 0) else { return servers };
        let others =
            |keeps: &dyn Fn(&Node) -> bool| servers.iter().copied().filter(keeps).collect();
        let without = self.largest_clique(others(&|other| *other != one), steps);
        if *steps == 0 {
            return without;
        }
        *steps -= 1;
        let with = self.largest_clique(others(&|other| self.are_connected(one, *other)), steps);
        if with.len() > without.len() { with } else { without }
    }
}
