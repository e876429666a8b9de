//! Tests of the web app's components and JavaScript API. [`screen`] is their harness.
//!
//! They need a DOM, so they cannot share a binary with the tests in `it`, which run in a worker.
#![cfg(target_arch = "wasm32")]

mod api;
mod client;
mod cluster;
mod disk_files;
mod key_index;
mod over_time;
mod overview;
mod raft_log;
mod screen;
mod server_actions;
mod shortcuts;
mod stages;
mod steps;
mod views;
mod what_if;
mod worker;

wasm_bindgen_test::wasm_bindgen_test_configure!(run_in_browser);

/// Three etcd servers. With this seed, n1 wins the election.
const ETCD: &str = "cluster etcd nodes=3 seed=1 tick=20ms";
/// A standalone ZooKeeper server.
const ZOOKEEPER: &str = "cluster zookeeper nodes=1 seed=1";
