//! The requests that ignore `--command-timeout`: those of `txn`, `lock`, `elect`, and `lease` except `grant` and `revoke`.
//!
//! Such a request waits for a server without a limit, so in an outage it becomes a [job](super::job).

use std::sync::Arc;

use etcd::release::{Rule, Version};
use etcd::request::{Code, RequestError};
use shell::Output;
use sim::engine::etcd::{Command, LeaseCommand};
use sim::engine::{AnswerBody, ClientError, Ended, PATIENCE_NS};
use sim::scenario::{ClientAction, MILLISECOND_NS, Target};
use sim::{Action, CommandState};

use super::client::{Answer, Client, Endpoint, Error, code_of, serving};
use super::job::{self, Work};
use super::{Ran, Run};

/// The client library's `defaultUnaryMaxRetries`.
const ATTEMPTS_MAX: u32 = 100;
/// The client library's `defaultBackoffWaitBetween`.
const BACKOFF_NS: u64 = 25 * MILLISECOND_NS;

/// Prints a response, and sets the exit status if that is not 0.
pub(super) type Printer = fn(&Answer, &mut Output);

/// Runs a command that consists of one such request.
pub(super) fn ask(run: &mut Run<'_, '_>, command: Command, print: Printer) -> Ran {
    let request = Untimed::new(command.clone(), run.version());
    let is_sent = run.host.session.sent.is_some();
    // `timeout` can end only a job.
    if !is_sent && (run.host.has_time_limit || !ends_promptly(run, &command)) {
        job::check(run)?;
        return job::start(run, Work::Request(request, print));
    }
    // The pictures and the stages follow only the console's requests, which have a fixed timeout.
    let endpoints = run.endpoints();
    match Client::new(run.host, endpoints, PATIENCE_NS).ask(command) {
        Ok(answer) => print(&answer, run.output),
        Err(error) => {
            request.warn(&error, run.output);
            request.fail(&error, run.output);
        }
    }
    Ok(())
}

/// Tries a request on a copy of the world. Returns whether it gets a final response within the console's timeout.
fn ends_promptly(run: &Run<'_, '_>, command: &Command) -> bool {
    let Some((_, node)) = serving(run.host.world(), &run.endpoints()) else { return false };
    let on = Some(Target::Node(node));
    let action = Action::Client(ClientAction { on, command: command.clone().into() });
    if !run.host.can_record(&action) {
        // The client rejects it at once.
        return true;
    }
    let mut world = run.host.world().clone();
    let sent = world.perform(action);
    while world.next_event_ns().is_some_and(|next_ns| next_ns < sent.at_ns + PATIENCE_NS) {
        world.step();
        if let CommandState::Ended(ended) = world.command_state(sent) {
            return !error_of(&ended).is_some_and(is_transient);
        }
    }
    false
}

fn error_of(ended: &Ended) -> Option<&ClientError> {
    match &ended.answer.body {
        AnswerBody::Error(error) | AnswerBody::Unavailable(error) => Some(error),
        AnswerBody::Etcd(_) | AnswerBody::Zookeeper(_) => None,
    }
}

fn is_transient(error: &ClientError) -> bool {
    matches!(code_of(error), Code::Unavailable | Code::DeadlineExceeded)
        && *error != ClientError::Etcd(RequestError::NotSupportedForLearner)
}

/// A job's request, with the retries of the client library (`client/v3/retry.go`).
#[derive(Clone, Debug)]
pub(super) struct Untimed {
    command: Command,
    version: Version,
    /// The endpoint that has the request, until it responds.
    sent_to: Option<Endpoint>,
    failed_attempts: u32,
    due_ns: u64,
}

impl Untimed {
    pub(super) fn new(command: Command, version: Version) -> Untimed {
        Untimed { command, version, sent_to: None, failed_attempts: 0, due_ns: 0 }
    }

    /// Returns the request if an attempt is due.
    pub(super) fn request(&mut self, now_ns: u64, endpoint: &Endpoint) -> Option<Command> {
        (self.sent_to.is_none() && self.due_ns <= now_ns).then(|| {
            self.sent_to = Some(endpoint.clone());
            self.command.clone()
        })
    }

    /// Handles the end of any request of the job. Returns the result of this request once it is final.
    pub(super) fn receive(
        &mut self,
        ended: &Arc<Ended>,
        output: &mut Output,
    ) -> Option<Result<Answer, Error>> {
        let is_own = *ended.operation.command == self.command.clone().into();
        let endpoint = self.sent_to.take_if(|_| is_own)?;
        if let AnswerBody::Etcd(reply) = &ended.answer.body {
            return Some(Ok(Answer { reply: reply.clone(), ended: Arc::clone(ended) }));
        }
        self.due_ns = ended.at_ns + BACKOFF_NS;
        // A refused connection is not an attempt: gRPC waits for the next connection.
        let cause = error_of(ended)
            .filter(|cause| **cause != ClientError::Etcd(RequestError::ConnectionRefused))?;
        let mut error = Error::of_attempt(self.failed_attempts, cause, endpoint, ended.at_ns);
        if error.is_timeout() && !self.version.has(Rule::DEADLINE_HAS_CODE) {
            error = error.without_code();
        }
        self.warn(&error, output);
        self.failed_attempts += 1;
        let is_repeatable = if self.is_keep_alive() {
            *cause == ClientError::Disconnected
        } else if code_of(cause) == Code::Unavailable {
            // A write to a key may have taken effect.
            matches!(self.command, Command::Lease(_)) && is_transient(cause)
        } else {
            // The server's own deadline has passed while it waited for a leader, so it has proposed nothing.
            error.is_timeout()
        };
        (!is_repeatable || self.failed_attempts == ATTEMPTS_MAX).then_some(Err(error))
    }

    /// A keep-alive is a message on a stream, so the library's rules for single calls do not apply.
    fn is_keep_alive(&self) -> bool {
        matches!(self.command, Command::Lease(LeaseCommand::KeepAlive { .. }))
    }

    /// Logs a failed attempt.
    fn warn(&self, error: &Error, output: &mut Output) {
        if !self.is_keep_alive() {
            output.warn(&error.warning("etcd-client"));
        }
    }

    /// Prints the error with which `lease` or `txn` exits.
    pub(super) fn fail(&self, error: &Error, output: &mut Output) {
        let status = if matches!(self.command, Command::Lease(_)) { 2 } else { 1 };
        output.fail(status, &format!("Error: {}", error.message));
    }
}
