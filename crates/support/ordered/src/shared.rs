//! A copy-on-write map and set, stored in sorted blocks behind `Arc`s.
//!
//! Clones share all blocks. A modification copies the affected block and the block list, and only if they are shared.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::iter::FusedIterator;
use std::ops::RangeBounds;
use std::sync::Arc;

use crate::places;

/// Maximum number of entries in a block.
const BLOCK: usize = 64;

type Block<K, V> = Arc<Vec<(K, V)>>;

/// An ordered map for many entries that is cheap to clone.
///
/// Invariants:
///
/// - Every block holds between 1 and `BLOCK` entries, and `len` is the total.
/// - Keys are strictly increasing, within and across blocks.
/// - `firsts` holds the first key of each block, so that a lookup reads only one block.
#[derive(Clone)]
pub struct SharedMap<K, V> {
    blocks: Arc<Vec<Block<K, V>>>,
    firsts: Arc<Vec<K>>,
    len: usize,
}

/// The insertion point of a missing key. It is valid until an entry is inserted or removed.
#[derive(Clone, Copy, Debug)]
pub struct Vacancy(usize, usize);

impl<K, V> SharedMap<K, V> {
    /// Creates an empty collection.
    pub fn new() -> Self {
        Self { blocks: Arc::new(Vec::new()), firsts: Arc::new(Vec::new()), len: 0 }
    }

    /// Returns the number of entries.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether the collection is empty.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Iterates over the entries in key order.
    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter { blocks: &self.blocks, front: (0, 0), back: (self.blocks.len(), 0) }
    }

    /// Iterates over the keys in ascending order.
    pub fn keys(&self) -> impl DoubleEndedIterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    /// Iterates over the values in key order.
    pub fn values(&self) -> impl DoubleEndedIterator<Item = &V> {
        self.iter().map(|(_, value)| value)
    }

    /// Returns the entry with the smallest key.
    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next()
    }

    /// Returns the entry with the largest key.
    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        self.iter().next_back()
    }
}

/// Returns the position of `key` in sorted `rows`, or its insertion point as an error.
///
/// The standard library's search has no branches, so each step waits for the key of the step before. For keys on the
/// heap a branch is faster, because the processor already loads the next key.
fn search<T, K: Borrow<Q>, Q: Ord + ?Sized>(
    rows: &[T],
    key_of: impl Fn(&T) -> &K,
    key: &Q,
) -> Result<usize, usize> {
    let compare = |row: &T| key_of(row).borrow().cmp(key);
    if !std::mem::needs_drop::<K>() {
        return rows.binary_search_by(compare);
    }
    let (mut low, mut high) = (0, rows.len());
    while low < high {
        let middle = low.midpoint(high);
        match compare(&rows[middle]) {
            Ordering::Less => low = middle + 1,
            Ordering::Greater => high = middle,
            Ordering::Equal => return Ok(middle),
        }
    }
    Err(low)
}

impl<K: Ord, V> SharedMap<K, V> {
    /// Returns the block that contains or would contain `key`, or 0 if the map is empty.
    fn block_of<Q: Ord + ?Sized>(&self, key: &Q) -> usize
    where
        K: Borrow<Q>,
    {
        // Numbers mostly count up, and the latest are looked up most.
        if !std::mem::needs_drop::<K>() && self.firsts.last().is_some_and(|it| it.borrow() <= key) {
            return self.firsts.len() - 1;
        }
        search(&self.firsts, |first| first, key).unwrap_or_else(|next| next.saturating_sub(1))
    }

    /// Returns the block and row of `key`, or its insertion point as an error.
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> Result<(usize, usize), (usize, usize)>
    where
        K: Borrow<Q>,
    {
        let block = self.block_of(key);
        let Some(rows) = self.blocks.get(block) else { return Err((block, 0)) };
        match search(rows, |row| &row.0, key) {
            Ok(row) => Ok((block, row)),
            Err(row) => Err((block, row)),
        }
    }

