//! The paths in a ZooKeeper server's data directory.

use disk::{Operation, Purpose};
use phrase::text;

use ::zookeeper::FileKind;

use crate::engine::{DiskPoint, Fsync, Layout};

/// `dataDir`.
pub const DATA_DIR: &str = "/var/lib/zookeeper";
/// The directory with the transaction logs and snapshots.
pub const LOG_DIR: &str = "/var/lib/zookeeper/version-2";

const fn at(point: &'static str, operation: Operation, path_contains: &'static str) -> DiskPoint {
    DiskPoint { point, operation, path_contains }
}

const FSYNCS: &[Fsync] = &[
    Fsync {
        name: "log",
        purpose: Purpose::Log,
        noun: text!("the log's fsync"),
        need: text!("It matters for a write, when all servers lose power."),
    },
    Fsync {
        name: "snapshot",
        purpose: Purpose::Snapshot,
        noun: text!("the snapshot's fsync"),
        need: text!(
            "A server's first snapshot must survive. So must one from the leader, but its loss shows only after a later write and power cut."
        ),
    },
    Fsync {
        name: "directory",
        purpose: Purpose::Directory,
        noun: text!("the directory's fsync"),
        need: text!("The old files still have the data. Try the first write after a restart."),
    },
];

/// The paths of a ZooKeeper server's files.
pub const LAYOUT: Layout = Layout {
    data_dir: DATA_DIR,
    log_dir: LOG_DIR,
    is_log: |name| FileKind::Log.zxid(name).is_some(),
    // ZooKeeper has no database file. The file that changes in place is the newest log file.
    database: "wal",
    read_at_boot: &[("wal", 1), ("wal~1", 1)],
    fsyncs: FSYNCS,
    disk_points: &[
        at("wal-cut", Operation::SetLen, "/version-2/log."),
        at("snapshot-save", Operation::Write, "/version-2/snapshot."),
    ],
};
