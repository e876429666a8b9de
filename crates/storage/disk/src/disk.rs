//! Defines `Disk` and its operations for reading, writing and resizing files.

use ordered::{Map, SharedMap};
use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::crash::{Operation, OperationTarget, PowerLossTrigger};
use crate::directory::{Directory, Journal};
use crate::fault::Faults;
use crate::feed::Feed;
use crate::file::{FILE_BYTES_MAX, File};
use crate::listing::RecentChanges;
use crate::page::PAGE_BYTES;
use crate::sync::Sync;
use crate::{DiskError, Purpose, Recorded, Ticket};

/// An inode number. It identifies a file or directory across renames and is never reused on the same disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FileId(pub u32);

pub(crate) const ROOT: FileId = FileId(0);

/// Whether a directory entry is a file or a directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntryKind {
    /// A regular file.
    File,
    /// A directory.
    Directory,
}

/// A directory entry returned by [`Disk::list`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirEntry {
    /// The name within its directory.
    pub name: String,
    /// Whether the entry is a file or a directory.
    pub kind: EntryKind,
    /// The inode.
    pub file: FileId,
    /// Length in bytes; 0 for a directory.
    pub len: u64,
}

#[derive(Clone)]
pub(crate) enum Inode {
    File(File),
    Directory(Directory),
}

/// A disk and all its files. Clones share their pages.
///
/// Invariants: the root is a directory and has no name; every entry in either image refers to an existing inode; an
/// inode is freed when it is unreachable from both images and from the journal.
#[derive(Clone)]
pub struct Disk {
    pub(crate) capacity_bytes: u64,
    pub(crate) inodes: Map<FileId, Arc<Inode>>,
    /// The directory and name of each entry in the durable image.
    pub(crate) durable_names: SharedMap<FileId, (FileId, String)>,
    /// The number of allocated live pages.
    pub(crate) used_pages: u64,
    pub(crate) recent_changes: RecentChanges,
    /// The number of changes to a directory, in either image.
    pub(crate) name_changes: u64,
    written_bytes: u64,
    pub(crate) next_file: u32,
    pub(crate) next_ticket: u64,
    pub(crate) journal: Journal,
    pub(crate) syncs: Map<Ticket, Sync>,
    pub(crate) issued: Vec<Ticket>,
    pub(crate) feed: Feed,
    pub(crate) power: PowerLossTrigger,
    pub(crate) faults: Faults,
    pub(crate) corruptions: u32,
    pub(crate) skipped: Vec<Purpose>,
    /// Whether a sync was skipped, a page forgotten, or the device replaced.
    pub(crate) has_dropped_writes: bool,
    pub(crate) recording: Option<Vec<Recorded>>,
}

impl Disk {
    /// Creates an empty disk. Only allocated live pages count against the capacity; holes do not.
    pub fn new(capacity_bytes: u64) -> Disk {
        let root = Arc::new(Inode::Directory(Directory::default()));
        Disk {
            capacity_bytes,
            inodes: Map::from([(ROOT, root)]),
            durable_names: SharedMap::new(),
            used_pages: 0,
            recent_changes: RecentChanges::NONE,
            name_changes: 0,
            written_bytes: 0,
            next_file: ROOT.0 + 1,
            next_ticket: 1,
            journal: Journal::default(),
            syncs: Map::new(),
            issued: Vec::new(),
            feed: Feed { metadata: true, ..Feed::default() },
            power: PowerLossTrigger::default(),
            faults: Faults::default(),
            corruptions: 0,
            skipped: Vec::new(),
            has_dropped_writes: false,
            recording: None,
        }
    }

    /// Returns the capacity in bytes.
    pub fn capacity(&self) -> u64 {
        self.capacity_bytes
    }

    /// Changes the capacity. Pages above it stay.
    pub fn set_capacity(&mut self, bytes: u64) {
        self.capacity_bytes = bytes;
        self.feed.metadata = true;
    }

    /// Returns how many times [`Disk::corrupt`] has changed a byte.
    pub fn corruptions(&self) -> u32 {
        self.corruptions
    }

    /// Returns the file's length in bytes, or 0 if `file` is not a regular file.
    pub fn len(&self, file: FileId) -> u64 {
        self.file(file).map_or(0, |file| file.live.len)
    }

    /// Reads into `buf` from `offset`, stopping at the end of the file. Returns the number of bytes read.
    pub fn read(&self, file: FileId, offset: u64, buf: &mut [u8]) -> Result<usize, DiskError> {
        let image = &self.file(file)?.live;
        let end = image.len.min(offset.saturating_add(buf.len() as u64));
        self.check_readable(file, offset..end)?;
        Ok(image.read(offset, buf))
    }

