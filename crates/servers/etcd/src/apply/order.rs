//! Sorts range results exactly as real etcd does, including the order of equal rows.
//!
//! etcd uses Go's `sort.Sort`, which is not stable, so the order of equal rows depends on every step of the algorithm.
//! This module follows Go 1.19, which Debian's etcd 3.4.23 is built with. It is a pattern-defeating quicksort (Orson
//! Peters, arXiv:2106.05123) with Go's thresholds, pivots and pseudorandom numbers. Go releases before 1.19 use a
//! different algorithm, and releases since 1.24 use different pseudorandom numbers (golang/go#70144).
//!
//! `from..to` indexes the whole slice. No row before `from` is greater than a row in the range.

/// Ranges of up to this many rows use insertion sort.
const INSERTION_ROWS: usize = 12;
/// Ranges of at least this many rows use a median of three medians as the pivot, and have misplaced rows shifted.
const MANY_ROWS: usize = 50;
/// The maximum number of adjacent out-of-order pairs to fix in a nearly sorted range.
const MOVED_ROWS: usize = 5;
/// The number of swaps that pivot selection makes in a large descending range.
const SWAPS_IF_DESCENDING: usize = 12;

/// Sorts rows; `is_less` is a strict order.
pub(crate) fn sort<T>(rows: &mut [T], is_less: &dyn Fn(&T, &T) -> bool) {
    let to = rows.len();
    let bad_pivots = to.checked_ilog2().map_or(0, |log| log + 1);
    Sorting { rows, is_less }.quicksort(0, to, bad_pivots);
}

struct Sorting<'a, T> {
    rows: &'a mut [T],
    is_less: &'a dyn Fn(&T, &T) -> bool,
}

/// The order of a range, as estimated during pivot selection.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pattern {
    Ascending,
    Descending,
    Unknown,
}

