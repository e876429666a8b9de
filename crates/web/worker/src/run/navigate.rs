//! Moves the user through the run: plays, pauses, goes to a step or a stage, and undoes an action.
//!
//! *Undo* goes back to just before the last action, and starts a branch without it. Nothing is lost, because the branch
//! that is left still has the action.

use phrase::Text;
use sim::scenario::{Action, Fault, Node, Statement, Target, read_command};
use sim::world::World;
use sim_tools::steps::is_routine;
use sim_tools::timeline::{Timeline, Wanted};
use web_protocol::{Move, RequestId, Speed};

use super::Run;
use crate::playback::{Goal, Player};
use crate::position::{EventId, Position as _, Time};
use crate::reply::{Reply, refusal};
use crate::steps::Way;

impl Run {
    /// Changes the playback. If that starts a seek, what was said about the displayed time no longer holds.
    pub fn steer<T>(&mut self, change: impl FnOnce(&mut Player) -> T) -> T {
        let result = change(&mut self.player);
        if self.player.is_seeking() {
            self.remarks.forget_time();
        }
        result
    }

    /// Resumes the run.
    pub fn play(&mut self, speed: Option<Speed>) {
        if let Some(speed) = speed {
            self.player.choose_speed(speed);
        }
        if !self.player.is_playing() {
            self.remarks.past_read = None;
            self.list.resume_stages(&self.player);
        }
        self.player.play();
    }

    /// Selects the speed *Auto*.
    pub(crate) fn choose_auto(&mut self) {
        self.list.skip_passed_stages(&self.player);
        self.player.choose_auto();
    }

    /// Returns to the latest event, and resumes if the run was playing there.
    pub(crate) fn return_to_newest(&mut self) {
        self.player.return_to_newest();
        self.list.skip_passed_stages(&self.player);
    }

    /// Ends a seek where it began, and refuses its request.
    pub(crate) fn cancel_seek(&mut self, why: Text) -> Option<Reply> {
        Some(refusal(self.player.cancel_seek()?, why))
    }

    /// Does what a seek was for.
    pub(super) fn arrive(&mut self, goal: &Goal) {
        self.list.close_ahead(&self.player);
        if matches!(goal, Goal::Undo) {
            self.finish_undo();
        }
        self.list.skip_passed_stages(&self.player);
        if let Goal::Step(index, entrance) = *goal {
            self.update_steps();
            let at = self.list.enter(&self.player, index, entrance);
            self.go_to_stage(at);
        } else if let Goal::Note(step, nth) = *goal {
            self.show_note(step, nth);
        } else if let Goal::Moment(moment) = *goal {
            self.show_moment(moment);
        }
    }

    // ---- steps and stages ----

    /// Goes to another step or stage, and pauses there.
    pub(crate) fn go(&mut self, to: Move) {
        self.follow_step();
        self.take_way(to);
    }

    /// Goes to a step of a branch that has just opened, or else to its last step.
    pub(super) fn go_to_nearest_step(&mut self, index: usize) {
        self.update_steps();
        self.take_way(Move::Step(index.min(self.list.steps().count().saturating_sub(1))));
    }

    /// The way to another step may be long, so it is a seek, which shows its progress and can be cancelled.
    fn take_way(&mut self, to: Move) {
        let way = if self.stops_at_messages() {
            self.way_by_messages(to)
        } else {
            self.list.way(&self.player, to)
        };
        match way {
            Some(Way::Stage(at)) => self.go_to_stage(at),
            Some(Way::Step(index, entrance, begins)) => {
                self.set_form(None);
                let before =
                    if begins > Time(0) { begins.minus(1).into() } else { EventId(0).into() };
                self.steer(|player| player.seek(None, before, Goal::Step(index, entrance)));
            }
            Some(Way::Note(step, nth)) => self.go_to_step_note(step, nth, false),
            Some(Way::Event(event)) => {
                self.go_to_event(event);
                self.player.reset_clock();
                self.list.close_ahead(&self.player);
                self.list.skip_passed_stages(&self.player);
                self.follow_step();
            }
            None => {}
        }
    }

    /// Whether a short seek to a step is under way. Its frames would flash the stages that it passes.
    pub(crate) fn is_entering_step(&self) -> bool {
        // The curves of a change grow from its first moment.
        if self.is_rerunning() && self.screen.selection.over_time.is_some() {
            return self.rerun_world().is_none() && self.player.replay_percent().is_none();
        }
        matches!(
            self.player.goal(),
            Some(
                Goal::Step(..)
                    | Goal::Note(..)
                    | Goal::Moment(_)
                    | Goal::Branch(_, Some(_))
                    | Goal::Edit(_)
            )
        ) && self.player.replay_percent().is_none()
    }

