//! Runs the workbench's shell lines in a [`Terminal`].
//!
//! A line with one request sends it like any console line, so it has stages, and gets its output when the request has
//! ended. Any other line runs to its end at once, so virtual time jumps.

use phrase::say;
use sim::{Action, CommandState, Node, Performed, World};
use terminal::{Driver, Output, Terminal};
use web_protocol::{Answer, ConsoleAnswer, RequestId};

use super::Run;
use crate::console::{Ask, ShellLine, is_for_shell, shell_answer};
use crate::position::Time;
use crate::reply::{Reply, refusal};

impl Run {
    /// Starts a command line at the displayed time. Returns its reply, unless that waits for a request.
    pub(super) fn shell(
        &mut self,
        id: RequestId,
        at: Option<Node>,
        line: String,
        drive: bool,
    ) -> Option<Reply> {
        self.end_task();
        let used = self.console.terminal(self.timeline());
        let mut terminal = match used.map_or_else(|| Terminal::in_workbench(self.shown()), Ok) {
            Ok(terminal) => terminal,
            Err(why) => return Some(refusal(id, why)),
        };
        terminal.set_endpoint(at);
        self.act(|_| {});
        let Some((server, request)) = terminal.request_of(self.shown(), &line) else {
            let output = terminal.run(self, &line);
            return Some((id, Ok(Answer::Console(self.end_line(terminal, output)))));
        };
        let command = request.to_string();
        let performed = self.act(|world| world.perform(request));
        self.begin_line(&command, performed, drive);
        let shell = Some(Box::new(ShellLine { line, server, terminal }));
        self.console.expect(Ask { id, performed, drive, shell });
        None
    }

    /// As in a real shell, a shell line waits for the one before it. A fault does not.
    pub(crate) fn await_shell_before(&mut self, line: &str) -> Vec<Reply> {
        let is_waiting = self.console.has_shell_line() && !self.player.is_earlier();
        if is_waiting && is_for_shell(self.world().spec(), line) {
            self.await_answers()
        } else {
            Vec::new()
        }
    }

    /// Returns whether the last line was refused or has exited, so that nothing after it may run.
    pub(crate) fn has_script_ended(&self) -> bool {
        self.console.has_exited()
    }

    /// Replaces the console's response to a request by the output of the shell line that has sent it.
    pub(super) fn with_shell_output(&mut self, ask: Ask, answer: ConsoleAnswer) -> ConsoleAnswer {
        let Some(shell) = ask.shell else { return answer };
        // The request belongs to another branch.
        if !matches!(self.shown().command_state(ask.performed), CommandState::Ended(_)) {
            return answer;
        }
        let ShellLine { line, server, mut terminal } = *shell;
        let output = terminal.resume(self, &line, (server, ask.performed));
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
        self.player.catch_up_clock();
        self.console.set_terminal(self.player.timeline(), Some(terminal));
        self.console.set_exited(output.ending.is_some());
        shell_answer(output)
    }
}

impl Driver for Run {
    fn world(&self) -> &World {
        self.shown()
    }

    fn perform(&mut self, action: Action) -> Performed {
        let performed = self.act(|world| world.perform(action));
        self.console.note_own(performed);
        performed
    }

    fn step(&mut self) {
        self.timeline_mut().step();
    }

    fn wait_until(&mut self, now_ns: u64) {
        self.player.set_clock(Time(now_ns));
        self.act(|_| {});
    }
}
