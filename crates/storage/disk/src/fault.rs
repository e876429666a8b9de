//! Injects persistent device faults that affect reads, writes and syncs.
//!
//! | Fault | What the process sees | Effect on the durable image |
//! |---|---|---|
//! | Full disk | "No space" for operations that need unreserved space | None |
//! | Unreadable sector | An I/O error when reading the sector | The sector is lost until it is fully overwritten |
//! | Failing sync | An I/O error from the sync | The old data remains |
//! | Lying sync | Success | The old data remains |
//! | Misdirected write | Success | One sector is written to the wrong offset in the file |
//!
//! After a failing or lying sync, the cached pages count as clean, as on Linux, so later syncs do not write them.
//!
//! [`Disk::set_len`] reserves space like `fallocate`, so writes within a file's length still succeed on a full disk.
//! [`Disk::write_sparse`] does without that reserve.
//! Faults persist across a power loss until [`Disk::clear_faults`] clears them.

use ordered::Set;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use crate::disk::{Inode, ROOT};
use crate::page::{PAGE_BYTES, SECTOR_BYTES, SECTORS_PER_PAGE, page_of};
use crate::sync::FileSync;
use crate::{Disk, DiskError, FileId};

/// A disk's active faults.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Faults {
    /// Whether the disk is full, so that no more space can be reserved.
    pub is_full: bool,
    /// The number of upcoming syncs that will fail.
    pub failing_syncs: u32,
    /// The number of upcoming file syncs that will report success without writing anything.
    pub lying_syncs: u32,
    /// Shifts the first sector that the next file sync writes forward by this many sectors.
    pub misdirect_by: Option<u32>,
    /// The unreadable sectors, each as a file and an offset divided by [`SECTOR_BYTES`].
    pub unreadable: Set<(FileId, u64)>,
    /// How often each fault has taken effect.
    pub met: FaultCounts,
}

/// Counts how often each fault has taken effect. Read errors are only returned to the reader and are not counted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultCounts {
    /// Operations rejected because the disk was full.
    pub full: u32,
    /// Syncs that failed.
    pub failed_syncs: u32,
    /// Syncs that reported success without writing.
    pub lying_syncs: u32,
    /// Sectors written to the wrong offset.
    pub misdirected: u32,
}

/// The effect of a completed sync on the durable image.
enum Writing {
    All,
    Nothing,
    Misdirected { by_sectors: u32 },
}

impl Disk {
    /// Returns the active faults.
    pub fn faults(&self) -> &Faults {
        &self.faults
    }

    /// Whether every completed sync has made its data durable, and no fault has damaged that data since. Skipped syncs
    /// and flipped bits from before an import do not count.
    pub fn is_reliable(&self) -> bool {
        let FaultCounts { full: _, failed_syncs, lying_syncs, misdirected } = self.faults.met;
        !self.has_dropped_writes
            && self.faults.unreadable.is_empty()
            && [failed_syncs, lying_syncs, misdirected, self.corruptions] == [0; 4]
    }

    /// Replaces the active faults. Faults are not exported, so a backing store must save them separately.
    pub fn set_faults(&mut self, faults: Faults) {
        self.faults = faults;
    }

    /// Clears all active faults. Damage that they have already caused remains.
    pub fn clear_faults(&mut self) {
        let met = self.faults.met;
        self.faults = Faults { met, ..Faults::default() };
    }

    /// Makes a sector unreadable. Returns false if the sector is past the end of the file.
    pub fn spoil(&mut self, path: &str, sector: u64) -> Result<bool, DiskError> {
        let file = self.open(path)?;
        let reaches = sector.checked_mul(SECTOR_BYTES as u64).is_some_and(|at| at < self.len(file));
        if reaches {
            self.faults.unreadable.insert((file, sector));
        }
        Ok(reaches)
    }

