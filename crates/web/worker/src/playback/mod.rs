//! Playback: a run's timeline, and the user's position in it.
//!
//! A [`Player`] is paused, playing or seeking. It decides which event is due, and the run executes that event, because
//! an event can also enter a task's line or answer the console. It knows nothing of steps, storage or the page.
//!
//! - The clock is never before the last event of the displayed world.
//! - While playing, the clock passes neither the end of an animation nor the limits of its `Pacing`.
//! - A turn that runs out of time moves the clock back to the events, so a busy world plays slower and never blocks.
//! - *Play* and *Pause* during a seek take effect when it arrives.
//! - A seek's request is handed back exactly once: on arrival, on cancelling, or when another seek replaces it.

mod limits;
mod mode;
mod pace;
mod playhead;
mod rerun;
mod seek;
#[cfg(test)]
mod tests;
mod travel;

use sim::world::World;
use sim_tools::timeline::{BranchId, Timeline};
use web_protocol::{RequestId, Span, Speed};

pub(crate) use self::limits::Growth;
pub use self::limits::Limits;
use self::mode::{Mode, Play};
pub(crate) use self::pace::Pace;
use self::playhead::Playhead;
pub(crate) use self::rerun::Rerun;
pub(crate) use self::seek::{Entrance, Goal};
use self::travel::Travel;
use crate::position::{EventId, Position as _, Time};

/// A timeline of worlds, and the user's position in it.
pub struct Player {
    timeline: Timeline,
    playhead: Playhead,
    mode: Mode,
    /// Whether the speed that the user chose last is *Auto*.
    chose_auto: Option<bool>,
    /// Whether the run played when the user left the latest event.
    plays_at_newest: bool,
    travel: Option<Travel>,
    /// The time of the scenario's `end` line, or 0.
    end: Time,
    /// The requests of seeks that another one has replaced.
    superseded: Vec<RequestId>,
}

/// What slows playing down or speeds it up, apart from the selected speed.
#[derive(Clone, Copy, Default)]
pub(crate) struct Pacing {
    /// The pace on the way to the next stage, at the speed *Auto*.
    pub(crate) to_stage: Option<Pace>,
    /// The time up to which a live cluster's actions are known.
    pub(crate) known_until: Option<Time>,
    /// Whether a person watches a run that keeps its own time. Waits for a timer then pass quickly.
    pub(crate) is_by_hand: bool,
}

impl Player {
    pub(crate) fn new(world: World, end: Time, is_playing: bool) -> Player {
        Player {
            playhead: Playhead::at(world.time(), Speed::DEFAULT),
            timeline: Timeline::new(world),
            mode: Mode::of(is_playing),
            chose_auto: None,
            plays_at_newest: false,
            travel: None,
            end,
            superseded: Vec::new(),
        }
    }

    // ---- position ----

    pub(crate) fn timeline(&self) -> &Timeline {
        &self.timeline
    }

    pub(crate) fn timeline_mut(&mut self) -> &mut Timeline {
        &mut self.timeline
    }

    pub(crate) fn shown(&self) -> &World {
        self.timeline.shown()
    }

    pub(crate) fn is_earlier(&self) -> bool {
        self.timeline.is_earlier()
    }

    pub(crate) fn branch(&self) -> BranchId {
        self.timeline.branch().id
    }

    /// Returns the last event of the displayed world.
    pub(crate) fn event(&self) -> EventId {
        self.shown().event_id()
    }

    /// Returns the time that the user sees.
    pub(crate) fn clock(&self) -> Time {
        self.playhead.now().max(self.shown().time())
    }

    pub(crate) fn end(&self) -> Time {
        self.end
    }

    /// Returns the time at which the timeline ends.
    fn last(&self) -> Time {
        self.timeline.newest().time().max(self.end)
    }

    /// Whether an event is left before this time.
    pub(crate) fn has_event_before(&self, time: Time) -> bool {
        self.timeline.next_event_ns().is_some_and(|next_ns| Time(next_ns) < time)
    }

    pub(crate) fn set_clock(&mut self, time: Time) {
        self.playhead.move_to(time);
    }

    /// Sets the clock to the last event of the displayed world.
    pub(crate) fn reset_clock(&mut self) {
        self.set_clock(self.shown().time());
    }

    /// Makes playing go on from the clock, after events have run outside a turn.
    pub(crate) fn catch_up_clock(&mut self) {
        self.set_clock(self.clock());
    }

    pub(crate) fn span(&self) -> Span {
        Span {
            first_ns: self.timeline.branch().first().now_ns(),
            newest_ns: self.timeline.newest().now_ns(),
            end_ns: self.end.0,
            is_passing: self.is_seeking(),
            is_earlier: self.is_earlier(),
        }
    }

    // ---- play and pause ----

    /// Whether the page shows the run as playing.
    pub fn is_playing(&self) -> bool {
        self.mode.is_playing()
    }

