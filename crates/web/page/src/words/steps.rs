//! UI text for the list of steps. The rows bring their own words.

use phrase::{Phrase, Text, text};
use sim_view::{Comparison, Node, RunRow};

pub(crate) const STEPS: Text = text!("of a run" => "Steps");
pub(crate) const HINT: Text = text!("Each thing that you do becomes a step.");
pub(crate) const PREVIOUS: Text = text!("stage" => "Previous");
pub(crate) const MOVE_HELP: Text = text!("go to the previous or next stage or message");
pub(crate) const DRAFT: Text = text!("You typed this earlier. Done applies it.");
pub(crate) const ABOUT_SETTINGS: Text = text!("What the settings mean");
pub(crate) const SETTINGS_PAGE: &str = "docs/reference/scenario-language.html";
pub(crate) const UNFOLD: Text = text!("steps" => "Show all");
pub(crate) const FOLD: Text = text!("steps" => "Show one");
pub(crate) const BEFORE_FIRST: Text =
    text!("The servers have not started. Press Next for the first step.");
pub(crate) const FROM_START: Text = text!("steps" => "From the start");
pub(crate) const EDIT: Text = text!("step" => "Edit");
pub(crate) const LEAVE_OUT: Text = text!("step" => "Leave out");
pub(crate) const PUT_BACK: Text = text!("step" => "Put back");
pub(crate) const INSERT: Text = text!("Add a step");
pub(crate) const SETTINGS: Text = text!("Change a setting");
pub(crate) const TO_ORIGINAL: Text = text!("Back to the original");
pub(crate) const ORIGINAL: Text = text!("This is the original.");
pub(crate) const TO_EDITS: Text = text!("Show my edits");
pub(crate) const DONE: Text = text!("form" => "Done");
pub(crate) const COMMAND: Text = text!("Command of the step");
pub(crate) const EXAMPLE: &str = "crash n1";
pub(crate) const SERVER: Text = text!("Server of the step");
pub(crate) const MOMENT: Text = text!("Stage of the previous step");
pub(crate) const AT: Text = text!("a stage" => "at");
pub(crate) const EARLIER: Text = text!("stage" => "Earlier");
pub(crate) const LATER: Text = text!("stage" => "Later");
pub(crate) const SETTING: Text = text!("cluster" => "Setting");
pub(crate) const NEW_VALUE: Text = text!("New value");
pub(crate) const DEFAULT: Text = text!("setting" => "default");
pub(crate) const SETTINGS_HINT: Text = text!("The same steps run again with this setting.");
pub(crate) const SHARED_RUN: Text = text!("Shared run");
pub(crate) const SHARED: Text = text!("This is a shared run. Changes go into your own copy.");
pub(crate) const COPY: Text = text!("Your copy, saved.");
pub(crate) const CLUSTER: Text = text!("view" => "Cluster");

pub(crate) fn follow(node: Node) -> String {
    said!("Follow this stage to {node}")
}

pub(crate) fn changed(was: &Phrase, now: &Phrase) -> String {
    if was == now {
        return said!("outcome" => "“{now}” again, but the details differ");
    }
    said!("outcome" => "was “{was}”, now “{now}”")
}

pub(crate) fn comparison(
    &Comparison { edits, outcomes, has_other_steps, lacks_original, .. }: &Comparison,
) -> String {
    let edits = match edits {
        0 if has_other_steps => return said!("The steps differ from the original."),
        0 => return said!("No step is edited."),
        1 => said!("1 edit"),
        _ => said!("{edits} edits"),
    };
    match outcomes {
        _ if lacks_original => said!("{edits}. The original is too large to compare."),
        None => said!("{edits}. Comparing the outcomes…"),
        Some(0) => said!("{edits} changed no final outcome."),
        Some(1) => said!("{edits} changed 1 outcome."),
        Some(count) => said!("{edits} changed {count} outcomes."),
    }
}

pub(crate) fn last_request(row: &RunRow) -> Option<String> {
    let (step, text, now) = (row.step? + 1, &row.text, row.outcome.as_ref()?);
    Some(match row.change().map(|(was, now)| changed(was, now)) {
        Some(outcome) => said!("Step {step}, {text}: {outcome}"),
        None => said!("Not changed: step {step}, {text}, “{now}”"),
    })
}

/// `previous` counts from 1.
pub(crate) fn moment(previous: usize, was: Option<&Phrase>) -> String {
    match was {
        Some(was) => said!("A moment of step {previous}. It was “{was}”."),
        None => said!("A moment of step {previous}."),
    }
}

pub(crate) fn insert_hint(previous: usize) -> String {
    said!(
        "Type a command; “help” at the prompt lists them. It runs after step {previous} and any fault inside it."
    )
}

pub(crate) fn position(current: Option<usize>, count: usize) -> String {
    said!("steps" => "{} of {count}", current.map_or(0, |index| index + 1))
}

pub(crate) fn earlier(count: usize) -> String {
    said!("Earlier steps: {count}")
}

pub(crate) fn later(count: usize) -> String {
    said!("Later steps: {count}")
}
