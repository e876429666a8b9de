//! Checks the lease invariants, L1 to L6.
//!
//! Whether an entry may revoke a lease depends on the server that proposed it, and on that server's clock at the time.
//! The stores of the servers that applied the entry show which keys were deleted. The checks use the process's own
//! clock, including any skew or jump.

use bytes::Bytes;
use etcd::mvcc::{Backend, KeyRange, RangeOptions, Store};
use etcd::request::{LeaseKeepAliveReply, LeaseTimeToLiveReply, Reply, Request};
use etcd::server::{ServerEvent as EtcdEvent, View};
use ordered::{Map, SharedMap, SharedSet};
use phrase::say;
use sim_core::base::{Node, SECOND_NS};
use sim_core::engine::AnswerBody;
use sim_core::invariant::Invariant;

use super::facts::model::{Checkpoints, Model};
use super::facts::replay::{IndexedEffect, Replayed};
use super::facts::shadow::{Shadow, view};
use super::facts::{Facts, StepChanges};
use super::group::call_unless_put;
use super::{Answered, Check, Ended, FaultFreeServers, RequestSent, Step};
use crate::CheckResults;

/// One server's clock, and each lease's start time on that clock.
#[derive(Clone, Debug, Default)]
struct Clock {
    now_ns: u64,
    boots: u32,
    /// When the server became leader.
    leads_since_ns: u64,
    /// When the leader last applied an empty entry, which restarts all leases. Raft also puts one in place of a
    /// membership change that it drops.
    promoted_ns: u64,
    /// The time of each lease's last grant or renewal since then.
    started_ns: SharedMap<i64, u64>,
    /// The lease checkpoints when the server became leader.
    checkpoints: SharedMap<i64, Checkpoints>,
}

/// A proposal that a server made without a client request.
#[derive(Clone, Debug)]
struct ServerProposal {
    node: Node,
    leads: bool,
    term: u64,
    clock: Clock,
}

/// The effect of an entry that revoked a lease.
#[derive(Clone, Copy, Debug)]
struct End {
    lease: i64,
    revision: i64,
}

/// The state of the lease checks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Leases {
    clocks: Map<Node, Clock>,
    /// Keyed by proposal ID.
    own: SharedMap<u64, ServerProposal>,
    /// Granted leases, keyed by entry index.
    granted: SharedMap<u64, i64>,
    /// Revoked leases, keyed by entry index.
    ended: SharedMap<u64, End>,
    /// The last entry that revoked each lease.
    ended_at: SharedMap<i64, u64>,
    /// Each lease's granted TTL in seconds, including revoked leases.
    ttls: SharedMap<i64, i64>,
    /// The commit index when each request was sent.
    asked: SharedMap<u64, u64>,
    /// Each lease's checkpoint count when a client last sent a keep-alive.
    kept: SharedMap<i64, u64>,
    /// The time that a new leader adds to every lease.
    extension_ns: u64,
    /// The leader of the fault-free quorum, its term, and the start of that period.
    alone: Option<(Node, u64, u64)>,
    /// The expiry of each lease at the start of that period, by the leader's clock.
    expiries_at_start: SharedMap<i64, u64>,
}

/// etcd revokes this many leases at a time. A leader that has revoked as many in a grace period is working off a backlog.
const REVOCATIONS_AT_ONCE: usize = 16;

