//! Connects the simulator to etcd's checks: forwards events to the checks and answers queries about them.

use ::etcd::server::FOUNDATION;
use phrase::{Phrase, say};

use super::explain::explain;
use super::facts::configurations::has_quorum;
use super::facts::log::Log;
use super::facts::shadow::Shadow;
use super::group::{Answered, Ended, Received, Step};
use super::{Every, Facts, invariants};
use crate::base::Node;
use crate::check::{CheckResults, Checker, FaultFreeServers, RequestSent, WatchOpened};
use crate::engine::etcd::{Message, call};
use crate::engine::{self, Command, Operation, WatchAnswer};
use crate::invariant::{Invariant, InvariantGroup, State};
use crate::machine::{Answer, Effects, Excuse, Fatal, Machine};
use crate::scenario::{Fault, FaultNames, Target};

/// All checks of one simulated cluster.
#[derive(Clone)]
pub struct Checks {
    results: CheckResults,
    pub(super) facts: Facts,
    every: Every,
    is_finished: bool,
}

impl Checks {
    pub(crate) fn new(machines: &[Machine]) -> Checks {
        Checks {
            results: CheckResults::new(),
            facts: Facts::new(machines),
            every: Every::default(),
            is_finished: false,
        }
    }

    /// Returns the term of the entry that a leader has committed at an index, if it is still remembered.
    pub(crate) fn committed_term(&self, index: u64) -> Option<u64> {
        Some(self.facts.shadows.committed.term(index)).filter(|term| *term > 0)
    }

    fn check(&mut self, run: impl FnOnce(&mut Every, &Facts, &mut CheckResults)) {
        run(&mut self.every, &self.facts, &mut self.results);
        if self.results.has_unexplained() {
            let facts = &self.facts;
            self.results.explain(&|violation| explain(violation, facts));
        }
    }

    fn add_excuse(&mut self, node: Node, excuse: Excuse) {
        let shadow = self.facts.shadows.of_mut(node);
        if !shadow.excuses.contains(&excuse) {
            shadow.excuses.push(excuse);
        }
        self.every.disturbed();
    }

    fn stopped(&mut self, node: Node, has_power: bool) {
        self.facts.shadows.of_mut(node).stopped(has_power);
        self.every.stopped(node);
        self.every.disturbed();
    }
}

impl Checker for Checks {
    fn results(&self) -> &CheckResults {
        &self.results
    }

    fn results_mut(&mut self) -> &mut CheckResults {
        &mut self.results
    }

    fn invariants(&self) -> Vec<Invariant> {
        invariants()
    }

    fn resumed(&mut self, drawn: &FaultNames) {
        self.every.history.goes_on();
        if !drawn.is_empty() {
            let why = say!("a fault from before the run was resumed may explain a server exit");
            self.results.inconclusive(Invariant::Fatal, why);
        }
    }

    /// Notes that the cluster began with given logs, so a client may read values that no client wrote.
    fn begun_with_logs(&mut self) {
        self.every.history.goes_on();
        self.facts.begin_after(FOUNDATION.index);
    }

    /// Remembers fewer entries than usual.
    fn remember_entries(&mut self, entries: u64) {
        self.facts.entries_kept = entries;
    }

    // ---- machines ----

    fn booted(&mut self, machine: &Machine) {
        let (node, boots) = (machine.node(), machine.boots());
        let (start, its) = (say!("boot {boots} of {node}"), vec![Target::Node(node)]);
        self.facts.past.push(self.results.now_ns, start, its, None);
        self.facts.shadows.of_mut(node).booted(boots, machine.member_id());
        self.every.disturbed();
    }

    /// A disk sync completed or failed.
    fn synced(&mut self, machine: &Machine, succeeded: bool) {
        let shadow = self.facts.shadows.of_mut(machine.node());
        shadow.settle(&machine.disk);
        shadow.sync_failed |= !succeeded;
    }

    /// The process exited on its own.
    fn died(&mut self, machine: &Machine, fatal: &Fatal) {
        let node = machine.node();
        self.check(|every, facts, results| every.died(facts, node, fatal, results));
        self.stopped(node, true);
    }

