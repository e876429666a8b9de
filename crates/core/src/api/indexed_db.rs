//! Stores one disk in the redo log of `web_db`, as a session with one node and an empty head.
//!
//! Opening an existing disk writes nothing, so it works with a full quota. Where the browser has no Web Locks, the slice
//! numbers keep two writers apart: after the first has flushed, no slice of the second is in order. A random epoch
//! keeps the writer of a deleted disk out of a new disk with the same name.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;

use disk::{FileId, PageKey};
use web_db::database::{self, Database, Durability};
use web_db::lock::{self, Lock};
use web_db::{
    Address, Backlog, Changes, Head, Key, Page, Records, Source, Store, StoreError, Stored, Writer,
    record,
};

use crate::{Disk, Error, Unsynced};

type Transaction = Pin<Box<dyn Future<Output = Result<(), StoreError>>>>;

/// A [`Disk`] that is stored in IndexedDB, in the database `quorarium-core/NAME`. It needs the feature `indexed-db`.
///
/// A reload, or dropping this value, is a power cut. The disk keeps what was synced before the last flush.
///
/// Each future can be dropped at any time. A dropped flush or deletion happens entirely or not at all.
///
/// A Web Lock keeps other tabs out. A page has none over plain HTTP, and may lose it while the user is on another page.
/// Another tab can then open or delete the disk. The first handle to flush a change wins, and each flush of the other
/// handle fails. A successful flush takes the lock again, so flush on `pageshow`.
///
/// ```
/// # async fn example() -> Result<(), quorarium_core::Error> {
/// use quorarium_core::{IndexedDb, Store};
///
/// let mut db = IndexedDb::open("notes").await?;
/// let mut store = Store::open(db.disk(), "/db")?;
/// store.put(db.disk(), "greeting", "hello")?;
/// db.flush().await?;
/// # Ok(()) }
/// ```
pub struct IndexedDb {
    name: String,
    disk: Disk,
    /// The identity of the disk whose changes `backlog` tracks.
    stored: Arc<()>,
    database: Database,
    epoch: u64,
    backlog: Backlog,
    /// It outlives a cancelled flush, because the next slice depends on its result.
    transaction: Option<Transaction>,
    lock: Lock,
}

impl IndexedDb {
    /// Reads the disk with this name into memory, or creates an empty one. If the disk is open elsewhere, waits a second
    /// and then returns [`Error::Locked`].
    pub async fn open(name: &str) -> Result<IndexedDb, Error> {
        let (name, lock) = lock(name).await?;
        let database = Database::open(&name, Durability::Strict).await?;
        let records = database.read(&Store::ALL).await?;
        let (writer, (disk, backlog)) = match &records.writer {
            Some(record) => (Writer::decode(record).map_err(StoreError::from)?, load(records)?),
            None => database.claim(&Store::ALL, load).await?,
        };
        let (stored, epoch) = (Arc::clone(&disk.identity), writer.epoch);
        Ok(IndexedDb { name, disk, stored, database, epoch, backlog, transaction: None, lock })
    }

    /// Deletes the disk with this name, unless it is open.
    ///
    /// If other code keeps its own connection to the database, waits a second and then returns [`Error::Unavailable`].
    /// The browser still deletes the disk when that connection closes. Until then, the disk is [`Error::Locked`].
    pub async fn delete(name: &str) -> Result<(), Error> {
        let (name, lock) = lock(name).await?;
        match database::delete_holding(&name, lock).await {
            Err(StoreError::Blocked) => Err(Error::Unavailable(format!(
                "{name} has another connection: the browser deletes the disk when that closes"
            ))),
            deleted => Ok(deleted?),
        }
    }

    /// The disk in memory. If you assign another disk, the next flush replaces the stored one.
    pub fn disk(&mut self) -> &mut Disk {
        self.disk.needs_flush = true;
        &mut self.disk
    }

    /// Stores the disk in one transaction with strict durability. It syncs nothing: a file that you write yourself needs
    /// [`Disk::sync`] first.
    ///
    /// After an error, the next flush includes the changes. If the browser has deleted the database, every flush fails. To
    /// store the disk again, clone it, drop this handle, and assign the clone to a new one.
    pub async fn flush(&mut self) -> Result<(), Error> {
        // If a cancelled flush has failed, this one repeats its changes.
        let _cancelled = self.finish().await;
        self.collect_changes();
        match self.store().await {
            // Some browsers close the connection of a background tab.
            Err(StoreError::Closed { .. }) => {
                self.database = Database::open(&self.name, Durability::Strict).await?;
                self.store().await?;
            }
            stored => stored?,
        }
        // A handle that can no longer write must not keep other tabs out, so this comes last.
        self.lock.renew(&self.name).await;
        Ok(())
    }