    /// Plays or pauses, and ends an animation where it is.
    pub(crate) fn set_playing(&mut self, is_playing: bool) {
        self.travel = None;
        self.mode.set(is_playing);
    }

    /// Whether the last turn ran out of time before it reached the clock.
    pub(crate) fn is_behind(&self) -> bool {
        matches!(self.mode, Mode::Playing(Play { is_behind: true, .. }))
    }

    /// Whether a wait for a timer is passing in real time.
    pub(crate) fn is_skipping(&self) -> bool {
        self.is_hurrying() && !self.is_travelling()
    }

    pub(crate) fn play(&mut self) {
        self.set_playing(true);
    }

    /// Pauses at the displayed time.
    pub fn pause(&mut self) {
        self.set_playing(false);
    }

    // ---- speed ----

    /// Selects a fixed speed, which also replaces the pace of an animation.
    pub(crate) fn choose_speed(&mut self, speed: Speed) {
        if speed.den > 0 {
            self.playhead.set_speed(speed);
            self.chose_auto = Some(false);
            self.travel = None;
        }
    }

    pub(crate) fn choose_auto(&mut self) {
        self.chose_auto = Some(true);
        self.playhead.set_speed(Speed::DEFAULT);
    }

    pub(crate) fn chose_auto(&self) -> Option<bool> {
        self.chose_auto
    }

    pub(crate) fn selected_speed(&self) -> Speed {
        self.playhead.speed()
    }

    /// Returns the current pace, or `None` if the selected speed applies.
    pub(crate) fn pace(&self, pacing: Pacing) -> Option<Pace> {
        pacing.to_stage.or(self.travel.as_ref().map(|travel| travel.pace))
    }

    // ---- a turn ----

    /// Returns the scenario's end, if a user who only watches has not reached it yet.
    pub(crate) fn end_ahead(&self, pacing: Pacing) -> Option<Time> {
        let is_watching = pacing.is_by_hand && self.timeline.newest().is_scripted();
        (is_watching && self.clock() < self.end).then_some(self.end)
    }

    /// Advances the clock of a playing run by some real time, but not past the next forced pause.
    pub(crate) fn advance(&mut self, elapsed_ns: u64, pacing: Pacing) {
        let Mode::Playing(play) = self.mode else { return };
        let pace = self.pace(pacing);
        let limits = [
            self.travel_end(),
            pacing.known_until,
            pace.and_then(|pace| pace.end).map(|end| end.max(self.playhead.now())),
            self.end_ahead(pacing),
        ];
        let is_quick = self.can_hurry(pacing);
        self.mode = Mode::Playing(Play { is_quick, ..play });
        match pace {
            Some(pace) => self.playhead.advance_at(pace.speed(self.timeline.shown()), elapsed_ns),
            None if !is_quick => self.playhead.advance(elapsed_ns),
            None => self.playhead.advance_at(Speed { num: 1, den: 1 }, elapsed_ns),
        }
        if let Some(limit) = limits.into_iter().flatten().min()
            && limit <= self.playhead.now()
        {
            self.set_clock(limit);
        }
        self.timeline.head_for(self.playhead.now().into());
    }

    /// Whether this turn passes a quiet time faster than the selected speed.
    pub(crate) fn is_hurrying(&self) -> bool {
        matches!(self.mode, Mode::Playing(Play { is_quick: true, .. }))
    }

    /// Whether time may pass faster than the selected speed. A slow run waits for a timer in real time.
    pub(crate) fn can_hurry(&self, pacing: Pacing) -> bool {
        let Speed { num, den } = self.selected_speed();
        match self.pace(pacing) {
            Some(pace) => pace.hurries(self.shown()),
            None => pacing.is_by_hand && num < den && self.shown().waits_for_timer(),
        }
    }

    /// Whether the clock or the seek has an event to run. In a paused run, none is due.
    pub(crate) fn is_next_due(&self) -> bool {
        match &self.mode {
            Mode::Seeking(seek) => self.is_ahead(seek),
            Mode::Playing(_) => {
                self.has_event_before(self.playhead.now().plus(1)) && !self.is_at_destination()
            }
            Mode::Paused => false,
        }
    }

    /// Ends the events of a turn, and keeps the clock with them.
    pub(crate) fn end_events(&mut self, is_finished: bool) {
        if let Mode::Playing(play) = &mut self.mode {
            play.is_behind = !is_finished;
        }
        if self.is_behind() || self.shown().time() > self.playhead.now() {
            self.reset_clock();
        }
    }

    /// Ends a turn. `end` is [`Player::end_ahead`] at its start.
    pub(crate) fn end_turn(&mut self, elapsed_ns: u64, end: Option<Time>) {
        if end == Some(self.clock()) {
            self.pause();
        }
        self.end_travel_in_time(elapsed_ns);
        if let Mode::Seeking(seek) = &mut self.mode {
            seek.count_turn();
        }
    }
}
