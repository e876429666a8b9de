//! Describes where an etcd server keeps its log: in memory and in the WAL. [`revisions`] describes its keys.

use ::etcd::mvcc::backend::Busy;
use ::etcd::server::View;
use ::etcd::snap::{self, SnapName};
use ::etcd::wal::SegmentName;
use disk::{DirEntry, Disk};
use sim::engine::etcd::wording::content;
use sim::engine::etcd::{DATA_DIR, SNAP_DIR};
use sim::view::{
    Content, DiskLog, FileRole, Label, MemoryLog, Opened, Stage, StateView, StorageChange,
    StorageView, TileState, Transfer,
};

use super::{key_index, raft_log, revisions, snap_file, wal};
use crate::viewer::engine::Caches;
use crate::viewer::readers::{Readers, Row, Subject};

pub(crate) const READERS: Readers = Readers {
    view,
    fates: wal::fates,
    key_of_revision: |server, revision| {
        revisions::key_of(server.etcd().server().view().store()?.backend(), revision)
    },
    newest_key: |server| key_index::newest_key(server.etcd().server().view().store()?),
};

/// A larger snapshot file, which has v2 keys, is too slow to decode for every frame.
const SNAPSHOT_BYTES_MAX: u64 = 64 << 10;

fn view(caches: &mut Caches, subject: &Subject<'_>) -> StorageView {
    let (server, stage) =
        (subject.server.map(|server| server.etcd().server().view()), subject.stage());
    let mut read = |disk| {
        let log = caches.etcd.disk_log(subject, disk);
        DiskLog {
            next_snapshot: server.map(|server| server.log().next_snapshot),
            snapshot_metadata: log.snapshot.and_then(|index| snapshot_metadata(disk, index)),
            ..log
        }
    };
    let before = subject.startup.map(|(_, disk)| read(disk));
    let was_torn =
        before.iter().flat_map(|wal| &wal.damaged).any(|tile| tile.state == TileState::Torn);
    let is_defragmenting = server.and_then(View::store).and_then(|store| store.backend().busy())
        == Some(Busy::Defragmentation);
    let view = StorageView {
        log: server.map(|server| memory_log(subject, server)),
        wal: before.filter(|_| stage == Some(Stage::Load)).unwrap_or_else(|| read(subject.disk)),
        state: StateView::Revisions(Box::new(revisions::view(&mut caches.etcd, subject, server))),
        files: subject.files(shown_disk(subject), DATA_DIR, role),
        opened_snapshot: None,
        fsyncs: Vec::new(),
        transfer: is_defragmenting.then_some(Transfer::Defragment),
        changes: Vec::from_iter(
            (was_torn && stage == Some(Stage::Replay)).then_some(StorageChange::TornRecordCut),
        ),
        stage,
    };
    let disk = (shown_disk(subject), DATA_DIR);
    let opened_snapshot = caches.snapshot_file.open(
        subject,
        &view,
        disk,
        snap_file::split,
        etcd_fields::masking::mask_snap,
    );
    StorageView { opened_snapshot, ..view }
}

fn snapshot_metadata(disk: &Disk, index: u64) -> Option<(u64, usize)> {
    let is_it = |file: &DirEntry| {
        role(&file.name) == FileRole::Snapshot(index) && file.len <= SNAPSHOT_BYTES_MAX
    };
    let file = disk.list(SNAP_DIR).ok()?.into_iter().find(is_it)?;
    let bytes = disk.read_range(file.file, 0..file.len).ok()?;
    let metadata = snap::decode(&file.name, &bytes.into()).ok()?.metadata;
    Some((metadata.term, metadata.conf_state.voters.len() + metadata.conf_state.learners.len()))
}

/// The first stage of a startup shows the disk as the server has found it.
pub(super) fn shown_disk<'a>(subject: &Subject<'a>) -> &'a Disk {
    if let Some((Stage::Load, before)) = subject.startup { before } else { subject.disk }
}

pub(super) fn role(name: &str) -> FileRole {
    match name.rsplit_once('.') {
        _ if name == "db" => FileRole::Database,
        _ if SegmentName::parse(name).is_some() => FileRole::Log,
        _ if name.starts_with("db.tmp") || name.starts_with("tmp") => FileRole::NextDatabase,
        Some((_, "db")) => FileRole::NextDatabase,
        Some(("0" | "1", "tmp")) => FileRole::NextLog,
        Some((_, "broken")) => FileRole::Broken,
        _ => SnapName::parse(name).map_or(FileRole::Other, |name| FileRole::Snapshot(name.index)),
    }
}

/// Returns the label of an entry's tile. The picture has no place for leases, so their entries stay in the runs.
pub(super) fn label(content: Content) -> Option<Label> {
    match content {
        Content::Command(Label::Other(text)) if text.starts_with("lease") => None,
        Content::Command(label) => Some(label),
        Content::Empty | Content::Internal => None,
    }
}

fn memory_log(subject: &Subject<'_>, server: View<'_>) -> MemoryLog {
    let log = server.log();
    let sentinel = log.sentinel.index;
    let (last, applied) = match subject.stage() {
        Some(Stage::Load) => (sentinel, None),
        Some(Stage::Replay | Stage::Rebuild) => (log.last_index, Some(sentinel)),
        Some(Stage::Apply) | None => (log.last_index, Some(log.applied)),
    };
    let committed = applied.and(Some(log.committed));
    let mut row = Row::selecting(subject.query.entry).marking(applied.into_iter().chain(committed));
    let index = |number: usize| log.first_index + number as u64;
    let read = |number| label(content(server.entries(index(number)..index(number + 1)).first()?));
    let [stable, all] = [log.unstable_offset.min(last + 1), last + 1]
        .map(|end| usize::try_from(end.saturating_sub(log.first_index)).expect("it is in memory"));
    row.prepend_all(stable..all, TileState::Unsynced, &index, &read);
    row.prepend_all(0..stable, TileState::Plain, &index, &read);
    let opened = subject.server.filter(|_| subject.query.opened == Some(Opened::MemoryLog));
    MemoryLog {
        sentinel: Some(sentinel),
        entries: row.tiles(),
        committed,
        applied,
        gauge: subject.gauge(subject.levels.log, last.saturating_sub(sentinel)),
        buffer: Vec::new(),
        raft: opened.and_then(|server| raft_log::view(subject, server.etcd())).map(Box::new),
    }
}
