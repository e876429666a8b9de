//! Opens a bbolt file for reading, selects its meta page and returns pages by ID.

use std::ops::Range;

use bytes::Bytes;
use disk::{Disk, DiskError, FileId, Mapping};
use ordered::SharedMap;
use paged::{Content, DataFile};

use super::bucket::Tree;
use super::freelist;
use super::image::Image;
use super::meta::META_END;
use super::page::{HEADER_BYTES, Header, Page};
use super::{
    Bucket, Check, Fault, Meta, MetaFault, OpenError, Owner, PAGE_BYTES_MAX, PAGE_BYTES_MIN,
    PageKind, Paged, Problem, ReadError, check, owners, salvage,
};

/// An open file.
///
/// * `meta` is the valid meta page with the higher transaction ID.
/// * A page is returned only if it is within the file and below the high water mark.
#[derive(Debug, Clone)]
pub struct File {
    image: Image,
    meta: Meta,
    /// What is wrong with meta pages 0 and 1.
    faults: [Option<MetaFault>; 2],
}

impl File {
    /// Opens a file of `len` bytes. `bytes` may omit trailing zeros. If one meta page is damaged, the other is used.
    pub fn open(bytes: Bytes, len: u64) -> Result<File, OpenError> {
        File::from_image(Image::new(bytes, len))
    }

    /// Opens a file on the simulated disk. Later changes to the file are not visible.
    pub fn open_mapped(mapping: Mapping) -> Result<File, OpenError> {
        File::from_image(Image::mapped(mapping))
    }

    /// Opens a file from a data directory.
    pub fn of(file: &DataFile) -> Result<File, OpenError> {
        match file.content() {
            Content::Kept { bytes, len } => File::open(bytes.clone(), *len),
            Content::Paged(paged) => File::open_paged(paged.clone()),
        }
    }

    /// Opens a file that is read on demand.
    pub fn open_paged(paged: Paged) -> Result<File, OpenError> {
        File::from_image(Image::paged(paged))
    }

    /// Advances to the state of a transaction that wrote the given file ranges.
    pub(super) fn refresh(
        &mut self,
        disk: &Disk,
        file: FileId,
        ranges: Vec<Range<u64>>,
        meta: Meta,
    ) -> Result<(), DiskError> {
        self.image.refresh(disk, file, ranges)?;
        (self.meta, self.faults) = (meta, [None, None]);
        Ok(())
    }

    /// Reads a range of the file.
    pub fn bytes(&self, range: Range<u64>) -> Result<Bytes, ReadError> {
        self.image.range(range.start, range.end - range.start)
    }

    /// Returns raw bytes, padded with zeros if the file ends before the high water mark.
    pub(super) fn raw(&self, offset: u64, len: u64) -> Bytes {
        let there = self.len().saturating_sub(offset).min(len);
        let bytes = self.image.range(offset, there).unwrap_or_default();
        if there == len {
            return bytes;
        }
        let mut filled = bytes.to_vec();
        filled.resize(usize::try_from(len).expect("a piece fits memory"), 0);
        filled.into()
    }

    fn from_image(image: Image) -> Result<File, OpenError> {
        let first = meta_at(&image, 0);
        let second = match first {
            Ok(meta) => meta_at(&image, u64::from(meta.page_bytes)),
            Err(_) => second_meta(&image),
        };
        let faults = [first.err(), second.err()];
        let meta = match (first, second) {
            (Ok(first), Ok(second)) if second.transaction > first.transaction => second,
            (Ok(meta), _) | (Err(_), Ok(meta)) => meta,
            (Err(first), Err(second)) => return Err(OpenError { first, second }),
        };
        Ok(File { image, meta, faults })
    }

    /// The meta page in use.
    pub fn meta(&self) -> &Meta {
        &self.meta
    }

    /// Meta pages 0 and 1.
    pub fn metas(&self) -> [Result<Meta, MetaFault>; 2] {
        [0, self.page_bytes()].map(|offset| meta_at(&self.image, offset))
    }

