//! The state of a search that starts from a violated invariant or a failed expectation.

use sim_view::search::{Failure, Sample};

use web_protocol::search::{Finding, Question};

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct RunSearch {
    /// The violated invariant or failed expectation.
    pub(crate) name: String,
    /// The kind of search.
    pub(crate) question: Question,
    /// What was found so far.
    pub(crate) found: Finding,
}

impl RunSearch {
    /// Begins a search.
    pub(crate) fn new(fate: &Failure, question: Question) -> RunSearch {
        let name = match fate {
            Failure::Broken(promise) => promise.id().to_owned(),
            Failure::Unmet(line) => line.clone(),
        };
        RunSearch { name, question, found: Finding::default() }
    }

    /// Returns the points of the curve drawn over the timeline.
    pub(crate) fn moments(&self) -> &[Sample] {
        &self.found.moments
    }

    /// Merges a new result.
    pub(crate) fn after(mut self, found: Finding) -> RunSearch {
        self.found = found;
        self
    }

    /// Ends the search and keeps what was found.
    pub(crate) fn stopped(&self) -> RunSearch {
        self.clone().after(Finding { is_done: true, ..self.found.clone() })
    }
}
