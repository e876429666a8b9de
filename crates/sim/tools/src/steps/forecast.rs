//! Runs a copy of the world ahead through a scenario, so that the list has the outcomes of steps that have not played.

use sim::base::ClientId;
use sim::scenario::{AFTERMATH_NS, LoadCommand, LoadEnd};
use sim::world::World;

use super::{Steps, timed};
use crate::timeline::{BranchId, COPY_GROWTH_BYTES_MAX, Mark, MarkKind, Timeline, violation_mark};

/// Later steps get their outcomes when they play.
const EVENTS_MAX: u64 = 2_000_000;
/// Events between two looks at the clock.
const EVENTS_PER_LOOK: u32 = 64;

#[derive(Clone)]
pub(super) struct Forecast {
    world: World,
    /// The branch, and the number of actions that its user had given.
    source: (BranchId, usize),
    first_event: u64,
    file_bytes_max: u64,
    /// The marks after `first_event`, without those of actions.
    marks: Vec<Mark>,
    /// Once the last line has run, the forecast ends at this time.
    until_ns: u64,
    is_over: bool,
}

impl Forecast {
    pub(super) fn world(&self) -> &World {
        &self.world
    }

    /// Returns the marks after an event.
    pub(super) fn marks_after(&self, event: u64) -> &[Mark] {
        &self.marks[self.marks.partition_point(|mark| mark.event <= event)..]
    }

    /// Whether the user has changed the run, or has played further.
    pub(super) fn is_outdated(&self, timeline: &Timeline) -> bool {
        self.source != source(timeline) || timeline.newest().event() > self.world.event()
    }

    fn step(&mut self) {
        let world = &mut self.world;
        let is_due = world.next_event_ns().is_some_and(|next_ns| next_ns <= self.until_ns);
        let is_far = world.event() >= self.first_event + EVENTS_MAX
            || world.file_bytes() > self.file_bytes_max;
        if !(is_due || will_end(world)) || is_far {
            self.is_over = true;
            return;
        }
        let known = world.checks().results().violations().len();
        self.is_over = world.step().is_none();
        self.marks.extend(world.take_marks().into_iter().filter(|it| it.kind != MarkKind::Act));
        let violations = world.checks().results().violations();
        self.marks.extend(violations.iter().skip(known).map(violation_mark));
    }
}

fn source(timeline: &Timeline) -> (BranchId, usize) {
    (timeline.branch().id, timeline.newest().given().len())
}

/// Whether a line still waits for a result that is sure to come.
fn will_end(world: &World) -> bool {
    let is_finite = |load: &LoadCommand| matches!(load, LoadCommand::Start(load) if load.until != LoadEnd::Never);
    world.clients().all_pending().any(|operation| operation.client == ClientId::CONSOLE)
        || world.clients().workloads().any(|running| is_finite(&running.load))
}

/// Returns how far a forecast goes at least, given the times of the last line and of the `end` line.
fn until_ns(last_ns: u64, end_ns: u64) -> u64 {
    if end_ns > last_ns { end_ns } else { last_ns + AFTERMATH_NS }
}

/// Whether a world that has run all its lines has yet to reach the end of their forecast.
pub fn is_unfinished(world: &World, end_ns: u64) -> bool {
    let Some(last) = world.recorded_lines().last() else { return false };
    let until_ns = until_ns(timed(last).0, end_ns);
    world.next_event_ns().is_some_and(|next_ns| next_ns <= until_ns) || will_end(world)
}

impl Steps {
    /// Whether [`Steps::look_ahead`] has something to do. `end_ns` is the time of the scenario's `end` line, or 0.
    pub fn is_looking_ahead(&self, timeline: &Timeline, end_ns: u64) -> bool {
        match &self.forecast {
            Some(forecast) => !forecast.is_over,
            None => self.horizon_ns(timeline, end_ns).is_some(),
        }
    }

    /// Runs the forecast until `out_of_time`. The steps must be up to date, and no task may have lines left.
    pub fn look_ahead(
        &mut self,
        timeline: &Timeline,
        end_ns: u64,
        out_of_time: &mut dyn FnMut() -> bool,
    ) {
        if self.forecast.is_none() {
            self.forecast = self.horizon_ns(timeline, end_ns).map(|until_ns| {
                let mut world = timeline.newest().checkpoint();
                world.take_marks();
                let (source, first_event) = (source(timeline), world.event());
                let file_bytes_max = world.file_bytes() + COPY_GROWTH_BYTES_MAX;
                Forecast {
                    world,
                    source,
                    first_event,
                    file_bytes_max,
                    marks: Vec::new(),
                    until_ns,
                    is_over: false,
                }
            });
        }
        while let Some(forecast) = self.forecast.as_mut().filter(|forecast| !forecast.is_over) {
            (0..EVENTS_PER_LOOK).for_each(|_| forecast.step());
            if out_of_time() {
                break;
            }
        }
    }

    /// Ends the forecast where it is, so that it takes no more memory.
    pub fn stop_looking_ahead(&mut self) {
        if let Some(forecast) = &mut self.forecast {
            forecast.is_over = true;
        }
    }

    /// Returns how far to look ahead. The user's own actions get their outcomes as they play.
    fn horizon_ns(&self, timeline: &Timeline, end_ns: u64) -> Option<u64> {
        let (world, last_ns) = (timeline.newest(), timed(self.lines.last()?).0);
        let is_replay = self.looks_past_end || timeline.is_replay();
        let until_ns = until_ns(last_ns, end_ns);
        let is_ahead = world.next_event_ns().is_some_and(|next_ns| next_ns <= until_ns);
        let has_lines = || world.scheduled_actions().any(|(at_ns, _)| at_ns > world.now_ns() + 1);
        (is_ahead && (is_replay || has_lines())).then_some(until_ns)
    }
}
