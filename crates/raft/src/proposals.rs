//! Validates proposals and appends them to the leader's log (Raft 5.3, 6). The leader accepts a configuration change
//! only if it could be applied immediately.

use crate::bugs::Bug;
use crate::changer::Changer;
use crate::conf_change::{AnyConfChange, ConfChangeV2};
use crate::config::Randomness;
use crate::describe::ProtoText;
use crate::entries::Entries;
use crate::error::{Error, Result};
use crate::logger::{Logger, log};
use crate::raft::Raft;
use crate::storage::{Storage, payload_size};
use crate::types::{Entry, EntryType, NONE};
use crate::validate;

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    pub(crate) fn handle_proposal(&mut self, entries: Entries) -> Result<()> {
        if entries.is_empty() {
            return Err(Error::InvalidMessage("empty MsgProp".into()));
        }
        // The leader has been removed from the group, so it accepts no more proposals.
        if !self.tracker.progress.contains(self.id) {
            return Err(Error::ProposalDropped);
        }
        if self.lead_transferee != NONE {
            log!(
                self.log.logger,
                Debug,
                "{:x} [term {}] transfer leadership to {:x} is in progress; dropping proposal",
                self.id,
                self.term,
                self.lead_transferee
            );
            return Err(Error::ProposalDropped);
        }
        let pending_conf_index = self.pending_conf_index;
        if let Err(error) = self.append_proposal(entries) {
            // A change that was not appended is not pending.
            self.pending_conf_index = pending_conf_index;
            return Err(error);
        }
        self.broadcast_append()
    }

    #[inline]
    fn append_proposal(&mut self, mut entries: Entries) -> Result<()> {
        let last = self.log.last_index();
        for (entry, index) in entries.make_mut().iter_mut().zip(last + 1..) {
            if entry.entry_type != EntryType::Normal {
                self.admit_conf_change(entry, index)?;
            }
            entry.term = self.term;
            entry.index = index;
        }
        self.append_entries(entries)
    }

    /// Checks a proposed configuration change, and replaces it with an empty entry if it is not allowed now.
    #[inline(never)]
    fn admit_conf_change(&mut self, entry: &mut Entry, index: u64) -> Result<()> {
        let change = AnyConfChange::of_entry(entry)
            .map_err(|error| Error::InvalidMessage(error.to_string().into()))?;
        let changes = change.clone().into();
        validate::check_change(&changes)?;
        match self.refusal(&changes) {
            Some(reason) => {
                log!(
                    self.log.logger,
                    Info,
                    "{:x} ignoring conf change {} at config {}: {reason}",
                    self.id,
                    ProtoText(&change),
                    self.tracker.config
                );
                *entry = Entry::default();
            }
            None => self.pending_conf_index = index,
        }
        Ok(())
    }

    /// Returns the reason why `change` is not allowed now, if there is one.
    pub(crate) fn refusal(&self, change: &ConfChangeV2) -> Option<String> {
        if self.disable_conf_change_validation {
            return None;
        }
        let is_joint = self.tracker.config.voters.is_joint();
        let leaves_joint = change.changes.is_empty();
        if self.pending_conf_index > self.log.applied {
            Some(format!(
                "possible unapplied conf change at index {} (applied to {})",
                self.pending_conf_index, self.log.applied
            ))
        } else if is_joint && !leaves_joint {
            Some("must transition out of joint config first".to_owned())
        } else if !is_joint && leaves_joint {
            Some("not in joint state; refusing empty conf change".to_owned())
        } else {
            // No change is pending, so this change will apply to the current configuration. An invalid change would be
            // fatal for every member that applies it.
            let changer = Changer::new(&self.tracker, self.log.last_index());
            changer.change(change).err().map(|error| error.to_string())
        }
    }

    /// Appends entries to the leader's log. Drops them if they would exceed the limit on uncommitted bytes.
    #[inline]
    pub(crate) fn append_entries(&mut self, entries: Entries) -> Result<()> {
        if !self.increase_uncommitted_size(&entries) {
            log!(
                self.log.logger,
                Warning,
                "{:x} appending new entries to log would exceed uncommitted entry size limit; \
                 dropping proposal",
                self.id
            );
            return Err(Error::ProposalDropped);
        }
        self.log.append(entries)?;
        let index = self.log.last_index();
        // Like a follower's entries, the leader's entries count toward the quorum only once they are durable.
        self.acknowledge(self.id, index);
        if self.bugs.has(Bug::OwnAppendNotAwaited) {
            let own = self.tracker.progress.get_mut(self.id);
            own.expect("a leader is a member of its configuration").maybe_update(index);
            self.maybe_commit()?;
        }
        Ok(())
    }

    /// Adds `entries` to the uncommitted size, or returns false if that would exceed the limit. Empty payloads are
    /// always accepted, and so is any proposal while the uncommitted size is zero.
    fn increase_uncommitted_size(&mut self, entries: &[Entry]) -> bool {
        let size = payload_size(entries);
        let total = self.uncommitted_size.saturating_add(size);
        if self.uncommitted_size > 0 && size > 0 && total > self.max_uncommitted_size {
            return false;
        }
        self.uncommitted_size = total;
        true
    }

    pub(crate) fn reduce_uncommitted_size(&mut self, size: u64) {
        // Saturate, because entries inherited from earlier terms were never counted.
        self.uncommitted_size = self.uncommitted_size.saturating_sub(size);
    }
}
