//! Undoes the last action: goes back to just before it, and starts a branch without it. Nothing is lost, because the
//! branch that is left still has the action.

use sim::scenario::{Action, Fault, Statement};
use sim::timeline::{Timeline, Wanted};
use sim::world::World;

use super::Run;
use super::mode::Mode;

impl Run {
    /// Returns the time of the action that *Undo* would take back.
    pub(super) fn undone_ns(&self) -> Option<u64> {
        let mut times = user_actions(self.shown()).rev().map(|(at_ns, _)| at_ns);
        let first = times.find(|at_ns| !self.actions.continued_ns.contains(at_ns))?;
        (self.live.is_none() && first > self.timeline.branch().first().now_ns()).then_some(first)
    }

    /// Starts the way back. A task that still waits for its first line is simply dropped.
    pub fn undo(&mut self) {
        let is_waiting = self
            .current_action()
            .is_some_and(|action| action.entered == 0 && !action.preview.steps.is_empty());
        let Some(at_ns) = self.undone_ns().filter(|_| !is_waiting) else {
            return self.actions.forget_last();
        };
        let then = self.mode.until();
        self.look_for(None, Wanted::Time(at_ns - 1));
        if let Mode::Seeking(goal) = &mut self.mode {
            (goal.is_undo, goal.then) = (true, then);
        }
    }

    /// Starts the branch, once the seek has arrived.
    pub(super) fn finish_undo(&mut self) {
        let now_ns = self.shown().now_ns();
        let line = user_actions(self.timeline.newest())
            .find(|(at_ns, _)| *at_ns > now_ns)
            .map(|(_, action)| action.to_string());
        self.branch_off(Timeline::branch_without_future);
        self.actions.undone = line;
        self.playhead.move_to(self.shown().now_ns());
    }
}

/// Lists the recorded actions with their times. A reload of the page is not an action of the user.
fn user_actions(world: &World) -> impl DoubleEndedIterator<Item = (u64, &Action)> {
    world.recorded_lines().iter().filter_map(|line| {
        let Statement::At(at_ns, action) = &line.statement else { return None };
        (!matches!(action, Action::Fault(Fault::Reload(_)))).then_some((*at_ns, action))
    })
}
