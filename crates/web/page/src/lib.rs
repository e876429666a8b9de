//! The web app's UI, organized in four layers under `app`.
//!
//! ```text
//! app      the root component
//! panels   render the model; one folder for each major area of the screen
//! actions  side effects: send commands, call the browser, dispatch events
//! words    all UI text, as functions of the model
//! model    the UI state: plain data and one reducer
//! ```
//!
//! A file may use only its own layer and lower layers, which xtask tests. A native build has only `model` and
//! `words`, so their tests compile no Yew. Everything else is tested in a browser, through `testing`.
//!
//! A frame from the worker arrives as a `PageEvent`, and `model::page::Page::after` applies it. Panels skip rendering
//! when their data is pointer-equal to the previous frame's. A click runs an action, which is defined in
//! `actions::table` if it has a shortcut or a fixed button. Most actions send a scenario command to the worker. The UI
//! contains no consensus, storage or scenario logic.
//!
//! Engine-specific code is in `model::engine`, `words::engine` and the engine's folder in `panels::server`.

#![cfg_attr(
    not(target_arch = "wasm32"),
    allow(
        dead_code,
        unused_imports,
        reason = "the layers that use the others exist only in a browser"
    )
)]

#[cfg(target_arch = "wasm32")]
pub(crate) mod actions;
#[cfg(target_arch = "wasm32")]
mod app;
#[cfg(target_arch = "wasm32")]
mod bridge;
pub(crate) mod model;
#[cfg(target_arch = "wasm32")]
mod panels;
#[cfg(target_arch = "wasm32")]
pub mod testing;
pub(crate) mod words;

/// Loads the user's language, then mounts the UI in place of the static content of `index.html`.
#[cfg(target_arch = "wasm32")]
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
