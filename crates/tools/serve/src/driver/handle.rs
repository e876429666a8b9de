//! The interface from the network tasks to the simulation.
//!
//! Every call briefly locks the simulation. The caller must not borrow a [`ServerState`] or hold another lock meanwhile.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use sim::client::{ClientCuts, ClientId, Ended, Outcome};
use sim::console::Answer;
use sim::engine::{ClientError, Command, WatchAnswer};
use sim::scenario::{ClientCall, ExternalAction, Node};
use sim::{Scenario, World};
use tokio::sync::{mpsc, oneshot, watch};

use super::clock::virtual_ns;
use super::command::ControlCommand;
use super::connections::Connections;
use super::runner::{RunEnded, Runner};
use super::scene::SceneReport;
use super::server_state::ServerState;
use super::simulation::{Setup, Simulation};

/// A message that the server sends on a stream.
#[derive(Debug)]
pub(crate) enum StreamEvent {
    Response(Arc<WatchAnswer>),
    /// The server ended the stream, with its reason.
    End(Option<ClientError>),
}

/// The result of a finished run.
#[derive(Clone)]
pub struct RunSummary {
    /// The run as a scenario, unless it is too long for one.
    pub scenario: Option<Scenario>,
    /// The file of `--record`, unless the recording ended early.
    pub recording: Option<PathBuf>,
    /// The number of the last event.
    pub event: u64,
    /// The fingerprint of the whole run.
    pub fingerprint: u64,
    /// For a stand-in: a disk with the final data directory, unless the servers could not elect a leader.
    pub disk: Option<disk::Disk>,
    /// The results of the scenes, if there were any.
    pub report: Option<SceneReport>,
}

/// A handle to the simulation.
#[derive(Clone)]
pub(crate) struct Driver {
    runner: Arc<Runner>,
    clients: Arc<AtomicU32>,
    speed: f64,
    pub(crate) cuts: watch::Receiver<ClientCuts>,
    pub(crate) connections: Connections,
}

/// Runs a world whose servers are up in real time. Returns a handle to it and each server's state.
pub(crate) fn start(world: World, setup: Setup) -> (Driver, Vec<watch::Receiver<ServerState>>) {
    let speed = setup.clock.speed;
    let simulation = Simulation::new(world, setup);
    let states = simulation.states.iter().map(watch::Sender::subscribe).collect();
    let driver = Driver {
        clients: Arc::new(AtomicU32::new(1)),
        speed,
        cuts: simulation.cuts.subscribe(),
        connections: simulation.connections.clone(),
        runner: Runner::start(simulation),
    };
    (driver, states)
}

impl Driver {
    /// Allocates a client number for a connection or watch stream.
    pub(crate) fn new_client(&self) -> u32 {
        self.clients.fetch_add(1, Ordering::Relaxed) % ClientId::NUMBERS_MAX
    }

    /// Converts virtual time to real time.
    pub(crate) fn real_time(&self, virtual_ns: u64) -> Duration {
        Duration::from_nanos(virtual_ns).div_f64(self.speed)
    }

    /// Sends a request to a server and waits for the result. Dropping the future cancels the request.
    pub(crate) async fn request(
        &self,
        client: u32,
        on: Node,
        (timeout_ns, held): (Option<u64>, Duration),
        command: Command,
    ) -> Result<Arc<Ended>, RunEnded> {
        // Client timeouts are in real time.
        let timeout_ns = timeout_ns.map(|ns| virtual_ns(ns, self.speed));
        let held_ns = virtual_ns(u64::try_from(held.as_nanos()).unwrap_or(u64::MAX), self.speed);
        let call =
            ExternalAction::real(client, ClientCall::Ask { on, timeout_ns, held_ns, command });
        let (answer, ended) = oneshot::channel();
        let action = self.runner.run(|simulation| simulation.request(call, answer))?;
        let mut guard = CancelOnDrop { action, ended, driver: Some(self) };
        let ended = (&mut guard.ended).await.map_err(|_| RunEnded)?;
        guard.driver = None;
        if ended.outcome != Outcome::Acknowledged {
            // If the request has just ended its server, the connection must close before the error is sent.
            tokio::task::yield_now().await;
        }
        Ok(ended)
    }

    /// Opens a stream for `client`. The stream is closed if more than `unread_max` messages are unread.
    pub(crate) fn open_stream(
        &self,
        client: u32,
        unread_max: usize,
    ) -> mpsc::Receiver<StreamEvent> {
        let (events, receiver) = mpsc::channel(unread_max);
        self.unless_ended(|simulation| simulation.open_stream(client, events));
        receiver
    }

    /// Sends a message on the client's stream.
    pub(crate) fn send_on_stream(&self, client: u32, on: Node, command: Command) {
        let does = ClientCall::ask(on, command);
        self.unless_ended(|simulation| {
            simulation.send_on_stream(ExternalAction::real(client, does));
        });
    }

    /// Closes a client's connection or stream.
    pub(crate) fn close(&self, client: u32) {
        self.unless_ended(|simulation| simulation.close(client));
    }

    /// Reports that a client has closed a connection that no server had accepted.
    pub(crate) fn abandon_connection(&self) {
        self.unless_ended(Simulation::abandon_connection);
    }

    /// Waits for the responses that are published with a change of a server's state. They follow it under the same lock.
    pub(crate) fn wait_for_deliveries(&self) {
        self.unless_ended(|_| ());
    }

    /// Runs a command and waits for its result.
    pub(crate) async fn execute(&self, command: ControlCommand) -> Result<Answer, RunEnded> {
        let is_end = matches!(command, ControlCommand::End);
        let (answer, received) = oneshot::channel();
        self.runner.run(|simulation| simulation.execute(command, answer))?;
        if is_end {
            self.runner.end_requested.notify_one();
        }
        received.await.map_err(|_| RunEnded)
    }

    /// Runs a read-only function on the current world.
    pub(crate) fn inspect<T>(&self, inspect: impl FnOnce(&World) -> T) -> Result<T, RunEnded> {
        self.runner.run(|simulation| inspect(&simulation.world))
    }

    /// Waits until the user enters `end` or the simulation panics.
    pub(crate) async fn end_requested(&self) {
        self.runner.end_requested.notified().await;
    }

    /// Ends the run.
    pub(crate) fn end(&self) -> Result<RunSummary, RunEnded> {
        self.runner.end(Simulation::end)
    }

    /// Runs work that no longer matters once the run has ended.
    fn unless_ended(&self, work: impl FnOnce(&mut Simulation)) {
        let _ = self.runner.run(work);
    }
}

/// On drop, cancels a pending request, or notes that its response was not taken.
struct CancelOnDrop<'a> {
    action: u64,
    ended: oneshot::Receiver<Arc<Ended>>,
    driver: Option<&'a Driver>,
}

impl Drop for CancelOnDrop<'_> {
    fn drop(&mut self) {
        if let Some(driver) = self.driver {
            driver.unless_ended(|simulation| {
                // A request whose response only waits for an fsync has ended.
                simulation.flush();
                match self.ended.try_recv() {
                    Ok(ended) => simulation.abandon_response(ended),
                    Err(_) => simulation.cancel(self.action),
                }
            });
        }
    }
}
