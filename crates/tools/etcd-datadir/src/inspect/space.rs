//! Reports which keys, subtrees and leases use the space of a database.
//!
//! An uncompacted database keeps every revision, so one frequently written key can fill it. To handle millions of keys
//! in bounded memory, the table of names drops its smaller half whenever it is full. A second pass then counts the
//! largest names exactly. A name that uses less than 1/10,000 of the total may be missing from a full list. Only the
//! live key count needs memory for every key, a 16-byte digest.

use std::cmp::{Ordering, Reverse};

use bytes::Bytes;
use ordered::{SharedMap, SharedSet};
use prost::Message as _;
use serde::Serialize;
use sha2::{Digest as _, Sha256};

use super::summary::base64;
use crate::read::backend::contents;
use crate::{BackendError, BackendFile};
use etcd::mvcc::{Bucket, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd_fields::masking::{key_of_row, masked_name};

/// Maximum number of names in the table.
const NAMES_MAX: usize = 1 << 16;
/// Maximum number of names in a result list.
const LISTED_MAX: usize = 1000;
/// Levels of subtrees below the prefix.
const DEPTH: usize = 2;

/// Space usage of a database. Sizes count the keys and values of stored revisions, without page overhead.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Space {
    /// Revisions that the database stores, tombstones included.
    pub revisions: u64,
    /// The total size of these revisions in bytes.
    pub bytes: u64,
    /// Keys that exist at the last of these revisions.
    pub live_keys: u64,
    /// Keys with their whole history, the largest first, at most 1,000.
    pub keys: Vec<NameSpace>,
    /// Key prefixes that end in `/`, two levels deep, the largest first, at most 1,000.
    pub subtrees: Vec<NameSpace>,
    /// Leases by the revisions that were put with them, the largest first, at most 1,000.
    pub leases: Vec<LeaseSpace>,
}

/// The space used by a key or subtree.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NameSpace {
    /// The key or prefix. It is base64 in JSON.
    #[serde(serialize_with = "base64")]
    pub name: Bytes,
    /// The number of stored revisions.
    pub revisions: u64,
    /// The total size of these revisions in bytes.
    pub bytes: u64,
    /// The size of the last revision, which is all that a compaction keeps. A deleted key is removed entirely.
    pub last_bytes: u64,
}

/// The space used by the keys of a lease.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LeaseSpace {
    /// The lease ID.
    pub id: i64,
    /// The number of revisions that were put with the lease.
    pub revisions: u64,
    /// The total size of these revisions in bytes.
    pub bytes: u64,
}

impl Space {
    pub(crate) fn of(backend: &BackendFile, prefix: &[u8]) -> Result<Space, BackendError> {
        let mut count = Count::default();
        let mut live = SharedSet::new();
        count.walk(backend, prefix, &mut |revision, key| track(&mut live, revision, key))?;
        if count.names().any(|names| names.missed > 0) {
            count.names().for_each(Names::keep_largest);
            (count.revisions, count.bytes) = (0, 0);
            count.walk(backend, prefix, &mut |_, _| {})?;
        }
        let Count { revisions, bytes, keys, subtrees, leases } = count;
        let lease = |NameSpace { name, revisions, bytes, .. }: NameSpace| {
            let id = name[..].try_into().expect("eight bytes were counted");
            LeaseSpace { id: i64::from_be_bytes(id), revisions, bytes }
        };
        let leases = leases.into_list().into_iter().map(lease).collect();
        let (keys, subtrees) = (keys.into_list(), subtrees.into_list());
        Ok(Space { revisions, bytes, live_keys: live.len() as u64, keys, subtrees, leases })
    }
}

/// Adds a key's digest for a put, or removes it for a tombstone.
fn track(live: &mut SharedSet<u128>, revision: &[u8], key: &[u8]) {
    let digest = *Sha256::digest(key).first_chunk().expect("a digest has 32 bytes");
    let digest = u128::from_be_bytes(digest);
    if Revision::from_bytes(revision).is_some_and(|stored| stored.tombstone) {
        live.remove(&digest);
    } else {
        live.insert(digest);
    }
}

#[derive(Debug, Default)]
struct Count {
    revisions: u64,
    bytes: u64,
    keys: Names,
    subtrees: Names,
    leases: Names,
}

impl Count {
    fn names(&mut self) -> impl Iterator<Item = &mut Names> {
        [&mut self.keys, &mut self.subtrees, &mut self.leases].into_iter()
    }

    /// Counts the revisions below a prefix, and visits each with its key.
    fn walk(
        &mut self,
        backend: &BackendFile,
        prefix: &[u8],
        visit: &mut dyn FnMut(&[u8], &[u8]),
    ) -> Result<(), BackendError> {
        contents::each(backend, Bucket::Key.name(), &mut |item| {
            let kv = KeyValue::decode(item.value.clone()).map_err(|error| error.to_string())?;
            // The row of a revision bump has no key.
            if !kv.key.is_empty() && kv.key.starts_with(prefix) {
                visit(&item.key, &kv.key);
                let key = masked_name(key_of_row(&item.value, &kv.key));
                self.take(&key, kv.lease, prefix, (item.key.len() + item.value.len()) as u64);
            }
            Ok(())
        })
    }

