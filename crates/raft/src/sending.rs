//! Sends appends and heartbeats from the leader, and snapshots if the entries have been compacted (Raft 5.3, 7).

use std::mem::take;

use bytes::Bytes;

use crate::config::Randomness;
use crate::error::{Error, Result, fatal};
use crate::logger::{Logger, log};
use crate::message::{Message, MessageType};
use crate::progress::ProgressState;
use crate::raft::{Raft, push_built};
use crate::storage::{Storage, StorageError, payload_size};
use crate::types::{NodeId, Snapshot};

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    /// Sends new entries and the commit index to every follower. With `coalesce_appends`, defers this until the next
    /// `Ready`.
    #[inline]
    pub(crate) fn broadcast_append(&mut self) -> Result<()> {
        if self.coalesce_appends {
            self.appends_due = true;
            return Ok(());
        }
        for slot in 0..self.tracker.progress.len() {
            if self.tracker.progress.id_at(slot) != self.id {
                self.send_append(slot)?;
            }
        }
        Ok(())
    }

    /// Sends the deferred appends, skipping followers that are already up to date.
    pub(crate) fn send_due_appends(&mut self) -> Result<()> {
        if !take(&mut self.appends_due) {
            return Ok(());
        }
        for slot in 0..self.tracker.progress.len() {
            if self.tracker.progress.id_at(slot) == self.id {
                continue;
            }
            if self.can_bump_commit_of(slot) {
                self.send_append(slot)?;
            }
            self.send_entries(slot)?;
        }
        Ok(())
    }

    pub(crate) fn send_append(&mut self, slot: usize) -> Result<()> {
        self.maybe_send_append(slot, true)
    }

    /// Sends unsent entries until none are left or the in-flight window is full.
    pub(crate) fn send_entries(&mut self, slot: usize) -> Result<()> {
        loop {
            let before = self.messages.len();
            self.maybe_send_append(slot, false)?;
            if self.messages.len() == before {
                return Ok(());
            }
        }
    }

    /// Queues at most one message for the member: the next entries, or a snapshot if they have been compacted. Sends
    /// nothing while the member is paused.
    pub(crate) fn maybe_send_append(&mut self, slot: usize, send_if_empty: bool) -> Result<()> {
        let progress = self.tracker.progress.at(slot);
        let (index, last) = (progress.next_index - 1, self.log.last_index());
        if progress.is_paused() || !send_if_empty && index == last {
            return Ok(());
        }
        let Some(log_term) = self.log.term_if_known(index)? else {
            return self.maybe_send_snapshot(slot);
        };
        // If the window is full, send only an empty append. That keeps replication going even if all in-flight messages
        // were lost.
        let throttled = progress.state == ProgressState::Replicate && progress.inflights.is_full();
        let is_empty = index == last || throttled;
        if is_empty && !send_if_empty {
            return Ok(());
        }
        let (to, from, term) = (self.tracker.progress.id_at(slot), self.id, self.term);
        let commit = self.log.committed;
        let append = push_built(&mut self.messages, move || {
            let append = Message::new(MessageType::App);
            Message { to, from, term, log_term, index, commit, ..append }
        });
        let progress = self.tracker.progress.at_mut(slot);
        if is_empty {
            // The flow was not paused before this message.
            progress.flow_paused = throttled;
        } else {
            let max_size = self.max_message_size;
            if let Err(error) = self.log.entries_into(index + 1, max_size, &mut append.entries) {
                self.messages.pop();
                let is_gone = matches!(error, Error::Storage(_));
                return if is_gone { self.maybe_send_snapshot(slot) } else { Err(error) };
            }
            progress.sent_entries(append.entries.len() as u64, payload_size(&append.entries));
        }
        progress.set_sent_commit(commit);
        Ok(())
    }

    fn maybe_send_snapshot(&mut self, slot: usize) -> Result<()> {
        let to = self.tracker.progress.id_at(slot);
        let Some(snapshot) = self.snapshot_for(slot, to)? else { return Ok(()) };
        let progress = self.tracker.progress.at_mut(slot);
        log!(
            self.log.logger,
            Debug,
            "{:x} [firstindex: {}, commit: {}] sent snapshot[index: {}, term: {}] to {to:x} \
             [{progress}]",
            self.id,
            self.log.first_index()?,
            self.log.committed,
            snapshot.metadata.index,
            snapshot.metadata.term
        );
        progress.become_snapshot(snapshot.metadata.index);
        log!(
            self.log.logger,
            Debug,
            "{:x} paused sending replication messages to {to:x} [{progress}]",
            self.id
        );
        self.send(Message { to, ..Message::new(MessageType::Snap) }.with_snapshot(snapshot));
        Ok(())
    }

    /// Returns the snapshot to send, if one is available and the member was recently active.
    fn snapshot_for(&self, slot: usize, to: NodeId) -> Result<Option<Snapshot>> {
        if !self.tracker.progress.at(slot).recent_active {
            log!(
                self.log.logger,
                Debug,
                "ignore sending snapshot to {to:x} since it is not recently active"
            );
            return Ok(None);
        }
        match self.log.snapshot() {
            Ok(snapshot) if snapshot.is_empty() => fatal!("need non-empty snapshot"),
            Ok(snapshot) => Ok(Some(snapshot)),
            Err(StorageError::SnapshotTemporarilyUnavailable) => {
                log!(
                    self.log.logger,
                    Debug,
                    "{:x} failed to send snapshot to {to:x} because snapshot is temporarily \
                     unavailable",
                    self.id
                );
                Ok(None)
            }
            Err(error) => Err(Error::Fatal(error.to_string().into())),
        }
    }

    /// Sends heartbeats. The commit index is capped at each follower's match index, because the follower may not have
    /// later entries.
    pub(crate) fn broadcast_heartbeat(&mut self, context: &Bytes) {
        for slot in 0..self.tracker.progress.len() {
            let to = self.tracker.progress.id_at(slot);
            if to == self.id {
                continue;
            }
            let may_be_emptied = self.may_be_emptied(slot);
            let progress = self.tracker.progress.at_mut(slot);
            let known = if may_be_emptied { 0 } else { progress.match_index };
            let commit = known.min(self.log.committed);
            progress.set_sent_commit(commit);
            let (from, term) = (self.id, self.term);
            let heartbeat = push_built(&mut self.messages, move || {
                let heartbeat = Message::new(MessageType::Heartbeat);
                Message { to, from, term, commit, ..heartbeat }
            });
            if !context.is_empty() {
                heartbeat.set_context(context.clone());
            }
        }
    }
}
