//! Tracks the user's position in a story, and selects the panels for each step.

use sim_view::{HighlightView, NarrationView};

use super::layout::Layout;
use super::page::Page;
use super::view_model::ViewModel;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Story {
    /// The step that is shown or is being approached, from 1; 0 is the story's description.
    pub(crate) step: u32,
    /// The step of the newest frame.
    pub(crate) reached: Option<u32>,
    /// The position of the user's answer to this step's question.
    pub(crate) answer: Option<usize>,
    /// The step whose address was copied last.
    pub(crate) copied: Option<u32>,
}

impl Story {
    /// Returns whether the run has come to rest at the step.
    pub(crate) fn has_arrived(&self) -> bool {
        self.reached == Some(self.step)
    }
}

impl Page {
    /// Returns the narration of the open run, unless another run is being opened.
    pub(crate) fn narration(&self) -> Option<&NarrationView> {
        self.scene.as_ref().filter(|_| !self.navigation.is_loading)?.narration.as_deref()
    }

    /// Applies a frame. A run with narration gets the story layout, and loses it when an action ends the narration.
    pub(super) fn follow_story(&mut self, scene: &ViewModel) {
        if self.navigation.is_loading || scene.playback.span.is_passing {
            return;
        }
        let may_be_story = std::mem::take(&mut self.navigation.may_be_story) && !self.is_embedded;
        let Some(narration) = &scene.narration else {
            if self.navigation.layout == Layout::Story {
                self.go(Layout::Workbench);
            }
            return;
        };
        let before = self.story.reached.replace(narration.number);
        if before == Some(narration.number) {
            return;
        }
        if may_be_story {
            self.navigation.layout = Layout::Story;
        }
        // The first frame of a story that an address opened is taken before the jump to its step.
        if before.is_some() || may_be_story {
            (self.story.step, self.story.answer) = (narration.number, None);
        }
        // A link that was shared from the workbench has its own selection.
        let keeps_selection =
            before.is_none() && self.navigation.layout != Layout::Story && !self.is_embedded;
        if let Some(look) = narration.look.as_ref().filter(|_| !keeps_selection) {
            self.point_at(look);
        }
    }

    fn point_at(&mut self, look: &HighlightView) {
        self.selected = Some(look.node);
        if let Some(panel) = self.engine.inside.iter().find(|panel| panel.id() == look.panel) {
            self.inspected.show(*panel);
        }
        self.inspected.release();
        (self.inspected.entry, self.inspected.key) = (look.index, look.key.clone());
    }
}

/// Finds the commands that a sentence offers between backticks.
pub(crate) fn commands(sentence: &str) -> impl Iterator<Item = &str> {
    sentence.split('`').skip(1).step_by(2)
}
