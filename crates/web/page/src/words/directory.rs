//! UI text for the Directory layout. The verdict and its diagram come from the directory viewer.

use files::report::NoteKind;
use phrase::{Phrase, Text, say, text};

use web_protocol::directory::Written;

use super::SLOT;
use super::quantity::size;

pub(crate) const OPEN_CARD: Text = text!("Open a data directory");
pub(crate) const OPEN_TEXT: Text = text!(
    "Drop an etcd or ZooKeeper data directory anywhere on this page, or choose it here. It can be a folder, a .tar.gz, .tar or .zip archive, a snapshot or a bbolt file. Scenarios (.scn) and saved clusters open here too."
);
pub(crate) const SAMPLES_TEXT: Text = text!("Or try a sample:");
pub(crate) const PRIVATE: Text = text!("Nothing leaves this tab.");
pub(crate) const PRIVATE_TEXT: Text = text!("Your files are not uploaded or changed.");
pub(crate) const BACK_TO_CLUSTER: Text = text!("Back to the cluster");
/// The samples' engines and states, each as a file name part and a label.
pub(crate) const SAMPLE_ENGINES: [(&str, &str); 2] = [("etcd", "etcd"), ("zookeeper", "ZooKeeper")];
pub(crate) const SAMPLE_STATES: [(&str, Text); 3] = [
    ("flipped", text!("One flipped bit")),
    ("torn", text!("A torn tail")),
    ("healthy", text!("Healthy")),
];
pub(crate) const OVERVIEW: Text = text!("Overview");
pub(crate) const OBJECTS: Text = text!("Objects");
pub(crate) const COMPARE_FILES: Text = text!("tab" => "Compare");
pub(crate) const READING_OBJECTS: Text = text!("Reading the Kubernetes objects…");
pub(crate) const KUBERNETES_SAMPLE: Text = text!("A snapshot from a real API server");
pub(crate) const DOWNLOADED_INSTEAD: Text =
    text!("The browser denied access to the clipboard, so the text was downloaded.");
pub(crate) const VERIFYING: Text = text!("Checking the files…");
pub(crate) const VERDICT_FOR: Text = text!("Verdict for version");
pub(crate) const REPAIR: Text = text!("Repair");
pub(crate) const REPAIR_TEXT: Text = text!("Writes a repaired copy. Your files stay as they are.");
pub(crate) const REPAIRING: Text = text!("Repairing, and checking the copy…");
pub(crate) const BOOT: Text = text!("Boot as a cluster");
pub(crate) const BOOT_TEXT: Text = text!("Starts a simulated server from a copy of these files.");
pub(crate) const BOOT_COPY: Text = text!("Boot the repaired copy");
pub(crate) const REPAIR_SERVER: Text = text!("Repair the server in my cluster");
pub(crate) const DOWNLOAD: Text = text!("Download");
pub(crate) const SHOW_ORIGINAL: Text = text!("Show the original");
pub(crate) const REPAIR_NOTES: Text = text!("What the repair did");
pub(crate) const EXPORT_WITH_DELTAS: Text = text!("Export with the deltas");
pub(crate) const COMPARING_MEMBERS: Text = text!("Comparing the directories…");
pub(crate) const ALL_DIRECTORIES: Text = text!("‹ All directories");
/// The state of the Secrets, and the button that changes it.
pub(crate) const SECRETS_MASKED: (Text, Text) = (
    text!("Secrets, passwords, hashes, free pages and unreadable bytes are masked."),
    text!("Reveal"),
);
pub(crate) const SECRETS_REVEALED: (Text, Text) =
    (text!("Secrets, passwords and hashes are now shown."), text!("secret" => "Hide"));
pub(crate) const CONTENTS: Text = text!("Contents");
pub(crate) const TO_REPAIR: Text = text!("Repair it");
pub(crate) const TO_REPAIR_TEXT: Text =
    text!("What is readable can be saved to new files, with a list of what is lost.");

pub(crate) const HISTORY_HINT: Text = text!("Click a key in the table to see its revisions here.");

