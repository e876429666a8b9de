//! Reads what earlier transactions left in free pages.
//!
//! bbolt does not clear a page when it frees it. A freed leaf stays readable until one of its pages is allocated again.
//! Every allocation starts with a header that has the page's own ID, so an overwritten overflow page can be recognized.

use std::ops::Range;

use bytes::Bytes;

use super::page::{HEADER_BYTES, Header, Page};
use super::{File, PageKind, check};

/// The free pages of a file.
#[derive(Debug, Clone)]
pub struct Unused {
    file: File,
    /// Page IDs, ascending and within the file.
    runs: Vec<Range<u64>>,
}

/// The position of a key and value in a freed leaf.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FreedPair {
    /// The first page of the leaf.
    pub page: u64,
    index: usize,
}

impl File {
    /// Finds the pages that no bucket uses. This reads the whole tree.
    pub fn unused(&self) -> Unused {
        let runs =
            check::check_and_free(self, None).1.into_iter().map(|(id, pages)| id..id + pages);
        let runs = runs.filter(|run| run.end <= self.pages_in_file()).collect();
        Unused { file: self.clone(), runs }
    }

    /// Reads a key and value that [`Unused::each_pair`] has visited.
    pub fn freed_pair(&self, at: FreedPair) -> Option<(Bytes, Bytes)> {
        let element = self.freed_leaf(at.page)?.leaf(at.index).ok()?;
        Some((element.key, element.value))
    }

    /// Returns the leaf that starts at a free page, up to its first page that was overwritten.
    fn freed_leaf(&self, id: u64) -> Option<Page> {
        let header_at = |id| Header::parse(&self.raw(self.offset(id), HEADER_BYTES as u64));
        let header = header_at(id);
        if header.id != id || PageKind::of(header.flags) != Some(PageKind::Leaf) {
            return None;
        }
        let end = (id + 1 + u64::from(header.overflow)).min(self.pages_in_file());
        let end = (id + 1..end).find(|next| header_at(*next).id == *next).unwrap_or(end);
        let bytes = self.bytes(self.offset(id)..self.offset(end).min(self.len())).ok()?;
        Page::new(id, self.offset(id), bytes).ok()
    }
}

impl Unused {
    /// Yields the file offsets of each run of free pages.
    pub fn ranges(&self) -> impl Iterator<Item = Range<u64>> {
        let offset = |id| self.file.offset(id).min(self.file.len());
        self.runs.iter().map(move |run| offset(run.start)..offset(run.end))
    }

    /// Visits every key and value that is still complete in a freed leaf, in file order.
    pub fn each_pair(&self, mut take: impl FnMut(FreedPair, &[u8], &[u8])) {
        let leaves = self.runs.iter().cloned().flatten().filter_map(|id| self.file.freed_leaf(id));
        for leaf in leaves {
            // Damaged elements can overlap, and would multiply the work.
            let mut left = leaf.bytes().len();
            for index in 0..leaf.len() {
                let Ok((key, value, false)) = leaf.lent(index) else { continue };
                let Some(rest) = left.checked_sub(key.len() + value.len()) else { break };
                left = rest;
                take(FreedPair { page: leaf.id, index }, key, value);
            }
        }
    }
}
