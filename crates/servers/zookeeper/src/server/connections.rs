//! Client connections and their sessions.
//!
//! Requests on a connection are held until its session is established. A session has one connection, so a reconnect
//! closes the old connection. Authentication is per connection, and the server responds to it immediately.

use std::sync::Arc;

use ordered::Map;

use super::handover::Submitted;
use super::prepare::{Caller, Change};
use super::quorum::QuorumEvent;
use super::running::Running;
use super::sync::Work;
use super::{ClientMessage, Connect, ConnectionId, Effects, Message, ServerEvent};
use crate::Zxid;
use crate::code::Code;
use crate::request::{Identity, LENGTH_MAX, Reply, Request, authenticate};
use crate::session::password;
use crate::txn::Logged;

/// All connections.
pub(super) type Connections = Map<ConnectionId, Connection>;

/// A client's connection.
#[derive(Debug, Clone)]
pub(super) struct Connection {
    pub(super) address: String,
    pub(super) session: i64,
    pub(super) timeout_ms: i32,
    pub(super) identities: Arc<[Identity]>,
    /// The last applied transaction when the connection was accepted.
    pub(super) first_zxid: Zxid,
    /// Messages received before the session was established; `None` afterward.
    held: Option<Vec<ClientMessage>>,
}

impl Running {
    /// Handles a client message. An oversized request of any type closes the connection.
    pub(super) fn receive(
        &mut self,
        id: ConnectionId,
        message: ClientMessage,
        effects: &mut Effects,
    ) {
        if let ClientMessage::Request { request, .. } = &message
            && request.length() > LENGTH_MAX
        {
            effects.trace.push(ServerEvent::RequestTooLong { length: request.length() });
            return self.close_connection(id, effects);
        }
        let Some(connection) = self.connections.get_mut(&id) else {
            return match message {
                ClientMessage::Connect(connect) => self.connect(id, connect, effects),
                ClientMessage::Request { .. }
                | ClientMessage::Invalid { .. }
                | ClientMessage::Unknown { .. }
                | ClientMessage::Ping => {
                    effects.messages.push((id, Message::Closed));
                }
                ClientMessage::Close => {}
            };
        };
        match (message, &mut connection.held) {
            (ClientMessage::Close, _) => self.forget_connection(id),
            // A connect request is valid only as the first message.
            (ClientMessage::Connect(_), _) => self.close_connection(id, effects),
            (message, Some(held)) => held.push(message),
            (ClientMessage::Ping, None) => {
                if let Some(caller) = self.touch(id, 0) {
                    self.submit_read(caller, Work::Ping);
                }
            }
            (ClientMessage::Request { xid, request }, None) => {
                self.request(id, xid, request, effects);
            }
            (ClientMessage::Invalid { xid, code, is_write }, None) => match self.touch(id, xid) {
                Some(caller) if is_write => self.write(caller, Change::Invalid(code), effects),
                Some(caller) => self.submit_read(caller, Work::Invalid(code)),
                None => {}
            },
            (ClientMessage::Unknown { xid }, None) => {
                let (zxid, result) = (Zxid(-1), Err(Code::Unimplemented));
                effects.messages.extend(xid.map(|xid| (id, Message::Answer { xid, zxid, result })));
                self.close_connection(id, effects);
            }
        }
    }

    fn connect(&mut self, id: ConnectionId, connect: Connect, effects: &mut Effects) {
        let (seen, last) = (connect.last_zxid_seen, self.database.last_processed);
        if !self.is_serving() || seen > last {
            if self.is_serving() {
                effects.trace.push(ServerEvent::Quorum(QuorumEvent::ClientAhead { seen, last }));
            }
            effects.messages.push((id, Message::Closed));
            return;
        }
        let timeout_ms = self.config.negotiate(connect.timeout_ms);
        let now_ms = self.now_ms();
        let identities = Arc::from([Identity::ip(&connect.address)]);
        let (session, is_new) = match connect.session {
            0 if self.handover.is_some() => (self.sessions.next_id(), true),
            0 => (self.sessions.create(timeout_ms, now_ms), true),
            session => (session, false),
        };
        if let Some(old) = self.connection_of(session) {
            self.close_connection(old, effects);
        }
        let held = Some(Vec::new());
        let connection = Connection {
            address: connect.address,
            session,
            timeout_ms,
            identities,
            first_zxid: last,
            held,
        };
        self.connections.insert(id, connection);
        let caller = Caller { connection: Some(id), session, xid: 0, identities: Arc::default() };
        if is_new {
            self.write(caller, Change::CreateSession { timeout_ms }, effects);
        } else if !password::is_right(session, &connect.password) {
            self.revalidated(session, false, effects);
        } else if let Some(handover) = &mut self.handover {
            handover.submit(caller, Submitted::Revalidate { timeout_ms });
        } else {
            let is_valid = self.sessions.touch(session, timeout_ms, now_ms);
            self.revalidated(session, is_valid, effects);
        }
    }

