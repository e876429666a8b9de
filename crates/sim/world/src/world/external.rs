//! External clients. Their requests enter the world as actions. Responses are kept until the next event, or until the
//! caller that drives the world collects them.
//!
//! Their watch streams do not use [`Watcher`](crate::client::Watcher), because an external client speaks the protocol
//! itself and handles reconnecting.

use std::sync::Arc;

use super::{RequestOptions, World};
use crate::base::{ClientId, MILLISECOND_NS, Node, SECOND_NS, TIME_MAX_NS};
use crate::engine::ClientError;
use crate::engine::{AnswerBody, Command, Ended, Operation, WatchAnswer};
use crate::machine::{Answer, Certainty, Input, StreamInput};
use crate::queue::Due;
use crate::scenario::{Action, ClientCall, ExternalAction, Statement};
use crate::trace::TraceEvent;
use crate::view::timeline::RequestRow;

/// A message for an external client.
#[derive(Clone, Debug)]
pub enum Delivery {
    /// The end of a request, with its response or error.
    Answer(Arc<Ended>),
    /// A message on a client's watch stream.
    Watch(u32, Arc<WatchAnswer>),
    /// The end of a client's watch stream, with the server's reason if it gave one.
    StreamEnd(u32, Option<ClientError>),
    /// Not a message: the client did not get the response to this request, or the last message on its stream.
    Lost(u32, Option<u64>),
}

impl Delivery {
    /// Returns the number of the external client that receives the delivery.
    pub fn client(&self) -> u32 {
        match self {
            Delivery::Answer(ended) => {
                ended.operation.client.external().expect("only external clients get deliveries")
            }
            Delivery::Watch(client, _)
            | Delivery::StreamEnd(client, _)
            | Delivery::Lost(client, _) => *client,
        }
    }

    /// Returns the ID of the request that this delivery ends, unless it is on a stream.
    pub fn request(&self) -> Option<u64> {
        if let Delivery::Answer(ended) = self { Some(ended.operation.request) } else { None }
    }

    /// Describes the request that this delivery of the world's last event ends, or a watch that the server has ended.
    pub fn row(&self, world: &World) -> Option<RequestRow> {
        let (request, error, waited_ns) = match self {
            Delivery::Answer(ended) => {
                let Operation { command, started_ns, held_ns, .. } = &ended.operation;
                let error = match &ended.answer.body {
                    AnswerBody::Error(error) | AnswerBody::Unavailable(error) => {
                        Some(error.to_string())
                    }
                    AnswerBody::Etcd(_) | AnswerBody::Zookeeper(_) => None,
                };
                (command.in_words(), error, ended.at_ns - started_ns + held_ns)
            }
            Delivery::Watch(_, answer) => match answer.ended_operation() {
                Some((_, true)) => (answer.request()?, None, 0),
                Some((_, false)) => (answer.request()?, answer.print().err(), 0),
                None => ("watch".to_owned(), Some(answer.end_reason()?.into_english()), 0),
            },
            Delivery::StreamEnd(_, why) => ("watch".to_owned(), Some(why.as_ref()?.to_string()), 0),
            Delivery::Lost(..) => return None,
        };
        let (event, at_ns, client, id) = (world.event, world.now_ns, self.client(), self.request());
        Some(RequestRow { event, at_ns, client, id, request, error, waited_ns, is_lost: false })
    }
}

/// How long a server looks for a leader to forward a request to. This equals the request timeout.
const LEADER_PATIENCE_NS: u64 = 7 * SECOND_NS;
/// The interval between attempts to find a leader.
const LEADER_RETRY_NS: u64 = 100 * MILLISECOND_NS;

impl World {
    /// Keeps deliveries to external clients from now on, until they are collected.
    pub fn keep_deliveries(&mut self) {
        self.keeps_deliveries = true;
    }

    /// Collects the deliveries since the last call, in order.
    pub fn take_deliveries(&mut self) -> Vec<Delivery> {
        std::mem::take(&mut self.deliveries)
    }

    /// Returns the deliveries from the last event.
    pub fn deliveries(&self) -> &[Delivery] {
        &self.deliveries
    }

    /// Returns the time of the last action of an external client that is still scheduled.
    pub fn last_external_ns(&self) -> Option<u64> {
        let external =
            self.queue.actions().filter(|(_, one)| matches!(one.action, Action::External(_)));
        external.last().map(|(at_ns, _)| at_ns)
    }

    /// Whether a line that has run or is scheduled is [real traffic](Action::is_real_traffic).
    pub fn has_real_traffic(&self) -> bool {
        let mut lines = self.recorded_lines().iter();
        self.scheduled_actions().any(|(_, action)| action.is_real_traffic())
            || lines
                .any(|line| matches!(&line.statement, Statement::At(_, it) if it.is_real_traffic()))
    }

    pub(super) fn forget_deliveries(&mut self) {
        if !self.keeps_deliveries {
            self.deliveries.clear();
        }
    }

