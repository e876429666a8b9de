//! Handles Raft's `Ready` in the order that a power cut cannot break.
//!
//! ```text
//! save the snapshot → save the entries and the commit index → restore → apply → take a snapshot
//!                   → save the standing and the log's end → release the output
//! ```
//!
//! The log is therefore never behind the state machine, or behind anything that the replica has sent or answered.

use raft::{AnyConfChange, Entry, EntryType, Ready, Snapshot};

use super::state::State;
use super::{Replica, broken};
use crate::api::error::require;
use crate::{Disk, Error, Event, Output, StateMachine};

/// About what the WAL adds to a command: its record, and the hard state that commits it.
const ENTRY_OVERHEAD_BYTES: u64 = 64;

/// Decides when to take a snapshot. Waiting until the log is as large as the last snapshot keeps the cost of a command
/// independent of the size of the state.
#[derive(Debug, Default)]
pub(super) struct Snapshots {
    is_requested: bool,
    /// Whether the next compaction keeps no applied entry.
    pub(super) drops_all: bool,
    pub(super) index: u64,
    log_bytes_min: u64,
    bytes: u64,
    log_bytes: u64,
}

impl Snapshots {
    pub(super) fn every(log_bytes_min: u64) -> Snapshots {
        Snapshots { log_bytes_min, ..Snapshots::default() }
    }

    pub(super) fn note(&mut self, snapshot: &Snapshot) {
        (self.index, self.bytes) = (snapshot.metadata.index, snapshot.data.len() as u64);
        self.log_bytes = 0;
    }

    fn take_due(&mut self, applied: u64) -> bool {
        let is_large = self.log_bytes >= self.log_bytes_min.max(self.bytes);
        (std::mem::take(&mut self.is_requested) || self.drops_all || is_large)
            && applied > self.index
    }
}

impl<M: StateMachine> Replica<M> {
    /// Saves and applies what the inputs since the last call require, and returns what to send and to answer.
    ///
    /// After an error of the state machine or the disk, or a call with another disk, each call returns [`Error::Closed`].
    /// Open the replica again.
    /// On the disk of an `IndexedDb`, this call returns [`Error::Invalid`]: use `work_and_flush`.
    pub fn work(&mut self, disk: &mut Disk) -> Result<Output<M::Response>, Error> {
        require(!disk.needs_flush, "the disk is in IndexedDB: use work_and_flush")?;
        let worked = self.drain(disk);
        #[cfg(test)]
        let worked = self.hide_failure(worked);
        worked?;
        Ok(std::mem::take(&mut self.output))
    }

    /// Like [`Replica::work`], and returns only after [`IndexedDb::flush`](crate::IndexedDb::flush). It needs the feature
    /// `indexed-db`.
    ///
    /// If the flush fails or the future is dropped, the events wait for the next successful call, and the messages are
    /// lost. Until then, [`Replica::machine`] can show commands that a reload would lose.
    ///
    /// ```
    /// # async fn example() -> Result<(), quorarium_core::Error> {
    /// use quorarium_core::{Change, Event, IndexedDb, Replica, ReplicaConfig, Store};
    ///
    /// let mut db = IndexedDb::open("replica-1").await?;
    /// let store = Store::open(db.disk(), "/db")?;
    /// // An earlier visit has called `Replica::found`.
    /// let mut replica = Replica::open(db.disk(), "/log", &ReplicaConfig::new(1, &[1]), store)?;
    /// replica.propose(Store::write_command(&[Change::put("greeting", "hello")]))?;
    /// let output = replica.work_and_flush(&mut db).await?;
    /// assert!(matches!(output.events[..], [Event::Applied(..)]));
    /// # Ok(()) }
    /// ```
    #[cfg(all(feature = "indexed-db", target_arch = "wasm32"))]
    pub async fn work_and_flush(
        &mut self,
        db: &mut crate::IndexedDb,
    ) -> Result<Output<M::Response>, Error> {
        self.drain(db.disk())?;
        // A full quota must not let heartbeats pile up.
        let messages = std::mem::take(&mut self.output.messages);
        db.flush().await?;
        Ok(Output { messages, events: std::mem::take(&mut self.output.events) })
    }

    /// Handles each `Ready`, and leaves the results in `output`.
    pub(super) fn drain(&mut self, disk: &mut Disk) -> Result<(), Error> {
        self.check_running()?;
        // It stays set after an error, or after a panic of the state machine.
        self.has_failed = true;
        // Even without a `Ready`, a replica must notice that its disk has crashed.
        self.wal.save(disk, &[], None)?;
        while self.node.has_ready() || self.advance_promotions()? {
            let ready = self.node.ready().map_err(broken)?;
            self.handle(disk, &ready)?;
            self.node.advance().map_err(broken)?;
            self.state.identity.is_final |= self.has_own_commit();
            self.end_founding();
            self.finish_catching_up();
            ready.messages.into_iter().try_for_each(|message| self.send(message))?;
        }
        self.finish_catching_up();
        self.snapshot_and_compact(disk)?;
        self.admit_replicas()?;
        self.save_state(disk)?;
        while let Some(request) = self.requests.take_read(self.applied) {
            self.output.events.push(Event::Readable(request));
        }
        self.interrupt_requests();
        self.end_transfer();
        self.has_failed = false;
        Ok(())
    }

