//! Hands the leadership to another voter. Raft updates the target's log and tells it to campaign. This file decides who may
//! be a target, and when the request has ended, which is after this replica's term.

use raft::NodeId;

use super::Replica;
use crate::api::error::require;
use crate::{Error, Event, StateMachine};

/// The request that has not ended.
#[derive(Debug, Clone, Copy)]
pub(super) struct Transfer {
    request: u64,
    target: NodeId,
    /// Bounds the wait of a replica that has stepped down, and hears from no leader.
    ticks_left: u32,
}

impl<M: StateMachine> Replica<M> {
    /// Makes another voter the leader, without the election timeout that stopping or removing this leader would cost. It
    /// ends with [`Event::LeadershipTransferred`], or within two election timeouts with [`Event::Interrupted`].
    ///
    /// Until this leader steps down or gives up, its proposals and changes of members are [`Error::Busy`]. So is a second
    /// transfer, and a transfer to a voter that has not [caught up](Replica::is_catching_up), or has not responded
    /// within an election timeout. A transfer to the leader itself succeeds at once, so a retry is safe.
    ///
    /// ```
    /// use quorarium_core::{Store, TestCluster};
    ///
    /// let mut cluster = TestCluster::new(3, |disk| Store::open(disk, "/db"))?;
    /// let leader = cluster.leader()?;
    /// let next = leader.id() % 3 + 1;
    /// leader.transfer_leadership(next)?;
    /// cluster.tick()?;
    /// assert_eq!(cluster.leader()?.id(), next);
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn transfer_leadership(&mut self, target: NodeId) -> Result<u64, Error> {
        let request = self.admit()?;
        require(self.members().voters.contains(&target), format_args!("{target} is not a voter"))?;
        if self.transfer.is_some() || self.count_current(&[target]) == 0 {
            return Err(Error::Busy);
        }
        self.input(|node| node.transfer_leader(target))?;
        let ticks_left = 2 * self.config.election_ticks;
        self.transfer = Some(Transfer { request, target, ticks_left });
        Ok(request)
    }

    /// Whether Raft drops proposals.
    pub(crate) fn is_transferring(&self) -> bool {
        self.node.basic_status().lead_transferee != raft::NONE
    }

    pub(super) fn tick_transfer(&mut self) {
        if let Some(transfer) = &mut self.transfer {
            transfer.ticks_left = transfer.ticks_left.saturating_sub(1);
        }
    }

    pub(super) fn end_transfer(&mut self) {
        let Some(Transfer { request, target, ticks_left }) = self.transfer else { return };
        let event = match self.leader() {
            Some(leader) if leader == target => Event::LeadershipTransferred(request),
            Some(_) if self.is_transferring() => return,
            None if ticks_left > 0 => return,
            Some(_) | None => Event::Interrupted(request),
        };
        self.output.events.push(event);
        self.transfer = None;
    }
}
