//! Changes one step or setting of a run, and replays the run on a new timeline.
//!
//! 1. `survey` makes a [`Template`] of each step: its commands, its timing and its outcome. An edited run keeps its
//!    templates, so taking every change back gives the original run.
//! 2. `template` applies the change.
//! 3. `replay` gives each step a time, and runs it. The result has plain lines, like any other run.
//!
//! A step keeps its distance from the step before it. A fault that was made at a stage keeps that stage instead
//! (`anchor`). Commands replay as they are: the task of a button is not planned again.

mod anchor;
mod comparison;
mod form;
mod migration;
mod replay;
mod survey;
mod template;

use phrase::{Phrase, say};
use serde::{Deserialize, Serialize};
use sim::scenario::{Scenario, Statement};
use sim::view::StepChange;
use sim::world::World;

pub use self::anchor::is_fault;
pub use self::form::settings;
pub use self::migration::Migration;
use self::replay::Replay;
use self::survey::Survey;
pub(super) use self::template::Template;
use super::{Commentary, FaultStages, Groups, StepKey, Steps};
use crate::timeline::{Curves, Timeline};

/// The most events in one call of [`WhatIf::advance`], apart from those that find stages.
const EVENTS_PER_CALL: u32 = 64;

/// A change, tied to its step. A saved cluster stores it with postcard until its replay has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    change: StepChange,
    /// The step that the change names. A `chaos` line or a reload can add steps before it.
    target: Option<StepKey>,
}

impl Edit {
    /// Ties a change to the step that has its number now.
    pub fn new(steps: &Steps, change: StepChange) -> Result<Edit, Phrase> {
        let target = match change {
            StepChange::Commands(step, _)
            | StepChange::Stage(step, _)
            | StepChange::LeaveOut(step)
            | StepChange::Insert(step, _) => {
                Some(steps.key(step).ok_or_else(template::no_such_step)?)
            }
            StepChange::PutBack(_) | StepChange::Setting(_) => None,
        };
        Ok(Edit { change, target })
    }
}

/// A change that is being replayed. The run that it changes stays as it is.
pub struct WhatIf {
    edit: Edit,
    /// The scenario without its timed lines.
    frame: Scenario,
    commentary: Commentary,
    survey: Survey,
    replay: Option<Replay>,
    /// The last event that the unchanged run had played. Only its console has the responses until then.
    played_event: u64,
    skipped_ns: Option<u64>,
}

impl WhatIf {
    /// Starts a change of a timeline's current branch. `scenario` has all its lines, and `end_ns` is its end or 0.
    pub fn new(
        (timeline, steps): (&Timeline, &Steps),
        (mut scenario, end_ns): (Scenario, u64),
        groups: &Groups,
        commentary: &Commentary,
        edit: Edit,
    ) -> Result<WhatIf, Phrase> {
        if !timeline.newest().remembers_all() {
            return Err(say!(
                "This run cannot be replayed from its start, so its steps cannot be changed."
            ));
        }
        let mut commentary = commentary.clone();
        if !commentary.is_edit() {
            commentary.set_original(timeline.branch().id, &scenario.cluster);
        }
        let survey = Survey::new(timeline, steps, &scenario, groups.clone(), &commentary, end_ns);
        scenario.lines.retain(|line| matches!(line.statement, Statement::AtEnd(_)));
        let played_event = timeline.newest().event();
        let frame = scenario;
        Ok(WhatIf { edit, frame, commentary, survey, replay: None, played_event, skipped_ns: None })
    }

    /// Does a small part of the work, and returns whether all is done. After an error, the change is over.
    pub fn advance(&mut self) -> Result<bool, Phrase> {
        if let Some(replay) = &mut self.replay {
            return replay.advance();
        }
        if let Some(mut templates) = self.survey.advance(&self.commentary) {
            let changed = template::apply(
                &mut templates,
                &mut self.frame,
                &self.edit.change,
                self.edit.target,
            )?;
            let replay = self.replay.insert(Replay::new(&self.frame, templates, changed)?);
            self.skipped_ns = replay.skip_unchanged(&self.survey.timeline, self.played_event);
        }
        Ok(false)
    }

    /// Returns how much of the work is done.
    pub fn percent(&self) -> u64 {
        self.replay.as_ref().map_or_else(|| self.survey.percent(), |replay| 100 + replay.percent())
            / 2
    }

    /// Returns the changed run, as far as it has replayed.
    pub fn world(&self) -> Option<&World> {
        self.replay.as_ref().map(|replay| replay.timeline.newest())
    }

    /// Returns the time up to which the changed run was taken over from the unchanged one, if any of it was.
    pub fn skipped_ns(&self) -> Option<u64> {
        self.skipped_ns
    }

    /// Returns the curves of the unchanged run, as far as the change has needed them.
    pub fn unchanged_curves(&self) -> Curves {
        Curves::of(self.survey.world())
    }

    /// Like [`Timeline::drop_checkpoint`], for the runs that the change replays.
    pub fn drop_checkpoint(&mut self, kept: usize) -> bool {
        self.survey.timeline.drop_checkpoint(kept)
            || self.replay.as_mut().is_some_and(|replay| replay.timeline.drop_checkpoint(kept))
    }

    /// Returns the changed run, once all is done, and the position of the changed step.
    pub fn finish(self) -> (Timeline, Groups, Commentary, Option<usize>) {
        let Replay { timeline, groups, mut templates, changed, .. } =
            self.replay.expect("all is done");
        let step =
            changed.map(|at| templates[..at].iter().filter(|template| template.runs()).count());
        let running = templates.iter_mut().filter(|template| template.runs());
        let notes =
            running.filter_map(|template| template.key.zip(template.notes.take())).collect();
        let stages = FaultStages::default();
        (timeline, groups, Commentary { notes, templates, stages, ..self.commentary }, step)
    }
}

fn percent(done: u64, whole: u64) -> u64 {
    (done / (whole / 100 + 1)).min(100)
}
