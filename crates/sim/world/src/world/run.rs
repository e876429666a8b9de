//! The public interface for running and inspecting a world.

use std::sync::Arc;

use disk::Disk;

use super::{GivenAction, Performed, World};
use crate::base::Node;
use crate::check::Checks;
use crate::client::{Clients, Operations};
use crate::engine::Ended;
use crate::invariant::Invariant;
use crate::judge::Judgement;
use crate::machine::Machine;
use crate::network::Network;
use crate::scenario::{
    Action, ClusterSpec, Expectation, Expected, FaultNames, Line, Scenario, Statement,
};
use crate::series::{Meter, Series, Table};
use crate::trace::{Mark, Trace};
use crate::trails::Trails;
use crate::view::NarrationView;

/// The state of a client command.
#[derive(Clone, Debug)]
pub enum CommandState {
    /// The command has not run yet, or is waiting for its response.
    Waiting,
    /// The command has completed.
    Ended(Arc<Ended>),
    /// The command is no longer tracked, or was not a client command.
    Gone,
}

impl World {
    /// Runs all events up to and including a time.
    pub fn run_until(&mut self, until_ns: u64) {
        self.run_while(until_ns, |_| true);
    }

    /// Like `run_until`, but stops early once `is_so` returns false.
    pub fn run_while(&mut self, until_ns: u64, is_so: impl Fn(&World) -> bool) {
        while is_so(self) && self.next_event_ns().is_some_and(|next_ns| next_ns <= until_ns) {
            self.step();
        }
    }

    /// Runs a scenario to its end or to another time, then evaluates its untimed expectations and continues until none
    /// is pending. Calls `observe` after every event.
    pub fn run_scenario(
        &mut self,
        scenario: &Scenario,
        until_ns: u64,
        observe: &mut dyn FnMut(&World),
    ) {
        self.run_to_end(scenario, until_ns, &mut |world| observe(world));
    }

    pub(super) fn run_to_end(
        &mut self,
        scenario: &Scenario,
        until_ns: u64,
        observe: &mut dyn FnMut(&mut World),
    ) {
        while self.next_event_ns().is_some_and(|next_ns| next_ns <= until_ns) {
            self.step();
            observe(self);
        }
        self.finish_checks();
        self.judge_at_end(scenario, until_ns);
        while !self.open.is_empty() && self.step().is_some() {
            observe(self);
        }
    }

    /// Runs the checks that need the complete run.
    pub fn finish_checks(&mut self) {
        self.checks.finish(&self.machines);
    }

    /// Lets the checker forget a committed entry once this many newer entries exist. This does not affect its results.
    pub fn remember_entries(&mut self, entries: u64) {
        self.checks.remember_entries(entries.max(1));
    }

    /// Counts operations by outcome at the end of a run. Pending writes count as unknown, and pending reads as failed.
    pub fn operations_at_end(&self) -> Operations {
        self.clients.operations_at_end()
    }

    /// Returns the invariant checker and its results.
    pub fn checks(&self) -> &Checks {
        &self.checks
    }

    /// Runs all events up to this event number.
    pub fn run_to_event(&mut self, event: u64) {
        while self.event < event && self.step().is_some() {}
    }

    /// Advances the clock to `now_ns`, or to just before the next event, so that later actions are stamped with that
    /// time.
    pub fn wait_until(&mut self, now_ns: u64) {
        let before_next_ns = self.next_event_ns().map_or(u64::MAX, |next| next.saturating_sub(1));
        self.now_ns = self.now_ns.max(now_ns.min(before_next_ns));
    }

    /// Runs the remaining events of the current nanosecond, so that the world can be saved.
    pub fn settle(&mut self) {
        self.run_until(self.now_ns);
    }

    /// Whether no event is left at the current nanosecond.
    pub fn is_at_rest(&self) -> bool {
        self.next_event_ns().is_none_or(|next_ns| next_ns > self.now_ns)
    }

    /// Cancels the actions that are scheduled.
    pub fn cancel_actions(&mut self) {
        self.queue.forget_actions();
    }

    /// Returns the next nanosecond at which no action is scheduled.
    pub fn free_ns(&self) -> u64 {
        let mut at_ns = self.now_ns + 1;
        while self.queue.actions().any(|(due_ns, _)| due_ns == at_ns) {
            at_ns += 1;
        }
        at_ns
    }

    /// Whether an action is scheduled for this time or earlier.
    pub fn has_action_due(&self, until_ns: u64) -> bool {
        self.queue.actions().any(|(due_ns, _)| due_ns <= until_ns)
    }

    /// When the next event is due.
    pub fn next_event_ns(&self) -> Option<u64> {
        self.queue.next_ns()
    }

    /// Returns the cluster specification.
    pub fn spec(&self) -> &ClusterSpec {
        &self.spec
    }