    /// Responds to a client that is waiting to resume a session.
    pub(super) fn revalidated(&mut self, session: i64, is_valid: bool, effects: &mut Effects) {
        let waits = |one: &Connection| one.session == session && one.held.is_some();
        let Some((&id, _)) = self.connections.iter().find(|(_, one)| waits(one)) else { return };
        if is_valid {
            self.connected(id, effects);
        } else {
            effects.messages.push((id, Message::SessionExpired));
            self.close_connection(id, effects);
        }
    }

    /// Sends the connect response, then processes the held messages.
    pub(super) fn connected(&mut self, id: ConnectionId, effects: &mut Effects) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let held = connection.held.take();
        connection.first_zxid = self.database.last_processed;
        let (session, timeout_ms) = (connection.session, connection.timeout_ms);
        let password = password::of(session);
        effects.messages.push((id, Message::Connected { session, password, timeout_ms }));
        for message in held.into_iter().flatten() {
            self.receive(id, message, effects);
        }
    }

    fn authenticate(
        &mut self,
        id: ConnectionId,
        xid: i32,
        scheme: &str,
        credentials: &[u8],
        effects: &mut Effects,
    ) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let super_digest = self.config.super_digest.as_deref();
        let proven = authenticate(scheme, credentials, &connection.address, super_digest);
        let result = proven.as_ref().map(|_| Reply::Done).ok_or(Code::AuthFailed);
        effects.messages.push((id, Message::Answer { xid, zxid: Zxid::ZERO, result }));
        let Some(proven) = proven else { return self.close_connection(id, effects) };
        let mut identities = connection.identities.to_vec();
        identities.extend(proven);
        ordered::sort_by(&mut identities, Identity::cmp);
        identities.dedup();
        connection.identities = identities.into();
    }

    fn request(&mut self, id: ConnectionId, xid: i32, request: Request, effects: &mut Effects) {
        if let Request::Auth { scheme, credentials } = &request {
            return self.authenticate(id, xid, scheme, credentials, effects);
        }
        let Some(caller) = self.touch(id, xid) else { return };
        let change = match request {
            Request::Read(read) => return self.submit_read(caller, Work::Read(read)),
            Request::Write(write) => Change::One(write),
            Request::Multi(writes) => Change::Multi(writes),
            Request::SetAcl { path, acl, version } => Change::SetAcl { path, acl, version },
            Request::Reconfig(reconfig) => Change::Reconfig(reconfig),
            Request::CloseSession | Request::Auth { .. } => Change::CloseSession,
        };
        self.write(caller, change, effects);
    }

    /// Extends the connection's session. Returns `None` if the session is closing; the client then gets no response.
    fn touch(&mut self, id: ConnectionId, xid: i32) -> Option<Caller> {
        let now_ms = self.now_ms();
        let Connection { session, timeout_ms, identities, .. } = self.connections.get(&id)?;
        let (session, timeout_ms, identities) = (*session, *timeout_ms, Arc::clone(identities));
        self.note_touch(session, timeout_ms);
        let is_alive = !self.keeps_time() || self.sessions.touch(session, timeout_ms, now_ms);
        is_alive.then_some(Caller { connection: Some(id), session, xid, identities })
    }

    /// Submits a request that needs no transaction.
    fn submit_read(&mut self, caller: Caller, work: Work) {
        match &mut self.handover {
            Some(handover) => handover.submit(caller, Submitted::Work(work)),
            None => self.syncing.queue(caller, work),
        }
    }

    /// Submits a write.
    pub(super) fn write(&mut self, caller: Caller, change: Change, effects: &mut Effects) {
        if let Some(handover) = &mut self.handover {
            return handover.submit(caller, Submitted::Change(change));
        }
        let logged = self.prepare(&caller, change, effects);
        self.syncing.queue(caller, Work::Write(Arc::new(logged)));
    }

    /// Turns a write into the next transaction.
    pub(super) fn prepare(
        &mut self,
        caller: &Caller,
        change: Change,
        effects: &mut Effects,
    ) -> Logged {
        if change == Change::CloseSession {
            self.sessions.set_closing(caller.session);
        }
        let time = self.config.wall_ms(self.now_ns);
        let logged = self.prepared.prepare(caller, change, time, &self.config);
        let Caller { connection, xid, .. } = *caller;
        let zxid = logged.header.zxid;
        effects.trace.push(ServerEvent::Prepared { zxid, connection, xid });
        logged
    }

    /// Closes a session on the server's initiative.
    pub(super) fn close_session(&mut self, session: i64, effects: &mut Effects) {
        self.write(Caller::server(session), Change::CloseSession, effects);
    }

    pub(super) fn connection_of(&self, session: i64) -> Option<ConnectionId> {
        let mut connections = self.connections.iter();
        connections.find(|(_, connection)| connection.session == session).map(|(id, _)| *id)
    }

    /// Closes a connection and tells the client.
    pub(super) fn close_connection(&mut self, id: ConnectionId, effects: &mut Effects) {
        self.forget_connection(id);
        effects.messages.push((id, Message::Closed));
    }

    fn forget_connection(&mut self, id: ConnectionId) {
        self.connections.remove(&id);
        self.watches.forget(id);
    }
}
