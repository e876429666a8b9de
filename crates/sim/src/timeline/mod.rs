//! A run that can be looked at at any of its moments, and that goes on otherwise from there.
//!
//! A moment is an event number. A branch is one run: its newest world, which goes on, and its [`History`]. While an
//! earlier moment is shown, [`Timeline::step`] does again what happened then, up to the newest one; whoever acts
//! there begins a branch, and the run that was stays as it is.
//!
//! Nothing of this is part of a run: the same scenario has the same fingerprint with and without a timeline.

mod beside;
mod compare;
mod find;
mod history;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use beside::Beside;
pub use compare::{Difference, compare};
pub use find::Wanted;
pub use history::{History, MOMENTS_MAX};

use crate::scenario::{Scenario, Statement};
pub use crate::trace::{Mark, MarkKind};
use crate::world::World;

/// What the first branch is called until somebody gives it another name.
pub const MAIN: &str = "main";

/// One run.
#[derive(Clone)]
pub struct Branch {
    /// Its own for as long as the timeline lives.
    pub id: u32,
    /// What the visitor calls it.
    pub name: String,
    /// The moment at which it left another one.
    pub began: Option<u64>,
    /// The event up to which it was played, and its time: a branch that was kept as lines begins at 0 again.
    pub left_at: (u64, u64),
    newest: World,
    history: History,
}

/// A branch as it is kept: its lines say everything.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptBranch {
    /// What the visitor calls it.
    pub name: String,
    /// The moment at which it left another one.
    pub began: Option<u64>,
    /// The run as a scenario.
    pub lines: String,
    /// How far it was played: the event and its time.
    pub left_at: (u64, u64),
}

/// See the module.
pub struct Timeline {
    branches: Vec<Branch>,
    on: usize,
    next_id: u32,
    /// The moment that is looked at, if it is not the newest one.
    earlier: Option<World>,
    /// The run of before the world was resumed, played again from its actions.
    recalled: Option<World>,
}

impl Timeline {
    /// A timeline that begins with this world, and before it as far as the world knows its actions.
    pub fn new(mut world: World) -> Timeline {
        world.begin_timeline();
        let mut recalled = None;
        let history = if world.event() > 0 && world.remembers_all() {
            let mut first = World::of_scenario(&world.recorded());
            first.begin_timeline();
            let mut history = History::new(&first, world.event());
            history.keep(&world);
            recalled = Some(first);
            history
        } else {
            History::new(&world, world.event())
        };
        let mut timeline =
            Timeline { branches: Vec::new(), on: 0, next_id: 0, earlier: None, recalled };
        timeline.add(MAIN.to_owned(), None, world, history);
        timeline
    }

    // ---- what there is ----

    /// The newest moment of the branch: what a store keeps.
    pub fn newest(&self) -> &World {
        &self.branch().newest
    }

    /// The same, for the store that follows its disks.
    pub fn newest_mut(&mut self) -> &mut World {
        &mut self.branches[self.on].newest
    }

    /// The moment that is looked at.
    pub fn shown(&self) -> &World {
        self.earlier.as_ref().unwrap_or(self.newest())
    }

    /// Whether that is an earlier one.
    pub fn is_earlier(&self) -> bool {
        self.earlier.is_some()
    }

    /// All branches, in the order in which they began.
    pub fn branches(&self) -> &[Branch] {
        &self.branches
    }

    /// The one that is looked at.
    pub fn branch(&self) -> &Branch {
        &self.branches[self.on]
    }

    // ---- time ----

    /// The next event after the moment that is looked at: it happens, or happens again.
    pub fn step(&mut self) -> Option<u64> {
        let Branch { newest, history, .. } = &mut self.branches[self.on];
        let Some(world) = &mut self.earlier else {
            let event = newest.step();
            history.note(newest);
            return event;
        };
        let event = world.step_again(newest);
        history.keep(world);
        if world.event() >= newest.event() {
            self.earlier = None;
        }
        event
    }

    /// Looks at a moment from which [`Timeline::step`] leads to the wanted one, the nearest that is there. Gives what
    /// to wait for on the way, or nothing if there was no such moment.
    pub fn look_for(&mut self, wanted: Wanted) -> Option<Wanted> {
        let Branch { newest, history, .. } = &self.branches[self.on];
        let wanted = if let Wanted::Words(words) = &wanted {
            Wanted::Event(mark_with(history.marks(), words, self.shown().event())?)
        } else {
            wanted
        };
        if wanted.is_newest_or_later(newest) {
            self.earlier = None;
            return Some(wanted);
        }
        if wanted.is_ahead_of(newest) {
            return None;
        }
        let nearest = history.last(|world| wanted.is_ahead_of(world));
        let is_on_the_way =
            |world: &World| world.event() >= nearest.event() && wanted.is_ahead_of(world);
        if !self.earlier.as_ref().is_some_and(is_on_the_way) {
            self.earlier = Some(World::clone(nearest));
        }
        Some(wanted)
    }

    /// Looks at the newest moment.
    pub fn look_at_newest(&mut self) {
        self.earlier = None;
    }

    /// Plays on with the run of before the world was resumed, so that its moments and marks are at hand; whether
    /// there is more of it.
    pub fn recall(&mut self) -> bool {
        let branch = self.branches.iter_mut().find(|branch| branch.id == 0);
        let (Some(world), Some(Branch { history, .. })) = (&mut self.recalled, branch) else {
            return false;
        };
        let is_over = world.event() >= history.resumed() || world.step().is_none();
        history.note_recalled(world);
        if is_over {
            self.recalled = None;
        }
        !is_over
    }

