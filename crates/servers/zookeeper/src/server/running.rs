//! The state and main loop of a server after startup.

use std::sync::Arc;

use disk::{Disk, Ticket};

use super::backlog::{Backlog, Replayed};
use super::config::{NANOS_PER_MILLI, elapsed_ms};
use super::connections::Connections;
use super::handover::Handover;
use super::prepare::Prepared;
use super::saving::{self, Saving};
use super::sync::{SnapshotRule, Syncing};
use super::watches::Watches;
use super::{Effects, Fatal, Input, ServerConfig, ServerEvent};
use crate::Zxid;
use crate::database::Database;
use crate::session::Sessions;
use crate::snapshot::ZxidDigest;
use crate::txnlog::TxnLog;

/// Simulated time to write one snapshot chunk, about 64 MB per second.
const SNAPSHOT_PIECE_NS: u64 = NANOS_PER_MILLI;
/// How far a standalone server's snapshot may fall behind that pace before it catches up.
const SNAPSHOT_LAG_NS: u64 = 200 * NANOS_PER_MILLI;

/// A running server's in-memory state.
///
/// Invariant: on a standalone server or leader, `prepared` equals `database` with all pending transactions applied.
#[derive(Debug, Clone)]
pub(super) struct Running {
    pub(super) config: Arc<ServerConfig>,
    pub(super) now_ns: u64,
    /// When the server started, or took its role in an ensemble.
    pub(super) started_ms: i64,
    /// The applied state, which clients see.
    pub(super) database: Database,
    /// The tree digest after the last transaction, or `None` before the first transaction.
    pub(super) digest: Option<ZxidDigest>,
    pub(super) prepared: Prepared,
    pub(super) sessions: Sessions,
    pub(super) connections: Connections,
    pub(super) watches: Watches,
    pub(super) log: TxnLog,
    pub(super) syncing: Syncing,
    pub(super) snapshot_rule: SnapshotRule,
    pub(super) saving: Option<Saving>,
    pub(super) backlog: Backlog,
    /// What the startup has replayed.
    pub(super) replayed: Replayed,
    /// `None` on a standalone server.
    pub(super) handover: Option<Handover>,
    next_piece_ns: u64,
    /// When the next chunk would be due if none had been late.
    paced_piece_ns: u64,
    next_container_check_ns: u64,
}

impl Running {
    pub(super) fn new(
        config: Arc<ServerConfig>,
        seed: u64,
        now_ns: u64,
        database: Database,
        digest: Option<ZxidDigest>,
    ) -> Running {
        let started_ms = elapsed_ms(now_ns);
        Running {
            now_ns,
            started_ms,
            digest,
            prepared: Prepared::new(&database),
            sessions: Sessions::new(
                config.server_id,
                config.tick_ms,
                started_ms,
                &database.sessions,
            )
            .with_ids_from(config.server_id, started_ms + config.session_id_offset_ms),
            connections: Connections::default(),
            watches: Watches::default(),
            log: config.new_log(),
            syncing: Syncing::default(),
            snapshot_rule: SnapshotRule::new(&config, seed),
            saving: None,
            backlog: Backlog::default(),
            replayed: Replayed::default(),
            handover: None,
            next_piece_ns: 0,
            paced_piece_ns: 0,
            next_container_check_ns: now_ns + config.container_check_ms * NANOS_PER_MILLI,
            database,
            config,
        }
    }

    /// Runs the due timers, then processes one input. Queued log writes wait for `work`.
    pub(super) fn take(
        &mut self,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.now_ns = now_ns;
        self.expire_sessions(effects);
        if now_ns >= self.next_container_check_ns {
            if self.keeps_time() {
                self.delete_containers(effects);
            }
            let interval_ns = self.config.container_check_ms.max(1) * NANOS_PER_MILLI;
            self.next_container_check_ns = now_ns + interval_ns;
        }
        if now_ns >= self.next_piece_ns {
            self.write_snapshot(disk, effects)?;
            self.catch_up_snapshot(disk, effects)?;
        }
        match input {
            Input::Boot | Input::Timer | Input::Campaign | Input::Peer { .. } => {}
            Input::Snapshot => self.take_snapshot(self.config.syncs_snapshots, disk, effects)?,
            Input::Synced(ticket) => self.synced(ticket, disk, effects)?,
            Input::SyncFailed(ticket, error) if self.syncing.waits_for(ticket) => {
                return Err(super::sync::failed(&error));
            }
            Input::SyncFailed(_, error) => return Err(saving::failed(&error)),
            Input::Client { connection, message } => self.receive(connection, message, effects),
        }
        Ok(())
    }

