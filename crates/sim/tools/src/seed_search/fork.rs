//! Forks a run at an event and continues it with different seeds.

use sim::fault::Reseed;
use sim::invariant::Invariant;
use sim::scenario::{Action, Line, Scenario, Statement};
use sim::world::World;

use super::{Run, finish};

/// A run stopped at an event, from which it can continue with any seed.
#[derive(Clone)]
pub struct Fork {
    scenario: Scenario,
    world: World,
    /// The time at which the futures diverge.
    at_ns: u64,
}

impl Fork {
    /// Runs the scenario up to the event. Returns `None` if the run ends earlier.
    pub fn new(scenario: &Scenario, event: u64) -> Option<Fork> {
        let mut world = World::of_scenario(scenario);
        world.forget_trace();
        Fork { scenario: scenario.clone(), world, at_ns: 0 }.later(event)
    }

    /// Advances the fork to a later event.
    pub(super) fn later(mut self, event: u64) -> Option<Fork> {
        self.world.run_while(self.scenario.ends_ns(), |world| world.event() < event);
        self.at_ns = self.world.free_ns();
        (self.world.event() == event).then_some(self)
    }

    /// Returns the fork's virtual time.
    pub(super) fn now_ns(&self) -> u64 {
        self.world.now_ns()
    }

    /// Returns a standalone scenario for the future with this seed. Seeds start at 1.
    pub fn scenario(&self, seed: u32) -> Scenario {
        let is_before = |line: &Line| match line.statement {
            Statement::At(at_ns, _) | Statement::Say(at_ns, ..) => at_ns <= self.at_ns,
            Statement::End(_) | Statement::AtEnd(_) => false,
            Statement::Comment(_) => true,
        };
        let mut scenario = self.scenario.clone();
        let place = scenario.lines.iter().position(|line| !is_before(line));
        let statement = Statement::At(self.at_ns, Action::Fault(Reseed { seed }.into()));
        let place = place.unwrap_or(scenario.lines.len());
        scenario.lines.insert(place, Line { number: 0, statement });
        scenario
    }

    /// Like [`super::run`], but continues from the fork with this seed.
    pub fn run(&self, seed: u32, until_broken: &[Invariant]) -> Run {
        let mut world = self.world.clone();
        world.schedule(self.at_ns, Action::Fault(Reseed { seed }.into()), 0);
        finish(world, &self.scenario, seed.into(), until_broken)
    }
}
