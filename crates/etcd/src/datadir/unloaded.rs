//! Entries whose data stay in the log's files until they are needed.
//!
//! Nearly all bytes of a log are those of writes. A reader keeps such an entry without its data, and [`Unloaded`] keeps
//! the position of its record. Members, leases, users and compactions can be followed without loading anything.

use std::cell::Cell;

use bytes::Bytes;
use ordered::SharedMap;
use prost::Message as _;

use crate::proto::{raftpb, usual, walpb};
use crate::wal::{Position, RecordLimit, Segment, frame_within};

/// Where the data of entries are. The default has none: every entry is complete as it is.
#[derive(Debug, Clone, Default)]
pub(super) struct Unloaded {
    segments: Vec<Segment>,
    /// By index. As in the log, a later record replaces an earlier one.
    positions: SharedMap<u64, Position>,
    has_failed: Cell<bool>,
    is_copying: bool,
}

impl Unloaded {
    /// For entries of these segments, each of which goes through `unload` or `keep` in the order of the log.
    pub(super) fn new(segments: &[Segment]) -> Unloaded {
        Unloaded { segments: segments.to_vec(), ..Unloaded::default() }
    }

    /// Sets whether loaded data are copied. That saves memory where the log is read piece by piece, since a key that is
    /// kept would keep its whole piece, and wastes it where the log is in memory anyway.
    pub(super) fn copying(self, is_copying: bool) -> Unloaded {
        Unloaded { is_copying, ..self }
    }

    /// Takes the data from an entry.
    pub(super) fn unload(&mut self, entry: &mut raft::Entry, position: Position) {
        self.positions.insert(entry.index, position);
        entry.data = Bytes::new();
    }

    /// Leaves an entry its data.
    pub(super) fn keep(&mut self, entry: &mut raft::Entry) {
        self.positions.remove(&entry.index);
        detach(entry);
    }

    /// The complete entry, unless [`Unloaded::has_failed`] afterwards.
    pub(super) fn load(&self, entry: &raft::Entry) -> raft::Entry {
        let Some(position) = self.positions.get(&entry.index) else { return entry.clone() };
        let read =
            entry_at(&self.segments, *position).and_then(|read| raft::Entry::try_from(read).ok());
        let Some(mut read) = read.filter(|read| read.id() == entry.id()) else {
            self.has_failed.set(true);
            return entry.clone();
        };
        if self.is_copying {
            read.data = Bytes::copy_from_slice(&read.data);
        }
        read
    }

    /// The complete entries, one at a time.
    pub(super) fn load_each(
        &self,
        entries: &[raft::Entry],
    ) -> impl DoubleEndedIterator<Item = raft::Entry> {
        entries.iter().map(|entry| self.load(entry))
    }

    /// Whether an entry was no longer where it had been: the file has changed, or cannot be read any more.
    pub(super) fn has_failed(&self) -> bool {
        self.has_failed.get()
    }
}

/// Reads the entry of a record again that was found intact.
pub(super) fn entry_at(segments: &[Segment], position: Position) -> Option<raftpb::Entry> {
    let segment = segments.get(position.segment)?;
    let frame = frame_within(segment, position.offset, RecordLimit::RestOfFile).ok()??;
    let record = walpb::Record::decode(frame.record).ok()?;
    raftpb::Entry::decode(record.data.unwrap_or_default()).ok()
}

/// Copies the data of an entry between writes: a few shared bytes would keep a whole piece of the file in memory.
pub(super) fn detach(entry: &mut raft::Entry) {
    if !is_write(entry) {
        entry.data = Bytes::copy_from_slice(&entry.data);
    }
}

/// Whether an entry only puts or deletes keys, by the fields that a server writes first. A log may consist of little
/// else.
pub(super) fn is_write(entry: &raft::Entry) -> bool {
    const ID: u8 = 0x08;
    const PUT: u8 = 0x22;
    const DELETE_RANGE: u8 = 0x2a;
    const TXN: u8 = 0x32;
    let is_normal = entry.entry_type == raft::EntryType::Normal;
    let after_id = usual::number(&entry.data, ID).filter(|_| is_normal);
    after_id.is_some_and(|(_, rest)| matches!(rest.first(), Some(&(PUT | DELETE_RANGE | TXN))))
}