    /// Returns the virtual time of the last event, or a later time if the clock has advanced since.
    pub fn now_ns(&self) -> u64 {
        self.now_ns
    }

    /// Returns the number of events so far, which identifies the current point in time.
    pub fn event(&self) -> u64 {
        self.event
    }

    /// Returns a hash of everything that has happened. Equal runs have equal fingerprints on every machine.
    pub fn fingerprint(&self) -> u64 {
        self.trace.fingerprint()
    }

    /// Stops storing trace records, for runs that are not displayed.
    pub fn forget_trace(&mut self) {
        self.trace.forget();
        self.narration.fall_silent();
    }

    /// Stores only the trace records of the last event, for a caller that reads them after each event.
    pub fn keep_last_event(&mut self) {
        self.trace.keep_last_event();
    }

    /// Prepares the world for a timeline, which needs marks, server startups and only the latest notable records.
    pub fn begin_timeline(&mut self) {
        self.trace.keep_marks();
        self.keep_logs();
        self.keep_series();
        let is_new = self.activity.is_none();
        let loads = self.clients.workloads().map(|one| (one.client, one.load.clients()));
        self.activity.get_or_insert_default().loads.extend(loads);
        if is_new {
            self.follow_reload();
        }
        self.machines.iter_mut().for_each(Machine::keep_starts);
        self.given = Some(Vec::new());
    }

    /// Measures the servers' sizes from now on. The run and its fingerprint do not change.
    pub fn keep_series(&mut self) {
        if self.meter.is_none() {
            let mut meter = Box::<Meter>::default();
            meter.expect_changes(self.machines.len());
            meter.measure(self.now_ns, self.spec.engine.engine(), &self.machines);
            self.meter = Some(meter);
        }
    }

    /// Returns the servers' sizes so far, if they are measured.
    pub fn series(&self) -> Option<&Series> {
        self.meter.as_ref().map(|meter| &meter.series)
    }

    /// Completes a series that began when the world was resumed, with a replay's series up to then.
    pub fn prepend_series(&mut self, replayed: &World) {
        if let Some((meter, mut whole)) = self.meter.as_mut().zip(replayed.series().cloned()) {
            whole.append(&meter.series);
            meter.series = whole;
        }
    }

    /// Returns those sizes as a table that ends now.
    pub fn metrics(&self) -> Option<Table> {
        Some(Table::new(self.series()?, self.spec.engine.engine(), self.now_ns))
    }

    /// Stores all trace records again, for a copy of a timeline's world.
    pub fn keep_records(&mut self) {
        self.trace.keep_records();
    }

    /// Makes the current machines' servers report the branches that they take. The run and its fingerprint do not change.
    pub fn report_decisions(&mut self) {
        self.machines.iter_mut().for_each(|machine| machine.wants_decisions = true);
    }

    /// Collects the marks since the last call.
    pub fn take_marks(&mut self) -> Vec<Mark> {
        self.trace.take_marks()
    }

    /// Returns the actions performed from outside.
    pub fn given(&self) -> &[GivenAction] {
        self.given.as_deref().unwrap_or_default()
    }

    /// Whether no action was performed from outside since the world joined a timeline.
    pub fn is_scripted(&self) -> bool {
        self.given().is_empty()
    }

    /// Returns the names of the injected bugs.
    pub fn bug_names(&self) -> Vec<String> {
        self.bugs.iter().map(ToString::to_string).collect()
    }

    /// Returns the recent trace records.
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    /// Returns the traces of recent console requests.
    pub fn trails(&self) -> &Trails {
        &self.trails
    }

    /// The links between servers.
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Returns the faults injected so far, by a command or by a plan.
    pub fn faults_drawn(&self) -> &FaultNames {
        &self.drawn
    }

    /// Returns the faults that took effect, for example by dropping a message, crashing a running server or failing an
    /// fsync.
    pub fn faults_fired(&self) -> FaultNames {
        let mut fired = self.fired.clone();
        fired.extend(self.network.fired());
        for machine in &self.machines {
            fired.extend(&machine.fired());
        }
        fired
    }

    /// Clients and their operations.
    pub fn clients(&self) -> &Clients {
        &self.clients
    }

    /// Returns the number of initial members.
    pub fn founders(&self) -> u32 {
        self.founders
    }

    /// Counts the completed operations by outcome.
    pub fn operations(&self) -> Operations {
        self.clients.operations()
    }

    /// All expectations so far.
    pub fn judgements(&self) -> &[Judgement] {
        &self.judgements
    }

    /// Whether the scenario expects this invariant to be violated.
    pub fn announces(&self, invariant: Invariant) -> bool {
        let id = invariant.id();
        let is_it = |expected: &Expected| matches!(expected, Expected::Violation(one) if one == id);
        self.judgements.iter().any(|judgement| is_it(&judgement.expectation.what))
    }

