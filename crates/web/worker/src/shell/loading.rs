//! Takes a session's store for this tab: its lock, its database and the right to write. Reads the session in it, unless
//! that does not fit into memory. A store that is refused stays unchanged.

use std::rc::Rc;

use phrase::{Say as _, say};
use web_protocol::{Entry, Limit, MemoryReason, Opening, StorageStatus, TooLarge};
use web_store::database::{Database, Durability};
use web_store::lock::{Ask, Lock, acquire};
use web_store::{Records, StoreError, Stored, Writer, layout, registry, sessions};

use super::home::{Parked, stamp};
use super::opening::fresh_session;
use super::stored::new_entry;
use super::{IS_DEAD, Shell, Store, pause};
use crate::persistence::StoredRun;
use crate::session::Session;
use crate::welcome::FIRST_VISIT;

/// After a reload, the previous page holds its lock briefly, so retry.
const LOCK_TRIES: u32 = 20;
const LOCK_EVERY_MS: u32 = 75;

/// A stored session that is ready to open.
pub(super) struct LoadedSession {
    pub(super) store: Store,
    pub(super) content: Content,
}

/// What a store has.
pub(super) enum Content {
    /// A session that is new, or was still in memory.
    Session(Box<Session>, Opening),
    Stored(Box<StoredRun>),
}

impl Content {
    fn fresh() -> Content {
        Content::Session(Box::new(fresh_session(FIRST_VISIT)), Opening::New)
    }
}

impl Shell {
    pub(super) async fn stored_or_new_session(
        self: &Rc<Self>,
        number: Option<u32>,
        ask: Ask,
    ) -> Result<LoadedSession, StorageStatus> {
        if let Some(number) = number
            && let Some(found) = Box::pin(self.stored_session(number, ask)).await?
        {
            return Ok(found);
        }
        let store = self.new_store(new_entry("")).await?;
        Ok(LoadedSession { store, content: Content::fresh() })
    }

    /// Returns the size of the largest session that can be opened now.
    pub(super) fn room_bytes(&self) -> u64 {
        Limit::MEMORY_BYTES.saturating_sub((self.used_memory)()).min(Limit::OPEN_BYTES)
    }

    /// Loads a stored session, unless it has been deleted.
    pub(super) async fn stored_session(
        self: &Rc<Self>,
        number: u32,
        ask: Ask,
    ) -> Result<Option<LoadedSession>, StorageStatus> {
        self.parking.borrow_mut().release(number);
        let lock = self.lock(number, ask).await.ok_or(StorageStatus::HeldByOtherTab)?;
        let name = sessions::database(number);
        let database = match Database::open_existing(&name, Durability::Relaxed).await {
            Err(StoreError::Deleted) => return Ok(None),
            opened => opened?,
        };
        let (epoch, content) = match self.parked_session(number, &database).await? {
            Some((epoch, parked)) => {
                (epoch, Content::Session(Box::new(parked.resume()), Opening::Resumed))
            }
            None => Box::pin(self.read_session(&database)).await?,
        };
        let store = Store { number, database, epoch, _lock: lock };
        Ok(Some(LoadedSession { store, content }))
    }

    /// Takes the session that this tab has left, unless its store has changed since. That needs no page of the store.
    async fn parked_session(
        &self,
        number: u32,
        database: &Database,
    ) -> Result<Option<(u64, Parked)>, StorageStatus> {
        let Some((parked, left)) = self.parking.borrow_mut().take_stored(number) else {
            return Ok(None);
        };
        let is_as_left = |records: Records| Ok(stamp(&records) == left);
        let (epoch, is_as_left) = claim(database, &[layout::Store::Meta], is_as_left).await?;
        Ok(is_as_left.then_some((epoch, parked)))
    }

