//! Checks the consistency of a whole file: every page is either used exactly once or free, and keys are ordered and
//! within the bounds of their parent branch.
//!
//! The walk is iterative and always terminates. Each page is entered once, which breaks cycles. The number of elements
//! is limited by the file size, which bounds overlapping elements.

use std::borrow::Cow;

use bytes::Bytes;
use phrase::text;

use super::bucket::{Bucket, Root};
use super::cursor::DEPTH_MAX;
use super::outline::{Outline, Stored, prefetch};
use super::page::{ELEMENT_BYTES, HEADER_BYTES, Page};
use super::{Fault, File, PageKind, Problem};

/// A check stops after this many problems.
pub const PROBLEMS_MAX: usize = 1000;

/// The result of a check.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Check {
    /// The problems in the order found, at most [`PROBLEMS_MAX`].
    pub problems: Vec<Problem>,
    /// Statistics for the reachable part of the file.
    pub statistics: Statistics,
}

/// Page and key counts of a file. The root bucket is included in the page and byte counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Statistics {
    /// Branch pages, without overflow.
    pub branch_pages: u64,
    /// Overflow pages of branches.
    pub branch_overflow_pages: u64,
    /// Leaf pages, without overflow.
    pub leaf_pages: u64,
    /// Overflow pages of leaves.
    pub leaf_overflow_pages: u64,
    /// Pages of the freelist, if the file has one.
    pub freelist_pages: u64,
    /// Unused pages below the high water mark.
    pub free_pages: u64,
    /// Buckets, including nested buckets but not the root bucket.
    pub buckets: u64,
    /// Buckets without a page of their own.
    pub inline_buckets: u64,
    /// Keys with a plain value, not counting nested buckets.
    pub keys: u64,
    /// The maximum tree depth of any bucket, in pages. An inline bucket has depth 1.
    pub depth: u64,
    /// Bytes used in branch pages.
    pub branch_bytes_in_use: u64,
    /// Bytes used in leaf pages, including inline buckets.
    pub leaf_bytes_in_use: u64,
}

/// Receives the pairs of a top-level bucket during a check, which saves a second pass over the file. The keys ascend
/// unless the check fails.
pub struct BucketVisitor<'a> {
    /// The bucket's name.
    pub name: &'a [u8],
    /// Gets each key with its value.
    pub visit: &'a mut dyn FnMut(&[u8], &Stored<'_>),
}

pub(super) fn check(file: &File) -> Check {
    check_and_free(file, None).0
}

/// Runs the check and also returns the unused pages as (first page, count) runs.
pub(super) fn check_and_free(
    file: &File,
    visitor: Option<BucketVisitor<'_>>,
) -> (Check, Vec<(u64, u64)>) {
    let mut walk = Walk::new(file, visitor);
    walk.claim_metas();
    walk.claim_freelist();
    // The parity of the transaction ID selects the meta page.
    let meta = file.meta().transaction & 1;
    let root = PageReference { page: meta, offset: file.offset(meta) + META_ROOT };
    walk.tree(file.meta().root, root, BucketKind::Root);
    while let Some(step) = walk.open.pop() {
        if walk.is_over() {
            break;
        }
        walk.enter(&step);
    }
    walk.finish()
}

/// How a page is used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum PageUse {
    Unknown,
    Reached,
    Listed,
}

/// The location of a page reference: a page element or a meta page field.
#[derive(Debug, Clone, Copy)]
struct PageReference {
    page: u64,
    offset: u64,
}

impl PageReference {
    fn of(page: &Page, index: usize) -> PageReference {
        PageReference { page: page.id, offset: page.element_offset(index) }
    }
}

/// Offset of the root page ID in a meta page.
const META_ROOT: u64 = 32;

/// The bucket that a page belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum BucketKind {
    Root,
    /// The one that the [`BucketVisitor`] names.
    Visited,
    Other,
}

/// A page to visit, with the constraints that its parent branch sets.
struct Step {
    /// The location of the reference to this page.
    by: PageReference,
    page: u64,
    /// Depth in the bucket's tree. The root page has depth 1.
    depth: u64,
    bucket: BucketKind,
    /// Inclusive lower bound for keys.
    from: Bytes,
    /// Exclusive upper bound for keys.
    to: Option<Bytes>,
}

struct Walk<'a, 'v> {
    file: &'a File,
    visitor: Option<BucketVisitor<'v>>,
    uses: Vec<PageUse>,
    open: Vec<Step>,
    /// How many more elements can fit in the file.
    elements_left: u64,
    found: Check,
}

impl<'a, 'v> Walk<'a, 'v> {
    fn new(file: &'a File, visitor: Option<BucketVisitor<'v>>) -> Self {
        let pages = usize::try_from(file.pages_in_file()).unwrap_or(usize::MAX);
        let elements_left = file.len() / ELEMENT_BYTES as u64;
        Walk {
            file,
            visitor,
            uses: vec![PageUse::Unknown; pages],
            open: Vec::new(),
            elements_left,
            found: Check::default(),
        }
    }

    fn is_over(&self) -> bool {
        self.found.problems.len() >= PROBLEMS_MAX
    }

