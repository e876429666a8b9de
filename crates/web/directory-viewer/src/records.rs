//! An index of a log's records, which gives random access to any window of a long log.
//!
//! The index is built in one scan and takes 64 bytes per record. The scan matches `quorarium log`: after a checksum
//! mismatch it continues with the stored checksum, and after undecodable bytes it resumes where valid records follow
//! each other again. The skipped bytes form a row too.

use std::ops::Range;

use bytes::Bytes;
use etcd::proto::{raftpb, walpb};
use etcd::snap::SnapName;
use etcd::wal::record_fields;
use etcd::wal::{FRAME_HEADER_BYTES, FrameError, RecordKind, Segment, frame_at};
use etcd_datadir::{DataDir, DataFile, Piece, records_behind};
use phrase::say;
use prost::Message as _;
use sim::view::{LogFile, RecordSlice, TickKind, TileState, WalRow};
use sim_tools::viewer::etcd::{mask_row, named_snapshot, tick_kind, wal_row_without_fields};

use web_protocol::directory::{PIECE_BYTES, ROWS_MAX};

/// All records of a log.
#[derive(Debug, Default)]
pub struct RecordIndex {
    places: Vec<WalRecordLocation>,
    /// End of what was read, by segment.
    ends: Vec<u64>,
    /// The snapshots that records name.
    snapshots: Vec<SnapName>,
}

/// Number of segments drawn, which is at least as many as a window can span.
const SEGMENTS_DRAWN: usize = 8;
/// The most damaged places that a file's bar marks.
pub(super) const GAPS_DRAWN: usize = 16;

#[derive(Debug, Clone, Copy)]
struct WalRecordLocation {
    segment: u32,
    /// The CRC of the preceding records, or `None` after a gap.
    chain: Option<u32>,
    offset: u64,
    length: u64,
    /// Set if these bytes are not a valid record.
    gap: Option<Gap>,
    /// Raft index of an entry or a snapshot mark.
    index: Option<u64>,
    is_entry: bool,
}

/// Why bytes in a record's position are not a record.
#[derive(Debug, Clone, Copy)]
enum Gap {
    Frame(FrameError),
    Zeros,
}

impl RecordIndex {
    /// Scans all segments.
    pub fn of(directory: &DataDir) -> RecordIndex {
        let mut found = RecordIndex::default();
        let mut chain = Some(0);
        for (number, segment) in directory.segments().iter().enumerate() {
            let number =
                u32::try_from(number).expect("fewer segments than files, which are counted");
            let end = found.walk(number, segment, &mut chain);
            found.ends.push(end);
        }
        found
    }

    fn walk(&mut self, number: u32, segment: &Segment, chain: &mut Option<u32>) -> u64 {
        let (mut offset, mut budget) = (0, None);
        loop {
            let place = WalRecordLocation {
                segment: number,
                chain: *chain,
                offset,
                length: 0,
                gap: None,
                index: None,
                is_entry: false,
            };
            let gap = match frame_at(segment, offset) {
                Ok(Some(frame)) => {
                    let record = walpb::Record::decode(frame.record.clone()).ok();
                    let index = record.as_ref().and_then(raft_index);
                    let is_entry =
                        record.as_ref().is_some_and(|it| tick_kind(it) == TickKind::Entry);
                    self.places.push(WalRecordLocation {
                        length: frame.length(),
                        index,
                        is_entry,
                        ..place
                    });
                    self.snapshots.extend(record.as_ref().and_then(named_snapshot));
                    offset += frame.length();
                    let Some(record) = record else { return offset };
                    *chain = Some(record.crc);
                    continue;
                }
                Ok(None) => Gap::Zeros,
                Err(error) => Gap::Frame(error),
            };
            let next = records_behind(segment, offset, &mut budget);
            if next.is_none() && matches!(gap, Gap::Zeros) {
                return offset;
            }
            let length = next.unwrap_or(segment.len) - offset;
            self.places.push(WalRecordLocation { length, gap: Some(gap), ..place });
            let Some(next) = next else { return offset };
            (offset, *chain) = (next, None);
        }
    }

