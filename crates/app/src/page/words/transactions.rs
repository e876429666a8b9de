//! What is said beside the pictures of ZooKeeper's transactions, files, tree and sessions, with the names of its source.

use phrase::{Text, text};
use sim::view::{QueueView, RebuiltTree, SegmentView};

use super::SLOT;
use super::quantity::{count, size};

pub(crate) const TRANSACTIONS_EXPLAINED: [Text; 3] = [
    text!(
        "`PrepRequestProcessor` checks a write against the tree and the writes before it, and makes it a transaction with the next zxid. One that fails is logged too, as `error`; a read is not logged."
    ),
    text!(
        "`SyncRequestProcessor` takes all that waits in `queuedRequests`, writes it (`FileTxnLog.append`), and syncs it as one batch (`FileTxnLog.commit`). Only then does `FinalRequestProcessor` apply it and answer."
    ),
    text!(
        "After a number of transactions between half of `snapCount` and all of it, the log gets a new file (`rollLog`) and a snapshot begins. It is always the whole tree with all sessions. Writes go on meanwhile, so it may have parts of later ones."
    ),
];
pub(crate) const FILES_EXPLAINED: [Text; 3] = [
    text!(
        "A file is named after its first zxid, and begins with the 16 bytes of a `FileHeader`: the magic ZKLG, version 2, and a `dbid`."
    ),
    text!(
        "A record is an Adler-32 checksum, a length, `TxnHeader`, the transaction and its digest in jute, and the byte 0x42."
    ),
    text!(
        "`FilePadding.padFile` reserves `preAllocSize` bytes of zeros ahead, 64 MB on a real server, so that a sync seldom has to save a new length. A start reads a length of 0 as the end of the file, which is no error."
    ),
];
pub(crate) const TREE_EXPLAINED: [Text; 2] = [
    text!(
        "`DataTree` keeps every node in memory, in one map by path. A read is answered from it without the disk, and only `DataTree.processTxn` changes it."
    ),
    text!(
        "A node has no history. `version` counts the changes of its data, and `mZxid` is the transaction of the last one. Choose a node for its whole `Stat`."
    ),
];
pub(super) const WATCH_EXPLAINED: Text = text!(
    "A watch fires once so that a busy node cannot flood its watchers, and the server need not queue changes for a slow one. The event has no data: the client reads again, sets the next watch with that read, and may never see the values in between."
);
pub(crate) const SESSIONS_EXPLAINED: [Text; 3] = [
    text!(
        "Each request or ping moves the end of its session (`SessionTrackerImpl.touchSession`). When the time is over, the server logs a `closeSession`, which deletes the session's ephemeral nodes."
    ),
    text!(
        "Sessions are in log and snapshot, so they survive a restart, with a full timeout. Watches belong to the connection: a client sets them again when it comes back. One that is not persistent fires once."
    ),
    WATCH_EXPLAINED,
];
pub(crate) const RESTORE_EXPLAINED: [Text; 3] = [
    text!(
        "`FileTxnSnapLog.restore` reads the newest snapshot whose checksum is right, and then applies every transaction of the log after the zxid in its name (`fastForwardFromEdits`)."
    ),
    text!("A record that is not complete ends its file. A wrong checksum ends the start."),
    text!(
        "A server alone then writes a snapshot (`loadData`), before any client is served. A member of an ensemble reads its epochs (`QuorumPeer.loadDataBase`), and votes with all that its log has, committed or not."
    ),
];

/// Gives the places that a transaction passes, each with how many are there, for the [`SLOT`].
pub(crate) fn queue(queue: QueueView) -> [(String, u64); 2] {
    [
        (said!("{SLOT} queued for the next batch"), queue.queued),
        (said!("{SLOT} written, waiting for fsync"), queue.written),
    ]
}

/// Names the epoch of a transaction; nothing of the one in which a server runs alone.
pub(crate) fn epoch(epoch: u64) -> String {
    if epoch == 0 { String::new() } else { said!("epoch {epoch}") }
}

/// Describes a file of the log.
pub(crate) fn log_file(file: &SegmentView) -> String {
    let (used, rest) = (size(file.used_bytes), size(file.bytes.saturating_sub(file.used_bytes)));
    said!("{}: {used} of header and records, {rest} reserved", file.name)
}

/// Gives the numbers of a tree that is being restored.
pub(crate) fn tree_facts(tree: &RebuiltTree) -> [(Text, String); 4] {
    let snapshot = tree.snapshot.map_or_else(|| said!("none"), |zxid| format!("{zxid:#x}"));
    [
        (text!("snapshot"), snapshot),
        (super::APPLIED, format!("{:#x}", tree.zxid)),
        (text!("znodes" => "nodes"), count(tree.nodes)),
        (text!("sessions"), count(tree.sessions)),
    ]
}
