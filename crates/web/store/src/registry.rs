//! Reads and writes the session list in its database (see [`super::sessions`]).

use js_sys::{Array, Function, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use super::database::{Database, Durability, factory};
use super::error::StoreError;
use super::layout::{Key, Store};
use super::record::{open, seal};
use super::sessions::{Entry, LIST, next_number, reconciled};

/// Returns all sessions, most recently used first.
pub async fn list() -> Result<Vec<Entry>, StoreError> {
    let databases = databases().await;
    let records = Database::open(LIST, Durability::Relaxed).await?.read(&[Store::Meta]).await?;
    // Skip corrupt entries. They are recreated.
    let entries = records.sessions.iter().filter_map(|(number, record)| read(*number, record));
    Ok(reconciled(entries.collect(), databases.as_deref()))
}

/// Adds an entry under a number that no other session has had, and returns it. The entry of a session whose database the
/// browser has deleted keeps its number, if that is still its own.
pub async fn add(mut entry: Entry) -> Result<Entry, StoreError> {
    let database = Database::open(LIST, Durability::Relaxed).await?;
    loop {
        let was_listed = entry.number > 0;
        if !was_listed {
            let records = database.read(&[Store::Meta]).await?;
            let numbers = records.sessions.iter().map(|(number, _)| *number);
            entry.number = next_number(numbers, &databases().await.unwrap_or_default());
        }
        // Another tab may be adding this number too, and only one transaction finds it free.
        let mut is_added = false;
        let add_if_free = |record: &[u8]| {
            let is_own = read(entry.number, record).is_some_and(|found| found.id() == entry.id());
            is_added = record.is_empty() || is_own && was_listed;
            if is_added { write(&entry) } else { record.to_vec() }
        };
        database.change(Key::Session(entry.number), add_if_free).await?;
        if is_added {
            return Ok(entry);
        }
        entry.number = 0;
    }
}

/// Updates or creates a session's entry, and returns it. An entry that ends up empty counts as deleted.
pub async fn change(number: u32, change: Box<dyn FnOnce(&mut Entry)>) -> Result<Entry, StoreError> {
    let database = Database::open(LIST, Durability::Relaxed).await?;
    let mut entry = Entry::default();
    let changed = |record: &[u8]| {
        entry = read(number, record).unwrap_or_default();
        change(&mut entry);
        write(&entry)
    };
    database.change(Key::Session(number), changed).await?;
    Ok(Entry { number, ..entry })
}

fn write(entry: &Entry) -> Vec<u8> {
    seal(&postcard::to_vec(entry).expect("plain data encodes"))
}

fn read(number: u32, record: &[u8]) -> Option<Entry> {
    let entry = postcard::from_bytes(open(Key::Session(number), record).ok()?).ok()?;
    Some(Entry { number, ..entry })
}

/// Returns the names of all databases. Firefox supports this from version 126.
async fn databases() -> Option<Vec<String>> {
    let factory = factory().ok()?;
    let ask: Function = Reflect::get(&factory, &"databases".into()).ok()?.dyn_into().ok()?;
    let asked: Promise = ask.call0(&factory).ok()?.dyn_into().ok()?;
    let found = JsFuture::from(asked).await.ok()?;
    let name = |one: JsValue| Reflect::get(&one, &"name".into()).ok()?.as_string();
    Some(Array::from(&found).iter().filter_map(name).collect())
}
