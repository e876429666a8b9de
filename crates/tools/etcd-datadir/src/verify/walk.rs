//! Reproduces the two walks that a server makes through its backend at startup.
//!
//! etcd stores no freelist, so bbolt first walks all reachable pages and treats the rest as free. etcd then reads the
//! keys in the order that the pages have them. Pairs are visited but never collected, so the database need not fit in
//! memory.

use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use ordered::{SharedMap, SharedSet};
use phrase::text;

use super::FatalExit;
use super::mapped::{MappedFile, PageAt, Pair, Root};
use etcd_fields::masking::masked_number;

/// A callback for each pair. An error ends the walk.
pub(super) type Visit<'a> = dyn FnMut(&Pair) -> Result<(), FatalExit> + 'a;

/// The index of a leaf in tree order, and of an element in that leaf.
pub(super) type Position = (usize, u16);

/// A bucket with its leaves in order. Cloning is cheap.
#[derive(Debug, Clone)]
pub(super) struct Tree {
    root: Root,
    leaves: Arc<[PageAt]>,
}

/// The trees of buckets that are not inline, by root page.
pub(super) type Trees = SharedMap<u64, Tree>;

/// Walks all pages as bbolt's `freepages` does, reads every pair and returns the trees. An error is bbolt's panic.
///
/// A server walks each tree two or three times. One pass is enough here, unless it fails. The walk is then repeated in
/// the server's order to find the error that the server hits first.
pub(super) fn free_pages(file: &MappedFile) -> Result<Trees, FatalExit> {
    at_once(file).or_else(|_| in_steps(file))
}

fn at_once(file: &MappedFile) -> Result<Trees, FatalExit> {
    let mut trees = Trees::new();
    let mut walk = Walk { file, reached: SharedSet::new(), budget: file.elements_max() };
    let mut open = vec![Root::Page(file.meta().root)];
    while let Some(root) = open.pop() {
        let Root::Page(page) = root else { continue };
        let (leaves, buckets) = walk.tree(page)?;
        let tree = Tree { root, leaves: leaves.into() };
        for name in buckets.iter().rev() {
            open.extend(tree.child(file, name)?);
        }
        trees.insert(page, tree);
    }
    Ok(trees)
}

fn in_steps(file: &MappedFile) -> Result<Trees, FatalExit> {
    let mut trees = Trees::new();
    let mut walk = Walk { file, reached: SharedSet::new(), budget: file.elements_max() };
    let mut buckets = vec![Root::Page(file.meta().root)];
    while let Some(root) = buckets.pop() {
        let Root::Page(page) = root else { continue };
        let tree = Tree { root, leaves: walk.pages(page)?.into() };
        if file.is_strict() {
            walk.key_order(page)?;
        }
        let mut children = Vec::new();
        for leaf in tree.leaves.iter() {
            for index in 0..leaf.header.count {
                walk.spend(leaf)?;
                // bbolt searches from the root to find out whether a key is a bucket.
                let pair = file.pair(leaf, index)?;
                children.extend(tree.child(file, &pair.key)?);
            }
        }
        buckets.extend(children.into_iter().rev());
        trees.insert(page, tree);
    }
    Ok(trees)
}

struct Walk<'a> {
    file: &'a MappedFile,
    /// The IDs in the headers of the visited pages, including overflow pages.
    reached: SharedSet<u64>,
    budget: u64,
}

