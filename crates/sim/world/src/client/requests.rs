//! Follows each operation from its request to its outcome.

use std::collections::VecDeque;
use std::sync::Arc;

use ordered::Map;

use super::{Clients, Operations};
use crate::base::{ClientId, MILLISECOND_NS, Node, Outcome};
use crate::engine::{AnswerBody, ClientError, Command, Ended, Operation, Progress};
use crate::machine::{Answer, Certainty};

/// How long etcd's client waits before it repeats a request.
const RETRY_NS: u64 = 25 * MILLISECOND_NS;

/// How many completed operations are kept, both for all clients together and for the console.
const ENDED_KEPT: usize = 64;

impl Clients {
    /// Starts an operation. Its stage holds the time at which it reaches the server.
    pub(crate) fn begin(
        &mut self,
        now_ns: u64,
        client: ClientId,
        action: u64,
        node: Node,
        command: Arc<Command>,
    ) -> &mut Operation {
        let arrives_ns = self.connection_arrival(now_ns, client, node);
        self.enter(now_ns, (client, action), node, command, Progress::Asking { arrives_ns })
    }

    pub(super) fn enter(
        &mut self,
        now_ns: u64,
        (client, action): (ClientId, u64),
        node: Node,
        command: Arc<Command>,
        progress: Progress,
    ) -> &mut Operation {
        let request = self.next_request;
        self.next_request += 1;
        let operation = Operation {
            request,
            client,
            action,
            node,
            named: None,
            command,
            started_ns: now_ns,
            held_ns: 0,
            progress,
            timeout: None,
            session: None,
        };
        self.pending.get_or_insert_with(request, || operation)
    }

    /// Returns the latest request, unless it has ended.
    pub(crate) fn latest_mut(&mut self) -> Option<&mut Operation> {
        self.pending.get_mut(&(self.next_request - 1))
    }

    /// Returns the number of a client's operations that have no response yet.
    pub fn under_way(&self, client: ClientId) -> usize {
        self.pending.values().filter(|one| one.client == client).count()
    }

    /// Records that an operation which ended with this outcome is being retried.
    pub(crate) fn goes_on(&mut self, ended: Outcome) {
        self.operations.goes_on(ended);
    }

    /// Marks the request as received by its server.
    pub(crate) fn arrived(&mut self, request: u64) -> Option<&Operation> {
        let operation = self.pending.get_mut(&request)?;
        operation.progress = Progress::AtServer;
        Some(operation)
    }

    /// Records the server's response. Returns its arrival time if the client is still waiting.
    pub(crate) fn answered(&mut self, now_ns: u64, request: u64, answer: Answer) -> Option<u64> {
        // Within a session, the response follows all earlier messages.
        let stream = self.pending.get(&request).and_then(|one| self.stream_of(one));
        let arrives_ns = match stream {
            Some(stream) => self.stream_arrival(now_ns, stream),
            None => now_ns + self.travel_ns(),
        };
        let operation = self.pending.get_mut(&request)?;
        let answer = Arc::new(answer);
        operation.progress = Progress::Answering { sent_ns: now_ns, arrives_ns, answer };
        Some(arrives_ns)
    }

    /// Replaces the responses that would arrive on a session's stream after this time by a connection error.
    pub(crate) fn lose_responses(&mut self, stream: u64, after_ns: u64, error: &ClientError) {
        let own = self.pending.values().filter(|one| self.stream_of(one) == Some(stream));
        for request in own.map(|one| one.request).collect::<Vec<_>>() {
            if let Some(operation) = self.pending.get_mut(&request)
                && let Progress::Answering { arrives_ns, answer, .. } = &mut operation.progress
                && *arrives_ns > after_ns
            {
                let body = AnswerBody::Unavailable(error.clone());
                *answer = Arc::new(Answer { certainty: Certainty::Unknown, revision: None, body });
            }
        }
    }

    /// Retries a console request if the engine's real client would retry after this response. Returns the arrival time
    /// of the retry.
    pub(crate) fn ask_again(&mut self, now_ns: u64, request: u64) -> Option<u64> {
        let operation = self.pending.get(&request)?;
        let Progress::Answering { answer, .. } = &operation.progress else { return None };
        if operation.client != ClientId::CONSOLE || !operation.command.repeats(&answer.body) {
            return None;
        }
        let arrives_ns = now_ns + RETRY_NS + self.travel_ns();
        self.pending.get_mut(&request)?.progress = Progress::Asking { arrives_ns };
        Some(arrives_ns)
    }

