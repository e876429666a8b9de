//! An ensemble member, which runs the Zab phases: election, discovery, synchronization and broadcast.
//!
//! ```text
//!             ┌ LEADING ─────────────┐
//! LOOKING ────┼ FOLLOWING, OBSERVING ┴─ discovery ─ synchronization ─ broadcast ─ any failure ─ LOOKING
//! ```
//!
//! Any failure ends the current role. The server then closes its client connections, waits until its log is durable,
//! and applies the whole log. Its next vote therefore covers everything that it has ever acknowledged.
//!
//! A [`Server`](super::Server) is a member if its settings include an [`EnsembleConfig`]. It shares the database, log
//! and connection code with a standalone server; only the request pipeline between them differs.
//!
//! | file | upstream class |
//! |---|---|
//! | `mod`, `roles` | `QuorumPeer`: the main state loop |
//! | `pending_io`, `epochs` | `QuorumPeer`: blocking disk I/O and the epoch files |
//! | `channels`, `election` | `QuorumCnxManager`, `FastLeaderElection` |
//! | `leader`, `history`, `broadcast` | `Leader`, `LearnerHandler` |
//! | `learner`, `catch_up`, `truncate` | `Learner`, `Follower`, `Observer` |
//! | `commit` | `CommitProcessor`, and the first processor of each role |
//! | `members`, `reconfig`, `dynamic` | `QuorumMaj`; `reconfig` and its files |
//!
//! Messages follow 3.8. Where releases differ in the order of durable writes, this module follows 3.9.4, which loses no
//! data. Unlike 3.9.4, a member also validates its files before it relies on them; see `history` and `truncate`.
//!
//! Not implemented: groups and weights, observer masters, local sessions, read-only mode and sync throttling.
//!
//! Source: release-3.8, `QuorumPeer.java`.
//!
//! A member is a standalone server with Zab between its parts: database, log, connections and watches are the same
//! code.

mod broadcast;
mod campaign;
mod catch_up;
mod channels;
mod commit;
mod config;
mod decision;
mod dynamic;
mod election;
mod epochs;
mod event;
mod history;
mod leader;
mod learner;
mod members;
mod metrics;
mod packet;
mod pending_io;
mod reconfig;
mod roles;
mod truncate;
mod view;

pub use config::{Bug, EnsembleConfig};
pub use decision::{Decision, VoteField};
pub use event::{AwaitedPacket, ExitReason, QuorumEvent, SyncKind, SyncReason};
pub use members::{Member, Members, MembersError, ServerId};
pub use metrics::Metrics;
pub use packet::{
    Body, Forwarded, Link, Notification, Packet, PeerState, Port, Proposal, Segment, Vote,
};
pub use view::{LearnerView, PeerView, Synchronization, ZabState};

use std::collections::VecDeque;
use std::sync::Arc;

use disk::Disk;

use super::backlog::Backlog;
use super::boot;
use super::config::NANOS_PER_MILLI;
use super::running::Running;
use super::{Effects, Fatal, Input, ServerConfig};
use crate::Zxid;
use crate::database::Restored;
use crate::random::Random;
use channels::Channels;
use commit::Waiting;
use election::{Ballot, Election};
use epochs::Epochs;
use leader::Leader;
use learner::Learner;
use pending_io::{IoTask, PendingIo};
use roles::Transition;

/// Returns the epoch's zxid with counter 0, which no transaction uses.
pub fn epoch_start(epoch: i64) -> Zxid {
    Zxid(epoch << 32)
}

/// The disk and the effects of the current step.
pub(super) struct Io<'a> {
    pub(super) disk: &'a mut Disk,
    pub(super) effects: &'a mut Effects,
}

#[derive(Debug, Clone)]
enum Role {
    Transition(Transition),
    Looking(Election),
    Leading(Box<Leader>),
    Learning(Box<Learner>),
}

/// A member's in-memory state.
///
/// Invariants: `recent` followed by `uncommitted` is a consecutive part of one history. The tree reflects all of
/// `recent` and none of `uncommitted`. In the `LOOKING` state, `uncommitted` is empty and the log is durable.
#[derive(Debug, Clone)]
pub(super) struct Peer {
    pub(super) running: Running,
    id: ServerId,
    config: Arc<EnsembleConfig>,
    epochs: Epochs,
    members: Arc<Members>,
    /// `lastSeenQuorumVerifier`: the newest proposed configuration.
    last_seen: Arc<Members>,
    /// Whether upstream would have forgotten `last_seen` by now: see `dynamic`.
    is_proposal_old: bool,
    role: Role,
    /// `logicalclock`.
    round: i64,
    /// The result of the last election: `currentVote`.
    elected: Ballot,
    channels: Channels,
    pending_io: PendingIo,
    /// Segments received while the member waits for the disk.
    inbox: VecDeque<(ServerId, Segment)>,
    recent: VecDeque<Proposal>,
    uncommitted: VecDeque<Proposal>,
    waiting: Waiting,
    last_sync: Option<SyncKind>,
    /// The epoch in which this learner must request a `SNAP`.
    wants_snapshot_in: Option<i64>,
    /// Whether an [`Input::Campaign`] has yet to be handled.
    owes_campaign: bool,
    next_link: u64,
    random: Random,
    metrics: Metrics,
}

