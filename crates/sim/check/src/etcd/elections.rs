//! Checks the election invariants: R1, R4, R8, R11, C3 and C4.

use disk::Disk;
use ordered::Map;
use phrase::say;
use raft::{ConfState, HardState, MessageType};
use sim_core::base::{Node, Role};
use sim_core::engine::etcd::LOG_DIR;
use sim_core::invariant::{DiskRange, Invariant};
use sim_core::machine::Excuse;

use super::facts::durable::{self, WalPosition};
use super::facts::shadow::{RaftState, Shadow, Shadows, view};
use super::facts::{Facts, StepChanges};
use super::{Check, Received, Step};
use crate::CheckResults;

/// A vote that was granted.
#[derive(Clone, Copy, Debug)]
struct Vote {
    by: Node,
    to: Node,
    /// Term and index of the voter's last entry.
    last: (u64, u64),
}

/// The state of the election checks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Elections {
    leaders: Map<u64, Node>,
    /// Votes by term and member ID. A machine with a new disk counts as a different voter.
    votes: Map<(u64, u64), Vote>,
    /// The term and index of each candidate's last entry when it campaigned, by term and candidate.
    candidates: Map<(u64, Node), (u64, u64)>,
    /// Each member's last hard state that is known to be durable.
    durable: Map<u64, HardState>,
}

impl Check for Elections {
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        _: &StepChanges,
        results: &mut CheckResults,
    ) {
        let shadow = facts.shadows.of(step.node);
        if shadow.recovered.is_some() {
            self.recovered(shadow, recovered_state(step), step.disk(), results);
        }
        for (to, message) in step.messages() {
            self.sent(&facts.shadows, shadow, to, message, step, results);
        }
        let (before, now) = (shadow.before, shadow.now);
        if now.leads() && !(before.leads() && before.term == now.term) {
            self.leads(shadow, results);
            leader_is_complete(&facts.shadows, shadow, results);
            self.elected(shadow, facts.configurations.of(step.node), results);
        }
        let campaigns = |role| matches!(role, Role::Candidate | Role::PreCandidate);
        if campaigns(now.role) && (now.role, now.term) != (before.role, before.term) {
            campaigned(shadow, results);
        }
    }

    /// C3: the target of a leadership transfer campaigns at once, unless it has an unapplied membership change.
    fn received(&mut self, facts: &Facts, received: &Received, results: &mut CheckResults) {
        let shadow = facts.shadows.of(received.to);
        let is_handed_over = received.msg_type == MessageType::TimeoutNow;
        if is_handed_over && unapplied_change(shadow, shadow.before).is_some() {
            results.exercised(Invariant::C3);
        }
    }
}

impl Elections {
    /// Checks R1: a term has at most one leader.
    fn leads(&mut self, shadow: &Shadow, results: &mut CheckResults) {
        let (term, node) = (shadow.now.term, shadow.node);
        let first = *self.leaders.get_or_insert_with(term, || node);
        results.check(Invariant::R1, first == node, &[first, node], 0, || {
            say!("{first} and {node} are both leader in term {term}")
        });
    }

    /// Checks a new leader's votes: R11 and C4.
    fn elected(&mut self, shadow: &Shadow, conf: Option<&ConfState>, results: &mut CheckResults) {
        let (term, node) = (shadow.now.term, shadow.node);
        let Some(own) = self.candidates.get(&(term, node)).copied() else { return };
        let mut granted = vec![shadow.member_id];
        for ((_, id), vote) in self.votes.range((term, 0)..=(term, u64::MAX)) {
            let voter = vote.by;
            if vote.to != node || voter == node {
                continue;
            }
            granted.push(*id);
            results.check(Invariant::R11, own >= vote.last, &[node, voter], own.1, || {
                let ((own_term, own_index), (term_of, index_of)) = (own, vote.last);
                say!(
                    "{node} won term {term} with last entry {own_term}/{own_index} (term/index), but its voter \
                     {voter} had {term_of}/{index_of}"
                )
            });
        }
        let Some(conf) = conf else { return };
        let wins = |voters: &[u64]| {
            let yes = voters.iter().filter(|id| granted.contains(id)).count();
            voters.is_empty() || yes > voters.len() / 2
        };
        let holds = wins(&conf.voters) && wins(&conf.voters_outgoing);
        results.check(Invariant::C4, holds, &[node], 0, || {
            say!("{node} became leader in term {term} without a quorum of votes")
        });
    }

