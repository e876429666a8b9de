//! The arrival of a message: whether it is worth a stop, and what its receiver does.
//!
//! A heartbeat is idle if it changes nothing on its receiver, and starts no repair of a log. So are the empty appends
//! and the repeated acknowledgments that it causes. A message that is lost when it arrives counts too,
//! unless its receiver is down and it carries no data.

use phrase::{Phrase, say};
use sim::base::Node;
use sim::engine::{Message, Server};
use sim::machine::ServerStatus;
use sim::network::{Flight, LossReason};
use sim::trace::TraceEvent;
use sim::view::{ArrivalView, Cargo, Claim, Fact, StageName, StageView};
use sim::world::World;

use super::narrator::narrator;
use crate::viewer::{arrived_card, cargo, is_routine, transit};

/// The arrival of a message that is no idle heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arrival {
    /// Its event.
    pub event: u64,
    /// That event's virtual time.
    pub at_ns: u64,
    /// The kind of the message.
    pub name: StageName,
    /// The sender.
    pub from: Node,
    /// The receiver.
    pub to: Node,
}

/// A message that a running server has handled in the last event.
pub(crate) struct Receipt<'a> {
    pub(super) world: &'a World,
    pub(super) from: Node,
    pub(super) node: Node,
    pub(super) message: &'a Message,
    /// The receiver before that event, and after it.
    pub(super) before: &'a Server,
    pub(super) after: &'a Server,
}

impl Receipt<'_> {
    /// Makes a stage of a sentence, and of what it claims about the receiver.
    pub(super) fn tell(&self, sentence: Phrase, facts: &[Fact]) -> StageView {
        let name = cargo(self.world, self.message).name();
        let claims = facts.iter().map(|fact| Claim::On(self.node, *fact));
        StageView::of_cluster(Some(self.node), name, sentence).claiming(claims)
    }

    /// Lists what the receiver has sent to the sender in that event.
    pub(super) fn answers(&self) -> impl Iterator<Item = &Message> {
        sent(self.world).filter(|(to, _)| *to == self.from).map(|(_, message)| message)
    }

    /// Names the message in a sentence.
    pub(super) fn noun(&self) -> Phrase {
        noun(self.world, self.message)
    }
}

/// A message whose arrival is the next event.
struct Due {
    id: u64,
    flight: Flight,
    /// Its receiver's state.
    before: Option<ServerStatus>,
    is_routine: bool,
}

impl Due {
    fn of(world: &World) -> Option<Due> {
        let (id, flight) = world.next_arrival()?;
        let before = world.status(flight.to);
        Some(Due { id, flight: flight.clone(), before, is_routine: is_routine(world, flight) })
    }

    /// Says how it has ended in the last event. `None` if a command has given it another time.
    fn ending(&self, world: &World) -> Option<Result<(), LossReason>> {
        world.trace().of_event(world.event()).into_iter().find_map(|record| {
            if let TraceEvent::Lost { flight, reason, .. } = record.what {
                return (flight == self.id).then_some(Err(reason));
            }
            matches!(record.what, TraceEvent::Delivered { flight, .. } if flight == self.id)
                .then_some(Ok(()))
        })
    }

    fn arrival(&self, world: &World) -> Option<Arrival> {
        let Flight { from, to, ref message, .. } = self.flight;
        let carried = cargo(world, message);
        let essence = |it: &ServerStatus| (it.role, it.term, it.leader, it.commit);
        let after = world.status(to);
        let has_data =
            matches!(carried, Cargo::Entries(..) | Cargo::Snapshot(..) | Cargo::Forwarded);
        let is_news = !self.is_routine && (self.before.is_some() || has_data)
            || self.before.as_ref().map(essence) != after.as_ref().map(essence)
            || carried != Cargo::Connection
                && sent(world).any(|(_, it)| starts_repair(world, to, it));
        let arrival =
            Arrival { event: world.event(), at_ns: world.now_ns(), name: carried.name(), from, to };
        (is_news && self.ending(world).is_some()).then_some(arrival)
    }
}