    /// Whether there is more of that.
    pub fn is_recalling(&self) -> bool {
        self.recalled.is_some()
    }

    // ---- acting ----

    /// Does something at the moment that is looked at. If that is an earlier one and something was done, a branch
    /// begins there.
    pub fn act<T>(&mut self, act: impl FnOnce(&mut World) -> T) -> T {
        let Some(earlier) = &self.earlier else { return act(self.newest_mut()) };
        let mut world = earlier.clone();
        let done = world.given().len();
        let said = act(&mut world);
        if world.given().len() > done {
            self.begin_branch(world);
        }
        said
    }

    fn begin_branch(&mut self, world: World) {
        let began = self.earlier.take().map(|earlier| earlier.event());
        let mut history = self.branch().history.clone();
        history.cut(&world);
        self.add(format!("branch {}", self.next_id), began, world, history);
        self.on = self.branches.len() - 1;
    }

    fn add(&mut self, name: String, began: Option<u64>, newest: World, history: History) {
        let (id, left_at) = (self.next_id, (newest.event(), newest.now_ns()));
        self.next_id += 1;
        self.branches.push(Branch { id, name, began, left_at, newest, history });
    }

    /// The branches beside the one that is looked at, to keep them. Not those whose beginning nobody knows.
    pub fn kept(&self) -> Vec<KeptBranch> {
        let on = self.branch().id;
        let others = self.branches.iter().filter(|one| one.id != on && one.newest.remembers_all());
        let kept = |branch: &Branch| KeptBranch {
            name: branch.name.clone(),
            began: branch.began,
            lines: branch.newest.recorded().to_string(),
            left_at: branch.reached(),
        };
        others.map(kept).collect()
    }

    /// Brings back what was kept, as far as it still reads.
    pub fn bring_back(&mut self, kept: Vec<KeptBranch>) {
        for KeptBranch { name, began, lines, left_at } in kept {
            let Ok(scenario) = Scenario::parse(&lines) else { continue };
            let mut world = World::of_scenario(&scenario);
            world.begin_timeline();
            let history = History::new(&world, 0);
            self.add(name, began, world, history);
            self.branches.last_mut().expect("it was added").left_at = left_at;
        }
    }

    /// What differs between the moment that is looked at and the same event of another branch, or its newest one if that
    /// is earlier.
    pub fn compare(&self, id: u32) -> Option<(u64, Vec<Difference>)> {
        let branch = self.branches.iter().find(|branch| branch.id == id)?;
        let there = branch.history.last(|world| world.event() <= self.shown().event());
        let mut there = World::clone(there);
        while there.event() < self.shown().event().min(branch.newest.event()) {
            there.step_again(&branch.newest)?;
        }
        Some((there.event(), compare(self.shown(), &there)))
    }

    /// Looks at the newest moment of another branch, if there is such a one.
    pub fn switch(&mut self, id: u32) -> bool {
        let place = self.branches.iter().position(|branch| branch.id == id);
        if let Some(place) = place {
            (self.on, self.earlier) = (place, None);
        }
        place.is_some()
    }

    /// Says again what the branch that is looked at is called, and where it began.
    pub fn call(&mut self, name: String, began: Option<u64>) {
        let branch = &mut self.branches[self.on];
        (branch.name, branch.began) = (name, began);
    }

    /// Gives a branch another name, if there is such a one.
    pub fn rename(&mut self, id: u32, name: String) -> bool {
        let branch = self.branches.iter_mut().find(|branch| branch.id == id);
        branch.map(|branch| branch.name = name).is_some()
    }

    /// Forgets a branch; the one that is looked at stays.
    pub fn delete(&mut self, id: u32) -> bool {
        let (on, branches) = (self.branch().id, self.branches.len());
        self.branches.retain(|branch| branch.id != id || id == on);
        self.on = self.branches.iter().position(|branch| branch.id == on).expect("it stays");
        self.branches.len() < branches
    }
}

/// The next event after this one whose mark has the words; the first of all if none comes later.
fn mark_with(marks: &[Arc<Mark>], words: &str, event: u64) -> Option<u64> {
    let has_words = |mark: &&Arc<Mark>| mark.says(words);
    let mut found = marks.iter().filter(has_words).map(|mark| mark.event);
    let first = found.next()?;
    Some(std::iter::once(first).chain(found).find(|found| *found > event).unwrap_or(first))
}

impl Branch {
    /// Its newest moment.
    pub fn newest(&self) -> &World {
        &self.newest
    }

    /// How far it was ever played: the event and its time.
    pub fn reached(&self) -> (u64, u64) {
        self.left_at.max((self.newest.event(), self.newest.now_ns()))
    }

    /// Actions that it consists of, those that wait for their time among them.
    pub fn actions(&self) -> usize {
        let lines = self.newest.recorded().lines;
        lines.iter().filter(|line| matches!(line.statement, Statement::At(..))).count()
    }

    /// What happened in it, oldest first.
    pub fn marks(&self) -> &[Arc<Mark>] {
        self.history.marks()
    }

    /// The first moment that can be looked at.
    pub fn first(&self) -> &World {
        self.history.first()
    }
}