    /// Reads the file as another meta page describes it. The page size must be the same.
    #[must_use]
    pub fn with_meta(&self, meta: Meta) -> File {
        File { meta, ..self.clone() }
    }

    /// The root page of the previous commit, if the other meta page is valid and has another root. A later commit may
    /// have overwritten any page of that tree before a crash.
    pub fn previous_root(&self) -> Option<u64> {
        self.metas()
            .into_iter()
            .flatten()
            .map(|meta| meta.root)
            .find(|root| *root != self.meta.root)
    }

    /// The leaves that begin with a bucket, including those in free pages. Each may have been the root of a commit.
    pub fn root_pages(&self) -> impl Iterator<Item = u64> {
        // Damaged headers can claim overlapping overflow pages, so the bytes read are limited.
        let mut left = self.len().saturating_mul(2);
        let pages = (2..self.pages_in_file()).filter_map(|id| self.page(id).ok());
        let pages = pages.take_while(move |page| {
            left = left.saturating_sub(page.bytes().len() as u64);
            left > 0
        });
        let leaves = pages.filter(|page| page.kind == PageKind::Leaf && page.len() > 0);
        leaves.filter(|page| matches!(page.lent(0), Ok((_, _, true)))).map(|page| page.id)
    }

    /// Reads the file from another root page.
    #[must_use]
    pub fn with_root(&self, root: u64) -> File {
        self.with_meta(Meta { root, freelist: None, ..self.meta })
    }

    /// The invalid meta pages, each with its page ID and fault.
    pub fn meta_faults(&self) -> impl Iterator<Item = (u64, MetaFault)> {
        (0..).zip(self.faults).filter_map(|(page, fault)| Some((page, fault?)))
    }

    /// Length of the file.
    pub fn len(&self) -> u64 {
        self.image.len()
    }

    /// Always `false`, because an empty file cannot be opened.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The size of all pages below the high water mark, which etcd reports as the database size.
    pub fn size_bytes(&self) -> u64 {
        self.meta.high_water.saturating_mul(self.page_bytes())
    }

