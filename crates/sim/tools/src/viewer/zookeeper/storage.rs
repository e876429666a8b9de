//! Describes where a ZooKeeper server keeps its data: transactions in memory and in log files, and the tree in memory and
//! in a snapshot file.

use ::zookeeper::jute::LENGTH_MAX;
use ::zookeeper::server::View;
use ::zookeeper::snapshot::SnapshotFile;
use ::zookeeper::txn::Txn;
use ::zookeeper::txnlog::EndKind;
use ::zookeeper::{FileKind, Zxid};
use disk::Disk;
use files::DataFile;
use phrase::say;
use sim::engine::Server;
use sim::engine::zookeeper::layout::LAYOUT;
use sim::engine::zookeeper::sizes::{OWN_NODES, snapshots};
use sim::engine::zookeeper::wording;
use sim::view::{
    Content, DiskLog, FileRole, Gauge, Label, MemoryLog, Stage, StateView, StorageView, Tile,
    TileState, TreeSample, Trees,
};

use super::tree_sample::sample;
use super::{Log, Record, TxnPosition, is_torn, number};
use crate::viewer::engine::Caches;
use crate::viewer::log_files;
use crate::viewer::readers::{Readers, Row, Subject, fate, is_filler};
use crate::viewer::snapshot_file::Split;

pub(crate) const READERS: Readers =
    Readers { view, fates, newest_key, key_of_revision: |_, _| None };

fn view(caches: &mut Caches, subject: &Subject<'_>) -> StorageView {
    let stage = subject.stage();
    // A standalone server ends its startup with a new snapshot, which would hide the one that it loaded.
    let disk = subject.startup.map_or(subject.disk, |(_, before)| before);
    let saved = caches.zookeeper.snapshots.get_or_default(subject.node);
    let (zxid, snapshot) = saved.newest(disk).map(|(zxid, tree)| (zxid, tree.clone())).unzip();
    let log = caches.zookeeper.logs.get_or_default(subject.node);
    log.follow(disk);
    let mut wal = log.on_disk(subject, disk, zxid.map(number));
    log_files::complete(&mut wal, log, subject, disk);
    // A purge keeps the file in which its oldest snapshot began, and all later ones.
    for (file, next) in wal.files.iter_mut().zip(log.files.iter().skip(1)) {
        file.is_deletable = Some(next.first) <= saved.oldest_kept();
    }
    let server = subject.server.map(|server| server.zookeeper().server().view());
    let server = server.filter(|_| stage != Some(Stage::Load));
    let memory = match stage {
        Some(Stage::Load) => snapshot.clone(),
        _ => server.and_then(View::database).map(|database| sample(&database.tree)),
    };
    let view = StorageView {
        log: server.and_then(|server| memory_log(subject, server)),
        wal,
        state: StateView::Trees(trees(subject, disk, memory, snapshot)),
        files: subject.files(disk, LAYOUT.data_dir, role),
        opened_snapshot: None,
        fsyncs: Vec::new(),
        transfer: None,
        changes: Vec::new(),
        stage,
    };
    let opened_snapshot = caches.snapshot_file.open(
        subject,
        &view,
        (disk, LAYOUT.data_dir),
        split,
        zookeeper::masking::mask_part,
    );
    StorageView { opened_snapshot, ..view }
}

fn split(file: &DataFile) -> Split {
    let snapshot = SnapshotFile { zxid: Zxid::ZERO, file: file.clone() };
    let damage = snapshot.read(LENGTH_MAX).err().map(|error| error.message().into());
    let damage =
        damage.or_else(|| (!snapshot.is_candidate()).then(|| say!("it does not end with a seal")));
    let (parts, tree) = snapshot.parts();
    // If a part is not readable, it is the last one.
    Split { main: tree.unwrap_or(parts.len().saturating_sub(1)), parts, damage }
}

fn role(name: &str) -> FileRole {
    let snapshot = FileKind::Snapshot.zxid(name).map(|zxid| FileRole::Snapshot(number(zxid)));
    let other = if name.contains("snapshot") { FileRole::NextSnapshot } else { FileRole::Other };
    snapshot.or(FileKind::Log.zxid(name).map(|_| FileRole::Log)).unwrap_or(other)
}

fn trees(
    subject: &Subject<'_>,
    disk: &Disk,
    memory: Option<TreeSample>,
    snapshot: Option<TreeSample>,
) -> Trees {
    let nodes = memory.as_ref().map_or(0, |tree| tree.nodes.len() as u64 + tree.others);
    Trees {
        memory,
        nodes: subject.gauge(subject.levels.state, nodes),
        snapshot,
        files: snapshots(disk).len() as u64,
    }
}

fn newest_key(server: &Server) -> Option<Vec<u8>> {
    let tree = &server.zookeeper().server().view().database()?.tree;
    let nodes = tree.nodes().filter(|(path, _)| !OWN_NODES.contains(path));
    nodes
        .max_by_key(|(path, node)| (!is_filler(path.as_bytes()), node.stat.mzxid))
        .map(|(path, _)| path.into())
}

/// Returns the label of a transaction's tile. Sessions and failed requests stay in the runs.
fn label(txn: &Txn) -> Option<Label> {
    (txn.path().is_some() || matches!(txn, Txn::Multi(_))).then(|| wording::label(txn))
}

pub(super) fn content(record: &Record<'_>) -> Content {
    let unreadable = || Content::Command(Label::Other("?".to_owned()));
    record.what.as_ref().map_or_else(|_| unreadable(), |logged| content_of(&logged.txn))
}

pub(super) fn content_of(txn: &Txn) -> Content {
    // The names of the session transactions are too long for a tile.
    Content::Command(if matches!(txn, Txn::CreateSession { .. }) {
        Label::Other("session".to_owned())
    } else if matches!(txn, Txn::CloseSession { .. }) {
        Label::Other("close".to_owned())
    } else {
        wording::label(txn)
    })
}

