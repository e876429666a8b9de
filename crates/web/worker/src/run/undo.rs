//! Undoes the last action: goes back to just before it, and starts a branch without it. Nothing is lost, because the
//! branch that is left still has the action.

use sim::scenario::{Action, Fault, Node, Statement, Target};
use sim::world::World;
use sim_tools::steps::is_routine;
use sim_tools::timeline::{Timeline, Wanted};

use super::Run;
use super::mode::Mode;

impl Run {
    /// Returns the time of the action that *Undo* would take back.
    pub(super) fn undone_ns(&self) -> Option<u64> {
        let mut times = user_actions(self.shown()).rev().map(|(at_ns, _)| at_ns);
        let first = times.find(|at_ns| !self.continues(*at_ns))?;
        // After an edit, the user would expect *Undo* to take back that edit.
        (self.live.is_none()
            && !self.commentary().has_placed(first)
            && first > self.timeline.branch().first().now_ns())
        .then_some(first)
    }

    fn continues(&self, at_ns: u64) -> bool {
        self.journal.groups(self.branch()).continues(at_ns)
    }

    /// Starts the way back. A task that still waits for its first line is simply dropped.
    pub fn undo(&mut self) {
        let is_waiting = self.actions.is_waiting();
        let Some(at_ns) = self.undone_ns().filter(|_| !is_waiting) else {
            return self.end_task();
        };
        let then = self.mode.until();
        self.look_for(None, Wanted::Time(at_ns - 1));
        if let Mode::Seeking(goal) = &mut self.mode {
            (goal.is_undo, goal.then) = (true, then);
        }
    }

    /// Whether the way back is still being replayed.
    pub fn is_undoing(&self) -> bool {
        self.mode.is_undoing()
    }

    /// Starts the branch, once the seek has arrived.
    pub(super) fn finish_undo(&mut self) {
        let now_ns = self.shown().now_ns();
        let mut later = user_actions(self.timeline.newest()).filter(|(at_ns, _)| *at_ns > now_ns);
        let first = later.next();
        let rest = later.take_while(|(at_ns, _)| self.continues(*at_ns));
        let main = rest.filter(|(_, action)| !is_routine(action)).last().or(first);
        let line = main.map(|(_, action)| (action.to_string(), named_server(action)));
        self.branch_off(Timeline::branch_without_future);
        // *Undo* has its own sentence about the branch that is left.
        self.left_branch = None;
        self.playhead.move_to(self.shown().now_ns());
        if self.reopen_interrupted_step() {
            self.pause();
        } else {
            self.actions.undone = line;
        }
    }

    /// Opens a step that the undone action had interrupted, and returns whether there is one.
    fn reopen_interrupted_step(&mut self) -> bool {
        self.open_near_step();
        let last = self.open_step().and_then(|open| open.preview.stages.last());
        last.is_some_and(|stage| stage.event > self.shown().event())
    }
}

/// Returns the world to draw. The way back can replay from a much earlier checkpoint, whose states would look like a loss
/// of data.
pub(super) fn pictured<'a>(timeline: &'a Timeline, mode: &Mode) -> &'a World {
    if mode.is_undoing() { timeline.newest() } else { timeline.shown() }
}

/// Lists the recorded actions with their times. A reload of the page is not an action of the user.
pub(super) fn user_actions(world: &World) -> impl DoubleEndedIterator<Item = (u64, &Action)> {
    world.recorded_lines().iter().filter_map(|line| {
        let Statement::At(at_ns, action) = &line.statement else { return None };
        (!matches!(action, Action::Fault(Fault::Reload(_)))).then_some((*at_ns, action))
    })
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the other actions name no server")]
fn named_server(action: &Action) -> Option<Node> {
    let target = match action {
        Action::Client(request) => request.on?,
        Action::Fault(fault) => *fault.targets().first()?,
        _ => return None,
    };
    if let Target::Node(node) = target { Some(node) } else { None }
}
