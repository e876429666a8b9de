//! Takes a local snapshot once enough entries have been applied since the last snapshot.
//!
//! ```text
//! Ready saved ─ enough applied? ─→ backend batch committed ─→ .snap ─ file, directory synced ─→
//!   WAL record ─ synced ─→ old segments released ─→ in-memory log compacted
//! ```
//!
//! The server keeps working during these steps. The `.snap` file is durable before its WAL record is written, and the
//! record is durable before any older data is released.
//!
//! The entries just below the snapshot stay in memory for slow followers. The log is not compacted at all while a
//! snapshot is being sent, because the follower would then immediately need another snapshot.
//!
//! etcd can start a snapshot while the previous snapshot is still being saved. This server waits instead.
//!
//! Source: etcd release-3.4, `etcdserver/{server,storage}.go`.

use disk::{Disk, DiskError, Ticket};
use raft::{ConfState, Snapshot, Storage as _, StorageError};

use super::log_changes::{StorageCall, StorageMethod};
use super::running::{Running, save_failed};
use super::{Decision, Effects, Fatal, ServerConfig, ServerEvent};
use crate::release::Rule;
use crate::request::{LogRefusal, RequestId};
use crate::snap::{SaveFile, SnapName, release_databases};
use crate::wal::{SaveId, SnapshotMark};

/// The state of the last snapshot, and of the snapshot being saved.
#[derive(Debug, Clone, Default)]
pub(super) struct Snapshots {
    /// The last entry that the last snapshot covers.
    pub(super) index: u64,
    /// The configuration after the last applied entry.
    pub(super) conf_state: ConfState,
    /// The last snapshot whose WAL record is durable. A restart would load it.
    pub(super) saved: Option<SnapName>,
    /// The size of the entries that compactions have dropped from memory since the start or the last install.
    pub(super) dropped_bytes: u64,
    /// The size of the entries since then that the saved snapshot covers.
    covered_bytes: u64,
    /// Clients that have requested a snapshot.
    pub(super) wanted_by: Vec<RequestId>,
    /// The entry at which a client wants the next snapshot.
    pub(super) planned: Option<u64>,
    taking: Option<PendingSnapshot>,
}

/// A snapshot that is being saved.
#[derive(Debug, Clone)]
struct PendingSnapshot {
    snapshot: Snapshot,
    /// [`Snapshots::covered_bytes`] once it is saved.
    covered_bytes: u64,
    step: Step,
    /// The clients that requested this snapshot.
    clients: Vec<RequestId>,
}

#[derive(Debug, Clone)]
enum Step {
    /// Waiting for the backend to commit its batch.
    Database,
    File(SaveFile),
    Record {
        save: SaveId,
        file: String,
    },
}

impl Snapshots {
    /// The state after startup loaded `snapshot`, which may be empty.
    pub(super) fn after(snapshot: &raft::SnapshotMetadata) -> Self {
        let conf_state = snapshot.conf_state.clone();
        let saved = (snapshot.index > 0).then(|| name_of(snapshot));
        Self { index: snapshot.index, conf_state, saved, ..Self::default() }
    }

    /// Abandons a snapshot that has no WAL record yet, because a newer snapshot was installed.
    fn overtaken(&mut self) {
        let is_early = |taking: &mut PendingSnapshot| !matches!(taking.step, Step::Record { .. });
        let clients = self.taking.take_if(is_early).map(|taking| taking.clients);
        self.wanted_by.extend(clients.unwrap_or_default());
    }

    /// The index of the snapshot being saved, if any.
    pub(super) fn being_saved(&self) -> Option<u64> {
        self.taking.as_ref().map(|taking| taking.snapshot.metadata.index)
    }
}

impl Running {
    /// The entry that triggers the next snapshot. By default, more than `--snapshot-count` entries must follow the last.
    pub(super) fn next_snapshot(&self) -> u64 {
        let Snapshots { index, planned, .. } = self.snapshots;
        planned
            .filter(|planned| *planned > index)
            .unwrap_or(index.saturating_add(self.config.snapshot_count).saturating_add(1))
    }

