//! Computes commit indexes and vote results for majority and joint quorums.
//!
//! In a joint configuration, a decision needs a majority of both voter sets (Raft 6).

use std::fmt;

use crate::ids::IdSet;
use crate::types::NodeId;

/// The outcome of a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteResult {
    /// More votes are needed to decide the outcome.
    Pending,
    /// Too many voters rejected the request for it to reach a quorum.
    Lost,
    /// A quorum granted the request.
    Won,
}

/// The group's voters: the incoming set and, in a joint configuration, the outgoing set.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JointConfig {
    /// The current voters or, in a joint configuration, the new voters.
    pub incoming: IdSet,
    /// The old voters in a joint configuration. Empty otherwise.
    pub outgoing: IdSet,
}

impl JointConfig {
    /// Whether this is a joint configuration.
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Whether `id` is in either voter set.
    pub fn contains(&self, id: NodeId) -> bool {
        self.incoming.contains(id) || self.outgoing.contains(id)
    }

    /// Returns the union of both voter sets.
    pub fn ids(&self) -> IdSet {
        self.incoming.iter().chain(self.outgoing.iter()).collect()
    }

    /// Returns the highest index that a majority of each voter set has acknowledged.
    pub fn committed_index(&self, acked: impl Fn(NodeId) -> Option<u64>) -> u64 {
        majority_index(&self.incoming, &acked).min(majority_index(&self.outgoing, &acked))
    }

    /// Tallies the votes across both voter sets. `vote` returns `None` for a node that has not voted.
    pub fn vote_result(&self, vote: impl Fn(NodeId) -> Option<bool>) -> VoteResult {
        match (majority_vote(&self.incoming, &vote), majority_vote(&self.outgoing, &vote)) {
            (VoteResult::Lost, _) | (_, VoteResult::Lost) => VoteResult::Lost,
            (VoteResult::Won, VoteResult::Won) => VoteResult::Won,
            (VoteResult::Pending, _) | (_, VoteResult::Pending) => VoteResult::Pending,
        }
    }
}

impl fmt::Display for JointConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.incoming)?;
        if self.is_joint() {
            write!(f, "&&{}", self.outgoing)?;
        }
        Ok(())
    }
}

/// Returns the highest index that a majority has acknowledged, or `u64::MAX` if there are no voters.
pub(crate) fn majority_index(voters: &IdSet, acked: impl Fn(NodeId) -> Option<u64>) -> u64 {
    majority_of(voters.len(), voters.iter().map(|id| acked(id).unwrap_or(0)))
}

/// Like `majority_index`, given the number of voters and their acknowledged indexes.
#[inline]
pub(crate) fn majority_of(voters: usize, acked: impl Iterator<Item = u64>) -> u64 {
    if voters == 0 {
        return u64::MAX;
    }
    let (mut few, mut many) = ([0; 7], Vec::new());
    let sorted = if let Some(few) = few.get_mut(..voters) {
        few
    } else {
        many.resize(voters, 0);
        &mut many[..]
    };
    for (count, index) in acked.enumerate() {
        let mut at = count;
        while at > 0 && sorted[at - 1] > index {
            sorted[at] = sorted[at - 1];
            at -= 1;
        }
        sorted[at] = index;
    }
    sorted[voters - (voters / 2 + 1)]
}

/// Tallies the votes of one voter set. An empty set always returns `Won`.
pub(crate) fn majority_vote(voters: &IdSet, vote: impl Fn(NodeId) -> Option<bool>) -> VoteResult {
    let quorum = voters.len() / 2 + 1;
    let (mut yes, mut missing) = (0, 0);
    for id in voters.iter() {
        match vote(id) {
            Some(true) => yes += 1,
            Some(false) => {}
            None => missing += 1,
        }
    }
    if voters.is_empty() || yes >= quorum {
        VoteResult::Won
    } else if yes + missing >= quorum {
        VoteResult::Pending
    } else {
        VoteResult::Lost
    }
}
