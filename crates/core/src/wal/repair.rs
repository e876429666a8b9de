//! Repairs a torn record at the end of the WAL. This is the only damage that a server repairs automatically.

use disk::{Disk, FileId, Purpose, Ticket};

use crate::bugs::{Bug, Bugs};

use super::directory::{directory_names, read_segment};
use super::{Decoder, SegmentName, WalError};

/// What [`repair`] did.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Repair {
    /// The last segment.
    pub segment: SegmentName,
    /// The length of the segment's valid part.
    pub good_bytes: u64,
    /// The path of the backup made before truncating, or `None` if nothing was torn.
    pub broken: Option<String>,
    /// The fsync of the truncated file, which the caller must wait for.
    pub ticket: Option<Ticket>,
}

/// Whether startup tries [`repair`] after this error.
pub fn is_repairable(error: &WalError, bugs: Bugs) -> bool {
    let is_damage = matches!(error, WalError::RecordCrc { .. } | WalError::Malformed { .. });
    error.is_torn() || is_damage && bugs.has(Bug::CutAtAnyDamage)
}

/// Truncates the last segment at a torn record, after copying the whole file to `<name>.broken`. Other segments are not
/// read. Any other damage returns an error and changes nothing.
///
/// As in etcd, the data after the torn record is not examined. A zeroed sector in the middle of the last segment
/// therefore discards every later record.
pub fn repair(disk: &mut Disk, directory: &str, bugs: Bugs) -> Result<Repair, WalError> {
    let not_found = || WalError::FileNotFound { directory: directory.into() };
    let segment = directory_names(disk, directory)?.pop().ok_or_else(not_found)?;
    let path = format!("{directory}/{segment}");
    let file = disk.open(&path)?;
    let segments = [read_segment(disk, directory, segment)?];
    let mut decoder = Decoder::new(&segments);
    let error = loop {
        match decoder.next_record() {
            Ok(Some(_)) => {}
            Ok(None) => break None,
            Err(error) if is_repairable(&error, bugs) => break Some(error),
            Err(error) => return Err(error),
        }
    };
    let good_bytes = decoder.end().offset;
    if error.is_none() {
        return Ok(Repair { segment, good_bytes, broken: None, ticket: None });
    }
    let broken = format!("{path}.broken");
    copy(disk, file, &broken)?;
    disk.set_len(file, good_bytes)?;
    let ticket = disk.sync_file_for(file, Purpose::Log)?;
    Ok(Repair { segment, good_bytes, broken: Some(broken), ticket: Some(ticket) })
}

fn copy(disk: &mut Disk, file: FileId, to: &str) -> Result<(), WalError> {
    let bytes = disk.read_range(file, 0..disk.data_end(file))?;
    let copy = if disk.exists(to) { disk.open(to)? } else { disk.create(to)? };
    disk.set_len(copy, 0)?;
    disk.write(copy, 0, &bytes)?;
    disk.set_len(copy, disk.len(file))?;
    Ok(())
}
