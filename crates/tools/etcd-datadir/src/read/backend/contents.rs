//! Reads and validates etcd's buckets.
//!
//! Revisions are bounded here so that later arithmetic cannot overflow. No real cluster comes near the bound.

use bytes::Bytes;
use phrase::{Phrase, say};
use prost::Message as _;

use super::{BackendError, BackendFile};
use bolt::Item;
use etcd::hex::hex;
use etcd::mvcc::store::{FINISHED_COMPACT_REVISION, SCHEDULED_COMPACT_REVISION};
use etcd::mvcc::{Bucket, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd_fields::masking::masked_number;

pub(crate) use etcd::restore::REVISION_END;
/// The keys in the `meta` bucket that hold a revision: the scheduled and the finished compaction.
pub(crate) const REVISIONS_OF_META: [&[u8]; 2] =
    [SCHEDULED_COMPACT_REVISION, FINISHED_COMPACT_REVISION];

/// A callback for each key of a bucket. An error describes what is wrong with that key.
pub(crate) type Visit<'a> = dyn FnMut(&Item) -> Result<(), Phrase> + 'a;

/// Validates all buckets.
pub(super) fn check(file: &BackendFile) -> Result<(), BackendError> {
    each(file, Bucket::Key.name(), &mut |item| check_pair(Bucket::Key, &item.key, &item.value))?;
    check_others(file)
}

/// Validates all buckets except `key`.
pub(super) fn check_others(file: &BackendFile) -> Result<(), BackendError> {
    for bucket in Bucket::ALL.into_iter().filter(|bucket| *bucket != Bucket::Key) {
        each(file, bucket.name(), &mut |item| check_pair(bucket, &item.key, &item.value))?;
    }
    file.consistent_index().map(|_| ())
}

/// Validates one key-value pair of a bucket.
pub(crate) fn check_pair(bucket: Bucket, key: &[u8], value: &Bytes) -> Result<(), Phrase> {
    if bucket == Bucket::Key {
        check_revision(key, value)
    } else if bucket == Bucket::Meta && REVISIONS_OF_META.contains(&key) {
        revision(value).map(|_| ())
    } else {
        Ok(())
    }
}

/// Visits the keys of a bucket in order. A missing bucket counts as empty.
pub(crate) fn each(
    file: &BackendFile,
    name: &'static str,
    visit: &mut Visit<'_>,
) -> Result<(), BackendError> {
    let damage = |problem| file.damage(problem);
    let bucket = file.file().root().bucket(name.as_bytes()).map_err(damage)?;
    let Some(bucket) = bucket else { return Ok(()) };
    let mut cursor = bucket.cursor();
    while let Some(item) = cursor.next().map_err(damage)? {
        let detail =
            if item.is_bucket { Err(say!("unexpected nested bucket")) } else { visit(&item) };
        detail.map_err(|detail| BackendError::Malformed {
            path: file.path().into(),
            offset: item.offset,
            bucket: name,
            detail,
        })?;
    }
    Ok(())
}

/// Decodes the consistent index.
pub(super) fn index(bytes: &[u8]) -> Result<u64, Phrase> {
    let message = |_| say!("consistent_index is {}, expected 8 bytes", hex(bytes));
    bytes.try_into().map(u64::from_be_bytes).map_err(message)
}

fn revision(bytes: &[u8]) -> Result<Revision, Phrase> {
    let stored = Revision::from_bytes(bytes).map(|stored| stored.revision);
    let stored = stored.filter(|revision| revision.main < REVISION_END);
    stored.ok_or_else(|| say!("{} is not a revision", masked_number(bytes)))
}

fn check_revision(key: &[u8], value: &Bytes) -> Result<(), Phrase> {
    let Revision { main, sub } = revision(key)?;
    let kv = KeyValue::decode(value.clone()).map_err(|error| {
        format!("failed to unmarshal mvccpb.KeyValue at revision {main}_{sub}: {error}")
    })?;
    check_row(key, &kv)
}

/// Validates the revision and version numbers of a row.
pub(crate) fn check_row(key: &[u8], kv: &KeyValue) -> Result<(), Phrase> {
    let Revision { main, sub } = revision(key)?;
    // Each version of a key uses up one revision.
    if !(0..=main).contains(&kv.version) {
        return Err(say!("invalid key version {} at revision {main}_{sub}", kv.version));
    }
    Ok(())
}
