//! Advances the commit index and handles applied entries (Raft 5.3, 5.4.2).

use crate::bugs::Bug;
use crate::config::Randomness;
use crate::error::{Error, Result};
use crate::logger::{Logger, log};
use crate::message::{Message, MessageType};
use crate::raft::Raft;
use crate::storage::Storage;
use crate::types::{Entry, EntryId, EntryType, Role};

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    /// Commits the highest index that a quorum has stored, if that entry is from the current term (Raft 5.3, 5.4.2).
    #[inline]
    pub(crate) fn maybe_commit(&mut self) -> Result<()> {
        let Some(index) = self.tracker.committed_beyond(self.log.committed) else {
            return Ok(());
        };
        let is_of_this_term = self.log.matches(EntryId { term: self.term, index })?;
        if !is_of_this_term && !self.bugs.has(Bug::CommitPriorTerm) {
            return Ok(());
        }
        self.log.commit_to(index)
    }

    /// Records that entries up to `index` have been applied. If `auto_leave` is set and no change is pending, the
    /// leader proposes to leave the joint configuration.
    #[inline]
    pub(crate) fn applied_to(&mut self, index: u64, size: u64) -> Result<()> {
        let index = index.max(self.log.applied);
        self.log.applied_to(index, size)?;
        if self.tracker.config.auto_leave
            && index >= self.pending_conf_index
            && self.role == Role::Leader
        {
            self.propose_to_leave_joint()?;
        }
        Ok(())
    }

    /// Records that the snapshot at `index` is durable and has been applied.
    pub(crate) fn applied_snapshot(&mut self, index: u64) -> Result<()> {
        self.log.unstable.stable_snapshot_to(index);
        self.applied_to(index, 0)
    }

    /// The proposal can be dropped during a leadership transfer. The leader retries whenever it applies an entry.
    fn propose_to_leave_joint(&mut self) -> Result<()> {
        let leave = Entry { entry_type: EntryType::ConfChangeV2, ..Entry::default() };
        let mut proposal = Message { entries: leave.into(), ..Message::new(MessageType::Prop) };
        let config = self.tracker.config.clone();
        match self.step(&mut proposal) {
            Ok(()) => {
                log!(
                    self.log.logger,
                    Info,
                    "initiating automatic transition out of joint configuration {config}"
                );
                Ok(())
            }
            Err(error @ Error::Fatal(_)) => Err(error),
            Err(error) => {
                log!(
                    self.log.logger,
                    Debug,
                    "not initiating automatic transition out of joint configuration {config}: \
                     {error}"
                );
                Ok(())
            }
        }
    }
}
