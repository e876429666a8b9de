//! The paths in an etcd server's data directory.

use disk::{Operation, Purpose};
use phrase::text;

use crate::engine::{DiskPoint, Fsync, Layout};

/// The data directory.
pub const DATA_DIR: &str = "/var/lib/etcd";
/// The WAL directory.
pub const LOG_DIR: &str = "/var/lib/etcd/member/wal";
/// The snapshot directory.
pub const SNAP_DIR: &str = "/var/lib/etcd/member/snap";
/// The database file, relative to the data directory.
const BACKEND: &str = "member/snap/db";

/// Snapshot files are excluded. A server renames an unreadable snapshot, so it stays lost after the disk is repaired.
const READ_AT_BOOT: &[(&str, usize)] = &[("wal", 1), ("wal~1", 8), (BACKEND, 32)];

const fn at(point: &'static str, operation: Operation, path_contains: &'static str) -> DiskPoint {
    DiskPoint { point, operation, path_contains }
}

const FSYNCS: &[Fsync] = &[
    Fsync {
        name: "wal",
        purpose: Purpose::Log,
        noun: text!("the WAL's fsync"),
        need: text!("It matters for a write, when all servers lose power."),
    },
    Fsync {
        name: "db-pages",
        purpose: Purpose::Pages,
        noun: text!("the fsync of the database's pages"),
        need: text!("It matters when a meta page survives without its pages."),
    },
    Fsync {
        name: "db-meta",
        purpose: Purpose::Meta,
        noun: text!("the meta page's fsync"),
        need: text!(
            "The WAL still has the entries. Take a snapshot, and then test a defragmentation."
        ),
    },
    Fsync {
        name: "snapshot",
        purpose: Purpose::Snapshot,
        noun: text!("the snapshot's fsync"),
        need: text!("The WAL still has the entries. Try a server that receives a snapshot."),
    },
    Fsync {
        name: "directory",
        purpose: Purpose::Directory,
        noun: text!("the directory's fsync"),
        need: text!("The old files still have the data. Try a server that receives a snapshot."),
    },
];

/// The paths of an etcd server's files.
pub const LAYOUT: Layout = Layout {
    data_dir: DATA_DIR,
    log_dir: LOG_DIR,
    is_log: |name| ::etcd::wal::SegmentName::parse(name).is_some(),
    database: BACKEND,
    read_at_boot: READ_AT_BOOT,
    fsyncs: FSYNCS,
    disk_points: &[
        at("wal-rename", Operation::Rename, "/member/wal"),
        at("wal-cut", Operation::SetLen, "/member/wal/000"),
        at("snapshot-receive", Operation::Rename, ".snap.db"),
        at("snapshot-save", Operation::Write, "/member/snap/00"),
    ],
};
