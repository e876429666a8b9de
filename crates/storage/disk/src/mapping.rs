//! Point-in-time views of a file, which simulate a database's memory map.
//!
//! A mapping shares the file's pages instead of copying them. It stays readable after the file is modified, renamed or
//! removed, and shows changes only when its owner refreshes it. Pages are returned as [`Bytes`] that keep them alive.

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use crate::file::{File, Image, page_number, parts};
use crate::page::{PAGE_BYTES, Page, ZERO, page_of};
use crate::{Disk, DiskError, FileId};

/// A point-in-time view of a file's live contents. Clones share all data.
#[derive(Clone)]
pub struct Mapping {
    image: Arc<Image>,
}

impl fmt::Debug for Mapping {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Mapping").field("len", &self.len()).finish_non_exhaustive()
    }
}

/// Lets a `Bytes` own a shared page.
struct SharedPage(Arc<Page>);

impl AsRef<[u8]> for SharedPage {
    fn as_ref(&self) -> &[u8] {
        self.0.bytes()
    }
}

impl Disk {
    /// Maps the file's current live contents, at the cost of one reference per 64 pages. The process is assumed to read
    /// the whole mapping, so an unreadable sector fails this call.
    pub fn map(&self, file: FileId) -> Result<Mapping, DiskError> {
        let live = &self.file(file)?.live;
        self.check_readable(file, 0..live.data_end())?;
        Ok(Mapping { image: Arc::new(live.clone()) })
    }

    /// Returns the offsets of a file's pages that were written since its last sync, in ascending order.
    pub fn unsynced_pages(&self, file: FileId) -> Vec<u64> {
        let pages = self.file(file).into_iter().flat_map(File::written);
        pages.map(|page| u64::from(*page) * PAGE_BYTES as u64).collect()
    }

    /// Like [`Disk::unsynced_pages`], without the pages that a failed or lying sync has marked as clean.
    pub fn dirty_pages(&self, file: FileId) -> Vec<u64> {
        let files = self.file(file).into_iter();
        let pages =
            files.flat_map(|file| file.written().filter(|page| !file.cleaned.contains(*page)));
        pages.map(|page| u64::from(*page) * PAGE_BYTES as u64).collect()
    }

    /// Like [`Disk::map`], for the contents that would survive a power loss now.
    pub fn map_durable(&self, file: FileId) -> Result<Mapping, DiskError> {
        let durable = &self.file(file)?.durable;
        self.check_readable(file, 0..durable.data_end())?;
        Ok(Mapping { image: Arc::new(durable.clone()) })
    }
}

impl Mapping {
    /// Length in bytes.
    pub fn len(&self) -> u64 {
        self.image.len
    }

    /// Whether the mapped length is zero.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the end offset of the last allocated page, capped at the length. All later bytes are zero.
    pub fn data_end(&self) -> u64 {
        self.image.data_end()
    }

    /// Reads into `buf` from `offset`, stopping at the mapped length. Returns the number of bytes read.
    pub fn read(&self, offset: u64, buf: &mut [u8]) -> usize {
        self.image.read(offset, buf)
    }

    /// Updates the length and one range from the current file, leaving all other bytes unchanged. This lets a process
    /// see its own writes without seeing changes to the rest of the file.
    pub fn refresh(
        &mut self,
        disk: &Disk,
        file: FileId,
        range: Range<u64>,
    ) -> Result<(), DiskError> {
        let live = &disk.file(file)?.live;
        let image = Arc::make_mut(&mut self.image);
        if live.len < image.len {
            image.truncate(live.len);
        }
        image.len = live.len;
        let end = range.end.min(live.len);
        let len = usize::try_from(end.saturating_sub(range.start)).unwrap_or(usize::MAX);
        for part in parts(range.start, len) {
            let new = live.pages.get(part.page);
            if part.within.len() == PAGE_BYTES {
                image.pages.set(part.page, new.cloned());
                continue;
            }
            let bytes = &page_of(new).bytes()[part.within.clone()];
            image.pages.get_mut(part.page).bytes_mut()[part.within].copy_from_slice(bytes);
            if page_of(new) == page_of(image.pages.get(part.page)) {
                image.pages.set(part.page, new.cloned());
            }
        }
        Ok(())
    }

