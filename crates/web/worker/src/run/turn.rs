//! One turn of the worker: runs the events that are due, and then the background work.
//!
//! A turn ends when its time budget does, so a busy world cannot block the worker. Before a run pauses for lack of
//! memory, it gives up its checkpoints.

use phrase::{Say as _, Text, say};
use sim_tools::steps::Group;
use web_protocol::{Answer, Limit, Speed};

use super::Run;
use crate::playback::{Goal, Pace, Pacing};
use crate::position::{EventId, Time};
use crate::reply::{Reply, refusal};
use crate::steps::Shown;

/// Events between checks of the clock and of pending console responses.
const EVENTS_PER_LOOK: u32 = 16;
/// Events from before the session was opened that each turn replays.
const RECALLED_A_TURN: u32 = 64;
/// The checkpoints that a branch keeps beyond their budget, because other work may have taken the memory.
const CHECKPOINTS_MIN: usize = 4;
/// The longest real time for which a reload waits for the page. A page that draws no frame never answers.
const RELOAD_WAIT_NS: u64 = 2_000_000_000;
/// A reload's stages need a replay of the whole run. A longer run has them once the user clicks the step.
const RELOAD_EVENTS_MAX: u64 = 50_000;
/// So does a larger run, because the replay and the stages each restart their own copy of the servers.
const RELOAD_FILE_BYTES_MAX: u64 = 32_000_000;

impl Run {
    /// Whether a turn would do anything.
    pub fn is_moving(&self) -> bool {
        self.player.is_playing() || self.has_work()
    }

    /// Whether a turn would do anything, even if no time has passed.
    pub fn has_work(&self) -> bool {
        self.player.is_seeking()
            || self.console.is_driven()
            || self.screen.is_beside_behind(self.player.clock())
            || self.is_crash_testing()
    }

    /// Whether the run plays at an ordinary speed, and nothing happens but heartbeats. A user who slows it down watches
    /// closely.
    pub(crate) fn is_idle(&self) -> bool {
        let Speed { num, den } = self.player.selected_speed();
        self.player.is_playing()
            && (u64::from(num)..=10 * u64::from(num)).contains(&den.into())
            && self.player.pace(self.pacing()).is_none()
            && !self.is_live()
            && self.screen.beside.is_none()
            && !self.has_work()
            && self.shown().is_idle()
    }

    pub(super) fn pacing(&self) -> Pacing {
        Pacing {
            to_stage: self.next_hold().map(|(_, pace)| pace),
            known_until: self.live().map(|live| live.until),
            is_by_hand: self.screen.selection.is_by_hand && !self.is_live(),
        }
    }

    fn next_hold(&self) -> Option<(EventId, Pace)> {
        self.is_auto().then(|| self.list.next_hold(&self.player, self.steps_shown()))?
    }

    /// Executes the events that are due after some real time, until `out_of_time`. Returns the resulting replies.
    pub fn turn(&mut self, elapsed_ns: u64, out_of_time: &mut dyn FnMut() -> bool) -> Vec<Reply> {
        let mut replies = std::mem::take(&mut self.refused);
        let superseded = |id| refusal(id, say!("another moment was asked for meanwhile"));
        replies.extend(self.player.take_superseded().into_iter().map(superseded));
        // Saving finishes the current nanosecond, and may so have reached the event of a task's next line.
        self.enter_due_lines();
        let elapsed_ns = if self.waits_at_reload(elapsed_ns) { 0 } else { elapsed_ns };
        self.follow_step();
        let pacing = self.pacing();
        let end = self.player.end_ahead(pacing);
        if self.is_rolling() && !self.screen.is_beside_behind(self.player.clock()) {
            self.player.advance(elapsed_ns, pacing);
            self.list.count_held(elapsed_ns);
        }
        let mut is_finished = false;
        while !is_finished && !out_of_time() {
            is_finished = self.look(&mut replies);
        }
        self.player.end_events(is_finished);
        self.follow_step();
        if self.is_auto() && self.is_rolling() {
            self.list.hold_reached_stage(&self.player, self.steps_shown());
        }
        self.player.end_turn(elapsed_ns, end);
        replies.extend(self.work_in_background(out_of_time));
        replies
    }

