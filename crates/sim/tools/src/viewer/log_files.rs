//! Describes log files as bars of records, for both engines.
//!
//! An engine lists its records through [`Records`]. Only the records that stand out are read from the disk.

use std::ops::Range;

use disk::{Disk, FileId};
use sim::view::{
    DiskLog, Label, LogFile, Opened, OpenedRecord, RecordSlice, Stage, TickKind, TileState, WalRow,
};

use super::readers::{Subject, is_by_hand};

/// The most records on each side of the selected record.
const NEIGHBORS: usize = 4;

/// Where a record is.
#[derive(Clone, Copy)]
pub(super) struct Location {
    /// The position of its file.
    pub(super) file: usize,
    pub(super) offset: u64,
    pub(super) length: u64,
    /// Its index or zxid, if it is an entry.
    pub(super) index: Option<u64>,
}

/// The records of a log in file order, numbered from 0.
pub(super) trait Records {
    /// Returns each file's name, sequence number and ID, and the numbers of its records.
    fn files(&self) -> Vec<(String, u64, FileId, Range<usize>)>;

    fn location(&self, number: usize) -> Location;

    /// Returns the gapless runs of the entries that a startup reads from the file at a position.
    fn runs(&self, file: usize) -> Vec<(u64, u64)>;

    /// Whether a record and the name of its file survive a power cut.
    fn is_synced(&self, disk: &Disk, number: usize) -> bool;

    /// Reads a record's bytes and fields.
    fn read(&self, disk: &Disk, number: usize) -> Option<WalRow>;

    /// Masks the Secrets, passwords and hashes in the row of a record. Fails if the record cannot be read.
    fn mask(&self, disk: &Disk, number: usize, row: &mut WalRow) -> Option<()>;

    fn label(&self, disk: &Disk, number: usize) -> Option<Label>;

    /// Returns which Raft message a record has.
    fn kind(&self, _number: usize) -> TickKind {
        TickKind::Other
    }

    /// Returns the numbers of the entries that later records replace, in ascending order.
    fn overwritten(&self) -> &[usize] {
        &[]
    }

    /// Returns the numbers of the records at which a startup stops reading a file.
    fn stops(&self) -> Vec<usize>;

    /// Finds the record of an entry, or the damage in its place.
    fn of_entry(&self, index: u64) -> Option<usize>;

    /// Finds the record at a sequence number and an offset, or else the last record.
    fn at_byte(&self, byte: Option<(u64, u64)>) -> Option<usize>;
}

/// Returns the positions at which a tile must end, so that the newest files can be drawn above their entries.
pub(super) fn file_ends(records: &dyn Records) -> Vec<u64> {
    let ends =
        (0..records.files().len()).rev().filter_map(|file| Some(records.runs(file).last()?.1));
    ends.take(LogFile::HEADINGS).collect()
}

/// Adds the files and the selected record to a log that has its tiles.
pub(super) fn complete(
    wal: &mut DiskLog,
    records: &dyn Records,
    subject: &Subject<'_>,
    disk: &Disk,
) {
    let reader = Reader { records, disk };
    wal.files = (0..).zip(records.files()).map(|(at, file)| reader.file(at, file)).collect();
    for number in notable(wal, records, subject) {
        wal.files[records.location(number).file].slices.extend(reader.slice(number));
    }
    let covered = wal.snapshot.and_then(|index| records.of_entry(index));
    if let Some(last) =
        covered.map(|number| records.location(number)).filter(|last| last.index == wal.snapshot)
    {
        wal.files[last.file].replay_from = Some(last.offset + last.length);
    }
    if subject.query.opened == Some(Opened::Log) {
        wal.opened = selected(wal, records, subject)
            .and_then(|number| reader.open(wal, subject, number))
            .map(Box::new);
    }
}

