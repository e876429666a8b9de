//! The log of each server in outline: small enough to show all of them in every picture, however long they are.

use serde::{Deserialize, Serialize};

/// The log of one server. One that does not run has what a start would read from its disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogView {
    /// Index and term of the entry before the first one.
    pub sentinel: (u64, u64),
    /// Index and term of the last entry of each term, ascending.
    pub terms: Vec<(u64, u64)>,
    /// The last entry that is on the disk.
    pub stable: u64,
    /// The last entry that the server knows to be committed.
    pub committed: u64,
    /// The last entry that it applied; 0 if it does not run.
    pub applied: u64,
    /// Index and term of the first entries that it overwrote last.
    pub overwritten: Vec<(u64, u64)>,
    /// Whether the log on the disk goes on with a record that cannot be read.
    pub is_damaged: bool,
    /// Whether the server is a member with a vote.
    pub is_voter: bool,
}

impl LogView {
    /// Returns index and term of the last entry.
    pub fn last(&self) -> (u64, u64) {
        self.terms.last().copied().unwrap_or(self.sentinel)
    }

    /// Returns the term of an entry, from the sentinel to the last one.
    pub fn term(&self, index: u64) -> Option<u64> {
        if index <= self.sentinel.0 {
            return (index == self.sentinel.0).then_some(self.sentinel.1);
        }
        self.terms.get(self.terms.partition_point(|(last, _)| *last < index)).map(|(_, term)| *term)
    }

    /// Appends an entry, in place of one with its index and all after that.
    pub fn append(&mut self, index: u64, term: u64) {
        let before = index.checked_sub(1).filter(|before| *before > self.sentinel.0);
        let before = before.and_then(|before| Some((before, self.term(before)?)));
        self.terms
            .truncate(self.terms.partition_point(|(last, _)| *last < index.saturating_sub(1)));
        self.terms.extend(before.filter(|(_, earlier)| *earlier != term));
        self.terms.push((index, term));
    }
}
