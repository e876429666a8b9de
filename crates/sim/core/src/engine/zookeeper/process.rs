//! Adapts the ZooKeeper server to the simulator. The [client side](super::client) translates between the simulator's
//! requests and the server's connections.

use std::collections::VecDeque;
use std::ops::Range;

use ::zookeeper::Zxid;
use ::zookeeper::server::quorum::{QuorumEvent, Segment, ServerId};
use ::zookeeper::server::{
    ClientMessage, ConnectionId, Effects as ServerEffects, Input as ServerInput,
    Message as ServerMessage, Phase, Server as ZooKeeper, ServerEvent,
};
use disk::Disk;
use ordered::Set;

use super::client::{Clients, reply};
use super::ensemble::{self, machine_of};
use super::event::{Event, proposal_of};
use super::exit::{blames, place};
use super::print::Reply;
use super::words;
use crate::base::{Node, Role};
use crate::bugs::BugId;
use crate::engine::{self, Memory, Message, StartContext};
use crate::machine::{
    ClientOutput, Effects, Fatal, Input, Process, Proposed, Replayed, ServerStatus, Start,
    StreamInput,
};
use crate::rng::Stream;
use crate::view::SessionClient;

/// The exit message of a process that was asked to terminate.
const TERMINATED: &str = "signal: terminated";

/// A server and its clients' connections.
#[derive(Clone, Debug)]
pub struct Server {
    node: Node,
    /// The number of machines in the cluster.
    nodes: u32,
    /// The last transaction that an ensemble member knows is committed. Between two roles, its tree may have more.
    committed: Zxid,
    zookeeper: ZooKeeper,
    clients: Clients,
    /// The client traffic of the last step, for the checks. It is not part of the trace.
    exchanges: Vec<Exchange>,
    /// Both are empty between steps. They keep their memory for the next one.
    inputs: VecDeque<ServerInput>,
    effects: ServerEffects,
}

/// A message between a server and a client library, with the stream of its connection.
#[derive(Clone, Debug)]
pub enum Exchange {
    /// The server received a message, which may belong to a simulated client's operation.
    Received(u64, ClientMessage, Option<u64>),
    /// The server sent a message.
    Sent(u64, ServerMessage),
    /// The server has applied the transactions up to this one, and has sent their messages.
    Applied(Zxid),
}

/// Creates a server that has not accessed its disk yet.
pub(super) fn start(
    site: &StartContext<'_>,
    _: &mut Memory,
    bugs: &Set<BugId>,
    stream: &mut Stream,
) -> engine::Server {
    let mut config =
        site.spec.engine.zookeeper().config(site.spec, site.node, site.start == Start::Existing);
    super::bugs::switch_on(bugs, &mut config);
    let zookeeper = ZooKeeper::new(config, stream.draw());
    let server = Server {
        node: site.node,
        nodes: site.spec.nodes,
        committed: Zxid::ZERO,
        zookeeper,
        clients: Clients::new(site.spec.nodes > 1),
        exchanges: Vec::new(),
        inputs: VecDeque::new(),
        effects: ServerEffects::default(),
    };
    engine::Server::Zookeeper(Box::new(server))
}

impl Server {
    /// The wrapped server, for views.
    pub fn server(&self) -> &ZooKeeper {
        &self.zookeeper
    }

    /// Counts the pings on the connection of a simulated client's session.
    pub fn pings_of(&self, session: i64) -> u64 {
        self.clients.pings_of(session)
    }

    /// Finds the client that owns a session.
    pub fn client_of(&self, session: i64) -> Option<SessionClient> {
        self.clients.client_of(session)
    }

    /// The client traffic of the last step, in order.
    pub fn exchanges(&self) -> &[Exchange] {
        &self.exchanges
    }

