//! The timeline's data: the run's branches and event markers.

use sim_view::LogLine;
use sim_view::timeline::BranchId;
use sim_view::timeline::Mark;

use web_protocol::BranchView;

/// The run and its branches.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Timeline {
    /// In the order in which they began.
    pub(crate) branches: Vec<BranchView>,
    /// The current branch.
    pub(crate) on: BranchId,
    /// The branch with the later actions, if an action in the past has just started the current branch.
    pub(crate) left: Option<BranchId>,
    /// Whether a store would have no room for the current branch, once another branch starts.
    pub(crate) is_full: bool,
    /// The current branch's markers, oldest first.
    pub(crate) marks: Vec<Mark>,
    /// The times and lines of the scenario's next commands. Some may have run since.
    pub(crate) planned: Vec<(u64, String)>,
}

impl Timeline {
    /// Finds the last mark before an event.
    pub(crate) fn mark_before(&self, event: u64) -> Option<&Mark> {
        self.marks.iter().rfind(|mark| mark.event < event)
    }

    /// Finds the next marker or listed event whose displayed text matches, wrapping around to the first. Spaces are
    /// ignored, since some languages are typed without them.
    pub(crate) fn event_with(&self, words: &str, log: &[LogLine], after: u64) -> Option<u64> {
        let bare = |text: &str| text.to_ascii_lowercase().split_whitespace().collect::<String>();
        let marks = self.marks.iter().map(|mark| (mark.event, mark.node, &mark.text));
        let mut found = None;
        for (event, node, text) in
            marks.chain(log.iter().map(|line| (line.event, line.node, &line.text)))
        {
            let node = node.map(|node| node.to_string()).unwrap_or_default();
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
    pub(crate) fn branch(&self) -> Option<&BranchView> {
        self.branches.iter().find(|branch| branch.id == self.on)
    }
}
