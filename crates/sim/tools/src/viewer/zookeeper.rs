//! Builds the views of a ZooKeeper server's transactions and log files. [`state`] has the in-memory state, and
//! [`ensemble`] has the ensemble-wide tables.

mod ensemble;
mod logs;
mod records;
mod sessions;
mod snapshots;
mod state;
pub(crate) mod storage;
mod summary;
mod tails;
mod tree_sample;
mod votes;

use ::zookeeper::txnlog::{EndKind, HEADER_BYTES, LogFile, Record, Records};
use ::zookeeper::{FileKind, Zxid};
use bytes::Bytes;
use disk::{Disk, FileId, Stamp};
use files::DataFile;
use files::report::{Field, Piece};
use ordered::Map;
use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine;
use sim::engine::zookeeper::layout::LOG_DIR;
use sim::machine::Machine;
use sim::view::{Inside, Query, Stage, WalRow, ZookeeperView};

use crate::viewer::engine::{Caches, ClusterState, Views};

pub(super) static VIEWS: Views = Views {
    refine_summary: summary::member,
    inside,
    storage: storage::READERS,
    stages: &[Stage::Load, Stage::Replay],
    logs: logs::READER,
};

/// A placeholder for a file's header.
const NO_HEADER: [u8; 16] = [0; 16];

/// Longest part of a record that a row shows.
const ROW_BYTES_MAX: u64 = 4_096;

/// The record positions of each server.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cache {
    logs: Map<Node, Log>,
    snapshots: Map<Node, snapshots::Cache>,
}

/// The record positions in one server's log. Only data appended since the last frame is scanned.
#[derive(Clone, Debug, Default)]
struct Log {
    files: Vec<KnownFile>,
    /// All records: file headers, transactions, damage, and the transactions after damage.
    places: Vec<TxnPosition>,
    /// The transactions that a server reads.
    transactions: Vec<TxnPosition>,
    /// Where a server stops reading a file although more was written to it, and why; in file order.
    stops: Vec<(TxnPosition, EndKind)>,
}

/// A log file.
#[derive(Clone, Debug)]
struct KnownFile {
    name: String,
    first: Zxid,
    file: FileId,
    is_name_synced: bool,
    /// The offset of the file's next record.
    end: u64,
    /// The contents that were scanned.
    stamp: Stamp,
}

/// A record's position.
#[derive(Clone, Copy, Debug)]
struct TxnPosition {
    part: usize,
    offset: u64,
    length: u64,
    /// None for a file's header, and for damage.
    zxid: Option<Zxid>,
}

impl TxnPosition {
    fn start(&self) -> (usize, u64) {
        (self.part, self.offset)
    }
}

/// Builds a server's current view. A server that is not running has only the log on its disk.
pub(super) fn inside(
    caches: &mut Caches,
    cluster: &ClusterState<'_>,
    machine: &Machine,
    query: &Query,
) -> Inside {
    let has_sheets = query.has_sheets && cluster.machines.len() > 1;
    let ensemble = if has_sheets {
        ensemble::sheets(&mut caches.zookeeper, cluster, machine)
    } else {
        Vec::new()
    };
    let log = caches.zookeeper.logs.get_or_default(machine.node());
    log.follow(&machine.disk);
    let server = machine.server().map(engine::Server::zookeeper);
    let view = server.map(|server| server.server().view());
    let inside = ZookeeperView {
        tree: view.map_or_default(|view| state::tree(view, query)),
        sessions: sessions::view(cluster),
        snapshots: view.map_or_default(|view| state::snapshots(&machine.disk, view, log)),
        ensemble,
    };
    Inside::Zookeeper(inside)
}

fn number(zxid: Zxid) -> u64 {
    zxid.0.cast_unsigned()
}

impl Log {
    /// Reads what was appended since the last call, or everything again if a scanned byte has changed.
    fn follow(&mut self, disk: &Disk) {
        let found = parts(disk);
        let is_same = |(at, (known, found)): (usize, (&KnownFile, &KnownFile))| {
            let is_last = at + 1 == self.files.len();
            (&known.name, known.file) == (&found.name, found.file)
                && (is_last && known.stamp.starts_like(&found.stamp, known.end)
                    || known.stamp == found.stamp)
        };
        if self.files.len() > found.len() || !self.files.iter().zip(&found).enumerate().all(is_same)
        {
            *self = Log::default();
        }
        for (at, part) in found.into_iter().enumerate() {
            match self.files.get_mut(at) {
                Some(known) => *known = KnownFile { end: known.end, ..part },
                None => self.files.push(part),
            }
            if at + 1 >= self.files.len() {
                self.read_on(disk, at);
            }
        }
    }

