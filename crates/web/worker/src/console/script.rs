//! Writes a scenario's or link's commands and their responses to the console.
//!
//! The responses come from the replay. A link does not contain them, so a sender cannot forge one.

use sim::console::answer_of;
use sim::scenario::{Action, Statement};
use sim::world::{Performed, World};

use super::printed;
use web_protocol::{ConsoleAnswer, ConsoleLine, RequestId};

/// How much of the scenario has been written to the console.
#[derive(Default)]
pub(crate) struct Script {
    recorded: usize,
    last_request: Option<u64>,
    /// The user's first action. The scenario's actions have lower numbers.
    first_performed: Option<u64>,
    lines: RequestId,
    /// Whether the lines that were entered one by one count as the scenario's.
    has_entered_lines: bool,
}

impl Script {
    /// Follows the replay of an edited run.
    pub(crate) fn of_edit() -> Script {
        Script { has_entered_lines: true, ..Script::default() }
    }

    /// Notes an action of the user, whose line the console has already.
    pub(super) fn leave_out(&mut self, performed: Performed) {
        // An edited run can have fewer actions than its original.
        self.first_performed = Some(self.first_performed.unwrap_or(u64::MAX).min(performed.action));
    }

    /// Returns the faults and loads that ran, and the client commands that ended, since the last call.
    pub(crate) fn news(&mut self, world: &World) -> Vec<ConsoleLine> {
        let mut lines = Vec::new();
        let mut add = |at, line: String, at_ns, answer| {
            // Count down, since the UI's request IDs count up from 1.
            self.lines += 1;
            let id = RequestId::MAX - self.lines;
            lines.push(ConsoleLine { id, at, line, at_ns, answer: Some(answer) });
        };
        // Only lines of a scenario have a number.
        for line in world
            .recorded_lines()
            .iter()
            .skip(self.recorded)
            .filter(|one| one.number > 0 || self.has_entered_lines)
        {
            if let Statement::At(at_ns, action @ (Action::Fault(_) | Action::Load(_))) =
                &line.statement
            {
                add(
                    None,
                    action.to_string(),
                    *at_ns,
                    ConsoleAnswer { ok: true, ..ConsoleAnswer::default() },
                );
            }
        }
        let ended = || world.clients().console_ended().rev();
        let new =
            ended().take_while(|one| Some(one.operation.request) != self.last_request).count();
        for one in (0..new).rev().filter_map(|back| ended().nth(back)) {
            let operation = &one.operation;
            if self.first_performed.is_none_or(|first| operation.action < first) {
                add(
                    Some(operation.node),
                    operation.command.to_string(),
                    operation.started_ns,
                    printed(answer_of(one)),
                );
            }
        }
        self.skip_to(world);
        lines
    }

    /// Counts everything that a world has done as written.
    pub(crate) fn skip_to(&mut self, world: &World) {
        self.recorded = world.recorded_lines().len();
        self.last_request =
            world.clients().console_ended().next_back().map(|one| one.operation.request);
    }
}
