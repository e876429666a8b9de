//! Graceful shutdown, as with `systemctl stop`. The server stops serving clients, transfers leadership, closes its
//! WAL, commits its last batch and exits.
//!
//! Pending requests get no response. The caller is responsible for failing them.
//!
//! Source: etcd release-3.4, `embed/etcd.go` (`Close`), `etcdserver/server.go` (`Stop`), and the observed behavior of
//! 3.4.23.

use disk::{Disk, Ticket};

use super::batches::not_committed;
use super::running::{Running, save_failed, unless_fatal};
use super::{Fatal, Input};
use crate::mvcc::Backend as _;

/// The exit reason after a graceful shutdown.
pub const TERMINATED: &str = "signal: terminated";

/// The stage of a graceful shutdown.
#[derive(Debug, Clone, Copy)]
pub(super) enum Stopping {
    /// Waiting for `to` to become the leader, or for the deadline.
    HandingOver { to: u64, deadline_ns: u64 },
    /// Raft has stopped. The last batch is committed after the fsync of the WAL's buffered records.
    Closing { wal_sync: Option<Ticket> },
}

impl Running {
    /// Starts a graceful shutdown. A leader transfers leadership to the voter that has been connected the longest.
    pub(super) fn stop(&mut self, now_ns: u64) -> Result<(), Fatal> {
        if self.stopping.is_some() {
            return Ok(());
        }
        let voters = self.applier.cluster().voters().map(|member| member.id);
        self.stopping = Some(match self.connections.longest(voters, now_ns) {
            Some(to) if self.is_leader() => {
                self.node.transfer_leader(to).or_else(unless_fatal)?;
                let deadline_ns = now_ns + self.config.request_timeout_ns();
                Stopping::HandingOver { to, deadline_ns }
            }
            _ => Stopping::Closing { wal_sync: None },
        });
        Ok(())
    }

    /// Stops raft once the leadership transfer has completed or timed out.
    pub(super) fn end_if_handed_over(&mut self, now_ns: u64) {
        if let Some(Stopping::HandingOver { to, deadline_ns }) = self.stopping
            && (self.reported.soft.lead == to || deadline_ns <= now_ns)
        {
            self.stopping = Some(Stopping::Closing { wal_sync: None });
        }
    }

    /// Handles an input after raft has stopped. Only fsyncs are processed. The server exits once everything is on disk.
    /// It exits in a separate step, because the effects of a fatal step are discarded.
    pub(super) fn close(&mut self, input: Input, disk: &mut Disk) -> Result<(), Fatal> {
        let is_closing_wal = self.close_wal(&input, disk)?;
        let backend = self.applier.backend_mut();
        if let Input::Synced(ticket) = input {
            backend.on_synced(ticket, disk).map_err(|error| not_committed(&error))?;
        } else if let Input::SyncFailed(ticket, error) = input
            && backend.waits_for() == Some(ticket)
        {
            return Err(not_committed(&backend.sync_failed(error, disk)));
        }
        if is_closing_wal || self.is_closing_batch() {
            return Ok(());
        }
        if self.backend().pending() == 0 {
            return Err(Fatal::terminated());
        }
        self.close_batch(disk)
    }

    /// Writes the WAL's buffer, and returns whether its fsync is pending. As in etcd, shutdown continues if that fails.
    fn close_wal(&mut self, input: &Input, disk: &mut Disk) -> Result<bool, Fatal> {
        let Some(Stopping::Closing { wal_sync }) = &mut self.stopping else { return Ok(false) };
        if wal_sync.is_none() {
            *wal_sync = self.wal.close(disk).map_err(|error| save_failed(&error))?;
        } else if let Input::Synced(ticket) | Input::SyncFailed(ticket, _) = input {
            wal_sync.take_if(|own| own == ticket);
        }
        Ok(wal_sync.is_some())
    }

    /// Closes the WAL of a removed member, whose buffer may have the commit index of its removal. Returns the exit reason.
    pub(super) fn exit_removed(&mut self, disk: &mut Disk) -> Fatal {
        self.wal.close(disk).map_or_else(|error| save_failed(&error), |_| Fatal::removed())
    }
}
