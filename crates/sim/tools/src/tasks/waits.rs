//! Waits for what most tasks need, a leader or a ready server, and names what prevents it.

use phrase::{Phrase, say};
use sim::base::Node;
use sim::machine::{Blame, Machine, Power};
use sim::world::World;

use super::trial::{Planned, Trial};

impl Trial {
    /// Waits for a leader that serves clients and reaches a majority.
    pub(super) fn await_leader(&mut self) -> Planned<Node> {
        let reason = if self.world.spec().nodes == 1 {
            starting(Node(1))
        } else if let Some(leader) =
            self.world.leader().filter(|leader| self.world.votes_in_majority(*leader))
        {
            say!(
                "{leader} is elected, but does not serve clients yet. The step waits until it does."
            )
        } else {
            say!("The cluster has no working leader yet, so this waits for the election.")
        };
        let is_hopeless = |world: &World| {
            !is_changing(world) && !world.up().any(|node| world.reaches_majority(node))
        };
        self.wait(reason, &|world| working_leader(world).is_some() || is_hopeless(world));
        working_leader(&self.world).ok_or_else(|| {
            let other = || say!("The servers cannot elect a leader. Clear the faults first.");
            self.any_obstacle().unwrap_or_else(other)
        })
    }

    /// Waits until a server serves clients.
    pub(super) fn await_serving(&mut self, node: Node) -> Planned {
        self.await_started(node)?;
        self.wait(starting(node), &|world| world.is_serving(node) || !world.is_running(node));
        if self.world.is_serving(node) {
            return Ok(());
        }
        let obstacle = self.obstacle(node).or_else(|| self.any_obstacle());
        Err(obstacle
            .unwrap_or_else(|| say!("{node} cannot join the cluster. Clear the faults first.")))
    }

    /// Waits until a server has read its disk.
    pub(super) fn await_started(&mut self, node: Node) -> Planned {
        self.await_startup_end(node)?;
        self.obstacle(node).map_or(Ok(()), Err)
    }

    /// Waits until any startup of a server has succeeded or failed.
    pub(super) fn await_startup_end(&mut self, node: Node) -> Planned {
        if !(1..=self.world.spec().nodes).contains(&node.0) {
            return Err(say!("This cluster has no server {node}. Choose another server."));
        }
        let has_ended = |world: &World| {
            let is_booting = world.machine(node).server().is_some_and(|server| server.is_booting());
            !(is_changing(world) || is_booting && world.is_running(node))
        };
        let has_ended = self.wait(starting(node), &has_ended);
        has_ended.then_some(()).ok_or_else(|| slow_disk(node))
    }

    /// Says why a server does not run, and what to do.
    pub(super) fn obstacle(&self, node: Node) -> Option<Phrase> {
        let machine = self.world.machine(node);
        if self.world.is_running(node) {
            None
        } else if machine.is_paused() {
            Some(say!("{node} is paused. Resume it first."))
        } else if self.world.is_outside(node) {
            Some(no_member(node))
        } else if has_failed(machine) {
            Some(say!("{node} has exited with an error. Repair or replace it first."))
        } else {
            Some(say!("{node} is down. Restart it first."))
        }
    }

    /// Names a member that does not run, or else a partition.
    pub(super) fn any_obstacle(&self) -> Option<Phrase> {
        let stopped = self.world.members().into_iter().find_map(|node| self.obstacle(node));
        let is_cut = !self.world.network().is_whole();
        stopped.or_else(|| is_cut.then(|| say!("The network is partitioned. Heal it first.")))
    }
}

/// Returns the leader, if it can commit a write now.
pub(super) fn working_leader(world: &World) -> Option<Node> {
    // A removed etcd leader runs for another second.
    world.leader().filter(|leader| world.is_serving(*leader) && world.votes_in_majority(*leader))
}

/// Whether a server has exited with an error.
pub(super) fn has_failed(machine: &Machine) -> bool {
    let Power::Failed(fatal) = machine.power() else { return false };
    ![Blame::Signal, Blame::Removed].contains(&fatal.blames)
}

/// Whether a server may be about to start. An action or a boot is due within a nanosecond of its cause.
fn is_changing(world: &World) -> bool {
    world.next_event_ns().is_some_and(|next_ns| next_ns <= world.now_ns() + 1)
}

fn starting(node: Node) -> Phrase {
    say!("{node} is not ready for requests yet, so this waits.")
}

pub(super) fn no_member(node: Node) -> Phrase {
    say!("{node} is not a member of the cluster. Choose another server.")
}

pub(super) fn slow_disk(node: Node) -> Phrase {
    say!("{node} cannot finish writing to its disk. Clear the faults first.")
}
