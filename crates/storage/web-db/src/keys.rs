//! Converts object stores, keys and values to and from their IndexedDB form.

use js_sys::{Array, Uint8Array};
use wasm_bindgen::prelude::*;
use web_sys::{IdbObjectStore, IdbTransaction};

use super::error::StoreError;
use super::layout::{Address, Key, Store};
use super::request::refused;

pub(super) fn store(
    transaction: &IdbTransaction,
    store: Store,
) -> Result<IdbObjectStore, StoreError> {
    transaction.object_store(store.name()).map_err(refused)
}

/// Parses a stored key. Returns `None` for an unknown key.
pub(super) fn key_of(store: Store, key: &Array) -> Option<Key> {
    let number = |at: u32| key.get(at).as_f64().and_then(whole_number);
    let small = |at: u32| number(at).and_then(|number| u32::try_from(number).ok());
    match (store, key.get(0).as_string().as_deref()) {
        (Store::Meta, Some("writer")) => Some(Key::Writer),
        (Store::Meta, Some("checkpoint")) => small(1).map(Key::Checkpoint),
        (Store::Meta, Some("branches")) => small(1).map(Key::Branches),
        (Store::Meta, Some("console")) => small(1).map(Key::Console),
        (Store::Meta, Some("steps")) => small(1).map(Key::Steps),
        (Store::Meta, Some("bookmark")) => small(1).map(Key::Bookmark),
        (Store::Meta, Some("session")) => small(1).map(Key::Session),
        (Store::Slices, None) => Some(Key::Slice(number(0)?, small(1)?)),
        (Store::Pages, None) => {
            Some(Key::Page(Address { node: small(0)?, file: small(1)?, page: small(2)? }))
        }
        (Store::Actions, None) => small(0).map(Key::Actions),
        (Store::Meta | Store::Slices | Store::Pages | Store::Actions, _) => None,
    }
}

/// Converts a JavaScript number to a non-negative integer.
#[expect(clippy::cast_possible_truncation, reason = "checked to be whole and in range")]
#[expect(clippy::cast_sign_loss, reason = "checked to be in range")]
fn whole_number(number: f64) -> Option<u64> {
    const WHOLE_MAX: f64 = 9_007_199_254_740_991.0;
    ((0.0..=WHOLE_MAX).contains(&number) && number.fract() == 0.0).then_some(number as u64)
}

/// Converts a key to an array.
#[expect(clippy::cast_precision_loss, reason = "slices stay far below 2^53")]
pub(super) fn js_key(key: Key) -> JsValue {
    let small = |number: u32| JsValue::from(number);
    let parts: Vec<JsValue> = match key {
        Key::Writer => vec!["writer".into()],
        Key::Checkpoint(part) => vec!["checkpoint".into(), small(part)],
        Key::Branches(part) => vec!["branches".into(), small(part)],
        Key::Console(part) => vec!["console".into(), small(part)],
        Key::Steps(part) => vec!["steps".into(), small(part)],
        Key::Bookmark(part) => vec!["bookmark".into(), small(part)],
        Key::Session(number) => vec!["session".into(), small(number)],
        Key::Slice(number, part) => vec![JsValue::from(number as f64), small(part)],
        Key::Page(Address { node, file, page }) => vec![small(node), small(file), small(page)],
        Key::Actions(piece) => vec![small(piece)],
    };
    parts.into_iter().collect::<Array>().into()
}

/// Returns a record's bytes. Any value other than a `Uint8Array` reads as empty, which is never a valid record.
pub(super) fn bytes(value: &JsValue) -> Vec<u8> {
    value.dyn_ref::<Uint8Array>().map_or_default(Uint8Array::to_vec)
}
