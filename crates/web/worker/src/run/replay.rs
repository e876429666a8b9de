//! Measures the progress of a seek, and cancels it. After a reload, a seek may have to replay the whole run.

use phrase::{Say as _, Text};
use sim::world::World;
use sim_tools::timeline::{Branch, Wanted};
use web_protocol::Refusal;

use super::mode::{Goal, Mode, Until};
use super::{Reply, Run};

/// A seek reports its progress after this many turns, which take about half a second.
const QUIET_TURNS: u32 = 10;

/// What the user saw before a seek.
pub(super) struct Departure {
    /// The displayed world, unless it was the latest.
    earlier: Option<World>,
    clock_ns: u64,
    until: Option<Until>,
}

impl Run {
    /// Remembers the displayed time, unless it is on the way of another seek.
    pub(super) fn note_departure(&mut self) {
        if !self.is_travelling() {
            let earlier = self.timeline.is_earlier().then(|| self.shown().clone());
            let departure =
                Departure { earlier, clock_ns: self.clock_ns(), until: self.mode.until() };
            self.departure = Some(Box::new(departure));
        }
    }

    /// Ends a seek where it began, and refuses its request. A seek beyond the latest event ends where it is.
    pub fn cancel_replay(&mut self, why: Text) -> Option<Reply> {
        let departure = self.departure.take().filter(|_| self.is_travelling())?;
        let id = self.mode.end_seek();
        match departure.earlier {
            Some(world) => self.timeline.look_at(world),
            None => self.timeline.look_at_newest(),
        }
        self.playhead.move_to(departure.clock_ns.max(self.shown().now_ns()));
        self.mode = Mode::of(departure.until);
        Some((id?, Err(Refusal::NotPossible { message: why.say() })))
    }

    /// Returns how much of a long seek is done.
    pub fn replay_percent(&self) -> Option<u8> {
        let goal = self.mode.goal().filter(|goal| goal.turns >= QUIET_TURNS)?;
        if let Some(rerun) = &goal.rerun {
            return u8::try_from(rerun.percent()).ok();
        }
        let (position, end) = self.position(goal);
        let done = u128::from(position.saturating_sub(goal.start));
        let whole = u128::from(end.saturating_sub(goal.start)).max(done + 1);
        u8::try_from(100 * done / whole).ok()
    }

    /// Returns where a seek is and where it ends at the latest, both in events or both in nanoseconds.
    pub(super) fn position(&self, goal: &Goal) -> (u64, u64) {
        let opening = goal.opens.and_then(|id| self.timeline.find_branch(id));
        let world = opening.map_or(self.shown(), Branch::newest);
        match goal.moment {
            Wanted::Event(event) => (world.event(), event),
            Wanted::Time(at_ns) => (world.now_ns(), at_ns),
            Wanted::Revision(_) | Wanted::Index(_) | Wanted::Stop(_) | Wanted::Words(_) => {
                (world.now_ns(), self.last_ns())
            }
        }
    }
}
