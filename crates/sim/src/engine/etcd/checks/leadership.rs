//! A leader that a quorum hears stays leader, unless it is asked to hand over or is removed.
//!
//! Servers that do not hear it campaign in vain: whoever hears a leader ignores them, and their
//! terms. That holds once the leader has been heard; a candidate may be under way when another one
//! wins. A server that comes back from elsewhere may bring a later term along, so nothing is judged
//! soon after a disturbance either.

use phrase::say;
use raft::MessageType;

use super::facts::Facts;
use super::liveness::settling_ns;
use super::{Check, LeftAlone, Received};
use crate::check::{Found, PATIENCE_ELECTIONS, Promise};
use crate::scenario::Node;

/// A leader, and the time from which on it must not lose leadership.
#[derive(Clone, Copy, Debug)]
struct Leader {
    node: Node,
    term: u64,
    safe_ns: u64,
}

/// See the module's head.
#[derive(Clone, Debug, Default)]
pub(crate) struct Leadership {
    /// When the cluster has been left alone for long enough.
    settled_ns: Option<u64>,
    leader: Option<Leader>,
}

impl Check for Leadership {
    fn left_alone(&mut self, facts: &Facts, alone: &LeftAlone, found: &mut Found) {
        let (now_ns, patience_ns) = (found.now_ns, alone.patience_ns);
        let stand = |node| facts.shadows.of(node).now;
        let leads = |one: &Leader| stand(one.node).leads() && stand(one.node).term == one.term;
        if let Some(deposed) = self.leader.take_if(|leader| !leads(leader)) {
            judge(facts, deposed, found);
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

    /// A campaign against a leader that has settled puts the promise to the test. A handover may come
    /// long after a client asked for it.
    fn received(&mut self, facts: &Facts, received: &Received, found: &mut Found) {
        if received.msg_type == MessageType::TimeoutNow {
            self.disturbed();
        }
        let is_campaign = matches!(received.msg_type, MessageType::Vote | MessageType::PreVote);
        let settled = self.leader.filter(|one| is_campaign && found.now_ns >= one.safe_ns);
        let Some(leader) = settled else { return };
        let lead = facts.shadows.of(leader.node).member_id;
        if facts.shadows.of(received.to).before.lead == lead {
            found.looked(Promise::StableLeader);
        }
    }

    fn disturbed(&mut self) {
        *self = Leadership::default();
    }
}

/// A leader leads no more, and nothing was done to the cluster.
fn judge(facts: &Facts, deposed: Leader, found: &mut Found) {
    let Leader { node, term, safe_ns } = deposed;
    let shadow = facts.shadows.of(node);
    if found.now_ns < safe_ns || !facts.configurations.has_member(shadow.member_id) {
        return;
    }
    let next = facts.shadows.iter().find(|one| one.now.leads());
    let next = next.map_or_else(
        || say!("there is no leader"),
        |next| say!("{} is leader in term {}", next.node, next.now.term),
    );
    let detail = say!("{node} was leader in term {term} and could reach a quorum, but now {next}");
    found.broken(Promise::StableLeader, &[node], 0, &[], detail);
}
