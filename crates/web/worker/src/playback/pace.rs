//! Sets the speed on the way to the next moment that has a sentence: a stage of an action, or the end of a
//! [travel](super::travel).
//!
//! Each of them is found by running ahead, and is then approached at a [`Pace`], in place of the speed that the user has
//! selected. Time in which only timers run takes at most two seconds.

use std::ops::RangeInclusive;

use sim::world::World;
use web_protocol::Speed;

use crate::position::Time;

const MESSAGE_NS: u64 = 600_000_000;
const WAIT_MAX_NS: u64 = 2_000_000_000;
/// The real time of the longest way.
pub(super) const LONGEST_NS: u64 = 3_800_000_000;
/// How much longer than its virtual time a short way between two stages takes.
const SLOWDOWN: u64 = 20;

/// How playback approaches a moment.
#[derive(Clone, Copy)]
pub(crate) struct Pace {
    speed: Speed,
    /// Another speed for the time in which no message travels.
    quiet: Option<Speed>,
    /// The time that playback must not pass, if it is known.
    pub(super) end: Option<Time>,
}

/// The virtual time to a moment, by whether messages travel.
#[derive(Default)]
pub(super) struct Way {
    pub(super) busy_ns: u64,
    pub(super) quiet_ns: u64,
}

impl Pace {
    /// The real time for which the clock stands still at a stage.
    pub(crate) const STAGE_NS: u64 = 800_000_000;

    /// Keeps the clock at a time.
    pub(crate) fn holding(time: Time) -> Pace {
        Pace { speed: Speed { num: 0, den: 1 }, quiet: None, end: Some(time) }
    }

    /// Plays from one stage to the next. One speed suffices, because a message that matters leads to a stage.
    pub(crate) fn between(from: Time, to: Time) -> Pace {
        let way_ns = to.0 - from.0;
        let real_ns = (way_ns * SLOWDOWN).min(Pace::STAGE_NS + way_ns).min(WAIT_MAX_NS);
        Pace { speed: ratio(way_ns, real_ns), quiet: None, end: Some(to) }
    }

    /// Plays a way without stages in a real time within `length_ns`. If that allows, a message takes 0.6 s.
    pub(super) fn along(way: &Way, world: &World, length_ns: &RangeInclusive<u64>) -> Pace {
        let latency = &world.spec().latency;
        let message_ns = latency.low_ns.midpoint(latency.high_ns).max(1_000);
        let busy_ns =
            way.busy_ns.saturating_mul(MESSAGE_NS / message_ns.min(MESSAGE_NS)).min(LONGEST_NS);
        let quiet_ns =
            way.quiet_ns.saturating_mul(if way.busy_ns > 0 { 2 } else { 10 }).min(WAIT_MAX_NS);
        let planned_ns = (busy_ns + quiet_ns).max(1);
        let real_ns = planned_ns.clamp(*length_ns.start(), *length_ns.end());
        let speed = |virtual_ns, share_ns: u64| ratio(virtual_ns, share_ns * real_ns / planned_ns);
        Pace {
            speed: speed(way.busy_ns, busy_ns),
            quiet: Some(speed(way.quiet_ns, quiet_ns)),
            end: None,
        }
    }

    /// Whether this world is in a quiet time that has its own speed.
    pub(super) fn hurries(self, world: &World) -> bool {
        self.quiet.is_some() && world.is_quiet()
    }

    pub(crate) fn speed(self, world: &World) -> Speed {
        if world.is_quiet() { self.quiet.unwrap_or(self.speed) } else { self.speed }
    }
}

fn ratio(virtual_ns: u64, real_ns: u64) -> Speed {
    let microseconds = |ns: u64| u32::try_from(ns.div_ceil(1_000)).unwrap_or(u32::MAX).max(1);
    Speed { num: microseconds(virtual_ns), den: microseconds(real_ns) }
}
