//! Changes to the steps of a run, and the forms that make them. Steps count from 0.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

/// A change after which the run replays from its start. Saved clusters store it with postcard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StepChange {
    /// Replaces each command of a step. An empty text removes that command.
    Commands(usize, Vec<String>),
    /// Moves a step to a stage of the step before it, or back to its own time.
    Stage(usize, Option<Anchor>),
    /// Leaves a step out.
    LeaveOut(usize),
    /// Runs the step of a [row that was left out](crate::RunRow::left_out) again.
    PutBack(usize),
    /// Adds a command after a step, and after the faults that interrupt that step.
    Insert(usize, String),
    /// Sets one `KEY=VALUE` of the `cluster` line. An empty value restores the default.
    Setting(String),
}

/// The stage of the previous step at which a step happens. Saved clusters and links store it with postcard.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Anchor {
    /// The stage, or the message.
    pub stage: crate::StepMoment,
    /// Whether it is among the finer stages of the opened database.
    pub is_in_database: bool,
    /// The time since the stage, unless the next stage comes earlier.
    pub after_ns: u64,
    /// The number of steps that are left out between the two steps.
    pub skips: usize,
}

/// The open form of the list of steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StepsForm {
    /// Edits a step.
    Step(StepForm),
    /// Adds a step after this step.
    Insert(usize),
    /// Changes one of these settings. A value is empty if the `cluster` line omits it.
    Settings(Vec<(String, String)>),
    /// Edits a note: its step, and its position among that step's notes.
    Note(usize, usize),
}

/// What can be changed about one step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepForm {
    /// The step.
    pub step: usize,
    /// Its commands. There are none if they cannot be edited here.
    pub commands: Vec<String>,
    /// For a command that only names a server: the servers that it could name.
    pub servers: Vec<String>,
    /// For a fault: the moments at which it could happen, in time order.
    pub moments: Vec<(Phrase, Option<Anchor>)>,
    /// The position of its moment among those.
    pub moment: usize,
    /// Its moment in the original run, if that differs.
    pub was: Option<Phrase>,
}

/// How an edited run differs from its original.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    /// The number of steps and settings that differ.
    pub edits: usize,
    /// The number of outcomes that differ, once all are known.
    pub outcomes: Option<usize>,
    /// Whether the original was too large to find its outcomes again.
    pub lacks_original: bool,
    /// Whether actions have added or removed steps, apart from those edits.
    pub has_other_steps: bool,
    /// The last request of the client, whose outcome is most likely the answer to the user's question.
    pub last_request: Option<crate::RunRow>,
    /// The largest effect on a size of any server.
    pub effect: Option<crate::Effect>,
}
