//! Sends and receives snapshots for followers that need entries which the leader has compacted.
//!
//! ```text
//! leader    raft's MsgSnap ─ the Ready saved ─→ current state: members, backend ─→ separate stream
//! follower  stream ─→ tmp file ─ synced ─→ <index>.snap.db ─ directory synced ─→ raft ─→ response
//! leader    response, failure or 5 s timeout ─→ raft: resume replication, or retry
//! ```
//!
//! Raft's message refers to the last snapshot, but the leader sends newer data: its state as of the last applied entry.
//! If the follower's raft ignores the snapshot, the file stays until a later snapshot removes it. After a successful
//! transfer, the leader does not compact its in-memory log for 30 s, so that the follower can catch up.
//!
//! Source: etcd release-3.4, `etcdserver/{server,snapshot_merge}.go`,
//! `etcdserver/api/rafthttp/{http,snapshot_sender}.go`.

use std::collections::VecDeque;

use bytes::Bytes;
use disk::{Disk, Ticket};
use raft::{EntryId, Message, Snapshot, SnapshotMetadata, SnapshotStatus as Sent};
use serde::{Deserialize, Serialize};

use super::running::{Running, unless_fatal};
use super::{Effects, Fatal, ServerEvent};
use crate::snap::SaveFile;

/// How long the sender waits for a response.
const ANSWER_TIMEOUT_NS: u64 = 5_000_000_000;
/// How long the log stays uncompacted after a snapshot arrived.
const RELEASE_DELAY_NS: u64 = 30_000_000_000;
/// The maximum number of queued `MsgSnap` messages.
const QUEUED_MAX: usize = 16;

/// A snapshot in transit: raft's message, whose snapshot contains the membership, and the backend.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SnapshotMessage {
    /// A message of type `MsgSnap`.
    pub message: Message,
    /// The backend as a file.
    pub database: Bytes,
}

/// The response to a [`SnapshotMessage`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotStatus {
    /// The member that received the snapshot.
    pub from: u64,
    /// The member that sent the snapshot.
    pub to: u64,
    /// Whether the snapshot was saved and passed to raft.
    pub is_saved: bool,
}

/// The outgoing and incoming snapshot transfers.
#[derive(Debug, Clone, Default)]
pub(super) struct Transfers {
    queued: VecDeque<Message>,
    /// The applied entry at which the backend was flushed for the next transfer.
    flushed: Option<EntryId>,
    sending: Vec<Sending>,
    receiving: Vec<Receiving>,
    received: u64,
}

#[derive(Debug, Clone, Copy)]
struct Sending {
    to: u64,
    state: SendState,
}

#[derive(Debug, Clone, Copy)]
enum SendState {
    UnderWay { deadline_ns: u64 },
    Arrived { until_ns: u64 },
}

#[derive(Debug, Clone)]
struct Receiving {
    message: Message,
    file: SaveFile,
}

impl Transfers {
    /// Whether a snapshot is being sent or was delivered recently.
    pub(super) fn are_under_way(&self) -> bool {
        !self.sending.is_empty()
    }

    /// Queues a `MsgSnap` from raft. As in etcd, the message is dropped if the queue is full.
    pub(super) fn ask(&mut self, message: Message) {
        if self.queued.len() < QUEUED_MAX {
            self.queued.push_back(message);
        }
    }

    /// Ends the transfer to a member. Returns whether a transfer was in progress.
    fn end(&mut self, to: u64, ended: Option<SendState>) -> bool {
        let is_it = |sending: &Sending| {
            sending.to == to && matches!(sending.state, SendState::UnderWay { .. })
        };
        let Some(at) = self.sending.iter().position(is_it) else { return false };
        match ended {
            Some(state) => self.sending[at].state = state,
            None => _ = self.sending.remove(at),
        }
        true
    }

    fn take_overdue(&mut self, now_ns: u64) -> Vec<u64> {
        self.sending.retain(|sending| {
            !matches!(sending.state, SendState::Arrived { until_ns } if until_ns <= now_ns)
        });
        let is_overdue = |sending: &Sending| matches!(sending.state, SendState::UnderWay { deadline_ns } if deadline_ns <= now_ns);
        let overdue = self.sending.iter().copied().filter(is_overdue);
        overdue.map(|sending| sending.to).collect()
    }
}

