//! Seeks to an event, the next marker, or the next iteration of a server's loop. Every seek pauses the run first.

use phrase::say;
use sim::scenario::Node;
use sim_tools::timeline::Wanted;

use super::mode::{Goal, Mode, Until};
use super::{Reply, Run};
use web_protocol::{Answer, Refusal, RequestId, STEP_EVENTS_MAX};

/// A seek gives up after this much virtual time without reaching its target.
const QUIET_NS: u64 = 60_000_000_000;

impl Run {
    /// Whether a jump to an event is under way.
    pub fn is_travelling(&self) -> bool {
        self.mode.goal().is_some()
    }

    /// Pauses and advances by a number of events.
    pub fn step(&mut self, id: RequestId, count: u32) {
        let count = u64::from(count.min(STEP_EVENTS_MAX));
        self.travel(Some(id), self.shown().event() + count);
        if let Mode::Seeking(goal) = &mut self.mode {
            goal.is_asked = true;
        }
    }

    /// Pauses and seeks backward or forward to an event.
    pub fn travel(&mut self, id: Option<RequestId>, event: u64) {
        self.look_for(id, Wanted::Event(event));
    }

    /// Pauses and seeks to the point that a query describes. Returns whether it exists.
    pub fn look_for(&mut self, id: Option<RequestId>, wanted: Wanted) -> bool {
        self.note_departure();
        let Some(moment) = self.timeline.look_for(wanted) else { return false };
        self.set_out(Goal { id, ..Goal::at(moment) });
        true
    }

    /// Pauses and advances to the next marker.
    pub fn next_mark(&mut self) {
        let (marks, event) = (self.timeline.branch().marks(), self.shown().event());
        if let Some(next) = marks.iter().find(|mark| mark.event > event) {
            let event = next.event;
            return self.travel(None, event);
        }
        self.note_departure();
        self.timeline.look_at_newest();
        let moment = Wanted::Time(self.world().now_ns() + QUIET_NS);
        self.set_out(Goal { marked_after: event, is_asked: true, ..Goal::at(moment) });
    }

    /// Pauses and advances until an iteration of a server's loop begins or ends.
    pub fn next_turn(&mut self, node: Node) {
        self.note_departure();
        let (moment, turn) =
            (Wanted::Time(self.shown().now_ns() + QUIET_NS), Some((node, self.turns(node))));
        self.set_out(Goal { is_asked: true, turn, ..Goal::at(moment) });
    }

    fn turns(&self, node: Node) -> Option<u64> {
        Some(self.shown().machines().get(node.index())?.server()?.turns())
    }

    pub(super) fn is_ahead(&self, goal: &Goal) -> bool {
        goal.moment.is_ahead_in_replay(self.shown(), self.world())
            && self
                .timeline
                .branch()
                .marks()
                .last()
                .is_none_or(|mark| mark.event <= goal.marked_after)
            && goal.turn.is_none_or(|(node, turns)| self.turns(node) == turns)
    }

    /// Returns the story question that precedes the next event of a seek, if any.
    pub(super) fn question_before(&self, goal: &Goal) -> Option<u64> {
        let at_ns = self.question_ns().filter(|_| goal.is_asked)?;
        let is_next = self.shown().next_event_ns().is_none_or(|next_ns| next_ns > at_ns);
        (is_next && self.is_ahead(goal)).then_some(at_ns)
    }

    pub(super) fn set_out(&mut self, mut goal: Goal) {
        (goal.start, _) = self.position(&goal);
        (self.actions.past_read, self.actions.undone) = (None, None);
        self.animation = None;
        self.at_newest = self.mode.until().or(self.at_newest);
        self.give_up_goal();
        self.mode = Mode::Seeking(goal);
        self.playhead.move_to(self.shown().now_ns());
    }

    /// Returns to the latest event, and resumes if the run was playing there.
    pub fn return_to_newest(&mut self) {
        self.timeline.look_at_newest();
        self.playhead.move_to(self.world().now_ns());
        self.give_up_goal();
        self.mode = Mode::of(self.at_newest.take());
        self.skip_passed_stages();
    }

    /// Rejects the request that is waiting for the current seek.
    pub(super) fn give_up_goal(&mut self) {
        let id = self.mode.end_seek();
        let message = || say!("another moment was asked for meanwhile");
        self.unanswered.extend(id.map(|id| (id, Err(Refusal::NotPossible { message: message() }))));
    }

    /// Ends the seek if its goal is reached or nothing more is due, and returns the answer to its request.
    pub(super) fn arrive(&mut self, finished: bool) -> Option<Reply> {
        let goal = self.mode.goal().filter(|goal| finished || !self.is_ahead(goal))?;
        let (moment, is_undo, step) = (goal.moment.clone(), goal.is_undo, goal.step);
        if let Some(at_ns) = self.question_before(goal) {
            self.playhead.move_to(at_ns);
            self.after_question = Until::Stop;
        }
        if let Wanted::Stop(number) = moment
            && let Some(at_ns) = self.shown().stop_ns(number)
        {
            self.playhead.move_to(at_ns);
        }
        // A turn of a challenge ends at its time, not at its last event.
        if let (Wanted::Time(at_ns), Some(_)) = (&moment, &self.game) {
            self.playhead.move_to(*at_ns);
        }
        self.close_step_ahead();
        if is_undo {
            self.finish_undo();
        }
        self.skip_passed_stages();
        let id = self.mode.end_seek();
        if let Some((index, entrance)) = step {
            self.enter_step(index, entrance);
        }
        id.map(|id| (id, Ok(Answer::Done)))
    }
}
