//! UI text for the list of steps. The rows bring their own words.

use phrase::{Text, text};

pub(crate) const STEPS: Text = text!("of a run" => "Steps");
pub(crate) const HINT: Text = text!("Each thing that you do becomes a step.");
pub(crate) const PREVIOUS: Text = text!("stage" => "Previous");
pub(crate) const MOVE_HELP: Text = text!("go to the previous or next stage");
pub(crate) const UNFOLD: Text = text!("steps" => "Show all");
pub(crate) const FOLD: Text = text!("steps" => "Show one");

pub(crate) fn position(current: Option<usize>, count: usize) -> String {
    said!("steps" => "{} of {count}", current.map_or(0, |index| index + 1))
}

pub(crate) fn earlier(count: usize) -> String {
    said!("Earlier steps: {count}")
}

pub(crate) fn later(count: usize) -> String {
    said!("Later steps: {count}")
}
