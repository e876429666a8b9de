//! Reads a leaf's keys without its values.
//!
//! The simulated disk keeps each page in its own allocation, so a leaf with overflow pages must be copied to be read as
//! a whole. An [`Outline`] has only the first page, and fetches other bytes on request.

use std::borrow::Cow;
use std::hint::black_box;
use std::ops::Range;

use super::page::{ELEMENT_BYTES, Header, Page, u32_at};
use super::{File, Problem};

/// More than a branch of one page has children. A damaged branch can claim 65,535.
const PREFETCHED_PAGES_MAX: usize = 256;

/// A page whose element headers are in memory.
pub(super) struct Outline<'a> {
    file: &'a File,
    /// May lack its overflow pages, unless it is a branch or has a nested bucket.
    pub(super) page: Page,
}

/// A key or a value in a leaf, which is read only on request.
pub struct Stored<'a> {
    outline: &'a Outline<'a>,
    /// Within the page.
    range: Range<usize>,
}

impl<'a> Outline<'a> {
    pub(super) fn read(file: &'a File, id: u64) -> Result<Outline<'a>, Problem> {
        let page = file.start_of_leaf(id).map_or_else(|| file.page(id), Ok)?;
        Ok(Outline { file, page })
    }

    /// Wraps a page that has all its bytes.
    pub(super) fn of_whole(file: &'a File, page: Page) -> Outline<'a> {
        Outline { file, page }
    }

    /// Returns the key and the value of a leaf element, and whether the value is a bucket.
    pub(super) fn element(
        &self,
        index: usize,
    ) -> Result<(Cow<'_, [u8]>, Stored<'_>, bool), Problem> {
        let (key, value, is_bucket) = self.page.extents(index)?;
        let key = Stored { outline: self, range: key }.bytes();
        Ok((key, Stored { outline: self, range: value }, is_bucket))
    }
}

impl<'a> Stored<'a> {
    /// The number of bytes.
    pub fn size(&self) -> usize {
        self.range.len()
    }

    /// The first bytes, as far as they need no copy.
    pub fn start(&self) -> &'a [u8] {
        let Outline { file, page } = self.outline;
        let loaded = page.bytes().get(self.range.start..).filter(|rest| !rest.is_empty());
        let rest = loaded.unwrap_or_else(|| file.rest_of_page(self.offset()));
        &rest[..rest.len().min(self.size())]
    }

    /// All bytes.
    pub fn bytes(&self) -> Cow<'a, [u8]> {
        let start = self.start();
        if start.len() == self.size() {
            return Cow::Borrowed(start);
        }
        Cow::Owned(self.outline.file.raw(self.offset(), self.size() as u64).into())
    }

    fn offset(&self) -> u64 {
        self.outline.page.offset + self.range.start as u64
    }
}

/// Touches the headers of the first of these pages, and then their keys. The processor fetches many at once, whereas a
/// check waits for each.
pub(super) fn prefetch(file: &File, pages: impl Iterator<Item = u64>) {
    let pages = pages.take(PREFETCHED_PAGES_MAX);
    let starts: Vec<_> = pages.filter_map(|id| Some((file.offset(id), file.lent(id)?))).collect();
    let headers: Vec<Header> = starts.iter().map(|(_, bytes)| Header::parse(bytes)).collect();
    let mut keys = Vec::new();
    for ((offset, bytes), header) in starts.into_iter().zip(headers) {
        let elements = bytes
            .as_chunks::<ELEMENT_BYTES>()
            .0
            .iter()
            .enumerate()
            .skip(1)
            .take(header.count.into());
        for (number, element) in elements {
            let position = (number * ELEMENT_BYTES) as u64 + u64::from(u32_at(element, 4));
            keys.push(file.rest_of_page(offset.saturating_add(position)));
        }
    }
    // A revision and the start of its row take two cache lines.
    black_box(keys.iter().flat_map(|key| [key.first(), key.get(64)]).flatten().max());
}

#[cfg(test)]
mod tests {
    use disk::Disk;

    use crate::{BucketVisitor, Db, DbOptions, File};

    type Pair = (Vec<u8>, Vec<u8>);

    /// Keys and values cross the borders of pages, and one leaf has a nested bucket.
    fn written() -> (Disk, disk::FileId, Vec<Pair>) {
        let mut disk = Disk::new(1 << 20);
        let id = disk.create("/db").unwrap();
        let (mut db, _) = Db::create(&mut disk, id, DbOptions::default()).unwrap();
        let mut tx = db.begin();
        let bucket = tx.create_bucket(tx.root(), b"visited").unwrap();
        let pair = |number: u8| {
            let size = usize::from(number);
            (vec![number; 1 + size * 311 % 1500], vec![!number; size * 1777 % 6000])
        };
        let pairs: Vec<_> = (0..10).map(pair).collect();
        for (key, value) in &pairs {
            tx.put(bucket, key, value.clone().into()).unwrap();
        }
        let nested = tx.create_bucket(bucket, b"visited").unwrap();
        tx.put(nested, b"not visited", "".into()).unwrap();
        db.commit_and_wait(tx, &mut disk).unwrap();
        (disk, id, pairs)
    }

    #[test]
    fn a_visitor_gets_the_pairs_of_its_bucket_in_order() {
        let (disk, id, pairs) = written();
        let mut visited = Vec::new();
        let visit = &mut |key: &[u8], value: &super::Stored<'_>| {
            assert!(value.bytes().starts_with(value.start()), "the start of the value");
            visited.push((key.to_vec(), value.bytes().into_owned()));
        };
        let visitor = Some(BucketVisitor { name: b"visited", visit });
        Db::open_and_visit(&disk, id, DbOptions::default(), visitor).unwrap();
        assert_eq!(visited, pairs);
    }

    #[test]
    fn a_check_of_outlines_finds_what_a_check_of_whole_pages_finds() {
        let (disk, id, _) = written();
        let len = File::open_mapped(disk.map(id).unwrap()).unwrap().size_bytes();
        for bit in (2 * 4096 * 8..len * 8).filter(|bit| bit / 8 % 4096 < 80) {
            let mut disk = disk.clone();
            disk.corrupt("/db", bit / 8, 1 << (bit % 8)).unwrap();
            let whole = File::open(disk.read_range(id, 0..len).unwrap().into(), disk.len(id));
            let mapped = File::open_mapped(disk.map(id).unwrap());
            assert_eq!(mapped.unwrap().check(), whole.unwrap().check(), "bit {bit}");
        }
    }
}
