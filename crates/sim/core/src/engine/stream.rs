//! The traits for long-lived streams between a client and a server. A stream carries a watch or a session. If it breaks,
//! the client opens a new stream to another server.

use std::fmt;

use phrase::{Phrase, say};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::{Session, Watch, WatchAnswer, WatchEvent};
use crate::base::RequestKind;

/// What a client opens a stream for. Displays as the command that opens it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Subscription {
    /// A watch on keys.
    Watch(Watch),
    /// A client session.
    Session(Session),
}

impl fmt::Display for Subscription {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Subscription::Watch(watch) => fmt::Display::fmt(&**watch, f),
            Subscription::Session(session) => fmt::Display::fmt(&**session, f),
        }
    }
}

/// A watch, which delivers the changes to some keys in revision order.
pub trait WatchSpec: fmt::Display {
    /// The first revision to deliver; 0 for the next change.
    fn first_revision(&self) -> i64;

    /// Returns a copy that starts at another revision.
    fn starting_at(&self, revision: i64) -> Watch;

    /// Advances the revision at which the watch would resume, past the changes in a response.
    fn resumes_at(&self, before: i64, answer: &WatchAnswer) -> i64;
}

/// A session, as its client keeps it. Requests are sent in the session, and its stream delivers its events.
pub trait SessionState: fmt::Display {
    /// The session timeout that the client requests.
    fn timeout_ns(&self) -> u64;

    /// The negotiated timeout, if the response accepts the session.
    fn accepted_timeout_ns(&self, answer: &WatchAnswer) -> Option<u64>;

    /// The client's name. Clients that share an ID differ in their names.
    fn client_name(&self) -> Option<&str>;

    /// The command that opens the session as a user types it, without the state that the client has gathered since.
    fn typed(&self) -> String;

    /// The command that a response belongs to, as a user types it.
    fn typed_for(&self, answer: &WatchAnswer) -> String;

    /// The key of the watch that has caused an event.
    fn watched_key(&self, answer: &WatchAnswer) -> Option<&str>;

    /// The state to send on reconnect, if this response changes it.
    fn after(&self, answer: &WatchAnswer) -> Option<Session>;
}

/// A server's response on a watch or session stream.
pub trait StreamResponse {
    /// The reason to show to the user, if the response ends the watch or session.
    fn end_reason(&self) -> Option<Phrase>;

    /// The compact revision, if a compaction ended the watch.
    fn compacted(&self) -> Option<i64> {
        None
    }

    /// The client's output or error line. The output is empty if the response only confirms the watch.
    fn print(&self) -> Result<String, String>;

    /// A summary of the request that this responds to, for external clients that send requests on the stream.
    fn request(&self) -> Option<String> {
        None
    }

    /// The [operation](super::Request::stream_operation) that the response completes, and whether it succeeded.
    fn ended_operation(&self) -> Option<(RequestKind, bool)> {
        None
    }

    /// The watch events in the response, in order.
    fn events(&self) -> Vec<WatchEvent>;
}

/// A watch event.
pub trait Change {
    /// The event's revision, and a digest of the key and its new value.
    fn mark(&self) -> (i64, u64);

    /// The event in a few words, on one line.
    fn summary(&self) -> String;

    /// The event as the client prints it.
    fn print(&self) -> String;
}

/// Returns the reason shown for a watch on a compacted revision.
pub fn compacted(revision: i64) -> Phrase {
    say!("compacted up to revision {revision}")
}

/// Whether a watch ended for the reason that [`compacted`] gives, at any revision.
pub fn is_compacted(why: &Phrase) -> bool {
    why.rsplit(' ')
        .next()
        .and_then(|last| last.parse().ok())
        .is_some_and(|at| *why == compacted(at))
}

/// Hashes a key and its new value. The value is `None` for a deletion.
pub fn digest(key: &[u8], value: Option<&[u8]>) -> u64 {
    let key = xxh3_64_with_seed(key, u64::from(value.is_some()));
    xxh3_64_with_seed(value.unwrap_or_default(), key)
}