/// Lists the transactions in memory: those that wait to be applied and, in an ensemble, the last applied ones.
///
/// A transaction counts as synced if the server believes so. What the disk really has is in the other bands.
fn memory_log(subject: &Subject<'_>, server: View<'_>) -> Option<MemoryLog> {
    let applied = number(server.database()?.last_processed);
    let pending = server.first_pending().map_or(u64::MAX, number);
    let state = |zxid| if zxid >= pending { TileState::Unsynced } else { TileState::Plain };
    let mut row = Row::selecting(subject.query.entry).marking([applied]);
    if let Some(peer) = server.peer() {
        for logged in peer.recent().chain(peer.uncommitted()).rev() {
            let zxid = number(logged.header.zxid);
            row.prepend(zxid, state(zxid), || label(&logged.txn));
        }
    } else {
        for zxid in (applied + 1..=number(server.last_prepared())).rev() {
            let read = || label(&server.pending_transaction(Zxid(zxid.cast_signed()))?.txn);
            row.prepend(zxid, state(zxid), read);
        }
    }
    let entries = row.tiles();
    let size = entries.iter().map(|tile| tile.count).sum();
    // Transactions leave these queues all the time, which is no removal to point out.
    let gauge = Gauge { before: None, ..subject.gauge(subject.levels.log, size) };
    Some(MemoryLog { entries, applied: Some(applied), gauge, ..MemoryLog::default() })
}

fn fates(before: &Disk, after: &Disk) -> Vec<Tile> {
    let (mut written, mut left) = (Log::default(), Log::default());
    written.follow(before);
    left.follow(after);
    let mut row = Row::default();
    for place in written.split(before).flat_map(|(_, unsynced)| unsynced.iter().rev()) {
        let start = written.start(place);
        let found = left.transactions.binary_search_by_key(&start, |place| left.start(place));
        let state =
            fate(found.is_ok(), left.stops.iter().any(|(stop, _)| left.start(stop) == start));
        row.prepend(place.zxid.map_or(0, number), state, || written.command(before, place));
    }
    row.tiles()
}

/// Returns the file and the offset of a record without its end that follows the last transaction.
pub(crate) fn torn_end(disk: &Disk) -> Option<(String, u64)> {
    let mut log = Log::default();
    log.follow(disk);
    let (stop, kind) = log.damaged_end().and(log.stops.last())?;
    is_torn(kind).then(|| (log.files[stop.part].name.clone(), stop.offset))
}

impl Log {
    fn on_disk(&self, subject: &Subject<'_>, disk: &Disk, snapshot: Option<u64>) -> DiskLog {
        let prepend = |row: &mut Row, places: &[TxnPosition], state| {
            let zxid = |at: usize| places[at].zxid.map_or(0, number);
            row.prepend_all(0..places.len(), state, &zxid, &|at| self.command(disk, &places[at]));
        };
        let row = || Row::selecting(subject.query.entry).marking(snapshot);
        let mut synced = row().marking(log_files::file_ends(self));
        let mut unsynced = row();
        for (durable, rest) in self.split(disk) {
            prepend(&mut synced, durable, TileState::Plain);
            prepend(&mut unsynced, rest, TileState::Unsynced);
        }
        let (damaged, mut after_damage) = (self.damaged_end(), Row::default());
        if let Some((stop, _)) = self.stops.last().filter(|_| damaged.is_some()) {
            let mut later = self.places
                [self.places.partition_point(|it| it.start() <= stop.start())..]
                .to_vec();
            later.retain(|place| place.zxid.is_some());
            let durable = later.partition_point(|place| self.survives(disk, place));
            prepend(&mut after_damage, &later[durable..], TileState::Unsynced);
            prepend(&mut after_damage, &later[..durable], TileState::Plain);
        }
        DiskLog {
            synced: synced.tiles(),
            unsynced: unsynced.tiles(),
            damaged,
            after_damage: after_damage.tiles(),
            snapshot,
            ..DiskLog::default()
        }
    }

    /// Returns a record's file and offset.
    fn start(&self, place: &TxnPosition) -> (Zxid, u64) {
        (self.files[place.part].first, place.offset)
    }

    /// Splits each file's transactions after its last synced one, newest file first. A restarted server begins a new file,
    /// and never syncs the end of the old one.
    pub(super) fn split(
        &self,
        disk: &Disk,
    ) -> impl Iterator<Item = (&[TxnPosition], &[TxnPosition])> {
        let first = |file| self.transactions.partition_point(|place| place.part < file);
        (0..self.files.len()).rev().map(move |file| {
            let own = &self.transactions[first(file)..first(file + 1)];
            own.split_at(
                own.iter().rposition(|place| self.survives(disk, place)).map_or(0, |last| last + 1),
            )
        })
    }

    fn command(&self, disk: &Disk, place: &TxnPosition) -> Option<Label> {
        self.record(disk, place, |record| label(&record.what.as_ref().ok()?.txn))?
    }

    /// Returns the damage after the last transaction. A server skips the damaged end of an earlier file.
    pub(super) fn damaged_end(&self) -> Option<Tile> {
        let (last, (stop, kind)) = (self.transactions.last(), self.stops.last()?);
        let state = if is_torn(kind) || matches!(kind, EndKind::Zeros | EndKind::Magic(0)) {
            TileState::Torn
        } else {
            TileState::Corrupt
        };
        let zxid = last.and_then(|last| last.zxid).map_or(0, number) + 1;
        last.is_none_or(|last| last.start() < stop.start()).then(|| Tile::one(zxid, None, state))
    }
}
