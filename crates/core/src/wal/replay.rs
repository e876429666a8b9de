//! Replays WAL records to recover the hard state and entries that a server starts with.

use bytes::Bytes;
use prost::Message;

use super::{Decoder, Position, Record, RecordKind, ReplayedLog, Segment, SegmentName, WalError};
use crate::proto::raftpb::{self, ConfState};
use crate::proto::{usual, walpb};

/// A snapshot record in the WAL. It marks a snapshot that was taken or received, and identifies where a replay starts.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SnapshotMark {
    /// Last index that the snapshot includes, 0 for none.
    pub index: u64,
    /// Term of that index.
    pub term: u64,
    /// Members at that index; written since 3.5.
    pub conf_state: Option<ConfState>,
}

impl SnapshotMark {
    /// A mark without members, as 3.4 writes it.
    pub fn new(index: u64, term: u64) -> SnapshotMark {
        SnapshotMark { index, term, conf_state: None }
    }

    /// The mark of a snapshot, without its members.
    pub fn of(snapshot: &raft::Snapshot) -> SnapshotMark {
        SnapshotMark::new(snapshot.metadata.index, snapshot.metadata.term)
    }

    pub(crate) fn to_proto(&self) -> walpb::Snapshot {
        let conf_state = self.conf_state.clone();
        walpb::Snapshot { index: self.index, term: self.term, conf_state }
    }
}

/// How a replay handles a torn final record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReadMode {
    /// For tools: a torn record ends the log, and the starting snapshot's record must exist.
    Read,
    /// For a server that will append: a torn record is an error that must be repaired first.
    Write,
}

/// A record, and the state of the replay after it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordRead {
    /// The segment.
    pub segment: SegmentName,
    /// Where the record's frame begins.
    pub offset: u64,
    /// The frame's length in bytes.
    pub length: u64,
    /// The record type.
    pub kind: RecordKind,
    /// The last entry so far; `None` while there is none.
    pub last_index: Option<u64>,
    /// The hard state so far.
    pub hard_state: raft::HardState,
}

/// What a log holds from a snapshot on.
#[derive(Debug, Clone, PartialEq)]
pub struct Replay {
    /// Bytes of the `etcdserverpb.Metadata`, the same in all segments.
    pub metadata: Option<Bytes>,
    /// The last hard state in the WAL.
    pub hard_state: raft::HardState,
    /// The entries after the snapshot, without gaps, overwritten ones left out.
    pub entries: Vec<raft::Entry>,
    /// Where the log ends.
    pub end: Position,
    /// The final checksum, from which appending continues.
    pub crc: u32,
    /// The torn record that ended reading.
    pub torn: Option<WalError>,
}

/// Replays a WAL from a snapshot, like etcd's `ReadAll`.
///
/// Unlike in etcd up to 3.6 (issue 22442), an overwriting entry at or below the snapshot index also removes the entries
/// after it. So does a snapshot that was received over a conflicting log. Otherwise entries that were never committed
/// would reappear.
pub fn replay(
    segments: &[Segment],
    from: &SnapshotMark,
    mode: ReadMode,
) -> Result<Replay, WalError> {
    read(segments, mode, Reader::new(segments, from), &mut |_| {})
}

/// Replays a WAL as released etcd versions do. Entries at or below the snapshot index and records of received snapshots
/// are skipped, along with the truncations that they imply. Entries that raft overwrote can therefore reappear (etcd
/// issue 22442).
pub fn replay_as_released(
    segments: &[Segment],
    from: &SnapshotMark,
    mode: ReadMode,
) -> Result<Replay, WalError> {
    let reader = Reader { skips_overwrites: true, ..Reader::new(segments, from) };
    read(segments, mode, reader, &mut |_| {})
}

/// Like [`replay`], but passes each entry through `change` first, for example to drop data that is not needed.
pub fn replay_changed(
    segments: &[Segment],
    from: &SnapshotMark,
    mode: ReadMode,
    change: &dyn Fn(&mut raft::Entry),
) -> Result<Replay, WalError> {
    let reader = Reader { change, ..Reader::new(segments, from) };
    read(segments, mode, reader, &mut |_| {})
}

