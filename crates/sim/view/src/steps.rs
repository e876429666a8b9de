//! A run as a list of steps.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::base::Tone;
use crate::timeline::BranchId;
use crate::{Comparison, Note, StepsForm};

/// A step, something that the cluster does unasked after one, or a changed setting.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunRow {
    /// The step's position from 0. A consequence has none, nor has a step that is left out.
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
    /// What the user or a link's author has written about the step.
    pub notes: Vec<Note>,
    /// Why the consequence happens, as a sentence.
    pub reason: Option<Phrase>,
    /// The outcome or the setting in the original run, if it differs. Different outcomes can have the same words.
    pub was: Option<Phrase>,
    /// The outcome as it is contrasted with `was`. It can name the servers, which `outcome` leaves out.
    pub contrasted: Option<Phrase>,
    /// Says that the step was edited or added.
    pub mark: Option<Phrase>,
    /// Says that the stage of a fault is gone.
    pub warning: Option<Phrase>,
    /// Identifies a step that is left out.
    pub left_out: Option<usize>,
}

impl RunRow {
    /// Returns the original and the current outcome or setting, if they differ.
    pub fn change(&self) -> Option<(&Phrase, &Phrase)> {
        self.was.as_ref().zip(self.contrasted.as_ref().or(self.outcome.as_ref()))
    }

    /// Whether the row shows a changed setting.
    pub fn is_setting(&self) -> bool {
        self.step.is_none() && self.was.is_some()
    }
}

/// The rows around the current step. A frame has only these, however long the run is.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "each enables another button")]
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
    /// The branch that has these steps. Each change starts another.
    pub branch: BranchId,
    /// Whether the run can replay from its start, as a change requires.
    pub can_change: bool,
    /// Whether steps can get notes. A story has its own.
    pub can_note: bool,
    /// Set if the run is an edit of another run.
    pub comparison: Option<Comparison>,
    /// The branch with that original, or else with the newest edit of this run.
    pub counterpart: Option<BranchId>,
    /// The open form.
    pub form: Option<StepsForm>,
}

impl StepsView {
    /// The most steps in one view.
    pub const LISTED_MAX: usize = 30;
}
