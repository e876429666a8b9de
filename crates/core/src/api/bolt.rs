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
    /// A file with a damaged meta page needs [`Bolt::repair`].
    pub fn open(disk: &mut Disk, path: &str) -> Result<Bolt, Error> {
        let (writer, db) = Writer::open(disk, path, |disk| {
            let db = load(disk, path)?;
            check_meta_pages(&db, path).map(|()| db)
        })?;
        Ok(Bolt { db, writer })
    }

    /// Replaces a damaged meta page in the file of a `Bolt` or a [`Store`](crate::Store), and returns the damage, if any.
    /// If that page was the newer one, the last commit is lost. The file does not show which one it was.
    ///
    /// ```
    /// use quorarium_core::{Bolt, Disk, Error, Store};
    ///
    /// let mut disk = Disk::new();
    /// Store::open(&mut disk, "/db")?.put(&mut disk, "greeting", "hello")?;
    /// disk.write("/db", 20, b"damage")?;
    /// assert!(matches!(Store::open(&mut disk, "/db"), Err(Error::Damaged(_))));
    ///
    /// assert!(Bolt::repair(&mut disk, "/db")?.is_some());
    /// Store::open(&mut disk, "/db")?;
    /// # Ok::<(), Error>(())
    /// ```
    pub fn repair(disk: &mut Disk, path: &str) -> Result<Option<String>, Error> {
        let (_, damage) = Writer::open(disk, path, |disk| {
            let mut db = load(disk, path)?;
            let Err(damage) = check_meta_pages(&db, path) else { return Ok(None) };
            // A commit overwrites the meta page that is not in use.
            let committed = db.commit_and_wait(db.begin(), &mut disk.device);
            committed.map_err(|error| Error::of_bolt(path, error))?;
            Ok(Some(damage.to_string()))
        })?;
        Ok(damage)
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
        // A page splits only at the commit. In any other order, each insertion would shift the keys before it.
        let mut changes: Vec<_> = changes.iter().map(|it| (bolt::head(&it.1.key), it)).collect();
        changes.sort_by(|(head, (_, one)), (other_head, (_, other))| {
            head.cmp(other_head).then_with(|| one.key.cmp(&other.key))
        });
        let mut tx = self.db.begin();
        for (_, (name, change @ Change { key, value })) in changes {
            change.check()?;
            let invalid = |error: TxError| Error::Invalid(format!("bucket {name:?}: {error}"));
            let bucket =
                tx.create_bucket_if_missing(tx.root(), name.as_bytes()).map_err(invalid)?;
            match value {
                Some(value) => tx.put_bytes(bucket, key, value.clone()).map_err(invalid)?,
                None => tx.delete(bucket, key).map_err(invalid)?,
            }
        }
        self.writer.write(disk, |disk| {
            let committed = self.db.commit_and_wait(tx, &mut disk.device);
            committed.map_err(|error| Error::of_bolt(self.writer.path(), error))
        })
    }

    fn bucket(&self, name: &str) -> Option<bolt::Bucket<'_>> {
        bolt::sound(self.db.file().root().bucket(name.as_bytes()))
    }
}

fn load(disk: &mut Disk, path: &str) -> Result<Db, Error> {
    prepare(disk, path)?;
    let db = Db::open(&disk.device, disk.device.open(path)?, options());
    db.map_err(|error| Error::of_bolt(path, error))
}

/// bbolt falls back to the other meta page, which can undo an acknowledged commit. A crash cannot be the cause, because
/// a meta page fits into one sector.
pub(super) fn check_meta_pages(db: &Db, path: &str) -> Result<(), Error> {
    db.file().meta_faults().next().map_or(Ok(()), |(page, fault)| {
        let detail = format!("meta page {page}: {fault}, so the last commit may be lost");
        Err(Error::damaged(path, detail))
    })
}

/// A file ends with its last page. etcd's steps of 16 MiB save fsyncs, which cost nothing here.
pub(super) fn options() -> DbOptions {
    DbOptions { grows_ahead: false, ..DbOptions::default() }
}

/// Ensures that `path` is a durable file, and removes the temporary files that a crash has left.
pub(super) fn prepare(disk: &mut Disk, path: &str) -> Result<(), Error> {
    if disk.exists(path) {
        clean_directory(disk, path)?;
    } else {
        // bbolt writes its first pages in place, and cannot open the file if a crash tears them.
        replace(disk, path, |Disk { device, .. }, temporary| {
            let file = device.create(temporary)?;
            Db::create(device, file, options()).map(drop).map_err(|it| Error::of_bolt(path, it))
        })?;
    }
    disk.sync(path)?;
    crate::wal::ancestors(path).into_iter().try_for_each(|parent| disk.sync(parent))
}

/// Lets `write` create a temporary file, and renames that to `path`. The caller syncs the directory.
pub(super) fn replace(
    disk: &mut Disk,
    path: &str,
    write: impl FnOnce(&mut Disk, &str) -> Result<(), Error>,
) -> Result<(), Error> {
    clean_directory(disk, path)?;
    let temporary = format!("{path}.tmp.0");
    write(disk, &temporary)?;
    disk.sync(&temporary)?;
    disk.rename(&temporary, path)
}

/// Creates the directory of a database, and removes its temporary files.
fn clean_directory(disk: &mut Disk, path: &str) -> Result<(), Error> {
    let (directory, name) = super::disk::split(path)?;
    disk.create_dir(directory)?;
    let prefix = format!("{name}.tmp.");
    for other in disk.list(directory)? {
        if let Some(number) = other.strip_prefix(&prefix).filter(|it| it.parse::<u64>().is_ok()) {
            disk.remove(&format!("{path}.tmp.{number}"))?;
        }
    }
    Ok(())
}
