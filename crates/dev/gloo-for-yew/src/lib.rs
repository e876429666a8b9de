//! Replaces the crate `gloo` for Yew: see `[patch.crates-io]` in the workspace's manifest.
//!
//! Yew 0.23 enables all of gloo, whose workers, history and network would add 25 crates to every first build. Delete this
//! crate once Yew selects its features.
#![cfg(target_arch = "wasm32")]

pub use {gloo_console as console, gloo_timers as timers, gloo_utils as utils};
