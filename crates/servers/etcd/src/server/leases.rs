//! Handles leases on a running server: keep-alives, time-to-live requests, expiry and checkpoints.
//!
//! Keep-alives and time-to-live requests wait until all committed entries are applied, so a successful response means
//! that the lease exists. From 3.4.31 they also wait for a read index round, which stops a deposed leader from
//! responding. Since 3.4.34, real etcd runs that round only for a keep-alive while raft's ticks are stalled. See
//! `ServerConfig::always_confirms_leases`.
//!
//! Source: etcd release-3.4, `etcdserver/{server,v3_server}.go`.

use super::Effects;
use super::proposals::Proposer;
use super::reads::{Read, ReadKind};
use super::running::Running;
use crate::bugs::Bug;
use crate::lease::NANOS_PER_SECOND;
use crate::proto::etcdserverpb::InternalRaftRequest;
use crate::proto::rpc::{LeaseCheckpoint, LeaseCheckpointRequest, LeaseRevokeRequest};
use crate::release::Rule;
use crate::request::{
    LeaseKeepAliveReply, LeaseTimeToLive, LeaseTimeToLiveReply, Reply, RequestError, RequestId,
};

/// How often the leader looks for expired leases.
const CHECK_NS: u64 = NANOS_PER_SECOND / 2;
/// The maximum number of expired leases, and of checkpoints, per check. It is half the limit per second.
const PER_CHECK: usize = 500;
/// The maximum number of concurrent revocations.
const PENDING_REVOKES_MAX: usize = 16;
/// A leader whose raft clock has missed this many ticks may have been replaced.
const STALLED_TICKS: u64 = 3;

/// The server's pending lease work.
#[derive(Debug, Clone, Default)]
pub(super) struct LeaseWork {
    next_check_ns: u64,
    /// Leases that have expired and are not proposed for revocation yet.
    expired: std::collections::VecDeque<i64>,
    /// Keep-alives for leases that have expired but have not been revoked yet.
    late: Vec<PendingLeaseReply>,
}

#[derive(Debug, Clone, Copy)]
struct PendingLeaseReply {
    client: RequestId,
    lease: i64,
    revision: i64,
    deadline_ns: u64,
}

impl Running {
    /// Queues a request that only the leader serves, confirming leadership first if necessary.
    pub(super) fn queue_for_leader(
        &mut self,
        now_ns: u64,
        id: RequestId,
        ask: ReadKind,
    ) -> Result<Option<Reply>, RequestError> {
        if !self.is_leader() {
            // A real follower forwards the request, and waits for a leader until the request times out.
            let has_leader = self.reported.soft.lead != raft::NONE;
            return Err(if has_leader { RequestError::NotLeader } else { RequestError::NoLeader });
        }
        let is_stalled = now_ns >= self.ticked_ns + STALLED_TICKS * self.config.tick_ns;
        let must_confirm = self.config.always_confirms_leases
            || is_stalled && matches!(ask, ReadKind::KeepAlive { .. });
        let is_known =
            matches!(ask, ReadKind::KeepAlive { lease, .. } if self.applier.lessor().exists(lease));
        let is_fast = is_known && self.config.version.has(Rule::RENEWS_KNOWN_LEASES_AT_ONCE);
        let read = Read { client: id, ask, since_ns: now_ns };
        if must_confirm && self.config.confirms_lessor() {
            self.reads.push(read);
        } else {
            self.reads.push_known(read, if is_fast { 0 } else { self.reported.commit });
        }
        Ok(None)
    }

    /// Renews a lease. An expired lease cannot be renewed, and the response then waits until the lease is revoked.
    pub(super) fn keep_alive(
        &mut self,
        now_ns: u64,
        client: RequestId,
        lease: i64,
        revision: i64,
        effects: &mut Effects,
    ) {
        let lessor = self.applier.lessor_mut();
        if !lessor.is_primary() {
            self.reply(client, Err(RequestError::NotLeader), effects);
            return;
        }
        if lessor.expires_ns(lease).is_some_and(|expires_ns| expires_ns <= now_ns) {
            let deadline_ns = now_ns + self.config.request_timeout_ns();
            self.lease_work.late.push(PendingLeaseReply { client, lease, revision, deadline_ns });
            return;
        }
        let renewed = lessor.renew(lease, now_ns);
        if let Some((_, true)) = renewed {
            self.propose_checkpoints(now_ns, vec![LeaseCheckpoint { id: lease, remaining_ttl: 0 }]);
        }
        let ttl = renewed.map_or(0, |(ttl, _)| ttl);
        let header = self.header(revision);
        let reply = Reply::LeaseKeepAlive(LeaseKeepAliveReply { header, id: lease, ttl });
        self.reply(client, Ok(reply), effects);
    }

