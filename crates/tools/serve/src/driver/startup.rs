//! Starts a cluster in virtual time, so that its ports open without the wait for an election.

use sim::World;
use sim::machine::Machine;
use sim::scenario::{MILLISECOND_NS, SECOND_NS, Scenario};

use super::server_state::{ListenerState, ServerState, is_serving};

/// Maximum virtual time to wait for the servers' first startup.
const START_NS: u64 = 60 * SECOND_NS;

/// Runs a new world until its servers are ready for clients.
pub(crate) fn ready_world(scenario: &Scenario) -> World {
    let mut world = World::of_scenario(scenario);
    let is_open = |world: &World| {
        let mut founders = world.machines().iter().filter(|machine| machine.boots() > 0);
        let is_ready = |machine: &Machine| match ServerState::of(machine).listener {
            ListenerState::Open => machine.server().is_some_and(is_serving),
            ListenerState::Closed => true,
            ListenerState::Silent => !machine.has_power() || machine.is_paused(),
        };
        world.now_ns() > 0 && founders.all(is_ready)
    };
    world.run_while(START_NS, |world| !is_open(world));
    // Give the first leader time for its lease and version checks before the first request.
    world.run_until(world.now_ns() + 100 * MILLISECOND_NS);
    world
}
