//! A read-only view of a server's state for the UI. Values are computed on demand.

use super::config::elapsed_ms;
use super::connections::Connection;
use super::quorum::PeerView;
use super::running::Running;
use super::{ConnectionId, Replayed, Server, ServerConfig, State};
use crate::Zxid;
use crate::database::Database;
use crate::request::Identity;
use crate::session::Session;
use crate::txn::Logged;

/// The server's lifecycle phase.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// Not started.
    Off,
    /// The server is making its restored state durable. A standalone server does so by writing a snapshot.
    Booting,
    /// A member of an ensemble that has no leader, or is not synchronised with it.
    Joining,
    /// The server is serving clients.
    Serving,
}

/// A view of a server's state. A booting standalone server reports the same values as a stopped server.
#[derive(Debug, Clone, Copy)]
pub struct View<'a> {
    server: &'a Server,
}

/// The `mntr` values that can be simulated.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Monitor {
    /// `zk_znode_count`: the root counts twice.
    pub znode_count: usize,
    /// `zk_watch_count`.
    pub watch_count: usize,
    /// `zk_ephemerals_count`.
    pub ephemerals_count: usize,
    /// `zk_approximate_data_size`: bytes of paths and data.
    pub approximate_data_size: usize,
    /// `zk_num_alive_connections`.
    pub num_alive_connections: usize,
    /// `zk_outstanding_requests`.
    pub outstanding_requests: usize,
    /// `zk_global_sessions`.
    pub global_sessions: usize,
    /// `zk_fsync_threshold_exceed_count`: syncs of the log that took too long.
    pub fsync_threshold_exceed_count: usize,
}

/// A connection, as `cons` shows it.
#[derive(Debug, Clone, Copy)]
pub struct ConnectionView<'a> {
    /// The connection ID.
    pub id: ConnectionId,
    /// The client's address.
    pub address: &'a str,
    /// The session ID.
    pub session: i64,
    /// The session timeout in milliseconds.
    pub timeout_ms: i32,
    /// The client's authenticated identities.
    pub identities: &'a [Identity],
    /// The last applied transaction when the connection was accepted.
    pub first_zxid: Zxid,
}

/// A snapshot that is being written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SnapshotProgress {
    /// The last transaction that the snapshot is guaranteed to contain.
    pub zxid: Zxid,
    /// Bytes so far.
    pub bytes: u64,
}

impl<'a> View<'a> {
    pub(super) fn new(server: &'a Server) -> Self {
        Self { server }
    }

    fn running(self) -> Option<&'a Running> {
        match &self.server.state {
            State::Running(running) => Some(running),
            State::Member(peer) => Some(&peer.running),
            State::Off | State::Booting(_) => None,
        }
    }

    /// Returns the server's settings.
    pub fn config(self) -> &'a ServerConfig {
        &self.server.config
    }

    /// The server's lifecycle phase.
    pub fn phase(self) -> Phase {
        match &self.server.state {
            State::Off => Phase::Off,
            State::Booting(_) => Phase::Booting,
            State::Member(peer) if peer.is_booting() => Phase::Booting,
            State::Member(peer) if !peer.running.is_serving() => Phase::Joining,
            State::Running(_) | State::Member(_) => Phase::Serving,
        }
    }

    /// Returns the ensemble state, or `None` for a standalone server.
    pub fn peer(self) -> Option<PeerView<'a>> {
        if let State::Member(peer) = &self.server.state { Some(PeerView(peer)) } else { None }
    }

    /// Returns the applied tree and sessions.
    pub fn database(self) -> Option<&'a Database> {
        self.running().map(|running| &running.database)
    }

    /// Returns the last prepared or proposed zxid. Transactions after the last applied zxid are in flight.
    pub fn last_prepared(self) -> Zxid {
        let standalone = || self.running().map_or(Zxid::ZERO, |running| running.prepared.zxid);
        self.peer().map_or_else(standalone, PeerView::last_logged)
    }

    /// Returns a transaction that is not durable yet.
    pub fn pending_transaction(self, zxid: Zxid) -> Option<&'a Logged> {
        self.running()?.syncing.transaction(zxid)
    }

    /// Returns the oldest transaction that the server has not logged and synced yet.
    pub fn first_pending(self) -> Option<Zxid> {
        self.running()?.syncing.first_zxid()
    }

    /// Whether a log sync is in progress.
    pub fn is_syncing(self) -> bool {
        self.running().is_some_and(|running| running.syncing.is_under_way())
    }

    /// The log file that is being written.
    pub fn log_file(self) -> Option<&'a str> {
        self.running()?.log.file()
    }

    /// What the startup has replayed.
    pub fn replayed(self) -> Replayed {
        self.running().map_or_default(|running| running.replayed)
    }

    /// The logged transactions after the newest complete snapshot, which a restart would replay.
    pub fn backlog(self) -> Option<Replayed> {
        self.running().map(|running| running.backlog.current())
    }

    /// The snapshot that is being written.
    pub fn snapshot(self) -> Option<SnapshotProgress> {
        let saving = self.running()?.saving.as_ref()?;
        Some(SnapshotProgress { zxid: saving.zxid, bytes: saving.bytes })
    }

    /// Returns the sessions and their expiry times, sorted by ID, as `dump` does. In an ensemble, only the leader has
    /// any.
    pub fn sessions(self) -> impl Iterator<Item = (i64, Session)> {
        self.running().into_iter().flat_map(|running| running.sessions.iter())
    }

    /// The connections.
    pub fn connections(self) -> impl Iterator<Item = ConnectionView<'a>> {
        let connections = self.running().into_iter().flat_map(|running| running.connections.iter());
        connections.map(|(id, connection)| {
            let Connection { address, session, timeout_ms, identities, .. } = connection;
            let (session, timeout_ms) = (*session, *timeout_ms);
            let first_zxid = connection.first_zxid;
            ConnectionView { id: *id, address, session, timeout_ms, identities, first_zxid }
        })
    }

    /// Returns a connection's watches as path and watch type.
    pub fn watches(self, id: ConnectionId) -> impl Iterator<Item = (&'a str, &'static str)> {
        self.running().into_iter().flat_map(move |running| running.watches.of(id))
    }

    /// `zk_uptime`: milliseconds from the server's start, or the start of its current role, to `now_ns`.
    pub fn uptime_ms(self, now_ns: u64) -> i64 {
        self.running()
            .map_or(0, |running| elapsed_ms(now_ns.max(running.now_ns)) - running.started_ms)
    }

    /// Computes the `mntr` values.
    pub fn monitor(self) -> Monitor {
        let Some(running) = self.running() else { return Monitor::default() };
        let tree = &running.database.tree;
        let ephemerals = tree.owners().into_iter().map(|owner| tree.ephemerals(owner).count());
        Monitor {
            znode_count: tree.len() + 1,
            watch_count: running.watches.len(),
            ephemerals_count: ephemerals.sum(),
            approximate_data_size: tree.approximate_bytes(),
            num_alive_connections: running.connections.len(),
            outstanding_requests: self
                .peer()
                .map_or(running.syncing.len(), |peer| peer.0.outstanding_requests()),
            global_sessions: running.database.sessions.len(),
            fsync_threshold_exceed_count: running.syncing.slow,
        }
    }
}
