//! The deterministic world and its event loop.
//!
//! [`World::step`] runs the next event in the queue. Typically a machine gets an input, and its effects (fsyncs,
//! messages and responses) are scheduled as later events. Time is virtual and advances only between events; a point in
//! time is identified by its event number. Every effect is scheduled at least one nanosecond after its cause.
//!
//! Everything that a user does is an [`Action`]. An action is scheduled for the next nanosecond, ahead of all other
//! events at that time, so the recorded times are enough to replay the run.
//!
//! A world is a pure function of its [`ClusterSpec`] and its actions; see [`World::fingerprint`].

mod act;
mod connections;
mod disks;
mod expectations;
mod external;
mod faults;
mod find;
mod host;
mod isolation;
mod line_results;
mod liveness;
mod logs;
mod long;
mod machines;
mod membership;
mod messages;
mod narration;
mod notes;
mod outcome;
mod power;
mod quorum;
mod requests;
mod run;
mod saving;
mod session;
mod upkeep;
mod watch;
mod workloads;

use std::sync::Arc;

use ordered::Set;

pub use external::Delivery;
use narration::Narration;
pub use narration::Unreached;
pub use run::CommandState;

use crate::activity::Activity;
use crate::base::{ClientId, Node};
use crate::bugs::BugId;
use crate::check::{CheckResults, Checks, Unchecked};
use crate::client::Clients;
use crate::engine::ServerLogs;
use crate::host::Host;
use crate::judge::Judgement;
use crate::machine::{Effects, Input, Machine, Start};
use crate::network::Network;
use crate::queue::{Due, Queue, Scheduled};
use crate::scenario::{Action, ClusterSpec, FaultNames, Line, Scenario, Statement};
use crate::series::Meter;
use crate::trace::{Record, Trace, TraceEvent};
use crate::trails::Trails;

/// The servers, network and clients, and their pending events.
pub struct World {
    spec: Arc<ClusterSpec>,
    /// The number of initial members.
    founders: u32,
    now_ns: u64,
    event: u64,
    queue: Queue,
    machines: Vec<Machine>,
    host: Host,
    /// The servers' logs, if someone may read them.
    logs: Option<Box<ServerLogs>>,
    network: Network,
    clients: Clients,
    /// The faults that were injected, and the faults that took effect.
    drawn: FaultNames,
    fired: FaultNames,
    judgements: Vec<Judgement>,
    /// The indexes of pending expectations.
    open: Vec<usize>,
    trace: Trace,
    trails: Trails,
    /// What the pictures remember, if the world belongs to a timeline.
    pub activity: Option<Box<Activity>>,
    /// The servers' sizes over time, if someone may read them.
    meter: Option<Box<Meter>>,
    checks: Checks,
    /// Empty between steps. It keeps its memory for the next one.
    effects: Effects,
    bugs: Set<BugId>,
    /// The names of the fsyncs that are switched off.
    skipped_syncs: Vec<String>,
    next_action: u64,
    /// Deliveries to external clients, from the last event or since they were last collected.
    deliveries: Vec<Delivery>,
    keeps_deliveries: bool,
    /// The actions performed from outside, in order. Only a timeline needs them.
    given: Option<Vec<GivenAction>>,
    /// The actions that have run. Actions from before a resume are only counted. Checkpoints share the lines.
    recorded: Vec<Arc<Line>>,
    forgotten: u64,
    /// The heading comments of the initial scenario.
    heading: Arc<[String]>,
    /// The initial scenario's other comments and remarks.
    narration: Narration,
    /// The initial scenario's untimed expectations.
    tail: Arc<[Line]>,
}

