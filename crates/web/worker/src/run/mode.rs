//! The playback mode of a run: paused, playing or seeking.

use sim::scenario::Node;
use sim_tools::timeline::Wanted;

use super::steps::Entrance;
use super::what_if::Rerun;
use web_protocol::RequestId;

pub(super) enum Mode {
    Paused,
    /// Events run when the playhead reaches them.
    Playing(Play),
    /// Events run as fast as possible, until the goal is reached.
    Seeking(Goal),
}

/// Where playing pauses automatically.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Until {
    /// Only at a question of the story.
    Question,
    /// At the story's next stop.
    Stop,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Play {
    pub(super) until: Until,
    /// The last turn ran out of time before it reached the playhead.
    pub(super) is_behind: bool,
    /// This turn has nothing visible, so time is fast-forwarded.
    pub(super) is_quick: bool,
}

/// Why a seek runs beyond the latest event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ahead {
    /// The user has started a load, which ends if the seek is cancelled.
    SteadyLoad,
    /// The run has lines or loads left.
    Rest,
}

/// The target of a seek.
pub(super) struct Goal {
    /// The request that is answered on arrival.
    pub(super) id: Option<RequestId>,
    pub(super) moment: Wanted,
    /// The seek ends early at a marker after this event. The number of markers would not do, since it has a limit.
    pub(super) marked_after: u64,
    /// Whether a story question ends the seek early.
    pub(super) is_asked: bool,
    /// The seek ends early once this server's loop leaves this step.
    pub(super) turn: Option<(Node, Option<u64>)>,
    /// Whether a branch without the later actions starts at the goal.
    pub(super) is_undo: bool,
    /// The step that begins at the goal, and is entered there.
    pub(super) step: Option<(usize, Entrance)>,
    /// The branch that is replayed instead of the displayed world, and opened on arrival.
    pub(super) opens: Option<u32>,
    /// The change that is replayed instead, and opened at its end.
    pub(super) rerun: Option<Box<Rerun>>,
    pub(super) ahead: Option<Ahead>,
    /// The position at which the replay began, in the unit of `moment`.
    pub(super) start: u64,
    /// The number of the worker's turns so far.
    pub(super) turns: u32,
    /// Set if the user pressed play during the seek.
    pub(super) then: Option<Until>,
}

impl Goal {
    /// A goal that nothing ends early.
    pub(super) fn at(moment: Wanted) -> Goal {
        Goal {
            id: None,
            moment,
            marked_after: u64::MAX,
            is_asked: false,
            turn: None,
            is_undo: false,
            step: None,
            opens: None,
            rerun: None,
            ahead: None,
            start: 0,
            turns: 0,
            then: None,
        }
    }
}

impl Mode {
    /// Playing, or paused for `None`.
    pub(super) fn of(until: Option<Until>) -> Mode {
        until.map_or(Mode::Paused, |until| {
            Mode::Playing(Play { until, is_behind: false, is_quick: false })
        })
    }

    /// Plays, or pauses for `None`. A seek in progress finishes first.
    pub(super) fn set(&mut self, until: Option<Until>) {
        match self {
            Mode::Seeking(goal) => goal.then = until,
            Mode::Paused | Mode::Playing(_) => *self = Mode::of(until),
        }
    }

    /// Returns the playback mode, which for a seek is the mode that follows it.
    pub(super) fn until(&self) -> Option<Until> {
        match self {
            Mode::Paused => None,
            Mode::Playing(play) => Some(play.until),
            Mode::Seeking(goal) => goal.then,
        }
    }

    /// Whether the page shows the run as playing.
    pub(super) fn is_playing(&self) -> bool {
        self.until().is_some()
    }

    pub(super) fn is_behind(&self) -> bool {
        matches!(self, Mode::Playing(Play { is_behind: true, .. }))
    }

    /// Whether a wait for a timer is passing in real time.
    pub(super) fn is_skipping(&self) -> bool {
        matches!(self, Mode::Playing(Play { is_quick: true, until: Until::Question, .. }))
    }

    pub(super) fn is_undoing(&self) -> bool {
        self.goal().is_some_and(|goal| goal.is_undo)
    }

    pub(super) fn goal(&self) -> Option<&Goal> {
        if let Mode::Seeking(goal) = self { Some(goal) } else { None }
    }

    /// Drops checkpoints of the change that is being replayed, and returns whether there were any.
    pub(super) fn free_memory(&mut self) -> bool {
        let Mode::Seeking(goal) = self else { return false };
        goal.rerun.as_mut().is_some_and(|rerun| rerun.free_memory())
    }

    /// Drops the goal, and returns the request that waits for it.
    pub(super) fn end_seek(&mut self) -> Option<RequestId> {
        let Goal { id, then, .. } = *self.goal()?;
        *self = Mode::of(then);
        id
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn play_and_pause_on_the_way_to_a_goal_take_effect_there() {
        for until in [Some(Until::Stop), None] {
            let mut mode = Mode::Seeking(Goal::at(Wanted::Event(7)));
            mode.set(Some(Until::Question));
            mode.set(until);
            assert!(mode.goal().is_some(), "the goal stays");
            mode.end_seek();
            assert_eq!((mode.goal().is_some(), mode.until()), (false, until));
        }
    }
}
