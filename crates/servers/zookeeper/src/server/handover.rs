//! Connects a server's request pipeline to the ensemble protocol.
//!
//! On an ensemble member, this module only collects client requests and durable transactions. [`quorum`](super::quorum)
//! consumes both, and decides what to log and apply.
//!
//! Source: release-3.8, `QuorumZooKeeperServer.java`, `LearnerSessionTracker.java`.

use std::collections::VecDeque;
use std::sync::Arc;

use ordered::Map;

use super::prepare::{Caller, Change, Prepared};
use super::running::Running;
use super::sync::Work;
use super::{ConnectionId, Effects};
use crate::Zxid;
use crate::database::Database;
use crate::snapshot::ZxidDigest;
use crate::txn::Logged;

/// A request from a client or from the server itself.
#[derive(Debug, Clone)]
pub(super) enum Submitted {
    Work(Work),
    Change(Change),
    /// A client is resuming its session.
    Revalidate {
        timeout_ms: i32,
    },
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
enum Service {
    #[default]
    None,
    AsLearner,
    AsLeader,
}

/// Work that is waiting for the `quorum` module.
#[derive(Debug, Clone, Default)]
pub(super) struct Handover {
    service: Service,
    requests: VecDeque<(Caller, Submitted)>,
    durable: VecDeque<Zxid>,
    /// Sessions that were active on a learner since its last `PING`, with their timeouts.
    touched: Map<i64, i32>,
}

impl Handover {
    pub(super) fn submit(&mut self, caller: Caller, submitted: Submitted) {
        self.requests.push_back((caller, submitted));
    }

    pub(super) fn made_durable(&mut self, zxid: Zxid) {
        self.durable.push_back(zxid);
    }
}

impl Running {
    /// Whether the server accepts client connections.
    pub(super) fn is_serving(&self) -> bool {
        self.handover.as_ref().is_none_or(|handover| handover.service != Service::None)
    }

    /// Whether this server expires sessions and containers.
    pub(super) fn keeps_time(&self) -> bool {
        self.handover.as_ref().is_none_or(|handover| handover.service == Service::AsLeader)
    }

    /// Resets every session's timeout, so that a leader change expires no session.
    pub(super) fn serve_as_leader(&mut self) {
        self.prepared = Prepared::new(&self.database);
        let now_ms = self.now_ms();
        for (session, timeout_ms) in &self.database.sessions {
            self.sessions.track(*session, *timeout_ms, now_ms);
        }
        self.handover.get_or_insert_default().service = Service::AsLeader;
    }

    pub(super) fn serve_as_learner(&mut self) {
        self.handover.get_or_insert_default().service = Service::AsLearner;
    }

    /// Closes all client connections and rejects new connections.
    pub(super) fn stop_serving(&mut self, effects: &mut Effects) {
        let connections: Vec<ConnectionId> = self.connections.keys().copied().collect();
        for id in connections {
            self.close_connection(id, effects);
        }
        self.sessions.clear();
        self.handover = Some(Handover::default());
    }

    pub(super) fn take_submitted(&mut self) -> Option<(Caller, Submitted)> {
        self.handover.as_mut()?.requests.pop_front()
    }

    pub(super) fn take_durable(&mut self) -> Option<Zxid> {
        self.handover.as_mut()?.durable.pop_front()
    }

    /// On a learner, records session activity to report to the leader.
    pub(super) fn note_touch(&mut self, session: i64, timeout_ms: i32) {
        let learner = self.handover.as_mut().filter(|one| one.service == Service::AsLearner);
        if let Some(handover) = learner {
            handover.touched.insert(session, timeout_ms);
        }
    }

    pub(super) fn take_touched(&mut self) -> Vec<(i64, i32)> {
        let touched = self.handover.as_mut().map(|one| std::mem::take(&mut one.touched));
        touched.iter().flatten().map(|(session, timeout_ms)| (*session, *timeout_ms)).collect()
    }

    /// Queues a transaction for the log.
    pub(super) fn log(&mut self, logged: Arc<Logged>) {
        self.syncing.queue(Caller::server(logged.header.session), Work::Write(logged));
    }

    /// Whether a log or snapshot write is in progress.
    pub(super) fn is_writing(&self) -> bool {
        self.syncing.len() > 0 || self.saving.is_some()
    }

    /// Applies a transaction without firing watches or sending a response.
    pub(super) fn apply_silently(&mut self, logged: &Logged) {
        self.database.apply(logged, &mut |_, _| {});
        self.note_digest();
    }

    /// Replaces the database. The next transaction starts a new log file.
    pub(super) fn replace(&mut self, database: Database) {
        self.database = database;
        self.backlog.drop_unapplied();
        self.note_digest();
        self.log = self.config.new_log();
    }

    fn note_digest(&mut self) {
        let Database { tree, last_processed: zxid, .. } = &self.database;
        self.digest = Some(ZxidDigest { zxid: *zxid, digest: tree.digest() });
    }
}
