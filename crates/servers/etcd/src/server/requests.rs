//! Handles client requests. Each request is proposed, queued as a read or served immediately, and then gets its
//! response.

use bytes::Bytes;

use super::auth::TokenRequest;
use super::proposals::Proposer;
use super::reads::{Read, ReadKind};
use super::running::{EarlyRequest, LeaderCheck, Running, unless_fatal};
use super::{Effects, Fatal, ServerEvent, warnings};
use crate::apply::alarm;
use crate::mvcc::{Backend as _, HashKv, MvccError};
use crate::proto::etcdserverpb::InternalRaftRequest;
use crate::proto::rpc;
use crate::release::Rule;
use crate::request::{
    AlarmKind, HashKvReply, HashReply, LeaseGrant, LeasesReply, MemberListReply, Reply, Request,
    RequestError, RequestId, ResponseHeader, StatusReply, WatchRequest, WatchStreamId,
};

type Answer = Result<Reply, RequestError>;

impl Running {
    /// Handles a client request. Requests are held until the server has published its attributes.
    pub(super) fn request(
        &mut self,
        now_ns: u64,
        id: RequestId,
        request: Request,
        effects: &mut Effects,
    ) {
        if self.stopping.is_some() {
            effects.replies.push((id, Err(RequestError::ConnectionRefused)));
        } else if self.is_serving {
            self.serve(now_ns, id, request, effects);
        } else {
            let deadline_ns = now_ns + self.config.request_timeout_ns();
            self.held.push_back(EarlyRequest { id, request, deadline_ns });
        }
    }

    fn serve(&mut self, now_ns: u64, id: RequestId, request: Request, effects: &mut Effects) {
        let snapshots = self.config.version.follows(Rule::LEARNERS_SERVE_SNAPSHOTS);
        let served = if self.is_learner() && !request.is_for_learners(snapshots) {
            Err(RequestError::NotSupportedForLearner)
        } else if self.config.has_auth {
            let (token, request) = if let Request::Signed(token, request) = request {
                (token, *request)
            } else {
                (String::new(), request)
            };
            return super::auth::admit::request(
                self,
                TokenRequest { id, token, request, since_ns: now_ns },
                effects,
            );
        } else {
            self.answer_or_propose(now_ns, id, request)
        };
        self.served(id, served, effects);
    }

    /// Sends the response if it is already available.
    pub(super) fn served(
        &self,
        id: RequestId,
        served: Result<Option<Reply>, RequestError>,
        effects: &mut Effects,
    ) {
        match served {
            Ok(None) => {}
            Ok(Some(reply)) => self.reply(id, Ok(reply), effects),
            Err(error) => effects.replies.push((id, Err(error))),
        }
    }

