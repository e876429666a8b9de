//! Checks `liveness`: all servers of a fault-free quorum serve under one leader, and keep up with it.
//!
//! The deadline allows for the protocol's own waits. A long-running election resends its votes rarely, a connection
//! attempt may have to time out, and so may a few attempts to follow a leader that has no quorum.
//!
//! Like a real server, a server may be unable to join the leader: see [`Liveness::is_locked_out`].

use ::zookeeper::Zxid;
use ::zookeeper::server::ServerConfig;
use phrase::{Phrase, say};
use sim_core::base::{MILLISECOND_NS, Node, SECOND_NS, print_time};
use sim_core::invariant::Invariant;

use super::{Member, id};
use crate::CheckResults;

/// `fastleader.maxNotificationInterval`.
const BACK_OFF_NS_MAX: u64 = 60 * SECOND_NS;
/// The number of consecutive attempts to lead or follow that may time out.
const ATTEMPTS: u64 = 3;
/// The duration of an undisturbed election.
const ELECTION_NS: u64 = SECOND_NS;

/// The state of the liveness check.
#[derive(Clone, Debug, Default)]
pub(in super::super) struct Liveness {
    /// The servers of the fault-free quorum; empty if there is none.
    quorum: Vec<Node>,
    since_ns: u64,
    due_ns: u64,
    /// The last proposal when the fault-free period began.
    proposed: Zxid,
    /// The time since which all servers of the quorum have been serving.
    serving_since_ns: Option<u64>,
    /// `initLimit` and `syncLimit` together, and `cnxTimeout`.
    limits_ns: u64,
    dial_ns: u64,
}

impl Liveness {
    pub(super) fn configure(&mut self, config: &ServerConfig) {
        let Some(ensemble) = &config.ensemble else { return };
        let ns = |ms: i64| ms.unsigned_abs().saturating_mul(MILLISECOND_NS);
        let ticks = i64::from(ensemble.init_limit) + i64::from(ensemble.sync_limit);
        self.limits_ns = ns(ticks.saturating_mul(config.tick_ms.into()));
        self.dial_ns = ns(ensemble.dial_timeout_ms);
    }

    pub(in super::super) fn disturbed(&mut self) {
        self.quorum.clear();
        self.serving_since_ns = None;
    }

    /// A server outside the quorum can win an election with the quorum's votes and then become unreachable.
    pub(in super::super) fn received(&mut self, from: Node, to: Node) {
        if self.quorum.contains(&to) && !self.quorum.contains(&from) {
            self.disturbed();
        }
    }

    /// Reports the current fault-free quorum. `last` is the newest leader's last proposal.
    pub(super) fn fault_free(
        &mut self,
        quorum: Vec<Node>,
        all: &[Member],
        last: Zxid,
        results: &mut CheckResults,
    ) {
        let now_ns = results.now_ns;
        if quorum != self.quorum {
            self.disturbed();
            self.quorum = quorum;
            self.begin(all, last, now_ns);
        }
        if self.quorum.is_empty() {
            return;
        }
        let is_idle = |node: &&Node| all[node.index()].serves_in.is_none();
        let serving_since_ns = self.serving_since_ns.unwrap_or(now_ns);
        self.serving_since_ns =
            (!self.quorum.iter().any(|node| is_idle(&node))).then_some(serving_since_ns);
        if now_ns < self.due_ns {
            return;
        }
        let idle = self.expected(all).find(is_idle);
        let stuck =
            idle.map(|idle| say!("{idle} is not serving")).or_else(|| self.behind(all, last));
        results.check(Invariant::Liveness, stuck.is_none(), &self.quorum, 0, || {
            say!("no faults since {}, but {}", print_time(self.since_ns), stuck.unwrap_or_default())
        });
        self.begin(all, last, now_ns);
    }

    /// The servers of the quorum that have to make progress.
    fn expected(&self, all: &[Member]) -> impl Iterator<Item = &Node> {
        self.quorum.iter().filter(|node| !self.is_locked_out(&all[node.index()], all))
    }

    /// Whether a server cannot join the established leader. That happens in two cases:
    ///
    /// - It has accepted a later epoch, in an election that failed.
    /// - It has seen a proposed configuration that the leader has dropped, and waits for a quorum of that configuration
    ///   to report the leader. Observers do not count.
    ///
    /// Source: release-3.8, `Learner.registerWithLeader`, `FastLeaderElection.getVoteTracker`.
    fn is_locked_out(&self, member: &Member, all: &[Member]) -> bool {
        let serves_in =
            |node: &Node| all[node.index()].serves_in.filter(|_| all[node.index()].backs_leader);
        let Some(epoch) = self.quorum.iter().find_map(serves_in) else { return false };
        let is_backer = |server| {
            self.quorum.iter().any(|node| id(*node) == server && serves_in(node).is_some())
        };
        let lacks_quorum =
            matches!(&member.configurations[..], [_, proposed] if !proposed.is_quorum(&is_backer));
        member.accepted_epoch > epoch || lacks_quorum && member.looking_since_ns.is_some()
    }

