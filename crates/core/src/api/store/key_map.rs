//! A sorted map of byte keys, laid out so that a lookup waits for memory as few times as possible.
//!
//! ```text
//! bounds        ""                "user/41"              a leaf has the keys from its bound to the next
//! leaf   tags   9c 07 e1 …        one byte of each key's checksum, in the order of insertion
//!        keys   b a c …           their bytes, one after another
//!        values 1 2 3 …
//!        order  1 0 2 …           the slots, sorted by key when a range needs them
//! ```
//!
//! A lookup finds its slot by the tags, and an insertion appends, so neither searches among the keys of a leaf. A server's
//! [index](crate::mvcc::index) cannot have this layout, because its clones share their chunks and keys.

use std::sync::OnceLock;

use paged::checksum::crc32c;

use crate::mvcc::arena::Arena;
use crate::mvcc::chunk::Chunk;

const LEAF_SLOTS: usize = 128;
/// Keys that arrive in order fill a leaf this far, so that later keys between them split nothing at first.
const SORTED_SLOTS: usize = LEAF_SLOTS - 16;
/// A lookup compares this many tags at a time, and a range prepares this many values.
const GROUP_SLOTS: usize = 16;

/// Only `first` can be empty.
#[derive(Debug)]
pub(super) struct KeyMap<V> {
    /// It has no bound, because an empty one would leave the bounds without a shared prefix.
    first: Box<Leaf<V>>,
    others: Chunk<Box<Leaf<V>>>,
    /// Keeps the bytes of the bounds close together.
    bounds: Arena,
}

/// A removal leaves its slot unused until the leaf is rebuilt.
#[derive(Debug)]
struct Leaf<V> {
    tags: [u8; LEAF_SLOTS],
    /// Slot `n` has the bytes from `ends[n]` to `ends[n + 1]`.
    ends: [u32; LEAF_SLOTS + 1],
    keys: Vec<u8>,
    values: Vec<Option<V>>,
    /// The number of slots that have a value.
    len: usize,
    order: OnceLock<Vec<u8>>,
}

impl<V> KeyMap<V> {
    pub(super) fn new() -> KeyMap<V> {
        KeyMap { first: Leaf::new(), others: Chunk::default(), bounds: Arena::default() }
    }

    pub(super) fn get(&self, key: &[u8]) -> Option<&V> {
        let leaf = self.leaf(self.place_of(key));
        leaf.values[leaf.slot_of(key)?].as_ref()
    }

    pub(super) fn get_mut(&mut self, key: &[u8]) -> Option<&mut V> {
        let leaf = self.leaf_mut(self.place_of(key));
        let slot = leaf.slot_of(key)?;
        leaf.values[slot].as_mut()
    }

    /// Adds a key that the map does not have.
    pub(super) fn insert(&mut self, key: &[u8], value: V) {
        let mut place = self.place_of(key);
        if self.leaf(place).values.len() == LEAF_SLOTS {
            self.make_room(place, key);
            place = self.place_of(key);
        }
        self.leaf_mut(place).insert(key, value);
    }

    /// Adds a key that is above all others.
    pub(super) fn push(&mut self, key: &[u8], value: V) {
        if self.leaf(self.others.len()).values.len() >= SORTED_SLOTS {
            self.add_leaf(self.others.len(), key, Leaf::new());
        }
        self.leaf_mut(self.others.len()).insert(key, value);
    }

    pub(super) fn remove(&mut self, key: &[u8]) {
        let place = self.place_of(key);
        let leaf = self.leaf_mut(place);
        let Some(slot) = leaf.slot_of(key) else { return };
        leaf.values[slot] = None;
        leaf.order.take();
        leaf.len -= 1;
        if leaf.len == 0 && place > 0 {
            self.others.remove(place - 1);
        } else if leaf.len * 4 <= leaf.values.len() {
            *leaf = leaf.take(&leaf.sorted());
        }
    }

    /// Iterates from a key to an exclusive end. `prepare` sees each value a little earlier, so that the processor can
    /// fetch what several of them point to at once.
    pub(super) fn range<'a, P: Fn(&V) + Copy>(
        &'a self,
        from: &[u8],
        until: Option<&[u8]>,
        prepare: P,
    ) -> impl DoubleEndedIterator<Item = (&'a [u8], &'a V)> + use<'a, V, P> {
        let locate = |key| {
            let place = self.place_of(key);
            (place, self.leaf(place).count_below(key))
        };
        let start = locate(from);
        let end = until.map_or((self.others.len(), LEAF_SLOTS), locate);
        (start.0..=end.0).flat_map(move |place| {
            let leaf = self.leaf(place);
            let first = if place == start.0 { start.1 } else { 0 };
            let last = if place == end.0 { end.1.min(leaf.len) } else { leaf.len };
            leaf.order()[first.min(last)..last].chunks(GROUP_SLOTS).flat_map(move |slots| {
                let pairs = slots.iter().filter_map(move |slot| leaf.pair(usize::from(*slot)));
                pairs.clone().for_each(|(_, value)| prepare(value));
                pairs
            })
        })
    }

    /// Drops the unused slots of a full leaf, and splits it if that frees too few.
    fn make_room(&mut self, place: usize, key: &[u8]) {
        let leaf = self.leaf_mut(place);
        let slots = leaf.sorted();
        if leaf.len <= SORTED_SLOTS {
            *leaf = leaf.take(&slots);
            return;
        }
        let is_last = leaf.key(usize::from(slots[leaf.len - 1])) < key;
        let (left, right) = slots.split_at(if is_last { SORTED_SLOTS } else { leaf.len / 2 });
        let right = leaf.take(right);
        *leaf = leaf.take(left);
        let bound = right.key(0).to_vec();
        self.add_leaf(place, &bound, right);
    }

    fn add_leaf(&mut self, after: usize, bound: &[u8], leaf: Box<Leaf<V>>) {
        let bound = self.bounds.copy(bound);
        self.others.insert(after, bound, leaf);
    }

    /// The number of the leaf that has, or would have, the key.
    fn place_of(&self, key: &[u8]) -> usize {
        self.others.find(key).map_or_else(|place| place, |place| place + 1)
    }

    fn leaf(&self, place: usize) -> &Leaf<V> {
        place.checked_sub(1).map_or(&self.first, |other| &self.others.rows()[other].1)
    }

    fn leaf_mut(&mut self, place: usize) -> &mut Box<Leaf<V>> {
        place.checked_sub(1).map_or(&mut self.first, |other| self.others.value_mut(other))
    }
}

