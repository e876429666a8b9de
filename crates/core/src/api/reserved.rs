//! Keeps a log from destroying data under the names that it reuses. The hidden modules follow etcd, which takes
//! whatever has such a name for the leftover of a crash.

use super::error::require;
use super::recovery::folders;
use crate::wal::SegmentName;
use crate::{Disk, Error};

/// The length of the records that a new log starts with.
const NEW_LOG_BYTES: u64 = 56;
/// The first page's header and the magic number. No segment or snapshot starts like this.
const BOLT_START: &[u8] = b"\0\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\0\xed\xda\x0c\xed";

/// Creating a log deletes its temporary folder, which may therefore hold only an unfinished, empty log.
pub(super) fn check_temporary_folder(disk: &Disk, segments: &str) -> Result<(), Error> {
    let folder = format!("{segments}.tmp");
    if !disk.exists(&folder) {
        return Ok(());
    }
    for name in disk.list(&folder)? {
        let path = format!("{folder}/{name}");
        require_free(name == "0.tmp" || SegmentName::parse(&name).is_some(), &path)?;
        let end = disk.device.data_end(disk.device.open(&path)?);
        let rest = disk.read_range(&path, NEW_LOG_BYTES..end)?;
        require_free(rest.iter().all(|byte| *byte == 0), &path)?;
    }
    Ok(())
}

/// A log overwrites its preallocated files and purges its snapshots, so none of them may be a database.
pub(super) fn check_files(disk: &Disk, directory: &str) -> Result<(), Error> {
    let [segments, snapshots] = folders(directory);
    let names = disk.list(&snapshots)?.into_iter().filter(|it| it.strip_suffix(".snap").is_some());
    let preallocated = [0, 1].map(|number| format!("{segments}/{number}.tmp"));
    for path in names.map(|name| format!("{snapshots}/{name}")).chain(preallocated) {
        let start = disk.read_range(&path, 0..BOLT_START.len() as u64);
        require_free(!start.is_ok_and(|start| start == BOLT_START), &path)?;
    }
    Ok(())
}

fn require_free(is_free: bool, path: &str) -> Result<(), Error> {
    require(is_free, format_args!("the log would delete {path}: move or remove it first"))
}
