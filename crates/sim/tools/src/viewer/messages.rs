//! Builds the view of the messages that are in flight or were lost.

use phrase::Phrase;
use sim::activity::name_of;
use sim::base::ClientId;
use sim::client::Clients;
use sim::engine::{Message, Operation, Part, Progress};
use sim::network::{Flight, Loss};
use sim::rule::MessageKind;
use sim::view::{Endpoint, LossView, MessageClass, MessageView};
use sim::world::World;

/// Returns the peer messages, then the client messages, each oldest first.
pub(super) fn messages(world: &World) -> Vec<MessageView> {
    // Show only the first segment that waits on a connection, and none that waits for a stopped server.
    let mut stalled = Vec::new();
    let is_shown = |(_, flight): &(u64, &Flight)| {
        let Some(segment) =
            flight.message.segment().filter(|_| world.has_connections() && flight.is_held())
        else {
            return true;
        };
        let way = (segment.connection, flight.to);
        let is_first = !stalled.contains(&way);
        stalled.extend(is_first.then_some(way));
        is_first && world.machine(flight.to).is_up()
    };
    let flights = world.network().flights().filter(is_shown).map(|(id, flight)| {
        let class = class_of(&flight.message);
        let (kind, _, label) = flight.message.describe();
        MessageView {
            id,
            from: Endpoint::Node(flight.from),
            to: Endpoint::Node(flight.to),
            class,
            is_response: flight.message.is_response(),
            source: flight.message.source().to_owned(),
            kind,
            label,
            sign: flight.message.sign(),
            sent_ns: flight.sent_ns,
            arrives_ns: if flight.is_held() {
                held_until(world, flight)
            } else {
                flight.arrives_ns
            },
            is_held: flight.is_held(),
        }
    });
    let clients = world.clients();
    let asked = clients
        .all_pending()
        .filter(|one| !one.command.is_simulator_only())
        .filter_map(|one| travelling(clients, one));
    flights.chain(asked).collect()
}

pub(super) fn losses(world: &World) -> Vec<LossView> {
    let loss =
        |loss: &Loss| LossView { at_ns: loss.at_ns, id: loss.flight, from: loss.from, to: loss.to };
    world.network().losses().map(loss).collect()
}

/// Returns a fake arrival time that places a held message halfway along its link.
fn held_until(world: &World, flight: &Flight) -> u64 {
    world.now_ns() + (world.now_ns() - flight.sent_ns) + 1
}

/// The first ID for client messages, above all peer message numbers. The offset is twice the request ID, plus one for a
/// response.
const CLIENT_MESSAGES: u64 = 1 << 62;

/// Returns the ID of a client's request or of its reply.
pub(super) fn client_message(request: u64, is_reply: bool) -> u64 {
    CLIENT_MESSAGES + request * 2 + u64::from(is_reply)
}

fn travelling(clients: &Clients, operation: &Operation) -> Option<MessageView> {
    let place = (0..)
        .zip(clients.external())
        .find(|(_, (client, ..))| Some(*client) == operation.client.external());
    let name = name_of(&operation.command).filter(|_| operation.client == ClientId::CONSOLE);
    let client = match (place, name) {
        (Some((place, _)), _) => Endpoint::External(place),
        (None, Some(name)) => Endpoint::Named(name),
        (None, None) => Endpoint::Client(clients.shown_as(operation.client)),
    };
    let server = Endpoint::Node(operation.node);
    let id = client_message(operation.request, false);
    let message = |id, from, to, class, sent_ns, arrives_ns| MessageView {
        id,
        from,
        to,
        class,
        is_response: class == MessageClass::Reply,
        source: String::new(),
        kind: operation.command.verb().to_owned(),
        label: operation.command.to_string().into(),
        sign: None,
        sent_ns,
        arrives_ns,
        is_held: false,
    };
    match &operation.progress {
        Progress::Asking { arrives_ns } => Some(message(
            id,
            client,
            server,
            MessageClass::Request,
            operation.started_ns,
            *arrives_ns,
        )),
        Progress::Waiting { .. } | Progress::AtServer => None,
        Progress::Answering { sent_ns, arrives_ns, .. } => {
            Some(message(id + 1, server, client, MessageClass::Reply, *sent_ns, *arrives_ns))
        }
    }
}

/// Returns a message's name and a short summary.
pub fn describe_message(message: &Message) -> (String, Phrase) {
    let (name, _, says) = message.describe();
    (name, says)
}

pub(super) fn class_of(message: &Message) -> MessageClass {
    match message.part() {
        Some(Part::Response) => MessageClass::AppendResponse,
        Some(Part::Request) | None => class(message.kind()),
    }
}

fn class(kind: MessageKind) -> MessageClass {
    match kind {
        MessageKind::Vote | MessageKind::VoteResponse => MessageClass::Vote,
        MessageKind::Append => MessageClass::Append,
        MessageKind::Snapshot => MessageClass::Snapshot,
        MessageKind::AppendResponse => MessageClass::AppendResponse,
        MessageKind::Heartbeat | MessageKind::HeartbeatResponse => MessageClass::Heartbeat,
        MessageKind::Proposal => MessageClass::Proposal,
        MessageKind::Read => MessageClass::Read,
        MessageKind::Other => MessageClass::Other,
    }
}
