//! Decides whether a run has work of the user that a reload would end, and when to save it as a copy.
//!
//! Reads and seeks are not work. Neither are the actions of a script: it can repeat them, and the browser's question
//! about unsaved work would stop it from closing the page.

use web_protocol::{Command, MemoryReason, Saved};

use super::{Keeper, Persistence};
use crate::run::Run;

/// What a run may have that exists nowhere else.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum AtRisk {
    /// At most a script has acted.
    Nothing,
    /// The run's changes, if the user's commands have made any.
    Changes,
    /// The whole cluster, whose store was deleted.
    Everything,
}

impl Persistence {
    /// Notes a command that comes from the user.
    pub(crate) fn note_user_command(&mut self, command: &Command) {
        if command.acts() || matches!(command, Command::Branch { .. } | Command::EditSteps { .. }) {
            self.at_risk = self.at_risk.max(AtRisk::Changes);
        }
    }

    /// Notes that saving a copy has failed.
    pub(crate) fn give_up_copy(&mut self) {
        self.has_tried_store = true;
    }

    /// The tab that takes a cluster over has the user's changes so far.
    pub(super) fn note_move(&mut self) {
        self.has_tried_store = true;
        if self.memory_reason() == Some(MemoryReason::TakenOver) {
            self.at_risk = AtRisk::Nothing;
        } else if self.memory_reason() == Some(MemoryReason::Deleted) {
            self.at_risk = AtRisk::Everything;
        }
    }

    /// Whether the user has changed the run, and no store has it.
    pub(crate) fn has_unsaved_changes(&self, run: &Run) -> bool {
        run.kind().rules().saved != Saved::Never
            && self.keeper().is_none_or(Keeper::is_copying)
            && match self.at_risk {
                AtRisk::Nothing => false,
                AtRisk::Changes => run.has_changes(),
                AtRisk::Everything => true,
            }
    }

    /// Whether those changes are now to be saved as a copy.
    pub(crate) fn needs_copy(&self, run: &Run) -> bool {
        let rules = run.kind().rules();
        rules.saved == Saved::AsCopy
            && !rules.may_hold_secrets
            && !self.has_tried_store
            && self.has_unsaved_changes(run)
    }

    /// Whether they are not on their way to a store.
    pub(crate) fn needs_warning(&self, run: &Run) -> bool {
        self.has_unsaved_changes(run) && !self.needs_copy(run) && !self.is_stored()
    }

    /// Whether a reload would end such changes, a branch, the edit that is being replayed, or a note that waits for it.
    pub(crate) fn has_unsaved_work(&self, run: &Run, has_waiting_edit: bool) -> bool {
        let lacks_edit = self.keeper().is_none_or(Keeper::is_storing_edit) || has_waiting_edit;
        self.has_unsaved_changes(run)
            || !self.omitted_branches().is_empty()
            || self.at_risk != AtRisk::Nothing && run.is_rerunning() && lacks_edit
    }
}