    /// Borrows the bytes in `range`. Returns `None` if the range is empty, extends past the end of the file, or spans
    /// more than one page of [`PAGE_BYTES`].
    pub fn lent(&self, range: Range<u64>) -> Option<&[u8]> {
        if range.start >= range.end || range.end > self.len() {
            return None;
        }
        let len = usize::try_from(range.end - range.start).ok()?;
        let within = usize::try_from(range.start % PAGE_BYTES as u64).ok()?;
        let page = page_of(self.image.pages.get(page_number(range.start)));
        page.bytes().get(within..within.checked_add(len)?)
    }

    /// Returns the bytes in `range`, or `None` if it is out of bounds. A range within one page of [`PAGE_BYTES`] is
    /// shared. Any other range is copied, so the caller must limit its size; see [`Mapping::data_end`].
    pub fn bytes(&self, range: Range<u64>) -> Option<Bytes> {
        if range.start > range.end || range.end > self.len() {
            return None;
        }
        let len = usize::try_from(range.end - range.start).ok()?;
        let within = usize::try_from(range.start % PAGE_BYTES as u64).ok()?;
        if len == 0 || within + len > PAGE_BYTES {
            let mut copy = vec![0; len];
            self.image.read(range.start, &mut copy);
            return Some(copy.into());
        }
        let page = match self.image.pages.get(page_number(range.start)) {
            Some(page) => Bytes::from_owner(SharedPage(Arc::clone(page))),
            None => Bytes::from_static(ZERO.bytes()),
        };
        Some(page.slice(within..within + len))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk_with(bytes: &[u8]) -> (Disk, FileId) {
        let mut disk = Disk::new(1 << 20);
        let file = disk.create("/db").unwrap();
        disk.write(file, 0, bytes).unwrap();
        (disk, file)
    }

    #[test]
    fn a_mapping_keeps_what_was_there() {
        let (mut disk, file) = disk_with(&[1; 10_000]);
        let mapping = disk.map(file).unwrap();
        disk.write(file, 0, &[2; 10_000]).unwrap();
        disk.set_len(file, 5).unwrap();
        disk.remove("/db").unwrap();
        assert_eq!(mapping.bytes(4000..4200).unwrap(), vec![1; 200], "across two pages");
        assert_eq!(mapping.bytes(9000..10_000).unwrap(), vec![1; 1000], "in one page");
        assert_eq!(mapping.bytes(9000..10_001), None, "beyond the end");
    }

    #[test]
    fn a_flipped_bit_is_no_write() {
        let (mut disk, file) = disk_with(&[1; 8192]);
        disk.crash(&mut |_| true);
        disk.corrupt("/db", 5000, 1).unwrap();
        assert_eq!([disk.unsynced_pages(file), disk.dirty_pages(file)], [[0; 0]; 2]);
        disk.write(file, 5001, &[2]).unwrap();
        disk.corrupt("/db", 5002, 1).unwrap();
        assert_eq!([disk.unsynced_pages(file), disk.dirty_pages(file)], [[4096]; 2]);
    }

    #[test]
    fn a_refresh_takes_over_its_range_alone() {
        let (mut disk, file) = disk_with(&[1; 8192]);
        let mut mapping = disk.map(file).unwrap();
        disk.corrupt("/db", 100, 0xff).unwrap();
        disk.corrupt("/db", 5000, 0xff).unwrap();
        disk.write(file, 4096, &[3; 512]).unwrap();
        disk.write(file, 12_288, &[4; 4096]).unwrap();
        mapping.refresh(&disk, file, 4096..4608).unwrap();
        mapping.refresh(&disk, file, 12_288..16_384).unwrap();
        assert_eq!(mapping.len(), 16_384, "as long as the file");
        assert_eq!(mapping.bytes(0..4096).unwrap(), vec![1; 4096], "rot is not seen");
        assert_eq!(mapping.bytes(4096..4608).unwrap(), vec![3; 512], "part of a page");
        assert_eq!(mapping.bytes(4608..8192).unwrap(), vec![1; 3584], "the rest of it");
        assert_eq!(mapping.bytes(8192..12_288).unwrap(), vec![0; 4096], "a hole");
        assert_eq!(mapping.bytes(12_288..16_384).unwrap(), vec![4; 4096], "a whole page");
    }
}
