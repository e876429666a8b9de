//! Words around new files that are made of an opened directory.

use files::report::{Findings, NoteKind, Verdict};
use phrase::{Phrase, Text, say, text};

use crate::reader::protocol::Written;

use super::SLOT;
use super::quantity::size;

pub(crate) const OPEN_TEXT: Text = text!(
    "A data directory of etcd or ZooKeeper, as a folder, .tar.gz, .tar or .zip; a snapshot; a bbolt file. Or a scenario (.scn) or a saved session, which start a cluster of their own. Drop it anywhere on this page, or choose it. It is read in this tab, sent nowhere and never changed."
);
pub(crate) const SAMPLES_TEXT: Text =
    text!("No directory at hand? Look inside one that a simulated server wrote:");
/// Engines and states of the samples, each as in the names of their files and in words.
pub(crate) const SAMPLE_ENGINES: [(&str, &str); 2] = [("etcd", "etcd"), ("zookeeper", "ZooKeeper")];
pub(crate) const SAMPLE_STATES: [(&str, Text); 3] = [
    ("flipped", text!("One flipped bit")),
    ("torn", text!("A torn tail")),
    ("healthy", text!("Healthy")),
];
pub(crate) const VERIFYING: Text = text!("Checking how a server would boot from it…");
pub(crate) const REPAIR: Text = text!("Repair");
pub(crate) const REPAIR_TEXT: Text = text!(
    "Writes everything that can still be read to new files, and lists what is lost. Your files stay as they are."
);
pub(crate) const REPAIRING: Text =
    text!("Repairing, and checking that a server starts with the result…");
pub(crate) const TO_REPAIR: Text = text!("Repair it");
pub(crate) const TO_REPAIR_TEXT: Text =
    text!("What is readable can be saved to new files, with a list of what is lost.");

pub(crate) const AS_NUMBERS: Text = text!("Numbers");
pub(crate) const AS_NUMBERS_TITLE: Text =
    text!("create_revision, mod_revision and version in place of the picture of all revisions");
pub(crate) const DAMAGED_PAGES: Text =
    text!("Crossed out: damaged. Pages to which only a damaged one leads look free here.");
pub(crate) const PART_OF_PAGES: Text = text!("The part of the file around the list below.");

pub(crate) const EXPORT: Text = text!("Export");
pub(crate) const EXPORT_TEXT: Text =
    text!("Writes the state that a server would serve to new files. Your files stay as they are.");
pub(crate) const EXPORTING: Text = text!("Writing the new files…");
pub(crate) const FORM: Text = text!("What to write");
pub(crate) const AS_SNAPSHOT: (Text, Text) =
    (text!("Snapshot file"), text!("for `etcdctl snapshot restore`, on any number of members"));
pub(crate) const AS_DIRECTORY: (Text, Text) =
    (text!("Data directory"), text!("a server starts with it as it is, as a cluster of one"));
pub(crate) const UNTIL_REVISION: (Text, Text) =
    (text!("Up to revision"), text!("empty: the last one"));
pub(crate) const UNTIL_TRANSACTION: (Text, Text) =
    (text!("Up to transaction"), text!("such as 0x1f; empty: the last one"));
pub(crate) const BUMP: (Text, Text) = (
    text!("Raise the revision by"),
    text!(
        "if clients have seen later revisions of the old cluster: by at least as many as are lost. Their watches are cancelled, and they read again"
    ),
);

pub(crate) const OPEN_MADE: Text = text!("Open it");
pub(crate) const OPEN_MADE_TITLE: Text =
    text!("Look inside the new files in place of these, and boot them as a cluster");

/// The button that saves a new file.
pub(crate) fn save(written: &Written) -> String {
    said!("Save {} ({})", written.name, size(written.bytes))
}

/// The file is there, and whether all is in it. One note can be about many records, so that notes are not counted.
pub(crate) fn written(written: &Written) -> Text {
    if written.notes.iter().any(|note| note.kind == NoteKind::NotKept) {
        text!("The new files are ready. Some of the data is not in them: see the list.")
    } else {
        text!("The new files are ready. Nothing was lost.")
    }
}

pub(crate) const WARNING: Text = text!("warning:");
pub(crate) const SILENTLY_LOST: Text = text!("silently lost:");
pub(crate) const WHY: Text = text!("Why:");
pub(crate) const WHAT_NEXT: Text = text!("advice" => "Next:");
pub(crate) const READER_CLOSED: Text = text!("it was closed, or another file was opened");

/// Says what a server does with a directory. The verdict, which is set in bold, is in the [`SLOT`].
pub(crate) fn verdict(found: &Findings) -> (String, String) {
    let server = &found.server;
    let verdict = match found.verdict {
        Verdict::Boots => said!("{server} boots"),
        Verdict::Repairs => said!("{server} repairs the log and boots"),
        Verdict::Refuses => said!("{server} refuses to start"),
    };
    let sentence = match (&found.served, found.lost_total > 0) {
        (Some(state), true) => said!("{SLOT} and serves {state}, but silently loses data"),
        (Some(state), false) => said!("{SLOT} and serves {state}"),
        (None, true) => said!("{SLOT}, but silently loses data"),
        (None, false) => SLOT.to_string(),
    };
    (sentence, verdict)
}

/// Names what the verdict does not cover.
pub(crate) fn not_checked(why: &Phrase) -> String {
    said!("not checked: {why}")
}

/// Stands over the choice among the directories of an archive.
pub(crate) fn several(name: &str, directories: usize) -> String {
    said!("{name} holds {directories} data directories.")
}

/// Names files that were dropped together.
pub(crate) fn files(number: usize) -> String {
    said!("{number} files")
}

/// Refuses a folder that is too large.
pub(crate) fn too_many_files(most: usize) -> Phrase {
    say!("more than {most} files and folders")
}

/// Says what the browser said of a file.
pub(crate) fn unreadable(path: &str, why: &str) -> Phrase {
    say!("{path} cannot be read: {why}")
}

/// Says why there is no reader.
pub(crate) fn reader_not_started(why: &str) -> Phrase {
    say!("the reader could not be started: {why}")
}

/// Says why there is no reader any more.
pub(crate) fn reader_stopped(why: &Phrase) -> Phrase {
    say!("the reader stopped: {why}")
}

/// Says why a file does not open.
pub(crate) fn refused_file(name: &str, why: &dyn phrase::Say) -> Phrase {
    say!("{name}: {why}")
}
