//! Dynamic reconfiguration.
//!
//! `reconfig` is a transaction that sets `/zookeeper/config`. Between its proposal and its commit, every decision needs
//! a quorum of both the old and the new configuration. The commit designates the leader: the old leader if it is still
//! a voter, otherwise a voter that has the transaction. The others follow that leader without an election.
//!
//! Source: release-3.8, `PrepRequestProcessor.java`, `Leader.getDesignatedLeader`, `QuorumPeer.processReconfig`.

use std::cmp::Reverse;
use std::sync::Arc;

use super::roles::Transition;
use super::{
    ExitReason, Io, Member, Members, Peer, PeerState, Proposal, QuorumEvent, Role, ServerId,
};
use crate::code::Code;
use crate::request::Reconfig;
use crate::tree::CONFIG;
use crate::txn::{Header, Txn};

/// `standaloneEnabled` is on by default, so an ensemble cannot shrink to one voter.
const VOTERS_MIN: usize = 2;

/// Applies a request to a configuration.
fn changed(members: &Members, reconfig: &Reconfig) -> Option<Members> {
    fn items(list: Option<&str>) -> impl Iterator<Item = &str> {
        list.unwrap_or_default().split(',').map(str::trim).filter(|item| !item.is_empty())
    }
    let Reconfig { joining, leaving, members: all, .. } = reconfig;
    let (mut changed, added) = match all {
        Some(all) => (Members::default(), Some(all)),
        None => (members.clone(), joining.as_ref()),
    };
    for id in items(leaving.as_deref()).filter(|_| all.is_none()) {
        changed.servers.remove(&id.parse().ok()?);
    }
    for line in items(added.map(String::as_str)) {
        changed.add(line).ok()?;
    }
    let is_complete = |(id, member): (&ServerId, &Member)| {
        members.servers.get(id) == Some(member) || member.client_address.is_some()
    };
    changed.servers.iter().all(is_complete).then_some(changed)
}

impl Peer {
    /// Returns the configuration that the leader proposes for a request as its next transaction.
    pub(super) fn reconfigured(&mut self, reconfig: &Reconfig) -> Result<String, Code> {
        if !self.config.is_reconfig_enabled {
            return Err(Code::ReconfigDisabled);
        }
        if self.next_members().is_some() {
            return Err(Code::ReconfigInProgress);
        }
        if ![-1, self.members.version.0].contains(&reconfig.from_version) {
            return Err(Code::BadVersion);
        }
        let changed = changed(&self.members, reconfig);
        let changed = changed.filter(|new| new.voters().count() >= VOTERS_MIN);
        let mut changed = changed.ok_or(Code::BadArguments)?;
        if !self.config.stores_client_addresses {
            changed.servers.values_mut().for_each(|member| member.client_address = None);
        }
        let links = self.recipients(|handler| !handler.is_observer);
        let (own, handlers) = (self.id, &self.leader().handlers);
        let follows =
            |id| links.iter().filter_map(|link| handlers.get(link)).any(|one| one.id == id);
        if !changed.is_quorum(&|id| id == own || follows(id)) {
            return Err(Code::NewConfigNoQuorum);
        }
        Ok(Members { version: self.last_logged().next(), ..changed }.to_string())
    }

    /// The configuration that a transaction proposes.
    pub(super) fn members_in(&self, proposal: &Proposal) -> Option<Arc<Members>> {
        let Txn::SetData { data, is_reconfig: true, .. } = &proposal.0.txn else { return None };
        let text = std::str::from_utf8(data.as_deref()?).ok();
        text.filter(|_| self.config.is_reconfig_enabled)?.parse().ok().map(Arc::new)
    }

    /// Chooses the leader of the configuration in the oldest proposal.
    pub(super) fn designate(&self, members: &Members) -> ServerId {
        let address = |members: &Members| {
            members.servers.get(&self.id).map(|member| (member.host.clone(), member.quorum_port))
        };
        let Role::Leading(leader) = &self.role else { return self.id };
        if members.is_voter(self.id) && address(members) == address(&self.members) {
            return self.id;
        }
        let acknowledged = |id: &ServerId| {
            leader.outstanding.iter().take_while(|one| one.acks.contains(id)).count()
        };
        // Upstream takes the first element of a hash set, which is the lowest ID when all IDs are below 16.
        let others = members.voters().filter(|id| *id != self.id);
        others.min_by_key(|id| Reverse(acknowledged(id))).unwrap_or(self.id)
    }

    /// Commits the oldest proposal, which is this reconfiguration.
    pub(super) fn commit_members(
        &mut self,
        members: &Arc<Members>,
        leader: ServerId,
        io: &mut Io<'_>,
    ) {
        let is_observer = self.state() == PeerState::Observing;
        if leader == self.elected.vote.leader && is_observer == members.is_observer(self.id) {
            self.commit(io);
        } else {
            // Clients are disconnected before the transaction is applied, so the requester gets no response.
            self.report(QuorumEvent::Committed(members.version), io);
            (self.elected.vote.leader, self.elected.vote.zxid) = (leader, members.version);
            self.leave_for(
                Transition::Leaving { is_designated: true },
                ExitReason::Reconfigured,
                io,
            );
        }
        self.activate(members, io);
    }

    /// Activates a configuration if it is newer than the current one. Returns true if the servers changed.
    pub(super) fn activate(&mut self, members: &Arc<Members>, io: &mut Io<'_>) -> bool {
        if !self.config.is_reconfig_enabled || members.version <= self.members.version {
            return false;
        }
        let before = std::mem::replace(&mut self.members, Arc::clone(members));
        self.store_members();
        self.report(QuorumEvent::Activated(Arc::clone(members)), io);
        let has_changed = before.servers != members.servers;
        if has_changed {
            self.close_channels(io);
            self.round = 0;
        }
        has_changed
    }

    /// Sets `/zookeeper/config` to the active configuration, without a transaction.
    pub(super) fn publish_members(&mut self) {
        let time = self.running.config.wall_ms(self.running.now_ns);
        let header = Header { zxid: self.members.version, time, ..Header::default() };
        let data = Some(self.members.to_string().into());
        let txn = Txn::SetData { path: CONFIG.to_owned(), data, version: -1, is_reconfig: true };
        self.running.database.tree.apply(&header, &txn, &mut |_, _| {});
    }
}
