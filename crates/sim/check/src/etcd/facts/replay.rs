//! Applies the committed log to the [`Model`], once and in order. Records each entry's effect and the client request
//! that it came from.

use bytes::Bytes;
use etcd::server::ServerEvent as EtcdEvent;
use ordered::{SharedList, SharedMap};
use phrase::text;
use sim_core::engine::ServerEvent;
use sim_core::machine::Machine;

use super::StepChanges;
use super::model::{Effect, Model};
use super::shadow::view;

/// An entry's index and effect.
#[derive(Clone, Copy, Debug)]
pub(crate) struct IndexedEffect {
    pub(crate) index: u64,
    pub(crate) effect: Effect,
}

/// A committed v3 API request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Replayed {
    pub(crate) placed: IndexedEffect,
    pub(crate) term: u64,
    /// The client request that was proposed as this entry.
    pub(crate) request: Option<u64>,
    /// An earlier entry with the same proposal, if any.
    pub(crate) twin: Option<u64>,
}

/// The model, and the links between entries, proposals and client requests.
#[derive(Clone, Debug)]
pub(crate) struct Replay {
    pub(crate) model: Model,
    /// The number of leading entries that have been dropped.
    forgotten: u64,
    /// The revision after each remaining entry.
    revisions: SharedList<i64>,
    /// Maps proposal IDs to client requests.
    proposals: SharedMap<u64, u64>,
    by_proposal: SharedMap<u64, u64>,
    effects: SharedMap<u64, IndexedEffect>,
    /// Maps entry indexes to client requests.
    requests: SharedMap<u64, u64>,
    /// The compact revision when entries were last dropped. Only a server that lags far behind has older history.
    compacted: i64,
    /// The first request that is still known.
    first_request: u64,
    /// Whether the replay has stopped, which makes the other fields invalid.
    is_lost: bool,
    /// Whether the model starts as a copy of the first running server's store, because the earlier entries are gone.
    pub(super) takes_store: bool,
}

impl Replay {
    pub(crate) fn new() -> Replay {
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
            takes_store: false,
        }
    }

    /// Begins with an empty store after this entry.
    pub(super) fn begin_after(&mut self, index: u64) {
        self.forgotten = index;
    }

    /// The last entry that was replayed.
    pub(crate) fn last_index(&self) -> u64 {
        self.forgotten + self.revisions.len() as u64
    }

    /// The revision after an entry, once it was replayed.
    pub(crate) fn revision_after(&self, index: u64) -> Option<i64> {
        let place = index.checked_sub(1)?.checked_sub(self.forgotten)?;
        self.revisions.get(usize::try_from(place).ok()?).copied()
    }

    /// The entry that created a revision.
    pub(crate) fn entry_of(&self, revision: i64) -> Option<u64> {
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

    /// The client request in an entry.
    pub(crate) fn request_of(&self, index: u64) -> Option<u64> {
        self.requests.get(&index).copied()
    }

    /// Whether the request is recent enough for its effect to be remembered.
    pub(crate) fn remembers(&self, request: u64) -> bool {
        request >= self.first_request
    }

    /// Where the request's effect is in the log.
    pub(crate) fn placed(&self, request: u64) -> Option<IndexedEffect> {
        self.effects.get(self.proposals.get(&request)?).copied()
    }

    /// Drops the entries before `index` and their requests. Returns the first request that is still known.
    pub(super) fn forget_before(&mut self, index: u64) -> u64 {
        let gone = index.min(self.last_index() + 1) - 1 - self.forgotten;
        let gone = usize::try_from(gone).expect("entries are counted in memory");
        self.revisions = self.revisions.iter().skip(gone).copied().collect();
        self.forgotten += gone as u64;
        self.model.forget_before(self.compacted);
        self.model.forget_entries_before(self.forgotten);
        self.compacted = self.model.compact_revision();
        // Requests are not logged in the order of their numbers.
        let last_gone = self.requests.range(..index).map(|(_, request)| *request).max();
        let first = last_gone.map_or(0, |last| last + 1).max(self.first_request);
        self.first_request = first;
        self.requests = only(&self.requests, |entry, _| entry >= index);
        self.effects = only(&self.effects, |_, placed| placed.index >= index);
        self.proposals = only(&self.proposals, |request, _| request >= first);
        self.by_proposal = only(&self.by_proposal, |_, request| *request >= first);
        first
    }

    /// Records which client requests a server proposed.
    pub(super) fn proposed(&mut self, events: &[ServerEvent]) {
        for event in events.iter().map(ServerEvent::etcd) {
            if let EtcdEvent::Proposed { proposal_id, request: Some(request), .. } = event {
                self.link(request.0, *proposal_id);
            }
        }
    }

    pub(crate) fn link(&mut self, request: u64, proposal: u64) {
        // IDs derive from the clock at startup, so a server whose clock was set back can use one again.
        self.effects.remove(&proposal);
        self.proposals.insert(request, proposal);
        self.by_proposal.insert(proposal, request);
    }

    /// Replays newly committed entries from the log of the first server to learn of the commit.
    pub(super) fn follow(&mut self, committed: u64, machine: &Machine, changes: &mut StepChanges) {
        if std::mem::take(&mut self.takes_store)
            && let Some((view, store)) = view(machine).and_then(|view| Some((view, view.store()?)))
        {
            self.model = Model::of_store(store);
            self.begin_after(view.log().applied.max(store.consistent_index()));
        }
        if let Some(config) = view(machine).map(etcd::server::View::config) {
            (self.model.version, self.model.has_auth) = (config.version, config.has_auth);
        }
        if self.is_lost || self.last_index() >= committed {
            return;
        }
        let entries = view(machine).map(|view| view.entries(self.last_index() + 1..committed + 1));
        for entry in entries.unwrap_or_default() {
            if entry.index != self.last_index() + 1 {
                break;
            }
            let data = (entry.entry_type == raft::EntryType::Normal).then_some(&entry.data);
            changes.replayed.extend(self.next(entry.term, data));
        }
        let is_gap = self.last_index() < committed;
        let gap = is_gap.then_some(text!("entries were compacted before the run was resumed"));
        changes.lost = gap.or(self.model.lost());
        self.is_lost = changes.lost.is_some();
    }

    /// Applies the next committed entry. A membership change has no data. Returns the effect if the entry is a v3 API
    /// request.
    pub(crate) fn next(&mut self, term: u64, data: Option<&Bytes>) -> Option<Replayed> {
        let index = self.last_index() + 1;
        self.model.index = index;
        let effect = data.and_then(|data| self.model.apply(data));
        self.revisions.push_back(self.model.revision());
        let effect = effect?;
        let placed = IndexedEffect { index, effect };
        let request = self.by_proposal.get(&effect.proposal).copied();
        if let Some(request) = request {
            self.requests.insert(index, request);
        }
        let twin = self.effects.insert(effect.proposal, placed).map(|before| before.index);
        Some(Replayed { placed, term, request, twin })
    }
}

/// Returns the map's entries that match `is`.
fn only<V: Copy>(map: &SharedMap<u64, V>, is: impl Fn(u64, &V) -> bool) -> SharedMap<u64, V> {
    map.iter().filter(|(key, value)| is(**key, value)).map(|(key, value)| (*key, *value)).collect()
}
