//! Tests that run as WebAssembly in a dedicated worker. Run them with `cargo xtask test wasm`.
//!
//! They are in a separate package so that Cargo reuses the libraries from the web app's build without relinking the
//! app's binaries.
#![cfg(target_arch = "wasm32")]

mod browser;
mod cancelled;
#[path = "../../../../sim/world/tests/determinism.rs"]
mod determinism;
mod disturbed;
mod indexed_db;
mod released;
mod store;

wasm_bindgen_test::wasm_bindgen_test_configure!(run_in_dedicated_worker);
