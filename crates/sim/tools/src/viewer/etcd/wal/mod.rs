//! Builds the WAL view from the current contents of the disk.
//!
//! Record positions are cached, so only data appended since the last frame is scanned. If any scanned byte has changed,
//! the scan starts over.

mod records;
mod tiles;

use files::checksum::crc32c_append;
use ordered::Map;
use phrase::{Phrase, say};
use std::ops::Range;

use bytes::Bytes;
use disk::{Disk, FileId, Stamp};
use etcd::proto::LoggedRequest;
use etcd::proto::{raftpb, walpb};
use etcd::snap::SnapName;
use etcd::wal::{Frame, FrameError, RecordKind, Segment, SegmentName, frame_at, record_fields};
use etcd_fields::masking::mask_record;
use files::report::Piece;
use prost::Message as _;
use sim::base::Node;
use sim::engine::etcd::wording::content_of;
use sim::engine::etcd::{LOG_DIR, SNAP_DIR, logged};
use sim::view::{Chain, Content, Entries, LogView, TickKind, WalRow};

pub(super) use self::tiles::fates;
use super::{flipped_rows, pages, revisions};
use crate::viewer::logs::damage;
use crate::viewer::runs::mark_tails;

/// Longest part of a frame that a row shows.
const ROW_BYTES_MAX: u64 = 4_096;

/// The record positions of each server.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cache {
    logs: Map<Node, Log>,
    pub(super) flipped_rows: flipped_rows::Cache,
    pub(super) pages: pages::Cache,
    pub(super) rows: revisions::Cache,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Log {
    /// The segments up to the first whose frames cannot be followed.
    segments: Vec<KnownSegment>,
    /// The number of all segments.
    files: usize,
    places: Vec<KnownRecord>,
    /// The checksum chain after the last record.
    crc: u32,
    damage: Option<Damage>,
    /// Whether that damage is a frame that ends after its file, which startup treats as torn.
    is_cut_short: bool,
    /// The number of the first record with a wrong checksum or an unknown type.
    first_damaged: Option<usize>,
    /// The numbers of the entries that no later record replaces, in ascending order.
    entries: Vec<usize>,
    /// The numbers of the entries that later records replace, in ascending order.
    overwritten: Vec<usize>,
    /// The snapshots that records name.
    snapshots: Vec<SnapName>,
    /// The terms of `entries`.
    terms: Entries,
    /// The commit index in the records before the first damaged one.
    committed: u64,
}

/// The place at which the frames of a segment cannot be followed.
#[derive(Clone, Debug)]
struct Damage {
    file: String,
    offset: u64,
}

#[derive(Clone, Debug)]
struct KnownSegment {
    name: SegmentName,
    file: FileId,
    is_name_synced: bool,
    /// The offset of the segment's next record.
    end: u64,
    /// The contents that were scanned.
    stamp: Stamp,
}

#[derive(Clone, Copy, Debug)]
struct KnownRecord {
    segment: usize,
    offset: u64,
    length: u64,
    /// The checksum chain before the record.
    chain: u32,
    kind: TickKind,
    /// The index of an entry; 0 for other records.
    index: u64,
}

impl Cache {
    /// Returns what an entry holds in the WAL that [`Cache::on_disk`] has read.
    pub(super) fn content(&self, node: Node, disk: &Disk, index: u64) -> Option<Content> {
        let log = self.logs.get(&node)?;
        log.content(disk, log.entry_at(index)?)
    }

    /// Describes the log in a server's files.
    pub(super) fn on_disk(&mut self, node: Node, disk: &Disk) -> LogView {
        let log = self.logs.get_or_default(node);
        log.follow(disk);
        let base = log.snapshot(disk).map_or_default(|name| (name.index, name.term));
        let mut entries = Entries { base, runs: log.terms.runs.clone() };
        let survives = |index, _| log.entry_at(index).is_some_and(|it| log.survives(disk, it));
        mark_tails(&mut entries, &survives, |run| run.is_synced = false);
        LogView {
            disk: entries,
            damage: log.damaged(disk).map(|(_, state)| damage(state)),
            purged_files: log.segments.first().map_or(0, |first| first.name.sequence),
            committed: log.committed,
            ..LogView::default()
        }
    }
}

