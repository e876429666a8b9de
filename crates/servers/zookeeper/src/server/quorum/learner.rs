//! A learner (follower or observer): its connection to the leader, discovery and broadcast.
//!
//! ```text
//! dial ─ FOLLOWERINFO ─ LEADERINFO ─ acceptedEpoch ─ ACKEPOCH ─ (catch_up) ─ PROPOSAL ─ log ─ ACK ─ COMMIT ─ apply
//! ```
//!
//! A follower applies a transaction on `COMMIT`, even if its own log does not have it yet.
//!
//! Source: release-3.8, `Learner.java`, `Follower.java`, `Observer.java`.

use super::catch_up::CatchUp;
use super::epochs::Epoch;
use super::leader::{EPOCH_MAX, unexpected};
use super::{
    Body, Bug, ExitReason, Io, Link, Packet, Peer, Port, Proposal, Role, Segment, ServerId,
    ZabState, broadcast,
};
use crate::Zxid;
use crate::server::{Cause, Fatal};

/// Number of connection attempts. The leader opens its port only after it has won the election.
const DIALS_MAX: u32 = 5;
/// Pause between connection attempts.
const REDIAL_MS: i64 = 100;

#[derive(Debug, Clone)]
pub(super) enum LearnerPhase {
    Dialling {
        dials: u32,
        /// When to dial again after a refused connection.
        again_ms: Option<i64>,
    },
    /// Waiting for `LEADERINFO`.
    Introduced,
    /// Waiting for `DIFF`, `TRUNC` or `SNAP`.
    Accepted,
    CatchingUp(Box<CatchUp>),
    Serving,
}

/// The state of a follower or observer.
#[derive(Debug, Clone)]
pub(super) struct Learner {
    pub(super) is_observer: bool,
    pub(super) link: Option<Link>,
    leader: ServerId,
    pub(super) phase: LearnerPhase,
    /// The leader's epoch, from `LEADERINFO` on.
    pub(super) epoch: i64,
    /// When the dial or the read times out.
    pub(super) deadline_ms: i64,
    /// Whether a packet is being processed. The next read starts afterward.
    has_read: bool,
}

/// Why a learner stops.
pub(super) enum Stop {
    Leave(ExitReason),
    Exit(Fatal),
}

impl From<ExitReason> for Stop {
    fn from(reason: ExitReason) -> Stop {
        Stop::Leave(reason)
    }
}

impl From<Fatal> for Stop {
    fn from(fatal: Fatal) -> Stop {
        Stop::Exit(fatal)
    }
}

impl Learner {
    pub(super) fn zab_state(&self) -> ZabState {
        match self.phase {
            LearnerPhase::Dialling { .. } | LearnerPhase::Introduced => ZabState::Discovery,
            LearnerPhase::Accepted | LearnerPhase::CatchingUp(_) => ZabState::Synchronization,
            LearnerPhase::Serving => ZabState::Broadcast,
        }
    }

    pub(super) fn due_ms(&self) -> i64 {
        if let LearnerPhase::Dialling { again_ms: Some(again_ms), .. } = self.phase {
            return again_ms.min(self.deadline_ms);
        }
        self.deadline_ms
    }
}

impl Peer {
    pub(super) fn follow(&mut self, is_observer: bool, io: &mut Io<'_>) {
        let leader = self.elected.vote.leader;
        self.role = Role::Learning(Box::new(Learner {
            is_observer,
            link: Some(self.dial(leader, Port::Quorum, io)),
            leader,
            phase: LearnerPhase::Dialling { dials: 1, again_ms: None },
            epoch: 0,
            deadline_ms: self.init_deadline_ms(),
            has_read: false,
        }));
    }

    pub(super) fn learner(&mut self) -> &mut Learner {
        let Role::Learning(learner) = &mut self.role else { unreachable!("it follows") };
        learner
    }

    pub(super) fn send_to_leader(&mut self, packet: Packet, io: &mut Io<'_>) {
        if let Learner { link: Some(link), leader, .. } = *self.learner() {
            self.send(leader, Segment { link, port: Port::Quorum, body: Body::Packet(packet) }, io);
        }
    }

