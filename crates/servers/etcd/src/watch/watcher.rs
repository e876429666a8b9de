//! A single watcher: its key range, its options and its progress.

use bytes::Bytes;

use super::batch::Batch;
use crate::mvcc::{Backend, KeyRange, RangeOptions, Store};
use crate::request::{Event, EventKind, WatchCreate};

/// A watcher's sync state.
#[derive(Debug, Clone)]
pub(super) enum State {
    /// Up to date.
    Synced,
    /// Behind, to be brought up to date from the backend.
    Unsynced,
    /// Holds a batch that did not fit in the stream.
    Victim(Batch),
}

/// One watch.
#[allow(clippy::struct_excessive_bools, reason = "the flags of a request")]
#[derive(Debug, Clone)]
pub(super) struct Watcher {
    range: KeyRange,
    /// The first revision whose events may not have been sent yet.
    pub(super) min_revision: i64,
    /// The requested start revision, or 0 for the next revision.
    start_revision: i64,
    no_put: bool,
    no_delete: bool,
    prev_kv: bool,
    pub(super) fragment: bool,
    pub(super) progress_notify: bool,
    /// Whether nothing has been sent since the last progress interval.
    pub(super) wants_progress: bool,
    pub(super) state: State,
}

impl Watcher {
    /// Creates a watcher for a store at `revision`, or returns the reason for rejecting it.
    pub(super) fn new(create: WatchCreate, revision: i64) -> Result<Self, &'static str> {
        let key = if create.key.is_empty() { Bytes::from_static(b"\0") } else { create.key };
        let range = KeyRange::new(&key, &create.range_end);
        if let KeyRange::Until(from, to) = &range
            && from >= to
        {
            return Err("mvcc: watcher range is empty");
        }
        let start = if create.start_revision == 0 { revision + 1 } else { create.start_revision };
        Ok(Self {
            range,
            min_revision: start,
            start_revision: create.start_revision,
            no_put: create.no_put,
            no_delete: create.no_delete,
            prev_kv: create.prev_kv,
            fragment: create.fragment,
            progress_notify: create.progress_notify,
            wants_progress: true,
            state: State::Synced,
        })
    }

    /// The key, if the watcher watches a single key.
    pub(super) fn only_key(&self) -> Option<&Bytes> {
        match &self.range {
            KeyRange::One(key) => Some(key),
            KeyRange::From(_) | KeyRange::Until(..) => None,
        }
    }

    /// Whether an event matches the watcher's range and revision, ignoring its filters.
    pub(super) fn wants(&self, event: &Event) -> bool {
        event.kv.mod_revision >= self.min_revision && self.range.contains(&event.kv.key)
    }

    /// Whether the watcher is synced and starts no later than `revision`, or than the next revision unless it
    /// `awaits_start`.
    pub(super) fn is_up_to(&self, revision: i64, awaits_start: bool) -> bool {
        matches!(self.state, State::Synced)
            && self.start_revision <= revision + i64::from(!awaits_start)
    }

    /// The events that pass the watcher's filters.
    pub(super) fn filtered(&self, events: &[Event]) -> Vec<Event> {
        let passes = |event: &&Event| match event.kind {
            EventKind::Put => !self.no_put,
            EventKind::Delete => !self.no_delete,
        };
        events.iter().filter(passes).cloned().collect()
    }

    /// Adds each event's previous key-value pair, if it was requested and has not been compacted.
    pub(super) fn with_previous<B: Backend>(
        &self,
        store: &Store<B>,
        mut events: Vec<Event>,
    ) -> Vec<Event> {
        for event in events.iter_mut().filter(|event| self.prev_kv && !event.is_create()) {
            let revision = event.kv.mod_revision - 1;
            let options = RangeOptions { revision, ..RangeOptions::default() };
            let key = KeyRange::One(event.kv.key.clone());
            let before =
                store.range(&key, options).ok().and_then(|found| found.kvs.into_iter().next());
            event.prev_kv = before.map(Into::into);
        }
        events
    }
}