    async fn read_session(&self, database: &Database) -> Result<(u64, Content), StorageStatus> {
        let bytes = database.page_count().await? as u64 * disk::PAGE_BYTES as u64;
        self.make_room(bytes);
        let bytes_max = self.room_bytes();
        if bytes > bytes_max {
            return Err(StorageStatus::TooLarge { message: TooLarge { bytes_max }.say() });
        }
        let (epoch, run) = Box::pin(claim(database, &layout::Store::ALL, stored)).await?;
        Ok((epoch, run.map_or_else(Content::fresh, |run| Content::Stored(Box::new(run)))))
    }

    /// Forgets the parked saved cluster if it would crowd the open session, and one with `bytes` of files.
    pub(super) fn make_room(&self, bytes: u64) {
        if (self.used_memory)() + bytes > Limit::MEMORY_BYTES / 2 {
            self.parking.borrow_mut().forget_stored();
        }
    }

    /// Adds an entry to the list, and creates its empty store.
    pub(super) async fn new_store(
        self: &Rc<Self>,
        mut entry: Entry,
    ) -> Result<Store, StorageStatus> {
        if self.is_embedded.get() {
            let message = say!("a page inside another one stores nothing");
            return Err(StorageStatus::Missing { message });
        }
        loop {
            let number = registry::add(entry.clone()).await?.number;
            if let Some(lock) = self.lock(number, Ask::IfAvailable).await {
                let database =
                    Database::open(&sessions::database(number), Durability::Relaxed).await?;
                // A browser that cannot list its databases may have a session without an entry.
                let is_empty = |records: Records| Ok(records.checkpoint.is_empty());
                if let (epoch, true) = claim(&database, &[layout::Store::Meta], is_empty).await? {
                    return Ok(Store { number, database, epoch, _lock: lock });
                }
            }
            entry.number = 0;
        }
    }

    /// Replaces a connection that the browser closed.
    pub(super) async fn reopen(&self) -> Result<(), StoreError> {
        let Some(number) = self.number() else { return Ok(()) };
        let database =
            Database::open_existing(&sessions::database(number), Durability::Relaxed).await?;
        if let Some(store) = self.store.borrow_mut().as_mut().filter(|store| store.number == number)
        {
            store.database = database;
        }
        Ok(())
    }

    pub(super) async fn lock(self: &Rc<Self>, number: u32, ask: Ask) -> Option<Lock> {
        for _ in 0..LOCK_TRIES {
            let shell = Rc::clone(self);
            let lost = move || shell.taken_over(number);
            if let Some(lock) = acquire(&sessions::lock(number), ask, lost).await {
                return Some(lock);
            }
            pause(LOCK_EVERY_MS).await;
        }
        None
    }

    /// Handles another tab stealing a session's lock.
    fn taken_over(self: &Rc<Self>, number: u32) {
        if IS_DEAD.get() || self.number() != Some(number) {
            return;
        }
        self.store.take();
        if let Some(session) = self.session.borrow_mut().as_mut() {
            session.go_on_in_memory(MemoryReason::TakenOver);
        }
        self.carry_out();
    }
}

/// Becomes the writer of a store, and returns its epoch with the result of `open`.
async fn claim<Opened>(
    database: &Database,
    stores: &[layout::Store],
    open: impl Fn(Records) -> Result<Opened, StorageStatus>,
) -> Result<(u64, Opened), StorageStatus> {
    match database.claim(stores, &open).await {
        // There is no space to record the new writer. The session opens, and its next slice reports the error.
        Err(StorageStatus::Full { .. }) => {
            let records = database.read(stores).await?;
            let writer = records.writer.as_deref().map(Writer::decode).transpose();
            Ok((writer.map_err(StoreError::from)?.unwrap_or_default().epoch, open(records)?))
        }
        claimed => claimed.map(|(writer, opened)| (writer.epoch, opened)),
    }
}

/// The session that the store holds, if there is one.
fn stored(records: Records) -> Result<Option<StoredRun>, StorageStatus> {
    let stored = Stored::from_records(records).map_err(StoreError::from)?;
    Ok(stored.map(StoredRun::read).transpose()?)
}
