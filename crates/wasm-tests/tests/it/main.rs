//! The tests that run as WebAssembly in a dedicated worker: `cargo xtask test wasm`.
//!
//! They have a package of their own so that Cargo reuses the libraries of the web app's build, and does not link the
//! app's programs again.
#![cfg(target_arch = "wasm32")]

#[path = "../../../sim/tests/determinism.rs"]
mod determinism;
mod store;

wasm_bindgen_test::wasm_bindgen_test_configure!(run_in_dedicated_worker);