    /// Whether the clock drives the events.
    fn is_rolling(&self) -> bool {
        self.player.is_playing() && !self.player.is_seeking()
    }

    /// Executes a few events. Returns true if nothing more is due.
    fn look(&mut self, replies: &mut Vec<Reply>) -> bool {
        if (self.player.is_seeking() || self.is_next_due())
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
        let is_finished = (0..EVENTS_PER_LOOK).any(|_| !self.run_due_event());
        self.collect(replies);
        self.console.follow_scenario(self.player.timeline(), &mut self.journal);
        if let Some((id, goal)) = self.player.arrive(is_finished) {
            self.arrive(&goal);
            replies.extend(id.map(|id| (id, Ok(Answer::Done))));
        }
        is_finished
    }

    /// Runs the next event if it is due, and returns whether more may follow in this turn.
    fn run_due_event(&mut self) -> bool {
        if !self.is_next_due() || !self.run_event() {
            return false;
        }
        let ends_quiet = self.player.is_hurrying() && !self.player.can_hurry(self.pacing());
        if ends_quiet {
            self.player.reset_clock();
        }
        !ends_quiet
    }

    fn is_next_due(&self) -> bool {
        let is_unknown = |until| self.shown().next_event_ns().map(Time) > Some(until);
        if self.live().is_some_and(|live| is_unknown(live.until)) && !self.player.is_earlier() {
            false
        } else if self.player.is_seeking() {
            self.player.is_next_due()
        } else if self.player.is_playing() {
            self.player.is_next_due()
                && self.next_hold().is_none_or(|(event, _)| self.player.event() < event)
        } else {
            self.console.needs_events(self.world())
        }
    }

    /// Runs or replays the next event, and returns whether there was one.
    pub(super) fn run_event(&mut self) -> bool {
        self.enter_due_lines();
        let event = self.timeline_mut().step();
        self.enter_due_lines();
        event.is_some()
    }

    pub(super) fn enter_due_lines(&mut self) {
        while let Some(line) = self.list.take_due_line(&self.player) {
            self.console.enter_planned(self.player.timeline_mut(), &mut self.journal, &line);
        }
    }

    /// Opens the step that the displayed time has reached.
    pub(super) fn follow_step(&mut self) {
        let shown = self.steps_shown();
        if shown == Shown::Nothing {
            return;
        }
        self.update_steps();
        if shown == Shown::Curves || self.player.is_seeking() {
            return;
        }
        let is_paused_by_hand = self.screen.selection.is_by_hand && !self.player.is_playing();
        let is_watched = shown == Shown::Rows && (self.is_auto() || is_paused_by_hand);
        if self.list.close_passed(&self.player) && is_watched {
            self.list.open_near(&self.player);
        }
    }

    // ---- background work ----

    fn work_in_background(&mut self, out_of_time: &mut dyn FnMut() -> bool) -> Vec<Reply> {
        if let Some(beside) = &mut self.screen.beside {
            beside.follow(self.player.clock().0, out_of_time);
        }
        self.advance_crash_test(out_of_time);
        self.thin_checkpoints();
        if !self.make_room() {
            // These are copies of the run, which would go on growing.
            self.screen.beside = None;
            self.leave_crash_test();
        }
        if self.player.is_behind() && !self.list.is_asked() {
            return Vec::new();
        }
        // The history from before the session was opened is replayed slowly, unless somebody waits for its outcomes.
        _ = (0..RECALLED_A_TURN).all(|_| self.timeline_mut().recall());
        while self.list.is_asked() && self.timeline_mut().recall() && !out_of_time() {}
        if self.list.is_asked() {
            self.update_steps();
        }
        if !self.player.is_seeking() {
            self.look_ahead(out_of_time);
            self.list.migrate_edit(&self.player, &mut self.journal, out_of_time);
        }
        if !self.list.is_asked() || self.timeline().is_recalling() || self.is_looking_ahead() {
            return Vec::new();
        }
        self.list.answer_requests(&self.player, &self.journal)
    }

    /// Keeps the curves of the forecast, which ends when the user acts or opens another branch.
    fn look_ahead(&mut self, out_of_time: &mut dyn FnMut() -> bool) {
        if self.is_looking_ahead() {
            self.update_steps();
            if let Some(curves) = self.list.look_ahead(&self.player, out_of_time) {
                let branch = self.branch();
                self.timeline_mut().foresee(branch, curves);
            }
        }
    }

