//! A comparison run that follows the virtual time of the displayed run, forward and backward.
//!
//! It is another branch, or the same run without its injected bugs. It is a copy, so running it changes no branch.

use sim::view::SideView;
use sim::world::World;

use super::{Timeline, Wanted};
use crate::viewer::Viewer;

/// A run that is shown beside the current run.
pub struct Beside {
    timeline: Timeline,
    viewer: Viewer,
    /// For a run without bugs: the source branch, and its number of actions at the time of copying.
    made_from: Option<(u32, usize)>,
}

impl Beside {
    /// Copies the branch with this ID, if it exists.
    pub fn branch(of: &Timeline, id: u32) -> Option<Beside> {
        let timeline = Timeline::of_branch(of.find_branch(id)?);
        Some(Beside { timeline, viewer: Viewer::new(), made_from: None })
    }

    /// Restarts the run without its `bug` lines. Requires all actions since the start of the run.
    pub fn without_bugs(of: &Timeline) -> Option<Beside> {
        let mut scenario = of.newest().remembers_all().then(|| of.newest().recorded())?;
        scenario.lines.retain(|line| !line.is_bug());
        let timeline = Timeline::new(World::of_scenario(&scenario));
        Some(Beside { timeline, viewer: Viewer::new(), made_from: Some(acts(of)) })
    }

    /// Moves toward `now_ns` until `out_of_time` returns true. Actions on the run with bugs also apply to the run
    /// without them.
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

    /// Whether there are still events to run before that time.
    pub fn is_behind(&self, now_ns: u64) -> bool {
        Wanted::Time(now_ns).is_ahead_of(self.timeline.shown())
    }

    /// Returns a summary view of the run.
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
