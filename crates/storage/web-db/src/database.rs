//! Runs the IndexedDB transactions.
//!
//! A slice issues all its requests at once. The first request reads the writer record, and its result arrives while the
//! puts are in flight. The transaction then commits if the epoch and the last slice are as expected, and aborts
//! otherwise. Only the `complete` event counts as success. Values are copied, because storing a view would clone all of
//! WebAssembly memory.
//!
//! This module uses web-sys instead of `indexed_db_futures`, whose `Transaction::commit` consumes the transaction. When
//! a commit fails, as on a full disk, only the transaction's `error` has the reason, so a full store would look like
//! any other abort.

use std::cell::RefCell;
use std::future::Future;
use std::rc::Rc;

use js_sys::{Array, Function, Object, Reflect, Uint8Array};
use phrase::say;
use wasm_bindgen::prelude::*;
use web_sys::{
    IdbDatabase, IdbFactory, IdbKeyRange, IdbObjectStore, IdbOpenDbRequest, IdbRequest,
    IdbTransaction,
};

use super::error::StoreError;
use super::keys::{bytes, js_key, key_of};
use super::layout::{Key, SCHEMA, Store};
use super::lock::Lock;
use super::record::seal;
use super::request::{Ended, answer, answer_in_task, missing, refused};
use super::slice::{Slice, Write};
use super::stored::{Records, Writer};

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
        let request = factory()?.open_with_u32(name, u32::from(SCHEMA)).map_err(missing)?;
        let upgrade = Closure::<dyn FnMut()>::new({
            let request = request.clone();
            move || create_stores(&request)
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

    /// Becomes the writer by reading all records and incrementing the epoch in one transaction. Writes nothing if
    /// `open` rejects the records.
    pub async fn claim<Opened, Refused: From<StoreError>>(
        &self,
        open: impl FnOnce(&Records) -> Result<Opened, Refused>,
    ) -> Result<(Writer, Opened), Refused> {
        let transaction = self.transaction("readwrite", Durability::Strict)?;
        let ended = Ended::of(&transaction);
        let records = read_all(&transaction).await?;
        let last = match &records.writer {
            Some(record) => Writer::decode(record).map_err(StoreError::from)?,
            None => Writer { epoch: random_epoch(), slice: 0 },
        };
        let opened = open(&records)?;
        let writer = Writer { epoch: last.epoch + 1, ..last };
        put(&store(&transaction, Store::Meta)?, Key::Writer, &seal(&writer.encode()))?;
        ended.wait().await?;
        Ok((writer, opened))
    }

    /// Reads all records without becoming the writer.
    pub async fn read(&self) -> Result<Records, StoreError> {
        let transaction = self.transaction("readonly", self.durability)?;
        read_all(&transaction).await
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
        put(&store(&transaction, key.store())?, key, &record)?;
        ended.wait().await
    }

    /// Starts a slice's transaction and issues all its requests before returning. The future resolves to the result.
    /// Dropping it aborts the transaction, unless that is already committing.
    pub fn begin(
        &self,
        epoch: u64,
        slice: &Slice,
    ) -> impl Future<Output = Result<(), StoreError>> + use<> {
        let begun = self.start(epoch, slice);
        async move {
            let (ended, check) = begun?;
            let outcome = ended.wait().await;
            check.verdict.borrow().clone().unwrap_or(Ok(())).and(outcome)
        }
    }

    fn start(&self, epoch: u64, slice: &Slice) -> Result<(Ended, Check), StoreError> {
        let transaction = self.transaction("readwrite", self.durability)?;
        let ended = Ended::of(&transaction);
        let expected = Writer { epoch, slice: slice.number - 1 };
        let check = Check::of(&transaction, expected)?;
        let writer = Writer { slice: slice.number, ..expected };
        // An error drops `check`, which keeps the browser from committing a partial slice.
        slice.writes().iter().try_for_each(|write| make(&transaction, write))?;
        put(&store(&transaction, Store::Meta)?, Key::Writer, &seal(&writer.encode()))?;
        Ok((ended, check))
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

/// The first request of a slice's transaction, which checks the writer record.
struct Check {
    transaction: IdbTransaction,
    request: IdbRequest,
    /// `None` until the record has arrived.
    verdict: Rc<RefCell<Option<Result<(), StoreError>>>>,
    _answered: Closure<dyn FnMut()>,
}

impl Drop for Check {
    fn drop(&mut self) {
        self.request.set_onsuccess(None);
        if self.verdict.borrow().is_none() {
            // The browser would commit the slice unchecked. The call fails only if the transaction has already aborted.
            let _ = self.transaction.abort();
        }
    }
}

impl Check {
    fn of(transaction: &IdbTransaction, expected: Writer) -> Result<Self, StoreError> {
        let request = request_writer(transaction)?;
        let verdict = Rc::new(RefCell::new(None));
        let answered = Closure::<dyn FnMut()>::new({
            let (request, transaction) = (request.clone(), transaction.clone());
            let verdict = Rc::clone(&verdict);
            move || match verdict.borrow_mut().insert(judge(&request, expected)) {
                Ok(()) => commit(&transaction),
                Err(_) => drop(transaction.abort()),
            }
        });
        request.set_onsuccess(Some(answered.as_ref().unchecked_ref()));
        Ok(Self { transaction: transaction.clone(), request, verdict, _answered: answered })
    }
}

fn request_writer(transaction: &IdbTransaction) -> Result<IdbRequest, StoreError> {
    store(transaction, Store::Meta)?.get(&js_key(Key::Writer)).map_err(refused)
}

fn judge(request: &IdbRequest, expected: Writer) -> Result<(), StoreError> {
    let record = request.result().map_err(refused)?;
    if record.is_undefined() {
        return Err(StoreError::Deleted);
    }
    let found = Writer::decode(&bytes(&record))?;
    if found.epoch != expected.epoch {
        Err(StoreError::Lost { ours: expected.epoch, theirs: found.epoch })
    } else if found.slice != expected.slice {
        Err(StoreError::OutOfOrder { expected: expected.slice, found: found.slice })
    } else {
        Ok(())
    }
}

#[expect(deprecated, reason = "web-sys marks it so because of its age; the standard does not")]
fn commit(transaction: &IdbTransaction) {
    // If `commit` fails, the transaction auto-commits slightly later.
    let _ = transaction.commit();
}

async fn read_all(transaction: &IdbTransaction) -> Result<Records, StoreError> {
    let mut found = Vec::new();
    for name in Store::ALL {
        let store = store(transaction, name)?;
        let keys = answer(&store.get_all_keys().map_err(refused)?).await?;
        let values = answer(&store.get_all().map_err(refused)?).await?;
        found.push((Array::from(&keys), Array::from(&values)));
    }
    let mut records = Records::default();
    for (store, (keys, values)) in Store::ALL.iter().zip(found) {
        for (key, value) in keys.iter().zip(values.iter()) {
            if let Some(key) = key_of(*store, &Array::from(&key)) {
                records.insert(key, bytes(&value));
            }
        }
    }
    Ok(records)
}

fn make(transaction: &IdbTransaction, write: &Write) -> Result<(), StoreError> {
    match write {
        Write::Clear(name) => store(transaction, *name)?.clear().map(drop).map_err(refused),
        Write::ClearCheckpoint => {
            let from: Array = std::iter::once(JsValue::from("checkpoint")).collect();
            // An array sorts after every number.
            let to = Array::of2(&"checkpoint".into(), &Array::new());
            let range = IdbKeyRange::bound(&from, &to).map_err(refused)?;
            store(transaction, Store::Meta)?.delete(&range).map(drop).map_err(refused)
        }
        Write::Delete(key) => {
            store(transaction, key.store())?.delete(&js_key(*key)).map(drop).map_err(refused)
        }
        Write::Put(key, record) => put(&store(transaction, key.store())?, *key, record),
    }
}

fn put(store: &IdbObjectStore, key: Key, record: &[u8]) -> Result<(), StoreError> {
    store.put_with_key(&Uint8Array::from(record), &js_key(key)).map(drop).map_err(refused)
}

fn store(transaction: &IdbTransaction, store: Store) -> Result<IdbObjectStore, StoreError> {
    transaction.object_store(store.name()).map_err(refused)
}
