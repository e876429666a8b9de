//! Synchronizes a learner with the leader, from `DIFF`, `TRUNC` or `SNAP` to `UPTODATE`.
//!
//! The learner buffers everything in memory until `NEWLEADER`. Safety then depends on this order:
//!
//! ```text
//! the committed transactions, or the snapshot, on disk ─ currentEpoch ─ ACK
//! ```
//!
//! `currentEpoch` decides elections, so it must not claim a history that the disk lacks. The leader commits its entire
//! history once a quorum has sent this `ACK`. Uncommitted proposals and packets received after `NEWLEADER` wait for
//! `UPTODATE`, and are then handled as normal broadcast packets.
//!
//! A crash between the first two steps leaves transactions from an epoch later than `currentEpoch`. Like upstream, the
//! server then refuses to start.
//!
//! Source: release-3.9.4, `Learner.syncWithLeader`.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::Bytes;
use files::DataFile;

use super::epochs::Epoch;
use super::leader::unexpected;
use super::learner::{LearnerPhase, Stop};
use super::pending_io::IoTask;
use super::roles::Transition;
use super::{
    Bug, ExitReason, Io, Members, Packet, Peer, Proposal, QuorumEvent, SyncKind, epoch_start,
};
use crate::database::{Database, Restored};
use crate::server::Fatal;
use crate::snapshot::SnapshotFile;
use crate::{FileKind, Zxid, jute};

/// A learner's steps after `NEWLEADER`. Each step starts when the previous step is durable.
#[derive(Debug, Clone, Copy)]
enum Step {
    Save,
    Drain,
    WriteEpoch,
    Acknowledge,
}

/// A synchronization in progress.
#[derive(Debug, Clone)]
pub(super) struct CatchUp {
    pub(super) kind: SyncKind,
    /// The tree of a `SNAP`.
    database: Option<Database>,
    /// The last transaction that the learner has or has received.
    last: Zxid,
    committed: Vec<Proposal>,
    /// Proposals that came before `NEWLEADER` without their commit.
    pending: VecDeque<Proposal>,
    /// The configuration from `NEWLEADER`, once received.
    members: Option<Arc<Members>>,
    steps: VecDeque<Step>,
    /// Packets received after `NEWLEADER`.
    later: Vec<Packet>,
}

impl CatchUp {
    pub(super) fn has_new_leader(&self) -> bool {
        self.members.is_some()
    }
}

impl Peer {
    #[expect(clippy::wildcard_enum_match_arm, reason = "a synchronisation begins in three ways")]
    pub(super) fn begin_catch_up(&mut self, packet: Packet, io: &mut Io<'_>) -> Result<(), Stop> {
        let (kind, database) = match packet {
            Packet::Diff(zxid) if zxid >= self.last_applied() => {
                if self.has(Bug::DiffMovesLastZxid) {
                    self.running.database.last_processed = zxid;
                }
                (SyncKind::Diff, None)
            }
            Packet::Trunc(zxid) => {
                self.truncate(zxid, io)?;
                (SyncKind::Trunc, None)
            }
            Packet::Snap { zxid, snapshot } => (SyncKind::Snap, Some(read(zxid, snapshot)?)),
            packet => return Err(unexpected(&packet).into()),
        };
        if let Some(database) = database.clone().filter(|_| self.has(Bug::SnapNotSaved)) {
            self.install(database, io);
        }
        let last = database.as_ref().unwrap_or(&self.running.database).last_processed;
        self.learner().phase = LearnerPhase::CatchingUp(Box::new(CatchUp {
            kind,
            database,
            last,
            committed: Vec::new(),
            pending: VecDeque::new(),
            members: None,
            steps: VecDeque::new(),
            later: Vec::new(),
        }));
        Ok(())
    }

    fn catching_up(&mut self) -> &mut CatchUp {
        let LearnerPhase::CatchingUp(catch_up) = &mut self.learner().phase else {
            unreachable!("it is being synchronised")
        };
        catch_up
    }

    pub(super) fn catch_up(&mut self, packet: Packet, io: &mut Io<'_>) -> Result<(), Stop> {
        let start = epoch_start(self.learner().epoch);
        let (steps, fails_on_commit) = (self.steps(), self.has(Bug::CommitBeforeUpToDate));
        let catch_up = self.catching_up();
        let next = catch_up.pending.front().map(Proposal::zxid);
        match (packet, catch_up.members.clone()) {
            (Packet::Ping(_), _) => {}
            (Packet::Proposal(proposal), None) => {
                let last = std::mem::replace(&mut catch_up.last, proposal.zxid());
                self.check_proposal(last, &proposal)?;
                self.catching_up().pending.push_back(proposal);
            }
            (Packet::Commit(zxid), None) if next == Some(zxid) => {
                catch_up.committed.extend(catch_up.pending.pop_front());
            }
            (Packet::NewLeader { zxid, members }, None) if zxid == start => {
                (catch_up.members, catch_up.steps) = (Some(Arc::clone(&members)), steps);
                self.see_members(&members);
            }
            (Packet::Commit(zxid), Some(_)) if fails_on_commit && next == Some(zxid) => {
                return Err(
                    ExitReason::Protocol("java.lang.NullPointerException".to_owned()).into()
                );
            }
            (Packet::UpToDate, Some(members)) => self.serve(&members, io),
            (packet, Some(_)) => catch_up.later.push(packet),
            (packet, None) => return Err(unexpected(&packet).into()),
        }
        Ok(())
    }

