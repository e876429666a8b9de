//! Runs a scenario command in the world, and decides when it has finished.

use sim::client::ClientSelector;
use sim::console::{self, Answer, Entered};
use sim::engine::Server;
use sim::fault::Fault;
use sim::machine::Machine;
use sim::scenario::{Action, SECOND_NS, Statement, read_command};
use sim::{Performed, World};

use super::connections::Connections;
use super::exits;
use super::server_state::is_serving;

/// Virtual time to wait for restarted servers to serve. The limit is needed because they may never reach a majority.
const START_NS: u64 = 10 * SECOND_NS;
/// Virtual time to wait for stopped servers to exit. The limit is needed because a disk may hang.
const STOP_NS: u64 = 10 * SECOND_NS;
/// Extra ticks to wait, because ZooKeeper followers wait `syncLimit` ticks for a crashed leader.
const START_TICKS: u64 = 20;

/// A command whose result may not be available yet.
pub(crate) enum Pending {
    Done(Answer),
    /// A client command waits for its server.
    Requested(Performed),
    /// The command waits for servers to start.
    Starting {
        answer: Answer,
        until_ns: u64,
        /// Each machine's boot count before the command.
        boots: Vec<u32>,
    },
    /// The command waits for servers to exit.
    Stopping {
        answer: Answer,
        until_ns: u64,
    },
}

impl Pending {
    /// Parses a command and runs it immediately.
    pub(crate) fn start(line: &str, world: &mut World) -> Pending {
        let boots = world.machines().iter().map(Machine::boots).collect();
        let entered = match console::enter(world, line) {
            Ok(entered) => entered,
            Err(error) => return Pending::Done(refused(&error.to_string())),
        };
        if let Entered::Acted(performed, _) | Entered::Asked(performed) = &entered {
            world.run_until(performed.at_ns);
        }
        match entered {
            Entered::Asked(performed) => Pending::Requested(performed),
            Entered::Acted(performed, answer) if starts_servers(world) => {
                let start_ns = START_NS + START_TICKS * world.spec().tick_ns;
                Pending::Starting { answer, until_ns: performed.at_ns + start_ns, boots }
            }
            Entered::Acted(performed, answer)
                if matches!(last_fault(world), Some(Fault::Stop(_))) =>
            {
                Pending::Stopping { answer, until_ns: performed.at_ns + STOP_NS }
            }
            Entered::Acted(_, answer) | Entered::Answered(answer) => Pending::Done(answer),
        }
    }

    pub(crate) fn answer(&self, world: &World) -> Option<Answer> {
        match self {
            Pending::Done(answer) => Some(answer.clone()),
            Pending::Requested(performed) => console::answer(world, *performed),
            Pending::Stopping { answer, until_ns } => {
                (world.now_ns() >= *until_ns || !any_is_stopping(world)).then(|| answer.clone())
            }
            Pending::Starting { answer, until_ns, boots } => {
                let is_over = world.now_ns() >= *until_ns;
                // Startup is a separate event, right after the command.
                let has_begun =
                    world.next_event_ns().is_some_and(|next_ns| next_ns > world.now_ns() + 1);
                (is_over || has_begun && (all_serve(world) || world.lacks_majority()))
                    .then(|| failed_start(world, boots).unwrap_or_else(|| answer.clone()))
            }
        }
    }
}

/// Returns an error if every server that the command started has exited again. `restart all` therefore succeeds even if
/// a removed member exits.
fn failed_start(world: &World, boots: &[u32]) -> Option<Answer> {
    let started = world.machines().iter().zip(boots).filter(|(one, boots)| one.boots() > **boots);
    let exits: Vec<String> = started.map(|(one, _)| exits::message(one)).collect::<Option<_>>()?;
    (!exits.is_empty()).then(|| refused(&exits.join("\n")))
}

/// Returns the last action, if it is a fault.
fn last_fault(world: &World) -> Option<&Fault> {
    let last = &world.recorded_lines().last()?.statement;
    if let Statement::At(_, Action::Fault(fault)) = last { Some(fault) } else { None }
}

/// Whether an etcd server that is not paused is still shutting down.
fn any_is_stopping(world: &World) -> bool {
    world.up().filter(|node| world.is_running(*node)).any(|node| {
        matches!(world.machine(node).server(), Some(Server::Etcd(own)) if own.server().view().is_stopping())
    })
}

/// Whether the last action starts or resumes servers.
fn starts_servers(world: &World) -> bool {
    let Some(fault) = last_fault(world) else { return false };
    matches!(
        fault,
        Fault::Restart(_)
            | Fault::RestartExisting(_)
            | Fault::RestartAlone(_)
            | Fault::Resume(_)
            | Fault::Reload(_)
    )
}

/// Whether every running server that can reach a majority is serving.
fn all_serve(world: &World) -> bool {
    world.up().filter(|node| world.is_running(*node)).all(|node| {
        world.machine(node).server().is_none_or(is_serving) || !world.reaches_majority(node)
    })
}

/// Returns an error if `isolate client` names an unknown client, so that a test with a mistyped name fails.
pub(crate) fn unknown_client(
    line: &str,
    world: &World,
    names: &[String],
    connections: &Connections,
) -> Option<String> {
    let action = read_command(line.trim(), world.spec().context());
    let Ok(Action::Fault(Fault::IsolateClient(cut))) = action else { return None };
    let is_simulated =
        |name: &str| world.clients().watchers().any(|one| one.client_name() == Some(name));
    match cut.who {
        ClientSelector::Number(number)
            if !cut.heals && !connections.lock().contains_key(&number) =>
        {
            Some(format!("unknown connection {number}; list the connections with `clients`"))
        }
        ClientSelector::Name(name) if !names.contains(&name) && !is_simulated(&name) => {
            Some(format!("unknown client {name}; start `serve` with `--client {name}`"))
        }
        ClientSelector::All | ClientSelector::Number(_) | ClientSelector::Name(_) => None,
    }
}

/// Builds the result of a successful command.
pub(crate) fn done(output: String) -> Answer {
    Answer { ok: true, output: output.into(), ..Answer::default() }
}

/// Builds the result of a failed command.
pub(crate) fn refused(error: &str) -> Answer {
    Answer { error: Some(error.into()), ..Answer::default() }
}

#[cfg(test)]
mod tests {
    use sim::Scenario;

    use super::*;
    use crate::driver::ready_world;

    #[test]
    fn stop_finishes_when_the_leader_has_handed_over_and_exited() {
        let mut world = ready_world(&Scenario::parse("cluster etcd nodes=3").unwrap());
        let (leader, pending) =
            (world.leader().unwrap(), Pending::start("stop leader", &mut world));
        assert!(pending.answer(&world).is_none());
        world.run_while(world.now_ns() + SECOND_NS, |world| pending.answer(world).is_none());
        assert!(pending.answer(&world).unwrap().ok);
        assert!(!world.machine(leader).is_up() && world.leader().is_some());
    }
}
