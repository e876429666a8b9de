//! Runs a candidate scenario to check for a violation, and to record what its workloads do.

use std::ops::Range;

use sim::base::{ClientId, Node};
use sim::fault::Restart;
use sim::invariant::Invariant;
use sim::scenario::{Action, ClientAction, Line, LoadCommand, Scenario, Statement, Target};
use sim::trace::{Record, TraceEvent};
use sim::world::World;

/// How a run violated the invariant.
pub(super) struct Reproduction {
    /// When the violation was detected.
    pub(super) at_ns: u64,
    /// Whether only the checks at the end of the run detected it.
    pub(super) is_at_end: bool,
    /// The number of events up to the violation.
    pub(super) events: u64,
    /// The number of client operations up to the violation.
    pub(super) operations: u64,
}

/// Runs the scenario until it violates the invariant. Returns `None` if it never does.
pub(super) fn run(scenario: &Scenario, invariant: Invariant) -> Option<Reproduction> {
    let mut world = World::of_scenario(scenario);
    world.forget_trace();
    let ends_ns = scenario.ends_ns();
    let is_broken = |world: &World| world.checks().results().is_broken(invariant);
    world.run_while(ends_ns, |world| !is_broken(world));
    let is_at_end = !is_broken(&world);
    let at_ns = if is_at_end { ends_ns } else { world.now_ns() };
    if is_at_end {
        world.finish_checks();
    }
    let ended = world.operations_at_end();
    let operations = ended.acknowledged + ended.failed + ended.unknown;
    is_broken(&world).then_some(Reproduction {
        at_ns,
        is_at_end,
        events: world.event(),
        operations,
    })
}

/// Returns the scenario without its injected bugs, or `None` if it has none.
pub(super) fn without_bugs(scenario: &Scenario) -> Option<Scenario> {
    let lines = scenario.lines.iter().filter(|line| !line.is_bug()).cloned().collect::<Vec<_>>();
    (lines.len() < scenario.lines.len()).then(|| Scenario { lines, ..scenario.clone() })
}

/// The recorded actions of one workload.
pub(super) struct WorkloadActions {
    /// The index of the workload's line.
    pub(super) place: usize,
    /// Lines that could replace the workload: client commands, and server restarts by an operator.
    pub(super) lines: Vec<Line>,
    clients: Range<u32>,
    starts_servers: bool,
}

/// Records the actions of each workload in the scenario.
pub(super) fn sent(scenario: &Scenario) -> Vec<WorkloadActions> {
    let mut first = 1;
    let mut loads = Vec::new();
    for (place, line) in scenario.lines.iter().enumerate() {
        if let Statement::At(_, Action::Load(load)) = &line.statement {
            let clients = first..first + load.clients();
            first = clients.end;
            let starts_servers = matches!(load, LoadCommand::Operator(_));
            loads.push(WorkloadActions { place, lines: Vec::new(), clients, starts_servers });
        }
    }
    let mut world = World::of_scenario(scenario);
    let ends_ns = scenario.ends_ns();
    while !loads.is_empty() && world.next_event_ns().is_some_and(|next_ns| next_ns <= ends_ns) {
        world.step();
        for record in world.trace().of_event(world.event()) {
            for load in &mut loads {
                load.take(record);
            }
        }
    }
    loads
}

impl WorkloadActions {
    fn take(&mut self, record: &Record) {
        let action =
            if let TraceEvent::Requested {
                client: ClientId::Simulated(client), node, command, ..
            } = &record.what
                && self.clients.contains(client)
            {
                let on = (*node != Node(1)).then_some(Target::Node(*node));
                Action::Client(ClientAction { on, command: (**command).clone() })
            } else if let TraceEvent::Booted(node, _) = &record.what
                && self.starts_servers
                && record.at_ns > 0
            {
                Action::Fault(Restart { target: Target::Node(*node) }.into())
            } else {
                return;
            };
        self.lines.push(Line { number: 0, statement: Statement::At(record.at_ns, action) });
    }
}
