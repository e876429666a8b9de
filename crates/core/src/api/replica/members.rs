//! Changes the members. A voter that has not caught up cannot help to elect a leader, and without a leader it never
//! catches up. A new voter therefore takes three steps, so that it never uses up the loss that a cluster can survive:
//!
//! 1. The leader adds it as a learner.
//! 2. The leader promotes it once it has caught up, and has saved the entry of step 1.
//! 3. The leader commits an empty entry. A majority then has the commit index of the promotion, and the request ends.
//!
//! Only the leader's memory has the unfinished steps. Under another leader, the member stays what it is.

use bytes::Bytes;
use raft::{ConfChange, ConfChangeType, EntryType, NodeId, Proposed};

use super::config::{MEMBERS_MAX, check_id};
use super::requests::Promotion;
use super::{Replica, broken};
use crate::api::error::require;
use crate::{Error, Event, StateMachine};

impl<M: StateMachine> Replica<M> {
    /// Adds a voter, or promotes a learner. The member is a learner until it has [caught up](Replica::is_catching_up),
    /// so start it with [`open`](Replica::open) on an empty disk. The request ends with [`Event::MembersChanged`] once
    /// the member votes. After [`Event::Interrupted`], it may still be a learner: ask the next leader again. To give
    /// up, remove the member.
    ///
    /// A change is [`Error::Busy`] while another change is uncommitted, and so is a second request for this voter. It
    /// is also busy unless a majority of the voters, and of the voters that would remain, has caught up and has
    /// responded within an election timeout.
    ///
    /// ```
    /// use quorarium_core::{Event, Store, TestCluster};
    ///
    /// let mut cluster = TestCluster::new(3, |disk| Store::open(disk, "/db"))?;
    /// let leader = cluster.leader()?;
    /// let added = (leader.id(), Event::MembersChanged(leader.add_voter(4)?));
    /// // The test cluster opens replica 4 with `ReplicaConfig::new(4, &[])`. It receives a snapshot.
    /// while !cluster.tick()?.contains(&added) {}
    /// assert_eq!(cluster.leader()?.members().voters, [1, 2, 3, 4]);
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn add_voter(&mut self, id: NodeId) -> Result<u64, Error> {
        let request = self.admit_change(id)?;
        if self.requests.promotions().iter().any(|promotion| promotion.id == id) {
            return Err(Error::Busy);
        }
        // Even a member gets an entry. Its acknowledgment shows that the member still has its log.
        let is_voter = self.members().voters.contains(&id);
        let change_type =
            if is_voter { ConfChangeType::AddNode } else { ConfChangeType::AddLearnerNode };
        let index = self.propose_change(change_type, id)?;
        self.requests.add_promotion(Promotion { request, id, index });
        Ok(request)
    }

    /// Adds a member that receives the log but does not vote, or demotes a voter. It ends with
    /// [`Event::MembersChanged`] or [`Event::Interrupted`], and can be busy like [`Replica::add_voter`].
    pub fn add_learner(&mut self, id: NodeId) -> Result<u64, Error> {
        self.make_non_voter(ConfChangeType::AddLearnerNode, id)
    }

    /// Like [`Replica::add_learner`], but removes a member. A leader that removes itself steps down. Keep it running
    /// until there is a new leader, because the others may still need its vote. [`Replica::transfer_leadership`] avoids
    /// that wait.
    pub fn remove_member(&mut self, id: NodeId) -> Result<u64, Error> {
        self.make_non_voter(ConfChangeType::RemoveNode, id)
    }

    fn make_non_voter(&mut self, change_type: ConfChangeType, id: NodeId) -> Result<u64, Error> {
        let request = self.admit_change(id)?;
        require(self.members().voters != [id], "a cluster needs a voter")?;
        require(
            self.node.progress(id).is_some() || change_type != ConfChangeType::RemoveNode,
            format_args!("{id} is not a member"),
        )?;
        let index = self.propose_change(change_type, id)?;
        self.requests.add_proposal(request, index);
        self.output.events.extend(self.requests.take_promotion(id).map(Event::Interrupted));
        Ok(request)
    }

    fn admit_change(&mut self, id: NodeId) -> Result<u64, Error> {
        check_id(id)?;
        self.admit()
    }

    /// Returns the index of the change.
    fn propose_change(&mut self, change_type: ConfChangeType, id: NodeId) -> Result<u64, Error> {
        let has_room = self.node.members().count() < MEMBERS_MAX;
        require(has_room || self.node.progress(id).is_some(), "a cluster has at most 100 members")?;
        let voters = self.members().voters;
        let mut remaining = voters.clone();
        remaining.retain(|voter| *voter != id || change_type == ConfChangeType::AddNode);
        if !self.has_current_majority(&voters) || !self.has_current_majority(&remaining) {
            return Err(Error::Busy);
        }
        let change = ConfChange { change_type, node_id: id, ..ConfChange::default() };
        if self.input(|node| node.propose_conf_change(change))? != Proposed::Appended {
            return Err(Error::Busy);
        }
        Ok(self.node.log().last_index())
    }

    fn has_current_majority(&self, voters: &[NodeId]) -> bool {
        self.count_current(voters) * 2 > voters.len()
    }

    /// Whether this leader may count on the member's vote, and has its acknowledgment of `index`.
    pub(super) fn has_caught_up(&self, id: NodeId, index: u64) -> bool {
        self.count_current(&[id]) == 1 && self.replicated_index(id) >= Some(index)
    }

    /// Takes step 2 or 3 for one member, and returns whether that has appended an entry. All committed entries must be
    /// applied.
    pub(super) fn advance_promotions(&mut self) -> Result<bool, Error> {
        let is_idle = self.requests.promotions().is_empty() && !self.state.identity.is_founding;
        if is_idle || !self.has_own_commit() || self.is_transferring() {
            return Ok(false);
        }
        // The replica may have lost and won an election since these requests.
        self.interrupt_requests();
        if self.has_pending_change()? {
            return Ok(false);
        }
        let voters = self.members().voters;
        let mut promotions = self.requests.promotions().iter().copied();
        if let Some(promoted) = promotions.clone().find(|it| voters.contains(&it.id)) {
            self.node.propose(Bytes::new()).map_err(broken)?;
            self.requests.take_promotion(promoted.id);
            self.requests.add_proposal(promoted.request, self.node.log().last_index());
            return Ok(true);
        }
        let ready = promotions.find(|it| self.has_caught_up(it.id, it.index)).map(|it| it.id);
        match ready.or_else(|| self.next_founding_voter()) {
            Some(id) if self.has_current_majority(&voters) => self.promote(id),
            Some(_) | None => Ok(false),
        }
    }

    fn promote(&mut self, node_id: NodeId) -> Result<bool, Error> {
        let change_type = ConfChangeType::AddNode;
        let change = ConfChange { change_type, node_id, ..ConfChange::default() };
        match self.node.propose_conf_change(change) {
            // Too many bytes are uncommitted. A later `work` tries again.
            Err(raft::Error::ProposalDropped) => Ok(false),
            proposed => Ok(proposed.map_err(broken)? == Proposed::Appended),
        }
    }

    pub(super) fn has_pending_change(&self) -> Result<bool, Error> {
        let log = self.node.log();
        let unapplied = log.entries(self.applied + 1, log.last_index() + 1, raft::NO_LIMIT);
        Ok(unapplied.map_err(broken)?.iter().any(|entry| entry.entry_type != EntryType::Normal))
    }
}
