//! Chooses the log bit to flip for bit rot. The bit is inside a transaction, so a checksum covers it.

use ::zookeeper::datadir::Records;
use ::zookeeper::txnlog::{FRAME_BYTES, LogFile};
use bytes::Bytes;
use disk::Disk;
use files::DataFile;

/// The size of a log entry's header, before the transaction.
const BEFORE: u64 = FRAME_BYTES - 1;

/// Returns the file offset and mask of a bit in the n-th transaction. The count wraps around. Returns `None` if the
/// file has no transaction.
pub(super) fn choose(disk: &Disk, path: &str, record: u32) -> Option<(u64, u8)> {
    let file = disk.open(path).ok()?;
    let bytes = disk.read_range(file, 0..disk.data_end(file)).ok()?;
    let log = LogFile::of(&DataFile::new(path, Bytes::from(bytes), disk.len(file)))?;
    let all: Vec<(u64, u64)> = Records::new(&log)
        .filter(|record| record.what.is_ok())
        .map(|record| (record.offset, record.length))
        .collect();
    let count = u32::try_from(all.len()).ok().filter(|count| *count > 0)?;
    let (offset, length) = *all.get(usize::try_from(record % count).ok()?)?;
    let within = u64::from(record / count) % length.saturating_sub(FRAME_BYTES).max(1);
    Some((offset + BEFORE + within, 1))
}