    /// Checks R8: a restart restores the durable term and vote, unless the disk lost data.
    fn recovered(
        &mut self,
        shadow: &Shadow,
        has: HardState,
        disk: &Disk,
        results: &mut CheckResults,
    ) {
        let Some(had) = self.durable.remove(&shadow.member_id) else { return };
        let keeps_vote = had.vote == 0 || has.vote == had.vote;
        let holds = has.term > had.term || has.term == had.term && keeps_vote;
        let is_excused = shadow.excuses.contains(&Excuse::Lost);
        let record = || hard_state_record(shadow.node, disk);
        results.check_with_record(
            Invariant::R8,
            holds || is_excused,
            &[shadow.node],
            record,
            || {
                let describe = |state: HardState| say!("term {} vote {:x}", state.term, state.vote);
                say!(
                    "{} had persisted {} but restarted with {}",
                    shadow.node,
                    describe(had),
                    describe(has)
                )
            },
        );
    }

    /// Checks R8 for an outgoing message, and records the votes that R11 needs.
    fn sent(
        &mut self,
        shadows: &Shadows,
        shadow: &Shadow,
        to: Node,
        message: &raft::Message,
        step: &Step<'_>,
        results: &mut CheckResults,
    ) {
        let (node, term) = (shadow.node, message.term);
        if message.msg_type == MessageType::Vote {
            self.candidates.insert((term, node), (message.log_term, message.index));
        }
        let is_vote = message.msg_type == MessageType::VoteResp && !message.reject;
        let of_other_term =
            matches!(message.msg_type, MessageType::PreVote | MessageType::PreVoteResp);
        if term == 0 || of_other_term {
            return;
        }
        let record = || hard_state_record(node, step.disk());
        if is_vote {
            let last = (shadow.before.last_term, shadow.before.last_index);
            let vote = Vote { by: node, to, last };
            let first = *self.votes.get_or_insert_with((term, shadow.member_id), || vote);
            let nodes = [node, first.to, to];
            results.check_with_record(Invariant::R8, first.to == to, &nodes, record, || {
                say!("{node} voted for both {} and {to} in term {term}", first.to)
            });
        }
        let is_needed = |state: &HardState| {
            state.term >= term && (!is_vote || state.term > term || is_for(shadows, state, to))
        };
        let known = self.durable.get_or_default(shadow.member_id);
        if is_needed(known) {
            return;
        }
        *known = durable::hard_state(step.disk()).map_or_else(HardState::default, |one| one.0);
        results.check_with_record(Invariant::R8, is_needed(known), &[node, to], record, || {
            let (msg_type, HardState { term: has, vote, .. }) = (message.msg_type, known);
            say!(
                "{node} sent {msg_type} for term {term} to {to}, but has persisted term {has} and a vote for {}",
                shadows.of_member(*vote).map_or_else(
                    || say!("no server" => "nobody"),
                    |shadow| shadow.node.to_string().into()
                )
            )
        });
    }
}

/// Finds the WAL record with a server's durable term and vote.
fn hard_state_record(node: Node, disk: &Disk) -> Option<DiskRange> {
    let (_, WalPosition { segment, offset, length }) = durable::hard_state(disk)?;
    Some(DiskRange { node, file: format!("{LOG_DIR}/{segment}"), offset, length })
}

/// Checks R4, if some server lacks entries that the leader must have.
fn leader_is_complete(shadows: &Shadows, shadow: &Shadow, results: &mut CheckResults) {
    let (term, node) = (shadow.now.term, shadow.node);
    let earlier = shadows.marks.iter().filter(|(_, of_term)| *of_term < term);
    let last = earlier.map(|(index, _)| *index).max().filter(|index| *index > 0);
    let Some(index) = last else { return };
    let holds = shadow.log.agrees(&shadows.committed, index);
    let lacks = |one: &Shadow| one.is_up && !one.log.agrees(&shadows.committed, index);
    if holds && !shadows.iter().any(lacks) {
        return;
    }
    results.check(Invariant::R4, holds, &[node], index, || {
        let has = shadow.log.term(index);
        let committed = shadows.committed.term(index);
        say!(
            "{node} is leader in term {term} without committed entry {index} (term {committed}); its log has {} there",
            if has == 0 { say!("no entry") } else { say!("a term {has} entry") }
        )
    });
}

fn recovered_state(step: &Step<'_>) -> HardState {
    view(step.machine).map_or_else(HardState::default, |view| HardState {
        term: view.term(),
        vote: view.vote(),
        commit: 0,
    })
}

fn is_for(shadows: &Shadows, state: &HardState, to: Node) -> bool {
    state.vote == shadows.of(to).member_id
}