    fn steps(&self) -> VecDeque<Step> {
        use Step::{Acknowledge, Drain, Save, WriteEpoch};
        if self.has(Bug::AckBeforeTransactions) {
            [WriteEpoch, Save, Acknowledge].into()
        } else if self.has(Bug::EpochBeforeTransactions) {
            [WriteEpoch, Save, Drain, Acknowledge].into()
        } else {
            [Save, Drain, WriteEpoch, Acknowledge].into()
        }
    }

    /// Takes the next step after `NEWLEADER`; false if there is none.
    pub(super) fn advance_catch_up(&mut self, io: &mut Io<'_>) -> Result<bool, Fatal> {
        let epoch = self.learner().epoch;
        let LearnerPhase::CatchingUp(catch_up) = &mut self.learner().phase else {
            return Ok(false);
        };
        let (Some(step), kind) = (catch_up.steps.pop_front(), catch_up.kind) else {
            return Ok(false);
        };
        match step {
            Step::Save => self.save(io)?,
            Step::Drain => self.pending_io.push(IoTask::Drain),
            Step::WriteEpoch => self.write_epoch(Epoch::Current(epoch)),
            Step::Acknowledge => {
                self.last_sync = Some(kind);
                self.report(QuorumEvent::Synchronized { kind, last: self.last_applied() }, io);
                self.send_to_leader(Packet::Ack(epoch_start(epoch)), io);
            }
        }
        Ok(true)
    }

    /// Applies the received history and writes it to disk.
    fn save(&mut self, io: &mut Io<'_>) -> Result<(), Fatal> {
        let catch_up = self.catching_up();
        let (kind, committed) = (catch_up.kind, catch_up.committed.clone());
        if let Some(database) = catch_up.database.take() {
            self.install(database, io);
        }
        for proposal in committed {
            if kind != SyncKind::Snap {
                self.running.log(Arc::clone(&proposal.0));
            }
            self.apply_silently(proposal);
        }
        match kind {
            SyncKind::Diff => {}
            SyncKind::Trunc => {
                self.pending_io
                    .push(IoTask::Snapshot { is_synced: self.running.config.syncs_snapshots });
            }
            SyncKind::Snap => self.save_snap(io)?,
        }
        Ok(())
    }

    fn install(&mut self, database: Database, io: &mut Io<'_>) {
        self.report(QuorumEvent::SnapshotInstalled(database.last_processed), io);
        self.running.replace(database);
        self.recent.clear();
    }

    /// Handles `UPTODATE`.
    fn serve(&mut self, members: &Arc<Members>, io: &mut Io<'_>) {
        let learner = self.learner();
        let (epoch, was_observer) = (learner.epoch, learner.is_observer);
        let LearnerPhase::CatchingUp(catch_up) =
            std::mem::replace(&mut learner.phase, LearnerPhase::Serving)
        else {
            unreachable!("it was being synchronised")
        };
        self.elected.vote.epoch = epoch;
        self.send_to_leader(Packet::Ack(epoch_start(epoch)), io);
        if catch_up.kind != SyncKind::Snap && !was_observer {
            for proposal in &catch_up.committed {
                self.send_to_leader(Packet::Ack(proposal.zxid()), io);
            }
        }
        if self.members.is_observer(self.id) != members.is_observer(self.id)
            && self.activate(members, io)
        {
            self.leave_for(
                Transition::Leaving { is_designated: true },
                ExitReason::Reconfigured,
                io,
            );
            return;
        }
        self.report(QuorumEvent::UpToDate { leader: self.elected.vote.leader, epoch }, io);
        self.activate(members, io);
        self.publish_members();
        self.running.serve_as_learner();
        // Each packet may have to wait for the disk, so put them back in the inbox.
        let kept = catch_up.pending.into_iter().map(Packet::Proposal).chain(catch_up.later);
        self.read_again(kept.collect());
    }
}

fn read(zxid: Zxid, bytes: Bytes) -> Result<Database, ExitReason> {
    let length = bytes.len() as u64;
    let file = DataFile::new(FileKind::Snapshot.name(zxid), bytes, length);
    let snapshot = SnapshotFile { zxid, file }.read(jute::LENGTH_MAX);
    let snapshot = snapshot.map_err(|error| ExitReason::Protocol(error.message()))?;
    Ok(Restored::from(zxid, snapshot).database)
}
