//! Tracks proposals until their entries are applied.
//!
//! While there is no leader, a proposal waits in a queue until a leader is elected or the proposal times out. Once it
//! is passed to raft, it may be lost or may be applied at any later time. The server matches the applied entry to the
//! proposal by its ID, or times out.

use ordered::Map;
use std::collections::VecDeque;

use bytes::Bytes;

use raft::ConfChange;

use super::ids::ProposalIds;
use crate::request::RequestId;

/// The originator of a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Proposer {
    /// A client.
    Client {
        /// The caller's ID for the request.
        request: RequestId,
        /// Whether this is a compaction that responds only after the history is deleted.
        physical: bool,
    },
    /// The server, publishing its name and client URLs.
    Publish,
    /// The leader, setting the cluster version.
    ClusterVersion,
    /// The leader, revoking an expired lease.
    Expiry,
    /// The leader, checkpointing remaining lease TTLs.
    Checkpoint,
    /// The leader, running an automatic compaction.
    Compaction,
    /// The server, raising an alarm.
    Alarm {
        /// The client to send a NOSPACE error to once the alarm is raised.
        refused: Option<RequestId>,
    },
}

impl Proposer {
    /// Whether only the current leader may make this proposal.
    pub(super) fn must_lead(self) -> bool {
        matches!(self, Self::Expiry | Self::Checkpoint)
    }

    /// The client's request.
    pub(super) fn client(self) -> Option<RequestId> {
        match self {
            Self::Client { request, .. } => Some(request),
            Self::Publish
            | Self::ClusterVersion
            | Self::Expiry
            | Self::Checkpoint
            | Self::Compaction
            | Self::Alarm { .. } => None,
        }
    }
}

/// What is proposed.
#[derive(Debug, Clone)]
pub(super) enum Proposal {
    /// An entry's data.
    Normal(Bytes),
    /// A change of the configuration.
    ConfChange(ConfChange),
}

impl Proposal {
    /// Bytes of the entry's data.
    pub(super) fn len(&self) -> usize {
        match self {
            Self::Normal(data) => data.len(),
            Self::ConfChange(change) => change.encode().len(),
        }
    }
}

#[derive(Debug, Clone, Copy)]
struct Waiting {
    proposer: Proposer,
    since_ns: u64,
}

/// A proposal that timed out.
#[derive(Debug, Clone, Copy)]
pub(super) struct Expired {
    pub(super) proposer: Proposer,
    pub(super) since_ns: u64,
    /// It never reached raft, because no leader was known.
    pub(super) was_queued: bool,
}

/// All proposals of one server.
#[derive(Debug, Clone)]
pub(super) struct Proposals {
    ids: ProposalIds,
    timeout_ns: u64,
    queued: VecDeque<(u64, Proposal)>,
    waiting: Map<u64, Waiting>,
    deadlines: VecDeque<(u64, u64)>,
}

impl Proposals {
    pub(super) fn new(ids: ProposalIds, timeout_ns: u64) -> Self {
        let (queued, waiting) = (VecDeque::new(), Map::new());
        Self { ids, timeout_ns, queued, waiting, deadlines: VecDeque::new() }
    }

    /// A unique ID for a proposal or a read.
    pub(super) fn next_id(&mut self) -> u64 {
        self.ids.next()
    }

    /// Queues a proposal with an ID from [`Self::next_id`].
    pub(super) fn push(&mut self, id: u64, data: Proposal, proposer: Proposer, now_ns: u64) {
        self.queued.push_back((id, data));
        self.waiting.insert(id, Waiting { proposer, since_ns: now_ns });
        self.deadlines.push_back((now_ns + self.timeout_ns, id));
    }

    /// The next proposal for raft, when there is a leader.
    pub(super) fn pop_queued(&mut self) -> Option<(u64, Proposal)> {
        self.queued.pop_front()
    }

    /// The originator of a pending proposal.
    pub(super) fn proposer(&self, id: u64) -> Option<Proposer> {
        self.waiting.get(&id).map(|waiting| waiting.proposer)
    }