    /// The root bucket, which contains the top-level buckets.
    pub fn root(&self) -> Bucket<'_> {
        Bucket::root_of(self)
    }

    /// Reopens a bucket by its root. `tree` must come from the same file state.
    pub fn bucket_at(&self, tree: &Tree) -> Bucket<'_> {
        Bucket::of_tree(self, tree)
    }

    /// The IDs of the free pages, if the file has a freelist.
    pub fn freelist(&self) -> Result<Option<Vec<u64>>, Problem> {
        let Some(id) = self.meta.freelist else { return Ok(None) };
        freelist::read(&self.page(id)?).map(Some)
    }

    /// Maps each used page to its bucket. Overflow pages and free pages are not included.
    pub fn owners(&self) -> SharedMap<u64, Owner> {
        owners::owners(self)
    }

    /// Visits the pairs in all leaf pages, including unreachable pages.
    pub fn each_strewn(&self, take: &mut dyn FnMut(&[u8], &[u8])) {
        salvage::strewn(self, u32::MAX, take);
    }

    /// Like [`File::each_strewn`], but skips leaves with overflow pages, of which a disk may have written only some.
    pub fn each_strewn_without_overflow(&self, take: &mut dyn FnMut(&[u8], &[u8])) {
        salvage::strewn(self, 0, take);
    }

    /// Checks all pages and returns the problems and statistics.
    pub fn check(&self) -> Check {
        check::check(self)
    }

    /// The file offset of a page.
    pub(super) fn offset(&self, id: u64) -> u64 {
        id.saturating_mul(self.page_bytes())
    }

    pub(super) fn page_bytes(&self) -> u64 {
        u64::from(self.meta.page_bytes)
    }

    /// The number of pages below the high water mark that start within the file.
    pub(super) fn pages_in_file(&self) -> u64 {
        self.meta.high_water.min(self.len().div_ceil(self.page_bytes()))
    }

    /// Borrows the bytes of a page, without overflow, if that needs no copy.
    pub(super) fn lent(&self, id: u64) -> Option<&[u8]> {
        let is_page = id < self.meta.high_water;
        if is_page { self.image.lent(self.offset(id), self.page_bytes()) } else { None }
    }

    /// Borrows the bytes from `offset` to the end of its page, or none if that needs a copy.
    pub(super) fn rest_of_page(&self, offset: u64) -> &[u8] {
        let len = self.page_bytes() - offset % self.page_bytes();
        self.image.lent(offset, len).unwrap_or_default()
    }

    /// Reads a leaf without its overflow pages, if that saves a copy. `None` for any other page, or a damaged header.
    pub(super) fn start_of_leaf(&self, id: u64) -> Option<Page> {
        let offset = self.offset(id);
        let size = self.leaf_pages(id).filter(|pages| *pages > 1)? * self.page_bytes();
        if !self.image.is_mapped(offset, size) {
            return None;
        }
        let first = self.image.range(offset, self.page_bytes()).ok()?;
        Page::new(id, offset, first).ok()?.continued(size.try_into().ok()?)
    }

    /// Returns the length of a leaf in pages, from its header alone. `None` for any other page, or a damaged header.
    pub(super) fn leaf_pages(&self, id: u64) -> Option<u64> {
        let header = Header::parse(&self.image.head::<HEADER_BYTES>(self.offset(id)).ok()?);
        let pages = u64::from(header.overflow) + 1;
        let is_leaf = header.id == id && PageKind::of(header.flags) == Some(PageKind::Leaf);
        (is_leaf && id.saturating_add(pages) <= self.pages_in_file()).then_some(pages)
    }

    /// Reads a page, including its overflow pages.
    pub(super) fn page(&self, id: u64) -> Result<Page, Problem> {
        let offset = self.offset(id);
        let problem = |fault| Problem { page: id, offset, fault };
        let high_water = self.meta.high_water;
        if id >= high_water {
            return Err(problem(Fault::OutOfBounds { high_water }));
        }
        let unread = |error| {
            problem(match error {
                ReadError::PastEnd => Fault::PastEnd { len: self.len() },
                ReadError::Unreadable(detail) => Fault::Unreadable { detail },
            })
        };
        let header = self.image.head::<HEADER_BYTES>(offset).map_err(unread)?;
        let header = Header::parse(&header);
        let pages = u64::from(header.overflow) + 1;
        if pages > high_water - id {
            return Err(problem(Fault::OutOfBounds { high_water }));
        }
        let bytes = self.image.range(offset, pages * self.page_bytes()).map_err(unread)?;
        let page = Page::new(id, offset, bytes)?;
        if header.id != id {
            return Err(problem(Fault::WrongId { found: header.id }));
        }
        Ok(page)
    }
}

fn meta_at(image: &Image, offset: u64) -> Result<Meta, MetaFault> {
    let page = image.head::<META_END>(offset).map_err(|error| match error {
        ReadError::PastEnd => MetaFault::Missing,
        ReadError::Unreadable(_) => MetaFault::Unreadable,
    })?;
    let meta = Meta::parse(&page)?;
    let is_second = offset > 0;
    if is_second && u64::from(meta.page_bytes) != offset {
        return Err(MetaFault::PageSize { found: meta.page_bytes });
    }
    Ok(meta)
}

/// Finds meta page 1 when meta page 0 is invalid, by trying each page size as its offset.
fn second_meta(image: &Image) -> Result<Meta, MetaFault> {
    let sizes = (0..).map(|shift| u64::from(PAGE_BYTES_MIN) << shift);
    let sizes = sizes.take_while(|size| *size <= u64::from(PAGE_BYTES_MAX));
    let mut fault = MetaFault::Missing;
    for size in sizes {
        match meta_at(image, size) {
            Ok(meta) => return Ok(meta),
            Err(MetaFault::Missing | MetaFault::Magic) => {}
            Err(closer) => fault = closer,
        }
    }
    Err(fault)
}
