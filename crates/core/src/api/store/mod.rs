//! The MVCC store on a bbolt file. This file checks the arguments of writes, and runs them under the [`Writer`].

mod batch;
mod compaction;
pub(crate) mod condition;
mod database;
mod key_map;
pub(crate) mod keys;
mod machine;
mod reading;
mod snapshot;
#[cfg(test)]
mod tests;
pub(crate) mod transaction;

use bolt::DbError;

use self::batch::Batch;
use self::database::{Database, meta_value};
use super::error::require;
use super::writer::Writer;
use crate::{Change, Condition, Disk, Error, Keys};

pub use reading::KeyValue;

/// The key in the bucket `meta` for the applied index of the backup that the store was restored from.
const RESTORED_INDEX: &[u8] = b"restored_index";

/// A key-value store with its history, in the format of etcd's `db` file.
///
/// An empty store is at revision 1, and each write that changes a key adds one. Old revisions stay readable until they are
/// compacted. A crash leaves all of a write or none of it.
///
/// ```
/// use quorarium_core::{Disk, Error, Store};
///
/// let mut disk = Disk::new();
/// let mut store = Store::open(&mut disk, "/db")?;
/// let red = store.put(&mut disk, "color", "red")?;
/// let blue = store.put(&mut disk, "color", "blue")?;
/// assert_eq!(store.get_at("color", red)?.unwrap().value, "red");
///
/// store.compact(&mut disk, blue)?;
/// assert_eq!(store.get_at("color", red), Err(Error::Compacted));
/// # Ok::<(), Error>(())
/// ```
#[derive(Debug)]
pub struct Store {
    database: Database,
    writer: Writer,
    /// From a restore until the first new entry, the revision up to which skipped entries have matched the history.
    replayed_revision: Option<i64>,
}

impl Store {
    /// Opens the file and adds etcd's buckets to it, or creates it and its directory. Finishes a compaction that a crash has
    /// interrupted, as far as the disk has room. The names `PATH.tmp.NUMBER` are reserved. A file with a damaged meta page
    /// needs [`Bolt::repair`](crate::Bolt::repair).
    pub fn open(disk: &mut Disk, path: &str) -> Result<Store, Error> {
        Writer::open(disk, path, |disk| recover(disk, path)).map(Store::of)
    }

    fn of((writer, database): (Writer, Database)) -> Store {
        let restored_index = meta_value(database.db(), RESTORED_INDEX);
        let is_restored =
            restored_index.is_some_and(|it| *it == database.applied_index.to_be_bytes());
        Store { replayed_revision: is_restored.then_some(0), database, writer }
    }

    /// The revision of the last write.
    pub fn revision(&self) -> i64 {
        self.database.revision
    }

    /// The oldest revision that can be read.
    pub fn oldest_revision(&self) -> i64 {
        self.database.compact_revision.max(1)
    }

    /// The index of the last [`Store::apply`], or 0. etcd calls it the consistent index.
    pub fn applied_index(&self) -> u64 {
        self.database.applied_index
    }

    /// Sets a key, and returns the store's revision.
    pub fn put(
        &mut self,
        disk: &mut Disk,
        key: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
    ) -> Result<i64, Error> {
        self.write(disk, &[Change::put(key, value)])
    }

    /// Deletes a key if it exists, and returns the store's revision.
    pub fn delete(&mut self, disk: &mut Disk, key: impl AsRef<[u8]>) -> Result<i64, Error> {
        self.write(disk, &[Change::delete(key)])
    }

    /// Deletes the keys of a range as one revision, and returns the store's revision.
    ///
    /// ```
    /// # use quorarium_core::{Disk, Keys, Store};
    /// # let mut disk = Disk::new();
    /// # let mut store = Store::open(&mut disk, "/db")?;
    /// store.put(&mut disk, "trash/1", "")?;
    /// store.put(&mut disk, "trash/2", "")?;
    /// assert_eq!(store.delete_range(&mut disk, Keys::prefix("trash/"))?, 4);
    /// assert_eq!(store.range(..).count(), 0);
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn delete_range(&mut self, disk: &mut Disk, keys: impl Into<Keys>) -> Result<i64, Error> {
        let changes: Vec<Change> = self.keys(keys).map(Change::delete).collect();
        self.commit(disk, |batch| batch.write(&[], &changes))?
    }

    /// Commits changes as one revision, and returns the store's revision.
    pub fn write(&mut self, disk: &mut Disk, changes: &[Change]) -> Result<i64, Error> {
        self.write_if(disk, &[], changes)
    }

