//! A server as a process without an operating system: inputs in, effects out.
//!
//! # Contract
//!
//! [`Server::new`] touches nothing. [`Input::Boot`] comes first: it restores the database from the disk. From then on
//! every input is one call of [`Server::step`], which reads and writes the disk at once and leaves in [`Effects`] what
//! the outside has to do: what is sent to clients, and events to show. Only syncs take time: the disk hands out
//! tickets, and [`Input::Synced`] says that one is done. What is due by the clock is done in any step, and
//! [`Server::due_ns`] is when the next such thing is due: [`Input::Timer`] is for that time.
//!
//! An `Err(Fatal)` is the death of the process, with the words of a real server. Effects of that step are void. What
//! was not synced may be lost; the next life is a new `Server` on the same disk. A server that is asked to stop does
//! nothing more than one that is killed.
//!
//! With [`ServerConfig::ensemble`] it is a member of an ensemble: see [`quorum`].
//!
//! # The way of a request on a server alone
//!
//! ```text
//! client ─ prepare ─ queue ─ append ─┬ sync ticket … Synced ─ apply ─ watch events, answer
//!                                    └ reads with no write before them ─ answer
//! ```
//!
//! | file | the original's |
//! |---|---|
//! | `connections` | `ZooKeeperServer`: sessions of connections, authentication |
//! | `prepare`, `check` | `PrepRequestProcessor`: a request becomes a transaction, or an error |
//! | `sync` | `SyncRequestProcessor`: batches, and when to take a snapshot |
//! | `saving` | `FileSnap`: the snapshot, written while transactions go on |
//! | `apply`, `read`, `watches` | `FinalRequestProcessor`, `DataTree` |
//! | `containers` | `ContainerManager` |
//! | `handover` | `QuorumZooKeeperServer`: where that way leads into an ensemble's, and back |
//!
//! One request comes after the other in each of them, so answers to a client are in the order of its requests, those
//! to `auth` excepted, and a watch event reaches its client before any answer that shows the change.
//!
//! Left out: throttling, purging of old files, TLS and SASL.
//! Source: release-3.8.

mod apply;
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

#[cfg(test)]
mod tests;

pub use config::ServerConfig;
pub use event::ServerEvent;
pub use message::{Connect, ConnectionId, EventKind, Message, Said, WatchEvent};
pub use recovery::{BootStep, Progress};
pub use view::{ConnectionView, Monitor, Phase, SnapshotProgress, View};

use std::sync::Arc;

use disk::{Disk, DiskError, Ticket};

use crate::database::{RestoreError, Restored};
use boot::Booting;
use quorum::{Io, Peer, Segment, ServerId};
use running::Running;

/// What comes to a server from outside.
#[derive(Debug, Clone)]
pub enum Input {
    /// The process starts.
    Boot,
    /// Time has passed: see [`Server::due_ns`].
    Timer,
    /// A sync is done.
    Synced(Ticket),
    /// A sync failed; what it covered may or may not be durable.
    SyncFailed(Ticket, DiskError),
    /// A client says something.
    Client {
        /// The caller's number for its connection, never used twice in one life of the server.
        connection: ConnectionId,
        /// What.
        said: Said,
    },
    /// Something comes from another server of the ensemble.
    Peer {
        /// Its number.
        from: ServerId,
        /// What.
        segment: Segment,
    },
}

/// What a step asks the outside to do, in order.
#[derive(Debug, Clone, Default)]
pub struct Effects {
    /// What is sent to clients. Messages on one connection arrive in this order.
    pub messages: Vec<(ConnectionId, Message)>,
    /// What is sent to other servers of the ensemble.
    pub segments: Vec<(ServerId, Segment)>,
    /// What happened, for the trace.
    pub trace: Vec<ServerEvent>,
}

impl Effects {
    /// Whether there is nothing.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty() && self.segments.is_empty() && self.trace.is_empty()
    }
}

/// Why the process died, in the words of a real server.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct Fatal {
    /// The last line of its log that says why.
    pub reason: String,
    /// The error behind it.
    pub cause: Cause,
}

/// The error of which a process died.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    /// Its disk refused something.
    Disk(DiskError),
    /// Nothing can be restored from its files.
    Files(RestoreError),
    /// They lie where the settings do not say, or its configuration cannot be read.
    Settings,
    /// Its epoch files contain no number, or contradict each other or its last transaction.
    Epochs,
    /// Its configuration does not list it.
    Removed,
    /// Its leader has committed another transaction than the next one.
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
    /// A server that has not started. `seed` spreads its snapshots.
    pub fn new(config: ServerConfig, seed: u64) -> Server {
        Server { config: Arc::new(config), seed, state: State::Off }
    }

    /// What panels may look at.
    pub fn view(&self) -> View<'_> {
        View::new(self)
    }

    /// When something is due by the clock, if no input comes before.
    pub fn due_ns(&self) -> Option<u64> {
        match &self.state {
            State::Running(running) => Some(running.due_ns()),
            State::Member(peer) => Some(peer.due_ns()),
            State::Off | State::Booting(_) => None,
        }
    }

    /// Takes one input. `now_ns` is the time since the machine started, which never goes back.
    ///
    /// After an error the server is off: it takes no input but [`Input::Boot`].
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
            (State::Off, Input::Boot) => self.boot(now_ns, disk, effects, &mut |_| {})?,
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

    /// Reads the disk. `observer` sees how the database is restored.
    fn boot(
        &self,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
        observer: &mut dyn FnMut(&Restored),
    ) -> Result<State, Fatal> {
        let Server { config, seed, .. } = self;
        let Some(ensemble) = &config.ensemble else {
            return Ok(boot::begin(config, *seed, disk, effects, observer)?.next(now_ns, effects));
        };
        let (ensemble, io) = (Arc::new(ensemble.clone()), &mut Io { disk, effects });
        Peer::boot(config, &ensemble, (*seed, now_ns), io, observer).map(State::Member)
    }
}
