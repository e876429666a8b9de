//! Appends to the WAL, as a state machine that advances when each fsync completes.
//!
//! A call writes to the disk's live image immediately and leaves its fsyncs pending. The owner passes each
//! completed ticket to [`Wal::on_synced`], which runs the next step:
//!
//! ```text
//! open     rest of the last segment zeroed, if it was not ─ sync file, wal and parents ─► ready
//! create   wal.tmp/0-0.wal written ─ sync file and wal.tmp ─► rename to wal ─ sync parents ─► ready
//! save     frames appended ─ sync ─► saved
//! cut      old segment truncated to its length ─ sync ─► n.tmp with header ─ sync ─►
//!          rename to its name ─ sync directory ─► the save that filled the old segment is saved
//! ```
//!
//! The next segment is preallocated as `0.tmp` or `1.tmp`, alternately, as in etcd's file pipeline. If a crash leaves
//! that file behind, the next startup empties and reuses it.
//!
//! The WAL holds on to the segments that a restart from the last snapshot would read ([`Wal::release_to`]). Older
//! segments may be purged.
//!
//! Saves that arrive while the WAL is being opened, created or cut are queued in memory, so that no entry is written
//! before its segment's header. As in etcd, a save is never split across segments, and a change to only the commit
//! index is appended without an fsync.
//!
//! With [`WalOptions::is_buffered`], that record stays in memory until the next fsync, so `kill -9` loses it. A segment
//! is then full only once its file is: the save after the one that fills it is usually its last.
//!
//! There are three safeguards that etcd lacks:
//!
//! * A new WAL directory is synced before it is renamed. etcd relies on file systems that persist a new file's name
//!   together with its contents, which the simulated disk does not do.
//! * The zeroed tail is synced before it is overwritten. Otherwise a power loss could leave old data, not zeros, in the
//!   lost sectors of a new record, and the torn record would look like corruption.
//! * An opened WAL is synced before the server acts on its contents. After a process crash, the last records and the
//!   last segment's name may exist only in the page cache. Real etcd treats them as durable, so a later power loss can
//!   lose data that it has acknowledged.

mod phases;
mod writing;

use ordered::Set;
use std::collections::VecDeque;

use bytes::Bytes;
use disk::{Disk, DiskError, FileId, Purpose, Ticket};
use serde::{Deserialize, Serialize};

use crate::bugs::Bugs;

use super::directory::{ancestors, directory_names, read_segment, remove_all, zero_tail};
use super::{
    Encoder, RecordRead, Replay, Segment, SegmentName, SnapshotMark, WalError, WalEvent,
    replay_noting, select,
};

/// The size of a segment in real servers.
pub const SEGMENT_BYTES: u64 = 64_000_000;

/// WAL configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WalOptions {
    /// The preallocated length of a segment. The WAL cuts a segment that has reached it.
    pub segment_bytes: u64,
    /// Whether records wait in memory for the next fsync, as in etcd's `PageWriter`. The documented API writes
    /// them at once, because it stages entries in the file and has no call that closes a log.
    pub is_buffered: bool,
    /// Whether to replay the log like [`super::replay_as_released`].
    pub skips_overwrites: bool,
    /// The injected bugs. They have no effect without the cargo feature `bugs`.
    pub bugs: Bugs,
}

impl Default for WalOptions {
    fn default() -> WalOptions {
        WalOptions {
            segment_bytes: SEGMENT_BYTES,
            is_buffered: false,
            skips_overwrites: false,
            bugs: Bugs::default(),
        }
    }
}

/// Identifies a call to [`Wal::save`], [`Wal::save_snapshot`] or [`Wal::sync`]. IDs ascend from 1.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct SaveId(pub u64);

/// What one save writes.
#[derive(Debug, Clone)]
enum Save {
    Entries { entries: Vec<raft::Entry>, state: Option<raft::HardState> },
    Snapshot(SnapshotMark),
    Sync,
}

/// The fsyncs that must complete before the WAL can append.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Phase {
    Ready,
    /// The existing contents, including the zeroed tail of the last segment.
    OpenSync,
    /// The temporary directory and its segment.
    CreateSync,
    /// The directories above the log.
    CreateParentSync,
    /// The full segment.
    CutOldSync,
    /// The next segment under its temporary name.
    CutNewSync {
        file: FileId,
        end: u64,
        segment: SegmentName,
    },
    /// The next segment's final name.
    CutNameSync,
}

/// A save in the live image that is not durable yet.
#[derive(Debug, Clone)]
struct Unsaved {
    save: SaveId,
    /// The pending fsync. `None` if the save needs no fsync or is waiting for a cut.
    ticket: Option<Ticket>,
    /// The save filled its segment, and is complete only once the cut is done.
    is_cutting: bool,
}