    /// Like [`Store::write`], if all conditions hold. Otherwise it changes nothing, and returns [`Error::ConditionFailed`]
    /// with the key as it is. This is etcd's `Txn` with a read in its `else` branch.
    ///
    /// ```
    /// use quorarium_core::{Change, Condition, Disk, Error, Store};
    ///
    /// let disk = &mut Disk::new();
    /// let mut store = Store::open(disk, "/db")?;
    /// let is_free = [Condition::absent("lock")];
    /// store.write_if(disk, &is_free, &[Change::put("lock", "ada")])?;
    ///
    /// let second = store.write_if(disk, &is_free, &[Change::put("lock", "bob")]);
    /// let Err(Error::ConditionFailed { found: Some(lock), .. }) = second else { panic!() };
    /// assert_eq!(lock.value, "ada");
    /// # Ok::<(), Error>(())
    /// ```
    pub fn write_if(
        &mut self,
        disk: &mut Disk,
        conditions: &[Condition],
        changes: &[Change],
    ) -> Result<i64, Error> {
        changes.iter().try_for_each(Change::check)?;
        self.commit(disk, |batch| batch.write(conditions, changes))?
    }

    /// Like [`Store::write`], for the log entry at `index`. It skips an entry up to [`Store::applied_index`], so a replay of
    /// the log applies each entry once. A [restored](Store::restore) store checks the entry first.
    pub fn apply(&mut self, disk: &mut Disk, index: u64, changes: &[Change]) -> Result<i64, Error> {
        require(index > 0, "indexes start at 1")?;
        if index <= self.applied_index() {
            self.check_replay(index, changes)?;
            return Ok(self.revision());
        }
        changes.iter().try_for_each(Change::check)?;
        self.commit(disk, |batch| {
            batch.applied_index = index;
            batch.write(&[], changes)
        })?
    }

    /// Removes the history before `revision`, in a time that depends on how much that is. Later writes reuse its pages.
    /// Compacting a revision again is [`Error::Compacted`].
    pub fn compact(&mut self, disk: &mut Disk, revision: i64) -> Result<(), Error> {
        self.check_readable(revision)?;
        if revision == self.database.compact_revision {
            return Err(Error::Compacted);
        }
        self.change(disk, |database, disk| database.compact(disk, revision))
    }

    /// Rewrites the file without its free pages.
    pub fn defragment(&mut self, disk: &mut Disk) -> Result<(), Error> {
        let path = self.writer.path().to_owned();
        self.change(disk, |database, disk| database.defragment(disk, &path))
    }

    /// Skipping an entry of a new log would lose it. A replay of the old log repeats the history in its order.
    fn check_replay(&mut self, index: u64, changes: &[Change]) -> Result<(), Error> {
        let Some(replayed) = self.replayed_revision else { return Ok(()) };
        // Skipping the deletion of a missing key loses nothing.
        let has_effect =
            |change: &&Change| change.value.is_some() || self.get(&change.key).is_some();
        let first_put = changes.iter().find(|change| change.value.is_some());
        let Some(change) = first_put.or_else(|| changes.iter().find(has_effect)) else {
            return Ok(());
        };
        let from = replayed.max(self.oldest_revision());
        let found = self.changes_since(from)?.find(|(_, it)| it == change);
        let Some((revision, _)) = found else {
            let next = self.applied_index() + 1;
            return Err(Error::Invalid(format!(
                "entry {index} is not in the restored history: continue at entry {next}, or use restore_for_new_log"
            )));
        };
        self.replayed_revision = Some(revision);
        Ok(())
    }

    /// Commits what `write` adds to a batch.
    fn commit<T>(
        &mut self,
        disk: &mut Disk,
        write: impl FnOnce(&mut Batch<'_>) -> T,
    ) -> Result<T, Error> {
        let applied_index = self.applied_index();
        let result = self.change(disk, |database, disk| {
            let mut batch = Batch::begin(database);
            let result = write(&mut batch);
            batch.commit(disk).map(|()| result)
        })?;
        if self.applied_index() > applied_index {
            self.replayed_revision = None;
        }
        Ok(result)
    }

    /// An error closes the handle.
    fn change<T>(
        &mut self,
        disk: &mut Disk,
        change: impl FnOnce(&mut Database, &mut Disk) -> Result<T, DbError>,
    ) -> Result<T, Error> {
        let Store { database, writer, .. } = self;
        writer.write(disk, |disk| {
            let changed = database.settle(disk).and_then(|()| change(database, disk));
            changed.map_err(|error| Error::of_bolt(writer.path(), error))
        })
    }

    fn check_readable(&self, revision: i64) -> Result<(), Error> {
        check_revision(revision)?;
        if revision > self.revision() {
            return Err(Error::FutureRevision);
        }
        if revision < self.oldest_revision() { Err(Error::Compacted) } else { Ok(()) }
    }
}

fn check_revision(revision: i64) -> Result<(), Error> {
    require(revision > 0, "revisions start at 1")
}

fn recover(disk: &mut Disk, path: &str) -> Result<Database, Error> {
    super::bolt::prepare(disk, path)?;
    let mut database = Database::load(disk, path)?;
    match database.settle(disk).map_err(|error| Error::of_bolt(path, error)) {
        // The keys must stay readable on a full disk. The next write tries again.
        Err(Error::NoSpace) => {
            super::bolt::prepare(disk, path)?;
            Database::load(disk, path)
        }
        settled => settled.map(|()| database),
    }
}
