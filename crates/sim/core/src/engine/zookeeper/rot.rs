//! Chooses the log bit to flip for bit rot. The bit is inside a transaction, so a checksum covers it.

use ::zookeeper::FileKind;
use ::zookeeper::txnlog::{FRAME_BYTES, LogFile, Records};
use bytes::Bytes;
use disk::Disk;
use files::DataFile;

use super::LOG_DIR;
use crate::fault::Flip;
use crate::machine::Machine;

/// The size of a log entry's header, before the transaction.
const BEFORE: u64 = FRAME_BYTES - 1;

/// Returns the file offset and mask of a bit in the n-th transaction. The count wraps around. Returns `None` if the
/// file has no transaction.
pub(super) fn choose(disk: &Disk, path: &str, record: u32) -> Option<(u64, u8)> {
    let all = records(disk, path)?;
    let count = u32::try_from(all.len()).ok().filter(|count| *count > 0)?;
    let (offset, length) = *all.get(usize::try_from(record % count).ok()?)?;
    let within = u64::from(record / count) % length.saturating_sub(FRAME_BYTES).max(1);
    Some((offset + BEFORE + within, 1))
}

/// Returns the flip of a bit in the middle of the newest durable transaction.
pub(super) fn newest(machine: &Machine) -> Option<Flip> {
    let disk = &machine.disk;
    let entries = disk.list(LOG_DIR).ok()?;
    let name = FileKind::Log
        .name(entries.iter().filter_map(|entry| FileKind::Log.zxid(&entry.name)).max()?);
    let path = format!("{LOG_DIR}/{name}");
    let file = disk.durable_name(&path)?;
    let is_durable =
        |&(offset, length): &(u64, u64)| disk.is_durable(file, offset..offset + length);
    let (start, length) = records(disk, &path)?.into_iter().rfind(is_durable)?;
    let offset = start + BEFORE + length.saturating_sub(FRAME_BYTES) / 2;
    Some(Flip { node: machine.node(), path: format!("version-2/{name}"), offset, bit: 0 })
}

/// Returns the offset and length of each intact record.
fn records(disk: &Disk, path: &str) -> Option<Vec<(u64, u64)>> {
    let file = disk.open(path).ok()?;
    let bytes = disk.read_range(file, 0..disk.data_end(file)).ok()?;
    let log = LogFile::of(&DataFile::new(path, Bytes::from(bytes), disk.len(file)))?;
    let all: Vec<(u64, u64)> = Records::new(&log)
        .filter(|record| record.what.is_ok())
        .map(|record| (record.offset, record.length))
        .collect();
    Some(all)
}
