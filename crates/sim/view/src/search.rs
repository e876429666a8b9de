//! The results of a search for the event that made a failure inevitable.

use serde::{Deserialize, Serialize};

use crate::invariant::Invariant;

/// The number of futures run from each point.
pub const FUTURES: u32 = 16;
/// The smallest significant rise in failing futures between neighboring points.
const RISE_MIN: u32 = FUTURES / 4;

/// How a run failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Failure {
    /// An invariant was violated.
    Broken(Invariant),
    /// An expectation failed. Holds the text of its line.
    Unmet(String),
}

/// A point in the run, with the results of its futures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    /// The last event that all its futures share.
    pub event: u64,
    /// The virtual time of that event.
    pub at_ns: u64,
    /// The number of futures run so far.
    pub futures: u32,
    /// The number of futures that failed in the same way as the original run.
    pub alike: u32,
}

impl Failure {
    /// Returns the invariants whose violation ends a future early.
    pub fn invariants(&self) -> &[Invariant] {
        if let Failure::Broken(invariant) = self { std::slice::from_ref(invariant) } else { &[] }
    }
}

impl Sample {
    /// Whether all futures of this point have run.
    pub fn is_known(&self) -> bool {
        self.futures == FUTURES
    }
}

/// Returns the neighboring points with the largest rise in failures, if the rise is significant.
pub fn steepest(samples: &[Sample]) -> Option<(Sample, Sample)> {
    let rise = |(before, after): &(Sample, Sample)| after.alike.saturating_sub(before.alike);
    let steps = samples.windows(2).map(|pair| (pair[0], pair[1]));
    steps.filter(|step| rise(step) >= RISE_MIN).max_by_key(rise)
}
