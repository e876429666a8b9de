//! The user's work that a reload would end, and the notices about where the user's work is.

use sim_view::timeline::BranchId;
use web_protocol::{Opening, Reopening, Unsaved};

use super::layout::{Layout, Origin};
use super::page::Page;

/// A notice that the user can dismiss until another run opens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reminder {
    /// The open run has unsaved changes.
    Changes,
    /// Other runs have unsaved changes.
    LeftRuns,
    /// An action in the past has started this branch.
    Branch(BranchId),
    /// The store has no room for another branch.
    Full,
}

/// What the page knows about the copies that the user's changes have saved.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Copies {
    /// Whether the open run has just become one.
    pub(crate) is_open: bool,
    /// The saved cluster that the user had before them, until it opens again.
    pub(crate) own_cluster: Option<web_protocol::SessionId>,
}

impl Page {
    pub(crate) fn has_unsaved_work(&self) -> bool {
        self.unsaved.exists || self.has_unsaved_attempt() || self.has_unsaved_draft()
    }

    /// Whether the user has played a challenge or a terminal that comes from a file or the editor. The tab keeps only
    /// the attempts that an address opens again.
    pub(crate) fn has_unsaved_attempt(&self) -> bool {
        let has_played = self.exercise().is_some_and(|attempt| !attempt.entries.is_empty())
            || self.challenge().is_some_and(|attempt| !attempt.moves.is_empty());
        has_played
            && !self.is_embedded
            && self.navigation.layout == Layout::Story
            && matches!(self.navigation.origin, Origin::User | Origin::File | Origin::Draft)
    }

    /// The notice about changes takes the place of a plain notice about the opening, so that no button moves.
    pub(super) fn note_unsaved(&mut self, unsaved: Unsaved) {
        let is_plain = match &self.opening {
            Some(Opening::Link { differs, .. }) => !differs,
            Some(Opening::File(recovery)) => {
                recovery.damaged.is_empty() && recovery.reopening != Reopening::RestartedEarly
            }
            _ => false,
        };
        self.opening.take_if(|_| is_plain && unsaved.is_open);
        self.unsaved = unsaved.into();
    }
}
