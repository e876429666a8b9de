//! Saves or copies the open view as a PNG. www/picture.js draws it, and is loaded when Share first opens.

use js_sys::{Array, Function, Promise, Reflect};
use phrase::Phrase;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;

use crate::words;

use super::{browser, site};

/// What the user chooses for a picture. It does not depend on their own theme and window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Format {
    pub(crate) is_dark: bool,
    pub(crate) is_for_phone: bool,
}

/// Returns the module that draws pictures.
pub(crate) async fn load() -> Result<JsValue, Phrase> {
    // A browser never repeats an import that has failed, and does not say why it failed.
    site::load("picture").await?;
    site::load("rasterizer").await?;
    call(&browser::window(), "importPicture", Format::default()).await.map_err(not_drawn)
}

/// Downloads the picture as a file.
pub(crate) async fn save(name: &str, format: Format) -> Result<(), Phrase> {
    let picture = call(&load().await?, "draw", format).await.map_err(not_drawn)?;
    browser::save(name, picture.unchecked_ref()).map_err(not_drawn)
}

/// Copies the picture to the clipboard.
pub(crate) async fn copy(format: Format) -> Result<(), Phrase> {
    let is_copied = call(&load().await?, "copy", format).await.map_err(not_drawn)?;
    if is_copied.is_truthy() { Ok(()) } else { Err(words::PICTURE_NOT_COPIED.into()) }
}

/// Calls an asynchronous function of a script.
async fn call(owner: &JsValue, name: &str, format: Format) -> Result<JsValue, JsValue> {
    let function: Function = Reflect::get(owner, &name.into())?.dyn_into()?;
    let arguments = Array::of2(&format.is_dark.into(), &format.is_for_phone.into());
    JsFuture::from(Promise::resolve(&function.apply(owner, &arguments)?)).await
}

#[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn not_drawn(error: JsValue) -> Phrase {
    web_sys::console::error_1(&error);
    words::PICTURE_FAILED.into()
}
