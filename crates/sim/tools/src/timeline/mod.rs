//! Time travel: shows a run at any point in time, and branches from there.
//!
//! A point in time is an event number. A branch is one run, consisting of its latest world and its [`History`]. While
//! an earlier point is shown, [`Timeline::step`] replays the recorded events up to the latest event. An action at an
//! earlier point starts a new branch and leaves the original run unchanged.
//!
//! A timeline does not affect the run: a scenario has the same fingerprint with and without it.
//!
//! The past of a resumed run is a replay of its recorded lines. That replay can differ from what happened, usually
//! because another release made the run; see [`Past`]. Everything from the resume on is unaffected.

mod beside;
mod checkpoints;
mod curves;
mod find;
mod history;

use std::sync::Arc;

pub use beside::Beside;
pub use curves::Curves;
pub use find::Wanted;
pub(crate) use history::violation_mark;
pub use history::{History, Past};

use ordered::Set;
use sim::activity::Outcomes;
use sim::scenario::Statement;
use sim::world::World;

pub use sim::view::timeline::{BranchId, MAIN, Mark, MarkKind, RequestRow};

/// A copy of a run that only finds stages, plans or outcomes ends once its files have grown by this much. Its limit in
/// events would let a load of large values fill the memory.
pub(crate) const COPY_GROWTH_BYTES_MAX: u64 = 256_000_000;

/// One run in a timeline.
#[derive(Clone)]
pub struct Branch {
    /// An ID that is unique for the lifetime of the timeline.
    pub id: BranchId,
    /// The name shown to the user.
    pub name: String,
    /// The event at which the branch diverged from another branch.
    pub began: Option<u64>,
    /// The furthest event reached, and its time. A branch restored from its scenario restarts at event 0.
    pub left_at: (u64, u64),
    newest: World,
    history: History,
    /// The curves of a copy that has run further, and the number of actions that the user had given then.
    foreseen: Option<(Curves, usize)>,
}

/// The branches of a run, and the point in time that is shown.
pub struct Timeline {
    branches: Vec<Branch>,
    on: usize,
    next_id: BranchId,
    /// The displayed world, if it is not the latest.
    earlier: Option<World>,
    /// The target of the last seek. The events long before it need few checkpoints.
    destination: Option<Wanted>,
    /// The replay of the run from before the world was resumed.
    recalled: Option<World>,
    /// The outcomes in that replay, once it has ended.
    recalled_outcomes: Option<Outcomes>,
    /// Whether the world was saved without its series, so that this replay must supply the beginning.
    lacks_series: bool,
}

impl Timeline {
    /// Creates a timeline for this world. It extends into the past if the world has its earlier actions.
    pub fn new(mut world: World) -> Timeline {
        let lacks_series = world.series().is_none();
        world.begin_timeline();
        let mut recalled = None;
        let history = if world.event() > 0 && world.remembers_all() {
            let mut first = World::of_scenario(&world.recorded());
            first.begin_timeline();
            let history = History::with_past(&first, &world);
            // The replay would double the memory that a large run needs to open.
            recalled = (world.file_bytes() <= COPY_GROWTH_BYTES_MAX).then_some(first);
            history
        } else {
            History::new(&world, world.event())
        };
        let mut timeline = Timeline {
            branches: Vec::new(),
            on: 0,
            next_id: BranchId(0),
            earlier: None,
            destination: None,
            recalled,
            recalled_outcomes: None,
            lacks_series,
        };
        timeline.add(MAIN.to_owned(), None, world, history);
        timeline
    }

    /// Creates a timeline with one branch.
    pub(crate) fn of_branch(branch: Branch) -> Timeline {
        Timeline {
            next_id: BranchId(branch.id.0 + 1),
            branches: vec![branch],
            on: 0,
            earlier: None,
            destination: None,
            recalled: None,
            recalled_outcomes: None,
            lacks_series: false,
        }
    }

