//! Seeks: goes to another point as fast as possible, and pauses there.
//!
//! After a reload, a seek may have to replay the whole run. So it takes many turns, reports its progress, and can be
//! cancelled.

use std::rc::Rc;

use sim::scenario::{Node, SECOND_NS};
use sim::world::World;
use sim_tools::timeline::{Branch, BranchId, Wanted};
use web_protocol::{RUN_EVENTS_MAX, RequestId};

use super::mode::Mode;
use super::{Player, Rerun};
use crate::position::{EventId, Moment, Position as _, Time};

/// A seek for what happens next gives up after this much simulated time.
const QUIET_NS: u64 = 60 * SECOND_NS;
/// A seek reports its progress after this many turns, which take about half a second.
const QUIET_TURNS: u32 = 10;

/// What a seek is for.
pub(crate) enum Goal {
    /// Showing its target.
    Look,
    /// Showing its target's time, and not the last event before it.
    Exactly(Time),
    /// Running until there is a marker after this event. The number of markers would not do, since it has a limit.
    MarkAfter(EventId),
    /// Running until this server's loop leaves this iteration.
    TurnOf(Node, Option<u64>),
    /// Starting a branch without the later actions.
    Undo,
    /// Entering the step that begins at its target.
    Step(usize, Entrance),
    /// Showing a note: its step, and its position among that step's notes.
    Note(usize, usize),
    /// Running the load that the user has started. Cancelling the seek stops the load.
    SteadyLoad,
    /// Running the lines and loads that are left.
    Rest,
    /// Replaying a stored branch instead of the displayed world, and opening it, at a step if there is one.
    Branch(BranchId, Option<usize>),
    /// Replaying a stored run up to its latest event.
    Stored,
    /// Showing what the user saw when the run was stored.
    Moment(Moment),
    /// Replaying a change instead of the displayed world, and opening its run.
    Edit(Box<Rerun>),
}

/// The stage at which a step is entered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Entrance {
    First,
    Last,
}

/// A seek in progress.
pub(super) struct Seek {
    /// The request that is answered on arrival.
    id: Option<RequestId>,
    target: Wanted,
    goal: Goal,
    /// Seeks that replace each other share the departure of the first.
    departure: Rc<Departure>,
    /// Where the replay began, as in [`Player::progress`].
    start: u64,
    turns: u32,
    /// Whether the user pressed *Play* during the seek.
    pub(super) plays_after: bool,
}

/// What the user saw before a seek.
struct Departure {
    /// The displayed world, unless it was the latest.
    earlier: Option<World>,
    clock: Time,
    is_playing: bool,
}

impl Seek {
    pub(super) fn count_turn(&mut self) {
        self.turns += 1;
    }
}

impl Player {
    /// Whether a seek is under way.
    pub fn is_seeking(&self) -> bool {
        self.mode.seek().is_some()
    }

    pub(crate) fn goal(&self) -> Option<&Goal> {
        self.mode.seek().map(|seek| &seek.goal)
    }

    /// Returns the change that is being replayed.
    pub(crate) fn rerun(&self) -> Option<&Rerun> {
        if let Goal::Edit(rerun) = self.goal()? { Some(rerun) } else { None }
    }

    pub(crate) fn rerun_mut(&mut self) -> Option<&mut Rerun> {
        let Mode::Seeking(seek) = &mut self.mode else { return None };
        if let Goal::Edit(rerun) = &mut seek.goal { Some(rerun) } else { None }
    }

    /// Whether a seek runs the loads or lines beyond the latest event.
    pub(crate) fn is_running_ahead(&self) -> bool {
        matches!(self.goal(), Some(Goal::SteadyLoad | Goal::Rest))
    }

    /// Returns the time to which such a seek runs.
    pub(crate) fn ahead_until(&self) -> Option<Time> {
        let Wanted::Time(at_ns) = self.mode.seek()?.target else { return None };
        self.is_running_ahead().then_some(Time(at_ns))
    }