    fn take(&mut self, key: &[u8], lease: i64, prefix: &[u8], bytes: u64) {
        self.revisions += 1;
        self.bytes += bytes;
        self.keys.take(key, bytes);
        // A leading `/`, as in Kubernetes keys, does not start a subtree.
        let from = prefix.len().max(1);
        let slashes = (from..key.len()).filter(|at| key[*at] == b'/');
        for at in slashes.take(DEPTH) {
            self.subtrees.take(&key[..=at], bytes);
        }
        if lease != 0 {
            self.leases.take(&lease.to_be_bytes(), bytes);
        }
    }
}

/// A bounded table of names and their space usage.
#[derive(Debug, Default)]
struct Names {
    sums: SharedMap<Bytes, NameUsage>,
    /// An upper bound on the bytes of any name that was dropped.
    missed: u64,
    /// Whether new names are ignored, as in the second pass.
    is_final: bool,
}

#[derive(Debug, Clone, Copy, Default)]
struct NameUsage {
    revisions: u64,
    bytes: u64,
    last_bytes: u64,
    /// An upper bound on the bytes missed before the name was added.
    missed: u64,
}

impl Names {
    fn take(&mut self, name: &[u8], bytes: u64) {
        if !self.sums.contains_key(name) {
            if self.is_final {
                return;
            }
            if self.sums.len() == NAMES_MAX {
                self.forget_smaller_half();
            }
            let sum = NameUsage { missed: self.missed, ..NameUsage::default() };
            // Copy the name, because sharing it would keep its page in memory.
            self.sums.insert(Bytes::copy_from_slice(name), sum);
        }
        let sum = self.sums.get_mut(name).expect("it was inserted");
        sum.revisions += 1;
        sum.bytes += bytes;
        sum.last_bytes = bytes;
    }

    fn forget_smaller_half(&mut self) {
        let mut most: Vec<u64> = self.sums.values().map(NameUsage::at_most).collect();
        ordered::sort_by_key(&mut most, |most| *most);
        let missed = most[NAMES_MAX / 2];
        // Among names of equal size, keep as many as fit.
        let larger = most.iter().filter(|most| **most > missed).count();
        let mut slots = NAMES_MAX / 2 - larger;
        let stays = |(_, sum): &(&Bytes, &NameUsage)| match sum.at_most().cmp(&missed) {
            Ordering::Less => false,
            Ordering::Greater => true,
            Ordering::Equal => {
                let stays = slots > 0;
                slots = slots.saturating_sub(1);
                stays
            }
        };
        let left = self.sums.iter().filter(stays).map(|(name, sum)| (name.clone(), *sum));
        self.sums = left.collect();
        self.missed = missed;
    }

    /// Keeps the names that may be the largest, and resets their counts for the second pass.
    fn keep_largest(&mut self) {
        let mut names: Vec<(&Bytes, &NameUsage)> = self.sums.iter().collect();
        ordered::sort_by_key(&mut names, |(_, sum)| Reverse(sum.at_most()));
        let largest = names.into_iter().take(LISTED_MAX);
        let sums = largest.map(|(name, _)| (name.clone(), NameUsage::default())).collect();
        *self = Names { sums, missed: 0, is_final: true };
    }

    /// Sorts by size, largest first, and then by name.
    fn into_list(self) -> Vec<NameSpace> {
        let space = |(name, sum): (&Bytes, &NameUsage)| {
            let NameUsage { revisions, bytes, last_bytes, .. } = *sum;
            NameSpace { name: name.clone(), revisions, bytes, last_bytes }
        };
        let mut list: Vec<NameSpace> = self.sums.iter().map(space).collect();
        // The list is already sorted by name, and the sort is stable.
        ordered::sort_by_key(&mut list, |space| Reverse(space.bytes));
        list.truncate(LISTED_MAX);
        list
    }
}

impl NameUsage {
    fn at_most(&self) -> u64 {
        self.bytes + self.missed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_largest_names_are_found_among_more_than_fit_the_table() {
        let mut names = Names::default();
        let small = (0..3 * NAMES_MAX).map(|number| format!("small/{number}"));
        let large = |number: usize| format!("large/{}", number % 50);
        let count = |names: &mut Names| {
            for (number, name) in small.clone().enumerate() {
                names.take(name.as_bytes(), 100);
                names.take(large(number).as_bytes(), 200);
            }
        };
        count(&mut names);
        assert!(names.missed > 0 && names.sums.len() <= NAMES_MAX, "some were forgotten");
        names.keep_largest();
        count(&mut names);
        let list = names.into_list();
        assert_eq!(list.len(), LISTED_MAX);
        let found: Vec<&NameSpace> =
            list.iter().take_while(|name| name.name.starts_with(b"large/")).collect();
        assert_eq!(found.len(), 50, "all of them, before any small one");
        let revisions: u64 = found.iter().map(|name| name.revisions).sum();
        assert_eq!(revisions, 3 * NAMES_MAX as u64, "each with all of its revisions");
        assert_eq!(found[0].bytes, 200 * found[0].revisions);
    }
}
