//! The requests that a leader has accepted in its term and not yet answered.

use std::collections::VecDeque;

use raft::{Entry, EntryId, NodeId, ReadState};

use crate::Error;

/// More unfinished requests are [`Error::Busy`]. Raft compares each read with all waiting reads.
const REQUESTS_MAX: usize = 10_000;

/// A request to add a voter, before its last step. `members.rs` has the steps.
#[derive(Debug, Clone, Copy)]
pub(super) struct Promotion {
    pub(super) request: u64,
    pub(super) id: NodeId,
    /// The entry that the member must save first.
    pub(super) index: u64,
}

/// Proposals are in the order of their entries, and reads in the order of their numbers. Raft answers them in that
/// order.
#[derive(Debug, Default)]
pub(super) struct Requests {
    last: u64,
    /// The term in which the replica has accepted them.
    term: u64,
    proposals: VecDeque<(u64, EntryId)>,
    /// Each read has its index once a quorum has confirmed the leader.
    reads: VecDeque<(u64, Option<u64>)>,
    promotions: Vec<Promotion>,
}

impl Requests {
    /// Returns the number for a new request.
    pub(super) fn admit(&mut self, term: u64) -> Result<u64, Error> {
        if self.proposals.len() + self.reads.len() >= REQUESTS_MAX {
            return Err(Error::Busy);
        }
        (self.last, self.term) = (self.last + 1, term);
        Ok(self.last)
    }

    pub(super) fn add_proposal(&mut self, request: u64, index: u64) {
        self.proposals.push_back((request, EntryId { term: self.term, index }));
    }

    pub(super) fn add_read(&mut self, request: u64) {
        self.reads.push_back((request, None));
    }

    pub(super) fn add_promotion(&mut self, promotion: Promotion) {
        self.promotions.push(promotion);
    }

    pub(super) fn promotions(&self) -> &[Promotion] {
        &self.promotions
    }

    /// Removes the request to make this member a voter.
    pub(super) fn take_promotion(&mut self, id: NodeId) -> Option<u64> {
        let at = self.promotions.iter().position(|promotion| promotion.id == id)?;
        Some(self.promotions.remove(at).request)
    }

    /// Removes the request that has proposed this entry. Another leader's entry at its index has another term.
    pub(super) fn take_proposal(&mut self, entry: &Entry) -> Option<u64> {
        let id = EntryId { term: entry.term, index: entry.index };
        self.proposals.pop_front_if(|(_, proposed)| *proposed == id).map(|(request, _)| request)
    }

    pub(super) fn confirm_read(&mut self, ReadState { index, request_context }: &ReadState) {
        let find = |(request, _): &(u64, _)| request.to_be_bytes()[..].cmp(request_context);
        if let Ok(at) = self.reads.binary_search_by(find) {
            self.reads[at].1 = Some(*index);
        }
    }

    pub(super) fn confirm_all_reads(&mut self, committed: u64) {
        for (_, index) in &mut self.reads {
            index.get_or_insert(committed);
        }
    }

    /// Removes a confirmed read whose index is applied.
    pub(super) fn take_read(&mut self, applied: u64) -> Option<u64> {
        let read = self.reads.pop_front_if(|(_, index)| index.is_some_and(|it| it <= applied));
        read.map(|(request, _)| request)
    }

    /// Removes all requests, unless the replica still leads in their term.
    pub(super) fn take_interrupted(&mut self, leading_term: Option<u64>) -> Vec<u64> {
        if leading_term == Some(self.term) {
            return Vec::new();
        }
        let proposals = self.proposals.drain(..).map(|(request, _)| request);
        let reads = self.reads.drain(..).map(|(request, _)| request);
        let promotions = self.promotions.drain(..).map(|promotion| promotion.request);
        proposals.chain(reads).chain(promotions).collect()
    }
}
