//! Turns client requests and internal requests into raft proposals.

use bytes::Bytes;
use prost::Message as _;
use raft::{ConfChange, Role};

use super::proposals::{Proposal, Proposer};
use super::running::Running;
use super::{Effects, Fatal, ServerEvent};
use crate::bugs::Bug;
use crate::membership::{VERSION_PATH, attributes, attributes_path};
use crate::proto::etcdserverpb::{InternalRaftRequest, Request as V2Request, RequestHeader};
use crate::proto::membership::{Attributes, ClusterMemberAttrSetRequest, ClusterVersionSetRequest};
use crate::release::Rule;
use crate::request::{AlarmAction, AlarmChange, AlarmKind, RequestError, RequestId};

/// The largest request, encoded: `--max-request-bytes`.
pub const REQUEST_BYTES_MAX: usize = 3 * 1024 * 1024 / 2;
/// The maximum number of committed but unapplied entries. Beyond it, new requests are rejected.
const UNAPPLIED_MAX: u64 = 5000;
/// How often a leader asks the members for their versions.
const VERSION_CHECK_NS: u64 = 4_000_000_000;
/// The cluster version to use until all members have been reached.
const VERSION_MIN: &str = "3.0.0";

impl Running {
    /// Proposes a client's request.
    pub(super) fn propose(
        &mut self,
        now_ns: u64,
        id: RequestId,
        request: InternalRaftRequest,
    ) -> Result<(), RequestError> {
        let physical = request.compaction.as_ref().is_some_and(|compaction| compaction.physical);
        self.propose_v3(now_ns, request, Proposer::Client { request: id, physical })
    }

    /// Proposes a v3 request from a client or from the server.
    pub(super) fn propose_v3(
        &mut self,
        now_ns: u64,
        mut request: InternalRaftRequest,
        proposer: Proposer,
    ) -> Result<(), RequestError> {
        if self.reported.commit > self.applier.applied().index + UNAPPLIED_MAX {
            return Err(RequestError::TooManyRequests);
        }
        let proposal_id = self.proposals.next_id();
        let author = self.config.has_auth.then(|| super::auth::author(self, proposer));
        request.header = Some(RequestHeader { id: proposal_id, ..author.unwrap_or_default() });
        let data = Bytes::from(request.encode_to_vec());
        if data.len() > self.config.limits.request_bytes {
            return Err(RequestError::TooLarge);
        }
        self.proposals.push(proposal_id, Proposal::Normal(data), proposer, now_ns);
        Ok(())
    }

    /// Proposes an alarm for a member. The `refused` client, if any, gets its error once the alarm is raised.
    pub(super) fn raise_alarm(
        &mut self,
        now_ns: u64,
        member_id: u64,
        alarm: AlarmKind,
        refused: Option<RequestId>,
    ) -> Result<(), RequestError> {
        let action = AlarmAction::Activate;
        let alarm = Some(AlarmChange { action, member_id, alarm }.into());
        let request = InternalRaftRequest { alarm, ..InternalRaftRequest::default() };
        self.propose_v3(now_ns, request, Proposer::Alarm { refused })
    }

    /// Proposes a client's change of the configuration.
    pub(super) fn propose_change(&mut self, now_ns: u64, id: RequestId, change: ConfChange) {
        let proposal_id = self.proposals.next_id();
        let change = ConfChange { id: proposal_id, ..change };
        let proposer = Proposer::Client { request: id, physical: false };
        self.proposals.push(proposal_id, Proposal::ConfChange(change), proposer, now_ns);
    }

    /// Proposes the server's name and client URLs. This happens at every startup.
    pub(super) fn publish(&mut self, now_ns: u64) {
        if self.config.version.has(Rule::WRITES_CLUSTER_REQUESTS) {
            let name = self.config.name.clone().into();
            let client_urls = vec![self.config.client_url.clone().into()];
            let member_attributes = Some(Attributes { name, client_urls });
            let set = ClusterMemberAttrSetRequest { member_id: self.member_id, member_attributes };
            let request =
                InternalRaftRequest { cluster_member_attr_set: Some(set), ..Default::default() };
            return self.propose_own(now_ns, request, Proposer::Publish);
        }
        let path = attributes_path(self.member_id);
        let val = attributes(&self.config.name, std::slice::from_ref(&self.config.client_url));
        self.propose_v2(now_ns, path, val, Proposer::Publish);
    }