    /// Completes an operation whose response has arrived.
    pub(crate) fn take_answer(&mut self, now_ns: u64, request: u64) -> Option<Arc<Ended>> {
        let operation = self.pending.get(&request)?;
        let Progress::Answering { answer, .. } = &operation.progress else { return None };
        let answer = Arc::clone(answer);
        let outcome = outcome(answer.certainty, operation.command.is_read());
        Some(self.end(now_ns, request, outcome, answer))
    }

    /// Completes an operation that will get no response.
    pub(crate) fn give_up(
        &mut self,
        now_ns: u64,
        request: u64,
        certainty: Certainty,
        error: &ClientError,
    ) -> Option<Arc<Ended>> {
        let operation = self.pending.get(&request)?;
        let certainty = if operation.is_waiting() { Certainty::NotDone } else { certainty };
        let outcome = outcome(certainty, operation.command.is_read());
        let body = AnswerBody::Unavailable(error.clone());
        let answer = Answer { certainty, revision: None, body };
        Some(self.end(now_ns, request, outcome, Arc::new(answer)))
    }

    fn end(
        &mut self,
        at_ns: u64,
        request: u64,
        outcome: Outcome,
        answer: Arc<Answer>,
    ) -> Arc<Ended> {
        let operation = self.pending.remove(&request).expect("an operation ends once");
        self.homes.remove(&request);
        self.operations.count(outcome);
        let ended = Arc::new(Ended { operation, at_ns, outcome, answer });
        if ended.operation.client == ClientId::CONSOLE {
            keep(&mut self.console_ended, &ended);
        }
        keep(&mut self.ended, &ended);
        ended
    }

    /// Returns the server that holds a request and has not responded yet.
    pub(crate) fn server_of(&self, request: u64) -> Option<Node> {
        let operation = self.pending.get(&request);
        let at_server = |operation: &&Operation| matches!(operation.progress, Progress::AtServer);
        operation.filter(at_server).map(|operation| operation.node)
    }

    /// Returns the requests that a server holds, in order. In a session, an in-flight response is lost with the
    /// connection, like the events before it.
    pub(crate) fn held_by(&self, node: Node) -> Vec<u64> {
        let held = |operation: &&Operation| {
            operation.node == node
                && match operation.progress {
                    Progress::Waiting { .. } | Progress::Asking { .. } => false,
                    Progress::AtServer => true,
                    Progress::Answering { .. } => operation.command.session().is_some(),
                }
        };
        self.pending.values().filter(held).map(|operation| operation.request).collect()
    }

    /// Abandons all pending operations, and returns each request with its outcome.
    pub(crate) fn orphan_all(&mut self) -> Vec<(u64, Outcome)> {
        self.cuts.clear();
        self.connection_free_ns.clear();
        self.streams = Map::new();
        self.operations = self.operations_with_calls();
        self.calls.clear();
        self.homes = Map::new();
        let pending = std::mem::take(&mut self.pending);
        let mut orphans = std::mem::take(&mut self.orphans);
        orphans.extend(
            pending.values().map(|operation| (operation.request, operation.command.is_read())),
        );
        let ended: Vec<(u64, Outcome)> = orphans
            .into_iter()
            .map(|(request, is_read)| (request, outcome(Certainty::Unknown, is_read)))
            .collect();
        for (_, outcome) in &ended {
            self.operations.count(*outcome);
        }
        ended
    }

    /// Like [`operations`](Self::operations), but assumes that no pending operation gets a response.
    pub fn operations_at_end(&self) -> Operations {
        let mut operations = self.operations_with_calls();
        let pending = self.pending.values().map(|one| one.command.is_read());
        for is_read in self.orphans.iter().map(|(_, is_read)| *is_read).chain(pending) {
            operations.count(outcome(Certainty::Unknown, is_read));
        }
        operations
    }
}

fn keep(ended: &mut VecDeque<Arc<Ended>>, one: &Arc<Ended>) {
    if ended.len() == ENDED_KEPT {
        ended.pop_front();
    }
    ended.push_back(Arc::clone(one));
}

fn outcome(certainty: Certainty, is_read: bool) -> Outcome {
    match certainty {
        Certainty::Done => Outcome::Acknowledged,
        Certainty::Unknown if !is_read => Outcome::Unknown,
        Certainty::Unknown | Certainty::NotDone => Outcome::Failed,
    }
}