    /// Creates a timeline that goes on from the last checkpoint for which `is_usable` is true, without the later actions.
    /// The first checkpoint does not count.
    pub(crate) fn rewound(&self, is_usable: impl Fn(&World) -> bool) -> Option<Timeline> {
        let mut branch = self.branch().clone();
        let mut world = branch.history.checkpoints.later().rfind(|it| is_usable(it))?.clone();
        world.drop_future();
        branch.history.cut(&world);
        branch.history.diverged = world.event() + 1;
        branch.left_at = (world.event(), world.now_ns());
        Some(Timeline::of_branch(Branch { newest: world, foreseen: None, ..branch }))
    }

    // ---- accessors ----

    /// Returns the branch's latest world, which is the world that gets saved.
    pub fn newest(&self) -> &World {
        &self.branch().newest
    }

    /// Returns the latest world, so that the store can collect its disk changes.
    pub fn newest_mut(&mut self) -> &mut World {
        &mut self.branches[self.on].newest
    }

    /// Returns the displayed world.
    pub fn shown(&self) -> &World {
        self.earlier.as_ref().unwrap_or(self.newest())
    }

    /// Whether the displayed world is earlier than the latest.
    pub fn is_earlier(&self) -> bool {
        self.earlier.is_some()
    }

    /// Whether the current branch replays a scenario, in which the user has not acted.
    pub fn is_replay(&self) -> bool {
        // Only the first branch comes back from a reload as the user's running cluster.
        let is_reloaded = self.branch().id == BranchId(0) && self.branch().resumed() > 0;
        self.newest().is_scripted() && !is_reloaded
    }

    /// Returns all branches in creation order.
    pub fn branches(&self) -> &[Branch] {
        &self.branches
    }

    /// Returns the current branch.
    pub fn branch(&self) -> &Branch {
        &self.branches[self.on]
    }

    /// Returns the lowest ID that a new branch may have.
    pub fn next_id(&self) -> BranchId {
        self.next_id
    }

    /// Returns the branch with this ID.
    pub fn find_branch(&self, id: BranchId) -> Option<&Branch> {
        self.branches.iter().find(|branch| branch.id == id)
    }

    // ---- time ----

    /// Runs or replays the next event after the displayed world.
    pub fn step(&mut self) -> Option<u64> {
        let Branch { newest, history, .. } = &mut self.branches[self.on];
        let Some(world) = &mut self.earlier else {
            let event = newest.step();
            history.note(newest, self.destination.as_ref());
            return event;
        };
        let event = history.step_again(world, newest);
        // The history has these marks. A branch from here would add them again.
        world.take_marks();
        history.checkpoints.follow(world, newest, self.destination.as_ref());
        if world.event() >= newest.event() {
            self.earlier = None;
        }
        event
    }

    /// Announces how far [`Timeline::step`] is about to go, which saves checkpoints on the way. It may also stop short.
    pub fn head_for(&mut self, destination: Wanted) {
        self.destination = Some(destination);
    }

    /// Returns the time of the event that [`Timeline::step`] would run.
    pub fn next_event_ns(&self) -> Option<u64> {
        let given_ns = self.earlier.as_ref().and_then(|world| world.next_given_ns(self.newest()));
        self.shown().next_event_ns().into_iter().chain(given_ns).min()
    }