    /// Goes to a stage of the open step, and pauses there.
    fn go_to_stage(&mut self, at: usize) {
        let Some((event, time)) = self.list.visit(at) else { return };
        self.go_near(event, time);
    }

    /// Goes to an event of the open step, and pauses there.
    pub(super) fn go_near(&mut self, event: EventId, time: Time) {
        self.go_to_event(event);
        self.player.set_clock(time);
    }

    fn go_to_event(&mut self, event: EventId) {
        self.remarks.forget_time();
        self.remarks.forget_task();
        self.player.leave_position();
        // The step is recent and bounded, so this takes no longer than finding its stages did.
        if self.player.event() != event {
            self.timeline_mut().look_for(event.into());
            self.run_to(event);
        }
    }

    pub(super) fn run_to(&mut self, event: EventId) {
        while self.player.event() < event && self.run_event() {}
    }

    /// Goes back to the stage that the user saw, if playback has reached a later stage since, and the line is a crash
    /// or a partition. Another line may name a message that is younger than that stage.
    pub(crate) fn return_to_stage(&mut self, line: &str, (opened, at): (u32, usize)) {
        let action = read_command(line, self.world().spec().context());
        if matches!(
            action,
            Ok(Action::Fault(
                Fault::Crash(_) | Fault::Isolate(_) | Fault::Partition(_) | Fault::Cut(_)
            ))
        ) && opened == self.list.opened()
            && self.is_auto()
            && self.player.is_playing()
            && self.list.shown_stage(&self.player).is_some_and(|(shown, _)| shown > at)
        {
            self.go_to_stage(at);
            self.play(None);
        }
    }

    /// Lists the steps from this one on, until another step opens.
    pub(crate) fn list_steps(&mut self, first: usize) {
        self.list.list_from(first);
    }

    /// Asks for all rows. The reply waits until their outcomes are known.
    pub(crate) fn ask_for_steps(&mut self, id: RequestId) {
        self.list.ask_for_rows(id);
    }

    // ---- undo ----

    /// Returns the time of the action that *Undo* would take back.
    pub(super) fn undone_time(&self) -> Option<Time> {
        let mut times = user_actions(self.shown()).rev().map(|(time, _)| time);
        let first = times.find(|time| !self.continues(*time))?;
        // After an edit, the user would expect *Undo* to take back that edit.
        let is_edited = self.commentary().has_placed(first.0);
        (!self.is_live() && !is_edited && first > self.timeline().branch().first().time())
            .then_some(first)
    }

    fn continues(&self, time: Time) -> bool {
        self.journal.groups(self.branch()).continues(time.0)
    }

    /// Starts the way back. A task that still waits for its first line is simply dropped.
    pub(crate) fn undo(&mut self) {
        match self.undone_time() {
            Some(time) if !self.list.is_waiting() => {
                let is_playing = self.player.is_playing();
                self.steer(|player| player.seek(None, Wanted::from(time.minus(1)), Goal::Undo));
                self.player.set_playing(is_playing);
            }
            Some(_) | None => self.end_task(),
        }
    }

    /// Starts the branch, once the seek has arrived.
    fn finish_undo(&mut self) {
        let now = self.shown().time();
        let mut later = user_actions(self.world()).filter(|(time, _)| *time > now);
        let first = later.next();
        let rest = later.take_while(|(time, _)| self.continues(*time));
        let main = rest.filter(|(_, action)| !is_routine(action)).last().or(first);
        let line = main.map(|(_, action)| (action.to_string(), named_server(action)));
        self.branch_off(Timeline::branch_without_future);
        // *Undo* has its own sentence about the branch that is left.
        self.left_branch = None;
        self.player.reset_clock();
        // The undone action may have interrupted a step, which then waits for the user.
        self.update_steps();
        if self.has_list() {
            self.list.open_near(&self.player);
        }
        let last = self.list.preview(&self.player).and_then(|preview| preview.stages.last());
        if last.is_some_and(|stage| stage.event_id() > self.player.event()) {
            self.player.pause();
        } else {
            self.remarks.undone = line;
        }
    }
}

/// Lists the recorded actions with their times. A reload of the page is not an action of the user.
pub(super) fn user_actions(world: &World) -> impl DoubleEndedIterator<Item = (Time, &Action)> {
    world.recorded_lines().iter().filter_map(|line| {
        let Statement::At(at_ns, action) = &line.statement else { return None };
        (!matches!(action, Action::Fault(Fault::Reload(_)))).then_some((Time(*at_ns), action))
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
