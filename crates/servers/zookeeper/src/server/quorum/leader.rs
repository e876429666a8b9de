//! The leader's discovery and synchronization phases, and its connection to each learner.
//!
//! ```text
//! leader     snapshot ─ FOLLOWERINFO of a quorum ─ acceptedEpoch ─ ACKEPOCH of a quorum ─ currentEpoch ─ ACK of a quorum ─ serves
//! handler    FOLLOWERINFO ─ LEADERINFO ─ ACKEPOCH ─ DIFF, TRUNC or SNAP ─ NEWLEADER ─ ACK ─ UPTODATE
//! ```
//!
//! Each handler step waits until the leader has reached the matching phase, so a late learner passes through all steps
//! without waiting.
//!
//! Source: release-3.8, `Leader.lead`, `LearnerHandler.run`.

use std::collections::VecDeque;
use std::sync::Arc;

use ordered::Map;

use super::broadcast::Outstanding;
use super::epochs::Epoch;
use super::pending_io::IoTask;
use super::{
    AwaitedPacket, Body, Bug, ExitReason, Io, Link, Members, Packet, Peer, Port, QuorumEvent, Role,
    Segment, ServerId, SyncKind, Synchronization, ZabState, epoch_start,
};
use crate::Zxid;
use crate::server::{Fatal, boot};

/// An epoch has 31 bits of a zxid.
pub(super) const EPOCH_MAX: i64 = (1 << 31) - 1;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum LeaderPhase {
    /// Waiting for `FOLLOWERINFO`.
    Connecting,
    /// Waiting for `ACKEPOCH`.
    Proposing,
    /// Waiting for the `ACK` of `NEWLEADER`.
    Synchronizing,
    Serving,
}

/// The state of a leader.
#[derive(Debug, Clone)]
pub(super) struct Leader {
    phase: LeaderPhase,
    /// The highest accepted epoch seen so far; after the leader proposes an epoch, that epoch.
    epoch: i64,
    /// The servers that have responded in this phase.
    supporters: Vec<ServerId>,
    /// The phase's timeout, or the time of the next `PING`. `None` during the phase's initial disk write.
    deadline_ms: Option<i64>,
    /// The leader pings twice per tick, and checks its quorum on every second ping.
    skips_count: bool,
    pub(super) handlers: Map<Link, Handler>,
    pub(super) outstanding: VecDeque<Outstanding>,
    /// Learners that get `SYNC` once the given transaction commits.
    pub(super) syncs: VecDeque<(Zxid, Link)>,
    /// The server that owns each session.
    pub(super) owners: Map<i64, ServerId>,
}

/// The last packet that a handler sent or received.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HandlerPhase {
    Connected,
    LearnerInfo,
    LeaderInfo,
    AckEpoch,
    /// From this phase on, the learner receives every proposal.
    NewLeader,
    Ack,
    UpToDate,
}

/// The leader's end of the connection to one learner.
#[derive(Debug, Clone)]
pub(super) struct Handler {
    pub(super) id: ServerId,
    pub(super) is_observer: bool,
    pub(super) phase: HandlerPhase,
    pub(super) sync: Option<Synchronization>,
    /// The learner's last zxid, from `ACKEPOCH` and then from each `ACK`.
    pub(super) acknowledged: Zxid,
    /// When the read times out.
    deadline_ms: i64,
    /// Unacknowledged proposals with their deadlines. Only the oldest and the newest are tracked.
    pub(super) owed: VecDeque<(Zxid, i64)>,
}

impl HandlerPhase {
    pub(super) fn zab_state(self) -> ZabState {
        match self {
            HandlerPhase::Connected
            | HandlerPhase::LearnerInfo
            | HandlerPhase::LeaderInfo
            | HandlerPhase::AckEpoch => ZabState::Discovery,
            HandlerPhase::NewLeader | HandlerPhase::Ack => ZabState::Synchronization,
            HandlerPhase::UpToDate => ZabState::Broadcast,
        }
    }
}

