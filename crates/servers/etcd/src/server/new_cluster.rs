//! Implements `--force-new-cluster`, which restarts a member as a single-member cluster after the others are lost.
//!
//! Entries above the WAL's commit index are discarded. The server then appends entries that remove all other members,
//! and treats them as committed without replicating them.
//!
//! Source: etcd release-3.4, `etcdserver/raft.go` (`restartAsStandaloneNode`).

use bytes::Bytes;
use disk::Disk;
use ordered::Set;
use raft::{ConfChange, ConfChangeType, Entry, EntryType};

use crate::membership::{Member, join_context};
use crate::wal::{Replay, Wal, WalError};

/// Rewrites the replayed log and appends the new entries to the WAL. They are durable once the WAL is idle.
pub(super) fn leave_others(
    own_id: u64,
    in_snapshot: Set<u64>,
    replay: &mut Replay,
    wal: &mut Wal,
    disk: &mut Disk,
) -> Result<(), WalError> {
    let (term, commit) = (replay.hard_state.term, replay.hard_state.commit);
    replay.entries.retain(|entry| entry.index <= commit);
    let members = members(in_snapshot, &replay.entries);
    let own = (!members.contains(&own_id)).then(|| joins(own_id));
    let others = members.iter().filter(|id| **id != own_id);
    let leaves = |id: &u64| ConfChange {
        change_type: ConfChangeType::RemoveNode,
        node_id: *id,
        ..ConfChange::default()
    };
    // Add this member first, because the cluster must always have a voter.
    let changes = own.into_iter().chain(others.map(leaves));
    let entry = |(index, change): (u64, ConfChange)| Entry {
        data: change.encode(),
        term,
        index,
        entry_type: EntryType::ConfChange,
    };
    let forced: Vec<Entry> = (commit + 1..).zip(changes).map(entry).collect();
    wal.save(disk, &forced, None)?;
    replay.hard_state.commit += forced.len() as u64;
    replay.entries.extend(forced);
    Ok(())
}

/// The IDs of the members after these entries.
fn members(mut ids: Set<u64>, entries: &[Entry]) -> Set<u64> {
    let changes = entries.iter().filter(|entry| entry.entry_type == EntryType::ConfChange);
    for change in changes.filter_map(|entry| ConfChange::decode(&entry.data).ok()) {
        match change.change_type {
            ConfChangeType::AddNode | ConfChangeType::AddLearnerNode => {
                ids.insert(change.node_id);
            }
            ConfChangeType::RemoveNode => {
                ids.remove(&change.node_id);
            }
            ConfChangeType::UpdateNode => {}
        }
    }
    ids
}

fn joins(id: u64) -> ConfChange {
    let peer_urls = ["http://localhost:2380", "http://localhost:7001"].map(str::to_owned).into();
    let context = Bytes::from(join_context(&Member { id, peer_urls, ..Member::default() }));
    ConfChange { node_id: id, context, ..ConfChange::default() }
}
