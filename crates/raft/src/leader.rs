//! Handles messages on a leader (Raft 5.3, 7).

#![allow(
    clippy::wildcard_enum_match_arm,
    reason = "each role ignores the types of messages that are not for it"
)]

use std::mem::take;

use crate::config::Randomness;
use crate::error::Result;
use crate::logger::{Logger, log};
use crate::message::{Message, MessageType};
use crate::progress::ProgressState;
use crate::raft::Raft;
use crate::storage::Storage;
use crate::validate;

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    pub(crate) fn step_leader(&mut self, message: &mut Message) -> Result<()> {
        match message.msg_type {
            MessageType::Prop => self.handle_proposal(take(&mut message.entries)),
            MessageType::ReadIndex => self.handle_read_index(take(message)),
            MessageType::ForgetLeader => Ok(()),
            _ => {
                // All other message types refer to a member, which must be in the configuration.
                let Some(slot) = self.tracker.progress.slot_of(message.from) else {
                    let (id, from) = (self.id, message.from);
                    log!(self.log.logger, Debug, "{id:x} no progress available for {from:x}");
                    return Ok(());
                };
                self.step_leader_about_member(slot, message)
            }
        }
    }

    fn step_leader_about_member(&mut self, slot: usize, message: &Message) -> Result<()> {
        match message.msg_type {
            MessageType::AppResp if message.reject => self.handle_append_rejected(slot, message),
            MessageType::AppResp => self.handle_append_accepted(slot, message),
            MessageType::HeartbeatResp => self.handle_heartbeat_response(slot, message),
            MessageType::SnapStatus => {
                self.handle_snapshot_status(slot, message);
                Ok(())
            }
            MessageType::Unreachable => {
                self.handle_unreachable(slot);
                Ok(())
            }
            MessageType::TransferLeader => self.handle_transfer_leader(slot),
            _ => Ok(()),
        }
    }

    fn handle_append_rejected(&mut self, slot: usize, message: &Message) -> Result<()> {
        let from = message.from;
        log!(
            self.log.logger,
            Debug,
            "{:x} received MsgAppResp(rejected, hint: (index {}, term {})) from {from:x} for index \
             {}",
            self.id,
            message.reject_hint,
            message.log_term,
            message.index
        );
        // Use the follower's term at the hint to skip whole terms that cannot match.
        let hint = match message.log_term {
            0 => message.reject_hint,
            term => {
                let known = message.reject_hint.min(self.log.last_index() + 1);
                self.log.find_conflict_by_term(known, term)?.index
            }
        };
        let may_be_emptied = self.may_be_emptied(slot);
        let progress = self.tracker.progress.at_mut(slot);
        progress.recent_active = true;
        if may_be_emptied && message.reject_hint < progress.match_index {
            progress.forget_match(message.index);
        }
        if !progress.maybe_decrease(message.index, hint) {
            return Ok(());
        }
        log!(
            self.log.logger,
            Debug,
            "{:x} decreased progress of {from:x} to [{progress}]",
            self.id
        );
        if progress.state == ProgressState::Replicate {
            progress.become_probe();
        }
        self.send_append(slot)
    }

    pub(crate) fn handle_append_accepted(&mut self, slot: usize, message: &Message) -> Result<()> {
        let index = message.index;
        // A restarted leader may have lost entries that it sent before writing them. So only a current leader can tell
        // that an acknowledgment is invalid.
        if index > self.log.last_index() {
            return validate::refuse(format!("{:x} acknowledges more than there is", message.from));
        }
        let progress = self.tracker.progress.at_mut(slot);
        progress.recent_active = true;
        // A probe response confirms that the logs match, even if the match index does not advance.
        let probed = progress.state == ProgressState::Probe && progress.match_index == index;
        if !progress.maybe_update(index) && !probed {
            return Ok(());
        }
        if progress.state == ProgressState::Replicate {
            progress.inflights.free_to(index);
        } else {
            self.resume_replication(slot)?;
        }
        let committed = self.log.committed;
        // Only an acknowledgment above the commit index can advance it.
        if index > committed {
            self.maybe_commit()?;
        }
        if self.log.committed > committed {
            self.release_pending_reads()?;
            self.broadcast_append()?;
        } else if message.from != self.id && self.can_bump_commit_of(slot) {
            self.send_append(slot)?;
        }
        if message.from != self.id && self.has_entries_for(slot) {
            self.send_entries(slot)?;
        }
        self.continue_transfer(slot, message.from);
        Ok(())
    }

    /// Whether the member's match index might be stale because it was removed and added again in this term. Its
    /// acknowledgments so far could be delayed responses from before the removal, and it may now have an empty log.
    pub(crate) fn may_be_emptied(&self, slot: usize) -> bool {
        let before = self.removed.get(self.tracker.progress.id_at(slot));
        before.is_some_and(|last| self.tracker.progress.at(slot).match_index <= *last)
    }

    /// Whether the log has entries that have not been sent to the member.
    fn has_entries_for(&self, slot: usize) -> bool {
        self.tracker.progress.at(slot).next_index <= self.log.last_index()
    }

    pub(crate) fn can_bump_commit_of(&self, slot: usize) -> bool {
        self.tracker.progress.at(slot).can_bump_commit(self.log.committed)
    }

    /// Resumes replication after an acknowledgment. This ends probing. It also ends the wait for a snapshot if the log
    /// can continue from the acknowledged index, no matter which snapshot the follower received.
    fn resume_replication(&mut self, slot: usize) -> Result<()> {
        let first = self.log.first_index()?;
        let from = self.tracker.progress.id_at(slot);
        let progress = self.tracker.progress.at_mut(slot);
        if progress.state == ProgressState::Probe {
            progress.become_replicate();
        } else if progress.match_index + 1 >= first {
            log!(
                self.log.logger,
                Debug,
                "{:x} recovered from needing snapshot, resumed sending replication messages to \
                 {from:x} [{progress}]",
                self.id
            );
            progress.become_probe();
            progress.become_replicate();
        }
        Ok(())
    }

    pub(crate) fn handle_heartbeat_response(
        &mut self,
        slot: usize,
        message: &Message,
    ) -> Result<()> {
        let last = self.log.last_index();
        let progress = self.tracker.progress.at_mut(slot);
        progress.recent_active = true;
        progress.flow_paused = false;
        // This restarts replication if all in-flight messages were lost.
        if progress.match_index < last || progress.state == ProgressState::Probe {
            self.send_append(slot)?;
        }
        self.handle_read_ack(message);
        Ok(())
    }

    /// Handles the result of sending a snapshot. Replication resumes after the next append or heartbeat response.
    fn handle_snapshot_status(&mut self, slot: usize, message: &Message) {
        let from = message.from;
        let progress = self.tracker.progress.at_mut(slot);
        if progress.state != ProgressState::Snapshot {
            return;
        }
        if message.reject {
            // Clear this first, or probing would start after a snapshot that the follower never received.
            progress.pending_snapshot = 0;
        }
        progress.become_probe();
        log!(
            self.log.logger,
            Debug,
            "{:x} snapshot {}, resumed sending replication messages to {from:x} [{progress}]",
            self.id,
            if message.reject { "failed" } else { "succeeded" }
        );
        progress.flow_paused = true;
    }

    /// Switches to probing, because the in-flight messages were probably lost.
    fn handle_unreachable(&mut self, slot: usize) {
        let from = self.tracker.progress.id_at(slot);
        let progress = self.tracker.progress.at_mut(slot);
        if progress.state == ProgressState::Replicate {
            progress.become_probe();
        }
        log!(
            self.log.logger,
            Debug,
            "{:x} failed to send message to {from:x} because it is unreachable [{progress}]",
            self.id
        );
    }
}