    /// Returns the value for `key`.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.find(key).ok().map(|(block, row)| &self.blocks[block][row].1)
    }

    /// Whether the map contains `key`.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).is_ok()
    }

    /// Returns the insertion point for `key`, or `None` if the key is present.
    pub fn vacancy<Q: Ord + ?Sized>(&self, key: &Q) -> Option<Vacancy>
    where
        K: Borrow<Q>,
    {
        self.find(key).err().map(|(block, row)| Vacancy(block, row))
    }

    /// Iterates over the entries within `bounds`. Inverted bounds yield an empty range.
    pub fn range<Q: Ord + ?Sized>(&self, bounds: impl RangeBounds<Q>) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        // Encode each (block, row) position as one number, so that positions can be compared.
        let number = |(block, row): (usize, usize)| block * (BLOCK + 1) + row;
        let below = |key: &Q| number(self.find(key).unwrap_or_else(|place| place));
        let up_to = |key: &Q| match self.find(key) {
            Ok((block, row)) => number((block, row + 1)),
            Err(place) => number(place),
        };
        let end = number((self.blocks.len(), 0));
        let (from, to) = places(&bounds, end, below, up_to);
        let place = |number: usize| (number / (BLOCK + 1), number % (BLOCK + 1));
        Iter { blocks: &self.blocks, front: self.tidy(place(from)), back: self.tidy(place(to)) }
    }

    /// Normalizes the position after a block's last row to the first row of the next block.
    fn tidy(&self, (block, row): (usize, usize)) -> (usize, usize) {
        let is_behind = self.blocks.get(block).is_some_and(|rows| rows.len() == row);
        if is_behind { (block + 1, 0) } else { (block, row) }
    }
}

impl<K: Ord + Clone, V: Clone> SharedMap<K, V> {
    fn rows_mut(&mut self, block: usize) -> &mut Vec<(K, V)> {
        Arc::make_mut(&mut Arc::make_mut(&mut self.blocks)[block])
    }

    /// Returns a mutable reference to the value for `key`.
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let (block, row) = self.find(key).ok()?;
        Some(&mut self.rows_mut(block)[row].1)
    }

    /// Like `find`, with a fast path for ascending keys that compares only with the last key.
    fn find_to_insert(&self, key: &K) -> Result<(usize, usize), (usize, usize)> {
        match self.blocks.last() {
            Some(rows) if rows[rows.len() - 1].0 < *key => Err((self.blocks.len() - 1, rows.len())),
            Some(_) | None => self.find(key),
        }
    }

    /// Inserts a value and returns the previous value, if any. An existing key is not replaced.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        match self.find_to_insert(&key) {
            Ok((block, row)) => Some(std::mem::replace(&mut self.rows_mut(block)[row].1, value)),
            Err(place) => {
                self.insert_at(place, (key, value));
                None
            }
        }
    }

    /// Inserts an entry at the position that `vacancy` returned for its key.
    pub fn fill(&mut self, Vacancy(block, row): Vacancy, key: K, value: V) {
        self.insert_at((block, row), (key, value));
    }

    /// Returns the value for `key`, first inserting the default value if the key is missing.
    pub fn get_or_default(&mut self, key: K) -> &mut V
    where
        V: Default,
    {
        let (block, row) =
            self.find(&key).unwrap_or_else(|place| self.insert_at(place, (key, V::default())));
        &mut self.rows_mut(block)[row].1
    }

    /// Inserts an entry at its insertion point and returns its final position.
    fn insert_at(&mut self, (block, row): (usize, usize), pair: (K, V)) -> (usize, usize) {
        self.len += 1;
        let blocks = Arc::make_mut(&mut self.blocks);
        let (block, row) = match blocks.get_mut(block) {
            Some(rows) if rows.len() < BLOCK => (block, row),
            Some(rows) if row < rows.len() => {
                let rows = Arc::make_mut(rows);
                let upper = rows.split_off(BLOCK / 2);
                Arc::make_mut(&mut self.firsts).insert(block + 1, upper[0].0.clone());
                blocks.insert(block + 1, Arc::new(upper));
                if row <= BLOCK / 2 { (block, row) } else { (block + 1, row - BLOCK / 2) }
            }
            // Start a new block instead of splitting, so that ascending insertions leave full blocks behind.
            found => {
                let next = if found.is_some() { block + 1 } else { 0 };
                Arc::make_mut(&mut self.firsts).insert(next, pair.0.clone());
                blocks.insert(next, Arc::new(vec![pair]));
                return (next, 0);
            }
        };
        if row == 0 {
            Arc::make_mut(&mut self.firsts)[block] = pair.0.clone();
        }
        Arc::make_mut(&mut blocks[block]).insert(row, pair);
        (block, row)
    }

    /// Removes `key` and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        let (block, row) = self.find(key).ok()?;
        self.len -= 1;
        let rows = self.rows_mut(block);
        let (_, value) = rows.remove(row);
        let (left, first) = (rows.len(), rows.first().map(|(key, _)| key.clone()));
        if let Some(first) = first.filter(|_| row == 0) {
            Arc::make_mut(&mut self.firsts)[block] = first;
        }
        if left < BLOCK / 4 {
            self.join(block);
        }
        Some(value)
    }

    /// Merges a block with the next block if the result still has space to grow.
    fn join(&mut self, block: usize) {
        let blocks = Arc::make_mut(&mut self.blocks);
        let left = blocks[block].len();
        let (empty, first) = match blocks.get_mut(block + 1) {
            Some(next) if left + next.len() <= BLOCK / 2 => {
                let mut next = std::mem::take(Arc::make_mut(next));
                Arc::make_mut(&mut blocks[block]).append(&mut next);
                // If the block was empty, its first key is now the first key of the next block.
                (block + 1, if left == 0 { block } else { block + 1 })
            }
            Some(_) | None if left == 0 => (block, block),
            Some(_) | None => return,
        };
        blocks.remove(empty);
        Arc::make_mut(&mut self.firsts).remove(first);
    }
}

