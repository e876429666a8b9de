//! Rebuilds a damaged log from its newest readable snapshot and the intact records after it.
//!
//! ```text
//! note the damage → write what remains as a new last segment → set the other files aside
//! ```
//!
//! A repair that a crash has interrupted finds the new segment, and so keeps the same entries when it runs again.

use raft::{HardState, Snapshot};

use super::recovery::{broken_name, folders, recover};
use super::scan::{Rest, scan};
use super::space;
use crate::snap::{self, SnapName};
use crate::wal::{self, Encoder, ReadMode, Replay, SegmentName, SnapshotMark, WalOptions};
use crate::{Disk, Error};

/// The file in which each repair describes its damage. A replica learns from it that its log may be incomplete.
pub(super) fn note_path(directory: &str) -> String {
    let [segments, _] = folders(directory);
    format!("{segments}/repair.broken")
}

/// Returns a description of the damage, if there was any.
pub(super) fn repair(
    disk: &mut Disk,
    directory: &str,
    options: WalOptions,
) -> Result<Option<String>, Error> {
    let mut trial = disk.clone();
    trial.device.disarm_crash();
    let damage = match recover(&mut trial, directory, options) {
        Ok(_) => None,
        Err(Error::Damaged(damage)) => Some(damage),
        Err(error) => return Err(error),
    };
    space::with_reserve(disk, |disk| {
        if damage.is_none() {
            recover(disk, directory, options)?;
        }
        write_note(disk, directory, damage.as_deref().unwrap_or_default())?;
        if damage.is_some() {
            rebuild(disk, directory)?;
        }
        Ok(damage)
    })
}

fn write_note(disk: &mut Disk, directory: &str, damage: &str) -> Result<(), Error> {
    let [segments, snapshots] = folders(directory);
    disk.create_dir(&segments)?;
    disk.create_dir(&snapshots)?;
    let path = note_path(directory);
    // An earlier note stays, because a replica may not have read it yet.
    let end = if disk.exists(&path) { disk.len(&path)? } else { 0 };
    disk.write(&path, end, damage.as_bytes())?;
    disk.sync(&path)?;
    disk.sync(&segments)?;
    disk.sync(directory)
}

fn rebuild(disk: &mut Disk, directory: &str) -> Result<(), Error> {
    let [segments, snapshots] = folders(directory);
    let (snapshot, unreadable) = newest_snapshot(disk, &snapshots)?;
    let mark = SnapshotMark::of(&snapshot);
    let names = wal::directory_names(&disk.device, &segments)?;
    let (entries, hard_state) = match intact_part(disk, &segments, &names, &mark)? {
        Some(Replay { entries, hard_state, .. }) => {
            let last_index = mark.index + entries.len() as u64;
            (entries, HardState { commit: hard_state.commit.min(last_index), ..hard_state })
        }
        None => (Vec::new(), HardState { term: mark.term, vote: raft::NONE, commit: mark.index }),
    };

    let frames = space::encode_segment(Encoder::new(0), &[], &mark, &entries, hard_state);
    let sequence = names.last().map_or(0, |last| last.sequence.saturating_add(1));
    let name = SegmentName { sequence, first_index: mark.index };
    // No replay has emptied the preallocated file.
    let preallocated = format!("{segments}/0.tmp");
    if disk.exists(&preallocated) {
        disk.remove(&preallocated)?;
    }
    space::add_segment(disk, &segments, name, &frames)?;

    for path in unreadable.into_iter().chain(names.iter().map(|it| format!("{segments}/{it}"))) {
        disk.rename(&path, &broken_name(disk, &path)?)?;
        disk.sync(bolt::directory_of(&path))?;
    }
    Ok(())
}

/// Returns the newest readable snapshot or an empty one, and the paths of the newer files. A snapshot has only committed
/// entries, so it needs no record in the log.
fn newest_snapshot(disk: &Disk, folder: &str) -> Result<(Snapshot, Vec<String>), Error> {
    let mut names = disk.list(folder)?;
    names.retain(|name| SnapName::parse(name).is_some());
    let mut unreadable = Vec::new();
    for name in names.iter().rev() {
        let path = format!("{folder}/{name}");
        match snap::decode(name, &disk.read(&path)?.into()) {
            Ok(snapshot) => return Ok((snapshot, unreadable)),
            Err(_) => unreadable.push(path),
        }
    }
    Ok((Snapshot::default(), unreadable))
}

/// Replays the log from a snapshot up to its first damage. Returns `None` if that part does not continue the snapshot.
fn intact_part(
    disk: &Disk,
    folder: &str,
    names: &[SegmentName],
    from: &SnapshotMark,
) -> Result<Option<Replay>, Error> {
    let Some(first) = names.iter().rposition(|name| name.first_index <= from.index) else {
        return Ok(None);
    };
    let mut segments = Vec::new();
    for name in &names[first..] {
        let segment = wal::read_segment(&disk.device, folder, *name)?;
        let found = scan(&segment);
        segments.push(segment.until(found.end));
        if !matches!(found.rest, Rest::Zeros) {
            break;
        }
    }
    // A segment that is missing or cut short shows only in the checksum chain of the next segment.
    let mut prefixes = (1..=segments.len()).rev().map(|count| &segments[..count]);
    let replay = prefixes.find_map(|prefix| wal::replay(prefix, from, ReadMode::Write).ok());
    // Until the snapshot is committed, the entries above it can belong to a log that it replaces.
    Ok(replay.filter(|replay| replay.hard_state.commit >= from.index))
}
