//! The paths in an etcd server's data directory.

use disk::Operation;

use crate::engine::{DiskPoint, Layout};

/// The data directory.
pub const DATA_DIR: &str = "/var/lib/etcd";
/// The WAL directory.
pub const LOG_DIR: &str = "/var/lib/etcd/member/wal";
/// The snapshot directory.
pub(crate) const SNAP_DIR: &str = "/var/lib/etcd/member/snap";
/// The database file, relative to the data directory.
const BACKEND: &str = "member/snap/db";

/// Snapshot files are excluded. A server renames an unreadable snapshot, so it stays lost after the disk is repaired.
const READ_AT_BOOT: &[(&str, usize)] = &[("wal", 1), ("wal~1", 8), (BACKEND, 32)];

const fn at(point: &'static str, operation: Operation, path_contains: &'static str) -> DiskPoint {
    DiskPoint { point, operation, path_contains }
}

pub(super) const LAYOUT: Layout = Layout {
    data_dir: DATA_DIR,
    log_dir: LOG_DIR,
    is_log: |name| ::etcd::wal::SegmentName::parse(name).is_some(),
    database: BACKEND,
    read_at_boot: READ_AT_BOOT,
    disk_points: &[
        at("wal-rename", Operation::Rename, "/member/wal"),
        at("wal-cut", Operation::SetLen, "/member/wal/000"),
        at("snapshot-receive", Operation::Rename, ".snap.db"),
        at("snapshot-save", Operation::Write, "/member/snap/00"),
    ],
};
