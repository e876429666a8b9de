//! The page: one screen with fixed places, on four floors.
//!
//! ```text
//! app      puts it together
//! panels   draw the model; a folder for each large place on the screen
//! actions  do things: send commands, use the browser, change the page
//! words    are every text, as functions of the model
//! model    is what the page knows: plain data, and one function that changes it
//! ```
//!
//! A file uses its own floor and those below; `floors` tests that. `model` and `words` need no browser, so that their
//! tests run natively. A picture of the world arrives as a `PageEvent`, `model::page::Page::after` takes it over,
//! and panels compare two pointers to see that they have nothing to draw. A click runs an action: a row of
//! `actions::table` if it has a key or a fixed button. Most actions are a line of the scenario language for the
//! worker: there is no consensus, storage or scenario logic here.
//!
//! What only one engine has is in `model::engine`, `words::engine` and its folder in `panels::server`.

pub(crate) mod actions;
mod app;
#[cfg(test)]
mod floors;
pub(crate) mod model;
mod panels;
mod words;

/// Mounts the page in place of the text of `index.html`, once the visitor's language is there.
pub fn start() {
    console_error_panic_hook::set_once();
    let document = web_sys::window().and_then(|window| window.document());
    if let Some(root) = document.and_then(|document| document.get_element_by_id("app")) {
        wasm_bindgen_futures::spawn_local(async move {
            let refusal = actions::language::begin().await;
            yew::Renderer::<app::App>::with_root_and_props(root, app::Props { refusal }).render();
        });
    }
}
