//! A member of an ensemble: election, discovery, synchronisation, broadcast.
//!
//! ```text
//!             ┌ LEADING ─────────────┐
//! LOOKING ────┼ FOLLOWING, OBSERVING ┴─ discovery ─ synchronisation ─ broadcast ─ anything goes wrong ─ LOOKING
//! ```
//!
//! Nothing is repaired inside a role. A server that leaves one closes its clients' connections, waits for its log, and
//! applies all of it: so it votes with everything that it has ever acknowledged.
//!
//! A [`Server`](super::Server) whose settings have an [`EnsembleConfig`] is such a member. Database, log and clients are
//! those of a server alone; only the way of a request between them is another one.
//!
//! | file | the original's |
//! |---|---|
//! | `mod`, `roles` | `QuorumPeer`: the loop over the states |
//! | `chores`, `epochs` | its thread, while that waits for the disk; its two files |
//! | `channels`, `election` | `QuorumCnxManager`, `FastLeaderElection` |
//! | `leader`, `history`, `broadcast` | `Leader`, `LearnerHandler` |
//! | `learner`, `catch_up`, `truncate` | `Learner`, `Follower`, `Observer` |
//! | `commit` | `CommitProcessor`, and the first processor of each role |
//! | `members`, `reconfig`, `dynamic` | `QuorumMaj`; `reconfig`, and its files |
//!
//! Messages are those of 3.8. Where releases differ in what they make durable when, the order is that of 3.9.4, which
//! loses nothing. Beyond that release, a member checks what its files prove before it relies on them: see `history` and
//! `truncate`.
//!
//! Left out: groups and weights, observer masters, local sessions, read-only mode, throttling of synchronisations.
//! Source: release-3.8, `QuorumPeer.java`.

mod broadcast;
mod catch_up;
mod channels;
mod chores;
mod commit;
mod config;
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
mod reconfig;
mod roles;
mod truncate;
mod view;

pub use config::{Bug, EnsembleConfig};
pub use event::{Parting, QuorumEvent, SyncKind, SyncReason};
pub use members::{Member, Members, MembersError, ServerId};
pub use metrics::Metrics;
pub use packet::{
    Body, Forwarded, Link, Notification, Packet, PeerState, Port, Proposal, Segment, Vote,
};
pub use view::{LearnerView, PeerView, Synchronization, ZabState};

use std::collections::VecDeque;
use std::sync::Arc;

use disk::Disk;

use super::boot;
use super::config::NANOS_PER_MILLI;
use super::running::Running;
use super::{Effects, Fatal, Input, ServerConfig};
use crate::Zxid;
use crate::database::Restored;
use crate::random::Random;
use channels::Channels;
use chores::{Chore, Chores};
use commit::Waiting;
use election::{Ballot, Election};
use epochs::Epochs;
use leader::Leader;
use learner::Learner;
use roles::Between;

/// The number with which an epoch begins. No transaction has it.
pub fn epoch_start(epoch: i64) -> Zxid {
    Zxid(epoch << 32)
}

/// What a step works on besides the server.
pub(super) struct Io<'a> {
    pub(super) disk: &'a mut Disk,
    pub(super) effects: &'a mut Effects,
}

#[derive(Debug, Clone)]
enum Role {
    Between(Between),
    Looking(Election),
    Leading(Box<Leader>),
    Learning(Box<Learner>),
}

/// All that a member has in memory.
///
/// Invariants: `recent`, then `uncommitted`, are consecutive transactions of one history; the tree has applied the
/// former and none of the latter. While it is looking, `uncommitted` is empty and the log is durable.
#[derive(Debug, Clone)]
pub(super) struct Peer {
    pub(super) running: Running,
    id: ServerId,
    config: Arc<EnsembleConfig>,
    epochs: Epochs,
    members: Arc<Members>,
    /// The newest configuration that was proposed to it: `lastSeenQuorumVerifier`.
    last_seen: Arc<Members>,
    /// Whether upstream would have forgotten `last_seen` by now: see `dynamic`.
    is_proposal_old: bool,
    role: Role,
    /// `logicalclock`.
    round: i64,
    /// The result of the last election: `currentVote`.
    elected: Ballot,
    channels: Channels,
    chores: Chores,
    /// What has come from other servers while it waits for the disk.
    inbox: VecDeque<(ServerId, Segment)>,
    recent: VecDeque<Proposal>,
    uncommitted: VecDeque<Proposal>,
    waiting: Waiting,
    last_sync: Option<SyncKind>,
    /// The epoch whose leader it has to ask for the whole tree.
    wants_snapshot_in: Option<i64>,
    next_link: u64,
    random: Random,
    metrics: Metrics,
}