/// Replays a WAL for a server that will append, with either overwrite behavior. Calls `note` after each record.
pub fn replay_noting(
    segments: &[Segment],
    from: &SnapshotMark,
    skips_overwrites: bool,
    note: &mut dyn FnMut(RecordRead),
) -> Result<Replay, WalError> {
    let reader = Reader { skips_overwrites, ..Reader::new(segments, from) };
    read(segments, ReadMode::Write, reader, note)
}

fn read(
    segments: &[Segment],
    mode: ReadMode,
    mut reader: Reader<'_>,
    note: &mut dyn FnMut(RecordRead),
) -> Result<Replay, WalError> {
    let mut decoder = Decoder::new(segments);
    let torn = loop {
        match decoder.next_record() {
            Ok(Some(record)) => {
                reader.take(&record)?;
                note(reader.after(&record));
            }
            Ok(None) => break None,
            Err(error) if error.is_torn() && mode == ReadMode::Read => break Some(error),
            Err(error) => return Err(error),
        }
    };
    if mode == ReadMode::Read && !reader.is_found {
        return Err(WalError::SnapshotNotFound { index: reader.from.index });
    }
    let (end, crc) = (decoder.end(), decoder.crc());
    let (metadata, hard_state) = (reader.metadata.take(), reader.hard_state);
    let entries = reader.entries_above_start();
    Ok(Replay { metadata, hard_state, entries, end, crc, torn })
}

struct Reader<'a> {
    segments: &'a [Segment],
    from: &'a SnapshotMark,
    is_found: bool,
    metadata: Option<Bytes>,
    hard_state: raft::HardState,
    replayed_log: ReplayedLog,
    /// Ignore entries at or below the starting snapshot, and the truncations that they imply.
    skips_overwrites: bool,
    /// Transforms each entry before it is stored.
    change: &'a dyn Fn(&mut raft::Entry),
}

impl<'a> Reader<'a> {
    fn new(segments: &'a [Segment], from: &'a SnapshotMark) -> Reader<'a> {
        let hard_state = raft::HardState::default();
        Reader {
            segments,
            from,
            is_found: false,
            metadata: None,
            hard_state,
            replayed_log: ReplayedLog::default(),
            skips_overwrites: false,
            change: &|_| {},
        }
    }

    fn take(&mut self, record: &Record) -> Result<(), WalError> {
        match record.kind {
            RecordKind::Metadata => self.take_metadata(record),
            RecordKind::Entry => self.take_entry(record),
            RecordKind::State => {
                let state: raftpb::HardState = self.decode(record, "raftpb.HardState")?;
                self.hard_state = state.into();
                self.replayed_log.take_commit(self.hard_state.commit);
                Ok(())
            }
            RecordKind::Snapshot => self.take_snapshot(record),
            RecordKind::Crc => Ok(()),
        }
    }

    fn after(&self, record: &Record) -> RecordRead {
        let Position { segment, offset } = record.position;
        RecordRead {
            segment: self.segments[segment].name,
            offset,
            length: record.length,
            kind: record.kind,
            last_index: self.replayed_log.last_index(),
            hard_state: self.hard_state,
        }
    }

    fn take_metadata(&mut self, record: &Record) -> Result<(), WalError> {
        let metadata = record.data.clone().unwrap_or_default();
        if let Some(known) = self.metadata.as_ref().filter(|known| **known != metadata) {
            return Err(WalError::conflicting(self.place(record), &metadata, known));
        }
        self.metadata = Some(metadata);
        Ok(())
    }

    fn take_entry(&mut self, record: &Record) -> Result<(), WalError> {
        let mut entry = match record.data.as_ref().and_then(usual::entry) {
            Some(entry) => entry,
            None => self.decode_entry(record)?,
        };
        if self.skips_overwrites && entry.index <= self.from.index {
            return Ok(());
        }
        let is_start = entry.index <= self.from.index.saturating_add(1);
        if !is_start && !self.replayed_log.reaches(entry.index) {
            return Err(self.hole(record, entry.index));
        }
        (self.change)(&mut entry);
        self.replayed_log.take_entry(entry);
        Ok(())
    }

    fn decode_entry(&self, record: &Record) -> Result<raft::Entry, WalError> {
        let entry: raftpb::Entry = self.decode(record, "raftpb.Entry")?;
        raft::Entry::try_from(entry).map_err(|detail| {
            let (file, offset) = self.place(record);
            WalError::Malformed { file, offset, what: "raftpb.Entry", detail }
        })
    }

    fn hole(&self, record: &Record, index: u64) -> WalError {
        let (file, offset) = self.place(record);
        let last = self.replayed_log.last_index().unwrap_or(self.from.index);
        WalError::Hole { file, offset, index, last }
    }

    fn take_snapshot(&mut self, record: &Record) -> Result<(), WalError> {
        let mark: walpb::Snapshot = self.decode(record, "walpb.Snapshot")?;
        if mark.index == self.from.index {
            if mark.term != self.from.term {
                let (file, offset) = self.place(record);
                let (found, expected) = (mark.term, self.from.term);
                return Err(WalError::SnapshotMismatch { file, offset, found, expected });
            }
            self.is_found = true;
        }
        if !self.skips_overwrites {
            self.replayed_log.take_snapshot(mark.index, mark.term);
        }
        Ok(())
    }

    fn entries_above_start(self) -> Vec<raft::Entry> {
        let (index, mut log) = (self.from.index, self.replayed_log.into_entries());
        let below = log.partition_point(|entry| entry.index <= index);
        log.drain(..below);
        log
    }

    fn decode<M: Message + Default>(
        &self,
        record: &Record,
        what: &'static str,
    ) -> Result<M, WalError> {
        M::decode(record.data.clone().unwrap_or_default()).map_err(|error| {
            let (file, offset) = self.place(record);
            WalError::Malformed { file, offset, what, detail: error.to_string() }
        })
    }

    fn place(&self, record: &Record) -> (String, u64) {
        let Position { segment, offset } = record.position;
        (self.segments[segment].name.to_string(), offset)
    }
}

