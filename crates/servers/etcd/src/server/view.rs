//! A read-only view of a server's state, for the web app and the invariant checks. Values are computed on demand.

use std::ops::Range;

use raft::{BasicStatus, Entry, EntryId, Role, Status, Storage as _};

use super::log_changes::{Dropped, StorageCall};
use super::running::Running;
use super::{Server, ServerConfig, State, Turn};
use crate::lease::Lessor;
use crate::membership::Cluster;
use crate::mvcc::{Backend as _, DiskBackend, Store};
use crate::request::StatusReply;
use crate::wal::Wal;
use crate::watch::Watches;

/// The server's lifecycle phase.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// Not started.
    Off,
    /// The server is creating, reading or repairing its files, or running the initial corruption check.
    Booting,
    /// The server participates in raft but has not published its attributes yet. Client requests wait.
    Starting,
    /// The server is serving clients.
    Serving,
}

/// A server's state. Until startup completes, all values are empty or zero.
#[derive(Debug, Clone, Copy)]
pub struct View<'a> {
    server: &'a Server,
}

/// The raft log of a server.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LogView {
    /// The entry before the first one.
    pub sentinel: EntryId,
    /// The index of the first entry, even if the log is empty.
    pub first_index: u64,
    /// The last entry.
    pub last_index: u64,
    /// The last entry known to be committed.
    pub committed: u64,
    /// The last entry that reached the state machine.
    pub applied: u64,
    /// The first entry that is not known to be durable here.
    pub unstable_offset: u64,
    /// The index of the snapshot that a restart would load, or 0 if there is none.
    pub snapshot: u64,
    /// The index of a newer snapshot that was taken only in memory, if any.
    pub memory_snapshot: Option<u64>,
    /// The index of the snapshot being saved, if any.
    pub being_saved: Option<u64>,
    /// The entry that triggers the next snapshot file.
    pub next_snapshot: u64,
}

/// The sizes of a server's log and database. The log's sizes count durable entries and their data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sizes {
    /// The entries in memory.
    pub log_entries: u64,
    /// Their size.
    pub log_bytes: u64,
    /// The entries after the saved snapshot, which a restart would replay.
    pub replay_entries: u64,
    /// Their size.
    pub replay_bytes: u64,
    /// `dbSize` of `Status`.
    pub db_bytes: u64,
    /// `dbSizeInUse` of `Status`.
    pub db_in_use_bytes: u64,
    /// The last applied entry.
    pub applied: u64,
    /// Whether a compaction of keys is under way.
    pub is_compacting: bool,
    /// Whether the NOSPACE alarm blocks writes.
    pub is_out_of_space: bool,
}

/// The entries that a startup has read from the WAL, after its snapshot.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Replayed {
    /// Their number.
    pub entries: u64,
    /// The size of their data.
    pub bytes: u64,
}

/// A timer that counts ticks.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Ticks {
    /// Ticks so far.
    pub elapsed: u32,
    /// The number of ticks at which the timer fires.
    pub timeout: u32,
}

impl<'a> View<'a> {
    pub(super) fn new(server: &'a Server) -> Self {
        Self { server }
    }

