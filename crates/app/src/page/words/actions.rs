//! Texts and pictures of buttons, and what the help says of their keys.

use phrase::{Phrase, Text, say, text};

pub(crate) const PLAY: Text = text!("Play");
pub(crate) const PAUSE: Text = text!("Pause");
pub(crate) const BACK: Text = text!("One event back");
pub(crate) const STEP: Text = text!("Step one event");
pub(crate) const MARK_BEFORE: Text = text!("Back to the last mark");
pub(crate) const MARK_AFTER: Text = text!("On to the next thing that happens");
pub(crate) const NEWEST: Text = text!("Back to now");
/// The same where there is little room.
pub(crate) const NOW: Text = text!("now");
pub(crate) const NEWEST_TITLE: Text =
    text!("You are looking at an earlier moment. Whatever you do here begins a branch.");
pub(crate) const CRASH: Text = text!("Crash");
pub(crate) const CRASH_TITLE: Text = text!("Cut the power: what was not synced is lost");
pub(crate) const RESTART: Text = text!("Restart");
pub(crate) const RESTART_TITLE: Text = text!("Start the server again from its disk");
pub(crate) const ISOLATE: Text = text!("Isolate");
pub(crate) const CUT_OFF: Text = text!("Cut off");
pub(crate) const MARK: Text = text!("Mark");
pub(crate) const MARK_TITLE: Text =
    text!("Mark servers that the next partition cuts off from the others (or shift-click them)");
pub(crate) const HEAL: Text = text!("Heal");
pub(crate) const HEAL_TITLE: Text = text!("End every partition, loss and delay");
pub(crate) const HELP: Text = text!("Help and keys");
pub(crate) const OPEN: Text = text!("Open");
pub(crate) const OPEN_TITLE: Text =
    text!("Open a data directory, a snapshot file or a scenario (or drop it here)");
pub(crate) const SHARE: Text = text!("Share");

pub(crate) const SOURCE: Text = text!("Source");
pub(crate) const SOURCE_TITLE: Text = text!(
    "Name the real server's function beside each event, step and picture, with a link to its line"
);
pub(crate) const SOURCE_SHOW: Text = text!("Show the source");
pub(crate) const SOURCE_HIDE: Text = text!("Hide the source");
pub(crate) const SOURCE_HELP: Text = text!("show or hide the real server's functions");

/// Says that a file of the site is not what it should be.
pub(crate) fn damaged_file(file: &str) -> Phrase {
    say!("The file {file} is damaged.")
}

/// Says that a file of the site did not come.
pub(crate) fn not_loaded(file: &str, why: &str) -> Phrase {
    say!("The file {file} could not be loaded: {why}")
}

pub(crate) const PLAY_HELP: Text = text!("play or pause");
pub(crate) const STEP_HELP: Text = text!("one event back, one on");
pub(crate) const MARKS_HELP: Text = text!("the last mark, the next thing that happens");
pub(crate) const NEWEST_HELP: Text = text!("back to now");
pub(crate) const MESSAGE_HELP: Text = text!("pick up the next message on its way");
pub(crate) const SPEED_HELP: Text = text!("faster, slower");
pub(crate) const SELECT_HELP: Text = text!("select a server");
pub(crate) const CRASH_HELP: Text = text!("crash it");
pub(crate) const RESTART_HELP: Text = text!("restart it");
pub(crate) const PARTITION_HELP: Text = text!("isolate it, or cut off the marked ones");
pub(crate) const MARKED_HELP: Text = text!("mark it for a partition");
pub(crate) const HEAL_HELP: Text = text!("heal the network");
pub(crate) const CONSOLE_HELP: Text = text!("go to the console");

/// Says what a partition would do.
pub(crate) fn partition_title(line: &str) -> String {
    said!("Cut the network: {line}")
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

/// Names the button that leads to another language.
pub(crate) fn to_language(name: &str) -> String {
    said!("Change the language: {name}")
}
