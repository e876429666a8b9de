//! Connects the simulator to etcd's checks: forwards each event to the checks of its server's history, and answers
//! queries about them.

use std::ops::RangeInclusive;

use ::etcd::server::FOUNDATION;
use ordered::Map;
use phrase::{Phrase, say};
use raft::MessageType;
use sim_core::base::Node;
use sim_core::engine;
use sim_core::engine::etcd::{Event, Message, call};
use sim_core::engine::{Command, Operation, WatchAnswer};
use sim_core::invariant::Invariant;
use sim_core::machine::{Answer, Blame, Effects, Excuse, Fatal, Machine};
use sim_core::scenario::{Fault, FaultNames};

use super::cluster::Cluster;
use super::facts::shadow::view;
use super::group::{Answered, Check as _, Ended, ExternalWatch, Received, Step};
use super::lineage::{Arrival, Lineage, Start};
use super::streams::Streams;
use super::{Every, Facts, invariants};
use crate::{
    CheckResults, Checker, Data, FaultFreeServers, LostWrite, Origin, RequestSent, WatchOpened,
};

/// All checks of one run.
#[derive(Clone)]
pub struct Checks {
    results: CheckResults,
    lineage: Lineage,
    /// The checks of each history that a server has.
    clusters: Map<u32, Cluster>,
    /// The latest stream of each watcher, and its server.
    streams: Map<u64, (u64, Node)>,
    external: Streams,
    /// Whether servers of different histories have formed one cluster. No invariant has to hold then.
    is_mixed: bool,
    is_finished: bool,
}

impl Checks {
    pub(crate) fn new(machines: &[Machine]) -> Checks {
        Checks {
            results: CheckResults::new(),
            lineage: Lineage::new(machines),
            clusters: Map::from([(
                0,
                Cluster { facts: Facts::new(machines), every: Every::default() },
            )]),
            streams: Map::new(),
            external: Streams::default(),
            is_mixed: false,
            is_finished: false,
        }
    }

    /// Returns the term of the entry that a leader of a server's history has committed at an index, if it is known.
    pub fn committed_term(&self, node: Node, index: u64) -> Option<u64> {
        let shadows = &self.of(node).facts.shadows;
        shadows.term(&shadows.committed, index)
    }

    pub(super) fn of(&self, node: Node) -> &Cluster {
        &self.clusters[&self.lineage.of(node)]
    }

    fn of_mut(&mut self, node: Node) -> (&mut Cluster, &mut CheckResults) {
        let cluster = self.clusters.get_mut(&self.lineage.of(node));
        (cluster.expect("a history in use has its checks"), &mut self.results)
    }

    fn check(&mut self, node: Node, run: impl FnOnce(&mut Every, &Facts, &mut CheckResults)) {
        if !self.is_mixed {
            let (cluster, results) = self.of_mut(node);
            cluster.check(results, run);
        }
    }

    /// Drops the checks of the histories that no server has any more, after their last word.
    fn end_histories(&mut self) {
        let (lineage, results) = (&self.lineage, &mut self.results);
        for (_, cluster) in self.clusters.iter().filter(|(number, _)| !lineage.is_in_use(**number))
        {
            cluster.every.history.decide(results);
        }
        self.clusters.retain(|number, _| lineage.is_in_use(*number));
    }

