//! Executes the actions of a user or scenario.
//!
//! A user's action is scheduled one nanosecond from now, ahead of all other events at that time. Times are therefore
//! enough to replay a run, and scenarios need no event numbers.

use std::sync::Arc;

use super::{RequestOptions, World};
use crate::activity::Started;
use crate::base::{ClientId, Node};
use crate::engine::{Command, PATIENCE_NS, Subscription};
use crate::fault::Chaos;
use crate::queue::Scheduled;
use crate::scenario::{Action, ClientAction, Fault, Line, Statement, Target};
use crate::trace::TraceEvent;
use crate::view::{Response, StepResult};

impl World {
    pub(super) fn act(&mut self, scheduled: Scheduled) {
        let Scheduled { id, line, action } = scheduled;
        if let Action::Fault(Fault::Chaos(plan)) = &action {
            self.plan(id, plan.clone(), line);
            return;
        }
        let statement = Statement::At(self.now_ns, action.clone());
        self.recorded.push(Arc::new(Line { number: line, statement }));
        self.record(TraceEvent::Acted(Box::new(action.clone())));
        self.grow_to(action.machines_needed());
        self.begin_outcome(id, &action);
        match action {
            Action::Client(ClientAction { on, command }) => {
                self.console(id, on, command);
            }
            Action::Load(command) => self.load(command),
            Action::Fault(fault) => self.fault(fault),
            Action::Expect(expectation) => self.expect(line, expectation),
            Action::Bug(bug) => {
                self.bugs.insert(bug);
            }
            Action::External(external) => self.act_for_external(id, external),
            Action::Host(action) => self.act_on_host(id, &action),
        }
    }

    /// Executes a console command. Starting or ending a watch does not count as a request.
    fn console(&mut self, action: u64, on: Option<Target>, command: Command) {
        let node = self.addressee(on, &command);
        if let Some(subscription) = command.subscription() {
            if let Subscription::Session(session) = &subscription
                && self.has_connections()
            {
                // A client has one session.
                self.unwatch(Some(session));
            }
            let watcher = self.subscribe(ClientId::CONSOLE, action, node, subscription);
            self.set_started(watcher.map(Started::Stream));
        } else if command.ends_watches() {
            let session = command.session();
            if self.clients.watchers().any(|one| one.is_in(ClientId::CONSOLE, session.as_ref())) {
                self.set_result(match session {
                    Some(_) => StepResult::Vanished,
                    None => StepResult::Answered(Response::Unwatched),
                });
            }
            self.unwatch(session.as_ref());
        } else if command.is_on_stream() {
            self.set_result(StepResult::Sent);
            self.send_on_stream(ClientId::CONSOLE, node, command);
        } else {
            if let Some(kept) = command.keeps_alive() {
                self.clients.keep(self.now_ns, kept);
            }
            let options = RequestOptions {
                client: ClientId::CONSOLE,
                action,
                retry_of: None,
                patience_ns: PATIENCE_NS,
            };
            self.set_result(StepResult::Waiting);
            let named = on.and_then(|target| self.targets(target).first().copied());
            self.ask_of(options, node, on.is_some(), command);
            if let Some(operation) = self.clients.latest_mut() {
                operation.named = named;
            }
        }
    }

    /// Picks the server for a console command. Only the leader can transfer leadership, judge a learner's progress, or
    /// report lease times.
    pub(crate) fn addressee(&self, on: Option<Target>, command: &Command) -> Node {
        let first = || self.up().next().unwrap_or(Node(1));
        match on {
            Some(target) => {
                let node = self.targets(target).first().copied().unwrap_or_else(first);
                self.passed_on(node, command).unwrap_or(node)
            }
            None if command.is_for_leader() => self.leader().unwrap_or_else(first),
            None => first(),
        }
    }

    /// Returns the leader, if the named voter would forward the command and the two are connected. The extra hop takes
    /// no time.
    pub(super) fn passed_on(&self, node: Node, command: &Command) -> Option<Node> {
        let leader =
            self.leader().filter(|_| command.is_passed_on() && self.machine(node).is_up())?;
        let is_voter = self.machine(leader).server()?.members().contains(&(node, true));
        let reaches = |from, to| self.network.connected(from, to);
        (is_voter && reaches(node, leader) && reaches(leader, node)).then_some(leader)
    }

    /// Expands a plan. Records it as `drawn`, followed by the concrete faults.
    fn plan(&mut self, id: u64, plan: Chaos, line: u32) {
        let action = Action::Fault(plan.drawn().into());
        let statement = Statement::At(self.now_ns, action.clone());
        self.recorded.push(Arc::new(Line { number: line, statement }));
        self.begin_outcome(id, &action);
        self.record(TraceEvent::Acted(Box::new(action)));
        self.fault(plan.into());
    }
}
