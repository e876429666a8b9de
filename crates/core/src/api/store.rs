//! The MVCC store on a bbolt file, with one commit for each write.

use bytes::Bytes;

use super::change::copy;
use super::error::require;
use super::writer::Writer;
use crate::mvcc::backend::{BackendOptions, Opening};
use crate::mvcc::{self, Bucket, DiskBackend, KeyRange, RangeOptions, Rules, prefix_end};
use crate::proto::mvccpb;
use crate::{Change, Disk, Error};

/// The revisions that a compaction visits for one commit, as in etcd.
const COMPACTION_BATCH: usize = 1000;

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
}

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
    /// Opens the file and adds etcd's buckets to it, or creates it and its directory. Finishes a compaction that a crash has
    /// interrupted, as far as the disk has room. The names `PATH.tmp.NUMBER` are reserved.
    pub fn open(disk: &mut Disk, path: &str) -> Result<Store, Error> {
        let (writer, mvcc) = Writer::open(disk, path, |disk| {
            let mut mvcc = restore(disk, path)?;
            match settle(&mut mvcc, disk) {
                // The keys must stay readable on a full disk. The next write tries again.
                Err(Error::NoSpace) => restore(disk, path),
                settled => settled.map(|()| mvcc),
            }
        })?;
        Ok(Store { mvcc, writer })
    }

    /// The revision of the last write.
    pub fn revision(&self) -> i64 {
        self.mvcc.revision()
    }

    /// The oldest revision that can be read.
    pub fn oldest_revision(&self) -> i64 {
        self.mvcc.compact_revision().max(1)
    }

    /// The index of the last [`Store::apply`], or 0. etcd calls it the consistent index.
    pub fn applied_index(&self) -> u64 {
        self.mvcc.consistent_index()
    }

    /// Returns a key.
    pub fn get(&self, key: impl AsRef<[u8]>) -> Option<KeyValue> {
        self.get_at(key, self.revision()).expect("the current revision is readable")
    }

    /// Returns a key as it was at a revision.
    pub fn get_at(&self, key: impl AsRef<[u8]>, revision: i64) -> Result<Option<KeyValue>, Error> {
        Ok(self.range(&KeyRange::One(copy(key)), revision)?.pop())
    }

    /// Returns the keys with a prefix, sorted.
    pub fn list(&self, prefix: impl AsRef<[u8]>) -> Vec<KeyValue> {
        self.list_at(prefix, self.revision()).expect("the current revision is readable")
    }

    /// Returns the keys with a prefix as they were at a revision, sorted.
    pub fn list_at(&self, prefix: impl AsRef<[u8]>, revision: i64) -> Result<Vec<KeyValue>, Error> {
        let prefix = copy(prefix);
        self.range(&KeyRange::new(&prefix, &prefix_end(&prefix)), revision)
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

    /// Commits changes as one revision, and returns the store's revision.
    pub fn write(&mut self, disk: &mut Disk, changes: &[Change]) -> Result<i64, Error> {
        self.commit(disk, self.applied_index(), changes)
    }

    /// Like [`Store::write`], for the log entry at `index`. It skips an entry up to [`Store::applied_index`], so a replay of
    /// the log applies each entry once.
    pub fn apply(&mut self, disk: &mut Disk, index: u64, changes: &[Change]) -> Result<i64, Error> {
        require(index > 0, "indexes start at 1")?;
        if index <= self.applied_index() {
            return Ok(self.revision());
        }
        self.commit(disk, index, changes)
    }

    /// Removes the history before `revision`. Later writes reuse its pages. Compacting a revision again is
    /// [`Error::Compacted`].
    pub fn compact(&mut self, disk: &mut Disk, revision: i64) -> Result<(), Error> {
        check_revision(revision)?;
        let mut next = self.mvcc.clone();
        next.compact(revision)?;
        self.replace(disk, next, settle)
    }

    /// Rewrites the file without its free pages.
    pub fn defragment(&mut self, disk: &mut Disk) -> Result<(), Error> {
        self.replace(disk, self.mvcc.clone(), |next, disk| {
            settle(next, disk)?;
            next.backend_mut().begin_defragmentation(&mut disk.device)?;
            wait(next, disk)
        })
    }

    fn range(&self, range: &KeyRange, revision: i64) -> Result<Vec<KeyValue>, Error> {
        check_revision(revision)?;
        let found = self.mvcc.range(range, RangeOptions { revision, ..RangeOptions::default() })?;
        let public =
            |mvccpb::KeyValue { key, value, create_revision, mod_revision, version, .. }| {
                KeyValue { key, value, create_revision, mod_revision, version }
            };
        Ok(found.kvs.into_iter().map(public).collect())
    }

    fn commit(&mut self, disk: &mut Disk, index: u64, changes: &[Change]) -> Result<i64, Error> {
        changes.iter().try_for_each(Change::check)?;
        let mut next = self.mvcc.clone();
        next.set_consistent_index(index);
        let mut txn = next.write();
        for Change { key, value } in changes.iter().cloned() {
            if let Some(value) = value {
                txn.put(key, value, 0);
            } else {
                txn.delete_range(&KeyRange::One(key));
            }
        }
        let revision = txn.end().revision;
        next.flush();
        self.replace(disk, next, settle).map(|()| revision)
    }

    /// Changes are made to a clone, so that reads never see a write that has failed.
    fn replace(
        &mut self,
        disk: &mut Disk,
        mut next: Mvcc,
        save: fn(&mut Mvcc, &mut Disk) -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.writer.write(disk, |disk| save(&mut next, disk))?;
        self.mvcc = next;
        Ok(())
    }
}

fn check_revision(revision: i64) -> Result<(), Error> {
    require(revision > 0, "revisions start at 1")
}

fn restore(disk: &mut Disk, path: &str) -> Result<Mvcc, Error> {
    super::bolt::prepare(disk, path)?;
    let backend = Opening::of_durable(&disk.device, path, BackendOptions::default())?;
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
