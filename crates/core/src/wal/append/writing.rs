//! Writes a save to the disk's live image, and tracks which saves are durable.

use disk::{Disk, PAGE_BYTES, Purpose, Ticket};

use super::{Save, SaveId, Unsaved, Wal};
use crate::wal::{Encoder, SnapshotMark, WalError, WalEvent};

/// The approximate overhead of a record, excluding its data.
const FRAME_BYTES: usize = 64;
/// The capacity of etcd's `PageWriter`.
const BUFFER_BYTES: usize = 128 << 10;

impl Wal {
    pub(super) fn next_save(&mut self) -> SaveId {
        self.last_save = SaveId(self.last_save.0 + 1);
        self.last_save
    }

    pub(super) fn queue(&mut self, save: Save) -> SaveId {
        let id = self.next_save();
        self.queued.push_back((id, save));
        id
    }

    pub(super) fn write_entries(
        &mut self,
        disk: &mut Disk,
        save: SaveId,
        entries: &[raft::Entry],
        state: Option<raft::HardState>,
    ) -> Result<(), WalError> {
        let is_synced = !entries.is_empty()
            || state.is_some_and(|it| (it.term, it.vote) != (self.state.term, self.state.vote));
        let data: usize = entries.iter().map(|entry| entry.data.len()).sum();
        let mut frames = Vec::with_capacity(data + FRAME_BYTES * (entries.len() + 1));
        for entry in entries {
            self.encoder.entry(entry, &mut frames);
        }
        self.last_index = entries.last().map_or(self.last_index, |entry| entry.index);
        if let Some(state) = state {
            self.encoder.state_record(&state, &mut frames);
            self.state = state;
        }
        self.append_save(disk, save, &frames)?;
        if self.written_bytes() >= self.options.segment_bytes {
            self.unsaved.push_back(Unsaved { save, ticket: None, is_cutting: true });
            return self.begin_cut(disk);
        }
        let ticket = if is_synced { Some(self.sync_segment(disk)?) } else { None };
        self.unsaved.push_back(Unsaved { save, ticket, is_cutting: false });
        self.settle();
        Ok(())
    }

    /// Like [`Wal::save`], but ends with a hard state record even if the state is empty. The WAL must be idle.
    pub(crate) fn save_with_state(
        &mut self,
        disk: &mut Disk,
        entries: &[raft::Entry],
        state: raft::HardState,
    ) -> Result<(), WalError> {
        let save = self.next_save();
        self.write_entries(disk, save, entries, Some(state))
    }

    /// Writes and syncs the entries of the next save without their first frame header, so that a replay still ends
    /// before them. The save then adds that header within one sector, and no crash can tear its entries. The WAL must
    /// be idle and unbuffered.
    pub(crate) fn stage(
        &mut self,
        disk: &mut Disk,
        entries: &[raft::Entry],
    ) -> Result<(), WalError> {
        let (mut encoder, mut frames) = (Encoder::new(self.encoder.crc()), Vec::new());
        for entry in entries {
            encoder.entry(entry, &mut frames);
        }
        let Some((header, rest)) = frames.split_first_chunk::<8>() else { return Ok(()) };
        disk.write(self.file, self.end + header.len() as u64, rest)?;
        self.sync(disk)?;
        self.wait(disk)
    }

    pub(super) fn write_snapshot(
        &mut self,
        disk: &mut Disk,
        save: SaveId,
        mark: &SnapshotMark,
    ) -> Result<(), WalError> {
        let mut frames = Vec::new();
        self.encoder.snapshot(mark, &mut frames);
        self.last_index = self.last_index.max(mark.index);
        self.append_save(disk, save, &frames)?;
        let ticket = Some(self.sync_segment(disk)?);
        self.unsaved.push_back(Unsaved { save, ticket, is_cutting: false });
        Ok(())
    }

    pub(super) fn write_sync(&mut self, disk: &mut Disk, save: SaveId) -> Result<(), WalError> {
        let ticket = Some(self.sync_segment(disk)?);
        self.unsaved.push_back(Unsaved { save, ticket, is_cutting: false });
        Ok(())
    }

    fn append_save(
        &mut self,
        disk: &mut Disk,
        save: SaveId,
        frames: &[u8],
    ) -> Result<(), WalError> {
        let (segment, offset, length) = (self.segment, self.end, frames.len() as u64);
        self.append(disk, frames)?;
        self.events.push(WalEvent::Appended { save, segment, offset, length });
        Ok(())
    }

    pub(super) fn append(&mut self, disk: &mut Disk, frames: &[u8]) -> Result<(), WalError> {
        if self.options.is_buffered {
            self.buffer.extend_from_slice(frames);
        } else {
            disk.write(self.file, self.end, frames)?;
        }
        self.end += frames.len() as u64;
        if self.buffer.len() > BUFFER_BYTES {
            // A buffer that overflows writes only whole pages.
            let rest = usize::try_from(self.end % PAGE_BYTES as u64).expect("less than a page");
            self.flush(disk, self.buffer.len() - rest)?;
        }
        Ok(())
    }

    /// Writes the buffer, and starts an fsync of the current segment.
    pub(super) fn sync_segment(&mut self, disk: &mut Disk) -> Result<Ticket, WalError> {
        if !self.buffer.is_empty() {
            self.flush(disk, self.buffer.len())?;
        }
        Ok(disk.sync_file_for(self.file, Purpose::Log)?)
    }

    /// Writes the first `count` bytes of the buffer.
    fn flush(&mut self, disk: &mut Disk, count: usize) -> Result<(), WalError> {
        disk.write(self.file, self.written_bytes(), &self.buffer[..count])?;
        self.buffer.drain(..count);
        Ok(())
    }

    /// Marks the first `count` pending saves as durable. An fsync covers everything written before it.
    pub(super) fn cover(&mut self, count: usize) {
        let tickets = self.unsaved.iter_mut().take(count).filter_map(|save| save.ticket.take());
        self.covered.extend(tickets);
    }

    /// Advances `saved` up to the first save that is still pending.
    pub(super) fn settle(&mut self) {
        let is_settled = |unsaved: &Unsaved| unsaved.ticket.is_none() && !unsaved.is_cutting;
        while self.unsaved.front().is_some_and(is_settled) {
            let settled = self.unsaved.pop_front().expect("there is a front");
            self.saved = settled.save;
        }
    }
}
