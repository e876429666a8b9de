//! The branches that an ensemble member takes, for a caller that explains them.
//!
//! A member reports a [`Decision`] where it takes the branch, and only if
//! [`Effects::wants_decisions`](crate::server::Effects::wants_decisions) is set.

use super::{Io, Peer, QuorumEvent, ServerId, Vote};
use crate::Zxid;

/// A branch that a member has taken, with its arguments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// The member has adopted a vote that it received. The vote describes its candidate as of when it was cast.
    BetterVote {
        /// The received vote.
        vote: Vote,
        /// The vote that it was compared with.
        than: Vote,
        /// The first field in which they differ.
        by: VoteField,
    },
    /// A quorum has already chosen this leader, so the member ends its election.
    LeaderFound(ServerId),
    /// The leader commits a proposal.
    Commit {
        /// The proposal.
        zxid: Zxid,
        /// The servers that have acknowledged it.
        acks: Vec<ServerId>,
    },
}

/// A field by which votes are ordered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum VoteField {
    /// The candidate's `currentEpoch`.
    Epoch,
    /// The candidate's last zxid.
    Zxid,
    /// The candidate's ID.
    Id,
}

impl Peer {
    pub(super) fn decide(&mut self, decision: Decision, io: &mut Io<'_>) {
        if io.effects.wants_decisions {
            self.report(QuorumEvent::Decided(decision), io);
        }
    }
}