/// An iterator over a map's entries in key order.
pub struct Iter<'a, K, V> {
    blocks: &'a [Block<K, V>],
    /// Block and row of the first remaining entry.
    front: (usize, usize),
    /// Block and row just past the last remaining entry.
    back: (usize, usize),
}

impl<K, V> Clone for Iter<'_, K, V> {
    fn clone(&self) -> Self {
        Self { ..*self }
    }
}

impl<'a, K, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<Self::Item> {
        if self.front >= self.back {
            return None;
        }
        let (block, row) = self.front;
        let rows = &self.blocks[block];
        self.front = if row + 1 == rows.len() { (block + 1, 0) } else { (block, row + 1) };
        let (key, value) = &rows[row];
        Some((key, value))
    }
}

impl<K, V> DoubleEndedIterator for Iter<'_, K, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        if self.front >= self.back {
            return None;
        }
        let (block, row) = self.back;
        self.back = match row.checked_sub(1) {
            Some(row) => (block, row),
            None => (block - 1, self.blocks[block - 1].len() - 1),
        };
        let (key, value) = &self.blocks[self.back.0][self.back.1];
        Some((key, value))
    }
}

impl<K, V> FusedIterator for Iter<'_, K, V> {}

impl<K, V> Default for SharedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for SharedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other.iter())
    }
}

impl<K: Eq, V: Eq> Eq for SharedMap<K, V> {}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SharedMap<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Ord + Clone, V: Clone> Extend<(K, V)> for SharedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, pairs: I) {
        for (key, value) in pairs {
            self.insert(key, value);
        }
    }
}

impl<K: Ord + Clone, V: Clone> FromIterator<(K, V)> for SharedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(pairs: I) -> Self {
        let mut map = Self::new();
        map.extend(pairs);
        map
    }
}

impl<'a, K, V> IntoIterator for &'a SharedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// An ordered set for many elements that is cheap to clone. It is a [`SharedMap`] with `()` values.
#[derive(Clone, PartialEq, Eq)]
pub struct SharedSet<K> {
    members: SharedMap<K, ()>,
}

impl<K> SharedSet<K> {
    /// Creates an empty collection.
    pub fn new() -> Self {
        Self { members: SharedMap::new() }
    }

    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.members.len()
    }

    /// Whether the collection is empty.
    pub fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Iterates over the elements in ascending order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &K> + Clone {
        self.members.iter().map(|(member, ())| member)
    }

    /// Returns the smallest element.
    pub fn first(&self) -> Option<&K> {
        self.iter().next()
    }
}

