//! The user's work that a reload would end, and the notices about where the user's work is.

use web_protocol::{Opening, Unsaved};

use super::layout::Origin;
use super::page::Page;

/// A notice that the user can dismiss until another run opens.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reminder {
    /// The open run has unsaved changes.
    Changes,
    /// Other runs have unsaved changes.
    LeftRuns,
    /// An action in the past has started this branch.
    Branch(u32),
}

impl Page {
    pub(crate) fn has_unsaved_work(&self) -> bool {
        self.unsaved.exists || self.has_unsaved_commands()
    }

    /// Whether the user has typed in a terminal that no address opens again, such as one with the user's backup.
    pub(crate) fn has_unsaved_commands(&self) -> bool {
        self.navigation.origin == Origin::User
            && !self.is_embedded
            && self.exercise().is_some_and(|attempt| !attempt.entries.is_empty())
    }

    /// The notice about changes takes the place of a plain notice about the opening, so that no button moves.
    pub(super) fn note_unsaved(&mut self, unsaved: Unsaved) {
        let is_plain = match &self.opening {
            Some(Opening::Link { differs, caption }) => !differs && caption.sentence.is_empty(),
            Some(Opening::File(recovery)) => recovery.damaged.is_empty(),
            _ => false,
        };
        self.opening.take_if(|_| is_plain && unsaved.is_open);
        self.unsaved = unsaved.into();
    }
}
