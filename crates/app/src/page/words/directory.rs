//! Words around new files that are made of an opened directory.

use files::report::NoteKind;

use crate::reader::protocol::Written;

use super::quantity::size;

pub(crate) const OPEN_TEXT: &str = "A data directory of etcd or ZooKeeper, as a folder, .tar.gz, .tar or .zip; a snapshot; a bbolt file. Or a scenario (.scn) or a saved session, which start a cluster of their own. Drop it anywhere on this page, or choose it. It is read in this tab, sent nowhere and never changed.";
pub(crate) const SAMPLES_TEXT: &str =
    "No directory at hand? Look inside one that a simulated server wrote:";
/// Engines and states of the samples, each as in the names of their files and in words.
pub(crate) const SAMPLE_ENGINES: [(&str, &str); 2] = [("etcd", "etcd"), ("zookeeper", "ZooKeeper")];
pub(crate) const SAMPLE_STATES: [(&str, &str); 3] =
    [("flipped", "One flipped bit"), ("torn", "A torn tail"), ("healthy", "Healthy")];
pub(crate) const VERIFYING: &str = "Checking how a server would boot from it…";
pub(crate) const REPAIR: &str = "Repair";
pub(crate) const REPAIR_TEXT: &str = "Writes everything that can still be read to new files, and lists what is lost. Your files stay as they are.";
pub(crate) const REPAIRING: &str = "Repairing, and checking that a server starts with the result…";
pub(crate) const TO_REPAIR: &str = "Repair it";
pub(crate) const TO_REPAIR_TEXT: &str =
    "What is readable can be saved to new files, with a list of what is lost.";

pub(crate) const AS_NUMBERS: &str = "Numbers";
pub(crate) const AS_NUMBERS_TITLE: &str =
    "create_revision, mod_revision and version in place of the picture of all revisions";
pub(crate) const DAMAGED_PAGES: &str =
    "Crossed out: damaged. Pages to which only a damaged one leads look free here.";
pub(crate) const PART_OF_PAGES: &str = "The part of the file around the list below.";

pub(crate) const EXPORT: &str = "Export";
pub(crate) const EXPORT_TEXT: &str =
    "Writes the state that a server would serve to new files. Your files stay as they are.";
pub(crate) const EXPORTING: &str = "Writing the new files…";
pub(crate) const FORM: &str = "What to write";
pub(crate) const AS_SNAPSHOT: (&str, &str) =
    ("Snapshot file", "for `etcdctl snapshot restore`, on any number of members");
pub(crate) const AS_DIRECTORY: (&str, &str) =
    ("Data directory", "a server starts with it as it is, as a cluster of one");
pub(crate) const UNTIL_REVISION: (&str, &str) = ("Up to revision", "empty: the last one");
pub(crate) const UNTIL_TRANSACTION: (&str, &str) =
    ("Up to transaction", "such as 0x1f; empty: the last one");
pub(crate) const BUMP: (&str, &str) = (
    "Raise the revision by",
    "if clients have seen later revisions of the old cluster: by at least as many as are lost. Their watches are cancelled, and they read again",
);

pub(crate) const OPEN_MADE: &str = "Open it";
pub(crate) const OPEN_MADE_TITLE: &str =
    "Look inside the new files in place of these, and boot them as a cluster";

/// The button that saves a new file.
pub(crate) fn save(written: &Written) -> String {
    format!("Save {} ({})", written.name, size(written.bytes))
}

/// The file is there, and whether all is in it. One note can be about many records, so that notes are not counted.
pub(crate) fn written(written: &Written) -> &'static str {
    if written.notes.iter().any(|note| note.kind == NoteKind::NotKept) {
        "The new files are ready. Some of the data is not in them: see the list."
    } else {
        "The new files are ready. Nothing was lost."
    }
}
