//! Lists steps as rows, each followed by its [consequences](super::later).

use std::ops::Range;

use phrase::{Phrase, say};
use sim::activity::{LineOutcome, Started};
use sim::base::Tone;
use sim::scenario::{Action, ClientAction, Fault, Target};
use sim::view::{RunRow, StepOutcome, StepResult};

use super::outcome::{Found, tone, words};
use super::title::Title;
use super::{Step, Steps};
use crate::timeline::{Past, Timeline};

impl Steps {
    /// Returns the rows of these steps. The first step is preceded by what happens before it.
    pub fn rows(&self, timeline: &Timeline, listed: Range<usize>) -> Vec<RunRow> {
        let mut rows = if listed.start == 0 { self.later(timeline, None) } else { Vec::new() };
        for (index, (step, _)) in listed.clone().zip(&self.list[listed]) {
            rows.push(self.row(timeline, index));
            rows.extend(self.later(timeline, Some(step)));
        }
        rows
    }

    fn titled(&self, index: usize) -> (&Step, &Title) {
        let (step, title) = &self.list[index];
        let actions = || self.lines_of(step).map(|(_, action)| action).collect::<Vec<_>>();
        (step, title.get_or_init(|| Title::of(&actions())))
    }

    /// Returns a step's outcome, unless it still depends on how long the run goes on.
    pub(super) fn final_outcome(&self, timeline: &Timeline, index: usize) -> Option<StepOutcome> {
        let found = self.step_outcome(timeline, index)?;
        found.is_final(self.aftermath_end_ns()).then_some(found.outcome)
    }

    fn step_outcome(&self, timeline: &Timeline, index: usize) -> Option<Found> {
        let (step, title) = self.titled(index);
        let purpose = step.lines.start + title.purpose as u64;
        if matches!(self.line(purpose).1, Action::External(_)) {
            let outcome = StepResult::Commands(step.lines.end - step.lines.start).into();
            return Some(Found { outcome, changed_ns: 0 });
        }
        // A flipped bit has its result when the server restarts.
        let last = self.found(timeline, step.lines.end - 1);
        last.filter(|last| tone(&last.outcome.result) == Tone::Broken)
            .or_else(|| self.found(timeline, purpose))
    }

    pub(super) fn row(&self, timeline: &Timeline, index: usize) -> RunRow {
        let (step, title) = self.titled(index);
        let purpose = step.lines.start + title.purpose as u64;
        let result = self.step_outcome(timeline, index).map(|found| found.outcome.result);
        let text = match self.line(purpose) {
            // A user's data directory opens like a saved cluster that has never run.
            (0, Action::Fault(Fault::Reload(_))) => say!("step" => "Start from the files"),
            (_, action) => with_server(title, action, self.outcome(timeline, purpose)),
        };
        let replayed = self.outcome(timeline, purpose).and_then(|line| line.replayed);
        let outcome = result.as_ref().map(|result| match (result, replayed) {
            (StepResult::Serving, Some((node, replayed))) => {
                say!("outcome" => "serving; {node} replayed {replayed}")
            }
            _ => words(result, self.furthest(timeline)),
        });
        RunRow {
            step: Some(index),
            text,
            subject: title.subject.clone(),
            outcome,
            tone: result.as_ref().map_or_default(tone),
            event: self.outcome(timeline, step.lines.start).map(|first| first.event),
            ..RunRow::default()
        }
    }

    pub(super) fn outcome<'a>(
        &'a self,
        timeline: &'a Timeline,
        line: u64,
    ) -> Option<&'a LineOutcome> {
        let recalled = || timeline.recalled_outcomes()?.lines().get(usize::try_from(line).ok()?);
        // The recalled run may be another branch, with other lines to come.
        let world = Some(self.furthest(timeline)).filter(|world| line < world.recorded_count())?;
        world.outcome(line).or_else(|| recalled().map(|outcome| &**outcome))
    }

    fn found(&self, timeline: &Timeline, line: u64) -> Option<Found> {
        let world = self.furthest(timeline);
        let recalled = timeline.recalled_outcomes().filter(|_| world.outcome(line).is_none());
        let outcome = self.outcome(timeline, line)?;
        let is_tally = matches!(outcome.started, Some(Started::Load(_) | Started::Stream(_)));
        // A count from before the reload is too low until the replay has got there.
        if is_tally && recalled.is_some() && timeline.past() == Past::Unchecked {
            return None;
        }
        let parts: Vec<_> = recalled.into_iter().chain(world.outcomes()).collect();
        Some(Found::of(outcome, &parts, world))
    }
}

/// Names the server that a line has reached, where its words leave that open.
fn with_server(title: &Title, action: &Action, outcome: Option<&LineOutcome>) -> Phrase {
    let (text, leader) = (&title.text, outcome.and_then(|outcome| outcome.leader));
    match (action, leader) {
        (Action::Client(ClientAction { on: Some(Target::Node(node)), .. }), _)
            if title.has_one_key && outcome.is_some() && leader != Some(*node) =>
        {
            say!("step" => "{text} via {node}")
        }
        (Action::Fault(fault), Some(leader)) if fault.targets().contains(&Target::Leader) => {
            say!("step" => "{text} ({leader})")
        }
        _ => text.clone(),
    }
}
