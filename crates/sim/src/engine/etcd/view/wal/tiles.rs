//! Sorts the entries in a WAL into tiles, by whether they would survive a power cut.

use disk::Disk;

use super::{Cache, KnownRecord, Log, wal_row_without_fields};
use crate::engine::storage::{Subject, unsynced_after};
use crate::view::{DiskLog, Tile, TileState};

impl Cache {
    /// Describes the WAL on one of a server's disks.
    pub(in super::super) fn disk_log(&mut self, subject: &Subject<'_>, disk: &Disk) -> DiskLog {
        let snapshot = Some(self.outline(subject.node, disk).sentinel.0).filter(|index| *index > 0);
        let log = self.logs.get_or_default(subject.node);
        let is_synced =
            |place: &KnownRecord| disk.is_durable(log.segments[place.segment].file, place.range());
        let intact = &log.places[..log.first_damaged.unwrap_or(log.places.len())];
        let (synced, unsynced) =
            intact.split_at(intact.iter().rposition(is_synced).map_or(0, |last| last + 1));
        let (synced, unsynced) =
            (tiles(subject, synced), unsynced_after(0, tiles(subject, unsynced)));
        let last = unsynced.last().or(synced.last()).map_or(0, |tile| tile.last);
        let damaged = log.damaged(disk).map(|(start, state)| subject.damaged(last, start, state));
        DiskLog { synced, unsynced, damaged, files: log.segments.len() as u64, snapshot }
    }
}

impl Log {
    /// Returns the segment and offset of the first damaged record, and the kind of damage.
    fn damaged(&self, disk: &Disk) -> Option<((u64, u64), TileState)> {
        let state = |is_torn| if is_torn { TileState::Torn } else { TileState::Corrupt };
        if let Some(place) = self.first_damaged.map(|number| &self.places[number]) {
            let row = self.row(disk, place, wal_row_without_fields)?;
            return Some(((row.segment, place.offset), state(row.is_torn)));
        }
        let damage = self.damage.as_ref()?;
        let segment =
            self.segments.iter().find(|segment| segment.name.to_string() == damage.file)?;
        Some(((segment.name.sequence, damage.offset), state(self.is_cut_short)))
    }
}

/// Sorts the entries of these records into tiles, without those that a later record overwrites.
fn tiles(subject: &Subject<'_>, records: &[KnownRecord]) -> Vec<Tile> {
    let entries = || {
        let mut next = u64::MAX;
        records.iter().rev().filter(move |record| {
            let is_current = (1..next).contains(&record.index);
            next = if is_current { record.index } else { next };
            is_current
        })
    };
    // The leader's snapshot leaves a gap in the log.
    let gaps =
        entries().zip(entries().skip(1)).filter(|(next, before)| before.index + 1 < next.index);
    let gaps: Vec<u64> = gaps.map(|(_, before)| before.index).collect();
    let mut tiles = subject.log_row(&gaps).with(entries().map(|entry| entry.index));
    subject.name_entries(&mut tiles, |index| {
        entries().find(|entry| entry.index == index).map(|entry| entry.term)
    });
    tiles
}
