//! UI text for the picture of a server's storage.

use phrase::{Text, text};
use sim_view::TileState;

use super::SLOT;
use super::quantity::{count, span};
use crate::model::engine::Consensus;

/// The three bands, each with what a crash does to it.
pub(crate) const MEMORY: [Text; 2] = [text!("Memory"), text!("lost in a crash")];
pub(crate) const NOT_SYNCED: [Text; 2] = [text!("Not synced"), text!("may be lost")];
pub(crate) const DISK: [Text; 2] = [text!("Disk"), text!("survives")];
pub(crate) const SAVED_DISK: [Text; 2] = [DISK[0], text!("survives, also a reload of this page")];

/// A box's name, and what it is for.
pub(crate) type Name = (Text, Text);

pub(crate) const KEY_INDEX: Name = (text!("Key index"), text!("key history"));
pub(crate) const DATABASE: Name = (text!("Database"), Text::of("bbolt"));
pub(crate) const DATA_TREE: Name = (text!("Data tree"), text!("what a read sees"));
pub(crate) const BUFFER: Name = (text!("Append buffer"), text!("not yet in any file"));
pub(crate) const SNAPSHOTS: Text = text!("box" => "Snapshots");
pub(crate) const BATCH: Text = text!("storage" => "Batch");

pub(crate) const LOST_IN_CRASH: Text = text!("Lost in the crash");
pub(crate) const LOST_IN_EXIT: Text = text!("Lost when the process ended");
pub(crate) const NOT_LOADED: Text = text!("Not loaded yet");
pub(crate) const EMPTY: Text = text!("box" => "Empty");
pub(crate) const EMPTY_BUFFER: Text =
    text!("Empty. `append` fills it, and `FileTxnLog.commit` flushes it.");
pub(crate) const NO_KEYS: Text = text!("box" => "No keys");
pub(crate) const NO_ROWS: Text = text!("no rows");
pub(crate) const NO_FILE: Text = text!("No file yet");
pub(crate) const ONLY_OWN_NODES: Text = text!("Only the built-in znodes");
pub(crate) const NOTHING_WAITS: Text = text!("No write is waiting.");
pub(crate) const CONSISTENT_INDEX: Text = Text::of("consistent index");
pub(crate) const SENTINEL: Text = text!("sentinel");
pub(crate) const NO_SNAPSHOT: Text = text!("No snapshot yet");
pub(crate) const NO_DATABASE: Text = text!("Missing or unreadable");
pub(crate) const FROM_LEADER: Text = text!("from the leader");
pub(crate) const CUT_OFF: Text = text!("record" => "cut off");
pub(crate) const TOMBSTONE: Text = text!("tombstone");
pub(crate) const LEASE: Text = text!("key" => "lease");
pub(crate) const EPHEMERAL: Text = text!("znode" => "ephemeral");
pub(crate) const ARMED: Text = text!("server" => "about to crash");

pub(crate) const COMPACT_LOG: Text = text!("Compact the log");
pub(crate) const COMPACT_KEYS: Text = text!("Compact keys");
pub(crate) const TAKE_SNAPSHOT: Text = text!("button" => "Snapshot");
pub(crate) const DEFRAGMENT: Text = text!("Defragment");
pub(crate) const PURGE: Text = text!("button" => "Purge");
pub(crate) const DAMAGE: Text = text!("button" => "Damage");

pub(crate) const COMPACT_LOG_TITLE: Text =
    text!("Drop the entries that a snapshot covers from memory");
pub(crate) const COMPACT_KEYS_TITLE: Text =
    text!("Drop the old revisions of all keys, on every server");
pub(crate) const SAVE_TREE_TITLE: Text = text!("Save the whole tree to a new snapshot file");
pub(crate) const PURGE_TITLE: Text = text!("Delete old snapshots and log files");
pub(crate) const FLIP_TITLE: Text = text!("Flip a bit in the log, and restart the server");

pub(crate) const CLIENT: Text = text!("Client");

/// Says whether another server's copy of a write is safe.
pub(crate) fn copy(is_synced: bool) -> Text {
    if is_synced { text!("copy" => "synced") } else { text!("copy" => "syncing") }
}

