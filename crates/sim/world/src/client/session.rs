//! Client state for sessions. A session that can move between the servers of an ensemble also has connection timers and
//! queued requests; the rules for them are in `world/session.rs`.

use std::sync::Arc;

use super::{Clients, Watcher, WatcherState};
use crate::base::{ClientId, Node, SECOND_NS};
use crate::engine::{Command, Operation, Progress, Session, WatchAnswer};

/// The minimum time that a server gets to accept a session, regardless of the number of servers.
const CONNECT_NS_MIN: u64 = SECOND_NS;

/// A session, as its client keeps it.
#[derive(Clone, Debug)]
pub struct ClientSession {
    /// The state that the client sends when it connects.
    pub session: Session,
    /// The last transaction that the client has seen, or 0.
    pub last_seen: i64,
    pub(super) timing: Timing,
}

/// A client's timers for its connection.
#[derive(Clone, Copy, Debug, Default)]
#[expect(clippy::struct_field_names, reason = "each name ends with its unit")]
pub(crate) struct Timing {
    /// The session timeout, once the server has accepted the session.
    pub(super) timeout_ns: Option<u64>,
    pub(super) sent_ns: u64,
    pub(super) heard_ns: u64,
    /// When the client next checks its timers.
    pub(super) checks_ns: u64,
}

/// What a client does after checking its timers.
pub(crate) enum TimerAction {
    Nothing,
    Ping,
    GiveUp,
}

impl Timing {
    /// Starts the timers for a new connection.
    pub(super) fn new(now_ns: u64) -> Timing {
        Timing { sent_ns: now_ns, heard_ns: now_ns, ..Timing::default() }
    }
}

impl Watcher {
    /// Returns the session, unless this is a watch.
    pub fn session(&self) -> Option<&ClientSession> {
        match &self.state {
            WatcherState::Watch(_) => None,
            WatcherState::Session(session) => Some(session),
        }
    }

    pub(super) fn session_mut(&mut self) -> Option<&mut ClientSession> {
        match &mut self.state {
            WatcherState::Watch(_) => None,
            WatcherState::Session(session) => Some(session),
        }
    }

    /// Returns the name of a session's client, if it has one.
    pub fn client_name(&self) -> Option<&str> {
        self.session()?.session.client_name()
    }

    /// Whether a server has accepted the session and the connection is still open.
    pub fn is_connected(&self) -> bool {
        self.stream.is_some() && self.session().is_some_and(|own| own.timing.timeout_ns.is_some())
    }
}

impl ClientSession {
    /// Updates the state that the client sends on its next connection.
    pub(super) fn remember(&mut self, answer: &WatchAnswer) {
        if let Some(session) = self.session.after(answer) {
            self.session = session;
        }
    }

    /// Returns when the client gives up on a silent server. As in ZooKeeper's Java client, the session timeout is
    /// divided among the servers that it may have to try.
    fn gives_up_ns(&self, servers: u32) -> u64 {
        let connect_ns = || (self.session.timeout_ns() / u64::from(servers)).max(CONNECT_NS_MIN);
        let read_ns = self.timing.timeout_ns.map(|timeout_ns| timeout_ns * 2 / 3);
        self.timing.heard_ns + read_ns.unwrap_or_else(connect_ns)
    }

    fn pings_ns(&self) -> u64 {
        let Timing { timeout_ns, sent_ns, .. } = self.timing;
        timeout_ns.map_or(u64::MAX, |timeout_ns| sent_ns + timeout_ns / 3)
    }
}

impl Clients {
    /// Returns the watcher that represents a client's session.
    pub(crate) fn session_of(&self, client: ClientId, session: &Session) -> Option<&Watcher> {
        self.watchers.values().rev().find(|one| one.is_in(client, Some(session)))
    }

    /// Returns the stream that carries the response, if the operation belongs to a session.
    pub(super) fn stream_of(&self, operation: &Operation) -> Option<u64> {
        if let Some(watcher) = operation.session {
            return self.watchers.get(&watcher)?.stream;
        }
        let session = operation.command.session()?;
        let own = self.watchers.values().find(|one| one.is_in(operation.client, Some(&session)));
        own?.stream
    }

    /// Records a transaction that a client has seen in its session.
    pub(crate) fn saw(&mut self, client: ClientId, session: &Session, transaction: i64) {
        let own = self.watchers.values_mut().find(|one| one.is_in(client, Some(session)));
        if let Some(own) = own.and_then(Watcher::session_mut) {
            own.last_seen = own.last_seen.max(transaction);
        }
    }

