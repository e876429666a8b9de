//! Plays and pauses a run, honoring a story's stops and questions.
//!
//! A turn executes events until it reaches the playhead or its time budget ends, so a busy world cannot block the
//! worker.

use super::mode::{Mode, Play, Until};
use super::{Reply, Run};
use web_protocol::Speed;

/// Events between checks of the clock and of pending console responses.
const EVENTS_PER_LOOK: u32 = 16;

/// Events from before the session was opened that each turn replays.
const RECALLED_A_TURN: u32 = 64;

/// The speedup for idle periods on the way to a stop.
const QUIET_PACE: u32 = 10;

impl Run {
    /// Whether a turn would do anything.
    pub fn is_moving(&self) -> bool {
        self.mode.is_playing() || self.has_work()
    }

    /// Whether a turn would do anything, even if no time has passed.
    pub fn has_work(&self) -> bool {
        matches!(self.mode, Mode::Seeking(_))
            || self.is_driven()
            || self.is_beside_behind()
            || self.is_crash_testing()
    }

    /// Whether the run plays at an ordinary speed, and nothing happens but heartbeats. A user who slows it down watches
    /// closely.
    pub fn is_idle(&self) -> bool {
        let Speed { num, den } = self.playhead.speed();
        let is_plain = self.pace().is_none() && self.live.is_none() && self.beside.is_none();
        self.mode.is_playing()
            && (u64::from(num)..=10 * u64::from(num)).contains(&den.into())
            && is_plain
            && !self.has_work()
            && self.shown().is_idle()
    }

    fn is_beside_behind(&self) -> bool {
        self.beside.as_ref().is_some_and(|beside| beside.is_behind(self.clock_ns()))
    }

    /// Selects a fixed speed, which also replaces the pace of a story's animation.
    pub fn choose_speed(&mut self, speed: Speed) {
        if speed.den > 0 {
            self.playhead.set_speed(speed);
            (self.chose_auto, self.animation) = (Some(false), None);
        }
    }

    /// Resumes the run.
    pub fn play(&mut self, speed: Option<Speed>) {
        self.animation = None;
        if let Some(speed) = speed {
            self.choose_speed(speed);
        }
        if !self.mode.is_playing() {
            self.actions.past_read = None;
            self.resume_stages();
        }
        self.mode.set(Some(Until::Question));
    }

    /// Plays to the story's next stop.
    pub fn play_to_stop(&mut self) {
        self.mode.set(Some(Until::Stop));
    }

    /// Pauses at the displayed time.
    pub fn pause(&mut self) {
        self.animation = None;
        self.mode.set(None);
    }

    /// Records the answer to the current question, by index, or `None` to skip it. The run then plays to the next stop,
    /// or without stops if it did so before.
    pub fn predict(&mut self, answer: Option<usize>) {
        let open = self.shown().question(self.clock_ns(), &self.guesses);
        let Some((stop, _)) = open.filter(|(_, count)| answer.is_none_or(|one| one < *count))
        else {
            return;
        };
        self.guesses.push((stop, answer));
        self.mode.set(Some(self.after_question));
    }

    /// Returns the number of story stops reached.
    fn stops(&self) -> usize {
        self.shown().stops(self.clock_ns())
    }

    /// Returns the time of the next question, if known.
    pub(super) fn question_ns(&self) -> Option<u64> {
        self.shown().next_question_ns(self.clock_ns(), &self.guesses)
    }

    fn is_asked(&self) -> bool {
        self.shown().question(self.clock_ns(), &self.guesses).is_some()
    }

    /// Executes the events that are due after some real time, until `out_of_time`. Returns the resulting replies.
    pub fn turn(&mut self, elapsed_ns: u64, out_of_time: &mut dyn FnMut() -> bool) -> Vec<Reply> {
        let mut replies = std::mem::take(&mut self.unanswered);
        // Saving finishes the current nanosecond, and may so have reached the event of a task's next line.
        self.enter_due_steps();
        let elapsed_ns = if self.waits_at_reload(elapsed_ns) { 0 } else { elapsed_ns };
        self.follow_step();
        let stops = self.stops();
        let pause_ns = self.pause_ns();
        self.advance(elapsed_ns);
        let mut finished = false;
        while !finished && !out_of_time() {
            finished = self.look(&mut replies);
        }
        self.end_turn(finished, stops);
        self.follow_step();
        self.hold_reached_stage();
        if pause_ns == Some(self.clock_ns()) {
            self.pause();
        }
        self.animate(elapsed_ns);
        if let Mode::Seeking(goal) = &mut self.mode {
            goal.turns += 1;
        } else {
            self.departure = None;
            // A user who has gone back is asked again.
            let stops = self.stops();
            self.guesses.retain(|(stop, _)| *stop < stops);
        }
        let clock_ns = self.clock_ns();
        if let Some(beside) = &mut self.beside {
            beside.follow(clock_ns, out_of_time);
        }
        self.advance_crash_test(out_of_time);
        if !self.make_room() {
            // These are copies of the run, which would go on growing.
            self.beside = None;
            self.leave_crash_test();
        }
        if !self.mode.is_behind() || !self.step_requests.is_empty() {
            self.recall();
            replies.extend(self.survey(out_of_time));
        }
        replies
    }

