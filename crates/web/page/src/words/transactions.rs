//! UI text for ZooKeeper's transactions, files, tree and sessions, using upstream identifiers.

use phrase::{Text, text};

pub(crate) const FILES_EXPLAINED: [Text; 6] = [
    text!(
        "`PrepRequestProcessor` checks a write against the tree and the pending writes, and turns it into a transaction with the next zxid. A failed write is logged too, as `error`. Reads are not logged."
    ),
    text!(
        "`SyncRequestProcessor` takes all transactions from `queuedRequests`, writes them (`FileTxnLog.append`), and syncs them as one batch (`FileTxnLog.commit`). Only then does `FinalRequestProcessor` apply them and respond."
    ),
    text!(
        "After a random number of transactions between `snapCount`/2 and `snapCount`, the server starts a new log file (`rollLog`) and a snapshot of the whole tree and all sessions. Writes continue meanwhile, so the snapshot may contain parts of later transactions."
    ),
    text!(
        "A log file is named after its first zxid. It begins with a 16-byte `FileHeader`: the magic number ZKLG, version 2, and a `dbid`."
    ),
    text!(
        "A record has a checksum, a length, a `TxnHeader`, the transaction as a jute `Record`, a digest, and the byte 0x42. The checksum is named crc, but it is an Adler-32."
    ),
    text!(
        "`FilePadding.padFile` preallocates `preAllocSize` bytes of zeros (64 MB by default on a real server), so that a sync rarely has to update the file size. The documentation of `FileTxnLog` calls them `ZeroPad`. At startup, a length of 0 causes an `EOFException`, which ends the file without an error."
    ),
];
pub(crate) const TREE_EXPLAINED: [Text; 2] = [
    text!(
        "`DataTree` keeps every node in memory, in one map by path. Reads never touch the disk, and only `DataTree.processTxn` changes the tree."
    ),
    text!(
        "A node has no history. `version` counts the changes to its data, and `mZxid` is the zxid of the last change. Click a node to see its whole `Stat`."
    ),
];
pub(super) const WATCH_EXPLAINED: Text = text!(
    "A watch fires only once, so a busy node cannot flood its watchers and the server need not queue changes for a slow client. The event carries no data: the client reads the node again, sets a new watch with that read, and may miss the values in between."
);
pub(crate) const SESSIONS_EXPLAINED: [Text; 3] = [
    text!(
        "Each request or ping extends its session (`SessionTrackerImpl.touchSession`). When a session times out, the server logs a `closeSession`, which deletes the session's ephemeral nodes."
    ),
    text!(
        "Sessions are stored in the log and in snapshots, so they survive a restart and get a full timeout again. Watches belong to the connection: a client sets them again when it reconnects. A watch fires once unless it is persistent."
    ),
    WATCH_EXPLAINED,
];

/// Names the epoch of a transaction; empty for a standalone server, whose epoch is 0.
pub(crate) fn epoch(epoch: u64) -> String {
    if epoch == 0 { String::new() } else { said!("epoch {epoch}") }
}

/// Describes a session whose time no server tracks.
pub(crate) fn untimed(timeout: &str) -> String {
    said!("timeout {timeout}, no timer running")
}
