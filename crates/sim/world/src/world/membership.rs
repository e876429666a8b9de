//! Tells which machines take part in the cluster, and adds machines in mid-run.

use std::sync::Arc;

use super::World;
use crate::base::Node;
use crate::machine::{Blame, Machine, Power};

impl World {
    /// Whether a server runs and accepts client requests.
    pub fn is_serving(&self, node: Node) -> bool {
        self.is_running(node)
            && self.machine(node).server().is_some_and(|server| server.is_serving())
    }

    /// Whether a machine is known not to be a member: it was removed, or was never added.
    ///
    /// A starting server may have an old member list. While no server serves, only the machine's own state counts, and
    /// the lists that an ensemble's servers have saved.
    pub fn is_outside(&self, node: Node) -> bool {
        if self.witness().is_some_and(|witness| self.is_serving(witness)) {
            return !self.members().contains(&node);
        }
        let machine = self.machine(node);
        let was_removed =
            matches!(machine.power(), Power::Failed(fatal) if fatal.blames == Blame::Removed);
        was_removed || node.0 > self.founders && machine.boots() == 0 || self.is_unlisted(node)
    }

    /// Whether a majority of an ensemble is running, and no other running server lists the machine. An etcd server
    /// rebuilds its list from the log, so its list proves nothing until it serves.
    fn is_unlisted(&self, node: Node) -> bool {
        if !self.has_connections() {
            return false;
        }
        let others = self.machines.iter().filter(|machine| machine.node() != node);
        let servers = others.filter_map(Machine::server).filter(|server| !server.is_booting());
        let lists: Vec<_> = servers.map(|server| server.members()).collect();
        let omits = |list: &Vec<(Node, bool)>| {
            2 * lists.len() > list.len() && list.iter().all(|(member, _)| *member != node)
        };
        !lists.is_empty() && lists.iter().all(omits)
    }

    /// Adds machines that are off and empty, until there are `nodes`.
    pub(super) fn grow_to(&mut self, nodes: u32) {
        for node in (self.spec.nodes + 1..=nodes).map(Node) {
            Arc::make_mut(&mut self.spec).add_machines(1);
            let mut machine = Machine::new(&self.spec, node);
            if self.given.is_some() {
                machine.keep_starts();
            }
            self.checks.machine_added(&machine);
            self.machines.push(machine);
            self.machines.iter_mut().for_each(|machine| machine.set_machines(node.0));
            self.network.add_machine();
            self.clients.add_machine();
            if let Some(logs) = &mut self.logs {
                logs.add_machine();
            }
        }
    }
}
