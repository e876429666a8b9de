//! Encodes the messages between the page and its workers.

use js_sys::{Array, Uint8Array};
use serde::Serialize;
use serde::de::DeserializeOwned;
use wasm_bindgen::{JsCast as _, JsValue};

/// Encodes a control message with postcard into a `Uint8Array` that owns its buffer.
pub fn pack(value: &impl Serialize) -> JsValue {
    let bytes = postcard::to_vec(value).expect("plain data has a postcard form");
    Uint8Array::from(&bytes[..]).into()
}

/// Decodes the output of [`pack`]. Returns `None` for a message from another build.
pub fn unpack<T: DeserializeOwned>(data: &JsValue) -> Option<T> {
    postcard::from_bytes(&data.dyn_ref::<Uint8Array>()?.to_vec()).ok()
}

/// Like [`pack`], and attaches a `Blob`, whose content the browser does not copy.
pub fn pack_with_file(value: &impl Serialize, file: &JsValue) -> JsValue {
    Array::of2(&pack(value), file).into()
}

/// Decodes the output of [`pack`] or [`pack_with_file`].
pub fn unpack_with_file<T: DeserializeOwned>(data: &JsValue) -> Option<(T, Option<JsValue>)> {
    let (message, file) = match data.dyn_ref::<Array>() {
        Some(pair) => (pair.get(0), Some(pair.get(1))),
        None => (data.clone(), None),
    };
    Some((unpack(&message)?, file))
}