    pub(super) fn act_for_external(&mut self, action: u64, external: ExternalAction) {
        let client = ClientId::External(external.client);
        match external.does {
            ClientCall::Ask { on, command, .. } if command.is_on_stream() => {
                self.send_on_stream(client, on, command);
            }
            ClientCall::Ask { on, timeout_ns, held_ns, command } => {
                let patience_ns = timeout_ns.unwrap_or(TIME_MAX_NS);
                self.ask_of(
                    RequestOptions { client, action, retry_of: None, patience_ns },
                    on,
                    true,
                    command,
                );
                if let Some(operation) = self.clients.latest_mut() {
                    operation.held_ns = held_ns;
                }
            }
            ClientCall::Cancel(request) => {
                if self.clients.pending(request).is_some_and(|one| one.client == client) {
                    self.stop_waiting(request, &ClientError::Canceled);
                }
            }
            ClientCall::Lost(request) => {
                self.deliver(client, |client| Delivery::Lost(client, request));
            }
            ClientCall::Close => self.external_closes(client),
        }
    }

    /// Whether a server forwards an external client's request to the leader instead of sending this response.
    pub(super) fn leaves_to_leader(&mut self, request: u64, answer: &Answer) -> bool {
        let now_ns = self.now_ns;
        let is_left = |one: &Operation| {
            one.client.external().is_some()
                && one.command.is_left_to_leader(&answer.body)
                && now_ns < one.started_ns + LEADER_PATIENCE_NS
        };
        let is_left = self.clients.pending(request).is_some_and(is_left);
        if is_left {
            self.ask_leader(request);
        }
        is_left
    }

    /// Handles the loss of the server that a request was forwarded to. The forwarding server looks for the next leader.
    pub(super) fn asks_next_leader(&mut self, request: u64) -> bool {
        let home = self.clients.home_of(request);
        let is_there = home.is_some_and(|home| self.machine(home).is_up());
        if is_there {
            self.ask_leader(request);
        }
        is_there
    }

    /// Forwards a request to the leader. Without a leader, the server retries it after a delay.
    fn ask_leader(&mut self, request: u64) {
        let Some(operation) = self.clients.pending(request) else { return };
        let home = self.clients.home_of(request).unwrap_or(operation.node);
        let leader = self.passed_on(home, &operation.command).filter(|leader| *leader != home);
        let pause_ns = if leader.is_some() { 0 } else { LEADER_RETRY_NS };
        let at_ns = self.now_ns + pause_ns;
        let arrives_ns = self.clients.pass_on(at_ns, request, home, leader.unwrap_or(home));
        self.queue.push(arrives_ns, Due::RequestArrival { request });
    }

    /// Abandons a request, and notifies the server that holds it.
    pub(super) fn stop_waiting(&mut self, request: u64, why: &ClientError) {
        let server = self.clients.server_of(request);
        self.give_up(request, Certainty::Unknown, why);
        if let Some(node) = server {
            self.feed(node, Input::GaveUp(request));
        }
    }

    fn external_closes(&mut self, client: ClientId) {
        let own = self.clients.all_pending().filter(|one| one.client == client);
        let requests: Vec<u64> = own.map(|one| one.request).collect();
        for request in requests {
            self.stop_waiting(request, &ClientError::Canceled);
        }
        if let Some((stream, node)) = self.clients.close_stream(client) {
            self.checks.watch_closed(stream);
            let payload = StreamInput::Close;
            // A close does not overtake earlier messages on its connection.
            let last_ns = self.clients.last_arrival_ns(client, node).max(self.now_ns);
            self.queue.push(last_ns + 1, Due::WatchArrival { stream, node, payload });
        }
        self.clients.forget_connections(client);
    }

    /// Sends a message on a client's stream. The first message opens the stream.
    pub(super) fn send_on_stream(&mut self, client: ClientId, node: Node, command: Command) {
        let before = self.clients.stream_of_client(client);
        let (stream, arrives_ns) = self.clients.send_on_stream(self.now_ns, client, node);
        // A message to another server replaces the client's stream.
        if let Some(before) = before.filter(|before| *before != stream) {
            self.checks.watch_closed(before);
        }
        if let Some(kind) = command.stream_operation() {
            self.clients.call_sent(client, kind);
        }
        self.checks.sent_on_stream(stream, node, &command);
        let payload = StreamInput::Sent(Arc::new(command));
        self.queue.push(arrives_ns, Due::WatchArrival { stream, node, payload });
    }

    /// Delivers a server's message on a stream that belongs to no watcher.
    pub(super) fn external_receives(&mut self, stream: u64, answer: Arc<WatchAnswer>) {
        let Some((client, node)) = self.clients.stream_owner(stream) else { return };
        if let Some((kind, has_succeeded)) = answer.ended_operation() {
            self.clients.call_answered(client, kind, has_succeeded);
        }
        self.checks.received_on_stream(stream, &answer);
        self.record(TraceEvent::WatchReceived { stream, answer: Arc::clone(&answer) });
        self.deliver(client, |external| Delivery::Watch(external, answer));
        let payload = StreamInput::Taken(1);
        self.queue.push(self.now_ns + 1, Due::WatchArrival { stream, node, payload });
    }

    /// Handles a stream that a server has ended or rejected.
    pub(super) fn external_stream_ended(&mut self, stream: u64, why: Option<ClientError>) {
        if let Some((client, _)) = self.clients.stream_owner(stream) {
            self.clients.close_stream(client);
            self.checks.watch_closed(stream);
            self.deliver(client, |external| Delivery::StreamEnd(external, why));
        }
    }

    pub(super) fn deliver_answer(&mut self, ended: &Arc<Ended>) {
        self.deliver(ended.operation.client, |_| Delivery::Answer(Arc::clone(ended)));
    }

    fn deliver(&mut self, client: ClientId, delivery: impl FnOnce(u32) -> Delivery) {
        if let ClientId::External(external) = client {
            self.deliveries.push(delivery(external));
        }
    }
}