/// Whether a routine message's answer is more than routine.
#[expect(clippy::wildcard_enum_match_arm, reason = "an idle cluster sends no other message")]
fn starts_repair(world: &World, from: Node, message: &Message) -> bool {
    match cargo(world, message) {
        Cargo::Heartbeat | Cargo::Connection | Cargo::Accepted(_) | Cargo::Ballot(_) => false,
        Cargo::Commit(_) => narrator(world).is_probe(world, from, message),
        _ => true,
    }
}

/// Lists the messages of the last event, each with its receiver.
fn sent(world: &World) -> impl Iterator<Item = (Node, &Message)> {
    world.trace().of_event(world.event()).into_iter().filter_map(|record| {
        let (TraceEvent::Sent { to, message, .. }
        | TraceEvent::Lost { to, unsent: Some(message), .. }) = &record.what
        else {
            return None;
        };
        Some((*to, message))
    })
}

/// Runs the next event of a world that keeps its records, and returns its arrival.
pub(super) fn step(world: &mut World) -> Option<Arrival> {
    let due = Due::of(world);
    world.step()?;
    due?.arrival(world)
}

/// Runs the next event, and describes its arrival.
pub fn describe_next(world: &mut World) -> Option<ArrivalView> {
    let due = Due::of(world);
    let before = due.as_ref().and_then(|due| world.machine(due.flight.to).server().cloned());
    world.keep_records();
    world.report_decisions();
    world.step()?;
    let due = due?;
    let arrival = due.arrival(world)?;
    let lost = due.ending(world)?.err();
    Some(ArrivalView {
        card: arrived_card(world, due.id, &due.flight, lost),
        transit: transit(world, due.id, &due.flight),
        effect: Some(effect(world, arrival, &due.flight.message, lost, before.as_ref())),
    })
}

fn effect(
    world: &World,
    Arrival { name, from, to: node, .. }: Arrival,
    message: &Message,
    lost: Option<LossReason>,
    before: Option<&Server>,
) -> StageView {
    let tell = |sentence| StageView::of_cluster(Some(node), name, sentence);
    let down = [Claim::On(node, Fact::Down)];
    let what = noun(world, message);
    let Some(before) = before else {
        return tell(say!("{node} is down, so it never gets {what} from {from}.")).claiming(down);
    };
    let Some(after) = world.machine(node).server() else {
        return tell(say!("{node} stops just as it gets {what} from {from}.")).claiming(down);
    };
    tell(match lost {
        Some(LossReason::Partition | LossReason::Chance | LossReason::ByHand) => {
            say!("The link from {from} is cut, so {node} never gets {what}.")
        }
        Some(LossReason::QueueFull) => {
            say!("{node} is paused, and its buffer is full. It never gets {what}.")
        }
        Some(LossReason::ReceiverDown | LossReason::OtherCluster) => {
            say!("{node} is not the member that {from} knows, so it refuses {what}.")
        }
        None if world.machine(node).is_paused() => {
            say!("{node} is paused, so it does not read {what} from {from} yet.")
        }
        None if before.is_booting() => {
            say!("{node} is still starting, so it does not handle {what} from {from}.")
        }
        None => {
            let receipt = Receipt { world, from, node, message, before, after };
            let told = narrator(world).receipt(&receipt);
            return told.unwrap_or_else(|| tell(say!("{node} gets {what} from {from}.")));
        }
    })
}

fn noun(world: &World, message: &Message) -> Phrase {
    match cargo(world, message) {
        Cargo::Entries(first, last) if first == last => narrator(world).entry(first),
        Cargo::Entries(first, last) => say!("entries {first} to {last}"),
        Cargo::Snapshot(..) => say!("message" => "the snapshot"),
        Cargo::Commit(_) => say!("message" => "the commit notice"),
        Cargo::Accepted(_) => say!("message" => "the acknowledgment"),
        Cargo::Rejected(_) => say!("message" => "the rejection"),
        Cargo::Campaign { .. } => say!("message" => "the request for a vote"),
        Cargo::Vote { .. } | Cargo::Ballot(_) => say!("message" => "the vote"),
        Cargo::Forwarded => say!("message" => "the forwarded request"),
        Cargo::Heartbeat => say!("message" => "the heartbeat"),
        Cargo::Truncate(_) | Cargo::Connection | Cargo::Other(_) => message.describe().0.into(),
    }
}
