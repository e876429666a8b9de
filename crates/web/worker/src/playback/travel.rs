//! Takes a reader to the next thing to see: a note of a story or on a step, or the end of a turn in a challenge.
//!
//! The way there can be animated. A copy of the world runs ahead and measures for how long messages travel and for how
//! long nothing does. That sets the [`Pace`]. The whole way takes less than five seconds, and ends like a seek.

use std::ops::RangeInclusive;

use sim::world::World;
use sim_tools::timeline::Wanted;

use super::pace::{LONGEST_NS, Pace, Way};
use super::{Goal, Player};
use crate::position::Time;

/// A way with a `meanwhile` sentence lasts long enough to read it.
const SHORTEST_READ_NS: u64 = 2_500_000_000;
/// A way without a sentence should not make the user wait.
const LONGEST_SILENT_NS: u64 = 1_800_000_000;
/// Real time after which an animation jumps to its end, on a machine that cannot keep the speed.
const DEADLINE_NS: u64 = 4_600_000_000;
/// Maximum number of events to measure. Measuring blocks the worker, so longer ways are not animated.
const EVENTS_MAX: u32 = 50_000;

/// An animated way.
pub(super) struct Travel {
    destination: Destination,
    /// What the seek at its end is for.
    goal: Goal,
    pub(super) pace: Pace,
    /// Real time until the deadline.
    left_ns: u64,
}

#[derive(Clone, Copy)]
enum Destination {
    /// Counted from 1. Its time may depend on a condition.
    Note(usize),
    Time(Time),
}

impl Destination {
    fn wanted(self) -> Wanted {
        match self {
            Destination::Note(number) => Wanted::Note(number),
            Destination::Time(time) => time.into(),
        }
    }

    fn time(self, world: &World) -> Option<Time> {
        match self {
            Destination::Note(number) => world.note_ns(number).map(Time),
            Destination::Time(time) => Some(time),
        }
    }
}

impl Player {
    /// Whether an animation is under way.
    pub(crate) fn is_travelling(&self) -> bool {
        self.travel.is_some()
    }

    /// Whether an animation has run the last event before its destination.
    pub(super) fn is_at_destination(&self) -> bool {
        self.travel.as_ref().is_some_and(|travel| {
            !travel.destination.wanted().is_ahead_in_replay(self.shown(), self.timeline.newest())
        })
    }

    /// Returns the time at which the animation ends, once that is known.
    pub(super) fn travel_end(&self) -> Option<Time> {
        self.travel.as_ref()?.destination.time(self.shown())
    }

    /// Goes to a note of a story, counted from 1. An animation first skips to the time of the note's `meanwhile` line,
    /// if it has one.
    pub fn go_to_note(&mut self, number: usize, is_animated: bool) {
        let Some(story) = self.shown().narration() else { return };
        let number = number.clamp(1, story.of as usize);
        let meanwhile_ns = self.shown().meanwhile_ns(number);
        let is_next = self.shown().notes_reached(self.clock().0) + 1 == number;
        // The first note of a lesson is its starting position.
        let from_ns = meanwhile_ns.or((number > 1).then_some(0)).filter(|_| is_animated && is_next);
        let length_ns = meanwhile_ns.map_or(1, |_| SHORTEST_READ_NS)..=LONGEST_NS;
        self.travel(from_ns.map(Time), Destination::Note(number), &length_ns, Goal::Look);
    }

    /// Goes to a time, and animates the way if it leads forward.
    pub(crate) fn go_to_time(&mut self, time: Time, goal: Goal, is_animated: bool) {
        let from = Some(self.clock()).filter(|now| is_animated && *now < time);
        self.travel(from, Destination::Time(time), &(1..=LONGEST_SILENT_NS), goal);
    }

    /// Shows a turn of a challenge. What comes before it runs at once, so that no frame shows an earlier move.
    pub(crate) fn show_turn(&mut self, begins: Time, ends: Time, is_animated: bool) {
        self.run_to(begins.minus(1));
        if is_animated {
            self.go_to_time(ends, Goal::Exactly(ends), true);
        }
        if !self.is_travelling() {
            self.give_up_seek();
            self.run_to(ends);
        }
    }

    fn run_to(&mut self, time: Time) {
        while Wanted::from(time).is_ahead_of(self.shown()) {
            self.timeline.step();
        }
        self.set_clock(time);
    }

    /// Plays from a time to a destination. It jumps there without that time, or if there is nothing to animate or too
    /// much.
    fn travel(
        &mut self,
        from: Option<Time>,
        destination: Destination,
        length_ns: &RangeInclusive<u64>,
        goal: Goal,
    ) {
        let from = from.filter(|_| !self.is_seeking()).map(|from| from.max(self.clock()));
        let way = from.and_then(|from| measure(self.shown(), destination, from));
        let Some((from, way)) = from.zip(way) else {
            self.seek(None, destination.wanted(), goal);
            return;
        };
        let pace = Pace::along(&way, self.shown(), length_ns);
        if from > self.clock() {
            self.look_for(None, from.minus(1));
        }
        self.play();
        self.travel = Some(Travel { destination, goal, pace, left_ns: DEADLINE_NS });
    }

    /// Ends the animation after a turn if it has arrived or its time is up.
    pub(super) fn end_travel_in_time(&mut self, elapsed_ns: u64) {
        if self.is_seeking() {
            return;
        }
        let has_arrived = self.travel_end().is_some_and(|end| self.clock() >= end);
        let is_over = |travel: &mut Travel| {
            travel.left_ns = travel.left_ns.saturating_sub(elapsed_ns);
            has_arrived || travel.left_ns == 0
        };
        if let Some(Travel { destination, goal, .. }) = self.travel.take_if(is_over) {
            self.pause();
            self.start_seek(None, destination.wanted(), goal);
        }
    }
}

fn measure(world: &World, destination: Destination, mut from: Time) -> Option<Way> {
    let mut world = world.clone();
    let mut way = Way::default();
    let wanted = destination.wanted();
    for _ in 0..EVENTS_MAX {
        let is_last = !wanted.is_ahead_of(&world);
        let until = if is_last { destination.time(&world)? } else { Time(world.next_event_ns()?) };
        let total = if world.is_quiet() { &mut way.quiet_ns } else { &mut way.busy_ns };
        *total += until.0.saturating_sub(from.0);
        from = from.max(until);
        if is_last {
            // A `then` note is a nanosecond away.
            return (way.busy_ns + way.quiet_ns > 1).then_some(way);
        }
        world.step();
    }
    None
}
