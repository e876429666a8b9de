//! Finds the [arrivals](super::arrival) around the displayed event, and the arrivals of a step.
//!
//! Each search runs a copy of the world and blocks its caller, so each has a limit.

use ordered::Map;
use sim::trace::TraceEvent;
use sim::view::{ArrivalView, StepMessage, StepMoment};
use sim::world::World;

use super::arrival::{Arrival, describe_next, step};
use super::{AHEAD_NS_MAX, EVENTS_MAX, Preview};
use crate::tasks::Step;
use crate::timeline::{COPY_GROWTH_BYTES_MAX, Timeline};

/// How far the search for the next arrival runs.
const AHEAD_EVENTS_MAX: u64 = 5_000;
/// The same from an idle cluster, where every pause needs a search that finds nothing.
const IDLE_EVENTS_MAX: u64 = 700;
/// How far one search goes back.
const BACK_EVENTS_MAX: u64 = 100_000;

fn copy(world: &World) -> World {
    let mut copy = world.clone();
    copy.keep_last_event();
    copy
}

/// Finds the first arrival after the displayed event, as long as `goes_on` allows the next event. `planned` has the
/// lines that a task has yet to enter.
pub fn next_arrival(
    timeline: &Timeline,
    planned: &[Step],
    goes_on: &dyn Fn(&World) -> bool,
) -> Option<Arrival> {
    let mut world = copy(timeline.shown());
    let mut planned = planned.iter().peekable();
    let until_ns = world.now_ns() + AHEAD_NS_MAX;
    let is_idle = world.is_idle() && planned.peek().is_none();
    for _ in 0..if is_idle { IDLE_EVENTS_MAX } else { AHEAD_EVENTS_MAX } {
        world.give_again(timeline.newest());
        while let Some(line) = planned.next_if(|line| line.event <= world.event()) {
            world.perform_at(line.at_ns, line.action.clone());
        }
        if world.next_event_ns()? > until_ns || !goes_on(&world) {
            break;
        }
        if let Some(arrival) = step(&mut world) {
            return Some(arrival);
        }
    }
    None
}

/// Finds the last arrival between two events. Without one, returns the earliest event that the search has reached.
pub fn last_arrival(timeline: &Timeline, after: u64, before: u64) -> Result<Arrival, u64> {
    let mut end = before.saturating_sub(1);
    while end > after && before - end < BACK_EVENTS_MAX {
        let start = timeline.checkpoint_before(end);
        if start.event() >= end || end - start.event() > BACK_EVENTS_MAX {
            break;
        }
        let mut world = copy(start);
        let arrivals = (start.event()..end).filter_map(|_| {
            world.give_again(timeline.newest());
            step(&mut world)
        });
        if let Some(arrival) = arrivals.last().filter(|arrival| arrival.event > after) {
            return Ok(arrival);
        }
        end = start.event();
    }
    Err(end.max(after))
}

/// Describes the arrival of the displayed event, if it has one.
pub fn describe_shown(timeline: &Timeline) -> Option<ArrivalView> {
    let shown = timeline.shown();
    let records = shown.trace().of_event(shown.event());
    let first = &records.first()?.what;
    let start = timeline.checkpoint_before(shown.event());
    let distance = shown.event().checked_sub(start.event())?;
    if !matches!(first, TraceEvent::Delivered { .. } | TraceEvent::Lost { unsent: None, .. })
        || distance > BACK_EVENTS_MAX
    {
        return None;
    }
    let mut world = copy(start);
    for _ in 1..distance {
        world.step_again(timeline.newest());
    }
    world.give_again(timeline.newest());
    // The past of a run from another release may replay differently.
    describe_next(&mut world).filter(|_| world.fingerprint() == shown.fingerprint())
}

impl Preview {
    /// Lists the arrivals from the action's beginning on, each with the name by which another run finds it.
    pub fn arrivals(&self) -> impl Iterator<Item = (Arrival, StepMoment)> {
        let mut world = copy(&self.start);
        let mut lines = self.steps.iter().peekable();
        let mut counts = Map::new();
        let last_ns = self.steps.last().map_or(self.first_ns(), |line| line.at_ns) + AHEAD_NS_MAX;
        let bytes_max = world.file_bytes() + COPY_GROWTH_BYTES_MAX;
        let events = (self.first_event()..self.end.0 + EVENTS_MAX).map_while(move |_| {
            while let Some(line) = lines.next_if(|line| line.event <= world.event()) {
                world.perform_at(line.at_ns, line.action.clone());
            }
            let is_near = world.next_event_ns()? <= last_ns && world.file_bytes() < bytes_max;
            is_near.then(|| step(&mut world))
        });
        events.flatten().map(move |arrival| {
            let Arrival { name, from, to, .. } = arrival;
            let nth: &mut u32 = counts.get_or_default((name as usize, from, to));
            *nth += 1;
            (arrival, StepMoment { name, message: Some(StepMessage { from, to, nth: *nth }) })
        })
    }
}
