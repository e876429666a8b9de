//! A second run that keeps the virtual time of the one that is looked at, forth and back: another branch, or the same
//! run without its known bugs. It is a copy, so playing it changes no branch.

use super::{Timeline, Wanted};
use crate::scenario::{Action, Statement};
use crate::view::{SideView, Viewer};
use crate::world::World;

/// See the module.
pub struct Beside {
    timeline: Timeline,
    viewer: Viewer,
    /// For a run without bugs: the branch that it was made from, and the number of acts that this had then.
    made_from: Option<(u32, usize)>,
}

impl Beside {
    /// Copies a branch, if there is one with this id.
    pub fn branch(of: &Timeline, id: u32) -> Option<Beside> {
        let branches = vec![of.branches.iter().find(|branch| branch.id == id)?.clone()];
        let timeline = Timeline { branches, on: 0, next_id: id + 1, earlier: None, recalled: None };
        Some(Beside { timeline, viewer: Viewer::new(), made_from: None })
    }

    /// Begins the run again without its `bug` lines, if its actions are known from the beginning.
    pub fn without_bugs(of: &Timeline) -> Option<Beside> {
        let mut scenario = of.newest().remembers_all().then(|| of.newest().recorded())?;
        scenario.lines.retain(|line| !matches!(line.statement, Statement::At(_, Action::Bug(_))));
        let timeline = Timeline::new(World::of_scenario(&scenario));
        Some(Beside { timeline, viewer: Viewer::new(), made_from: Some(acts(of)) })
    }

    /// Goes towards a time until `out_of_time`. What was done to a run with bugs is done to the one without them too.
    pub fn follow(&mut self, of: &Timeline, now_ns: u64, out_of_time: &mut dyn FnMut() -> bool) {
        if self.made_from.is_some_and(|known| known != acts(of))
            && let Some(again) = Beside::without_bugs(of)
        {
            *self = again;
        }
        if self.timeline.shown().now_ns() > now_ns {
            self.timeline.look_for(Wanted::Time(now_ns));
        }
        while self.is_behind(now_ns) && self.timeline.step().is_some() && !out_of_time() {}
    }

    /// Returns whether events up to that time are left.
    pub fn is_behind(&self, now_ns: u64) -> bool {
        Wanted::Time(now_ns).is_ahead_of(self.timeline.shown())
    }

    /// Outlines it.
    pub fn view(&mut self, now_ns: u64) -> SideView {
        let name = self.made_from.is_none().then(|| self.timeline.branch().name.clone());
        SideView {
            is_behind: self.is_behind(now_ns),
            ..self.viewer.side(self.timeline.shown(), name)
        }
    }
}

fn acts(timeline: &Timeline) -> (u32, usize) {
    (timeline.branch().id, timeline.newest().given().len())
}