impl Check for Leases {
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        changes: &StepChanges,
        results: &mut CheckResults,
    ) {
        let shadow = facts.shadows.of(step.node);
        let checkpoints = facts.replay.model.checkpoints();
        self.follow(shadow, step, checkpoints);
        for replayed in &changes.replayed {
            self.replayed(replayed, checkpoints, results);
        }
        self.applied(shadow, step, &facts.replay.model, results);
        if changes.forgotten.is_some() {
            self.forget(facts.shadows.unseen, facts.replay.model.leases());
        }
    }

    fn asked(&mut self, facts: &Facts, asked: &RequestSent<'_>) {
        self.asked.insert(asked.request, facts.replay.last_index());
        if let Some(Request::LeaseKeepAlive { id }) = call_unless_put(asked.command) {
            let known = facts.replay.model.checkpoints().get(&id);
            self.kept.insert(id, known.map_or(0, |known| known.count));
        }
    }

    /// Checks keep-alive and time-to-live responses: L4 and L5.
    fn answered(&mut self, facts: &Facts, answered: &Answered<'_>, results: &mut CheckResults) {
        let AnswerBody::Etcd(reply) = &answered.answer.body else { return };
        match reply {
            Reply::LeaseKeepAlive(reply) if reply.ttl > 0 => {
                self.kept_alive(answered.node, answered.request, reply, results);
            }
            Reply::LeaseTimeToLive(reply) if reply.ttl >= 0 => {
                self.has_left(answered, reply, facts, results);
            }
            _ => {}
        }
    }

    fn ended(&mut self, _: &Facts, ended: &Ended<'_>, _: &mut CheckResults) {
        self.asked.remove(&ended.request);
    }

    /// Checks L6: an undisturbed leader gets a grace period to revoke expired leases. The check runs at the end of each
    /// such period.
    fn fault_free(&mut self, facts: &Facts, alone: &FaultFreeServers, results: &mut CheckResults) {
        let mut quorum = alone.quorum.iter().map(|node| facts.shadows.of(*node));
        let leader = quorum.find(|one| one.now.leads()).map(|one| (one.node, one.now.term));
        let Some((node, term)) = leader.filter(|_| facts.replay.model.corrupt.is_empty()) else {
            self.alone = None;
            return;
        };
        let since_ns = self.alone.filter(|it| (it.0, it.1) == (node, term)).map(|it| it.2);
        if since_ns.is_some_and(|since_ns| results.now_ns < since_ns + alone.patience_ns) {
            return;
        }
        // A lease starts when the leader applies its grant.
        let mut open = facts.replay.model.leases().clone();
        let unapplied = self.granted.range(facts.shadows.of(node).now.applied + 1..);
        unapplied.for_each(|(_, lease)| _ = open.remove(lease));
        let expiries = self.expiries(&open, node);
        if since_ns.is_some() && !open.is_empty() {
            self.all_end(&expiries, node, alone.patience_ns, results);
        }
        self.alone = Some((node, term, results.now_ns));
        self.expiries_at_start = expiries;
    }

    fn disturbed(&mut self) {
        self.alone = None;
    }
}

impl Leases {
    /// Records a server's clock and the proposals that it makes without a client request.
    fn follow(
        &mut self,
        shadow: &Shadow,
        step: &Step<'_>,
        checkpoints: &SharedMap<i64, Checkpoints>,
    ) {
        if let Some(view) = view(step.machine) {
            self.extension_ns = view.config().election_timeout_ns();
        }
        let clock = self.clocks.get_or_default(shadow.node);
        if clock.boots != shadow.boots {
            *clock = Clock { boots: shadow.boots, ..Clock::default() };
        }
        clock.now_ns = shadow.clock_ns;
        for event in step.events() {
            match event {
                EtcdEvent::BecameRole { role: raft::Role::Leader, .. } => {
                    clock.leads_since_ns = clock.now_ns;
                    clock.started_ns = SharedMap::new();
                    clock.checkpoints = checkpoints.clone();
                }
                EtcdEvent::Proposed { proposal_id, request: None, .. } => {
                    let (node, leads) = (shadow.node, shadow.now.leads());
                    let own =
                        ServerProposal { node, leads, term: shadow.now.term, clock: clock.clone() };
                    self.own.insert(*proposal_id, own);
                }
                _ => {}
            }
        }
    }

    /// Drops the entries up to `last`, and the leases that they revoked.
    fn forget(&mut self, last: u64, open: &SharedSet<i64>) {
        for (index, _) in self.granted.clone().range(..=last) {
            self.granted.remove(index);
        }
        for (index, _) in self.ended.clone().range(..=last) {
            self.ended.remove(index);
        }
        for (lease, index) in &self.ended_at.clone() {
            if *index > last {
                continue;
            }
            self.ended_at.remove(lease);
            if !open.contains(lease) {
                self.ttls.remove(lease);
                self.kept.remove(lease);
                self.clocks.values_mut().for_each(|clock| _ = clock.started_ns.remove(lease));
            }
        }
    }

