//! Finds the stages of an action before it plays.
//!
//! A copy of the world runs ahead until the action has had its effects. Runs are deterministic, so the real world
//! reaches each stage at the same event, provided that it gets each [`Step`] at its time and no other action.
//!
//! This module decides which moments are stages. The engine's `Narrator` describes what its servers do in them.
//!
//! A sentence says only what a server has reported, or what a disk holds. If it claims something about the data, it
//! carries a [`Claim`](sim::view::Claim), which `sim/world/tests/it/claims` checks by an experiment.

mod arrival;
mod autopurge;
mod consequences;
mod durability;
mod etcd;
mod expectation;
mod faults;
mod last_write;
mod load;
mod messages;
mod narrator;
mod observer;
mod request;
mod response;
mod watches;
mod write;
mod zookeeper;

use phrase::Phrase;
use sim::base::{Node, SECOND_NS};
use sim::view::{Picture, Scope, StageView};
use sim::world::World;

use self::narrator::narrator;
use self::observer::Observer;
use crate::tasks::Step;
use crate::timeline::COPY_GROWTH_BYTES_MAX;

pub use self::arrival::{Arrival, describe_next};
pub use self::faults::remedies;
pub(crate) use self::faults::slowed;
pub use self::messages::{describe_shown, last_arrival, next_arrival};
pub(crate) use self::response::{list_words, response_words};

/// How far the copy runs after the last step. It blocks its caller meanwhile.
const EVENTS_MAX: u64 = 20_000;
/// How far it runs up to the last step. No task's plan is that long.
const PLAN_EVENTS_MAX: u64 = 100_000;
/// No stage comes later than this after the last step.
pub const AHEAD_NS_MAX: u64 = 30 * SECOND_NS;

/// A stage at its point in the run.
#[derive(Clone, Debug)]
pub struct Stage {
    /// The event that completes it. Several stages can share one.
    pub event: u64,
    /// That event's virtual time.
    pub at_ns: u64,
    /// Its position among the stages of every scope.
    pub place: usize,
    /// What is said and shown.
    pub view: StageView,
}

impl Stage {
    fn is_in(&self, scope: Scope) -> bool {
        [scope, Scope::Everywhere].contains(&self.view.scope)
    }
}

/// An action's future.
pub struct Preview {
    start: World,
    /// The action's lines.
    pub steps: Vec<Step>,
    /// The stages of every scope.
    all: Vec<Stage>,
    /// The stages of the chosen scope, in order.
    pub stages: Vec<Stage>,
    /// The event at which the action is over, and its time.
    pub end: (u64, u64),
    /// The leader after the action.
    pub leader: Option<Node>,
    /// Whether a server changes its disk during the action, or the action was cut short before it could.
    pub may_write: bool,
}

impl Preview {
    /// Runs ahead through the steps, or without any through the action that is due next. If the action affects several
    /// servers alike, the stages are about `selected`.
    #[must_use]
    pub fn of(start: &World, steps: Vec<Step>, selected: Option<Node>) -> Preview {
        Preview::until(start, steps, selected, None, None)
    }

    /// Like [`Preview::of`], but stops where another action begins. If no other stage is told in every picture, the
    /// action gets the `plain` one.
    pub(crate) fn until(
        start: &World,
        mut steps: Vec<Step>,
        selected: Option<Node>,
        until_ns: Option<u64>,
        plain: Option<StageView>,
    ) -> Preview {
        let selected = selected.filter(|node| node.index() < start.machines().len());
        let mut world = start.clone();
        world.record_disk_operations(true);
        let mut observer = Observer::new(world, selected);
        let bytes_max = start.file_bytes() + COPY_GROWTH_BYTES_MAX;
        enter_all(&mut observer, &mut steps, bytes_max);
        observer.run_action();
        let acted = (observer.world().event(), observer.world().now_ns());
        let limit_ns = until_ns.unwrap_or(u64::MAX);
        let is_near = |world: &World| {
            world.event() < acted.0 + EVENTS_MAX
                && world.file_bytes() < bytes_max
                && world.now_ns() < acted.1 + AHEAD_NS_MAX
                && world.next_event_ns() < Some(limit_ns)
        };
        while observer.is_busy() && is_near(observer.world()) && observer.step() {}
        let leader = observer.world().leader();
        let may_write = observer.is_busy() || observer.world().has_disk_operations();
        let (mut all, end) = observer.finish();
        let has_own = |scope| all.iter().any(|stage| stage.is_in(scope));
        let plain = plain.filter(|_| !has_own(Scope::Overview) || !has_own(Scope::Database));
        if let Some(view) = plain {
            let at = all.partition_point(|stage| stage.event < acted.0);
            all.insert(at, Stage { event: acted.0, at_ns: acted.1, place: 0, view });
        }
        (0..).zip(&mut all).for_each(|(place, stage)| stage.place = place);
        let (start, end) = (start.clone(), end.max(acted));
        let mut preview = Preview { start, steps, all, stages: Vec::new(), end, leader, may_write };
        preview.set_scope(Scope::Overview);
        preview
    }

    /// Chooses the stages for a picture.
    pub fn set_scope(&mut self, scope: Scope) {
        self.stages = self.stages_in(scope).cloned().collect();
        show_whole_events(&mut self.stages);
    }

    pub(crate) fn stages_in(&self, scope: Scope) -> impl Iterator<Item = &Stage> {
        self.all.iter().filter(move |stage| stage.is_in(scope))
    }

    pub(crate) fn all(&self) -> &[Stage] {
        &self.all
    }

    /// Returns a stage of any scope.
    #[must_use]
    pub fn stage_at(&self, place: usize) -> Option<&Stage> {
        self.all.get(place)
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
            world.perform_at(step.at_ns, step.action.clone());
        }
        world.run_to_event(event);
        world
    }
}

/// Runs up to each line, enters it, and notes its event. A link can claim that lines days apart are one action.
fn enter_all(observer: &mut Observer, steps: &mut [Step], bytes_max: u64) {
    let (count, last_event) = (steps.len(), observer.world().event() + PLAN_EVENTS_MAX);
    for (at, step) in steps.iter_mut().enumerate() {
        let at_ns = step.at_ns;
        let is_early = |world: &World| world.next_event_ns().is_some_and(|next_ns| next_ns < at_ns);
        let goes_on = |world: &World| {
            is_early(world) && world.event() < last_event && world.file_bytes() < bytes_max
        };
        while goes_on(observer.world()) && observer.is_busy() && observer.step() {}
        if let Some(reason) = &step.reason {
            observer.prepare(reason);
        }
        while goes_on(observer.world()) && observer.step() {}
        step.event = observer.world().event();
        if !is_early(observer.world()) {
            observer.enter(step, at + 1 < count);
        }
    }
}

/// Names a position in the log: `entry 9`.
pub(crate) fn entry_name(world: &World, index: u64) -> Phrase {
    narrator(world).entry(index)
}

/// Names the state after a write: `revision 2`.
fn revision_name(world: &World, revision: i64) -> Phrase {
    narrator(world).revision(revision)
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

/// A row or a sentence has room for this many characters of a line.
const LINE_MAX: usize = 80;

/// Returns the start of a line.
pub(crate) fn shortened(line: &dyn std::fmt::Display) -> String {
    let mut line = line.to_string();
    if let Some((end, _)) = line.char_indices().nth(LINE_MAX) {
        line.replace_range(end.., "…");
    }
    line
}
