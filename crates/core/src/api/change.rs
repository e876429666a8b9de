//! One change in a transaction, and its limits.

use bytes::Bytes;

use super::VALUE_BYTES_MAX;
use super::error::require;
use crate::Error;

/// A put or a delete in a transaction. A key has 1 to 32,768 bytes, and a value at most 8 MiB.
///
/// ```
/// use quorarium_core::{Change, Disk, Store};
///
/// let mut disk = Disk::new();
/// let mut store = Store::open(&mut disk, "/db")?;
/// store.put(&mut disk, "todo/1", "buy milk")?;
/// store.write(&mut disk, &[Change::delete("todo/1"), Change::put("done/1", "buy milk")])?;
/// assert!(store.list("todo/").is_empty());
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    pub(super) key: Bytes,
    pub(super) value: Option<Bytes>,
}

impl Change {
    /// Sets a key.
    pub fn put(key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Change {
        Change { key: copy(key), value: Some(copy(value)) }
    }

    /// Deletes a key, if it exists.
    pub fn delete(key: impl AsRef<[u8]>) -> Change {
        Change { key: copy(key), value: None }
    }

    /// The key.
    pub fn key(&self) -> &[u8] {
        &self.key
    }

    /// The value of a put, or `None` for a delete.
    pub fn value(&self) -> Option<&[u8]> {
        self.value.as_deref()
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        require(
            (1..=bolt::KEY_BYTES_MAX).contains(&self.key.len()),
            "a key has 1 to 32,768 bytes",
        )?;
        require(
            self.value.as_ref().map_or(0, Bytes::len) <= VALUE_BYTES_MAX,
            "a value has at most 8 MiB",
        )
    }
}

pub(super) fn copy(bytes: impl AsRef<[u8]>) -> Bytes {
    Bytes::copy_from_slice(bytes.as_ref())
}
