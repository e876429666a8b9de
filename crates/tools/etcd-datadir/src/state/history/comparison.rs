//! Compares the keys of two histories, or of one history at two revisions.
//!
//! Each side is read once. It takes memory for every live key and a digest of its value, but not for the value.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use super::History;
use crate::StateError;
use crate::read::rows::digest;
use etcd::mvcc::revision::StoredRevision;

/// The keys that exist at one revision.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveKeys {
    revision: i64,
    keys: BTreeMap<Box<[u8]>, LiveKey>,
}

/// The current version of a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LiveKey {
    /// Identifies it for [`History::version`].
    pub at: StoredRevision,
    digest: u128,
}

/// A key that is missing on one side, or whose version differs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyDifference<'a> {
    /// The key.
    pub key: &'a [u8],
    /// Its version on the first side.
    pub first: Option<LiveKey>,
    /// Its version on the second side.
    pub second: Option<LiveKey>,
}

impl KeyDifference<'_> {
    /// Returns whether both sides have the same value, written at different revisions.
    pub fn is_same_value(&self) -> bool {
        self.first.zip(self.second).is_some_and(|(first, second)| first.digest == second.digest)
    }
}

impl History {
    /// Returns the keys at a revision; 0 is the last revision. For a revision below the compact revision, these are only
    /// the keys that did not change up to the compaction: see [`History::reaching`].
    pub fn live_keys(&self, revision: i64) -> Result<LiveKeys, StateError> {
        let revision = if revision > 0 { revision } else { self.revision() };
        let mut keys: BTreeMap<Box<[u8]>, LiveKey> = BTreeMap::new();
        self.each(&mut |stored| {
            if stored.at.revision.main > revision {
                return;
            }
            if stored.at.tombstone {
                keys.remove(stored.key);
            } else {
                keys.insert(
                    stored.key.into(),
                    LiveKey { at: stored.at, digest: digest(stored.value) },
                );
            }
        })?;
        Ok(LiveKeys { revision, keys })
    }
}

impl LiveKeys {
    /// Returns the revision at which the keys were read.
    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// Returns the number of keys.
    pub fn count(&self) -> usize {
        self.keys.len()
    }

    /// Yields the keys that differ, in key order.
    pub fn differences<'a>(
        &'a self,
        second: &'a LiveKeys,
    ) -> impl Iterator<Item = KeyDifference<'a>> {
        let (mut left, mut right) = (self.keys.iter().peekable(), second.keys.iter().peekable());
        let pairs = std::iter::from_fn(move || {
            let order = match (left.peek(), right.peek()) {
                (Some((one, _)), Some((other, _))) => one.cmp(other),
                (Some(_), None) => Ordering::Less,
                (None, _) => Ordering::Greater,
            };
            let (first, second) =
                (left.next_if(|_| order.is_le()), right.next_if(|_| order.is_ge()));
            let (key, _) = first.or(second)?;
            Some(KeyDifference {
                key,
                first: first.map(|one| *one.1),
                second: second.map(|one| *one.1),
            })
        });
        pairs.filter(|pair| pair.first != pair.second)
    }
}