    fn handle(&mut self, disk: &mut Disk, ready: &Ready) -> Result<(), Error> {
        #[cfg(test)]
        self.act_too_early(disk, ready)?;
        if self.state.identity.cluster == 0 && self.leading_term().is_some() {
            self.state.identity.cluster = self.nonce;
        }
        self.save_state_ahead_of_log(disk)?;
        if let Some(snapshot) = &ready.snapshot {
            self.wal.save_snapshot(disk, snapshot)?;
            self.node.storage_mut().apply_snapshot(snapshot.clone()).map_err(broken)?;
        }
        self.wal.save(disk, &ready.entries, ready.hard_state)?;
        // Raft reads the hard state only at a start, which takes it from the WAL.
        self.node.storage_mut().append(&ready.entries).map_err(broken)?;
        if let Some(snapshot) = &ready.snapshot {
            self.machine.restore(disk, &snapshot.data)?;
            self.snapshots.note(snapshot);
            self.applied = snapshot.metadata.index;
        }
        self.apply(disk, &ready.committed_entries)?;
        ready.read_states.iter().for_each(|read| self.requests.confirm_read(read));
        Ok(())
    }

    pub(super) fn apply(&mut self, disk: &mut Disk, entries: &[Entry]) -> Result<(), Error> {
        let stored = self.machine.applied_index();
        let is_command = |entry: &Entry| {
            entry.entry_type == EntryType::Normal && !entry.data.is_empty() && entry.index > stored
        };
        // The state machine does not depend on the members, so its commands need not wait for their changes.
        let commands = entries.iter().filter(|entry| is_command(entry));
        let commands: Vec<_> = commands.map(|entry| (entry.index, entry.data.clone())).collect();
        let mut responses = Vec::new();
        if !commands.is_empty() {
            responses = self.machine.apply_batch(disk, &commands)?;
            assert_eq!(responses.len(), commands.len(), "apply_batch responds to each command");
        }
        let mut responses = responses.into_iter();
        for entry in entries {
            let request = self.requests.take_proposal(entry);
            if entry.entry_type != EntryType::Normal {
                self.apply_change(entry)?;
                self.output.events.extend(request.map(Event::MembersChanged));
            } else if is_command(entry) {
                let applied = request.zip(responses.next());
                self.output.events.extend(applied.map(|(request, it)| Event::Applied(request, it)));
            } else {
                // The last step of a promotion is an empty entry.
                self.output.events.extend(request.map(Event::MembersChanged));
            }
            self.snapshots.log_bytes += entry.data.len() as u64 + ENTRY_OVERHEAD_BYTES;
            self.applied = entry.index;
        }
        Ok(())
    }

    fn apply_change(&mut self, entry: &Entry) -> Result<(), Error> {
        let before = self.members();
        let change = AnyConfChange::of_entry(entry).map_err(broken)?;
        let members = self.node.apply_conf_change(change).map_err(broken)?;
        self.last_index_at_change = self.node.log().last_index();
        // A new member accepts only a snapshot that lists it.
        self.snapshots.is_requested |= members != before;
        self.peers.retain(|id| self.node.progress(id).is_some());
        // Raft confirms a read only on a heartbeat's response, and the only voter may never get another.
        if members.voters == [self.id()] && self.has_own_commit() {
            self.requests.confirm_all_reads(self.node.log().committed());
        }
        Ok(())
    }

    /// The entries since the snapshot before stay in memory, so that a slightly slow follower needs no snapshot.
    fn snapshot_and_compact(&mut self, disk: &mut Disk) -> Result<(), Error> {
        let mut dropped = 0;
        if self.snapshots.take_due(self.applied) {
            // The entries do not name the initial members, so a new member must never start from entry 1.
            dropped = self.snapshots.index.max(1);
            let (members, data) = (Some(self.members()), self.machine.snapshot());
            let snapshot = self
                .node
                .storage_mut()
                .create_snapshot(self.applied, members, data)
                .map_err(broken)?;
            self.wal.save_snapshot(disk, snapshot)?;
            self.snapshots.note(snapshot);
        }
        if std::mem::take(&mut self.snapshots.drops_all) {
            dropped = self.applied;
        }
        if dropped > self.node.storage().sentinel().index {
            self.node.storage_mut().compact(dropped).map_err(broken)?;
        }
        Ok(())
    }

    /// Saves what the log's next records depend on: the identity of their leader.
    fn save_state_ahead_of_log(&mut self, disk: &mut Disk) -> Result<(), Error> {
        let identity = self.state.identity;
        self.state_file.save(disk, State { identity, ..self.state_file.saved() })
    }

    /// Saves the whole state. The standing depends on the term and the entries, so the log must be saved.
    fn save_state(&mut self, disk: &mut Disk) -> Result<(), Error> {
        self.state.is_only_voter = self.is_alone() && !self.state.identity.is_founding;
        self.state.log_end = self.wal.end();
        self.state_file.save(disk, self.state)
    }
}
