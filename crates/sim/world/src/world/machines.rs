//! Runs the machines: startup, timers, fsyncs, inputs and their effects, and exits.

use std::sync::Arc;

use disk::Ticket;

use super::World;
use crate::base::Node;
use crate::check::Data;
use crate::engine::{Launch, StartContext};
use crate::engine::{LogStep, Server, ServerEvent};
use crate::machine::{
    Certainty, ClientOutput, Effects, Excuse, Fatal, Input, Machine, Start, Stepped, Survivors,
};
use crate::queue::Due;
use crate::trace::{Record, TraceEvent};

impl World {
    pub(super) fn boot(&mut self, node: Node, start: Start) {
        let (spec, now_ns) = (Arc::clone(&self.spec), self.now_ns);
        if self.machine(node).is_up() {
            return;
        }
        let launched = if self.host.is_used() {
            self.launch(node, start)
        } else {
            Ok((Data::Untouched, None))
        };
        let (data, launch) = match launched {
            Ok(launched) => launched,
            // The operator's flags or files are wrong, which violates no invariant.
            Err(reason) => {
                self.machine_mut(node).refuse(&reason);
                self.host.described.insert(node, self.machines[node.index()].boots());
                return self.record(TraceEvent::Died(node, reason));
            }
        };
        let other = self.answering(node).cloned();
        let mut taken: Vec<u64> = self.machines.iter().map(Machine::member_id).collect();
        taken.remove(node.index());
        let spec = launch.as_ref().map_or(&*spec, |launch| &launch.spec);
        let site = self.machine(node).site(spec, other.as_ref(), &taken, start);
        let site = StartContext { launch: launch.as_ref(), ..site };
        if let Err(reason) = self.machine(node).may_start(&site) {
            self.machine_mut(node).refuse(&reason);
            let is_known =
                |other: &Server| other.members().iter().any(|(member, _)| *member == node);
            if other.as_ref().is_some_and(is_known) {
                self.checks.refused(&self.machines[node.index()], &Fatal::of(&reason));
            }
            self.record(TraceEvent::Died(node, reason));
            return;
        }
        let bugs = self.bugs.clone();
        let machine = self.machine_mut(node);
        let first_tick_ns = machine.start(&site, now_ns, &bugs);
        let boots = machine.boots();
        let is_forced = launch.as_ref().map_or(start == Start::ForceNewCluster, Launch::is_forced);
        self.checks.starts_from(&self.machines, node, data, is_forced);
        self.checks.booted(&self.machines[node.index()]);
        if self.machine(node).disk.faults().is_full {
            // This also covers a new member, which was unknown when the disk filled up.
            self.checks.excuse(node, Excuse::Full);
        }
        self.skip_syncs_on(node);
        self.record(TraceEvent::Booted(node, boots));
        if self.has_connections() {
            self.settle_connections();
        } else if boots > 1 {
            self.break_connections(node);
        }
        self.queue.push(first_tick_ns, Due::Tick(node));
        self.expect_timers(node);
        self.feed(node, Input::Boot);
    }

    pub(super) fn tick(&mut self, node: Node) {
        self.record(TraceEvent::Ticked(node));
        let (now_ns, tick_ns) = (self.now_ns, self.machine(node).tick_ns);
        let next_ns = self.machine_mut(node).tick_after(now_ns, tick_ns);
        self.queue.push(next_ns, Due::Tick(node));
        self.expect_timers(node);
        self.feed(node, Input::Tick);
        self.autopurge(node);
        if self.host.is_used() {
            self.exit_without_directory(node);
        }
        self.check_liveness();
    }

    pub(super) fn check_timers(&mut self, node: Node) {
        self.machine_mut(node).alarm = None;
        self.expect_timers(node);
        self.feed(node, Input::Timers);
    }

    /// Schedules a timer check. Raft ticks may be far apart, and a server's other periodic work must not wait for them.
    fn expect_timers(&mut self, node: Node) {
        if !self.has_connections()
            && let Some(next_ns) = self.machine(node).timers_after(self.now_ns)
        {
            self.queue.push(next_ns, Due::Timers(node));
        }
    }

    /// Schedules a wake-up for an ensemble member's next timer. An alarm that is now too early is kept, because most
    /// timers move with every message.
    pub(super) fn set_alarm(&mut self, node: Node) {
        let machine = self.machine(node);
        let Some(at_ns) = self.has_connections().then(|| machine.due_ns(self.now_ns)).flatten()
        else {
            return;
        };
        match machine.alarm {
            Some(alarm) if alarm.at_ns <= at_ns => return,
            Some(alarm) => self.queue.cancel(alarm),
            None => {}
        }
        self.machine_mut(node).alarm = Some(self.queue.push(at_ns, Due::Timers(node)));
    }

    /// Completes an fsync, successfully or not. The process that issued it may have exited.
    pub(super) fn synced(&mut self, node: Node, ticket: Ticket, boot: u32) {
        self.record(TraceEvent::Synced(node, ticket));
        let ended = self.machine_mut(node).complete(ticket);
        self.checks.synced(&self.machines[node.index()], ended.is_ok());
        if let Some(activity) = self.activity.as_mut().filter(|_| ended.is_err()) {
            activity.storage.sync_failed(self.now_ns, node);
        }
        let machine = self.machine(node);
        if machine.is_up() && machine.boots() == boot {
            let input = match ended {
                Ok(()) => Input::Synced(ticket),
                Err(error) => Input::SyncFailed(ticket, error),
            };
            self.feed(node, input);
        }
    }

