//! The etcd server as a state machine that takes inputs and produces effects.
//!
//! # Contract
//!
//! [`Server::new`] has no side effects. The first input is [`Input::Boot`], which creates or opens the data directory
//! and starts raft. Each input is one call to [`Server::step`]. A step reads and writes the disk immediately, and adds
//! messages, responses and trace events to [`Effects`] for the caller to deliver. Only fsyncs take time: the disk
//! issues a ticket for each fsync, and [`Input::Synced`] reports its completion.
//!
//! `Err(Fatal)` means that the process exited, with the message that real etcd would log. The caller must discard that
//! step's effects. Unsynced writes may be lost. To restart, create a new `Server` on the same disk.
//!
//! # The raft loop
//!
//! The server processes one raft `Ready` at a time, in etcd's order:
//!
//! ```text
//! Ready ─ committed entries ──────────────→ apply → responses to clients
//!       ├ messages of a leader ───────────→ sent while its WAL syncs
//!       ├ entries, hard state → WAL → sync ticket … Synced ┐
//!       ├ messages of other roles ────────→ sent only now ←┤
//!       └ advance: now the entries count towards a quorum ←┘
//! ```
//!
//! Inputs that arrive during an fsync are passed to raft and go into the next `Ready`, so concurrent proposals are
//! written together. Ticks do not accumulate. At most one is kept, as in a real server whose loop is blocked in an
//! fsync.
//!
//! Other modules run alongside the loop: local snapshots and log compaction (`snapshot`, `memory_snapshot`), snapshots
//! between members (`transfer`, `install`), file purging (`purge`), corruption checks (`corruption`) and the optional Auth service
//! (`auth`).
//!
//! Source: etcd release-3.4, `etcdserver/{server,raft,v3_server,apply}.go`. What other releases do differently is a
//! [`Rule`](crate::release::Rule).

mod auth;
mod autocompact;
mod batches;
mod boot;
mod compact_hashes;
mod compactions;
mod config;
mod connections;
mod corruption;
mod decision;
mod event;
mod fatal;
mod ids;
mod install;
mod leases;
mod log_changes;
mod log_work;
mod members;
mod memory_snapshot;
mod meta;
mod new_cluster;
mod past;
mod proposals;
mod proposing;
mod purge;
mod reads;
mod ready;
mod recovery;
mod requests;
mod running;
mod snapshot;
mod starting;
mod stopping;
mod transfer;
mod turns;
mod view;
mod warnings;

#[cfg(test)]
mod tests;

pub use autocompact::Retention;
pub use config::{Limits, Peer, QUOTA_BACKEND_BYTES, ServerConfig};
pub use corruption::{HashBody, HashMessage};
pub use decision::Decision;
pub use event::{MemberChange, MemberChangeKind, ServerEvent};
pub use fatal::{Cause, Fatal};
pub use log_changes::{Dropped, DroppedBy, StorageCall, StorageMethod};
pub use members::BAD_URLS;
pub use members::REMOVED;
pub use past::{FOUNDATION, write_past};
pub use quorarium_core::ElectionTimeouts;
pub use recovery::BootStep;
pub use stopping::TERMINATED;
pub use transfer::{SnapshotMessage, SnapshotStatus};
pub use turns::Turn;
pub use view::{LogView, Phase, Replayed, Sizes, Ticks, View};
pub use warnings::Warning;

pub use crate::release::{UnknownVersion, Version};

use std::sync::Arc;

use disk::{Disk, DiskError, Ticket};

use boot::{Progress, Waiting};
use corruption::{InitialCheck, InitialCheckState};
use running::Running;

use crate::request::{
    Reply, Request, RequestError, RequestId, WatchRequest, WatchResponse, WatchStreamId,
};

pub use proposing::REQUEST_BYTES_MAX;

