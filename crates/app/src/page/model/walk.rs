//! A walk along the way of a request, stage by stage: by clicks, or slowly by itself.

use std::rc::Rc;

use files::report::Piece;

use super::scene::Scene;
use super::trail::{Passed, Stage, beside, looked_at, stages_at};

/// What the visitor chose.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Walk {
    /// The stage, by its place, and its event.
    pub(crate) chosen: Option<(usize, u64)>,
    /// Whether the walk goes on by itself.
    pub(crate) is_playing: bool,
    /// The request's record in the log, once the worker has found it.
    pub(crate) record: Option<Rc<Piece>>,
}

/// The stages at the moment that is shown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Way {
    pub(crate) stages: Vec<Passed>,
    /// The one whose moment this is.
    pub(crate) at: Option<usize>,
    /// The one before it …
    pub(crate) back: Option<usize>,
    /// … and after it.
    pub(crate) on: Option<usize>,
    /// Whether the walk led here, rather than a step in time.
    pub(crate) is_walked: bool,
}

impl Walk {
    /// Finds the way in a picture.
    pub(crate) fn way(&self, scene: &Scene) -> Way {
        let mut stages = stages_at(scene.trail.as_deref(), scene.whole_trail.as_deref());
        // The way of a compaction is long, and its record is like any other.
        stages.retain(|one| {
            one.compacts.is_none() || !matches!(one.stage, Stage::Record | Stage::Synced)
        });
        let is_walked = self.chosen.is_some() && !scene.playback.playing;
        let event =
            if is_walked || scene.playback.span.is_earlier { scene.event } else { u64::MAX };
        let chosen = self.chosen.map(|(place, _)| place);
        let (at, (back, on)) = (looked_at(&stages, event, chosen), beside(&stages, event, chosen));
        Way { stages, at, back, on, is_walked: is_walked && at.is_some() }
    }

    /// Ends the walk when the visitor leaves its moment in another way.
    pub(crate) fn follow(&mut self, before: &Scene, now: &Scene) {
        let is_there = |scene: &Scene| {
            !scene.playback.playing && self.chosen.is_some_and(|(_, event)| event == scene.event)
        };
        if is_there(before) && !is_there(now) {
            *self = Walk::default();
        }
    }
}
