//! Decides whether a run has work of the user that a reload would end, and when to save it as a copy.
//!
//! Reads and seeks are not work. Neither are the actions of a script: it can repeat them, and the browser's question
//! about unsaved work would stop it from closing the page.

use web_protocol::{Command, MemoryReason, Request, Saved};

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

/// The user's changes that no store has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Changes {
    /// There are none.
    None,
    /// They are now to be saved as a copy.
    NeedCopy,
    /// That copy is being written.
    BeingSaved,
    /// Only the user can save them.
    NeedWarning,
}

impl Persistence {
    /// Notes a command that comes from the user.
    pub(crate) fn note_user_command(&mut self, command: &Command) {
        if command.acts()
            || matches!(
                command,
                Command::Ask(_, Request::Branch(..) | Request::EditSteps(..) | Request::Title(_))
            )
        {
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

    /// Returns what becomes of the user's changes that no store has.
    pub(crate) fn changes(&self, run: &Run) -> Changes {
        let rules = run.kind().rules();
        let may_be_unsaved =
            rules.saved != Saved::Never && self.keeper().is_none_or(Keeper::is_copying);
        let is_unsaved = match self.at_risk {
            AtRisk::Nothing => false,
            AtRisk::Changes => may_be_unsaved && run.has_changes(),
            AtRisk::Everything => may_be_unsaved,
        };
        match rules.saved {
            _ if !is_unsaved => Changes::None,
            _ if self.is_stored() => Changes::BeingSaved,
            Saved::AsCopy if !rules.may_hold_secrets && !self.has_tried_store => Changes::NeedCopy,
            Saved::AsCopy | Saved::Always | Saved::Never => Changes::NeedWarning,
        }
    }

    /// Whether a reload would end such changes, a branch, the edit that is being replayed, or a note that waits for it.
    pub(crate) fn has_unsaved_work(&self, run: &Run, has_waiting_edit: bool) -> bool {
        let lacks_edit = self.keeper().is_none_or(Keeper::is_storing_edit) || has_waiting_edit;
        self.changes(run) != Changes::None
            || !self.omitted_branches().is_empty()
            || self.at_risk != AtRisk::Nothing && run.is_rerunning() && lacks_edit
    }
}
