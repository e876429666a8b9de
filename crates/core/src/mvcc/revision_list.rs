//! Sorts stored revisions, which arrive in the order of their writes, into the histories of their keys.

use std::hint::black_box;

use super::key_index::KeyIndex;
use super::revision::StoredRevision;
use super::{Revision, Row, Rules};

const GROUP_KEYS: usize = 64;

#[derive(Default)]
pub(crate) struct RevisionList {
    changes: Vec<Change>,
    /// The keys of the changes, one after another.
    keys: Vec<u8>,
    /// Where each key ends. The sort reads nothing else, so it is apart from the changes.
    ends: Vec<usize>,
}

struct Change {
    at: StoredRevision,
    created: i64,
    version: i64,
}

/// The revisions of one key.
pub(crate) struct KeyRevisions<'a> {
    pub(crate) key: &'a [u8],
    list: &'a RevisionList,
    places: &'a [(u64, usize)],
}

impl RevisionList {
    /// Adds a revision, which must be above the earlier revisions of its key.
    pub(crate) fn add(&mut self, at: StoredRevision, row: &Row<'_>) {
        self.keys.extend_from_slice(row.key);
        self.ends.push(self.keys.len());
        self.changes.push(Change { at, created: row.create_revision, version: row.version });
    }

    pub(super) fn len(&self) -> usize {
        self.changes.len()
    }

    pub(super) fn size_bytes(&self) -> usize {
        self.keys.len() + size_of_val(&self.changes[..]) + size_of_val(&self.ends[..])
    }

    pub(super) fn clear(&mut self) {
        self.changes.clear();
        self.keys.clear();
        self.ends.clear();
    }

    /// Visits the keys in ascending order.
    pub(crate) fn each_key(&self, mut visit: impl FnMut(KeyRevisions<'_>)) {
        let order = self.sorted();
        let mut keys = order.chunk_by(|one, other| one.0 == other.0);
        let mut group = Vec::new();
        loop {
            group.extend(keys.by_ref().take(GROUP_KEYS).map(|places| KeyRevisions {
                key: self.key(places[0].1),
                list: self,
                places,
            }));
            if group.is_empty() {
                return;
            }
            // Keys and changes are scattered. Touching a group of them lets the processor fetch them at once.
            for KeyRevisions { key, places, .. } in &group {
                black_box((
                    key.first().copied(),
                    key.last().copied(),
                    self.changes[places[0].1].version,
                ));
            }
            group.drain(..).for_each(&mut visit);
        }
    }

    fn key(&self, at: usize) -> &[u8] {
        let start = at.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.keys[start..self.ends[at]]
    }

    /// Returns the positions by key, and then by revision. Each has a number that only equal keys share.
    ///
    /// This is a radix sort with [heads](bolt::head) for digits. It fetches a key once for eight bytes, and not for each
    /// comparison.
    fn sorted(&self) -> Vec<(u64, usize)> {
        let mut order: Vec<_> = (0..self.len()).map(|at| (0, at)).collect();
        // The keys in each of these ranges have equal bytes up to this depth.
        let mut unsorted = vec![(0..order.len(), 0)];
        while let Some((range, depth)) = unsorted.pop() {
            let mut start = range.start;
            let group = &mut order[range];
            let has_bytes = group.iter().any(|(_, at)| self.key(*at).len() > depth);
            for (digit, at) in &mut *group {
                let key = self.key(*at);
                let rest = key.get(depth..).unwrap_or_default();
                // Heads are padded with zeros, so only the length tells `a` from `a\0`.
                *digit = if has_bytes { bolt::head(rest) } else { key.len() as u64 };
            }
            group.sort_unstable();
            for alike in group.chunk_by_mut(|one, other| one.0 == other.0) {
                let end = start + alike.len();
                if has_bytes && alike.len() > 1 {
                    unsorted.push((start..end, depth + 8));
                } else {
                    for (number, _) in alike {
                        *number = start as u64;
                    }
                }
                start = end;
            }
        }
        order
    }
}

impl KeyRevisions<'_> {
    /// Continues the key's history. Returns `None` if it has only tombstones that these rules drop.
    pub(crate) fn added_to(&self, mut history: Option<KeyIndex>, rules: Rules) -> Option<KeyIndex> {
        for (_, place) in self.places {
            let Change { at: StoredRevision { revision, tombstone }, created, version } =
                self.list.changes[*place];
            match &mut history {
                // etcd logs and ignores a second consecutive tombstone.
                Some(known) if tombstone => _ = known.tombstone(revision),
                Some(known) => known.put(revision),
                None if tombstone && !rules.tombstone_survives_compaction => {}
                None if tombstone => history = Some(KeyIndex::restored_tombstone(revision)),
                None => {
                    history =
                        Some(KeyIndex::restored(Revision::new(created, 0), revision, version));
                }
            }
        }
        history
    }
}