impl Running {
    /// Sends the next queued snapshot, once the backend file contains all applied entries.
    pub(super) fn send_snapshot(
        &mut self,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if self.transfers.queued.is_empty() || self.is_closing_batch() {
            return Ok(());
        }
        let applied = self.applier.applied();
        if self.transfers.flushed != Some(applied) {
            self.transfers.flushed = Some(applied);
            self.applier.flush();
            return self.close_batch(disk);
        }
        self.transfers.flushed = None;
        let Some(message) = self.transfers.queued.pop_front() else { return Ok(()) };
        let metadata = SnapshotMetadata {
            conf_state: self.snapshots.conf_state.clone(),
            index: applied.index,
            term: applied.term,
        };
        let data = Bytes::from(self.applier.cluster().v2().to_json());
        let message = message.with_snapshot(Snapshot { data, metadata });
        let (to, index, database) = (message.to, applied.index, self.backend().stream().bytes());
        let bytes = u64::try_from(database.len()).expect("a length fits 64 bits");
        effects.trace.push(ServerEvent::SnapshotSent { to, index, bytes });
        effects.snapshots.push(SnapshotMessage { message, database });
        let deadline_ns = now_ns + ANSWER_TIMEOUT_NS;
        self.transfers.sending.push(Sending { to, state: SendState::UnderWay { deadline_ns } });
        Ok(())
    }

    /// Starts saving the database of an incoming snapshot.
    pub(super) fn receive_snapshot(
        &mut self,
        snapshot: SnapshotMessage,
        disk: &mut Disk,
        effects: &mut Effects,
    ) {
        let SnapshotMessage { message, database } = snapshot;
        let Some(metadata) = message.snapshot().map(|snapshot| &snapshot.metadata) else {
            return self.answer_snapshot(message.from, false, effects);
        };
        if self.applier.cluster().is_removed(message.from) {
            return self.answer_snapshot(message.from, false, effects);
        }
        let (from, index) = (message.from, metadata.index);
        let bytes = u64::try_from(database.len()).expect("a length fits 64 bits");
        effects.trace.push(ServerEvent::SnapshotReceived { from, index, bytes });
        self.transfers.received += 1;
        let (directory, number) = (self.config.snap_dir(), self.transfers.received);
        match SaveFile::database(disk, &directory, number, index, &database) {
            Ok(file) => {
                let file = file.with_bugs(self.config.bugs);
                self.transfers.receiving.push(Receiving { message, file });
            }
            // Real etcd logs the error and sends an error response.
            Err(_) => self.answer_snapshot(from, false, effects),
        }
    }

    /// Handles a completed fsync for an incoming database. Once the file is durable, passes the message to raft.
    pub(super) fn transfer_synced(
        &mut self,
        now_ns: u64,
        ticket: Ticket,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<bool, Fatal> {
        for at in 0..self.transfers.receiving.len() {
            let receiving = &mut self.transfers.receiving[at];
            match receiving.file.on_synced(disk, ticket) {
                Ok(false) => {}
                Ok(true) if !receiving.file.is_done() => return Ok(true),
                Ok(true) => {
                    let Receiving { message, .. } = self.transfers.receiving.remove(at);
                    let from = message.from;
                    self.connections.heard(from, now_ns);
                    self.node.step(message).or_else(unless_fatal)?;
                    self.answer_snapshot(from, true, effects);
                    return Ok(true);
                }
                Err(_) => {
                    let Receiving { message, .. } = self.transfers.receiving.remove(at);
                    self.answer_snapshot(message.from, false, effects);
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    fn answer_snapshot(&self, to: u64, is_saved: bool, effects: &mut Effects) {
        let status = SnapshotStatus { from: self.member_id, to, is_saved };
        effects.snapshot_statuses.push(status);
    }

    /// Handles the response to a snapshot.
    pub(super) fn snapshot_answered(
        &mut self,
        now_ns: u64,
        status: SnapshotStatus,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.connections.heard(status.from, now_ns);
        let until_ns = now_ns + RELEASE_DELAY_NS;
        let ended = status.is_saved.then_some(SendState::Arrived { until_ns });
        if !self.transfers.end(status.from, ended) {
            return Ok(());
        }
        let sent = if status.is_saved { Sent::Finish } else { Sent::Failure };
        self.report_to_raft(status.from, sent, effects)
    }

    /// Fails the snapshot transfer to a member that became unreachable.
    pub(super) fn snapshot_lost(&mut self, to: u64, effects: &mut Effects) -> Result<(), Fatal> {
        if self.transfers.end(to, None) {
            self.report_to_raft(to, Sent::Failure, effects)?;
        }
        Ok(())
    }

    /// Fails the transfers whose response has timed out.
    pub(super) fn expire_transfers(
        &mut self,
        now_ns: u64,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        for to in self.transfers.take_overdue(now_ns) {
            self.node.report_unreachable(to).or_else(unless_fatal)?;
            self.snapshot_lost(to, effects)?;
        }
        Ok(())
    }

    fn report_to_raft(&mut self, to: u64, sent: Sent, effects: &mut Effects) -> Result<(), Fatal> {
        let ok = sent == Sent::Finish;
        effects.trace.push(ServerEvent::SnapshotSendEnded { to, ok });
        self.node.report_snapshot(to, sent).or_else(unless_fatal)
    }
}
