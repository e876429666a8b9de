//! Describes where a ZooKeeper server keeps its data: transactions in memory and in log files, and the tree in memory and
//! in a snapshot file.

use std::sync::Arc;

use ::zookeeper::jute::LENGTH_MAX;
use ::zookeeper::server::View;
use ::zookeeper::snapshot::SnapshotFile;
use ::zookeeper::tree::Tree;
use ::zookeeper::txnlog::EndKind;
use ::zookeeper::{FileKind, Zxid};
use bytes::Bytes;
use disk::{DirEntry, Disk};
use files::DataFile;

use super::{LOG_DIR, Log, TxnPosition, number};
use crate::engine::Caches;
use crate::engine::storage::{Subject, unsynced_after};
use crate::view::{
    DiskLog, Label, MemoryLog, NodeSample, Stage, StateView, StorageView, Tile, TileState,
    TreeSample,
};

/// A snapshot ends with its checksum and a separator, so these bytes identify it.
const SEAL_BYTES: u64 = 16;

/// The newest readable snapshot, and the state of the files in which it was found.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache {
    files: (Vec<(Zxid, Vec<u8>)>, u32),
    newest: Option<(Zxid, Arc<Tree>)>,
}

pub(crate) fn storage(caches: &mut Caches, subject: &Subject<'_>) -> StorageView {
    let stage = subject.startup.map(|(stage, _)| stage);
    // A standalone server ends its startup with a new snapshot, which would hide the one that it loaded.
    let disk = subject.startup.map_or(subject.disk, |(_, before)| before);
    let snapshot = caches.zookeeper.snapshot.newest(disk);
    let log = caches.zookeeper.logs.get_or_default(subject.node);
    log.follow_disk(disk, subject.power);
    let wal = DiskLog {
        snapshot: snapshot.as_ref().map(|(zxid, _)| number(*zxid)),
        ..log.tiles(subject, disk)
    };
    let server = subject.server.map(|server| server.zookeeper().server().view());
    let server = server.filter(|_| stage != Some(Stage::Load));
    let snapshot = snapshot.map(|(_, tree)| sample(subject, &tree));
    let memory = match stage {
        Some(Stage::Load) => snapshot.clone(),
        _ => server.and_then(View::database).map(|database| sample(subject, &database.tree)),
    };
    StorageView {
        log: server.and_then(|server| memory_log(subject, server, &wal)),
        wal,
        state: StateView::Trees { memory, snapshot },
        transfer: None,
        changes: Vec::new(),
        stages: Vec::new(),
        stage,
    }
}

/// Lists the transactions in memory: those that wait to be applied and, in an ensemble, the last applied ones.
fn memory_log(subject: &Subject<'_>, server: View<'_>, wal: &DiskLog) -> Option<MemoryLog> {
    let applied = number(server.database()?.last_processed);
    let synced = wal.synced.last().map_or(0, |tile| tile.last).max(wal.snapshot.unwrap_or(0));
    let row = subject.log_row(&[applied, synced]);
    let tiles = match server.peer() {
        Some(peer) => {
            row.with(peer.recent().chain(peer.uncommitted()).map(|one| number(one.header.zxid)))
        }
        None => row.with(applied + 1..=number(server.last_prepared())),
    };
    let entries = named(subject, unsynced_after(synced, tiles));
    Some(MemoryLog { sentinel: None, entries, committed: None, applied: Some(applied) })
}

/// Names the followed writes. A zxid alone identifies a transaction.
fn named(subject: &Subject<'_>, mut tiles: Vec<Tile>) -> Vec<Tile> {
    subject.name_entries(&mut tiles, |_| Some(0));
    tiles
}

impl Log {
    fn tiles(&self, subject: &Subject<'_>, disk: &Disk) -> DiskLog {
        let is_synced = |place: &TxnPosition| {
            disk.is_durable(self.files[place.part].file, place.offset..place.offset + place.length)
        };
        let first_unsynced =
            self.transactions.iter().rposition(is_synced).map_or(0, |last| last + 1);
        let (synced, unsynced) = self.transactions.split_at(first_unsynced);
        let tiles = |places: &[TxnPosition]| {
            named(
                subject,
                subject.log_row(&[]).with(places.iter().filter_map(|place| place.zxid.map(number))),
            )
        };
        // A server skips the damaged end of a file and continues with the next file.
        let last = self.transactions.last();
        let stop = self
            .stops
            .last()
            .filter(|(stop, _)| last.is_none_or(|last| last.start() < stop.start()));
        let damaged = stop.map(|(stop, kind)| {
            let is_torn =
                matches!(kind, EndKind::Zeros | EndKind::Cut { .. } | EndKind::Partial { .. });
            let state = if is_torn { TileState::Torn } else { TileState::Corrupt };
            let last = last.and_then(|last| last.zxid).map_or(0, number);
            subject.damaged(last, (number(self.files[stop.part].first), stop.offset), state)
        });
        let files = self.files.len() as u64;
        DiskLog {
            synced: tiles(synced),
            unsynced: unsynced_after(0, tiles(unsynced)),
            damaged,
            files,
            snapshot: None,
        }
    }
}

impl Cache {
    /// Returns the snapshot that a startup would load. The files are read again only after they have changed.
    fn newest(&mut self, disk: &Disk) -> Option<(Zxid, Arc<Tree>)> {
        let entries = disk.list(LOG_DIR).unwrap_or_default();
        let named =
            entries.iter().filter_map(|entry| Some((FileKind::Snapshot.zxid(&entry.name)?, entry)));
        let mut snapshots: Vec<(Zxid, &DirEntry)> = named.collect();
        ordered::sort_by_key(&mut snapshots, |(zxid, _)| *zxid);
        let read = |entry: &DirEntry, from: u64| {
            disk.read_range(entry.file, from..entry.len).unwrap_or_default()
        };
        let seals = snapshots
            .iter()
            .map(|(zxid, entry)| (*zxid, read(entry, entry.len.saturating_sub(SEAL_BYTES))));
        let files = (seals.collect(), disk.corruptions());
        if self.files != files {
            let newest = snapshots.iter().rev().find_map(|(zxid, entry)| {
                let file =
                    DataFile::new(entry.name.as_str(), Bytes::from(read(entry, 0)), entry.len);
                Some((*zxid, Arc::new(SnapshotFile::of(&file)?.read(LENGTH_MAX).ok()?.tree)))
            });
            *self = Cache { files, newest };
        }
        self.newest.clone()
    }
}

/// Picks the followed nodes from a tree.
fn sample(subject: &Subject<'_>, tree: &Tree) -> TreeSample {
    let node = |path: &str| {
        let node = tree.node(path)?;
        let zxid = number(node.stat.mzxid);
        let write = subject
            .writes
            .iter()
            .find(|write| write.view.entry.is_some_and(|(own, _)| own == zxid));
        let label = Label::put(path.as_bytes(), node.data.as_deref().unwrap_or_default());
        let position = tree.walk().position(|(other, _)| other == path).unwrap_or(0) as u64;
        Some(NodeSample { label, position, zxid, write: write.map(|write| write.view.request) })
    };
    let nodes: Vec<NodeSample> = subject.keys().into_iter().filter_map(node).collect();
    let others = tree.len().saturating_sub(Tree::new().len() + nodes.len()) as u64;
    TreeSample { nodes, others }
}
