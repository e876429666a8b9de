//! Runs the workbench's shell lines in a [`Terminal`]. A line runs to its end at once, so virtual time jumps.

use phrase::{Phrase, say};
use sim::engine::Engine;
use sim::{Action, Performed, World};
use terminal::{Driver, Stream, Terminal};
use web_protocol::{Answer, ConsoleAnswer, Refusal, Usage};

use super::Run;

impl Run {
    /// Runs a command line at the displayed time.
    pub(super) fn shell(&mut self, line: &str) -> Result<Answer, Refusal> {
        // The jobs and text files of a terminal belong to the moment at which it was last used.
        let kept = self
            .terminal
            .take()
            .filter(|(branch, _)| *branch == self.branch() && !self.timeline.is_earlier());
        let opened =
            kept.map_or_else(|| Terminal::new(self.shown(), true), |(_, terminal)| Ok(*terminal));
        let mut terminal = opened.map_err(|message| Refusal::NotPossible { message })?;
        self.act(|_| {});
        let mut output = terminal.run(self, line);
        if terminal.end_watches(self) {
            output.warn(say!("The watch has ended. To keep one open, type `watch KEY`.").as_ref());
        }
        self.playhead.move_to(self.shown().now_ns());
        self.terminal = Some((self.branch(), Box::new(terminal)));
        let (out, error) = (output.text(Stream::Out), output.text(Stream::Error));
        let ok = output.status == 0;
        // The console has no place for the warnings of a command that succeeds, other than its output.
        let (out, error) = if ok {
            (output.chunks.into_iter().map(|(_, text)| text).collect(), None)
        } else {
            (out, Some(error))
        };
        let error = error.map(|text| Phrase::from(text.trim_end().to_owned()));
        Ok(Answer::Console(ConsoleAnswer {
            ok,
            output: out.into(),
            error,
            ..ConsoleAnswer::default()
        }))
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
