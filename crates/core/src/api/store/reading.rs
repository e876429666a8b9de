//! Reads keys, ranges and changes. Each iterator reads a row only when it returns it.

use std::hint::black_box;

use bytes::Bytes;
use prost::Message as _;

use super::Store;
use super::database::{Database, Entry};
use crate::mvcc::{Revision, Row};
use crate::proto::mvccpb;
use crate::{Change, Error, Keys};

/// A key at one revision of a [`Store`].
///
/// ```
/// # let mut disk = quorarium_core::Disk::new();
/// # let mut store = quorarium_core::Store::open(&mut disk, "/db")?;
/// store.put(&mut disk, "color", "red")?;
/// store.put(&mut disk, "color", "blue")?;
/// let color = store.get("color").unwrap();
/// assert_eq!((color.create_revision, color.mod_revision, color.version), (2, 3, 2));
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct KeyValue {
    /// The key.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
    /// The revision that created the key, after its last deletion.
    pub create_revision: i64,
    /// The revision that wrote this value.
    pub mod_revision: i64,
    /// The number of puts since the key was created.
    pub version: i64,
}

impl Store {
    /// Returns a key. Its bytes are shared with the store, so the size of the value does not matter. Only the first read
    /// of a key after [`Store::open`] copies it from the file, and so does each read of a replaced value.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<KeyValue> {
        self.database.get(key.as_ref(), self.revision())
    }

    /// Returns a key as it was at a revision.
    pub fn get_at(&self, key: impl AsRef<[u8]>, revision: i64) -> Result<Option<KeyValue>, Error> {
        self.check_readable(revision)?;
        Ok(self.database.get(key.as_ref(), revision))
    }

    /// Returns the keys with a prefix, sorted. [`Store::range`] reads only as many as you take.
    pub fn list(&self, prefix: impl AsRef<[u8]>) -> Vec<KeyValue> {
        self.range(Keys::prefix(prefix)).collect()
    }

    /// Returns the keys with a prefix as they were at a revision, sorted.
    pub fn list_at(&self, prefix: impl AsRef<[u8]>, revision: i64) -> Result<Vec<KeyValue>, Error> {
        Ok(self.range_at(Keys::prefix(prefix), revision)?.collect())
    }

    /// Iterates over a range of keys in the order of their bytes, from either end.
    ///
    /// ```
    /// # use quorarium_core::{Disk, Keys, Store};
    /// # let mut disk = Disk::new();
    /// # let mut store = Store::open(&mut disk, "/db")?;
    /// for key in ["note/1", "note/2", "note/3", "user/1"] {
    ///     store.put(&mut disk, key, "")?;
    /// }
    /// let last_two = store.range(Keys::prefix("note/")).rev().take(2);
    /// assert_eq!(last_two.map(|note| note.key).collect::<Vec<_>>(), ["note/3", "note/2"]);
    /// assert_eq!(store.range("note/2".."user/").count(), 2);
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn range<K: Into<Keys>>(
        &self,
        keys: K,
    ) -> impl DoubleEndedIterator<Item = KeyValue> + use<'_, K> {
        self.scan(&keys.into(), self.revision())
    }

    /// Like [`Store::range`], as the keys were at a revision.
    ///
    /// ```
    /// # let mut disk = quorarium_core::Disk::new();
    /// # let mut store = quorarium_core::Store::open(&mut disk, "/db")?;
    /// let before = store.put(&mut disk, "a", "1")?;
    /// store.delete(&mut disk, "a")?;
    /// assert_eq!((store.range_at(.., before)?.count(), store.range(..).count()), (1, 0));
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn range_at<K: Into<Keys>>(
        &self,
        keys: K,
        revision: i64,
    ) -> Result<impl DoubleEndedIterator<Item = KeyValue> + use<'_, K>, Error> {
        self.check_readable(revision)?;
        Ok(self.scan(&keys.into(), revision))
    }

    /// Like [`Store::range`], for the keys alone. It never reads a value.
    ///
    /// ```
    /// # use quorarium_core::{Disk, Keys, Store};
    /// # let mut disk = Disk::new();
    /// # let mut store = Store::open(&mut disk, "/db")?;
    /// store.put(&mut disk, "photo/1", vec![0; 1 << 20])?;
    /// assert_eq!(store.keys(Keys::prefix("photo/")).collect::<Vec<_>>(), [b"photo/1"]);
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn keys<K: Into<Keys>>(
        &self,
        keys: K,
    ) -> impl DoubleEndedIterator<Item = &[u8]> + use<'_, K> {
        let Keys { from, until } = keys.into();
        let entries = self.database.index.range(&from, until.as_deref(), |_| {});
        entries
            .filter(|(_, entry)| entry.history.get(self.revision()).is_some())
            .map(|(key, _)| key)
    }

    /// Iterates over the changes of one key from either end, oldest first, each with its revision. After a compaction, it
    /// starts with the value that the key had at [`Store::oldest_revision`], or with its deletion at that revision.
    ///
    /// ```
    /// # use quorarium_core::{Change, Disk, Store};
    /// # let mut disk = Disk::new();
    /// # let mut store = Store::open(&mut disk, "/db")?;
    /// store.put(&mut disk, "theme", "light")?;
    /// let dark = store.put(&mut disk, "theme", "dark")?;
    /// let deleted = store.delete(&mut disk, "theme")?;
    /// store.compact(&mut disk, dark)?;
    /// let history: Vec<_> = store.history("theme").collect();
    /// assert_eq!(history, [(dark, Change::put("theme", "dark")), (deleted, Change::delete("theme"))]);
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn history<K: AsRef<[u8]>>(
        &self,
        key: K,
    ) -> impl DoubleEndedIterator<Item = (i64, Change)> + use<'_, K> {
        let entry = self.database.index.get(key.as_ref());
        let changes = entry.map_or_default(|entry| entry.history.changes()).into_iter();
        let key = Bytes::copy_from_slice(key.as_ref());
        changes.filter(|at| at.revision.main <= self.revision()).map(move |at| {
            let value = (!at.tombstone).then(|| decode(&self.database.read_row(at.revision)).value);
            (at.revision.main, Change { key: key.clone(), value })
        })
    }

    /// Iterates over the changes after a revision, oldest first, each with its revision. Pass 1 for all changes.
    ///
    /// It returns [`Error::Compacted`] below [`Store::oldest_revision`]. Read all keys again in that case.
    ///
    /// ```
    /// # use quorarium_core::{Change, Disk, Store};
    /// # let mut disk = Disk::new();
    /// # let mut store = Store::open(&mut disk, "/db")?;
    /// let seen = store.put(&mut disk, "a", "1")?;
    /// store.write(&mut disk, &[Change::delete("a"), Change::put("b", "1")])?;
    /// let changes: Vec<_> = store.changes_since(seen)?.collect();
    /// assert_eq!(changes, [(3, Change::delete("a")), (3, Change::put("b", "1"))]);
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn changes_since(
        &self,
        revision: i64,
    ) -> Result<impl Iterator<Item = (i64, Change)>, Error> {
        self.check_readable(revision)?;
        let rows = self.database.rows().into_iter().flat_map(move |bucket| {
            let mut cursor = bucket.cursor();
            let first = cursor.seek(&Revision::new(revision.saturating_add(1), 0).to_bytes());
            std::iter::successors(bolt::sound(first), move |_| bolt::sound(cursor.next()))
        });
        let changes = rows.filter(|row| !row.is_bucket).map(|row| {
            let at = Revision::from_bytes(&row.key).expect("opening has checked each revision");
            let KeyValue { key, value, .. } = decode(&row.value);
            (at.revision.main, Change { key, value: (!at.tombstone).then_some(value) })
        });
        // The row of a revision bump has no key.
        Ok(changes.filter(|(_, change)| !change.key.is_empty()))
    }

    pub(super) fn scan(
        &self,
        keys: &Keys,
        revision: i64,
    ) -> impl DoubleEndedIterator<Item = KeyValue> + use<'_> {
        let entries = self.database.index.range(&keys.from, keys.until.as_deref(), prefetch);
        entries.filter_map(move |(_, entry)| self.database.read(entry, revision))
    }
}

