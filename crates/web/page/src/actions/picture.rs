//! Saves or copies the open view as a PNG. www/picture.js draws it, and is loaded when Share first opens.

use js_sys::{Function, Promise, Reflect};
use phrase::{Phrase, Text};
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
    for script in ["picture", "rasterizer"] {
        site::load(script).await?;
    }
    call(&browser::window(), "importPicture", Format::default()).await.map_err(not_drawn)
}

/// Downloads the picture as `file`, or else copies it to the clipboard. Returns what to tell the user.
pub(crate) async fn take(file: Option<&str>, format: Format) -> Result<Text, Phrase> {
    let function = if file.is_some() { "draw" } else { "copy" };
    let result = call(&load().await?, function, format).await.map_err(not_drawn)?;
    let Some(file) = file else {
        let is_copied = result.is_truthy();
        return Ok(if is_copied { words::PICTURE_COPIED } else { words::PICTURE_NOT_COPIED });
    };
    browser::save(file, result.unchecked_ref()).map_err(not_drawn)?;
    Ok(words::PICTURE_SAVED)
}

/// Calls an asynchronous function of a script.
fn call(owner: &JsValue, name: &str, format: Format) -> JsFuture {
    let result = Reflect::get(owner, &name.into()).and_then(|function| {
        let function: &Function = function.unchecked_ref();
        function.call2(owner, &format.is_dark.into(), &format.is_for_phone.into())
    });
    JsFuture::from(result.map_or_else(|error| Promise::reject(&error), JsCast::unchecked_into))
}

#[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn not_drawn(error: JsValue) -> Phrase {
    web_sys::console::error_1(&error);
    words::PICTURE_FAILED.into()
}
