//! Sessions that move between the servers of an ensemble, as in ZooKeeper's Java client.
//!
//! - Requests are sent in order on their session's connection. Without a connection they wait in the client, and a
//!   request that times out there definitely had no effect.
//! - When a connection ends, all requests on it end without a response, and the client tries the next server.
//! - A client sends a ping after a third of its timeout without a request. It abandons a server that is silent for two
//!   thirds of the timeout.
//! - A request that names another server moves the session there, after earlier requests have ended. If that server
//!   does not accept the session within a third of the timeout, the request fails and the session continues elsewhere.

use std::sync::Arc;

use super::{RequestOptions, World};
use crate::base::{ClientId, Node};
use crate::check::RequestSent;
use crate::client::{RECONNECT_NS, TimerAction, Watcher};
use crate::engine::{Command, Operation, WatchAnswer};
use crate::machine::{Certainty, Machine, StreamInput};
use crate::queue::Due;
use crate::trace::TraceEvent;

impl World {
    /// Returns the session in which a client sends this command, if the session can move between servers.
    pub fn session_for(&self, client: ClientId, command: &Command) -> Option<&Watcher> {
        let session = self.has_connections().then(|| command.session())??;
        self.clients.session_of(client, &session)
    }

    pub(super) fn ask_in_session(
        &mut self,
        watcher: u64,
        options: RequestOptions,
        named: Option<Node>,
        command: &Arc<Command>,
    ) {
        let (RequestOptions { client, action, retry_of, patience_ns }, now_ns) =
            (options, self.now_ns);
        let operation =
            self.clients.begin_in_session(now_ns, (watcher, action), named, Arc::clone(command));
        let (request, node) = (operation.request, operation.node);
        operation.timeout =
            Some(self.queue.push(now_ns + patience_ns, Due::RequestTimeout { request }));
        self.checks.asked(&RequestSent { request, client, node, retry_of, command });
        if client == ClientId::CONSOLE {
            let has_no_vote = |machine: &&Machine| machine.last_status().is_learner;
            let observers = self.machines.iter().filter(has_no_vote).map(Machine::node).collect();
            self.begin_trail(request, command, Some(observers));
        }
        self.send_waiting(watcher);
    }

    /// Sends a session's queued requests that are ready.
    pub(super) fn send_waiting(&mut self, watcher: u64) {
        let Some(session) = self.clients.watcher(watcher) else { return };
        let (node, is_connected) = (session.node, session.is_connected());
        let waiting = self.clients.of_session(watcher).filter(|one| one.is_waiting());
        let is_for_here = |one: &&Operation| one.waits_for().is_none_or(|named| named == node);
        let ready = waiting.take_while(|one| is_connected && is_for_here(one));
        for request in ready.map(|one| one.request).collect::<Vec<_>>() {
            let operation = self.clients.send_in_session(self.now_ns, watcher, request);
            let (client, command) = (operation.client, Arc::clone(&operation.command));
            self.queue.push(operation.arrives_ns(), Due::RequestArrival { request });
            self.record(TraceEvent::Requested { request, retry_of: None, client, node, command });
        }
        let named = self.clients.of_session(watcher).next().and_then(Operation::waits_for);
        if let Some(named) = named.filter(|named| *named != node) {
            self.send_last(watcher, StreamInput::Close);
            self.clients.turn_to(watcher, named);
            self.watch_connects(watcher);
        }
    }

    /// Sends a message that arrives after everything else on the client's connection.
    fn send_last(&mut self, watcher: u64, payload: StreamInput) {
        if let Some(&Watcher { client, node, stream: Some(stream), .. }) =
            self.clients.watcher(watcher)
        {
            let last_ns = self.clients.last_arrival_ns(client, node).max(self.now_ns);
            self.queue.push(last_ns + 1, Due::WatchArrival { stream, node, payload });
        }
    }

    /// Handles a server's message for a session.
    pub(super) fn session_receives(&mut self, watcher: u64, answer: &WatchAnswer) {
        if self.clients.received_in_session(self.now_ns, watcher, Some(answer)) {
            self.schedule_timer_check(watcher);
            self.send_waiting(watcher);
        }
        if self.clients.watcher(watcher).is_some_and(|one| one.ended.is_some()) {
            self.fail_requests(watcher, &|_| true);
        }
    }

    /// Breaks the session connections to a server that went down.
    pub(super) fn break_sessions(&mut self, node: Node) {
        let there = self.clients.watchers().filter(|one| one.node == node && one.stream.is_some());
        for watcher in there.map(|one| one.watcher).collect::<Vec<_>>() {
            self.lose_connection(watcher);
        }
    }

    /// Handles a session's connection being broken, refused or abandoned.
    pub(super) fn lose_connection(&mut self, watcher: u64) {
        let Some(session) = self.clients.watcher(watcher) else { return };
        let (node, was_connected, now_ns) = (session.node, session.is_connected(), self.now_ns);
        let patience_ns = session.session().map_or(0, |own| own.session.timeout_ns() / 3);
        let names_it = |one: &Operation| one.waits_for() == Some(node);
        let is_late = |one: &Operation| now_ns >= one.started_ns + patience_ns;
        let is_lost = |one: &Operation| !one.is_waiting() || names_it(one) && is_late(one);
        let next = self.clients.of_session(watcher).find(|one| !is_lost(one));
        let next = next.and_then(Operation::waits_for);
        self.clients.turn_to(watcher, next.unwrap_or_else(|| self.clients.server_after(node)));
        self.queue.push(now_ns + RECONNECT_NS, Due::WatchConnect { watcher });
        if was_connected {
            self.record(TraceEvent::WatchBroken { watcher });
        }
        self.fail_requests(watcher, &is_lost);
    }

    /// Fails the matching requests. All are detached first; otherwise one could briefly become the next request and
    /// move the session.
    fn fail_requests(&mut self, watcher: u64, fails: &dyn Fn(&Operation) -> bool) {
        for request in self.clients.take_from_session(watcher, fails) {
            self.give_up(request, Certainty::Unknown, &self.no_answer().broken);
        }
    }

    pub(super) fn schedule_timer_check(&mut self, watcher: u64) {
        if let Some(at_ns) = self.clients.schedule_timer_check(self.now_ns, watcher) {
            self.queue.push(at_ns, Due::SessionTimer { watcher });
        }
    }

    /// Checks whether a client must send a ping or abandon its server.
    pub(super) fn check_session_timers(&mut self, watcher: u64) {
        let Some(duty) = self.clients.check_timers(self.now_ns, watcher) else { return };
        match duty {
            TimerAction::Nothing => {}
            TimerAction::Ping => self.send_last(watcher, StreamInput::Ping),
            TimerAction::GiveUp => {
                self.send_last(watcher, StreamInput::Close);
                self.lose_connection(watcher);
            }
        }
        self.schedule_timer_check(watcher);
    }
}