    /// Jumps to the nearest checkpoint from which [`Timeline::step`] reaches the target. Returns the target to step to,
    /// or `None` if there is no such point.
    pub fn look_for(&mut self, wanted: Wanted) -> Option<Wanted> {
        let Branch { newest, history, .. } = &self.branches[self.on];
        let wanted = if let Wanted::Words(words) = &wanted {
            Wanted::Event(event_with(history, words, self.shown().event())?)
        } else {
            wanted
        };
        self.destination = Some(wanted.clone());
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

    /// Shows the latest world.
    pub fn look_at_newest(&mut self) {
        self.earlier = None;
    }

    /// Shows a world that [`Timeline::shown`] has returned for an earlier point of this branch.
    pub fn look_at(&mut self, earlier: World) {
        self.earlier = Some(earlier);
    }

    /// Continues replaying the run from before the resume, to rebuild its checkpoints and marks. Returns whether more
    /// remains.
    pub fn recall(&mut self) -> bool {
        let branch = self.branches.iter_mut().find(|branch| branch.id == BranchId(0));
        let (Some(world), Some(Branch { history, newest, .. })) = (&mut self.recalled, branch)
        else {
            // The user may have deleted that branch.
            self.recalled = None;
            return false;
        };
        let Some(stored) = history.stored() else {
            self.end_recall();
            return false;
        };
        let is_same =
            world.event() == stored.event() && world.fingerprint() == stored.fingerprint();
        let is_over = is_same || world.next_event_ns().is_none_or(|ns| ns > stored.now_ns());
        if !is_over && world.file_bytes() <= COPY_GROWTH_BYTES_MAX {
            world.step();
            history.note_recalled(world, newest);
            return true;
        }
        if is_over {
            if self.lacks_series {
                newest.prepend_series(world);
            }
            let resumed = history.resumed();
            // A branch that has begun since the resume has the same past.
            for branch in self.branches.iter_mut().filter(|it| it.resumed() == resumed) {
                branch.history.judge_past(is_same);
            }
        }
        self.end_recall();
        false
    }

    fn end_recall(&mut self) {
        if let Some(world) = self.recalled.take() {
            self.recalled_outcomes = world.outcomes().cloned();
        }
    }

    /// Frees memory that only saves time: ends the replay from before the resume, or else drops a checkpoint. Returns
    /// whether there was any such memory.
    pub fn free_memory(&mut self) -> bool {
        let was_recalling = self.is_recalling();
        self.end_recall();
        was_recalling || self.drop_checkpoint(0)
    }

    /// Drops the least useful checkpoint of a branch that has more than `kept`, and returns whether there was one. The
    /// current branch comes last.
    pub fn drop_checkpoint(&mut self, kept: usize) -> bool {
        let others = (0..self.branches.len()).filter(|place| *place != self.on);
        for place in others.chain([self.on]) {
            let Branch { newest, history: History { checkpoints, .. }, .. } =
                &mut self.branches[place];
            let shown = self.earlier.as_ref().filter(|_| place == self.on).unwrap_or(newest);
            if checkpoints.len() > kept && checkpoints.drop_one(shown, newest) {
                return true;
            }
        }
        false
    }

    /// Returns the outcomes of the lines from before the resume, as far as they are replayed.
    pub(crate) fn recalled_outcomes(&self) -> Option<&Outcomes> {
        let so_far = self.recalled.as_ref().and_then(World::outcomes);
        so_far.or(self.recalled_outcomes.as_ref()).filter(|_| self.newest().remembers_all())
    }

    /// Whether the replay from before the resume is unfinished.
    pub fn is_recalling(&self) -> bool {
        self.recalled.is_some()
    }

    /// Returns what is known about that replay.
    pub fn past(&self) -> Past {
        self.branches.iter().map(|branch| branch.history.past()).max().unwrap_or(Past::Same)
    }

    // ---- acting ----

    /// Applies `act` to the displayed world. If that world is in the past and an action was performed, a new branch
    /// starts there.
    pub fn act<T>(&mut self, act: impl FnOnce(&mut World) -> T) -> T {
        self.act_keeping(&Set::new(), act)
    }

    /// Like [`Timeline::act`]. The later actions at the times `kept` also run in a new branch, as a scenario's do.
    pub fn act_keeping<T>(&mut self, kept: &Set<u64>, act: impl FnOnce(&mut World) -> T) -> T {
        if !self.is_earlier() {
            return act(self.newest_mut());
        }
        let mut world = self.start_of_branch(kept);
        let done = world.given().len();
        let result = act(&mut world);
        if world.given().len() > done {
            self.begin_branch(world);
        }
        result
    }

    /// Starts a branch at the displayed world, for an action that comes later.
    pub fn branch_here(&mut self, kept: &Set<u64>) {
        self.begin_branch(self.start_of_branch(kept));
    }

    /// Returns a copy of the displayed world, as an action would find it.
    #[must_use]
    pub fn start_of_branch(&self, kept: &Set<u64>) -> World {
        let mut world = self.shown().clone();
        // A restored run replays the user's actions as scheduled lines. They belong to the branch that is left. So do
        // the lines that an edit's original had scheduled.
        let history = &self.branch().history;
        if world.event() < history.resumed().max(history.diverged) {
            world.drop_future();
        }
        let scheduled: Set<u64> = world.scheduled_actions().map(|(at_ns, _)| at_ns).collect();
        let later = self.newest().recorded_lines().iter().skip(world.recorded_lines().len());
        let later = later.filter_map(|line| {
            let Statement::At(at_ns, action) = &line.statement else { return None };
            Some((*at_ns, action))
        });
        for (at_ns, action) in later.chain(self.newest().scheduled_actions()) {
            if kept.contains(&at_ns) && !scheduled.contains(&at_ns) {
                world.perform_at(at_ns, action.clone());
            }
        }
        world
    }

    /// Starts a branch at the displayed world, without any of the actions that follow it.
    pub fn branch_without_future(&mut self) {
        let mut world = self.shown().clone();
        world.drop_future();
        self.begin_branch(world);
    }

    /// Replays the last world at or before a time.
    #[must_use]
    pub fn world_at(&self, at_ns: u64) -> World {
        let Branch { newest, history, .. } = self.branch();
        let wanted = Wanted::Time(at_ns);
        let mut world = World::clone(history.last(|world| world.now_ns() <= at_ns));
        if history.stored().is_some_and(|stored| at_ns < stored.now_ns()) {
            // A past that differs can reach the event numbers at which the later actions were given.
            while wanted.is_ahead_of(&world) && world.step().is_some() {}
            return world;
        }
        while wanted.is_ahead_in_replay(&world, newest) && world.step_again(newest).is_some() {}
        world
    }

    /// Returns the last checkpoint before an event, or else the first.
    pub(crate) fn checkpoint_before(&self, event: u64) -> &World {
        self.branch().history.last(|world| world.event() < event)
    }

    fn begin_branch(&mut self, world: World) {
        let began = self.earlier.take().map(|earlier| earlier.event());
        let mut history = self.branch().history.clone();
        history.cut(&world);
        self.add(format!("branch {}", self.next_id.0), began, world, history);
        self.on = self.branches.len() - 1;
    }

    /// Adds the current branch of another timeline, and switches to it.
    pub fn adopt(&mut self, mut other: Timeline) {
        let Branch { newest, history, .. } = other.branches.swap_remove(other.on);
        self.add(format!("branch {}", self.next_id.0), Some(0), newest, history);
        (self.on, self.earlier) = (self.branches.len() - 1, None);
    }

    fn add(&mut self, name: String, began: Option<u64>, newest: World, history: History) {
        let (id, left_at) = (self.next_id, (newest.event(), newest.now_ns()));
        self.next_id.0 += 1;
        self.branches.push(Branch { id, name, began, left_at, newest, history, foreseen: None });
    }

    /// Adds a saved branch under an ID above all others. Its world may be at its start; see [`Timeline::catch_up`].
    pub fn restore(
        &mut self,
        id: BranchId,
        name: String,
        began: Option<u64>,
        mut world: World,
        left_at: (u64, u64),
    ) {
        assert!(id >= self.next_id, "branch IDs increase");
        world.begin_timeline();
        let history = History::new(&world, left_at.0);
        self.next_id = BranchId(id.0 + 1);
        self.branches.push(Branch {
            id,
            name,
            began,
            left_at,
            newest: world,
            history,
            foreseen: None,
        });
    }

    /// Notes the curves that a branch will have if the user does not act, unless it has longer ones.
    pub fn foresee(&mut self, id: BranchId, curves: Curves) {
        let branch = self.branches.iter_mut().find(|branch| branch.id == id);
        if let Some(branch) = branch.filter(|branch| branch.known_ns() < curves.end_ns) {
            branch.foreseen = Some((curves, branch.newest.given().len()));
        }
    }

    /// Replays one event of a restored branch, without showing it. Returns false once it is where it was left.
    pub fn catch_up(&mut self, id: BranchId) -> bool {
        let branch = self.branches.iter_mut().find(|branch| branch.id == id);
        let Some(Branch { newest, history, left_at, .. }) = branch else { return false };
        if newest.event() >= left_at.0 || newest.step().is_none() {
            return false;
        }
        history.note(newest, Some(&Wanted::Event(left_at.0)));
        true
    }

    /// Switches to the latest world of another branch. Returns false if there is no such branch.
    pub fn switch(&mut self, id: BranchId) -> bool {
        let place = self.branches.iter().position(|branch| branch.id == id);
        if let Some(place) = place {
            (self.on, self.earlier) = (place, None);
        }
        place.is_some()
    }

    /// Makes the lines so far the user's own actions, as in a resumed run.
    pub fn count_as_resumed(&mut self) {
        let Branch { newest, history, .. } = &mut self.branches[self.on];
        history.resumed = newest.event();
    }

    /// Restores the current branch's name and starting event.
    pub fn call(&mut self, name: String, began: Option<u64>) {
        let branch = &mut self.branches[self.on];
        (branch.name, branch.began) = (name, began);
    }

    /// Renames a branch. Returns false if there is no such branch.
    pub fn rename(&mut self, id: BranchId, name: String) -> bool {
        let branch = self.branches.iter_mut().find(|branch| branch.id == id);
        branch.map(|branch| branch.name = name).is_some()
    }

    /// Deletes a branch. The current branch cannot be deleted.
    pub fn delete(&mut self, id: BranchId) -> bool {
        let (on, branches) = (self.branch().id, self.branches.len());
        self.branches.retain(|branch| branch.id != id || id == on);
        self.on = self.branches.iter().position(|branch| branch.id == on).expect("it stays");
        self.branches.len() < branches
    }
}

/// Returns the next event after `event` whose mark or request contains the text, wrapping around to the start.
fn event_with(history: &History, words: &str, event: u64) -> Option<u64> {
    let marks = history.marks().iter().filter(|mark| mark.says(words)).map(|mark| mark.event);
    let requests = history.requests().iter().filter(|row| row.says(words)).map(|row| row.event);
    marks.chain(requests).min_by_key(|found| (*found <= event, *found))
}

impl Branch {
    /// Returns the branch's latest world.
    pub fn newest(&self) -> &World {
        &self.newest
    }