fn is_readable(disk: &Disk, snapshot: SnapName) -> bool {
    let path = format!("{SNAP_DIR}/{snapshot}");
    let bytes = disk.open(&path).and_then(|file| disk.read_range(file, 0..disk.len(file)));
    bytes.is_ok_and(|bytes| etcd::snap::decode(&path, &bytes.into()).is_ok())
}

/// The segments on a disk, in order.
fn segments(disk: &Disk) -> Vec<KnownSegment> {
    let entries = disk.list(LOG_DIR).unwrap_or_default();
    entries
        .iter()
        .filter_map(|entry| {
            let name = SegmentName::parse(&entry.name)?;
            let path = format!("{LOG_DIR}/{}", entry.name);
            let file = disk.open(&path).ok()?;
            Some(KnownSegment {
                name,
                file,
                stamp: disk.stamp(file),
                is_name_synced: disk.is_name_durable(&path),
                end: 0,
            })
        })
        .collect()
}

impl KnownSegment {
    /// Reads the bytes from `offset` on as a separate segment. Offsets stay multiples of 8.
    fn tail(&self, disk: &Disk, offset: u64) -> Segment {
        let end = disk.data_end(self.file).max(offset);
        let bytes = disk.read_range(self.file, offset..end).unwrap_or_default();
        Segment::new(self.name, &Bytes::from(bytes), disk.len(self.file).saturating_sub(offset))
    }
}

impl Log {
    /// Continues scanning where it stopped, or starts over if the scanned data has changed.
    pub(super) fn follow(&mut self, disk: &Disk) {
        let found = segments(disk);
        if !self.is_still_there(&found) {
            *self = Log::default();
        }
        (self.damage, self.files) = (None, found.len());
        for (index, segment) in found.into_iter().enumerate() {
            // Without the rest of a segment, the checksums in later segments cannot be checked.
            if self.damage.is_some() {
                break;
            }
            match self.segments.get_mut(index) {
                Some(known) => *known = KnownSegment { end: known.end, ..segment },
                None => self.segments.push(segment),
            }
            if index + 1 >= self.segments.len() {
                self.read_on(disk, index);
            }
        }
    }

    /// Returns the snapshot that a startup would load: the newest that is committed and has a readable file.
    fn snapshot(&self, disk: &Disk) -> Option<SnapName> {
        let is_loaded = |name: &SnapName| name.index <= self.committed && is_readable(disk, *name);
        self.snapshots.iter().copied().rfind(is_loaded)
    }

    /// Finds the record of an entry that no later record replaces.
    fn entry_at(&self, index: u64) -> Option<&KnownRecord> {
        let index_of = |number: &usize| self.places[*number].index;
        let at = self.entries.binary_search_by_key(&index, index_of).ok()?;
        Some(&self.places[self.entries[at]])
    }

    /// Whether the segments are the same files, and no more has changed than the end of the last known one.
    fn is_still_there(&self, found: &[KnownSegment]) -> bool {
        let is_same = |(at, (known, found)): (usize, (&KnownSegment, &KnownSegment))| {
            let is_last = at + 1 == self.segments.len();
            (known.name, known.file) == (found.name, found.file)
                && (is_last && known.stamp.starts_like(&found.stamp, known.end)
                    || known.stamp == found.stamp)
        };
        self.segments.len() <= found.len()
            && self.segments.iter().zip(found).enumerate().all(is_same)
    }

    fn read_on(&mut self, disk: &Disk, index: usize) {
        let start = self.segments[index].end;
        let tail = self.segments[index].tail(disk, start);
        let mut at = 0;
        loop {
            let frame = match frame_at(&tail, at) {
                Ok(Some(frame)) => frame,
                Ok(None) => break,
                Err(error) => {
                    self.is_cut_short =
                        error == FrameError::UnexpectedEof && index + 1 == self.files;
                    self.damage = Some(Damage { file: tail.name.to_string(), offset: start + at });
                    break;
                }
            };
            let record = walpb::Record::decode(frame.record.clone()).unwrap_or_default();
            let (offset, length) = (start + at, frame.length());
            let crc = record.crc;
            let kind = tick_kind(&record);
            self.snapshots.extend(named_snapshot(&record));
            let (segment, chain) = (index, self.crc);
            let index = self.note(&record).unwrap_or_default();
            self.places.push(KnownRecord { segment, offset, length, chain, kind, index });
            self.crc = crc;
            at += length;
        }
        self.segments[index].end = start + at;
    }

