//! The notable events of a run, and the differences between its branches.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

pub use crate::base::MarkKind;
use crate::base::Node;

/// The default name of the first branch.
pub const MAIN: &str = "main";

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
}

impl Mark {
    /// Whether the mark contains this text, which must be in lower case.
    pub fn says(&self, words: &str) -> bool {
        let node = self.node.map_or_else(String::new, |node| format!("{node} "));
        format!("{node}{}", self.text).to_ascii_lowercase().contains(words)
    }
}

/// One difference between two worlds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Difference {
    /// What differs: `n1`, `key a`, `n1 member/snap/db` or `clients`.
    pub what: Phrase,
    /// The value in the first world, or empty if it is absent.
    pub here: Phrase,
    /// The value in the second world, or empty if it is absent.
    pub there: Phrase,
}
