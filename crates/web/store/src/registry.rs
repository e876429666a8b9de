//! Reads and writes the session list in its database (see [`super::sessions`]).

use js_sys::{Array, Function, Promise, Reflect};
use wasm_bindgen::prelude::*;
use wasm_bindgen_futures::JsFuture;

use super::database::{Database, Durability, factory};
use super::error::StoreError;
use super::layout::Key;
use super::record::{open, seal};
use super::sessions::{Entry, LIST, reconciled};

/// Returns all sessions, most recently used first.
pub async fn list() -> Result<Vec<Entry>, StoreError> {
    let databases = databases().await;
    let records = Database::open(LIST, Durability::Relaxed).await?.read().await?;
    // Skip corrupt entries. They are recreated.
    let entries = records.sessions.iter().filter_map(|(number, record)| read(*number, record));
    Ok(reconciled(entries.collect(), databases.as_deref()))
}

/// Updates or creates a session's entry, and returns it. An entry that ends up empty counts as deleted.
pub async fn change(number: u32, change: Box<dyn FnOnce(&mut Entry)>) -> Result<Entry, StoreError> {
    let database = Database::open(LIST, Durability::Relaxed).await?;
    let mut entry = Entry::default();
    let changed = |record: &[u8]| {
        entry = read(number, record).unwrap_or_default();
        change(&mut entry);
        seal(&postcard::to_allocvec(&entry).expect("plain data encodes"))
    };
    database.change(Key::Session(number), changed).await?;
    Ok(Entry { number, ..entry })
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