    /// Checks L1 and L2 for a committed entry.
    fn replayed(
        &mut self,
        replayed: &Replayed,
        checkpoints: &SharedMap<i64, Checkpoints>,
        results: &mut CheckResults,
    ) {
        let (IndexedEffect { index, effect }, term) = (replayed.placed, replayed.term);
        if let Some((lease, ttl)) = effect.granted {
            self.granted.insert(index, lease);
            self.ended_at.remove(&lease);
            self.ttls.insert(lease, ttl);
        }
        let own = self.own.remove(&effect.proposal);
        if own.is_some() && effect.is_denied {
            // An expiry runs as root, and fails if users or roles change meanwhile. The leader then waits to retry.
            self.alone = None;
        }
        let Some(lease) = effect.revoked else { return };
        self.ended_at.insert(lease, index);
        if effect.modified {
            self.ended.insert(index, End { lease, revision: effect.revision });
        }
        let Some(ServerProposal { node, leads, term: of_term, clock }) = own else { return };
        results.check(Invariant::L2, leads && of_term == term, &[node], index, || {
            if leads {
                say!(
                    "{node} expired lease {lease:x} as leader in term {of_term}, but entry {index} revoked it in \
                     term {term}"
                )
            } else {
                say!(
                    "{node} expired lease {lease:x} in term {of_term} without being leader; entry {index} revoked \
                     it in term {term}"
                )
            }
        });
        let ttl = self.ttls.get(&lease).copied().unwrap_or(0);
        let started_ns = clock.started_ns.get(&lease).copied();
        let noted = checkpoints.get(&lease).filter(|_| started_ns.is_none());
        let due_s = noted.map_or(ttl, |noted| ttl.min(noted.least_s));
        let since_ns = started_ns.unwrap_or(0).max(clock.leads_since_ns);
        let lived_ns = clock.now_ns.saturating_sub(since_ns);
        let holds = lived_ns / SECOND_NS >= due_s.unsigned_abs();
        results.check(Invariant::L1, holds, &[node], index, || {
            say!(
                "{node} revoked lease {lease:x} (TTL {ttl} s, {due_s} s left) in entry {index}, only {} ms after \
                 the last renewal by its clock",
                lived_ns / 1_000_000
            )
        });
    }

    /// Returns when each lease expires by a leader's clock.
    fn expiries(&self, open: &SharedSet<i64>, node: Node) -> SharedMap<i64, u64> {
        let expiry = |lease: &i64| {
            let clock = self.clocks.get(&node)?;
            let ttl_s = self.ttls.get(lease)?.unsigned_abs();
            let started_ns = clock.started_ns.get(lease).copied();
            let restarted_ns = clock.leads_since_ns.max(clock.promoted_ns) + self.extension_ns;
            let since_ns =
                started_ns.filter(|at_ns| *at_ns > clock.promoted_ns).unwrap_or(restarted_ns);
            // The minimum TTL is 1.5 times `extension_ns`.
            Some((*lease, since_ns + (ttl_s * SECOND_NS).max(2 * self.extension_ns)))
        };
        open.iter().filter_map(expiry).collect()
    }

    /// Checks L6: the leader has revoked all leases that expired more than `patience_ns` ago by its clock, or has spent
    /// the period on leases that expired earlier. etcd revokes in the order of expiry, at most 1,000 leases a second.
    fn all_end(
        &self,
        expiries: &SharedMap<i64, u64>,
        node: Node,
        patience_ns: u64,
        results: &mut CheckResults,
    ) {
        let Some(clock) = self.clocks.get(&node) else { return };
        let is_queued = |ends_ns: u64| {
            let earlier = self.expiries_at_start.iter().filter(|(_, at_ns)| **at_ns <= ends_ns);
            let revoked = earlier.filter(|(lease, _)| expiries.get(lease).is_none());
            revoked.count() >= REVOCATIONS_AT_ONCE
        };
        let oldest = expiries.iter().map(|(lease, ends_ns)| (*ends_ns, *lease)).min();
        let late = oldest
            .filter(|(ends_ns, _)| ends_ns + patience_ns < clock.now_ns && !is_queued(*ends_ns));
        results.check(Invariant::L6, late.is_none(), &[node], 0, || {
            let (ends_ns, lease) = late.unwrap_or_default();
            let ttl_s = self.ttls.get(&lease).copied().unwrap_or_default();
            say!(
                "{node} is a stable leader but has not revoked lease {lease:x} (TTL {ttl_s} s), which expired {} \
                 ms ago by its clock",
                (clock.now_ns - ends_ns) / 1_000_000
            )
        });
    }