/// The append side of a log.
///
/// Invariants: `unsaved` and `queued` ascend, all of `unsaved` before all of `queued`; `queued` is
/// empty in `Phase::Ready`; `waiting` is empty exactly in `Phase::Ready`; `held` is never empty and
/// ends with `segment`; `next` is there except before the log is created or opened.
#[derive(Debug, Clone)]
pub struct Wal {
    directory: String,
    options: WalOptions,
    metadata: Bytes,
    state: raft::HardState,
    /// Index of the last entry written.
    last_index: u64,
    segment: SegmentName,
    file: FileId,
    /// Where the next frame begins.
    end: u64,
    /// The bytes before `end` that are not in the file yet. Empty outside `Phase::Ready`.
    buffer: Vec<u8>,
    encoder: Encoder,
    phase: Phase,
    waiting: Set<Ticket>,
    unsaved: VecDeque<Unsaved>,
    /// Pending tickets that a later fsync has made redundant.
    covered: Set<Ticket>,
    queued: VecDeque<(SaveId, Save)>,
    last_save: SaveId,
    saved: SaveId,
    /// The segments that a restart from the last snapshot would read.
    held: VecDeque<SegmentName>,
    /// The file that becomes the next segment.
    next: Option<FileId>,
    /// Files prepared so far.
    prepared: u64,
    events: Vec<WalEvent>,
}

impl Wal {
    /// Creates a WAL in `directory`, whose parent must exist.
    pub fn create(
        disk: &mut Disk,
        directory: &str,
        metadata: &[u8],
        options: WalOptions,
    ) -> Result<Wal, WalError> {
        if disk.exists(directory) {
            return Err(DiskError::Exists { path: directory.into() }.into());
        }
        let temporary = temporary(directory);
        remove_all(disk, &temporary)?;
        disk.create_dir(&temporary)?;
        let segment = SegmentName { sequence: 0, first_index: 0 };
        let file = disk.create(&format!("{temporary}/{segment}"))?;
        let mut wal = Wal::at(directory, options, segment, file, Encoder::new(0));
        wal.metadata = Bytes::copy_from_slice(metadata);
        wal.phase = Phase::CreateSync;
        disk.set_len(file, options.segment_bytes)?;
        let mut frames = Vec::new();
        wal.encoder.crc_record(&mut frames);
        wal.encoder.metadata(&wal.metadata, &mut frames);
        wal.encoder.snapshot(&SnapshotMark::default(), &mut frames);
        wal.append(disk, &frames)?;
        wal.waiting = Set::from([wal.sync_segment(disk)?, disk.sync_dir(&temporary)?]);
        Ok(wal)
    }

    /// Returns the snapshot records in `directory` that a server may start from.
    pub fn snapshots(disk: &Disk, directory: &str) -> Result<Vec<SnapshotMark>, WalError> {
        super::valid_snapshots_on(disk, directory, &mut |_, _| {})
    }

    /// Opens a WAL for appending, and replays it from a snapshot. Calls `note` for each record, and zeroes everything
    /// after the last valid record.
    ///
    /// The replayed data may not be durable until the WAL is idle, so the caller must not act on it before then. On
    /// [`WalError::UnexpectedEof`], call [`super::repair`] and retry once.
    pub fn open(
        disk: &mut Disk,
        directory: &str,
        from: &SnapshotMark,
        options: WalOptions,
        note: &mut dyn FnMut(RecordRead),
    ) -> Result<(Wal, Replay), WalError> {
        let names = directory_names(disk, directory)?;
        let names = select(directory, &names, from.index)?;
        let segments: Result<Vec<Segment>, WalError> =
            names.iter().map(|name| read_segment(disk, directory, *name)).collect();
        let replay = replay_noting(&segments?, from, options.skips_overwrites, note)?;
        let segment = *names.last().expect("select returns at least one name");
        let file = disk.open(&format!("{directory}/{segment}"))?;
        let mut wal = Wal::at(directory, options, segment, file, Encoder::new(replay.crc));
        wal.end = replay.end.offset;
        wal.metadata = replay.metadata.clone().unwrap_or_default();
        wal.state = replay.hard_state;
        wal.last_index = replay.entries.last().map_or(from.index, |entry| entry.index);
        wal.held = names.iter().copied().collect();
        zero_tail(disk, file, wal.end)?;
        wal.phase = Phase::OpenSync;
        wal.waiting =
            Set::from([disk.sync_file_for(file, Purpose::Log)?, disk.sync_dir(directory)?]);
        for parent in ancestors(directory) {
            wal.waiting.insert(disk.sync_dir(parent)?);
        }
        wal.prepare_next(disk)?;
        Ok((wal, replay))
    }

    /// Appends entries, then the hard state if there is one. Syncs if there are entries or the term or vote changed. A
    /// save that fills the segment is complete only once the next segment is in place.
    pub fn save(
        &mut self,
        disk: &mut Disk,
        entries: &[raft::Entry],
        state: Option<&raft::HardState>,
    ) -> Result<SaveId, WalError> {
        let state = state.copied().filter(|state| !state.is_empty());
        if entries.is_empty() && state.is_none() {
            return Ok(self.last_save);
        }
        if self.phase == Phase::Ready {
            let save = self.next_save();
            self.write_entries(disk, save, entries, state)?;
            return Ok(save);
        }
        Ok(self.queue(Save::Entries { entries: entries.to_vec(), state }))
    }

