//! File operations on a WAL directory.

use disk::{Disk, FileId};

use super::replay::valid_snapshots_noting;
use super::{Segment, SegmentName, SnapshotMark, WalError};

/// The segments in a directory, in order. Other files are ignored.
pub(crate) fn directory_names(disk: &Disk, directory: &str) -> Result<Vec<SegmentName>, WalError> {
    let entries = disk.list(directory)?;
    Ok(entries.iter().filter_map(|entry| SegmentName::parse(&entry.name)).collect())
}

/// Reads a segment up to the end of its written data.
pub(crate) fn read_segment(
    disk: &Disk,
    directory: &str,
    name: SegmentName,
) -> Result<Segment, WalError> {
    let file = disk.open(&format!("{directory}/{name}"))?;
    let bytes = disk.read_range(file, 0..disk.data_end(file))?;
    Ok(Segment::new(name, &bytes.into(), disk.len(file)))
}

/// The snapshot records in a directory that a server may start from. Calls `note` for each intact record.
pub fn valid_snapshots_on(
    disk: &Disk,
    directory: &str,
    note: &mut dyn FnMut(SegmentName, u64),
) -> Result<Vec<SnapshotMark>, WalError> {
    let names = directory_names(disk, directory)?;
    let segments: Result<Vec<Segment>, WalError> =
        names.into_iter().map(|name| read_segment(disk, directory, name)).collect();
    valid_snapshots_noting(&segments?, note)
}

/// Zeroes the file from `end` on, without changing its length.
pub(super) fn zero_tail(disk: &mut Disk, file: FileId, end: u64) -> Result<(), WalError> {
    let len = disk.len(file);
    let data_end = disk.data_end(file);
    let rest = disk.read_range(file, end..data_end)?;
    if rest.iter().any(|byte| *byte != 0) {
        disk.set_len(file, end)?;
        disk.set_len(file, len)?;
    }
    Ok(())
}

pub(super) fn remove_all(disk: &mut Disk, directory: &str) -> Result<(), WalError> {
    if disk.exists(directory) {
        for entry in disk.list(directory)? {
            disk.remove(&format!("{directory}/{}", entry.name))?;
        }
        disk.remove(directory)?;
    }
    Ok(())
}

/// The ancestor directories, from the parent to the root.
pub(crate) fn ancestors(directory: &str) -> Vec<&str> {
    let slashes = directory.match_indices('/').map(|(at, _)| at);
    slashes.map(|at| if at == 0 { "/" } else { &directory[..at] }).rev().collect()
}
