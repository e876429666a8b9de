//! Checks that a leader that reaches a quorum stays leader, unless it transfers leadership or is removed.
//!
//! Servers that cannot reach the leader campaign in vain, because servers that hear from a leader ignore their vote
//! requests and terms. This holds only once the leader's messages have arrived: a campaign may be in progress when
//! another server wins. A server that rejoins may also bring a higher term, so the check pauses after every
//! disturbance.

use phrase::say;
use raft::MessageType;
use sim_core::base::Node;
use sim_core::fault::PATIENCE_ELECTIONS;
use sim_core::invariant::Invariant;

use super::facts::Facts;
use super::liveness::settling_ns;
use super::{Check, FaultFreeServers, Received};
use crate::CheckResults;

/// A leader, and the time after which it must not lose leadership.
#[derive(Clone, Copy, Debug)]
struct Leader {
    node: Node,
    term: u64,
    safe_ns: u64,
}

/// The state of the stable-leader check.
#[derive(Clone, Debug, Default)]
pub(crate) struct Leadership {
    /// The time at which the cluster has been fault-free for long enough.
    settled_ns: Option<u64>,
    leader: Option<Leader>,
}

impl Check for Leadership {
    fn fault_free(&mut self, facts: &Facts, alone: &FaultFreeServers, results: &mut CheckResults) {
        let (now_ns, patience_ns) = (results.now_ns, alone.patience_ns);
        let stand = |node| facts.shadows.of(node).now;
        let leads = |one: &Leader| stand(one.node).leads() && stand(one.node).term == one.term;
        if let Some(deposed) = self.leader.take_if(|leader| !leads(leader)) {
            judge(facts, deposed, results);
        }
        if !alone.keeps_leader {
            self.disturbed();
            return;
        }
        let settled_ns = *self.settled_ns.get_or_insert(now_ns + settling_ns(patience_ns));
        let heard_ns = now_ns + patience_ns / PATIENCE_ELECTIONS;
        let leader = alone.quorum.iter().find(|node| stand(**node).leads());
        self.leader = leader.map(|node| {
            let (node, term, safe_ns) = (*node, stand(*node).term, settled_ns.max(heard_ns));
            self.leader.unwrap_or(Leader { node, term, safe_ns })
        });
    }

    /// A campaign against a settled leader exercises the invariant. A leadership transfer may happen long after a
    /// client requested it.
    fn received(&mut self, facts: &Facts, received: &Received, results: &mut CheckResults) {
        if received.msg_type == MessageType::TimeoutNow {
            self.disturbed();
        }
        let is_campaign = matches!(received.msg_type, MessageType::Vote | MessageType::PreVote);
        let settled = self.leader.filter(|one| is_campaign && results.now_ns >= one.safe_ns);
        let Some(leader) = settled else { return };
        let lead = facts.shadows.of(leader.node).member_id;
        if facts.shadows.of(received.to).before.lead == lead {
            results.exercised(Invariant::StableLeader);
        }
    }

    fn disturbed(&mut self) {
        *self = Leadership::default();
    }
}

/// Checks a leader that lost leadership in a fault-free period.
fn judge(facts: &Facts, deposed: Leader, results: &mut CheckResults) {
    let Leader { node, term, safe_ns } = deposed;
    let shadow = facts.shadows.of(node);
    if results.now_ns < safe_ns || !facts.configurations.has_member(shadow.member_id) {
        return;
    }
    let next = facts.shadows.iter().find(|one| one.now.leads());
    let next = next.map_or_else(
        || say!("there is no leader"),
        |next| say!("{} is leader in term {}", next.node, next.now.term),
    );
    let detail = say!("{node} was leader in term {term} and could reach a quorum, but now {next}");
    results.violated(Invariant::StableLeader, &[node], 0, &[], detail);
}
