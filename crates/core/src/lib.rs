#![doc = include_str!("../README.md")]
// The unit tests need proptest and the feature `bugs`. Only `tests/it` also runs as WebAssembly.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod api;

pub use api::bolt::Bolt;
pub use api::change::Change;
pub use api::crash_test::{CrashFailure, CrashPoint, Outcome, crash_test, crash_test_recovery};
pub use api::disk::{Disk, Unsynced};
pub use api::election::ElectionTimeouts;
pub use api::error::Error;
#[cfg(all(feature = "indexed-db", target_arch = "wasm32"))]
pub use api::indexed_db::IndexedDb;
pub use api::replica::Replica;
pub use api::replica::config::ReplicaConfig;
pub use api::replica::machine::StateMachine;
pub use api::replica::output::{Event, Output};
pub use api::store::condition::Condition;
pub use api::store::keys::Keys;
pub use api::store::transaction::Transaction;
pub use api::store::{KeyValue, Store};
pub use api::test_cluster::TestCluster;
pub use api::test_cluster::seeds::{ClusterFailure, cluster_test};
pub use api::wal::{Recovered, Wal};
#[doc(no_inline)]
pub use bytes::Bytes;
#[doc(no_inline)]
pub use raft;

// The state machines under the API, which a simulated server drives one fsync at a time. They may change in any release.
#[doc(hidden)]
pub mod bugs;
#[doc(hidden)]
pub mod hex;
#[doc(hidden)]
pub mod mvcc;
#[doc(hidden)]
pub mod proto;
#[doc(hidden)]
pub mod snap;
#[doc(hidden)]
pub mod wal;