    /// Returns the number of records.
    pub fn len(&self) -> u64 {
        self.places.len() as u64
    }

    /// Returns whether the log has no records.
    pub fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    /// Returns a window's record numbers, clamped to the log.
    pub fn window(&self, first: u64, rows: u32) -> Range<u64> {
        let first = first.min(self.len());
        first..first.saturating_add(u64::from(rows.min(ROWS_MAX))).min(self.len())
    }

    /// The record that holds a byte of a segment.
    pub fn at(&self, directory: &DataDir, file: &str, offset: u64) -> Option<u64> {
        let name = file.rsplit('/').next()?;
        let named = |segment: &Segment| segment.name.to_string() == name;
        self.holding(directory.segments().iter().position(named)?, offset)
    }

    /// Finds the record that contains a byte, given the segment's sequence number.
    pub fn in_segment(&self, directory: &DataDir, sequence: u64, offset: u64) -> Option<u64> {
        let is_it = |segment: &Segment| segment.name.sequence == sequence;
        self.holding(directory.segments().iter().position(is_it)?, offset)
    }

    fn holding(&self, segment: usize, offset: u64) -> Option<u64> {
        let segment = u32::try_from(segment).ok()?;
        let before = |place: &WalRecordLocation| (place.segment, place.offset) <= (segment, offset);
        let number = self.places.partition_point(before).checked_sub(1)?;
        let place = self.places[number];
        let holds = place.segment == segment && offset < place.offset.saturating_add(place.length);
        holds.then_some(number as u64)
    }

    /// The first entry or snapshot mark at that raft index or above.
    pub fn with_index(&self, index: u64) -> Option<u64> {
        let is_it = |place: &WalRecordLocation| place.index.is_some_and(|found| found >= index);
        self.places.iter().position(is_it).map(|number| number as u64)
    }

    /// Returns a record, or `None` past the end.
    pub fn row(&self, directory: &DataDir, number: u64) -> Option<WalRow> {
        let place = self.places.get(usize::try_from(number).ok()?)?;
        let segment = directory.segments().get(usize::try_from(place.segment).ok()?)?;
        if let Some(gap) = place.gap {
            return Some(no_record(segment, place, gap));
        }
        let frame = piece(segment, place.offset, place.length);
        let chain = place.chain.unwrap_or(0);
        let row = wal_row_without_fields(segment.name.sequence, place.offset, &frame, chain);
        let chain = place.chain.and(row.chain);
        Some(WalRow { crc_ok: row.crc_ok || place.chain.is_none(), chain, ..row })
    }

    /// Returns a record with its decoded fields.
    pub fn row_with_fields(&self, directory: &DataDir, number: u64) -> Option<WalRow> {
        let mut row = self.row(directory, number)?;
        let place = self.places.get(usize::try_from(number).ok()?)?;
        let segment = directory.segments().get(usize::try_from(place.segment).ok()?)?;
        if let Ok(Some(frame)) = frame_at(segment, place.offset) {
            row.piece.fields = record_fields(&frame, Some(row.crc_ok));
        }
        Some(row)
    }

    /// Masks the Secrets, passwords, hashes and tokens in the row of a record.
    pub fn mask(&self, directory: &DataDir, number: u64, row: &mut WalRow) {
        let place = usize::try_from(number).ok().and_then(|number| self.places.get(number));
        let Some(place) = place.filter(|place| place.gap.is_none()) else {
            return row.piece.mask_unparsed(0);
        };
        let segment = &directory.segments()[place.segment as usize];
        mask_row(row, &piece(segment, place.offset, place.length));
    }

    /// Returns the segments that contain a window of records, and their neighbors.
    pub fn files(&self, directory: &DataDir, window: &Range<u64>) -> Vec<LogFile> {
        let has_file = |name: &&SnapName| {
            let name = name.to_string();
            directory.files().iter().any(|file| file.path.ends_with(&name))
        };
        let snapshot = self.snapshots.iter().rfind(has_file).map(|name| name.index);
        self.drawn(window).map(|at| self.file(&directory.segments()[at], at, snapshot)).collect()
    }

