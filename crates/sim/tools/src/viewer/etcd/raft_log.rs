//! Builds the view of an opened Raft log, from the server's `MemoryStorage` and its record of the last call.

use ::etcd::server::{self, Dropped, StorageCall, View};
use phrase::say;
use raft::{Entry, MemoryStorage, Storage as _, StorageError};
use sim::engine::etcd::wording::content;
use sim::engine::etcd::{Server, logged};
use sim::view::{
    DroppedBy, DroppedView, EntryState, EntryView, Ents, Lookup, LookupError, RaftView, Slot,
    SnapshotMetadata, Stage, StorageMethod, Unstable,
};

use crate::viewer::readers::Subject;

/// The number of newest entries in the view, which is as many as a wide screen shows.
const NEWEST: u64 = 12;
/// The number of entries on each side of any other index that matters.
const NEIGHBORS: u64 = 4;
/// The most unstable entries in the view.
const UNSTABLE: u64 = 2;

pub(super) fn view(subject: &Subject<'_>, server: &Server) -> Option<RaftView> {
    let (view, selected) = (server.server().view(), subject.query.entry);
    let storage = view.storage()?;
    if subject.stage() == Some(Stage::Load) {
        let loaded = with_only_snapshot(storage)?;
        let arrays = arrays(&loaded, StorageCall::of_startup(&loaded), None, selected);
        let unstable = Unstable { offset: arrays.ents.last_index + 1, ..Unstable::default() };
        let snapshot = snapshot(server, &loaded);
        let saved_snapshot = loaded.sentinel().index;
        return Some(RaftView { unstable, snapshot, saved_snapshot, ..arrays });
    }
    let overwritten = Some(view.log().unstable_offset).filter(|at| storage.term(*at).is_ok());
    Some(RaftView {
        unstable: unstable(view),
        hard_state: Some((view.term(), server.node_of(view.vote()))),
        snapshot: snapshot(server, storage),
        saved_snapshot: view.log().snapshot,
        memory_snapshot: view.log().memory_snapshot,
        entry: selected.and_then(|index| entry(view, index)),
        ..arrays(storage, view.storage_call(), view.dropped(), selected.or(overwritten))
    })
}

/// Repeats the first step of a startup, which has not read the WAL yet.
fn with_only_snapshot(storage: &MemoryStorage) -> Option<MemoryStorage> {
    let (mut loaded, snapshot) = (MemoryStorage::new(), storage.snapshot().ok()?);
    if !snapshot.is_empty() {
        loaded.apply_snapshot(snapshot).ok()?;
    }
    Some(loaded)
}

/// Describes `ents` now and before the last call.
fn arrays(
    storage: &MemoryStorage,
    call: Option<StorageCall>,
    dropped: Option<&Dropped>,
    selected: Option<u64>,
) -> RaftView {
    let (sentinel, last_index) = (storage.sentinel(), storage.last_index().unwrap_or_default());
    let indexes = indexes(storage, call, selected);
    let read = |index: &u64| {
        storage.entries(*index, index.checked_add(1)?, u64::MAX).ok()?.first().map(slot)
    };
    let entries = indexes.iter().filter_map(read).collect();
    let ents = Ents { sentinel: (sentinel.index, sentinel.term), last_index, entries };
    RaftView {
        change: call.map(|call| (method(call.method), before(call, &ents, dropped))),
        dropped: dropped.map(dropped_view),
        lookups: indexes.iter().map(|index| lookup(storage, *index)).collect(),
        ents,
        ..RaftView::default()
    }
}

/// Lists the indexes that the picture may draw, in ascending order.
fn indexes(storage: &MemoryStorage, call: Option<StorageCall>, selected: Option<u64>) -> Vec<u64> {
    let last = storage.last_index().unwrap_or_default();
    let mut centers = vec![storage.sentinel().index, last];
    centers.extend(selected);
    if let Some(call) = call {
        centers.extend([call.sentinel.index, call.last_index]);
        match call.method {
            server::StorageMethod::Append { first } => centers.push(first),
            server::StorageMethod::CreateSnapshot { .. } => {
                centers.extend(storage.snapshot().map(|snapshot| snapshot.metadata.index));
            }
            server::StorageMethod::Compact | server::StorageMethod::ApplySnapshot => {}
        }
    }
    let around = |center: u64| center.saturating_sub(NEIGHBORS)..=center.saturating_add(NEIGHBORS);
    let mut indexes: Vec<u64> =
        centers.into_iter().flat_map(around).chain(last.saturating_sub(NEWEST)..=last).collect();
    indexes.sort_unstable();
    indexes.dedup();
    indexes
}

