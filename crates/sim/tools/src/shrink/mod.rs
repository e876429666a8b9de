//! Minimizes a failing scenario while it still violates the same invariant.
//!
//! ```text
//! the run's recorded actions, up to the violation
//!    ↓   remove lines: halves, quarters, … single lines (delta debugging, `ddmin`)
//!    ↓   fewer servers; client commands instead of workloads; fewer settings and options; earlier times
//!    ↻   repeat until a round changes nothing
//! ```
//!
//! The caller drives the search. Each [`Shrink::step`] runs one smaller candidate and keeps it if it also violates the
//! invariant. [`Shrink::scenario`] always returns the smallest scenario so far, so the caller can stop at any time. The
//! result depends only on the scenario and the number of steps.
//!
//! A candidate may need another seed, because removing anything shifts the timing of the rest. If the original scenario
//! passes without its injected bugs, every accepted candidate must pass without them too. The search therefore never
//! ends at faults that a correct cluster would not survive either. A scenario without injected bugs has no such
//! safeguard.

mod edit;
mod play;
mod size;

use sim::base::{MILLISECOND_NS, SECOND_NS};
use sim::fault::Fault;
use sim::invariant::Invariant;
use sim::scenario::{Action, Count, Line, Scenario, Statement};
use sim::world::World;

use self::edit::{Edit, Pass};
use self::play::Reproduction;
use self::size::Size;

/// End times are multiples of this unit.
const END_GRAIN_NS: u64 = 100 * MILLISECOND_NS;
/// Extra run time for each candidate, because an edit may delay the violation.
const DELAY_NS: u64 = SECOND_NS;
/// The event budget for trying one candidate with different seeds.
const EVENTS_MAX: u64 = 100_000;

/// The state of a search for a minimal failing scenario.
pub struct Shrink {
    invariant: Invariant,
    scenario: Scenario,
    size: Size,
    /// How the smallest scenario failed.
    broke: Reproduction,
    /// Whether the invariant holds without the scenario's injected bugs.
    needs_bugs: bool,
    runs: u32,
    /// The current position in the round.
    pass: usize,
    edits: Vec<Edit>,
    place: usize,
    /// The number of seeds tried for the current edit. `tried` is the position of the last candidate's edit.
    seeds: u64,
    tried: usize,
    next_seed: u64,
    /// Whether this round has found a smaller scenario.
    is_smaller: bool,
}

impl Shrink {
    /// Runs the scenario with its own seed. Returns `None` if that does not violate the invariant, which defaults to
    /// the first invariant that the run violates.
    pub fn new(scenario: &Scenario, invariant: Option<Invariant>) -> Option<Shrink> {
        let (invariant, recorded) = recorded(scenario, invariant)?;
        let found = |scenario: Scenario| Some((play::run(&scenario, invariant)?, scenario));
        // The recording should violate the invariant too. Fall back to the original if it does not.
        let (broke, scenario) = found(recorded).or_else(|| found(scenario.clone()))?;
        let scenario = ended(scenario, &broke);
        let without = play::without_bugs(&scenario);
        let needs_bugs = without.is_some_and(|without| play::run(&without, invariant).is_none());
        Some(Shrink {
            invariant,
            size: Size::of(&scenario, &broke),
            broke,
            needs_bugs,
            runs: 3,
            pass: 0,
            edits: Pass::ALL[0].edits(&scenario),
            place: 0,
            seeds: 0,
            tried: 0,
            next_seed: 1,
            is_smaller: false,
            scenario,
        })
    }

    /// Returns the event at which the smallest scenario violates the invariant.
    pub fn fails_at(&self) -> u64 {
        self.broke.events
    }

    /// Returns the violated invariant.
    pub fn invariant(&self) -> Invariant {
        self.invariant
    }

    /// The smallest scenario so far.
    pub fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    /// Returns the number of runs so far.
    pub fn runs(&self) -> u32 {
        self.runs
    }

    /// Runs the next candidate. Returns false if no edit can make the scenario smaller.
    pub fn step(&mut self) -> bool {
        let Some(candidate) = self.next() else { return false };
        // An edit may have removed the line that adds a machine, and kept a line that names it.
        let grows = self.scenario.machines() > self.scenario.cluster.nodes;
        if grows && Scenario::parse(&candidate.to_string()).is_err() {
            return true;
        }
        self.runs += 1;
        if let Some(broke) = play::run(&candidate, self.invariant) {
            self.consider(candidate, broke);
        }
        true
    }