    fn report(&mut self, problem: Problem) {
        if !self.is_over() {
            self.found.problems.push(problem);
        }
    }

    fn report_page(&mut self, page: u64, fault: Fault) {
        self.report(Problem { page, offset: self.file.offset(page), fault });
    }

    fn usage(&mut self, page: u64) -> Option<&mut PageUse> {
        self.uses.get_mut(usize::try_from(page).ok()?)
    }

    /// Marks the two meta pages as used.
    fn claim_metas(&mut self) {
        self.uses.iter_mut().take(2).for_each(|usage| *usage = PageUse::Reached);
    }

    fn claim_freelist(&mut self) {
        let Some(id) = self.file.meta().freelist else { return };
        match self.file.page(id).and_then(|page| Ok((super::freelist::read(&page)?, page))) {
            Ok((free, page)) => {
                self.reach(&page);
                self.found.statistics.freelist_pages = u64::from(page.overflow) + 1;
                for id in free {
                    self.list(id);
                }
            }
            Err(problem) => self.report(problem),
        }
    }

    /// Marks a page as listed in the freelist.
    fn list(&mut self, id: u64) {
        let high_water = self.file.meta().high_water;
        match self.usage(id) {
            Some(usage @ PageUse::Unknown) => *usage = PageUse::Listed,
            Some(PageUse::Listed) => self.report_page(id, Fault::AlreadyFreed),
            Some(PageUse::Reached) => self.report_page(id, Fault::ReachableFreed),
            None if id < high_water => {}
            None => self.report_page(id, Fault::OutOfBounds { high_water }),
        }
    }

    /// Marks a page and its overflow pages as used. Returns `false` if one was already used.
    fn reach(&mut self, page: &Page) -> bool {
        let mut is_new = true;
        for id in page.id..=page.id + u64::from(page.overflow) {
            match self.usage(id) {
                Some(usage @ PageUse::Unknown) => *usage = PageUse::Reached,
                Some(usage @ PageUse::Listed) => {
                    *usage = PageUse::Reached;
                    self.report_page(id, Fault::ReachableFreed);
                }
                Some(PageUse::Reached) => {
                    is_new = false;
                    self.report_page(id, Fault::MultipleReferences);
                }
                None => {}
            }
        }
        is_new
    }

    fn tree(&mut self, page: u64, by: PageReference, bucket: BucketKind) {
        let from = Bytes::new();
        self.open.push(Step { by, page, depth: 1, bucket, from, to: None });
    }

    fn enter(&mut self, step: &Step) {
        let outline = match Outline::read(self.file, step.page) {
            Ok(outline) => outline,
            Err(Problem { fault: Fault::OutOfBounds { high_water }, .. })
                if step.page >= high_water =>
            {
                // The page does not exist, so report the reference to it.
                let PageReference { page, offset } = step.by;
                let fault = Fault::ChildOutOfBounds { child: step.page, high_water };
                return self.report(Problem { page, offset, fault });
            }
            Err(problem) => return self.report(problem),
        };
        let page = &outline.page;
        if !self.reach(page) {
            return;
        }
        if let Some(fault) = page.stray_flags() {
            self.report(page.problem(fault));
        }
        if step.depth > DEPTH_MAX as u64 {
            self.report(page.problem(Fault::TooDeep { limit: DEPTH_MAX }));
            return;
        }
        if page.len() == 0 && (step.depth > 1 || page.kind == PageKind::Branch) {
            self.report(page.problem(Fault::Empty));
        }
        match page.kind {
            PageKind::Branch => self.branch(page, step),
            PageKind::Leaf => {
                let statistics = &mut self.found.statistics;
                statistics.leaf_pages += 1;
                statistics.leaf_overflow_pages += u64::from(page.overflow);
                if step.bucket != BucketKind::Root {
                    statistics.depth = statistics.depth.max(step.depth);
                }
                self.leaf(&outline, step, false);
            }
            found @ (PageKind::Meta | PageKind::Freelist) => {
                let expected = Fault::OF_TREE;
                self.report(page.problem(Fault::WrongType { expected, found }));
            }
        }
    }

    fn branch(&mut self, page: &Page, step: &Step) {
        let statistics = &mut self.found.statistics;
        statistics.branch_pages += 1;
        statistics.branch_overflow_pages += u64::from(page.overflow);
        self.check_count(page);
        let mut children: Vec<Step> = Vec::new();
        let mut bytes = HEADER_BYTES;
        for index in 0..page.len() {
            if !self.spend(page) {
                return;
            }
            let element = match page.branch(index) {
                Ok(element) => element,
                Err(problem) => {
                    self.report(problem);
                    continue;
                }
            };
            bytes += ELEMENT_BYTES + element.key.len();
            let before = children.last().map(|child| &child.from);
            self.check_key(page, index, &element.key, before.map(|key| &key[..]), step);
            if let Some(before) = children.last_mut() {
                before.to = Some(element.key.clone());
            }
            let &Step { depth, bucket, .. } = step;
            let (depth, to) = (depth + 1, step.to.clone());
            children.push(Step {
                by: PageReference::of(page, index),
                page: element.child,
                depth,
                bucket,
                from: element.key,
                to,
            });
        }
        self.found.statistics.branch_bytes_in_use += bytes as u64;
        if step.bucket == BucketKind::Visited {
            prefetch(self.file, children.iter().map(|child| child.page));
        }
        self.open.extend(children.into_iter().rev());
    }

