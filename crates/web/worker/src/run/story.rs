//! Goes to a story step, either immediately or with an animation.
//!
//! An animation first skips to the time of the step's `meanwhile` line, if it has one.

use sim::scenario::Scenario;
use sim::view::Query;
use sim_tools::timeline::Wanted;

use super::animation::Destination;
use super::{Run, syntax};
use web_protocol::{Answer, Refusal};

/// The most events on the way to a step of a story that is not open. They run in one turn of the worker.
const EVENTS_MAX: u64 = 200_000;

impl Run {
    /// Goes to a step, counted from 1. Its question is open again, and earlier questions are skipped.
    pub fn go_to_step(&mut self, number: usize, is_animated: bool) {
        let Some(steps) = self.shown().narration().map(|story| story.of as usize) else { return };
        let number = number.clamp(1, steps);
        self.guesses = (0..number - 1).map(|place| (place, None)).collect();
        let clock_ns = self.clock_ns();
        let is_next = is_animated && self.shown().stops(clock_ns) + 1 == number;
        // The first step of a lesson is its starting position.
        let from_ns = self.shown().meanwhile_ns(number).or((number > 1).then_some(0));
        let from_ns = from_ns.filter(|_| is_next).map(|from_ns| from_ns.max(clock_ns));
        if !from_ns.is_some_and(|from_ns| self.animate_to(Destination::Step(number), from_ns)) {
            self.look_for(None, Wanted::Stop(number));
        }
    }

    /// Finds the step that a line of the scenario belongs to. There is none if the run opens in the workbench.
    pub fn step_at_line(&self, line: u32) -> Answer {
        let step = u32::try_from(self.world().step_at_line(line)).ok();
        Answer::Step(step.filter(|_| self.is_told() || self.exercise().is_some()))
    }

    /// Whether the run is a story or a challenge.
    pub fn is_told(&self) -> bool {
        self.game().is_some() || self.world().narration().is_some()
    }
}

/// Returns the Storage picture at a step of a story.
pub fn story_step(text: &str, number: u32) -> Result<Answer, Refusal> {
    let mut run = Run::of_scenario(&Scenario::parse(text).map_err(|error| syntax(&error))?);
    while run.shown().is_before_stop(number as usize) && run.shown().event() < EVENTS_MAX {
        if run.timeline.step().is_none() {
            break;
        }
    }
    let at_ns = run.shown().stop_ns(number as usize);
    let step = at_ns.and_then(|at_ns| run.shown().narrate(at_ns, &[]));
    let message = || phrase::say!("the story does not reach step {number}");
    let step = step.ok_or_else(|| Refusal::NotPossible { message: message() })?;
    let node = step.look.as_ref().map(|look| look.node);
    let query = Query { node, has_storage: true, stage: step.staging.stage, ..Query::default() };
    let mut view = run.viewer.view(run.timeline.shown(), &query);
    view.cluster.narration = Some(step);
    Ok(Answer::View(Box::new(view)))
}