    /// Follows a server's revision. The first leader of a new history settles which writes it has taken over.
    fn follow_revisions(&mut self, machine: &Machine, effects: &Effects) {
        let node = machine.node();
        for event in &effects.trace {
            let (Event::Applied { revision, .. } | Event::StoreRestored { revision, .. }) =
                *event.etcd()
            else {
                continue;
            };
            self.lineage.applied(node, revision);
            let is_first_of_leader = || {
                let Event::Applied { index, .. } = *event.etcd() else { return false };
                view(machine).is_some_and(|view| {
                    view.role() == raft::Role::Leader && view.term_at(index) == Some(view.term())
                })
            };
            if self.lineage.is_undecided(node)
                && is_first_of_leader()
                && let Some(cause) = self.lineage.decide(node, revision)
            {
                let (lineage, history) = (&self.lineage, self.lineage.of(node));
                let loss = self.results.report_loss(node, cause, &|write| {
                    lineage.is_first_without(history, (write.history, write.revision))
                });
                if let Some(detail) = loss {
                    self.results.set_caveat(Invariant::W1, detail);
                }
            }
        }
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
        for cluster in self.clusters.values_mut() {
            cluster.every.history.goes_on();
            cluster.facts.is_resumed = true;
        }
        if !drawn.is_empty() {
            let why = say!("a fault from before the run was resumed may explain a server exit");
            self.results.inconclusive(Invariant::Fatal, why);
        }
    }

    /// Notes that the cluster began with given logs, so a client may read values that no client wrote.
    fn begun_with_logs(&mut self) {
        for cluster in self.clusters.values_mut() {
            cluster.every.history.goes_on();
            cluster.facts.begin_after(FOUNDATION.index);
        }
    }

    fn remember_entries(&mut self, entries: u64) {
        for cluster in self.clusters.values_mut() {
            cluster.facts.entries_kept = entries;
            cluster.every.history.limit_window(entries);
        }
    }

    // ---- machines ----

    fn machine_added(&mut self, machine: &Machine) {
        self.lineage.add_machine();
        self.clusters.values_mut().for_each(|cluster| cluster.facts.shadows.add(machine));
    }

    fn starts_from(&mut self, machines: &[Machine], node: Node, data: Data, is_forced: bool) {
        let (machine, now_ns) = (&machines[node.index()], self.results.now_ns);
        let is_blank = self.of(node).facts.shadows.committed.last_index() == 0;
        match self.lineage.start(&Start { now_ns, machine, machines, data, is_forced }, is_blank) {
            Arrival::Continues => {}
            Arrival::Rejoins => {
                let (cluster, results) = self.of_mut(node);
                if cluster.facts.shadows.of(node).log.last_index() > 0 {
                    cluster.wiped(node, results);
                }
            }
            Arrival::Forks => {
                let history = self.lineage.of(node);
                let mut cluster = Cluster {
                    facts: Facts::of_fork(machines, machine, history),
                    every: Every::default(),
                };
                cluster.every.history.goes_on();
                self.clusters.insert(history, cluster);
            }
        }
        self.end_histories();
    }

    fn booted(&mut self, machine: &Machine) {
        let (cluster, results) = self.of_mut(machine.node());
        cluster.booted(machine, results.now_ns);
    }

    fn synced(&mut self, machine: &Machine, succeeded: bool) {
        let shadow = self.of_mut(machine.node()).0.facts.shadows.of_mut(machine.node());
        shadow.settle(&machine.disk);
        shadow.sync_failed |= !succeeded;
    }

    fn died(&mut self, machine: &Machine, fatal: &Fatal) {
        let node = machine.node();
        // A server of another history may have told it that it was removed.
        if !(fatal.blames == Blame::Removed && self.lineage.has_forked()) {
            self.check(node, |every, facts, results| every.died(facts, node, fatal, results));
        }
        self.of_mut(node).0.stopped(node, true);
    }

    /// The process exited before it opened its disk. That is only a violation for a member.
    fn refused(&mut self, machine: &Machine, fatal: &Fatal) {
        let node = machine.node();
        if self.of(node).facts.configurations.has_member(machine.member_id()) {
            self.check(node, |every, facts, results| every.died(facts, node, fatal, results));
        }
    }

    fn power_cut(&mut self, node: Node) {
        self.of_mut(node).0.stopped(node, false);
    }

    fn excuse(&mut self, node: Node, excuse: Excuse) {
        if excuse == Excuse::Lost {
            self.results.disk_lost_data(node);
        }
        self.of_mut(node).0.add_excuse(node, excuse);
    }

    fn may_lose_data(&mut self, node: Node) {
        self.of_mut(node).0.add_excuse(node, Excuse::Lost);
    }

