//! Animates the way to a story step, or the turn after a move.
//!
//! A copy of the world runs ahead and measures for how long messages travel and for how long nothing does. A message then
//! takes 0.6 s, and all quiet time at most 2 s. The whole way takes less than five seconds.

use std::ops::RangeInclusive;

use sim::timeline::Wanted;
use sim::world::World;

use super::Run;
use super::mode::Until;
use web_protocol::Speed;

const MESSAGE_NS: u64 = 600_000_000;
const QUIET_MAX_NS: u64 = 2_000_000_000;
/// A way with a `meanwhile` sentence lasts long enough to read it.
const SHORTEST_TOLD_NS: u64 = 2_500_000_000;
const LONGEST_NS: u64 = 3_800_000_000;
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
    /// The speeds while messages travel, and while none does.
    busy: Speed,
    quiet: Speed,
    /// Real time until the deadline.
    left_ns: u64,
    speed_before: Speed,
}

impl Animation {
    pub(super) fn speed(&self, is_quiet: bool) -> Speed {
        if is_quiet { self.quiet } else { self.busy }
    }

    /// The time at which playback must pause, unless a step makes it pause.
    pub(super) fn end_ns(&self) -> Option<u64> {
        if let Destination::Time(at_ns) = self.destination { Some(at_ns) } else { None }
    }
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
        let (busy, quiet) = way.speeds(self.shown(), &length_ns);
        self.end_animation();
        if from_ns > self.clock_ns() {
            self.look_for(None, Wanted::Time(from_ns - 1));
        }
        let speed_before = self.playhead.speed();
        self.animation =
            Some(Animation { destination, busy, quiet, left_ns: DEADLINE_NS, speed_before });
        self.mode.set(Some(Until::Stop));
        true
    }

    /// Ends the animation after a turn if it has arrived or its time is up.
    pub(super) fn animate(&mut self, elapsed_ns: u64) {
        let (clock_ns, is_seeking) = (self.clock_ns(), self.is_travelling());
        let Some(animation) = self.animation.as_mut().filter(|_| !is_seeking) else { return };
        animation.left_ns = animation.left_ns.saturating_sub(elapsed_ns);
        let is_there = animation.end_ns().is_some_and(|end_ns| clock_ns >= end_ns);
        if !self.mode.is_playing() {
            self.end_animation();
        } else if animation.left_ns == 0 || is_there {
            let wanted = animation.destination.wanted();
            self.look_for(None, wanted);
        }
    }

    pub(super) fn end_animation(&mut self) {
        if let Some(animation) = self.animation.take() {
            self.playhead.set_speed(animation.speed_before);
        }
    }
}

/// The virtual time to a destination.
#[derive(Default)]
struct Way {
    busy_ns: u64,
    quiet_ns: u64,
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

    /// Returns the speeds for busy and for quiet time, so that the way takes a real time within `length_ns`.
    fn speeds(&self, world: &World, length_ns: &RangeInclusive<u64>) -> (Speed, Speed) {
        let latency = &world.spec().latency;
        let message_ns = latency.low_ns.midpoint(latency.high_ns).max(1_000);
        let busy_ns =
            self.busy_ns.saturating_mul(MESSAGE_NS / message_ns.min(MESSAGE_NS)).min(LONGEST_NS);
        let quiet_ns =
            self.quiet_ns.saturating_mul(if self.busy_ns > 0 { 2 } else { 10 }).min(QUIET_MAX_NS);
        let planned_ns = (busy_ns + quiet_ns).max(1);
        let real_ns = planned_ns.clamp(*length_ns.start(), *length_ns.end());
        let speed = |virtual_ns: u64, share_ns: u64| {
            let microseconds =
                |ns: u64| u32::try_from(ns.div_ceil(1_000)).unwrap_or(u32::MAX).max(1);
            Speed {
                num: microseconds(virtual_ns),
                den: microseconds(share_ns * real_ns / planned_ns),
            }
        };
        (speed(self.busy_ns, busy_ns), speed(self.quiet_ns, quiet_ns))
    }
}
