//! Tracks the active configuration, each member's progress and the votes received, and computes the highest index that
//! a quorum has stored (Raft 5.3).

use std::cmp::Ordering;
use std::fmt;

use crate::ids::{IdMap, IdSet};
use crate::inflights::Inflights;
use crate::progress::Progress;
use crate::quorum::{JointConfig, VoteResult, majority_of};
use crate::types::{ConfState, NodeId};

/// The members of a group and their roles.
///
/// Invariants: no node is both a learner and a voter; every node in `learners_next` is an outgoing voter;
/// `learners_next` and `auto_leave` apply only in a joint configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Config {
    /// The voting members.
    pub voters: JointConfig,
    /// Whether the leader leaves the joint configuration automatically.
    pub auto_leave: bool,
    /// Members that receive the log but do not vote.
    pub learners: IdSet,
    /// Outgoing voters that become learners when the group leaves the joint configuration.
    pub learners_next: IdSet,
}

impl Config {
    /// Converts the configuration to the form that storage and snapshots use.
    pub fn conf_state(&self) -> ConfState {
        ConfState {
            voters: self.voters.incoming.to_vec(),
            voters_outgoing: self.voters.outgoing.to_vec(),
            learners: self.learners.to_vec(),
            learners_next: self.learners_next.to_vec(),
            auto_leave: self.auto_leave,
        }
    }
}

impl fmt::Display for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "voters={}", self.voters)?;
        if !self.learners.is_empty() {
            write!(f, " learners={}", self.learners)?;
        }
        if !self.learners_next.is_empty() {
            write!(f, " learners_next={}", self.learners_next)?;
        }
        if self.auto_leave {
            f.write_str(" autoleave")?;
        }
        Ok(())
    }
}

/// A group's configuration and each member's replication progress.
#[derive(Clone, Debug, Default)]
pub struct Tracker {
    /// The active configuration.
    pub config: Config,
    /// Each member's progress.
    pub progress: IdMap<Progress>,
    votes: IdMap<bool>,
    pub(crate) max_inflight: usize,
    pub(crate) max_inflight_bytes: u64,
}

impl Tracker {
    /// Creates a tracker with no members. The arguments limit the in-flight appends and payload bytes per member.
    pub fn new(max_inflight: usize, max_inflight_bytes: u64) -> Self {
        Self { max_inflight, max_inflight_bytes, ..Self::default() }
    }

    pub(crate) fn inflights(&self) -> Inflights {
        Inflights::new(self.max_inflight, self.max_inflight_bytes)
    }

    /// Whether `id` is the only voter.
    pub(crate) fn is_only_voter(&self, id: NodeId) -> bool {
        let voters = &self.config.voters;
        voters.incoming.len() == 1 && voters.incoming.contains(id) && !voters.is_joint()
    }

    /// Returns the highest index that a quorum has stored, if it is greater than `index`.
    #[inline]
    pub(crate) fn committed_beyond(&self, index: u64) -> Option<u64> {
        let (mut ahead, mut least) = (0, u64::MAX);
        for progress in self.progress.values() {
            if !progress.is_learner && progress.match_index > index {
                ahead += 1;
                least = least.min(progress.match_index);
            }
        }
        // Usually one pass is enough, because either fewer than a quorum or exactly a quorum of voters are ahead.
        match ahead.cmp(&(self.config.voters.incoming.len() / 2 + 1)) {
            Ordering::Less => None,
            Ordering::Equal if !self.config.voters.is_joint() => Some(least),
            Ordering::Equal | Ordering::Greater => {
                Some(self.committed()).filter(|committed| *committed > index)
            }
        }
    }

    /// Returns the highest index that a quorum has stored.
    pub(crate) fn committed(&self) -> u64 {
        if self.config.voters.is_joint() {
            let acked = |id| self.progress.get(id).map(|progress| progress.match_index);
            return self.config.voters.committed_index(acked);
        }
        let voters = self.progress.iter().filter(|(_, progress)| !progress.is_learner);
        let acked = voters.map(|(_, progress)| progress.match_index);
        majority_of(self.config.voters.incoming.len(), acked)
    }

    /// Whether a quorum has responded since the last quorum check.
    pub(crate) fn is_quorum_active(&self) -> bool {
        let active = |id| {
            let progress = self.progress.get(id).filter(|progress| !progress.is_learner);
            progress.map(|progress| progress.recent_active)
        };
        self.config.voters.vote_result(active) == VoteResult::Won
    }

    pub(crate) fn reset_votes(&mut self) {
        self.votes.clear();
    }

    /// Records a vote. Only a node's first response counts.
    pub(crate) fn record_vote(&mut self, id: NodeId, granted: bool) {
        if !self.votes.contains(id) {
            self.votes.insert(id, granted);
        }
    }

    /// Returns the numbers of granted and rejected votes, and the result. Learners are not counted.
    pub(crate) fn tally(&self) -> (usize, usize, VoteResult) {
        let of_voters = || {
            let voters = self.progress.iter().filter(|(_, progress)| !progress.is_learner);
            voters.filter_map(|(id, _)| self.votes.get(id))
        };
        let granted = of_voters().filter(|granted| **granted).count();
        let refused = of_voters().count() - granted;
        (granted, refused, self.config.voters.vote_result(|id| self.votes.get(id).copied()))
    }
}
