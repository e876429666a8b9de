//! Checks whether an ensemble member's epoch files prevent startup.

use files::DataFile;
use zookeeper::{Zxid, epoch_files};

use super::super::DataDir;
pub(in super::super) use zookeeper::epoch_files::{ACCEPTED, CURRENT};

/// Returns the error with which a member exits after restoring its tree up to `last`, if any. Missing epoch files are
/// not an error: a standalone server has none, and a member creates them.
pub(super) fn contradiction(directory: &DataDir, last: Zxid) -> Option<String> {
    let message = epoch_files::read(&|name| file(directory, name).cloned(), last).err()?;
    Some(format!("java.io.IOException: {message}"))
}

/// Parses an epoch file. Returns `None` if the file does not exist.
pub(in super::super) fn epoch(directory: &DataDir, name: &str) -> Result<Option<i64>, String> {
    epoch_files::number(file(directory, name))
}

fn file<'a>(directory: &'a DataDir, name: &str) -> Option<&'a DataFile> {
    directory.small_file(&format!("version-2/{name}"))
}
