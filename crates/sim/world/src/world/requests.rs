//! Carries client requests to their servers, and the responses back.

use std::sync::Arc;

use super::{RequestOptions, World};
use crate::base::{ClientId, Node};
use crate::bugs;
use crate::check::RequestSent;
use crate::engine::ClientError;
use crate::engine::Happening;
use crate::engine::{self, Command, Ended, Operation, PATIENCE_NS, Subscription};
use crate::machine::{Answer, Certainty, Input, Machine};
use crate::queue::Due;
use crate::trace::TraceEvent;
use crate::view::Outcome;
use crate::workload::Host as _;

impl World {
    /// Sends a command to this server, where a new session starts. An existing ensemble session stays on its own server
    /// unless the command names this server.
    pub(super) fn ask_of(
        &mut self,
        options: RequestOptions,
        node: Node,
        is_named: bool,
        command: Command,
    ) {
        let RequestOptions { client, action, .. } = options;
        if let Some(session) = command.session()
            && self.clients.session_of(client, &session).is_none()
        {
            self.subscribe(client, action, node, Subscription::Session(session));
        }
        self.send_to(options, node, is_named, &Arc::new(command));
    }

    /// Sends a request. A retry refers to the operation's first request.
    pub(super) fn send_to(
        &mut self,
        options: RequestOptions,
        node: Node,
        is_named: bool,
        command: &Arc<Command>,
    ) {
        let RequestOptions { client, action, retry_of, patience_ns } = options;
        if let Some(watcher) = self.session_for(client, command).map(|one| one.watcher) {
            return self.ask_in_session(watcher, options, is_named.then_some(node), command);
        }
        let (now_ns, command) = (self.now_ns, Arc::clone(command));
        let operation = self.clients.begin(now_ns, client, action, node, Arc::clone(&command));
        let request = operation.request;
        self.checks.asked(&RequestSent { request, client, node, retry_of, command: &command });
        let arrives_ns = operation.arrives_ns();
        operation.timeout =
            Some(self.queue.push(now_ns + patience_ns, Due::RequestTimeout { request }));
        self.queue.push(arrives_ns, Due::RequestArrival { request });
        if client == ClientId::CONSOLE {
            self.begin_trail(request, &command, None);
        }
        self.record(TraceEvent::Requested { request, retry_of, client, node, command });
    }

    /// Starts to trace a request of the console.
    pub(super) fn begin_trail(
        &mut self,
        request: u64,
        command: &Arc<Command>,
        observers: Option<Vec<Node>>,
    ) {
        let revision = self.machines.iter().map(|machine| machine.last_status().revision).max();
        self.trails.begin(request, command, (&self.members(), revision.unwrap_or(0)), observers);
    }

    pub(super) fn request_arrives(&mut self, request: u64) {
        let Some(operation) = self.clients.arrived(request) else { return };
        let Operation { client, node, .. } = *operation;
        let command = Arc::clone(&operation.command);
        if command.is_about_members() {
            self.report_broken_links(node);
        }
        let is_cut_off =
            command.session().is_some_and(|session| self.is_cut_off(client, &session, node));
        if self.machine(node).is_up() && !is_cut_off {
            self.record(TraceEvent::Received(node, request));
            self.feed(node, Input::Request { id: request, client, command });
        } else if !self.asks_next_leader(request) {
            self.give_up(request, Certainty::NotDone, &self.no_answer().refused);
        }
    }

    /// Notifies a server of the peers that it cannot reach. Real servers detect this through connection heartbeats,
    /// even on idle links, and use it to decide whether a membership change is safe.
    fn report_broken_links(&mut self, node: Node) {
        let is_broken = |peer: &Node| {
            *peer != node && (!self.machine(*peer).is_up() || self.network.is_cut(node, *peer))
        };
        let broken: Vec<Node> = self.machines.iter().map(Machine::node).filter(is_broken).collect();
        for peer in broken {
            // Handling the notification may trigger an armed crash.
            if self.machine(node).is_up() {
                self.feed(node, Input::Unreachable(peer));
            }
        }
    }

    pub(super) fn take_reply(&mut self, node: Node, request: u64, answer: Answer) {
        if let Some(operation) = self.clients.pending(request) {
            self.checks.answered(node, request, &operation.command, &answer);
            if let Some(logs) = &mut self.logs {
                logs.observe(
                    self.now_ns,
                    &self.machines[node.index()],
                    &Happening::Replied(&operation.command, &answer),
                );
            }
        }
        self.record(TraceEvent::Replied(node, request));
        if self.leaves_to_leader(request, &answer) {
            return;
        }
        if let Some(arrives_ns) = self.clients.answered(self.now_ns, request, answer) {
            self.queue.push(arrives_ns, Due::ReplyArrival { request });
        }
    }

