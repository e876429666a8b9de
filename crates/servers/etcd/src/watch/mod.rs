//! The watchable store, which tracks watchers and delivers their events.
//!
//! # Contract
//!
//! A watch delivers every change in its key range from its start revision on, exactly once and in revision order. A
//! revision's events are never split across responses, except in responses marked as fragments. If undelivered events
//! are compacted, the watch is canceled, and the response has the lowest revision that can still be watched.
//!
//! ```text
//!                     ┌──────────── stream drained, up to date ──────┐
//! create ─(future)→ synced ─(a change, but the stream is full)→ victim
//!    └─(past)─→ unsynced ←──── stream drained, still behind ─────────┘
//!                  └─(sync: up to 1000 revisions at a time)→ synced or victim
//! ```
//!
//! *Synced* watchers get a transaction's events when it ends. *Unsynced* watchers catch up from the backend every 100
//! ms, up to [`WATCHERS_PER_SYNC`] at a time. A *victim* holds the one batch that did not fit in its stream. Streams
//! have a fixed capacity, so a slow client costs at most one extra batch per watch.
//!
//! Response headers contain only the revision. Each server reports the changes that it has applied locally. Unlike in
//! etcd, the progress notification interval has no jitter.
//!
//! Source: etcd release-3.4, `mvcc/{watchable_store,watcher_group,watcher}.go`, `etcdserver/api/v3rpc/watch.go`.

mod batch;
mod sync;
#[cfg(test)]
mod tests;
mod watcher;

use ordered::{Map, Set};

use bytes::Bytes;

use crate::mvcc::{Backend, Committed, Store};
use crate::request::{
    WATCH_STREAM_CAPACITY, WatchCreate, WatchRequest, WatchResponse, WatchStreamId,
};
use batch::Batch;
use watcher::{State, Watcher};

/// The maximum number of unsynced watchers to process at a time.
pub const WATCHERS_PER_SYNC: usize = 512;
/// The maximum number of revisions in one batch for an unsynced watcher.
pub const REVISIONS_PER_BATCH: usize = 1000;
/// How often unsynced watchers are processed.
const SYNC_NS: u64 = 100_000_000;
/// The default interval between progress notifications: 10 minutes.
pub const PROGRESS_NS: u64 = 600_000_000_000;
/// The ID of responses that are about a whole stream.
const WHOLE_STREAM: i64 = -1;

/// Identifies a watcher by its stream and its watch ID.
type WatcherId = (WatchStreamId, i64);

/// All watches on one server.
///
/// * Every watcher is in exactly one of `keys` and `ranges` (synced), `unsynced` and `victims`.
/// * A synced watcher has been sent all events up to the store's revision, even if its `min_revision` is lower.
#[derive(Debug, Clone)]
pub struct Watches {
    streams: Map<WatchStreamId, Stream>,
    /// Synced watchers of one key.
    keys: Map<Bytes, Set<WatcherId>>,
    /// Synced watchers of ranges.
    ranges: Set<WatcherId>,
    unsynced: Set<WatcherId>,
    victims: Set<WatcherId>,
    /// The last unsynced watcher processed. The next round starts after it.
    cursor: Option<WatcherId>,
    next_sync_ns: u64,
    progress_ns: u64,
    /// The size at which a response is fragmented.
    message_bytes: usize,
    out: Vec<(WatchStreamId, WatchResponse)>,
    faults: WatchFaults,
    /// Injected bug: a watcher that is below the compact revision and has a full stream skips to the current revision
    /// instead of being canceled.
    skips_compacted: bool,
}

/// The watch bugs of specific etcd releases.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct WatchFaults {
    /// Watches that start at a future revision get progress notifications.
    pub(crate) reports_progress_early: bool,
    /// A watch that asks for the next revision gets no progress notifications either, until that revision exists.
    pub(crate) awaits_start: bool,
    /// A progress request gets its response immediately, ahead of pending events (etcd issue 15220).
    pub(crate) overtakes: bool,
    /// Where watchers resume after the store is replaced.
    pub(crate) resume: Resume,
}

/// Where a synced watcher resumes after a snapshot replaces the store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Resume {
    /// After the old store's revision.
    #[default]
    AfterStore,
    /// After the watcher's last event. If that revision is compacted, the watch is canceled although it missed nothing.
    AfterEvent,
    /// At the revision where the watcher first became synced, so it gets its events again (etcd issue 15271).
    AtBeginning,
}

