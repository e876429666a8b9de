//! A running server: its state, and the dispatch of each input.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use disk::{Disk, DiskError, Ticket};
use raft::{Entry, MemoryStorage, Message, RawNode, Role, SoftState};

use super::ElectionTimeouts;
use super::auth::AuthState;
use super::autocompact::AutoCompaction;
use super::batches::Batches;
use super::compact_hashes::CompactHashes;
use super::compactions::Compactions;
use super::connections::Connections;
use super::corruption::Corruption;
use super::decision::{Decision, RaftDecision};
use super::ids::ProposalIds;
use super::leases::LeaseWork;
use super::log_changes::{Dropped, StorageCall};
use super::members::LeaderTransfer;
use super::memory_snapshot::MemorySnapshot;
use super::proposals::{Proposals, Proposer};
use super::purge::Purge;
use super::reads::Reads;
use super::ready::Saving;
use super::snapshot::Snapshots;
use super::starting::Starting;
use super::stopping::Stopping;
use super::transfer::Transfers;
use super::turns::Turns;
use super::warnings::Delays;
use super::{Effects, Fatal, Input, Replayed, ServerConfig};
use crate::apply::Applier;
use crate::bugs::Bug;
use crate::mvcc::backend::AUTH_REVISION;
use crate::mvcc::{Backend as _, Bucket, DiskBackend};
use crate::proto::etcdserverpb::Metadata;
use crate::request::{LogWork, Request, RequestError, RequestId};
use crate::wal::Wal;

/// The raft node with its in-memory log.
pub(super) type Node = RawNode<MemoryStorage, ElectionTimeouts, RaftDecision>;

/// A server that has completed startup.
///
/// * `saving` is the only `Ready` in progress. The next `Ready` is not taken until its WAL write is durable.
/// * Until a client request gets its response, it is in exactly one place, such as `held`, `proposals`, `reads`,
///   `compactions`, `lease_work`, `moving`, `log_work` or `snapshots`.
#[derive(Debug, Clone)]
pub(super) struct Running {
    pub(super) config: Arc<ServerConfig>,
    pub(super) member_id: u64,
    pub(super) cluster_id: u64,
    pub(super) node: Node,
    pub(super) wal: Wal,
    pub(super) applier: Applier<DiskBackend>,
    /// Committed entries that are waiting for the backend.
    pub(super) to_apply: VecDeque<Entry>,
    pub(super) batches: Batches,
    pub(super) saving: Option<Saving>,
    pub(super) owes_tick: bool,
    /// When raft's clock last ticked.
    pub(super) ticked_ns: u64,
    /// The role, leader, term and commit index as last reported.
    pub(super) reported: ReportedState,
    pub(super) proposals: Proposals,
    pub(super) reads: Reads,
    pub(super) connections: Connections,
    /// When this server last became leader.
    pub(super) leader_since_ns: u64,
    /// Whether the server has published its attributes and serves clients.
    pub(super) is_serving: bool,
    pub(super) held: VecDeque<EarlyRequest>,
    pub(super) compactions: Compactions,
    pub(super) lease_work: LeaseWork,
    pub(super) moving: Vec<LeaderTransfer>,
    /// When the server will exit, if it has applied its own removal.
    pub(super) removed_at_ns: Option<u64>,
    pub(super) snapshots: Snapshots,
    pub(super) memory_snapshot: MemorySnapshot,
    /// Log requests that have not started yet.
    pub(super) log_work: Vec<(RequestId, LogWork)>,
    /// The entries last removed from the raft log, for display.
    pub(super) dropped: Option<Dropped>,
    pub(super) storage_call: Option<StorageCall>,
    pub(super) turns: Turns,
    pub(super) transfers: Transfers,
    pub(super) purge: Purge,
    pub(super) corruption: Corruption,
    pub(super) compact_hashes: CompactHashes,
    pub(super) leader_check: LeaderCheck,
    pub(super) starting: Starting,
    pub(super) replayed: Replayed,
    pub(super) stopping: Option<Stopping>,
    pub(super) auto_compaction: AutoCompaction,
    pub(super) next_version_check_ns: u64,
    pub(super) delays: Delays,
    pub(super) auth: AuthState,
}

/// A request that arrived before the server began serving clients.
#[derive(Debug, Clone)]
pub(super) struct EarlyRequest {
    pub(super) id: RequestId,
    pub(super) request: Request,
    pub(super) deadline_ns: u64,
}

