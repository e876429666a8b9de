//! The server as a state machine: inputs in, effects out.
//!
//! # Contract
//!
//! [`Server::new`] does no I/O. The first input must be [`Input::Boot`], which restores the database from disk. Each
//! input is one call to [`Server::step`], which reads and writes the disk synchronously and adds outgoing messages and
//! trace events to [`Effects`]. Only syncs take time: the disk issues a ticket, and [`Input::Synced`] reports its
//! completion. Every step also runs the timers that are due. [`Server::due_ns`] returns the next deadline, at which the
//! caller sends [`Input::Timer`].
//!
//! `Err(Fatal)` means that the process exited, and carries ZooKeeper's message. The effects of that step are void, and
//! unsynced data may be lost. To restart, create a new `Server` on the same disk. A graceful stop is the same as a
//! kill.
//!
//! With [`ServerConfig::ensemble`], the server is an ensemble member; see [`quorum`].
//!
//! # Request pipeline of a standalone server
//!
//! ```text
//! client ─ prepare ─ queue ─ append ─┬ sync ticket … Synced ─ apply ─ watch events, response
//!                                    └ reads with no write before them ─ response
//! ```
//!
//! | file | upstream class |
//! |---|---|
//! | `connections` | `ZooKeeperServer`: sessions and authentication |
//! | `prepare`, `check` | `PrepRequestProcessor`: turns a request into a transaction or an error |
//! | `sync` | `SyncRequestProcessor`: batches writes and schedules snapshots |
//! | `saving` | `FileSnap`: writes a snapshot while transactions continue |
//! | `apply`, `read`, `watches` | `FinalRequestProcessor`, `DataTree` |
//! | `containers` | `ContainerManager` |
//! | `handover` | `QuorumZooKeeperServer`: connects the pipeline to the ensemble protocol |
//!
//! Each stage processes requests in order. A client therefore receives responses in request order (except for `auth`),
//! and receives a watch event before any response that shows the change.
//!
//! Not implemented: throttling, purging of old files, TLS and SASL.
//!
//! Source: release-3.8.

mod apply;
mod backlog;
mod boot;
mod check;
mod config;
mod connections;
mod containers;
mod event;
mod handover;
mod message;
mod prepare;
pub mod quorum;
mod read;
mod recovery;
mod running;
mod saving;
mod sync;
mod view;
mod watches;

pub use backlog::Replayed;
pub use config::ServerConfig;
pub use event::ServerEvent;
pub use message::{ClientMessage, Connect, ConnectionId, EventKind, Message, WatchEvent};
pub use recovery::{BootStep, Progress};
pub use view::{ConnectionView, Monitor, Phase, SnapshotProgress, View};

use std::sync::Arc;

use disk::{Disk, DiskError, Ticket};

use crate::database::{RestoreError, Restored};
use boot::Booting;
use quorum::{Io, Peer, Segment, ServerId};
use running::Running;

/// An input to the server.
#[derive(Debug, Clone)]
pub enum Input {
    /// The process starts.
    Boot,
    /// Time has passed: see [`Server::due_ns`].
    Timer,
    /// The timer that sends an ensemble member into an election expires now.
    Campaign,
    /// An operator requests a snapshot of a serving server, as with the `snapshot` command of 3.9's admin server. The log
    /// is not rolled.
    Snapshot,
    /// A sync is done.
    Synced(Ticket),
    /// A sync failed; what it covered may or may not be durable.
    SyncFailed(Ticket, DiskError),
    /// A client sent a message.
    Client {
        /// The connection ID, which must be unique until the server restarts.
        connection: ConnectionId,
        /// The message.
        message: ClientMessage,
    },
    /// Another ensemble member sent a segment.
    Peer {
        /// The server ID.
        from: ServerId,
        /// The message.
        segment: Segment,
    },
}

