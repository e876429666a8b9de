//! Checks every response and watch event on a server's connections, for simulated and external clients alike.
//!
//! The checks read the requests and responses as the server exchanged them, so they also see each request of a zkCli
//! command and the requests that a client library sends automatically. The reference is the [`History`]. A message is
//! skipped if the history lacks the database that it refers to.
//!
//! | file | invariants |
//! |---|---|
//! | this file | Z9: no session expires early |
//! | `model` | `replay`: the response to each request, and the effect of each write |
//! | `events` | Z5: a connection gets exactly the events of its watches, before any later response |
//! | `cleanup` | `replay`: a server deletes only the znodes whose lifetime has ended |

mod cleanup;
mod events;
mod model;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::sync::Arc;

use ::zookeeper::request::{Identity, Reply, Request, authenticate};
use ::zookeeper::server::{ClientMessage, Message, ServerConfig, ServerEvent};
use ::zookeeper::{Code, Zxid};
use ordered::Map;
use phrase::{Phrase, say};
use sim_core::base::{MILLISECOND_NS, Node};
use sim_core::engine::zookeeper::client::session::nanoseconds;
use sim_core::engine::zookeeper::process::Exchange;
use sim_core::invariant::Invariant;

use self::events::Watches;
use self::model::Caller;
use super::history::{History, ZxidPosition};
use super::{Step, number};
use crate::CheckResults;

/// The connections of one running server.
#[derive(Clone, Default)]
pub(super) struct Protocol {
    /// By stream.
    connections: Map<u64, Connection>,
    /// The last transaction that the server has applied.
    applied: Zxid,
}

#[derive(Clone, Default)]
struct Connection {
    address: String,
    /// 0 until the server has accepted the session.
    session: i64,
    is_new_session: bool,
    timeout_ms: i32,
    /// When the server last received a request that extends the session, on the server's clock.
    contact_ns: Option<u64>,
    identities: Arc<[Identity]>,
    /// Requests without a response, oldest first.
    pending: VecDeque<Pending>,
    watches: Watches,
}

#[derive(Clone)]
struct Pending {
    xid: i32,
    /// `None` if the server could not decode it.
    request: Option<Request>,
    /// The simulated client's operation that the request belongs to.
    operation: Option<u64>,
    /// A request does not gain from credentials that were sent after it.
    identities: Arc<[Identity]>,
}

/// What a server's messages are compared with, and where the results go.
pub(super) struct Judge<'a> {
    pub(super) node: Node,
    pub(super) config: &'a ServerConfig,
    pub(super) history: &'a History,
    /// The server's clock.
    pub(super) clock_ns: u64,
    pub(super) results: &'a mut CheckResults,
}

impl Judge<'_> {
    /// After a data loss, the history of an ensemble may not be the history that this server has.
    #[cold]
    fn violated(&mut self, invariant: Invariant, zxid: Zxid, operation: &[u64], detail: Phrase) {
        match self.results.loss_cause().filter(|_| self.config.ensemble.is_some()) {
            Some(loss) => self.results.inconclusive(invariant, say!("{loss}, and then {detail}")),
            None => self.results.violated(invariant, &[self.node], number(zxid), operation, detail),
        }
    }
}

impl Protocol {
    /// Runs the checks after a server step. The server runs its timers before it handles an input.
    pub(super) fn stepped(&mut self, step: &Step<'_>, judge: &mut Judge<'_>) {
        let mut expired = Vec::new();
        for (event, _) in step.events() {
            if let ServerEvent::SessionExpired { session } = event {
                self.check_expiry(*session, judge);
            } else if let ServerEvent::ContainerExpired { path } = event {
                expired.push(path.as_str());
            } else if let ServerEvent::Prepared { zxid, .. } = event {
                cleanup::check_transaction(*zxid, judge);
            }
        }
        if !expired.is_empty() {
            cleanup::check_expired(&expired, self.applied, judge);
        }
        step.exchanges.iter().for_each(|exchange| self.exchanged(exchange, judge));
    }

    fn exchanged(&mut self, exchange: &Exchange, judge: &mut Judge<'_>) {
        match exchange {
            Exchange::Received(stream, ClientMessage::Close, _)
            | Exchange::Sent(stream, Message::Closed) => drop(self.connections.remove(stream)),
            Exchange::Received(stream, ClientMessage::Connect(connect), _) => {
                let connection = self.connections.get_or_default(*stream);
                connection.address.clone_from(&connect.address);
                connection.is_new_session = connect.session == 0;
                connection.timeout_ms = judge.config.negotiate(connect.timeout_ms);
                connection.authenticate("ip", &[], judge.config);
            }
            Exchange::Received(stream, message, operation) => {
                if let Some(connection) = self.connections.get_mut(stream) {
                    connection.received(message, *operation, judge);
                }
            }
            Exchange::Sent(stream, message) => {
                if let Some(connection) = self.connections.get_mut(stream) {
                    connection.sent(message, self.applied, judge);
                }
            }
            Exchange::Applied(zxid) if *zxid != self.applied => {
                self.applied = *zxid;
                self.connections.values_mut().for_each(|one| one.check_events(*zxid, judge));
            }
            Exchange::Applied(_) => {}
        }
    }

    /// A session may have moved to another server and negotiated a shorter timeout there.
    pub(super) fn session_resumed(&mut self, session: i64) {
        let old = self.connections.values_mut().filter(|one| one.session == session);
        old.for_each(|one| one.contact_ns = None);
    }