    /// Returns the world to draw. The way back of *Undo* can replay from a much earlier checkpoint, whose states would
    /// look like a loss of data.
    pub(crate) fn pictured(&self) -> &World {
        if matches!(self.goal(), Some(Goal::Undo)) { self.timeline.newest() } else { self.shown() }
    }

    /// Returns the displayed world and the clock. During a seek, they are those that cancelling it would show.
    pub(crate) fn position_before_seek(&self) -> (&World, Time) {
        let Some(Seek { departure, .. }) = self.mode.seek() else {
            return (self.shown(), self.clock());
        };
        let world = departure.earlier.as_ref().unwrap_or(self.timeline.newest());
        (world, departure.clock.max(world.time()))
    }

    // ---- starting ----

    /// Seeks backward or forward to a point. Returns whether it exists.
    pub fn look_for(&mut self, id: Option<RequestId>, wanted: impl Into<Wanted>) -> bool {
        self.seek(id, wanted.into(), Goal::Look)
    }

    /// Like [`Player::look_for`], with something to do there.
    pub(crate) fn seek(&mut self, id: Option<RequestId>, wanted: Wanted, goal: Goal) -> bool {
        let departure = self.departure();
        let Some(target) = self.timeline.look_for(wanted) else { return false };
        self.set_out(id, target, goal, departure);
        true
    }

    /// Seeks to a time, as far as the run is known. Its curves can reach further than its timeline.
    pub(crate) fn seek_time(&mut self, time: Time) {
        let known = self.last().max(Time(self.timeline.branch().known_ns()));
        self.look_for(None, time.min(known));
    }

    pub(crate) fn run_events(&mut self, id: RequestId, count: u32) {
        let event = self.event().plus(count.min(RUN_EVENTS_MAX).into());
        self.look_for(Some(id), event);
    }

    pub(crate) fn seek_next_mark(&mut self) {
        let event = self.event();
        let mut marks = self.timeline.branch().marks().iter().map(|mark| EventId(mark.event));
        if let Some(mark) = marks.find(|mark| *mark > event) {
            self.look_for(None, mark);
        } else {
            let until = self.timeline.newest().time().plus(QUIET_NS);
            self.seek(None, until.into(), Goal::MarkAfter(event));
        }
    }

    /// Runs until an iteration of a server's loop begins or ends.
    pub(crate) fn seek_next_turn(&mut self, node: Node) {
        let until = self.shown().time().plus(QUIET_NS);
        self.start_seek(None, until.into(), Goal::TurnOf(node, self.turns_of(node)));
    }

    /// Starts a seek that does not begin at a checkpoint, but at the displayed world or in another world.
    pub(crate) fn start_seek(&mut self, id: Option<RequestId>, target: Wanted, goal: Goal) {
        self.set_out(id, target, goal, self.departure());
    }

    fn departure(&self) -> Rc<Departure> {
        if let Some(seek) = self.mode.seek() {
            return Rc::clone(&seek.departure);
        }
        let earlier = self.is_earlier().then(|| self.shown().clone());
        Rc::new(Departure { earlier, clock: self.clock(), is_playing: self.is_playing() })
    }

    fn set_out(&mut self, id: Option<RequestId>, target: Wanted, goal: Goal, from: Rc<Departure>) {
        let (start, _) = self.progress(&target, &goal);
        self.leave_position();
        let seek = Seek { id, target, goal, departure: from, start, turns: 0, plays_after: false };
        self.mode = Mode::Seeking(Box::new(seek));
        self.reset_clock();
    }

    /// Pauses before the user goes elsewhere, and remembers whether the run played.
    pub(crate) fn leave_position(&mut self) {
        self.plays_at_newest |= self.is_playing();
        self.give_up_seek();
        self.pause();
    }

    /// Returns to the latest event, and resumes if the run was playing there.
    pub(crate) fn return_to_newest(&mut self) {
        self.timeline.look_at_newest();
        self.reset_clock();
        self.give_up_seek();
        self.mode = Mode::of(std::mem::take(&mut self.plays_at_newest));
        self.travel = None;
    }

    // ---- on the way ----

