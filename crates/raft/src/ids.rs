//! Small sorted sets and maps of node IDs, stored contiguously.

use std::fmt;

use smallvec::SmallVec;

use crate::types::NodeId;

/// A sorted set of node IDs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IdSet(SmallVec<NodeId, 7>);

impl IdSet {
    /// Returns the IDs in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.0.iter().copied()
    }

    /// Returns the number of IDs.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the set contains `id`.
    pub fn contains(&self, id: NodeId) -> bool {
        self.0.binary_search(&id).is_ok()
    }

    /// Adds `id`. Returns false if it was already present.
    pub fn insert(&mut self, id: NodeId) -> bool {
        let Err(slot) = self.0.binary_search(&id) else { return false };
        self.0.insert(slot, id);
        true
    }

    /// Removes `id`. Returns false if it was not present.
    pub fn remove(&mut self, id: NodeId) -> bool {
        let Ok(slot) = self.0.binary_search(&id) else { return false };
        self.0.remove(slot);
        true
    }

    /// Returns the IDs in ascending order.
    pub fn to_vec(&self) -> Vec<NodeId> {
        self.0.to_vec()
    }
}

impl FromIterator<NodeId> for IdSet {
    fn from_iter<T: IntoIterator<Item = NodeId>>(ids: T) -> Self {
        let mut set = Self::default();
        for id in ids {
            set.insert(id);
        }
        set
    }
}

impl fmt::Display for IdSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("(")?;
        for (position, id) in self.iter().enumerate() {
            write!(f, "{}{id}", if position == 0 { "" } else { " " })?;
        }
        f.write_str(")")
    }
}

/// A map sorted by node ID.
///
/// Each ID has a slot (its position), which is stable until an ID is added or removed. Lookups use linear search, which
/// is faster than binary search for the few members of a Raft group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IdMap<V>(Vec<(NodeId, V)>);

impl<V> Default for IdMap<V> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<V> IdMap<V> {
    /// Returns the number of IDs.
    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether the map is empty.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn id_at(&self, slot: usize) -> NodeId {
        self.0[slot].0
    }

    pub(crate) fn at(&self, slot: usize) -> &V {
        &self.0[slot].1
    }

    pub(crate) fn at_mut(&mut self, slot: usize) -> &mut V {
        &mut self.0[slot].1
    }

    #[inline]
    pub(crate) fn slot_of(&self, id: NodeId) -> Option<usize> {
        self.0.iter().position(|(other, _)| *other == id)
    }

    /// Returns the value for `id`, if any.
    pub fn get(&self, id: NodeId) -> Option<&V> {
        self.0.iter().find(|(other, _)| *other == id).map(|(_, value)| value)
    }

    pub(crate) fn get_mut(&mut self, id: NodeId) -> Option<&mut V> {
        self.0.iter_mut().find(|(other, _)| *other == id).map(|(_, value)| value)
    }

    /// Whether the map contains `id`.
    pub fn contains(&self, id: NodeId) -> bool {
        self.slot_of(id).is_some()
    }

    pub(crate) fn insert(&mut self, id: NodeId, value: V) {
        match self.0.binary_search_by_key(&id, |(other, _)| *other) {
            Ok(slot) => self.0[slot].1 = value,
            Err(slot) => self.0.insert(slot, (id, value)),
        }
    }

    pub(crate) fn remove(&mut self, id: NodeId) {
        if let Some(slot) = self.slot_of(id) {
            self.0.remove(slot);
        }
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }

    /// Returns the values in ascending ID order.
    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.0.iter().map(|(_, value)| value)
    }

    /// Returns the IDs and values in ascending ID order.
    pub fn iter(&self) -> impl Iterator<Item = (NodeId, &V)> {
        self.0.iter().map(|(id, value)| (*id, value))
    }

    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = (NodeId, &mut V)> {
        self.0.iter_mut().map(|(id, value)| (*id, value))
    }
}

/// Prints one line per ID.
impl<V: fmt::Display> fmt::Display for IdMap<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.iter().try_for_each(|(id, value)| writeln!(f, "{id}: {value}"))
    }
}
