//! Reads the backend as bbolt does: as a memory-mapped file whose contents are trusted.
//!
//! bbolt follows page IDs, positions and sizes without validating them. Reading past the end of the file kills the
//! server with a bus error, and a wrong position within the file is read as if it were right. This module reproduces
//! that behavior, unlike the stricter [`crate::bolt`]. Every read and every walk is still bounded. Source: bbolt 1.3.6
//! and 1.3.10, `db.go`, `tx.go`, `tx_check.go`, `cursor.go`.

use std::cmp::Ordering;

use bytes::Bytes;

use super::{FatalExit, Release, Rule};
use crate::DataFile;
use bolt::{File, Meta, MetaFault, OpenError};

/// The size of the Go array type through which bbolt accesses the mapping.
const MAP_BYTES_MAX: u64 = 0xFFFF_FFFF_FFFF;

/// The usual operating system page size. The mapping ends at a multiple of it.
const OS_PAGE_BYTES: u64 = 4096;
const HEADER_BYTES: u64 = 16;
const ELEMENT_BYTES: u64 = 16;
const BRANCH: u16 = 1;
const LEAF: u16 = 2;
/// Maximum size of one read. Valid keys and values are much smaller.
const PIECE_BYTES_MAX: u64 = 64 << 20;
/// The maximum end of a key relative to its element. Go checks this slice bound before reading.
const SLICE_END_MAX: u64 = 0x7fff_ffff;

/// A mapped file.
#[derive(Debug, Clone)]
pub(super) struct MappedFile {
    file: DataFile,
    len: u64,
    meta: Meta,
    is_strict: bool,
}

/// A page's header.
#[derive(Debug, Clone, Copy)]
pub(super) struct Header {
    pub(super) id: u64,
    pub(super) flags: u16,
    pub(super) count: u16,
    pub(super) overflow: u32,
}

/// A page or inline page, with the file offset of its header.
#[derive(Debug, Clone, Copy)]
pub(super) struct PageAt {
    pub(super) offset: u64,
    pub(super) header: Header,
}

/// A key-value pair with its location.
#[derive(Debug, Clone)]
pub(super) struct Pair {
    pub(super) key: Bytes,
    pub(super) value: Bytes,
    pub(super) is_bucket: bool,
    /// File offset of the value.
    pub(super) value_offset: u64,
    /// File offset of the element header.
    pub(super) offset: u64,
    /// Index of the element in its page.
    pub(super) index: u16,
}

/// The root of a bucket: a page ID, or the file offset of an inline page.
#[derive(Debug, Clone, Copy)]
pub(super) enum Root {
    Page(u64),
    Inline(u64),
}

impl Pair {
    /// Copies the key and value. Shared bytes would keep a whole cached chunk in memory.
    pub(super) fn detached(&self) -> Pair {
        let key = Bytes::copy_from_slice(&self.key);
        Pair { key, value: Bytes::copy_from_slice(&self.value), ..*self }
    }
}

impl MappedFile {
    /// Opens the file as `bolt.Open` does. Returns `None` for an empty file, which bbolt initializes as a new database.
    pub(super) fn open(data: &DataFile, release: Release) -> Result<Option<MappedFile>, FatalExit> {
        let len = data.len();
        if len == 0 {
            return Ok(None);
        }
        let is_strict = release.has(Rule::CHECKS_PAGES);
        let fails = |message: &str| FatalExit::new(format!("failed to open database: {message}"));
        let file = File::of(data).map_err(|error| fails(message(&error, is_strict)))?;
        let meta = *file.meta();
        let first_fault = file.meta_faults().find(|(page, _)| *page == 0);
        if let Some((_, fault)) = first_fault
            && !is_strict
            && u64::from(meta.page_bytes) != OS_PAGE_BYTES
        {
            // Older bbolt looks for the second meta page only at the operating system's page size.
            return Err(fails(meta_message(fault)));
        }
        if len < 2 * u64::from(meta.page_bytes) {
            return Err(fails("file size too small"));
        }
        Ok(Some(MappedFile { file: data.clone(), len, meta, is_strict }))
    }

    /// The whole file.
    pub(super) fn file(&self) -> &DataFile {
        &self.file
    }