impl<K: Ord + Clone> SharedSet<K> {
    /// Whether the set contains `key`.
    pub fn contains<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.members.contains_key(key)
    }

    /// Adds `key`. Returns false if it was already present.
    pub fn insert(&mut self, key: K) -> bool {
        self.members.insert(key, ()).is_none()
    }

    /// Removes `key`. Returns false if it was not present.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.members.remove(key).is_some()
    }

    /// Iterates over the elements within `bounds`. Inverted bounds yield an empty range.
    pub fn range<Q: Ord + ?Sized>(
        &self,
        bounds: impl RangeBounds<Q>,
    ) -> impl DoubleEndedIterator<Item = &K> + Clone
    where
        K: Borrow<Q>,
    {
        self.members.range(bounds).map(|(member, ())| member)
    }
}

impl<K> Default for SharedSet<K> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: fmt::Debug> fmt::Debug for SharedSet<K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

impl<K: Ord + Clone> FromIterator<K> for SharedSet<K> {
    fn from_iter<I: IntoIterator<Item = K>>(keys: I) -> Self {
        Self { members: keys.into_iter().map(|key| (key, ())).collect() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    fn check<K: Ord + fmt::Debug + Clone, V>(map: &SharedMap<K, V>) {
        assert!(map.blocks.iter().all(|block| (1..=BLOCK).contains(&block.len())), "block sizes");
        assert_eq!(map.blocks.iter().map(|block| block.len()).sum::<usize>(), map.len);
        assert!(map.keys().is_sorted(), "keys rise");
        assert!(map.blocks.iter().map(|block| &block[0].0).eq(map.firsts.iter()), "first keys");
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn it_does_what_a_b_tree_does_and_clones_stay_as_they_were(
            puts in proptest::collection::vec((0..2_000_u16, any::<u8>()), 0..2_000),
            takes in proptest::collection::vec(0..2_000_u16, 0..2_000),
            bounds in proptest::collection::vec((0..2_100_u16, 0..2_100_u16), 20),
        ) {
            let (mut ours, mut theirs) = (SharedMap::new(), BTreeMap::new());
            for (key, value) in puts {
                prop_assert_eq!(ours.insert(key, value), theirs.insert(key, value));
            }
            check(&ours);
            let (before, was) = (ours.clone(), theirs.clone());
            for key in takes {
                prop_assert_eq!(ours.remove(&key), theirs.remove(&key));
                let value = ours.get_or_default(key / 2);
                *value = value.wrapping_add(1);
                let value: &mut u8 = theirs.entry(key / 2).or_default();
                *value = value.wrapping_add(1);
            }
            check(&ours);
            prop_assert!(ours.iter().eq(theirs.iter()));
            prop_assert!(ours.iter().rev().eq(theirs.iter().rev()));
            prop_assert!(before.iter().eq(was.iter()), "a clone saw what came after it");
            for (one, other) in bounds {
                let (from, to) = (one.min(other), one.max(other));
                prop_assert!(ours.range(from..to).eq(theirs.range(from..to)));
                prop_assert!(ours.range(from..=to).rev().eq(theirs.range(from..=to).rev()));
                prop_assert!(ours.range(..=from).next_back().map(|(k, _)| *k)
                    == theirs.range(..=from).next_back().map(|(k, _)| *k));
            }
        }
    }

    #[test]
    fn search_of_keys_on_the_heap_agrees_with_the_standard_library() {
        for len in 0..20 {
            let rows: Vec<Box<u8>> = (0..len).map(|row| Box::new(2 * row + 1)).collect();
            for key in (0..=2 * len).map(Box::new) {
                assert_eq!(search(&rows, |row| row, &key), rows.binary_search(&key));
            }
        }
    }

    #[test]
    fn rising_keys_fill_their_blocks() {
        let map: SharedMap<u32, u32> = (0..640).map(|key| (key, key)).collect();
        assert_eq!(map.blocks.len(), 640 / BLOCK);
        let in_turn = (0..640).map(|key| (key % 4 * 1000 + key, key));
        let map: SharedMap<u32, u32> = in_turn.collect();
        assert!(map.blocks.len() <= 640 / BLOCK + 4, "four runs of them: {}", map.blocks.len());
    }
}