pub(crate) const EXPORT: Text = text!("Export");
pub(crate) const EXPORT_TEXT: Text =
    text!("Exports the data that a server would serve. Your files are not changed.");
pub(crate) const EXPORTING: Text = text!("Writing the new files…");
pub(crate) const FORM: Text = text!("What to write");
pub(crate) const AS_SNAPSHOT: (Text, Text) =
    (text!("Snapshot file"), text!("for `etcdctl snapshot restore`, on any number of members"));
pub(crate) const AS_DIRECTORY: (Text, Text) =
    (text!("Data directory"), text!("for starting a single-member cluster directly"));
pub(crate) const UNTIL_REVISION: (Text, Text) =
    (text!("Up to revision"), text!("leave empty for the latest"));
pub(crate) const UNTIL_TRANSACTION: (Text, Text) =
    (text!("Up to transaction"), text!("for example 0x1f; leave empty for the latest"));
pub(crate) const BUMP: (Text, Text) = (
    text!("Raise the revision by"),
    text!(
        "at least the number of lost revisions, if clients have seen them. This cancels their watches, so they read again"
    ),
);

pub(crate) const LEAVE_OUT: (Text, Text) = (
    text!("Leave out keys"),
    text!("one per line; end a prefix with *. The export then has no old revisions"),
);

pub(crate) const OPEN_MADE: Text = text!("Open it");

/// Returns the type and size of a new file.
pub(crate) fn file_size(written: &Written) -> String {
    let kind = if written.name.ends_with(".tar.gz") { ".tar.gz" } else { ".db" };
    format!("{kind}, {}", size(written.bytes))
}

/// Reports that the file is ready and whether it is complete. Notes are not counted, since one note can cover many
/// records.
pub(crate) fn written(written: &Written) -> Text {
    let has = |kind| written.notes.iter().any(|note| note.kind == kind);
    if has(NoteKind::NotKept) {
        text!("The new files are ready. They omit the data listed below.")
    } else if has(NoteKind::Warning) {
        text!("The new files are ready. Read the warnings below before you use them.")
    } else {
        text!("The new files are ready. No loss was found.")
    }
}

pub(crate) const VIEWER_NOT_BUILT: Text =
    text!("the directory viewer is still being built; reload this page in a minute or two");
pub(crate) const VIEWER_CLOSED: Text = text!("it was closed, or another file was opened");

/// The verdict on intact files. The [`SLOT`] takes a clause about Kubernetes objects.
pub(crate) fn intact_with_problem() -> String {
    said!("etcd finds no damage, but {SLOT}.")
}

/// The verdict while only the Kubernetes objects have been checked.
pub(crate) fn verifying_with_problem() -> String {
    said!("The files are still being checked, but {SLOT}.")
}

/// The error for a decoder that failed or crashed.
pub(crate) fn objects_unreadable(why: &Phrase) -> Phrase {
    say!("The Kubernetes objects cannot be read: {why}")
}

/// The heading for choosing among an archive's directories.
pub(crate) fn several(name: &str, directories: usize) -> String {
    said!("{name} holds {directories} data directories.")
}

/// Names files that were dropped together.
pub(crate) fn files(number: usize) -> String {
    said!("{number} files")
}

/// The error for a folder with too many files.
pub(crate) fn too_many_files(most: usize) -> Phrase {
    say!("more than {most} files and folders")
}

/// The error for a file that the browser could not read.
pub(crate) fn unreadable(path: &str, why: &str) -> Phrase {
    say!("{path} cannot be read: {why}")
}

/// The error for a directory viewer that failed to start.
pub(crate) fn viewer_not_started(why: &str) -> Phrase {
    say!("the directory viewer could not be started: {why}")
}

/// The error for a directory viewer that crashed.
pub(crate) fn viewer_stopped(why: &Phrase) -> Phrase {
    say!("the directory viewer stopped: {why}")
}

/// The error for a file that cannot be opened. It names the file once.
pub(crate) fn refused_file(name: &str, why: &dyn phrase::Say) -> Phrase {
    let why = why.say();
    if why.to_string().starts_with(name) { why } else { say!("{name}: {why}") }
}
