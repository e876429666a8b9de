//! Goes through a run message by message, and describes the message that arrives at the displayed moment.
//!
//! Arrivals belong to no step, so they also exist before the first step and in the middle of a load. *Next* and
//! *Previous* stop at them between the stages. An event that has both is one stop, with the stage's sentence.

use sim::trace::{Record, TraceEvent};
use sim::view::{ArrivalView, DiagramView, Hop, StepMoment, StepsView};
use sim::world::World;
use sim_tools::stages::{Arrival, describe_shown, last_arrival, next_arrival};
use sim_tools::timeline::BranchId;
use web_protocol::Move;

use super::Run;
use crate::position::{EventId, Position as _, Time};
use crate::steps::Way;

/// What has been found out about the displayed event. Each answer takes a replay.
#[derive(Default)]
pub(super) struct Found {
    /// The branch, the event, and the number of lines that were given or planned.
    at: Option<(BranchId, EventId, usize)>,
    arrival: Option<ArrivalView>,
    has_next: Option<bool>,
}

impl Run {
    /// Whether the view draws the messages between servers.
    fn shows_messages(&self) -> bool {
        let query = &self.screen.selection.query;
        (query.has_logs || query.has_diagram)
            && self.has_list()
            && self.crash_test.is_none()
            && self.shown().machines().len() > 1
    }

    pub(super) fn stops_at_messages(&self) -> bool {
        self.screen.selection.stops_at_messages && self.shows_messages()
    }

    fn is_at_rest(&self) -> bool {
        !self.player.is_playing() && !self.player.is_seeking()
    }

    fn found(&mut self) -> &mut Found {
        let lines = self.world().given().len() + self.list.planned().len();
        let at = Some((self.branch(), self.player.event(), lines));
        if self.screen.found.at != at {
            self.screen.found =
                Found { at, arrival: describe_shown(self.timeline()), has_next: None };
        }
        &mut self.screen.found
    }

    /// Returns the message that arrives at the displayed moment of a paused run.
    pub(super) fn arrival(&mut self) -> Option<ArrivalView> {
        if !self.shows_messages()
            || !self.is_at_rest()
            || self.player.clock() != self.shown().time()
        {
            return None;
        }
        let has_stage = self.stage_event() == Some(self.player.event());
        let arrival = self.found().arrival.clone()?;
        Some(ArrivalView { effect: arrival.effect.filter(|_| !has_stage), ..arrival })
    }

    fn stage_event(&self) -> Option<EventId> {
        self.list.shown_stage(&self.player).map(|(_, stage)| stage.event_id())
    }

    /// Returns the stage or the message that a fault would follow.
    pub(super) fn moment_in_progress(&mut self) -> Option<StepMoment> {
        let stage = self.list.stage_in_progress(&self.player).map(StepMoment::from);
        if self.arrival().is_none_or(|arrival| arrival.effect.is_none()) {
            return stage;
        }
        let event = self.player.event().0;
        let mut arrivals = self.list.preview(&self.player)?.arrivals();
        let found = arrivals.find(|(arrival, _)| arrival.event >= event);
        found.filter(|(arrival, _)| arrival.event == event).map(|(_, moment)| moment).or(stage)
    }

    /// Enables the moves that lead only to a message.
    pub(super) fn add_message_moves(&mut self, steps: &mut StepsView) {
        if !self.stops_at_messages() {
            return;
        }
        let shown = self.shown();
        let is_earlier_arrival = |record: &Record| {
            record.event < shown.event() && matches!(record.what, TraceEvent::Delivered { .. })
        };
        steps.has_previous |= shown.trace().latest().any(is_earlier_arrival);
        steps.has_next = steps.has_next || self.has_next_message();
    }

    fn has_next_message(&mut self) -> bool {
        if !self.is_at_rest() {
            return self.player.is_earlier() || !self.shown().is_idle();
        }
        let known = self.found().has_next;
        let has_next = known.unwrap_or_else(|| self.message_before(None).is_some());
        *self.found().has_next.insert(has_next)
    }

    /// Returns where a move leads if it also stops at messages.
    pub(super) fn way_by_messages(&mut self, to: Move) -> Option<Way> {
        // A script or a fixed speed passes a step without its stages.
        if self.list.close_passed(&self.player) {
            self.list.open_near(&self.player);
        }
        let way = self.list.way(&self.player, to);
        match to {
            Move::Next => self.message_before(way.as_ref()).map(way_to).or(way),
            Move::Previous => self.way_back(way),
            Move::Stage(_) | Move::Step(_) | Move::Note(..) => way,
        }
    }

    /// Finds the next arrival, unless a way ends first.
    fn message_before(&self, way: Option<&Way>) -> Option<Arrival> {
        let stage = way.and_then(|way| self.end_of_stage_way(way));
        let begins = if let Some(Way::Step(.., begins)) = way { Some(*begins) } else { None };
        let goes_on = |world: &World| {
            stage.is_none_or(|event| world.event_id().plus(1) < event)
                && begins.is_none_or(|time| world.next_event_ns().map(Time) < Some(time))
        };
        next_arrival(self.timeline(), self.list.planned(), &goes_on)
    }

    fn end_of_stage_way(&self, way: &Way) -> Option<EventId> {
        let Way::Stage(at) = way else { return None };
        Some(self.list.preview(&self.player)?.stages.get(*at)?.event_id())
    }

    /// `way` leads to the stage before the shown one.
    fn way_back(&mut self, way: Option<Way>) -> Option<Way> {
        let is_at_message = self.arrival().is_some();
        let mut before = self.player.event().plus((!is_at_message).into());
        if let Some((at, stage)) = self.list.shown_stage(&self.player) {
            match last_arrival(self.timeline(), stage.event, before.0) {
                Ok(arrival) => return Some(way_to(arrival)),
                Err(_) if is_at_message && stage.event_id() < before => {
                    return Some(Way::Stage(at));
                }
                Err(_) => before = stage.event_id(),
            }
        }
        let after = match &way {
            Some(Way::Step(index, ..)) => {
                let preview = self.list.steps().narrate(self.timeline(), *index, None);
                preview.and_then(|preview| Some(preview.stages.last()?.event_id()))
            }
            Some(way) => self.end_of_stage_way(way),
            None => None,
        };
        let after = after.filter(|event| *event <= before);
        match last_arrival(self.timeline(), after.map_or(0, |event| event.0), before.0) {
            Ok(arrival) => Some(way_to(arrival)),
            Err(reached) => way.or(Some(Way::Event(EventId(reached)))),
        }
    }
}

fn way_to(arrival: Arrival) -> Way {
    Way::Event(EventId(arrival.event))
}

/// Draws an arrival in full. The diagram makes routine messages faint, and omits some.
pub(super) fn show_in(diagram: &mut DiagramView, hop: &Hop) {
    diagram.hops.retain(|known| known.id != hop.id);
    let at = diagram.hops.partition_point(|known| known.sent_ns <= hop.sent_ns);
    diagram.hops.insert(at, hop.clone());
}