impl<V> Leaf<V> {
    fn new() -> Box<Leaf<V>> {
        Box::new(Leaf {
            tags: [0; LEAF_SLOTS],
            ends: [0; LEAF_SLOTS + 1],
            keys: Vec::new(),
            values: Vec::with_capacity(LEAF_SLOTS),
            len: 0,
            order: OnceLock::new(),
        })
    }

    fn key(&self, slot: usize) -> &[u8] {
        &self.keys[self.ends[slot] as usize..self.ends[slot + 1] as usize]
    }

    fn pair(&self, slot: usize) -> Option<(&[u8], &V)> {
        Some((self.key(slot), self.values[slot].as_ref()?))
    }

    fn slot_of(&self, key: &[u8]) -> Option<usize> {
        let tag = tag(key);
        // Without an early exit, the comparison of a whole group is one instruction.
        let has_tag = |tags: &[u8; GROUP_SLOTS]| {
            tags.iter().fold(0, |has, it| has | u8::from(*it == tag)) > 0
        };
        let groups = (0..self.values.len()).step_by(GROUP_SLOTS).zip(self.tags.as_chunks().0);
        groups.filter(|(_, tags)| has_tag(tags)).find_map(|(first, tags)| {
            let is_key = |slot: usize| self.pair(slot).is_some_and(|(known, _)| known == key);
            let mut slots = (first..self.values.len()).zip(tags);
            slots.find(|(slot, it)| **it == tag && is_key(*slot)).map(|(slot, _)| slot)
        })
    }

    fn order(&self) -> &[u8] {
        self.order.get_or_init(|| self.sorted())
    }

    /// The slots that have a value. A stable sort gains from the first slots, which are in order since the last split.
    fn sorted(&self) -> Vec<u8> {
        let slots = (0..=u8::MAX).zip(&self.values).filter(|(_, value)| value.is_some());
        let mut keys: Vec<_> = slots.map(|(slot, _)| (self.key(slot.into()), slot)).collect();
        keys.sort_by_key(|(key, _)| *key);
        keys.iter().map(|(_, slot)| *slot).collect()
    }

    fn count_below(&self, key: &[u8]) -> usize {
        self.order().partition_point(|slot| self.key(usize::from(*slot)) < key)
    }

    /// Needs an unused slot.
    fn insert(&mut self, key: &[u8], value: V) {
        let slot = self.values.len();
        self.values.push(Some(value));
        self.tags[slot] = tag(key);
        self.keys.extend_from_slice(key);
        self.ends[slot + 1] = self.keys.len().try_into().expect("the keys are in one file");
        self.len += 1;
        self.order.take();
    }

    /// Moves these slots to a new leaf.
    fn take(&mut self, slots: &[u8]) -> Box<Leaf<V>> {
        let mut leaf = Leaf::new();
        leaf.keys.reserve_exact(self.keys.len());
        for slot in slots.iter().map(|slot| usize::from(*slot)) {
            let value = self.values[slot].take().expect("each sorted slot has a value");
            leaf.insert(self.key(slot), value);
        }
        leaf
    }
}

fn tag(key: &[u8]) -> u8 {
    crc32c(key).to_le_bytes()[0]
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use raft::Randomness as _;

    use super::*;
    use crate::ElectionTimeouts;

    #[test]
    fn map_equals_a_b_tree_while_it_grows_and_shrinks() {
        let mut dice = ElectionTimeouts::new(1);
        let key = |number: u32| format!("{}/{number}", number % 3).into_bytes();
        let mut expected: BTreeMap<_, _> = (0..900).step_by(2).map(|it| (key(it), it)).collect();
        let mut map = KeyMap::new();
        for (key, value) in &expected {
            map.push(key, *value);
        }
        // Each phase has its share of insertions, in percent.
        for (step, share) in
            (0..).zip([90, 50, 0, 100, 10].into_iter().flat_map(|it| vec![it; 5000]))
        {
            let is_ascending = share == 100;
            let changed =
                if is_ascending { format!("z{step}").into_bytes() } else { key(dice.below(1000)) };
            assert_eq!(map.get(&changed), expected.get(&changed), "step {step}");
            if dice.below(100) >= share {
                map.remove(&changed);
                expected.remove(&changed);
            } else if expected.insert(changed.clone(), step).is_some() {
                *map.get_mut(&changed).unwrap() = step;
            } else {
                map.insert(&changed, step);
            }
            if step % 50 == 0 {
                let from = key(dice.below(1000));
                let until = (step % 200 > 0).then(|| key(dice.below(1000)));
                let is_within =
                    |key: &Vec<u8>| *key >= from && until.as_ref().is_none_or(|it| key < it);
                let within = expected.iter().filter(|(key, _)| is_within(key));
                let within = within.map(|(key, value)| (&key[..], value));
                let range = || map.range(&from, until.as_deref(), |_| {});
                assert!(
                    range().eq(within.clone()) && range().rev().eq(within.rev()),
                    "step {step}"
                );
            }
        }
    }
}
