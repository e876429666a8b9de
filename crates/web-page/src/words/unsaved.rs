//! UI text about unsaved changes, and about branches that the user has left.

use phrase::{Text, text};

use super::{branch_name, shortened};

pub(crate) const CHANGES: Text =
    text!("Your changes to this run are not saved. A reload discards them.");
pub(crate) const ATTEMPT: Text =
    text!("This attempt is not saved. It ends when you leave it or reload the page.");
pub(crate) const FULL: Text = text!(
    "This cluster is too large to save another branch. After Undo or a change in the past, a reload ends the current branch."
);
pub(crate) const LEFT_RUNS: Text = text!("Unsaved runs");

/// Names a run by its last change.
pub(crate) fn run(line: &str) -> String {
    shortened(line, 32)
}

pub(crate) fn left_runs(count: usize, last_line: &str) -> String {
    if count == 1 {
        said!("You left a run with unsaved changes ({}). A reload discards it.", run(last_line))
    } else {
        said!(
            "You left {count} runs with unsaved changes; the cluster menu lists them. A reload discards them."
        )
    }
}

/// Labels the buttons of that notice.
pub(crate) fn open_and_discard(count: usize) -> [Text; 2] {
    if count == 1 {
        [text!("Open that run"), text!("Discard")]
    } else {
        [text!("Open the last run"), text!("Discard all")]
    }
}

pub(crate) fn branched(left: &str) -> String {
    said!(
        "You acted in the past, so this is a new branch. The later actions are kept in “{}”.",
        branch_name(left)
    )
}

pub(crate) fn back_to(branch: &str) -> String {
    said!("Back to “{}”", shortened(&branch_name(branch), 24))
}

pub(crate) fn omitted(branches: &[String]) -> String {
    said!(
        "There is no room to save these branches: {}. They are in memory only, until the cluster closes or reloads.",
        super::list(branches)
    )
}
