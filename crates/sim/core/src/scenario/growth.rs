//! Lets a cluster gain machines in mid-run.
//!
//! A command that adds a member may name the machine after the last one. That machine exists from then on, powered off
//! and with an empty disk, whether or not the servers accept the request. Later lines may name it. The `cluster` line
//! keeps the initial number of machines, so the run's past does not change.

use super::{Action, ClusterSpec, Context, Scenario, Statement};
use crate::base::Node;

impl Context {
    /// Returns the machine that the cluster can gain. A standalone ZooKeeper server cannot become an ensemble.
    pub fn next_machine(self) -> Option<Node> {
        let is_standalone = self.engine.has_connections && self.nodes == 1;
        (self.nodes < self.engine.nodes_max && !is_standalone).then_some(Node(self.nodes + 1))
    }

    /// Returns the context for the name of a new member.
    pub(crate) fn for_joining(self) -> Context {
        Context { nodes: self.next_machine().map_or(self.nodes, |node| node.0), ..self }
    }
}

impl Action {
    /// Returns the number of machines that the action needs for its new members, or 0.
    pub fn machines_needed(&self) -> u32 {
        let Action::Client(client) = self else { return 0 };
        client.command.joining().map_or(0, |node| node.0)
    }
}

impl Scenario {
    /// Returns the number of machines after the last line.
    pub fn machines(&self) -> u32 {
        let needed = self.lines.iter().filter_map(|line| {
            let Statement::At(_, action) = &line.statement else { return None };
            Some(action.machines_needed())
        });
        needed.fold(self.cluster.nodes, u32::max)
    }
}

impl ClusterSpec {
    /// Returns the number of machines on the `cluster` line.
    pub fn initial_nodes(&self) -> u32 {
        self.nodes - self.added
    }

    /// Returns the specification without the machines that the run has gained.
    #[must_use]
    pub fn initial(&self) -> ClusterSpec {
        ClusterSpec { nodes: self.initial_nodes(), added: 0, ..self.clone() }
    }

    /// Adds spare machines to the cluster.
    pub fn add_machines(&mut self, count: u32) {
        self.nodes += count;
        self.added += count;
    }
}
