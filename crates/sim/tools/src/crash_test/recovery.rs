//! Brings a cluster back as an operator would, with ordinary scenario lines.

use ordered::Map;
use phrase::Text;
use sim::base::{MILLISECOND_NS, Node, SECOND_NS};
use sim::console;
use sim::console::{Answer, Entered};
use sim::fault::PATIENCE_ELECTIONS;
use sim::machine::{Blame, Fatal, Machine, Power};
use sim::scenario::Target;
use sim::trace::TraceEvent;
use sim::world::World;

use super::cluster::{durability, is_calm, working_leader};
use crate::crash_test::durability::Recovered;

/// How long the power stays off.
pub(super) const OUTAGE_NS: u64 = 10 * MILLISECOND_NS;
/// How often the operator looks at the cluster.
const POLL_NS: u64 = 10 * MILLISECOND_NS;
/// The time for a recovery, besides its elections.
const PATIENCE_NS: u64 = 30 * SECOND_NS;

/// Raft servers whose logs have diverged reject each other's messages without end, and ever faster. They are stuck once
/// this many events for each pair of servers have changed no term and no log.
const IDLE_EVENTS_MAX: u64 = 500;

/// A cluster that is recovering.
pub(super) struct Recovery<'a> {
    pub(super) world: &'a mut World,
    /// The servers that would not work without a power cut either.
    ignored: &'a [Node],
    /// The servers that have been started.
    started: Vec<Node>,
    /// Those that have had a second try.
    retried: Vec<Node>,
    /// What each started server has found in its files.
    pub(super) recovered: Map<Node, Recovered>,
}

