//! Finds the event at which a failure became inevitable.
//!
//! The search forks a failed run at several earlier points, and runs [`FUTURES`] futures from each point with different
//! seeds. The share of futures that also fail forms a curve. The cause lies where the curve rises most steeply.
//!
//! ```text
//! 16/16 ┤                   ●──●─●●   the end of the run
//!       │                  ╱
//!  1/16 ┤ ●───────────●───●           the latest points come first, because their futures are short;
//!       └──────────────────┴───────   then the steepest interval is bisected down to a single event
//! ```
//!
//! The caller drives the search: each [`Inevitable::step`] runs one future.

use sim::base::SECOND_NS;
use sim::scenario::{Line, Scenario, Statement};
use sim::view::search::{FUTURES, Failure, Sample, steepest};
use sim::world::World;

use super::{Fork, Run};

/// The maximum number of points to examine.
const SAMPLES_MAX: usize = 32;
/// The initial points are 0, 4, 16, 64 … events before the end.
const STRIDE: u64 = 4;
/// Up to this many failing futures count as noise, so earlier points are unrelated to the failure.
const FEW: u32 = FUTURES / 8;
/// Extra run time, because another future may violate the invariant later than the original run.
const DELAY_NS: u64 = 2 * SECOND_NS;

/// The state of a search for the event that made a failure inevitable.
pub struct Inevitable {
    failure: Failure,
    /// The examined points in event order, each with its fork.
    samples: Vec<(Sample, Fork)>,
}

/// Whether the world has failed in this way.
fn has_come(failure: &Failure, world: &World) -> bool {
    match failure {
        Failure::Broken(invariant) => world.checks().results().is_broken(*invariant),
        Failure::Unmet(line) => {
            let mut judged = world.judgements().iter();
            judged.any(|one| one.ok == Some(false) && one.expectation.to_string() == *line)
        }
    }
}

/// Whether a future has failed in this way.
fn is_failure_of(failure: &Failure, run: &Run) -> bool {
    match failure {
        Failure::Broken(invariant) => run.violations.iter().any(|one| one.invariant == *invariant),
        Failure::Unmet(line) => run.unmet.iter().any(|one| one.expectation.to_string() == *line),
    }
}

impl Inevitable {
    /// Runs the scenario. Returns `None` if it does not fail in this way.
    pub fn new(scenario: &Scenario, failure: Failure) -> Option<Inevitable> {
        let end = end(scenario, &failure)?;
        let scenario =
            if failure.invariants().is_empty() { scenario.clone() } else { prolonged(scenario) };
        let mut events: Vec<u64> =
            std::iter::successors(Some(STRIDE), |back| back.checked_mul(STRIDE))
                .map_while(|back| end.checked_sub(back))
                .chain([0])
                .collect();
        events.reverse();
        events.dedup();
        let mut samples: Vec<(Sample, Fork)> = Vec::new();
        for event in events.into_iter().chain([end]) {
            let fork = match samples.last() {
                Some((_, before)) => before.clone().later(event),
                None => Fork::new(&scenario, event),
            };
            samples.push(sample(event, fork?));
        }
        Some(Inevitable { failure, samples })
    }

    /// Returns the fully examined points, in event order.
    pub fn samples(&self) -> impl Iterator<Item = Sample> {
        self.samples.iter().map(|(sample, _)| *sample).filter(Sample::is_known)
    }

    /// Runs one more future. Returns false when the search is complete.
    pub fn step(&mut self) -> bool {
        let Some(place) = self.unknown().or_else(|| self.halve()) else { return false };
        let (sample, fork) = &mut self.samples[place];
        sample.futures += 1;
        sample.alike += u32::from(is_failure_of(
            &self.failure,
            &fork.run(sample.futures, self.failure.invariants()),
        ));
        true
    }

    /// Returns the latest unfinished point, unless the points after it already had almost no failures.
    fn unknown(&self) -> Option<usize> {
        let place = self.samples.iter().rposition(|(sample, _)| !sample.is_known())?;
        let harmless = self.samples[place + 1..].iter().take_while(|(it, _)| it.alike <= FEW);
        (harmless.count() < 2 || self.samples[place].0.futures > 0).then_some(place)
    }

    /// Bisects the steepest interval, unless the search is complete.
    fn halve(&mut self) -> Option<usize> {
        let (before, after) = steepest(&self.samples().collect::<Vec<_>>())?;
        let middle = before.event.midpoint(after.event);
        if middle == before.event || self.samples.len() >= SAMPLES_MAX {
            return None;
        }
        let place = self.samples.iter().position(|(sample, _)| sample.event == after.event)?;
        let fork = self.samples[place - 1].1.clone().later(middle)?;
        self.samples.insert(place, sample(middle, fork));
        Some(place)
    }
}

fn sample(event: u64, fork: Fork) -> (Sample, Fork) {
    (Sample { event, at_ns: fork.now_ns(), futures: 0, alike: 0 }, fork)
}

/// Returns the event at which the scenario fails in this way.
fn end(scenario: &Scenario, failure: &Failure) -> Option<u64> {
    let mut world = World::of_scenario(scenario);
    world.forget_trace();
    let ends_ns = scenario.ends_ns();
    world.run_while(ends_ns, |world| !has_come(failure, world));
    let event = world.event();
    if !has_come(failure, &world) {
        // Some failures are detected only at the end of the run.
        world.run_scenario(scenario, ends_ns, &mut |_| {});
    }
    has_come(failure, &world).then_some(event)
}

/// Returns the scenario with a later end.
fn prolonged(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    let ends_ns = scenario.ends_ns() + DELAY_NS;
    scenario.lines.retain(|line| !matches!(line.statement, Statement::End(_)));
    scenario.lines.push(Line { number: 0, statement: Statement::End(ends_ns) });
    scenario
}
