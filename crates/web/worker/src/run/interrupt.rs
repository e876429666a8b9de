//! Decides when a new action happens, if another action is still playing.
//!
//! A fault happens at the moment on screen, because the user wants to see what it does there. So does a request for a
//! chosen server after a fault, because that server may be a leader that is about to step down. Anything else builds on
//! the playing action, which is finished first.

use sim::scenario::{Action, Fault, Node, read_command};
use sim::view::Task;
use sim_tools::steps::is_fault;

use super::Run;

impl Run {
    /// Whether a line happens at the moment on screen. `server` is the server that the prompt talks to.
    pub fn line_interrupts(&self, line: &str, server: Option<Node>) -> bool {
        match read_command(line, self.world().spec().context()) {
            Ok(Action::Client(request)) => {
                (server.is_some() || request.on.is_some()) && self.plays_fault()
            }
            Ok(action) => is_fault(&action),
            Err(_) => false,
        }
    }

    /// Whether a task happens at the moment on screen.
    pub fn task_interrupts(&self, task: &Task, server: Option<Node>) -> bool {
        matches!(task, Task::FlipBit(_))
            || task.is_request() && server.is_some() && self.plays_fault()
    }

    fn plays_fault(&self) -> bool {
        let lines = self.open_step().map(|open| &open.preview.steps[..]);
        matches!(lines, Some([only]) if is_fault(&only.action))
    }

    /// Runs `act`. If that begins an action in the middle of a task, notes the task's lines that will not run.
    pub fn noting_dropped<T>(&mut self, act: impl FnOnce(&mut Run) -> T) -> T {
        let mut left = self.actions.planned();
        if self.timeline.is_earlier() {
            let lines = self.open_step().map_or(&[][..], |open| &open.preview.steps);
            // A replayed world gets a line only with its next event.
            left = &lines[lines.partition_point(|line| line.event < self.shown().event())..];
        }
        let (count, mut left) = (self.actions.count, left.to_vec());
        let result = act(self);
        if self.actions.count != count {
            // The lines of a link or an edit stay scheduled.
            left.retain(|line| {
                self.world().scheduled_actions().all(|it| it != (line.at_ns, &line.action))
            });
            self.actions.dropped = left.into_iter().map(|line| line.line).collect();
        }
        result
    }

    /// Goes back to the stage that the user saw, if playback has reached a later stage since, and the line is a crash or
    /// a partition. Another line may name a message that is younger than that stage.
    pub fn return_to_stage(&mut self, line: &str, (number, at): (u32, usize)) {
        let action = read_command(line, self.world().spec().context());
        if matches!(
            action,
            Ok(Action::Fault(Fault::Crash(_) | Fault::Isolate(_) | Fault::Partition(_)))
        ) && number == self.actions.count
            && self.is_auto()
            && self.mode.is_playing()
            && self.shown_stage() > Some(at)
        {
            self.go_to_stage(at);
            self.play(None);
        }
    }
}
