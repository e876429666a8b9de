//! Checks liveness. After a while, a quorum that is running, connected and fault-free must meet these conditions:
//!
//! - It has a leader that commits in its own term.
//! - The entries that the leader had a while ago are committed, and applied by all its followers.
//! - If clients write, some write gets a response, and no write waits longer than two elections.
//!
//! The timer restarts at every disturbance and at every leadership transfer that a client requests. Servers and links
//! outside the quorum may stay broken. Under a partial partition, a new leader may be connected to different servers.
//! That does not count as a disturbance, so the check finds leaders that depose each other forever.
//!
//! A server serves clients only after it has published its name. It retries publishing after a request timeout, which
//! may be longer than the quorum's deadline. Requests that wait for this are not counted.

use etcd::request::{Request, RequestError};
use etcd::server::ServerEvent as EtcdEvent;
use ordered::Set;
use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::engine::etcd::Command;
use sim_core::engine::{AnswerBody, ClientError};
use sim_core::fault::PATIENCE_ELECTIONS;
use sim_core::invariant::Invariant;
use sim_core::machine::Certainty;

use super::facts::shadow::{Shadow, Shadows};
use super::facts::{Facts, StepChanges};
use super::group::call_unless_put;
use super::{Check, Ended, FaultFreeServers, RequestSent, Step};
use crate::CheckResults;

/// The election timeouts allowed for a leader change: up to two until a server campaigns, and two more for each split
/// vote. Two servers without pre-vote can split the vote twice.
const SETTLING_ELECTIONS: u64 = 6;
/// The election timeouts within which an undisturbed leader must respond to a write.
const ANSWER_ELECTIONS: u64 = 2;

/// The state of the liveness check.
#[derive(Clone, Debug, Default)]
pub(crate) struct Liveness {
    quorum: Vec<Node>,
    /// The start of the quorum's fault-free period. `last_index` is the log length at that time.
    since_ns: u64,
    last_index: u64,
    /// The leader and its term.
    leading: Option<(Node, u64)>,
    leading_since_ns: u64,
    /// The time from which elections are over and writes must get a response.
    serves_since_ns: u64,
    /// The time allowed for a response from then on.
    answers_ns: u64,
    /// Whether a write sent after that time got a response. `unserved` is the first write that did not.
    is_served: bool,
    unserved: Option<u64>,
    /// The first write that timed out although others got a response. A later write may unblock such a write.
    hung: Option<u64>,
    /// Servers that serve clients.
    serving: Set<Node>,
}

impl Check for Liveness {
    fn stepped(&mut self, _: &Facts, step: &Step<'_>, _: &StepChanges, _: &mut CheckResults) {
        if step.events().any(|event| *event == EtcdEvent::Ready) {
            self.serving.insert(step.node);
        }
    }

    fn stopped(&mut self, node: Node) {
        self.serving.remove(&node);
    }

    fn fault_free(&mut self, facts: &Facts, alone: &FaultFreeServers, results: &mut CheckResults) {
        let (shadows, patience_ns) = (&facts.shadows, alone.patience_ns);
        let begins = self.quorum.is_empty();
        if alone.quorum != self.quorum {
            self.quorum.clone_from(&alone.quorum);
        }
        if self.quorum.is_empty() {
            return;
        }
        if begins {
            self.begin(shadows, results.now_ns);
            return;
        }
        let leader = self.quorum.iter().map(|node| shadows.of(*node)).find(|one| one.now.leads());
        self.follow(leader, results.now_ns, patience_ns);
        if results.now_ns < self.due_ns(patience_ns) {
            return;
        }
        let stuck = match leader {
            None => Some(say!("there is no leader")),
            Some(leader) => self.stuck(leader, shadows),
        };
        let since = sim_core::base::print_time(self.since_ns);
        match stuck {
            None => results.exercised(Invariant::Liveness),
            Some(stuck) => {
                let detail = say!("no faults since {since}, but {stuck}");
                let request = self.hung.filter(|_| self.is_served).or(self.unserved);
                results.violated(Invariant::Liveness, &self.quorum, 0, request.as_slice(), detail);
            }
        }
        self.begin(shadows, results.now_ns);
    }

    fn asked(&mut self, _: &Facts, asked: &RequestSent<'_>) {
        if matches!(call_unless_put(asked.command), Some(Request::MoveLeader { .. })) {
            self.disturbed();
        }
    }

