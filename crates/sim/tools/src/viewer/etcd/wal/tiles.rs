//! Sorts the entries in a WAL into tiles, by whether they would survive a power cut.

use disk::Disk;
use sim::view::{DiskLog, OldEntry, TickKind, Tile, TileState};

use super::{Cache, KnownRecord, Log, wal_row_without_fields};
use crate::viewer::etcd::storage::label;
use crate::viewer::log_files;
use crate::viewer::readers::{Row, Subject, fate};

/// For how many later entries an overwritten entry keeps its tile. Older ones show only in the opened box.
const RECENT_ENTRIES: u64 = 4;
/// The number of overwritten entries among which a write is looked for.
const OVERWRITTEN_SEARCHED: usize = 4;

impl Cache {
    /// Describes the WAL on one of a server's disks.
    pub(in super::super) fn disk_log(&mut self, subject: &Subject<'_>, disk: &Disk) -> DiskLog {
        let log = self.logs.get_or_default(subject.node);
        log.follow(disk);
        let snapshot = log.snapshot(disk).map(|name| name.index);
        let (synced, unsynced) = log.split(disk);
        let commit = synced.iter().rev().find_map(|place| log.commit(disk, place));
        let row = || Row::selecting(subject.query.entry).marking(snapshot);
        let overwritten = log.old_entry(disk, synced.len()).map(Box::new);
        let ends =
            log_files::file_ends(log).into_iter().chain(overwritten.as_ref().map(|old| old.after));
        let synced = log.synced_tiles(disk, synced, row().marking(ends));
        let unsynced = log.tiles(disk, unsynced, row(), &|_| TileState::Unsynced);
        let last = unsynced.last().or(synced.last()).map_or(0, |tile| tile.last);
        let damaged = log.damaged(disk).map(|(_, state)| Tile::one(last + 1, None, state));
        let after_damage = log.after_damage(disk);
        let mut wal = DiskLog {
            synced,
            unsynced,
            overwritten,
            damaged,
            after_damage,
            snapshot,
            commit,
            ..DiskLog::default()
        };
        log_files::complete(&mut wal, log, subject, disk);
        // As in `ReleaseLockTo`, a segment is released once the next one begins before the snapshot.
        for (file, next) in wal.files.iter_mut().zip(log.segments.iter().skip(1)) {
            file.is_deletable = Some(next.name.first_index) < snapshot;
        }
        wal
    }
}

/// Returns what a power cut did to the unsynced entries.
pub(in super::super) fn fates(before: &Disk, after: &Disk) -> Vec<Tile> {
    let (mut written, mut left) = (Log::default(), Log::default());
    written.follow(before);
    left.follow(after);
    let damaged = left.damaged(after).map(|(start, _)| start);
    written.tiles(before, written.split(before).1, Row::default(), &|place| {
        let start = written.start(place);
        let found = left.intact().binary_search_by_key(&start, |place| left.start(place));
        fate(found.is_ok(), damaged == Some(start))
    })
}

impl Log {
    /// Returns the records before the first damaged one.
    fn intact(&self) -> &[KnownRecord] {
        &self.places[..self.first_damaged.unwrap_or(self.places.len())]
    }

    /// Returns a record's segment and offset.
    fn start(&self, place: &KnownRecord) -> (u64, u64) {
        (self.segments[place.segment].name.sequence, place.offset)
    }

    /// Splits the intact records after the last synced one.
    fn split(&self, disk: &Disk) -> (&[KnownRecord], &[KnownRecord]) {
        let is_synced = |place: &KnownRecord| self.survives(disk, place);
        self.intact().split_at(self.intact().iter().rposition(is_synced).map_or(0, |last| last + 1))
    }

    /// Finds the newest write that one of the first `synced` records has overwritten, if that was recent.
    fn old_entry(&self, disk: &Disk, synced: usize) -> Option<OldEntry> {
        let entries = &self.entries[..self.entries.partition_point(|number| *number < synced)];
        let newest = *entries.last()?;
        // An entry that only an unsynced record overwrites is still a part of the synced log.
        let replaced = self.overwritten.iter().rev().filter(|number| **number < newest);
        replaced.take(OVERWRITTEN_SEARCHED).find_map(|number| {
            let place = &self.places[*number];
            let is_recent = place.index + RECENT_ENTRIES > self.places[newest].index;
            let label = label(self.content(disk, place)?).filter(|_| is_recent)?;
            let earlier = entries[..entries.partition_point(|own| own < number)].last();
            Some(OldEntry {
                tile: Tile::one(place.index, Some(label), TileState::Overwritten),
                record: self.start(place),
                after: earlier.map_or(0, |own| self.places[*own].index),
            })
        })
    }

    /// Like [`Log::tiles`] for the first records, but reads only the newest of them.
    fn synced_tiles(&self, disk: &Disk, synced: &[KnownRecord], mut row: Row) -> Vec<Tile> {
        let entries =
            &self.entries[..self.entries.partition_point(|number| *number < synced.len())];
        // An entry that only an unsynced record overwrites still survives a power cut.
        if self.overwritten.last() > entries.last() {
            return self.tiles(disk, synced, row, &|_| TileState::Plain);
        }
        let place = |at: usize| &synced[entries[at]];
        let read = |at| label(self.content(disk, place(at))?);
        row.prepend_all(0..entries.len(), TileState::Plain, &|at| place(at).index, &read);
        row.tiles()
    }

    /// Sorts the entries of these records into tiles, without those that a later record overwrites.
    fn tiles(
        &self,
        disk: &Disk,
        records: &[KnownRecord],
        mut row: Row,
        state: &dyn Fn(&KnownRecord) -> TileState,
    ) -> Vec<Tile> {
        let mut next = u64::MAX;
        for place in records.iter().rev() {
            if (1..next).contains(&place.index) {
                row.prepend(place.index, state(place), || label(self.content(disk, place)?));
                next = place.index;
            }
        }
        row.tiles()
    }

    /// Sorts the entries after the first damaged record into tiles.
    fn after_damage(&self, disk: &Disk) -> Vec<Tile> {
        let later = self.first_damaged.map_or(&[][..], |first| &self.places[first + 1..]);
        let entries: Vec<_> = later.iter().filter(|place| place.kind == TickKind::Entry).collect();
        let synced =
            entries.iter().rposition(|place| self.survives(disk, place)).map_or(0, |last| last + 1);
        // The scan notes no index after the damage, so each record tells its own.
        let index = |at: usize| self.entry(disk, entries[at]).map_or(0, |entry| entry.index);
        let read = |at: usize| label(self.content(disk, entries[at])?);
        let mut row = Row::default();
        row.prepend_all(synced..entries.len(), TileState::Unsynced, &index, &read);
        row.prepend_all(0..synced, TileState::Plain, &index, &read);
        row.tiles()
    }

    /// Returns the segment and offset of the first damaged record, and the kind of damage.
    pub(super) fn damaged(&self, disk: &Disk) -> Option<((u64, u64), TileState)> {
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
