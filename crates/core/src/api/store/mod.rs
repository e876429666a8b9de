//! The MVCC store on a bbolt file, with one commit for each write.
//!
//! A write changes the index and the backend in place. If its commit fails, the handle closes, and reads stay at the
//! revision before it. They therefore use [`Store::revision`], and never the revision of the hidden store.

pub(crate) mod keys;
mod machine;
mod reading;
mod snapshot;
pub(crate) mod transaction;

use super::error::require;
use super::writer::Writer;
use crate::mvcc::backend::{BackendOptions, Opening};
use crate::mvcc::{self, Backend as _, Bucket, DiskBackend, KeyRange, Rules};
use crate::{Change, Disk, Error, Keys};

pub use reading::KeyValue;

/// The revisions that a compaction visits for one commit, as in etcd.
const COMPACTION_BATCH: usize = 1000;

/// The key in the bucket `meta` for the applied index of the backup that the store was restored from.
const RESTORED_INDEX: &[u8] = b"restored_index";

type Mvcc = mvcc::Store<DiskBackend>;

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
    mvcc: Mvcc,
    writer: Writer,
    revision: i64,
    applied_index: u64,
    /// From a restore until the first new entry, the revision up to which skipped entries have matched the history.
    replayed_revision: Option<i64>,
}

impl Store {
    /// Opens the file and adds etcd's buckets to it, or creates it and its directory. Finishes a compaction that a crash has
    /// interrupted, as far as the disk has room. The names `PATH.tmp.NUMBER` are reserved.
    pub fn open(disk: &mut Disk, path: &str) -> Result<Store, Error> {
        Writer::open(disk, path, |disk| recover(disk, path)).map(Store::of)
    }

    fn of((writer, mvcc): (Writer, Mvcc)) -> Store {
        let applied_index = mvcc.consistent_index();
        let restored_index = mvcc.backend().get(Bucket::Meta, RESTORED_INDEX);
        let is_restored = restored_index.is_some_and(|it| *it == applied_index.to_be_bytes());
        let replayed_revision = is_restored.then_some(0);
        Store { revision: mvcc.revision(), applied_index, replayed_revision, mvcc, writer }
    }

    /// The revision of the last write.
    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// The oldest revision that can be read.
    pub fn oldest_revision(&self) -> i64 {
        self.mvcc.compact_revision().max(1)
    }

    /// The index of the last [`Store::apply`], or 0. etcd calls it the consistent index.
    pub fn applied_index(&self) -> u64 {
        self.applied_index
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
        let keys = keys.into().range();
        self.commit(disk, self.applied_index, |txn| _ = txn.delete_range(&keys))
    }

    /// Commits changes as one revision, and returns the store's revision.
    pub fn write(&mut self, disk: &mut Disk, changes: &[Change]) -> Result<i64, Error> {
        self.commit_changes(disk, self.applied_index, changes)
    }

    /// Like [`Store::write`], for the log entry at `index`. It skips an entry up to [`Store::applied_index`], so a replay of
    /// the log applies each entry once. A [restored](Store::restore) store checks the entry first.
    pub fn apply(&mut self, disk: &mut Disk, index: u64, changes: &[Change]) -> Result<i64, Error> {
        require(index > 0, "indexes start at 1")?;
        if index <= self.applied_index() {
            self.check_replay(index, changes)?;
            return Ok(self.revision());
        }
        let revision = self.commit_changes(disk, index, changes)?;
        self.replayed_revision = None;
        Ok(revision)
    }

    /// Removes the history before `revision`. Later writes reuse its pages. Compacting a revision again is
    /// [`Error::Compacted`].
    pub fn compact(&mut self, disk: &mut Disk, revision: i64) -> Result<(), Error> {
        self.check_readable(revision)?;
        if revision == self.mvcc.compact_revision() {
            return Err(Error::Compacted);
        }
        self.replace(disk, |next, disk| {
            next.compact(revision)?;
            settle(next, disk)
        })
    }

