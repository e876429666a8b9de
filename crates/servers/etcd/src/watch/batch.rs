//! Batches a watcher's events, and splits large responses into fragments.

use prost::Message as _;

use crate::mvcc::revision::StoredRevision;
use crate::proto::mvccpb;
use crate::request::{Event, EventKind, KeyValue, ResponseHeader, WatchResponse};

use super::REVISIONS_PER_BATCH;

/// A response's size without its events: the header's IDs, revision and term, and the fragment flag.
const HEAD_BYTES: usize = 32;

/// Events of whole revisions, in order.
#[derive(Debug, Clone)]
pub(super) struct Batch {
    pub(super) events: Vec<Event>,
    revisions: usize,
    /// The first revision that did not fit in the batch.
    pub(super) more_from: Option<i64>,
    /// The store's revision when they were collected.
    pub(super) revision: i64,
}

impl Batch {
    pub(super) fn new(revision: i64) -> Self {
        Self { events: Vec::new(), revisions: 0, more_from: None, revision }
    }

    /// Adds the next event, unless the batch is full.
    pub(super) fn add(&mut self, event: &Event) {
        if self.more_from.is_some() {
            return;
        }
        let revision = event.kv.mod_revision;
        if self.events.last().is_none_or(|last| last.kv.mod_revision < revision) {
            if self.revisions == REVISIONS_PER_BATCH {
                self.more_from = Some(revision);
                return;
            }
            self.revisions += 1;
        }
        self.events.push(event.clone());
    }
}

/// The event of a change at `revision`.
pub(super) fn event_of_change(kv: &mvccpb::KeyValue, revision: i64) -> Event {
    let kind = if kv.create_revision == 0 { EventKind::Delete } else { EventKind::Put };
    let mut kv = KeyValue::from(kv.clone());
    kv.mod_revision = revision;
    Event { kind, kv, prev_kv: None }
}

/// The event of a stored revision.
pub(super) fn event_of_stored(at: StoredRevision, kv: mvccpb::KeyValue) -> Event {
    let kind = if at.tombstone { EventKind::Delete } else { EventKind::Put };
    let mut kv = KeyValue::from(kv);
    kv.mod_revision = at.revision.main;
    Event { kind, kv, prev_kv: None }
}

pub(super) fn at(revision: i64) -> ResponseHeader {
    ResponseHeader { revision, ..ResponseHeader::default() }
}

/// Splits a response that is too large for one message, at event boundaries.
pub(super) fn fragments(mut whole: WatchResponse, message_bytes: usize) -> Vec<WatchResponse> {
    let events = std::mem::take(&mut whole.events);
    let mut fragments = Vec::new();
    let (mut current, mut bytes) = (whole.clone(), HEAD_BYTES);
    for event in events {
        let event_bytes = event_bytes(&event);
        if !current.events.is_empty() && bytes + event_bytes >= message_bytes {
            let full = std::mem::replace(&mut current, whole.clone());
            fragments.push(WatchResponse { fragment: true, ..full });
            bytes = HEAD_BYTES;
        }
        bytes += event_bytes;
        current.events.push(event);
    }
    fragments.push(current);
    fragments
}

/// The encoded size of an event in a response, in bytes.
fn event_bytes(event: &Event) -> usize {
    let nested = |bytes: usize| 1 + prost::length_delimiter_len(bytes) + bytes;
    let of = |kv: &KeyValue| nested(mvccpb::KeyValue::from(kv.clone()).encoded_len());
    let kind = if event.kind == EventKind::Delete { 2 } else { 0 };
    nested(kind + of(&event.kv) + event.prev_kv.as_ref().map_or(0, of))
}