    /// Whether outcomes of earlier or later steps are still being found.
    pub(crate) fn is_surveying(&self) -> bool {
        self.timeline().is_recalling()
            || self.is_looking_ahead()
            || self.list.is_asked()
            || self.commentary().needs_migration()
    }

    pub(super) fn is_looking_ahead(&self) -> bool {
        let is_asked = self.list.is_asked() || self.screen.selection.over_time.is_some();
        (self.has_list() || is_asked && !self.is_live()) && self.list.is_looking_ahead(&self.player)
    }

    // ---- limits ----

    /// Returns the limit that forbids the next event.
    pub(super) fn exceeded_limit(&mut self) -> Option<Limit> {
        if self.make_room() { self.growth.exceeded(&self.player) } else { Some(Limit::Memory) }
    }

    fn thin_checkpoints(&mut self) {
        while self.growth.has_too_many_checkpoints(&self.player)
            && (self.timeline_mut().drop_checkpoint(CHECKPOINTS_MIN)
                || self
                    .player
                    .rerun_mut()
                    .is_some_and(|it| it.what_if.drop_checkpoint(CHECKPOINTS_MIN)))
        {}
    }

    /// Frees memory that only saves time, until the worker is within its limit. Returns whether it is.
    fn make_room(&mut self) -> bool {
        while self.growth.lacks_memory() {
            self.list.stop_looking_ahead();
            let has_freed = self.timeline_mut().free_memory()
                || self.player.rerun_mut().is_some_and(|rerun| rerun.what_if.drop_checkpoint(0));
            if !has_freed {
                return false;
            }
        }
        true
    }

    /// Pauses, and refuses every request that waits for later events.
    fn stop_at(&mut self, limit: Limit) -> Vec<Reply> {
        let is_replay = matches!(self.player.goal(), Some(Goal::Edit(_) | Goal::Branch(..)));
        let why = if is_replay { limit.ended_replay() } else { limit.say() };
        let seek = self.player.end_seek().and_then(|(id, _)| id);
        self.player.pause();
        self.player.reset_clock();
        // The refusal of a replay explains itself.
        self.growth.pause(&self.player, (!is_replay || seek.is_none()).then_some(limit));
        let ids = self.console.take_driven().into_iter().chain(seek);
        ids.map(|id| refusal(id, why.clone())).collect()
    }

    /// Refuses what a script waits for, because the user leaves the run.
    pub(crate) fn interrupt(&mut self, why: Text) -> Vec<Reply> {
        let seek = self.player.end_seek().and_then(|(id, _)| id);
        let ids = self.console.take_driven().into_iter().chain(seek);
        ids.chain(self.list.take_requests()).map(|id| refusal(id, why)).collect()
    }

    // ---- a reload ----

    /// Holds a run that has just been reloaded, until the page selects a server. The first stages of a reload pass
    /// within a nanosecond, before the page has said whether it shows stages.
    pub fn await_reload_stages(&mut self) {
        let world = self.world();
        if world.remembers_all()
            && world.event() <= RELOAD_EVENTS_MAX
            && world.file_bytes() <= RELOAD_FILE_BYTES_MAX
        {
            self.reload_wait_ns = RELOAD_WAIT_NS;
        }
    }

    /// Returns whether the clock stands still in this turn, and opens the reload's step when the wait ends.
    fn waits_at_reload(&mut self, elapsed_ns: u64) -> bool {
        if self.reload_wait_ns == 0 {
            return false;
        }
        let is_untouched = self.world().is_scripted()
            && self.list.opened() == 0
            && self.player.chose_auto() != Some(false);
        let watched = self.query().node;
        if is_untouched && watched.is_none() {
            self.reload_wait_ns = self.reload_wait_ns.saturating_sub(elapsed_ns);
            return true;
        }
        self.reload_wait_ns = 0;
        if is_untouched && self.is_auto() && self.is_rolling() {
            let begins_ns = self.world().now_ns();
            self.add_group(Group { begins_ns, times: vec![begins_ns], watched, task: None });
            while self.timeline_mut().recall() {}
            self.list.open_reload(&self.player, &self.journal);
        }
        true
    }
}
