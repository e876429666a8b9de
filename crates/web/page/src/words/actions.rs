//! Button labels and icons, and the help text for their shortcuts.

use phrase::{Phrase, Text, say, text};

pub(crate) const PLAY: Text = text!("Play");
pub(crate) const PAUSE: Text = text!("Pause");
pub(crate) const BACK: Text = text!("Previous event");
pub(crate) const STEP: Text = text!("Next event");
pub(crate) const MARK_BEFORE: Text = text!("Previous marker");
pub(crate) const MARK_AFTER: Text = text!("Next marker");
pub(crate) const NEWEST: Text = text!("Back to now");
pub(crate) const NEWEST_TITLE: Text =
    text!("This is an earlier time. An action here starts a branch.");
pub(crate) const CRASH: Text = text!("Crash");
pub(crate) const CRASH_TITLE: Text = text!("Cut the power. Unsynced writes are lost.");
pub(crate) const RESTART: Text = text!("Restart");
pub(crate) const RESTART_TITLE: Text = text!("Restart the server from its disk");
pub(crate) const ISOLATE: Text = text!("Isolate");
pub(crate) const CUT_OFF: Text = text!("Partition");
pub(crate) const MARK: Text = text!("Select for partition");
pub(crate) const MARK_TITLE: Text =
    text!("Select the servers for one side of the next partition, or shift-click them");
pub(crate) const HEAL: Text = text!("Heal all network faults");
pub(crate) const HEAL_TITLE: Text = text!("End all partitions, message loss and delays");
pub(crate) const HELP: Text = text!("Help and shortcuts");
pub(crate) const OPEN: Text = text!("Open a data directory");
pub(crate) const SHARE: Text = text!("Share");

pub(crate) const SOURCE_TITLE: Text =
    text!("Link each event, stage and panel to the function in the upstream source");
pub(crate) const SOURCE_SHOW: Text = text!("Show source links");
pub(crate) const SOURCE_HIDE: Text = text!("Hide source links");
pub(crate) const SOURCE_HELP: Text = text!("show or hide source links");

/// The error for a corrupt site file.
pub(crate) fn damaged_file(file: &str) -> Phrase {
    say!("The file {file} is damaged.")
}

/// Says that a pasted script has ended early.
pub(crate) fn paste_stopped(skipped: usize) -> Phrase {
    match skipped {
        1 => say!("The paste stopped early. Its last command did not run."),
        _ => say!("The paste stopped early. Its last {skipped} commands did not run."),
    }
}

/// index.html has the same two sentences.
pub(crate) const DOWNLOAD_FAILED: Text =
    text!("A part of this page could not be downloaded. Check your connection, and try again.");
pub(crate) const TRY_AGAIN: Text = text!("Try again");
pub(crate) const FILE_GONE: Text = text!(
    "A part of this page is gone, probably because the site was updated. Reload to get the new version."
);

pub(crate) const PLAY_HELP: Text = text!("play or pause");
pub(crate) const STEP_HELP: Text = text!("go one event back or forward");
pub(crate) const MARKS_HELP: Text = text!("previous or next marker");
pub(crate) const NEWEST_HELP: Text = text!("back to now");
pub(crate) const MESSAGE_HELP: Text = text!("select the next message in flight");
pub(crate) const SPEED_HELP: Text = text!("faster, slower");
pub(crate) const SELECT_HELP: Text = text!("select a server");
pub(crate) const CRASH_HELP: Text = text!("crash it");
pub(crate) const RESTART_HELP: Text = text!("restart it");
pub(crate) const PARTITION_HELP: Text = text!("isolate it, or partition the selected servers");
pub(crate) const MARKED_HELP: Text = text!("select it for a partition");
pub(crate) const HEAL_HELP: Text = text!("heal the network");
pub(crate) const CONSOLE_HELP: Text = text!("type a command");

/// A button's icon.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Icon {
    /// A folder.
    Open,
    /// A cross.
    Close,
}

/// Names the button that leads to another language.
pub(crate) fn to_language(name: &str) -> String {
    said!("Change the language: {name}")
}