    /// Checks the lower bound of Z9. Contacts with a learner do not count, since their report may be delayed.
    fn check_expiry(&self, session: i64, judge: &mut Judge<'_>) {
        let Some(own) = self.connections.values().find(|one| one.session == session) else {
            return;
        };
        let (node, timeout_ms) = (judge.node, own.timeout_ms);
        // The server counts whole milliseconds.
        let is_recent = |at_ns| judge.clock_ns + MILLISECOND_NS < at_ns + nanoseconds(timeout_ms);
        if own.contact_ns.is_some_and(is_recent) {
            let detail =
                say!("{node} expired session {session:#x} within its timeout of {timeout_ms} ms");
            judge.violated(Invariant::Z9, self.applied, &[], detail);
        }
    }
}

impl Connection {
    fn authenticate(&mut self, scheme: &str, credentials: &[u8], config: &ServerConfig) {
        let mut all = self.identities.to_vec();
        let proven =
            authenticate(scheme, credentials, &self.address, config.super_digest.as_deref());
        for identity in proven.into_iter().flatten() {
            if let Err(place) = all.binary_search(&identity) {
                all.insert(place, identity);
            }
        }
        self.identities = all.into();
    }

    fn received(&mut self, message: &ClientMessage, operation: Option<u64>, judge: &Judge<'_>) {
        let asked = match message {
            ClientMessage::Request { request: Request::Auth { scheme, credentials }, .. } => {
                return self.authenticate(scheme, credentials, judge.config);
            }
            ClientMessage::Request { xid, request } => Some((*xid, Some(request.clone()))),
            ClientMessage::Invalid { xid, .. } => Some((*xid, None)),
            ClientMessage::Ping => None,
            ClientMessage::Connect(_) | ClientMessage::Unknown { .. } | ClientMessage::Close => {
                return;
            }
        };
        self.contact_ns = (self.session != 0).then_some(judge.clock_ns);
        if let Some((xid, request)) = asked {
            let identities = Arc::clone(&self.identities);
            self.pending.push_back(Pending { xid, request, operation, identities });
        }
    }

    /// `applied` is the last transaction that the server had applied before this step.
    fn sent(&mut self, message: &Message, applied: Zxid, judge: &mut Judge<'_>) {
        match message {
            Message::Connected { session, timeout_ms, .. } => {
                self.session = *session;
                self.check_timeout(*timeout_ms, judge);
            }
            Message::Event(event) => self.watches.sent(event),
            // Responses to `auth` and to unknown types have no zxid.
            Message::Answer { xid, zxid, result } if *zxid > Zxid::ZERO => {
                let place = self.pending.iter().position(|one| one.xid == *xid);
                if let Some(pending) = place.and_then(|place| self.pending.remove(place)) {
                    self.answered(&pending, result, (*zxid, applied), judge);
                }
            }
            Message::Answer { .. }
            | Message::Pong { .. }
            | Message::SessionExpired
            | Message::Closed => {}
        }
    }

    /// The negotiated timeout must be the timeout that the client gets, and that a new session has in the database.
    fn check_timeout(&self, granted_ms: i32, judge: &mut Judge<'_>) {
        let (node, session, last) = (judge.node, self.session, judge.history.committed);
        let database = judge.history.state(last).filter(|_| self.is_new_session);
        let stored_ms = database.as_ref().and_then(|database| database.sessions.get(&session));
        let all = [Some(&granted_ms), stored_ms];
        if let Some(wrong_ms) = all.into_iter().flatten().find(|ms| **ms != self.timeout_ms) {
            let detail = say!(
                "{node} gave session {session:#x} a timeout of {wrong_ms} ms, expected {} ms",
                self.timeout_ms
            );
            judge.violated(Invariant::Z9, last, &[], detail);
        }
    }

    fn answered(
        &mut self,
        pending: &Pending,
        result: &Result<Reply, Code>,
        (zxid, applied): (Zxid, Zxid),
        judge: &mut Judge<'_>,
    ) {
        let Pending { xid, request: Some(request), operation, identities } = pending else {
            return;
        };
        self.watches.advance(zxid, &self.identities, judge.history);
        let (node, session) = (judge.node, self.session);
        let caller = Caller { session, xid: *xid, identities, config: judge.config };
        let problem = match judge.history.place(zxid) {
            _ if zxid < applied => Some(Err(say!("but it had applied {applied}"))),
            ZxidPosition::At(at) => {
                model::compare(request, result, caller, (judge.history, at), &self.watches)
            }
            ZxidPosition::Forgotten | ZxidPosition::Outside => None,
        };
        match problem {
            None => {}
            Some(Ok(())) => judge.results.exercised(Invariant::Replay),
            Some(Err(problem)) => {
                let detail = say!(
                    "{node} served request {xid} of session {session:#x} at transaction {zxid}, {problem}"
                );
                judge.violated(Invariant::Replay, zxid, operation.as_slice(), detail);
            }
        }
        if let Request::Read(read) = request {
            self.watches.answered(read, result, judge.history);
        }
        self.check_events(zxid, judge);
    }

    /// Checks that the connection has had exactly the events up to this transaction.
    fn check_events(&mut self, zxid: Zxid, judge: &mut Judge<'_>) {
        self.watches.advance(zxid, &self.identities, judge.history);
        let (node, session) = (judge.node, self.session);
        match self.watches.compare() {
            None => {}
            Some(Ok(())) => judge.results.exercised(Invariant::Z5),
            Some(Err((sent, owed))) => {
                let detail = say!(
                    "{node} sent session {session:#x} the watch events [{sent}] at transaction {zxid}, expected [{owed}]"
                );
                judge.violated(Invariant::Z5, zxid, &[], detail);
            }
        }
    }
}
