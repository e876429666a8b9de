//! Runs a world in real time, and connects it to the network tasks.
//!
//! Each request becomes an action at the virtual time when it arrives. State changes and responses go to the tasks
//! through channels, so no method here waits for a task.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use sim::client::{ClientCuts, Ended, Outcome};
use sim::console::Answer;
use sim::machine::Machine;
use sim::scenario::{ClientCall, ExternalAction};
use sim::world::Delivery;
use sim::{Action, Performed, World};
use tokio::sync::{mpsc, oneshot, watch};

use super::clock::Clock;
use super::command::{ControlCommand, HELP};
use super::connections::Connections;
use super::durability::{Append, Durability};
use super::exits::Exits;
use super::handle::{RunSummary, StreamEvent};
use super::pending::{Pending, done, refused, unknown_client};
use super::record::Recorder;
use super::report_file::ReportFile;
use super::scene::{SceneSpec, Scenes};
use super::server_state::ServerState;

/// Maximum real time spent on events before checking for new requests.
const TURN: Duration = Duration::from_millis(20);

/// What the simulation needs besides its world.
pub(crate) struct Setup {
    pub(crate) clock: Clock,
    /// The names of the clients that have their own ports.
    pub(crate) client_names: Vec<String>,
    pub(crate) scene: Option<SceneSpec>,
    pub(crate) recorder: Recorder,
    /// A new file that always has the report of the scenes.
    pub(crate) report: Option<PathBuf>,
    /// Keeps the data directory of a stand-in.
    pub(crate) durability: Option<Durability>,
}

/// The result of [`Simulation::advance`].
pub(super) struct Advanced {
    has_run: bool,
    /// Whether the turn ended before all due events had run.
    pub(super) lags: bool,
}

/// A running world and its clients.
pub(super) struct Simulation {
    pub(super) world: World,
    clock: Clock,
    pub(super) states: Vec<watch::Sender<ServerState>>,
    exits: Exits,
    pub(super) cuts: watch::Sender<ClientCuts>,
    /// The names of the clients that have their own ports.
    names: Vec<String>,
    pub(super) connections: Connections,
    /// Pending requests, by action number.
    waiting: BTreeMap<u64, oneshot::Sender<Arc<Ended>>>,
    streams: BTreeMap<u32, mpsc::Sender<StreamEvent>>,
    /// The clients that have sent a request and are still connected.
    clients: BTreeSet<u32>,
    commands: Vec<(Pending, oneshot::Sender<Answer>)>,
    recorder: Recorder,
    durability: Option<Durability>,
    /// The responses that wait for an fsync, oldest first. Even a read can show a write that is not synced yet.
    held: Vec<Delivery>,
    /// While an append runs, the number of held responses that wait only for that append.
    appending: Option<usize>,
    scenes: Scenes,
    report: ReportFile,
}

impl Simulation {
    /// Takes a world whose servers are up.
    pub(super) fn new(mut world: World, setup: Setup) -> Simulation {
        world.keep_deliveries();
        // Nothing displays the records, and they would keep large requests in memory.
        world.forget_trace();
        let state = |machine| watch::Sender::new(ServerState::of(machine));
        Simulation {
            clock: setup.clock,
            states: world.machines().iter().map(state).collect(),
            exits: Exits::new(&world),
            cuts: watch::Sender::new(world.clients().cuts().clone()),
            scenes: Scenes::new(setup.scene, setup.clock.now_ns()),
            world,
            names: setup.client_names,
            connections: Connections::default(),
            waiting: BTreeMap::new(),
            streams: BTreeMap::new(),
            clients: BTreeSet::new(),
            commands: Vec::new(),
            recorder: setup.recorder,
            durability: setup.durability,
            held: Vec::new(),
            appending: None,
            report: ReportFile::new(setup.report),
        }
    }

    /// Returns when the next event, append or step of a scene is due, at the latest after `longest`.
    pub(super) fn due_at(&self, longest: Duration) -> Instant {
        if self.durability.as_ref().is_some_and(Durability::has_unwritten) {
            return Instant::now();
        }
        let scene_ns = self.scenes.due_ns(self.world.now_ns());
        let due_ns = self.world.next_event_ns().into_iter().chain(scene_ns).min();
        self.clock.instant(due_ns.unwrap_or(u64::MAX), longest)
    }

