//! The messages between the page and a worker that searches alternative runs.

use serde::{Deserialize, Serialize};
use sim_view::search::{Failure, Sample};

/// The worker script, which is the simulation worker's.
pub const PROGRAM: &str = "worker";

/// The worker name that selects the search role.
pub const PART: &str = "search";

/// A search request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Search {
    /// The run as a scenario.
    pub text: String,
    /// The failure that the run ended in.
    pub fate: Failure,
    /// The kind of search.
    pub question: Question,
}

/// The kind of a [`Search`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Question {
    /// Finds the point from which nearly every alternative run ends in the same failure.
    Cause,
    /// Finds the fewest steps that violate the same invariant.
    Fewest,
}

/// A search's results so far.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finding {
    /// Number of runs executed.
    pub runs: u32,
    /// Whether the search is over.
    pub is_done: bool,
    /// For [`Question::Cause`]: the sampled points, in event order.
    pub moments: Vec<Sample>,
    /// For [`Question::Fewest`]: the shortest scenario so far.
    pub scenario: Option<String>,
    /// For [`Question::Fewest`]: the event at which the shortest scenario fails.
    pub fails_at: Option<u64>,
    /// Once done: what happens in the event that decides the failure, if one does.
    pub cause: Option<phrase::Phrase>,
}
