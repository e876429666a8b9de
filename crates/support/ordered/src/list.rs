//! A copy-on-write list stored in blocks behind `Arc`s. Cloning it copies one pointer.

use std::fmt;
use std::sync::Arc;

/// Number of elements in a full block.
const BLOCK: usize = 64;

/// A list that grows at the end and is cheap to clone.
///
/// Invariant: no block is empty, and every block except the last holds `BLOCK` elements.
#[derive(Clone, PartialEq, Eq)]
pub struct SharedList<T> {
    blocks: Arc<Vec<Arc<Vec<T>>>>,
}

impl<T> SharedList<T> {
    /// Creates an empty list.
    pub fn new() -> Self {
        Self { blocks: Arc::new(Vec::new()) }
    }

    /// Returns the number of elements.
    pub fn len(&self) -> usize {
        self.blocks.last().map_or(0, |last| (self.blocks.len() - 1) * BLOCK + last.len())
    }

    /// Whether the list is empty.
    pub fn is_empty(&self) -> bool {
        self.blocks.is_empty()
    }

    /// Returns the element at a zero-based position.
    pub fn get(&self, place: usize) -> Option<&T> {
        self.blocks.get(place / BLOCK)?.get(place % BLOCK)
    }

    /// Returns the last element.
    pub fn back(&self) -> Option<&T> {
        self.blocks.last()?.last()
    }

    /// Returns the position of the first element for which `is_before` is false. It must be false for all later ones.
    pub fn partition_point(&self, is_before: impl Fn(&T) -> bool) -> usize {
        let block = self.blocks.partition_point(|block| is_before(&block[block.len() - 1]));
        let within = self.blocks.get(block).map(|members| members.partition_point(is_before));
        within.map_or(self.len(), |within| block * BLOCK + within)
    }

    /// Iterates over the elements from first to last.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &T> {
        self.blocks.iter().flat_map(|block| block.iter())
    }
}

impl<T: Clone> SharedList<T> {
    /// Returns a mutable reference to the element at a position, copying its block if it is shared.
    pub fn get_mut(&mut self, place: usize) -> Option<&mut T> {
        let block = Arc::make_mut(&mut self.blocks).get_mut(place / BLOCK)?;
        Arc::make_mut(block).get_mut(place % BLOCK)
    }

    /// Appends an element.
    pub fn push_back(&mut self, member: T) {
        let blocks = Arc::make_mut(&mut self.blocks);
        match blocks.last_mut().filter(|last| last.len() < BLOCK) {
            Some(last) => Arc::make_mut(last).push(member),
            None => blocks.push(Arc::new(vec![member])),
        }
    }

    /// Removes and returns the last element.
    pub fn pop_back(&mut self) -> Option<T> {
        let last = self.back()?.clone();
        self.truncate(self.len() - 1);
        Some(last)
    }

    /// Keeps only the first `len` elements.
    pub fn truncate(&mut self, len: usize) {
        if len >= self.len() {
            return;
        }
        let blocks = Arc::make_mut(&mut self.blocks);
        blocks.truncate(len.div_ceil(BLOCK));
        if let Some(last) = blocks.last_mut()
            && !len.is_multiple_of(BLOCK)
        {
            Arc::make_mut(last).truncate(len % BLOCK);
        }
    }
}

impl<T> Default for SharedList<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: fmt::Debug> fmt::Debug for SharedList<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl<T: Clone> FromIterator<T> for SharedList<T> {
    fn from_iter<I: IntoIterator<Item = T>>(members: I) -> Self {
        let mut list = Self::new();
        for member in members {
            list.push_back(member);
        }
        list
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn it_does_what_a_vec_does_and_clones_stay_as_they_were(
            acts in proptest::collection::vec((0..5_u8, 0..600_usize), 0..600),
        ) {
            let (mut ours, mut theirs) = (SharedList::new(), Vec::new());
            let mut held = Vec::new();
            for (act, number) in acts {
                match act {
                    0 => {
                        ours.truncate(number);
                        theirs.truncate(number);
                        held.push((ours.clone(), theirs.clone()));
                    }
                    1 => prop_assert_eq!(ours.pop_back(), theirs.pop()),
                    2 => prop_assert_eq!(ours.get_mut(number), theirs.get_mut(number)),
                    _ => for member in 0..number / 8 {
                        ours.push_back(member);
                        theirs.push(member);
                    },
                }
                prop_assert_eq!(ours.len(), theirs.len());
                prop_assert_eq!(ours.back(), theirs.last());
                let positions: SharedList<usize> = (0..theirs.len()).collect();
                prop_assert_eq!(positions.partition_point(|it| *it < number), number.min(theirs.len()));
            }
            held.push((ours, theirs));
            for (ours, theirs) in held {
                prop_assert!(ours.iter().eq(&theirs));
                prop_assert!(ours.iter().rev().eq(theirs.iter().rev()));
            }
        }
    }
}
