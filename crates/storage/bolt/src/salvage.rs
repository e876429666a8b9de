//! Reads what remains of a bucket with a damaged tree. Damage is reported and skipped.

use ordered::SharedSet;

use super::bucket::{Bucket, Root};
use super::page::Page;
use super::{Fault, File, PageKind, Problem};

/// An item found in a damaged bucket.
#[derive(Debug)]
pub enum Salvaged<'a> {
    /// A borrowed key and value.
    Pair(&'a [u8], &'a [u8]),
    /// The element or subtree at this position is unreadable.
    Lost(Problem),
}

/// A callback for each item found.
pub type Take<'t> = dyn FnMut(Salvaged<'_>) + 't;

/// Visits the pairs in tree order and skips nested buckets. A key is reported as lost if it is not greater than the
/// previous key, or if it is greater than a next key that is in order.
///
/// Terminates on any input: each page is entered once, and the bytes visited are limited to the file size.
pub(super) fn salvage(file: &File, bucket: &Bucket<'_>, take: &mut Take<'_>) {
    let mut salvage = Salvage { entered: SharedSet::new(), before: Vec::new(), left: file.len() };
    let mut open = match bucket.root() {
        Root::Page(id) => vec![Ok((*id, None))],
        Root::Inline(page) => return salvage.leaf(page, None, take),
    };
    while let Some(next) = open.pop() {
        let (id, bound) = match next {
            Ok(child) => child,
            Err(uncounted) => {
                take(Salvaged::Lost(uncounted));
                continue;
            }
        };
        if !salvage.entered.insert(id) {
            let (offset, fault) = (file.offset(id), Fault::MultipleReferences);
            take(Salvaged::Lost(Problem { page: id, offset, fault }));
            continue;
        }
        match file.page(id) {
            Err(problem) => take(Salvaged::Lost(problem)),
            Ok(page) if page.kind == PageKind::Branch => {
                let mut bound = bound;
                open.extend(page.uncounted().map(Err));
                for index in (0..page.len()).rev() {
                    let below = page.key(index).ok();
                    open.push(Ok((page.child(index), std::mem::replace(&mut bound, below))));
                }
            }
            Ok(page) => salvage.leaf(&page, bound.as_deref(), take),
        }
    }
}

/// Visits the pairs of every leaf page in file order, including unreachable and free pages, which hold older data,
/// and elements that a header does not count. Reads at most twice the file size, so it terminates on any input.
/// Leaves with more than `overflow_max` overflow pages are skipped.
pub(super) fn strewn(file: &File, overflow_max: u32, take: &mut dyn FnMut(&[u8], &[u8])) {
    let page_bytes = u64::from(file.meta().page_bytes);
    let mut left = file.len().saturating_mul(2);
    for id in 2..file.meta().high_water.min(file.len() / page_bytes) {
        let Ok(page) = file.page(id) else { continue };
        let Some(rest) = left.checked_sub((u64::from(page.overflow) + 1) * page_bytes) else {
            return;
        };
        left = rest;
        if page.kind == PageKind::Leaf && page.overflow <= overflow_max {
            let page = page.recounted().unwrap_or(page);
            for index in 0..page.len() {
                if let Ok((key, value, false)) = page.lent(index) {
                    take(key, value);
                }
            }
        }
    }
}

struct Salvage {
    entered: SharedSet<u64>,
    /// The last key visited.
    before: Vec<u8>,
    /// The remaining byte budget. It is needed because damaged elements can overlap.
    left: u64,
}

impl Salvage {
    /// Visits a leaf. `bound` is the first key of the next leaf.
    fn leaf(&mut self, page: &Page, bound: Option<&[u8]>, take: &mut Take<'_>) {
        if page.kind != PageKind::Leaf {
            let (expected, found) = (Fault::OF_TREE, page.kind);
            return take(Salvaged::Lost(page.problem(Fault::WrongType { expected, found })));
        }
        for index in 0..page.len() {
            match page.lent(index) {
                Ok((key, value, _)) => match self.check(page, index, bound, key, value) {
                    Ok(()) => take(Salvaged::Pair(key, value)),
                    Err(problem) => take(Salvaged::Lost(problem)),
                },
                Err(problem) => take(Salvaged::Lost(problem)),
            }
        }
        if let Some(problem) = page.uncounted() {
            take(Salvaged::Lost(problem));
        }
    }

    fn check(
        &mut self,
        page: &Page,
        index: usize,
        bound: Option<&[u8]>,
        key: &[u8],
        value: &[u8],
    ) -> Result<(), Problem> {
        let is_last = index + 1 == page.len();
        let next = if is_last { bound } else { page.lent_key(index + 1).ok() };
        let is_astray = |next: &[u8]| next <= key && *next > self.before[..];
        if *key <= self.before[..] || next.is_some_and(is_astray) {
            return Err(page.element_problem(index, Fault::KeyOrder { index }));
        }
        let left = self.left.checked_sub((key.len() + value.len()) as u64);
        self.left = left.ok_or_else(|| page.problem(Fault::Overlap))?;
        self.before = key.to_vec();
        Ok(())
    }
}
