//! Encodes the messages between the page and its workers.

use js_sys::Uint8Array;
use serde::Serialize;
use serde::de::DeserializeOwned;
use wasm_bindgen::{JsCast as _, JsValue};

/// Encodes a control message with postcard into a `Uint8Array` that owns its buffer.
pub fn pack(value: &impl Serialize) -> JsValue {
    let bytes = postcard::to_allocvec(value).expect("plain data has a postcard form");
    Uint8Array::from(&bytes[..]).into()
}

/// Decodes the output of [`pack`]. Returns `None` for a message from another build.
pub fn unpack<T: DeserializeOwned>(data: &JsValue) -> Option<T> {
    postcard::from_bytes(&data.dyn_ref::<Uint8Array>()?.to_vec()).ok()
}
