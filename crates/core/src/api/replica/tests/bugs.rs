//! Wrong orders of handling a `Ready`, which the tests must notice.

use raft::{EntryType, Ready};

use crate::{Disk, Error, Replica, StateMachine};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::api::replica) enum Bug {
    SendBeforeSave,
    ApplyBeforeSave,
    RestoreBeforeSnapshot,
}

impl<M: StateMachine> Replica<M> {
    /// Runs before anything is saved.
    pub(in crate::api::replica) fn act_too_early(
        &mut self,
        disk: &mut Disk,
        ready: &Ready,
    ) -> Result<(), Error> {
        match (self.bug, &ready.snapshot) {
            (Some(Bug::SendBeforeSave), _) => {
                ready.messages.iter().try_for_each(|message| self.send(message.clone()))
            }
            (Some(Bug::ApplyBeforeSave), None) => {
                let entries = &ready.committed_entries;
                let commands = entries.iter().take_while(|it| it.entry_type == EntryType::Normal);
                self.apply(disk, &entries[..commands.count()])
            }
            (Some(Bug::RestoreBeforeSnapshot), Some(snapshot)) => {
                self.machine.restore(disk, &snapshot.data)
            }
            _ => Ok(()),
        }
    }

    /// Lets the messages that were sent too early leave, although the power has failed since.
    pub(in crate::api::replica) fn hide_failure(
        &self,
        worked: Result<(), Error>,
    ) -> Result<(), Error> {
        let has_sent = self.bug == Some(Bug::SendBeforeSave) && !self.output.messages.is_empty();
        if has_sent { Ok(()) } else { worked }
    }
}
