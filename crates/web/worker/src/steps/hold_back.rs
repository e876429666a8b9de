//! Takes out of a view what the later stages of the same event do, with the help of the view before that event.

use sim::view::{
    Entries, EntryRun, EntryState, Inside, LogFile, LogView, Picture, Stage, StateView,
    StorageView, View,
};

/// Replaces the parts of a view that a later stage changes.
pub(crate) fn hold_back(view: &mut View, before: View, picture: Picture) {
    view.annotations.values = before.annotations.values;
    if matches!(picture, Picture::BeforeWrite | Picture::Buffered) {
        for (log, before) in view.logs.iter_mut().zip(before.logs) {
            log.disk = before.disk;
        }
    }
    let listed = before.server.map(|server| server.inside);
    let Some((storage, before)) = view.storage.as_mut().zip(before.storage) else { return };
    if picture == Picture::BeforeMeta {
        return hold_back_meta(&mut storage.state, before.state);
    }
    match (view.server.as_mut().map(|server| &mut server.inside), listed) {
        (Some(Inside::Etcd(now)), Some(Inside::Etcd(before))) => now.store = before.store,
        (Some(Inside::Zookeeper(now)), Some(Inside::Zookeeper(before))) => now.tree = before.tree,
        _ => {}
    }
    if let Some((log, before)) = storage.log.as_mut().zip(before.log.as_ref()) {
        log.applied = before.applied;
        let selected = log.raft.as_mut().and_then(|raft| raft.entry.as_mut());
        if let Some(entry) = selected
            && entry.state == EntryState::Applied
            && Some(entry.index) > before.applied
        {
            entry.state = EntryState::Committed;
        }
    }
    if picture == Picture::Buffered {
        hold_back_flush(storage, &before);
    } else if picture == Picture::BeforeWrite {
        (storage.wal, storage.files) = (before.wal, before.files);
    }
    (storage.state, storage.transfer) = (before.state, None);
}

/// Shows a starting server's memory at a stage: first only its snapshot, and then the entries that follow it on the disk.
pub(crate) fn hold_back_startup(log: &mut LogView, stage: Stage) {
    let (snapshot, _) = log.disk.base;
    let replayed = log.disk.runs.iter().filter(|run| stage != Stage::Load && run.last > snapshot);
    let runs = replayed.map(|run| EntryRun { first: run.first.max(snapshot + 1), ..*run });
    if stage == Stage::Load || log.memory.is_none() {
        log.memory = Some(Entries { base: log.disk.base, runs: runs.collect() });
    }
    if stage == Stage::Load {
        log.committed = log.committed.min(snapshot);
    }
}

/// Puts the event's new transactions back into the buffer. A new file stays, because `append` writes its header at
/// once.
fn hold_back_flush(storage: &mut StorageView, before: &StorageView) {
    let after = std::mem::replace(&mut storage.wal, before.wal.clone());
    let written = before.wal.unsynced.last().or(before.wal.synced.last()).map(|tile| tile.last);
    if let Some(log) = &mut storage.log {
        log.buffer = after.unsynced.into_iter().filter(|tile| Some(tile.first) > written).collect();
    }
    let with_only_header = |file: LogFile| LogFile {
        used_bytes: file.starts.get(1).copied().unwrap_or(file.used_bytes),
        records: 1,
        entries: Vec::new(),
        starts: vec![0],
        slices: Vec::new(),
        ..file
    };
    let new_files = after.files.into_iter().skip(before.wal.files.len());
    storage.wal.files.extend(new_files.map(with_only_header));
}

/// The event that ends the fsync of a commit's pages also writes its meta page.
fn hold_back_meta(state: &mut StateView, before: StateView) {
    let (StateView::Revisions(state), StateView::Revisions(before)) = (state, before) else {
        return;
    };
    let Some((tree, before)) = state.tree.as_mut().zip(before.tree) else { return };
    tree.metas = before.metas;
    for (cell, old) in tree.file.cells.iter_mut().zip(before.file.cells).take(2) {
        *cell = old.min(*cell);
    }
    if tree.opened.as_ref().is_some_and(|page| page.id < 2) {
        tree.opened = before.opened;
    }
}
