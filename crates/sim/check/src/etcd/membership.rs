//! Checks the membership change invariants: C1, C2, C5 and C6.

use etcd::server::{ServerEvent as EtcdEvent, View};
use ordered::Map;
use phrase::say;
use raft::{ConfState, MessageType};
use sim_core::base::Node;
use sim_core::invariant::Invariant;
use sim_core::machine::Machine;

use super::facts::configurations::Configurations;
use super::facts::shadow::{Shadow, view};
use super::facts::{Facts, StepChanges};
use super::{Check, Received, Step, describe};
use crate::CheckResults;

/// The state of the membership checks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Membership {
    /// The last index that the leader of a term inherited.
    inherited: Map<u64, u64>,
}

impl Check for Membership {
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        changes: &StepChanges,
        results: &mut CheckResults,
    ) {
        let shadow = facts.shadows.of(step.node);
        if let Some(index) = changes.entered {
            came_into_force(step.node, index, facts, results);
        }
        self.proposes(shadow, step.machine, results);
        let is_installed = |event: &EtcdEvent| matches!(event, EtcdEvent::SnapshotInstalled { .. });
        if step.events().any(is_installed) {
            installed(facts, shadow, step.machine, results);
        }
        for (_, message) in step.messages() {
            if let Some(snapshot) = message.snapshot() {
                leaves(shadow.node, snapshot, facts, results);
            }
        }
    }

    /// Checks C6: a removed server's vote request must not raise the term of a server that has a leader.
    fn received(&mut self, facts: &Facts, received: &Received, results: &mut CheckResults) {
        let Received { from, to, msg_type } = *received;
        let is_campaign = matches!(msg_type, MessageType::Vote | MessageType::PreVote);
        let shadow = facts.shadows.of(to);
        if !is_campaign || !shadow.is_up {
            return;
        }
        let member = facts.shadows.of(from).member_id;
        let Some(removal) = known_removal(&facts.configurations, member, shadow.now.applied) else {
            return;
        };
        let (before, now) = (shadow.before, shadow.now);
        let leader = facts.shadows.of_member(before.lead).filter(|leader| leader.now.leads());
        let Some(leader) = leader else { return };
        if now.term == before.term {
            return results.exercised(Invariant::C6);
        }
        let detail = say!(
            "removed member {from} campaigned and moved {to} from term {0} to term {2}, although leader {1} was active",
            before.term,
            leader.node,
            now.term
        );
        results.violated(Invariant::C6, &[from, to, leader.node], removal, &[], detail);
    }
}

impl Membership {
    /// Checks C2 until a leader has committed its inherited entries. Until then, the leader replaces a proposed change
    /// with an empty entry.
    fn proposes(&mut self, shadow: &Shadow, machine: &Machine, results: &mut CheckResults) {
        let (before, now, node) = (shadow.before, shadow.now, shadow.node);
        if !now.leads() {
            return;
        }
        let inherited = *self.inherited.get_or_insert_with(now.term, || {
            let own = |index: &u64| shadow.log.term(*index) == now.term;
            let count = (1..=shadow.log.last_index()).rev().take_while(own).count() as u64;
            shadow.log.last_index() - count
        });
        let leads_on = before.leads() && before.term == now.term;
        if !leads_on || before.commit >= inherited {
            return;
        }
        for index in before.last_index + 1..=now.last_index {
            if !shadow.log.get(index).is_some_and(|entry| entry.is_change) {
                let entries = view(machine).map(|view| view.entries(index..index + 1));
                if entries.is_some_and(|entries| entries.iter().all(|one| one.data.is_empty())) {
                    results.exercised(Invariant::C2);
                }
                continue;
            }
            // For raft, an entry is applied once it is handed to the store, which may be busy. So compare the commit
            // index. A commit in this step may have preceded the proposal.
            results.check(Invariant::C2, now.commit >= inherited, &[node], index, || {
                say!(
                    "{node}, leader in term {}, proposed a membership change in entry {index} with commit index \
                     {}; it inherited entries up to {inherited}",
                    now.term,
                    now.commit
                )
            });
        }
    }
}

