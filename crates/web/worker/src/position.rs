//! The two ways to name a point in a run. The simulator counts both in plain numbers, which are easy to mix up.
//!
//! Real time is never a [`Time`]: it is a number of nanoseconds, in a name that ends with `_ns`.

use serde::{Deserialize, Serialize};
use sim::world::World;
use sim_tools::stages::Stage;
use sim_tools::timeline::Wanted;

/// The number of events that have run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct EventId(pub u64);

/// Simulated nanoseconds since the start of the run. Several events can share a time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Time(pub u64);

/// What the user sees of a run. Saved clusters store it with postcard.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Moment {
    pub(crate) event: u64,
    pub(crate) clock_ns: u64,
    /// The open step, and the [place](Stage::place) of its displayed stage.
    pub(crate) stage: Option<(usize, usize)>,
}

impl EventId {
    pub(crate) fn plus(self, events: u64) -> EventId {
        EventId(self.0 + events)
    }
}

impl Time {
    pub(crate) fn plus(self, ns: u64) -> Time {
        Time(self.0 + ns)
    }

    pub(crate) fn minus(self, ns: u64) -> Time {
        Time(self.0.saturating_sub(ns))
    }
}

/// Something that is at a point in a run.
pub(crate) trait Position {
    fn event_id(&self) -> EventId;
    fn time(&self) -> Time;
}

impl Position for World {
    fn event_id(&self) -> EventId {
        EventId(self.event())
    }

    fn time(&self) -> Time {
        Time(self.now_ns())
    }
}

impl Position for Stage {
    fn event_id(&self) -> EventId {
        EventId(self.event)
    }

    fn time(&self) -> Time {
        Time(self.at_ns)
    }
}

impl From<EventId> for Wanted {
    fn from(event: EventId) -> Wanted {
        Wanted::Event(event.0)
    }
}

impl From<Time> for Wanted {
    fn from(time: Time) -> Wanted {
        Wanted::Time(time.0)
    }
}