    /// Advances the playhead of a playing run, but not past the next forced pause.
    fn advance(&mut self, elapsed_ns: u64) {
        let Mode::Playing(play) = self.mode else { return };
        if self.is_beside_behind() {
            return;
        }
        let to_stop = play.until == Until::Stop;
        let stop_ns = self.shown().next_stop_ns(self.clock_ns()).filter(|_| to_stop);
        let live_ns = self.live.as_ref().map(|live| live.until_ns);
        let pace = self.pace();
        let paced_ns =
            pace.and_then(|pace| pace.end_ns).map(|end_ns| end_ns.max(self.playhead.now_ns()));
        let end_ns = [self.question_ns(), stop_ns, live_ns, paced_ns, self.pause_ns()]
            .into_iter()
            .flatten()
            .min();
        let is_quick = self.can_hurry(to_stop);
        self.mode = Mode::Playing(Play { is_quick, ..play });
        if let Some(pace) = pace {
            self.playhead.advance_at(pace.speed(self.shown()), elapsed_ns);
        } else if is_quick && !to_stop {
            self.playhead.advance_at(Speed { num: 1, den: 1 }, elapsed_ns);
        } else {
            (0..if is_quick { QUIET_PACE } else { 1 })
                .for_each(|_| self.playhead.advance(elapsed_ns));
        }
        if let Some(end_ns) = end_ns.filter(|end_ns| *end_ns <= self.playhead.now_ns()) {
            self.playhead.move_to(end_ns);
        }
        self.count_held(elapsed_ns);
    }

    /// Returns the scenario's end, if a user who only watches has not reached it yet.
    fn pause_ns(&self) -> Option<u64> {
        let is_watching = self.is_by_hand && self.live.is_none() && self.world().is_scripted();
        (is_watching && self.clock_ns() < self.end_ns).then_some(self.end_ns)
    }

    /// Returns whether time may pass faster than the selected speed. A slow run waits for a timer in real time.
    fn can_hurry(&self, to_stop: bool) -> bool {
        let Speed { num, den } = self.playhead.speed();
        if let Some(pace) = self.pace() {
            return pace.hurries(self.shown());
        }
        if to_stop {
            return self.shown().is_quiet();
        }
        self.is_by_hand && num < den && self.live.is_none() && self.shown().waits_for_timer()
    }

    /// Pauses at a stop or a question, and keeps the playhead in step with the events. `stops` is the count at the
    /// start of the turn.
    fn end_turn(&mut self, finished: bool, stops: usize) {
        if let Mode::Playing(play) = self.mode {
            if finished && (play.until == Until::Stop && self.stops() > stops || self.is_asked()) {
                (self.mode, self.after_question) = (Mode::Paused, play.until);
            } else {
                self.mode = Mode::Playing(Play { is_behind: !finished, ..play });
            }
        }
        let now_ns = self.shown().now_ns();
        if self.mode.is_behind() || now_ns > self.playhead.now_ns() {
            self.playhead.move_to(now_ns);
        }
    }

    /// Replays part of the history from before the session was opened, in the background.
    fn recall(&mut self) {
        for _ in 0..RECALLED_A_TURN {
            if !self.timeline.recall() {
                break;
            }
        }
    }

    /// Executes a few events. Returns true if nothing more is due.
    fn look(&mut self, replies: &mut Vec<Reply>) -> bool {
        if (self.is_travelling() || self.is_next_due())
            && let Some(limit) = self.exceeded_limit()
        {
            replies.extend(self.stop_at(limit));
            return true;
        }
        if self.is_rerunning() {
            replies.extend(self.advance_rerun());
            return false;
        }
        if let Some(branch) = self.opening_branch() {
            return (0..EVENTS_PER_LOOK).any(|_| self.catch_up_branch(branch));
        }
        let mut finished = false;
        for _ in 0..EVENTS_PER_LOOK {
            let stops = self.shown().stops(self.shown().now_ns());
            finished = !self.is_next_due() || self.step_world().is_none() || self.is_held_up(stops);
            if finished {
                break;
            }
        }
        self.collect(replies);
        self.follow_script();
        replies.extend(self.arrive(finished));
        finished
    }

    /// Returns whether the last event reached a stop or ended an idle period. If so, moves the playhead back to it.
    fn is_held_up(&mut self, stops: usize) -> bool {
        let (to_stop, is_quick) = match self.mode {
            Mode::Paused => (false, false),
            Mode::Playing(play) => (play.until == Until::Stop, play.is_quick),
            Mode::Seeking(_) => return false,
        };
        // The playhead is ahead of the event.
        let now_ns = self.shown().now_ns();
        let is_asked = || self.shown().question(now_ns, &self.guesses).is_some();
        let is_stop = self.shown().stops(now_ns) > stops && (to_stop || is_asked());
        let begins = is_quick && !self.can_hurry(to_stop);
        if is_stop || begins {
            self.playhead.move_to(now_ns);
        } else if self.shown().stops(now_ns) > stops {
            // The time of a `then` question is known only now.
            let asked_ns = self.shown().next_question_ns(now_ns, &self.guesses);
            if let Some(asked_ns) = asked_ns.filter(|at_ns| *at_ns < self.playhead.now_ns()) {
                self.playhead.move_to(asked_ns);
            }
        }
        is_stop || begins
    }

    fn is_next_due(&self) -> bool {
        if self.live.as_ref().is_some_and(|live| self.shown().next_event_ns() > Some(live.until_ns))
            && !self.timeline.is_earlier()
        {
            return false;
        }
        match &self.mode {
            Mode::Seeking(goal) => self.is_ahead(goal) && self.question_before(goal).is_none(),
            Mode::Playing(_) => {
                self.timeline.next_event_ns().is_some_and(|ns| ns <= self.playhead.now_ns())
                    && self.next_hold().is_none_or(|(event, _)| self.shown().event() < event)
            }
            Mode::Paused => self.waits_for_answer(),
        }
    }
}