    /// Serves a time-to-live request.
    pub(super) fn time_to_live(
        &self,
        now_ns: u64,
        asked: &LeaseTimeToLive,
    ) -> Result<Reply, RequestError> {
        let LeaseTimeToLive { id, keys } = *asked;
        let lessor = self.applier.lessor();
        if !lessor.is_primary() {
            return Err(RequestError::NotLeader);
        }
        let mut reply =
            LeaseTimeToLiveReply { header: self.header_now(), id, ttl: -1, ..Default::default() };
        if let (Some(lease), Some(expires_ns)) = (lessor.lease(id), lessor.expires_ns(id)) {
            // Negative if the lease has expired but has not been revoked yet.
            let left_ns = i128::from(expires_ns) - i128::from(now_ns);
            reply.ttl = i64::try_from(left_ns / i128::from(NANOS_PER_SECOND)).unwrap_or(i64::MAX);
            reply.granted_ttl = lease.ttl;
            if keys {
                reply.keys = lease.keys.iter().cloned().collect();
            }
        }
        Ok(Reply::LeaseTimeToLive(reply))
    }

    /// Makes the lessor primary, once the leader has applied the first entry of its term.
    pub(super) fn promote_lessor(&mut self, now_ns: u64) {
        let extension_ns = self.config.election_timeout_ns();
        self.applier.lessor_mut().promote(now_ns, extension_ns);
    }

    /// Stops tracking lease expiry when the server loses leadership.
    pub(super) fn demote_lessor(&mut self) {
        if !self.config.bugs.has(Bug::FormerLeaderRevokes) {
            self.applier.lessor_mut().demote();
            if self.config.confirms_lessor() {
                self.lease_work.expired.clear();
            }
        }
    }

    /// Looks for leases that have expired and for checkpoints that are due.
    pub(super) fn check_leases(&mut self, now_ns: u64, effects: &mut Effects) {
        if now_ns >= self.lease_work.next_check_ns {
            self.lease_work.next_check_ns = now_ns + CHECK_NS;
            let lessor = self.applier.lessor_mut();
            for lease in lessor.take_expired(now_ns, PER_CHECK) {
                if !self.lease_work.expired.contains(&lease) {
                    self.lease_work.expired.push_back(lease);
                }
            }
            let checkpoints = lessor.take_checkpoints(now_ns, PER_CHECK);
            if !checkpoints.is_empty() {
                self.propose_checkpoints(now_ns, checkpoints);
            }
        }
        self.propose_revocations(now_ns, effects);
    }

    /// Fills the free places among the pending revocations. It runs at each tick, and when a revocation is applied.
    pub(super) fn propose_revocations(&mut self, now_ns: u64, effects: &mut Effects) {
        if self.lease_work.expired.is_empty() {
            return;
        }
        let mut pending = self.proposals.count(Proposer::Expiry);
        while pending < PENDING_REVOKES_MAX {
            let Some(id) = self.lease_work.expired.pop_front() else { break };
            let lease_revoke = Some(LeaseRevokeRequest { id });
            let request = InternalRaftRequest { lease_revoke, ..InternalRaftRequest::default() };
            // If the proposal is rejected, the lessor reports the lease again later.
            if self.propose_v3(now_ns, request, Proposer::Expiry).is_ok() {
                effects.report(super::ServerEvent::LeaseExpired { lease: id });
            }
            pending += 1;
        }
    }

    fn propose_checkpoints(&mut self, now_ns: u64, checkpoints: Vec<LeaseCheckpoint>) {
        let lease_checkpoint = Some(LeaseCheckpointRequest { checkpoints });
        let request = InternalRaftRequest { lease_checkpoint, ..InternalRaftRequest::default() };
        // A lost checkpoint only makes the remaining TTL less precise.
        let _refused = self.propose_v3(now_ns, request, Proposer::Checkpoint);
    }

    /// Responds to keep-alives for expired leases once those leases are revoked.
    pub(super) fn answer_late(&mut self, now_ns: u64, effects: &mut Effects) {
        if self.lease_work.late.is_empty() {
            return;
        }
        for late in std::mem::take(&mut self.lease_work.late) {
            let lessor = self.applier.lessor();
            let answer = if !lessor.exists(late.lease) {
                let header = self.header(late.revision);
                let reply = LeaseKeepAliveReply { header, id: late.lease, ttl: 0 };
                Ok(Reply::LeaseKeepAlive(reply))
            } else if !lessor.is_primary() {
                Err(RequestError::NotLeader)
            } else if late.deadline_ns <= now_ns {
                Err(RequestError::Timeout)
            } else {
                self.lease_work.late.push(late);
                continue;
            };
            self.reply(late.client, answer, effects);
        }
    }
}
