//! Trace events of a server. The server's behavior never depends on them.

use serde::Serialize;

use super::ConnectionId;
use super::quorum::QuorumEvent;
use crate::Zxid;

/// An event inside a server. Events are reported in order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum ServerEvent {
    /// The server removed the newest log file because a power failure had left it without a header.
    EmptyLogRemoved {
        /// The path.
        file: String,
    },
    /// Recovery skipped an unreadable snapshot and tries the next older snapshot.
    SnapshotUnreadable {
        /// The path.
        file: String,
        /// ZooKeeper's error message.
        reason: String,
    },
    /// The tree does not match the digest logged with a replayed transaction.
    DigestMismatch {
        /// The transaction's zxid.
        zxid: Zxid,
    },
    /// The database was restored.
    Restored {
        /// The snapshot that was loaded, or `None` if the directory was empty.
        snapshot: Option<Zxid>,
        /// Number of replayed transactions.
        replayed: u64,
        /// The size of their records. It is not part of the fingerprint.
        #[serde(skip)]
        replayed_bytes: u64,
        /// The last transaction.
        last: Zxid,
    },
    /// A standalone server started serving clients.
    Ready,
    /// A request was turned into a transaction, which may be an error transaction.
    Prepared {
        /// The transaction's zxid.
        zxid: Zxid,
        /// The requesting connection, or `None` for the server's own transactions.
        connection: Option<ConnectionId>,
        /// The client's request ID.
        xid: i32,
    },
    /// A transaction was written to the log. It is not durable yet.
    Appended {
        /// The transaction's zxid.
        zxid: Zxid,
        /// The log file's name.
        file: String,
        /// Offset of the record in the file.
        offset: u64,
        /// Size of the record in bytes.
        length: u64,
    },
    /// All transactions up to this one are durable.
    Synced {
        /// The last durable transaction.
        zxid: Zxid,
    },
    /// A transaction changed the tree.
    Applied {
        /// The transaction's zxid.
        zxid: Zxid,
    },
    /// The server responded to a write.
    Answered {
        /// The transaction's zxid.
        zxid: Zxid,
        /// The client's connection.
        connection: ConnectionId,
        /// The client's request ID.
        xid: i32,
    },
    /// The next transaction begins a new log file.
    LogRolled,
    /// The server started writing a snapshot.
    SnapshotBegun {
        /// The last transaction that the snapshot is guaranteed to contain.
        zxid: Zxid,
    },
    /// A snapshot is complete, and durable if snapshots are synced.
    SnapshotTaken {
        /// The last transaction that the snapshot is guaranteed to contain.
        zxid: Zxid,
        /// The file name.
        file: String,
    },
    /// A snapshot was skipped because the previous snapshot is still being written.
    SnapshotSkipped,
    /// A session timed out.
    SessionExpired {
        /// The session ID.
        session: i64,
    },
    /// A container without children, or a node whose TTL has passed, is being deleted.
    ContainerExpired {
        /// The path.
        path: String,
    },
    /// Syncing the log took longer than `fsync.warningthresholdms`.
    SlowSync {
        /// Duration of the sync.
        took_ms: u64,
        /// Bytes written to the newest log file.
        written_bytes: u64,
        /// Size of the newest log file, including preallocated space.
        file_bytes: u64,
    },
    /// A request was longer than `jute.maxbuffer`, and its connection is closed.
    RequestTooLong {
        /// Size of the request in bytes.
        length: usize,
    },
    /// An event specific to ensemble members.
    Quorum(QuorumEvent),
    /// A commit has left the log file longer than `txnLogSizeLimitInKb`, so the next transaction starts a new file.
    LogFileFull,
}