    fn leaf(&mut self, outline: &Outline<'_>, step: &Step, is_inline: bool) {
        let page = &outline.page;
        self.check_count(page);
        let mut before: Option<Cow<'_, [u8]>> = None;
        let mut bytes = HEADER_BYTES;
        for index in 0..page.len() {
            if self.is_over() || !self.spend(page) {
                return;
            }
            let (key, value, is_bucket) = match outline.element(index) {
                Ok(element) => element,
                Err(problem) => {
                    self.report(problem);
                    continue;
                }
            };
            bytes += ELEMENT_BYTES + key.len() + value.size();
            self.check_key(page, index, &key, before.as_deref(), step);
            if !is_bucket {
                self.found.statistics.keys += 1;
                if let (BucketKind::Visited, Some(visitor)) = (step.bucket, &mut self.visitor) {
                    (visitor.visit)(&key, &value);
                }
            } else if is_inline {
                self.report(page.element_problem(index, Fault::BucketInInline { index }));
            } else {
                match page
                    .leaf(index)
                    .and_then(|it| Bucket::of_element(self.file, page, index, &it))
                {
                    Ok(bucket) => {
                        let kind = self.kind_of(step.bucket, &key);
                        self.bucket(&bucket, PageReference::of(page, index), kind);
                    }
                    Err(problem) => self.report(problem),
                }
            }
            before = Some(key);
        }
        if !is_inline {
            self.found.statistics.leaf_bytes_in_use += bytes as u64;
        }
    }

    fn kind_of(&self, parent: BucketKind, name: &[u8]) -> BucketKind {
        let is_named = self.visitor.as_ref().is_some_and(|visitor| visitor.name == name);
        if parent == BucketKind::Root && is_named { BucketKind::Visited } else { BucketKind::Other }
    }

    fn bucket(&mut self, bucket: &Bucket<'_>, by: PageReference, kind: BucketKind) {
        self.found.statistics.buckets += 1;
        match bucket.root() {
            Root::Page(page) => self.tree(*page, by, kind),
            Root::Inline(page) => {
                let statistics = &mut self.found.statistics;
                statistics.inline_buckets += 1;
                statistics.depth = statistics.depth.max(1);
                if page.kind == PageKind::Leaf {
                    let from = Bytes::new();
                    let step = Step { by, page: page.id, depth: 1, bucket: kind, from, to: None };
                    self.leaf(&Outline::of_whole(self.file, page.clone()), &step, true);
                } else {
                    let (expected, found) = (text!("page" => "a leaf"), page.kind);
                    self.report(page.problem(Fault::WrongType { expected, found }));
                }
            }
        }
    }

    fn check_count(&mut self, page: &Page) {
        if let Some(problem) = page.uncounted() {
            self.report(problem);
        }
    }

    fn check_key(
        &mut self,
        page: &Page,
        index: usize,
        key: &[u8],
        before: Option<&[u8]>,
        step: &Step,
    ) {
        let is_first_of_branch = page.kind == PageKind::Branch && index == 0;
        let fault = if before.is_some_and(|before| before >= key) {
            Fault::KeyOrder { index }
        } else if *key < step.from[..] || step.to.as_deref().is_some_and(|to| key >= to) {
            Fault::KeyBounds { index }
        } else if key.is_empty() && !is_first_of_branch {
            Fault::EmptyKey { index }
        } else {
            return;
        };
        self.report(page.element_problem(index, fault));
    }

    /// Counts one element against the limit.
    fn spend(&mut self, page: &Page) -> bool {
        let left = self.elements_left.checked_sub(1);
        self.elements_left = left.unwrap_or(0);
        if left.is_none() {
            self.report(page.problem(Fault::Overlap));
        }
        left.is_some()
    }

    fn finish(mut self) -> (Check, Vec<(u64, u64)>) {
        let is_listed = self.file.meta().freelist.is_some();
        let uses = std::mem::take(&mut self.uses);
        let mut free: Vec<(u64, u64)> = Vec::new();
        for (id, usage) in (0..).zip(uses) {
            match usage {
                PageUse::Reached => continue,
                PageUse::Unknown if is_listed => self.report_page(id, Fault::UnreachableUnfreed),
                PageUse::Unknown | PageUse::Listed => self.found.statistics.free_pages += 1,
            }
            match free.last_mut() {
                Some((first, pages)) if *first + *pages == id => *pages += 1,
                Some(_) | None => free.push((id, 1)),
            }
        }
        // Pages beyond the end of the file were never used, so they are free too.
        let (end, high_water) = (self.file.pages_in_file(), self.file.meta().high_water);
        if end < high_water {
            free.push((end, high_water - end));
        }
        (self.found, free)
    }
}
