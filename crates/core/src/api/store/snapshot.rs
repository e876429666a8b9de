//! Snapshots in the format of `etcdctl snapshot save`: a bbolt file, followed by its SHA-256.

use std::ops::ControlFlow;

use bolt::{Build, BuildError};
use sha2::{Digest as _, Sha256};

use super::database::{Database, bucket};
use super::{RESTORED_INDEX, Store, recover};
use crate::api::bolt::replace;
use crate::api::disk::BYTES_MAX;
use crate::api::error::require;
use crate::api::writer::Writer;
use crate::mvcc::Bucket;
use crate::mvcc::store::CONSISTENT_INDEX;
use crate::{Bolt, Change, Disk, Error};

/// What errors call the bytes of a snapshot.
const NAME: &str = "/snapshot";

impl Store {
    /// Returns a copy of the store without free pages, which `etcdctl snapshot restore` also accepts. It has the history
    /// since the last compaction.
    ///
    /// ```
    /// use quorarium_core::{Disk, Store};
    ///
    /// let mut disk = Disk::new();
    /// let mut store = Store::open(&mut disk, "/db")?;
    /// store.put(&mut disk, "greeting", "hello")?;
    ///
    /// let copy = Store::restore(&mut Disk::new(), "/copy", &store.snapshot())?;
    /// assert_eq!(copy.get("greeting"), store.get("greeting"));
    /// # Ok::<(), quorarium_core::Error>(())
    /// ```
    pub fn snapshot(&self) -> Vec<u8> {
        let in_use_bytes = usize::try_from(self.database.db().in_use_bytes());
        let mut bytes = Vec::with_capacity(in_use_bytes.expect("the file is in memory"));
        self.build(Build::begin(&mut bytes))
            .expect("checked pages have sorted keys of legal sizes");
        let hash = Sha256::digest(&bytes);
        bytes.extend_from_slice(&hash);
        bytes
    }

    /// Replaces the file at `path` by a snapshot, and opens it. The snapshot can also come from `etcdctl snapshot save`.
    ///
    /// A damaged snapshot changes nothing. A crash leaves either the old store or the new store.
    ///
    /// The revision goes back to the snapshot's revision, and later writes reuse the numbers after it. A reader of
    /// [`Store::changes_since`] must therefore read all keys again.
    ///
    /// The store keeps its [applied index](Store::applied_index), so it continues the same log. Until its first new
    /// entry, [`Store::apply`] skips only entries whose changes are in its history. Any other old index is
    /// [`Error::Invalid`], because it may belong to a new log.
    pub fn restore(disk: &mut Disk, path: &str, snapshot: &[u8]) -> Result<Store, Error> {
        Store::restore_with(disk, path, snapshot, |index| {
            Change::put(RESTORED_INDEX, index.to_be_bytes())
        })
    }

    /// Like [`Store::restore`], for a log that starts again from index 1. The applied index is 0.
    pub fn restore_for_new_log(
        disk: &mut Disk,
        path: &str,
        snapshot: &[u8],
    ) -> Result<Store, Error> {
        Store::restore_with(disk, path, snapshot, |_| Change::put(CONSISTENT_INDEX, [0; 8]))
    }

    /// Restores a snapshot that continues the log of a replica.
    pub(super) fn install(disk: &mut Disk, path: &str, snapshot: &[u8]) -> Result<Store, Error> {
        Store::replace_file(disk, path, Checked::of(snapshot)?.file)
    }

    /// If the snapshot has an applied index, first makes one change to its bucket `meta`.
    fn restore_with(
        disk: &mut Disk,
        path: &str,
        snapshot: &[u8],
        change: impl FnOnce(u64) -> Change,
    ) -> Result<Store, Error> {
        let Checked { file, mut trial, applied_index } = Checked::of(snapshot)?;
        if applied_index == 0 {
            return Store::replace_file(disk, path, file);
        }
        Bolt::open(&mut trial, NAME)?
            .write(&mut trial, &[(Bucket::Meta.name(), change(applied_index))])?;
        Store::replace_file(disk, path, &trial.read(NAME)?)
    }

    fn replace_file(disk: &mut Disk, path: &str, file: &[u8]) -> Result<Store, Error> {
        let opened = Writer::open(disk, path, |disk| {
            replace(disk, path, |disk, temporary| disk.write(temporary, 0, file))?;
            recover(disk, path)
        });
        opened.map(Store::of)
    }

    fn build(&self, mut build: Build<'_>) -> Result<u64, BuildError> {
        for name in Bucket::ALL {
            build.bucket(name.name().as_bytes())?;
            let Some(bucket) = bucket(self.database.db(), name) else { continue };
            let mut result = Ok(());
            bolt::sound(bucket.walk(&[], &mut |key, value| {
                // Equal stores must have equal snapshots, whether they were restored or not.
                if name == Bucket::Meta && key == RESTORED_INDEX {
                    return ControlFlow::Continue(());
                }
                result = build.put(key, value);
                if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            }));
            result?;
        }
        build.finish()
    }
}

/// A snapshot whose hash is right and whose database opens.
struct Checked<'a> {
    file: &'a [u8],
    /// Has the file as `NAME`.
    trial: Disk,
    applied_index: u64,
}

impl Checked<'_> {
    fn of(snapshot: &[u8]) -> Result<Checked<'_>, Error> {
        require(snapshot.len() as u64 <= BYTES_MAX, "a snapshot has at most 1 GiB")?;
        let parts = snapshot.split_last_chunk::<32>();
        let parts =
            parts.filter(|(file, hash)| !file.is_empty() && Sha256::digest(file)[..] == hash[..]);
        let (file, _) =
            parts.ok_or_else(|| Error::damaged(NAME, "its SHA-256 is wrong or missing"))?;
        let mut trial = Disk::new();
        trial.write(NAME, 0, file)?;
        let applied_index = Database::load(&trial, NAME)?.applied_index;
        Ok(Checked { file, trial, applied_index })
    }
}