    /// Periodically computes the members' common version, on a leader that has applied an entry in its term. Proposes
    /// it if the cluster version is unset or older. All simulated members run the same release, but an
    /// unreachable member's version counts as unknown.
    ///
    /// Source: etcd release-3.4, `etcdserver/server.go`, `monitorVersions`.
    pub(super) fn monitor_versions(&mut self, now_ns: u64) {
        self.next_version_check_ns = now_ns + VERSION_CHECK_NS;
        let has_begun = self.applier.applied().term == self.reported.term;
        if !self.is_leader() || !has_begun || self.proposals.has(Proposer::ClusterVersion) {
            return;
        }
        let cluster = self.applier.cluster();
        let is_reached = |id| id == self.member_id || self.connections.lately_reached(id, now_ns);
        let version = if cluster.members().all(|member| is_reached(member.id)) {
            self.config.version.of_cluster().to_string()
        } else {
            VERSION_MIN.to_owned()
        };
        let known = cluster.version();
        // A newer cluster version would have stopped this server.
        if known.is_some_and(|known| known == version || version == VERSION_MIN) {
            return;
        }
        if self.config.version.has(Rule::WRITES_CLUSTER_REQUESTS) {
            let cluster_version_set = Some(ClusterVersionSetRequest { ver: version.into() });
            let request = InternalRaftRequest { cluster_version_set, ..Default::default() };
            self.propose_own(now_ns, request, Proposer::ClusterVersion);
        } else {
            self.propose_v2(now_ns, VERSION_PATH.to_owned(), version, Proposer::ClusterVersion);
        }
    }

    /// Proposes a request about the cluster. It is never rejected, because only a pending proposal is retried.
    fn propose_own(&mut self, now_ns: u64, mut request: InternalRaftRequest, proposer: Proposer) {
        let id = self.proposals.next_id();
        request.header = Some(RequestHeader { id, ..RequestHeader::default() });
        self.proposals.push(id, Proposal::Normal(request.encode_to_vec().into()), proposer, now_ns);
    }

    fn propose_v2(&mut self, now_ns: u64, path: String, val: String, proposer: Proposer) {
        let id = self.proposals.next_id();
        let request = V2Request {
            id,
            method: Bytes::from_static(b"PUT"),
            path: path.into(),
            val: val.into(),
            ..V2Request::default()
        };
        let data = Proposal::Normal(request.encode_to_vec().into());
        self.proposals.push(id, data, proposer, now_ns);
    }

    /// Passes the queued proposals to raft if there is a leader.
    ///
    /// Leader-only proposals are dropped if this server is no longer the leader. Raft would otherwise forward them to
    /// the new leader.
    pub(super) fn propose_queued(&mut self, effects: &mut Effects) -> Result<(), Fatal> {
        while self.node.basic_status().soft_state.lead != raft::NONE {
            let Some((proposal_id, proposal)) = self.proposals.pop_queued() else { break };
            let proposer = self.proposals.proposer(proposal_id);
            let is_leader = self.node.basic_status().soft_state.role == Role::Leader;
            let is_for_leaders = proposer.is_some_and(Proposer::must_lead)
                && self.config.confirms_lessor()
                && !self.config.bugs.has(Bug::FormerLeaderRevokes);
            if is_for_leaders && !is_leader {
                self.proposals.take(proposal_id);
                continue;
            }
            let bytes = u64::try_from(proposal.len()).expect("a length fits 64 bits");
            let taken = match proposal {
                Proposal::Normal(data) => self.node.propose(data),
                Proposal::ConfChange(change) => self.node.propose_conf_change(change).map(|_| ()),
            };
            match taken {
                Ok(()) => {
                    let request = proposer.and_then(Proposer::client);
                    effects.trace.push(ServerEvent::Proposed { proposal_id, request, bytes });
                }
                Err(raft::Error::ProposalDropped) => self.dropped(proposal_id, effects),
                Err(error) => return Err(error.into()),
            }
        }
        Ok(())
    }

    /// Handles a proposal that raft dropped. A client gets an error. An internal proposal stays pending until it times
    /// out, and is then retried.
    fn dropped(&mut self, proposal_id: u64, effects: &mut Effects) {
        if let Some(Proposer::Client { request, .. }) = self.proposals.proposer(proposal_id) {
            self.proposals.take(proposal_id);
            effects.replies.push((request, Err(RequestError::ProposalDropped)));
        }
    }
}