/// Names the log in memory and the log on disk.
pub(crate) fn logs(consensus: Consensus) -> [Name; 2] {
    let files = (text!("Transaction log"), text!("replayed after the snapshot"));
    match consensus {
        Consensus::Raft => [
            (text!("Raft log"), text!("recent writes, in order")),
            (text!("Write-ahead log"), text!("replayed at a restart")),
        ],
        Consensus::Standalone => [(text!("Queued writes"), text!("not applied yet")), files],
        Consensus::Zab => {
            [(text!("Recent writes"), text!("committed ones serve slow followers")), files]
        }
    }
}

pub(crate) fn entry(index: u64) -> String {
    said!("entry {index}")
}

pub(crate) fn revision(revision: u64) -> String {
    said!("rev {revision}")
}

/// Formats a zxid without the zeros between epoch and counter.
pub(crate) fn zxid(zxid: u64) -> String {
    let (epoch, counter) = (zxid >> 32, zxid & u64::from(u32::MAX));
    if epoch == 0 { format!("{counter:#x}") } else { format!("{epoch:#x}…{counter:x}") }
}

/// What a run consists of.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unit {
    Entries,
    Transactions,
    Rows,
    Revisions,
    Nodes,
}

pub(crate) fn counted(unit: Unit, number: u64) -> String {
    let all = count(number);
    match (unit, number) {
        (Unit::Entries, 1) => said!("1 entry"),
        (Unit::Entries, _) => said!("{all} entries"),
        (Unit::Transactions, 1) => said!("1 txn"),
        (Unit::Transactions, _) => said!("{all} txns"),
        (Unit::Rows, 1) => said!("1 row"),
        (Unit::Rows, _) => said!("{all} rows"),
        (Unit::Revisions, 1) => said!("1 revision"),
        (Unit::Revisions, _) => said!("{all} revisions"),
        (Unit::Nodes, 1) => said!("1 znode"),
        (Unit::Nodes, _) => said!("{all} znodes"),
    }
}

pub(crate) fn older(number: u64) -> String {
    said!("{} older", count(number))
}

pub(crate) fn committed(index: u64) -> String {
    said!("marker" => "committed {index}")
}

pub(crate) fn applied(position: &str) -> String {
    said!("marker" => "applied {position}")
}

pub(crate) fn committed_and_applied(index: u64) -> String {
    said!("committed and applied {index}")
}

pub(crate) fn snapshot_reaches(position: &str) -> String {
    said!("marker" => "snapshot at {position}")
}

pub(crate) fn damaged_row(revision: u64) -> String {
    said!("rev {revision}, damaged")
}

pub(crate) fn entries_up_to() -> String {
    said!("Has entries up to {SLOT}")
}

pub(crate) fn up_to_entry() -> String {
    said!("Up to entry {SLOT}")
}

pub(crate) fn next_snapshot_at(is_first: bool) -> String {
    if is_first {
        said!("None yet. The first is due at entry {SLOT}")
    } else {
        said!("Next snapshot at entry {SLOT}")
    }
}

pub(crate) fn snapshot_after(entries: u32) -> String {
    if entries == 1 {
        said!("Snapshot at the next entry")
    } else {
        said!("Snapshot after {entries} more entries")
    }
}

pub(crate) fn empty_batch(interval_ns: u64) -> String {
    said!("empty; saved every {}", span(interval_ns))
}

pub(crate) fn some_keys(shown: usize, all: u64) -> String {
    said!("{shown} of {} keys", count(all))
}

pub(crate) fn some_znodes(shown: usize, all: u64) -> String {
    said!("{shown} of {} znodes", count(all))
}

/// Adds the size before a removal to the size of a box.
pub(crate) fn down_from(now: &str, before: &str) -> String {
    said!("{now}, down from {before}")
}

/// Says what a power cut did to unsynced entries.
pub(crate) fn fate(state: TileState) -> Option<Text> {
    match state {
        TileState::Lost => Some(text!("lost in the power cut")),
        TileState::Torn => Some(text!("torn in the power cut")),
        TileState::Kept => Some(text!("kept: it reached the disk")),
        TileState::Plain
        | TileState::Unsynced
        | TileState::Compacted
        | TileState::Corrupt
        | TileState::Overwritten => None,
    }
}

pub(crate) fn damage(state: TileState) -> Text {
    if state == TileState::Torn { text!("record" => "torn") } else { text!("record" => "corrupt") }
}

pub(crate) const SYNC_FAILED: Text = text!("fsync failed");
