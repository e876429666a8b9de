//! Persists sessions in IndexedDB as a redo log, with one database per session. A session is a saved cluster of the web
//! app, or one disk of `quorarium-core`. The API may change in any release.
//!
//! The live world is in RAM and is written to IndexedDB in batches called slices. A slice is one readwrite transaction
//! that contains the changed disk pages, the recorded actions and the head (all other world state). Most slices are
//! appended as a redo record. Periodically, a slice is a checkpoint, which writes the changed pages in place and
//! deletes the redo records. The store therefore stays about as large as the simulated disks.
//!
//! | module | contents |
//! |---|---|
//! | [`layout`] | object stores and keys |
//! | [`record`] | the checksummed record format |
//! | [`mod@slice`] | the content of one transaction |
//! | [`backlog`] | pending changes and the next slice |
//! | [`stored`] | rebuilds a session from its records |
//! | `database` | the transactions (browser only), built on `reading`, `writing`, `request` and `keys` |
//! | `lock` | one writer per session (browser only) |
//!
//! Guarantees:
//! - A slice is stored atomically, and only after the previous slice.
//! - If there are two writers, the last to open the session wins. The other writer's next transaction aborts with an
//!   error.
//! - Reading and writing a session need one copy of its pages in memory, and one batch of records.
//! - For any record contents, opening returns either a session or an error that names the object store and the key.

pub mod backlog;
#[cfg(target_arch = "wasm32")]
pub mod database;
pub mod error;
#[cfg(target_arch = "wasm32")]
mod keys;
pub mod layout;
#[cfg(target_arch = "wasm32")]
pub mod lock;
pub mod memory;
#[cfg(target_arch = "wasm32")]
mod reading;
pub mod record;
#[cfg(target_arch = "wasm32")]
mod request;
pub mod slice;
pub mod stored;
#[cfg(target_arch = "wasm32")]
mod writing;

pub use backlog::{Backlog, Changes, Source};
pub use error::StoreError;
pub use layout::{Address, Key, Note, Store};
pub use record::Damage;
pub use slice::{Head, Page, Slice, Write};
pub use stored::{Records, Stored, StoredDisk, StoredPage, Writer};

#[cfg(test)]
mod tests;
