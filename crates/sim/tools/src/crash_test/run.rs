//! A finished run of a crash test, and its scenario.

use phrase::{Phrase, Text};
use sim::base::Node;
use sim::invariant::{INVARIANTS, Invariant};
use sim::scenario::{Action, Expectation, Expected, Fault, Line, Scenario, Statement};
use sim::trace::TraceEvent;
use sim::view::CellId;
use sim::world::World;

use super::subject::scenario_of;

/// A finished run.
#[derive(Clone)]
pub struct Run {
    /// The cell that the run was made for.
    pub cell: CellId,
    /// The server that has failed, or else the server of the crash point.
    pub server: Option<Node>,
    /// What a user would notice, if the run failed.
    pub failure: Option<Phrase>,
    /// How a real server would start from the same files, if that differs.
    pub difference: Option<Text>,
    /// The world just after the power cut.
    pub crashed: World,
    /// The world at the end of the run. It has checked no invariants since the power cut.
    pub(super) world: World,
}

impl Run {
    /// Returns the run's lines as a scenario, unless its world has forgotten some actions.
    pub fn recorded(&self) -> Option<Scenario> {
        scenario_of(&self.world, [Statement::End(self.world.now_ns())])
    }

    /// Like [`Run::recorded`], for `quorarium run`, which accepts the scenario exactly if the run did not fail. A run
    /// that passed may have violated invariants, so this replays it with their checks, and announces those.
    pub fn scenario(&self) -> Option<Scenario> {
        let mut scenario = self.recorded()?;
        let violated = if self.failure.is_some() { Vec::new() } else { self.violated() };
        let expect = |invariant: Invariant| {
            let what = Expected::Violation(invariant.id().to_owned());
            Line { number: 0, statement: Statement::AtEnd(Expectation { what, within_ns: 0 }) }
        };
        scenario.lines.extend(violated.into_iter().map(expect));
        Some(scenario)
    }

    fn violated(&self) -> Vec<Invariant> {
        let mut world = self.crashed.clone();
        for line in &self.world.recorded_lines()[world.recorded_lines().len()..] {
            if let Statement::At(at_ns, action) = &line.statement {
                world.schedule(*at_ns, action.clone(), 0);
            }
        }
        world.run_until(self.world.now_ns());
        world.finish_checks();
        let violations = world.checks().results().violations();
        INVARIANTS
            .iter()
            .copied()
            .filter(|invariant| violations.iter().any(|one| one.invariant == *invariant))
            .collect()
    }

    /// Returns the event of the first `restart` after the power cut.
    pub fn restart_event(&self) -> u64 {
        let is_restart = |what: &TraceEvent| matches!(what, TraceEvent::Acted(action) if matches!(**action, Action::Fault(Fault::Restart(_))));
        let later =
            self.world.trace().latest().take_while(|record| record.event > self.crashed.event());
        later
            .filter(|record| is_restart(&record.what))
            .last()
            .map_or(self.crashed.event(), |record| record.event)
    }
}
