//! Runs the scenes of a run, one at a time, and answers the commands `scene` and `report`.

use std::collections::VecDeque;

use sim::World;
use sim::console::Answer;
use sim::scenario::{ClientCall, ExternalAction, Node};
use sim::world::Delivery;
use tokio::sync::oneshot::Sender;

use super::action::{ActionKind, ClientAction};
use super::holdings::Holdings;
use super::run::SceneRun;
use super::verdict::{SceneReport, SceneResult};
use super::{SceneSpec, servers};
use crate::driver::pending::{done, refused};

const NO_SCENE: &str = "no scene is running; start one with `serve --scene NAME` or `scene NAME`";

/// A command about scenes. `Start` and `Report` wait until the current scene is no longer busy.
#[derive(Clone, Debug)]
pub(crate) enum SceneCommand {
    /// Replaces the current scene.
    Start(SceneSpec),
    /// Keeps the current scene from starting another fault.
    Stop,
    Report {
        as_json: bool,
    },
}

/// The current scene, and the results of the earlier scenes.
#[derive(Default)]
pub(crate) struct Scenes {
    holdings: Holdings,
    current: Option<SceneRun>,
    earlier: Vec<SceneResult>,
    commands: VecDeque<(SceneCommand, Sender<Answer>)>,
}

impl Scenes {
    pub(crate) fn new(first: Option<SceneSpec>, now_ns: u64) -> Scenes {
        let current = first.map(|spec| SceneRun::new(spec, now_ns, &Holdings::default()));
        Scenes { current, ..Scenes::default() }
    }

    /// Returns the next time at which [`Scenes::advance`] must be called.
    pub(crate) fn due_ns(&self, now_ns: u64) -> Option<u64> {
        self.current.as_ref()?.due_ns(now_ns)
    }

    /// Returns the server that must finish its open requests and take no new requests.
    pub(crate) fn draining(&self) -> Option<Node> {
        self.current.as_ref()?.draining()
    }

    /// Observes what a client sends.
    pub(crate) fn observe_request(&mut self, program: &ExternalAction, world: &World) {
        if program.does == ClientCall::Close {
            self.holdings.close(program.client);
        } else if let Some(watch) = ClientAction::sent(program) {
            self.holdings.request_watch(program.client, watch.clone());
            if let Some(scene) = &mut self.current {
                scene.observe(watch, world);
            }
        }
    }

    /// Observes that a client has abandoned a new connection.
    pub(crate) fn observe_abandoned(&mut self, world: &World) {
        if let Some(scene) = &mut self.current {
            scene.observe(ClientAction::abandoned(), world);
        }
    }

    /// A number that changes when a fault begins, ends or hits a request.
    pub(crate) fn changes(&self) -> usize {
        self.current.as_ref().map_or(0, |scene| scene.hits.changes())
    }

    /// Observes that a client left before it got a response.
    pub(crate) fn observe_lost(&mut self, delivery: &Delivery, world: &World) {
        if let Some((scene, action)) = self.current.as_mut().zip(ClientAction::delivered(delivery))
        {
            scene.observe_lost(action, world.now_ns());
        }
    }

    /// Observes the deliveries. Removes those that the scene drops, and returns them.
    pub(crate) fn filter(
        &mut self,
        deliveries: &mut Vec<Delivery>,
        world: &World,
    ) -> Vec<Delivery> {
        let mut cut = None;
        let is_dropped = |delivery: &mut Delivery| {
            // Drop the client's later responses too, or its connection would have a gap.
            if cut != Some(delivery.client()) && self.observe_delivery(delivery, world) {
                cut = Some(delivery.client());
            }
            cut == Some(delivery.client())
        };
        deliveries.extract_if(.., is_dropped).collect()
    }

    /// Returns whether the delivery must be dropped.
    fn observe_delivery(&mut self, delivery: &Delivery, world: &World) -> bool {
        self.holdings.deliver(delivery, world);
        let is_end = matches!(delivery, Delivery::StreamEnd(..));
        let broken = if is_end { self.holdings.close(delivery.client()) } else { Vec::new() };
        let Some(scene) = &mut self.current else { return false };
        for watch in broken {
            scene.observe(ClientAction { kind: ActionKind::WatchBroken, ..watch }, world);
        }
        ClientAction::delivered(delivery).is_some_and(|action| scene.observe(action, world))
    }

    /// Accepts a command. A later call of [`Scenes::advance`] returns its result.
    pub(crate) fn execute(&mut self, command: SceneCommand, caller: Sender<Answer>) {
        if let SceneCommand::Stop = command {
            self.commands.push_front((command, caller));
        } else {
            self.commands.push_back((command, caller));
        }
    }

    /// Runs the steps and commands that are due. Returns the results of those commands.
    pub(crate) fn advance(&mut self, world: &mut World) -> Vec<(Answer, Sender<Answer>)> {
        if let Some(scene) = &mut self.current {
            scene.advance(world, &self.holdings);
        }
        // A caller that has disconnected must not start a scene later.
        self.commands.retain(|(_, caller)| !caller.is_closed());
        let mut answers = Vec::new();
        while let Some((command, caller)) = self.commands.pop_front() {
            let Some(answer) = self.answer(&command, world) else {
                self.commands.push_front((command, caller));
                break;
            };
            answers.push((answer, caller));
        }
        answers
    }

    /// Runs a command. Returns `None` if it must wait.
    fn answer(&mut self, command: &SceneCommand, world: &mut World) -> Option<Answer> {
        let now_ns = world.now_ns();
        let is_ready = !self.current.as_ref().is_some_and(|scene| scene.is_busy(now_ns));
        match (command, &mut self.current) {
            (SceneCommand::Start(spec), _) => match check(spec, world) {
                Ok(()) => is_ready.then(|| self.start(spec, world)),
                Err(error) => Some(refused(&error.to_string())),
            },
            (_, None) => Some(refused(NO_SCENE)),
            (SceneCommand::Stop, Some(scene)) => {
                scene.stop();
                Some(done("the scene starts no further fault".to_owned()))
            }
            (SceneCommand::Report { .. }, _) if !is_ready => None,
            (SceneCommand::Report { as_json }, _) => {
                let report = self.report(now_ns)?;
                Some(if *as_json {
                    done(report.to_json())
                } else if report.scenes.last()?.reason.is_some() {
                    refused(&report.to_string())
                } else {
                    done(report.to_string())
                })
            }
        }
    }

    fn start(&mut self, spec: &SceneSpec, world: &mut World) -> Answer {
        let now_ns = world.now_ns();
        self.earlier.extend(self.current.take().map(|scene| scene.result(now_ns)));
        let scene = self.current.insert(SceneRun::new(spec.clone(), now_ns, &self.holdings));
        scene.advance(world, &self.holdings);
        let state = if scene.is_waiting() { spec.waiting() } else { "started".to_owned() };
        done(format!("{}: {state}", spec.scene.name))
    }

    /// Returns the results so far, unless there was no scene.
    pub(crate) fn report(&self, now_ns: u64) -> Option<SceneReport> {
        let current = self.current.as_ref()?.result(now_ns);
        Some(SceneReport::of(self.earlier.iter().cloned().chain([current]).collect()))
    }
}

/// Checks the scene against the current members, or against the initial members if no server is running.
fn check(spec: &SceneSpec, world: &World) -> Result<(), super::SceneError> {
    match servers::voters(world).map(|_| 1).sum() {
        0 => spec.check(world.spec()),
        voters => spec.check_servers(world.spec().engine.engine().name, voters),
    }
}
