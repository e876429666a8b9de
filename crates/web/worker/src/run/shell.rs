//! Runs the workbench's shell lines in a [`Terminal`].
//!
//! A line with one request sends it like any console line, so it has stages, and gets its output when the request has
//! ended. Any other line runs to its end at once, so virtual time jumps.

use phrase::{Phrase, say};
use sim::engine::Engine;
use sim::{Action, CommandState, Node, Performed, World};
use terminal::{Driver, Output, Stream, Terminal};
use web_protocol::{Answer, ConsoleAnswer, Refusal, RequestId, Usage};

use super::prompt::is_for_shell;
use super::{Reply, Run};

/// The workbench's terminal between two lines.
#[derive(Default)]
pub(super) struct Workbench {
    /// The terminal, and the branch in which it was last used.
    terminal: Option<(u32, Terminal)>,
    /// The terminal of an earlier point in time, with its branch and event.
    past_terminal: Option<((u32, u64), Terminal)>,
    pub(super) waiting: Option<Waiting>,
    /// Whether the last line has ended its script.
    pub(super) has_ended: bool,
}

/// A line whose request has not ended yet.
pub(super) struct Waiting {
    pub(super) id: RequestId,
    line: String,
    sent: (Node, Performed),
    terminal: Terminal,
}

impl Run {
    /// Starts a command line at the displayed time. Returns its reply, unless that waits for a request.
    pub(super) fn shell(
        &mut self,
        id: RequestId,
        at: Option<Node>,
        line: &str,
        drive: bool,
    ) -> Option<Reply> {
        self.end_task();
        let mut terminal =
            match self.terminal().map_or_else(|| Terminal::in_workbench(self.shown()), Ok) {
                Ok(terminal) => terminal,
                Err(message) => return Some((id, Err(Refusal::NotPossible { message }))),
            };
        terminal.set_endpoint(at);
        self.act(|_| {});
        if let Some((node, request)) = terminal.request_of(self.shown(), line) {
            let sent = (node, self.send(id, request, drive));
            self.workbench.waiting = Some(Waiting { id, line: line.to_owned(), sent, terminal });
            return None;
        }
        let output = terminal.run(self, line);
        Some((id, Ok(Answer::Console(self.end_line(terminal, output)))))
    }

    /// Returns a copy of the terminal. Its variables and text files belong to the moment at which it was last used.
    pub(super) fn terminal(&self) -> Option<Terminal> {
        if self.timeline.is_earlier() {
            let (moment, terminal) = self.workbench.past_terminal.as_ref()?;
            return (*moment == (self.branch(), self.shown().event())).then(|| terminal.clone());
        }
        let (branch, terminal) = self.workbench.terminal.as_ref()?;
        (*branch == self.branch()).then(|| terminal.clone())
    }

    pub(super) fn set_terminal(&mut self, terminal: Option<Terminal>) {
        if self.timeline.is_earlier() {
            self.workbench.past_terminal =
                Some((self.branch(), self.shown().event())).zip(terminal);
        } else {
            self.workbench.terminal = Some(self.branch()).zip(terminal);
        }
    }

    /// As in a real shell, a shell line waits for the one before it. A fault does not.
    pub fn await_shell_before(&mut self, line: &str) -> Vec<Reply> {
        let is_waiting = self.workbench.waiting.is_some() && !self.timeline.is_earlier();
        if is_waiting && is_for_shell(self.world().spec(), line) {
            self.await_answers()
        } else {
            Vec::new()
        }
    }

    /// Returns whether the last line was refused or has exited, so that nothing after it may run.
    pub fn has_script_ended(&self) -> bool {
        self.workbench.has_ended
    }

    /// Replaces the console's response to a request by the output of the shell line that has sent it.
    pub(super) fn with_shell_output(
        &mut self,
        id: RequestId,
        answer: ConsoleAnswer,
    ) -> ConsoleAnswer {
        let Some(Waiting { line, sent, mut terminal, .. }) =
            self.workbench.waiting.take_if(|it| it.id == id)
        else {
            return answer;
        };
        // The request belongs to another branch.
        if !matches!(self.shown().command_state(sent.1), CommandState::Ended(_)) {
            return answer;
        }
        let output = terminal.resume(self, &line, sent);
        let own = self.end_line(terminal, output);
        let output = own
            .output
            .english()
            .strip_suffix('\n')
            .map_or_else(|| own.output.clone(), |text| text.to_owned().into());
        ConsoleAnswer { output, node: answer.node, took_ns: answer.took_ns, ..own }
    }

    fn end_line(&mut self, mut terminal: Terminal, mut output: Output) -> ConsoleAnswer {
        if terminal.end_jobs(self) {
            output.warn(say!("The program has ended with its line. To keep one running, use the cluster at #terminal.").as_ref());
        }
        self.playhead.move_to(self.clock_ns());
        self.set_terminal(Some(terminal));
        self.workbench.has_ended = output.ending.is_some();
        let (out, error) = (output.text(Stream::Out), output.text(Stream::Error));
        let ok = output.status == 0;
        // The console has no place for the warnings of a command that succeeds, other than its output.
        let (out, error) = if ok {
            (output.chunks.into_iter().map(|(_, text)| text).collect(), None)
        } else {
            (out, Some(error))
        };
        let error = error.map(|text| Phrase::from(text.trim_end().to_owned()));
        ConsoleAnswer { ok, output: out.into(), error, ..ConsoleAnswer::default() }
    }
}

impl Driver for Run {
    fn world(&self) -> &World {
        self.shown()
    }

    fn perform(&mut self, action: Action) -> Performed {
        let performed = self.act(|world| world.perform(action));
        if let Some(script) = &mut self.script {
            script.leave_out(performed);
        }
        performed
    }

    fn step(&mut self) {
        self.timeline.step();
    }

    fn wait_until(&mut self, now_ns: u64) {
        self.playhead.move_to(now_ns);
        self.act(|_| {});
    }
}

/// Returns the terminal's programs with their commands and options, if the engine has a terminal.
pub fn programs(engine: &Engine) -> Vec<Usage> {
    let mut programs: Vec<Usage> = Vec::new();
    for (command, options) in terminal::words().into_iter().filter(|_| engine.has_host) {
        let (name, form) = (
            command.split(' ').next().unwrap_or_default(),
            format!("{command} {}", options.join(" ")),
        );
        match programs.last_mut().filter(|last| last.name == name) {
            Some(last) => last.usage.extend([" · ", &form]),
            None => programs.push(Usage { name: name.to_owned(), usage: form }),
        }
    }
    programs
}
