//! Implements `--force-new-cluster`, which restarts a member as a single-member cluster after the others are lost.
//!
//! Entries above the commit index are discarded. The server then appends entries that remove all other members, and
//! treats them as committed without replicating them.
//!
//! From 3.5.22 and 3.6.1, the commit index is first raised to the database's consistent index. If the WAL ends before
//! that index, the removals are written after a gap: the server panics, and no later start can read its WAL. Releases
//! with [`Rule::FORCED_CLUSTER_CHECKS_WAL`] exit before they write.
//!
//! Source: etcd 3.4 and 3.5, `etcdserver/raft.go` (`restartAsStandaloneNode`); 3.6, `server/etcdserver/bootstrap.go`.

use bytes::Bytes;
use disk::Disk;
use ordered::Set;
use raft::{ConfChange, ConfChangeType, ConfState, Entry, EntryType, SnapshotMetadata};

use super::Fatal;
use crate::membership::{Member, join_context};
use crate::release::{Rule, Version};
use crate::wal::{Replay, Wal, WalError};

/// A member that starts with the flag.
pub(super) struct Forced<'a> {
    pub(super) own_id: u64,
    pub(super) version: Version,
    /// The snapshot after which the replayed log begins.
    pub(super) snapshot: &'a SnapshotMetadata,
}

impl Forced<'_> {
    /// Raises the commit index to the last entry that the database has applied, in the releases that do so.
    pub(super) fn keep_applied(&self, applied: u64, replay: &mut Replay) -> Result<(), Fatal> {
        if !self.version.has(Rule::FORCED_CLUSTER_KEEPS_APPLIED) {
            return Ok(());
        }
        let commit = replay.hard_state.commit.max(applied);
        let last = replay.entries.last().map_or(self.snapshot.index, |entry| entry.index);
        if commit > last && self.version.has(Rule::FORCED_CLUSTER_CHECKS_WAL) {
            return Err(Fatal::invalid(format!(
                "discovery failed: adjusted commit index {commit} exceeds the last WAL entry index {last}"
            )));
        }
        replay.hard_state.commit = commit;
        Ok(())
    }

    /// Rewrites the replayed log and appends the new entries to the WAL. They are durable once the WAL is idle.
    pub(super) fn leave_others(
        &self,
        replay: &mut Replay,
        wal: &mut Wal,
        disk: &mut Disk,
    ) -> Result<(), WalError> {
        let term = replay.hard_state.term;
        let commit = replay.hard_state.commit;
        replay.entries.retain(|entry| entry.index <= commit);
        let members = members(self.members_in_snapshot(), &replay.entries);
        let own = (!members.contains(&self.own_id)).then(|| joins(self.own_id));
        let others = members.iter().filter(|id| **id != self.own_id);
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
        replay.entries.extend(forced);
        // Without members to remove, this lowers a commit index that was raised beyond the WAL.
        if let Some(last) = replay.entries.last() {
            replay.hard_state.commit = last.index;
        }
        Ok(())
    }

    fn members_in_snapshot(&self) -> Set<u64> {
        let ConfState { voters, learners, .. } = &self.snapshot.conf_state;
        let drops_learners = self.version.has(Rule::FORCED_CLUSTER_DROPS_LEARNERS);
        voters.iter().chain(learners.iter().filter(|_| drops_learners)).copied().collect()
    }
}

/// Returns raft's panic if the removals were appended after a gap. Call it once they are durable.
pub(super) fn check_gap(own_id: u64, snapshot_index: u64, replay: &Replay) -> Result<(), Fatal> {
    // Upstream's `MemoryStorage` checks only the first index, and then counts the entries.
    let last = snapshot_index + replay.entries.len() as u64;
    let commit = replay.hard_state.commit;
    match replay.entries.first() {
        Some(first) if first.index > snapshot_index + 1 => Err(Fatal::invalid(format!(
            "missing log entry [last: {snapshot_index}, append at: {}]",
            first.index
        ))),
        _ if commit > last => Err(Fatal::invalid(format!(
            "{own_id:x} state.commit {commit} is out of range [{snapshot_index}, {last}]"
        ))),
        _ => Ok(()),
    }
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
