//! The client side of a server's connections.
//!
//! ```text
//! session     the state that a client keeps across connections
//! connection  the client library's state on one connection
//! steps       runs a zkCli command as a sequence of requests
//! socket      the connection of an external client, which has its own library
//! ```
//!
//! A simulated client sends commands as requests, and receives session events on a stream. The server sees both as one
//! connection, so on a standalone server a request that arrives before its stream waits for the stream, and this module
//! sends the pings. In an ensemble, `sim::client` does both, since it has to detect an unresponsive server.
//!
//! The library runs in the server's step, so a command's follow-up requests have no latency. Fingerprints depend on this.

pub mod connection;
pub mod session;
pub mod socket;
mod steps;

use std::collections::VecDeque;
use std::sync::Arc;

use ::zookeeper::request::Reply as ServerReply;
use ::zookeeper::server::quorum::PeerView;
use ::zookeeper::server::{
    ClientMessage, ConnectionId, Input as ServerInput, Message as ServerMessage, View,
};
use ::zookeeper::{Code, Zxid};
use ordered::Map;

use self::connection::{
    Client, Connection, OWN_XID, client_input, connect, remembered, to_remember,
};
use self::session::{Session, SessionMessage, nanoseconds};
use self::socket::Socket;
use self::steps::Next;
use crate::base::ClientId;
use crate::engine::zookeeper::command::Ask;
use crate::engine::zookeeper::print::Reply;
use crate::engine::{self, AnswerBody, ClientError};
use crate::machine::{Answer, Certainty, ClientOutput, Effects, StreamInput};
use crate::view::SessionClient;

/// The clients of one server.
#[derive(Clone, Debug, Default)]
pub(super) struct Clients {
    /// Whether the server is an ensemble member.
    is_member: bool,
    connections: Vec<Connection>,
    /// The connections of external clients, by stream.
    sockets: Map<u64, Socket>,
    /// Requests that arrived before their connection.
    early: Vec<(Client, u64, Arc<engine::Command>)>,
    /// The client that owns each session, even after the client is gone.
    owners: Map<i64, Client>,
}

impl Clients {
    pub(super) fn new(is_member: bool) -> Clients {
        Clients { is_member, ..Clients::default() }
    }

    /// Drops a request that the client library has not sent yet.
    pub(super) fn cancel(&mut self, request: u64) {
        self.early.retain(|(_, id, _)| *id != request);
        for connection in &mut self.connections {
            connection.waiting.retain(|(id, _)| *id != request);
        }
    }

    /// Finds the client that owns a session.
    pub(super) fn client_of(&self, session: i64) -> Option<SessionClient> {
        Some(match self.owners.get(&session)? {
            (client, Some(name)) if !client.is_automatic() => SessionClient::Named(name.clone()),
            (ClientId::CONSOLE, _) => SessionClient::Console,
            (load, _) => SessionClient::Load((*load).into()),
        })
    }

    pub(super) fn pings_of(&self, session: i64) -> u64 {
        self.connections.iter().rfind(|one| one.session == session).map_or(0, |one| one.pings)
    }

    fn connection(&mut self, stream: u64) -> Option<&mut Connection> {
        self.connections.iter_mut().find(|one| one.stream == stream)
    }

    /// Generates pings. Like the client library, each client sends a message at least every third of its timeout.
    pub(super) fn pings(&mut self, now_ns: u64) -> Vec<ServerInput> {
        let is_due = |one: &&mut Connection| {
            let third_ns = nanoseconds(one.timeout_ms) / 3;
            one.timeout_ms > 0 && now_ns >= one.last_sent_ns + third_ns
        };
        let due = self.connections.iter_mut().filter(is_due);
        let pings = due.map(|one| {
            one.last_sent_ns = now_ns;
            one.pings += 1;
            client_input(one.stream, ClientMessage::Ping)
        });
        let pings: Vec<ServerInput> = pings.collect();
        if pings.is_empty() { vec![ServerInput::Timer] } else { pings }
    }

    pub(super) fn request(
        &mut self,
        now_ns: u64,
        client: ClientId,
        request: u64,
        command: Arc<engine::Command>,
        effects: &mut Effects,
    ) -> Option<ServerInput> {
        let client = (client, command.zookeeper().client.clone());
        let Some(connection) = self.connections.iter_mut().find(|one| one.client == client) else {
            if self.is_member {
                lose(effects, request);
            } else {
                self.early.push((client, request, command));
            }
            return None;
        };
        connection.take(now_ns, request, command)
    }

