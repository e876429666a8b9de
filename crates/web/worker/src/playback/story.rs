//! Plays a story from stop to stop, and waits at its questions.
//!
//! The way to a stop, or the turn after a move in a challenge, can be animated. A copy of the world runs ahead and
//! measures for how long messages travel and for how long nothing does. That sets the [`Pace`]. The whole way takes
//! less than five seconds.

use sim::view::NarrationView;
use sim::world::{Guess, World};
use sim_tools::timeline::Wanted;

use super::pace::{LONGEST_NS, Pace, Way};
use super::{Goal, Player, Until};
use crate::position::{Position as _, Time};

/// A way with a `meanwhile` sentence lasts long enough to read it.
const SHORTEST_READ_NS: u64 = 2_500_000_000;
/// A player makes many moves, and should not wait long for each.
const LONGEST_TURN_NS: u64 = 1_800_000_000;
/// Real time after which an animation jumps to its end, on a machine that cannot keep the speed.
const DEADLINE_NS: u64 = 4_600_000_000;
/// Maximum number of events to measure. Measuring blocks the worker, so longer ways are not animated.
const EVENTS_MAX: u32 = 50_000;

#[derive(Default)]
pub(super) struct Story {
    /// The user's answers, up to the displayed time.
    guesses: Vec<Guess>,
    /// How the run played before the open question.
    before_question: Option<Until>,
    animation: Option<Animation>,
}

struct Animation {
    destination: Destination,
    pace: Pace,
    /// Real time until the deadline.
    left_ns: u64,
}

#[derive(Clone, Copy)]
enum Destination {
    /// Counted from 1.
    Stop(usize),
    Time(Time),
}

impl Destination {
    fn wanted(self) -> Wanted {
        match self {
            Destination::Stop(number) => Wanted::Stop(number),
            Destination::Time(time) => time.into(),
        }
    }
}

impl Story {
    pub(super) fn pace(&self) -> Option<Pace> {
        self.animation.as_ref().map(|animation| animation.pace)
    }

    pub(super) fn end_animation(&mut self) {
        self.animation = None;
    }

    /// Sets how the run plays once the open question is answered.
    pub(super) fn resume_with(&mut self, until: Until) {
        self.before_question = Some(until);
    }
}

impl Player {
    pub(crate) fn narration(&self) -> Option<NarrationView> {
        self.shown().narrate(self.clock().0, &self.story.guesses)
    }

    /// Returns the number of stops that the clock has reached.
    pub(crate) fn stops(&self) -> usize {
        self.shown().stops(self.clock().0)
    }

    pub(super) fn next_stop(&self) -> Option<Time> {
        self.shown().next_stop_ns(self.clock().0).map(Time)
    }

    pub(super) fn next_question(&self) -> Option<Time> {
        self.shown().next_question_ns(self.clock().0, &self.story.guesses).map(Time)
    }

    pub(super) fn is_asked(&self) -> bool {
        self.shown().question(self.clock().0, &self.story.guesses).is_some()
    }

    pub(crate) fn play_to_stop(&mut self) {
        self.set_until(Some(Until::Stop));
    }

    /// Records the answer to the open question, by index, or `None` to skip it. The run then plays to the next stop, or
    /// without stops if it did so before.
    pub(crate) fn predict(&mut self, answer: Option<usize>) {
        if let Some((stop, answers)) = self.shown().question(self.clock().0, &self.story.guesses)
            && answer.is_none_or(|index| index < answers)
        {
            self.story.guesses.push((stop, answer));
            self.set_until(self.story.before_question.or(Some(Until::Stop)));
        }
    }

    /// A user who has gone back is asked again.
    pub(super) fn forget_later_guesses(&mut self) {
        let stops = self.stops();
        self.story.guesses.retain(|(stop, _)| *stop < stops);
    }

    /// Returns whether the last event has reached a stop at which playing pauses. `stops` is the count before it. The
    /// clock, which is ahead of the event, goes back to that stop or to a question that the event has scheduled.
    pub(crate) fn has_reached_stop(&mut self, stops: usize) -> bool {
        let world = self.shown();
        let guesses = &self.story.guesses;
        if self.is_seeking() || world.stops(world.now_ns()) <= stops {
            return false;
        }
        let is_asked = world.question(world.now_ns(), guesses).is_some();
        let pauses = self.until() == Some(Until::Stop) || is_asked;
        // The time of a `then` question is known only now.
        let asked = world.next_question_ns(world.now_ns(), guesses).map(Time);
        let limit = if pauses { Some(world.time()) } else { asked };
        if let Some(limit) = limit.filter(|limit| pauses || *limit < self.playhead.now()) {
            self.set_clock(limit);
        }
        pauses
    }