    /// The process exited before it opened its disk. That is only a violation for a member.
    fn refused(&mut self, machine: &Machine, fatal: &Fatal) {
        let node = machine.node();
        if self.facts.configurations.has_member(machine.member_id()) {
            self.check(|every, facts, results| every.died(facts, node, fatal, results));
        }
    }

    fn power_cut(&mut self, node: Node) {
        self.stopped(node, false);
    }

    /// Records a disk fault that the server is not required to survive.
    fn excuse(&mut self, node: Node, excuse: Excuse) {
        if excuse == Excuse::Lost {
            self.results.disk_lost_data(node);
        }
        self.add_excuse(node, excuse);
    }

    /// The machine's disk works again.
    fn disk_repaired(&mut self, node: Node) {
        let shadow = self.facts.shadows.of_mut(node);
        shadow.excuses.retain(|excuse| *excuse == Excuse::Lost);
    }

    /// The machine's disk was replaced by an empty one.
    fn wiped(&mut self, node: Node) {
        // The disk of a removed member holds nothing that the cluster relies on.
        if self.facts.configurations.has_member(self.facts.shadows.of(node).member_id) {
            self.results.disk_wiped(node);
        }
        self.add_excuse(node, Excuse::Lost);
        self.facts.shadows.of_mut(node).durable = Log::default();
    }

    /// A fault starts or ends. Reports omit actions that repair something.
    fn struck(&mut self, fault: &Fault, leader: Option<Node>) {
        if let Fault::RestartAlone(restart) = fault {
            self.results.may_lose_writes(say!("`{}` started a new cluster", restart.to_string()));
        }
        if fault.breaks() {
            self.facts.past.push(
                self.results.now_ns,
                fault.to_string().into(),
                fault.targets(),
                leader,
            );
        }
        self.every.disturbed();
    }

    /// A server has processed an input.
    fn after_step(&mut self, machine: &Machine, effects: &Effects) {
        let step = Step { node: machine.node(), machine, effects };
        if let Some(changes) = self.facts.follow(&step) {
            if let Some(why) = changes.lost {
                for invariant in
                    invariants().into_iter().filter(|invariant| needs_replay(*invariant))
                {
                    self.results.inconclusive(invariant, why.into());
                }
            }
            self.check(|every, facts, results| every.stepped(facts, &step, &changes, results));
        }
    }

    /// A server has accepted a message.
    fn received(&mut self, from: Node, to: Node, message: &engine::Message) {
        if let Message::Raft(message) = message.etcd() {
            let received = Received { from, to, msg_type: message.msg_type };
            self.check(|every, facts, results| every.received(facts, &received, results));
        }
    }

    /// Whether these servers can decide the leadership on their own. They cannot in two cases:
    ///
    /// - They follow a leader outside the group.
    /// - There is no leader, and a server that campaigns without pre-vote (`hasty`) cannot win. Whenever that server
    ///   times out first, it resets the other servers' election timers.
    fn is_on_its_own(&self, quorum: &[Node], without_pre_vote: &[Node]) -> bool {
        let of = |nodes: &[Node]| nodes.iter().map(|node| self.facts.shadows.of(*node)).collect();
        let (shadows, without_pre_vote): (Vec<&Shadow>, Vec<&Shadow>) =
            (of(quorum), of(without_pre_vote));
        let is_one = |id: u64| shadows.iter().any(|shadow| shadow.member_id == id);
        let follows_another = |shadow: &&Shadow| shadow.now.lead != 0 && !is_one(shadow.now.lead);
        let is_led_from_outside = |shadow: &&Shadow| {
            let leader = self.facts.shadows.of_member(shadow.now.lead);
            follows_another(shadow) && leader.is_some_and(|leader| leader.now.leads())
        };
        let log_end = |shadow: &Shadow| (shadow.now.last_term, shadow.now.last_index);
        let newest = without_pre_vote.iter().map(|shadow| log_end(shadow)).max();
        let is_led = shadows.iter().any(|shadow| shadow.now.leads());
        let all_could_win = without_pre_vote.iter().all(|shadow| Some(log_end(shadow)) == newest);
        !shadows.iter().all(follows_another)
            && !shadows.iter().any(is_led_from_outside)
            && (is_led || all_could_win)
    }