#[derive(Debug, Clone)]
struct Stream {
    next_id: i64,
    watchers: Map<i64, Watcher>,
    /// The number of responses that the client has not consumed.
    under_way: usize,
    next_progress_ns: u64,
    requires_leader: bool,
}

impl Default for Watches {
    fn default() -> Self {
        Self {
            streams: Map::new(),
            keys: Map::new(),
            ranges: Set::new(),
            unsynced: Set::new(),
            victims: Set::new(),
            cursor: None,
            next_sync_ns: 0,
            progress_ns: PROGRESS_NS,
            message_bytes: crate::server::Limits::default().message_bytes(),
            out: Vec::new(),
            faults: WatchFaults::default(),
            skips_compacted: false,
        }
    }
}

impl Watches {
    /// Sets the interval between progress notifications.
    pub fn set_progress_interval(&mut self, progress_ns: u64) {
        self.progress_ns = progress_ns;
    }

    /// Sets the size at which a response is fragmented.
    pub(crate) fn set_message_bytes(&mut self, message_bytes: usize) {
        self.message_bytes = message_bytes;
    }

    /// Sets the watch bugs of the simulated release.
    pub(crate) fn set_faults(&mut self, faults: WatchFaults) {
        self.faults = faults;
    }

    /// Injects the bug that lets a slow watcher skip compacted events.
    pub(crate) fn skip_compacted(&mut self) {
        self.skips_compacted = true;
    }

    /// Takes the pending responses, in order.
    pub fn take_responses(&mut self) -> Vec<(WatchStreamId, WatchResponse)> {
        std::mem::take(&mut self.out)
    }

    /// The first revision that the slowest watcher of a stream has not been sent, in a store at `revision`.
    pub fn next_revision(&self, stream: WatchStreamId, revision: i64) -> Option<i64> {
        let next = |watcher: &Watcher| match watcher.state {
            State::Synced => watcher.min_revision.max(revision + 1),
            State::Unsynced | State::Victim(_) => watcher.min_revision,
        };
        self.streams.get(&stream)?.watchers.values().map(next).min()
    }

    /// The numbers of synced, unsynced and victim watchers.
    pub fn counts(&self) -> (usize, usize, usize) {
        let all: usize = self.streams.values().map(|stream| stream.watchers.len()).sum();
        let (unsynced, victims) = (self.unsynced.len(), self.victims.len());
        (all - unsynced - victims, unsynced, victims)
    }

    /// Handles a client request on a stream. The first request opens the stream.
    pub fn request<B: Backend>(
        &mut self,
        store: &Store<B>,
        now_ns: u64,
        stream: WatchStreamId,
        request: WatchRequest,
    ) {
        let next_progress_ns = now_ns + self.progress_ns;
        self.streams.get_or_insert_with(stream, || Stream {
            next_id: 0,
            watchers: Map::new(),
            under_way: 0,
            next_progress_ns,
            requires_leader: false,
        });
        match request {
            WatchRequest::Create(create) => {
                if let Some(stream) = self.streams.get_mut(&stream) {
                    stream.requires_leader |= create.requires_leader;
                }
                self.create(store, stream, create);
            }
            WatchRequest::Cancel { watch_id } => {
                if self.remove((stream, watch_id)).is_some() {
                    let header = batch::at(store.revision());
                    self.control(
                        stream,
                        WatchResponse { header, watch_id, canceled: true, ..Default::default() },
                    );
                }
            }
            WatchRequest::Progress => self.progress_of_stream(store, stream),
            WatchRequest::Taken { responses } => {
                if let Some(stream) = self.streams.get_mut(&stream) {
                    stream.under_way = stream.under_way.saturating_sub(responses);
                }
                self.revive_victims(store);
            }
            WatchRequest::Refused(reason) => self.refuse(store.revision(), stream, reason),
            WatchRequest::Close => self.close(stream),
        }
    }

    /// The streams that require the server to have a leader.
    pub(crate) fn that_require_leader(&self) -> impl Iterator<Item = WatchStreamId> {
        self.streams.iter().filter(|(_, stream)| stream.requires_leader).map(|(id, _)| *id)
    }

    fn close(&mut self, stream: WatchStreamId) {
        let Some(watchers) = self.streams.get(&stream).map(|stream| &stream.watchers) else {
            return;
        };
        let ids: Vec<i64> = watchers.keys().copied().collect();
        for id in ids {
            self.remove((stream, id));
        }
        self.streams.remove(&stream);
    }

