//! The notable events of a run, and the requests of its external clients.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

pub use crate::base::MarkKind;
use crate::base::Node;

/// The default name of the first branch.
pub const MAIN: &str = "main";

/// Identifies a branch of a run. The first branch is 0, and later ones have higher numbers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BranchId(pub u32);

/// A notable event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The event number.
    pub event: u64,
    /// The event's virtual time.
    pub at_ns: u64,
    /// The kind of event.
    pub kind: MarkKind,
    /// The server involved, if any.
    pub node: Option<Node>,
    /// A description, without the server's name.
    pub text: Phrase,
    /// Why a server has done this unasked, as a sentence.
    pub reason: Option<Phrase>,
}

impl Mark {
    /// Whether the mark contains this text, which must be in lower case.
    pub fn says(&self, words: &str) -> bool {
        let node = self.node.map_or_else(String::new, |node| format!("{node} "));
        format!("{node}{}", self.text).to_ascii_lowercase().contains(words)
    }
}

/// A request that waited this long is listed among those that a fault may have hit.
pub const SLOW_NS: u64 = 100_000_000;

/// A request of an external client, and how it ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestRow {
    /// The event at which it ended.
    pub event: u64,
    /// The event's virtual time.
    pub at_ns: u64,
    /// The client's number.
    pub client: u32,
    /// The request's ID, unless it was sent on a stream.
    pub id: Option<u64>,
    /// The request in words.
    pub request: String,
    /// The error, if it failed.
    pub error: Option<String>,
    /// The longest time that the client can have waited.
    pub waited_ns: u64,
    /// Whether the client did not get the response.
    pub is_lost: bool,
}

impl RequestRow {
    /// Whether the request failed, was slow or lost its response.
    pub fn is_hit(&self) -> bool {
        self.error.is_some() || self.waited_ns >= SLOW_NS || self.is_lost
    }

    /// Whether the request or its error contains this text, which must be in lower case.
    pub fn says(&self, words: &str) -> bool {
        let has_words = |text: &String| text.to_ascii_lowercase().contains(words);
        has_words(&self.request) || self.error.as_ref().is_some_and(has_words)
    }
}