/// The state of the periodic check for a leader.
#[derive(Debug, Clone, Copy)]
pub(super) struct LeaderCheck {
    pub(super) next_ns: u64,
    /// The number of consecutive checks that found no leader.
    pub(super) leaderless_checks: u32,
}

/// The raft state as last reported in the trace.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct ReportedState {
    pub(super) soft: SoftState,
    pub(super) term: u64,
    pub(super) commit: u64,
}

impl Running {
    pub(super) fn reseed(&mut self, seed: u64) {
        self.node.set_randomness(ElectionTimeouts::new(seed));
    }

    pub(super) fn new(
        config: &Arc<ServerConfig>,
        ids: Metadata,
        now_ns: u64,
        node: Node,
        wal: Wal,
        applier: Applier<DiskBackend>,
        snapshot: &raft::SnapshotMetadata,
    ) -> Self {
        let status = node.basic_status();
        let state = status.hard_state;
        let reported =
            ReportedState { soft: status.soft_state, term: state.term, commit: state.commit };
        let proposal_ids = ProposalIds::new(ids.node_id, now_ns);
        let is_single_member = applier.cluster().members().count() == 1;
        let revision = applier.store().revision();
        let storage_call = StorageCall::of_startup(node.storage());
        Self {
            config: Arc::clone(config),
            member_id: ids.node_id,
            cluster_id: ids.cluster_id,
            node,
            wal,
            applier,
            to_apply: VecDeque::new(),
            batches: Batches::default(),
            saving: None,
            owes_tick: false,
            ticked_ns: now_ns,
            reported,
            proposals: Proposals::new(proposal_ids, config.request_timeout_ns()),
            reads: Reads::default(),
            connections: Connections::at_start(now_ns),
            leader_since_ns: 0,
            is_serving: false,
            held: VecDeque::new(),
            compactions: Compactions::default(),
            lease_work: LeaseWork::default(),
            moving: Vec::new(),
            removed_at_ns: None,
            snapshots: Snapshots::after(snapshot),
            memory_snapshot: MemorySnapshot::default(),
            log_work: Vec::new(),
            dropped: None,
            storage_call,
            turns: Turns::default(),
            transfers: Transfers::default(),
            purge: Purge::default(),
            corruption: Corruption::at_start(now_ns, config.corrupt_check_ns),
            compact_hashes: CompactHashes::at_start(now_ns, config.compact_hash_check_ns),
            leader_check: LeaderCheck {
                next_ns: now_ns + config.election_timeout_ns(),
                leaderless_checks: 0,
            },
            starting: Starting::at(now_ns, is_single_member),
            replayed: Replayed::default(),
            stopping: None,
            auto_compaction: AutoCompaction::at_start(now_ns, config.auto_compaction, revision),
            next_version_check_ns: 0,
            delays: Delays::default(),
            auth: AuthState::default(),
        }
    }

    /// Runs once after startup: publishes the server's attributes, connects to the other members, and processes raft's
    /// first output.
    pub(super) fn start(
        &mut self,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.publish(now_ns);
        begin_auth(self.applier.backend_mut());
        self.connect(effects)?;
        self.purge(now_ns, disk, effects)?;
        self.pump(now_ns, disk, effects)
    }