    /// Puts these packets from the leader at the front of the inbox.
    pub(super) fn read_again(&mut self, packets: Vec<Packet>) {
        let Learner { link: Some(link), leader, .. } = *self.learner() else { return };
        for body in packets.into_iter().rev().map(Body::Packet) {
            self.inbox.push_front((leader, Segment { link, port: Port::Quorum, body }));
        }
    }

    pub(super) fn hang_up_on_leader(&mut self, learner: &Learner, io: &mut Io<'_>) {
        if let Some(link) = learner.link {
            self.send(learner.leader, Segment { link, port: Port::Quorum, body: Body::Close }, io);
        }
    }

    pub(super) fn advance_learner(&mut self, io: &mut Io<'_>) -> Result<bool, Fatal> {
        if self.advance_catch_up(io)? {
            return Ok(true);
        }
        if std::mem::take(&mut self.learner().has_read) {
            let is_synchronized = match &self.learner().phase {
                LearnerPhase::Dialling { .. }
                | LearnerPhase::Introduced
                | LearnerPhase::Accepted => false,
                LearnerPhase::CatchingUp(catch_up) => catch_up.has_new_leader(),
                LearnerPhase::Serving => true,
            };
            let limit =
                if is_synchronized { Peer::sync_deadline_ms } else { Peer::init_deadline_ms };
            self.learner().deadline_ms = limit(self);
        }
        Ok(false)
    }

    pub(super) fn learner_timed_out(&mut self, io: &mut Io<'_>) {
        let now_ms = self.now_ms();
        let Learner { leader, deadline_ms, .. } = *self.learner();
        match self.learner().phase {
            LearnerPhase::Dialling { dials, .. } if now_ms < deadline_ms => {
                self.learner().link = Some(self.dial(leader, Port::Quorum, io));
                self.learner().phase = LearnerPhase::Dialling { dials: dials + 1, again_ms: None };
            }
            LearnerPhase::Dialling { .. } => self.leave(ExitReason::LeaderUnreachable, io),
            LearnerPhase::Introduced
            | LearnerPhase::Accepted
            | LearnerPhase::CatchingUp(_)
            | LearnerPhase::Serving => {
                self.leave(ExitReason::ReadTimedOut, io);
            }
        }
    }

    /// Handles a segment from the leader's connection.
    pub(super) fn on_learner(&mut self, body: Body, io: &mut Io<'_>) -> Result<(), Fatal> {
        let again_ms = Some(self.now_ms() + REDIAL_MS);
        let learner = self.learner();
        let taken = match (body, &learner.phase) {
            (Body::Accept, LearnerPhase::Dialling { .. }) => {
                self.introduce(io);
                Ok(())
            }
            (Body::Packet(packet), _) => self.on_leader_packet(packet, io),
            (_, &LearnerPhase::Dialling { dials, .. }) => {
                (learner.link, learner.phase) = (None, LearnerPhase::Dialling { dials, again_ms });
                if dials < DIALS_MAX { Ok(()) } else { Err(ExitReason::LeaderUnreachable.into()) }
            }
            (body, _) => {
                learner.link.take_if(|_| body == Body::Reset);
                Err(ExitReason::ConnectionEnded.into())
            }
        };
        match taken {
            Ok(()) => {}
            Err(Stop::Leave(reason)) => self.leave(reason, io),
            Err(Stop::Exit(fatal)) => return Err(fatal),
        }
        Ok(())
    }

    fn introduce(&mut self, io: &mut Io<'_>) {
        let learner = self.learner();
        (learner.phase, learner.has_read) = (LearnerPhase::Introduced, true);
        let is_observer = learner.is_observer;
        let (accepted_epoch, config_version) = (self.epochs.accepted, self.members.version);
        self.send_to_leader(
            Packet::LearnerInfo { is_observer, accepted_epoch, config_version },
            io,
        );
    }

    fn on_leader_packet(&mut self, packet: Packet, io: &mut Io<'_>) -> Result<(), Stop> {
        self.learner().has_read = true;
        match (&self.learner().phase, packet) {
            (LearnerPhase::Introduced, Packet::LeaderInfo { epoch }) if epoch <= EPOCH_MAX => {
                self.accept_epoch(epoch, io)
            }
            (LearnerPhase::Accepted, packet) => self.begin_catch_up(packet, io),
            (LearnerPhase::CatchingUp(_), packet) => self.catch_up(packet, io),
            (LearnerPhase::Serving, packet) => self.follow_packet(packet, io),
            (LearnerPhase::Dialling { .. } | LearnerPhase::Introduced, packet) => {
                Err(unexpected(&packet).into())
            }
        }
    }

