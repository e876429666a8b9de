//! What a conditional write requires of one key.

use bytes::Bytes;

use crate::KeyValue;
use crate::api::change::copy;

/// A requirement for [`Store::write_if`](crate::Store::write_if), like a comparison in etcd's `Txn`.
///
/// ```
/// use quorarium_core::{Change, Condition, Disk, Store};
///
/// let disk = &mut Disk::new();
/// let mut store = Store::open(disk, "/db")?;
/// let created = store.write_if(disk, &[Condition::absent("count")], &[Change::put("count", "1")])?;
///
/// let unchanged = [
///     Condition::exists("count"),
///     Condition::value("count", "1"),
///     Condition::mod_revision("count", created),
/// ];
/// assert!(store.write_if(disk, &unchanged, &[Change::put("count", "2")]).is_ok());
/// assert!(store.write_if(disk, &unchanged, &[Change::put("count", "2")]).is_err());
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condition {
    pub(super) key: Bytes,
    pub(super) expected: Expected,
}

/// A part of the stored format of commands.
#[derive(Clone, PartialEq, Eq, prost::Oneof)]
pub(super) enum Expected {
    #[prost(bool, tag = "2")]
    Exists(bool),
    #[prost(bytes = "bytes", tag = "3")]
    Value(Bytes),
    #[prost(int64, tag = "4")]
    ModRevision(i64),
}

impl Condition {
    /// The key does not exist.
    pub fn absent(key: impl AsRef<[u8]>) -> Condition {
        Condition { key: copy(key), expected: Expected::Exists(false) }
    }

    /// The key exists.
    pub fn exists(key: impl AsRef<[u8]>) -> Condition {
        Condition { key: copy(key), expected: Expected::Exists(true) }
    }

    /// The key exists, and has this value.
    pub fn value(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Condition {
        Condition { key: copy(key), expected: Expected::Value(copy(value)) }
    }

    /// The key was last written at this revision. As in etcd, a key that does not exist has revision 0.
    pub fn mod_revision(key: impl AsRef<[u8]>, revision: i64) -> Condition {
        Condition { key: copy(key), expected: Expected::ModRevision(revision) }
    }

    pub(super) fn holds(&self, found: Option<&KeyValue>) -> bool {
        match &self.expected {
            Expected::Exists(exists) => found.is_some() == *exists,
            Expected::Value(value) => found.is_some_and(|found| found.value == *value),
            Expected::ModRevision(revision) => found.map_or(0, |it| it.mod_revision) == *revision,
        }
    }
}
