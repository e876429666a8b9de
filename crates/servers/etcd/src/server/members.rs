//! Runtime reconfiguration: adding, removing, updating and promoting members, and moving leadership.
//!
//! The server that receives a change first checks whether it appears safe (`--strict-reconfig-check`, on by default).
//! The change then goes through the log. Every member validates it in the same way
//! ([`Cluster::judge`](crate::membership::Cluster::judge)) and passes it to raft.
//!
//! Only the leader promotes a learner, and only if the learner has nearly caught up. A server exits one second after it
//! applies its own removal. A server that missed its removal is notified by the members that it contacts.
//!
//! Source: etcd release-3.4, `etcdserver/{server,api/membership/cluster}.go`.

use disk::Disk;
use raft::{ConfChange, ConfChangeType};

use super::running::{Running, unless_fatal};
use super::{Effects, Fatal, MemberChange, MemberChangeKind};
use crate::apply::Applied;
use crate::bugs::Bug;
use crate::membership::{Cluster, Member, join_context, joining_member_id, promote_context};
use crate::release::Rule;
use crate::request::{
    MemberAdd, MemberChangeReply, MemberUpdate, Reply, RequestError, RequestId, check_urls,
};

/// How long members must have been connected for the cluster to count as healthy.
const HEALTH_NS: u64 = 5_000_000_000;
/// The delay between a server applying its own removal and exiting.
const REMOVED_DELAY_NS: u64 = 1_000_000_000;

/// The fatal error for a member update with invalid peer URLs.
pub const BAD_URLS: &str = "failed NewURLs";

/// The fatal error of a server that was removed from the cluster.
pub const REMOVED: &str = "the member has been permanently removed from the cluster";

/// A leadership transfer that a client is waiting for.
#[derive(Debug, Clone, Copy)]
pub(super) struct LeaderTransfer {
    client: RequestId,
    target: u64,
    deadline_ns: u64,
}

type DeferredReply = Result<Option<Reply>, RequestError>;

impl Running {
    pub(super) fn member_add(
        &mut self,
        now_ns: u64,
        id: RequestId,
        add: MemberAdd,
    ) -> DeferredReply {
        let MemberAdd { peer_urls, is_learner } = add;
        let member = Member {
            id: joining_member_id(&peer_urls, now_ns),
            peer_urls,
            is_learner,
            ..Member::default()
        };
        if self.config.strict_reconfig_check {
            self.may_add(now_ns, is_learner)?;
        }
        let change_type =
            if is_learner { ConfChangeType::AddLearnerNode } else { ConfChangeType::AddNode };
        let context = join_context(&member).into();
        let change = ConfChange { change_type, node_id: member.id, context, id: 0 };
        self.propose_change(now_ns, id, change);
        Ok(None)
    }

    pub(super) fn member_remove(
        &mut self,
        now_ns: u64,
        id: RequestId,
        member: u64,
    ) -> DeferredReply {
        if self.config.strict_reconfig_check {
            self.may_remove(now_ns, member)?;
        }
        let change_type = ConfChangeType::RemoveNode;
        let change = ConfChange { change_type, node_id: member, ..ConfChange::default() };
        self.propose_change(now_ns, id, change);
        Ok(None)
    }

    pub(super) fn member_update(&mut self, now_ns: u64, id: RequestId, update: MemberUpdate) {
        let MemberUpdate { id: node_id, peer_urls } = update;
        let member = Member { id: node_id, peer_urls, ..Member::default() };
        let context = join_context(&member).into();
        let change_type = ConfChangeType::UpdateNode;
        self.propose_change(now_ns, id, ConfChange { change_type, node_id, context, id: 0 });
    }

    pub(super) fn member_promote(
        &mut self,
        now_ns: u64,
        id: RequestId,
        member: u64,
    ) -> DeferredReply {
        self.may_promote(member)?;
        let change_type = ConfChangeType::AddNode;
        let context = promote_context(member).into();
        let change = ConfChange { change_type, node_id: member, context, id: 0 };
        self.propose_change(now_ns, id, change);
        Ok(None)
    }

    /// Adding a voter must not cause quorum loss, and all voters must be connected. Newer releases need only a quorum
    /// of the larger cluster.
    fn may_add(&self, now_ns: u64, is_learner: bool) -> Result<(), RequestError> {
        let (started, voters) = self.started_voters(None);
        // A single-member cluster may add a second member. Restoring a cluster from its data depends on that.
        let is_second = started == 1 && voters == 1;
        if !is_learner && !is_second && started < quorum(voters + 1) {
            return Err(RequestError::MemberNotEnoughStarted);
        }
        let needs_quorum = self.config.version.has(Rule::ADDS_MEMBER_WITH_QUORUM);
        let needed = if needs_quorum { quorum(voters + 1).min(voters) } else { voters };
        if self.connected_voters(now_ns) < needed {
            return Err(RequestError::Unhealthy);
        }
        Ok(())
    }