    pub(super) fn meta(&self) -> &Meta {
        &self.meta
    }

    pub(super) fn is_strict(&self) -> bool {
        self.is_strict
    }

    /// The number of whole pages in the file.
    pub(super) fn pages(&self) -> u64 {
        self.len / u64::from(self.meta.page_bytes)
    }

    /// A limit on the elements to visit. A walk can exceed it only if elements overlap.
    pub(super) fn elements_max(&self) -> u64 {
        self.len / ELEMENT_BYTES * 4 + 1024
    }

    fn read(&self, offset: u64, len: u64) -> Result<Bytes, FatalExit> {
        let mapped = self.len.next_multiple_of(OS_PAGE_BYTES);
        let end = offset.checked_add(len).filter(|end| *end <= mapped && len <= PIECE_BYTES_MAX);
        // Report an offset beyond the file as the end of the file.
        end.ok_or_else(|| FatalExit::bus_error(offset.min(self.len)))?;
        // An unreadable page kills the server just like a missing page.
        let there = self.len.saturating_sub(offset).min(len);
        let piece = self.file.range(offset.min(self.len), there);
        let piece = piece.map_err(|_| FatalExit::bus_error(offset))?;
        if there == len {
            return Ok(piece);
        }
        let mut filled = piece.to_vec();
        filled.resize(usize::try_from(len).map_err(|_| FatalExit::bus_error(offset))?, 0);
        Ok(filled.into())
    }

    fn u64_at(&self, offset: u64) -> Result<u64, FatalExit> {
        Ok(u64::from_le_bytes(self.read(offset, 8)?[..].try_into().expect("eight bytes")))
    }

    fn header(&self, offset: u64) -> Result<Header, FatalExit> {
        let bytes = self.read(offset, HEADER_BYTES)?;
        let number = |at: usize| u16::from_le_bytes([bytes[at], bytes[at + 1]]);
        Ok(Header {
            id: u64::from_le_bytes(bytes[..8].try_into().expect("eight bytes")),
            flags: number(8),
            count: number(10),
            overflow: u32::from(number(12)) | u32::from(number(14)) << 16,
        })
    }

    /// Reads a page without checking its header, as every release does for the freelist.
    pub(super) fn unchecked_page(&self, id: u64) -> Result<PageAt, FatalExit> {
        // bbolt does not check for overflow, so an ID with a flipped high bit can still give the right page.
        let offset = id.wrapping_mul(u64::from(self.meta.page_bytes));
        if offset >= MAP_BYTES_MAX {
            let message =
                format!("runtime error: index out of range [{offset}] with length {MAP_BYTES_MAX}");
            return Err(FatalExit::at(message, self.len));
        }
        Ok(PageAt { offset, header: self.header(offset)? })
    }

    /// Reads a page by ID. Newer releases check its header.
    pub(super) fn page(&self, id: u64) -> Result<PageAt, FatalExit> {
        let PageAt { offset, header } = self.unchecked_page(id)?;
        if self.is_strict && header.id != id {
            return Err(FatalExit::at(
                format!(
                    "assertion failed: Page expected to be: {id}, but self identifies as {}",
                    header.id
                ),
                offset,
            ));
        }
        if self.is_strict && !matches!(header.flags, 1 | 2 | 4 | 16) {
            let flags = header.flags;
            let message =
                format!("assertion failed: page {id}: has unexpected type/flags: {flags:x}");
            return Err(FatalExit::at(message, offset));
        }
        Ok(PageAt { offset, header })
    }

    /// Reads a bucket's root page.
    pub(super) fn root_page(&self, root: Root) -> Result<PageAt, FatalExit> {
        match root {
            Root::Page(id) => self.page(id),
            Root::Inline(offset) => {
                let header = self.header(offset)?;
                if !header.is_branch() && !header.is_leaf() {
                    let message = format!("invalid page type: {}: {:x}", header.id, header.flags);
                    return Err(FatalExit::at(message, offset));
                }
                Ok(PageAt { offset, header })
            }
        }
    }

    /// The child page ID of a branch element.
    pub(super) fn child(&self, page: &PageAt, index: u16) -> Result<u64, FatalExit> {
        self.u64_at(element(page, index) + 8)
    }