    fn running(self) -> Option<&'a Running> {
        match &self.server.state {
            State::Running(running) => Some(running),
            State::Off | State::Booting(_) | State::Checking(_) => None,
        }
    }

    /// The server's configuration.
    pub fn config(self) -> &'a ServerConfig {
        &self.server.config
    }

    /// The server's lifecycle phase.
    pub fn phase(self) -> Phase {
        match &self.server.state {
            State::Off => Phase::Off,
            State::Booting(_) | State::Checking(_) => Phase::Booting,
            State::Running(running) if running.is_serving => Phase::Serving,
            State::Running(_) => Phase::Starting,
        }
    }

    fn status(self) -> BasicStatus {
        self.running().map_or_else(BasicStatus::default, |running| running.node.basic_status())
    }

    /// The cluster's ID. Once the server has started, it is the one in the WAL.
    pub fn cluster_id(self) -> u64 {
        self.running().map_or(self.server.config.cluster_id, |running| running.cluster_id)
    }

    /// The hash of the history up to a revision.
    pub fn hash_at(self, revision: i64) -> Option<u32> {
        Some(self.running()?.hash_at(revision).ok()?.hash)
    }

    /// The role in raft.
    pub fn role(self) -> Role {
        self.status().soft_state.role
    }

    /// The leader as far as known; 0 for none.
    pub fn leader(self) -> u64 {
        self.status().soft_state.lead
    }

    /// The term, durable or not.
    pub fn term(self) -> u64 {
        self.status().hard_state.term
    }

    /// The vote in this term, durable or not; 0 for none.
    pub fn vote(self) -> u64 {
        self.status().hard_state.vote
    }

    /// Ticks since the server heard from a leader, or since a leader last checked its quorum.
    pub fn election(self) -> Ticks {
        let status = self.status();
        Ticks { elapsed: status.election_elapsed, timeout: status.randomized_election_timeout }
    }

    /// The positions in the raft log.
    pub fn log(self) -> LogView {
        self.running().map_or_else(LogView::default, |running| {
            let log = running.node.log();
            let stored = running.node.storage().sentinel();
            let sentinel = log.sentinel().unwrap_or(stored);
            LogView {
                sentinel,
                first_index: sentinel.index + 1,
                last_index: log.last_index(),
                committed: log.committed(),
                applied: running.applier.applied().index,
                unstable_offset: log.unstable_offset(),
                snapshot: running.snapshots.saved.map_or(0, |saved| saved.index),
                memory_snapshot: running.snapshot_without_file(),
                being_saved: running.snapshots.being_saved(),
                next_snapshot: running.next_snapshot(),
            }
        })
    }

    /// Measures the log and the database in constant time.
    pub fn sizes(self) -> Option<Sizes> {
        let running = self.running()?;
        let storage = running.node.storage();
        let last = storage.last_index().ok()?;
        let backend = running.applier.store().backend();
        Some(Sizes {
            log_entries: last - storage.sentinel().index,
            log_bytes: storage.bytes_after(0),
            replay_entries: last - running.snapshots.saved.map_or(0, |saved| saved.index),
            replay_bytes: running.replay_bytes(),
            db_bytes: backend.size_bytes(),
            db_in_use_bytes: backend.in_use_bytes(),
            applied: running.applier.applied().index,
            is_compacting: running.applier.compaction().is_some(),
            is_out_of_space: running.applier.is_out_of_space(),
        })
    }

    /// What the startup has replayed.
    pub fn replayed(self) -> Replayed {
        self.running().map_or_default(|running| running.replayed)
    }

    /// The entries last removed from the raft log.
    pub fn dropped(self) -> Option<&'a Dropped> {
        self.running()?.dropped.as_ref()
    }

    /// The stable part of the raft log.
    pub fn storage(self) -> Option<&'a raft::MemoryStorage> {
        self.running().map(|running| running.node.storage())
    }

    /// The last call that changed it.
    pub fn storage_call(self) -> Option<StorageCall> {
        self.running()?.storage_call
    }

    /// The most recent turns of the raft loop, oldest first. The newest turn has finished unless [`View::is_syncing`].
    pub fn turns(self) -> &'a [Turn] {
        self.running().map_or(&[], |running| running.turns.all())
    }

    /// The term of the entry at an index, from the one before the first to the last.
    pub fn term_at(self, index: u64) -> Option<u64> {
        self.running()?.node.log().term(index).ok()
    }

    /// The configuration in force in raft.
    pub fn conf_state(self) -> Option<raft::ConfState> {
        self.running().map(|running| running.node.conf_state())
    }

    /// The sentinel of the durable log. A snapshot that is still being saved does not affect it.
    pub fn stored_sentinel(self) -> EntryId {
        self.running().map_or_else(EntryId::default, |running| running.node.storage().sentinel())
    }

    /// The raft log entries in `range`. Entries outside the log are omitted.
    pub fn entries(self, range: Range<u64>) -> Vec<Entry> {
        let LogView { first_index, last_index, .. } = self.log();
        let (from, to) = (range.start.max(first_index), range.end.min(last_index + 1));
        match self.running() {
            Some(running) if from < to => {
                running.node.log().entries(from, to, u64::MAX).unwrap_or_default()
            }
            Some(_) | None => Vec::new(),
        }
    }

    /// The members' progress, as the leader sees it; empty on any other server.
    pub fn raft_status(self) -> Option<Status> {
        self.running().map(|running| running.node.status())
    }

    /// The response to `Status`, without any permission check.
    pub fn status_reply(self) -> Option<StatusReply> {
        self.running().map(Running::status)
    }

    /// The key-value store.
    pub fn store(self) -> Option<&'a Store<DiskBackend>> {
        self.running().map(|running| running.applier.store())
    }

    /// `scheduledCompactRev` and `finishedCompactRev` as of the last completed commit; 0 for none.
    pub fn durable_compactions(self) -> (i64, i64) {
        self.running().map_or((0, 0), Running::durable_compactions)
    }

    /// Whether a graceful shutdown has begun.
    pub fn is_stopping(self) -> bool {
        self.running().is_some_and(|running| running.stopping.is_some())
    }

    /// Whether authentication is enabled, as of the last applied entry.
    pub fn is_auth_enabled(self) -> bool {
        self.store().is_some_and(|store| crate::auth::is_enabled(store.backend()))
    }

    /// The leases.
    pub fn lessor(self) -> Option<&'a Lessor> {
        self.running().map(|running| running.applier.lessor())
    }

    /// The watches.
    pub fn watches(self) -> Option<&'a Watches> {
        self.running().map(|running| running.applier.watches())
    }

    /// The membership as of the last applied entry.
    pub fn cluster(self) -> Option<&'a Cluster> {
        self.running().map(|running| running.applier.cluster())
    }

    /// The write-ahead log.
    pub fn wal(self) -> Option<&'a Wal> {
        self.running().map(|running| &running.wal)
    }

    /// Whether a `Ready` is still being saved.
    pub fn is_syncing(self) -> bool {
        self.running().is_some_and(|running| running.saving.is_some())
    }

    /// Proposals that were made here and are not applied yet.
    pub fn pending_proposals(self) -> usize {
        self.running().map_or(0, |running| running.proposals.len())
    }
}
