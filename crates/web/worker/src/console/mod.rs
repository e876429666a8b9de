//! The console: the lines that wait for a response, and the terminal that runs shell lines.
//!
//! A [`Console`] reads worlds and writes the transcript in the [`Journal`]. The run executes the lines, because an
//! action can also start a branch and a step.
//!
//! - A line that waits leaves the console exactly once: with its response, or as a request to refuse.
//! - A script's line (`drive`) makes a paused run go on until its response. A typed line waits for the user to play.
//! - A scenario's commands are written once, as the latest world runs them, and the user's own lines never again.
//! - A terminal's variables and text files belong to the branch, and in the past to the event, of its last line.

mod prompt;
mod script;
#[cfg(test)]
mod tests;

use phrase::Phrase;
use sim::console::{self, Entered};
use sim::scenario::Node;
use sim::world::{Performed, World};
use sim_tools::timeline::{BranchId, Timeline};
use terminal::{Output, Stream, Terminal};
use web_protocol::{ConsoleAnswer, ConsoleLine, RequestId};

pub(crate) use self::prompt::{Line, command_in, is_for_shell, pasted_lines};
pub use self::prompt::{programs, usages};
pub(crate) use self::script::Script;
use crate::journal::{Journal, OWN_LINES};
use crate::position::{EventId, Position as _, Time};

/// The console of a run.
#[derive(Default)]
pub(crate) struct Console {
    asks: Vec<Ask>,
    /// Set if the console shows the commands of the run's scenario.
    script: Option<Script>,
    /// The number of lines that the worker has entered itself.
    own_lines: u32,
    terminal: Option<(BranchId, Terminal)>,
    past_terminal: Option<((BranchId, EventId), Terminal)>,
    /// Whether the last line was refused or has exited, so that no later line of its paste may run.
    has_exited: bool,
}

/// A line that waits for its response.
pub(crate) struct Ask {
    pub(crate) id: RequestId,
    pub(crate) performed: Performed,
    pub(crate) drive: bool,
    /// Set for a shell line, which goes on after the response.
    pub(crate) shell: Option<Box<ShellLine>>,
}

/// A shell line that has sent a request to this server.
pub(crate) struct ShellLine {
    pub(crate) line: String,
    pub(crate) server: Node,
    pub(crate) terminal: Terminal,
}

impl Console {
    /// Returns a console that shows the commands of the run's scenario.
    pub(crate) fn of_scenario() -> Console {
        Console { script: Some(Script::default()), ..Console::default() }
    }

    // ---- waiting lines ----

    pub(crate) fn expect(&mut self, ask: Ask) {
        self.asks.push(ask);
    }

    pub(crate) fn is_waiting(&self) -> bool {
        !self.asks.is_empty()
    }

    pub(crate) fn is_driven(&self) -> bool {
        self.asks.iter().any(|ask| ask.drive)
    }

    pub(crate) fn has_shell_line(&self) -> bool {
        self.asks.iter().any(|ask| ask.shell.is_some())
    }

    /// Whether a script's line still lacks its response, so that a paused run must go on.
    pub(crate) fn needs_events(&self, world: &World) -> bool {
        self.asks.iter().any(|ask| ask.drive && console::answer(world, ask.performed).is_none())
    }

    /// Removes the oldest line that has its response.
    pub(crate) fn take_answered(&mut self, world: &World) -> Option<(Ask, ConsoleAnswer)> {
        let answer = |(at, ask): (usize, &Ask)| Some((at, console::answer(world, ask.performed)?));
        let (at, answer) = self.asks.iter().enumerate().find_map(answer)?;
        Some((self.asks.remove(at), printed(answer)))
    }

    /// Removes the lines of scripts. A typed line can wait until the user comes back.
    pub(crate) fn take_driven(&mut self) -> Vec<RequestId> {
        self.asks.extract_if(.., |ask| ask.drive).map(|ask| ask.id).collect()
    }

    /// Goes on with another branch, and removes all lines, because their responses will never come.
    pub(crate) fn enter_branch(&mut self, world: &World) -> Vec<RequestId> {
        if let Some(script) = &mut self.script {
            script.skip_to(world);
        }
        self.asks.drain(..).map(|ask| ask.id).collect()
    }