/// The output of a step, in order.
#[derive(Debug, Clone, Default)]
pub struct Effects {
    /// Messages to clients. Each connection must deliver them in this order.
    pub messages: Vec<(ConnectionId, Message)>,
    /// Segments to other ensemble members.
    pub segments: Vec<(ServerId, Segment)>,
    /// Trace events.
    pub trace: Vec<ServerEvent>,
    /// Set by a caller that wants [`QuorumEvent::Decided`](quorum::QuorumEvent::Decided) in the trace.
    pub wants_decisions: bool,
}

impl Effects {
    /// Whether the step produced no output.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty() && self.segments.is_empty() && self.trace.is_empty()
    }
}

/// Why the process exited, with ZooKeeper's message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct Fatal {
    /// The log line that gives the reason.
    pub reason: String,
    /// The underlying error.
    pub cause: Cause,
}

/// The class of a fatal error.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    /// A disk operation failed.
    Disk(DiskError),
    /// The database cannot be restored from the files.
    Files(RestoreError),
    /// Files are in the wrong directory, or the configuration is unreadable.
    Settings,
    /// The epoch files are not numbers, or contradict each other or the last zxid.
    Epochs,
    /// The configuration does not list this server.
    Removed,
    /// The leader committed a transaction out of order.
    Protocol,
}

/// One server. Cloning it is cheap.
#[derive(Debug, Clone)]
pub struct Server {
    config: Arc<ServerConfig>,
    seed: u64,
    state: State,
}

#[derive(Debug, Clone)]
enum State {
    Off,
    Booting(Box<Booting>),
    Running(Box<Running>),
    Member(Box<Peer>),
}

impl Server {
    /// Creates a stopped server. `seed` randomizes the snapshot intervals.
    pub fn new(config: ServerConfig, seed: u64) -> Server {
        Server { config: Arc::new(config), seed, state: State::Off }
    }

    /// Returns a read-only view of the state.
    pub fn view(&self) -> View<'_> {
        View::new(self)
    }

    /// Returns the next timer deadline.
    pub fn due_ns(&self) -> Option<u64> {
        match &self.state {
            State::Running(running) => Some(running.due_ns()),
            State::Member(peer) => Some(peer.due_ns()),
            State::Off | State::Booting(_) => None,
        }
    }

    /// Processes one input. `now_ns` is the machine's uptime and must not decrease.
    ///
    /// After an error, the server is off and accepts only [`Input::Boot`].
    pub fn step(
        &mut self,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.state = match (std::mem::replace(&mut self.state, State::Off), input) {
            (State::Running(mut running), input) => {
                running.take(now_ns, input, disk, effects)?;
                running.work(disk, effects)?;
                State::Running(running)
            }
            (State::Member(mut peer), input) => {
                peer.step(now_ns, input, &mut Io { disk, effects })?;
                State::Member(peer)
            }
            (State::Off, Input::Boot) => match self.boot(now_ns, disk, effects, &mut |_| {})? {
                State::Booting(booting) => booting.next(now_ns, effects),
                state @ (State::Off | State::Running(_) | State::Member(_)) => state,
            },
            (State::Booting(mut booting), Input::Synced(ticket)) => {
                booting.synced(ticket, disk)?;
                booting.next(now_ns, effects)
            }
            (State::Booting(_), Input::SyncFailed(_, error)) => return Err(saving::failed(&error)),
            (state, Input::Client { connection, .. }) => {
                effects.messages.push((connection, Message::Closed));
                state
            }
            (state, _) => state,
        };
        Ok(())
    }

    /// Restores the database. `observer` receives each recovery step.
    fn boot(
        &self,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
        observer: &mut dyn FnMut(&Restored),
    ) -> Result<State, Fatal> {
        let Server { config, seed, .. } = self;
        let Some(ensemble) = &config.ensemble else {
            return boot::begin(config, *seed, disk, effects, observer).map(State::Booting);
        };
        let (ensemble, io) = (Arc::new(ensemble.clone()), &mut Io { disk, effects });
        Peer::boot(config, &ensemble, (*seed, now_ns), io, observer).map(State::Member)
    }
}