/// An input to a server.
#[derive(Debug, Clone)]
pub enum Input {
    /// The process starts.
    Boot,
    /// A tick of [`ServerConfig::tick_ns`] has passed.
    Tick,
    /// Time has passed without a tick. The server runs any timers that are due.
    Timers,
    /// The election timer expires now.
    Campaign,
    /// A raft message arrived from another member.
    Message(Box<raft::Message>),
    /// A sync is done.
    Synced(Ticket),
    /// A sync failed; what it covered may or may not be durable.
    SyncFailed(Ticket, DiskError),
    /// Requests a graceful shutdown. The server exits with [`TERMINATED`], immediately if it is still starting.
    Stop,
    /// A client request arrived.
    Request {
        /// The caller's ID for the request.
        id: RequestId,
        /// The request.
        request: Request,
    },
    /// A client stopped waiting for its response. If the request has not been proposed yet, it never will be.
    GaveUp(RequestId),
    /// A request arrived on a watch stream. The first request opens the stream.
    Watch {
        /// The caller's ID for the stream.
        stream: WatchStreamId,
        /// The watch request.
        request: WatchRequest,
    },
    /// A send to a member failed. This also fails any snapshot that is being sent to that member.
    Unreachable(u64),
    /// Another member opened its stream to this server.
    Dialed(u64),
    /// Another member reported that this server was removed from the cluster.
    Removed,
    /// A snapshot arrived from another member, on a separate stream.
    Snapshot(Box<SnapshotMessage>),
    /// The recipient of a snapshot responded.
    SnapshotStatus(SnapshotStatus),
    /// A hash request or response arrived for a corruption check.
    Hash(HashMessage),
}

/// The outputs of a step, which the caller must deliver in order.
#[derive(Debug, Clone, Default)]
pub struct Effects {
    /// Messages to other members.
    pub messages: Vec<raft::Message>,
    /// Snapshots to other members. Each uses a separate stream and does not queue behind messages.
    pub snapshots: Vec<SnapshotMessage>,
    /// Responses to received snapshots, sent back on each snapshot's stream.
    pub snapshot_statuses: Vec<SnapshotStatus>,
    /// Hash requests and responses for corruption checks.
    pub hashes: Vec<HashMessage>,
    /// Responses to clients.
    pub replies: Vec<(RequestId, Result<Reply, RequestError>)>,
    /// Responses on watch streams, in order.
    pub watch: Vec<(WatchStreamId, WatchResponse)>,
    /// Watch streams that the server rejected or closed, with the reason. When the server exits, its streams end
    /// without being listed here.
    pub watch_ended: Vec<(WatchStreamId, RequestError)>,
    /// Members to redial ([`Input::Dialed`]).
    pub dials: Vec<u64>,
    /// Removed members to notify of their removal ([`Input::Removed`]).
    pub removed: Vec<u64>,
    /// What happened, for the trace.
    pub trace: Vec<ServerEvent>,
    /// Set by a caller that wants [`ServerEvent::Decided`] in the trace.
    pub wants_decisions: bool,
    /// The startup steps, if the caller requested them.
    boot_steps: Option<Vec<BootStep>>,
}

impl Effects {
    /// Whether there are no effects.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty()
            && self.snapshots.is_empty()
            && self.snapshot_statuses.is_empty()
            && self.hashes.is_empty()
            && self.replies.is_empty()
            && self.watch.is_empty()
            && self.watch_ended.is_empty()
            && self.dials.is_empty()
            && self.removed.is_empty()
            && self.trace.is_empty()
    }
}

/// One server. Cloning it is cheap.
#[derive(Debug)]
pub struct Server {
    config: Arc<ServerConfig>,
    seed: u64,
    state: State,
}

impl Clone for Server {
    // Each crate that clones a server would compile a derived `clone` again, and enlarge the web app's download.
    #[inline(never)]
    fn clone(&self) -> Server {
        Server { config: Arc::clone(&self.config), seed: self.seed, state: self.state.clone() }
    }
}