    fn begin(&mut self, all: &[Member], last: Zxid, now_ns: u64) {
        // The backoff doubles, so it is about as long as the election has lasted.
        let looking = self.quorum.iter().filter_map(|node| all[node.index()].looking_since_ns);
        let back_off_ns = looking.min().map_or(0, |since_ns| 2 * (now_ns - since_ns));
        let attempts_ns = self.limits_ns.saturating_add(ELECTION_NS).saturating_mul(ATTEMPTS);
        let waits_ns = attempts_ns.saturating_add(self.dial_ns);
        (self.since_ns, self.proposed) = (now_ns, last);
        self.due_ns = (now_ns + back_off_ns.min(BACK_OFF_NS_MAX)).saturating_add(waits_ns);
    }

    /// Describes a server that has not applied an old proposal, if there is one.
    fn behind(&self, all: &[Member], last: Zxid) -> Option<Phrase> {
        // A later leader may have dropped it.
        let wanted = Some(self.proposed).filter(|zxid| zxid.epoch() == last.epoch())?.min(last);
        let behind = self.expected(all).find(|node| all[node.index()].applied < wanted)?;
        Some(say!("{behind} has not applied transaction {wanted}"))
    }

    /// Checks a request to this server that has timed out.
    pub(super) fn timed_out(
        &self,
        node: Node,
        request: u64,
        started_ns: u64,
        results: &mut CheckResults,
    ) {
        let is_settled = self.serving_since_ns.is_some_and(|since_ns| since_ns <= started_ns);
        if is_settled && self.quorum.contains(&node) {
            let detail = say!("{node} is serving in a quorum but never answered request {request}");
            results.violated(Invariant::Liveness, &[node], 0, &[request], detail);
        }
    }

    /// Since when the whole quorum has served, if it includes `node` and serves in `epoch`.
    pub(super) fn serving_since_ns(&self, node: Node, epoch: i64, all: &[Member]) -> Option<u64> {
        let is_of_epoch = |node: &Node| all[node.index()].serves_in == Some(epoch);
        self.serving_since_ns
            .filter(|_| self.quorum.contains(&node) && self.quorum.iter().all(is_of_epoch))
    }

    /// A server has stopped serving.
    pub(super) fn left(&mut self, node: Node) {
        if self.quorum.contains(&node) {
            self.serving_since_ns = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs two servers for two minutes, the second in the given state, and returns the violations.
    fn found(second: Member) -> Vec<(u64, String)> {
        let first = Member {
            serves_in: Some(1),
            applied: Zxid(9),
            backs_leader: true,
            ..Member::default()
        };
        let (all, results) = ([first, second], &mut CheckResults::new());
        let mut liveness = Liveness { limits_ns: SECOND_NS, ..Liveness::default() };
        for second in 100..220 {
            results.now_ns = second * SECOND_NS;
            liveness.fault_free(vec![Node(1), Node(2)], &all, Zxid(9), results);
        }
        assert!(results.exercised_invariants().eq([Invariant::Liveness]), "their time is over");
        let first = results.violations().iter().take(1);
        first.map(|one| (one.virtual_ns / SECOND_NS, one.detail.to_string())).collect()
    }

    #[test]
    fn a_server_that_never_serves_or_stays_behind_is_found_and_a_long_election_gets_its_pause() {
        let serving =
            |applied| Member { serves_in: Some(1), applied: Zxid(applied), ..Member::default() };
        assert_eq!(found(serving(9)), []);
        let [(106, behind)] = &found(serving(8))[..] else { panic!("three attempts of 2 s") };
        assert!(behind.ends_with("n2 has not applied transaction 0x9"), "{behind}");
        let looking = Member { looking_since_ns: Some(0), ..Member::default() };
        let [(166, idle)] = &found(looking)[..] else { panic!("and a pause of 60 s") };
        assert!(idle.ends_with("n2 is not serving"), "{idle}");
    }

    #[test]
    fn a_server_need_not_serve_if_it_has_accepted_a_later_epoch_than_the_leaders() {
        assert_eq!(found(Member { accepted_epoch: 2, ..Member::default() }), []);
        assert_ne!(found(Member { accepted_epoch: 1, ..Member::default() }), []);
    }

    #[test]
    fn a_server_may_stay_looking_only_if_the_leader_lacks_a_quorum_of_its_proposed_configuration() {
        let looking = |proposed: &str| {
            let lists = ["server.1=a:1:2", proposed];
            let configurations = lists.map(|list| list.parse().expect("a list")).to_vec();
            Member { looking_since_ns: Some(0), configurations, ..Member::default() }
        };
        assert_eq!(found(looking("server.1=a:1:2\nserver.2=b:1:2")), []);
        assert_eq!(found(looking("server.1=a:1:2\nserver.2=b:1:2:observer")).len(), 1);
    }
}