    /// Returns the furthest event reached, and its time.
    pub fn reached(&self) -> (u64, u64) {
        self.left_at.max((self.newest.event(), self.newest.now_ns()))
    }

    /// Returns the branch's curves. They can reach beyond its latest world.
    pub fn curves(&self) -> Curves {
        self.foreseen().cloned().unwrap_or_else(|| Curves::of(&self.newest))
    }

    /// Returns when those curves end.
    pub fn known_ns(&self) -> u64 {
        self.foreseen().map_or(self.newest.now_ns(), |curves| curves.end_ns)
    }

    fn foreseen(&self) -> Option<&Curves> {
        let (curves, given) = self.foreseen.as_ref()?;
        (*given == self.newest.given().len() && curves.end_ns > self.newest.now_ns())
            .then_some(curves)
    }

    /// Returns the number of actions, including scheduled actions.
    pub fn actions(&self) -> usize {
        self.newest.action_count()
    }

    /// Returns the branch's marks, oldest first.
    pub fn marks(&self) -> &[Arc<Mark>] {
        self.history.marks()
    }

    /// Returns the requests of external clients that have ended, oldest first.
    pub fn requests(&self) -> &[Arc<RequestRow>] {
        self.history.requests()
    }

    /// Returns a number that changes with [`Branch::requests`].
    pub fn request_changes(&self) -> u64 {
        self.history.request_changes()
    }

    /// Returns the event at which the run was resumed from the store, or 0.
    pub fn resumed(&self) -> u64 {
        self.history.resumed()
    }

    /// Whether a replay of the branch's lines may not reproduce its latest world, so that only its disks preserve it.
    pub fn needs_disks(&self) -> bool {
        self.history.past() != Past::Same || self.first().event() > 0
    }

    /// Returns the earliest world that can be shown.
    pub fn first(&self) -> &World {
        self.history.first()
    }
}
