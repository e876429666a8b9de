//! Tracks linearizable reads until a quorum confirms them (thesis 6.4).
//!
//! For a *safe* read, the leader confirms its leadership with a round of heartbeats. A *lease-based* read relies on the
//! leader's lease instead, and is correct only if clock drift is bounded.
//!
//! Upstream puts the reader's context in the heartbeats. This implementation uses a round number that increases within
//! the leader's term. With upstream's scheme, a read that is retried with the same context can be confirmed by a stale
//! acknowledgment of the first attempt (etcd 20418). Followers echo any context unchanged, so the two implementations
//! interoperate.

use std::collections::VecDeque;

use bytes::Bytes;

use crate::ids::IdSet;
use crate::message::Message;
use crate::types::NodeId;

/// How the leader confirms its leadership before it serves a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReadOnlyOption {
    /// Waits for a quorum to acknowledge a round of heartbeats.
    #[default]
    Safe,
    /// Relies on the leader's lease, and therefore on bounded clock drift. Requires `check_quorum`.
    LeaseBased,
}

/// A confirmed read. The application may serve it once it has applied all entries up to `index`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadState {
    /// The leader's commit index when it processed the read request.
    pub index: u64,
    /// The context that was passed to [`read_index`](crate::RawNode::read_index).
    pub request_context: Bytes,
}

/// A read that waits for a quorum.
#[derive(Clone, Debug)]
struct Pending {
    request: Message,
    index: u64,
    round: u64,
    acks: IdSet,
}

/// The reads that are waiting for a quorum, oldest first.
///
/// Invariant: round numbers increase and are never reused within the leader's term.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReadOnly {
    pub(crate) option: ReadOnlyOption,
    queue: VecDeque<Pending>,
    last_round: u64,
}

impl ReadOnly {
    pub(crate) fn new(option: ReadOnlyOption) -> Self {
        Self { option, ..Self::default() }
    }

    /// Queues a read at commit index `index` and returns the heartbeat context for its round. A retry of a read that is
    /// still queued joins the existing round.
    pub(crate) fn add_request(&mut self, index: u64, request: Message) -> Bytes {
        let context = &request.entries[0].data;
        let is_same = |pending: &&Pending| {
            pending.request.from == request.from && pending.request.entries[0].data == *context
        };
        if let Some(pending) = self.queue.iter().find(is_same) {
            return wire(pending.round);
        }
        self.last_round += 1;
        let round = self.last_round;
        self.queue.push_back(Pending { request, index, round, acks: IdSet::default() });
        wire(round)
    }

    /// Records that `id` acknowledged the heartbeat with this context. Returns all nodes that have acknowledged it.
    pub(crate) fn receive_ack(&mut self, id: NodeId, context: &[u8]) -> Option<&IdSet> {
        let slot = self.find(context)?;
        let pending = &mut self.queue[slot];
        pending.acks.insert(id);
        Some(&pending.acks)
    }

    /// Removes and returns the read with this context and all earlier reads, which the same quorum confirms.
    pub(crate) fn advance(&mut self, context: &[u8]) -> Vec<(Message, u64)> {
        let Some(slot) = self.find(context) else { return Vec::new() };
        self.queue.drain(..=slot).map(|pending| (pending.request, pending.index)).collect()
    }

    /// Returns the context of the newest queued read. A quorum for that read confirms all queued reads.
    pub(crate) fn last_context(&self) -> Bytes {
        self.queue.back().map_or_else(Bytes::new, |pending| wire(pending.round))
    }

    fn find(&self, context: &[u8]) -> Option<usize> {
        let round = u64::from_be_bytes(context.try_into().ok()?);
        self.queue.binary_search_by_key(&round, |pending| pending.round).ok()
    }
}

/// Encodes a round number as a heartbeat context.
fn wire(round: u64) -> Bytes {
    Bytes::copy_from_slice(&round.to_be_bytes())
}
