//! The run so far, piece by piece, for a page that plays it along. A world is a function of its actions, so these and a
//! time are all that has to travel.

use sim::World;
use sim::scenario::{Scenario, Statement, TIME_MAX_NS};

use crate::Line;

/// Actions in one piece.
const ACTIONS_MAX: usize = 2_000;

impl Line {
    /// Returns the actions after the first `known` as a scenario. Its `end` is the time up to which there are no others.
    pub fn since(&self, known: usize) -> Result<String, &'static str> {
        let piece = self.runtime.block_on(self.host.look(move |world| piece(world, known)));
        Ok(piece.map_err(|_| "the run is over")??.to_string())
    }
}

fn piece(world: &World, known: usize) -> Result<Scenario, &'static str> {
    if !world.remembers_all() || world.now_ns() > TIME_MAX_NS {
        return Err("the run no longer fits into a scenario");
    }
    let new = world.recorded_lines().get(known..).ok_or("this is another run")?;
    let time = |line: &sim::scenario::Line| {
        if let Statement::At(at_ns, _) = line.statement { Some(at_ns) } else { None }
    };
    let until_ns = new.get(ACTIONS_MAX).and_then(time).unwrap_or(world.now_ns());
    let mut scenario = Scenario::new(world.spec().clone());
    scenario.lines.extend(new.iter().take_while(|line| time(line) <= Some(until_ns)).cloned());
    scenario.lines.push(sim::scenario::Line { number: 0, statement: Statement::End(until_ns) });
    Ok(scenario)
}
