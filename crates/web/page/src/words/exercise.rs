//! UI text for the terminal and the exercises. Each exercise has its own sentences in its scenario.

use phrase::{Text, text};

pub(crate) const EXERCISES: Text = text!("Operator exercises");
pub(crate) const ALERT: Text = text!("ALERT");
pub(crate) const TERMINAL: Text = text!("Terminal");
pub(crate) const OPEN_TERMINAL: Text = text!("Open a terminal on a healthy cluster");
pub(crate) const TO_TERMINAL: Text = text!("Back to the terminal");
pub(crate) const COMMANDS: Text = text!("in an exercise" => "Commands");
pub(crate) const NO_COMMANDS: Text =
    text!("Each command appears here. Click one to go back to it.");
pub(crate) const RESTART_EXERCISE: Text = text!("an exercise" => "Restart");
pub(crate) const CHECK_REPAIR: Text = text!("Check my repair");
pub(crate) const JUDGED_LATER: Text = text!("judged when you check");
pub(crate) const GOAL_MISSED: Text = text!("a goal" => "not met");
pub(crate) const VEILED: Text =
    text!("The picture would give the answer away. Try the terminal first.");
pub(crate) const SHOW_CLUSTER: Text = text!("Show the cluster");
pub(crate) const A_SOLUTION: Text = text!("A solution");

pub(crate) const TERMINAL_HINT: Text = text!("Type or paste a command");
pub(crate) const LOOK_AROUND: Text = text!("Look around:");
pub(crate) const STILL_RUNNING: Text = text!("The command runs until you stop it:");
pub(crate) const CTRL_C: Text = Text::of("Ctrl-C");

pub(crate) const DEBRIEF: Text = text!("Debrief");
pub(crate) const WHAT_WAS_LOST: Text = text!("What was lost");
pub(crate) const WHICH_COMMAND: Text = text!("Which command lost it");
pub(crate) const BACK_BEFORE: Text = text!("Go back to before it");
pub(crate) const WOULD_HAVE_WORKED: Text = text!("What would have worked");
pub(crate) const TO_REMEMBER: Text = text!("What to remember");

pub(crate) fn discard_from(command: usize) -> String {
    said!("Discard command {command} and all after it")
}

pub(crate) fn try_again(command: usize) -> String {
    said!("Try again from command {command}")
}

pub(crate) fn lost_revision(revision: i64) -> String {
    said!("revision {revision}")
}

pub(crate) const REHEARSE: Text = text!("Rehearse a restore");
pub(crate) const REHEARSE_TEXT: Text =
    text!("You can try the commands on a copy of these files, in a simulated cluster.");

pub(crate) const NOT_MET: Text = text!("First goal that is not met");