    /// A quorum of the remaining voters must be started and connected.
    fn may_remove(&self, now_ns: u64, id: u64) -> Result<(), RequestError> {
        let cluster = self.applier.cluster();
        if cluster.member(id).is_some_and(|member| member.is_learner) {
            return Ok(());
        }
        let (started, left) = self.started_voters(Some(id));
        if left == 0 || started < quorum(left) {
            return Err(RequestError::MemberNotEnoughStarted);
        }
        // A member that is down is not part of the active quorum.
        let is_down = self.config.version.follows(Rule::REMOVES_FAILED_MEMBERS)
            && self.connections.has_just_failed(id, now_ns)
            || !self.is_connected(id, now_ns + 1, now_ns);
        if id != self.member_id && is_down {
            return Ok(());
        }
        let (_, voters) = self.started_voters(None);
        if self.connected_voters(now_ns).saturating_sub(1) < quorum(voters - 1) {
            return Err(RequestError::Unhealthy);
        }
        Ok(())
    }

    /// A learner is ready when it has nine tenths of the leader's log.
    fn may_promote(&self, id: u64) -> Result<(), RequestError> {
        if !self.is_leader() {
            return Err(RequestError::NotLeader);
        }
        let matched = |id| self.node.progress(id).map(|progress| progress.match_index);
        if matched(id).is_none() && self.config.version.follows(Rule::PROMOTES_KNOWN_MEMBERS) {
            return Err(RequestError::MemberNotFound);
        }
        let own = matched(self.member_id).unwrap_or(0);
        if matched(id).is_some_and(|learner| learner.saturating_mul(10) < own.saturating_mul(9)) {
            return Err(RequestError::LearnerNotReady);
        }
        let (started, voters) = self.started_voters(None);
        if self.config.strict_reconfig_check && started + 1 < quorum(voters + 1) {
            return Err(RequestError::MemberNotEnoughStarted);
        }
        Ok(())
    }

    /// Counts the started voters (those that published a name) and all voters, excluding `without`.
    fn started_voters(&self, without: Option<u64>) -> (usize, usize) {
        let voters = self.applier.cluster().voters().filter(|member| Some(member.id) != without);
        voters.fold((0, 0), |(started, all), member| {
            (started + usize::from(!member.name.is_empty()), all + 1)
        })
    }

    fn connected_voters(&self, now_ns: u64) -> usize {
        let since_ns = now_ns.saturating_sub(HEALTH_NS);
        let connected = |id| id == self.member_id || self.is_connected(id, since_ns, now_ns);
        self.applier.cluster().voters().filter(|member| connected(member.id)).count()
    }

    /// Whether a member has been connected since before `since_ns`. A leader and its followers exchange messages
    /// constantly, so silence between them counts as a disconnect. Silence between two followers is normal.
    fn is_connected(&self, id: u64, since_ns: u64, now_ns: u64) -> bool {
        let lead = self.node.basic_status().soft_state.lead;
        let talk = lead == self.member_id || lead == id;
        self.connections.stands_since(id, since_ns)
            && (!talk || self.connections.lasted_since(id, since_ns, now_ns))
    }

    /// Describes an applied entry's membership change, for the trace.
    pub(super) fn member_change(
        &self,
        before: &Cluster,
        applied: &Applied,
    ) -> Option<MemberChange> {
        let Applied::ConfChange { change, refused: None } = applied else { return None };
        let id = change.node_id;
        let (old, new) = (before.member(id), self.applier.cluster().member(id));
        let kind = match (old, new) {
            (None, Some(new)) if new.is_learner => MemberChangeKind::AddedLearner,
            (None, Some(_)) => MemberChangeKind::Added,
            (Some(_), None) => MemberChangeKind::Removed,
            (Some(_), Some(_)) if change.change_type == ConfChangeType::AddNode => {
                MemberChangeKind::Promoted
            }
            (Some(_), Some(_)) => MemberChangeKind::Updated,
            (None, None) => return None,
        };
        let member = new.or(old)?;
        let named = [&member.name].into_iter().chain(&member.peer_urls);
        let named = named.into_iter().find(|name| !name.is_empty());
        Some(MemberChange { kind, member: named.cloned().unwrap_or_else(|| format!("{id:x}")) })
    }