    pub(super) fn step(
        &mut self,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if matches!(self.stopping, Some(Stopping::Closing { .. })) {
            return self.close(input, disk);
        }
        self.compact_after_memory_snapshot(effects)?;
        match input {
            Input::Boot => {}
            Input::Message(message) => self.receive(now_ns, *message, effects)?,
            Input::Tick => {
                self.tick(now_ns)?;
                self.start_ahead(now_ns)?;
                self.redial(effects);
                self.run_timers(now_ns, disk, effects)?;
            }
            Input::Timers => self.run_timers(now_ns, disk, effects)?,
            Input::Campaign => self.node.campaign().or_else(unless_fatal)?,
            Input::Stop => self.stop(now_ns)?,
            Input::Synced(ticket) => self.synced(now_ns, ticket, disk, effects)?,
            Input::SyncFailed(ticket, _) if self.config.bugs.has(Bug::SyncRetried) => {
                self.synced(now_ns, ticket, disk, effects)?;
            }
            Input::SyncFailed(ticket, error) => {
                self.sync_failed(ticket, error, disk, effects)?;
            }
            Input::Request { id, request } => {
                self.use_backend()?;
                self.request(now_ns, id, request, effects);
            }
            Input::GaveUp(client) => {
                self.held.retain(|held| held.id != client);
                self.proposals.give_up(client);
            }
            Input::Watch { stream, request } => self.watch(now_ns, stream, request, effects),
            Input::Dialed(from) => self.dialed(from, effects),
            Input::Removed => return Err(self.exit_removed(disk)),
            Input::Unreachable(id) => {
                self.connections.lost(id, now_ns);
                self.node.report_unreachable(id).or_else(unless_fatal)?;
                self.snapshot_lost(id, effects)?;
                self.hash_lost(now_ns, id, effects);
            }
            Input::Snapshot(snapshot) => self.receive_snapshot(*snapshot, disk, effects),
            Input::SnapshotStatus(status) => self.snapshot_answered(now_ns, status, effects)?,
            Input::Hash(message) => self.on_hash_message(now_ns, message, effects),
        }
        self.pump(now_ns, disk, effects)
    }

    /// Does all the work that is possible without another input.
    fn pump(&mut self, now_ns: u64, disk: &mut Disk, effects: &mut Effects) -> Result<(), Fatal> {
        self.start_overdue(now_ns, disk, effects)?;
        loop {
            self.apply_queued(now_ns, disk, effects)?;
            self.finish_if_saved(now_ns, disk, effects)?;
            self.propose_queued(effects)?;
            self.request_read_index(now_ns)?;
            if self.saving.is_some() || !self.node.has_ready() {
                break;
            }
            self.take_ready(now_ns, disk, effects)?;
        }
        self.work_on_log(disk, effects)?;
        self.snapshot_in_memory()?;
        self.walk_compactions(now_ns, disk, effects)?;
        self.defragment_if_requested(disk, effects)?;
        self.give_snapshots(disk, effects)?;
        self.close_due_batch(now_ns, disk)?;
        self.answer_reads(now_ns, effects);
        if self.config.has_auth && super::auth::admit::resume(self, now_ns, effects) {
            return self.pump(now_ns, disk, effects);
        }
        self.answer_late(now_ns, effects);
        self.answer_moving(now_ns, effects);
        self.send_watch_responses(effects);
        self.end_if_handed_over(now_ns);
        self.note_waiting(now_ns);
        Ok(())
    }

    pub(super) fn is_leader(&self) -> bool {
        self.reported.soft.role == Role::Leader
    }

    /// Ticks raft. If a `Ready` is in progress, the tick is deferred until it finishes.
    pub(super) fn tick(&mut self, now_ns: u64) -> Result<(), Fatal> {
        if self.saving.is_some() {
            self.owes_tick = true;
        } else {
            self.ticked_ns = now_ns;
            self.node.tick()?;
        }
        Ok(())
    }

    /// Runs the timers that are due.
    fn run_timers(
        &mut self,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.stop_if_removed(now_ns, disk)?;
        self.expire(now_ns, effects);
        self.check_leases(now_ns, effects);
        self.end_leaderless_watches(now_ns, effects);
        self.applier.tick_watches(now_ns);
        self.expire_transfers(now_ns, effects)?;
        if now_ns >= self.next_version_check_ns {
            self.monitor_versions(now_ns);
        }
        self.compact_in_time(now_ns);
        self.check_members(now_ns, effects);
        self.check_compact_hash(now_ns, effects);
        self.purge(now_ns, disk, effects)
    }

    fn receive(
        &mut self,
        now_ns: u64,
        message: Message,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if message.msg_type.is_local() {
            return Ok(());
        }
        if self.refuses_removed(message.from, effects) {
            return Ok(());
        }
        self.connections.heard(message.from, now_ns);
        self.node.step(message).or_else(unless_fatal)?;
        if let Some(decision) = self.node.logger_mut().0.take() {
            effects.decide(Decision::Raft(decision));
        }
        Ok(())
    }

