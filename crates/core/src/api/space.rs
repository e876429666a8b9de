//! Frees the space of what a snapshot replaces, even on a full disk.
//!
//! A log must write before it can free anything, so it may exceed the capacity meanwhile, as root may use a file
//! system's reserved blocks. Purging frees only whole segments. When space is short, the log therefore first moves the
//! records that it still needs to a new segment.

use disk::PAGE_BYTES;
use raft::{Entry, HardState};

use super::change::copy;
use super::recovery::{folders, replay};
use crate::snap::SnapName;
use crate::wal::{self, Encoder, SegmentName, SnapshotMark, WalOptions};
use crate::{Disk, Error};

/// Covers a snapshot's metadata, its records, a new segment's header, and their rounding to pages.
const MARGIN_BYTES: u64 = 4 * PAGE_BYTES as u64;

/// Whether less space would be free than the segments take, after a snapshot of this length.
pub(super) fn is_short(disk: &Disk, directory: &str, snapshot_bytes: usize) -> Result<bool, Error> {
    let free = disk.device.capacity().saturating_sub(disk.used_bytes());
    Ok(free < segments_bytes(disk, directory, 0)? + snapshot_bytes as u64 + MARGIN_BYTES)
}

/// Runs `work` without the disk's capacity.
pub(super) fn with_reserve<T>(disk: &mut Disk, work: impl FnOnce(&mut Disk) -> T) -> T {
    let capacity = disk.device.capacity();
    disk.set_capacity(u64::MAX);
    let outcome = work(disk);
    disk.set_capacity(capacity);
    outcome
}

/// Like [`with_reserve`], but changes nothing unless a trial shows that `work` gives back what it takes of the reserve.
pub(super) fn borrow_reserve<T>(
    disk: &mut Disk,
    work: impl Fn(&mut Disk) -> Result<T, Error>,
) -> Result<T, Error> {
    let mut trial = disk.clone();
    trial.device.disarm_crash();
    with_reserve(&mut trial, &work)?;
    if trial.used_bytes() > disk.device.capacity().max(disk.used_bytes()) {
        return Err(Error::NoSpace);
    }
    with_reserve(disk, work)
}

/// Frees the records that a saved snapshot replaces, and opens the log again. It needs the reserve.
pub(super) fn shrink(
    disk: &mut Disk,
    directory: &str,
    snapshot: &SnapshotMark,
    options: WalOptions,
) -> Result<wal::Wal, Error> {
    let [segments, _] = folders(directory);
    let (mut log, found) = replay(disk, &segments, snapshot, options)?;
    let encoder = Encoder::new(found.crc);
    let frames =
        encode_segment(encoder, log.metadata(), snapshot, &found.entries, found.hard_state);
    let held_bytes = segments_bytes(disk, directory, log.first_held().sequence)?;
    if (frames.len().next_multiple_of(PAGE_BYTES) as u64) < held_bytes {
        // A replay starts at the last segment whose first index is not above the snapshot's.
        let name = log.tail().0.next(snapshot.index - 1).ok_or(Error::NoSpace)?;
        add_segment(disk, &segments, name, &frames)?;
        (log, _) = replay(disk, &segments, snapshot, options)?;
    }
    purge(disk, directory, log.first_held(), snapshot.index)?;
    Ok(log)
}

/// Returns a segment that has a whole log from a snapshot on.
pub(super) fn encode_segment(
    mut encoder: Encoder,
    metadata: &[u8],
    snapshot: &SnapshotMark,
    entries: &[Entry],
    state: HardState,
) -> Vec<u8> {
    let mut frames = Vec::new();
    encoder.crc_record(&mut frames);
    encoder.metadata(&copy(metadata), &mut frames);
    encoder.snapshot(snapshot, &mut frames);
    for entry in entries {
        encoder.entry(entry, &mut frames);
    }
    encoder.hard_state(&state, &mut frames);
    frames
}

/// Adds a segment atomically.
pub(super) fn add_segment(
    disk: &mut Disk,
    segments: &str,
    name: SegmentName,
    frames: &[u8],
) -> Result<(), Error> {
    // Each replay empties this file, so a crash leaves nothing behind.
    let preallocated = format!("{segments}/0.tmp");
    disk.write(&preallocated, 0, frames)?;
    disk.sync(&preallocated)?;
    disk.rename(&preallocated, &format!("{segments}/{name}"))?;
    disk.sync(segments)
}

/// The size of the segments from a sequence number on, in whole pages and without their preallocated rest.
fn segments_bytes(disk: &Disk, directory: &str, sequence: u64) -> Result<u64, Error> {
    let [segments, _] = folders(directory);
    let mut files = disk.device.list(&segments)?;
    files.retain(|it| SegmentName::parse(&it.name).is_some_and(|name| name.sequence >= sequence));
    let ends = files.iter().map(|it| disk.device.data_end(it.file));
    Ok(ends.map(|end| end.next_multiple_of(PAGE_BYTES as u64)).sum())
}

/// Removes the segments before `first`, and the snapshots before `index`.
pub(super) fn purge(
    disk: &mut Disk,
    directory: &str,
    first: SegmentName,
    index: u64,
) -> Result<(), Error> {
    let [segments, snapshots] = folders(directory);
    for name in disk.list(&segments)? {
        if SegmentName::parse(&name).is_some_and(|name| name < first) {
            // A gap between segments would break the checksum chain, so each removal is synced before the next.
            disk.device.remove(&format!("{segments}/{name}"))?;
            disk.sync(&segments)?;
        }
    }
    for name in disk.list(&snapshots)? {
        if SnapName::parse(&name).is_some_and(|name| name.index < index) {
            disk.device.remove(&format!("{snapshots}/{name}"))?;
        }
    }
    disk.sync(&snapshots)
}
