//! UI text about unsaved changes, and about branches that the user has left.

use phrase::{Text, text};
use web_protocol::UnsavedRun;

use super::quantity::time;
use super::{branch_name, shortened, story_title};

pub(crate) const CHANGES: Text =
    text!("Your changes to this run are not saved. A reload discards them.");
pub(crate) const ATTEMPT: Text =
    text!("This attempt is not saved. It ends when you leave it or reload the page.");
pub(crate) const FULL: Text = text!(
    "This cluster is too large to save another branch. After Undo or a change in the past, a reload ends the current branch."
);
pub(crate) const LEFT_RUNS: Text = text!("Unsaved runs");
pub(crate) const DISCARD: Text = text!("Discard…");
pub(crate) const DISCARD_QUESTION: Text =
    text!("Discard your changes to these runs? This cannot be undone.");
pub(crate) const DISCARD_NOW: Text = text!("Discard permanently");

/// Names a run by its title, its length and its last change.
pub(crate) fn run(run: &UnsavedRun) -> String {
    let parts =
        [run.title.as_deref().map(story_title), Some(time(run.newest_ns)), run.last_change.clone()];
    parts.iter().flatten().map(|part| shortened(part, 32)).collect::<Vec<_>>().join(" · ")
}

pub(crate) fn left_runs(count: usize, last: &UnsavedRun) -> String {
    if count == 1 {
        said!("You left a run with unsaved changes ({}). A reload discards it.", run(last))
    } else {
        said!(
            "You left {count} runs with unsaved changes; the cluster menu lists them. A reload discards them."
        )
    }
}

pub(crate) fn open(count: usize) -> Text {
    if count == 1 { text!("Open that run") } else { text!("Open the last run") }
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
