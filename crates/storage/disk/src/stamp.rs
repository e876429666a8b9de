//! Tells whether a file still has the contents that it had earlier, for caches of what was parsed from it.
//!
//! A comparison is exact, whatever has changed the file: a write, a power cut, a fault, or a rewind to an older clone
//! of the disk. A stamp shares the file's pages, so only the pages that were written since are compared byte by byte.

use std::fmt;

use crate::file::Image;
use crate::page::{PAGE_BYTES, SECTOR_BYTES, page_of};
use crate::{Disk, FileId};

/// What a reader of a file would get at one time. The default is an empty file.
#[derive(Clone, Default)]
pub struct Stamp {
    image: Image,
    /// The offsets of the unreadable sectors.
    unreadable: Vec<u64>,
}

impl Disk {
    /// Stamps a file's live contents, at the cost of one reference per 64 pages. A missing file counts as empty.
    pub fn stamp(&self, file: FileId) -> Stamp {
        self.file(file).map_or_default(|own| self.stamp_of(file, &own.live))
    }

    /// Like [`Disk::stamp`], for the contents that would survive a power loss now.
    pub fn durable_stamp(&self, file: FileId) -> Stamp {
        self.file(file).map_or_default(|own| self.stamp_of(file, &own.durable))
    }

    fn stamp_of(&self, file: FileId, image: &Image) -> Stamp {
        let sectors = self.faults.unreadable.range((file, 0)..=(file, u64::MAX));
        let unreadable = sectors.map(|(_, sector)| sector * SECTOR_BYTES as u64).collect();
        Stamp { image: image.clone(), unreadable }
    }
}

impl Stamp {
    /// Whether both files have the same first `bytes` bytes, and the same unreadable sectors.
    pub fn starts_like(&self, other: &Stamp, bytes: u64) -> bool {
        let is_equal = |page: u32| {
            let left = bytes.saturating_sub(u64::from(page) * PAGE_BYTES as u64);
            let length = usize::try_from(left).map_or(PAGE_BYTES, |left| left.min(PAGE_BYTES));
            let own = page_of(self.image.pages.get(page));
            own.bytes()[..length] == page_of(other.image.pages.get(page)).bytes()[..length]
        };
        self.image.len.min(other.image.len) >= bytes
            && self.unreadable == other.unreadable
            && self.image.pages.unshared(&other.image.pages).all(is_equal)
    }
}

impl PartialEq for Stamp {
    fn eq(&self, other: &Stamp) -> bool {
        self.image.len == other.image.len && self.starts_like(other, self.image.len)
    }
}

impl fmt::Debug for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Stamp").field("len", &self.image.len).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stamp_differs_exactly_if_a_reader_would_notice() {
        let mut disk = Disk::new(1 << 30);
        let file = disk.create("/log").unwrap();
        disk.write(file, 0, &[1; 5_000]).unwrap();
        let first = disk.stamp(file);
        assert_ne!(disk.durable_stamp(file), first, "nothing is synced");

        disk.corrupt("/log", 4_999, 1).unwrap();
        assert!(disk.stamp(file) != first && disk.stamp(file).starts_like(&first, 4_999));
        disk.write(file, 4_999, &[1]).unwrap();
        assert_eq!(disk.stamp(file), first, "the byte is back");

        disk.set_len(file, 2 << 20).unwrap();
        let sparse = disk.stamp(file);
        disk.write(file, 1 << 20, &[2]).unwrap();
        let longer = disk.stamp(file);
        assert!(longer.starts_like(&first, 5_000) && !longer.starts_like(&first, 5_001));
        assert!(!longer.starts_like(&sparse, 2 << 20) && !sparse.starts_like(&longer, 2 << 20));

        disk.spoil("/log", 0).unwrap();
        assert_ne!(disk.stamp(file), longer, "a sector is unreadable");
    }
}