    /// Rewrites the file without its free pages.
    pub fn defragment(&mut self, disk: &mut Disk) -> Result<(), Error> {
        self.replace(disk, |next, disk| {
            settle(next, disk)?;
            next.backend_mut().begin_defragmentation(&mut disk.device)?;
            wait(next, disk)
        })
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
            let next = self.applied_index + 1;
            return Err(Error::Invalid(format!(
                "entry {index} is not in the restored history: continue at entry {next}, or use restore_for_new_log"
            )));
        };
        self.replayed_revision = Some(revision);
        Ok(())
    }

    fn commit_changes(
        &mut self,
        disk: &mut Disk,
        index: u64,
        changes: &[Change],
    ) -> Result<i64, Error> {
        changes.iter().try_for_each(Change::check)?;
        self.commit(disk, index, |txn| {
            for Change { key, value } in changes.iter().cloned() {
                if let Some(value) = value {
                    txn.put(key, value, 0);
                } else {
                    txn.delete_range(&KeyRange::One(key));
                }
            }
        })
    }

    fn commit(
        &mut self,
        disk: &mut Disk,
        index: u64,
        change: impl FnOnce(&mut mvcc::WriteTxn<'_, DiskBackend>),
    ) -> Result<i64, Error> {
        self.writer.write(disk, |disk| {
            self.mvcc.set_consistent_index(index);
            let mut txn = self.mvcc.write();
            change(&mut txn);
            txn.end();
            self.mvcc.flush();
            settle(&mut self.mvcc, disk)
        })?;
        (self.revision, self.applied_index) = (self.mvcc.revision(), index);
        Ok(self.revision)
    }

    /// Removing history cannot be undone, so it happens in a clone. That costs no more than the pass over all keys.
    fn replace(
        &mut self,
        disk: &mut Disk,
        save: impl FnOnce(&mut Mvcc, &mut Disk) -> Result<(), Error>,
    ) -> Result<(), Error> {
        let mut next = self.mvcc.clone();
        self.writer.write(disk, |disk| save(&mut next, disk))?;
        self.mvcc = next;
        Ok(())
    }

    fn check_readable(&self, revision: i64) -> Result<(), Error> {
        check_revision(revision)?;
        if revision > self.revision {
            return Err(Error::FutureRevision);
        }
        if revision < self.oldest_revision() { Err(Error::Compacted) } else { Ok(()) }
    }
}

fn check_revision(revision: i64) -> Result<(), Error> {
    require(revision > 0, "revisions start at 1")
}

fn recover(disk: &mut Disk, path: &str) -> Result<Mvcc, Error> {
    let mut mvcc = load(disk, path)?;
    match settle(&mut mvcc, disk) {
        // The keys must stay readable on a full disk. The next write tries again.
        Err(Error::NoSpace) => load(disk, path),
        settled => settled.map(|()| mvcc),
    }
}

fn load(disk: &mut Disk, path: &str) -> Result<Mvcc, Error> {
    super::bolt::prepare(disk, path)?;
    let options = BackendOptions { db: super::bolt::options(), ..BackendOptions::default() };
    let backend = Opening::of_durable(&disk.device, path, options)?;
    // A commit relies on these names being buckets or free.
    let mut tx = backend.db().begin();
    for name in Bucket::ALL.map(Bucket::name) {
        let bucket = tx.create_bucket_if_missing(tx.root(), name.as_bytes());
        bucket.map_err(|error| Error::damaged(path, format!("bucket {name}: {error}")))?;
    }
    let mvcc =
        Mvcc::restore(backend, Rules::CURRENT).map_err(|error| Error::damaged(path, error))?;
    check_revision(mvcc.revision()).map_err(|error| Error::damaged(path, error))?;
    Ok(mvcc)
}

/// Commits the open batch, and runs the queued compaction.
fn settle(mvcc: &mut Mvcc, disk: &mut Disk) -> Result<(), Error> {
    loop {
        mvcc.backend_mut().begin_commit(&mut disk.device)?;
        wait(mvcc, disk)?;
        if mvcc.step_compaction(COMPACTION_BATCH).is_none() {
            return Ok(());
        }
    }
}

fn wait(mvcc: &mut Mvcc, disk: &mut Disk) -> Result<(), Error> {
    disk.device.wait(|device, ticket| Ok(mvcc.backend_mut().on_synced(ticket, device).map(drop)?))
}
