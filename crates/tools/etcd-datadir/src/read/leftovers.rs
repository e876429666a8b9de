//! Recognizes what an earlier server or the stand-in has left in a directory: copies of damaged files, and an unfinished
//! write.

use phrase::{Text, text};

use super::kind::SNAP_DIRECTORY;
use crate::{DataDir, DataFile};

/// Starts the database while the stand-in applies its journal.
pub const WRITE_MARKER: &[u8] =
    b"The Quorarium stand-in was interrupted while writing. Start it on this directory to complete the write.\n";
/// Ends the name of a journal file that changes its target in place.
pub const PATCH_SUFFIX: &str = ".quorarium-patch";

pub(crate) const INTERRUPTED: Text =
    text!("the stand-in was interrupted while it wrote this directory");
pub(crate) const COMPLETE_WRITE: Text = text!(
    "start the stand-in (`quorarium etcd --data-dir`) on it again, which completes the write"
);

/// Whether the newest data is in the stand-in's journal, which only the stand-in reads.
pub(crate) fn has_unfinished_write(directory: &DataDir) -> bool {
    let database = |suffix: &str| {
        let path = format!("{SNAP_DIRECTORY}db{suffix}");
        directory.files().iter().find(|file| file.path == path)
    };
    let is_marked =
        |file: &DataFile| file.head(WRITE_MARKER.len() as u64).is_ok_and(|it| it == WRITE_MARKER);
    database(PATCH_SUFFIX).is_some() && database("").is_some_and(is_marked)
}

/// Whether a file belongs to the stand-in's journal.
pub(crate) fn is_of_journal(path: &str) -> bool {
    path.rsplit_once('.').is_some_and(|(_, suffix)| suffix.starts_with("quorarium-"))
}

/// The original name of a damaged file that is kept as `NAME.broken` or `NAME.broken.1`.
pub(crate) fn original_name(name: &str) -> Option<&str> {
    let (original, rest) = name.rsplit_once(".broken")?;
    let is_number = |rest: &str| rest.parse::<u32>().is_ok();
    (rest.is_empty() || rest.strip_prefix('.').is_some_and(is_number)).then_some(original)
}