    /// Appends a snapshot record and syncs. The snapshot file must already be durable.
    pub fn save_snapshot(
        &mut self,
        disk: &mut Disk,
        mark: &SnapshotMark,
    ) -> Result<SaveId, WalError> {
        if self.phase == Phase::Ready {
            let save = self.next_save();
            self.write_snapshot(disk, save, mark)?;
            return Ok(save);
        }
        Ok(self.queue(Save::Snapshot(mark.clone())))
    }

    /// Syncs earlier writes that had no fsync, such as a change to only the commit index.
    pub fn sync(&mut self, disk: &mut Disk) -> Result<SaveId, WalError> {
        if self.phase == Phase::Ready {
            let save = self.next_save();
            self.write_sync(disk, save)?;
            return Ok(save);
        }
        Ok(self.queue(Save::Sync))
    }

    /// Writes the buffered records before the process exits. Returns their fsync, if there are any.
    pub fn close(&mut self, disk: &mut Disk) -> Result<Option<Ticket>, WalError> {
        (!self.buffer.is_empty()).then(|| self.sync_segment(disk)).transpose()
    }

    /// Handles a completed fsync and resumes the work that was waiting for it. Returns `false` if the ticket is
    /// unrelated.
    pub fn on_synced(&mut self, disk: &mut Disk, ticket: Ticket) -> Result<bool, WalError> {
        if self.waiting.remove(&ticket) {
            if self.waiting.is_empty() {
                self.next_phase(disk)?;
            }
            return Ok(true);
        }
        let of_ticket = |unsaved: &Unsaved| unsaved.ticket == Some(ticket);
        if let Some(at) = self.unsaved.iter().position(of_ticket) {
            self.cover(at + 1);
            self.covered.remove(&ticket);
            self.settle();
            return Ok(true);
        }
        Ok(self.covered.remove(&ticket))
    }

    /// Blocks until the WAL is idle. See [`Disk::wait`].
    pub fn wait(&mut self, disk: &mut Disk) -> Result<(), WalError> {
        disk.wait(|disk, ticket| self.on_synced(disk, ticket).map(drop))
    }

    /// Every save up to this one is durable, or needed no sync of its own.
    pub fn saved(&self) -> SaveId {
        self.saved
    }

    /// Whether no sync is outstanding and no save waits.
    pub fn is_idle(&self) -> bool {
        self.phase == Phase::Ready && self.unsaved.is_empty()
    }

    /// The segment that is written to, and where its next frame begins.
    pub fn tail(&self) -> (SegmentName, u64) {
        (self.segment, self.end)
    }

    /// The length of the current segment's records in its file. Buffered records follow, up to [`Wal::tail`].
    pub fn written_bytes(&self) -> u64 {
        self.end - self.buffer.len() as u64
    }

    /// Releases the segments that a restart from a snapshot at `index` would not read, like etcd's `ReleaseLockTo`. It
    /// keeps the last segment that starts below `index`, and all later segments.
    pub fn release_to(&mut self, index: u64) {
        let reaching = self.held.iter().position(|held| held.first_index >= index);
        let first = reaching.unwrap_or(self.held.len()).saturating_sub(1);
        self.held.drain(..first);
    }

    /// The oldest segment that has not been released.
    pub fn first_held(&self) -> SegmentName {
        *self.held.front().expect("the current segment is held")
    }

    /// Index of the last entry written.
    pub fn last_index(&self) -> u64 {
        self.last_index
    }

    /// The last hard state written.
    pub fn hard_state(&self) -> raft::HardState {
        self.state
    }

    /// Bytes of the `etcdserverpb.Metadata` in every segment.
    pub fn metadata(&self) -> &Bytes {
        &self.metadata
    }

    /// Takes the events since the last call.
    pub fn take_events(&mut self) -> Vec<WalEvent> {
        std::mem::take(&mut self.events)
    }

    fn at(
        directory: &str,
        options: WalOptions,
        segment: SegmentName,
        file: FileId,
        encoder: Encoder,
    ) -> Wal {
        Wal {
            directory: directory.into(),
            options,
            metadata: Bytes::new(),
            state: raft::HardState::default(),
            last_index: 0,
            segment,
            file,
            end: 0,
            buffer: Vec::new(),
            encoder,
            phase: Phase::Ready,
            waiting: Set::new(),
            unsaved: VecDeque::new(),
            covered: Set::new(),
            queued: VecDeque::new(),
            last_save: SaveId(0),
            saved: SaveId(0),
            held: VecDeque::from([segment]),
            next: None,
            prepared: 0,
            events: Vec::new(),
        }
    }
}

/// The temporary directory in which a new WAL is built.
fn temporary(directory: &str) -> String {
    format!("{directory}.tmp")
}
