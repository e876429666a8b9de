//! Applies the faults that affect power, processes and clocks.

use super::World;
use crate::base::Node;
use crate::machine::{Fatal, Input, KILLED, Rate, Start, Survivors};
use crate::queue::Due;
use crate::scenario::Target;
use crate::trace::TraceEvent;
use crate::workload::Host as _;

impl World {
    pub(super) fn start_as(&mut self, node: Node, start: Start) {
        if !self.machine(node).is_up() {
            self.queue.push(self.now_ns + 1, Due::Boot { node, start });
        }
    }

    /// Actions run before boots of the same time. Without this, a fault at `0s` or at the time of a `restart` would find
    /// no process, and the server would start anyway.
    fn boot_if_due(&mut self, node: Node) {
        if let Some(start) = self.queue.take_boot(node, self.now_ns + 1) {
            self.boot(node, start);
        }
    }

    pub(super) fn crash(
        &mut self,
        node: Node,
        survivors: Survivors,
        at_disk_operation: Option<u32>,
    ) {
        if at_disk_operation.is_none() && !self.machine(node).has_power() {
            self.boot_if_due(node);
        }
        match at_disk_operation {
            Some(operations) => self.machine_mut(node).arm(operations, survivors),
            None if self.machine(node).has_power() => {
                self.fired.insert("crash");
                self.cut_power(node, survivors);
            }
            // A power cut cancels an armed disk-operation crash, even if the machine is already off.
            None => self.machine_mut(node).disk.disarm_crash(),
        }
    }

    pub(super) fn kill(&mut self, node: Node) {
        self.boot_if_due(node);
        if self.machine(node).is_up() {
            self.fired.insert("kill");
            let fatal = Fatal::signal(KILLED);
            self.machine_mut(node).end_process(fatal.clone());
            self.died(node, fatal);
        }
    }

    /// Stops a server gracefully. Clients lose their connections immediately. A paused process sees the request when it
    /// resumes.
    pub(super) fn stop(&mut self, node: Node) {
        self.boot_if_due(node);
        let machine = self.machine(node);
        let (is_up, is_paused) = (machine.is_up(), machine.is_paused());
        if !is_up {
            return;
        }
        self.fired.insert("stop");
        if !is_paused {
            self.drop_connections(node);
        }
        self.feed(node, Input::Stop);
    }

    pub(super) fn pause(&mut self, node: Node) {
        self.boot_if_due(node);
        self.machine_mut(node).pause();
    }

    /// Feeds a paused process its buffered input, until the input ends or the process exits.
    pub(super) fn resume_process(&mut self, node: Node) {
        for input in self.machine_mut(node).unpause() {
            if self.machine(node).is_up() {
                self.feed(node, input);
            }
        }
    }

    /// Switches all random streams to another stretch.
    pub(super) fn reseed(&mut self, stretch: u32) {
        self.network.reseed(stretch);
        self.clients.reseed(stretch);
        self.machines.iter_mut().for_each(|machine| machine.reseed(stretch));
    }

    pub(super) fn skew(&mut self, node: Node, rate: Rate) {
        let now_ns = self.now_ns;
        self.machine_mut(node).skew(now_ns, rate);
    }

    pub(super) fn jump(&mut self, node: Node, by_ns: u64, is_back: bool) {
        let now_ns = self.now_ns;
        self.machine_mut(node).jump(now_ns, by_ns, is_back);
    }

    /// Power-cycles all servers. Depends only on the saved metadata and the disks.
    pub(super) fn reload(&mut self) {
        self.fired.insert("reload");
        self.network.clear();
        self.queue.keep_actions();
        for stream in self.machines.iter().flat_map(|one| self.clients.streams_to(one.node())) {
            self.checks.watch_closed(stream);
        }
        for (request, outcome) in self.clients.orphan_all() {
            self.record(TraceEvent::Ended { request, outcome, revision: None });
        }
        for index in 0..self.machines.len() {
            let node = Node::at(index);
            self.checks.power_cut(node);
            let report = self.machines[index].cut_power(Survivors::Nothing);
            let (survived, lost) = (report.survived.len() as u64, report.lost.len() as u64);
            self.record(TraceEvent::PowerCut { node, survived, lost });
            if self.has_begun(node) {
                self.queue.push(self.now_ns + 1, Due::Boot { node, start: Start::Usual });
            }
        }
        for again in self.clients.reconnect_all(self.now_ns) {
            self.queue.push(again.at_ns, Due::WatchConnect { watcher: again.watcher });
        }
        for (kept, at_ns) in self.clients.keepers.turns() {
            self.queue.push(at_ns.max(self.now_ns + 1), Due::KeepAlive { kept });
        }
        for (client, at_ns) in self.clients.workloads.wake(self.now_ns) {
            self.turn_at(client, at_ns.max(self.now_ns + 1));
        }
        // Include settled expectations. Their state may depend on the checker, and events must not.
        for (expectation, judgement) in self.judgements.iter().enumerate() {
            let deadline_ns = judgement.deadline_ns();
            if deadline_ns >= self.now_ns {
                self.queue.push(deadline_ns.max(self.now_ns + 1), Due::Deadline { expectation });
            }
        }
    }

    /// Whether a machine is an initial member or was started later.
    fn has_begun(&self, node: Node) -> bool {
        node.0 <= self.founders || self.machine(node).boots() > 0
    }

    /// Resolves a target to servers. `all` means every server that has ever started, plus members that have yet to
    /// start for the first time.
    pub fn targets(&self, target: Target) -> Vec<Node> {
        match target {
            Target::Node(node) => vec![node],
            Target::Leader => self.leader().into_iter().collect(),
            Target::All => {
                let members = self.members();
                let is_one = |node: &Node| self.has_begun(*node) || members.contains(node);
                (0..self.machines.len()).map(Node::at).filter(is_one).collect()
            }
        }
    }
}