    fn disk_repaired(&mut self, node: Node) {
        let shadow = self.of_mut(node).0.facts.shadows.of_mut(node);
        shadow.excuses.retain(|excuse| *excuse == Excuse::Lost);
    }

    fn wiped(&mut self, node: Node) {
        let (cluster, results) = self.of_mut(node);
        cluster.wiped(node, results);
    }

    /// A fault starts or ends. Reports omit actions that repair something.
    fn struck(&mut self, fault: &Fault, leader: Option<Node>) {
        for cluster in self.clusters.values_mut() {
            if fault.breaks() {
                cluster.facts.past.push(
                    self.results.now_ns,
                    fault.to_string().into(),
                    fault.targets(),
                    leader,
                );
            }
            cluster.every.disturbed();
        }
    }

    fn after_step(&mut self, machine: &Machine, effects: &Effects) {
        self.follow_revisions(machine, effects);
        if !self.is_mixed {
            let (cluster, results) = self.of_mut(machine.node());
            cluster.stepped(&Step { node: machine.node(), machine, effects }, results);
        }
    }

    fn delivering(&mut self, from: Node, to: &Machine, message: &engine::Message) {
        let Message::Raft(message) = message.etcd() else { return };
        let is_accepted = || {
            view(to)
                .and_then(etcd::server::View::cluster)
                .is_some_and(|all| !all.is_removed(message.from))
        };
        if self.lineage.of(from) == self.lineage.of(to.node()) || !is_accepted() {
            return;
        }
        self.is_mixed = true;
        for invariant in invariants() {
            let why = say!(
                "{from} and {} form one cluster, although their data has different origins",
                to.node()
            );
            self.results.inconclusive(invariant, why);
        }
        if matches!(message.msg_type, MessageType::App | MessageType::Heartbeat) {
            self.lineage.follow(to.node(), from);
        }
    }

    fn received(&mut self, from: Node, to: Node, message: &engine::Message) {
        if let Message::Raft(message) = message.etcd()
            && self.lineage.of(from) == self.lineage.of(to)
        {
            let received = Received { from, to, msg_type: message.msg_type };
            self.check(to, |every, facts, results| every.received(facts, &received, results));
        }
    }

    /// Servers of two histories are never one quorum.
    fn is_on_its_own(&self, quorum: &[Node], without_pre_vote: &[Node]) -> bool {
        quorum.first().is_some_and(|first| {
            let is_with_first = |node: &Node| self.lineage.of(*node) == self.lineage.of(*first);
            quorum.iter().all(is_with_first)
                && self.of(*first).is_on_its_own(quorum, without_pre_vote)
        })
    }

    fn check_liveness(&mut self, alone: FaultFreeServers) {
        let history = alone.quorum.first().map(|node| self.lineage.of(*node));
        for (number, cluster) in self.clusters.iter_mut().filter(|_| !self.is_mixed) {
            let quorum = if Some(*number) == history { alone.quorum.clone() } else { Vec::new() };
            cluster.check_liveness(FaultFreeServers { quorum, ..alone }, &mut self.results);
        }
    }

    // ---- clients ----

    fn asked(&mut self, asked: &RequestSent<'_>) {
        self.check(asked.node, |every, facts, _| every.asked(facts, asked));
    }

    fn answered(&mut self, node: Node, request: u64, command: &Command, answer: &Answer) {
        let (asked, is_read) = (call(command.etcd()), command.is_read());
        let answered = Answered { node, request, asked, is_read, answer };
        if self.is_mixed {
            let (cluster, results) = self.of_mut(node);
            cluster.every.loss.answered(&cluster.facts, &answered, results);
        }
        self.check(node, |every, facts, results| every.answered(facts, &answered, results));
    }

    fn ended(&mut self, operation: &Operation, answer: &Answer) {
        let Operation { node, request, started_ns, ref command, .. } = *operation;
        let ended = Ended { node, request, command: command.etcd(), started_ns, answer };
        self.check(node, |every, facts, results| every.ended(facts, &ended, results));
    }

