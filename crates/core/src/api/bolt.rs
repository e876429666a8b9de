//! A bbolt file with top-level buckets.

use std::ops::ControlFlow;

use bolt::{Db, DbOptions, TxError};
use bytes::Bytes;

use super::change::copy;
use super::writer::Writer;
use crate::{Change, Disk, Error};

/// Sorted keys in named buckets, in bbolt's file format. It keeps no history.
///
/// ```
/// use quorarium_core::{Bolt, Change, Disk};
///
/// let mut disk = Disk::new();
/// let mut db = Bolt::open(&mut disk, "/shop.db")?;
/// db.write(&mut disk, &[("fruit", Change::put("apple", "red")), ("stock", Change::put("apple", "3"))])?;
/// assert_eq!(db.get("fruit", "apple").unwrap(), "red");
/// assert_eq!(db.list("stock", ""), [("apple".into(), "3".into())]);
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug)]
pub struct Bolt {
    db: Db,
    writer: Writer,
}

impl Bolt {
    /// Opens the file and checks its pages, or creates it and its directory. The names `PATH.tmp.NUMBER` are reserved.
    pub fn open(disk: &mut Disk, path: &str) -> Result<Bolt, Error> {
        let (writer, db) = Writer::open(disk, path, |disk| {
            prepare(disk, path)?;
            let db = Db::open(&disk.device, disk.device.open(path)?, DbOptions::default());
            db.map_err(|error| Error::of_bolt(path, error))
        })?;
        Ok(Bolt { db, writer })
    }

    /// Returns the value of a key.
    pub fn get(&self, bucket: &str, key: impl AsRef<[u8]>) -> Option<Bytes> {
        bolt::sound(self.bucket(bucket)?.value(key.as_ref()))
    }

    /// Returns the keys with a prefix and their values, sorted.
    pub fn list(&self, bucket: &str, prefix: impl AsRef<[u8]>) -> Vec<(Bytes, Bytes)> {
        let (prefix, mut pairs) = (prefix.as_ref(), Vec::new());
        let Some(bucket) = self.bucket(bucket) else { return pairs };
        bolt::sound(bucket.walk(prefix, &mut |key, value| {
            if !key.starts_with(prefix) {
                return ControlFlow::Break(());
            }
            pairs.push((copy(key), copy(value)));
            ControlFlow::Continue(())
        }));
        pairs
    }

    /// Commits changes to their buckets, which it creates if necessary. A crash leaves all of the changes or none.
    pub fn write(&mut self, disk: &mut Disk, changes: &[(&str, Change)]) -> Result<(), Error> {
        let mut tx = self.db.begin();
        for (name, change @ Change { key, value }) in changes {
            change.check()?;
            let invalid = |error: TxError| Error::Invalid(format!("bucket {name:?}: {error}"));
            let bucket =
                tx.create_bucket_if_missing(tx.root(), name.as_bytes()).map_err(invalid)?;
            match value {
                Some(value) => tx.put(bucket, key, value.clone()).map_err(invalid)?,
                None => tx.delete(bucket, key).map_err(invalid)?,
            }
        }
        // Reads must not see a commit that has failed.
        let mut db = self.db.clone();
        self.writer.write(disk, |Disk { device, .. }| {
            let committed = db.commit(tx, device).and_then(|commit| commit.wait(&mut db, device));
            committed.map_err(|error| Error::of_bolt(self.writer.path(), error))
        })?;
        self.db = db;
        Ok(())
    }

    fn bucket(&self, name: &str) -> Option<bolt::Bucket<'_>> {
        bolt::sound(self.db.file().root().bucket(name.as_bytes()))
    }
}

/// Ensures that `path` is a durable file, and removes the temporary files that a crash has left.
pub(super) fn prepare(disk: &mut Disk, path: &str) -> Result<(), Error> {
    let (directory, name) = super::disk::split(path)?;
    disk.create_dir(directory)?;
    let prefix = format!("{name}.tmp.");
    for other in disk.list(directory)? {
        if let Some(number) = other.strip_prefix(&prefix).filter(|it| it.parse::<u64>().is_ok()) {
            disk.remove(&format!("{path}.tmp.{number}"))?;
        }
    }
    if !disk.exists(path) {
        // bbolt writes its first pages in place, and cannot open the file if a crash tears them.
        let temporary = format!("{path}.tmp.0");
        let file = disk.device.create(&temporary)?;
        Db::create(&mut disk.device, file, DbOptions::default())
            .map_err(|error| Error::of_bolt(path, error))?;
        disk.sync(&temporary)?;
        disk.rename(&temporary, path)?;
    }
    disk.sync(path)?;
    crate::wal::ancestors(path).into_iter().try_for_each(|parent| disk.sync(parent))
}