    /// Notes the next record. Returns its index if it is an entry before any damage.
    fn note(&mut self, record: &walpb::Record) -> Option<u64> {
        let is_sound = is_chained(record, self.crc) && has_known_type(record);
        if !is_sound {
            self.first_damaged.get_or_insert(self.places.len());
        }
        let data = record.data.clone().filter(|_| self.first_damaged.is_none())?;
        match tick_kind(record) {
            TickKind::Entry => {
                let entry = raftpb::Entry::decode(data).ok()?;
                self.overwrite_from(entry.index);
                self.terms.append(entry.index, entry.term);
                return Some(entry.index);
            }
            TickKind::State => {
                self.committed = raftpb::HardState::decode(data).map_or(0, |state| state.commit);
            }
            TickKind::Other => {}
        }
        None
    }

    /// Notes the next record as an entry, which replaces the entries from its index on.
    fn overwrite_from(&mut self, index: u64) {
        let kept = self.entries.iter().rposition(|number| self.places[*number].index < index);
        let mut replaced = self.entries.split_off(kept.map_or(0, |last| last + 1));
        if !replaced.is_empty() {
            self.overwritten.append(&mut replaced);
            self.overwritten.sort_unstable();
        }
        self.entries.push(self.places.len());
    }

    /// The number of an entry's newest record, or of the damaged record that makes the entry unreadable.
    fn number_of(&self, index: u64) -> Option<usize> {
        let damaged = self.first_damaged.filter(|_| index > self.terms.last().0);
        let index_of = |number: &usize| self.places[*number].index;
        let current = self.entries.binary_search_by_key(&index, index_of).ok();
        let replaced =
            || self.overwritten.iter().copied().rfind(|number| index_of(number) == index);
        damaged.or(current.map(|at| self.entries[at])).or_else(replaced)
    }

    /// The number of the record that contains this segment offset, or of the newest record.
    fn number(&self, byte: Option<(u64, u64)>) -> Option<usize> {
        let begins =
            |place: &KnownRecord| (self.segments[place.segment].name.sequence, place.offset);
        // A purged record maps to the oldest remaining record.
        let up_to = |byte| self.places.partition_point(|place| begins(place) <= byte).max(1);
        byte.map_or(self.places.len(), up_to).min(self.places.len()).checked_sub(1)
    }

    fn survives(&self, disk: &Disk, place: &KnownRecord) -> bool {
        let segment = &self.segments[place.segment];
        segment.is_name_synced && disk.is_durable(segment.file, place.range())
    }

    fn frame(&self, disk: &Disk, place: &KnownRecord) -> Option<Bytes> {
        let file = self.segments.get(place.segment)?.file;
        let range = place.range();
        disk.read_range(file, range).ok().map(Bytes::from)
    }

    fn record(&self, disk: &Disk, place: &KnownRecord) -> Option<walpb::Record> {
        let frame = self.frame(disk, place)?;
        decode(&frame)
    }