    // ---- the transcript ----

    /// Returns the ID for a line that has no request of its own.
    pub(crate) fn next_own_id(&mut self) -> RequestId {
        self.own_lines += 1;
        OWN_LINES.start + self.own_lines
    }

    /// Writes a line that a button has made, for the next nanosecond, and returns its ID.
    pub(crate) fn write_own(
        &mut self,
        timeline: &Timeline,
        journal: &mut Journal,
        line: &str,
        answer: Option<ConsoleAnswer>,
    ) -> RequestId {
        let id = self.next_own_id();
        let Time(at_ns) = timeline.newest().time().plus(1);
        let line = ConsoleLine { id, at: None, line: line.to_owned(), at_ns, answer };
        journal.typed(timeline.branch().id, line);
        id
    }

    /// Enters a line of a task into the latest world, and writes it.
    pub(crate) fn enter_planned(
        &mut self,
        timeline: &mut Timeline,
        journal: &mut Journal,
        line: &str,
    ) {
        let performed = match console::enter(timeline.newest_mut(), line) {
            Ok(Entered::Asked(performed)) => {
                let id = self.write_own(timeline, journal, line, None);
                self.expect(Ask { id, performed, drive: false, shell: None });
                performed
            }
            Ok(Entered::Acted(performed, answer)) => {
                self.write_own(timeline, journal, line, Some(printed(answer)));
                performed
            }
            Ok(Entered::Answered(_)) | Err(_) => {
                unreachable!("the plan has run `{line}` as an action")
            }
        };
        self.note_own(performed);
    }

    pub(crate) fn shows_scenario(&self) -> bool {
        self.script.is_some()
    }

    pub(crate) fn hide_scenario(&mut self) {
        self.script = None;
    }

    /// Notes an action of the user, whose line the transcript has already.
    pub(crate) fn note_own(&mut self, performed: Performed) {
        if let Some(script) = &mut self.script {
            script.leave_out(performed);
        }
    }

    /// Writes what the scenario has done since the last call.
    pub(crate) fn follow_scenario(&mut self, timeline: &Timeline, journal: &mut Journal) {
        for line in self.script.iter_mut().flat_map(|script| script.news(timeline.newest())) {
            journal.typed(timeline.branch().id, line);
        }
    }

    // ---- the terminal ----

    /// Returns a copy of the terminal, if one was used at the displayed point.
    pub(crate) fn terminal(&self, timeline: &Timeline) -> Option<Terminal> {
        let branch = timeline.branch().id;
        if timeline.is_earlier() {
            let (point, terminal) = self.past_terminal.as_ref()?;
            return (*point == (branch, timeline.shown().event_id())).then(|| terminal.clone());
        }
        let (own, terminal) = self.terminal.as_ref()?;
        (*own == branch).then(|| terminal.clone())
    }

    pub(crate) fn set_terminal(&mut self, timeline: &Timeline, terminal: Option<Terminal>) {
        let branch = timeline.branch().id;
        if timeline.is_earlier() {
            self.past_terminal = Some((branch, timeline.shown().event_id())).zip(terminal);
        } else {
            self.terminal = Some(branch).zip(terminal);
        }
    }

    pub(crate) fn has_exited(&self) -> bool {
        self.has_exited
    }

    pub(crate) fn set_exited(&mut self, has_exited: bool) {
        self.has_exited = has_exited;
    }
}

pub(crate) fn printed(answer: console::Answer) -> ConsoleAnswer {
    let console::Answer { ok, output, error, node, took_ns } = answer;
    ConsoleAnswer { ok, output, error, node, took_ns }
}

/// Converts the output of a shell line.
pub(crate) fn shell_answer(output: Output) -> ConsoleAnswer {
    if output.status == 0 {
        // The console has no place for the warnings of a command that succeeds, other than its output.
        let text: String = output.chunks.into_iter().map(|(_, text)| text).collect();
        return ConsoleAnswer { ok: true, output: text.into(), ..ConsoleAnswer::default() };
    }
    let error = Some(Phrase::from(output.text(Stream::Error).trim_end().to_owned()));
    ConsoleAnswer { output: output.text(Stream::Out).into(), error, ..ConsoleAnswer::default() }
}
