//! Texts and pictures of buttons, and what the help says of their keys.

pub(crate) const PLAY: &str = "Play";
pub(crate) const PAUSE: &str = "Pause";
pub(crate) const BACK: &str = "One event back";
pub(crate) const STEP: &str = "Step one event";
pub(crate) const MARK_BEFORE: &str = "Back to the last mark";
pub(crate) const MARK_AFTER: &str = "On to the next thing that happens";
pub(crate) const NEWEST: &str = "Back to now";
pub(crate) const NEWEST_WAY: &str = "Back to ";
pub(crate) const NOW: &str = "now";
pub(crate) const NEWEST_TITLE: &str =
    "You are looking at an earlier moment. Whatever you do here begins a branch.";
pub(crate) const CRASH: &str = "Crash";
pub(crate) const CRASH_TITLE: &str = "Cut the power: what was not synced is lost";
pub(crate) const RESTART: &str = "Restart";
pub(crate) const RESTART_TITLE: &str = "Start the server again from its disk";
pub(crate) const ISOLATE: &str = "Isolate";
pub(crate) const CUT_OFF: &str = "Cut off";
pub(crate) const MARK: &str = "Mark";
pub(crate) const MARK_TITLE: &str =
    "Mark servers that the next partition cuts off from the others (or shift-click them)";
pub(crate) const HEAL: &str = "Heal";
pub(crate) const HEAL_TITLE: &str = "End every partition, loss and delay";
pub(crate) const HELP: &str = "Help and keys";
pub(crate) const OPEN: &str = "Open";
pub(crate) const OPEN_TITLE: &str =
    "Open a data directory, a snapshot file or a scenario (or drop it here)";
pub(crate) const SHARE: &str = "Share";

pub(crate) const SOURCE: &str = "Source";
pub(crate) const SOURCE_TITLE: &str =
    "Name the real server's function beside each event, step and picture, with a link to its line";
pub(crate) const SOURCE_SHOW: &str = "Show the source";
pub(crate) const SOURCE_HIDE: &str = "Hide the source";
pub(crate) const SOURCE_HELP: &str = "show or hide the real server's functions";

/// Says that a file of the site did not come.
pub(crate) fn not_loaded(name: &str, why: &str) -> String {
    format!("The {name} could not be loaded: {why}")
}

pub(crate) const PLAY_HELP: &str = "play or pause";
pub(crate) const STEP_HELP: &str = "one event back, one on";
pub(crate) const MARKS_HELP: &str = "the last mark, the next thing that happens";
pub(crate) const NEWEST_HELP: &str = "back to now";
pub(crate) const MESSAGE_HELP: &str = "pick up the next message on its way";
pub(crate) const SPEED_HELP: &str = "faster, slower";
pub(crate) const SELECT_HELP: &str = "select a server";
pub(crate) const CRASH_HELP: &str = "crash it";
pub(crate) const RESTART_HELP: &str = "restart it";
pub(crate) const PARTITION_HELP: &str = "isolate it, or cut off the marked ones";
pub(crate) const MARKED_HELP: &str = "mark it for a partition";
pub(crate) const HEAL_HELP: &str = "heal the network";
pub(crate) const CONSOLE_HELP: &str = "go to the console";

/// Says what a partition would do.
pub(crate) fn partition_title(line: &str) -> String {
    format!("Cut the network: {line}")
}

/// A button's picture.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Icon {
    /// A triangle.
    Play,
    /// Two bars.
    Pause,
    /// A triangle and a bar.
    Step,
    /// The same to the left.
    Back,
    /// Two triangles to the left.
    MarkBefore,
    /// Two triangles to the right.
    MarkAfter,
    /// An arrow out of a box.
    Share,
    /// Half a disc.
    ThemeAuto,
    /// The sun.
    ThemeLight,
    /// The moon.
    ThemeDark,
    /// Angle brackets.
    Source,
    /// A house.
    Home,
    /// Cards in a row.
    Scenarios,
    /// A folder.
    Open,
    /// A question.
    Help,
    /// A cross.
    Close,
    /// A ring with a gap and a bar in it, as on a switch.
    Power,
}
