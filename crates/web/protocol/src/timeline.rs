//! The timeline's data: the run's branches and event markers.

use serde::{Deserialize, Serialize};
use sim_view::LogLine;
use sim_view::timeline::{BranchId, Mark};

/// The run and its branches.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timeline {
    /// In the order in which they began.
    pub branches: Vec<BranchView>,
    /// The current branch.
    pub on: BranchId,
    /// The branch with the later actions, if an action in the past has just started the current branch.
    pub left: Option<BranchId>,
    /// Whether a store would have no room for the current branch, once another branch starts.
    pub is_full: bool,
    /// The current branch's markers, oldest first.
    pub marks: Vec<Mark>,
    /// The times and lines of the scenario's next commands. Some may have run since.
    pub planned: Vec<(u64, String)>,
}

/// A summary of a branch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BranchView {
    /// The branch's ID.
    pub id: BranchId,
    /// The branch's name, which the user can change.
    pub name: String,
    /// The event after which it diverged from its parent.
    pub began: Option<u64>,
    /// The number of the latest event.
    pub newest: u64,
    /// The virtual time of the latest event.
    pub newest_ns: u64,
    /// The number of recorded actions.
    pub actions: usize,
    /// Whether the store omits the branch, because the branches' disks are too large.
    pub is_omitted: bool,
    /// A number that changes with the list of requests. It is 0 while the list is empty.
    pub request_changes: u64,
    /// The time of the last action of an external client that has not run yet.
    pub last_request_ns: Option<u64>,
}

impl Timeline {
    /// Finds the last mark before an event.
    pub fn mark_before(&self, event: u64) -> Option<&Mark> {
        self.marks.iter().rfind(|mark| mark.event < event)
    }

    /// Finds the next marker or listed event whose displayed text matches, wrapping around to the first. Spaces are
    /// ignored, since some languages are typed without them.
    pub fn event_with(&self, words: &str, log: &[LogLine], after: u64) -> Option<u64> {
        let bare = |text: &str| text.to_ascii_lowercase().split_whitespace().collect::<String>();
        let marks = self.marks.iter().map(|mark| (mark.event, mark.node, &mark.text));
        let mut found = None;
        for (event, node, text) in
            marks.chain(log.iter().map(|line| (line.event, line.node, &line.text)))
        {
            let node = node.map_or_default(|node| node.to_string());
            let place = (event <= after, event);
            if bare(&format!("{node}{text}")).contains(&bare(words))
                && found.is_none_or(|best| place < best)
            {
                found = Some(place);
            }
        }
        found.map(|(_, event)| event)
    }

    /// Returns the current branch.
    pub fn branch(&self) -> Option<&BranchView> {
        self.branches.iter().find(|branch| branch.id == self.on)
    }
}
