//! The two epochs of a member of an ensemble, and when they stop it.

use files::DataFile;

use super::super::DataDir;
pub(in super::super) use crate::epoch_files::{ACCEPTED, CURRENT};
use crate::{Zxid, epoch_files};

/// What a member that has restored its tree up to `last` says before it exits. A server that stands alone has no such
/// files; a member writes the missing ones.
pub(super) fn contradiction(directory: &DataDir, last: Zxid) -> Option<String> {
    let message = epoch_files::read(&|name| file(directory, name).cloned(), last).err()?;
    Some(format!("java.io.IOException: {message}"))
}

/// The number in a file; nothing if there is no such file.
pub(in super::super) fn epoch(directory: &DataDir, name: &str) -> Result<Option<i64>, String> {
    epoch_files::number(file(directory, name))
}

fn file<'a>(directory: &'a DataDir, name: &str) -> Option<&'a DataFile> {
    directory.small_file(&format!("version-2/{name}"))
}
