//! The checks of the servers that share one [history](super::lineage).

use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::invariant::{Invariant, InvariantGroup, State};
use sim_core::machine::{Excuse, Machine};
use sim_core::scenario::Target;

use super::explain::explain;
use super::facts::configurations::has_quorum;
use super::facts::log::Log;
use super::facts::shadow::Shadow;
use super::group::Step;
use super::{Every, Facts, invariants};
use crate::{CheckResults, FaultFreeServers};

/// The facts about one history, and the state of each check.
#[derive(Clone)]
pub(super) struct Cluster {
    pub(super) facts: Facts,
    pub(super) every: Every,
}

impl Cluster {
    pub(super) fn check(
        &mut self,
        results: &mut CheckResults,
        run: impl FnOnce(&mut Every, &Facts, &mut CheckResults),
    ) {
        run(&mut self.every, &self.facts, results);
        if results.has_unexplained() {
            results.explain(&|violation| explain(violation, &self.facts));
        }
    }

    pub(super) fn booted(&mut self, machine: &Machine, now_ns: u64) {
        let (node, boots) = (machine.node(), machine.boots());
        let (start, its) = (say!("boot {boots} of {node}"), vec![Target::Node(node)]);
        self.facts.past.push(now_ns, start, its, None);
        self.facts.shadows.booted(machine);
        self.every.disturbed();
    }

    pub(super) fn add_excuse(&mut self, node: Node, excuse: Excuse) {
        let shadow = self.facts.shadows.of_mut(node);
        if !shadow.excuses.contains(&excuse) {
            shadow.excuses.push(excuse);
        }
        self.every.disturbed();
    }

    pub(super) fn stopped(&mut self, node: Node, has_power: bool) {
        self.facts.shadows.of_mut(node).stopped(has_power);
        self.every.stopped(node);
        self.every.disturbed();
    }

    /// A server has lost the contents of its disk.
    pub(super) fn wiped(&mut self, node: Node, results: &mut CheckResults) {
        // The disk of a removed member holds nothing that the cluster relies on.
        if self.facts.configurations.has_member(self.facts.shadows.of(node).member_id) {
            results.disk_wiped(node);
        }
        self.add_excuse(node, Excuse::Lost);
        self.facts.shadows.of_mut(node).durable = Log::default();
    }

    pub(super) fn stepped(&mut self, step: &Step<'_>, results: &mut CheckResults) {
        let Some(changes) = self.facts.follow(step, results.now_ns) else { return };
        if let Some(why) = changes.lost {
            for invariant in invariants().into_iter().filter(|invariant| needs_replay(*invariant)) {
                results.inconclusive(invariant, why.into());
            }
        }
        self.check(results, |every, facts, results| every.stepped(facts, step, &changes, results));
    }

    /// Whether these servers can decide the leadership on their own. They cannot in two cases:
    ///
    /// - They follow a leader outside the group.
    /// - There is no leader, and a server that campaigns without pre-vote (`hasty`) cannot win. Whenever that server
    ///   times out first, it resets the other servers' election timers.
    pub(super) fn is_on_its_own(&self, quorum: &[Node], without_pre_vote: &[Node]) -> bool {
        let of = |nodes: &[Node]| nodes.iter().map(|node| self.facts.shadows.of(*node)).collect();
        let (shadows, without_pre_vote): (Vec<&Shadow>, Vec<&Shadow>) =
            (of(quorum), of(without_pre_vote));
        let mut leads: Vec<u64> = shadows.iter().map(|shadow| shadow.now.lead).collect();
        // Each lookup of a leader passes all servers, so large clusters need this.
        leads.dedup();
        let is_another = |id: &u64| *id != 0 && shadows.iter().all(|one| one.member_id != *id);
        let leads_from_outside = |id: &u64| {
            is_another(id) && self.facts.shadows.of_member(*id).is_some_and(|one| one.now.leads())
        };
        let log_end = |shadow: &Shadow| (shadow.now.last_term, shadow.now.last_index);
        let newest = without_pre_vote.iter().map(|shadow| log_end(shadow)).max();
        let is_led = shadows.iter().any(|shadow| shadow.now.leads());
        let all_could_win = without_pre_vote.iter().all(|shadow| Some(log_end(shadow)) == newest);
        !leads.iter().all(is_another)
            && !leads.iter().any(leads_from_outside)
            && (is_led || all_could_win)
    }

    /// Takes the fault-free servers, and determines whether they are a quorum.
    pub(super) fn check_liveness(&mut self, alone: FaultFreeServers, results: &mut CheckResults) {
        let FaultFreeServers { quorum, .. } = &alone;
        let Facts { shadows, configurations, .. } = &self.facts;
        // A learner cannot campaign, and cannot tell the voters about a later configuration.
        let voters = quorum.iter().filter(|node| !self.is_learner(shadows.of(**node)));
        let best = voters.max_by_key(|node| shadows.of(**node).now.applied);
        let conf = best.and_then(|node| configurations.of(*node));
        let is_in = |shadow: &Shadow| quorum.contains(&shadow.node);
        let is_quorum = conf.is_some_and(|conf| has_quorum(shadows, conf, is_in));
        let alone =
            if is_quorum { alone } else { FaultFreeServers { quorum: Vec::new(), ..alone } };
        self.check(results, |every, facts, results| every.fault_free(facts, &alone, results));
    }

    /// Whether a server is a learner in its own configuration.
    fn is_learner(&self, shadow: &Shadow) -> bool {
        self.facts
            .configurations
            .of(shadow.node)
            .is_some_and(|conf| conf.learners.contains(&shadow.member_id))
    }

    /// Whether no leader can be elected any more, because all running voters need the vote of a removed member. They
    /// never learned that the removal was committed. Real clusters get stuck in the same way.
    pub(super) fn needs_removed_member(&self) -> bool {
        let Facts { shadows, configurations, .. } = &self.facts;
        let is_member = |shadow: &Shadow| configurations.has_member(shadow.member_id);
        let needs_others = |shadow: &Shadow| {
            let conf = configurations.of(shadow.node);
            conf.is_some_and(|conf| !has_quorum(shadows, conf, is_member))
        };
        let mut members = shadows
            .iter()
            .filter(|shadow| shadow.is_up && is_member(shadow) && !self.is_learner(shadow));
        let first = members.next();
        first.is_some_and(needs_others) && members.all(needs_others)
    }

    /// Whether the client history so far is linearizable.
    pub(super) fn linearizable(&self) -> Result<(), Phrase> {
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