    /// Takes the fault-free servers, and determines whether they are a quorum.
    fn check_liveness(&mut self, alone: FaultFreeServers) {
        let FaultFreeServers { quorum, .. } = &alone;
        let Facts { shadows, configurations, .. } = &self.facts;
        let best = quorum.iter().max_by_key(|node| shadows.of(**node).now.applied);
        let conf = best.and_then(|node| configurations.of(*node));
        let is_in = |shadow: &Shadow| quorum.contains(&shadow.node);
        let is_quorum = conf.is_some_and(|conf| has_quorum(shadows, conf, is_in));
        let alone =
            if is_quorum { alone } else { FaultFreeServers { quorum: Vec::new(), ..alone } };
        self.check(|every, facts, results| every.fault_free(facts, &alone, results));
    }

    // ---- clients ----

    fn asked(&mut self, asked: &RequestSent<'_>) {
        self.every.asked(&self.facts, asked);
    }

    fn answered(&mut self, node: Node, request: u64, command: &Command, answer: &Answer) {
        let (asked, is_read) = (call(command.etcd()), command.is_read());
        let answered = Answered { node, request, asked, is_read, answer };
        self.check(|every, facts, results| every.answered(facts, &answered, results));
    }

    fn ended(&mut self, operation: &Operation, answer: &Answer) {
        let Operation { node, request, started_ns, ref command, .. } = *operation;
        let command = command.etcd();
        let ended = Ended { node, request, command, started_ns, answer };
        self.check(|every, facts, results| every.ended(facts, &ended, results));
    }

    fn watch_opened(&mut self, opened: WatchOpened<'_>) {
        self.every.watch_opened(opened);
    }

    fn watch_closed(&mut self, stream: u64) {
        self.every.watch_closed(stream);
    }

    fn watch_received(&mut self, stream: u64, answer: &WatchAnswer) {
        let response = answer.etcd();
        self.check(|every, facts, results| every.watch_received(facts, stream, response, results));
    }

    /// Runs the end-of-run checks once.
    fn finish(&mut self, machines: &[Machine]) {
        if !std::mem::replace(&mut self.is_finished, true) {
            self.check(|every, facts, results| every.at_end(facts, machines, results));
        }
    }

    // ---- queries ----

    /// The term of a server's entry at an index. For a server that is down, uses its last known log.
    fn term_of(&self, node: Node, index: u64) -> Option<u64> {
        Some(self.facts.shadows.of(node).log.term(index)).filter(|term| *term > 0)
    }

    /// Whether a client's request is committed and changed a key.
    fn took_effect(&self, request: u64) -> bool {
        self.facts.replay.placed(request).is_some_and(|placed| placed.effect.modified)
    }

    /// Whether no leader can be elected any more, because all running members need the vote of a removed member. They
    /// never learned that the removal was committed. Real clusters get stuck in the same way.
    fn needs_removed_member(&self) -> bool {
        let Facts { shadows, configurations, .. } = &self.facts;
        let is_member = |shadow: &Shadow| configurations.has_member(shadow.member_id);
        let needs_others = |shadow: &Shadow| {
            let conf = configurations.of(shadow.node);
            conf.is_some_and(|conf| !has_quorum(shadows, conf, is_member))
        };
        let mut members = shadows.iter().filter(|shadow| shadow.is_up && is_member(shadow));
        let first = members.next();
        first.is_some_and(needs_others) && members.all(needs_others)
    }

    /// Whether the client history so far is linearizable.
    fn linearizable(&self) -> Result<(), Phrase> {
        let mut results = CheckResults::new();
        self.every.history.decide(&mut results);
        match (results.violations().first(), results.state(Invariant::Linearizable)) {
            (Some(violation), _) => Err(violation.detail.clone()),
            (None, State::Unknown { why }) => Err(why),
            (None, State::Holds { .. } | State::Violated { .. }) => Ok(()),
        }
    }
}

/// Whether checking an invariant requires replaying the committed log from its start.
fn needs_replay(invariant: Invariant) -> bool {
    match invariant.info().group {
        InvariantGroup::Watch | InvariantGroup::Lease => true,
        InvariantGroup::Mvcc => ![Invariant::M5, Invariant::M7, Invariant::M8].contains(&invariant),
        InvariantGroup::Clients => invariant != Invariant::Linearizable,
        _ => invariant == Invariant::W1,
    }
}
