//! Parses a page, including its overflow pages, and its elements.

use std::fmt;
use std::ops::Range;

use bytes::Bytes;

use super::{Fault, Problem};

/// Size of a page header.
pub(super) const HEADER_BYTES: usize = 16;
/// Size of an element header. Keys and values follow the element headers.
pub(super) const ELEMENT_BYTES: usize = 16;

/// The type of a page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PageKind {
    /// Keys and child page IDs.
    Branch,
    /// Keys and values.
    Leaf,
    /// The root of a transaction's state.
    Meta,
    /// The IDs of free pages.
    Freelist,
}

impl PageKind {
    /// The flag bit of each page type.
    const BITS: [(PageKind, u16); 4] =
        [(PageKind::Branch, 1), (PageKind::Leaf, 2), (PageKind::Meta, 4), (PageKind::Freelist, 16)];

    /// Decodes the flags bit by bit and ignores unknown bits, as bbolt's `page.typ` does. If several type bits are set,
    /// bbolt picks one, but this returns `None`.
    pub(super) fn of(flags: u16) -> Option<PageKind> {
        let mut kinds = Self::BITS.iter().filter(|(_, bit)| flags & bit != 0);
        let (kind, _) = kinds.next()?;
        kinds.next().is_none().then_some(*kind)
    }

    /// The flags that a page of this kind is written with.
    fn flags(self) -> u16 {
        Self::BITS.iter().find(|(kind, _)| *kind == self).map_or(0, |(_, bit)| *bit)
    }
}

impl fmt::Display for PageKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            PageKind::Branch => "branch",
            PageKind::Leaf => "leaf",
            PageKind::Meta => "meta",
            PageKind::Freelist => "freelist",
        })
    }
}

/// A page header.
#[derive(Debug, Clone, Copy)]
pub(super) struct Header {
    pub(super) id: u64,
    pub(super) flags: u16,
    pub(super) count: u16,
    pub(super) overflow: u32,
}

impl Header {
    /// Parses the header. `bytes` must have at least [`HEADER_BYTES`].
    #[inline]
    pub(super) fn parse(bytes: &[u8]) -> Header {
        Header {
            id: u64_at(bytes, 0),
            flags: u16_at(bytes, 8),
            count: u16_at(bytes, 10),
            overflow: u32_at(bytes, 12),
        }
    }
}

/// A page with a valid header: its type is known and its element headers fit.
#[derive(Debug, Clone)]
pub(super) struct Page {
    /// The page ID. For an inline bucket, this is the containing page.
    pub(super) id: u64,
    /// File offset of the page.
    pub(super) offset: u64,
    pub(super) kind: PageKind,
    flags: u16,
    /// The number of overflow pages.
    pub(super) overflow: u32,
    count: u16,
    /// All bytes, except in an [`Outline`](super::outline::Outline).
    bytes: Bytes,
    /// The length with the overflow pages.
    size: usize,
}

/// A key and its child page.
#[derive(Debug, Clone)]
pub(super) struct BranchElement {
    pub(super) key: Bytes,
    pub(super) child: u64,
}

/// A key and its value.
#[derive(Debug, Clone)]
pub(super) struct LeafElement {
    pub(super) is_bucket: bool,
    pub(super) key: Bytes,
    pub(super) value: Bytes,
    /// File offset of the value.
    pub(super) value_offset: u64,
}

impl Page {
    /// Parses a page from all its bytes, including overflow.
    pub(super) fn new(id: u64, offset: u64, bytes: Bytes) -> Result<Page, Problem> {
        let problem = |fault| Problem { page: id, offset, fault };
        if bytes.len() < HEADER_BYTES {
            let (count, bytes) = (0, bytes.len() as u64);
            return Err(problem(Fault::TooManyElements { count, bytes }));
        }
        let Header { flags, count, overflow, .. } = Header::parse(&bytes);
        let kind = PageKind::of(flags).ok_or_else(|| problem(Fault::InvalidType { flags }))?;
        let has_elements = matches!(kind, PageKind::Branch | PageKind::Leaf);
        if has_elements && HEADER_BYTES + usize::from(count) * ELEMENT_BYTES > bytes.len() {
            let (count, bytes) = (u64::from(count), bytes.len() as u64);
            return Err(problem(Fault::TooManyElements { count, bytes }));
        }
        Ok(Page { id, offset, kind, flags, overflow, count, size: bytes.len(), bytes })
    }

