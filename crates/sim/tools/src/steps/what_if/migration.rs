//! Migrates an edit that 0.9.0 has saved. It has only the words of the original outcomes, which omit most of a response.
//!
//! The original branch may be deleted, so the original is replayed from the templates.

use sim::scenario::Scenario;

use super::replay::Replay;
use super::template::{Template, Was};
use crate::steps::{Commentary, Steps};
use crate::timeline::COPY_GROWTH_BYTES_MAX;

/// A replay of an edited run's original.
pub struct Migration {
    /// The templates that it is for.
    templates: Vec<Template>,
    /// `None` once the original has turned out too large or invalid.
    replay: Option<Replay>,
    has_replayed: bool,
    steps: Steps,
}

impl Commentary {
    /// Whether its outcomes cannot be compared before a [`Migration`].
    pub fn needs_migration(&self) -> bool {
        self.templates.iter().any(|template| matches!(template.was, Was::Words(_)))
    }
}

impl Migration {
    /// Starts the migration of a commentary.
    pub fn new(commentary: &Commentary) -> Migration {
        let originals = commentary.templates.iter().filter_map(|template| {
            Some(Template { now: template.original.clone()?, ..template.clone() })
        });
        let frame = commentary.original_cluster.as_deref().and_then(|it| Scenario::parse(it).ok());
        Migration {
            templates: commentary.templates.clone(),
            replay: frame.and_then(|frame| Replay::new(&frame, originals.collect(), None).ok()),
            has_replayed: false,
            steps: Steps { looks_past_end: true, ..Steps::default() },
        }
    }

    /// Whether it has started from these templates.
    pub fn is_for(&self, commentary: &Commentary) -> bool {
        self.templates == commentary.templates
    }

    /// Does a small part of the work, and returns whether all is done.
    pub fn advance(&mut self) -> bool {
        self.replay.take_if(|replay| replay.timeline.newest().file_bytes() > COPY_GROWTH_BYTES_MAX);
        let Some(replay) = &mut self.replay else { return true };
        if !self.has_replayed {
            match replay.advance() {
                Ok(is_done) => self.has_replayed = is_done,
                Err(_) => self.replay = None,
            }
            return false;
        }
        self.steps.update(&replay.timeline, &replay.groups, &[]);
        let is_looking = self.steps.is_looking_ahead(&replay.timeline, 0);
        self.steps.look_ahead(&replay.timeline, 0, &mut || true);
        !is_looking
    }

    /// Replaces the words in the commentary that it is for.
    pub fn finish(self, commentary: &mut Commentary) {
        let templates = commentary.templates.iter_mut().filter(|it| it.original.is_some());
        let mut index = 0;
        for (at, template) in templates.enumerate() {
            let was = self.replay.as_ref().map_or(Was::Lost, |replay| {
                let runs = replay.templates[at].runs() && index < self.steps.count();
                let outcome = runs.then(|| self.steps.final_outcome(&replay.timeline, index));
                index += usize::from(runs);
                Was::of(outcome.flatten())
            });
            if matches!(template.was, Was::Words(_)) {
                template.was = was;
            }
        }
    }
}