impl Leader {
    pub(super) fn zab_state(&self) -> ZabState {
        match self.phase {
            LeaderPhase::Connecting | LeaderPhase::Proposing => ZabState::Discovery,
            LeaderPhase::Synchronizing => ZabState::Synchronization,
            LeaderPhase::Serving => ZabState::Broadcast,
        }
    }

    pub(super) fn due_ms(&self) -> i64 {
        let reads = self.handlers.values().map(|handler| handler.deadline_ms);
        reads.chain(self.deadline_ms).min().unwrap_or(i64::MAX)
    }

    fn support(&mut self, id: ServerId) {
        if !self.supporters.contains(&id) {
            self.supporters.push(id);
        }
    }

    fn enter(&mut self, phase: LeaderPhase, own: ServerId) {
        (self.phase, self.supporters, self.deadline_ms) = (phase, vec![own], None);
    }

    /// Returns a handler that can take its next step.
    fn ready(&self) -> Option<(Link, HandlerPhase)> {
        let is_ready = |phase| match phase {
            HandlerPhase::LearnerInfo => self.phase >= LeaderPhase::Proposing,
            HandlerPhase::AckEpoch => self.phase >= LeaderPhase::Synchronizing,
            HandlerPhase::Ack => self.phase == LeaderPhase::Serving,
            HandlerPhase::Connected
            | HandlerPhase::LeaderInfo
            | HandlerPhase::NewLeader
            | HandlerPhase::UpToDate => false,
        };
        let mut stages = self.handlers.iter().map(|(link, handler)| (*link, handler.phase));
        stages.find(|(_, phase)| is_ready(*phase))
    }
}

impl Peer {
    pub(super) fn lead(&mut self) {
        self.role = Role::Leading(Box::new(Leader {
            phase: LeaderPhase::Connecting,
            epoch: self.epochs.accepted,
            supporters: vec![self.id],
            deadline_ms: None,
            skips_count: false,
            handlers: Map::new(),
            outstanding: VecDeque::new(),
            syncs: VecDeque::new(),
            owners: Map::new(),
        }));
        self.last_sync = None;
        boot::end_dead_sessions(&mut self.running.database);
        self.pending_io.push(IoTask::Snapshot { is_synced: self.running.config.syncs_snapshots });
    }

    pub(super) fn leader(&mut self) -> &mut Leader {
        let Role::Leading(leader) = &mut self.role else { unreachable!("it leads") };
        leader
    }

    fn handler(&mut self, link: Link) -> &mut Handler {
        self.leader().handlers.get_mut(&link).expect("the connection is there")
    }