    /// Treats these bytes as the start of a leaf of `size` bytes. Returns `None` if they lack an element header, even an
    /// uncounted one, or if an element is a bucket.
    pub(super) fn continued(self, size: usize) -> Option<Page> {
        let has_headers = self.len() > 0 && {
            let first_key = u32_at(&self.bytes, element_at(0) + 4) as usize;
            first_key <= self.bytes.len() - element_at(0)
        };
        let is_plain = (0..self.len()).all(|index| self.bytes[element_at(index)] & 1 == 0);
        (has_headers && is_plain).then_some(Page { size, ..self })
    }

    /// The number of elements.
    pub(super) fn len(&self) -> usize {
        usize::from(self.count)
    }

    /// All bytes, header and overflow included.
    pub(super) fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    /// Returns a fault if the flags have bits beyond the page type.
    pub(super) fn stray_flags(&self) -> Option<Fault> {
        (self.flags != self.kind.flags()).then_some(Fault::InvalidType { flags: self.flags })
    }

    /// Returns the page with the count that it was written with, if the header's count is lower.
    ///
    /// bbolt packs the keys and values after the element headers, so the first key's position gives their number.
    pub(super) fn recounted(&self) -> Option<Page> {
        let extent = |index: usize| {
            let at = element_at(index);
            let [first, second, third, fourth] =
                fields(self.bytes.get(at..at + ELEMENT_BYTES)?, 0).map(u64::from);
            let (pos, len) = if self.kind == PageKind::Branch {
                (first, second)
            } else {
                (second, third + fourth)
            };
            Some((at as u64 + pos, len))
        };
        let headers = extent(0)?.0 - HEADER_BYTES as u64;
        let count =
            u16::try_from(headers / ELEMENT_BYTES as u64).ok().filter(|it| *it > self.count)?;
        let mut end = element_at(count.into()) as u64;
        for index in 0..count.into() {
            end += extent(index).filter(|(start, _)| *start == end)?.1;
        }
        (end <= self.size as u64).then(|| Page { count, ..self.clone() })
    }

    /// Returns a problem if the header's count hides elements.
    pub(super) fn uncounted(&self) -> Option<Problem> {
        let (count, stored) = (self.len(), self.recounted()?.len());
        Some(self.problem(Fault::UncountedElements { count, stored }))
    }

    /// A problem with this page.
    pub(super) fn problem(&self, fault: Fault) -> Problem {
        Problem { page: self.id, offset: self.offset, fault }
    }

    /// A problem with one element.
    pub(super) fn element_problem(&self, index: usize, fault: Fault) -> Problem {
        Problem { page: self.id, offset: self.element_offset(index), fault }
    }

    /// File offset of an element.
    pub(super) fn element_offset(&self, index: usize) -> u64 {
        self.offset + element_at(index) as u64
    }

    /// The key of a branch or leaf element.
    pub(super) fn key(&self, index: usize) -> Result<Bytes, Problem> {
        match self.kind {
            PageKind::Branch => self.branch(index).map(|element| element.key),
            PageKind::Leaf | PageKind::Meta | PageKind::Freelist => {
                self.leaf(index).map(|element| element.key)
            }
        }
    }

    /// Borrows the key of an element.
    pub(super) fn lent_key(&self, index: usize) -> Result<&[u8], Problem> {
        let at = self.element(index);
        let skip = if self.kind == PageKind::Branch { 0 } else { 4 };
        let (pos, len) = (u32_at(&self.bytes, at + skip), u32_at(&self.bytes, at + skip + 4));
        let (start, end) = self.bounds(index, pos, 0, len)?;
        Ok(&self.bytes[start..end])
    }

    /// Borrows the key and value of a leaf element, and returns whether the value is a bucket.
    pub(super) fn lent(&self, index: usize) -> Result<(&[u8], &[u8], bool), Problem> {
        let (key, value, is_bucket) = self.extents(index)?;
        Ok((&self.bytes[key], &self.bytes[value], is_bucket))
    }