impl Walk<'_> {
    fn spend(&mut self, page: &PageAt) -> Result<(), FatalExit> {
        self.budget = self
            .budget
            .checked_sub(1)
            .ok_or_else(|| FatalExit::at(text!("overlapping elements form a loop"), page.offset))?;
        Ok(())
    }

    /// Runs all checks on a tree in one pass. Returns its leaves in order and the names of its nested buckets.
    fn tree(&mut self, root: u64) -> Result<(Vec<PageAt>, Vec<Bytes>), FatalExit> {
        let mut open = vec![(root, Bytes::new(), None)];
        let (mut leaves, mut buckets) = (Vec::new(), Vec::new());
        while let Some((id, from, to)) = open.pop() {
            let page = self.file.page(id)?;
            self.reach(&page)?;
            let is_strict = self.file.is_strict();
            let keys = if is_strict {
                self.ordered_keys(id, &page, &from, to.as_ref())?
            } else {
                Vec::new()
            };
            if page.header.is_branch() {
                for index in (0..page.header.count).rev() {
                    self.spend(&page)?;
                    if !is_strict {
                        // Searches will read this key.
                        self.file.key(&page, index)?;
                    }
                    let (at, child) = (usize::from(index), self.file.child(&page, index)?);
                    let next = keys.get(at + 1).cloned().or_else(|| to.clone());
                    open.push((child, keys.get(at).cloned().unwrap_or_default(), next));
                }
                continue;
            }
            for index in 0..page.header.count {
                self.spend(&page)?;
                let pair = self.file.pair(&page, index)?;
                buckets.extend(pair.is_bucket.then(|| Bytes::copy_from_slice(&pair.key)));
            }
            leaves.push(page);
        }
        Ok((leaves, buckets))
    }

    /// Visits every page of a tree, parents first, and returns the leaves in order.
    fn pages(&mut self, root: u64) -> Result<Vec<PageAt>, FatalExit> {
        let (mut open, mut leaves) = (vec![root], Vec::new());
        while let Some(id) = open.pop() {
            let page = self.file.page(id)?;
            self.reach(&page)?;
            if page.header.is_branch() {
                let mut children = Vec::new();
                for index in 0..page.header.count {
                    self.spend(&page)?;
                    children.push(self.file.child(&page, index)?);
                }
                open.extend(children.into_iter().rev());
            } else {
                leaves.push(page);
            }
        }
        Ok(leaves)
    }

    fn reach(&mut self, page: &PageAt) -> Result<(), FatalExit> {
        let (header, high_water) = (page.header, self.file.meta().high_water);
        let id = header.id;
        let fails = |message: String| {
            let message =
                format!("freepages: failed to get all reachable pages (page {id}: {message})");
            Err(FatalExit::at(message, page.offset))
        };
        if id > high_water {
            return fails(format!("out of bounds: {high_water}"));
        }
        // Limit the overflow to the end of the file, whatever the header says.
        let end = id.saturating_add(u64::from(header.overflow)).min(self.file.pages().max(id));
        for number in id..=end {
            if !self.reached.insert(number) {
                let message = format!(
                    "freepages: failed to get all reachable pages (page {number}: multiple \
                     references)"
                );
                return Err(FatalExit::at(message, page.offset));
            }
        }
        if !header.is_branch() && !header.is_leaf() {
            let kind = match header.flags {
                flags if flags & 4 != 0 => "meta".to_string(),
                flags if flags & 16 != 0 => "freelist".to_string(),
                flags => format!("unknown<{flags:02x}>"),
            };
            return fails(format!("invalid type: {kind}"));
        }
        Ok(())
    }

    /// Checks, as bbolt 1.3.7 and later do, that keys ascend and are within the bounds of their parent branch.
    fn key_order(&mut self, root: u64) -> Result<(), FatalExit> {
        let mut open = vec![(root, Bytes::new(), None)];
        while let Some((id, from, to)) = open.pop() {
            let page = self.file.page(id)?;
            let keys = self.ordered_keys(id, &page, &from, to.as_ref())?;
            if page.header.is_branch() {
                for (index, key) in (0..page.header.count).zip(&keys).rev() {
                    let next = keys.get(usize::from(index) + 1).cloned().or_else(|| to.clone());
                    open.push((self.file.child(&page, index)?, key.clone(), next));
                }
            }
        }
        Ok(())
    }

    /// Returns the keys of a page after checking that they ascend within `from..to`.
    fn ordered_keys(
        &mut self,
        id: u64,
        page: &PageAt,
        from: &Bytes,
        to: Option<&Bytes>,
    ) -> Result<Vec<Bytes>, FatalExit> {
        let mut keys: Vec<Bytes> = Vec::new();
        for index in 0..page.header.count {
            self.spend(page)?;
            let key = self.file.key(page, index)?;
            let before = keys.last().unwrap_or(from);
            let is_first = index == 0;
            let message = if is_first && *before > key {
                "needs to be >= the key in the ancestor"
            } else if !is_first && *before > key {
                "needs to be > (found <) than previous element"
            } else if !is_first && *before == key {
                "needs to be > (found =) than previous element"
            } else if to.is_some_and(|to| key >= *to) {
                "needs to be < than key of the next element in ancestor"
            } else {
                keys.push(key);
                continue;
            };
            let kind = if page.header.is_branch() { "branch" } else { "leaf" };
            let message = format!(
                "freepages: failed to get all reachable pages (key[{index}]=(hex){} on {kind} \
                 page({id}) {message})",
                masked_number(&key)
            );
            return Err(FatalExit::at(message, page.offset + 16 + 16 * u64::from(index)));
        }
        Ok(keys)
    }
}