    /// The size of all durable entries since the start or the last install.
    fn logged_bytes(&self) -> u64 {
        self.snapshots.dropped_bytes + self.node.storage().bytes_after(0)
    }

    /// The size of the durable entries after the saved snapshot. Some of them may be only in the WAL.
    pub(super) fn replay_bytes(&self) -> u64 {
        self.logged_bytes() - self.snapshots.covered_bytes
    }

    /// Whether a snapshot should begin.
    pub(super) fn is_snapshot_due(&self) -> bool {
        let is_wanted = !self.snapshots.wanted_by.is_empty();
        self.snapshots.taking.is_none()
            && (is_wanted || self.applier.applied().index >= self.next_snapshot())
    }

    /// Takes a snapshot if one is due. All applied entries must be in the WAL.
    pub(super) fn trigger_snapshot(
        &mut self,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        let applied = self.applier.applied();
        let since = applied.index - self.snapshots.index;
        let is_blocked = self.is_closing_batch() || self.saving.is_some();
        if !self.is_snapshot_due() || is_blocked {
            return Ok(());
        }
        let clients = std::mem::take(&mut self.snapshots.wanted_by);
        let unchanged = LogRefusal::Unchanged(self.snapshots.index);
        if since == 0 {
            self.log_answers(clients, Err(unchanged), effects);
            return Ok(());
        }
        self.snapshots.index = applied.index;
        self.applier.flush();
        // A client can ask for the file of the snapshot that is in memory already.
        let created = if self.snapshot_without_file() == Some(applied.index) {
            self.node.storage().snapshot()
        } else {
            self.create_snapshot(applied.index)
        };
        let snapshot = match created {
            Ok(snapshot) => snapshot,
            // A newer snapshot arrived from the leader.
            Err(StorageError::SnapOutOfDate) => {
                self.log_answers(clients, Err(unchanged), effects);
                return Ok(());
            }
            Err(error) => return Err(raft::Error::from(error).into()),
        };
        let covered_bytes = self.logged_bytes() - self.node.storage().bytes_after(applied.index);
        self.snapshots.taking =
            Some(PendingSnapshot { snapshot, covered_bytes, step: Step::Database, clients });
        self.close_batch(disk)?;
        let index = applied.index;
        let term = applied.term;
        effects.trace.push(ServerEvent::SnapshotTaken { index, term });
        Ok(())
    }

    /// Puts a snapshot of the last applied entry, `index`, into `MemoryStorage`.
    pub(super) fn create_snapshot(&mut self, index: u64) -> Result<Snapshot, StorageError> {
        let data = self.applier.cluster().v2().to_json();
        let conf_state = Some(self.snapshots.conf_state.clone());
        let previous = self.node.storage().snapshot().map_or(0, |snapshot| snapshot.metadata.index);
        let call = StorageCall::on(self.node.storage(), StorageMethod::CreateSnapshot { previous });
        let snapshot = self.node.storage_mut().create_snapshot(index, conf_state, data)?.clone();
        self.storage_call = Some(call);
        Ok(snapshot)
    }

    /// Writes the `.snap` file once the backend has committed its batch.
    pub(super) fn snapshot_committed(
        &mut self,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        let Some(PendingSnapshot { snapshot, step: step @ Step::Database, .. }) =
            &mut self.snapshots.taking
        else {
            return Ok(());
        };
        effects.decide(Decision::SnapshotFileBegun(name_of(&snapshot.metadata)));
        let file = SaveFile::snap(disk, &self.config.snap_dir(), snapshot);
        *step = Step::File(file.map_err(|error| not_saved(&error))?.with_bugs(self.config.bugs));
        Ok(())
    }