impl<'a> Recovery<'a> {
    /// Ends all faults, and starts the servers that have files.
    pub(super) fn begin(world: &'a mut World, ignored: &'a [Node]) -> Recovery<'a> {
        let mut recovery = Recovery {
            world,
            ignored,
            started: Vec::new(),
            retried: Vec::new(),
            recovered: Map::new(),
        };
        let world = &*recovery.world;
        let repairs = [
            (world.clients().workloads().next().is_some(), "load stop"),
            (!world.network().is_whole() || !world.network().rules().is_empty(), "heal"),
            (world.machines().iter().any(Machine::is_paused), "resume all"),
            (!world.machines().iter().all(Machine::has_sound_disk), "disk repair all"),
            (
                world.machines().iter().any(|one| one.is_armed() || one.disk.is_counting_down()),
                "disarm all",
            ),
        ];
        for (_, line) in repairs.into_iter().filter(|(is_needed, _)| *is_needed) {
            recovery.enter(line);
        }
        recovery.run_for(OUTAGE_NS);
        recovery.start_first();
        recovery
    }

    /// A server without files needs the others to be running, unless the whole cluster is new.
    fn start_first(&mut self) {
        let world = &*self.world;
        let is_new = !world.machines().iter().any(Machine::has_log);
        let mut down = world.targets(Target::All);
        down.retain(|node| !world.machine(*node).is_up());
        let ready: Vec<Node> =
            down.iter().copied().filter(|node| is_new || world.machine(*node).has_log()).collect();
        if ready.len() > 1 && ready == down {
            self.started = ready;
            self.enter("restart all");
        } else {
            for node in ready {
                self.start(node);
            }
        }
    }

    fn start(&mut self, node: Node) {
        self.started.push(node);
        self.enter(&format!("restart {node}"));
    }

    /// Runs until all members have caught up, a server has failed, or the time is up.
    pub(super) fn wait(&mut self) {
        let spec = self.world.spec();
        let elections_ns = PATIENCE_ELECTIONS * spec.tick_ns * u64::from(spec.election_ticks);
        let until_ns = self.world.now_ns() + PATIENCE_NS + elections_ns;
        let (nodes, ticks) = (u64::from(spec.nodes), u64::from(spec.election_ticks));
        // The ticks of an election timeout change nothing either.
        let idle_max = IDLE_EVENTS_MAX * nodes * nodes + 8 * ticks * nodes;
        let mut changed = (self.progress(), self.world.event());
        while !self.is_over() && self.world.now_ns() < until_ns {
            if self.progress() != changed.0 {
                changed = (self.progress(), self.world.event());
            } else if !self.world.has_connections() && self.world.event() > changed.1 + idle_max {
                return;
            }
            self.run_for(POLL_NS);
            self.start_joiner();
            self.start_outsider();
        }
    }

    /// Starts a member that has no files yet, once the running servers know their members.
    fn start_joiner(&mut self) {
        let is_due =
            |node: &Node| !self.world.machine(*node).is_up() && !self.started.contains(node);
        let has_list = |node| self.world.status(node).is_some_and(|status| !status.is_booting);
        if self.world.up().all(has_list)
            && let Some(node) = self.servers().into_iter().find(is_due)
        {
            self.start(node);
        }
    }

    /// A new ZooKeeper member can lose the server list that names it. It then exits, and needs its first list again.
    fn start_outsider(&mut self) {
        let is_refused = |node: &Node| matches!(self.world.machine(*node).power(), Power::Failed(fatal) if fatal.blames == Blame::Removed);
        let member =
            self.servers().into_iter().filter(is_refused).find(|node| !self.retried.contains(node));
        if let Some(node) = member.filter(|_| working_leader(self.world).is_some()) {
            self.retried.push(node);
            self.enter(&format!("restart {node} existing"));
        }
    }

    /// Returns how far the files of the started servers reach, as a log position.
    pub(super) fn log_end(&self) -> u64 {
        self.recovered.values().map(|found| found.log.max(found.state)).max().unwrap_or(0)
    }

    fn progress(&self) -> u64 {
        let statuses = self.world.up().filter_map(|node| self.world.status(node));
        statuses.map(|status| status.term + status.last_index + status.applied).sum()
    }

    fn is_over(&self) -> bool {
        let world = &*self.world;
        let is_whole = |leader| self.servers().into_iter().all(|node| is_calm(world, node, leader));
        let is_waiting =
            world.clients().all_pending().any(|request| request.command.keeps_alive().is_none());
        self.failure().is_some() || !is_waiting && working_leader(world).is_some_and(is_whole)
    }

    /// Returns the members that are expected to work.
    pub(super) fn servers(&self) -> Vec<Node> {
        let mut members = self.world.members();
        members.retain(|node| !self.ignored.contains(node));
        members
    }

    /// Returns a member that has exited with an error since it was started.
    pub(super) fn failure(&self) -> Option<(Node, &Fatal)> {
        self.servers().into_iter().filter(|node| self.started.contains(node)).find_map(|node| {
            let Power::Failed(fatal) = self.world.machine(node).power() else { return None };
            (fatal.blames != Blame::Removed).then_some((node, fatal))
        })
    }

    /// Says how a real server would have started from the same files, if that differs.
    pub(super) fn difference(&self) -> Option<Text> {
        let (world, none) = (&*self.world, Recovered::default());
        self.started.iter().find_map(|node| {
            let recovered = self.recovered.get(node).unwrap_or(&none);
            (durability(world).difference)(world.spec(), world.machine(*node), recovered)
        })
    }

    /// Sends a new client's request to a member, and returns its result. The client's timeout bounds the wait.
    pub(super) fn ask(&mut self, request: &str) -> Answer {
        let member =
            self.servers().into_iter().min_by_key(|node| Some(*node) != self.world.leader());
        let line = format!(
            "{}on {} {request}",
            durability(self.world).new_client,
            member.unwrap_or(Node(1))
        );
        let Ok(Entered::Asked(performed)) = console::enter(self.world, &line) else {
            return Answer::default();
        };
        loop {
            if let Some(answer) = console::answer(self.world, performed) {
                self.world.settle();
                return answer;
            }
            self.step();
        }
    }

    fn enter(&mut self, line: &str) {
        console::enter(self.world, line).expect("the operator's commands are valid");
        // A server starts a nanosecond after its `restart`.
        self.run_for(2);
    }

    fn run_for(&mut self, span_ns: u64) {
        let until_ns = self.world.now_ns() + span_ns;
        while self.world.next_event_ns().is_some_and(|next_ns| next_ns <= until_ns) {
            self.step();
        }
        self.world.wait_until(until_ns);
    }

    fn step(&mut self) {
        let Some(event) = self.world.step() else { return };
        let note = durability(self.world).note_recovered;
        for record in self.world.trace().latest().take_while(|record| record.event == event) {
            if let TraceEvent::Reported(node, event) = &record.what
                && self.started.contains(node)
            {
                note(event, self.recovered.get_or_default(*node));
            }
        }
    }
}
