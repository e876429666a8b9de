//! Runs the IndexedDB transactions.
//!
//! Only a transaction's `complete` event counts as success.
//!
//! This module uses web-sys instead of `indexed_db_futures`, whose `Transaction::commit` consumes the transaction. When
//! a commit fails, as on a full disk, only the transaction's `error` has the reason, so a full store would look like
//! any other abort.

use std::cell::Cell;
use std::future::Future;
use std::rc::Rc;

use js_sys::{Array, Function, Object, Reflect};
use phrase::say;
use wasm_bindgen::prelude::*;
use web_sys::{IdbDatabase, IdbFactory, IdbOpenDbRequest, IdbTransaction};

use super::error::StoreError;
use super::keys::{bytes, js_key, store};
use super::layout::{Key, SCHEMA, Store};
use super::lock::Lock;
use super::reading::{count, read, read_each};
use super::record::seal;
use super::request::{Ended, answer, answer_in_task, missing, refused};
use super::slice::{Slice, Write};
use super::stored::{Records, Writer};
use super::writing::{Writing, issue, judge, request_writer};

/// Whether `complete` waits for the data to reach the physical disk.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Durability {
    /// Survives a crash of the tab or the browser.
    #[default]
    Relaxed,
    /// Also survives a power failure of the user's machine.
    Strict,
}

impl Durability {
    fn name(self) -> &'static str {
        match self {
            Self::Relaxed => "relaxed",
            Self::Strict => "strict",
        }
    }
}

/// An open connection. It closes automatically when another connection upgrades or deletes the database, and later
/// transactions fail.
pub struct Database {
    connection: IdbDatabase,
    durability: Durability,
}

impl Database {
    /// Opens the database, creating it if necessary.
    pub async fn open(name: &str, durability: Durability) -> Result<Self, StoreError> {
        Self::connect(name, durability, create_stores).await
    }

    /// Opens the database, or returns [`StoreError::Deleted`] if there is none.
    pub async fn open_existing(name: &str, durability: Durability) -> Result<Self, StoreError> {
        let is_absent = Rc::new(Cell::new(false));
        let refuse = {
            let is_absent = Rc::clone(&is_absent);
            move |request: &IdbOpenDbRequest| {
                is_absent.set(true);
                // An aborted first upgrade leaves no database.
                drop(request.transaction().map(|upgrade| upgrade.abort()));
            }
        };
        let opened = Self::connect(name, durability, refuse).await;
        if is_absent.get() { Err(StoreError::Deleted) } else { opened }
    }

    async fn connect(
        name: &str,
        durability: Durability,
        on_absent: impl Fn(&IdbOpenDbRequest) + 'static,
    ) -> Result<Self, StoreError> {
        let request = factory()?.open_with_u32(name, u32::from(SCHEMA)).map_err(missing)?;
        let upgrade = Closure::<dyn FnMut()>::new({
            let request = request.clone();
            move || on_absent(&request)
        });
        request.set_onupgradeneeded(Some(upgrade.as_ref().unchecked_ref()));
        let connect = move |connection: JsValue| {
            drop(upgrade);
            Self::on(connection.unchecked_into(), durability)
        };
        match answer_in_task(request, connect).await {
            // Chromium reports blocked site data like a lost connection.
            Err(StoreError::Aborted { message } | StoreError::Closed { message }) => {
                Err(StoreError::Missing { message })
            }
            opened => opened,
        }
    }

    fn on(connection: IdbDatabase, durability: Durability) -> Self {
        let let_go = Closure::<dyn FnMut()>::new({
            let connection = connection.clone();
            move || connection.close()
        });
        connection.set_onversionchange(Some(let_go.into_js_value().unchecked_ref()));
        Self { connection, durability }
    }

    /// Becomes the writer by reading the records of `stores` and incrementing the epoch in one transaction. `stores` must
    /// include [`Store::Meta`]. Writes nothing if `open` rejects the records.
    pub async fn claim<Opened, Refused: From<StoreError>>(
        &self,
        stores: &[Store],
        open: impl FnOnce(Records) -> Result<Opened, Refused>,
    ) -> Result<(Writer, Opened), Refused> {
        assert!(stores.contains(&Store::Meta), "the writer record is in `meta`");
        let transaction = self.transaction("readwrite", Durability::Strict)?;
        let ended = Ended::of(&transaction);
        let records = read(&transaction, stores).await?;
        let last = match &records.writer {
            Some(record) => Writer::decode(record).map_err(StoreError::from)?,
            None => Writer { epoch: random_epoch(), slice: 0 },
        };
        let opened = open(records)?;
        let writer = Writer { epoch: last.epoch + 1, ..last };
        issue(&transaction, &Write::Put(Key::Writer, seal(&writer.encode())))?;
        ended.wait().await?;
        Ok((writer, opened))
    }

    /// Reads the records of `stores` without becoming the writer.
    pub async fn read(&self, stores: &[Store]) -> Result<Records, StoreError> {
        read(&self.transaction("readonly", self.durability)?, stores).await
    }