impl Database {
    pub(super) fn get(&self, key: &[u8], revision: i64) -> Option<KeyValue> {
        self.read(self.index.get(key)?, revision)
    }

    fn read(&self, Entry { history, newest }: &Entry, revision: i64) -> Option<KeyValue> {
        if history.modified().main > revision {
            return history.get(revision).map(|found| decode(&self.read_row(found.modified)));
        }
        // A key with a row exists. Asking the history would fetch more memory.
        let exists = newest.get().is_some() || history.exists();
        exists.then(|| decode(newest.get_or_init(|| self.read_row(history.modified()))))
    }
}

/// Touches a row and its reference count. Sharing a row is an atomic operation, during which no other row is fetched.
fn prefetch(entry: &Entry) {
    if let Some(row) = entry.newest.get() {
        black_box((row.first().copied(), row.is_unique()));
    }
}

/// The key and the value share the row's bytes.
fn decode(bytes: &Bytes) -> KeyValue {
    let Some(Row { key, value, create_revision, mod_revision, version, .. }) = Row::read(bytes)
    else {
        let row = mvccpb::KeyValue::decode(bytes.clone()).expect("opening has checked each row");
        let mvccpb::KeyValue { key, value, create_revision, mod_revision, version, .. } = row;
        return KeyValue { key, value, create_revision, mod_revision, version };
    };
    let key = bytes.slice_ref(key);
    KeyValue { key, value: bytes.slice_ref(value), create_revision, mod_revision, version }
}