    fn read_on(&mut self, disk: &Disk, part: usize) {
        let KnownFile { file, end, .. } = &mut self.files[part];
        let written = disk.data_end(*file);
        if *end == 0 && written >= HEADER_BYTES {
            *end = HEADER_BYTES;
            let place = TxnPosition { part, offset: 0, length: HEADER_BYTES, zxid: None };
            let bytes = disk.read_range(*file, 0..HEADER_BYTES).unwrap_or_default();
            self.places.push(place);
            self.stops.extend(bad_magic(&bytes).map(|kind| (place, kind)));
        }
        // Damage at the end of a file may be a record that was being written, so it is read again.
        let is_open = |place: &TxnPosition| place.start() >= (part, *end);
        self.places.pop_if(|place| is_open(place));
        self.stops.pop_if(|(place, _)| is_open(place));
        let (start, log) = self.files[part].rest(disk);
        let mut records = Records::from(&log, HEADER_BYTES).peekable();
        while let Some(Record { offset, length, what, .. }) = records.next() {
            let offset = start + offset - HEADER_BYTES;
            let is_closed = what.is_ok() || records.peek().is_some();
            // Without a length of its own, the last damage would include all preallocated zeros.
            let is_measured = is_closed || what.as_ref().is_err_and(|kind| kind.length().is_some());
            let length =
                if is_measured { length } else { length.min(written.saturating_sub(offset)) };
            let zxid = what.as_ref().ok().map(|logged| logged.header.zxid);
            if is_closed {
                self.files[part].end = offset + length;
            }
            let place = TxnPosition { part, offset, length, zxid };
            self.push(place, what.err().map(|kind| self.classified(disk, &place, kind)));
        }
    }

    /// Tells a last record that is torn before its length from zeros that hide later data. A server reads both as length 0.
    fn classified(&self, disk: &Disk, place: &TxnPosition, kind: EndKind) -> EndKind {
        const CHECKSUM_BYTES: usize = 8;
        let part = &self.files[place.part];
        let has_only_checksum = || {
            let bytes = disk.read_range(part.file, place.offset..place.offset + place.length);
            bytes.is_ok_and(|bytes| bytes.iter().skip(CHECKSUM_BYTES).all(|byte| *byte == 0))
        };
        let is_cut = kind == EndKind::Zeros && place.offset >= part.end && has_only_checksum();
        if is_cut { EndKind::Cut { length: None } } else { kind }
    }

    fn push(&mut self, place: TxnPosition, damage: Option<EndKind>) {
        self.places.push(place);
        if self.stops.last().is_some_and(|(stop, _)| stop.part == place.part) {
            return;
        }
        match damage {
            Some(kind) => self.stops.push((place, kind)),
            None => self.transactions.push(place),
        }
    }

    fn survives(&self, disk: &Disk, place: &TxnPosition) -> bool {
        let part = &self.files[place.part];
        part.is_name_synced && disk.is_durable(part.file, place.offset..place.offset + place.length)
    }

    fn record<T>(
        &self,
        disk: &Disk,
        place: &TxnPosition,
        read: impl FnOnce(&Record<'_>) -> T,
    ) -> Option<T> {
        let part = &self.files[place.part];
        let bytes = disk.read_range(part.file, place.offset..place.offset + place.length).ok()?;
        let log = part.log(&bytes, place.length);
        // A reader finds no record in bytes that are all zeros.
        let zeros = || Record {
            log: &log,
            offset: HEADER_BYTES,
            length: place.length,
            what: Err(EndKind::Zeros),
            is_reached: true,
        };
        let mut record = Records::from(&log, HEADER_BYTES).next().unwrap_or_else(zeros);
        record.what = record.what.map_err(|kind| self.classified(disk, place, kind));
        Some(read(&record))
    }

    /// The number of a transaction's record, or of the damage in its place.
    fn number_of(&self, zxid: u64) -> Option<usize> {
        let is_before = |place: &TxnPosition| place.zxid.is_some_and(|found| number(found) < zxid);
        let before =
            self.transactions.iter().rfind(|place| is_before(place)).map(TxnPosition::start);
        let is_it = |place: &TxnPosition| place.offset > 0 && Some(place.start()) > before;
        let found = self.places.iter().position(is_it)?;
        self.places[found].zxid.is_none_or(|found| number(found) == zxid).then_some(found)
    }

    /// The number of the record that contains this file offset, or of the newest record.
    fn number(&self, byte: Option<(u64, u64)>) -> Option<usize> {
        let begins = |place: &TxnPosition| (number(self.files[place.part].first), place.offset);
        let up_to = |byte| self.places.partition_point(|place| begins(place) <= byte).max(1);
        byte.map_or(self.places.len(), up_to).min(self.places.len()).checked_sub(1)
    }

    fn row(&self, disk: &Disk, place: &TxnPosition) -> Option<WalRow> {
        let part = &self.files[place.part];
        let range = place.offset..place.offset + place.length;
        let shown = place.offset..range.end.min(place.offset + ROW_BYTES_MAX);
        let bytes = disk.read_range(part.file, shown).ok()?;
        if place.offset == 0 {
            let (segment, synced) = (number(part.first), self.survives(disk, place));
            return Some(WalRow {
                segment,
                synced,
                is_header: true,
                piece: header(bytes),
                ..WalRow::default()
            });
        }
        let crc = bytes.get(4..8).and_then(|crc| crc.try_into().ok()).map_or(0, u32::from_be_bytes);
        self.record(disk, place, |record| {
            let (kind, summary) = describe(record);
            // The record was read as if it were the first one of its file.
            let place_of = |at: u64| at - HEADER_BYTES + place.offset;
            let fields = record.fields().into_iter().map(|field| Field {
                start: place_of(field.start),
                end: place_of(field.end),
                ..field
            });
            let is_after_stop = |(stop, _): &(TxnPosition, _)| {
                stop.part == place.part && stop.offset < place.offset
            };
            let damage = match record.what {
                Err(_) => Some(summary.clone()),
                Ok(_) if self.stops.iter().any(is_after_stop) => {
                    Some(say!("A server stops reading before this record: {summary}"))
                }
                Ok(_) => None,
            };
            WalRow {
                segment: number(part.first),
                index: place.zxid.map(number),
                term: place.zxid.map(|zxid| zxid.epoch().cast_unsigned()),
                crc,
                crc_ok: record.what.is_ok(),
                chain: None,
                is_header: false,
                is_torn: record.what.as_ref().is_err_and(is_torn),
                synced: self.survives(disk, place),
                piece: Piece {
                    offset: place.offset,
                    length: place.length,
                    kind,
                    summary,
                    damage,
                    bytes,
                    fields: fields.collect(),
                    ..Piece::default()
                },
            }
        })
    }
}

impl KnownFile {
    /// Wraps bytes from any part of the file as a separate file, after a placeholder header.
    fn log(&self, bytes: &[u8], length: u64) -> LogFile {
        let bytes = Bytes::from([&NO_HEADER, bytes].concat());
        let file = DataFile::new(self.name.as_str(), bytes, HEADER_BYTES + length);
        LogFile { zxid: self.first, file }
    }

