//! Animates the way to a story step, or the turn after a move.
//!
//! A copy of the world runs ahead and measures for how long messages travel and for how long nothing does. That sets the
//! [`Pace`]. The whole way takes less than five seconds.

use sim::world::World;
use sim_tools::timeline::Wanted;

use super::Run;
use super::mode::Until;
use super::pace::{LONGEST_NS, Pace, Way};

/// A way with a `meanwhile` sentence lasts long enough to read it.
const SHORTEST_TOLD_NS: u64 = 2_500_000_000;
/// A player makes many moves, and should not wait long for each.
const LONGEST_TURN_NS: u64 = 1_800_000_000;
/// Real time after which an animation jumps to its end, on a machine that cannot keep the speed.
const DEADLINE_NS: u64 = 4_600_000_000;
/// Maximum number of events to measure. Measuring blocks the worker, so longer ways are not animated.
const EVENTS_MAX: u32 = 50_000;

#[derive(Clone, Copy)]
pub(super) enum Destination {
    Step(usize),
    Time(u64),
}

impl Destination {
    fn wanted(self) -> Wanted {
        match self {
            Destination::Step(number) => Wanted::Stop(number),
            Destination::Time(at_ns) => Wanted::Time(at_ns),
        }
    }
}

/// An animation in progress.
pub(super) struct Animation {
    destination: Destination,
    pub(super) pace: Pace,
    /// Real time until the deadline.
    left_ns: u64,
}

impl Run {
    /// Skips to a time and plays from there. Returns false if there is nothing to animate, or too much.
    pub(super) fn animate_to(&mut self, destination: Destination, from_ns: u64) -> bool {
        let Some(way) = Way::measure(self.shown(), destination, from_ns) else { return false };
        let length_ns = match destination {
            Destination::Time(_) => 1..=LONGEST_TURN_NS,
            Destination::Step(number) if self.shown().meanwhile_ns(number).is_some() => {
                SHORTEST_TOLD_NS..=LONGEST_NS
            }
            Destination::Step(_) => 1..=LONGEST_NS,
        };
        let end_ns = if let Destination::Time(at_ns) = destination { Some(at_ns) } else { None };
        let pace = Pace::along(&way, self.shown(), &length_ns, end_ns);
        if from_ns > self.clock_ns() {
            self.look_for(None, Wanted::Time(from_ns - 1));
        }
        self.animation = Some(Animation { destination, pace, left_ns: DEADLINE_NS });
        self.mode.set(Some(Until::Stop));
        true
    }

    /// Ends the animation after a turn if it has arrived or its time is up.
    pub(super) fn animate(&mut self, elapsed_ns: u64) {
        let (clock_ns, is_seeking) = (self.clock_ns(), self.is_travelling());
        let Some(animation) = self.animation.as_mut().filter(|_| !is_seeking) else { return };
        animation.left_ns = animation.left_ns.saturating_sub(elapsed_ns);
        let is_there = animation.pace.end_ns.is_some_and(|end_ns| clock_ns >= end_ns);
        if !self.mode.is_playing() {
            self.animation = None;
        } else if animation.left_ns == 0 || is_there {
            let wanted = animation.destination.wanted();
            self.look_for(None, wanted);
        }
    }
}

impl Way {
    fn measure(world: &World, destination: Destination, mut from_ns: u64) -> Option<Way> {
        let (mut world, mut way, wanted) = (world.clone(), Way::default(), destination.wanted());
        for _ in 0..EVENTS_MAX {
            let is_last = !wanted.is_ahead_of(&world);
            let until_ns = match destination {
                _ if !is_last => world.next_event_ns()?,
                Destination::Step(number) => world.stop_ns(number)?,
                Destination::Time(at_ns) => at_ns,
            };
            let total = if world.is_quiet() { &mut way.quiet_ns } else { &mut way.busy_ns };
            *total += until_ns.saturating_sub(from_ns);
            from_ns = from_ns.max(until_ns);
            if is_last {
                // A `then` step is a nanosecond away.
                return (way.busy_ns + way.quiet_ns > 1).then_some(way);
            }
            world.step();
        }
        None
    }
}
