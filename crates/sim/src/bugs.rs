//! Known bugs as toggles: those of clients, and what all of them have in common.
//!
//! Each was in a real system, or is a classic mistake, and breaks one promise that is named here.
//! A toggle is off unless a scenario (`bug ID`) or the command line (`--bug ID`) switches it on; it
//! holds for every server from its next start, and for clients at once. An engine has a table of its
//! servers' own; numbers and ids are used once in all of them.

use ordered::Set;
use phrase::{Text, text};
use serde::{Deserialize, Serialize};

use crate::check::Promise;
use crate::engine::ENGINES;

/// A toggle, by its stable number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Toggle(u16);

/// A row of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ToggleInfo {
    /// As scenarios name it: `vote-not-persisted`.
    pub id: &'static str,
    /// Its stable number.
    pub number: u16,
    /// What goes wrong.
    pub title: Text,
    /// The promise that catches it.
    pub promise: Promise,
}

/// A client that got no answer sends its write again, as if it had not happened.
const RETRIES: ToggleInfo = ToggleInfo {
    id: "retry-without-deduplication",
    number: 36,
    title: text!("a client that got no answer sends its write again"),
    promise: Promise::AtMostOnce,
};

/// All toggles: of each engine's servers, then of clients.
pub fn toggles() -> impl Iterator<Item = &'static ToggleInfo> {
    ENGINES.iter().flat_map(|engine| engine.toggles).chain([&RETRIES])
}

impl ToggleInfo {
    /// The toggle of this row.
    pub fn toggle(&self) -> Toggle {
        Toggle(self.number)
    }
}

impl Toggle {
    /// The toggle of that id, or of that number.
    pub fn find(word: &str) -> Option<Toggle> {
        let is = |row: &&ToggleInfo| row.id == word || row.number.to_string() == word;
        toggles().find(is).map(ToggleInfo::toggle)
    }

    /// Its row; `None` for a number of another version.
    pub fn info(self) -> Option<&'static ToggleInfo> {
        toggles().find(|row| row.number == self.0)
    }
}

impl std::fmt::Display for Toggle {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.info() {
            Some(info) => f.write_str(info.id),
            None => write!(f, "{}", self.0),
        }
    }
}

/// Whether clients ask again for what they got no answer to.
pub(crate) fn retries(on: &Set<Toggle>) -> bool {
    on.contains(&RETRIES.toggle())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_toggle_is_found_by_its_id_and_number() {
        for info in toggles() {
            assert_eq!(Toggle::find(info.id), Some(Toggle(info.number)), "{}", info.id);
            let number = info.number.to_string();
            assert_eq!(Toggle::find(&number), Some(Toggle(info.number)), "{}", info.id);
        }
        let numbers: Set<u16> = toggles().map(|info| info.number).collect();
        assert_eq!(numbers.len(), toggles().count(), "a number means one");
        assert_eq!(Toggle::find("9"), None, "kept aside");
    }
}
