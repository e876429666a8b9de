//! A summary of each server's log, small enough to include in every view regardless of the log's length.

use serde::{Deserialize, Serialize};

use crate::Label;

/// What a log entry holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// A client's command.
    Command(Label),
    /// Nothing: it is a new leader's first entry.
    Empty,
    /// The cluster's own bookkeeping: its bootstrap, or a member's attributes.
    Internal,
}

/// A summary of one server's log. For a stopped server, it shows what startup would read from disk.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogView {
    /// The index and term of the entry before the first entry.
    pub sentinel: (u64, u64),
    /// Index and term of the last entry of each term, ascending.
    pub terms: Vec<(u64, u64)>,
    /// The index of the last entry on disk.
    pub stable: u64,
    /// The server's commit index.
    pub committed: u64,
    /// The last entry that a leader has committed, whether or not this server knows.
    pub decided: u64,
    /// The contents of the newest entries and of the selected entry, by ascending index.
    pub contents: Vec<(u64, Content)>,
    /// The applied index, or 0 if the server is not running.
    pub applied: u64,
    /// The index and term of the first entries that were overwritten most recently.
    pub overwritten: Vec<(u64, u64)>,
    /// Whether the on-disk log continues with an unreadable record.
    pub is_damaged: bool,
    /// Whether the server is a voting member.
    pub is_voter: bool,
}

impl LogView {
    /// Returns index and term of the last entry.
    pub fn last(&self) -> (u64, u64) {
        self.terms.last().copied().unwrap_or(self.sentinel)
    }

    /// Returns the term of an entry between the sentinel and the last entry.
    pub fn term(&self, index: u64) -> Option<u64> {
        if index <= self.sentinel.0 {
            return (index == self.sentinel.0).then_some(self.sentinel.1);
        }
        self.terms.get(self.terms.partition_point(|(last, _)| *last < index)).map(|(_, term)| *term)
    }

    /// Returns what an entry holds, if the view has it.
    pub fn content(&self, index: u64) -> Option<&Content> {
        self.contents.iter().find(|(own, _)| *own == index).map(|(_, content)| content)
    }

    /// Appends an entry, replacing any entries at or after its index.
    pub fn append(&mut self, index: u64, term: u64) {
        let before = index.checked_sub(1).filter(|before| *before > self.sentinel.0);
        let before = before.and_then(|before| Some((before, self.term(before)?)));
        self.terms
            .truncate(self.terms.partition_point(|(last, _)| *last < index.saturating_sub(1)));
        self.terms.extend(before.filter(|(_, earlier)| *earlier != term));
        self.terms.push((index, term));
    }
}