    /// Any response counts, including an error. A lost or dropped request has no response.
    fn ended(&mut self, facts: &Facts, ended: &Ended<'_>, results: &mut CheckResults) {
        let writes =
            matches!(ended.command, Command::Put(_) | Command::Delete(_) | Command::Txn(_));
        let is_late = ended.started_ns >= self.serves_since_ns;
        let is_asked = self.quorum.contains(&ended.node) && self.serving.contains(&ended.node);
        // A removed member serves until a delay has passed on its clock, which can stand still.
        let is_removed = || facts.configurations.is_removed(facts.shadows.of(ended.node).member_id);
        if !writes || !is_late || !is_asked || is_removed() {
            return;
        }
        let is_dropped = matches!(
            &ended.answer.body,
            AnswerBody::Unavailable(ClientError::Etcd(RequestError::ProposalDropped))
        );
        if is_dropped || ended.answer.certainty == Certainty::Unknown {
            self.unserved.get_or_insert(ended.request);
            if results.now_ns >= ended.started_ns + self.answers_ns {
                self.hung.get_or_insert(ended.request);
            }
        } else {
            self.is_served = true;
        }
    }

    fn disturbed(&mut self) {
        self.quorum.clear();
    }
}

impl Liveness {
    fn follow(&mut self, leader: Option<&Shadow>, now_ns: u64, patience_ns: u64) {
        let leading = leader.map(|leader| (leader.node, leader.now.term));
        if leading != self.leading {
            (self.leading, self.leading_since_ns) = (leading, now_ns);
            self.last_index = leader.map_or(0, |leader| leader.now.last_index);
            (self.is_served, self.unserved, self.hung) = (false, None, None);
        }
        let begins_ns = self.since_ns.max(self.leading_since_ns);
        self.serves_since_ns = begins_ns + settling_ns(patience_ns);
        self.answers_ns = patience_ns / PATIENCE_ELECTIONS * ANSWER_ELECTIONS;
    }

    /// The deadline for progress. If the leader has just transferred leadership or stepped down, the deadline allows
    /// for elections, but not repeatedly.
    fn due_ns(&self, patience_ns: u64) -> u64 {
        let due_ns = self.since_ns + patience_ns;
        let settled_ns = self.leading_since_ns + settling_ns(patience_ns);
        due_ns.max(settled_ns.min(due_ns + patience_ns))
    }

    fn stuck(&self, leader: &Shadow, shadows: &Shadows) -> Option<Phrase> {
        let (now, node) = (leader.now, leader.node);
        if leader.log.term(now.commit) != now.term {
            return Some(say!("leader {node} has committed nothing in term {}", now.term));
        }
        if now.commit < self.last_index {
            return Some(say!("{node} has not committed entry {}", self.last_index));
        }
        let follows = |one: &&Shadow| one.now.term == now.term && one.now.lead == now.lead;
        let all = self.quorum.iter().map(|node| shadows.of(*node)).filter(follows);
        if let Some(behind) = all.into_iter().find(|one| one.now.applied < self.last_index) {
            return Some(say!("{} has not applied entry {}", behind.node, self.last_index));
        }
        if let Some(hung) = self.hung.filter(|_| self.is_served) {
            return Some(say!("leader {node} serves other requests but not request {hung}"));
        }
        let unserved = self.unserved.filter(|_| !self.is_served)?;
        Some(say!("leader {node} completes no writes, including request {unserved}"))
    }

    fn begin(&mut self, shadows: &Shadows, now_ns: u64) {
        self.since_ns = now_ns;
        let leads = |shadow: &&Shadow| self.quorum.contains(&shadow.node) && shadow.now.leads();
        let leader = shadows.iter().find(leads);
        self.last_index = leader.map_or(0, |leader| leader.now.last_index);
        (self.is_served, self.unserved, self.serves_since_ns) = (false, None, u64::MAX);
        self.hung = None;
    }
}

/// How long a change of leaders may take.
pub(super) fn settling_ns(patience_ns: u64) -> u64 {
    patience_ns / PATIENCE_ELECTIONS * SETTLING_ELECTIONS
}

#[cfg(test)]
mod tests {
    use sim::world::World;
    use sim_core::base::{Role, SECOND_NS};
    use sim_core::engine::etcd::Put;
    use sim_core::machine::Answer;
    use sim_core::scenario::ClusterSpec;

    use super::*;
    use crate::etcd::facts::shadow::RaftState;

    const PATIENCE_NS: u64 = 12 * SECOND_NS;

