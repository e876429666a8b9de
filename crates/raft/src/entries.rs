//! A shared batch of log entries. Proposals, the log, messages and committed entries all use this type.

use std::fmt;
use std::ops::{Deref, Range};
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::types::Entry;

/// A sequence of entries that is cheap to clone. A single entry is stored inline, and several entries share one
/// allocation.
///
/// Dereferences to a slice. Create it from a `Vec` or with `collect`, and convert it back with
/// [`to_vec`](slice::to_vec).
#[derive(Clone, Default)]
pub struct Entries(Held);

/// Has only two variants, so that a single test distinguishes them. Most batches have zero or one entries.
#[derive(Clone)]
enum Held {
    One(Entry),
    Row(Row),
}

/// Invariant: `start..end` is a valid range of `all`, and is empty if `all` is `None`.
#[derive(Clone, Default)]
struct Row {
    all: Option<Arc<Vec<Entry>>>,
    start: u32,
    end: u32,
}

impl Row {
    #[inline]
    fn range(&self) -> Range<usize> {
        self.start as usize..self.end as usize
    }

    /// Returns a different range of the same allocation.
    fn with_range(&self, range: Range<usize>) -> Self {
        Self { all: self.all.clone(), start: bound(range.start), end: bound(range.end) }
    }
}

impl Default for Held {
    fn default() -> Self {
        Self::Row(Row::default())
    }
}

impl Entries {
    /// Returns the number of entries.
    #[inline]
    pub fn len(&self) -> usize {
        match &self.0 {
            Held::One(_) => 1,
            Held::Row(row) => row.range().len(),
        }
    }

    /// Whether there are no entries.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the entry if the batch is a single inline entry.
    #[inline]
    pub(crate) fn into_only(self) -> Result<Entry, Self> {
        match self.0 {
            Held::One(entry) => Ok(entry),
            held @ Held::Row(_) => Err(Self(held)),
        }
    }

    /// Removes all entries. Skips the assignment if the batch is already empty.
    #[inline]
    pub(crate) fn clear(&mut self) {
        if !self.is_empty() {
            *self = Self::default();
        }
    }

    /// Returns the entries at the positions in `range`, without copying payloads. Panics if `range` is out of bounds.
    #[must_use]
    pub fn part(&self, range: Range<usize>) -> Self {
        match (&self[range.clone()], &self.0) {
            ([], _) => Self::default(),
            // Clone a single entry, so that it does not keep the whole allocation alive while in flight.
            ([only], _) => Self::from(only.clone()),
            (_, Held::Row(row)) => {
                let start = row.range().start;
                Self(Held::Row(row.with_range(start + range.start..start + range.end)))
            }
            (_, Held::One(_)) => unreachable!("several entries are in a row"),
        }
    }

    /// Skips the first `count` entries. The result is empty if there are fewer than `count`.
    pub(crate) fn after(&self, count: usize) -> Self {
        self.part(count.min(self.len())..self.len())
    }

    /// Returns the underlying vector if this batch covers all of it and is its only owner.
    pub(crate) fn into_vec(self) -> Result<Vec<Entry>, Self> {
        match self.0 {
            Held::Row(Row { all: Some(all), start: 0, end }) if all.len() == end as usize => {
                let shared = |all| Self(Held::Row(Row { all: Some(all), start: 0, end }));
                Arc::try_unwrap(all).map_err(shared)
            }
            held @ (Held::One(_) | Held::Row(_)) => Err(Self(held)),
        }
    }

    /// Appends the entries to `row`, moving them if they are not shared.
    pub(crate) fn move_into(self, row: &mut Vec<Entry>) {
        match self.0 {
            Held::One(entry) => row.push(entry),
            Held::Row(Row { all: None, .. }) => {}
            Held::Row(Row { all: Some(all), start, end }) => match Arc::try_unwrap(all) {
                Ok(mut all) => row.extend(all.drain(start as usize..end as usize)),
                Err(all) => row.extend_from_slice(&all[start as usize..end as usize]),
            },
        }
    }

    /// Returns the entries as a mutable slice, copying them first if they are shared.
    #[inline]
    pub fn make_mut(&mut self) -> &mut [Entry] {
        match &mut self.0 {
            Held::One(entry) => std::slice::from_mut(entry),
            Held::Row(Row { all: None, .. }) => &mut [],
            Held::Row(Row { all: Some(all), start, end }) => {
                &mut Arc::make_mut(all)[*start as usize..*end as usize]
            }
        }
    }
}

/// Converts a position to the `u32` that `Row` stores.
fn bound(at: usize) -> u32 {
    u32::try_from(at).expect("a row of entries in memory is shorter than 2^32")
}

impl Deref for Entries {
    type Target = [Entry];

    #[inline]
    fn deref(&self) -> &[Entry] {
        match &self.0 {
            Held::One(entry) => std::slice::from_ref(entry),
            Held::Row(Row { all: None, .. }) => &[],
            Held::Row(Row { all: Some(all), start, end }) => &all[*start as usize..*end as usize],
        }
    }
}

impl From<Entry> for Entries {
    fn from(entry: Entry) -> Self {
        Self(Held::One(entry))
    }
}

impl From<&Entries> for Entries {
    fn from(entries: &Entries) -> Self {
        entries.clone()
    }
}

impl From<&[Entry]> for Entries {
    fn from(entries: &[Entry]) -> Self {
        entries.iter().cloned().collect()
    }
}

