//! Decides whether a session has work of the user that a reload would end, and when to save it as a copy.
//!
//! Reads and seeks are not work, and neither is Welcome's demonstration. A script can repeat its own actions, and a
//! question before the page closes would block it.

use sim::world::World;
use web_protocol::{Command, MemoryReason};

use super::{Persistence, Session};

/// What a session may have that exists nowhere else.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AtRisk {
    /// At most a script has acted.
    Nothing,
    /// The run's changes, if the user's commands have made any.
    Changes,
    /// The whole cluster, whose store was deleted.
    Everything,
}

/// When the run of a link, a scenario or a file becomes a saved cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Saving {
    AtFirstChange,
    OnRequest,
}

impl Saving {
    /// Disks that no scenario has made may come from real servers, also by way of a session file. The requests of
    /// external clients come from real programs.
    pub(super) fn of(world: &World) -> Saving {
        let is_simulated = world.remembers_all() && !world.has_external_actions();
        if is_simulated { Saving::AtFirstChange } else { Saving::OnRequest }
    }
}

impl Session {
    /// Stops the session from saving itself. Real data can hold secrets, which must not stay in the browser unasked.
    pub fn save_only_on_request(&mut self) {
        self.saving = Saving::OnRequest;
    }

    /// Whether the user has changed a visited run, which is now to be saved as a copy.
    pub fn needs_copy(&self) -> bool {
        self.saving == Saving::AtFirstChange
            && self.memory_reason() == Some(MemoryReason::Visiting)
            && self.has_unsaved_changes()
    }

    /// Whether the run has unsaved changes that are not on their way to a store.
    pub fn needs_warning(&self) -> bool {
        self.has_unsaved_changes() && !self.needs_copy() && !self.is_stored()
    }

    /// Notes a command that comes from the user.
    pub fn note_user_command(&mut self, command: &Command) {
        if command.acts() || matches!(command, Command::Branch { .. } | Command::EditSteps { .. }) {
            self.at_risk = self.at_risk.max(AtRisk::Changes);
        }
    }

    /// The tab that takes a cluster over has the user's changes so far.
    pub(super) fn note_lost_store(&mut self, why: MemoryReason) {
        self.save_only_on_request();
        if why == MemoryReason::TakenOver {
            self.at_risk = AtRisk::Nothing;
        } else if why == MemoryReason::Deleted {
            self.at_risk = AtRisk::Everything;
        }
    }

    /// Whether the user has changed the run, and no store has it.
    pub fn has_unsaved_changes(&self) -> bool {
        let is_unsaved = match &self.keeping {
            Persistence::Memory(why) => *why != MemoryReason::Welcome,
            Persistence::Store(keeper) | Persistence::Halted(keeper, _) => keeper.is_copying(),
        };
        is_unsaved
            && match self.at_risk {
                AtRisk::Nothing => false,
                AtRisk::Changes => self.run.has_changes(),
                AtRisk::Everything => true,
            }
    }

    /// Whether a reload would end the user's changes or a branch.
    pub fn has_unsaved_work(&self) -> bool {
        self.has_unsaved_changes()
            || self.has_unsaved_edit()
            || !self.is_in_memory() && self.run.has_omitted_branches()
    }

    /// Whether the store lacks the edit that is being replayed, or a note that waits for it.
    fn has_unsaved_edit(&self) -> bool {
        let is_edit = |command: &Command| matches!(command, Command::EditSteps { .. });
        let is_unsaved = match &self.keeping {
            Persistence::Memory(_) => true,
            Persistence::Store(keeper) | Persistence::Halted(keeper, _) => keeper.is_storing_edit(),
        };
        self.at_risk != AtRisk::Nothing
            && self.run.is_rerunning()
            && (is_unsaved || self.deferred.iter().any(is_edit))
    }
}