/// Checks C1: the quorums of consecutive configurations intersect.
fn came_into_force(node: Node, index: u64, facts: &Facts, results: &mut CheckResults) {
    let Facts { shadows, configurations, .. } = facts;
    let (before, now) = (configurations.change_at(index - 1), configurations.at(index));
    // The initial members are added one by one during bootstrap, before the cluster exists.
    let (Some((since, before)), Some(conf)) = (before, now) else { return };
    // After a resume, a server replays many old changes in one step, and the configurations between them are unknown.
    let may_be_change =
        |between| shadows.of(node).log.get(between).is_none_or(|entry| entry.is_change);
    if facts.is_resumed && (since + 1..index).any(may_be_change) {
        return;
    }
    results.check(Invariant::C1, intersect(before, conf), &[node], index, || {
        let (before, now) = (describe::members(shadows, before), describe::members(shadows, conf));
        say!("entry {index} changed the configuration from {before} to {now}")
    });
}

/// Checks C5 for a received snapshot. Only the leader has the entry, since the receiver never wrote it.
fn installed(facts: &Facts, shadow: &Shadow, machine: &Machine, results: &mut CheckResults) {
    let (node, applied) = (shadow.node, shadow.now.applied);
    let conf = view(machine).and_then(View::conf_state);
    let expected = facts.configurations.change_at(applied);
    let (Some((change, expected)), Some(conf)) = (expected, conf) else { return };
    let leader = facts.shadows.of_member(shadow.now.lead).map_or(node, |leader| leader.node);
    results.check(Invariant::C5, conf.is_equivalent(expected), &[node, leader], change, || {
        let has = describe::members(&facts.shadows, &conf);
        let expected = describe::members(&facts.shadows, expected);
        say!(
            "{node} installed a snapshot and has configuration {has} at entry {applied}; expected {expected}"
        )
    });
}

/// Checks C5 for a snapshot that is being sent.
fn leaves(node: Node, snapshot: &raft::Snapshot, facts: &Facts, results: &mut CheckResults) {
    let (index, conf) = (snapshot.metadata.index, &snapshot.metadata.conf_state);
    let Some((change, expected)) = facts.configurations.change_at(index) else { return };
    results.check(Invariant::C5, conf.is_equivalent(expected), &[node], change, || {
        let has = describe::members(&facts.shadows, conf);
        let expected = describe::members(&facts.shadows, expected);
        say!("the snapshot at entry {index} has configuration {has}; expected {expected}")
    });
}

/// The entry that removed a member, as seen by a server with this applied index. A member that joined after that index
/// is unknown to the server, but not removed.
fn known_removal(configurations: &Configurations, member: u64, applied: u64) -> Option<u64> {
    let entry = configurations.removal_of(member);
    (1..=applied).contains(&entry).then_some(entry)
}

/// Whether every quorum of one configuration overlaps every quorum of the other.
fn intersect(one: &ConfState, other: &ConfState) -> bool {
    let halves = |conf: &ConfState| [conf.voters.clone(), conf.voters_outgoing.clone()];
    let majorities_meet = |one: &[u64], other: &[u64]| {
        let quorum = |voters: &[u64]| voters.len() / 2 + 1;
        let all: ordered::Set<u64> = one.iter().chain(other).copied().collect();
        !one.is_empty() && !other.is_empty() && quorum(one) + quorum(other) > all.len()
    };
    halves(one).iter().any(|one| halves(other).iter().any(|other| majorities_meet(one, other)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn configurations_whose_quorums_need_not_meet_break_c1() {
        let follow_one_another = |before: &[u64], after: &[u64]| {
            let confs = [before, after].map(ConfState::of_voters);
            let configurations = Configurations::of_history((4..).zip(confs));
            let facts = Facts { configurations, ..Facts::new(&[]) };
            let mut results = CheckResults::new();
            came_into_force(Node(1), 5, &facts, &mut results);
            results.is_broken(Invariant::C1)
        };
        assert!(!follow_one_another(&[1, 2, 3], &[1, 2, 3, 4]), "one more at a time");
        assert!(follow_one_another(&[1, 2, 3], &[1, 4, 5]), "two at once");
        assert!(follow_one_another(&[1, 2], &[3]), "others altogether");
    }

    #[test]
    fn who_joined_later_than_a_server_knows_was_not_removed() {
        let confs = [&[1, 2, 3][..], &[1, 2, 3, 4], &[2, 3, 4]].map(ConfState::of_voters);
        let history = Configurations::of_history((4..).zip(confs));
        assert_eq!(known_removal(&history, 4, 4), None, "it joined in entry 5");
        assert_eq!(known_removal(&history, 1, 5), None, "its removal is yet to come");
        assert_eq!(known_removal(&history, 1, 6), Some(6));
    }
}