/// Returns the numbers of the records that stand out.
fn notable(wal: &DiskLog, records: &dyn Records, subject: &Subject<'_>) -> Vec<usize> {
    let tiles = wal.synced.iter().chain(&wal.unsynced);
    let newest =
        tiles.filter(|tile| tile.label.as_ref().is_some_and(is_by_hand)).map(|tile| tile.last);
    let followed = subject.writes.iter().filter_map(|write| Some(write.entry?.0));
    let mut numbers: Vec<usize> =
        newest.chain(followed).filter_map(|index| records.of_entry(index)).collect();
    numbers.extend(records.overwritten().iter().rev().take(NEIGHBORS));
    numbers.extend(records.stops());
    numbers.sort_unstable();
    numbers.dedup();
    numbers
}

/// Without a choice, this is the damaged record, the last record of a replay, or the newest entry.
fn selected(wal: &DiskLog, records: &dyn Records, subject: &Subject<'_>) -> Option<usize> {
    if subject.query.record.is_some() {
        return records.at_byte(subject.query.record);
    }
    // The unsynced records can be in an older file.
    let ends = wal.synced.last().into_iter().chain(wal.unsynced.last());
    let entry = ends.max_by_key(|tile| records.of_entry(tile.last));
    let newest = wal.damaged.as_ref().or(entry.filter(|_| subject.stage() != Some(Stage::Replay)));
    let mut entries = subject.query.entry.into_iter().chain(newest.map(|tile| tile.last));
    entries.find_map(|index| records.of_entry(index)).or_else(|| records.at_byte(None))
}

struct Reader<'a> {
    records: &'a dyn Records,
    disk: &'a Disk,
}

impl Reader<'_> {
    fn file(
        &self,
        at: usize,
        (name, seq, id, numbers): (String, u64, FileId, Range<usize>),
    ) -> LogFile {
        let location = |number| self.records.location(number);
        let all = || numbers.clone().map(location);
        let end = |record: Location| record.offset + record.length;
        let synced = numbers
            .clone()
            .rfind(|number| self.records.is_synced(self.disk, *number))
            .map(location);
        let length = (all().next_back().map_or(0, end), self.disk.len(id));
        LogFile {
            synced_bytes: synced.map_or(0, end),
            entries: self.records.runs(at),
            ..LogFile::synced((name, seq), length, all().map(|record| record.offset))
        }
    }

    fn slice(&self, number: usize) -> Option<RecordSlice> {
        let Location { offset, length, index, .. } = self.records.location(number);
        let row = self.records.read(self.disk, number)?;
        let state = match () {
            () if row.is_torn => TileState::Torn,
            // No checksum covers a file's header or a record's type.
            () if self.records.stops().contains(&number) => TileState::Corrupt,
            () if !row.crc_ok && !row.is_header => TileState::Corrupt,
            () if self.records.overwritten().binary_search(&number).is_ok() => {
                TileState::Overwritten
            }
            () if !row.synced => TileState::Unsynced,
            () => TileState::Plain,
        };
        let label = self.records.label(self.disk, number).filter(|_| row.crc_ok);
        let chained = row.chain.map(|_| row.crc);
        Some(RecordSlice { offset, length, kind: row.piece.kind, index, label, state, chained })
    }

    fn open(&self, wal: &DiskLog, subject: &Subject<'_>, number: usize) -> Option<OpenedRecord> {
        let (records, last) = (self.records, self.records.at_byte(None)?);
        let around = number.saturating_sub(NEIGHBORS)..=last.min(number + NEIGHBORS);
        let nearby =
            around.filter(|other| records.location(*other).file == records.location(number).file);
        let address = |number: Option<usize>| {
            let record = records.location(number.filter(|number| *number <= last)?);
            Some((wal.files[record.file].seq, record.offset))
        };
        let mut row = records.read(self.disk, number)?;
        if subject.query.masks_secrets {
            records.mask(self.disk, number, &mut row)?;
        }
        let (_, _, file, _) = records.files()[records.location(number).file];
        Some(OpenedRecord {
            flipped: subject.flipped(self.disk, file, &row.piece),
            row,
            kind: records.kind(number),
            nearby: nearby.filter_map(|number| self.slice(number)).collect(),
            neighbors: [number.checked_sub(1), Some(number + 1)].map(address),
        })
    }
}
