//! Lists the pages of a file's trees level by level, for a caller that draws them.
//!
//! The walk reads only the header of a top-level bucket's leaf, so it does not find nested buckets, which etcd does not
//! have. It visits each page once, and does not continue below a damaged page.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;

use super::bucket::{Bucket, Root};
use super::page::{ELEMENT_BYTES, HEADER_BYTES, Page};
use super::{File, PageKind, Problem};

/// A page that is reachable from the meta page.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Reached {
    /// The page ID.
    pub id: u64,
    /// The number of pages, with overflow.
    pub pages: u64,
    /// The number of pages above it.
    pub depth: usize,
    /// The position of its parent in the list.
    pub parent: Option<usize>,
    /// Its bucket. Empty for the root bucket.
    pub bucket: Arc<str>,
    /// Its type, or why it cannot be read.
    pub kind: Result<PageKind, Problem>,
}

/// A key and its value.
#[derive(Debug, Clone)]
pub struct Pair {
    /// The file offset of the key. The value follows it.
    pub offset: u64,
    /// The key.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
}

/// What a branch or a leaf holds.
#[derive(Debug, Clone, Default)]
pub struct PageContents {
    /// The number of elements.
    pub count: u64,
    /// The number of elements that are buckets.
    pub buckets: u64,
    /// The size of the header and the elements.
    pub used_bytes: u64,
    /// The plain values of a leaf, and those of one inline bucket.
    pub pairs: Vec<Pair>,
}

impl File {
    /// Lists the reachable pages by depth, and in key order within one depth.
    pub fn reached(&self) -> Vec<Reached> {
        let found = |id, depth, parent, bucket| Reached {
            id,
            pages: 1,
            depth,
            parent,
            bucket,
            kind: Ok(PageKind::Leaf),
        };
        let mut reached = vec![found(self.meta().root, 0, None, Arc::from(""))];
        let mut seen = BTreeSet::from([self.meta().root]);
        let mut at = 0;
        while let Some(page) = reached.get_mut(at) {
            let (mut children, depth) = (Vec::new(), page.depth + 1);
            page.kind = self.visit(page, &mut children);
            children.retain(|(id, _)| seen.insert(*id));
            reached.extend(
                children.into_iter().map(|(id, bucket)| found(id, depth, Some(at), bucket)),
            );
            at += 1;
        }
        reached
    }

    /// Sets a page's length, and collects its children with their buckets.
    fn visit(
        &self,
        found: &mut Reached,
        children: &mut Vec<(u64, Arc<str>)>,
    ) -> Result<PageKind, Problem> {
        if let Some(pages) = self.leaf_pages(found.id).filter(|_| !found.bucket.is_empty()) {
            found.pages = pages;
            return Ok(PageKind::Leaf);
        }
        let page = self.page(found.id)?;
        found.pages += u64::from(page.overflow);
        for index in elements(&page) {
            if page.kind == PageKind::Branch {
                children.push((page.child(index), Arc::clone(&found.bucket)));
                continue;
            }
            let element = page.leaf(index)?;
            if element.is_bucket {
                let root = Bucket::of_element(self, &page, index, &element)?.root_page();
                children.extend(root.map(|id| (id, String::from_utf8_lossy(&element.key).into())));
            }
        }
        Ok(page.kind)
    }

    /// Reads a branch or a leaf. If the bucket `inline` is stored in that leaf, its pairs are included.
    pub fn page_contents(&self, id: u64, inline: &[u8]) -> Result<PageContents, Problem> {
        self.contents_of(&self.page(id)?, Some(inline))
    }

    fn contents_of(&self, page: &Page, inline: Option<&[u8]>) -> Result<PageContents, Problem> {
        let mut contents =
            PageContents { used_bytes: HEADER_BYTES as u64, ..PageContents::default() };
        for index in elements(page) {
            contents.count += 1;
            contents.used_bytes += (ELEMENT_BYTES + page.lent_key(index)?.len()) as u64;
            if page.kind == PageKind::Branch {
                continue;
            }
            let element = page.leaf(index)?;
            contents.used_bytes += element.value.len() as u64;
            contents.buckets += u64::from(element.is_bucket);
            if !element.is_bucket {
                let offset = element.value_offset - element.key.len() as u64;
                contents.pairs.push(Pair { offset, key: element.key, value: element.value });
            } else if inline == Some(&element.key)
                && let Root::Inline(inner) = Bucket::of_element(self, page, index, &element)?.root()
            {
                contents.pairs = self.contents_of(inner, None)?.pairs;
            }
        }
        Ok(contents)
    }
}

/// The count of any other page type is not checked against its length.
fn elements(page: &Page) -> std::ops::Range<usize> {
    0..if matches!(page.kind, PageKind::Branch | PageKind::Leaf) { page.len() } else { 0 }
}
