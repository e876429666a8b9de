//! Tracks free pages, and pending pages that become free when their transaction is durable.
//!
//! Allocation takes the start of the lowest run that is long enough. Source: bbolt `freelist.go`, `array.go`. Readers
//! hold their own references to pages (see [`disk::Mapping`]), so pending pages never wait for readers.

use ordered::SharedMap;

/// Free pages, stored as runs. Cloning is cheap.
///
/// * Runs never touch or overlap.
/// * A pending page is not in a run and cannot be allocated before [`FreePages::release`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct FreePages {
    /// Maps the first page of each run to its length.
    runs: SharedMap<u64, u64>,
    pending: SharedMap<u64, u64>,
    /// The number of pages in both.
    count: u64,
}

impl FreePages {
    /// Adds a run of unused pages.
    pub(super) fn add(&mut self, first: u64, pages: u64) {
        add(&mut self.runs, first, pages);
        self.count += pages;
    }

    /// Marks a run that the open transaction has freed as pending.
    pub(super) fn free(&mut self, first: u64, pages: u64) {
        assert!(first > 1, "page {first} is a meta page: it cannot be freed");
        let before = self.runs.range(..first + pages).next_back();
        let is_free = before.is_some_and(|(start, len)| start + len > first);
        assert!(!is_free, "page {first} was free already");
        add(&mut self.pending, first, pages);
        self.count += pages;
    }

    /// Makes the pending pages available for allocation.
    pub(super) fn release(&mut self) {
        for (&first, &pages) in &std::mem::take(&mut self.pending) {
            add(&mut self.runs, first, pages);
        }
    }

    /// Allocates the lowest run of `pages` consecutive pages.
    pub(super) fn allocate(&mut self, pages: u64) -> Option<u64> {
        assert!(pages > 0, "nothing is no allocation");
        let (&first, &len) = self.runs.iter().find(|(_, len)| **len >= pages)?;
        self.runs.remove(&first);
        self.count -= pages;
        if len > pages {
            self.runs.insert(first + pages, len - pages);
        }
        Some(first)
    }

    /// The number of free and pending pages, which is the length of the freelist.
    pub(super) fn count(&self) -> u64 {
        self.count
    }

    /// The IDs of all free and pending pages, ascending.
    pub(super) fn listed(&self) -> Vec<u64> {
        let runs = self.runs.iter().chain(self.pending.iter());
        let mut ids: Vec<u64> = runs.flat_map(|(first, pages)| *first..*first + *pages).collect();
        ordered::sort_by_key(&mut ids, |id| *id);
        ids
    }
}

fn add(runs: &mut SharedMap<u64, u64>, mut first: u64, mut pages: u64) {
    if pages == 0 {
        return;
    }
    let before = runs.range(..=first).next_back().map(|(first, len)| (*first, *len));
    if let Some((before, len)) = before {
        assert!(before + len <= first, "page {first} was freed already");
        if before + len == first {
            runs.remove(&before);
            (first, pages) = (before, len + pages);
        }
    }
    let after = runs.range(first..).next().map(|(first, len)| (*first, *len));
    if let Some((after, len)) = after {
        assert!(first + pages <= after, "page {after} was freed already");
        if first + pages == after {
            runs.remove(&after);
            pages += len;
        }
    }
    runs.insert(first, pages);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lowest_run_that_is_long_enough_is_taken() {
        let mut free = FreePages::default();
        free.add(9, 3);
        free.add(4, 1);
        free.add(6, 2);
        assert_eq!(free.allocate(2), Some(6), "4 is too short");
        assert_eq!(free.allocate(1), Some(4));
        assert_eq!(free.allocate(2), Some(9));
        assert_eq!(free.allocate(2), None, "one is left");
        assert_eq!(free.allocate(1), Some(11));
        assert_eq!(free.count(), 0);
    }

    #[test]
    fn what_was_given_up_is_free_only_after_its_release() {
        let mut free = FreePages::default();
        free.free(5, 2);
        free.free(7, 1);
        assert_eq!(free.allocate(1), None, "pending");
        assert_eq!(free.listed(), [5, 6, 7], "listed all the same");
        free.release();
        assert_eq!(free.allocate(3), Some(5), "runs that touch are one");
    }

    #[test]
    #[should_panic(expected = "freed already")]
    fn a_page_is_freed_once() {
        let mut free = FreePages::default();
        free.free(5, 2);
        free.free(6, 1);
    }
}
