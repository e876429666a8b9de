//! The committed log, applied once and in order to the [`Model`]: what each entry did, and which
//! request of a client it came from.

use bytes::Bytes;
use etcd::server::ServerEvent as EtcdEvent;
use ordered::{SharedList, SharedMap};
use phrase::text;

use super::News;
use super::model::{Effect, Model};
use super::shadow::view;
use crate::engine::ServerEvent;
use crate::machine::Machine;

/// An entry's effect and where it is in the log.
#[derive(Clone, Copy, Debug)]
pub(in crate::engine::etcd::checks) struct Placed {
    pub(in crate::engine::etcd::checks) index: u64,
    pub(in crate::engine::etcd::checks) effect: Effect,
}

/// A request of the v3 API that is committed.
#[derive(Clone, Copy, Debug)]
pub(in crate::engine::etcd::checks) struct Replayed {
    pub(in crate::engine::etcd::checks) placed: Placed,
    pub(in crate::engine::etcd::checks) term: u64,
    /// The client's request that was proposed so.
    pub(in crate::engine::etcd::checks) request: Option<u64>,
    /// The entry before it that is the same proposal.
    pub(in crate::engine::etcd::checks) twin: Option<u64>,
}

/// See the module's head.
#[derive(Clone, Debug)]
pub(in crate::engine::etcd::checks) struct Replay {
    pub(in crate::engine::etcd::checks) model: Model,
    /// Number of entries at the beginning that are forgotten …
    forgotten: u64,
    /// … and this is the revision after each of the others.
    revisions: SharedList<i64>,
    /// Requests by the proposals that they became.
    proposals: SharedMap<u64, u64>,
    by_proposal: SharedMap<u64, u64>,
    effects: SharedMap<u64, Placed>,
    /// Requests by the entries that they are.
    requests: SharedMap<u64, u64>,
    /// The compact revision when entries were forgotten last: nobody but who lags far has older history.
    compacted: i64,
    /// The first request that is still known.
    first_request: u64,
    /// It has ended: nothing here is right any more.
    is_lost: bool,
}

impl Replay {
    pub(in crate::engine::etcd::checks) fn new() -> Replay {
        Replay {
            model: Model::new(),
            forgotten: 0,
            revisions: SharedList::new(),
            proposals: SharedMap::new(),
            by_proposal: SharedMap::new(),
            effects: SharedMap::new(),
            requests: SharedMap::new(),
            compacted: -1,
            first_request: 0,
            is_lost: false,
        }
    }

    /// Begins with an empty store after this entry.
    pub(super) fn begin_after(&mut self, index: u64) {
        self.forgotten = index;
    }

    /// The last entry that was replayed.
    pub(in crate::engine::etcd::checks) fn last_index(&self) -> u64 {
        self.forgotten + self.revisions.len() as u64
    }

    /// The revision after an entry, once it was replayed.
    pub(in crate::engine::etcd::checks) fn revision_after(&self, index: u64) -> Option<i64> {
        let place = index.checked_sub(1)?.checked_sub(self.forgotten)?;
        self.revisions.get(usize::try_from(place).ok()?).copied()
    }

    /// The entry that made a revision.
    pub(in crate::engine::etcd::checks) fn entry_of(&self, revision: i64) -> Option<u64> {
        let (mut before, mut made) = (self.forgotten, self.last_index() + 1);
        while made - before > 1 {
            let middle = before + (made - before) / 2;
            if self.revision_after(middle).is_some_and(|after| after >= revision) {
                made = middle;
            } else {
                before = middle;
            }
        }
        let is_known = self.forgotten == 0 || made > self.forgotten + 1;
        (revision > 1 && is_known && made <= self.last_index()).then_some(made)
    }

    /// The request that an entry is.
    pub(in crate::engine::etcd::checks) fn request_of(&self, index: u64) -> Option<u64> {
        self.requests.get(&index).copied()
    }