    /// Goes to a stop, counted from 1. Its question is open again, and earlier questions are skipped. An animation
    /// first skips to the time of the stop's `meanwhile` line, if it has one.
    pub fn go_to_stop(&mut self, number: usize, is_animated: bool) {
        let Some(story) = self.shown().narration() else { return };
        let number = number.clamp(1, story.of as usize);
        self.story.guesses = (0..number - 1).map(|place| (place, None)).collect();
        // The first stop of a lesson is its starting position.
        let from_ns = self.shown().meanwhile_ns(number).or((number > 1).then_some(0));
        if let Some(from_ns) = from_ns
            && is_animated
            && self.stops() + 1 == number
            && self.animate_to(Destination::Stop(number), Time(from_ns).max(self.clock()))
        {
            return;
        }
        self.look_for(None, Wanted::Stop(number));
    }

    /// Shows a turn of a challenge. What comes before it runs at once, so that no frame shows an earlier move.
    pub(crate) fn show_turn(&mut self, begins: Time, ends: Time, is_animated: bool) {
        self.run_to(begins.minus(1));
        if !(is_animated && self.animate_to(Destination::Time(ends), self.clock())) {
            self.run_to(ends);
        }
    }

    fn run_to(&mut self, time: Time) {
        while Wanted::from(time).is_ahead_of(self.shown()) {
            self.timeline.step();
        }
        self.set_clock(time);
    }

    /// Skips to a time and plays from there. Returns false if there is nothing to animate, or too much.
    fn animate_to(&mut self, destination: Destination, from: Time) -> bool {
        let Some(way) = measure(self.shown(), destination, from) else { return false };
        let (length_ns, end) = match destination {
            Destination::Time(time) => (1..=LONGEST_TURN_NS, Some(time)),
            Destination::Stop(number) if self.shown().meanwhile_ns(number).is_some() => {
                (SHORTEST_READ_NS..=LONGEST_NS, None)
            }
            Destination::Stop(_) => (1..=LONGEST_NS, None),
        };
        let pace = Pace::along(&way, self.shown(), &length_ns, end);
        if from > self.clock() {
            self.look_for(None, from.minus(1));
        }
        self.story.animation = Some(Animation { destination, pace, left_ns: DEADLINE_NS });
        self.play_to_stop();
        true
    }

    /// Ends the animation after a turn if it has arrived or its time is up.
    pub(super) fn animate(&mut self, elapsed_ns: u64) {
        if self.is_seeking() {
            return;
        }
        let clock = self.clock();
        let Some(animation) = &mut self.story.animation else { return };
        animation.left_ns = animation.left_ns.saturating_sub(elapsed_ns);
        let is_over = animation.left_ns == 0 || animation.pace.end.is_some_and(|end| clock >= end);
        let wanted = animation.destination.wanted();
        let goal = animation.pace.end.map_or(Goal::Look, Goal::Exactly);
        if !self.is_playing() {
            self.story.end_animation();
        } else if is_over {
            self.seek(None, wanted, goal);
        }
    }
}

fn measure(world: &World, destination: Destination, mut from: Time) -> Option<Way> {
    let mut world = world.clone();
    let mut way = Way::default();
    let wanted = destination.wanted();
    for _ in 0..EVENTS_MAX {
        let is_last = !wanted.is_ahead_of(&world);
        let until = match destination {
            _ if !is_last => Time(world.next_event_ns()?),
            Destination::Stop(number) => Time(world.stop_ns(number)?),
            Destination::Time(time) => time,
        };
        let total = if world.is_quiet() { &mut way.quiet_ns } else { &mut way.busy_ns };
        *total += until.0.saturating_sub(from.0);
        from = from.max(until);
        if is_last {
            // A `then` stop is a nanosecond away.
            return (way.busy_ns + way.quiet_ns > 1).then_some(way);
        }
        world.step();
    }
    None
}