    /// Like [`Page::lent`], but returns where the key and the value are in the page.
    #[inline]
    pub(super) fn extents(
        &self,
        index: usize,
    ) -> Result<(Range<usize>, Range<usize>, bool), Problem> {
        let at = self.element(index);
        let [flags, pos, key_bytes, value_bytes] = fields(&self.bytes, at);
        let (start, middle) = self.bounds(index, pos, 0, key_bytes)?;
        let (_, end) = self.bounds(index, pos, key_bytes, value_bytes)?;
        Ok((start..middle, middle..end, flags & 1 != 0))
    }

    /// Counts the leading elements for which `is_below` is true.
    pub(super) fn partition(&self, is_below: impl Fn(&[u8]) -> bool) -> Result<usize, Problem> {
        let (mut low, mut high) = (0, self.len());
        while low < high {
            let middle = low.midpoint(high);
            if is_below(self.lent_key(middle)?) { low = middle + 1 } else { high = middle }
        }
        Ok(low)
    }

    /// The child page of a branch element.
    pub(super) fn child(&self, index: usize) -> u64 {
        u64_at(&self.bytes, self.element(index) + 8)
    }

    /// Returns the value of a leaf element if it has this key and is not a bucket.
    pub(super) fn value_of(&self, index: usize, key: &[u8]) -> Result<Option<Bytes>, Problem> {
        if self.lent_key(index)? != key {
            return Ok(None);
        }
        let at = self.element(index);
        let [flags, pos, key_bytes, value_bytes] = fields(&self.bytes, at);
        if flags & 1 != 0 {
            return Ok(None);
        }
        self.slice(index, pos, key_bytes, value_bytes).map(Some)
    }

    pub(super) fn branch(&self, index: usize) -> Result<BranchElement, Problem> {
        let at = self.element(index);
        let (pos, key_bytes) = (u32_at(&self.bytes, at), u32_at(&self.bytes, at + 4));
        let key = self.slice(index, pos, 0, key_bytes)?;
        Ok(BranchElement { key, child: u64_at(&self.bytes, at + 8) })
    }

    pub(super) fn leaf(&self, index: usize) -> Result<LeafElement, Problem> {
        let at = self.element(index);
        let [flags, pos, key_bytes, value_bytes] = fields(&self.bytes, at);
        let key = self.slice(index, pos, 0, key_bytes)?;
        let value = self.slice(index, pos, key_bytes, value_bytes)?;
        let value_offset = self.offset + at as u64 + u64::from(pos) + u64::from(key_bytes);
        Ok(LeafElement { is_bucket: flags & 1 != 0, key, value, value_offset })
    }

    fn element(&self, index: usize) -> usize {
        assert!(index < self.len(), "element {index} of {}", self.len());
        element_at(index)
    }

    /// Returns `len` bytes at offset `pos + skip` from an element.
    fn slice(&self, index: usize, pos: u32, skip: u32, len: u32) -> Result<Bytes, Problem> {
        let (start, end) = self.bounds(index, pos, skip, len)?;
        Ok(self.bytes.slice(start..end))
    }

    fn bounds(
        &self,
        index: usize,
        pos: u32,
        skip: u32,
        len: u32,
    ) -> Result<(usize, usize), Problem> {
        let start = element_at(index) as u64 + u64::from(pos) + u64::from(skip);
        let end = start + u64::from(len);
        let outside = || self.element_problem(index, Fault::ElementOutOfPage { index });
        let range = usize::try_from(start).ok().zip(usize::try_from(end).ok());
        range.filter(|(_, end)| *end <= self.size).ok_or_else(outside)
    }
}

fn element_at(index: usize) -> usize {
    HEADER_BYTES + index * ELEMENT_BYTES
}

/// The four fields of a leaf element header.
fn fields(bytes: &[u8], at: usize) -> [u32; 4] {
    let element = &bytes[at..at + ELEMENT_BYTES];
    [u32_at(element, 0), u32_at(element, 4), u32_at(element, 8), u32_at(element, 12)]
}

/// Reads a number. The caller must have checked the bounds.
#[inline]
pub(super) fn u16_at(bytes: &[u8], at: usize) -> u16 {
    u16::from_le_bytes(bytes[at..at + 2].try_into().expect("two bytes"))
}

#[inline]
pub(super) fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes(bytes[at..at + 4].try_into().expect("four bytes"))
}

#[inline]
pub(super) fn u64_at(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(bytes[at..at + 8].try_into().expect("eight bytes"))
}
