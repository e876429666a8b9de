//! A run as a list of steps.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::base::Tone;

/// A step, or something that the cluster does unasked after one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunRow {
    /// The step's position from 0. A consequence has none.
    pub step: Option<usize>,
    /// What happens, in plain words.
    pub text: Phrase,
    /// The part of the text that the user has written: a key, a write or a command.
    pub subject: Option<String>,
    /// How the step has ended, as far as that is known.
    pub outcome: Option<Phrase>,
    /// The tone of the outcome or the consequence.
    pub tone: Tone,
    /// The event of the consequence or of the step's first line, if that is known.
    pub event: Option<u64>,
}

/// The rows around the current step. A frame has only these, however long the run is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepsView {
    /// The number of all steps.
    pub count: usize,
    /// The step at the displayed time.
    pub current: Option<usize>,
    /// The positions of the listed steps.
    pub listed: std::ops::Range<usize>,
    /// Those steps and their consequences.
    pub rows: Vec<RunRow>,
    /// Whether there is a stage before the displayed one.
    pub has_previous: bool,
    /// Whether there is a stage after it.
    pub has_next: bool,
}

impl StepsView {
    /// The most steps in one view.
    pub const LISTED_MAX: usize = 30;
}
