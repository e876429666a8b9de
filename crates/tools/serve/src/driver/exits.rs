//! Reports each server that exits unexpectedly, with the last line of its log.

use sim::World;
use sim::machine::{Blame, Machine, Power};

use crate::terminal::warn;

/// For each machine, the boot count at its last reported exit.
pub(crate) struct Exits(Vec<u32>);

impl Exits {
    pub(crate) fn new(world: &World) -> Exits {
        Exits(vec![0; world.machines().len()])
    }

    /// Prints the exits since the last call.
    pub(crate) fn report(&mut self, world: &World) {
        self.0.resize(world.machines().len(), 0);
        for (reported, machine) in self.0.iter_mut().zip(world.machines()) {
            if *reported != machine.boots()
                && let Some(exit) = message(machine)
            {
                *reported = machine.boots();
                warn(exit);
            }
        }
    }
}

/// Returns `n2 exited: REASON`, unless the server is running, has no power, or was killed or stopped.
pub(crate) fn message(machine: &Machine) -> Option<String> {
    let Power::Failed(fatal) = machine.power() else { return None };
    (fatal.blames != Blame::Signal).then(|| format!("{} exited: {}", machine.node(), fatal.reason))
}
