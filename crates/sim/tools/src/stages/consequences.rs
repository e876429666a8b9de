//! Follows the messages and fsyncs that an action has caused, and those that they cause in turn.
//!
//! Heartbeats and a load's entries would never end, so they are not followed.

use disk::Ticket;
use sim::base::Node;
use sim::engine::LogStep;
use sim::trace::TraceEvent;
use sim::world::World;

/// The consequences that are still under way.
#[derive(Default)]
pub(super) struct Consequences {
    flights: Vec<u64>,
    syncs: Vec<(Node, Ticket)>,
}

impl Consequences {
    /// Whether a message can still arrive, or an fsync end.
    pub(super) fn are_pending(&self, world: &World) -> bool {
        let mut flights = world.network().flights();
        !self.syncs.is_empty()
            || flights.any(|(id, flight)| !flight.is_held() && self.flights.contains(&id))
    }

    /// Looks at the records of an event. `is_own` says that the event belongs to the action, whatever has caused it.
    #[expect(clippy::wildcard_enum_match_arm, reason = "nothing else takes time")]
    pub(super) fn observe(&mut self, world: &World, records: &[TraceEvent], mut is_own: bool) {
        let is_loaded = world.clients().workloads().next().is_some();
        for record in records {
            match record {
                TraceEvent::Delivered { flight, .. } => is_own |= remove(&mut self.flights, flight),
                TraceEvent::Synced(node, ticket) => {
                    is_own |= remove(&mut self.syncs, &(*node, *ticket));
                }
                TraceEvent::Reported(_, event) if is_loaded => {
                    is_own &= !matches!(event.log_step(), Some(LogStep::Appended { .. }));
                }
                TraceEvent::Sent { flight, message, .. }
                    if is_own && !message.kind().is_routine(is_loaded) =>
                {
                    self.flights.push(*flight);
                }
                TraceEvent::SyncIssued(node, ticket, _) if is_own => {
                    self.syncs.push((*node, *ticket));
                }
                TraceEvent::PowerCut { node, .. } => self.syncs.retain(|(own, _)| own != node),
                _ => {}
            }
        }
    }
}

/// Removes an item, and returns whether it was there.
fn remove<T: PartialEq>(items: &mut Vec<T>, item: &T) -> bool {
    items.iter().position(|own| own == item).map(|at| items.swap_remove(at)).is_some()
}
