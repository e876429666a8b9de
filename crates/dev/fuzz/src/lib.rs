//! Fuzz targets for every parser of untrusted input. Each target accepts arbitrary bytes and panics if it finds a bug.
//!
//! `libfuzzer/` runs the targets with cargo-fuzz. This crate's tests run them on stable Rust with the saved
//! corpus, all [`seeds`], every truncation of the seeds, and a sample of their bit flips.
//!
//! | Target | Input and operations |
//! |---|---|
//! | `wal_record` | One WAL segment, read record by record |
//! | `wal_directory` | A multi-segment WAL: replay in both modes, snapshots, inspect, verify, repair |
//! | `snap_file` | A `.snap` file and its v2 store |
//! | `database_snapshot` | A database file with or without its trailing hash, including its keys |
//! | `bolt` | A bbolt file: open, check, traverse in both directions, read the freelist |
//! | `request` | The payload of a log entry |
//! | `member` | Damage to apply to a valid database and WAL: verify, repair |
//! | `archive` | An archive or a single file: detect its type and read its contents |
//! | `zk_txn` | A ZooKeeper transaction: decode, encode, apply |
//! | `zk_snapshot` | A ZooKeeper snapshot without its checksum |
//! | `zk_directory` | A ZooKeeper data directory: inspect, verify, repair, export |
//! | `kubernetes` | A value that Kubernetes stores: decode, check, compare, print |
//! | `http2` | An HTTP/2 connection, passed through the header filter and the ping counter |
//! | `grpc` | A gRPC request body: parse, record, send to a server |
//! | `gateway` | A path and a JSON body: parse, record, send to a server |
//! | `zk_wire` | A ZooKeeper client's frames: parse, record, send to a server |
//!
//! Targets that need several files divide their input with [`split`].

#![allow(clippy::missing_panics_doc, reason = "a panic is what a target finds")]

mod backend;
mod import;
mod kubernetes;
mod log;
mod member;
mod network;
pub mod seeds;
mod split;
mod zookeeper;

pub use split::{join, split};

/// A fuzz target's name and function.
pub type Target = (&'static str, fn(&[u8]));

/// All targets.
pub const TARGETS: [Target; 16] = [
    ("wal_record", log::record),
    ("wal_directory", log::directory),
    ("snap_file", log::snap_file),
    ("database_snapshot", backend::database_snapshot),
    ("bolt", backend::bolt),
    ("request", log::request),
    ("member", member::damaged),
    ("archive", import::archive),
    ("zk_txn", zookeeper::transaction),
    ("zk_snapshot", zookeeper::sealed_snapshot),
    ("zk_directory", zookeeper::directory),
    ("kubernetes", kubernetes::value),
    ("http2", network::http2),
    ("grpc", network::grpc),
    ("gateway", network::gateway),
    ("zk_wire", network::zookeeper),
];

/// Runs one target.
pub fn run(name: &str, bytes: &[u8]) {
    let target = TARGETS.iter().find(|(known, _)| *known == name);
    let (_, target) = target.unwrap_or_else(|| panic!("there is no target {name}"));
    target(bytes);
}