impl Peer {
    /// Restores the state from disk. The first election starts once that state is durable.
    pub(super) fn boot(
        server: &Arc<ServerConfig>,
        config: &Arc<EnsembleConfig>,
        (seed, now_ns): (u64, u64),
        io: &mut Io<'_>,
        observer: &mut dyn FnMut(&Restored),
    ) -> Result<Box<Peer>, Fatal> {
        let id = ServerId::from(server.server_id);
        let stored = dynamic::read(server, config, io.disk)?;
        let mut recent = VecDeque::new();
        let (files, restored) =
            boot::restore(server, io.disk, io.effects, &mut |restored, logged| {
                observer(restored);
                if let Some(logged) = logged {
                    history::remember(&mut recent, Proposal(Arc::new(logged)), config);
                }
            })?;
        let digest = boot::digest(&restored);
        let (epochs, mut tasks) = Epochs::read(server, restored.database.last_processed, io.disk)?;
        tasks.extend(dynamic::installed(server, config, &stored, io.disk));
        tasks.extend(restored.snapshot.is_none().then_some(IoTask::Snapshot { is_synced: true }));
        let backlog = Backlog::of(&restored);
        let mut running = Running::new(Arc::clone(server), seed, now_ns, restored.database, digest);
        running.replayed = backlog.current();
        running.backlog = backlog;
        running.stop_serving(io.effects);
        let vote =
            Vote { epoch: epochs.current, zxid: running.database.last_processed, leader: id };
        let mut peer = Box::new(Peer {
            running,
            id,
            config: Arc::clone(config),
            epochs,
            members: stored.members,
            last_seen: stored.last_seen,
            is_proposal_old: stored.is_proposal_old,
            role: Role::Transition(Transition::Booting),
            round: 0,
            elected: Ballot { vote, round: 0, state: PeerState::Looking },
            channels: Channels::default(),
            pending_io: PendingIo::after(boot::sync_what_was_read(server, &files, io.disk)?, tasks),
            inbox: VecDeque::new(),
            recent,
            uncommitted: VecDeque::new(),
            waiting: Waiting::default(),
            last_sync: None,
            wants_snapshot_in: None,
            owes_campaign: false,
            next_link: u64::from(server.server_id) << 56 | (seed & 0xffff_ffff) << 24,
            random: Random::new(!seed.cast_signed()),
            metrics: Metrics::default(),
        });
        // Do this before the first snapshot, which may be the only file that ever lists the members.
        peer.publish_members();
        peer.settle(io)?;
        Ok(peer)
    }

    /// Processes one input and everything that can follow without waiting.
    pub(super) fn step(&mut self, now_ns: u64, input: Input, io: &mut Io<'_>) -> Result<(), Fatal> {
        let input = match input {
            Input::Peer { from, segment } => {
                self.inbox.push_back((from, segment));
                Input::Timer
            }
            Input::Synced(ticket) if self.pending_io.synced(ticket) => Input::Timer,
            Input::SyncFailed(ticket, error) if self.pending_io.synced(ticket) => {
                self.io_failed(&error, io)?;
                Input::Timer
            }
            Input::Campaign => {
                self.owes_campaign = true;
                Input::Timer
            }
            Input::Boot
            | Input::Snapshot
            | Input::Timer
            | Input::Synced(_)
            | Input::SyncFailed(..)
            | Input::Client { .. } => input,
        };
        self.running.take(now_ns, input, io.disk, io.effects)?;
        self.settle(io)
    }

    /// Makes progress until the member must wait for the disk or has nothing left to do.
    fn settle(&mut self, io: &mut Io<'_>) -> Result<(), Fatal> {
        while self.run_pending_io(io)? {
            if self.take_durable(io) || self.advance(io)? || self.take_request(io) {
                continue;
            }
            if let Some((from, segment)) = self.inbox.pop_front() {
                self.receive(from, segment, io)?;
            } else if std::mem::take(&mut self.owes_campaign) {
                self.campaign(io);
            } else if self.due_ms() <= self.now_ms() {
                self.time_out(io);
            } else {
                // Write last, so that everything that arrived together shares one sync.
                self.running.work(io.disk, io.effects)?;
                if !self.take_durable(io) {
                    return Ok(());
                }
            }
        }
        self.running.work(io.disk, io.effects)
    }