    /// Handles a completed fsync for the snapshot being saved.
    pub(super) fn snapshot_synced(
        &mut self,
        disk: &mut Disk,
        ticket: Ticket,
        effects: &mut Effects,
    ) -> Result<bool, Fatal> {
        let Some(PendingSnapshot { snapshot, step, .. }) = &mut self.snapshots.taking else {
            return Ok(false);
        };
        let Step::File(file) = step else { return Ok(false) };
        if !file.on_synced(disk, ticket).map_err(|error| not_saved(&error))? {
            return Ok(false);
        }
        if file.is_done() {
            effects.decide(Decision::SnapshotFileSaved(name_of(&snapshot.metadata)));
            let save = self.wal.save_snapshot(disk, &mark_of(&self.config, snapshot));
            let save = save.map_err(|error| save_failed(&error))?;
            *step = Step::Record { save, file: file.name().to_owned() };
        }
        Ok(true)
    }

    /// Releases older segments and compacts the log once the snapshot's WAL record is durable.
    pub(super) fn finish_snapshot(
        &mut self,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        let durable = self.wal.saved();
        let is_saved = |one: &mut PendingSnapshot| matches!(one.step, Step::Record { save, .. } if save <= durable);
        let Some(PendingSnapshot {
            snapshot,
            covered_bytes,
            step: Step::Record { file, .. },
            clients,
        }) = self.snapshots.taking.take_if(is_saved)
        else {
            return Ok(());
        };
        let index = snapshot.metadata.index;
        let name = Some(name_of(&snapshot.metadata));
        if name > self.snapshots.saved {
            self.snapshots.saved = name;
            self.snapshots.covered_bytes = covered_bytes;
        }
        effects.trace.push(ServerEvent::SnapshotSaved { file, index });
        self.log_answers(clients, Ok(index), effects);
        self.release(index, disk, effects)?;
        self.compact_log(index, None, effects)
    }

    /// Drops entries from memory, keeping the catch-up entries before `snapshot` for slow followers. `memory_snapshot`
    /// is the field of [`ServerEvent::LogCompacted`].
    pub(super) fn compact_log(
        &mut self,
        snapshot: u64,
        memory_snapshot: Option<u64>,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if self.transfers.are_under_way() {
            return Ok(());
        }
        let index = snapshot.saturating_sub(self.config.catch_up_entries).max(1);
        match self.compact_storage(index, memory_snapshot, effects) {
            Ok(()) | Err(StorageError::Compacted) => Ok(()),
            Err(error) => Err(raft::Error::from(error).into()),
        }
    }

    /// Releases the segments and removes the received databases that a restart no longer needs.
    pub(super) fn release(
        &mut self,
        index: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.wal.release_to(index);
        let removed = release_databases(disk, &self.config.snap_dir(), index);
        let removed = removed.map_err(|error| Fatal::of_disk("failed to release wal", &error))?;
        effects.trace.extend(removed.into_iter().map(|file| ServerEvent::OrphanRemoved { file }));
        Ok(())
    }

    /// A snapshot from the leader was installed.
    pub(super) fn snapshot_installed(&mut self, metadata: &raft::SnapshotMetadata) {
        self.snapshots.overtaken();
        self.snapshots.index = metadata.index;
        self.snapshots.saved = Some(name_of(metadata));
        self.snapshots.dropped_bytes = 0;
        self.snapshots.covered_bytes = 0;
        self.snapshots.conf_state = metadata.conf_state.clone();
    }
}

fn name_of(metadata: &raft::SnapshotMetadata) -> SnapName {
    SnapName { term: metadata.term, index: metadata.index }
}

/// The WAL record for a snapshot.
pub(super) fn mark_of(config: &ServerConfig, snapshot: &Snapshot) -> SnapshotMark {
    let raft::SnapshotMetadata { conf_state, index, term } = &snapshot.metadata;
    let has_members = config.version.has(Rule::SAVES_RAFT_STATE);
    SnapshotMark {
        index: *index,
        term: *term,
        conf_state: has_members.then(|| conf_state.clone().into()),
    }
}

pub(super) fn not_saved(error: &DiskError) -> Fatal {
    Fatal::of_disk("failed to save snapshot", error)
}