    fn note_received(&mut self, input: &ServerInput) {
        let ServerInput::Client { connection, message } = input else { return };
        let xid = if let ClientMessage::Request { xid, .. } = message { Some(*xid) } else { None };
        let operation = xid.and_then(|xid| self.clients.request_of(*connection, xid));
        self.exchanges.push(Exchange::Received(connection.0, message.clone(), operation));
    }

    fn note_sent(&mut self, messages: &[(ConnectionId, ServerMessage)]) {
        self.exchanges.extend(messages.iter().map(|(id, one)| Exchange::Sent(id.0, one.clone())));
        let database = self.zookeeper.view().database();
        self.exchanges.extend(database.map(|database| Exchange::Applied(database.last_processed)));
    }

    fn is_standalone(&self) -> bool {
        self.nodes == 1
    }

    /// Converts a simulator input to server inputs, and queues them.
    fn queue(&mut self, now_ns: u64, input: Input, effects: &mut Effects) -> Result<(), Fatal> {
        let is_standalone = self.is_standalone();
        let inputs = &mut self.inputs;
        match input {
            Input::Boot => inputs.push_back(ServerInput::Boot),
            Input::Campaign => inputs.push_back(ServerInput::Campaign),
            Input::Snapshot => inputs.push_back(ServerInput::Snapshot),
            Input::Tick | Input::Timers if is_standalone => {
                inputs.extend(self.clients.pings(now_ns));
            }
            Input::Tick | Input::Timers => inputs.push_back(ServerInput::Timer),
            Input::Synced(ticket) => inputs.push_back(ServerInput::Synced(ticket)),
            Input::SyncFailed(ticket, error) => {
                inputs.push_back(ServerInput::SyncFailed(ticket, error));
            }
            Input::Stop => return Err(Fatal::signal(TERMINATED)),
            Input::Request { id, client, command } => {
                match words::answer(self.zookeeper.view(), now_ns, &command.zookeeper().ask) {
                    Some(text) => reply(effects, id, None, Reply::Text(text)),
                    None => {
                        inputs.extend(self.clients.request(now_ns, client, id, command, effects));
                    }
                }
            }
            Input::GaveUp(request) => self.clients.cancel(request),
            // The server does not accept connections yet. The client retries, and its requests wait.
            Input::Watch { stream, payload: StreamInput::OpenSession { .. } }
                if self.zookeeper.view().phase() != Phase::Serving =>
            {
                effects
                    .to_clients
                    .push(ClientOutput::WatchEnded(stream, engine::ClientError::ConnectionLoss));
            }
            Input::Watch { stream, payload } => {
                inputs.extend(self.clients.stream_input(now_ns, stream, payload, effects));
            }
            Input::Message(Message::Zookeeper(super::Message { from, segment, .. })) => {
                inputs.push_back(ServerInput::Peer { from: from.0.into(), segment });
            }
            Input::Message(_) | Input::Unreachable(_) => {}
        }
        Ok(())
    }
}

