//! Parses and encodes meta pages, which point to the root of a transaction's state.

use phrase::Say;

use super::page::{u32_at, u64_at};

/// The smallest supported page size.
pub const PAGE_BYTES_MIN: u32 = 1 << 10;
/// The largest supported page size.
pub const PAGE_BYTES_MAX: u32 = 64 << 10;

/// Length of the used part of a meta page, including the page header.
pub(super) const META_END: usize = 80;
const MAGIC: u32 = 0xED0C_DAED;
const VERSION: u32 = 2;
const META_FLAG: u16 = 4;
const NO_FREELIST: u64 = u64::MAX;

/// The contents of a meta page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Meta {
    /// The page size in bytes.
    pub page_bytes: u32,
    /// The root page of the root bucket.
    pub root: u64,
    /// The root bucket's sequence number, which etcd does not use.
    pub sequence: u64,
    /// The freelist page, if the file has one. etcd stores no freelist.
    pub freelist: Option<u64>,
    /// The number of pages in the file. All page IDs are smaller.
    pub high_water: u64,
    /// The transaction ID.
    pub transaction: u64,
}

/// Why a meta page is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Say, thiserror::Error)]
pub enum MetaFault {
    /// The file ends before the meta page.
    #[say("meta page" => "missing")]
    Missing,
    /// Reading from the underlying source failed.
    #[say("cannot be read")]
    Unreadable,
    /// The magic number is wrong.
    #[say("invalid database")]
    Magic,
    /// The format version is not supported.
    #[say("version mismatch: {found}")]
    Version {
        /// The version in the meta page.
        found: u32,
    },
    /// The checksum is wrong.
    #[say("checksum error: expected {expected:016x}")]
    Checksum {
        /// The checksum computed from the page.
        expected: u64,
    },
    /// The page size is invalid, or does not match the distance between the meta pages.
    #[say("invalid page size {found}")]
    PageSize {
        /// The page size in the meta page.
        found: u32,
    },
}

impl Meta {
    /// Parses a meta page.
    pub(super) fn parse(page: &[u8]) -> Result<Meta, MetaFault> {
        if page.len() < META_END {
            return Err(MetaFault::Missing);
        }
        if u32_at(page, 16) != MAGIC {
            return Err(MetaFault::Magic);
        }
        if u32_at(page, 20) != VERSION {
            return Err(MetaFault::Version { found: u32_at(page, 20) });
        }
        let expected = checksum(page);
        if u64_at(page, 72) != expected {
            return Err(MetaFault::Checksum { expected });
        }
        let page_bytes = u32_at(page, 24);
        if !(PAGE_BYTES_MIN..=PAGE_BYTES_MAX).contains(&page_bytes) || !page_bytes.is_power_of_two()
        {
            return Err(MetaFault::PageSize { found: page_bytes });
        }
        Ok(Meta {
            page_bytes,
            root: u64_at(page, 32),
            sequence: u64_at(page, 40),
            freelist: Some(u64_at(page, 48)).filter(|page| *page != NO_FREELIST),
            high_water: u64_at(page, 56),
            transaction: u64_at(page, 64),
        })
    }
}

impl Meta {
    /// The ID of the meta page (0 or 1) that this transaction writes.
    pub(super) fn number(&self) -> u64 {
        self.transaction % 2
    }

    /// Encodes the start of a file in which both meta pages have these contents.
    pub fn to_pages(self) -> Vec<u8> {
        let mut bytes = self.to_bytes(0).to_vec();
        bytes.resize(self.page_bytes as usize, 0);
        bytes.extend(self.to_bytes(1));
        bytes
    }

    /// Encodes the used part of a meta page. The rest of the page is zero.
    pub(super) fn to_bytes(self, page: u64) -> [u8; META_END] {
        let mut bytes = [0; META_END];
        bytes[..8].copy_from_slice(&page.to_le_bytes());
        bytes[8..10].copy_from_slice(&META_FLAG.to_le_bytes());
        for (at, number) in [(16, MAGIC), (20, VERSION), (24, self.page_bytes)] {
            bytes[at..at + 4].copy_from_slice(&number.to_le_bytes());
        }
        let freelist = self.freelist.unwrap_or(NO_FREELIST);
        let numbers = [self.root, self.sequence, freelist, self.high_water, self.transaction];
        for (at, number) in (32..).step_by(8).zip(numbers) {
            bytes[at..at + 8].copy_from_slice(&number.to_le_bytes());
        }
        let checksum = checksum(&bytes);
        bytes[72..].copy_from_slice(&checksum.to_le_bytes());
        bytes
    }
}

/// Computes the checksum of a meta page.
pub fn checksum(page: &[u8]) -> u64 {
    fnv1a(&page[16..72])
}

fn fnv1a(bytes: &[u8]) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, step)
}
