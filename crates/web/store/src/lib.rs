//! The saved clusters of the web app. Each is a session of [`web_db`], whose items this crate re-exports.
//!
//! | module | contents |
//! |---|---|
//! | [`sessions`] | the list of sessions |
//! | `registry` | stores that list (browser only) |
//! | [`mod@file`] | the records of a session as a file |

pub mod file;
#[cfg(target_arch = "wasm32")]
pub mod registry;
pub mod sessions;

pub use web_db::*;