    /// Passes one input to a running machine, and handles the result.
    pub(super) fn feed(&mut self, node: Node, input: Input) {
        let now_ns = self.now_ns;
        let Some(input) = self.machine_mut(node).take_in(input) else { return };
        self.checks.before_step(node, &input);
        let effects = std::mem::take(&mut self.effects);
        match self.machine_mut(node).step(now_ns, input, effects) {
            Stepped::Ran(effects) => {
                self.checks.after_step(&self.machines[node.index()], &effects);
                if let Some(meter) = &mut self.meter {
                    meter.stepped(&self.machines[node.index()]);
                }
                self.take_effects(node, effects);
                self.set_alarm(node);
            }
            Stepped::Died(fatal) => {
                self.take_effects(node, Effects::default());
                self.died(node, fatal);
            }
            Stepped::PowerLost(survivors, sent, unreported) => {
                self.trace_unreported(node, unreported);
                if !sent.is_empty() {
                    self.checks.after_step(&self.machines[node.index()], &sent);
                }
                self.take_effects(node, sent);
                self.cut_power(node, survivors);
            }
        }
    }

    /// Schedules a step's fsyncs, messages and responses as events.
    fn take_effects(&mut self, node: Node, mut effects: Effects) {
        for event in effects.trace.drain(..) {
            self.place_proposals(node, &event);
            self.record(TraceEvent::Reported(node, event));
        }
        let boot = self.machine(node).boots();
        while let Some((ticket, takes_ns)) = self.machines[node.index()].next_issued(&self.spec) {
            let ends_ns = self.now_ns + takes_ns;
            self.record(TraceEvent::SyncIssued(node, ticket, ends_ns));
            self.queue.push(ends_ns, Due::Synced { node, ticket, boot });
        }
        for (to, message) in effects.messages.drain(..) {
            self.send(node, to, &message);
        }
        for output in effects.to_clients.drain(..) {
            match output {
                ClientOutput::Reply(request, answer) => self.take_reply(node, request, answer),
                ClientOutput::Watch(stream, answer) => self.take_watch_answer(stream, answer),
                ClientOutput::WatchEnded(stream, why) => self.watch_ended(stream, Some(why)),
                ClientOutput::Note(stream, state) => self.clients.note(stream, &state),
                ClientOutput::Progress(_) => {}
            }
        }
        self.effects = effects;
    }

    /// Shows the request traces what a server wrote just before it lost power. The run's trace never has these events.
    fn trace_unreported(&mut self, node: Node, events: Vec<ServerEvent>) {
        let is_write = |event: &ServerEvent| {
            matches!(event.log_step(), Some(LogStep::Proposed { .. } | LogStep::Appended { .. }))
        };
        for event in events.into_iter().filter(is_write) {
            self.place_proposals(node, &event);
            self.trace_requests(&Record {
                event: self.event,
                at_ns: self.now_ns,
                what: TraceEvent::Reported(node, event),
            });
        }
    }

    /// Matches newly written log entries to the console requests that are being traced.
    fn place_proposals(&mut self, node: Node, event: &ServerEvent) {
        if let Some(written) = self.trails.new_entries(event) {
            let server = self.machine(node).server();
            let found = server.map_or_default(|server| server.proposals(written));
            self.trails.place(&found);
        }
    }

    pub(super) fn cut_power(&mut self, node: Node, survivors: Survivors) {
        self.queue.forget_machine(node);
        self.checks.power_cut(node);
        let before = self.activity.is_some().then(|| self.machine(node).disk.clone());
        let report = self.machine_mut(node).cut_power(survivors);
        if let Some((activity, before)) = self.activity.as_mut().zip(before) {
            activity.storage.power_cut(
                self.now_ns,
                self.spec.engine.engine(),
                before,
                &self.machines[node.index()],
            );
        }
        let (survived, lost) = (report.survived.len() as u64, report.lost.len() as u64);
        self.record(TraceEvent::PowerCut { node, survived, lost });
        if self.has_connections() {
            self.network.forget_connections(node);
            self.settle_connections();
        }
        self.drop_connections(node);
    }

    /// Handles a process exit. The machine keeps running.
    pub(super) fn died(&mut self, node: Node, fatal: Fatal) {
        self.queue.forget_process(node);
        self.checks.died(&self.machines[node.index()], &fatal);
        self.record(TraceEvent::Died(node, fatal.reason));
        if self.has_connections() {
            self.close_connections(node);
        }
        self.drop_connections(node);
    }

    pub(super) fn drop_connections(&mut self, node: Node) {
        if self.has_connections() {
            self.break_sessions(node);
        }
        for request in self.clients.held_by(node) {
            if !self.asks_next_leader(request) {
                self.give_up(request, Certainty::Unknown, &self.no_answer().broken);
            }
        }
        for request in self.clients.passed_on_by(node) {
            self.give_up(request, Certainty::Unknown, &self.no_answer().broken);
        }
        self.break_streams(node);
    }
}