/// The snapshot records that a server may start from, which are at or below the commit index. Like etcd's
/// `ValidSnapshotEntries`, this reads all segments, so corruption in any segment stops startup.
pub fn valid_snapshots(segments: &[Segment]) -> Result<Vec<SnapshotMark>, WalError> {
    valid_snapshots_noting(segments, &mut |_, _| {})
}

/// Like [`valid_snapshots`], and calls `note` with the segment and offset of each intact record.
pub(super) fn valid_snapshots_noting(
    segments: &[Segment],
    note: &mut dyn FnMut(SegmentName, u64),
) -> Result<Vec<SnapshotMark>, WalError> {
    let mut decoder = Decoder::new(segments);
    let from = SnapshotMark::default();
    let mut reader = Reader::new(segments, &from);
    let mut marks: Vec<walpb::Snapshot> = Vec::new();
    loop {
        let record = match decoder.next_record() {
            Ok(Some(record)) => record,
            Err(error) if !error.is_torn() => return Err(error),
            Ok(None) | Err(_) => break,
        };
        if record.kind == RecordKind::Snapshot {
            marks.push(reader.decode(&record, "walpb.Snapshot")?);
        } else if record.kind == RecordKind::State {
            reader.take(&record)?;
        }
        note(segments[record.position.segment].name, record.position.offset);
    }
    marks.retain(|mark| mark.index <= reader.hard_state.commit);
    let mark = |mark: walpb::Snapshot| SnapshotMark {
        index: mark.index,
        term: mark.term,
        conf_state: mark.conf_state,
    };
    Ok(marks.into_iter().map(mark).collect())
}

/// Selects the segments needed to replay from a snapshot at `index`: the last segment that starts at or below `index`,
/// and all later segments. `names` must be sorted, and a gap in the selection is an error. As in etcd, a gap right
/// after segment 0 is not detected here, but it breaks the checksum chain.
pub fn select<'a>(
    directory: &str,
    names: &'a [SegmentName],
    index: u64,
) -> Result<&'a [SegmentName], WalError> {
    let not_found = || WalError::FileNotFound { directory: directory.into() };
    let start = names.iter().rposition(|name| name.first_index <= index).ok_or_else(not_found)?;
    let selected = &names[start..];
    let follows = |pair: &[SegmentName]| {
        pair[0].sequence == 0 || pair[0].sequence.checked_add(1) == Some(pair[1].sequence)
    };
    if selected.windows(2).all(follows) { Ok(selected) } else { Err(not_found()) }
}