    fn create<B: Backend>(&mut self, store: &Store<B>, stream: WatchStreamId, create: WatchCreate) {
        let header = batch::at(store.revision());
        let response = WatchResponse { header, created: true, ..WatchResponse::default() };
        match self.add(store, stream, create) {
            Ok(watch_id) => self.control(stream, WatchResponse { watch_id, ..response }),
            Err(reason) => self.refuse(store.revision(), stream, reason.to_owned()),
        }
    }

    fn refuse(&mut self, revision: i64, stream: WatchStreamId, cancel_reason: String) {
        let response = WatchResponse {
            header: batch::at(revision),
            watch_id: WHOLE_STREAM,
            created: true,
            canceled: true,
            cancel_reason,
            ..WatchResponse::default()
        };
        self.control(stream, response);
    }

    fn add<B: Backend>(
        &mut self,
        store: &Store<B>,
        stream_id: WatchStreamId,
        create: WatchCreate,
    ) -> Result<i64, &'static str> {
        let asked = create.watch_id;
        let mut watcher = Watcher::new(create, store.revision())?;
        let stream = self.streams.get_mut(&stream_id).expect("the request opened it");
        let id = if asked == 0 {
            while stream.watchers.contains_key(&stream.next_id) {
                stream.next_id += 1;
            }
            stream.next_id += 1;
            stream.next_id - 1
        } else if stream.watchers.contains_key(&asked) {
            return Err("mvcc: duplicate watch ID provided on the WatchStream");
        } else {
            asked
        };
        if watcher.min_revision <= store.revision() {
            watcher.state = State::Unsynced;
        }
        stream.watchers.insert(id, watcher);
        self.enlist((stream_id, id));
        Ok(id)
    }

    /// Adds a watcher to the group for its state.
    fn enlist(&mut self, id: WatcherId) {
        let Some(watcher) = self.streams.get(&id.0).and_then(|stream| stream.watchers.get(&id.1))
        else {
            return;
        };
        match &watcher.state {
            State::Unsynced => _ = self.unsynced.insert(id),
            State::Victim(_) => _ = self.victims.insert(id),
            State::Synced => match watcher.only_key() {
                Some(key) => _ = self.keys.get_or_default(key.clone()).insert(id),
                None => _ = self.ranges.insert(id),
            },
        }
    }

    /// Removes a watcher from the group for its state.
    fn delist(&mut self, id: WatcherId) {
        let Some(watcher) = self.streams.get(&id.0).and_then(|stream| stream.watchers.get(&id.1))
        else {
            return;
        };
        match &watcher.state {
            State::Unsynced => _ = self.unsynced.remove(&id),
            State::Victim(_) => _ = self.victims.remove(&id),
            State::Synced => match watcher.only_key() {
                Some(key) => {
                    if let Some(watchers) = self.keys.get_mut(key) {
                        watchers.remove(&id);
                        if watchers.is_empty() {
                            self.keys.remove(key);
                        }
                    }
                }
                None => _ = self.ranges.remove(&id),
            },
        }
    }

    /// Moves a watcher to a new state.
    fn transition(&mut self, id: WatcherId, state: State, min_revision: i64) {
        self.delist(id);
        if let Some(watcher) = self.watcher_mut(id) {
            watcher.state = state;
            watcher.min_revision = min_revision;
        }
        self.enlist(id);
    }

    fn remove(&mut self, id: WatcherId) -> Option<Watcher> {
        self.delist(id);
        self.streams.get_mut(&id.0)?.watchers.remove(&id.1)
    }

    fn watcher_mut(&mut self, id: WatcherId) -> Option<&mut Watcher> {
        self.streams.get_mut(&id.0)?.watchers.get_mut(&id.1)
    }

    fn watcher(&self, id: WatcherId) -> Option<&Watcher> {
        self.streams.get(&id.0)?.watchers.get(&id.1)
    }

    /// Queues a response without checking the stream's capacity.
    fn control(&mut self, stream: WatchStreamId, response: WatchResponse) {
        if let Some(stream) = self.streams.get_mut(&stream) {
            stream.under_way += 1;
        }
        self.out.push((stream, response));
    }

    fn has_capacity(&self, stream: WatchStreamId) -> bool {
        let stream = self.streams.get(&stream);
        stream.is_some_and(|stream| stream.under_way < WATCH_STREAM_CAPACITY)
    }

    /// Sends a batch, or returns `false` if the stream is full. A batch whose events are all filtered out needs no
    /// capacity.
    fn send<B: Backend>(&mut self, store: &Store<B>, id: WatcherId, batch: &Batch) -> bool {
        let Some(watcher) = self.watcher(id) else { return true };
        let events = watcher.filtered(&batch.events);
        if events.is_empty() {
            return true;
        }
        if !self.has_capacity(id.0) {
            return false;
        }
        let events = watcher.with_previous(store, events);
        let header = batch::at(batch.revision);
        let whole = WatchResponse { header, watch_id: id.1, events, ..WatchResponse::default() };
        let responses = if watcher.fragment {
            batch::fragments(whole, self.message_bytes)
        } else {
            vec![whole]
        };
        if let Some(watcher) = self.watcher_mut(id) {
            watcher.wants_progress = false;
        }
        for response in responses {
            self.control(id.0, response);
        }
        true
    }

    /// Sends the events of a finished transaction to synced watchers.
    pub fn notify<B: Backend>(&mut self, store: &Store<B>, committed: &Committed) {
        if self.keys.is_empty() && self.ranges.is_empty() {
            return;
        }
        let revision = committed.revision;
        let mut batches: Map<WatcherId, Batch> = Map::new();
        for kv in &committed.changes {
            let event = batch::event_of_change(kv, revision);
            let of_key = self.keys.get(&kv.key).into_iter().flatten();
            for &id in of_key.chain(&self.ranges) {
                if self.watcher(id).is_some_and(|watcher| watcher.wants(&event)) {
                    batches.get_or_insert_with(id, || Batch::new(revision)).add(&event);
                }
            }
        }
        for (id, batch) in batches {
            if !self.send(store, id, &batch) {
                self.transition(id, State::Victim(batch), revision + 1);
            } else if self.faults.resume == Resume::AfterEvent
                && let Some(watcher) = self.watcher_mut(id)
            {
                watcher.min_revision = revision + 1;
            }
        }
    }

    /// Marks all synced watchers as unsynced after the store was replaced. `revision` is the old store's revision.
    pub fn store_replaced(&mut self, revision: i64) {
        let synced: Vec<WatcherId> =
            self.keys.values().flatten().chain(&self.ranges).copied().collect();
        for id in synced {
            let from = self.watcher(id).map_or(0, |watcher| watcher.min_revision);
            let is_right = self.faults.resume == Resume::AfterStore;
            let from = if is_right { from.max(revision + 1) } else { from };
            self.transition(id, State::Unsynced, from);
        }
    }

    /// Runs periodic work: retries victims, syncs unsynced watchers, and sends progress notifications.
    pub fn tick<B: Backend>(&mut self, store: &Store<B>, now_ns: u64) {
        if self.streams.is_empty() {
            return;
        }
        self.revive_victims(store);
        if now_ns >= self.next_sync_ns && !self.unsynced.is_empty() {
            self.next_sync_ns = now_ns + SYNC_NS;
            self.sync(store);
        }
        self.send_progress(store, now_ns);
    }

    /// Sends progress notifications to watches that requested them and had no events for a whole interval.
    fn send_progress<B: Backend>(&mut self, store: &Store<B>, now_ns: u64) {
        let mut quiet = Vec::new();
        for (&stream_id, stream) in self.streams.iter_mut() {
            if now_ns < stream.next_progress_ns {
                continue;
            }
            stream.next_progress_ns = now_ns + self.progress_ns;
            for (&id, watcher) in stream.watchers.iter_mut() {
                if watcher.progress_notify
                    && std::mem::replace(&mut watcher.wants_progress, true)
                    && (self.faults.reports_progress_early
                        || watcher.is_up_to(store.revision(), self.faults.awaits_start))
                    && matches!(watcher.state, State::Synced)
                {
                    quiet.push((stream_id, id));
                }
            }
        }
        for (stream, watch_id) in quiet {
            self.progress(store, stream, watch_id);
        }
    }

    /// Responds to a progress request if the stream has watches and all of them are synced. Otherwise, like etcd, sends
    /// nothing.
    fn progress_of_stream<B: Backend>(&mut self, store: &Store<B>, stream: WatchStreamId) {
        let watchers = self.streams.get(&stream).map(|stream| &stream.watchers);
        let all_synced = watchers.is_some_and(|watchers| {
            !watchers.is_empty()
                && watchers
                    .values()
                    .all(|one| one.is_up_to(store.revision(), self.faults.awaits_start))
        });
        if all_synced || self.faults.overtakes {
            self.progress(store, stream, WHOLE_STREAM);
        }
    }

    fn progress<B: Backend>(&mut self, store: &Store<B>, stream: WatchStreamId, watch_id: i64) {
        if self.has_capacity(stream) {
            let header = batch::at(store.revision());
            self.control(stream, WatchResponse { header, watch_id, ..WatchResponse::default() });
        }
    }
}