    /// Accepts a failing candidate if it is smaller.
    fn consider(&mut self, candidate: Scenario, broke: Reproduction) {
        let candidate = ended(candidate, &broke);
        let size = Size::of(&candidate, &broke);
        if size >= self.size || self.needs_bugs && self.breaks_without_bugs(&candidate) {
            return;
        }
        (self.scenario, self.size, self.broke) = (candidate, size, broke);
        self.is_smaller = true;
        self.edits = Pass::ALL[self.pass].edits(&self.scenario);
        (self.place, self.seeds) = (self.tried, 0);
    }

    fn breaks_without_bugs(&mut self, candidate: &Scenario) -> bool {
        self.runs += 1;
        play::without_bugs(candidate)
            .is_none_or(|without| play::run(&without, self.invariant).is_some())
    }

    /// Returns the next candidate.
    fn next(&mut self) -> Option<Scenario> {
        loop {
            let Some(edit) = self.edits.get(self.place) else {
                self.next_pass()?;
                continue;
            };
            let candidate = edit.of(&self.scenario);
            let Some(mut candidate) = candidate.filter(|one| self.size.may_be_above(one)) else {
                (self.place, self.seeds) = (self.place + 1, 0);
                continue;
            };
            if let Some(Line { statement: Statement::End(at_ns), .. }) = candidate.lines.last_mut()
                && !self.broke.is_at_end
            {
                *at_ns += DELAY_NS;
            }
            if self.seeds > 0 {
                candidate.cluster.seed = self.next_seed;
                self.next_seed += 1;
            }
            (self.tried, self.seeds) = (self.place, self.seeds + 1);
            let seeds = Pass::ALL[self.pass].seeds().min(EVENTS_MAX / self.broke.events.max(1));
            if self.seeds >= seeds {
                (self.place, self.seeds) = (self.place + 1, 0);
            }
            return Some(candidate);
        }
    }

    /// Advances to the next pass. After the last pass, starts another round if this round made progress.
    fn next_pass(&mut self) -> Option<()> {
        self.pass += 1;
        if self.pass == Pass::ALL.len() {
            if !std::mem::take(&mut self.is_smaller) {
                // Stay on the last pass.
                self.pass -= 1;
                return None;
            }
            self.pass = Pass::AGAIN;
        }
        self.edits = Pass::ALL[self.pass].edits(&self.scenario);
        (self.place, self.seeds) = (0, 0);
        Some(())
    }
}

/// Returns the violated invariant, and the run up to the violation as a scenario.
fn recorded(scenario: &Scenario, invariant: Option<Invariant>) -> Option<(Invariant, Scenario)> {
    let mut world = World::of_scenario(scenario);
    world.forget_trace();
    let ends_ns = scenario.ends_ns();
    let broken = |world: &World| {
        let mut all =
            world.checks().results().violations().iter().map(|violation| violation.invariant);
        all.find(|one| invariant.is_none_or(|invariant| invariant == *one))
    };
    world.run_while(ends_ns, |world| broken(world).is_none());
    if broken(&world).is_none() {
        world.finish_checks();
    }
    let broken = broken(&world)?;
    let mut cluster = scenario.cluster.clone();
    cluster.members = Count::of(world.founders());
    cluster.engine.flags_mut().choose(cluster.seed);
    let heading = vec![format!("{}: {}", broken.id(), broken.info().says)];
    let mut lines: Vec<_> = world.recorded_lines().iter().map(|line| (**line).clone()).collect();
    lines.retain(
        |line| matches!(&line.statement, Statement::At(_, action) if does_something(action)),
    );
    lines.push(Line { number: 0, statement: Statement::End(ends_ns) });
    Some((broken, Scenario { heading, lines, ..Scenario::new(cluster) }))
}

/// Whether an action can affect a run. Expectations and already expanded plans cannot.
fn does_something(action: &Action) -> bool {
    !matches!(action, Action::Expect(_) | Action::Fault(Fault::Chaos(_)))
}

/// Truncates the scenario shortly after the violation.
fn ended(mut scenario: Scenario, broke: &Reproduction) -> Scenario {
    let ends_ns =
        if broke.is_at_end { broke.at_ns } else { broke.at_ns.next_multiple_of(END_GRAIN_NS) };
    scenario
        .lines
        .retain(|line| matches!(line.statement, Statement::At(at_ns, _) if at_ns <= broke.at_ns));
    scenario.lines.push(Line { number: 0, statement: Statement::End(ends_ns) });
    scenario
}
