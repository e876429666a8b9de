//! Runs the workloads, and gives them access to the world as their [`Host`].

use std::sync::Arc;

use super::{RequestOptions, World};
use crate::activity::Started;
use crate::base::{ClientId, Node, Outcome};
use crate::engine::{Command, Ended, Server, Subscription, Watch};
use crate::machine::{Machine, Start};
use crate::queue::Due;
use crate::rng::{Consumer, Stream};
use crate::scenario::ClusterSpec;
use crate::workload::{Host, LoadCommand};

impl World {
    /// Executes `load`: starts a workload unless too many are running, or stops all workloads.
    pub(super) fn load(&mut self, command: LoadCommand) {
        if command == LoadCommand::Stop {
            self.clients.workloads.clear();
        } else if self.clients.workloads.has_capacity() {
            let client = self.clients.take_numbers(command.clients());
            if let Some(activity) = &mut self.activity {
                activity.loads.insert(client, command.clients());
            }
            self.set_started(Some(Started::Load(client)));
            if let Some(workload) = command.start(self, client) {
                self.clients.workloads.insert(workload);
            }
        }
    }

    /// Runs a client's turn, and drops the workload if it has finished. The workload is taken out of the world for the
    /// turn, so that it can change the world.
    pub(super) fn work(&mut self, client: u32) {
        let Some(mut workload) = self.clients.workloads.take(client) else { return };
        if !workload.get_mut().quota().is_over(self.now_ns) {
            workload.get_mut().turn(self, client);
        } else if workload.get_mut().finish(self, client) {
            return;
        }
        self.clients.workloads.insert(workload);
    }

    /// Notifies a workload that a client's request has ended.
    pub(super) fn work_ended(&mut self, client: u32, ended: &Ended, resends_writes: bool) {
        if let Some(mut workload) = self.clients.workloads.take(client) {
            workload.get_mut().ended(self, client, ended, resends_writes);
            self.clients.workloads.insert(workload);
        }
    }
}

impl Host for World {
    fn now_ns(&self) -> u64 {
        self.now_ns
    }

    fn spec(&self) -> &ClusterSpec {
        &self.spec
    }

    fn founders(&self) -> u32 {
        self.founders
    }

    fn machines(&self) -> &[Machine] {
        &self.machines
    }

    fn leader(&self) -> Option<Node> {
        World::leader(self)
    }

    fn newest_server(&self) -> Option<&Server> {
        self.machine(self.witness()?).server()
    }

    fn next_server(&mut self) -> Option<Node> {
        let up: Vec<Node> = self.up().collect();
        self.clients.next_of(&up)
    }

    fn own_stream(&self, client: u32) -> Stream {
        Stream::at(self.spec.seed, Consumer::Session(client), self.network.stretch())
    }

    fn shared_stream(&mut self) -> &mut Stream {
        self.clients.stream()
    }

    fn turn_at(&mut self, client: u32, at_ns: u64) {
        self.queue.push(at_ns, Due::Turn { client });
    }

    fn pending(&self, client: u32) -> usize {
        self.clients.under_way(ClientId::Simulated(client))
    }

    fn ask(&mut self, client: u32, node: Node, command: Command, patience_ns: u64) {
        let client = ClientId::Simulated(client);
        let options = RequestOptions { client, action: 0, retry_of: None, patience_ns };
        self.ask_of(options, node, false, command);
    }

    fn attempt(
        &mut self,
        client: u32,
        node: Node,
        command: &Arc<Command>,
        patience_ns: u64,
        retry: Option<(u64, Outcome)>,
    ) {
        if let Some((_, outcome)) = retry {
            self.clients.goes_on(outcome);
        }
        let (client, retry_of) = (ClientId::Simulated(client), retry.map(|(first, _)| first));
        self.send_to(
            RequestOptions { client, action: 0, retry_of, patience_ns },
            node,
            false,
            command,
        );
    }

    fn send_on_stream(&mut self, client: u32, node: Node, command: Command) {
        World::send_on_stream(self, ClientId::Simulated(client), node, command);
    }

    fn watch(&mut self, client: u32, node: Node, watch: Watch, is_slow: bool) {
        if let Some(watcher) = self
            .subscribe(ClientId::Simulated(client), 0, node, Subscription::Watch(watch))
            .filter(|_| is_slow)
        {
            self.clients.slow_down(watcher);
        }
    }

    fn start_server(&mut self, node: Node) {
        self.start_as(node, Start::Usual);
    }

    fn replace_machine(&mut self, node: Node) {
        self.replace(node);
    }
}