    /// Removes a proposal that was applied or that raft rejected. Returns `None` if it is not pending on this server.
    pub(super) fn take(&mut self, id: u64) -> Option<Proposer> {
        self.waiting.remove(&id).map(|waiting| waiting.proposer)
    }

    /// Removes the proposal of a client that stopped waiting.
    pub(super) fn give_up(&mut self, client: RequestId) {
        let of_client = |waiting: &Waiting| waiting.proposer.client() == Some(client);
        let found = self.waiting.iter().find(|(_, waiting)| of_client(waiting));
        if let Some(id) = found.map(|(id, _)| *id) {
            self.waiting.remove(&id);
            self.queued.retain(|(queued, _)| *queued != id);
        }
    }

    /// Removes the next proposal that has timed out. If it was still queued, it never reaches raft.
    pub(super) fn pop_expired(&mut self, now_ns: u64) -> Option<Expired> {
        while let Some(&(deadline_ns, id)) = self.deadlines.front() {
            if deadline_ns > now_ns {
                return None;
            }
            self.deadlines.pop_front();
            if let Some(Waiting { proposer, since_ns }) = self.waiting.remove(&id) {
                let before = self.queued.len();
                self.queued.retain(|(queued, _)| *queued != id);
                let was_queued = self.queued.len() < before;
                return Some(Expired { proposer, since_ns, was_queued });
            }
        }
        None
    }

    /// Whether this proposer has a pending proposal.
    pub(super) fn has(&self, proposer: Proposer) -> bool {
        self.waiting.values().any(|waiting| waiting.proposer == proposer)
    }

    /// The number of pending proposals from this proposer.
    pub(super) fn count(&self, proposer: Proposer) -> usize {
        self.waiting.values().filter(|waiting| waiting.proposer == proposer).count()
    }

    /// The number of pending proposals.
    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proposals() -> Proposals {
        Proposals::new(ProposalIds::new(1, 0), 100)
    }

    #[test]
    fn a_proposal_is_answered_once() {
        let mut proposals = proposals();
        let id = proposals.next_id();
        proposals.push(id, Proposal::Normal(Bytes::new()), Proposer::Publish, 0);
        assert_eq!(proposals.pop_queued().map(|(id, _)| id), Some(id), "for raft");
        assert_eq!(proposals.take(id), Some(Proposer::Publish), "applied");
        assert_eq!(proposals.take(id), None, "the second time nobody waits");
        assert!(proposals.pop_expired(1000).is_none(), "nor does it expire");
    }

    #[test]
    fn what_a_client_waits_for_no_more_is_never_proposed() {
        let mut proposals = proposals();
        let (id, request) = (proposals.next_id(), RequestId(7));
        let proposer = Proposer::Client { request, physical: false };
        proposals.push(id, Proposal::Normal(Bytes::new()), proposer, 0);
        proposals.give_up(RequestId(8));
        assert_eq!(proposals.len(), 1, "another one's");
        proposals.give_up(request);
        assert_eq!((proposals.pop_queued().is_none(), proposals.len()), (true, 0), "gone");
    }

    #[test]
    fn what_expires_in_the_queue_is_never_proposed() {
        let mut proposals = proposals();
        let (early, late) = (proposals.next_id(), proposals.next_id());
        proposals.push(early, Proposal::Normal(Bytes::new()), Proposer::Publish, 0);
        proposals.push(late, Proposal::Normal(Bytes::new()), Proposer::ClusterVersion, 50);
        assert!(proposals.pop_expired(99).is_none(), "there is time");
        let expired = proposals.pop_expired(100).unwrap();
        assert_eq!((expired.proposer, expired.since_ns), (Proposer::Publish, 0), "the first");
        assert!(proposals.pop_expired(100).is_none(), "the second has time");
        assert_eq!(proposals.pop_queued().map(|(id, _)| id), Some(late), "only it is left");
    }
}
