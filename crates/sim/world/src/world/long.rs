//! Runs a long recording without holding its actions in memory.
//!
//! Beyond the limits of a scenario, a served world forgets each action once it is written. `run` reads such a file
//! twice: once to check it, and once to schedule one action at a time.

use super::World;
use crate::queue::Scheduled;
use crate::scenario::{Line, Scenario, Statement};

impl World {
    /// Like [`run_scenario`](Self::run_scenario), for the outline and actions from a
    /// [`LongReader`](crate::scenario::LongReader). The run has the same events as if all actions had been scheduled at
    /// the start. The world keeps no past actions, and only the trace records of the last event.
    pub fn run_long(
        &mut self,
        outline: &Scenario,
        actions: &mut dyn Iterator<Item = Line>,
        until_ns: u64,
        observe: &mut dyn FnMut(&World),
    ) {
        self.keep_last_event();
        let reserved = self.queue.reserve_lines();
        let mut schedule_next = |world: &mut World| {
            let Line { number: line, statement } = actions.next()?;
            let Statement::At(at_ns, action) = statement else { panic!("expected an action") };
            let id = world.next_action;
            world.next_action += 1;
            Some(world.queue.push_line(reserved, at_ns, Scheduled { id, line, action }))
        };
        // Lines are in time order, so the queue needs only the next one.
        let mut waiting = schedule_next(self);
        self.run_to_end(outline, until_ns, &mut |world| {
            observe(world);
            if waiting.is_some_and(|key| !world.queue.contains(key)) {
                world.forget_recorded();
                waiting = schedule_next(world);
            }
        });
    }
}
