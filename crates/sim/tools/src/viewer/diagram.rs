//! Builds the space-time diagram from the trace's latest records, and puts one of its messages into words.

use std::collections::BTreeMap;

use phrase::{Phrase, say};
use sim::activity::Activity;
use sim::base::{Node, Outcome};
use sim::engine::{Command, Message, Progress};
use sim::network::{Flight, HELD_NS, LossReason};
use sim::rule::MessageKind;
use sim::trace::{Record, TraceEvent};
use sim::view::{
    Client, DiagramView, Fate, Hop, Label, MessageCard, MessageClass, Party, Reply, Tag,
};
use sim::world::World;

use super::annotations::{palette, reply};
use super::logs::cargo;
use super::messages::{class_of, client_message};

/// The most messages in a diagram.
const HOPS_MAX: usize = 800;
/// The first ID for messages that were lost before they were sent. Flights and client messages have lower IDs.
const UNSENT: u64 = 1 << 63;

/// What a message carries.
#[derive(Clone, Copy)]
enum Payload<'a> {
    Peer(&'a Message),
    Request(&'a Command),
    Reply(&'a Command),
}

/// Builds the diagram of a world that belongs to a timeline.
pub fn diagram(world: &World) -> DiagramView {
    let Some(activity) = world.activity.as_deref() else { return DiagramView::default() };
    let mut hops = Hops::of(world, activity).shown();
    let first_ns = world.trace().latest().last().map_or(world.now_ns(), |record| record.at_ns);
    let begun_ns = world.lesson_begins_ns().filter(|begun_ns| *begun_ns <= world.now_ns());
    let begun_ns = begun_ns.map(|begun_ns| begun_ns.max(load_ended_ns(world, &hops)));
    let early = hops.iter().take_while(|hop| Some(hop.sent_ns) < begun_ns).count();
    let surplus = hops.len().saturating_sub(HOPS_MAX).max(early);
    hops.drain(..surplus);
    let roles = activity
        .roles
        .iter()
        .flat_map(|(node, roles)| roles.iter().map(|(at_ns, role)| (*at_ns, *node, *role)));
    let mut roles: Vec<_> = roles.collect();
    ordered::sort_by_key(&mut roles, |(at_ns, ..)| *at_ns);
    DiagramView {
        since_ns: hops.first().filter(|_| surplus > 0).map_or(first_ns, |hop| hop.sent_ns),
        until_ns: world.now_ns(),
        hops,
        roles,
        partitions: activity.partitions.iter().cloned().collect(),
    }
}

/// Returns when a workload of several requests has ended, or 0. In a lesson, it only prepares the cluster.
fn load_ended_ns(world: &World, hops: &[Hop]) -> u64 {
    let mut replies = hops.iter().filter(|hop| matches!(hop.to, Party::Client(Client::Load(_))));
    let last = replies.nth(1).map(|second| replies.next_back().unwrap_or(second));
    last.filter(|_| world.clients().workloads().next().is_none()).map_or(0, |hop| hop.ends_ns)
}

/// Returns the messages that a story's picture keeps while it stands still, one for each link: those that the step waits
/// for, and those that carry a command to a running server.
pub(super) fn flights(world: &World) -> Vec<MessageCard> {
    let (awaited, mut links) = (world.awaited_messages(), BTreeMap::new());
    for (id, flight) in world.network().flights() {
        let is_awaited = awaited.contains(&id);
        let is_write = flight.message.command().is_some()
            && !flight.is_held()
            && world.machine(flight.to).is_up();
        if is_awaited || is_write {
            let newest = links.entry((flight.from, flight.to)).or_insert((is_awaited, id));
            *newest = (is_awaited, id).max(*newest);
        }
    }
    let shown =
        world.network().flights().filter(|(id, _)| links.values().any(|(_, own)| own == id));
    shown.map(|(id, flight)| peer_card(flight_hop(id, flight), &flight.message)).collect()
}

/// Puts a message into words that has just arrived, or has been lost at its end.
pub(crate) fn arrived_card(
    world: &World,
    id: u64,
    flight: &Flight,
    lost: Option<LossReason>,
) -> MessageCard {
    let hop = Hop {
        fate: lost.map_or(Fate::Arrives, fate),
        cargo: Some(cargo(world, &flight.message)),
        ..flight_hop(id, flight)
    };
    peer_card(hop, &flight.message)
}

fn flight_hop(id: u64, flight: &Flight) -> Hop {
    peer_hop(id, (flight.from, flight.to), &flight.message, flight.sent_ns, flight.arrives_ns)
}

fn peer_card(hop: Hop, message: &Message) -> MessageCard {
    let (kind, term, summary) = message.describe();
    let (headline, fields) = message.wording().unwrap_or_else(|| (kind.as_str().into(), summary));
    MessageCard { hop, headline, term, fields, command: message.command(), kind }
}

/// Puts a recent message into words.
pub fn card(world: &World, id: u64) -> Option<MessageCard> {
    let found =
        Hops::of(world, world.activity.as_deref()?).all.into_iter().find(|(hop, _)| hop.id == id);
    // The trace omits the responses to heartbeats, and forgets a message that is held for long.
    let (hop, payload) = found.or_else(|| {
        let (_, flight) = world.network().flights().find(|(own, _)| *own == id)?;
        Some((flight_hop(id, flight), Payload::Peer(&flight.message)))
    })?;
    let (Payload::Request(command) | Payload::Reply(command)) = payload else {
        let Payload::Peer(message) = payload else { return None };
        return Some(peer_card(hop, message));
    };
    let headline = match (payload, command.label(), command.key()) {
        (Payload::Reply(_), ..) => say!("Here is your reply."),
        (_, Label::Put { .. }, _) => say!("Set this value."),
        (_, _, Some(_)) if command.is_read() => say!("What is the value?"),
        _ => say!("Run this command."),
    };
    let kind = command.verb().to_owned();
    Some(MessageCard {
        hop,
        headline,
        term: 0,
        fields: Phrase::new(),
        command: Some(command.label()),
        kind,
    })
}

fn peer_hop(
    id: u64,
    (from, to): (Node, Node),
    message: &Message,
    sent_ns: u64,
    arrives_ns: u64,
) -> Hop {
    let (fate, ends_ns) =
        if arrives_ns == HELD_NS { (Fate::Held, sent_ns) } else { (Fate::Arrives, arrives_ns) };
    let (from, to) = (Party::Server(from), Party::Server(to));
    Hop {
        id,
        from,
        to,
        class: class_of(message),
        is_faint: false,
        sent_ns,
        ends_ns,
        fate,
        tag: None,
        cargo: None,
        is_reply: message.is_response(),
    }
}

fn fate(reason: LossReason) -> Fate {
    match reason {
        LossReason::Chance | LossReason::Partition | LossReason::ByHand => Fate::LostOnTheWay,
        LossReason::ReceiverDown | LossReason::QueueFull | LossReason::OtherCluster => {
            Fate::LostAtReceiver
        }
    }
}

/// The messages in the trace, each with its contents.
struct Hops<'a> {
    world: &'a World,
    activity: &'a Activity,
    all: Vec<(Hop, Payload<'a>)>,
    /// The position of each ID in `all`.
    places: BTreeMap<u64, usize>,
}

impl<'a> Hops<'a> {
    fn of(world: &'a World, activity: &'a Activity) -> Hops<'a> {
        let mut hops = Hops { world, activity, all: Vec::new(), places: BTreeMap::new() };
        let records: Vec<&Record> = world.trace().latest().collect();
        records.into_iter().rev().for_each(|record| hops.observe(record));
        hops.update_flights();
        hops
    }

    fn push(&mut self, hop: Hop, payload: Payload<'a>) {
        self.places.insert(hop.id, self.all.len());
        self.all.push((hop, payload));
    }

    fn end(&mut self, id: u64, at_ns: u64, fate: Fate) -> Option<&mut Hop> {
        let (hop, _) = &mut self.all[*self.places.get(&id)?];
        (hop.ends_ns, hop.fate) = (at_ns, fate);
        Some(hop)
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the other records are about no message")]
    fn observe(&mut self, record: &'a Record) {
        let at_ns = record.at_ns;
        match &record.what {
            TraceEvent::Sent { flight, from, to, message, arrives_ns } => {
                self.push(
                    peer_hop(*flight, (*from, *to), message, at_ns, *arrives_ns),
                    Payload::Peer(message),
                );
            }
            TraceEvent::Lost { from, to, reason, unsent: Some(message), .. } => {
                let hop = peer_hop(
                    UNSENT + (record.event << 8) + u64::from(to.0),
                    (*from, *to),
                    message,
                    at_ns,
                    at_ns,
                );
                self.push(Hop { fate: fate(*reason), ..hop }, Payload::Peer(message));
            }
            TraceEvent::Lost { flight, reason, .. } => {
                _ = self.end(*flight, at_ns, fate(*reason));
            }
            TraceEvent::Delivered { flight, .. } => _ = self.end(*flight, at_ns, Fate::Arrives),
            TraceEvent::Requested { request, client, node, command, .. } => {
                let Some(client) = self.activity.client(*client, command) else { return };
                let tag =
                    (!matches!(client, Client::Load(_))).then(|| Tag::Request(command.label()));
                let way = (Party::Client(client), Party::Server(*node));
                let hop = Hop { tag, ..client_hop(*request, false, way, at_ns) };
                self.push(hop, Payload::Request(command));
            }
            TraceEvent::Received(_, request) => {
                _ = self.end(client_message(*request, false), at_ns, Fate::Arrives);
            }
            TraceEvent::Replied(_, request) => self.replied(*request, at_ns),
            TraceEvent::Ended { request, outcome, .. } => self.ended(*request, at_ns, *outcome),
            _ => {}
        }
    }

    fn replied(&mut self, request: u64, at_ns: u64) {
        let asked = self.places.get(&client_message(request, false)).map(|place| &self.all[*place]);
        let Some((asked, Payload::Request(command))) = asked else { return };
        let hop = client_hop(request, true, (asked.to, asked.from), at_ns);
        self.push(hop, Payload::Reply(command));
    }

    fn ended(&mut self, request: u64, at_ns: u64, outcome: Outcome) {
        let world = self.world;
        let Some(hop) = self.end(client_message(request, true), at_ns, Fate::Arrives) else {
            return;
        };
        if !matches!(hop.to, Party::Client(Client::Load(_))) {
            let known =
                world.clients().ended().rev().find(|ended| ended.operation.request == request);
            let plain = if outcome == Outcome::Acknowledged { Reply::Ok } else { Reply::Failed };
            hop.tag = Some(Tag::Reply(known.map_or(plain, |ended| reply(ended, &palette(world)))));
        }
    }

    /// Takes the ends of the messages that are still on their way from the world, since a command can change them.
    fn update_flights(&mut self) {
        let world = self.world;
        for (id, flight) in world.network().flights() {
            let (at_ns, fate) = if flight.is_held() {
                (world.now_ns(), Fate::Held)
            } else {
                (flight.arrives_ns, Fate::Arrives)
            };
            self.end(id, at_ns, fate);
        }
        for operation in world.clients().all_pending() {
            match operation.progress {
                Progress::Asking { arrives_ns } => {
                    self.end(client_message(operation.request, false), arrives_ns, Fate::Arrives)
                }
                Progress::Answering { arrives_ns, .. } => {
                    self.end(client_message(operation.request, true), arrives_ns, Fate::Arrives)
                }
                Progress::Waiting { .. } | Progress::AtServer => None,
            };
        }
    }

    /// Makes routine messages and their acknowledgments faint, and omits handshakes and responses that say nothing new.
    fn shown(self) -> Vec<Hop> {
        // For each leader and follower: the last acknowledged entry, and the last entry sent that is not routine.
        let mut links: BTreeMap<(Node, Node), (u64, u64)> = BTreeMap::new();
        let loaded = |hop: Hop, payload: Payload<'_>| match payload {
            Payload::Peer(message) if !hop.is_faint => {
                Hop { cargo: Some(cargo(self.world, message)), ..hop }
            }
            Payload::Peer(_) | Payload::Request(_) | Payload::Reply(_) => hop,
        };
        let mut show = |(mut hop, payload): (Hop, Payload<'_>)| {
            let (Payload::Peer(message), Party::Server(from), Party::Server(to)) =
                (payload, hop.from, hop.to)
            else {
                return Some(hop);
            };
            // The trace has no responses to heartbeats, so one for a read would seem to get none.
            hop.is_faint = message.is_routine()
                || message.kind() == MessageKind::Heartbeat && hop.fate == Fate::Arrives;
            if let Some(index) = message.acknowledged() {
                let (known, awaited) = links.entry((to, from)).or_default();
                hop.is_faint = *known >= *awaited && *known > 0;
                return (std::mem::replace(known, index) != index).then_some(hop);
            }
            if let Some(last) = message.last_entry().filter(|_| !hop.is_faint) {
                links.entry((from, to)).or_default().1 = last;
            }
            let is_handshake = hop.is_faint && message.kind() == MessageKind::Other;
            (message.kind() != MessageKind::HeartbeatResponse && !is_handshake).then_some(hop)
        };
        self.all
            .into_iter()
            .filter_map(|(hop, payload)| Some(loaded(show((hop, payload))?, payload)))
            .collect()
    }
}

/// Begins a request or a reply. A lost one has no record of its end, so it counts as lost until it arrives.
fn client_hop(request: u64, is_reply: bool, (from, to): (Party, Party), at_ns: u64) -> Hop {
    let (class, fate) = if is_reply {
        (MessageClass::Reply, Fate::LostOnTheWay)
    } else {
        (MessageClass::Request, Fate::LostAtReceiver)
    };
    let id = client_message(request, is_reply);
    Hop {
        id,
        from,
        to,
        class,
        is_faint: false,
        sent_ns: at_ns,
        ends_ns: at_ns,
        fate,
        tag: None,
        cargo: None,
        is_reply,
    }
}
