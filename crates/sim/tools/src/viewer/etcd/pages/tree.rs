//! Reads the tree of one commit from a database file.

use std::ops::Range;

use ::etcd::mvcc::{self, Bucket, Revision};
use bolt::{File, Meta, PageContents, PageKind, Pair, Problem, Reached};
use disk::Disk;
use sim::engine::etcd::sizes::file_id;
use sim::view::{Label, PagePick, PageRow};

use crate::viewer::etcd::revisions::number;

/// Opens the database with its unsynced writes.
pub(crate) fn live(disk: &Disk) -> Option<File> {
    File::open_mapped(disk.map(file_id(disk)?).ok()?).ok()
}

/// Opens the commit that follows `durable`, if the disk has at least its root page.
pub(crate) fn unfinished(disk: &Disk, durable: &Meta) -> Option<File> {
    let (id, file) = (file_id(disk)?, live(disk)?);
    if file.meta().transaction > durable.transaction {
        return Some(file);
    }
    // No meta page names the root yet, but it is the only dirty leaf that lists buckets. The root of an earlier commit
    // stays unsynced after a lying fsync.
    let page_bytes = u64::from(durable.page_bytes);
    let high_water = disk.data_end(id).div_ceil(page_bytes).max(durable.high_water);
    let file = file.with_meta(Meta { high_water, ..*durable });
    let is_root = |page: &u64| {
        *page != durable.root && file.page_contents(*page, &[]).is_ok_and(|page| page.buckets > 0)
    };
    let root = disk.dirty_pages(id).iter().map(|offset| offset / page_bytes).find(is_root)?;
    Some(file.with_root(root))
}

/// The pages that one meta page reaches.
pub(crate) struct Tree {
    pub(super) file: File,
    /// By depth, and in key order within one depth.
    pub(crate) pages: Vec<Reached>,
    /// Their IDs in ascending order.
    ids: Vec<u64>,
}

impl Tree {
    pub(crate) fn of(file: File) -> Tree {
        let pages = file.reached();
        let mut ids: Vec<u64> = pages.iter().map(|page| page.id).collect();
        ids.sort_unstable();
        Tree { file, pages, ids }
    }

    pub(crate) fn meta(&self) -> &Meta {
        self.file.meta()
    }

    pub(crate) fn has(&self, id: u64) -> bool {
        self.ids.binary_search(&id).is_ok()
    }

    pub(super) fn sound(&self) -> impl Iterator<Item = &Reached> {
        self.pages.iter().filter(|page| page.kind.is_ok())
    }

    /// Returns the IDs of the freelist's pages, if the file stores one.
    pub(super) fn freelist(&self) -> Option<Range<u64>> {
        let (first, page_bytes) = (self.meta().freelist?, u64::from(self.meta().page_bytes));
        // A page's header ends with its number of overflow pages.
        let end = first.checked_mul(page_bytes)?.checked_add(16)?;
        let overflow = u32::from_le_bytes(*self.file.bytes(end - 4..end).ok()?.first_chunk()?);
        Some(first..self.meta().high_water.min(first + 1 + u64::from(overflow)))
            .filter(|ids| !ids.is_empty())
    }

    /// Whether a page outside the tree is known to be free.
    pub(super) fn is_free(&self, id: u64) -> bool {
        self.problem().is_none() && self.freelist().is_none_or(|ids| !ids.contains(&id))
    }

    pub(super) fn problem(&self) -> Option<Problem> {
        self.pages.iter().find_map(|page| page.kind.clone().err())
    }

    /// Returns the leaves of a bucket in key order.
    pub(crate) fn leaves(&self, bucket: &str) -> Vec<&Reached> {
        self.pages
            .iter()
            .filter(|page| *page.bucket == *bucket && page.kind == Ok(PageKind::Leaf))
            .collect()
    }

    /// Reads a page, and keeps only the pairs that are revisions.
    pub(crate) fn contents(&self, page: &Reached) -> Option<PageContents> {
        let keys = Bucket::Key.name();
        let mut contents = self.file.page_contents(page.id, keys.as_bytes()).ok()?;
        contents.pairs.retain(|_| page.bucket.is_empty() || *page.bucket == *keys);
        Some(contents)
    }

    pub(crate) fn find(&self, pick: PagePick) -> Option<&Reached> {
        let wanted = match pick {
            PagePick::Id(id) => {
                return self
                    .pages
                    .iter()
                    .find(|page| id.checked_sub(page.id).is_some_and(|at| at < page.pages));
            }
            PagePick::Revision(main, sub) => Some((main, sub)),
        };
        let pairs = |page: &Reached| self.contents(page).unwrap_or_default().pairs;
        let leaves = self.leaves(Bucket::Key.name());
        let at = leaves.partition_point(|leaf| pairs(leaf).last().and_then(row_id) < wanted);
        // A small bucket has no page of its own.
        let mut candidates = leaves.get(at).copied().into_iter().chain(self.leaves(""));
        candidates.find(|page| pairs(page).iter().any(|pair| row_id(pair) == wanted))
    }
}

pub(crate) fn revision(pair: &Pair) -> Option<u64> {
    row_id(pair).map(|(main, _)| main)
}

/// Returns a row's revision, and its position within that revision.
pub(crate) fn row_id(pair: &Pair) -> Option<(u64, u64)> {
    let Revision { main, sub } = Revision::from_bytes(&pair.key)?.revision;
    Some((number(main), number(sub)))
}

/// Decodes the revision at a position in its leaf.
pub(super) fn row((position, pair): (u64, &Pair)) -> Option<PageRow> {
    let (name, row) = (Revision::from_bytes(&pair.key)?, mvcc::Row::read(&pair.value)?);
    let label =
        if name.tombstone { Label::of_key("del", row.key) } else { Label::put(row.key, row.value) };
    let (revision, sub) = row_id(pair)?;
    Some(PageRow { position, revision, sub, label })
}