/// Rebuilds the array before a call, from the entries that it has kept and those that the server remembers.
fn before(call: StorageCall, after: &Ents, dropped: Option<&Dropped>) -> Ents {
    let (kept_below, by) = match call.method {
        server::StorageMethod::Append { first } => {
            (first, (first <= call.last_index).then_some(server::DroppedBy::Append))
        }
        server::StorageMethod::Compact => (u64::MAX, Some(server::DroppedBy::Compact)),
        server::StorageMethod::CreateSnapshot { .. } => (u64::MAX, None),
        server::StorageMethod::ApplySnapshot => (0, Some(server::DroppedBy::Snapshot)),
    };
    // The server notes an overwrite before its fsync, so that note may be about the next call.
    let is_own = |dropped: &&Dropped| {
        Some(dropped.by) == by
            && (dropped.by != server::DroppedBy::Append
                || (dropped.first, dropped.last) == (kept_below, call.last_index))
    };
    let old = dropped.filter(is_own).into_iter().flat_map(|dropped| &dropped.entries);
    let kept = after.entries.iter().filter(|entry| entry.index < kept_below).cloned();
    let mut entries: Vec<Slot> = old.map(slot).chain(kept).collect();
    entries.retain(|entry| (call.sentinel.index + 1..=call.last_index).contains(&entry.index));
    ordered::sort_by_key(&mut entries, |entry| entry.index);
    let sentinel = (call.sentinel.index, call.sentinel.term);
    Ents { sentinel, last_index: call.last_index, entries }
}

fn slot(entry: &Entry) -> Slot {
    Slot { index: entry.index, term: entry.term, content: content(entry) }
}

fn lookup(storage: &MemoryStorage, index: u64) -> Lookup {
    let error = |error| match error {
        StorageError::Compacted => LookupError::Compacted,
        StorageError::Broken(_) => LookupError::OutOfBounds,
        StorageError::Unavailable
        | StorageError::SnapOutOfDate
        | StorageError::SnapshotTemporarilyUnavailable => LookupError::Unavailable,
    };
    let entries = storage.entries(index, index.saturating_add(1), u64::MAX);
    Lookup {
        index,
        term: storage.term(index).map_err(error),
        entries: entries.map(drop).map_err(error),
    }
}

fn unstable(view: View<'_>) -> Unstable {
    let log = view.log();
    let offset = log.unstable_offset;
    Unstable {
        offset,
        length: (log.last_index + 1).saturating_sub(offset),
        entries: view.entries(offset..offset + UNSTABLE).iter().map(slot).collect(),
        snapshot: (log.sentinel != view.stored_sentinel()).then_some(log.sentinel.index),
    }
}

fn snapshot(server: &Server, storage: &MemoryStorage) -> Option<SnapshotMetadata> {
    let metadata = storage.snapshot().ok().filter(|snapshot| !snapshot.is_empty())?.metadata;
    let mut voters: Vec<_> =
        metadata.conf_state.voters.iter().map(|id| server.node_of(*id)).collect();
    ordered::sort_by_key(&mut voters, |voter| *voter);
    Some(SnapshotMetadata { index: metadata.index, term: metadata.term, voters })
}

fn entry(view: View<'_>, index: u64) -> Option<EntryView> {
    let (log, entry) = (view.log(), view.entries(index..index.checked_add(1)?).pop()?);
    let state = match index {
        _ if index <= log.applied => EntryState::Applied,
        _ if index <= log.committed => EntryState::Committed,
        _ if index < log.unstable_offset => EntryState::Appended,
        _ => EntryState::Unstable,
    };
    let (number, name) = entry_type(entry.entry_type);
    let (kind, summary) = logged(number, Some(&entry.data));
    Some(EntryView {
        index,
        term: entry.term,
        kind: say!("{}: {}", name, kind),
        summary,
        bytes: entry.payload_size(),
        state,
    })
}

fn method(method: server::StorageMethod) -> StorageMethod {
    match method {
        server::StorageMethod::Append { first } => StorageMethod::Append(first),
        server::StorageMethod::Compact => StorageMethod::Compact,
        server::StorageMethod::CreateSnapshot { previous } => {
            StorageMethod::CreateSnapshot(previous)
        }
        server::StorageMethod::ApplySnapshot => StorageMethod::ApplySnapshot,
    }
}

fn dropped_view(dropped: &Dropped) -> DroppedView {
    let by = match dropped.by {
        server::DroppedBy::Append => DroppedBy::Append,
        server::DroppedBy::Compact => DroppedBy::Compact,
        server::DroppedBy::Snapshot => DroppedBy::Snapshot,
    };
    DroppedView { by, first: dropped.first, last: dropped.last }
}

/// Returns the number and name of the type in `raftpb`.
fn entry_type(kind: raft::EntryType) -> (i32, &'static str) {
    match kind {
        raft::EntryType::Normal => (0, "EntryNormal"),
        raft::EntryType::ConfChange => (1, "EntryConfChange"),
        raft::EntryType::ConfChangeV2 => (2, "EntryConfChangeV2"),
    }
}
