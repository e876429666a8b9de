//! What a server reports while it works: for the trace, never for its own decisions.

use serde::Serialize;

use super::ConnectionId;
use super::quorum::QuorumEvent;
use crate::Zxid;

/// Something that happened inside a server, in the order in which it happened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum ServerEvent {
    /// A power cut had left the newest log without its header; it is gone.
    EmptyLogRemoved {
        /// Its path.
        file: String,
    },
    /// A boot could not read a snapshot, and goes on with the next older one.
    SnapshotUnreadable {
        /// Its path.
        file: String,
        /// The words of a real server.
        reason: String,
    },
    /// After a transaction of the log the tree has another digest than it had when the transaction was logged.
    DigestMismatch {
        /// The transaction.
        zxid: Zxid,
    },
    /// The database was restored.
    Restored {
        /// The snapshot that was used; nothing if the directory was empty.
        snapshot: Option<Zxid>,
        /// Transactions of the log that were applied to it.
        replayed: u64,
        /// The last transaction.
        last: Zxid,
    },
    /// A server alone serves clients from now on.
    Ready,
    /// A request has become a transaction, or an error that is logged as one.
    Prepared {
        /// The transaction.
        zxid: Zxid,
        /// Whose request; nothing for what the server does of its own.
        connection: Option<ConnectionId>,
        /// The client's number of it.
        xid: i32,
    },
    /// A transaction was written to the log. It is not durable yet.
    Appended {
        /// The transaction.
        zxid: Zxid,
        /// The log file's name.
        file: String,
        /// Where its entry begins.
        offset: u64,
        /// Bytes of the entry.
        length: u64,
    },
    /// All transactions up to this one are durable.
    Synced {
        /// The last of them.
        zxid: Zxid,
    },
    /// A transaction changed the tree.
    Applied {
        /// The transaction.
        zxid: Zxid,
    },
    /// A client was sent the answer to a write.
    Answered {
        /// The transaction.
        zxid: Zxid,
        /// The client's connection.
        connection: ConnectionId,
        /// The client's number of the request.
        xid: i32,
    },
    /// The next transaction begins a new log file.
    LogRolled,
    /// Writing a snapshot began.
    SnapshotBegun {
        /// The last transaction that it certainly contains.
        zxid: Zxid,
    },
    /// A snapshot is complete, and durable if snapshots are synced.
    SnapshotTaken {
        /// The last transaction that it certainly contains.
        zxid: Zxid,
        /// Its name.
        file: String,
    },
    /// The last snapshot is still being written, and so the next one is skipped.
    SnapshotSkipped,
    /// Nothing was heard in a session for its timeout.
    SessionExpired {
        /// Its number.
        session: i64,
    },
    /// A container without children, or a node whose TTL has passed, is being deleted.
    ContainerExpired {
        /// Its path.
        path: String,
    },
    /// Syncing the log took longer than `fsync.warningthresholdms`.
    SlowSync {
        /// So long.
        took_ms: u64,
        /// Bytes of transactions in the newest file of the log …
        written_bytes: u64,
        /// … and its length, most of which is only reserved.
        file_bytes: u64,
    },
    /// A request was longer than `jute.maxbuffer`, and its connection is closed.
    RequestTooLong {
        /// Its bytes.
        length: usize,
    },
    /// What only happens in a member of an ensemble.
    Quorum(QuorumEvent),
}