    /// Starts an operation that is queued in its client.
    pub(crate) fn begin_in_session(
        &mut self,
        now_ns: u64,
        (watcher, action): (u64, u64),
        named: Option<Node>,
        command: Arc<Command>,
    ) -> &mut Operation {
        let Watcher { client, node, .. } = self.watchers[&watcher];
        let progress = Progress::Waiting { is_named: named.is_some() };
        let operation =
            self.enter(now_ns, (client, action), named.unwrap_or(node), command, progress);
        operation.session = Some(watcher);
        operation
    }

    /// The operations of a session, oldest first.
    pub(crate) fn of_session(&self, watcher: u64) -> impl Iterator<Item = &Operation> {
        self.pending.values().filter(move |one| one.session == Some(watcher))
    }

    /// Detaches these operations from their session, and returns their request IDs.
    pub(crate) fn take_from_session(
        &mut self,
        watcher: u64,
        is_one: &dyn Fn(&Operation) -> bool,
    ) -> Vec<u64> {
        let own = self.pending.values_mut().filter(|one| one.session == Some(watcher));
        let take = |one: &mut Operation| {
            one.session = None;
            one.request
        };
        own.filter(|one| is_one(one)).map(take).collect()
    }

    /// Sends an operation on its session's connection.
    pub(crate) fn send_in_session(
        &mut self,
        now_ns: u64,
        watcher: u64,
        request: u64,
    ) -> &Operation {
        let (node, arrives_ns) = self.send_on_connection(now_ns, watcher);
        let operation = self.pending.get_mut(&request).expect("it has waited");
        (operation.node, operation.progress) = (node, Progress::Asking { arrives_ns });
        operation
    }

    /// Returns a session's server, and the arrival time of a message sent now.
    fn send_on_connection(&mut self, now_ns: u64, watcher: u64) -> (Node, u64) {
        let one = self.watchers.get_mut(&watcher).expect("watchers are never removed");
        if let Some(session) = one.session_mut() {
            session.timing.sent_ns = now_ns;
        }
        let (client, node) = (one.client, one.node);
        (node, self.connection_arrival(now_ns, client, node))
    }

    /// Handles a message on a connection. Returns whether the message accepted the session.
    pub(crate) fn received_in_session(
        &mut self,
        now_ns: u64,
        watcher: u64,
        answer: Option<&WatchAnswer>,
    ) -> bool {
        let Some(one) = self.watchers.get_mut(&watcher).and_then(Watcher::session_mut) else {
            return false;
        };
        let timeout_ns = answer.and_then(|answer| one.session.accepted_timeout_ns(answer));
        one.timing.heard_ns = now_ns;
        one.timing.timeout_ns = timeout_ns.or(one.timing.timeout_ns);
        timeout_ns.is_some()
    }

    /// Stores state that the client library needs for its next connection.
    pub(crate) fn note(&mut self, stream: u64, note: &WatchAnswer) {
        if let Some(session) = self.listening_mut(stream).and_then(Watcher::session_mut) {
            session.remember(note);
        }
    }

    /// Schedules the client's next timer check, if it has a connection.
    pub(crate) fn schedule_timer_check(&mut self, now_ns: u64, watcher: u64) -> Option<u64> {
        let one =
            self.watchers.get_mut(&watcher).filter(|one| one.stream.is_some())?.session_mut()?;
        one.timing.checks_ns = one.gives_up_ns(self.nodes).min(one.pings_ns()).max(now_ns + 1);
        Some(one.timing.checks_ns)
    }

    /// Checks the client's timers. Returns `None` if the check was rescheduled.
    pub(crate) fn check_timers(&mut self, now_ns: u64, watcher: u64) -> Option<TimerAction> {
        let one = self.watchers.get(&watcher).filter(|one| one.stream.is_some())?;
        let one = one.session().filter(|session| session.timing.checks_ns == now_ns)?;
        Some(if now_ns >= one.gives_up_ns(self.nodes) {
            TimerAction::GiveUp
        } else if now_ns >= one.pings_ns() {
            self.send_on_connection(now_ns, watcher);
            TimerAction::Ping
        } else {
            TimerAction::Nothing
        })
    }

    /// Marks a session as disconnected, and sets the server to try next.
    pub(crate) fn turn_to(&mut self, watcher: u64, node: Node) {
        let Some(one) = self.watchers.get_mut(&watcher) else { return };
        one.node = node;
        if let Some(stream) = one.stream.take() {
            self.stream_free_ns.remove(&stream);
        }
    }

    /// Returns the next server in the list that all clients use.
    pub(crate) fn server_after(&self, node: Node) -> Node {
        Node(node.0 % self.nodes + 1)
    }
}