    /// Checks L3 for the entries that a server applied, and records when its leases started. A lease granted by an
    /// earlier leader starts when this server became leader, even if it applies the grant later.
    fn applied(
        &mut self,
        shadow: &Shadow,
        step: &Step<'_>,
        model: &Model,
        results: &mut CheckResults,
    ) {
        for event in step.events() {
            let EtcdEvent::Applied { index, revision, .. } = event else { continue };
            if shadow.log.term(*index) == shadow.now.term
                && let Some(lease) = self.granted.get(index)
                && let Some(clock) = self.clocks.get_mut(&step.node)
            {
                clock.started_ns.insert(*lease, clock.now_ns);
            }
            if shadow.now.leads()
                && is_empty(step, *index)
                && let Some(clock) = self.clocks.get_mut(&step.node)
            {
                clock.promoted_ns = clock.now_ns;
            }
            let ended = self.ended.get(index).copied();
            if let Some(ended) = ended.filter(|ended| ended.revision == *revision)
                && let Some(store) = view(step.machine).and_then(View::store)
            {
                let keys = model.changed(*revision..=*revision).map(|(_, key)| key);
                keys_are_gone(step.node, store, keys, *index, ended, results);
            }
        }
    }

    fn kept_alive(
        &mut self,
        node: Node,
        request: u64,
        reply: &LeaseKeepAliveReply,
        results: &mut CheckResults,
    ) {
        let lease = reply.id;
        if let Some(clock) = self.clocks.get_mut(&node) {
            clock.started_ns.insert(lease, clock.now_ns);
        }
        let asked = self.asked.get(&request).copied().unwrap_or(0);
        let ended = self.ended_at.get(&lease).copied();
        let is_there = self.ttls.contains_key(&lease) && ended.is_none_or(|ended| ended > asked);
        if is_there {
            return results.exercised(Invariant::L4);
        }
        let detail = match ended {
            None => say!("{node} renewed lease {lease:x}, which was never granted"),
            Some(ended) => say!(
                "{node} renewed lease {lease:x} after its revocation was committed in entry {ended}"
            ),
        };
        results.violated(Invariant::L4, &[node], ended.unwrap_or(0), &[request], detail);
    }

    fn has_left(
        &self,
        answered: &Answered<'_>,
        reply: &LeaseTimeToLiveReply,
        facts: &Facts,
        results: &mut CheckResults,
    ) {
        let (node, lease) = (answered.node, reply.id);
        let extension = i64::try_from(self.extension_ns.div_ceil(SECOND_NS)).unwrap_or(i64::MAX);
        let noted = self.checkpointed(node, lease, facts);
        let had = noted.unwrap_or(reply.granted_ttl);
        if reply.ttl <= had.saturating_add(extension) {
            // The granted TTL is always an upper bound, so only a checkpoint exercises the invariant.
            if noted.is_some() {
                results.exercised(Invariant::L5);
            }
            return;
        }
        let detail = say!(
            "{node} reported {1} s left for lease {lease:x} (TTL {0} s), which had only {had} s left",
            reply.granted_ttl,
            reply.ttl
        );
        results.violated(Invariant::L5, &[node], 0, &[answered.request], detail);
    }

    /// A lease's checkpointed TTL when its leader took over, unless the lease may have been renewed since.
    fn checkpointed(&self, node: Node, lease: i64, facts: &Facts) -> Option<i64> {
        let clock = self.clocks.get(&node)?;
        let had = clock.checkpoints.get(&lease).filter(|had| had.last_s > 0)?;
        let is_last = facts.replay.model.checkpoints().get(&lease) == Some(had);
        let kept_before = self.kept.get(&lease).is_none_or(|count| *count < had.count);
        let is_renewed = clock.started_ns.contains_key(&lease);
        let counts = facts.shadows.of(node).now.leads() && is_last && kept_before && !is_renewed;
        counts.then_some(had.last_s)
    }
}

fn is_empty(step: &Step<'_>, index: u64) -> bool {
    view(step.machine).is_some_and(|view| {
        view.entries(index..index + 1).iter().any(|entry| entry.data.is_empty())
    })
}