impl Peer {
    /// Reads the disk. The first election begins when what was read is durable.
    pub(super) fn boot(
        server: &Arc<ServerConfig>,
        config: &Arc<EnsembleConfig>,
        (seed, now_ns): (u64, u64),
        io: &mut Io<'_>,
        observer: &mut dyn FnMut(&Restored),
    ) -> Result<Box<Peer>, Fatal> {
        let id = ServerId::from(server.server_id);
        let stored = dynamic::read(server, config, io.disk)?;
        let (files, restored) = boot::restore(server, io.disk, io.effects, observer)?;
        let (recent, digest) =
            (history::replayed(config, &files, &restored), boot::digest(&restored));
        let (epochs, mut chores) = Epochs::read(server, restored.database.last_processed, io.disk)?;
        chores.extend(dynamic::installed(server, config, &stored, io.disk));
        chores.extend(restored.snapshot.is_none().then_some(Chore::Snapshot { is_synced: true }));
        let mut running = Running::new(Arc::clone(server), seed, now_ns, restored.database, digest);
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
            role: Role::Between(Between::Booting),
            round: 0,
            elected: Ballot { vote, round: 0, state: PeerState::Looking },
            channels: Channels::default(),
            chores: Chores::after(boot::sync_what_was_read(server, &files, io.disk)?, chores),
            inbox: VecDeque::new(),
            recent,
            uncommitted: VecDeque::new(),
            waiting: Waiting::default(),
            last_sync: None,
            wants_snapshot_in: None,
            next_link: u64::from(server.server_id) << 56 | (seed & 0xffff_ffff) << 24,
            random: Random::new(!seed.cast_signed()),
            metrics: Metrics::default(),
        });
        // Before the first snapshot, which may be the only file that ever lists the members.
        peer.publish_members();
        peer.settle(io)?;
        Ok(peer)
    }

    /// Takes one input, and does all that follows from it without waiting.
    pub(super) fn step(&mut self, now_ns: u64, input: Input, io: &mut Io<'_>) -> Result<(), Fatal> {
        let input = match input {
            Input::Peer { from, segment } => {
                self.inbox.push_back((from, segment));
                Input::Timer
            }
            Input::Synced(ticket) if self.chores.synced(ticket) => Input::Timer,
            Input::SyncFailed(ticket, error) if self.chores.synced(ticket) => {
                self.chore_failed(&error, io)?;
                Input::Timer
            }
            Input::Boot
            | Input::Timer
            | Input::Synced(_)
            | Input::SyncFailed(..)
            | Input::Client { .. } => input,
        };
        self.running.take(now_ns, input, io.disk, io.effects)?;
        self.settle(io)
    }

    /// Does one thing after the other until the disk has to be waited for, or nothing is left.
    fn settle(&mut self, io: &mut Io<'_>) -> Result<(), Fatal> {
        while self.do_chores(io)? {
            if self.take_durable(io) || self.advance(io)? || self.take_request(io) {
                continue;
            }
            if let Some((from, segment)) = self.inbox.pop_front() {
                self.receive(from, segment, io)?;
            } else if self.due_ms() <= self.now_ms() {
                self.time_out(io);
            } else {
                // Only now, so that all that has come together shares a sync.
                self.running.work(io.disk, io.effects)?;
                if !self.take_durable(io) {
                    return Ok(());
                }
            }
        }
        self.running.work(io.disk, io.effects)
    }

    /// Takes the next step of its role that needs no input; false if there is none.
    fn advance(&mut self, io: &mut Io<'_>) -> Result<bool, Fatal> {
        match self.role {
            Role::Between(between) => Ok(self.advance_between(between, io)),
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

    /// When something is due by the clock. While it waits for the disk, only the database's own timers are.
    pub(super) fn due_ns(&self) -> u64 {
        let timer_ms = if self.chores.is_empty() { self.due_ms() } else { i64::MAX };
        let own_ns = u64::try_from(timer_ms).unwrap_or(0).saturating_mul(NANOS_PER_MILLI);
        own_ns.min(self.running.due_ns()).max(self.running.now_ns)
    }

    fn due_ms(&self) -> i64 {
        let role_ms = match &self.role {
            Role::Between(between) => between.due_ms(),
            Role::Looking(election) => election.deadline_ms,
            Role::Leading(leader) => leader.due_ms(),
            Role::Learning(learner) => learner.due_ms(),
        };
        role_ms.min(self.channels.due_ms())
    }

    /// Does one thing that is due.
    fn time_out(&mut self, io: &mut Io<'_>) {
        if self.channels.due_ms() <= self.now_ms() {
            return self.give_up_dials(io);
        }
        match self.role {
            Role::Between(_) => self.look(io),
            Role::Looking(_) => self.election_timed_out(io),
            Role::Leading(_) => self.leader_timed_out(io),
            Role::Learning(_) => self.learner_timed_out(io),
        }
    }

    fn state(&self) -> PeerState {
        match &self.role {
            Role::Between(_) | Role::Looking(_) => PeerState::Looking,
            Role::Leading(_) => PeerState::Leading,
            Role::Learning(learner) if learner.is_observer => PeerState::Observing,
            Role::Learning(_) => PeerState::Following,
        }
    }

    /// Requests of its clients that wait for the leader.
    pub(super) fn outstanding_requests(&self) -> usize {
        self.waiting.len()
    }

    /// Whether it still makes durable what it has read.
    pub(super) fn is_booting(&self) -> bool {
        matches!(self.role, Role::Between(Between::Booting))
    }

    /// The configuration whose quorum is needed as well.
    fn next_members(&self) -> Option<&Arc<Members>> {
        (self.last_seen.version > self.members.version).then_some(&self.last_seen)
    }

    /// Whether something holds for a quorum of the configuration, and of the next one.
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

    /// Begins a connection.
    fn dial(&mut self, to: ServerId, port: Port, io: &mut Io<'_>) -> Link {
        self.next_link = self.next_link.wrapping_add(1);
        let link = Link(self.next_link);
        self.send(to, Segment { link, port, body: Body::Connect }, io);
        link
    }

    /// Answers a segment for which it has no socket.
    fn reject(&mut self, from: ServerId, segment: &Segment, io: &mut Io<'_>) {
        if let Some(rejection) = segment.rejection() {
            self.send(from, rejection, io);
        }
    }
}