    /// Reads the data after the known records. Also returns its start offset.
    fn rest(&self, disk: &Disk) -> (u64, LogFile) {
        let start = self.end.max(HEADER_BYTES);
        let end = disk.data_end(self.file).max(start);
        let bytes = disk.read_range(self.file, start..end).unwrap_or_default();
        let length = disk.len(self.file).saturating_sub(start);
        (start, self.log(&bytes, length))
    }
}

/// The log's files on a disk, in the order of their transactions.
fn parts(disk: &Disk) -> Vec<KnownFile> {
    let entries = disk.list(LOG_DIR).unwrap_or_default();
    let mut parts: Vec<KnownFile> = entries
        .iter()
        .filter_map(|entry| {
            let first = FileKind::Log.zxid(&entry.name)?;
            let path = format!("{LOG_DIR}/{}", entry.name);
            let (file, is_name_synced) = (disk.open(&path).ok()?, disk.is_name_durable(&path));
            let stamp = disk.stamp(file);
            Some(KnownFile { name: entry.name.clone(), first, file, is_name_synced, end: 0, stamp })
        })
        .collect();
    ordered::sort_by_key(&mut parts, |part| part.first);
    parts
}

/// Returns why a server reads no record of a file that starts with these bytes.
fn bad_magic(bytes: &[u8]) -> Option<EndKind> {
    let magic = bytes.first_chunk().filter(|magic| *magic != b"ZKLG")?;
    Some(EndKind::Magic(i32::from_be_bytes(*magic)))
}

/// Names the fields of a `FileHeader`.
fn header(bytes: Vec<u8>) -> Piece {
    let number = |name, from: u8, to: u8| {
        let digits = &bytes[from.into()..to.into()];
        let value = digits.iter().fold(0, |value, byte| value << 8 | u64::from(*byte));
        Field::new(name, from.into()..to.into()).number(Some(value))
    };
    let damage = bad_magic(&bytes).as_ref().map(why);
    let magic = Field { ok: Some(damage.is_none()), ..Field::new("magic", 0..4) };
    let fields = vec![magic.text_of(&bytes[..4]), number("version", 4, 8), number("dbid", 8, 16)];
    let (kind, summary) = ("header".to_owned(), say!("FileHeader: no checksum covers it"));
    Piece { length: HEADER_BYTES, kind, summary, damage, bytes, fields, ..Piece::default() }
}

fn is_torn(kind: &EndKind) -> bool {
    matches!(kind, EndKind::Cut { .. } | EndKind::Partial { .. })
}

/// Returns a record's transaction type and a summary.
fn describe(record: &Record<'_>) -> (String, Phrase) {
    match &record.what {
        Ok(logged) => (logged.txn.name().to_owned(), logged.txn.to_string().into()),
        Err(kind @ EndKind::Zeros) => ("length 0".to_owned(), why(kind)),
        Err(kind) if is_torn(kind) => ("torn".to_owned(), why(kind)),
        Err(kind) => ("damaged".to_owned(), why(kind)),
    }
}

/// Describes damage. Zeros are damage only if something was written after them.
fn why(kind: &EndKind) -> Phrase {
    if *kind == EndKind::Zeros {
        return say!("a server treats length 0 as the end of the file, but more data follows");
    }
    if *kind == (EndKind::Cut { length: None }) {
        return say!("the record is torn before its length");
    }
    say!("{kind}")
}