    /// Writes an unsynced page to the durable image without a sync, like background writeback. Returns whether there
    /// was anything to write.
    pub fn flush_page(&mut self, path: &str, page: u32) -> Result<bool, DiskError> {
        let file = self.open(path)?;
        let flushed = self.change_file(file, |target| target.flush_page(page))?;
        if flushed {
            self.feed.touch(file, [page]);
            self.feed.metadata = true;
        }
        Ok(flushed)
    }

    /// Marks an unsynced page as clean without writing it. No sync writes the page until it is modified again, not even
    /// a sync that is in flight. Returns whether the page was unsynced.
    pub fn forget_page(&mut self, path: &str, page: u32) -> Result<bool, DiskError> {
        let file = self.open(path)?;
        let forgets = self.change_file(file, |target| target.clean_page(page))?;
        if forgets {
            self.has_dropped_writes = true;
            for sync in self.syncs.values_mut() {
                sync.leave_out(file, page);
            }
        }
        Ok(forgets)
    }

    /// Simulates replacing the device, which removes all files, in-flight syncs and faults.
    pub fn wipe(&mut self) {
        self.has_dropped_writes = true;
        self.crash(&mut |_| false);
        *self.directory_mut(ROOT) = crate::directory::Directory::default();
        self.free_unreachable();
        self.clear_faults();
    }

    /// Returns the file's path in the live image.
    pub fn path_of(&self, file: FileId) -> Option<String> {
        let mut path = String::new();
        let mut at = file;
        while at != ROOT {
            let (parent, name) =
                self.inodes.iter().find_map(|(id, inode)| match inode.as_ref() {
                    Inode::Directory(directory) => directory
                        .live
                        .iter()
                        .find(|(_, entry)| **entry == at)
                        .map(|(name, _)| (*id, name.clone())),
                    Inode::File(_) => None,
                })?;
            path = format!("/{name}{path}");
            at = parent;
        }
        Some(path)
    }

    pub(crate) fn check_readable(&self, file: FileId, range: Range<u64>) -> Result<(), DiskError> {
        if self.faults.unreadable.is_empty() || range.is_empty() {
            return Ok(());
        }
        let sectors = range.start / SECTOR_BYTES as u64..=(range.end - 1) / SECTOR_BYTES as u64;
        let first = (file, *sectors.start());
        match self.faults.unreadable.range(first..=(file, *sectors.end())).next() {
            None => Ok(()),
            Some(_) => Err(self.io_error("read", file)),
        }
    }

    /// Makes fully overwritten sectors readable again, as if the device had remapped them.
    pub(crate) fn wrote(&mut self, file: FileId, offset: u64, len: usize) {
        if self.faults.unreadable.is_empty() {
            return;
        }
        let sector = SECTOR_BYTES as u64;
        let whole = offset.div_ceil(sector)..(offset + len as u64) / sector;
        self.faults.unreadable.retain(|(of, at)| *of != file || !whole.contains(at));
    }

    /// Returns `NoSpace` if the full-disk fault is active.
    pub(crate) fn check_space(&mut self) -> Result<(), DiskError> {
        if self.faults.is_full {
            self.faults.met.full += 1;
            return Err(DiskError::NoSpace);
        }
        Ok(())
    }

    pub(crate) fn io_error(&self, doing: &str, file: FileId) -> DiskError {
        let path = self.path_of(file).unwrap_or_else(|| format!("file {}", file.0));
        DiskError::Io { detail: format!("{doing} {path}") }
    }

    /// Whether the directory sync that is completing now should fail.
    pub(crate) fn fails_sync(&mut self) -> bool {
        let fails = self.faults.failing_syncs > 0;
        if fails {
            self.faults.failing_syncs -= 1;
            self.faults.met.failed_syncs += 1;
        }
        fails
    }