    pub(super) fn advance_leader(&mut self, io: &mut Io<'_>) -> Result<bool, Fatal> {
        if self.leader().deadline_ms.is_none() {
            self.leader().deadline_ms = Some(self.init_deadline_ms());
        }
        if let Some((link, phase)) = self.leader().ready() {
            self.advance_handler(link, phase, io)?;
            return Ok(true);
        }
        let phase = self.leader().phase;
        if phase == LeaderPhase::Serving {
            return Ok(self.commit_next(io));
        }
        let (own, supporters) = (self.id, self.leader().supporters.clone());
        let supports = |id| supporters.contains(&id);
        match phase {
            LeaderPhase::Connecting if self.members.is_quorum(&supports) => self.propose_epoch(io),
            LeaderPhase::Proposing if self.members.is_quorum(&supports) => {
                let epoch = self.leader().epoch;
                self.write_epoch(Epoch::Current(epoch));
                if self.last_seen.version == Zxid::ZERO {
                    let version = epoch_start(epoch);
                    self.see_members(&Arc::new(Members { version, ..(*self.members).clone() }));
                }
                self.leader().enter(LeaderPhase::Synchronizing, own);
            }
            LeaderPhase::Synchronizing if self.has_all_quorums(&supports) => self.establish(io),
            LeaderPhase::Connecting
            | LeaderPhase::Proposing
            | LeaderPhase::Synchronizing
            | LeaderPhase::Serving => {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn propose_epoch(&mut self, io: &mut Io<'_>) {
        let (own, leader) = (self.id, self.leader());
        leader.enter(LeaderPhase::Proposing, own);
        if leader.epoch >= EPOCH_MAX {
            return self.leave(ExitReason::Rollover, io);
        }
        leader.epoch += 1;
        let epoch = leader.epoch;
        self.write_epoch(Epoch::Accepted(epoch));
    }

    /// Starts serving once a quorum has the leader's history.
    fn establish(&mut self, io: &mut Io<'_>) {
        let next_ping_ms = self.next_ping_ms();
        let (last, leader) = (self.last_applied(), self.leader());
        (leader.phase, leader.deadline_ms) = (LeaderPhase::Serving, Some(next_ping_ms));
        leader.skips_count = true;
        let (epoch, mut supporters) = (leader.epoch, std::mem::take(&mut leader.supporters));
        ordered::sort_by_key(&mut supporters, |id| *id);
        self.running.database.last_processed = epoch_start(epoch);
        self.elected.vote.epoch = epoch;
        self.report(QuorumEvent::Established { epoch, last, supporters }, io);
        let inherited = Arc::clone(&self.last_seen);
        self.activate(&inherited, io);
        if !self.members.is_voter(self.id) {
            return self.leave(ExitReason::Reconfigured, io);
        }
        self.publish_members();
        self.running.serve_as_leader();
    }

    fn advance_handler(
        &mut self,
        link: Link,
        phase: HandlerPhase,
        io: &mut Io<'_>,
    ) -> Result<(), Fatal> {
        let epoch = self.leader().epoch;
        let (next, deadline_ms) = if phase == HandlerPhase::LearnerInfo {
            self.send_to_learner(link, Packet::LeaderInfo { epoch }, io);
            (HandlerPhase::LeaderInfo, self.init_deadline_ms())
        } else if phase == HandlerPhase::AckEpoch {
            self.synchronize(link, io)?;
            (HandlerPhase::NewLeader, self.init_deadline_ms())
        } else {
            self.send_to_learner(link, Packet::UpToDate, io);
            (HandlerPhase::UpToDate, self.sync_deadline_ms())
        };
        let handler = self.handler(link);
        (handler.phase, handler.deadline_ms) = (next, deadline_ms);
        Ok(())
    }

    /// Sends a learner the missing history, the outstanding proposals and `NEWLEADER`.
    fn synchronize(&mut self, link: Link, io: &mut Io<'_>) -> Result<(), Fatal> {
        let Handler { id: learner, acknowledged: last, is_observer, .. } = *self.handler(link);
        let plan = self.plan(last, io.disk)?;
        let (reason, transactions) = (plan.reason, plan.committed.len());
        match reason.kind() {
            SyncKind::Diff | SyncKind::Trunc => self.metrics.diffs += 1,
            SyncKind::Snap => self.metrics.snaps += 1,
        }
        self.handler(link).sync = Some(Synchronization { last, reason, transactions });
        self.report(QuorumEvent::Synchronizing { learner, last, reason, transactions }, io);
        self.send_to_learner(link, plan.first, io);
        for proposal in plan.committed {
            let zxid = proposal.zxid();
            self.send_to_learner(link, Packet::Proposal(proposal), io);
            self.send_to_learner(link, Packet::Commit(zxid), io);
        }
        // The learner is about to truncate what it acknowledged on an earlier connection.
        for outstanding in &mut self.leader().outstanding {
            outstanding.acks.retain(|id| *id != learner);
        }
        for proposal in self.uncommitted.clone().into_iter().filter(|_| !is_observer) {
            self.send_to_learner(link, Packet::Proposal(proposal), io);
        }
        // `UPTODATE` activates this configuration, so it must not be an uncommitted configuration.
        let is_serving = self.leader().phase == LeaderPhase::Serving;
        let members =
            Arc::clone(self.next_members().filter(|_| !is_serving).unwrap_or(&self.members));
        let zxid = epoch_start(self.leader().epoch);
        self.send_to_learner(link, Packet::NewLeader { zxid, members }, io);
        Ok(())
    }

    pub(super) fn send_to_learner(&mut self, link: Link, packet: Packet, io: &mut Io<'_>) {
        if let Some(to) = self.leader().handlers.get(&link).map(|handler| handler.id) {
            self.send(to, Segment { link, port: Port::Quorum, body: Body::Packet(packet) }, io);
        }
    }

    pub(super) fn on_handler(&mut self, from: ServerId, segment: Segment, io: &mut Io<'_>) {
        let link = segment.link;
        let known = self.leader().handlers.get(&link).map(|handler| handler.id);
        match (segment.body, known) {
            (Body::Connect, None) => self.accept(from, link, io),
            (Body::Packet(packet), Some(id)) if id == from => {
                if let Err(reason) = self.on_learner_packet(link, packet, io) {
                    self.drop_learner(link, reason, io);
                }
            }
            (Body::Close | Body::Reset, Some(_)) => {
                self.forget(link, ExitReason::ConnectionEnded, io);
            }
            (body, _) => self.reject(from, &Segment { body, ..segment }, io),
        }
    }

    fn accept(&mut self, id: ServerId, link: Link, io: &mut Io<'_>) {
        let earlier = self.leader().handlers.iter().find(|(_, handler)| handler.id == id);
        if let Some(earlier) = earlier.map(|(link, _)| *link) {
            self.drop_learner(earlier, ExitReason::ConnectionEnded, io);
        }
        let handler = Handler {
            id,
            is_observer: false,
            phase: HandlerPhase::Connected,
            sync: None,
            acknowledged: Zxid::ZERO,
            deadline_ms: self.init_deadline_ms(),
            owed: VecDeque::new(),
        };
        self.leader().handlers.insert(link, handler);
        self.send(id, Segment { link, port: Port::Quorum, body: Body::Accept }, io);
    }

    fn on_learner_packet(
        &mut self,
        link: Link,
        packet: Packet,
        io: &mut Io<'_>,
    ) -> Result<(), ExitReason> {
        let Handler { id, phase, .. } = *self.handler(link);
        if phase == HandlerPhase::UpToDate {
            self.handler(link).deadline_ms = self.sync_deadline_ms();
            return self.on_broadcast(link, id, packet, io);
        }
        let (start, own_phase) = (epoch_start(self.leader().epoch), self.leader().phase);
        let (next, supports) = match (phase, packet) {
            (
                HandlerPhase::Connected,
                Packet::LearnerInfo { is_observer, accepted_epoch, config_version },
            ) => {
                if config_version > self.members.version {
                    return Err(ExitReason::LearnerAhead);
                }
                self.handler(link).is_observer = is_observer;
                if own_phase == LeaderPhase::Connecting {
                    self.leader().epoch = self.leader().epoch.max(accepted_epoch);
                }
                (HandlerPhase::LearnerInfo, own_phase == LeaderPhase::Connecting)
            }
            (HandlerPhase::LeaderInfo, Packet::AckEpoch { current_epoch, last }) => {
                let counts = own_phase == LeaderPhase::Proposing && current_epoch != -1;
                if counts && self.is_behind(current_epoch, last) {
                    return Err(ExitReason::LearnerAhead);
                }
                self.handler(link).acknowledged = last;
                (HandlerPhase::AckEpoch, counts)
            }
            (HandlerPhase::NewLeader, Packet::Ack(zxid)) if zxid == start => {
                (HandlerPhase::Ack, own_phase == LeaderPhase::Synchronizing)
            }
            (_, packet) => return Err(unexpected(&packet)),
        };
        let deadline_ms = self.init_deadline_ms();
        let handler = self.handler(link);
        (handler.phase, handler.deadline_ms) = (next, deadline_ms);
        if supports {
            self.leader().support(id);
        }
        Ok(())
    }

    fn is_behind(&self, current_epoch: i64, last: Zxid) -> bool {
        if self.has(Bug::VotesIgnoreEpoch) {
            return last > self.last_applied();
        }
        (current_epoch, last) > (self.epochs.current, self.last_applied())
    }

    fn drop_learner(&mut self, link: Link, reason: ExitReason, io: &mut Io<'_>) {
        let to = self.handler(link).id;
        self.send(to, Segment { link, port: Port::Quorum, body: Body::Close }, io);
        self.forget(link, reason, io);
    }

    fn forget(&mut self, link: Link, reason: ExitReason, io: &mut Io<'_>) {
        if let Some(Handler { id: learner, .. }) = self.leader().handlers.remove(&link) {
            self.report(QuorumEvent::Goodbye { learner, reason }, io);
        }
    }

    pub(super) fn hang_up_on_learners(&mut self, leader: &Leader, io: &mut Io<'_>) {
        for (link, handler) in &leader.handlers {
            self.send(
                handler.id,
                Segment { link: *link, port: Port::Quorum, body: Body::Close },
                io,
            );
        }
    }

    pub(super) fn leader_timed_out(&mut self, io: &mut Io<'_>) {
        let now_ms = self.now_ms();
        let silent = self.leader().handlers.iter().find(|(_, one)| one.deadline_ms <= now_ms);
        if let Some(link) = silent.map(|(link, _)| *link) {
            return self.drop_learner(link, ExitReason::ReadTimedOut, io);
        }
        let awaited = match self.leader().phase {
            LeaderPhase::Connecting => AwaitedPacket::FollowerInfo,
            LeaderPhase::Proposing => AwaitedPacket::LeaderInfo,
            LeaderPhase::Synchronizing => AwaitedPacket::NewLeader,
            LeaderPhase::Serving => return self.ping(io),
        };
        self.leave(ExitReason::NoQuorumFor(awaited), io);
    }

    fn next_ping_ms(&self) -> i64 {
        self.now_ms() + (self.tick_ms() / 2).max(1)
    }

    fn ping(&mut self, io: &mut Io<'_>) {
        let (now_ms, next_ping_ms, own) = (self.now_ms(), self.next_ping_ms(), self.id);
        let (last, leader) = (self.last_logged(), self.leader());
        leader.deadline_ms = Some(next_ping_ms);
        let counts = !leader.skips_count;
        leader.skips_count = counts;
        // An observer that is being promoted to voter acknowledges nothing until the reconfiguration commits. Upstream
        // counts it anyway, and can therefore lead forever without a quorum for its next commit.
        let follows = |one: &&Handler| one.phase > HandlerPhase::Connected && !one.is_observer;
        let known = leader.handlers.values().filter(follows);
        let mut responsive: Vec<ServerId> = known.map(|handler| handler.id).chain([own]).collect();
        if counts && !self.has_all_quorums(&|id| responsive.contains(&id)) {
            responsive.retain(|id| self.members.is_voter(*id));
            ordered::sort_by_key(&mut responsive, |id| *id);
            return self.leave(ExitReason::QuorumLost(responsive), io);
        }
        for link in self.recipients(|_| true) {
            if self.handler(link).owed.front().is_some_and(|(_, late_ms)| *late_ms < now_ms) {
                self.drop_learner(link, ExitReason::AckTimedOut, io);
            } else {
                self.send_to_learner(link, Packet::Ping(last), io);
            }
        }
    }

    /// Returns the connections that receive a broadcast.
    pub(super) fn recipients(&mut self, is_meant: fn(&Handler) -> bool) -> Vec<Link> {
        let handlers = self.leader().handlers.iter();
        let meant =
            handlers.filter(|(_, one)| one.phase >= HandlerPhase::NewLeader && is_meant(one));
        meant.map(|(link, _)| *link).collect()
    }
}

/// Returns the error for a packet that is invalid at this point.
pub(super) fn unexpected(packet: &Packet) -> ExitReason {
    ExitReason::Protocol(format!("Got unexpected packet: {} {}", packet.name(), packet.zxid()))
}
