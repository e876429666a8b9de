//! Brings back a replica whose log is new, gone or cut. It cannot tell which, so it assumes that it has forgotten
//! entries, a term and a vote, and that its acknowledgments and votes are still in the network.
//!
//! ```text
//!        Rejoin                                     Admit(index)                  applies index
//! Lost ─────────▶ the leader appends a barrier ─────────────────▶ CatchingUp ─────────────────▶ Current
//!                 and commits it without the replica              acknowledges                  also votes
//! ```
//!
//! The barrier is an empty entry, which is newer than all of those, and every quorum has a member that stores
//! it. That gives three guarantees:
//!
//! - The leader was not deposed before the loss, so its term is high enough for the replica.
//! - A candidate that holds a forgotten vote lacks the barrier, and can no longer win.
//! - Each forgotten acknowledgment is for an entry before the barrier, and the replica has those before it votes.
//!
//! Every quorum of two voters includes the leader, so it admits the other voter without a commit.

use raft::{Message, MessageType, NodeId};

use super::Replica;
use super::identity::Identity;
use super::state::Standing;
use super::wire::Body;
use crate::{Error, StateMachine};

/// The entry that a leader has appended for one start of a lost replica.
#[derive(Debug, Clone, Copy)]
pub(super) struct Barrier {
    nonce: u64,
    term: u64,
    index: u64,
    is_passed: bool,
}

impl<M: StateMachine> Replica<M> {
    /// A lost replica repeats its request for each message of the leader.
    pub(super) fn on_rejoin(&mut self, from: NodeId, nonce: u64) -> Result<(), Error> {
        let Some(term) = self.leading_term().filter(|_| self.node.progress(from).is_some()) else {
            return Ok(());
        };
        match self.peers.get_mut(from).barrier.filter(|it| it.nonce == nonce && it.term == term) {
            Some(barrier) if barrier.is_passed => self.send_admit(from, barrier),
            Some(_) => {}
            None if self.is_transferring() => {}
            None => {
                self.input(|node| node.propose(bytes::Bytes::new()))?;
                let index = self.node.log().last_index();
                let barrier = Barrier { nonce, term, index, is_passed: false };
                self.peers.get_mut(from).barrier = Some(barrier);
            }
        }
        Ok(())
    }

    /// Admits the replicas whose barriers enough voters have saved.
    pub(super) fn admit_replicas(&mut self) -> Result<(), Error> {
        let term = self.leading_term();
        let barriers = self.peers.iter().filter_map(|peer| Some((peer.id, peer.barrier?)));
        let waiting: Vec<_> =
            barriers.filter(|(_, it)| !it.is_passed && Some(it.term) == term).collect();
        for (id, barrier) in waiting {
            if self.is_safe_without(id, barrier.index)? {
                self.peers.get_mut(id).barrier = Some(Barrier { is_passed: true, ..barrier });
                // The replica has ignored the entries and snapshots so far.
                self.node.reset_progress(id);
                self.send_admit(id, barrier);
            }
        }
        Ok(())
    }

    fn send_admit(&mut self, to: NodeId, Barrier { nonce, term, index, .. }: Barrier) {
        self.send_body(to, Body::Admit { nonce, term, index });
    }

    /// Whether every quorum has a member that stores the barrier at `index`.
    fn is_safe_without(&self, id: NodeId, index: u64) -> Result<bool, Error> {
        let committed = self.node.log().committed();
        if committed >= index {
            return Ok(true);
        }
        let voters = self.members().voters;
        let is_pair = voters.len() == 2 && voters.contains(&id);
        // Once both voters have an entry from after their last change, no earlier quorum can act any more.
        let is_settled = committed > self.last_index_at_change && self.has_own_commit();
        Ok(is_pair && is_settled && !self.has_pending_change()?)
    }

    pub(super) fn on_admit(
        &mut self,
        leader: NodeId,
        identity: Identity,
        term: u64,
        index: u64,
    ) -> Result<(), Error> {
        if self.state.standing != Standing::Lost || term < self.term() {
            return Ok(());
        }
        // Raft adopts the leader's term, and its response starts the replication.
        let heartbeat = Message::new(MessageType::Heartbeat);
        self.step(Message { from: leader, to: self.id(), term, ..heartbeat })?;
        self.state.standing = Standing::CatchingUp(index);
        self.state.identity = identity;
        Ok(())
    }

    pub(super) fn finish_catching_up(&mut self) {
        if matches!(self.state.standing, Standing::CatchingUp(index) if index <= self.applied) {
            self.state.standing = Standing::Current;
        }
    }
}
