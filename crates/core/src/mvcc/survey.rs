//! Computes a store's revisions and hash from its backend, without building the key index.
//!
//! There are two passes over the revisions. The first finds the current revision and, if the store was compacted, each
//! key's newest revision. The second computes the hash. This takes a few words of memory per key, and none per key for
//! a store that was never compacted.

use sha2::{Digest as _, Sha256};

use super::hash::{self, HashKv, KeptRevisions};
use super::restore::{MetaValues, RestoreError, each_row};
use super::revision::StoredRevision;
use super::row::Row;
use super::{Backend, Bucket, Revision, Rules};

/// A store's consistent index, revisions and hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Survey {
    /// The raft index of the last entry whose changes the backend has.
    pub consistent_index: u64,
    /// The current revision, the compact revision, and the hash of the remaining history.
    pub hash: HashKv,
}

impl Survey {
    /// Surveys a backend.
    pub fn of<B: Backend>(backend: &B, rules: Rules) -> Result<Self, RestoreError> {
        let numbers = MetaValues::read(&|name| backend.get(Bucket::Meta, name))?;
        let is_compacted = numbers.scheduled.is_some() || numbers.finished.is_some();
        let (newest, keys) = walk(backend, is_compacted)?;
        let revision = numbers.revision(newest, rules);
        let compact_revision = numbers.compact_revision(revision);
        let kept = KeptRevisions::of(&keys, compact_revision);
        drop(keys);
        let hash = hash::of_history(backend, revision, compact_revision, &kept, rules);
        let hash = HashKv { hash, revision, compact_revision };
        Ok(Self { consistent_index: numbers.consistent_index, hash })
    }
}

/// The newest revision of each key.
#[expect(clippy::disallowed_types, reason = "the revisions are sorted before their use")]
type Newest = std::collections::HashMap<[u8; 16], StoredRevision>;

impl KeptRevisions {
    /// What readers at the current revision can still see.
    fn of(keys: &Newest, compact_revision: i64) -> Self {
        let live = keys.values().filter(|newest| !newest.tombstone);
        let revisions = live.clone().map(|newest| newest.revision);
        let mut compacted: Vec<Revision> =
            revisions.filter(|revision| revision.main <= compact_revision).collect();
        compacted.sort_unstable();
        Self { compacted, is_empty: live.count() == 0 }
    }
}

/// Returns the last stored revision and, if `with_keys` is set, each key's newest revision.
fn walk<B: Backend>(backend: &B, with_keys: bool) -> Result<(i64, Newest), RestoreError> {
    let mut newest = Newest::new();
    let mut last = Revision::default();
    let mut take = |at: StoredRevision, row: Row<'_>| {
        last = at.revision;
        if with_keys {
            newest.insert(name_of(row.key), at);
        }
    };
    each_row(backend, &mut take)?;
    Ok((last.main.max(1), newest))
}

/// A 16-byte digest of a key. Keys can be long, and collisions are infeasible to find.
fn name_of(key: &[u8]) -> [u8; 16] {
    *Sha256::digest(key).first_chunk().expect("a digest has 32 bytes")
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;
    use crate::mvcc::{MemoryBackend, Store};

    /// The survey matches the store at every step of a history that includes deletions, finished compactions and an
    /// unfinished compaction.
    #[test]
    fn a_survey_tells_what_the_store_tells() {
        for rules in [
            Rules::CURRENT,
            Rules {
                tombstone_survives_compaction: false,
                scheduled_revision_is_floor: false,
                ..Rules::CURRENT
            },
        ] {
            let mut store: Store = Store::restore(MemoryBackend::default(), rules).unwrap();
            for step in 0..200_u64 {
                store.set_consistent_index(step);
                let key = Bytes::from(format!("key {}", step * 7 % 13));
                let mut txn = store.write();
                if step % 5 == 3 || step > 190 {
                    let end = if step > 190 { "\0" } else { "" };
                    let range = crate::mvcc::KeyRange::new(&key, &Bytes::from(end));
                    txn.delete_range(&range);
                } else {
                    txn.put(key, Bytes::from(step.to_string()), 0);
                }
                txn.end();
                if step % 40 == 39 {
                    store.compact(store.revision() - i64::try_from(step % 3).unwrap()).unwrap();
                    store.step_compaction(10);
                    agrees(&store, rules);
                    while step < 180 && store.step_compaction(10).is_some() {}
                }
                agrees(&store, rules);
            }
        }
    }

    fn agrees(store: &Store, rules: Rules) {
        let again = Store::restore(store.backend().clone(), rules).unwrap();
        let survey = Survey::of(store.backend(), rules).unwrap();
        assert_eq!(survey.hash, again.hash_kv(0).unwrap());
        assert_eq!(survey.hash, store.hash_kv(0).unwrap());
        assert_eq!(survey.consistent_index, again.consistent_index());
    }
}
