//! One run of a hunt: a scenario with a seed of its own, looked at for broken promises and for
//! expectations of the scenario that were not met.
//!
//! Which seeds are run, and on how many cores, is the caller's matter: runs know nothing of each
//! other, so the reports of any shards, put together, are the report of the whole.

mod fork;
mod inevitable;

pub use fork::Fork;
pub use inevitable::{FUTURES, Fate, Inevitable, Moment, steepest};

use serde::{Deserialize, Serialize};

use crate::bugs::Toggle;
use crate::check::{Loss, Promise, Violation};
use crate::client::Operations;
use crate::judge::Judgement;
use crate::scenario::{Action, Expected, FaultNames, Line, Scenario, Statement};
use crate::world::World;

/// What came of one seed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    /// The seed.
    pub seed: u64,
    /// The run's fingerprint.
    pub fingerprint: u64,
    /// Events of the run.
    pub events: u64,
    /// Its virtual time.
    pub virtual_ns: u64,
    /// Broken promises, in the order in which they were found.
    pub violations: Vec<Violation>,
    /// Broken promises that the scenario expects.
    pub announced: Vec<Promise>,
    /// Expectations that were not met, but for a leader where a real cluster would have none either.
    pub unmet: Vec<Judgement>,
    /// How clients' operations ended.
    pub operations: Operations,
    /// Promises that could not be decided, with the reason.
    pub undecided: Vec<(Promise, String)>,
    /// Acknowledged writes that faults have destroyed. The web app does not use them.
    #[serde(skip)]
    pub losses: Vec<Loss>,
    /// Promises that there was something to look at for.
    pub looked: Vec<Promise>,
    /// Faults that were in play.
    pub drawn: FaultNames,
    /// Faults that did something: of a run that ended early this says little.
    pub fired: FaultNames,
}

impl Run {
    /// Faults that were in play and did nothing.
    pub fn unfired(&self) -> FaultNames {
        self.drawn.without(&self.fired)
    }
}

/// The scenario with these bugs switched on before anything happens.
#[must_use]
pub fn with_bugs(scenario: &Scenario, bugs: &[Toggle]) -> Scenario {
    let on =
        |toggle: &Toggle| Line { number: 0, statement: Statement::At(0, Action::Bug(*toggle)) };
    let lines = bugs.iter().map(on).chain(scenario.lines.iter().cloned()).collect();
    Scenario { lines, ..scenario.clone() }
}

/// Runs the scenario with this seed to its end, or until one of these promises is broken.
pub fn run(scenario: &Scenario, seed: u64, until_broken: &[Promise]) -> Run {
    let mut scenario = scenario.clone();
    scenario.cluster.seed = seed;
    let mut world = World::of_scenario(&scenario);
    world.forget_trace();
    finish(world, &scenario, seed, until_broken)
}

fn finish(mut world: World, scenario: &Scenario, seed: u64, until_broken: &[Promise]) -> Run {
    let ends_ns = scenario.ends_ns();
    let is_done = |world: &World| {
        until_broken.iter().any(|promise| world.checks().found().is_broken(*promise))
    };
    world.run_while(ends_ns, |world| !is_done(world));
    let (fingerprint, events, virtual_ns) = (world.fingerprint(), world.event(), world.now_ns());
    let operations = world.operations_at_end();
    if !is_done(&world) {
        world.run_scenario(scenario, ends_ns, &mut |_| {});
    }
    let found = world.checks().found();
    let is_excused = |judgement: &&Judgement| {
        let wants_leader = matches!(judgement.expectation.what, Expected::Leader(_));
        wants_leader && world.checks().needs_removed_member()
    };
    let unmet = world.judgements().iter().filter(|judgement| judgement.ok == Some(false));
    let unmet = unmet.filter(|judgement| !is_excused(judgement));
    let broken = found.violations().iter().map(|violation| violation.promise);
    Run {
        seed,
        fingerprint,
        events,
        virtual_ns,
        violations: found.violations().to_vec(),
        announced: broken.filter(|promise| world.announces(*promise)).collect(),
        unmet: unmet.cloned().collect(),
        operations,
        undecided: found.undecided_ones().map(|(one, why)| (one, why.to_string())).collect(),
        losses: found.losses().to_vec(),
        looked: found.looked_at().collect(),
        drawn: world.faults_drawn().clone(),
        fired: world.faults_fired(),
    }
}