    fn watch_opened(&mut self, opened: WatchOpened<'_>) {
        self.lineage.watch(opened.watcher, opened.node, opened.from_revision);
        self.streams.insert(opened.watcher, (opened.stream, opened.node));
        self.check(opened.node, |every, _, _| every.watch_opened(opened));
    }

    fn sent_on_stream(&mut self, stream: u64, node: Node, command: &Command) {
        let applied = self.of(node).facts.shadows.of(node).now.applied;
        self.external.sent(stream, node, command.etcd(), applied);
    }

    fn received_on_stream(&mut self, stream: u64, answer: &WatchAnswer) {
        let (Some(node), response) = (self.external.server(stream), answer.etcd()) else { return };
        if !response.created {
            self.check(node, |every, facts, results| {
                every.watch_received(facts, stream, response, results);
            });
        } else if let Some((create, applied)) = &self.external.created(stream) {
            let watch = ExternalWatch { node, stream, create, response, applied: *applied };
            self.check(node, |every, facts, results| every.external_watch(facts, &watch, results));
        }
    }

    fn watch_closed(&mut self, stream: u64) {
        self.external.close(stream);
        self.clusters.values_mut().for_each(|cluster| cluster.every.watch_closed(stream));
    }

    fn watch_received(&mut self, stream: u64, answer: &WatchAnswer) {
        let response = answer.etcd();
        let found = self.streams.values().find(|(open, _)| *open == stream).copied();
        if let Some((_, node)) = found {
            self.check(node, |every, facts, results| {
                every.watch_received(facts, stream, response, results);
            });
        }
    }

    /// Runs the end-of-run checks once.
    fn finish(&mut self, machines: &[Machine]) {
        if std::mem::replace(&mut self.is_finished, true) || self.is_mixed {
            return;
        }
        for (number, cluster) in self.clusters.iter_mut() {
            let own: Vec<Machine> = machines
                .iter()
                .filter(|one| self.lineage.of(one.node()) == *number)
                .cloned()
                .collect();
            cluster.check(&mut self.results, |every, facts, results| {
                every.at_end(facts, &own, results);
            });
        }
    }

    // ---- queries ----

    fn origin(&self, machine: &Machine) -> Origin {
        self.lineage.origin(machine)
    }

    fn lost_writes(&self, node: Node) -> Vec<LostWrite> {
        let history = self.lineage.of(node);
        let left_out = self
            .results
            .writes()
            .filter(|write| !self.lineage.has(history, (write.history, write.revision)));
        let left_out = left_out.map(|write| {
            write.lost(self.lineage.fork_without(history, (write.history, write.revision)))
        });
        self.results.destroyed().map(|write| write.lost(None)).chain(left_out).collect()
    }

    fn has_write(&self, origin: Origin, write: &LostWrite) -> bool {
        let has = |history| self.lineage.has(history, (write.history, write.revision));
        write.revision <= origin.revision && origin.history.is_some_and(has)
    }

    fn skipped_revisions(&self, watcher: u64) -> Option<RangeInclusive<i64>> {
        self.lineage.skipped(watcher)
    }

    /// The term of a server's entry at an index. For a server that is down, uses its last known log.
    fn term_of(&self, node: Node, index: u64) -> Option<u64> {
        let shadows = &self.of(node).facts.shadows;
        shadows.term(&shadows.of(node).log, index)
    }

    fn took_effect(&self, request: u64) -> bool {
        let placed =
            self.clusters.values().find_map(|cluster| cluster.facts.replay.placed(request));
        placed.is_some_and(|placed| placed.effect.modified)
    }

    fn needs_removed_member(&self) -> bool {
        self.clusters.values().all(Cluster::needs_removed_member)
    }

    fn linearizable(&self) -> Result<(), Phrase> {
        self.clusters.values().try_for_each(Cluster::linearizable)
    }
}
