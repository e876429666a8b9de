//! UI text for the picture of a server's storage. A list has the longest form first, and the panel shows the first that
//! fits.

use phrase::{Text, text};
use sim_view::{Stage, StateView, StorageChange, StorageView, TileState, Transfer};

use super::SLOT;
use super::quantity::{count, size, span};
use crate::model::engine::Consensus;
use crate::model::storage::Gap;

/// The three bands, each with what a crash does to it.
pub(crate) const MEMORY: [Text; 2] = [text!("Memory"), text!("lost in a crash")];
pub(crate) const NOT_SYNCED: [Text; 2] = [text!("Not synced"), text!("may be lost")];
pub(crate) const DISK: [Text; 2] = [text!("Disk"), text!("survives")];

/// A part's name, and its name in the upstream source.
pub(crate) type Name = (Text, &'static str);

pub(crate) const KEY_INDEX: Name = (text!("Key index"), "treeIndex");
pub(crate) const BATCH: Name = (text!("storage" => "Batch"), "batchTx");
pub(crate) const DATABASE: Name = (text!("Database"), "bbolt");
pub(crate) const DATA_TREE: Name = (text!("Data tree"), "DataTree");
pub(crate) const TREE_SNAPSHOT: Name = (text!("Snapshot"), "FileSnap");

pub(crate) const IN_ORDER: Text = text!("Recent writes, in order");
pub(crate) const NO_VALUES: Text = text!("Keys, no values");
pub(crate) const KEYS_AND_VALUES: Text = text!("Keys and values");
pub(crate) const WHOLE_TREE: Text = text!("The whole tree, saved rarely");
pub(crate) const SENTINEL: Text = text!("sentinel");
pub(crate) const NOT_SAVED: Text = text!("not saved");
pub(crate) const QUEUED: Text = text!("queued");
pub(crate) const NO_SNAPSHOT: Text = text!("No snapshot yet");
pub(crate) const NO_DATABASE: Text = text!("Missing or unreadable");
pub(crate) const REVISIONS_REMOVED: Text = text!("old revisions removed");
pub(crate) const FROM_LEADER: Text = text!("from the leader");
pub(crate) const STARTUP: Text = text!("Last startup");
pub(crate) const REPLAY_STARTUP: Text = text!("Replay the startup");
pub(crate) const BACK_TO_NOW: Text = text!("Back to now");

pub(crate) const CLIENT: Text = text!("Client");

/// Says whether another server's copy of a write is safe.
pub(crate) fn copy(is_synced: bool) -> Text {
    if is_synced { text!("copy" => "synced") } else { text!("copy" => "syncing") }
}

/// Names the log in memory and the log on disk.
pub(crate) fn logs(consensus: Consensus) -> [Name; 2] {
    let files = (text!("Transaction log"), "FileTxnLog");
    match consensus {
        Consensus::Raft => {
            [(text!("Raft log"), "MemoryStorage"), (text!("Write-ahead log"), "WAL")]
        }
        Consensus::Standalone => [(text!("Queued writes"), "queuedRequests"), files],
        Consensus::Zab => [(text!("Recent writes"), "committedLog"), files],
    }
}

pub(crate) fn entry(index: u64) -> [String; 2] {
    [said!("entry {index}"), index.to_string()]
}

pub(crate) fn revision(revision: u64) -> [String; 2] {
    [said!("rev {revision}"), revision.to_string()]
}

pub(crate) fn tombstone(revision: u64) -> [String; 3] {
    [said!("tombstone"), format!("del {revision}"), "del".to_owned()]
}

/// Formats a zxid, in full and without the zeros between epoch and counter.
pub(crate) fn zxid(zxid: u64) -> [String; 2] {
    let (epoch, counter) = (zxid >> 32, zxid & u64::from(u32::MAX));
    let short =
        if epoch == 0 { format!("{counter:#x}") } else { format!("{epoch:#x}…{counter:x}") };
    [short, format!("{counter:x}")]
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

/// Counts a run. The first form has a space at which it may wrap.
pub(crate) fn run(unit: Unit, number: u64) -> [String; 3] {
    let all = count(number);
    let counted = match (unit, number) {
        (Unit::Entries, 1) => said!("1 entry"),
        (Unit::Entries, _) => said!("{all} entries"),
        (Unit::Transactions, 1) => said!("1 txn"),
        (Unit::Transactions, _) => said!("{all} txns"),
        (Unit::Rows, 1) => said!("1 row"),
        (Unit::Rows, _) => said!("{all} rows"),
        (Unit::Revisions, 1) => said!("1 revision"),
        (Unit::Revisions, _) => said!("{all} revisions"),
        (Unit::Nodes, 1) => said!("1 other"),
        (Unit::Nodes, _) => said!("{all} others"),
    };
    let rounded = match number {
        0..1_000 => all.clone(),
        1_000..10_000 => format!("{}.{}k", number / 1_000, number / 100 % 10),
        _ => format!("{}k", number / 1_000),
    };
    [counted, format!("×{all}"), rounded]
}

pub(crate) fn committed() -> String {
    said!("committed {SLOT}")
}

pub(crate) fn applied() -> String {
    said!("applied {SLOT}")
}

pub(crate) fn entries_up_to() -> [String; 2] {
    [said!("Has entries up to {SLOT}"), said!("Up to {SLOT}")]
}

pub(crate) fn snapshot_at() -> [String; 2] {
    [said!("Snapshot at entry {SLOT}"), said!("Snapshot at {SLOT}")]
}

pub(crate) fn saved_every(interval_ns: u64) -> String {
    said!("Saved every {}", span(interval_ns))
}

pub(crate) fn files(files: u64) -> String {
    said!("{files} files")
}

pub(crate) fn space(bytes: u64, free_bytes: u64) -> String {
    said!("{}, {} free", size(bytes), size(free_bytes))
}

pub(crate) fn damage(state: TileState) -> Text {
    if state == TileState::Torn { text!("record" => "torn") } else { text!("record" => "corrupt") }
}

pub(crate) fn gap(gap: Gap) -> String {
    match gap {
        Gap::Dropped => said!("dropped from memory"),
        Gap::FilesDeleted(1) => said!("1 file deleted"),
        Gap::FilesDeleted(files) => said!("{files} files deleted"),
        Gap::CutOff => said!("record" => "cut off"),
        Gap::FreeSpace => said!("free space"),
    }
}

pub(crate) fn transfer(transfer: Transfer) -> Text {
    match transfer {
        Transfer::Append(_) => text!("arrow" => "append"),
        Transfer::Fsync(_) => text!("arrow" => "fsync"),
        Transfer::Apply(_) => text!("arrow" => "apply"),
        Transfer::Commit(_) => text!("arrow" => "batch commit"),
        Transfer::Defragment => text!("arrow" => "defrag"),
    }
}

pub(crate) fn stage(stage: Stage) -> Text {
    match stage {
        Stage::Load => text!("arrow" => "load"),
        Stage::Replay => text!("arrow" => "replay"),
        Stage::Rebuild => text!("arrow" => "rebuild"),
        Stage::Apply => text!("arrow" => "apply"),
    }
}

/// Says what the server does in the stage that a view shows.
pub(crate) fn stage_explained(view: &StorageView, stage: Stage) -> String {
    let StateView::Revisions(store) = &view.state else {
        return match stage {
            Stage::Load => said!("The server loads every value from its snapshot."),
            Stage::Replay | Stage::Rebuild | Stage::Apply => {
                said!("The server applies the rest of its log.")
            }
        };
    };
    match stage {
        Stage::Load if view.wal.snapshot.is_none() => {
            said!("There is no snapshot, so the log starts at entry 0.")
        }
        Stage::Load => said!("The snapshot sets the sentinel, which marks where the log starts."),
        Stage::Replay if view.changes.contains(&StorageChange::TornRecordCut) => {
            said!("The server cuts off the torn record and replays the WAL into the Raft log.")
        }
        Stage::Replay => said!("The server replays the WAL into the Raft log."),
        Stage::Rebuild => said!("The server rebuilds the key index from the database."),
        Stage::Apply => {
            let index = store.database.as_ref().map_or(0, |file| file.consistent_index);
            said!("The database has entries up to {index}, so only later ones change the keys.")
        }
    }
}
