//! The web app, which is four WebAssembly programs:
//!
//! ```text
//! page ─┬ postcard ──→ worker            the world, its clock, and the redo log in IndexedDB; more copies run searches
//!       ├ postcard ──→ directory_viewer  reads one data directory and never modifies it
//!       └ postcard ──→ decoder           shows the Kubernetes objects in that directory, if it has any
//! ```
//!
//! Their code is in the crates next to this one, which has only the entry points of the page and the worker. The other
//! two are in `directory-app`, so that the first build need not wait for them.
//!
//! The page never blocks on the simulation. It sends a command and renders the newest frame that it has received. The
//! worker withholds any reply or frame that acknowledges a write until that write is in IndexedDB, so closing the tab
//! loses nothing that the user has seen.
//!
//! Decisions are made by functions over plain data, which are tested without a browser. Only thin shells use the DOM,
//! timers, messages and IndexedDB. `ARCHITECTURE.md` follows a write through these crates.