/// A derived `clone` is inline, so each crate that copies a world would compile the copying of all its parts again.
impl Clone for World {
    fn clone(&self) -> World {
        World {
            spec: Arc::clone(&self.spec),
            founders: self.founders,
            now_ns: self.now_ns,
            event: self.event,
            queue: self.queue.clone(),
            machines: self.machines.clone(),
            host: self.host.clone(),
            logs: self.logs.clone(),
            network: self.network.clone(),
            clients: self.clients.clone(),
            drawn: self.drawn.clone(),
            fired: self.fired.clone(),
            judgements: self.judgements.clone(),
            open: self.open.clone(),
            trace: self.trace.clone(),
            trails: self.trails.clone(),
            activity: self.activity.clone(),
            meter: self.meter.clone(),
            checks: self.checks.clone(),
            effects: Effects::default(),
            bugs: self.bugs.clone(),
            skipped_syncs: self.skipped_syncs.clone(),
            next_action: self.next_action,
            deliveries: self.deliveries.clone(),
            keeps_deliveries: self.keeps_deliveries,
            given: self.given.clone(),
            recorded: self.recorded.clone(),
            forgotten: self.forgotten,
            heading: Arc::clone(&self.heading),
            narration: self.narration.clone(),
            tail: Arc::clone(&self.tail),
        }
    }
}

/// The sender and origin of a request.
#[derive(Clone, Copy)]
struct RequestOptions {
    client: ClientId,
    /// The action that caused the request, or 0 for a workload.
    action: u64,
    /// The operation's first request, if this request is a retry.
    retry_of: Option<u64>,
    patience_ns: u64,
}

/// An action performed from outside, and the event after which it was performed.
#[derive(Clone, Debug)]
pub struct GivenAction {
    event: u64,
    at_ns: u64,
    /// `None` cancels the scheduled actions.
    action: Option<Action>,
}

impl GivenAction {
    /// Whether the action only fetches data.
    pub fn is_query(&self) -> bool {
        matches!(&self.action, Some(Action::Client(request)) if request.command.is_query())
    }

    /// Returns when the action runs.
    pub fn at_ns(&self) -> u64 {
        self.at_ns
    }

    /// Returns the action, unless it cancels the scheduled actions.
    pub fn action(&self) -> Option<&Action> {
        self.action.as_ref()
    }
}

/// A handle to a scheduled action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Performed {
    /// When the action runs.
    pub at_ns: u64,
    /// The action's number; see [`World::command_state`].
    pub action: u64,
}

impl World {
    /// Creates a world at time 0. Its first events boot the servers.
    pub fn new(mut spec: ClusterSpec) -> World {
        spec.choose_release();
        let (nodes, founders) = (spec.nodes, spec.founders());
        let machines: Vec<Machine> =
            (1..=nodes).map(|number| Machine::new(&spec, Node(number))).collect();
        let mut queue = Queue::default();
        for number in 1..=founders {
            queue.push(0, Due::Boot { node: Node(number), start: Start::Usual });
        }
        let mut checks = checks_of(&spec, &machines);
        for machine in machines.iter().filter(|machine| machine.boots() > 0) {
            checks.power_cut(machine.node());
        }
        World {
            founders,
            now_ns: 0,
            event: 0,
            queue,
            checks,
            effects: Effects::default(),
            bugs: Set::new(),
            skipped_syncs: Vec::new(),
            machines,
            host: Host::new(None).expect("a new host has no damage"),
            logs: None,
            network: Network::new(&spec),
            clients: Clients::new(&spec),
            drawn: FaultNames::default(),
            fired: FaultNames::default(),
            judgements: Vec::new(),
            open: Vec::new(),
            trace: Trace::new(spec.seed),
            trails: Trails::default(),
            activity: None,
            meter: None,
            next_action: 1,
            deliveries: Vec::new(),
            keeps_deliveries: false,
            given: None,
            recorded: Vec::new(),
            forgotten: 0,
            heading: [].into(),
            narration: Narration::default(),
            tail: [].into(),
            spec: Arc::new(spec),
        }
    }