    /// All machines, by number.
    pub fn machines(&self) -> &[Machine] {
        &self.machines
    }

    /// One machine.
    pub fn machine(&self, node: Node) -> &Machine {
        &self.machines[node.index()]
    }

    pub(crate) fn machine_mut(&mut self, node: Node) -> &mut Machine {
        &mut self.machines[node.index()]
    }

    /// Returns a server's disk.
    pub fn disk(&self, node: Node) -> &Disk {
        &self.machine(node).disk
    }

    /// Returns a disk, so that the store can collect its changes.
    pub fn disk_mut(&mut self, node: Node) -> &mut Disk {
        &mut self.machine_mut(node).disk
    }

    /// Returns the state of a performed client command.
    pub fn command_state(&self, performed: Performed) -> CommandState {
        let action = performed.action;
        let mut answered = self.clients.console_ended().rev();
        if let Some(ended) = answered.find(|one| one.operation.action == action) {
            return CommandState::Ended(Arc::clone(ended));
        }
        let pending = self.clients.all_pending().any(|operation| operation.action == action);
        let waits = || self.queue.actions().any(|(_, scheduled)| scheduled.id == action);
        if pending || waits() { CommandState::Waiting } else { CommandState::Gone }
    }

    // ---- the run as a scenario ----

    /// Actions that have run since the world began or was resumed.
    pub fn recorded_lines(&self) -> &[Arc<Line>] {
        &self.recorded
    }

    /// Lists all actions that have yet to run, with their times.
    pub fn scheduled_actions(&self) -> impl Iterator<Item = (u64, &Action)> {
        self.queue.actions().map(|(at_ns, scheduled)| (at_ns, &scheduled.action))
    }

    /// Lists the commands of the scenario that have yet to run, with their times.
    pub fn planned_actions(&self) -> impl Iterator<Item = (u64, &Action)> {
        let lines = self
            .queue
            .actions()
            .filter(|(_, one)| one.line > 0 && !matches!(one.action, Action::Expect(_)));
        lines.map(|(at_ns, one)| (at_ns, &one.action))
    }

    /// Lists the untimed expectations of the initial scenario.
    pub fn final_expectations(&self) -> impl Iterator<Item = &Expectation> {
        self.tail.iter().filter_map(|line| {
            if let Statement::AtEnd(expectation) = &line.statement {
                Some(expectation)
            } else {
                None
            }
        })
    }

    /// Returns the total number of actions that have run.
    pub fn recorded_count(&self) -> u64 {
        self.forgotten + self.recorded.len() as u64
    }

    /// Returns the number of actions in [`World::recorded`], without copying them.
    pub fn action_count(&self) -> usize {
        self.recorded.len() + self.queue.actions().count()
    }

    /// Restores the actions from before a resume, so that the run can be shared.
    pub fn remember(&mut self, lines: Vec<Line>) {
        self.forgotten = self.forgotten.saturating_sub(lines.len() as u64);
        let mut lines: Vec<_> = lines.into_iter().map(Arc::new).collect();
        lines.append(&mut self.recorded);
        self.recorded = lines;
    }

    /// Discards the recorded actions, for runs that have too many to fit in a scenario.
    pub fn forget_recorded(&mut self) {
        self.forgotten += self.recorded.len() as u64;
        self.recorded = Vec::new();
    }

    /// Whether all actions of the run are known. A link requires them.
    pub fn remembers_all(&self) -> bool {
        self.forgotten == 0
    }

    /// Returns the story's text for the current time.
    pub fn narration(&self) -> Option<NarrationView> {
        self.narrate(self.now_ns)
    }

    /// Returns the story's text for a time.
    pub fn narrate(&self, now_ns: u64) -> Option<NarrationView> {
        self.narration.at(self, now_ns)
    }

    /// Returns the number of a story's notes reached at a time.
    pub fn notes_reached(&self, now_ns: u64) -> usize {
        self.narration.reached(now_ns)
    }

    /// Returns when the note or question on a scenario line was due.
    pub fn said_ns(&self, line: u32) -> Option<u64> {
        self.narration.said_ns(line)
    }

    /// Returns the run so far as a scenario, including scheduled actions and the initial scenario's narration and
    /// untimed expectations.
    pub fn recorded(&self) -> Scenario {
        let waiting = self.queue.actions().map(|(at_ns, scheduled)| Line {
            number: scheduled.line,
            statement: Statement::At(at_ns, scheduled.action.clone()),
        });
        let lines = self
            .recorded
            .iter()
            .map(|line| Line::clone(line))
            .chain(waiting)
            .chain(self.tail.iter().cloned());
        let (heading, cluster) = (self.heading.to_vec(), self.spec.initial());
        Scenario { heading, lines: self.narration.merged_with(lines), ..Scenario::new(cluster) }
    }
}