/// Checks C3 for a server that campaigns. `received` handles a server that is told to campaign and does not.
fn campaigned(shadow: &Shadow, results: &mut CheckResults) {
    let (node, now) = (shadow.node, shadow.now);
    if let Some(index) = unapplied_change(shadow, now) {
        let detail = say!(
            "{node} campaigned in term {} before applying the committed membership change in entry {index}",
            now.term
        );
        results.violated(Invariant::C3, &[node], index, &[], detail);
    }
}

/// The index of the first membership change that a server knew was committed but had not applied.
fn unapplied_change(shadow: &Shadow, stand: RaftState) -> Option<u64> {
    let is_change = |index: &u64| shadow.log.get(*index).is_some_and(|entry| entry.is_change);
    (stand.applied + 1..=stand.commit).find(is_change)
}

#[cfg(test)]
mod tests {
    use sim::world::World;
    use sim_core::base::SECOND_NS;
    use sim_core::invariant::Violation;
    use sim_core::scenario::ClusterSpec;

    use super::*;

    fn shadows() -> Shadows {
        Shadows::new(World::new(ClusterSpec::default()).machines())
    }

    fn violated(results: &CheckResults) -> Vec<Invariant> {
        results.violations().iter().map(|one| one.invariant).collect()
    }

    #[test]
    fn a_campaign_before_a_committed_change_is_applied_breaks_c3() {
        let mut shadow = shadows().of(Node(1)).clone();
        let change = raft::EntryType::ConfChange;
        shadow.log.push(&raft::Entry {
            entry_type: change,
            term: 1,
            index: 1,
            ..Default::default()
        });
        let mut campaigns = |applied| {
            shadow.now =
                RaftState { role: Role::Candidate, commit: 1, applied, ..RaftState::default() };
            let mut results = CheckResults::new();
            campaigned(&shadow, &mut results);
            violated(&results)
        };
        assert_eq!(campaigns(1), [], "it knows who the members are");
        assert_eq!(campaigns(0), [Invariant::C3], "it does not");
    }

    #[test]
    fn a_term_or_a_vote_that_comes_back_older_breaks_r8() {
        let mut world = World::new(ClusterSpec::default());
        world.run_until(3 * SECOND_NS);
        let disk = &world.machine(Node(1)).disk;
        let shadow = &shadows().of(Node(1)).clone();
        let comes_back = |term, vote| {
            let (mut elections, mut results) = (Elections::default(), CheckResults::new());
            let had = HardState { term: 3, vote: 2, commit: 0 };
            elections.durable.insert(shadow.member_id, had);
            elections.recovered(shadow, HardState { term, vote, commit: 0 }, disk, &mut results);
            let names_record = |one: &Violation| one.records[0].file.starts_with(LOG_DIR);
            assert!(results.violations().iter().all(names_record), "where the vote stands");
            violated(&results)
        };
        assert_eq!([comes_back(3, 2), comes_back(4, 0)], [[], []], "as it was, or newer");
        for (term, vote) in [(2, 2), (3, 0), (3, 1)] {
            assert_eq!(comes_back(term, vote), [Invariant::R8], "term {term} vote {vote}");
        }
    }

    #[test]
    fn a_leader_by_the_vote_of_a_learner_breaks_c4() {
        let mut shadows = shadows();
        let (leader, voter) = (Node(1), Node(2));
        let member_id = |shadows: &Shadows, node| shadows.of(node).member_id;
        shadows.of_mut(leader).now =
            RaftState { role: Role::Leader, term: 2, ..RaftState::default() };
        let mut elections = Elections::default();
        elections.candidates.insert((2, leader), (1, 1));
        let vote = Vote { by: voter, to: leader, last: (1, 1) };
        elections.votes.insert((2, member_id(&shadows, voter)), vote);
        let mut elected = |conf: &ConfState| {
            let mut results = CheckResults::new();
            elections.elected(shadows.of(leader), Some(conf), &mut results);
            violated(&results)
        };
        let ids = [1, 2, 3].map(|number| member_id(&shadows, Node(number)));
        let voters = ConfState { voters: ids.to_vec(), ..ConfState::default() };
        assert_eq!(elected(&voters), [], "two of three");
        let (voters, learners) = (vec![ids[0], ids[2]], vec![ids[1]]);
        let with_learner = ConfState { voters, learners, ..ConfState::default() };
        assert_eq!(elected(&with_learner), [Invariant::C4], "one of two, and a learner");
    }
}