    /// Reads `range`, stopping at the end of the file. The caller must limit the size of the range; use
    /// [`Disk::data_end`] for sparse files.
    pub fn read_range(&self, file: FileId, range: Range<u64>) -> Result<Vec<u8>, DiskError> {
        let image = &self.file(file)?.live;
        let end = range.end.min(image.len);
        self.check_readable(file, range.start..end)?;
        let len = end.saturating_sub(range.start);
        let mut bytes = vec![0; usize::try_from(len).map_err(|_| DiskError::NoSpace)?];
        image.read(range.start, &mut bytes);
        Ok(bytes)
    }

    /// Returns the end offset of the last allocated page, capped at the file's length. All later bytes are zero.
    pub fn data_end(&self, file: FileId) -> u64 {
        self.file(file).map_or(0, |file| file.live.data_end())
    }

    /// Whether this range of the file would survive a power loss now, provided that the file's name survives.
    pub fn is_durable(&self, file: FileId, range: Range<u64>) -> bool {
        self.file(file).is_ok_and(|file| file.is_durable(range))
    }

    /// Writes `data` at `offset`. Writing past the end of the file leaves a hole.
    pub fn write(&mut self, file: FileId, offset: u64, data: &[u8]) -> Result<(), DiskError> {
        self.write_with_reserve(file, offset, data, self.len(file))
    }

    /// Like [`Disk::write`], for a file that was extended without `fallocate`. On a full disk, it cannot fill a hole.
    pub fn write_sparse(
        &mut self,
        file: FileId,
        offset: u64,
        data: &[u8],
    ) -> Result<(), DiskError> {
        self.write_with_reserve(file, offset, data, 0)
    }

    fn write_with_reserve(
        &mut self,
        file: FileId,
        offset: u64,
        data: &[u8],
        reserved_bytes: u64,
    ) -> Result<(), DiskError> {
        self.operate(Operation::Write, &OperationTarget::File(file))?;
        let end = offset.checked_add(data.len() as u64);
        if let Some(recorded) = self.last_recorded() {
            recorded.bytes = offset..end.unwrap_or(u64::MAX);
        }
        if end.is_none_or(|end| end > FILE_BYTES_MAX) {
            return Err(DiskError::NoSpace);
        }
        let needed = self.file(file)?.pages_needed(offset, data.len());
        if needed > 0 && self.used_bytes() + bytes_of_pages(needed) > self.capacity_bytes {
            return Err(DiskError::NoSpace);
        }
        if needed > 0 && end.is_some_and(|end| end > reserved_bytes) {
            self.check_space()?;
        }
        self.wrote(file, offset, data.len());
        self.written_bytes += data.len() as u64;
        let (touched, grew) = self.change_file(file, |target| {
            let len = target.live.len;
            (target.write(offset, data), target.live.len != len)
        })?;
        self.feed.touch(file, touched);
        self.feed.metadata |= grew;
        Ok(())
    }

    /// Truncates the file, or extends it with a hole.
    pub fn set_len(&mut self, file: FileId, len: u64) -> Result<(), DiskError> {
        self.operate(Operation::SetLen, &OperationTarget::File(file))?;
        if len > FILE_BYTES_MAX {
            return Err(DiskError::NoSpace);
        }
        if len > self.file(file)?.live.len {
            self.check_space()?;
        }
        let touched = self.change_file(file, |target| target.set_len(len))?;
        self.feed.touch(file, touched);
        self.feed.metadata = true;
        Ok(())
    }

    /// Returns the total size of the allocated live pages, in bytes.
    pub fn used_bytes(&self) -> u64 {
        self.used_pages * PAGE_BYTES as u64
    }

    /// Returns how many bytes were written since the disk was created or imported.
    pub fn written_bytes(&self) -> u64 {
        self.written_bytes
    }

    pub(crate) fn file(&self, file: FileId) -> Result<&File, DiskError> {
        match self.inodes.get(&file).map(Arc::as_ref) {
            Some(Inode::File(file)) => Ok(file),
            Some(Inode::Directory(_)) | None => Err(DiskError::Removed { file }),
        }
    }

    /// Every change to a file goes through here, which keeps the count of pages right.
    pub(crate) fn change_file<T>(
        &mut self,
        file: FileId,
        change: impl FnOnce(&mut File) -> T,
    ) -> Result<T, DiskError> {
        let Some(Inode::File(target)) = self.inodes.get_mut(&file).map(Arc::make_mut) else {
            return Err(DiskError::Removed { file });
        };
        self.used_pages -= u64::from(target.live.pages.count());
        let len = target.live.len;
        let changed = change(target);
        if target.live.len != len {
            self.recent_changes.push(file);
        }
        self.used_pages += u64::from(target.live.pages.count());
        Ok(changed)
    }
}

fn bytes_of_pages(pages: u32) -> u64 {
    u64::from(pages) * PAGE_BYTES as u64
}
