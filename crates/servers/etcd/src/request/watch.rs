//! The requests and responses on a watch stream.
//!
//! The first request opens a stream. A stream carries any number of watches, each with an ID that is unique within the
//! stream. Responses are delivered in order through [`Effects::watch`](crate::server::Effects::watch), tagged with
//! their stream. When a server stops, its streams end without a message, like a lost connection.
//!
//! The caller reports how many responses the client has consumed ([`WatchRequest::Taken`]). The number of unconsumed
//! event responses is limited ([`WATCH_STREAM_CAPACITY`]). A full stream gets only the responses to its own requests
//! until the client consumes more.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::{KeyValue, ResponseHeader};

/// The maximum number of unconsumed event or progress responses per stream. It matches the capacity of etcd's channel.
pub const WATCH_STREAM_CAPACITY: usize = 128;

/// The caller's ID for a stream.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct WatchStreamId(pub u64);

/// A client request on a watch stream.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum WatchRequest {
    /// Creates a watch. The response has `created` set, and also `canceled` if the watch was rejected.
    Create(WatchCreate),
    /// Cancels a watch. The response has `canceled` set. An unknown ID gets no response.
    Cancel {
        /// The watch.
        watch_id: i64,
    },
    /// Requests a progress notification for the whole stream: a response with ID −1 and no events. As in etcd, there is
    /// no response if any watch on the stream is behind.
    Progress,
    /// Reports that the client has consumed more responses.
    Taken {
        /// The number of responses consumed since the last report.
        responses: usize,
    },
    /// The client closes the stream.
    Close,
    /// Replaces a `Create` that the server's Auth service rejected, and holds the reason.
    Refused(String),
}

/// Watches a range of keys.
#[allow(clippy::struct_excessive_bools, reason = "the flags of etcd's WatchCreateRequest")]
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchCreate {
    /// The first key. An empty key means `"\0"`, the lowest key.
    pub key: Bytes,
    /// As in [`Range`](super::Range).
    pub range_end: Bytes,
    /// The first revision to report, which may be in the past or the future. 0 means the next revision.
    pub start_revision: i64,
    /// Send periodic progress notifications while there are no events.
    pub progress_notify: bool,
    /// Leave puts out.
    pub no_put: bool,
    /// Leave deletions out.
    pub no_delete: bool,
    /// Include the previous key-value pair in each event.
    pub prev_kv: bool,
    /// The ID; 0 lets the server choose.
    pub watch_id: i64,
    /// Split responses that are too large for one message.
    pub fragment: bool,
    /// End the stream if the server has had no leader for a while. In etcd's API this is the `hasleader` stream
    /// metadata, which etcdctl sets.
    pub requires_leader: bool,
    /// The stream's auth token, or an empty string.
    pub token: String,
}

/// A server response on a watch stream.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchResponse {
    /// The response header. Its revision is the store's revision, or the revision at which the events end.
    pub header: ResponseHeader,
    /// The watch ID, or −1 for the whole stream.
    pub watch_id: i64,
    /// The watch was created.
    pub created: bool,
    /// The watch has ended.
    pub canceled: bool,
    /// The lowest revision that can be watched, if the watch was canceled because its events were compacted. Otherwise
    /// 0.
    pub compact_revision: i64,
    /// etcd's message for a rejected watch.
    pub cancel_reason: String,
    /// More fragments of this response follow.
    pub fragment: bool,
    /// The events, in revision order.
    pub events: Vec<Event>,
}

/// A change of a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Whether the key was put or deleted.
    pub kind: EventKind,
    /// The key after the change. For a deletion, only the key and the mod revision are set.
    pub kv: KeyValue,
    /// The key before the change, if it was requested and has not been compacted.
    pub prev_kv: Option<KeyValue>,
}

impl Event {
    /// Whether the key was not there before.
    pub fn is_create(&self) -> bool {
        self.kind == EventKind::Put && self.kv.create_revision == self.kv.mod_revision
    }
}

/// What kind of change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventKind {
    /// A put.
    Put,
    /// A deletion.
    Delete,
}
