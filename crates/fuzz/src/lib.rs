//! Readers of bytes from outside, each as a function of any bytes that returns or panics.
//!
//! `fuzz/` feeds them to cargo-fuzz; the test beside this library feeds them the kept corpus, all
//! [`seeds`], every truncation of them and a portion of their bit flips, on stable Rust.
//!
//! | target | reads |
//! |---|---|
//! | `wal_record` | one segment, record by record |
//! | `wal_directory` | a log of several segments: replay in both modes, snapshots, inspection, verdict, repair |
//! | `snap_file` | a `.snap` file and the v2 tree in it |
//! | `database_snapshot` | a database file with or without its trailing hash, up to the keys |
//! | `bolt` | a bbolt file: open, check, walks both ways, freelist |
//! | `request` | the data of a log entry |
//! | `member` | a database and the log that made it, with the damage that the bytes say: verdict, repair |
//! | `archive` | an archive or a single file, up to what it is and holds |
//! | `zk_txn` | a transaction of ZooKeeper: decoded, encoded, applied |
//! | `zk_snapshot` | a snapshot of ZooKeeper that lacks its checksum |
//! | `zk_directory` | a data directory of ZooKeeper: inspection, verdict, repair, export |
//! | `http2` | a connection, through the header filter and the count of pings |
//! | `grpc` | the body of a call: its messages, their lines in a recording, and a server that gets them |
//! | `gateway` | a path and a JSON body, and from there the same |
//! | `zk_wire` | the frames of a ZooKeeper client, and from there the same |
//!
//! Bytes become several files by [`split`].

#![allow(clippy::missing_panics_doc, reason = "a panic is what a target finds")]

mod backend;
mod import;
mod log;
mod member;
mod network;
pub mod seeds;
mod split;
mod zookeeper;

pub use split::{join, split};

/// A target: what it is called, and what it does with bytes.
pub type Target = (&'static str, fn(&[u8]));

/// All targets.
pub const TARGETS: [Target; 15] = [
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