    /// Returns the next timer deadline.
    pub(super) fn due_ns(&self) -> u64 {
        let expiry_ms = self.sessions.next_expiry_ms();
        let expiry_ms = expiry_ms.map_or(u64::MAX, |ms| u64::try_from(ms).unwrap_or(0));
        let is_writing = self.saving.as_ref().is_some_and(Saving::is_writing);
        let piece_ns = if is_writing { self.next_piece_ns } else { u64::MAX };
        expiry_ms
            .saturating_mul(NANOS_PER_MILLI)
            .min(piece_ns)
            .min(self.next_container_check_ns)
            .max(self.now_ns)
    }

    pub(super) fn now_ms(&self) -> i64 {
        elapsed_ms(self.now_ns)
    }

    fn expire_sessions(&mut self, effects: &mut Effects) {
        for session in self.sessions.expire(self.now_ms()) {
            effects.trace.push(ServerEvent::SessionExpired { session });
            self.close_session(session, effects);
        }
    }

    fn synced(
        &mut self,
        ticket: Ticket,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if self.syncing.waits_for(ticket) {
            self.batch_synced(ticket, disk, effects)?;
            return Ok(());
        }
        if let Some(saving) = &mut self.saving {
            saving.synced(ticket, disk)?;
        }
        self.end_snapshot(effects);
        Ok(())
    }

    /// Starts a snapshot named after this zxid, unless a snapshot is in progress.
    pub(super) fn begin_snapshot(
        &mut self,
        zxid: Zxid,
        is_synced: bool,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        if self.saving.is_some() {
            effects.trace.push(ServerEvent::SnapshotSkipped);
            return Ok(());
        }
        let saving = Saving::begin(&self.config, &self.database, zxid, is_synced, disk)?;
        effects.trace.push(ServerEvent::SnapshotBegun { zxid: saving.zxid });
        self.saving = Some(saving);
        self.backlog.begin_snapshot(zxid);
        self.next_piece_ns = self.now_ns + SNAPSHOT_PIECE_NS;
        self.paced_piece_ns = self.next_piece_ns;
        Ok(())
    }

    /// Writes a whole snapshot in one step. The caller must still wait for its syncs.
    pub(super) fn take_snapshot(
        &mut self,
        is_synced: bool,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.begin_snapshot(self.database.last_processed, is_synced, disk, effects)?;
        while self.saving.as_ref().is_some_and(Saving::is_writing) {
            self.write_snapshot(disk, effects)?;
        }
        Ok(())
    }

    fn write_snapshot(&mut self, disk: &mut Disk, effects: &mut Effects) -> Result<(), Fatal> {
        if let Some(saving) = &mut self.saving {
            saving.advance(&self.database, self.digest, disk)?;
            self.next_piece_ns = self.now_ns + SNAPSHOT_PIECE_NS;
            self.paced_piece_ns += SNAPSHOT_PIECE_NS;
        }
        self.end_snapshot(effects);
        Ok(())
    }

    /// Writes the chunks that are overdue. An idle standalone server gets far fewer inputs than it has chunks to write.
    fn catch_up_snapshot(&mut self, disk: &mut Disk, effects: &mut Effects) -> Result<(), Fatal> {
        let is_late =
            self.handover.is_none() && self.now_ns > self.paced_piece_ns + SNAPSHOT_LAG_NS;
        while is_late
            && self.paced_piece_ns <= self.now_ns
            && self.saving.as_ref().is_some_and(Saving::is_writing)
        {
            self.write_snapshot(disk, effects)?;
        }
        Ok(())
    }

    fn end_snapshot(&mut self, effects: &mut Effects) {
        if let Some(saving) = self.saving.take_if(|saving| saving.is_done()) {
            let (zxid, file) = (saving.zxid, saving.name());
            self.backlog.end_snapshot();
            effects.trace.push(ServerEvent::SnapshotTaken { zxid, file });
        }
    }
}
