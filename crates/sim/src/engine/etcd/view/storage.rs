//! Describes where an etcd server keeps its log: in memory and in the WAL. [`revisions`] describes its keys.

use ::etcd::mvcc::backend::Busy;
use ::etcd::server::View;

use super::revisions;
use crate::engine::Caches;
use crate::engine::storage::{Subject, unsynced_after};
use crate::view::{MemoryLog, Stage, StateView, StorageChange, StorageView, TileState, Transfer};

pub(crate) fn storage(caches: &mut Caches, subject: &Subject<'_>) -> StorageView {
    let server = subject.server.map(|server| server.etcd().server().view());
    let stage = subject.startup.map(|(stage, _)| stage);
    let before = subject.startup.map(|(_, disk)| caches.etcd.disk_log(subject, disk));
    let was_torn = before
        .as_ref()
        .and_then(|wal| wal.damaged)
        .is_some_and(|tile| tile.state == TileState::Torn);
    let is_defragmenting = server.and_then(View::store).and_then(|store| store.backend().busy())
        == Some(Busy::Defragmentation);
    StorageView {
        log: server.map(|server| memory_log(subject, server, stage)),
        wal: before
            .filter(|_| stage == Some(Stage::Load))
            .unwrap_or_else(|| caches.etcd.disk_log(subject, subject.disk)),
        state: StateView::Revisions(revisions::view(&mut caches.etcd.rows, subject, server)),
        transfer: is_defragmenting.then_some(Transfer::Defragment),
        changes: Vec::from_iter(
            (was_torn && stage == Some(Stage::Replay)).then_some(StorageChange::TornRecordCut),
        ),
        stages: Vec::new(),
        stage,
    }
}

fn memory_log(subject: &Subject<'_>, server: View<'_>, stage: Option<Stage>) -> MemoryLog {
    let log = server.log();
    let sentinel = log.sentinel.index;
    let applied = match stage {
        Some(Stage::Load) => return MemoryLog { sentinel: Some(sentinel), ..MemoryLog::default() },
        Some(Stage::Replay | Stage::Rebuild) => sentinel,
        Some(Stage::Apply) | None => log.applied,
    };
    let stable = log.unstable_offset.saturating_sub(1);
    let row = subject.log_row(&[applied, log.committed, stable]);
    let mut entries = unsynced_after(stable, row.with(log.first_index..=log.last_index));
    subject.name_entries(&mut entries, |index| server.term_at(index));
    MemoryLog {
        sentinel: Some(sentinel),
        entries,
        committed: Some(log.committed),
        applied: Some(applied),
    }
}