#[derive(Debug, Clone)]
enum State {
    Off,
    Booting(Box<Waiting>),
    /// The server has recovered its state and is running the initial corruption check.
    Checking(Box<InitialCheck>),
    Running(Box<Running>),
}

impl Server {
    /// A server that has not started. `seed` feeds its election timeouts.
    pub fn new(config: ServerConfig, seed: u64) -> Self {
        Self { config: Arc::new(config), seed, state: State::Off }
    }

    /// Draws future election timeouts from a new seed. The current timeout is unchanged.
    pub fn reseed(&mut self, seed: u64) {
        self.seed = seed;
        match &mut self.state {
            State::Off => {}
            State::Booting(booting) => booting.reseed(seed),
            State::Checking(checking) => checking.reseed(seed),
            State::Running(running) => running.reseed(seed),
        }
    }

    /// A read-only view of the server's state.
    pub fn view(&self) -> View<'_> {
        View::new(self)
    }

    /// Processes one input at a virtual time, which must never decrease.
    ///
    /// After an error the server is off, and accepts only [`Input::Boot`].
    pub fn step(
        &mut self,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        match std::mem::replace(&mut self.state, State::Off) {
            State::Running(mut running) => {
                // Ignore failed reads between steps. They come from views and invariant checks, not from the server.
                running.applier.store().take_failed_read();
                running.step(now_ns, input, disk, effects)?;
                if running.applier.store().take_failed_read() {
                    return Err(Fatal::invalid("range failed to find revision pair".to_owned()));
                }
                self.state = State::Running(running);
                Ok(())
            }
            state @ (State::Off | State::Booting(_) | State::Checking(_)) => {
                self.boot(state, now_ns, input, disk, effects)
            }
        }
    }

    fn boot(
        &mut self,
        state: State,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        let progress = match (state, input) {
            (State::Off, Input::Boot) => boot::begin(&self.config, self.seed, disk, effects)?,
            (State::Booting(booting), Input::Synced(ticket)) => {
                booting.on_synced(ticket, now_ns, disk, effects)?
            }
            (State::Booting(_) | State::Checking(_), Input::Stop) => {
                return Err(Fatal::terminated());
            }
            (State::Booting(_), Input::SyncFailed(_, error)) => {
                return Err(boot::sync_failed(&error));
            }
            (state, Input::Request { id, .. }) => {
                effects.replies.push((id, Err(RequestError::ConnectionRefused)));
                self.state = state;
                return Ok(());
            }
            (state, Input::Watch { stream, request }) => {
                if request != WatchRequest::Close {
                    effects.watch_ended.push((stream, RequestError::ConnectionRefused));
                }
                self.state = state;
                return Ok(());
            }
            (State::Checking(checking), input) => {
                let checked = checking.step(now_ns, &input, effects)?;
                return self.checked(checked, now_ns, disk, effects);
            }
            (state, input) => {
                if let Input::Hash(message) = input {
                    corruption::refuse(message, effects);
                }
                self.state = state;
                return Ok(());
            }
        };
        match progress {
            Progress::Booting(booting) => self.state = State::Booting(Box::new(booting)),
            Progress::Running(running) if self.config.initial_corrupt_check => {
                let checked = InitialCheck::begin(running, now_ns, effects)?;
                return self.checked(checked, now_ns, disk, effects);
            }
            Progress::Running(running) => self.run(running, now_ns, disk, effects)?,
        }
        Ok(())
    }

    fn checked(
        &mut self,
        checked: InitialCheckState,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        match checked {
            InitialCheckState::Passed(running) => self.run(running, now_ns, disk, effects),
            InitialCheckState::Checking(checking) => {
                self.state = State::Checking(checking);
                Ok(())
            }
        }
    }

    fn run(
        &mut self,
        mut running: Box<Running>,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        running.start(now_ns, disk, effects)?;
        self.state = State::Running(running);
        Ok(())
    }
}
