//! Loads the data of WAL entries on demand.
//!
//! Writes make up nearly all of a WAL. A reader keeps each write entry without its data, and [`Unloaded`] stores the
//! position of its record. Changes to members, leases, users and compactions can be followed without loading anything.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use ordered::SharedMap;
use prost::Message as _;

use etcd::proto::{raftpb, usual, walpb};
use etcd::wal::{Position, RecordLimit, Segment, frame_within};

/// The positions of unloaded entry data. The default value has none, so it returns entries unchanged.
#[derive(Debug, Clone, Default)]
pub(crate) struct Unloaded {
    segments: Vec<Segment>,
    /// By entry index. As in the WAL, a later record replaces an earlier record.
    positions: SharedMap<u64, Position>,
    /// Shared between clones, which read the same files.
    has_failed: Arc<AtomicBool>,
    is_copying: bool,
}

impl Unloaded {
    /// Every entry of `segments` must then go through `unload` or `keep`, in WAL order.
    pub(crate) fn new(segments: &[Segment]) -> Unloaded {
        Unloaded { segments: segments.to_vec(), ..Unloaded::default() }
    }

    /// Sets whether loaded data is copied. Copying saves memory if the WAL is read on demand, because a shared key
    /// would keep its whole chunk alive. It wastes memory if the WAL is already in memory.
    pub(crate) fn copying(self, is_copying: bool) -> Unloaded {
        Unloaded { is_copying, ..self }
    }

    /// Drops an entry's data and stores its position.
    pub(crate) fn unload(&mut self, entry: &mut raft::Entry, position: Position) {
        self.positions.insert(entry.index, position);
        entry.data = Bytes::new();
    }

    /// Keeps an entry's data in memory.
    pub(crate) fn keep(&mut self, entry: &mut raft::Entry) {
        self.positions.remove(&entry.index);
        detach(entry);
    }

    /// Returns the entry with its data. On failure, returns it unchanged and sets [`Unloaded::has_failed`].
    pub(crate) fn load(&self, entry: &raft::Entry) -> raft::Entry {
        let Some(position) = self.positions.get(&entry.index) else { return entry.clone() };
        let read =
            entry_at(&self.segments, *position).and_then(|read| raft::Entry::try_from(read).ok());
        let Some(mut read) = read.filter(|read| read.id() == entry.id()) else {
            self.has_failed.store(true, Ordering::Relaxed);
            return entry.clone();
        };
        if self.is_copying {
            read.data = Bytes::copy_from_slice(&read.data);
        }
        read
    }

    /// Loads the entries one at a time.
    pub(crate) fn load_each(
        &self,
        entries: &[raft::Entry],
    ) -> impl DoubleEndedIterator<Item = raft::Entry> {
        entries.iter().map(|entry| self.load(entry))
    }

    /// Whether a load has failed because the file changed or became unreadable.
    pub(crate) fn has_failed(&self) -> bool {
        self.has_failed.load(Ordering::Relaxed)
    }
}

/// Rereads the entry in a record that was found intact.
pub(crate) fn entry_at(segments: &[Segment], position: Position) -> Option<raftpb::Entry> {
    let segment = segments.get(position.segment)?;
    let frame = frame_within(segment, position.offset, RecordLimit::RestOfFile).ok()??;
    let record = walpb::Record::decode(frame.record).ok()?;
    raftpb::Entry::decode(record.data.unwrap_or_default()).ok()
}

/// Copies the data of an entry that is not a write, because a few shared bytes would keep a whole chunk in memory.
pub(crate) fn detach(entry: &mut raft::Entry) {
    if !is_write(entry) {
        entry.data = Bytes::copy_from_slice(&entry.data);
    }
}

/// Whether an entry is a put, deletion or transaction. Only the first two protobuf tags are read, because this runs for
/// every entry.
pub(crate) fn is_write(entry: &raft::Entry) -> bool {
    const ID: u8 = 0x08;
    const PUT: u8 = 0x22;
    const DELETE_RANGE: u8 = 0x2a;
    const TXN: u8 = 0x32;
    let is_normal = entry.entry_type == raft::EntryType::Normal;
    let after_id = usual::number(&entry.data, ID).filter(|_| is_normal);
    after_id.is_some_and(|(_, rest)| matches!(rest.first(), Some(&(PUT | DELETE_RANGE | TXN))))
}
