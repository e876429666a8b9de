//! Sends the run to the web app in batches, for `lab --clients`. The simulation is deterministic, so the web app needs
//! only the actions and the current time.

use sim::World;
use sim::scenario::{Scenario, Statement, TIME_MAX_NS};

use super::Control;

/// Target number of actions per batch.
const ACTIONS_MAX: usize = 2_000;

impl Control {
    /// Returns the actions after the first `known` as a scenario. The batch is complete up to the time of its `end`
    /// line.
    pub(super) fn actions_since(&self, known: usize) -> Result<String, &'static str> {
        let batch = self.driver.inspect(|world| batch(world, known));
        Ok(batch.map_err(|_| "the run has ended")??.to_string())
    }
}

fn batch(world: &World, known: usize) -> Result<Scenario, &'static str> {
    if !world.remembers_all() || world.now_ns() > TIME_MAX_NS {
        return Err("the run exceeds the scenario limits");
    }
    let new = world.recorded_lines().get(known..).ok_or("a different run has started")?;
    let time = |line: &sim::scenario::Line| {
        if let Statement::At(at_ns, _) = line.statement { Some(at_ns) } else { None }
    };
    let until_ns = new.get(ACTIONS_MAX).and_then(|line| time(line)).unwrap_or(world.now_ns());
    let mut scenario = Scenario::new(world.spec().initial());
    scenario.lines.extend(
        new.iter().map(AsRef::as_ref).take_while(|line| time(line) <= Some(until_ns)).cloned(),
    );
    scenario.lines.push(sim::scenario::Line { number: 0, statement: Statement::End(until_ns) });
    Ok(scenario)
}