/// Checks L3: none of the `keys` that a revoked lease had is left.
fn keys_are_gone<'a, B: Backend>(
    node: Node,
    store: &Store<B>,
    mut keys: impl Iterator<Item = &'a Bytes>,
    index: u64,
    ended: End,
    results: &mut CheckResults,
) {
    let End { lease, revision } = ended;
    let options = RangeOptions { revision, ..RangeOptions::default() };
    if revision < store.compact_revision() {
        return;
    }
    let is_left = |key: &&Bytes| {
        let found = store.range(&KeyRange::One((*key).clone()), options);
        found.is_ok_and(|found| found.kvs.iter().any(|kv| kv.lease == lease))
    };
    let left = keys.find(is_left);
    results.check(Invariant::L3, left.is_none(), &[node], index, || {
        let key = left.map_or_else(Default::default, |key| String::from_utf8_lossy(key));
        say!("{node} revoked lease {lease:x} at revision {revision}, but {key} is still attached")
    });
}

#[cfg(test)]
mod tests {
    use etcd::mvcc::MemoryBackend;
    use etcd::proto::etcdserverpb::InternalRaftRequest;
    use etcd::proto::rpc::{
        LeaseCheckpoint, LeaseCheckpointRequest, LeaseGrantRequest, LeaseRevokeRequest,
    };
    use etcd::request::ResponseHeader;
    use prost::Message as _;
    use sim::world::World;
    use sim_core::base::Role;
    use sim_core::engine::ServerEvent;
    use sim_core::machine::{Answer, Certainty, Effects};
    use sim_core::scenario::ClusterSpec;

    use super::*;
    use crate::etcd::facts::replay::Replay;
    use crate::etcd::facts::shadow::RaftState;

    const LEADER: Node = Node(1);

    /// Entry 1 grants lease 7 with a TTL of 5 s at time 10 s. Entry 2, in term `of_term`, revokes it. The leader of
    /// term 3 proposed entry 2 at `at_s`.
    fn ended(at_s: u64, of_term: u64) -> (Leases, Vec<Invariant>) {
        let (mut leases, mut replay, mut results) =
            (Leases::default(), Replay::new(), CheckResults::new());
        let mut next = |leases: &mut Leases, term, request: InternalRaftRequest| {
            let replayed = replay.next(term, Some(&request.encode_to_vec().into()));
            let checkpoints = replay.model.checkpoints();
            leases.replayed(&replayed.expect("it is a request"), checkpoints, &mut results);
        };
        let lease_grant = Some(LeaseGrantRequest { id: 7, ttl: 5 });
        let grant = InternalRaftRequest { id: 1, lease_grant, ..Default::default() };
        next(&mut leases, 3, grant);
        let mut clock = Clock { now_ns: at_s * SECOND_NS, ..Clock::default() };
        clock.started_ns.insert(7, 10 * SECOND_NS);
        leases.own.insert(2, ServerProposal { node: LEADER, leads: true, term: 3, clock });
        let lease_revoke = Some(LeaseRevokeRequest { id: 7 });
        let revoke = InternalRaftRequest { id: 2, lease_revoke, ..Default::default() };
        next(&mut leases, of_term, revoke);
        let broken = results.violations().iter().map(|one| one.invariant).collect();
        (leases, broken)
    }

    #[test]
    fn a_lease_ends_after_its_time_by_the_leader_of_the_term_or_a_promise_is_broken() {
        assert_eq!(ended(15, 3).1, [], "after five seconds");
        assert_eq!(ended(14, 3).1, [Invariant::L1], "after four");
        assert_eq!(ended(15, 4).1, [Invariant::L2], "another leads in the term of the entry");
    }

    #[test]
    fn a_lease_that_an_undisturbed_leader_never_ends_breaks_a_promise() {
        let patience_ns = 6 * SECOND_NS;
        let told = |now_s: u64, is_open: bool| {
            let mut leases = Leases::default();
            leases.ttls.insert(7, 5);
            let mut open = SharedSet::new();
            if is_open {
                open.insert(7);
            }
            let mut clock = Clock { now_ns: now_s * SECOND_NS, ..Clock::default() };
            clock.started_ns.insert(7, 10 * SECOND_NS);
            leases.clocks.insert(LEADER, clock);
            let mut results = CheckResults::new();
            leases.all_end(&leases.expiries(&open, LEADER), LEADER, patience_ns, &mut results);
            results.violations().iter().map(|one| one.detail.clone()).collect::<Vec<_>>()
        };
        assert_eq!(told(21, true), [""; 0], "there is still time to end it");
        assert_eq!(told(40, false), [""; 0], "it has ended");
        let expected = "n1 is a stable leader but has not revoked lease 7 (TTL 5 s), which expired 7000 ms ago by its \
                        clock";
        assert_eq!(told(22, true), [expected]);
    }