impl<T> Sorting<'_, T> {
    fn less(&self, one: usize, other: usize) -> bool {
        (self.is_less)(&self.rows[one], &self.rows[other])
    }

    /// Falls back to heapsort after `bad_pivots` partitions that split off less than an eighth of the rows.
    fn quicksort(&mut self, mut from: usize, mut to: usize, mut bad_pivots: u32) {
        let (mut is_balanced, mut was_partitioned) = (true, true);
        while to - from > INSERTION_ROWS {
            if bad_pivots == 0 {
                return self.heapsort(from, to);
            }
            if !is_balanced {
                self.scatter(from, to);
                bad_pivots -= 1;
            }
            let (mut pivot, pattern) = self.choose_pivot(from, to);
            if pattern == Pattern::Descending {
                self.rows[from..to].reverse();
                pivot = to - 1 - (pivot - from);
            }
            let may_be_sorted = is_balanced && was_partitioned && pattern != Pattern::Unknown;
            if may_be_sorted && self.sort_nearly_sorted(from, to) {
                return;
            }
            if from > 0 && !self.less(from - 1, pivot) {
                // The pivot is the smallest row here, and probably not the only one.
                from = self.partition_equal(from, to, pivot);
                continue;
            }
            let middle;
            (middle, was_partitioned) = self.partition(from, to, pivot);
            let (left, right) = (middle - from, to - middle);
            is_balanced = left.min(right) >= (to - from) / 8;
            if left < right {
                self.quicksort(from, middle, bad_pivots);
                from = middle + 1;
            } else {
                self.quicksort(middle + 1, to, bad_pivots);
                to = middle;
            }
        }
        (from + 1..to).for_each(|at| self.sink(at, from));
    }

    /// Moves a row down to where nothing below it is greater.
    fn sink(&mut self, mut at: usize, from: usize) {
        while at > from && self.less(at, at - 1) {
            self.rows.swap(at, at - 1);
            at -= 1;
        }
    }

    /// Moves a row up to where the next one is not less.
    fn rise(&mut self, mut at: usize, to: usize) {
        while at + 1 < to && self.less(at + 1, at) {
            self.rows.swap(at + 1, at);
            at += 1;
        }
    }

    /// Moves a few misplaced rows. Returns whether the range is now sorted.
    fn sort_nearly_sorted(&mut self, from: usize, to: usize) -> bool {
        let mut at = from + 1;
        for _ in 0..MOVED_ROWS {
            while at < to && !self.less(at, at - 1) {
                at += 1;
            }
            if at == to {
                return true;
            }
            if to - from < MANY_ROWS {
                return false;
            }
            self.rows.swap(at, at - 1);
            self.sink(at - 1, from);
            self.rise(at, to);
        }
        false
    }

    /// Swaps the three middle rows with pseudorandom rows, chosen by a xorshift generator seeded with the length.
    fn scatter(&mut self, from: usize, to: usize) {
        let len = to - from;
        let middle = from + len / 4 * 2;
        let mask = (2_u64 << len.ilog2()) - 1;
        let mut random = len as u64;
        for at in middle - 1..=middle + 1 {
            random ^= random << 13;
            random ^= random >> 17;
            random ^= random << 5;
            let other = usize::try_from(random & mask).expect("below twice a length");
            let other = if other >= len { other - len } else { other };
            self.rows.swap(at, from + other);
        }
    }

    fn choose_pivot(&self, from: usize, to: usize) -> (usize, Pattern) {
        let quarter = (to - from) / 4;
        let mut swaps = 0;
        let mut three = [1, 2, 3].map(|quarters| from + quarter * quarters);
        if to - from >= MANY_ROWS {
            three = three.map(|at| self.median([at - 1, at, at + 1], &mut swaps));
        }
        let pivot = self.median(three, &mut swaps);
        let pattern = match swaps {
            0 => Pattern::Ascending,
            SWAPS_IF_DESCENDING => Pattern::Descending,
            _ => Pattern::Unknown,
        };
        (pivot, pattern)
    }

    /// Returns the index of the median of three rows.
    fn median(&self, [mut a, mut b, mut c]: [usize; 3], swaps: &mut usize) -> usize {
        let mut order = |low: &mut usize, high: &mut usize| {
            if self.less(*high, *low) {
                std::mem::swap(low, high);
                *swaps += 1;
            }
        };
        order(&mut a, &mut b);
        order(&mut b, &mut c);
        order(&mut a, &mut b);
        b
    }

    /// Moves the rows that are less than the pivot in front of it. Returns the pivot's new index and whether the range
    /// was already partitioned.
    fn partition(&mut self, from: usize, to: usize, pivot: usize) -> (usize, bool) {
        self.rows.swap(from, pivot);
        let (mut low, mut high, mut swaps) = (from + 1, to - 1, 0);
        loop {
            while low <= high && self.less(low, from) {
                low += 1;
            }
            while low <= high && !self.less(high, from) {
                high -= 1;
            }
            if low > high {
                break;
            }
            self.rows.swap(low, high);
            (low, high, swaps) = (low + 1, high - 1, swaps + 1);
        }
        self.rows.swap(high, from);
        (high, swaps == 0)
    }

    /// Moves the rows equal to the pivot to the front, and returns the index of the first greater row. No row may be
    /// less than the pivot.
    fn partition_equal(&mut self, from: usize, to: usize, pivot: usize) -> usize {
        self.rows.swap(from, pivot);
        let (mut low, mut high) = (from + 1, to - 1);
        loop {
            while low <= high && !self.less(from, low) {
                low += 1;
            }
            while low <= high && self.less(from, high) {
                high -= 1;
            }
            if low > high {
                return low;
            }
            self.rows.swap(low, high);
            (low, high) = (low + 1, high - 1);
        }
    }

    fn heapsort(&mut self, from: usize, to: usize) {
        let len = to - from;
        (0..=(len - 1) / 2).rev().for_each(|root| self.sift_down(from, root, len));
        for last in (0..len).rev() {
            self.rows.swap(from, from + last);
            self.sift_down(from, 0, last);
        }
    }

    /// Sifts `root` down in the heap of `len` rows that starts at `from`.
    fn sift_down(&mut self, from: usize, mut root: usize, len: usize) {
        loop {
            let mut child = 2 * root + 1;
            if child >= len {
                return;
            }
            if child + 1 < len && self.less(from + child, from + child + 1) {
                child += 1;
            }
            if !self.less(from + root, from + child) {
                return;
            }
            self.rows.swap(from + root, from + child);
            root = child;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The checksum covers the order that Go 1.19's `sort.Slice` produces for the same 500 numbers.
    /// `tests/it/differential.rs` compares range results with real etcd.
    #[test]
    fn equal_rows_lie_as_go_leaves_them() {
        let mut rows: Vec<u64> = (0..500).collect();
        sort(&mut rows, &|one, other| one * one % 61 < other * other % 61);
        let sum = rows.iter().fold(0_u64, |sum, row| sum.wrapping_mul(31).wrapping_add(*row));
        assert_eq!(sum, 16_017_555_741_677_520_928);
    }

    #[test]
    fn rows_are_sorted_whatever_pattern_they_have_and_however_bad_the_pivots_are() {
        let patterns: [fn(usize) -> usize; 5] =
            [|at| at, |at| 500 - at, |at| at % 7, |at| at * at % 31, |at| at.abs_diff(250)];
        for (pattern, len) in patterns.iter().flat_map(|one| (0..=500).map(move |len| (one, len))) {
            let rows: Vec<usize> = (0..len).map(pattern).collect();
            let mut expected = rows.clone();
            expected.sort_unstable();
            for bad_pivots in [0, 1, 9] {
                let mut rows = rows.clone();
                let mut sorting = Sorting { rows: &mut rows, is_less: &|one, other| one < other };
                sorting.quicksort(0, len, bad_pivots);
                assert_eq!(rows, expected, "{len} rows, {bad_pivots} bad pivots");
            }
        }
    }
}