    fn accept_epoch(&mut self, epoch: i64, io: &mut Io<'_>) -> Result<(), Stop> {
        if epoch < self.epochs.accepted {
            return Err(ExitReason::EpochTooLow((epoch, self.epochs.accepted)).into());
        }
        // Only the first acceptance of an epoch counts, so two leaders cannot both get a quorum for one epoch.
        let is_new = epoch > self.epochs.accepted;
        let current_epoch = if is_new { self.epochs.current } else { -1 };
        if is_new {
            self.write_epoch(Epoch::Accepted(epoch));
        }
        let wants_snapshot = self.wants_snapshot_in == Some(epoch);
        let last = if wants_snapshot { Zxid::ZERO } else { self.last_applied() };
        self.send_to_leader(Packet::AckEpoch { current_epoch, last }, io);
        let learner = self.learner();
        (learner.phase, learner.epoch) = (LearnerPhase::Accepted, epoch);
        Ok(())
    }

    /// Handles a broadcast packet.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others come earlier, or go the other way"
    )]
    fn follow_packet(&mut self, packet: Packet, io: &mut Io<'_>) -> Result<(), Stop> {
        match packet {
            Packet::Ping(zxid) => {
                let sessions = self.running.take_touched();
                self.send_to_leader(Packet::Pong { zxid, sessions }, io);
            }
            Packet::Proposal(proposal) => self.take_proposal(proposal)?,
            Packet::Commit(zxid) => self.take_commit(zxid, None, io)?,
            Packet::CommitAndActivate { zxid, leader } => {
                self.take_commit(zxid, Some(leader), io)?;
            }
            Packet::Inform(proposal) => {
                self.take_proposal(proposal.clone())?;
                self.take_commit(proposal.zxid(), None, io)?;
            }
            Packet::InformAndActivate { proposal, leader } => {
                // The new configuration is written to disk between the proposal and the commit.
                let zxid = proposal.zxid();
                let commit = Packet::CommitAndActivate { zxid, leader };
                self.read_again(vec![Packet::Proposal(proposal), commit]);
            }
            Packet::Revalidated { session, is_valid } => {
                self.running.revalidated(session, is_valid, io.effects);
            }
            Packet::Sync => self.sync_done(io),
            packet => return Err(unexpected(&packet).into()),
        }
        Ok(())
    }

    fn take_proposal(&mut self, proposal: Proposal) -> Result<(), ExitReason> {
        self.check_proposal(self.last_logged(), &proposal)?;
        self.log(proposal);
        Ok(())
    }

    /// Checks that a proposal is readable and, as since 3.9.4, that it directly follows `last`.
    pub(super) fn check_proposal(&self, last: Zxid, proposal: &Proposal) -> Result<(), ExitReason> {
        if let Some(exception) = broadcast::unreadable(&proposal.0) {
            return Err(ExitReason::Protocol(exception));
        }
        let zxid = proposal.zxid();
        let is_old_release = self.has(Bug::DiffMovesLastZxid) || self.has(Bug::DiffAcrossGap);
        if is_old_release || zxid.counter() != 0 && last.is_followed_by(zxid) {
            return Ok(());
        }
        Err(ExitReason::Protocol(format!("Got zxid {zxid} expected {}", last.next())))
    }

    fn take_commit(
        &mut self,
        zxid: Zxid,
        designated: Option<ServerId>,
        io: &mut Io<'_>,
    ) -> Result<(), Fatal> {
        // Upstream only logs a warning for a commit when nothing is pending.
        let Some(pending) = self.uncommitted.front() else { return Ok(()) };
        if pending.zxid() != zxid {
            let reason = format!("Committing zxid {zxid} but next pending txn {}", pending.zxid());
            return Err(Fatal { reason, cause: Cause::Protocol });
        }
        match designated.zip(self.members_in(pending)) {
            Some((leader, members)) => self.commit_members(&members, leader, io),
            None => self.commit(io),
        }
        Ok(())
    }
}
