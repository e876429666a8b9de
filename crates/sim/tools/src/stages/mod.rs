//! Finds the stages of a user's action before it plays.
//!
//! A copy of the world runs ahead until the action has had its effects. Runs are deterministic, so the real world
//! reaches each stage at the same event, provided that it gets each [`Step`] at its event and no other action.
//!
//! This module decides which moments are stages. The engine's `Narrator` describes what its servers do in them.
//!
//! A sentence says only what a server has reported, or what a disk holds. If it claims something about the data, it
//! carries a [`Claim`](sim::view::Claim), which `sim/world/tests/it/claims` checks by an experiment.

mod autopurge;
mod consequences;
mod durability;
mod etcd;
mod faults;
mod last_write;
mod load;
mod narrator;
mod observer;
mod request;
mod write;
mod zookeeper;

use sim::base::{Node, SECOND_NS};
use sim::console;
use sim::view::{Picture, Scope, StageView};
use sim::world::World;

use self::observer::Observer;
use crate::tasks::Step;

pub use self::faults::remedies;

/// How far the copy runs after the last step. It blocks its caller meanwhile.
const EVENTS_MAX: u64 = 20_000;
/// No stage comes later than this after the last step.
pub const AHEAD_NS_MAX: u64 = 30 * SECOND_NS;

/// A stage at its point in the run.
#[derive(Clone, Debug)]
pub struct Stage {
    /// The event that completes it. Several stages can share one.
    pub event: u64,
    /// That event's virtual time.
    pub at_ns: u64,
    /// What is said and shown.
    pub view: StageView,
}

/// An action's future.
pub struct Preview {
    start: World,
    /// The lines that the real world must still get.
    pub steps: Vec<Step>,
    /// The stages of every scope.
    all: Vec<Stage>,
    /// The stages of the chosen scope, in order.
    pub stages: Vec<Stage>,
    /// The event at which the action is over, and its time.
    pub end: (u64, u64),
}

impl Preview {
    /// Runs ahead through the steps, or without any through the action that is due next. If the action affects several
    /// servers alike, the stages are about `selected`.
    #[must_use]
    pub fn of(start: &World, steps: Vec<Step>, selected: Option<Node>) -> Preview {
        let selected = selected.filter(|node| node.index() < start.machines().len());
        let mut observer = Observer::new(start.clone(), selected);
        for (at, step) in steps.iter().enumerate() {
            while observer.world().event() < step.event && observer.is_busy() && observer.step() {}
            if let Some(reason) = &step.reason {
                observer.prepare(reason);
            }
            while observer.world().event() < step.event && observer.step() {}
            observer.enter(&step.line, at + 1 < steps.len());
        }
        let limit =
            (observer.world().event() + EVENTS_MAX, observer.world().now_ns() + AHEAD_NS_MAX);
        let is_near = |world: &World| world.event() < limit.0 && world.now_ns() < limit.1;
        observer.await_action();
        while observer.is_busy() && is_near(observer.world()) && observer.step() {}
        let (all, end) = observer.finish();
        let mut preview = Preview { start: start.clone(), steps, all, stages: Vec::new(), end };
        preview.set_scope(Scope::Overview);
        preview
    }

    /// Chooses the stages for a picture.
    pub fn set_scope(&mut self, scope: Scope) {
        let is_told = |stage: &&Stage| [scope, Scope::Everywhere].contains(&stage.view.scope);
        self.stages = self.all.iter().filter(is_told).cloned().collect();
        show_whole_events(&mut self.stages);
    }

    /// Returns the event after which the action begins.
    #[must_use]
    pub fn first_event(&self) -> u64 {
        self.start.event()
    }

    /// Returns the virtual time at which the action begins.
    #[must_use]
    pub fn first_ns(&self) -> u64 {
        self.start.now_ns()
    }

    /// Replays the world up to an event of the action.
    #[must_use]
    pub fn world_at(&self, event: u64) -> World {
        let mut world = self.start.clone();
        for step in self.steps.iter().take_while(|step| step.event < event) {
            world.run_to_event(step.event);
            enter(&mut world, &step.line);
        }
        world.run_to_event(event);
        world
    }
}

fn enter(world: &mut World, line: &str) {
    console::enter(world, line).expect("the plan has entered this line at this event");
}

/// Lets the last stage of each event show all of it.
fn show_whole_events(stages: &mut [Stage]) {
    let last =
        stages.chunk_by_mut(|one, next| one.event == next.event).filter_map(<[Stage]>::last_mut);
    for Stage { view, .. } in last {
        if matches!(view.picture, Picture::BeforeWrite | Picture::BeforeApply) {
            view.picture = Picture::Server;
        }
    }
}
