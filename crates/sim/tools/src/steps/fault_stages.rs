//! The stage of the previous step at which each fault was made, and its `at` line in a scenario.
//!
//! The arrival of a message counts as a stage.
//!
//! A stage is noted when the user makes the fault. An edit moves it into the step's template, which keeps it while the
//! stage is gone. Releases up to 0.10 noted only that the user had made the fault, so its first edit looks up the name.

use ordered::{Map, Set};
use serde::{Deserialize, Serialize};
use sim::scenario::{Line, Remark, Scenario, Statement};
use sim::view::{Anchor, StepMoment};

use super::notes::key_after;
use super::{Commentary, Group, StepKey, Steps, is_fault};

/// The stages of the faults that have no template. Saved clusters and links store them with postcard.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultStages {
    pub(super) made_at: Map<StepKey, StepMoment>,
    /// From a link: the stages that return when a step is put back.
    pub(super) gone: Map<StepKey, Anchor>,
    /// The times of the steps that the user has made in an earlier release.
    pub(super) unnamed: Set<u64>,
}

impl FaultStages {
    /// Takes the `at` lines out of a scenario.
    pub fn take_all(scenario: &mut Scenario) -> FaultStages {
        let mut stages = FaultStages::default();
        let mut above = None;
        scenario.lines.retain(|line| {
            if let Statement::At(at_ns, _) = line.statement {
                above = Some(key_after(above, at_ns));
            }
            let Statement::Say(_, _, Remark::Stage(stage)) = line.statement else { return true };
            if let Some(key) = above {
                stages.made_at.insert(key, stage);
            }
            false
        });
        stages
    }

    /// Takes the part that a link has beside its scenario.
    pub fn add_linked(&mut self, linked: FaultStages) {
        self.gone = linked.gone;
        self.unnamed = linked.unnamed;
    }

    /// Migrates a run of a release up to 0.10, which has these groups.
    pub fn of_released(groups: &[Group]) -> FaultStages {
        let unnamed = groups.iter().filter_map(|group| group.times.first().copied()).collect();
        FaultStages { unnamed, ..FaultStages::default() }
    }
}

impl Commentary {
    /// Notes the stage that the user saw when a step was made, if that step is a fault.
    pub fn note_stage(&mut self, steps: &Steps, index: usize, stage: StepMoment) {
        let fault = steps.get(index).filter(|step| is_fault(steps.line(step.lines.start).1));
        if let Some(key) = fault.and_then(|_| steps.key(index)) {
            self.stages.made_at.insert(key, stage);
        }
    }

    /// Adds an `at` line below each fault that has a stage in this run.
    pub fn add_stage_lines(&self, scenario: &mut Scenario) {
        let mut stages = self.stages.made_at.clone();
        for (key, anchor) in self.anchors(false) {
            stages.insert(key, anchor.stage);
        }
        let mut above = None;
        for line in std::mem::take(&mut scenario.lines) {
            let mut stage = None;
            if let Statement::At(at_ns, _) = line.statement {
                let key = *above.insert(key_after(above, at_ns));
                let say = |stage: &StepMoment| {
                    Statement::Say(at_ns, Box::default(), Remark::Stage(*stage))
                };
                stage = stages.get(&key).map(say);
            }
            scenario.lines.push(line);
            scenario.lines.extend(stage.map(|statement| Line { number: 0, statement }));
        }
    }

    /// Returns the part that a link has beside its scenario. Only a link with the steps that are left out has the
    /// stages that are gone.
    pub fn stages_for_link(&self, has_left_out: bool) -> FaultStages {
        let mut linked =
            FaultStages { unnamed: self.stages.unnamed.clone(), ..FaultStages::default() };
        if has_left_out {
            linked.gone = self.stages.gone.clone();
            for (key, anchor) in self.anchors(true) {
                linked.gone.insert(key, anchor.clone());
            }
        }
        linked
    }

    fn anchors(&self, is_gone: bool) -> impl Iterator<Item = (StepKey, &Anchor)> {
        self.templates.iter().filter_map(move |template| template.anchor(is_gone))
    }
}