impl Tree {
    /// Loads the tree of a bucket whose pages [`free_pages`] has checked.
    pub(super) fn of(file: &MappedFile, root: Root) -> Result<Tree, FatalExit> {
        let first = file.root_page(root)?;
        let (mut open, mut leaves) = (vec![first], Vec::new());
        let mut budget = file.elements_max();
        while let Some(page) = open.pop() {
            if !page.header.is_branch() {
                leaves.push(page);
                continue;
            }
            for index in (0..page.header.count).rev() {
                budget = budget.checked_sub(1).ok_or_else(|| FatalExit::bus_error(page.offset))?;
                open.push(file.page(file.child(&page, index)?)?);
            }
        }
        Ok(Tree { root, leaves: leaves.into() })
    }

    /// Loads the root bucket.
    pub(super) fn top(file: &MappedFile) -> Result<Tree, FatalExit> {
        Tree::of(file, Root::Page(file.meta().root))
    }

    /// Searches for a nested bucket.
    fn child(&self, file: &MappedFile, name: &[u8]) -> Result<Option<Root>, FatalExit> {
        let pair = self.pair(file, name)?.filter(|pair| pair.is_bucket);
        pair.map(|pair| file.bucket(&pair)).transpose()
    }

    /// Searches for a key as bbolt does.
    pub(super) fn pair(&self, file: &MappedFile, key: &[u8]) -> Result<Option<Pair>, FatalExit> {
        let Some((leaf, index)) = search(file, self.root, key)? else { return Ok(None) };
        if index >= leaf.header.count || file.compare(&leaf, index, key)?.is_ne() {
            return Ok(None);
        }
        file.pair(&leaf, index).map(Some)
    }

    /// The number of pairs.
    pub(super) fn len(&self) -> u64 {
        self.leaves.iter().map(|leaf| u64::from(leaf.header.count)).sum()
    }

    /// The range of all positions.
    pub(super) fn positions(&self) -> Range<Position> {
        self.normal((0, 0))..(self.leaves.len(), 0)
    }

    /// Visits all pairs in page order.
    pub(super) fn each(&self, file: &MappedFile, visit: &mut Visit<'_>) -> Result<(), FatalExit> {
        self.each_at(file, &mut |_, pair| visit(pair))
    }

    /// Like `each`, with the position of each pair.
    pub(super) fn each_at(
        &self,
        file: &MappedFile,
        visit: &mut dyn FnMut(Position, &Pair) -> Result<(), FatalExit>,
    ) -> Result<(), FatalExit> {
        let mut budget = file.elements_max();
        for (number, leaf) in self.leaves.iter().enumerate() {
            for index in 0..leaf.header.count {
                budget = budget.checked_sub(1).ok_or_else(|| FatalExit::bus_error(leaf.offset))?;
                visit((number, index), &file.pair(leaf, index)?)?;
            }
        }
        Ok(())
    }

    /// Visits up to `limit` pairs, from where a search for `from` ends to the first key that is not below `to`. Returns
    /// the range of positions.
    pub(super) fn range(
        &self,
        file: &MappedFile,
        (from, to): (&[u8], &[u8]),
        limit: u64,
        visit: &mut Visit<'_>,
    ) -> Result<Range<Position>, FatalExit> {
        let end = (self.leaves.len(), 0);
        let Some(start) = self.seek(file, from)? else { return Ok(end..end) };
        let (mut leaf, mut index) = start;
        let mut left = limit;
        while left > 0 && leaf < self.leaves.len() {
            let page = &self.leaves[leaf];
            if index >= page.header.count {
                (leaf, index) = (leaf + 1, 0);
                continue;
            }
            let pair = file.pair(page, index)?;
            if pair.key[..] >= *to {
                break;
            }
            visit(&pair)?;
            (index, left) = (index + 1, left - 1);
        }
        Ok(start..self.normal((leaf, index)))
    }