    fn drawn(&self, window: &Range<u64>) -> Range<usize> {
        let segment = |number: u64| {
            let place = self.places.get(usize::try_from(number).unwrap_or(usize::MAX));
            place.map_or(0, |place| place.segment as usize)
        };
        let (first, last) = (segment(window.start), segment(window.end.saturating_sub(1)));
        let start = first.saturating_sub(SEGMENTS_DRAWN / 2);
        let start = start.min(self.ends.len().saturating_sub(SEGMENTS_DRAWN));
        start..(start + SEGMENTS_DRAWN).max(last + 1).min(self.ends.len())
    }

    /// Describes a segment. `snapshot` is the last entry of the newest snapshot.
    fn file(&self, segment: &Segment, at: usize, snapshot: Option<u64>) -> LogFile {
        let start = |number| self.places.partition_point(|it| (it.segment as usize) < number);
        let places = &self.places[start(at)..start(at + 1)];
        let entries = || places.iter().filter(|place| place.is_entry);
        let covered = entries().rfind(|place| snapshot.is_some() && place.index == snapshot);
        let gaps = places.iter().filter(|place| place.gap.is_some());
        LogFile {
            entries: LogFile::runs(entries().filter_map(|place| place.index)),
            slices: gaps.take(GAPS_DRAWN).map(|gap| damaged(gap.offset, gap.length)).collect(),
            replay_from: covered.map(|place| place.offset + place.length),
            ..LogFile::synced(
                (segment.name.to_string(), segment.name.sequence),
                (self.ends[at], segment.len),
                places.iter().map(|place| place.offset),
            )
        }
    }
}

/// Describes bytes of a log file that are no record.
pub(super) fn damaged(offset: u64, length: u64) -> RecordSlice {
    let (kind, state) = ("damaged".to_owned(), TileState::Corrupt);
    RecordSlice { offset, length, kind, index: None, label: None, state, chained: None }
}

fn raft_index(record: &walpb::Record) -> Option<u64> {
    let data = record.data.clone()?;
    match RecordKind::from_number(record.r#type)? {
        RecordKind::Entry => raftpb::Entry::decode(data).ok().map(|entry| entry.index),
        RecordKind::Snapshot => walpb::Snapshot::decode(data).ok().map(|mark| mark.index),
        RecordKind::Metadata | RecordKind::State | RecordKind::Crc => None,
    }
}

/// Builds the row for a gap, with its first bytes.
fn no_record(segment: &Segment, place: &WalRecordLocation, gap: Gap) -> WalRow {
    let bytes = piece(segment, place.offset, place.length.min(PIECE_BYTES.into())).to_vec();
    let summary = match gap {
        Gap::Zeros => say!("zeros: a server stops reading here"),
        Gap::Frame(FrameError::UnexpectedEof) => say!("the segment ends within this record"),
        Gap::Frame(FrameError::TooLarge { length }) => {
            say!("this record would have {length} bytes")
        }
    };
    let (offset, length, kind) = (place.offset, place.length, "damaged".to_owned());
    let piece = Piece { offset, length, kind, summary, bytes, ..Piece::default() };
    WalRow { segment: segment.name.sequence, synced: true, piece, ..WalRow::default() }
}

/// Reads bytes of a segment, at most up to its end.
fn piece(segment: &Segment, offset: u64, wanted: u64) -> Bytes {
    let wanted = wanted.min(segment.len.saturating_sub(offset));
    segment.range(offset, usize::try_from(wanted).expect("a frame or less"))
}

/// Reads bytes of any file.
pub(super) fn piece_of(file: &DataFile, offset: u64) -> Vec<u8> {
    let wanted = file.len().saturating_sub(offset).min(PIECE_BYTES.into());
    file.range(offset, wanted).unwrap_or_default().to_vec()
}

const _: () = assert!(FRAME_HEADER_BYTES == 8, "rows and frames agree on the header");
