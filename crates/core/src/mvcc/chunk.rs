//! A sorted array of keys and values, optimized for search.
//!
//! Key bytes are scattered in memory, and fetching them takes longer than comparing them. A search therefore uses a
//! contiguous array of *heads*. A key's head is the eight bytes after the prefix that all keys in the chunk share, read
//! as an integer. Whole keys are compared only if their heads are equal.
//!
//! ```text
//! keys    user/0041   user/0042   user/01      all begin with "user/0"
//! heads        "041"       "042"       "1"
//! ```

use bytes::Bytes;

use bolt::head;

/// A clone has no spare room. If it doubled at its first new key, each checkpoint would keep half-empty chunks.
const GROWTH: usize = 32;

/// Unique keys in ascending order, each with a value.
///
/// * All keys share a prefix of `shared` bytes.
/// * `heads` holds the [head] of each key after that prefix, so it is sorted too.
#[derive(Debug, Clone)]
pub(crate) struct Chunk<V> {
    rows: Vec<(Bytes, V)>,
    heads: Vec<u64>,
    shared: usize,
}

impl<V> Chunk<V> {
    /// The keys must be in ascending order.
    pub(crate) fn new(rows: Vec<(Bytes, V)>) -> Self {
        let shared = match (rows.first(), rows.last()) {
            (Some((first, _)), Some((last, _))) => shared_bytes(first, last),
            _ => 0,
        };
        let heads = rows.iter().map(|(key, _)| head(&key[shared..])).collect();
        Self { rows, heads, shared }
    }

    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    pub(crate) fn rows(&self) -> &[(Bytes, V)] {
        &self.rows
    }

    pub(crate) fn value_mut(&mut self, place: usize) -> &mut V {
        &mut self.rows[place].1
    }

    /// Returns the key's position, or its insertion position as the error.
    pub(crate) fn find(&self, key: &[u8]) -> Result<usize, usize> {
        let Some((first, _)) = self.rows.first() else { return Err(0) };
        let rest = key.get(self.shared..).unwrap_or_default();
        let head = head(rest);
        let from = self.heads.partition_point(|other| *other < head);
        // Most lookups find their key, and then only that key's bytes need to be fetched.
        let has_head = self.heads.get(from) == Some(&head);
        if has_head && self.rows[from].0 == key {
            return Ok(from);
        }
        if self.shared > 0 && !key.starts_with(&first[..self.shared]) {
            // The key differs within the shared prefix, so it sorts before or after all keys.
            return Err(if key < first { 0 } else { self.rows.len() });
        }
        if !has_head {
            return Err(from);
        }
        let alike = self.heads[from..].partition_point(|other| *other == head);
        let found = self.rows[from..from + alike].binary_search_by(|(known, _)| known[..].cmp(key));
        found.map(|place| from + place).map_err(|place| from + place)
    }

    /// Inserts a key at the position that [`Self::find`] returned.
    pub(crate) fn insert(&mut self, place: usize, key: Bytes, value: V) {
        let first = self.rows.first();
        let rest = first.and_then(|(first, _)| key.strip_prefix(&first[..self.shared]));
        let head = rest.map(head);
        if self.rows.len() == self.rows.capacity() {
            self.rows.reserve_exact(GROWTH);
        }
        self.rows.insert(place, (key, value));
        match head {
            Some(head) => self.heads.insert(place, head),
            None => self.renew(),
        }
    }

    /// Keeps the keys before `place` and returns the rest.
    pub(super) fn split_off(&mut self, place: usize) -> Self {
        let right = self.rows.split_off(place);
        self.renew();
        Self::new(right)
    }

    pub(super) fn retain(&mut self, stays: impl Fn(&V) -> bool) {
        self.rows.retain(|(_, value)| stays(value));
        self.renew();
    }

    pub(crate) fn remove(&mut self, place: usize) {
        self.rows.remove(place);
        self.heads.remove(place);
    }

    /// Recomputes the shared prefix and the heads.
    fn renew(&mut self) {
        *self = Self::new(std::mem::take(&mut self.rows));
    }
}

impl<V> Default for Chunk<V> {
    fn default() -> Self {
        Self::new(Vec::new())
    }
}

/// The length of the common prefix.
fn shared_bytes(one: &[u8], other: &[u8]) -> usize {
    one.iter().zip(other).take_while(|(one, other)| one == other).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_found_whatever_they_begin_with_and_whenever_they_came() {
        let parts = ["", "\0", "a", "user/", "user/\0", "user/00000000", "user/000000001", "z"];
        let both = |one: &&str| parts.map(|other| Bytes::from(format!("{one}{other}")));
        let mut keys: Vec<Bytes> = parts.iter().flat_map(both).collect();
        keys.sort_unstable();
        keys.dedup();
        for step in [1, 7, 11, 13] {
            let mut chunk = Chunk::new(Vec::new());
            for number in 0..keys.len() {
                let key = &keys[number * step % keys.len()];
                if let Err(place) = chunk.find(key) {
                    chunk.insert(place, key.clone(), ());
                }
                let known: Vec<&Bytes> = chunk.rows().iter().map(|(key, ())| key).collect();
                assert!(known.is_sorted(), "{known:?}");
                for key in &keys {
                    assert_eq!(chunk.find(key), known.binary_search(&key), "{key:?} in {known:?}");
                }
            }
            let right = chunk.split_off(chunk.rows().len() / 2);
            assert!(right.rows().iter().all(|(key, ())| right.find(key).is_ok()), "the right half");
            assert!(chunk.rows().iter().all(|(key, ())| chunk.find(key).is_ok()), "the left half");
        }
    }
}