    /// The key of an element.
    pub(super) fn key(&self, page: &PageAt, index: u16) -> Result<Bytes, FatalExit> {
        let (offset, len) = self.key_place(page, index)?;
        self.read(offset, len).map_err(|_| FatalExit::bus_error(element(page, index)))
    }

    /// Compares an element's key with `key`. As in Go, only the shorter length is read, so a wrong length may be
    /// harmless.
    pub(super) fn compare(
        &self,
        page: &PageAt,
        index: u16,
        key: &[u8],
    ) -> Result<Ordering, FatalExit> {
        let (offset, len) = self.key_place(page, index)?;
        let other_len = key.len() as u64;
        let start = self.read(offset, len.min(other_len));
        let start = start.map_err(|_| FatalExit::bus_error(element(page, index)))?;
        Ok(start[..].cmp(&key[..start.len()]).then(len.cmp(&other_len)))
    }

    fn key_place(&self, page: &PageAt, index: u16) -> Result<(u64, u64), FatalExit> {
        let at = element(page, index);
        let skip = if page.header.is_branch() { 0 } else { 4 };
        let (pos, len) = (self.u32_at(at + skip)?, self.u32_at(at + skip + 4)?);
        if pos + len > SLICE_END_MAX {
            let end = pos + len;
            let message = format!(
                "runtime error: slice bounds out of range [::{end}] with length {SLICE_END_MAX}"
            );
            return Err(FatalExit::at(message, at));
        }
        Ok((at + pos, len))
    }

    /// Reads a leaf element.
    pub(super) fn pair(&self, page: &PageAt, index: u16) -> Result<Pair, FatalExit> {
        let at = element(page, index);
        let bytes = self.read(at, ELEMENT_BYTES)?;
        let number = |at: usize| {
            u64::from(u32::from_le_bytes(bytes[at..at + 4].try_into().expect("four bytes")))
        };
        let [flags, pos, key_bytes, value_bytes] = [0, 4, 8, 12].map(number);
        let value_offset = at + pos + key_bytes;
        Ok(Pair {
            key: self.read(at + pos, key_bytes)?,
            value: self.read(value_offset, value_bytes)?,
            is_bucket: flags & 1 != 0,
            value_offset,
            offset: at,
            index,
        })
    }

    /// Reads the root of the bucket stored in a pair.
    pub(super) fn bucket(&self, pair: &Pair) -> Result<Root, FatalExit> {
        // Go checks the value's length only where bbolt takes an address in it.
        let address = |index: usize| {
            let len = pair.value.len();
            let message = format!("runtime error: index out of range [{index}] with length {len}");
            let offset = (index < len).then_some(pair.value_offset + index as u64);
            offset.ok_or_else(|| FatalExit::at(message, pair.offset))
        };
        let root = self.u64_at(address(0)?)?;
        if root == 0 { address(16).map(Root::Inline) } else { Ok(Root::Page(root)) }
    }

    fn u32_at(&self, offset: u64) -> Result<u64, FatalExit> {
        let bytes = self.read(offset, 4)?;
        Ok(u64::from(u32::from_le_bytes(bytes[..].try_into().expect("four bytes"))))
    }
}

impl Header {
    pub(super) fn is_branch(self) -> bool {
        self.flags & BRANCH != 0
    }

    pub(super) fn is_leaf(self) -> bool {
        self.flags & LEAF != 0
    }
}

fn element(page: &PageAt, index: u16) -> u64 {
    page.offset + HEADER_BYTES + ELEMENT_BYTES * u64::from(index)
}

/// Newer releases look for the page size first, and report only that they found none.
fn message(error: &OpenError, is_strict: bool) -> &'static str {
    if is_strict { "invalid database" } else { meta_message(error.first) }
}

fn meta_message(fault: MetaFault) -> &'static str {
    match fault {
        MetaFault::Missing
        | MetaFault::Unreadable
        | MetaFault::Magic
        | MetaFault::PageSize { .. } => "invalid database",
        MetaFault::Version { .. } => "version mismatch",
        MetaFault::Checksum { .. } => "checksum error",
    }
}
