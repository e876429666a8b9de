//! The registry of injected bugs, and the one bug that belongs to clients.
//!
//! Each bug occurred in a real system or is a classic mistake, and violates one named invariant. A bug is off unless a
//! scenario (`bug ID`) or the CLI (`--bug ID`) enables it. It then applies to clients immediately and to each server
//! from its next startup. Each engine has its own table of server bugs. Numbers and IDs are unique across all tables.

use ordered::Set;
use phrase::{Text, text};
use serde::{Deserialize, Serialize};

use crate::engine::ENGINES;
use crate::invariant::Invariant;

/// An injected bug, identified by its stable number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct BugId(u16);

/// The description of an injected bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BugInfo {
    /// The name used in scenarios, such as `vote-not-persisted`.
    pub id: &'static str,
    /// A number that never changes between releases.
    pub number: u16,
    /// A one-line description of the faulty behavior.
    pub title: Text,
    /// The invariant that detects the bug.
    pub invariant: Invariant,
}

/// A client that got no response resends its write, without deduplication.
const RETRIES: BugInfo = BugInfo {
    id: "retry-without-deduplication",
    number: 36,
    title: text!("a client resends a write that got no response"),
    invariant: Invariant::AtMostOnce,
};

/// Returns all injected bugs: each engine's server bugs, then the client bugs.
pub fn injected_bugs() -> impl Iterator<Item = &'static BugInfo> {
    ENGINES.iter().flat_map(|engine| engine.bugs).chain([&RETRIES])
}

impl BugInfo {
    /// Returns the identifier of this bug.
    pub fn bug(&self) -> BugId {
        BugId(self.number)
    }
}

impl BugId {
    /// Looks up a bug by ID or number.
    pub fn find(word: &str) -> Option<BugId> {
        let is = |row: &&BugInfo| row.id == word || row.number.to_string() == word;
        injected_bugs().find(is).map(BugInfo::bug)
    }

    /// Returns the bug's description, or `None` if this version does not know the number.
    pub fn info(self) -> Option<&'static BugInfo> {
        injected_bugs().find(|row| row.number == self.0)
    }
}

impl std::fmt::Display for BugId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.info() {
            Some(info) => f.write_str(info.id),
            None => write!(f, "{}", self.0),
        }
    }
}

/// Whether clients resend requests that got no response.
pub fn retries(on: &Set<BugId>) -> bool {
    on.contains(&RETRIES.bug())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_toggle_is_found_by_its_id_and_number() {
        for info in injected_bugs() {
            assert_eq!(BugId::find(info.id), Some(BugId(info.number)), "{}", info.id);
            let number = info.number.to_string();
            assert_eq!(BugId::find(&number), Some(BugId(info.number)), "{}", info.id);
        }
        let numbers: Set<u16> = injected_bugs().map(|info| info.number).collect();
        assert_eq!(numbers.len(), injected_bugs().count(), "a number means one");
        assert_eq!(BugId::find("9"), None, "kept aside");
    }
}
