//! The page, the worker that owns the simulated world, and the reader of data directories.
//!
//! Four programs are built from this crate, each its own WebAssembly file:
//!
//! ```text
//! page ─┬ postcard ──→ worker      the world, its clock, and the redo log in IndexedDB
//!       ├ postcard ──→ zookeeper   takes over from it when a session needs that engine; searches runs
//!       └ postcard ──→ reader      one data directory that was dropped on the page; nothing is written
//! ```
//!
//! `worker` and `zookeeper` are the same but for the feature `zookeeper`: a first visit does not pay for the second
//! engine.
//!
//! The page never waits for the world: it sends a [`protocol::Command`] and draws the newest picture that has
//! arrived. A reply or a picture that shows something as acknowledged leaves the worker only when IndexedDB has
//! it, so that closing the tab loses nothing that was shown.
//!
//! There is no consensus, storage or scenario logic here: `sim` and `etcd` have that. What decides something is
//! plain data in, plain data out and is tested without a browser; only thin shells around it touch the DOM,
//! timers, messages and IndexedDB.
//!
//! The modules in reading order:
//!
//! | module | contents |
//! |---|---|
//! | [`protocol`] | what page and worker send to each other |
//! | [`worker`] | plays the world and keeps it: the session, virtual time, what goes into the store and when |
//! | [`store`] | a session in IndexedDB, as a redo log with checkpoints |
//! | [`bridge`] | the page's end of the connection to the worker |
//! | [`page`] | the screen: state, components, console, keyboard |
//! | [`search`] | when a bad end became inevitable, and the fewest steps to it |
//! | [`reader`] | data directories and snapshot files, in a worker of their own |
//! | [`api`] | `window.quorarium`, for embedding pages and tests |
//!
//! The way of a write through all of them is in `ARCHITECTURE.md`.

pub mod api;
pub mod bridge;
mod caption;
pub mod page;
pub mod protocol;
pub mod reader;
pub mod search;
pub mod store;
pub mod worker;