    /// Creates a world and schedules all timed lines of a scenario.
    pub fn of_scenario(scenario: &Scenario) -> World {
        let mut world = World::new(scenario.cluster.clone());
        let is_tail = |line: &&Line| matches!(line.statement, Statement::AtEnd(_));
        world.heading = scenario.heading.clone().into();
        world.narration = Narration::of(scenario);
        world.tail = scenario.lines.iter().filter(is_tail).cloned().collect();
        for line in &scenario.lines {
            if let Statement::At(at_ns, action) = &line.statement {
                world.schedule(*at_ns, action.clone(), line.number);
            }
        }
        world
    }

    // ---- acting ----

    /// Schedules an action for the next nanosecond, ahead of all other events.
    pub fn perform(&mut self, action: Action) -> Performed {
        let at_ns = if self.event == 0 { 0 } else { self.now_ns + 1 };
        self.give(at_ns, action)
    }

    /// Performs an action at the time at which another world performed it. Replays from earlier points repeat it.
    pub fn perform_at(&mut self, at_ns: u64, action: Action) {
        self.give(at_ns, action);
    }

    /// Cancels the scheduled actions. Replays from earlier points repeat that.
    pub fn drop_future(&mut self) {
        if let Some(all) = &mut self.given {
            all.push(GivenAction { event: self.event, at_ns: self.now_ns, action: None });
        }
        self.cancel_actions();
        self.narration = Narration::default();
    }

    fn give(&mut self, at_ns: u64, action: Action) -> Performed {
        if let Some(all) = &mut self.given {
            all.push(GivenAction { event: self.event, at_ns, action: Some(action.clone()) });
        }
        let action = self.schedule(at_ns, action, 0);
        // The scenario's narration may no longer apply.
        self.narration = Narration::default();
        Performed { at_ns, action }
    }

    /// Schedules an action for a later time, and returns its number.
    pub fn schedule(&mut self, at_ns: u64, action: Action, line: u32) -> u64 {
        assert!(at_ns >= self.now_ns, "the past does not change");
        let id = self.next_action;
        self.next_action += 1;
        self.queue.push(at_ns, Due::Action(Arc::new(Scheduled { id, line, action })));
        id
    }

    /// Schedules a scenario's untimed expectations, starting at `at_ns`.
    pub fn judge_at_end(&mut self, scenario: &Scenario, at_ns: u64) {
        self.now_ns = self.now_ns.max(at_ns);
        // A run that ends early may not have added a machine that an expectation names.
        self.grow_to(scenario.machines());
        for line in &scenario.lines {
            if let Statement::AtEnd(expectation) = &line.statement {
                self.expect(line.number, expectation.clone());
            }
        }
    }

    // ---- running one event ----

    /// Runs the next event, and returns its number.
    pub fn step(&mut self) -> Option<u64> {
        let (at_ns, due) = self.queue.pop()?;
        assert!(at_ns >= self.now_ns, "time does not go back");
        self.now_ns = at_ns;
        self.event += 1;
        self.forget_deliveries();
        self.checks.begin_event(self.event, at_ns);
        match due {
            Due::Action(scheduled) => self.act(Arc::unwrap_or_clone(scheduled)),
            Due::Boot { node, start } => self.boot(node, start),
            Due::Tick(node) => self.tick(node),
            Due::Timers(node) => self.check_timers(node),
            Due::Synced { node, ticket, boot } => self.synced(node, ticket, boot),
            Due::Arrival { flight } => self.arrive(flight),
            Due::Unreachable { node, peer } => {
                self.record(TraceEvent::Unreachable(node, peer));
                self.feed(node, Input::Unreachable(peer));
            }
            Due::RequestArrival { request } => self.request_arrives(request),
            Due::ReplyArrival { request } => self.reply_arrives(request),
            Due::RequestTimeout { request } => {
                self.stop_waiting(request, &self.no_answer().late);
            }
            Due::Turn { client } => self.work(client),
            Due::KeepAlive { kept } => self.keep_alive(kept),
            Due::WatchConnect { watcher } => self.watch_connects(watcher),
            Due::WatchArrival { stream, node, payload } => {
                self.watch_arrives(stream, node, payload);
            }
            Due::WatchResponse { stream, answer } => self.watch_receives(stream, answer),
            Due::SessionTimer { watcher } => self.check_session_timers(watcher),
            Due::Deadline { expectation } => self.poll(expectation, true),
        }
        if let Some(activity) = &mut self.activity {
            activity.end_event(self.now_ns, || self.network.groups());
            activity.storage.measure(self.now_ns, self.spec.engine.engine(), &self.machines);
            self.follow_starts();
        }
        if let Some(meter) = &mut self.meter {
            meter.measure(self.now_ns, self.spec.engine.engine(), &self.machines);
        }
        self.poll_expectations();
        if !self.narration.is_empty() {
            self.advance_story();
        }
        Some(self.event)
    }