impl Process for Server {
    fn step(
        &mut self,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal> {
        self.exchanges.clear();
        self.queue(now_ns, input, effects)?;
        let mut own = std::mem::take(&mut self.effects);
        own.wants_decisions = effects.wants_decisions;
        while let Some(input) = self.inputs.pop_front() {
            self.clients.note_xid(&input, effects);
            self.note_received(&input);
            let result = self.zookeeper.step(now_ns, input, disk, &mut own);
            result.map_err(|own| Fatal {
                blames: blames(&own.cause, disk),
                place: place(&own.cause),
                reason: own.reason,
            })?;
            for event in own.trace.drain(..) {
                self.report(event, effects);
            }
            self.send(&mut own.segments, effects);
            self.note_sent(&own.messages);
            for (ConnectionId(stream), message) in own.messages.drain(..) {
                let view = self.zookeeper.view();
                self.inputs.extend(self.clients.receive(view, stream, message, now_ns, effects));
            }
        }
        self.effects = own;
        Ok(())
    }

    fn status(&self) -> ServerStatus {
        let view = self.zookeeper.view();
        let applied = view.database().map_or(0, |database| database.last_processed.0);
        let number = |zxid: i64| u64::try_from(zxid).unwrap_or(0);
        let role = match view.peer() {
            Some(peer) => ensemble::status(peer, self.nodes, self.node),
            None if self.is_standalone() => {
                ServerStatus { role: Role::Leader, leader: Some(self.node), ..Default::default() }
            }
            None => ServerStatus::default(),
        };
        ServerStatus {
            is_booting: self.is_booting(),
            last_index: number(view.last_prepared().0),
            commit: number(if self.is_standalone() { applied } else { self.committed.0 }),
            applied: number(applied),
            revision: applied,
            ..role
        }
    }

    fn set_machines(&mut self, nodes: u32) {
        self.nodes = nodes;
    }

    fn is_serving(&self) -> bool {
        self.zookeeper.view().phase() == Phase::Serving
    }

    fn replayed(&self) -> Replayed {
        let ::zookeeper::server::Replayed { transactions, bytes } =
            self.zookeeper.view().replayed();
        Replayed::transactions(transactions, bytes)
    }

    fn is_booting(&self) -> bool {
        matches!(self.zookeeper.view().phase(), Phase::Off | Phase::Booting)
    }

    fn due_ns(&self) -> Option<u64> {
        self.zookeeper.due_ns()
    }

    fn member_id(&self) -> u64 {
        self.node.0.into()
    }

    fn uses_pre_vote(&self) -> bool {
        true
    }

    fn members(&self) -> Vec<(Node, bool)> {
        let Some(peer) = self.zookeeper.view().peer() else { return vec![(self.node, true)] };
        let servers = peer.members().servers.iter();
        servers
            .filter_map(|(id, one)| Some((machine_of(*id, self.nodes)?, !one.is_observer)))
            .collect()
    }

    fn note_sender(&mut self, _: Node, _: &Message) {}

    /// On a standalone server, a transaction has its zxid from the start.
    fn proposals(&self, entries: Range<u64>) -> Vec<Proposed> {
        let proposal = |zxid: u64| {
            let Some(peer) = self.zookeeper.view().peer() else { return Some(zxid) };
            let header = &peer.transaction(Zxid(zxid.cast_signed()))?.header;
            Some(proposal_of(header.session, header.cxid))
        };
        let proposed = |index| Some(Proposed { proposal: proposal(index)?, index, term: 0 });
        entries.filter_map(proposed).collect()
    }

    fn value(&self, key: &[u8]) -> Option<Vec<u8>> {
        let node = self.zookeeper.view().database()?.tree.node(std::str::from_utf8(key).ok()?)?;
        Some(node.data.as_deref().unwrap_or_default().to_vec())
    }
}

impl Server {
    fn report(&mut self, event: ServerEvent, effects: &mut Effects) {
        if let ServerEvent::Quorum(
            QuorumEvent::Committed(zxid) | QuorumEvent::Established { last: zxid, .. },
        ) = &event
        {
            self.committed = self.committed.max(*zxid);
        } else if matches!(event, ServerEvent::Quorum(QuorumEvent::UpToDate { .. })) {
            let database = self.zookeeper.view().database();
            self.committed = database.map_or(Zxid::ZERO, |database| database.last_processed);
        }
        let request_of = |connection, xid| self.clients.request_of(connection, xid);
        let events = Event::all(event, self.is_standalone(), request_of);
        effects.trace.extend(events.map(engine::ServerEvent::Zookeeper));
    }

    /// A server that has no machine never responds.
    fn send(&self, segments: &mut Vec<(ServerId, Segment)>, effects: &mut Effects) {
        for (to, segment) in segments.drain(..) {
            if let Some(to) = machine_of(to, self.nodes) {
                effects.messages.push((to, super::Message { from: self.node, to, segment }.into()));
            }
        }
    }
}