    /// Passes an applied or rejected configuration change to raft, and responds to its client.
    pub(super) fn applied_change(
        &mut self,
        now_ns: u64,
        change: &ConfChange,
        refused: Option<RequestError>,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.snapshots.conf_state = self.node.apply_conf_change(change.clone())?;
        let is_own = change.node_id == self.member_id;
        if change.change_type == ConfChangeType::RemoveNode && is_own && refused.is_none() {
            self.removed_at_ns.get_or_insert(now_ns + REMOVED_DELAY_NS);
        }
        let is_update = change.change_type == ConfChangeType::UpdateNode;
        if is_update && self.config.version.has(Rule::KEEPS_LEARNERS) {
            self.applier.keep_learner(change.node_id);
        }
        let cluster = self.applier.cluster();
        let updated = cluster.member(change.node_id).filter(|_| is_update && !is_own);
        if updated.is_some_and(|member| check_urls(&member.peer_urls).is_err()) {
            return Err(Fatal::invalid(BAD_URLS.to_owned()));
        }
        let Some(client) =
            self.proposals.take(change.id).and_then(super::proposals::Proposer::client)
        else {
            return Ok(());
        };
        let adds =
            matches!(change.change_type, ConfChangeType::AddNode | ConfChangeType::AddLearnerNode);
        let answer = refused.map_or_else(
            || {
                Ok(Reply::MemberChange(MemberChangeReply {
                    header: self.header(0),
                    member: cluster.member(change.node_id).filter(|_| adds).cloned(),
                    members: cluster.members().cloned().collect(),
                }))
            },
            Err,
        );
        self.reply(client, answer, effects);
        Ok(())
    }

    /// Returns whether to drop a message because its sender was removed, and if so notifies the sender.
    pub(super) fn refuses_removed(&self, from: u64, effects: &mut Effects) -> bool {
        let refuses = self.applier.cluster().is_removed(from)
            && !self.config.bugs.has(Bug::AcceptsRemovedMember);
        if refuses {
            effects.removed.push(from);
        }
        refuses
    }

    /// Reopens the streams of a joining member whose leader has gone silent. A learner never campaigns, nor does a
    /// member that has not yet applied its own vote, so neither sends any raft messages. Redialing is how such a member
    /// finds out that it was removed.
    ///
    /// Source: etcd release-3.4, `etcdserver/api/rafthttp/stream.go`, `streamReader.run`.
    pub(super) fn redial(&self, effects: &mut Effects) {
        let has_vote = self.snapshots.conf_state.voters.contains(&self.member_id);
        if has_vote || !self.config.joins {
            return;
        }
        let silent_ticks = self.node.basic_status().election_elapsed;
        if silent_ticks > 0 && silent_ticks.is_multiple_of(self.config.election_ticks) {
            effects.dials.extend(self.others());
        }
    }

    /// Exits once the delay after this server's removal has elapsed.
    pub(super) fn stop_if_removed(&mut self, now_ns: u64, disk: &mut Disk) -> Result<(), Fatal> {
        if self.removed_at_ns.is_some_and(|at_ns| at_ns <= now_ns) {
            return Err(self.exit_removed(disk));
        }
        Ok(())
    }

    /// Starts a leadership transfer. The client gets its response when the target becomes the leader.
    pub(super) fn move_leader(
        &mut self,
        now_ns: u64,
        client: RequestId,
        target: u64,
    ) -> DeferredReply {
        if !self.is_leader() {
            return Err(RequestError::NotLeader);
        }
        let member = self.applier.cluster().member(target);
        if member.is_none_or(|member| member.is_learner) {
            return Err(RequestError::BadLeaderTransferee);
        }
        if self.node.transfer_leader(target).or_else(unless_fatal).is_err() {
            return Err(RequestError::Stopped);
        }
        let deadline_ns = now_ns + self.config.request_timeout_ns();
        self.moving.push(LeaderTransfer { client, target, deadline_ns });
        Ok(None)
    }

    /// Responds to clients whose leadership transfer has completed or timed out.
    pub(super) fn answer_moving(&mut self, now_ns: u64, effects: &mut Effects) {
        if self.moving.is_empty() {
            return;
        }
        for moving in std::mem::take(&mut self.moving) {
            if self.reported.soft.lead == moving.target {
                self.reply(moving.client, Ok(Reply::MoveLeader), effects);
            } else if moving.deadline_ns <= now_ns {
                self.reply(moving.client, Err(RequestError::Timeout), effects);
            } else {
                self.moving.push(moving);
            }
        }
    }
}

fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}