    /// Moves a position past the end of a leaf to the next element.
    fn normal(&self, (mut leaf, mut index): Position) -> Position {
        while self.leaves.get(leaf).is_some_and(|at| index >= at.header.count) {
            (leaf, index) = (leaf + 1, 0);
        }
        (leaf, index)
    }

    /// The position at which a cursor's seek for `key` stops.
    fn seek(&self, file: &MappedFile, key: &[u8]) -> Result<Option<Position>, FatalExit> {
        let Some((page, index)) = search(file, self.root, key)? else { return Ok(None) };
        let leaf = self.leaves.iter().position(|leaf| leaf.offset == page.offset);
        let found = leaf.map(|leaf| self.normal((leaf, index)));
        Ok(found.filter(|found| found.0 < self.leaves.len()))
    }
}

/// The leaf and element index at which a search for `key` ends. The index may be past the last element.
fn search(file: &MappedFile, root: Root, key: &[u8]) -> Result<Option<(PageAt, u16)>, FatalExit> {
    let mut page = file.root_page(root)?;
    // No valid tree is this deep, so the limit only breaks cycles.
    for _ in 0..64 {
        let (mut index, is_exact) = search_page(file, &page, key)?;
        if !page.header.is_branch() {
            return Ok(Some((page, index)));
        }
        if page.header.count == 0 {
            return Ok(None);
        }
        if !is_exact && index > 0 {
            index -= 1;
        }
        page = file.page(file.child(&page, index.min(page.header.count - 1))?)?;
    }
    Ok(None)
}

/// Go's `sort.Search` for the first element that is not below `key`. It gives the same result as Go for a page that is
/// out of order.
fn search_page(file: &MappedFile, page: &PageAt, key: &[u8]) -> Result<(u16, bool), FatalExit> {
    let (mut low, mut high, mut is_exact) = (0, page.header.count, false);
    while low < high {
        let middle = low.midpoint(high);
        let order = file.compare(page, middle, key)?;
        is_exact |= order.is_eq();
        if order.is_lt() { low = middle + 1 } else { high = middle }
    }
    Ok((low, is_exact))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DataFile;
    use crate::verify::Release;
    use bolt::Build;

    const PAGE_BYTES: usize = 4096;

    /// A file with one bucket, whose keys need a branch page and leaves.
    fn built() -> Vec<u8> {
        let mut bytes = Vec::new();
        let mut build = Build::begin(&mut bytes);
        build.bucket(b"key").unwrap();
        for number in 0..500_u64 {
            build.put(&number.to_be_bytes(), &[7; 50]).unwrap();
        }
        build.finish().unwrap();
        bytes
    }

    /// The number of leaves that bbolt 1.3.6 reaches after bits in a branch element are flipped.
    fn leaves(element: usize, byte: usize, flipped: u8) -> Result<usize, FatalExit> {
        let mut bytes = built();
        let branch = bytes.chunks(PAGE_BYTES).position(|page| page[8] == 1).unwrap();
        bytes[branch * PAGE_BYTES + 16 + 16 * element + byte] ^= flipped;
        let len = bytes.len() as u64;
        let release = Release::of_cluster_version("3.4.0").unwrap();
        let file = MappedFile::open(&DataFile::new("db", bytes, len), release).unwrap().unwrap();
        free_pages(&file).map(|trees| trees.values().map(|tree| tree.leaves.len()).sum())
    }

    /// Each case was observed with real etcd 3.4.23.
    #[test]
    fn a_branch_is_followed_as_bbolt_follows_it() {
        let sound = leaves(0, 0, 0).unwrap();
        assert!(sound > 5, "{sound} leaves");
        // bbolt searches for every key, not only bucket names, so it hits a position outside the file.
        let exit = leaves(3, 2, 0x10).unwrap_err();
        assert!(exit.reason.contains("SIGBUS"), "{exit:?}");
        // Keys are compared only up to the shorter length, so a length beyond the file is harmless.
        assert_eq!(leaves(1, 7, 0x04), Ok(sound), "a key of 64 MiB");
        let exit = leaves(1, 7, 0x80).unwrap_err();
        assert!(exit.reason.contains("slice bounds out of range"), "{exit:?}");
        // The page offset overflows and wraps around to the right value.
        assert_eq!(leaves(0, 14, 0x80), Ok(sound), "page 2^55 and some");
    }
}
