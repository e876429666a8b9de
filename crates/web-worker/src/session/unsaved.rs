//! Decides whether a session has work of the user that a reload would end.
//!
//! Reads and seeks are not work, and neither is Welcome's demonstration. A script can repeat its own actions, and a
//! question before the page closes would block it.

use web_protocol::{Command, MemoryReason};

use super::{Persistence, Session};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Actor {
    /// At most a script has acted.
    Script,
    User,
}

impl Session {
    /// Notes a command that comes from the user.
    pub fn note_user_command(&mut self, command: &Command) {
        if command.acts() || matches!(command, Command::Branch { .. }) {
            self.actor = Actor::User;
        }
    }

    /// The tab that takes a cluster over has the user's changes so far.
    pub(super) fn note_lost_store(&mut self, why: MemoryReason) {
        if why == MemoryReason::TakenOver {
            self.actor = Actor::Script;
        }
    }

    /// Whether the user has changed the run, and no store has it.
    pub fn has_unsaved_changes(&self) -> bool {
        let is_unsaved = match &self.keeping {
            Persistence::Memory(why) => *why != MemoryReason::Welcome,
            Persistence::Store(keeper) | Persistence::Halted(keeper, _) => keeper.is_copying(),
        };
        is_unsaved && self.actor == Actor::User && self.run.has_changes()
    }

    /// Whether a reload would end the user's changes or a branch.
    pub fn has_unsaved_work(&self) -> bool {
        self.has_unsaved_changes() || self.run.has_omitted_branches()
    }
}