    /// Returns the response, or `None` if it will be sent later. For puts and write transactions, etcd checks the quota
    /// before it validates the request.
    pub(super) fn answer_or_propose(
        &mut self,
        now_ns: u64,
        id: RequestId,
        request: Request,
    ) -> Result<Option<Reply>, RequestError> {
        let form = request.check(self.config.limits.txn_ops);
        let is_put = matches!(&request, Request::Put(_));
        let may_put = matches!(&request, Request::Txn(txn) if !txn.is_read_only());
        if !is_put && !may_put {
            form.clone()?;
        }
        let none = InternalRaftRequest::default();
        let proposal = match request {
            Request::Range(range) => {
                self.serve_read(now_ns, id, range.serializable, ReadKind::Range(range));
                return Ok(None);
            }
            Request::Txn(txn) if txn.is_read_only() => {
                self.serve_read(now_ns, id, txn.is_serializable(), ReadKind::Txn(txn));
                return Ok(None);
            }
            Request::Signed(_, request) => {
                return self.answer_or_propose(now_ns, id, *request);
            }
            Request::Auth(_) => return Err(RequestError::NoAuthService),
            Request::MemberList => return Ok(Some(self.member_list())),
            Request::Status => return Ok(Some(Reply::Status(self.status()))),
            Request::HashKv { revision } => return self.hash_kv(revision).map(Some),
            Request::Hash => return Ok(Some(self.hash())),
            Request::Defragment => {
                self.defragment(id);
                return Ok(None);
            }
            Request::Snapshot => {
                self.request_snapshot(id);
                return Ok(None);
            }
            Request::Log(work) => {
                self.log_work.push((id, work));
                return Ok(None);
            }
            Request::Leases => return Ok(Some(self.leases())),
            Request::LeaseKeepAlive { id: lease } => {
                let revision = self.applier.store().revision();
                return self.queue_for_leader(now_ns, id, ReadKind::KeepAlive { lease, revision });
            }
            Request::LeaseTimeToLive(asked) => {
                return self.queue_for_leader(now_ns, id, ReadKind::TimeToLive(asked));
            }
            Request::MemberAdd(add) => return self.member_add(now_ns, id, add),
            Request::MemberRemove { id: member } => return self.member_remove(now_ns, id, member),
            Request::MemberUpdate(update) => {
                self.member_update(now_ns, id, update);
                return Ok(None);
            }
            Request::MemberPromote { id: member } => {
                return self.member_promote(now_ns, id, member);
            }
            Request::MoveLeader { target } => return self.move_leader(now_ns, id, target),
            Request::Put(put) => InternalRaftRequest { put: Some(put.into()), ..none },
            Request::DeleteRange(delete) => {
                InternalRaftRequest { delete_range: Some(delete.into()), ..none }
            }
            Request::Txn(txn) => InternalRaftRequest { txn: Some(txn.into()), ..none },
            Request::Compact(compact) => {
                InternalRaftRequest { compaction: Some(compact.into()), ..none }
            }
            Request::LeaseGrant(grant) => {
                let lease_grant = Some(self.with_lease_id(grant).into());
                InternalRaftRequest { lease_grant, ..none }
            }
            Request::LeaseRevoke { id } => {
                let lease_revoke = Some(rpc::LeaseRevokeRequest { id });
                InternalRaftRequest { lease_revoke, ..none }
            }
            Request::Alarm(change) => InternalRaftRequest { alarm: Some(change.into()), ..none },
        };
        if !self.applier.fits_quota(&proposal) {
            return self.raise_no_space(now_ns, Some(id)).map(|()| None);
        }
        form?;
        self.propose(now_ns, id, proposal)?;
        Ok(None)
    }

    /// Handles a client request on a watch stream.
    pub(super) fn watch(
        &mut self,
        now_ns: u64,
        stream: WatchStreamId,
        mut request: WatchRequest,
        effects: &mut Effects,
    ) {
        let refused = if !self.is_serving || self.stopping.is_some() {
            Some(RequestError::ConnectionRefused)
        } else if self.is_learner() {
            Some(RequestError::NotSupportedForLearner)
        } else if self.reported.soft.lead == raft::NONE
            && matches!(&request, WatchRequest::Create(create) if create.requires_leader)
        {
            Some(RequestError::NoLeader)
        } else {
            None
        };
        if matches!(&request, WatchRequest::Create(create) if create.start_revision < 0)
            && self.config.version.follows(Rule::REJECTS_NEGATIVE_WATCH)
        {
            request = WatchRequest::Refused(RequestError::Compacted.to_string());
        }
        match refused {
            Some(error) if request != WatchRequest::Close => {
                effects.watch_ended.push((stream, error));
            }
            _ if self.config.has_auth => self.auth.watches.push((stream, request, now_ns)),
            _ => self.applier.watch(now_ns, stream, request),
        }
    }

    /// Checks for a leader once per election timeout. After three consecutive checks without a leader, ends the watch
    /// streams that require one, because a partitioned server receives no events.
    ///
    /// Source: etcd release-3.4, `etcdserver/api/v3rpc/interceptor.go`, `monitorLeader`.
    pub(super) fn end_leaderless_watches(&mut self, now_ns: u64, effects: &mut Effects) {
        if now_ns < self.leader_check.next_ns {
            return;
        }
        let leaderless_checks = if self.reported.soft.lead == raft::NONE {
            self.leader_check.leaderless_checks + 1
        } else {
            0
        };
        let next_ns = now_ns + self.config.election_timeout_ns();
        self.leader_check = LeaderCheck { next_ns, leaderless_checks };
        if leaderless_checks < 3 {
            return;
        }
        let streams: Vec<WatchStreamId> = self.applier.watches().that_require_leader().collect();
        for stream in streams {
            self.applier.watch(now_ns, stream, WatchRequest::Close);
            effects.watch_ended.push((stream, RequestError::NoLeader));
        }
    }

    /// Sends the pending watch responses.
    pub(super) fn send_watch_responses(&mut self, effects: &mut Effects) {
        for (stream, mut response) in self.applier.watches_mut().take_responses() {
            response.header = self.header(response.header.revision);
            effects.watch.push((stream, response));
        }
    }

