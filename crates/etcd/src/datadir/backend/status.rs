//! Computes the output of `etcdctl snapshot status`.

use files::checksum::crc32c_append;

use super::{BackendError, BackendFile, DataFile};
use crate::mvcc::Bucket;

/// What `etcdctl snapshot status` prints.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SnapshotStatus {
    /// The hash of all bucket names, keys and values.
    pub hash: u32,
    /// The last revision in the `key` bucket.
    pub revision: i64,
    /// The number of keys in all buckets.
    pub total_keys: u64,
    /// The database size in bytes, without the digest.
    pub size: u64,
}

impl SnapshotStatus {
    /// Reads a snapshot file.
    pub fn of(file: &DataFile) -> Result<SnapshotStatus, BackendError> {
        let file = BackendFile::open(file.path.clone(), file)?;
        let Contents { hash, total_keys } = contents(&file)?;
        Ok(SnapshotStatus {
            hash,
            revision: last_revision(&file)?,
            total_keys,
            size: file.file().size_bytes(),
        })
    }
}

/// The hash and key count of all buckets.
pub(super) struct Contents {
    /// CRC-32C over the name of each bucket and then its keys and values, in order.
    pub(super) hash: u32,
    /// The number of keys in all buckets.
    pub(super) total_keys: u64,
}

/// Reads the revision from the last key of the `key` bucket. An empty bucket gives 0.
fn last_revision(file: &BackendFile) -> Result<i64, BackendError> {
    let damage = |problem| file.damage(problem);
    let keys = file.file().root().bucket(Bucket::Key.name().as_bytes()).map_err(damage)?;
    let last = keys.map(|keys| keys.cursor().last()).transpose().map_err(damage)?.flatten();
    let main = last.and_then(|item| Some(i64::from_be_bytes(*item.key.first_chunk()?)));
    Ok(main.unwrap_or(0))
}

/// Hashes and counts the keys of all buckets.
pub(super) fn contents(file: &BackendFile) -> Result<Contents, BackendError> {
    let damage = |problem| file.damage(problem);
    let mut found = Contents { hash: 0, total_keys: 0 };
    let mut take = |bytes: &[u8]| found.hash = crc32c_append(found.hash, bytes);
    let mut names = file.file().root().cursor();
    while let Some(name) = names.next().map_err(damage)? {
        let Some(bucket) = names.bucket().map_err(damage)? else { continue };
        take(&name.key);
        let mut cursor = bucket.cursor();
        while let Some(item) = cursor.next().map_err(damage)? {
            take(&item.key);
            if !item.is_bucket {
                take(&item.value);
            }
            found.total_keys += 1;
        }
    }
    Ok(found)
}