impl<const N: usize> From<[Entry; N]> for Entries {
    fn from(entries: [Entry; N]) -> Self {
        entries.into_iter().collect()
    }
}

impl From<Vec<Entry>> for Entries {
    fn from(mut entries: Vec<Entry>) -> Self {
        match entries.len() {
            0 => Self::default(),
            1 => entries.pop().map_or_default(Self::from),
            len => Self(Held::Row(Row { all: Some(Arc::new(entries)), start: 0, end: bound(len) })),
        }
    }
}

impl FromIterator<Entry> for Entries {
    fn from_iter<T: IntoIterator<Item = Entry>>(entries: T) -> Self {
        let mut entries = entries.into_iter();
        let Some(first) = entries.next() else { return Self::default() };
        let Some(second) = entries.next() else { return Self::from(first) };
        let mut all = Vec::with_capacity(2 + entries.size_hint().0);
        all.extend([first, second]);
        all.extend(entries);
        Self::from(all)
    }
}

impl IntoIterator for Entries {
    type Item = Entry;
    type IntoIter = IntoIter;

    fn into_iter(self) -> IntoIter {
        IntoIter { positions: 0..self.len(), entries: self }
    }
}

/// An owning iterator over a batch of entries.
#[derive(Clone, Debug)]
pub struct IntoIter {
    entries: Entries,
    positions: Range<usize>,
}

impl Iterator for IntoIter {
    type Item = Entry;

    fn next(&mut self) -> Option<Entry> {
        self.positions.next().map(|position| self.entries[position].clone())
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.positions.size_hint()
    }
}

impl<'a> IntoIterator for &'a Entries {
    type Item = &'a Entry;
    type IntoIter = std::slice::Iter<'a, Entry>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl PartialEq for Entries {
    fn eq(&self, other: &Self) -> bool {
        self[..] == other[..]
    }
}

impl Eq for Entries {}

impl<const N: usize> PartialEq<[Entry; N]> for Entries {
    fn eq(&self, other: &[Entry; N]) -> bool {
        self[..] == other[..]
    }
}

impl PartialEq<Vec<Entry>> for Entries {
    fn eq(&self, other: &Vec<Entry>) -> bool {
        self[..] == other[..]
    }
}

impl fmt::Debug for Entries {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self).finish()
    }
}

/// Serializes as a plain sequence, regardless of the internal representation.
impl Serialize for Entries {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self)
    }
}

impl<'de> Deserialize<'de> for Entries {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(count: u64) -> Vec<Entry> {
        (1..=count).map(|index| Entry { index, ..Entry::normal("x") }).collect()
    }

    #[test]
    fn entries_are_what_they_were_made_of() {
        for count in 0..4 {
            let vec = row(count);
            assert_eq!(Entries::from(vec.clone()), vec, "from a vector of {count}");
            assert_eq!(vec.iter().cloned().collect::<Entries>(), vec, "collected from {count}");
        }
    }

    #[test]
    fn entries_differ_from_others_and_say_what_they_are() {
        let two = Entries::from(row(2));
        assert_ne!(two, row(3));
        assert_ne!(two, [row(1).remove(0)]);
        assert_eq!(format!("{two:?}"), format!("{:?}", row(2)));
        assert_eq!(two.into_iter().size_hint(), (2, Some(2)));
    }

    #[test]
    fn a_part_is_what_the_slice_has_there() {
        for count in 0..4 {
            let vec = row(count);
            let entries = Entries::from(vec.clone());
            for start in 0..=vec.len() {
                for end in start..=vec.len() {
                    let part = entries.part(start..end);
                    assert_eq!(part[..], vec[start..end], "{start}..{end} of {count}");
                    let rest = part.part(part.len().min(1)..part.len());
                    assert_eq!(rest[..], vec[end.min(start + 1)..end], "a part of a part");
                }
            }
        }
    }

    #[test]
    fn entries_that_nobody_shares_are_moved() {
        for count in 0..4 {
            let mut behind = row(2);
            Entries::from(row(count)).move_into(&mut behind);
            assert_eq!(behind[2..], row(count), "{count} entries");
        }
        let entries = Entries::from(row(4));
        let first = entries.as_ptr();
        let vec = entries.into_vec().expect("nobody shares them");
        assert_eq!((vec.as_ptr(), &vec), (first, &row(4)), "not copied");
        let entries = Entries::from(vec);
        let clone = entries.clone();
        let entries = entries.into_vec().expect_err("they are shared");
        let mut behind = Vec::new();
        entries.move_into(&mut behind);
        assert_eq!((&behind, &clone[..]), (&row(4), &row(4)[..]), "copied");
        for range in [0..3, 1..4] {
            let entries = Entries::from(row(4));
            let part = entries.part(range.clone());
            drop(entries);
            let part = part.into_vec().expect_err("the vector has more than the part");
            let mut behind = Vec::new();
            part.move_into(&mut behind);
            assert_eq!(behind, row(4)[range], "of a part, the part alone");
        }
    }

    #[test]
    fn changing_entries_leaves_their_clones_alone() {
        for count in 1..4 {
            let mut entries = Entries::from(row(count));
            let clone = entries.clone();
            entries.make_mut()[0].term = 7;
            assert_eq!((entries[0].term, clone[0].term), (7, 0), "{count} entries");
        }
    }
}
