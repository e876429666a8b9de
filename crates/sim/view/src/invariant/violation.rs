//! Violations, and the status of an invariant.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::Invariant;
use crate::base::Node;

/// A violation of an invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// The violated invariant.
    #[serde(rename = "promise")]
    pub invariant: Invariant,
    /// The number of the event that caused the violation.
    pub event: u64,
    /// The virtual time of that event.
    pub virtual_ns: u64,
    /// The servers involved.
    pub nodes: Vec<Node>,
    /// The IDs of the client requests involved.
    pub requests: Vec<u64>,
    /// The index of the log entry involved, or 0.
    pub index: u64,
    /// The entry's term on the first involved server that has it, or 0 if none does.
    pub term: u64,
    /// The revision involved, or 0.
    pub revision: i64,
    /// Where the involved servers wrote that entry, or the term and vote, to disk.
    pub records: Vec<DiskRange>,
    /// A description of the violation.
    pub detail: Phrase,
}

/// The byte range of a log file to which a server wrote an entry. The range may contain other records too.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskRange {
    /// The server that wrote the bytes.
    pub node: Node,
    /// The absolute path on the server's disk.
    pub file: String,
    /// The offset of the first byte.
    pub offset: u64,
    /// The length of the write, in bytes.
    pub length: u64,
}

/// The status of an invariant.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum State {
    /// The invariant was exercised and never violated.
    Holds {
        /// How many times it was exercised.
        looked: u64,
    },
    /// The invariant was violated.
    #[serde(rename = "Broken")]
    Violated {
        /// The number of violations.
        times: u64,
    },
    /// The invariant was not exercised, or the check was inconclusive.
    Unknown {
        /// The reason, for display.
        why: Phrase,
    },
}
