//! The replay of a change to the steps.

use phrase::Phrase;
use sim_tools::steps::WhatIf;
use web_protocol::ConsoleLine;

use crate::console::Script;

/// A change that is being replayed, and the console of its run.
pub(crate) struct Rerun {
    pub(crate) what_if: WhatIf,
    script: Script,
    pub(crate) lines: Vec<ConsoleLine>,
    /// Whether the form of the changed step stays open.
    pub(crate) keeps_form: bool,
}

impl Rerun {
    pub(crate) fn new(what_if: WhatIf, keeps_form: bool) -> Rerun {
        Rerun { what_if, script: Script::of_edit(), lines: Vec::new(), keeps_form }
    }

    /// Replays a small part, and returns whether that was the last.
    pub(crate) fn advance(&mut self) -> Result<bool, Phrase> {
        let has_begun = self.what_if.world().is_some();
        let is_done = self.what_if.advance();
        match self.what_if.world() {
            Some(world) if has_begun => self.lines.extend(self.script.news(world)),
            // The unchanged run's console has what came before.
            Some(world) => self.script.skip_to(world),
            None => {}
        }
        is_done
    }
}