    pub(super) fn is_ahead(&self, seek: &Seek) -> bool {
        let last_mark = || self.timeline.branch().marks().last();
        let is_early = match seek.goal {
            Goal::MarkAfter(event) => last_mark().is_some_and(|mark| EventId(mark.event) > event),
            Goal::TurnOf(node, turns) => self.turns_of(node) != turns,
            Goal::Look
            | Goal::Exactly(_)
            | Goal::Undo
            | Goal::Step(..)
            | Goal::Note(..)
            | Goal::SteadyLoad
            | Goal::Rest
            | Goal::Branch(..)
            | Goal::Stored
            | Goal::Moment(_)
            | Goal::Edit(_) => false,
        };
        !is_early && seek.target.is_ahead_in_replay(self.shown(), self.timeline.newest())
    }

    fn turns_of(&self, node: Node) -> Option<u64> {
        Some(self.shown().machines().get(node.index())?.server()?.turns())
    }

    /// Returns how much of a seek is done, once it has taken long enough to notice.
    pub fn replay_percent(&self) -> Option<u8> {
        let seek = self.mode.seek().filter(|seek| seek.turns >= QUIET_TURNS)?;
        if let Goal::Edit(rerun) = &seek.goal {
            return u8::try_from(rerun.what_if.percent()).ok();
        }
        let (position, end) = self.progress(&seek.target, &seek.goal);
        let done = u128::from(position.saturating_sub(seek.start));
        let whole = u128::from(end.saturating_sub(seek.start)).max(done + 1);
        u8::try_from(100 * done / whole).ok()
    }

    /// Returns where a seek is and where it ends at the latest, both in events or both in nanoseconds.
    fn progress(&self, target: &Wanted, goal: &Goal) -> (u64, u64) {
        let other =
            if let Goal::Branch(id, _) = goal { self.timeline.find_branch(*id) } else { None };
        let world = other.map_or(self.shown(), Branch::newest);
        match *target {
            Wanted::Event(event) => (world.event(), event),
            Wanted::Time(at_ns) => (world.now_ns(), at_ns),
            Wanted::Revision(_) | Wanted::Index(_) | Wanted::Note(_) | Wanted::Words(_) => {
                (world.now_ns(), self.last().0)
            }
        }
    }

    // ---- ending ----

    /// Ends a seek that has reached its target or has no event left, and returns its request and its goal.
    pub(crate) fn arrive(&mut self, is_finished: bool) -> Option<(Option<RequestId>, Goal)> {
        let seek = self.mode.seek().filter(|seek| is_finished || !self.is_ahead(seek))?;
        if let Goal::Exactly(time) = seek.goal {
            self.set_clock(time);
        } else if let Wanted::Note(number) = seek.target
            && let Some(at_ns) = self.shown().note_ns(number)
        {
            self.set_clock(Time(at_ns));
        }
        self.end_seek()
    }

    /// Ends a seek where it is, and returns its request and its goal.
    pub(crate) fn end_seek(&mut self) -> Option<(Option<RequestId>, Goal)> {
        self.mode.take_seek().map(|seek| (seek.id, seek.goal))
    }

    /// Ends a seek where it began, and returns its request. A seek beyond the latest event ends where it is.
    pub(crate) fn cancel_seek(&mut self) -> Option<RequestId> {
        let Seek { id, departure, .. } = *self.mode.take_seek()?;
        match &departure.earlier {
            Some(world) => self.timeline.look_at(world.clone()),
            None => self.timeline.look_at_newest(),
        }
        self.set_clock(departure.clock.max(self.shown().time()));
        self.mode = Mode::of(departure.is_playing);
        id
    }

    /// Ends a seek where it is, because the user wants something else.
    pub(crate) fn give_up_seek(&mut self) {
        self.superseded.extend(self.mode.take_seek().and_then(|seek| seek.id));
    }

    pub(crate) fn take_superseded(&mut self) -> Vec<RequestId> {
        std::mem::take(&mut self.superseded)
    }

    /// Forgets the branch that was open before, and returns the request of a seek in it.
    pub(crate) fn leave_branch(&mut self) -> Option<RequestId> {
        self.plays_at_newest = false;
        self.end_seek()?.0
    }
}
