//! Builds the view of a server's in-memory raft log.

use ::etcd::mvcc::Store;
use ::etcd::server::{Dropped, DroppedBy as By, View};
use phrase::say;
use sim::engine::etcd::logged;
use sim::engine::etcd::wording::content;
use sim::view::{DroppedBy, DroppedView, EntryState, EntryView, Query, RaftView};

/// Builds the part of the view that the query selects.
pub(super) fn view(view: View<'_>, query: &Query) -> RaftView {
    let log = view.log();
    let shown = query.log.of((log.last_index + 1).saturating_sub(log.first_index));
    let picked = query.entry.unwrap_or(log.last_index);
    let state = |index| match index {
        _ if index <= log.applied => EntryState::Applied,
        _ if index <= log.committed => EntryState::Committed,
        _ if index < log.unstable_offset => EntryState::Appended,
        _ => EntryState::Unstable,
    };
    let entries = |range| {
        view.entries(range).into_iter().map(|entry| {
            let (number, name) = entry_type(entry.entry_type);
            let (kind, summary) = logged(number, Some(&entry.data));
            EntryView {
                index: entry.index,
                term: entry.term,
                kind: say!("{}: {}", name, kind),
                summary,
                content: content(&entry),
                bytes: entry.payload_size(),
                state: state(entry.index),
            }
        })
    };
    RaftView {
        sentinel_index: log.sentinel.index,
        sentinel_term: log.sentinel.term,
        first_index: log.first_index,
        last_index: log.last_index,
        committed: log.committed,
        applied: log.applied,
        consistent_index: view.store().map_or(0, Store::consistent_index),
        unstable_offset: log.unstable_offset,
        snapshot_index: log.snapshot,
        being_saved: log.being_saved,
        next_snapshot: log.next_snapshot,
        dropped: view.dropped().map(dropped),
        entry: entries(picked..picked + 1).next(),
        entries: entries(log.first_index + shown.start..log.first_index + shown.end).collect(),
    }
}

fn dropped(dropped: &Dropped) -> DroppedView {
    DroppedView {
        by: match dropped.by {
            By::Append => DroppedBy::Append,
            By::Compact => DroppedBy::Compact,
            By::Snapshot => DroppedBy::Snapshot,
        },
        first: dropped.first,
        last: dropped.last,
        entries: dropped.entries.iter().map(|entry| (entry.index, entry.term)).collect(),
    }
}

/// Returns the number and name of the type in `raftpb`.
fn entry_type(kind: raft::EntryType) -> (i32, &'static str) {
    match kind {
        raft::EntryType::Normal => (0, "EntryNormal"),
        raft::EntryType::ConfChange => (1, "EntryConfChange"),
        raft::EntryType::ConfChangeV2 => (2, "EntryConfChangeV2"),
    }
}