    /// Runs the events that are due, for one turn at most.
    pub(super) fn advance(&mut self) -> Advanced {
        let (now_ns, first) = (self.clock.now_ns(), self.world.event());
        let (begun, mut lags) = (Instant::now(), false);
        let horizon_ns = self.clock.horizon_ns(now_ns);
        while !lags && self.world.next_event_ns().is_some_and(|next_ns| next_ns <= horizon_ns) {
            self.world.step();
            if let Some(durability) = &mut self.durability {
                durability.follow(&self.world);
            }
            lags = begun.elapsed() > TURN;
        }
        if lags {
            self.clock.wait_for(self.world.now_ns());
        }
        self.world.wait_until(now_ns);
        Advanced { has_run: self.world.event() > first, lags }
    }

    /// Runs the events that are due, and publishes their results.
    pub(super) fn catch_up(&mut self) {
        if self.advance().has_run {
            self.publish();
        }
    }

    /// Sends state changes and responses to the network tasks.
    pub(super) fn publish(&mut self) {
        let mut deliveries = self.world.take_deliveries();
        if let Some(durability) = &mut self.durability {
            durability.update(&self.world);
        }
        for dropped in self.scenes.filter(&mut deliveries, &self.world) {
            self.lose(&dropped);
        }
        for (answer, caller) in self.scenes.advance(&mut self.world) {
            self.commands.push((Pending::Done(answer), caller));
        }
        // Record each request before its response is sent.
        self.recorder.write(&mut self.world);
        self.report.update(&self.scenes, self.world.now_ns());
        // A new state can close a connection, which must get its responses first.
        if self.awaits_fsync() && self.has_new_state() {
            self.flush();
        }
        // Update the ports first, so a client of an unreachable server gets silence instead of an error.
        for (state, machine) in self.states.iter().zip(self.world.machines()) {
            let now = self.state_of(machine);
            state.send_if_modified(|seen| std::mem::replace(seen, now) != now);
        }
        self.exits.report(&self.world);
        let cuts = self.world.clients().cuts();
        if *self.cuts.borrow() != *cuts {
            self.cuts.send_replace(cuts.clone());
        }
        self.held.append(&mut deliveries);
        if !self.awaits_fsync() {
            self.release(self.held.len());
        }
        for at in (0..self.commands.len()).rev() {
            if let Some(answer) = self.commands[at].0.answer(&self.world) {
                self.flush();
                let (_, caller) = self.commands.remove(at);
                let _ = caller.send(answer);
            }
        }
    }

    fn state_of(&self, machine: &Machine) -> ServerState {
        let is_draining = self.scenes.draining() == Some(machine.node());
        ServerState { is_draining, ..ServerState::of(machine) }
    }

    fn has_new_state(&self) -> bool {
        let mut servers = self.states.iter().zip(self.world.machines());
        servers.any(|(state, machine)| *state.borrow() != self.state_of(machine))
            || *self.cuts.borrow() != *self.world.clients().cuts()
    }

    /// Whether the servers have applied an entry that a power failure of the host could lose.
    fn awaits_fsync(&self) -> bool {
        self.appending.is_some() || self.durability.as_ref().is_some_and(Durability::has_unwritten)
    }

    /// Returns the append that the held responses wait for. Pass its result to [`Simulation::end_append`].
    pub(super) fn begin_append(&mut self) -> Option<Append> {
        let append = self.durability.as_mut()?.take_append()?;
        self.appending = Some(self.held.len());
        Some(append)
    }

    /// Sends the responses that have waited only for the running append.
    pub(super) fn end_append(&mut self, is_written: bool) {
        if let Some(durability) = self.durability.as_mut().filter(|_| !is_written) {
            durability.give_up();
        }
        let count = self.appending.take().unwrap_or(0);
        self.release(count);
    }

    /// Waits for the disk, and sends all held responses.
    pub(super) fn flush(&mut self) {
        if let Some(durability) = &mut self.durability {
            durability.flush();
        }
        self.appending = None;
        self.release(self.held.len());
    }

    /// Sends the oldest held responses.
    fn release(&mut self, count: usize) {
        let later = self.held.split_off(count);
        for delivery in std::mem::replace(&mut self.held, later) {
            self.deliver(delivery);
        }
    }

    fn deliver(&mut self, delivery: Delivery) {
        match delivery {
            Delivery::Answer(ended) => {
                if let Some(waiting) = self.waiting.remove(&ended.operation.action) {
                    let _ = waiting.send(ended);
                }
            }
            Delivery::Watch(client, answer) => {
                self.send_to_client(client, StreamEvent::Response(answer));
            }
            Delivery::StreamEnd(client, why) => {
                self.send_to_client(client, StreamEvent::End(why));
                self.streams.remove(&client);
            }
            Delivery::Lost(..) => {}
        }
    }