    /// Dispatches a completed fsync to its owner. An unclaimed ticket belongs to abandoned work and is ignored.
    fn synced(
        &mut self,
        now_ns: u64,
        ticket: Ticket,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        let is_taken = self.wal.on_synced(disk, ticket).map_err(|error| save_failed(&error))?
            || self.received_synced(ticket, disk)?
            || self.snapshot_synced(disk, ticket, effects)?
            || self.transfer_synced(now_ns, ticket, disk, effects)?
            || self.purge_synced(ticket, disk, effects)?
            || self.backend_synced(now_ns, ticket, disk, effects)?;
        if is_taken {
            self.continue_received(disk)?;
            self.report_wal_events(effects);
            self.finish_if_saved(now_ns, disk, effects)?;
            self.finish_snapshot(disk, effects)?;
        }
        Ok(())
    }

    /// Fails the proposals, reads and held requests that have timed out.
    fn expire(&mut self, now_ns: u64, effects: &mut Effects) {
        while let Some(expired) = self.proposals.pop_expired(now_ns) {
            match expired.proposer {
                Proposer::Client { request, .. } if expired.was_queued => {
                    effects.replies.push((request, Err(RequestError::DeadlineExceeded)));
                }
                Proposer::Client { request, .. } => {
                    let error = self.timeout(expired.since_ns, now_ns);
                    effects.replies.push((request, Err(error)));
                }
                Proposer::Publish => self.publish(now_ns),
                Proposer::Alarm { refused: Some(client) } => {
                    effects.replies.push((client, Err(RequestError::NoSpace)));
                }
                Proposer::ClusterVersion
                | Proposer::Expiry
                | Proposer::Checkpoint
                | Proposer::Compaction
                | Proposer::Alarm { refused: None } => {}
            }
        }
        let expired = self.reads.take_expired(now_ns);
        self.fail_reads(now_ns, expired, &RequestError::Timeout, effects);
        while self.held.front().is_some_and(|held| held.deadline_ns <= now_ns) {
            let Some(held) = self.held.pop_front() else { break };
            effects.replies.push((held.id, Err(RequestError::Timeout)));
        }
    }

    /// Chooses etcd's timeout error for a proposal, based on recent elections and lost connections.
    fn timeout(&self, since_ns: u64, now_ns: u64) -> RequestError {
        let elected_ns = self.leader_since_ns;
        let lost_ns = elected_ns.saturating_sub(2 * self.config.election_timeout_ns());
        let leader = self.reported.soft.lead;
        let lasted = |id| self.connections.lasted_since(id, since_ns, now_ns);
        if since_ns > lost_ns && since_ns < elected_ns {
            return RequestError::TimeoutLeaderFailure;
        }
        let connected = match leader {
            raft::NONE => true,
            own if own == self.member_id => {
                let members: Vec<u64> =
                    self.applier.cluster().members().map(|member| member.id).collect();
                let alive = members.iter().filter(|&&id| id == own || lasted(id)).count();
                alive > members.len() / 2
            }
            leader => lasted(leader),
        };
        if connected { RequestError::Timeout } else { RequestError::TimeoutConnectionLost }
    }
}

/// Ignores a raft error unless it is fatal. Other errors only mean that a message was dropped.
pub(super) fn unless_fatal(error: raft::Error) -> Result<(), Fatal> {
    if matches!(error, raft::Error::Fatal(_)) { Err(error.into()) } else { Ok(()) }
}

impl Running {
    /// Handles a failed fsync. The failure is fatal, because the server can no longer determine what is durable. The
    /// exception is an fsync of a defragmentation's temporary copy.
    fn sync_failed(
        &mut self,
        ticket: Ticket,
        error: DiskError,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if self.backend().waits_for() != Some(ticket) {
            return Err(not_saved(&error));
        }
        let failed = self.applier.backend_mut().sync_failed(error, disk);
        self.backend_failed(&failed, effects)
    }
}

fn not_saved(error: &DiskError) -> Fatal {
    Fatal::of_disk("failed to save Raft hard state and entries", error)
}

/// Initializes the auth revision at the first startup.
pub(super) fn begin_auth(backend: &mut DiskBackend) {
    if backend.get(Bucket::Auth, AUTH_REVISION).is_none() {
        let first = Bytes::copy_from_slice(&1_u64.to_be_bytes());
        backend.put(Bucket::Auth, AUTH_REVISION, first);
    }
}

/// The fatal error for a failed WAL write.
pub(super) fn save_failed(error: &crate::wal::WalError) -> Fatal {
    Fatal::of_wal("failed to save Raft hard state and entries", error)
}
