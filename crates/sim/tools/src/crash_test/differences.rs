//! The table of differences between our servers' disk operations and the real servers'.
//!
//! It has three readers. The grid marks the rows that it calls extra. `cli/tests/it/crash_test/traced.rs` allows no other
//! difference from a trace of the real server. A test compares it with `docs/reference/compatibility.md`.

use disk::Purpose;

use super::durability::Operated;
use super::{etcd, zookeeper};

/// One difference.
pub struct Difference {
    /// The engine's name on the `cluster` line.
    pub engine: &'static str,
    /// What the real server does, in Markdown.
    pub real: &'static str,
    /// What the simulated server does.
    pub simulated: &'static str,
    /// The system calls that differ, besides those of marked rows.
    pub calls: Calls,
    /// Recognizes an operation that only the simulated server makes.
    marks: fn(&Operated<'_>) -> bool,
}

/// How a trace of the real server differs from the unmarked rows. A call is a verb and a kind of file.
#[derive(Clone, Copy)]
pub enum Calls {
    /// The traced actions show no difference.
    Same,
    /// Only the real server makes these consecutive calls during this command.
    Missing(&'static str, &'static [&'static str]),
    /// Another thread makes this call, so it has no fixed position.
    Concurrent(&'static str),
}

const ETCD: Difference =
    Difference { engine: "etcd", real: "", simulated: "", calls: Calls::Same, marks: |_| false };
const ZOOKEEPER: Difference = Difference { engine: "zookeeper", ..ETCD };

/// All known differences.
pub const DIFFERENCES: &[Difference] = &[
    Difference {
        real: "After `kill -9`, the unsynced WAL tail counts as durable. A power cut then loses acknowledged writes.",
        simulated: "Startup syncs the WAL and the database.",
        marks: etcd::syncs_opened_file,
        ..ETCD
    },
    Difference {
        real: "New files and deletions are assumed durable without a directory sync (#22340). The newest patches sync a received or defragmented database's name.",
        simulated: "Directories are synced, and segments are deleted one by one.",
        marks: etcd::is_extra_directory_sync,
        ..ETCD
    },
    Difference {
        real: "A defragmentation always commits the old database, after it has created the copy.",
        simulated: "It commits first, and only if there are changes.",
        calls: Calls::Missing("defrag", &["write db", "sync db", "write db", "sync db"]),
        ..ETCD
    },
    Difference {
        real: "Another thread preallocates the spare WAL segment during a cut.",
        simulated: "It is preallocated after the rename.",
        calls: Calls::Concurrent("resize spare"),
        ..ETCD
    },
    Difference {
        real: "Before 3.6, a cluster's only voter writes an entry together with its commit index.",
        simulated: "The commit index follows the entry's fsync, as in 3.6.",
        ..ETCD
    },
    Difference {
        real: "The log is not synced at startup or after a truncation.",
        simulated: "It is synced.",
        marks: zookeeper::syncs_log_without_commit,
        ..ZOOKEEPER
    },
    Difference {
        real: "A batch of transactions can span two log files.",
        simulated: "An ensemble member syncs its batch when the log rolls.",
        ..ZOOKEEPER
    },
    Difference {
        real: "No directory is synced.",
        simulated: "Directories are synced.",
        marks: |operated| operated.recorded.purpose == Some(Purpose::Directory),
        ..ZOOKEEPER
    },
    Difference {
        real: "Another thread writes a server's own snapshot under its final name, without a sync.",
        simulated: "It is written to a temporary file, synced and renamed. See `syncSnapshots`.",
        calls: Calls::Concurrent("write snapshot"),
        marks: zookeeper::secures_own_snapshot,
        ..ZOOKEEPER
    },
];

/// Whether the real server does without this operation.
pub(super) fn is_extra(engine: &str, operated: &Operated<'_>) -> bool {
    DIFFERENCES.iter().any(|one| one.engine == engine && (one.marks)(operated))
}
