//! Reads and writes snapshot files.
//!
//! A `<term>-<index>.snap` file (both numbers are sixteen hex digits) contains one protobuf message:
//!
//! ```text
//! 08 crc          CRC-32C of data
//! 12 length data  raftpb.Snapshot: 0a v2 store as JSON · 12 { conf state, index, term }
//! ```
//!
//! It contains no keys or leases. They are in the backend, which is at the snapshot's index or later. An
//! `<index>.snap.db` file is a backend that the leader sent with a snapshot and that has not replaced `db` yet.
//!
//! [`decode`] returns a [`raft::Snapshot`], or a typed error with the file and offset. [`load_newest`] selects the
//! snapshot that a server starts from. [`SaveFile`] writes a file and advances as its fsyncs complete. The server waits
//! for it to finish before writing the WAL record, so a record never refers to a missing file.
//!
//! Unlike etcd, this module also syncs the directory. Real etcd up to 3.6 relies on the file's fsync to persist its
//! name (etcd issue 22340).
//!
//! Source: etcd release-3.4, `etcdserver/api/snap/{snapshotter,db}.go`.

mod directory;
mod file;
mod name;
mod save;

pub use directory::{Loaded, load_newest, release_databases, remove_orphans};
pub use file::{SnapError, decode, encode};
pub use name::{DatabaseName, SnapName};
pub use save::SaveFile;

/// The size of the SHA-256 digest that follows the database in the output of `etcdctl snapshot save`.
pub const DIGEST_BYTES: usize = 32;