    /// Completes a file sync, applying any active faults.
    pub(crate) fn write_through(
        &mut self,
        file: FileId,
        covers: FileSync,
    ) -> Result<(), DiskError> {
        let fails = self.fails_sync();
        let writing = if fails { Writing::Nothing } else { self.writing(&covers) };
        match writing {
            Writing::All => self.change_file(file, |target| target.complete(covers))?,
            Writing::Nothing => self.change_file(file, |target| target.complete_nothing(covers))?,
            Writing::Misdirected { by_sectors } => {
                let extra =
                    self.change_file(file, |it| it.complete_misdirected(covers, by_sectors))?;
                self.feed.touch(file, extra);
            }
        }
        if fails { Err(DiskError::Io { detail: String::new() }) } else { Ok(()) }
    }

    fn writing(&mut self, covers: &FileSync) -> Writing {
        let faults = &mut self.faults;
        if covers.pages.is_empty() {
            return Writing::All;
        }
        if faults.lying_syncs > 0 {
            faults.lying_syncs -= 1;
            faults.met.lying_syncs += 1;
            return Writing::Nothing;
        }
        match faults.misdirect_by.take() {
            Some(by_sectors) => {
                faults.met.misdirected += 1;
                Writing::Misdirected { by_sectors }
            }
            None => Writing::All,
        }
    }
}

impl crate::file::File {
    /// Makes one unsynced page durable, and extends the durable length to cover it.
    pub(crate) fn flush_page(&mut self, page: u32) -> bool {
        if !self.unsynced.remove(&page) {
            return false;
        }
        self.cleaned.remove(&page);
        self.durable.pages.set(page, self.live.pages.get(page).cloned());
        let end = (u64::from(page) + 1) * PAGE_BYTES as u64;
        self.durable.len = self.durable.len.max(end.min(self.live.len));
        true
    }

    /// Marks an unsynced page as clean without writing it.
    pub(crate) fn clean_page(&mut self, page: u32) -> bool {
        self.unsynced.contains(&page) && self.cleaned.insert(page)
    }

    /// Marks the pages that a sync covered as clean, without changing the durable image.
    pub(crate) fn complete_nothing(&mut self, covers: FileSync) {
        for (page, slot) in covers.pages {
            if crate::page::is_shared(slot.as_ref(), self.live.pages.get(page)) {
                self.clean_page(page);
            }
        }
    }

    /// Completes a sync, but writes the first changed sector `by_sectors` too far. Returns the pages that it changed in
    /// addition to the covered pages.
    pub(crate) fn complete_misdirected(&mut self, covers: FileSync, by_sectors: u32) -> Vec<u32> {
        let astray = covers.pages.iter().find_map(|(page, slot)| {
            let (new, old) = (page_of(slot.as_ref()), page_of(self.durable.pages.get(*page)));
            let sector = (0..SECTORS_PER_PAGE).find(|s| new.sector(*s) != old.sector(*s))?;
            Some((*page, sector, old.sector(sector).to_vec(), new.sector(sector).to_vec()))
        });
        self.complete(covers);
        let Some((page, sector, old, new)) = astray else { return Vec::new() };
        let to = u64::from(page) * SECTORS_PER_PAGE as u64 + sector as u64 + u64::from(by_sectors);
        self.place_sector(page, sector, &old);
        let (Ok(to_page), Ok(to_sector)) = (
            u32::try_from(to / SECTORS_PER_PAGE as u64),
            usize::try_from(to % SECTORS_PER_PAGE as u64),
        ) else {
            return Vec::new();
        };
        if to * (SECTOR_BYTES as u64) < self.durable.len {
            self.place_sector(to_page, to_sector, &new);
        }
        vec![to_page]
    }

    /// Writes a sector directly to the durable image, bypassing the page cache.
    fn place_sector(&mut self, page: u32, sector: usize, bytes: &[u8]) {
        self.durable.pages.get_mut(page).sector_mut(sector).copy_from_slice(bytes);
        let len = self.durable.len;
        self.durable.truncate(len);
        self.unsynced.insert(page);
        self.cleaned.insert(page);
        self.rotten.remove(&page);
    }
}