    /// Records that a client does not get a response.
    fn lose(&mut self, delivery: &Delivery) {
        if matches!(delivery, Delivery::Answer(_) | Delivery::Watch(..)) {
            let does = ClientCall::Lost(delivery.request());
            self.perform(ExternalAction::real(delivery.client(), does));
        }
    }

    /// Notes that a client has left before it got the response to a request that succeeded.
    pub(super) fn abandon_response(&mut self, ended: Arc<Ended>) {
        if ended.outcome == Outcome::Acknowledged {
            let delivery = Delivery::Answer(ended);
            self.scenes.observe_lost(&delivery, &self.world);
            self.lose(&delivery);
        }
    }

    fn send_to_client(&mut self, client: u32, event: StreamEvent) {
        let Some(stream) = self.streams.get(&client) else { return };
        if stream.try_send(event).is_err() {
            self.streams.remove(&client);
            self.perform(ExternalAction::real(client, ClientCall::Close));
        }
    }

    /// Runs a client action immediately.
    fn perform(&mut self, call: ExternalAction) -> Performed {
        if call.does != ClientCall::Close {
            self.clients.insert(call.client);
        }
        self.scenes.observe_request(&call, &self.world);
        let performed = self.world.perform(Action::External(call));
        self.world.run_until(performed.at_ns);
        performed
    }

    /// Sends a client's request, and returns the number of its action.
    pub(super) fn request(
        &mut self,
        call: ExternalAction,
        answer: oneshot::Sender<Arc<Ended>>,
    ) -> u64 {
        let Performed { action, .. } = self.perform(call);
        self.waiting.insert(action, answer);
        action
    }

    /// Cancels a request, unless it has ended.
    pub(super) fn cancel(&mut self, action: u64) {
        self.waiting.remove(&action);
        let found = self.world.clients().all_pending().find(|one| one.action == action);
        let found = found.and_then(|one| Some((one.client.external()?, one.request)));
        if let Some((client, request)) = found {
            self.perform(ExternalAction::real(client, ClientCall::Cancel(request)));
        }
    }

    pub(super) fn open_stream(&mut self, client: u32, events: mpsc::Sender<StreamEvent>) {
        self.streams.insert(client, events);
    }

    /// Sends a client's message on its stream, unless the stream has ended.
    pub(super) fn send_on_stream(&mut self, call: ExternalAction) {
        if self.streams.contains_key(&call.client) {
            self.perform(call);
        }
    }

    /// Closes a client's connection or stream.
    pub(super) fn close(&mut self, client: u32) {
        self.streams.remove(&client);
        if self.clients.remove(&client) {
            self.perform(ExternalAction::real(client, ClientCall::Close));
        }
    }

    /// Tells the scene that a client has closed a connection that no server had accepted.
    pub(super) fn abandon_connection(&mut self) {
        self.scenes.observe_abandoned(&self.world);
    }

    /// Starts a command. `answer` gets its result.
    pub(super) fn execute(&mut self, command: ControlCommand, answer: oneshot::Sender<Answer>) {
        let pending = match command {
            ControlCommand::Scene(command) => return self.scenes.execute(command, answer),
            ControlCommand::Invalid(error) => Pending::Done(refused(&error)),
            ControlCommand::End => Pending::Done(done("end".to_owned())),
            ControlCommand::Clients => Pending::Done(done(self.connections.list())),
            ControlCommand::Help => {
                let scenario = Pending::start("help", &mut self.world).answer(&self.world);
                Pending::Done(done(format!("{}\n{HELP}", scenario.unwrap_or_default().output)))
            }
            ControlCommand::Scenario(line) => {
                match unknown_client(&line, &self.world, &self.names, &self.connections) {
                    Some(reason) => Pending::Done(refused(&reason)),
                    None => Pending::start(&line, &mut self.world),
                }
            }
        };
        self.commands.push((pending, answer));
    }

    /// Ends the run the way `quorarium run` does, so that the replay has the same fingerprint.
    pub(super) fn end(&mut self) -> RunSummary {
        self.advance();
        self.publish();
        self.flush();
        let report = self.scenes.report(self.world.now_ns());
        self.report.write(report.clone());
        self.world.settle();
        let disk = self.durability.as_ref().and_then(|kept| kept.final_disk(&self.world));
        let scenario = self.recorder.end(&mut self.world);
        let (event, fingerprint) = (self.world.event(), self.world.fingerprint());
        RunSummary { scenario, recording: self.recorder.path(), event, fingerprint, report, disk }
    }

    /// Ends the recording after a panic.
    pub(super) fn end_at_panic(&mut self) {
        self.recorder.end_at_panic(&mut self.world);
    }
}