    /// Reads all records in one transaction, and keeps none. `start` gets their number, and returns what takes them.
    pub async fn stream<Sink>(
        &self,
        start: impl FnOnce(usize) -> Sink,
        take: impl Fn(&mut Sink, Key, &[u8]),
    ) -> Result<Sink, StoreError> {
        let transaction = self.transaction("readonly", self.durability)?;
        let mut sink = start(count(&transaction, &Store::ALL).await?);
        read_each(&transaction, &Store::ALL, &mut |key, record| take(&mut sink, key, &record))
            .await?;
        Ok(sink)
    }

    /// Returns the number of disk pages at the last checkpoint.
    pub async fn page_count(&self) -> Result<usize, StoreError> {
        count(&self.transaction("readonly", self.durability)?, &[Store::Pages]).await
    }

    /// Checks the writer record as a slice does, and writes nothing.
    pub async fn check(&self, expected: Writer) -> Result<(), StoreError> {
        let request = request_writer(&self.transaction("readonly", self.durability)?)?;
        answer(&request).await?;
        judge(&request, expected)
    }

    /// Atomically updates or creates one record.
    pub async fn change(
        &self,
        key: Key,
        change: impl FnOnce(&[u8]) -> Vec<u8>,
    ) -> Result<(), StoreError> {
        let transaction = self.transaction("readwrite", self.durability)?;
        let ended = Ended::of(&transaction);
        let found = store(&transaction, key.store())?.get(&js_key(key)).map_err(refused)?;
        let record = change(&bytes(&answer(&found).await?));
        issue(&transaction, &Write::Put(key, record))?;
        ended.wait().await
    }

    /// Starts a slice's transaction, which goes on even if the future is not polled. The future resolves to the result.
    /// Dropping it aborts the transaction, unless that is already committing.
    pub fn begin(
        &self,
        epoch: u64,
        slice: &Slice,
    ) -> impl Future<Output = Result<(), StoreError>> + use<> {
        let begun = self.start(epoch, slice);
        async move {
            let (ended, writing) = begun?;
            let outcome = ended.wait().await;
            writing.outcome().and(outcome)
        }
    }

    fn start(&self, epoch: u64, slice: &Slice) -> Result<(Ended, Writing), StoreError> {
        let transaction = self.transaction("readwrite", self.durability)?;
        Ok((Ended::of(&transaction), Writing::start(&transaction, epoch, slice)?))
    }

    fn transaction(
        &self,
        mode: &str,
        durability: Durability,
    ) -> Result<IdbTransaction, StoreError> {
        let stores: Array = Store::ALL.iter().map(|store| JsValue::from(store.name())).collect();
        let options = Object::new();
        Reflect::set(&options, &"durability".into(), &durability.name().into()).map_err(refused)?;
        // web-sys has the third argument only among its unstable interfaces.
        Reflect::get(&self.connection, &"transaction".into())
            .and_then(JsCast::dyn_into::<Function>)
            .and_then(|method| method.call3(&self.connection, &stores, &mode.into(), &options))
            .map(JsCast::unchecked_into)
            .map_err(refused)
    }
}

impl Drop for Database {
    fn drop(&mut self) {
        self.connection.set_onversionchange(None);
        self.connection.close();
    }
}

/// Deletes a database and everything in it. Waits until all of its connections have closed.
pub async fn delete(name: &str) -> Result<(), StoreError> {
    let request = factory()?.delete_database(name).map_err(missing)?;
    answer(&request).await.map(drop)
}

/// Like [`delete`], but returns [`StoreError::Blocked`] if a connection stays open. The deletion remains queued, and
/// any later request would wait behind it, so `lock` is held until the deletion ends.
pub async fn delete_holding(name: &str, lock: Lock) -> Result<(), StoreError> {
    answer_in_task(factory()?.delete_database(name).map_err(missing)?, |_| drop(lock)).await
}

/// Tells a new database from a deleted database of the same name, whose writer may still run.
fn random_epoch() -> u64 {
    // The bits of a number below 1 are less than 2^62, so increments cannot overflow.
    js_sys::Math::random().to_bits()
}

/// The browser's IndexedDB.
pub fn factory() -> Result<IdbFactory, StoreError> {
    let factory = Reflect::get(&js_sys::global(), &"indexedDB".into()).map_err(missing)?;
    factory
        .dyn_into()
        .map_err(|_| StoreError::Missing { message: say!("this browser has no IndexedDB") })
}

fn create_stores(request: &IdbOpenDbRequest) {
    let Ok(connection) = request.result().map(JsCast::unchecked_into::<IdbDatabase>) else {
        return;
    };
    for store in Store::ALL {
        if !connection.object_store_names().contains(store.name()) {
            // On failure, the upgrade aborts and the open request reports the error.
            let _ = connection.create_object_store(store.name());
        }
    }
}
