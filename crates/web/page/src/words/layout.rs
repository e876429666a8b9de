//! Texts of the top bar, the menus, the time bar and the drawers.

use phrase::{Text, text};
use sim_view::Node;

use crate::model::following::View;

use crate::model::layout::Drawer;
use web_protocol::Speed;

use super::EngineText;

pub(crate) const WORKBENCH: Text = text!("Workbench");
pub(crate) const TO_WORKBENCH: Text = text!("Open in workbench");
pub(crate) const COPY_LINK: Text = text!("Copy link");
pub(crate) const MORE: Text = text!("More");
pub(crate) const MORE_SERVER: Text = text!("More server actions");
pub(crate) const OPEN_SERVER_DISK: Text = text!("Open data directory");
pub(crate) const RESIZE: Text = text!("Resize the drawer: drag, or press the arrow keys");
pub(crate) const SKIPPING: Text = text!("skipping ahead");
pub(crate) const BEFORE_FSYNC: (Text, Text) = (
    text!("Crash before the next fsync"),
    text!("Cut the power when the server has appended its next write, but has not synced it"),
);

pub(crate) const MINE: Text = text!("My cluster");
pub(crate) const UNSAVED: Text = text!("Unsaved cluster");
pub(crate) const MANAGE: Text = text!("Manage saved clusters…");
pub(crate) const CUSTOM: Text = text!("Custom…");
pub(crate) const THIS_RUN: Text = text!("This run");
pub(crate) const TO_BRANCHES: Text = text!("Branches and comparison…");
pub(crate) const EDIT: Text = text!("Edit as a scenario…");

pub(crate) const INJECTED_BUG: Text = text!("Injected bug");

/// Explains the badge of an injected bug.
pub(crate) fn bug_title(engine: &EngineText) -> String {
    said!(
        "This bug is switched on for this run. Current releases of {} do not have it.",
        engine.name
    )
}

pub(crate) const SPEED: Text = text!("Speed");
pub(crate) const GO_TO: Text = text!("Go to");

pub(crate) fn speed(speed: Speed) -> String {
    said!("Speed {speed}")
}

pub(crate) const REPLAYING: Text = text!("Replaying the run");
pub(crate) const CANCEL: Text = text!("Cancel");

pub(crate) const PARTITION: Text = text!("Network partition");
pub(crate) const HEAL_PARTITION: Text = text!("Heal partition");

/// Names a side of a partition by its share of the voters, and says whether enough of them are up.
pub(crate) fn side(voters: usize, all: usize, has_quorum: bool) -> (String, Text) {
    let quorum = if has_quorum { text!("has quorum") } else { text!("no quorum") };
    (said!("{voters} of {all}"), quorum)
}

pub(crate) const PROMPT_HINT: Text = text!("Type a command, or help");

pub(crate) fn drawer(drawer: Drawer) -> Text {
    match drawer {
        Drawer::Console => super::CONSOLE,
        Drawer::Events => super::LOG,
        Drawer::Invariants => super::PROMISES,
    }
}

/// Names a tab of the workbench.
pub(crate) fn view(view: View, selected: Node) -> String {
    match view {
        View::Cluster => super::steps::CLUSTER.to_string(),
        View::Inside => super::inside_of(selected),
        View::OverTime => super::over_time::TITLE.to_string(),
        View::Messages => said!("Messages"),
    }
}
