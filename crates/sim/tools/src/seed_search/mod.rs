//! Runs one seed of a seed search, and collects its invariant violations and failed expectations.
//!
//! The caller chooses the seeds and the number of cores. Runs are independent, so the reports of any set of shards can
//! be merged into the report of the whole search.

mod fork;
mod inevitable;

pub use fork::Fork;
pub use inevitable::Inevitable;
pub use sim_view::search::{FUTURES, Failure, Sample, steepest};

use serde::{Deserialize, Serialize};
use sim::bugs::BugId;
use sim::check::Loss;
use sim::client::Operations;
use sim::invariant::{Invariant, Violation};
use sim::judge::Judgement;
use sim::scenario::{Action, Expected, FaultNames, Line, Scenario, Statement};
use sim::world::World;

/// The result of one seed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// The cluster seed, or the new seed of a fork.
    pub seed: u64,
    /// The run's fingerprint.
    pub fingerprint: u64,
    /// The number of events in the run.
    pub events: u64,
    /// The virtual duration of the run.
    pub virtual_ns: u64,
    /// The invariant violations, in the order in which they were found.
    pub violations: Vec<Violation>,
    /// The violated invariants that the scenario expects to be violated.
    pub announced: Vec<Invariant>,
    /// The failed expectations, except `expect leader` where a real cluster would have no leader either.
    pub unmet: Vec<Judgement>,
    /// The client operations, counted by outcome.
    pub operations: Operations,
    /// The inconclusive invariants, each with the reason.
    pub inconclusive: Vec<(Invariant, String)>,
    /// Acknowledged writes that faults have destroyed. The web app does not use them.
    #[serde(skip)]
    pub losses: Vec<Loss>,
    /// The invariants that were exercised.
    pub exercised: Vec<Invariant>,
    /// The faults that were injected.
    pub drawn: FaultNames,
    /// The faults that took effect. Incomplete if the run ended early.
    pub fired: FaultNames,
}

impl Run {
    /// Returns the faults that were injected but had no effect.
    pub fn faults_without_effect(&self) -> FaultNames {
        self.drawn.without(&self.fired)
    }
}

/// Returns the scenario with these bugs enabled from the start.
#[must_use]
pub fn with_bugs(scenario: &Scenario, bugs: &[BugId]) -> Scenario {
    let on = |bug: &BugId| Line { number: 0, statement: Statement::At(0, Action::Bug(*bug)) };
    let lines = bugs.iter().map(on).chain(scenario.lines.iter().cloned()).collect();
    Scenario { lines, ..scenario.clone() }
}

/// Runs the scenario with this seed until it ends or violates an invariant in `until_broken`.
pub fn run(scenario: &Scenario, seed: u64, until_broken: &[Invariant]) -> Run {
    let mut scenario = scenario.clone();
    scenario.cluster.seed = seed;
    let mut world = World::of_scenario(&scenario);
    world.forget_trace();
    finish(world, &scenario, seed, until_broken)
}

fn finish(mut world: World, scenario: &Scenario, seed: u64, until_broken: &[Invariant]) -> Run {
    let ends_ns = scenario.ends_ns();
    let is_done = |world: &World| {
        until_broken.iter().any(|invariant| world.checks().results().is_broken(*invariant))
    };
    world.run_while(ends_ns, |world| !is_done(world));
    let (fingerprint, events, virtual_ns) = (world.fingerprint(), world.event(), world.now_ns());
    let operations = world.operations_at_end();
    if !is_done(&world) {
        world.run_scenario(scenario, ends_ns, &mut |_| {});
    }
    let found = world.checks().results();
    let is_excused = |judgement: &&Judgement| {
        let wants_leader = matches!(judgement.expectation.what, Expected::Leader(_));
        wants_leader && world.checks().needs_removed_member()
    };
    let unmet = world.judgements().iter().filter(|judgement| judgement.ok == Some(false));
    let unmet = unmet.filter(|judgement| !is_excused(judgement));
    let broken = found.violations().iter().map(|violation| violation.invariant);
    Run {
        seed,
        fingerprint,
        events,
        virtual_ns,
        violations: found.violations().to_vec(),
        announced: broken.filter(|invariant| world.announces(*invariant)).collect(),
        unmet: unmet.cloned().collect(),
        operations,
        inconclusive: found
            .inconclusive_invariants()
            .map(|(one, why)| (one, why.to_string()))
            .collect(),
        losses: found.losses().to_vec(),
        exercised: found.exercised_invariants().collect(),
        drawn: world.faults_drawn().clone(),
        fired: world.faults_fired(),
    }
}
