//! A story's run without its injected bugs, which follows the virtual time of the displayed run in both directions.

use sim::view::SideView;
use sim::world::World;

use super::{Timeline, Wanted};
use crate::viewer::Viewer;

/// A run that is shown beside the current run.
pub struct Beside {
    timeline: Timeline,
    viewer: Viewer,
}

impl Beside {
    /// Restarts the run without its `bug` lines. Requires all actions since the start of the run.
    pub fn without_bugs(of: &Timeline) -> Option<Beside> {
        let mut scenario = of.newest().remembers_all().then(|| of.newest().recorded())?;
        scenario.lines.retain(|line| !line.is_bug());
        let timeline = Timeline::new(World::of_scenario(&scenario));
        Some(Beside { timeline, viewer: Viewer::new() })
    }

    /// Moves toward `now_ns` until `out_of_time` returns true.
    pub fn follow(&mut self, now_ns: u64, out_of_time: &mut dyn FnMut() -> bool) {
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
        SideView { is_behind: self.is_behind(now_ns), ..self.viewer.side(self.timeline.shown()) }
    }
}