    /// Whether the request's effect would be known.
    pub(in crate::engine::etcd::checks) fn remembers(&self, request: u64) -> bool {
        request >= self.first_request
    }

    /// Where the request's effect is in the log.
    pub(in crate::engine::etcd::checks) fn placed(&self, request: u64) -> Option<Placed> {
        self.effects.get(self.proposals.get(&request)?).copied()
    }

    /// Forgets entries before this one, with their requests; gives the first request that is still
    /// known.
    pub(super) fn forget_before(&mut self, index: u64) -> u64 {
        let gone = index.min(self.last_index() + 1) - 1 - self.forgotten;
        let gone = usize::try_from(gone).expect("entries are counted in memory");
        self.revisions = self.revisions.iter().skip(gone).copied().collect();
        self.forgotten += gone as u64;
        self.model.forget_before(self.compacted);
        self.compacted = self.model.compact_revision();
        // Requests do not become entries in their order.
        let last_gone = self.requests.range(..index).map(|(_, request)| *request).max();
        let first = last_gone.map_or(0, |last| last + 1).max(self.first_request);
        self.first_request = first;
        self.requests = only(&self.requests, |entry, _| entry >= index);
        self.effects = only(&self.effects, |_, placed| placed.index >= index);
        self.proposals = only(&self.proposals, |request, _| request >= first);
        self.by_proposal = only(&self.by_proposal, |_, request| *request >= first);
        first
    }

    /// A server proposes what clients asked for.
    pub(super) fn proposed(&mut self, told: &[ServerEvent]) {
        for event in told.iter().map(ServerEvent::etcd) {
            if let EtcdEvent::Proposed { proposal_id, request: Some(request), .. } = event {
                self.link(request.0, *proposal_id);
            }
        }
    }

    pub(in crate::engine::etcd::checks) fn link(&mut self, request: u64, proposal: u64) {
        self.proposals.insert(request, proposal);
        self.by_proposal.insert(proposal, request);
    }

    /// Replays what is committed now, from the log of the server that was the first to know.
    pub(super) fn follow(&mut self, committed: u64, machine: &Machine, news: &mut News) {
        if self.is_lost || self.last_index() == committed {
            return;
        }
        let entries = view(machine).map(|view| view.entries(self.last_index() + 1..committed + 1));
        for entry in entries.unwrap_or_default() {
            if entry.index != self.last_index() + 1 {
                break;
            }
            let data = (entry.entry_type == raft::EntryType::Normal).then_some(&entry.data);
            news.replayed.extend(self.next(entry.term, data));
        }
        let is_gap = self.last_index() < committed;
        let gap = is_gap.then_some(text!("entries were compacted before the run was resumed"));
        news.lost = gap.or(self.model.lost());
        self.is_lost = news.lost.is_some();
    }

    /// The next committed entry, with its data if it is no change of members; gives what it did, if
    /// it is a request of the v3 API.
    pub(in crate::engine::etcd::checks) fn next(
        &mut self,
        term: u64,
        data: Option<&Bytes>,
    ) -> Option<Replayed> {
        let index = self.last_index() + 1;
        let effect = data.and_then(|data| self.model.apply(data));
        self.revisions.push_back(self.model.revision());
        let effect = effect?;
        let placed = Placed { index, effect };
        let request = self.by_proposal.get(&effect.proposal).copied();
        if let Some(request) = request {
            self.requests.insert(index, request);
        }
        let twin = self.effects.insert(effect.proposal, placed).map(|before| before.index);
        Some(Replayed { placed, term, request, twin })
    }
}

/// The pairs for which it is true.
fn only<V: Copy>(map: &SharedMap<u64, V>, is: impl Fn(u64, &V) -> bool) -> SharedMap<u64, V> {
    map.iter().filter(|(key, value)| is(**key, value)).map(|(key, value)| (*key, *value)).collect()
}