    /// Returns the time of the first action that [`World::step_again`] is about to schedule.
    pub fn next_given_ns(&self, later: &World) -> Option<u64> {
        let due = later
            .given()
            .iter()
            .skip(self.given().len())
            .take_while(|given| given.event == self.event);
        due.filter(|given| given.action.is_some()).map(|given| given.at_ns).min()
    }

    /// Replays the next event as it happened in `later`, a later state of the same run.
    pub fn step_again(&mut self, later: &World) -> Option<u64> {
        self.give_again(later);
        self.step()
    }

    /// Performs the actions that `later` was given before the next event.
    pub fn give_again(&mut self, later: &World) {
        while let Some(given) = later.given().get(self.given().len())
            && given.event == self.event
        {
            match given.action.clone() {
                Some(action) => self.perform_at(given.at_ns, action),
                None => self.drop_future(),
            }
        }
    }

    /// Whether the cluster is an ensemble, whose servers communicate over TCP connections.
    pub fn has_connections(&self) -> bool {
        self.spec.context().has_connections()
    }

    pub(super) fn record(&mut self, what: TraceEvent) {
        let record = Record { event: self.event, at_ns: self.now_ns, what };
        self.trace_requests(&record);
        if let Some(activity) = &mut self.activity {
            activity.observe(&record);
        }
        if let Some(meter) = &mut self.meter {
            meter.observe(&record.what);
        }
        if self.logs.is_some() {
            self.log_record(&record.what);
        }
        self.trace.push(record);
    }

    /// Returns a copy for a timeline to replay from.
    #[must_use]
    pub fn checkpoint(&self) -> World {
        let mut copy = self.clone();
        copy.trace.shorten();
        copy
    }

    /// Returns a copy for many short runs. It keeps recent records, and nothing that only the pictures need.
    #[must_use]
    pub fn for_trials(&self) -> World {
        let mut copy =
            World { logs: None, activity: None, meter: None, given: None, ..self.checkpoint() };
        copy.trace.forget();
        copy.keep_records();
        copy.machines.iter_mut().for_each(Machine::forget_starts);
        copy
    }

    /// Stops checking invariants and pending expectations. Neither affects what the servers and clients do.
    pub fn stop_checking(&mut self) {
        self.checks = Checks::Off(Box::new(Unchecked(CheckResults::new())));
        self.open.clear();
        self.trails = Trails::default();
    }

    fn trace_requests(&mut self, record: &Record) {
        if !self.trails.is_empty() {
            let compactions = |node: Node| {
                self.machines[node.index()].server().map(|server| server.compactions())
            };
            self.trails.observe(record, &|node, index| self.checks.term_of(node, index), &|node| {
                compactions(node).unwrap_or_default()
            });
        }
    }
}

/// Creates the checker for a world that starts with these machines.
fn checks_of(spec: &ClusterSpec, machines: &[Machine]) -> Checks {
    let mut checks = Checks::new(&spec.engine, machines);
    if !spec.logs.is_empty() {
        checks.begun_with_logs();
    }
    checks
}