    #[test]
    fn a_lease_that_ended_before_the_question_is_not_kept_alive_and_none_has_more_than_its_time() {
        let (mut leases, _) = ended(15, 3);
        leases.asked.insert(50, 1);
        leases.asked.insert(51, 2);
        let kept = |id| {
            let header = ResponseHeader::default();
            Reply::LeaseKeepAlive(LeaseKeepAliveReply { header, id, ttl: 5 })
        };
        let facts = Facts::new(&[]);
        let mut said = |request, reply: &Reply| {
            let mut results = CheckResults::new();
            let body = AnswerBody::Etcd(reply.clone());
            let answer = &Answer { certainty: Certainty::Done, revision: None, body };
            let answered = Answered { node: LEADER, request, asked: None, is_read: true, answer };
            leases.answered(&facts, &answered, &mut results);
            results.violations().iter().map(|one| one.invariant).collect::<Vec<_>>()
        };
        assert_eq!(said(50, &kept(7)), [], "it ended meanwhile");
        assert_eq!(said(51, &kept(7)), [Invariant::L4], "it had ended");
        assert_eq!(said(51, &kept(8)), [Invariant::L4], "there never was one");
        let left = |ttl| {
            let reply = LeaseTimeToLiveReply { id: 7, ttl, granted_ttl: 5, ..Default::default() };
            Reply::LeaseTimeToLive(reply)
        };
        assert_eq!(said(50, &left(5)), [], "all of it");
        assert_eq!(said(50, &left(6)), [Invariant::L5], "more than it was granted");
    }

    /// A leader with lease 7. Its TTL is 60 s, and a checkpoint before the leader took over left 20 s.
    fn checkpointed() -> (Leases, Facts) {
        let mut facts = Facts::new(World::new(ClusterSpec::default()).machines());
        facts.shadows.of_mut(LEADER).now = RaftState { role: Role::Leader, ..RaftState::default() };
        let lease_grant = Some(LeaseGrantRequest { id: 7, ttl: 60 });
        let one = LeaseCheckpoint { id: 7, remaining_ttl: 20 };
        let lease_checkpoint = Some(LeaseCheckpointRequest { checkpoints: vec![one] });
        let mut leases = Leases::default();
        for request in [
            InternalRaftRequest { id: 1, lease_grant, ..Default::default() },
            InternalRaftRequest { id: 2, lease_checkpoint, ..Default::default() },
        ] {
            facts.replay.next(3, Some(&request.encode_to_vec().into()));
        }
        leases.ttls.insert(7, 60);
        let checkpoints = facts.replay.model.checkpoints().clone();
        leases.clocks.insert(LEADER, Clock { checkpoints, ..Clock::default() });
        (leases, facts)
    }

    #[test]
    fn after_a_checkpoint_a_new_leader_gives_a_lease_what_was_left_and_no_more() {
        let said = |leases: &mut Leases, facts: &Facts, ttl| {
            let reply = LeaseTimeToLiveReply { id: 7, ttl, granted_ttl: 60, ..Default::default() };
            let body = AnswerBody::Etcd(Reply::LeaseTimeToLive(reply));
            let answer = &Answer { certainty: Certainty::Done, revision: None, body };
            let (request, asked) = (1, None);
            let answered = Answered { node: LEADER, request, asked, is_read: true, answer };
            let mut results = CheckResults::new();
            leases.answered(facts, &answered, &mut results);
            results.violations().iter().map(|one| one.invariant).collect::<Vec<_>>()
        };
        let (mut leases, facts) = checkpointed();
        assert_eq!(said(&mut leases, &facts, 20), [], "what was left");
        assert_eq!(said(&mut leases, &facts, 60), [Invariant::L5], "all of it again");
        leases.clocks.get_or_default(LEADER).started_ns.insert(7, 1);
        assert_eq!(said(&mut leases, &facts, 60), [], "it was kept alive since");
    }