    /// Takes the role's next step that needs no input. Returns false if there is none.
    fn advance(&mut self, io: &mut Io<'_>) -> Result<bool, Fatal> {
        match self.role {
            Role::Transition(transition) => Ok(self.advance_transition(transition, io)),
            Role::Looking(_) => Ok(self.count_own_vote(io)),
            Role::Leading(_) => self.advance_leader(io),
            Role::Learning(_) => self.advance_learner(io),
        }
    }

    fn receive(&mut self, from: ServerId, segment: Segment, io: &mut Io<'_>) -> Result<(), Fatal> {
        match (segment.port, &self.role) {
            (Port::Election, _) => self.on_channel(from, segment, io),
            (Port::Quorum, Role::Leading(_)) => self.on_handler(from, segment, io),
            (Port::Quorum, Role::Learning(learner)) if learner.link == Some(segment.link) => {
                return self.on_learner(segment.body, io);
            }
            (Port::Quorum, _) => self.reject(from, &segment, io),
        }
        Ok(())
    }

    /// Returns the next deadline. While the member waits for the disk, only the database's timers count.
    pub(super) fn due_ns(&self) -> u64 {
        let timer_ms = if self.pending_io.is_empty() { self.due_ms() } else { i64::MAX };
        let own_ns = u64::try_from(timer_ms).unwrap_or(0).saturating_mul(NANOS_PER_MILLI);
        own_ns.min(self.running.due_ns()).max(self.running.now_ns)
    }

    fn due_ms(&self) -> i64 {
        let role_ms = match &self.role {
            Role::Transition(transition) => transition.due_ms(),
            Role::Looking(election) => election.deadline_ms,
            Role::Leading(leader) => leader.due_ms(),
            Role::Learning(learner) => learner.due_ms(),
        };
        role_ms.min(self.channels.due_ms())
    }

    /// Handles one expired timer.
    fn time_out(&mut self, io: &mut Io<'_>) {
        if self.channels.due_ms() <= self.now_ms() {
            return self.give_up_dials(io);
        }
        match self.role {
            Role::Transition(_) => self.start_election(io),
            Role::Looking(_) => self.election_timed_out(io),
            Role::Leading(_) => self.leader_timed_out(io),
            Role::Learning(_) => self.learner_timed_out(io),
        }
    }

    fn state(&self) -> PeerState {
        match &self.role {
            Role::Transition(_) | Role::Looking(_) => PeerState::Looking,
            Role::Leading(_) => PeerState::Leading,
            Role::Learning(learner) if learner.is_observer => PeerState::Observing,
            Role::Learning(_) => PeerState::Following,
        }
    }

    /// Returns the number of client requests that are waiting for the leader.
    pub(super) fn outstanding_requests(&self) -> usize {
        self.waiting.len()
    }

    /// Whether the member is still syncing the files it read at startup.
    pub(super) fn is_booting(&self) -> bool {
        matches!(self.role, Role::Transition(Transition::Booting))
    }

    /// Returns the proposed configuration, if its quorum is also required.
    fn next_members(&self) -> Option<&Arc<Members>> {
        (self.last_seen.version > self.members.version).then_some(&self.last_seen)
    }

    /// Whether `holds` is true for a quorum of both the active and the proposed configuration.
    fn has_all_quorums(&self, holds: &dyn Fn(ServerId) -> bool) -> bool {
        self.members.is_quorum(holds)
            && self.next_members().is_none_or(|next| next.is_quorum(holds))
    }

    fn last_applied(&self) -> Zxid {
        self.running.database.last_processed
    }

    fn last_logged(&self) -> Zxid {
        self.uncommitted.back().map_or(self.last_applied(), Proposal::zxid)
    }

    fn has(&self, bug: Bug) -> bool {
        self.config.bugs.contains(&bug)
    }

    fn now_ms(&self) -> i64 {
        self.running.now_ms()
    }

    fn tick_ms(&self) -> i64 {
        self.running.config.tick_ms.max(1).into()
    }

    /// `initLimit` ticks from now.
    fn init_deadline_ms(&self) -> i64 {
        self.now_ms() + self.tick_ms() * i64::from(self.config.init_limit.max(1))
    }

    /// `syncLimit` ticks from now.
    fn sync_deadline_ms(&self) -> i64 {
        self.now_ms() + self.tick_ms() * i64::from(self.config.sync_limit.max(1))
    }

    /// Opens a connection.
    fn dial(&mut self, to: ServerId, port: Port, io: &mut Io<'_>) -> Link {
        self.next_link = self.next_link.wrapping_add(1);
        let link = Link(self.next_link);
        self.send(to, Segment { link, port, body: Body::Connect }, io);
        link
    }

    /// Rejects a segment that matches no open socket.
    fn reject(&mut self, from: ServerId, segment: &Segment, io: &mut Io<'_>) {
        if let Some(rejection) = segment.rejection() {
            self.send(from, rejection, io);
        }
    }
}