    /// Proposes this member's NOSPACE alarm, even if it is already active. The `refused` client gets its error once the
    /// alarm is applied, or immediately if the alarm cannot be proposed.
    fn raise_no_space(
        &mut self,
        now_ns: u64,
        refused: Option<RequestId>,
    ) -> Result<(), RequestError> {
        let proposed = self.raise_alarm(now_ns, self.member_id, AlarmKind::NoSpace, refused);
        proposed.map_err(|_| RequestError::NoSpace)
    }

    /// Whether any member has an active NOSPACE alarm.
    fn is_known_to_be_full(&self) -> bool {
        let raised = alarm::raised(self.applier.store());
        raised.iter().any(|alarm| alarm.kind == AlarmKind::NoSpace)
    }

    fn serve_read(&mut self, now_ns: u64, client: RequestId, is_serializable: bool, ask: ReadKind) {
        let read = Read { client, ask, since_ns: now_ns };
        if is_serializable { self.reads.push_known(read, 0) } else { self.reads.push(read) }
    }

    /// Assigns a positive lease ID if the request has none.
    fn with_lease_id(&mut self, mut grant: LeaseGrant) -> LeaseGrant {
        while grant.id == 0 {
            let bits = self.proposals.next_id() & (u64::MAX >> 1);
            grant.id = i64::try_from(bits).expect("the sign bit is clear");
        }
        grant
    }

    /// Sends a read index request for the waiting reads, if one is needed.
    pub(super) fn request_read_index(&mut self, now_ns: u64) -> Result<(), Fatal> {
        if self.reads.needs_request(now_ns) {
            let context = Bytes::copy_from_slice(&self.proposals.next_id().to_be_bytes());
            self.reads.asked(context.clone(), now_ns, self.config.request_timeout_ns());
            self.node.read_index(context).or_else(unless_fatal)?;
        }
        Ok(())
    }

    /// Fails the reads with `error`.
    pub(super) fn fail_reads(
        &mut self,
        now_ns: u64,
        reads: Vec<Read>,
        error: &RequestError,
        effects: &mut Effects,
    ) {
        for Read { client, ask, .. } in reads {
            match ask {
                ReadKind::Corruption => self.check_failed(now_ns),
                ReadKind::Range(_)
                | ReadKind::Txn(_)
                | ReadKind::KeepAlive { .. }
                | ReadKind::TimeToLive(_)
                | ReadKind::TokenRequest(_) => {
                    effects.replies.push((client, Err(error.clone())));
                }
            }
        }
    }

    /// Serves the reads whose read index has been applied. Reads from the store also wait while the backend is
    /// committing.
    pub(super) fn answer_reads(&mut self, now_ns: u64, effects: &mut Effects) {
        let answerable = self.reads.take_answerable(self.applier.applied().index);
        for Read { client, ask, since_ns } in answerable {
            let is_of_store = matches!(ask, ReadKind::Range(_) | ReadKind::Txn(_));
            let answer = match ask {
                ReadKind::Range(_) | ReadKind::Txn(_) if self.is_closing_batch() => {
                    self.reads.push_known(Read { client, ask, since_ns }, 0);
                    continue;
                }
                ReadKind::Range(range) => self.applier.range(&range).map(Reply::Range),
                ReadKind::Txn(txn) => self.applier.read_txn(txn).map(Reply::Txn),
                ReadKind::KeepAlive { lease, revision } => {
                    self.keep_alive(now_ns, client, lease, revision, effects);
                    continue;
                }
                ReadKind::TimeToLive(asked) => self.time_to_live(now_ns, &asked),
                ReadKind::TokenRequest(signed) => {
                    self.auth.caught_up.push(*signed);
                    continue;
                }
                ReadKind::Corruption => {
                    self.judge(now_ns, effects);
                    continue;
                }
            };
            if is_of_store {
                warnings::answered(now_ns, since_ns, effects);
            }
            self.reply(client, answer, effects);
        }
    }