    #[test]
    fn after_a_checkpoint_a_lease_may_end_when_what_was_left_is_over() {
        let ended = |after_s: u64| {
            let (mut leases, mut facts) = checkpointed();
            let clock = leases.clocks.get_or_default(LEADER);
            clock.now_ns = after_s * SECOND_NS;
            let own = ServerProposal { node: LEADER, leads: true, term: 3, clock: clock.clone() };
            leases.own.insert(4, own);
            let lease_revoke = Some(LeaseRevokeRequest { id: 7 });
            let revoke = InternalRaftRequest { id: 4, lease_revoke, ..Default::default() };
            let replayed = facts.replay.next(3, Some(&revoke.encode_to_vec().into()));
            let mut results = CheckResults::new();
            let checkpoints = facts.replay.model.checkpoints();
            leases.replayed(&replayed.expect("it is a request"), checkpoints, &mut results);
            results.violations().iter().map(|one| one.invariant).collect::<Vec<_>>()
        };
        assert_eq!(ended(20), [], "after the twenty seconds that were left");
        assert_eq!(ended(19), [Invariant::L1], "before");
    }

    #[test]
    fn what_an_earlier_leader_granted_runs_since_the_new_one_leads() {
        let world = World::new(ClusterSpec::default());
        let applied = EtcdEvent::Applied { index: 1, revision: 1, change: None };
        let effects = Effects { trace: vec![ServerEvent::Etcd(applied)], ..Effects::default() };
        let step = Step { node: LEADER, machine: world.machine(LEADER), effects: &effects };
        let starts_anew = |granted_in: u64| {
            let (mut leases, mut facts) = checkpointed();
            let shadow = facts.shadows.of_mut(LEADER);
            shadow.now.term = 4;
            shadow.log.push(&raft::Entry { term: granted_in, index: 1, ..Default::default() });
            leases.granted.insert(1, 7);
            leases.applied(shadow, &step, &Model::new(), &mut CheckResults::new());
            leases.clocks.get_or_default(LEADER).started_ns.contains_key(&7)
        };
        assert!(starts_anew(4), "its own grant");
        assert!(!starts_anew(3), "one that it only caught up with");
    }

    #[test]
    fn an_ended_lease_that_leaves_a_key_behind_breaks_l3() {
        let rules = etcd::server::Version::default().rules();
        let mut store = Store::restore(MemoryBackend::default(), rules).expect("it is empty");
        let key = |name: &'static str| bytes::Bytes::from_static(name.as_bytes());
        let mut txn = store.write();
        txn.put(key("kept"), key("value"), 8);
        txn.put(key("left"), key("value"), 7);
        let revision = txn.end().revision;
        let broken = |lease| {
            let mut results = CheckResults::new();
            let keys = [key("kept"), key("left")];
            keys_are_gone(LEADER, &store, keys.iter(), 9, End { lease, revision }, &mut results);
            results.violations().iter().map(|one| one.invariant).collect::<Vec<_>>()
        };
        assert_eq!(broken(7), [Invariant::L3], "a key hangs on it");
        assert_eq!(broken(6), [], "none does");
    }

    #[test]
    fn overdue_lease_is_late_unless_the_leader_has_revoked_a_batch_of_earlier_leases() {
        // Lease 0 expired at 10 s. The other leases were revoked in the grace period that ends at 30 s.
        let is_late = |revoked: i64, their_expiry_s: u64| {
            let mut leases = Leases::default();
            let mut results = CheckResults::new();
            leases.clocks.insert(LEADER, Clock { now_ns: 30 * SECOND_NS, ..Clock::default() });
            let open: SharedMap<i64, u64> = [(0, 10 * SECOND_NS)].into_iter().collect();
            leases.expiries_at_start = open.clone();
            for lease in 1..=revoked {
                leases.expiries_at_start.insert(lease, their_expiry_s * SECOND_NS);
            }
            leases.all_end(&open, LEADER, 12 * SECOND_NS, &mut results);
            !results.violations().is_empty()
        };
        assert!(is_late(0, 9) && is_late(15, 9));
        assert!(!is_late(16, 9) && !is_late(16, 10));
        assert!(is_late(1_000, 11), "the leader has passed it over");
    }
}