    fn content(&self, disk: &Disk, place: &KnownRecord) -> Option<Content> {
        let entry = self.entry(disk, place)?;
        Some(content_of(entry.r#type, entry.term, &entry.data.unwrap_or_default()))
    }

    fn entry(&self, disk: &Disk, place: &KnownRecord) -> Option<raftpb::Entry> {
        raftpb::Entry::decode(self.record(disk, place)?.data?).ok()
    }

    /// Returns the commit index of a hard state.
    fn commit(&self, disk: &Disk, place: &KnownRecord) -> Option<u64> {
        let record = (place.kind == TickKind::State).then(|| self.record(disk, place))??;
        Some(raftpb::HardState::decode(record.data?).ok()?.commit)
    }

    /// `read` makes the row of the frame, as [`wal_row`] does.
    fn row(
        &self,
        disk: &Disk,
        place: &KnownRecord,
        read: fn(u64, u64, &Bytes, u32) -> WalRow,
    ) -> Option<WalRow> {
        let segment = &self.segments[place.segment];
        let frame = self.frame(disk, place)?;
        let synced = self.survives(disk, place);
        let mut row = read(segment.name.sequence, place.offset, &frame, place.chain);
        // Checksums are chained, so an intact record can fail its check because of the one before it.
        let first = self.first_damaged.map(|number| &self.places[number]);
        if first.is_some_and(|first| (first.segment, first.offset) == (place.segment, place.offset))
        {
            let is_last = place.segment + 1 == self.files;
            row.is_torn = is_last && framed(place.offset, &frame).has_zero_sector();
            mark_damage(
                &mut row.piece,
                row.is_torn,
                decode(&frame).as_ref().is_some_and(has_known_type),
            );
        }
        Some(WalRow { synced, ..row })
    }
}

/// Marks a damaged record. etcd truncates a torn record, and exits on any other damage.
fn mark_damage(piece: &mut Piece, is_torn: bool, is_readable: bool) {
    let (kind, damage) = if is_torn {
        ("torn", say!("Torn record: a sector is all zeros, so the checksum fails."))
    } else if is_readable {
        ("damaged", say!("Damaged record: its checksum is wrong."))
    } else {
        ("damaged", say!("Damaged record: not readable."))
    };
    (piece.kind, piece.damage) = (kind.to_owned(), Some(damage));
}

/// The checksum does not cover the type.
fn has_known_type(record: &walpb::Record) -> bool {
    RecordKind::from_number(record.r#type).is_some()
}

/// How a record is drawn.
pub fn tick_kind(record: &walpb::Record) -> TickKind {
    match RecordKind::from_number(record.r#type) {
        Some(RecordKind::Entry) => TickKind::Entry,
        Some(RecordKind::State) => TickKind::State,
        Some(RecordKind::Metadata | RecordKind::Crc | RecordKind::Snapshot) | None => {
            TickKind::Other
        }
    }
}

/// The snapshot that a record refers to. The empty snapshot record at the start of the log is ignored.
pub fn named_snapshot(record: &walpb::Record) -> Option<SnapName> {
    let is_mark = record.r#type == i64::from(RecordKind::Snapshot.number());
    let mark = walpb::Snapshot::decode(record.data.clone().filter(|_| is_mark)?).ok()?;
    (mark.index > 0).then_some(SnapName { term: mark.term, index: mark.index })
}

/// Builds a row from a record's frame. `chain` is the checksum of the preceding records, or 0 for the first record. Any
/// bytes produce a row, and unreadable parts are marked.
fn wal_row(segment: u64, offset: u64, frame: &Bytes, chain: u32) -> WalRow {
    let mut row = wal_row_without_fields(segment, offset, frame, chain);
    row.piece.fields = record_fields(&framed(offset, frame), Some(row.crc_ok));
    row
}

fn framed(offset: u64, frame: &Bytes) -> Frame {
    let body = frame.slice(FRAME_HEADER.min(frame.len())..);
    Frame { offset, record: body.slice(..record_bytes(frame)), body }
}

/// Like `wal_row`, for a caller that labels the bytes itself.
pub fn wal_row_without_fields(segment: u64, offset: u64, frame: &Bytes, chain: u32) -> WalRow {
    let record = decode(frame);
    let description =
        record.as_ref().map_or_else(RecordDescription::unreadable, RecordDescription::of);
    let shown = usize::try_from(ROW_BYTES_MAX).unwrap_or(usize::MAX).min(frame.len());
    WalRow {
        segment,
        index: description.index,
        term: description.term,
        is_header: false,
        crc: record.as_ref().map_or(0, |record| record.crc),
        crc_ok: record.as_ref().is_some_and(|record| is_chained(record, chain)),
        chain: record.map(|record| Chain { before: chain, computed: continued(&record, chain) }),
        synced: true,
        is_torn: false,
        piece: Piece {
            offset,
            length: frame.len() as u64,
            kind: description.kind,
            summary: description.summary,
            bytes: frame[..shown].to_vec(),
            ..Piece::default()
        },
    }
}

/// Masks the Secrets, passwords, hashes and tokens in the row of a frame.
pub fn mask_row(row: &mut WalRow, frame: &Bytes) {
    let piece = &mut row.piece;
    if decode(frame).is_none() {
        return piece.mask_unparsed(FRAME_HEADER);
    }
    let request = match mask_record(piece, &framed(piece.offset, frame), row.crc_ok) {
        Some(LoggedRequest::V3(request)) => request.encode_to_vec(),
        Some(LoggedRequest::V2(request)) => request.encode_to_vec(),
        Some(LoggedRequest::Empty) | None => return,
    };
    piece.summary = logged(raftpb::EntryType::EntryNormal.into(), Some(&request.into())).1;
}

const FRAME_HEADER: usize = 8;

impl KnownRecord {
    fn range(&self) -> Range<u64> {
        self.offset..self.offset + self.length
    }
}

/// The record length in a frame's header, limited to the bytes available.
fn record_bytes(frame: &[u8]) -> usize {
    let Some(header) = frame.first_chunk::<FRAME_HEADER>() else { return 0 };
    let stated = u64::from_le_bytes(*header) & ((1 << 56) - 1);
    usize::try_from(stated).unwrap_or(usize::MAX).min(frame.len() - FRAME_HEADER)
}

fn decode(frame: &[u8]) -> Option<walpb::Record> {
    let record = frame.get(FRAME_HEADER..FRAME_HEADER + record_bytes(frame))?;
    walpb::Record::decode(record).ok()
}

fn is_chained(record: &walpb::Record, chain: u32) -> bool {
    continued(record, chain) == record.crc
}

/// Returns the checksum that a record must store. A segment's first record repeats the checksum before it.
fn continued(record: &walpb::Record, chain: u32) -> u32 {
    if record.r#type == i64::from(RecordKind::Crc.number()) {
        return if chain == 0 { record.crc } else { chain };
    }
    crc32c_append(chain, record.data.as_deref().unwrap_or_default())
}

/// The description of a record.
struct RecordDescription {
    kind: String,
    index: Option<u64>,
    term: Option<u64>,
    summary: Phrase,
}

impl RecordDescription {
    fn unreadable() -> RecordDescription {
        RecordDescription {
            kind: "?".into(),
            index: None,
            term: None,
            summary: say!("not readable"),
        }
    }

    fn of(record: &walpb::Record) -> RecordDescription {
        let data = record.data.clone().unwrap_or_default();
        let kind = RecordKind::from_number(record.r#type);
        let description = match kind {
            Some(RecordKind::Entry) => RecordDescription::of_entry(data),
            Some(RecordKind::State) => RecordDescription::of_state(data),
            Some(RecordKind::Snapshot) => RecordDescription::of_snapshot(data),
            Some(RecordKind::Metadata) => RecordDescription::of_metadata(data),
            Some(RecordKind::Crc) => {
                Some(RecordDescription::new(None, None, say!("running checksum")))
            }
            None => None,
        };
        let kind =
            kind.map_or_else(|| format!("type {}", record.r#type), |kind| kind.as_str().into());
        RecordDescription { kind, ..description.unwrap_or_else(RecordDescription::unreadable) }
    }

    fn new(index: Option<u64>, term: Option<u64>, summary: Phrase) -> RecordDescription {
        RecordDescription { kind: String::new(), index, term, summary }
    }

    fn of_entry(data: Bytes) -> Option<RecordDescription> {
        let entry = raftpb::Entry::decode(data).ok()?;
        let (index, term) = (entry.index, entry.term);
        let summary = logged(entry.r#type, entry.data.as_ref()).1;
        Some(RecordDescription::new(Some(index), Some(term), summary))
    }

    fn of_state(data: Bytes) -> Option<RecordDescription> {
        let raftpb::HardState { term, vote, commit } = raftpb::HardState::decode(data).ok()?;
        let summary = match vote {
            0 => say!("term {term}, no vote, commit {commit}"),
            _ => say!("term {term}, vote {vote:x}, commit {commit}"),
        };
        Some(RecordDescription::new(None, Some(term), summary))
    }

    fn of_snapshot(data: Bytes) -> Option<RecordDescription> {
        let mark = walpb::Snapshot::decode(data).ok()?;
        let summary = say!("snapshot at index {} (term {})", mark.index, mark.term);
        Some(RecordDescription::new(Some(mark.index), Some(mark.term), summary))
    }

    fn of_metadata(data: Bytes) -> Option<RecordDescription> {
        let metadata = etcd::proto::etcdserverpb::Metadata::decode(data).ok()?;
        let summary = say!("member {:x} of {:x}", metadata.node_id, metadata.cluster_id);
        Some(RecordDescription::new(None, None, summary))
    }
}