    /// Writes the backlog. If it is empty, checks that the last slice is still stored.
    async fn store(&mut self) -> Result<(), StoreError> {
        if !self.backlog.is_due() {
            let writer = Writer { epoch: self.epoch, slice: self.backlog.next_number() - 1 };
            return self.database.check(writer).await;
        }
        let slice = self.backlog.begin(&Pages(&self.disk.device));
        self.transaction = Some(Box::pin(self.database.begin(self.epoch, &slice)));
        self.finish().await
    }

    fn collect_changes(&mut self) {
        let mut dirty = self.disk.device.take_dirty();
        if !Arc::ptr_eq(&self.stored, &self.disk.identity) {
            self.stored = Arc::default();
            self.disk.identity = Arc::clone(&self.stored);
            self.backlog = Backlog::fresh(self.backlog.next_number() - 1, 1);
            dirty.pages = self.disk.device.pages();
        }
        let address = |key: &PageKey| Address { node: 0, file: key.file.0, page: key.page };
        let metadata = dirty.metadata.then_some(0).into_iter().collect();
        self.backlog
            .changed(Changes { pages: dirty.pages.iter().map(address).collect(), metadata });
    }

    async fn finish(&mut self) -> Result<(), StoreError> {
        let Some(transaction) = &mut self.transaction else { return Ok(()) };
        let outcome = transaction.await;
        self.transaction = None;
        match outcome {
            Ok(()) => self.backlog.completed(self.backlog.next_number() - 1),
            Err(_) => self.backlog.failed(),
        }
        outcome
    }
}

impl fmt::Debug for IndexedDb {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("IndexedDb").field(&self.name).field(&self.disk).finish()
    }
}

/// Returns the name of a disk's database, and its lock.
async fn lock(name: &str) -> Result<(String, Lock), Error> {
    let name = format!("quorarium-core/{name}");
    let lock = lock::acquire_soon(&name).await.ok_or(Error::Locked)?;
    Ok((name, lock))
}

fn load(records: Records) -> Result<(Disk, Backlog), Error> {
    let Some(mut stored) = verified(records)? else {
        return Ok((Disk::new(), Backlog::fresh(0, 1)));
    };
    let files = stored.disks.pop().unwrap_or_default();
    let pages = files
        .pages
        .into_iter()
        .map(|((file, page), it)| (PageKey { file: FileId(file), page }, it.bytes));
    let device = disk::Disk::import(&files.metadata, pages);
    let mut disk = Disk::on(device.map_err(|error| Error::damaged("IndexedDB", error))?);
    disk.crash(Unsynced::Lost);
    Ok((
        disk,
        Backlog::resumed(stored.slice, stored.loose, stored.lists, Vec::new(), Default::default()),
    ))
}

/// `Stored` passes a damaged page on. Here it is an error, because a bbolt file could not notice it.
fn verified(records: Records) -> Result<Option<Stored>, StoreError> {
    for ((number, part), bytes) in &records.slices {
        record::open(Key::Slice(*number, *part), bytes)?;
    }
    let stored = Stored::from_records(records)?;
    if let Some((_, damage)) = stored.iter().flat_map(Stored::damaged_pages).next() {
        return Err(damage.clone().into());
    }
    Ok(stored)
}

struct Pages<'a>(&'a disk::Disk);

impl Source for Pages<'_> {
    fn head(&self) -> Head {
        Head { nodes: 1, ..Head::default() }
    }

    fn metadata(&self, _: u32) -> Vec<u8> {
        self.0.export_metadata()
    }

    fn page(&self, Address { file, page, .. }: Address) -> Option<Page> {
        self.0.page_exporter(PageKey { file: FileId(file), page }).map(Page::new)
    }
}

#[doc(hidden)]
impl From<StoreError> for Error {
    fn from(error: StoreError) -> Error {
        match error {
            StoreError::Blocked | StoreError::Lost { .. } | StoreError::OutOfOrder { .. } => {
                Error::Locked
            }
            StoreError::Full { .. } => Error::QuotaExceeded,
            StoreError::Damaged(damage) => Error::damaged("IndexedDB", damage),
            StoreError::Deleted => Error::Unavailable("the stored disk was deleted".to_owned()),
            StoreError::Newer { .. } => {
                Error::Unavailable("a newer version has stored the disk".to_owned())
            }
            StoreError::Missing { .. } | StoreError::Closed { .. } | StoreError::Aborted { .. } => {
                Error::Unavailable(error.to_string())
            }
        }
    }
}
