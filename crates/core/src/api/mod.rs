//! The documented API. It checks its arguments, and drives the hidden state machines until their fsyncs have completed.
//! No type of a hidden module appears in a signature.

pub(crate) mod bolt;
pub(crate) mod change;
pub(crate) mod crash_test;
pub(crate) mod disk;
pub(crate) mod election;
pub(crate) mod error;
#[cfg(all(feature = "indexed-db", target_arch = "wasm32"))]
pub(crate) mod indexed_db;
mod recovery;
mod repair;
pub(crate) mod replica;
mod reserved;
mod scan;
mod space;
pub(crate) mod store;
pub(crate) mod test_cluster;
pub(crate) mod wal;
mod writer;

/// The limit for a value or an appended entry. Its WAL record stays below 10 MiB, which every etcd release reads.
const VALUE_BYTES_MAX: usize = 8 << 20;