    /// Runs a fault-free leader and follower with two entries each. `applied` has their applied indexes, and `answer`
    /// is the response to a write.
    fn fault_free(applied: [u64; 2], answer: Option<&Answer>) -> Vec<String> {
        let mut facts = Facts::new(World::new(ClusterSpec::default()).machines());
        let quorum = vec![Node(1), Node(2)];
        let lead = facts.shadows.of(Node(1)).member_id;
        for (node, applied) in quorum.iter().zip(applied) {
            let shadow = facts.shadows.of_mut(*node);
            let role = if *node == Node(1) { Role::Leader } else { Role::Follower };
            let (term, last_index, commit) = (2, 2, 2);
            shadow.now =
                RaftState { role, term, lead, last_index, commit, applied, ..RaftState::default() };
            for index in 1..=2 {
                shadow.log.push(&raft::Entry { term, index, ..raft::Entry::default() });
            }
        }
        let serving = quorum.iter().copied().collect();
        let (mut liveness, mut results) =
            (Liveness { serving, ..Liveness::default() }, CheckResults::new());
        let alone = FaultFreeServers {
            quorum,
            is_clique: true,
            keeps_leader: true,
            patience_ns: PATIENCE_NS,
        };
        for second in 0..=12 {
            results.now_ns = second * SECOND_NS;
            if let Some(answer) = answer.filter(|_| second == 11) {
                let put = Put { key: "a".into(), ..Put::default() };
                let command = &Command::Put(put);
                let (node, request, started_ns) = (Node(2), 7, 10 * SECOND_NS);
                let ended = Ended { node, request, command, started_ns, answer };
                liveness.ended(&facts, &ended, &mut results);
            }
            liveness.fault_free(&facts, &alone, &mut results);
        }
        assert!(results.exercised_invariants().eq([Invariant::Liveness]), "their time is over");
        results.violations().iter().map(|one| one.detail.to_string()).collect()
    }

    #[test]
    fn a_store_that_stops_applying_makes_no_progress() {
        assert_eq!(fault_free([2, 2], None), [""; 0], "all is applied");
        for applied in [[1, 2], [2, 1]] {
            assert!(fault_free(applied, None)[0].ends_with("has not applied entry 2"));
        }
    }

    #[test]
    fn a_write_that_hangs_is_found_although_others_are_answered() {
        let mut liveness = Liveness {
            quorum: vec![Node(1)],
            serving: [Node(1)].into_iter().collect(),
            answers_ns: 2 * SECOND_NS,
            ..Liveness::default()
        };
        let (mut facts, mut results) =
            (Facts::new(World::new(ClusterSpec::default()).machines()), CheckResults::new());
        let lead = facts.shadows.of(Node(1)).member_id;
        facts.shadows.of_mut(Node(1)).now =
            RaftState { role: Role::Leader, term: 0, lead, ..RaftState::default() };
        let command = &Command::Put(Put { key: "a".into(), ..Put::default() });
        let mut ends = |request, certainty, waited_s| {
            let body = AnswerBody::Unavailable(RequestError::DeadlineExceeded.into());
            let answer = &Answer { certainty, revision: None, body };
            results.now_ns = 20 * SECOND_NS;
            let started_ns = results.now_ns - waited_s * SECOND_NS;
            let ended = Ended { node: Node(1), request, command, started_ns, answer };
            liveness.ended(&facts, &ended, &mut results);
            liveness.stuck(facts.shadows.of(Node(1)), &facts.shadows)
        };
        assert_eq!(ends(6, Certainty::Done, 0), None, "others are answered");
        assert_eq!(ends(7, Certainty::Unknown, 1), None, "its client had no patience");
        let hangs = ends(8, Certainty::Unknown, 2).expect("it had time enough");
        assert!(hangs.ends_with("serves other requests but not request 8"), "{hangs}");
    }

    #[test]
    fn a_leader_that_answers_no_write_makes_no_progress() {
        let answer = |certainty, body| Answer { certainty, revision: None, body };
        let refused = AnswerBody::Error(RequestError::KeyNotFound.into());
        let refused = answer(Certainty::NotDone, refused);
        assert_eq!(fault_free([2, 2], Some(&refused)), [""; 0], "that is an answer");
        let error = |error: RequestError| AnswerBody::Unavailable(error.into());
        let dropped = answer(Certainty::NotDone, error(RequestError::ProposalDropped));
        let late = answer(Certainty::Unknown, error(RequestError::DeadlineExceeded));
        for unserved in [dropped, late] {
            let found = fault_free([2, 2], Some(&unserved));
            assert!(found[0].ends_with("completes no writes, including request 7"), "{found:?}");
        }
    }
}
