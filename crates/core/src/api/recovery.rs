//! Opens the WAL at its newest snapshot, and undoes a save that a crash has interrupted.

use prost::Message as _;

use super::scan::{Rest, Scan, scan};
use super::{reserved, space};
use crate::proto::walpb;
use crate::snap::{self, SnapName};
use crate::wal::{self, RecordKind, SegmentName, SnapshotMark, WalOptions};
use crate::{Disk, Error, Recovered};

/// The folders of the segments and of the snapshots.
pub(super) fn folders(directory: &str) -> [String; 2] {
    ["wal", "snap"].map(|name| format!("{directory}/{name}"))
}

pub(super) fn recover(
    disk: &mut Disk,
    directory: &str,
    options: WalOptions,
) -> Result<(wal::Wal, Recovered), Error> {
    let [segments, snapshots] = folders(directory);
    // Opening the WAL syncs its parents, which makes this directory durable too.
    disk.create_dir(&snapshots)?;
    reserved::check_files(disk, directory)?;
    if !disk.exists(&segments) {
        if disk.list(&snapshots)?.iter().any(|name| SnapName::parse(name).is_some()) {
            return Err(Error::damaged(&segments, "is missing, but there are snapshots"));
        }
        reserved::check_temporary_folder(disk, &segments)?;
        wal::Wal::create(&mut disk.device, &segments, b"", options)?.wait(&mut disk.device)?;
    }
    let is_short = space::is_short(disk, directory, 0)?;
    space::with_reserve(disk, |disk| {
        let (mut log, recovered) = cut_and_replay(disk, directory, options)?;
        // A crash may have kept a snapshot from freeing its space. Without a new entry, no later snapshot could.
        let snapshot = recovered.snapshot.as_ref().filter(|it| is_short && !it.is_empty());
        if let Some(snapshot) = snapshot {
            log = space::shrink(disk, directory, &SnapshotMark::of(snapshot), options)?;
        }
        Ok((log, recovered))
    })
}

fn cut_and_replay(
    disk: &mut Disk,
    directory: &str,
    options: WalOptions,
) -> Result<(wal::Wal, Recovered), Error> {
    let [segments, snapshots] = folders(directory);
    let marks = wal::Wal::snapshots(&disk.device, &segments)?;
    let snap::Loaded { snapshot, broken } =
        snap::load_newest(&mut disk.device, &snapshots, &marks)?;
    let cut = cut_tail(disk, &segments, &marks)?;
    let snapshot = snapshot.map(|(_, snapshot)| snapshot);
    let from = snapshot.as_ref().map_or_default(SnapshotMark::of);
    let (log, wal::Replay { entries, hard_state, .. }) =
        match (replay(disk, &segments, &from, options), broken.first()) {
            // The log may not reach back far enough to replace a damaged snapshot.
            (Err(Error::Damaged(detail)), Some(error)) => {
                return Err(Error::Damaged(format!("{error}; without it: {detail}")));
            }
            (replayed, _) => replayed?,
        };
    sync_files(disk, &segments, |name| SegmentName::parse(name).is_some())?;
    sync_files(disk, &snapshots, |name| SnapName::parse(name).is_some())?;
    let repairs = broken.iter().map(ToString::to_string).chain(cut).collect();
    Ok((log, Recovered { snapshot, entries, hard_state, repairs }))
}

/// The caller may have copied the log here without a sync, and each later save depends on all of its files.
fn sync_files(disk: &mut Disk, folder: &str, is_used: fn(&str) -> bool) -> Result<(), Error> {
    for entry in disk.device.list(folder)?.into_iter().filter(|entry| is_used(&entry.name)) {
        let path = format!("{folder}/{}", entry.name);
        if !disk.device.is_durable(entry.file, 0..entry.len) {
            disk.sync(&path)?;
        }
        if !disk.device.is_name_durable(&path) {
            disk.sync(folder)?;
        }
    }
    Ok(())
}

/// Opens the segments for appending.
pub(super) fn replay(
    disk: &mut Disk,
    segments: &str,
    from: &SnapshotMark,
    options: WalOptions,
) -> Result<(wal::Wal, wal::Replay), Error> {
    let (mut log, replay) = wal::Wal::open(&mut disk.device, segments, from, options, &mut |_| {})?;
    if replay.hard_state.commit > log.last_index() {
        return Err(Error::damaged(
            segments,
            format!("committed entry {} is missing", log.last_index() + 1),
        ));
    }
    log.wait(&mut disk.device)?;
    Ok((log, replay))
}

/// Moves what follows the last complete save to a new file, and describes that. Damage in the last call can look like a
/// torn record, so the copy is durable first. `wal::repair` follows etcd, which copies the whole segment and does not
/// sync the copy.
fn cut_tail(
    disk: &mut Disk,
    segments: &str,
    marks: &[SnapshotMark],
) -> Result<Option<String>, Error> {
    let Some((name, found)) = scan_segments(disk, segments)? else { return Ok(None) };
    // A last record that names a snapshot above the commit index is incomplete. A later entry would make it look
    // installed.
    let is_unconfirmed = |record: &wal::Record| {
        record.kind == RecordKind::Snapshot
            && walpb::Snapshot::decode(record.data.clone().unwrap_or_default())
                .is_ok_and(|found| marks.iter().all(|mark| mark.index != found.index))
    };
    let end = found.last.filter(is_unconfirmed).map_or(found.end, |it| it.position.offset);
    let path = format!("{segments}/{name}");
    let tail = disk.read_range(&path, end..disk.device.data_end(disk.device.open(&path)?))?;
    let Some(last) = tail.iter().rposition(|byte| *byte != 0) else { return Ok(None) };

    let copy = broken_name(disk, &path)?;
    disk.write(&copy, 0, &tail[..=last])?;
    disk.sync(&copy)?;
    disk.sync(segments)?;
    disk.set_len(&path, end)?;
    Ok(Some(format!("torn record at offset {end}: moved {} bytes to {copy}", last + 1)))
}

/// Checks all segments, and returns the scan of the last segment. Only that segment can have an unfinished call.
fn scan_segments(disk: &Disk, segments: &str) -> Result<Option<(SegmentName, Scan)>, Error> {
    let mut last: Option<(SegmentName, Scan)> = None;
    for name in wal::directory_names(&disk.device, segments)? {
        if let Some((earlier, Scan { end, rest: Rest::Torn, .. })) = last {
            let detail = format!("offset {end}: the record is unreadable, but {name} follows");
            return Err(Error::damaged(&earlier.to_string(), detail));
        }
        let found = scan(&wal::read_segment(&disk.device, segments, name)?);
        if let Rest::Damaged(error) = found.rest {
            return Err(error);
        }
        last = Some((name, found));
    }
    Ok(last)
}

/// Returns a free name for bytes that are set aside from `path`.
pub(super) fn broken_name(disk: &Disk, path: &str) -> Result<String, Error> {
    let mut names = (1..u32::MAX).map(|number| format!("{path}.{number}.broken"));
    names.find(|name| !disk.exists(name)).ok_or(Error::NoSpace)
}