    /// Handles a client message on a session stream.
    pub(super) fn stream_input(
        &mut self,
        now_ns: u64,
        stream: u64,
        input: StreamInput,
        effects: &mut Effects,
    ) -> Vec<ServerInput> {
        match input {
            StreamInput::OpenSession { session, last_seen, client } => {
                let (session, last_seen) = (session.zookeeper(), Zxid(last_seen));
                let client = (client, session.client.clone());
                let mut inputs = self.close_earlier(&client);
                let connection = Connection {
                    stream,
                    client: client.clone(),
                    session: session.id,
                    asked: Vec::new(),
                    waiting: VecDeque::new(),
                    library: Session::clone(session),
                    last_xid: session.last_xid,
                    timeout_ms: 0,
                    last_sent_ns: now_ns,
                    pings: 0,
                    is_closing: false,
                };
                self.connections.push(connection);
                inputs.push(client_input(
                    stream,
                    ClientMessage::Connect(connect(session, last_seen)),
                ));
                inputs.extend(remembered(session, last_seen).map(|request| {
                    client_input(stream, ClientMessage::Request { xid: OWN_XID, request })
                }));
                for (_, request, command) in
                    self.early.extract_if(.., |(one, ..)| *one == client).collect::<Vec<_>>()
                {
                    inputs.extend(self.request(now_ns, client.0, request, command, effects));
                }
                inputs
            }
            StreamInput::Sent(command) => {
                let Ask::Call(call) = &command.zookeeper().ask else { return Vec::new() };
                self.sockets.get_or_default(stream).sent(call);
                vec![client_input(stream, call.message().clone())]
            }
            StreamInput::Ping => {
                let Some(connection) = self.connection(stream) else { return Vec::new() };
                connection.pings += 1;
                vec![client_input(stream, ClientMessage::Ping)]
            }
            StreamInput::Taken(_) | StreamInput::OpenWatch { .. } => Vec::new(),
            StreamInput::Close => {
                self.sockets.remove(&stream);
                self.connections.retain(|one| one.stream != stream);
                vec![client_input(stream, ClientMessage::Close)]
            }
        }
    }

    /// Closes a client's earlier connection. An ensemble's client has only one, but the close of the old connection may
    /// still be in flight.
    fn close_earlier(&mut self, client: &Client) -> Vec<ServerInput> {
        let is_member = self.is_member;
        let earlier = self.connections.extract_if(.., |one| is_member && one.client == *client);
        earlier.map(|one| client_input(one.stream, ClientMessage::Close)).collect()
    }

    /// Handles a server message to a client, and returns the client library's follow-up requests.
    pub(super) fn receive(
        &mut self,
        server: View<'_>,
        stream: u64,
        message: ServerMessage,
        now_ns: u64,
        effects: &mut Effects,
    ) -> Vec<ServerInput> {
        if let Some(socket) = self.sockets.get_mut(&stream) {
            let frame =
                engine::WatchAnswer::Zookeeper(SessionMessage::Frame(socket.frame(message).into()));
            effects.to_clients.push(ClientOutput::Watch(stream, Arc::new(frame)));
            return Vec::new();
        }
        let Some(at) = self.connections.iter().position(|one| one.stream == stream) else {
            return Vec::new();
        };
        let connection = &mut self.connections[at];
        let mut deliver = |library: &mut Session, update: SessionMessage| {
            library.take(&update);
            effects.to_clients.push(ClientOutput::Watch(
                stream,
                Arc::new(engine::WatchAnswer::Zookeeper(update)),
            ));
        };
        match message {
            ServerMessage::Connected { session, timeout_ms, .. } => {
                (connection.session, connection.timeout_ms) = (session, timeout_ms);
                // A paused server assigns a request's xid after its client has left. A real client assigns the xid when
                // it sends the request.
                let open = server.peer().into_iter().flat_map(PeerView::uncommitted);
                for logged in open.filter(|logged| logged.header.session == session) {
                    connection.last_xid = connection.last_xid.max(logged.header.cxid);
                }
                let client = connection.client.clone();
                self.owners.insert(session, client);
                let alive = server.database().map(|database| &database.sessions);
                let is_alive = |owned: &i64| alive.is_some_and(|alive| alive.contains_key(owned));
                self.owners.retain(|owned, _| *owned == session || is_alive(owned));
                deliver(&mut connection.library, SessionMessage::Connected { session, timeout_ms });
            }
            ServerMessage::SessionExpired => {
                let Connection { session, mut library, .. } = self.connections.remove(at);
                deliver(&mut library, SessionMessage::Expired { session });
            }
            ServerMessage::Event(event) => {
                deliver(&mut connection.library, SessionMessage::Event(event));
            }
            ServerMessage::Pong { .. } if !self.is_member => {}
            ServerMessage::Pong { .. } => deliver(&mut connection.library, SessionMessage::Pong),
            ServerMessage::Answer { xid, zxid, result } => {
                return self.answered(stream, xid, zxid, result, now_ns, effects);
            }
            ServerMessage::Closed => {
                let mut closed = self.connections.remove(at);
                if closed.is_closing {
                    deliver(&mut closed.library, SessionMessage::Closed);
                } else {
                    let waiting = closed.waiting.iter().map(|(request, _)| *request);
                    let asked = closed.asked.iter().map(|one| one.request);
                    asked.chain(waiting).for_each(|request| lose(effects, request));
                    effects
                        .to_clients
                        .push(ClientOutput::WatchEnded(stream, ClientError::ConnectionLoss));
                }
            }
        }
        Vec::new()
    }

