//! Starts a replica from its disk: the newest snapshot, and then the committed entries after it.

use raft::{ConfState, HardState, MemoryStorage, RawNode, Snapshot, Storage as _, StorageError};

use super::directory;
use super::identity::random_nonce;
use super::peers::Peers;
use super::ready::Snapshots;
use super::requests::Requests;
use super::state::Standing;
use super::{Node, Replica, broken};
use crate::{Disk, ElectionTimeouts, Error, Output, Recovered, ReplicaConfig, StateMachine};

impl<M: StateMachine> Replica<M> {
    /// Recovers the replica in a directory. The directory has a [`Wal`](crate::Wal), and the files `id` and
    /// `replica.state`. **It never starts a cluster:** in an empty directory, the replica waits for a leader that has
    /// it as a member. A new cluster needs [`Replica::found`].
    ///
    /// Pass `machine` in its initial state, or as it was opened from the disk. The call restores the last snapshot, and
    /// then applies the commands that this replica knew to be committed.
    /// The only voter of a cluster is its leader at once.
    ///
    /// If the log is gone or damaged, the replica keeps what is intact, and [catches up](Replica::is_catching_up) with
    /// a leader. The only voter has no leader to ask, so it returns [`Error::Damaged`] until you call
    /// [`Wal::repair`](crate::Wal::repair). So does a damaged log without an intact `replica.state`, and a log that
    /// is behind its state machine.
    pub fn open(
        disk: &mut Disk,
        directory: &str,
        config: &ReplicaConfig,
        mut machine: M,
    ) -> Result<Replica<M>, Error> {
        config.check()?;
        let (wal, recovered, state_file) =
            disk.undo_on_error(|disk| directory::open(disk, directory, config, &machine))?;
        let state = state_file.saved();
        let Recovered { snapshot, entries, hard_state, repairs } = recovered;
        let stored = machine.applied_index();
        if state.standing == Standing::Current && stored > hard_state.commit {
            let commit = hard_state.commit;
            let detail =
                format!("the state machine has entry {stored}, but only {commit} are committed");
            return Err(Error::damaged(directory, detail));
        }
        let mut snapshots = Snapshots::every(config.snapshot_bytes);
        let mut storage = if let Some(snapshot) = snapshot {
            // A power cut may have kept the leader's snapshot from replacing a state that is not from this cluster.
            let may_be_foreign = matches!(state.standing, Standing::CatchingUp(_));
            if stored < snapshot.metadata.index || may_be_foreign {
                machine.restore(disk, &snapshot.data)?;
            }
            snapshots.note(&snapshot);
            storage_of(snapshot, hard_state).map_err(broken)?
        } else {
            // The log is empty, or another program has written it.
            let members = ConfState::of_voters(config.initial_members.clone());
            let mut storage = MemoryStorage::with_conf_state(members);
            storage.set_hard_state(hard_state);
            storage
        };
        storage.append(entries).map_err(broken)?;
        let mut replica = Replica {
            node: new_node(config, storage)?,
            config: config.clone(),
            nonce: config.nonce.unwrap_or_else(random_nonce),
            wal,
            state,
            state_file,
            machine,
            peers: Peers::default(),
            requests: Requests::default(),
            transfer: None,
            output: Output::default(),
            applied: snapshots.index,
            last_index_at_change: 0,
            snapshots,
            repairs,
            has_failed: false,
            #[cfg(test)]
            bug: None,
        };
        replica.drain(disk)?;
        if replica.is_alone() {
            replica.input(RawNode::campaign)?;
            replica.drain(disk)?;
        }
        Ok(replica)
    }
}

fn storage_of(snapshot: Snapshot, hard_state: HardState) -> Result<MemoryStorage, StorageError> {
    let mut storage = MemoryStorage::new();
    storage.apply_snapshot(snapshot)?;
    storage.set_hard_state(hard_state);
    Ok(storage)
}

/// The state machine must have applied the storage's snapshot.
fn new_node(config: &ReplicaConfig, storage: MemoryStorage) -> Result<Node, Error> {
    let applied = storage.first_index().map_err(broken)? - 1;
    RawNode::new(config.for_raft(applied), storage, ElectionTimeouts::new(config.id))
        .map_err(broken)
}
