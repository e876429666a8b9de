//! The run as the timeline shows it: its branches and the marks for what happened.

use sim::timeline::{Difference, Mark};

use crate::protocol::BranchView;

/// The run and its branches.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Timeline {
    /// In the order in which they began.
    pub(crate) branches: Vec<BranchView>,
    /// The one on the stage.
    pub(crate) on: u32,
    /// What happened in it, oldest first.
    pub(crate) marks: Vec<Mark>,
}

/// What differs between the moment on the stage and the same one of another branch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Comparison {
    /// The other branch.
    pub(crate) branch: String,
    /// The moment there.
    pub(crate) event: u64,
    /// What differs.
    pub(crate) differences: Vec<Difference>,
}

impl Timeline {
    /// Finds the last mark before an event.
    pub(crate) fn mark_before(&self, event: u64) -> Option<&Mark> {
        self.marks.iter().rfind(|mark| mark.event < event)
    }

    /// Finds the next mark after an event that has some words as it is shown, or else the first one.
    pub(crate) fn mark_with(&self, words: &str, event: u64) -> Option<&Mark> {
        let has_words = |mark: &&Mark| {
            let node = mark.node.map(|node| node.to_string()).unwrap_or_default();
            format!("{node} {}", mark.text).to_ascii_lowercase().contains(words)
        };
        let mut found = self.marks.iter().filter(has_words);
        found.clone().find(|mark| mark.event > event).or_else(|| found.next())
    }

    /// Finds the branch on the stage.
    pub(crate) fn branch(&self) -> Option<&BranchView> {
        self.branches.iter().find(|branch| branch.id == self.on)
    }
}