    fn answered(
        &mut self,
        stream: u64,
        xid: i32,
        zxid: Zxid,
        result: Result<ServerReply, Code>,
        now_ns: u64,
        effects: &mut Effects,
    ) -> Vec<ServerInput> {
        let Some(connection) = self.connection(stream) else { return Vec::new() };
        let Some(at) = connection.asked.iter().position(|one| one.xid == xid) else {
            return Vec::new();
        };
        let asked = &mut connection.asked[at];
        if let Some(update) = to_remember(&connection.library, &asked.last, &result) {
            connection.library.take(&update);
            effects.to_clients.push(ClientOutput::Watch(
                stream,
                Arc::new(engine::WatchAnswer::Zookeeper(update)),
            ));
        }
        let next = asked.steps.answered(result);
        let waiting = connection.waiting.iter().map(|(request, _)| *request);
        effects.to_clients.extend(waiting.map(ClientOutput::Progress));
        match next {
            Next::Ask(request) => {
                let mut asked = connection.asked.remove(at);
                effects.to_clients.push(ClientOutput::Progress(asked.request));
                asked.last = request.clone();
                vec![connection.ask(now_ns, asked)]
            }
            Next::Done(answer) => {
                let request = connection.asked.remove(at).request;
                let next = connection.go_on(now_ns);
                reply(effects, request, (zxid != Zxid::ZERO).then_some(zxid), answer);
                next
            }
        }
    }

    /// Reports the last xid to the client. The client needs it at its next server.
    pub(super) fn note_xid(&self, input: &ServerInput, effects: &mut Effects) {
        if let ServerInput::Client {
            connection,
            message: ClientMessage::Request { xid: xid @ 1.., .. },
        } = input
            && self.is_member
            && !self.sockets.contains_key(&connection.0)
        {
            let note = engine::WatchAnswer::Zookeeper(SessionMessage::Asked { xid: *xid });
            effects.to_clients.push(ClientOutput::Note(connection.0, Arc::new(note)));
        }
    }

    /// Finds the client request with this connection and xid.
    pub(super) fn request_of(&self, connection: ConnectionId, xid: i32) -> Option<u64> {
        let own = self.connections.iter().find(|one| one.stream == connection.0)?;
        own.asked.iter().find(|one| one.xid == xid).map(|one| one.request)
    }
}

/// Fails a request whose connection the server has closed.
fn lose(effects: &mut Effects, request: u64) {
    let body = AnswerBody::Unavailable(ClientError::ConnectionLoss);
    let answer = Answer { certainty: Certainty::Unknown, revision: None, body };
    effects.to_clients.push(ClientOutput::Reply(request, answer));
}

pub(super) fn reply(effects: &mut Effects, request: u64, zxid: Option<Zxid>, reply: Reply) {
    let certainty = match reply {
        Reply::Failed(_) | Reply::Refused(_) => Certainty::NotDone,
        Reply::Answer(_)
        | Reply::Text(_)
        | Reply::Paths(_)
        | Reply::Deleted(_)
        | Reply::Quota { .. } => Certainty::Done,
    };
    let answer =
        Answer { certainty, revision: zxid.map(|zxid| zxid.0), body: AnswerBody::Zookeeper(reply) };
    effects.to_clients.push(ClientOutput::Reply(request, answer));
}