    /// Responds to an applied v3 request if its client is on this server. If the entry exceeded the quota, the member
    /// raises a NOSPACE alarm for itself, because each member has a separate backend file.
    pub(super) fn applied_v3(
        &mut self,
        now_ns: u64,
        proposal_id: u64,
        answer: Answer,
        effects: &mut Effects,
    ) {
        let (client, physical) = match self.proposals.take(proposal_id) {
            Some(Proposer::Client { request, physical }) => (Some(request), physical),
            Some(Proposer::Alarm { refused: Some(client) }) => {
                return self.reply(client, Err(RequestError::NoSpace), effects);
            }
            Some(Proposer::Compaction) => {
                if let (Ok(_), Some(retention)) = (&answer, self.config.auto_compaction) {
                    let revision = self.auto_compaction.requested;
                    effects.report(super::ServerEvent::AutoCompacted { revision, retention });
                }
                if matches!(answer, Ok(_) | Err(RequestError::Compacted)) {
                    self.compacted_in_time(now_ns);
                }
                return;
            }
            Some(Proposer::Expiry) => return self.propose_revocations(now_ns, effects),
            _ => (None, false),
        };
        let is_news = answer == Err(RequestError::NoSpace) && !self.is_known_to_be_full();
        if is_news && self.raise_no_space(now_ns, client).is_ok() {
            return;
        }
        let Some(client) = client else { return };
        match answer {
            Ok(Reply::Compact(_)) | Err(RequestError::Compacted) if physical => {
                self.wait_for_walk(client, answer.map(|_| ()));
            }
            Ok(Reply::Compact(_)) => self.wait_for_commit(client),
            answer => self.reply(client, answer, effects),
        }
    }

    /// Handles an applied v2 request. The server starts serving clients once its own attributes are applied.
    pub(super) fn applied_v2(&mut self, now_ns: u64, proposal_id: u64, effects: &mut Effects) {
        if self.proposals.take(proposal_id) == Some(Proposer::Publish) && !self.is_serving {
            self.is_serving = true;
            effects.trace.push(ServerEvent::Ready);
            for EarlyRequest { id, request, .. } in std::mem::take(&mut self.held) {
                self.serve(now_ns, id, request, effects);
            }
        }
    }

    /// Fills in the response header and sends the response.
    pub(super) fn reply(&self, client: RequestId, mut answer: Answer, effects: &mut Effects) {
        if let Ok(reply) = &mut answer
            && let Some(header) = reply.header_mut()
        {
            *header = self.header(header.revision);
        }
        effects.replies.push((client, answer));
    }

    /// Whether this member has no vote.
    fn is_learner(&self) -> bool {
        let own = self.applier.cluster().member(self.member_id);
        own.is_some_and(|member| member.is_learner)
    }

    fn member_list(&self) -> Reply {
        let members = self.applier.cluster().members().cloned().collect();
        Reply::MemberList(MemberListReply { header: self.header(0), members })
    }

    fn leases(&self) -> Reply {
        let leases = self.applier.lessor().ids();
        Reply::Leases(LeasesReply { header: self.header_now(), leases })
    }

    fn hash(&self) -> Reply {
        let hash = self.applier.store().hash();
        Reply::Hash(HashReply { header: self.header_now(), hash })
    }

    pub(super) fn header_now(&self) -> ResponseHeader {
        self.header(self.applier.store().revision())
    }

    pub(super) fn header(&self, revision: i64) -> ResponseHeader {
        ResponseHeader {
            cluster_id: self.cluster_id,
            member_id: self.member_id,
            revision,
            raft_term: self.applier.applied().term,
        }
    }

    pub(super) fn status(&self) -> StatusReply {
        let store = self.applier.store();
        let leader = self.reported.soft.lead;
        StatusReply {
            header: self.header(store.revision()),
            version: self.config.version.to_string(),
            db_size_bytes: store.size_bytes(),
            db_size_in_use_bytes: store.backend().in_use_bytes(),
            leader,
            raft_index: self.reported.commit,
            raft_term: self.applier.applied().term,
            raft_applied_index: self.applier.applied().index,
            is_learner: self.is_learner(),
            alarms: alarm::raised(store),
        }
    }

    /// The hash of the history up to a revision, 0 for all of it.
    pub(super) fn hash_at(&self, revision: i64) -> Result<HashKv, MvccError> {
        let store = self.applier.store();
        if let Some(kept) = self.compact_hashes.at(revision).filter(|_| revision > 0) {
            Ok(HashKv { revision: store.revision(), ..kept })
        } else if self.config.version.has(Rule::HASHES_COMPACT_REVISION) {
            store.hash_kv_from_compact(revision)
        } else {
            store.hash_kv(revision)
        }
    }

    fn hash_kv(&self, revision: i64) -> Answer {
        // After a compaction at revision 0, etcd takes a request for the current hash for that compaction's.
        let of_nothing = self.compact_hashes.at(0).filter(|_| revision == 0);
        let hash_kv = of_nothing.map_or_else(|| self.hash_at(revision), Ok)?;
        Ok(Reply::HashKv(HashKvReply { header: self.header_now(), hash_kv }))
    }
}