    pub(super) fn reply_arrives(&mut self, request: u64) {
        if let Some(arrives_ns) = self.clients.ask_again(self.now_ns, request) {
            self.queue.push(arrives_ns, Due::RequestArrival { request });
            return;
        }
        if let Some(ended) = self.clients.take_answer(self.now_ns, request) {
            let Operation { client, command, .. } = &ended.operation;
            if let (Some(session), Some(revision)) = (command.session(), ended.answer.revision) {
                self.clients.saw(*client, &session, revision);
            }
            if let Some(watcher) = ended.operation.session {
                self.clients.received_in_session(self.now_ns, watcher, None);
            }
            self.ended(&ended);
        }
    }

    pub(super) fn no_answer(&self) -> &'static engine::NoAnswer {
        &self.spec.engine.engine().no_answer
    }

    pub(super) fn give_up(&mut self, request: u64, certainty: Certainty, error: &ClientError) {
        if let Some(ended) = self.clients.give_up(self.now_ns, request, certainty, error) {
            self.ended(&ended);
        }
    }

    /// A wiped founder that is added again must not found the cluster once more, even if it reaches no other server.
    fn retire_replaced_member(&mut self, Ended { operation, outcome, .. }: &Ended) {
        let is_wiped = |machine: &&mut Machine| {
            machine.boots() > 0 && machine.started_ns < operation.started_ns && !machine.has_log()
        };
        let added = operation.command.joining().filter(|_| *outcome == Outcome::Acknowledged);
        if let Some(machine) =
            added.and_then(|node| self.machines.get_mut(node.index())).filter(is_wiped)
        {
            machine.forget_identity();
        }
    }

    fn ended(&mut self, ended: &Arc<Ended>) {
        self.retire_replaced_member(ended);
        self.checks.ended(&ended.operation, &ended.answer);
        if let Some(activity) = &mut self.activity {
            activity.ended(ended);
        }
        if let Some(meter) = &mut self.meter {
            meter.ended(ended);
        }
        self.note_answer(ended);
        if let Some(timeout) = ended.operation.timeout {
            self.queue.cancel(timeout);
        }
        self.record(TraceEvent::Ended {
            request: ended.operation.request,
            outcome: ended.outcome,
            revision: ended.answer.revision,
        });
        if let Some((kept, at_ns)) = self.clients.keeper_ended(self.now_ns, ended) {
            self.queue.push(at_ns, Due::KeepAlive { kept });
        }
        if let Some(watcher) = ended.operation.session {
            self.send_waiting(watcher);
        }
        let Operation { action, node, command, .. } = &ended.operation;
        if let Some((path, bytes)) = command.saved_file(&ended.answer.body) {
            self.save_file(*action, *node, path, &bytes);
        }
        self.deliver_answer(ended);
        // External clients handle their own retries.
        let ClientId::Simulated(client) = ended.operation.client else { return };
        let resends_writes = bugs::retries(&self.bugs);
        if resends_writes && !self.clients.workloads.tries_again(client) {
            self.ask_again(ended);
        }
        self.work_ended(client, ended, resends_writes);
    }

    /// Implements the injected bug for clients without their own retries: resends a write that may have taken effect.
    fn ask_again(&mut self, ended: &Ended) {
        let Operation { request, client, action, command, .. } = &ended.operation;
        if ended.answer.certainty != Certainty::Unknown || command.is_read() {
            return;
        }
        if let Some(node) = self.next_server() {
            let (client, action, retry_of) = (*client, *action, Some(*request));
            let options = RequestOptions { client, action, retry_of, patience_ns: PATIENCE_NS };
            self.send_to(options, node, false, command);
        }
    }

    /// Sends a keep-alive, if a client still keeps this resource alive.
    pub(super) fn keep_alive(&mut self, kept: i64) {
        let Some(client) = self.clients.keeper(kept) else { return };
        let Some(renewal) = self.spec.engine.engine().renewal else { return };
        let command = renewal(kept);
        let node = self.addressee(None, &command);
        self.ask(client, node, command, PATIENCE_NS);
    }
}
