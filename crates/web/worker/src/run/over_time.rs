//! Builds the view *Over time*, and runs a load to its end as fast as possible.
//!
//! The curves cover the whole branch, wherever the playhead is. The forecast of the steps extends them beyond the
//! latest event, so a scenario or a lesson shows its whole curve before it has played.

use phrase::Phrase;
use sim::base::{Node, SECOND_NS};
use sim::series::Table;
use sim::view::{Dashed, DashedView, Effect, Metric, OverTimeView, SteadyLoad};
use sim::world::World;
use sim_tools::tasks;
use sim_tools::timeline::{Branch, Curves, Wanted};

use super::Run;
use super::mode::{Ahead, Mode};

/// A run with fewer operations has no curve to speak of.
const YOUNG_OPERATIONS_MAX: u64 = 20;
/// A smaller lag is noticeable only if it lasts. Under a load, every follower is a few entries behind.
const LAG_ENTRIES_MIN: u64 = 100;

impl Run {
    /// Refuses a load that would make the run pause at its limit.
    pub(super) fn check_room(&self, load: SteadyLoad) -> Result<(), Phrase> {
        tasks::check_room(self.shown(), load, self.file_limit().unwrap_or(u64::MAX))
    }

    /// Runs the steady load that has just been planned.
    pub(super) fn run_steady_load(&mut self, load: SteadyLoad) {
        let begins_ns = self.actions.planned().last().map_or(self.clock_ns(), |line| line.at_ns);
        self.run_ahead(begins_ns + (u64::from(load.seconds) + 1) * SECOND_NS, Ahead::SteadyLoad);
    }

    /// Runs the remaining lines and loads.
    pub fn run_to_end(&mut self) {
        self.run_ahead(self.future_ns().unwrap_or(self.world().now_ns()), Ahead::Rest);
    }

    /// Runs an edit for as long as the sizes of its original have changed.
    pub(super) fn run_like_original(&mut self) {
        let original = self.dashed(Dashed::Original).map(Branch::curves);
        let until_ns = original.map(|it| it.end_ns.min(it.series.last_change_ns() + SECOND_NS));
        let until_ns = until_ns.max(self.future_ns()).unwrap_or(0);
        self.run_ahead(until_ns.max(self.world().now_ns()), Ahead::Rest);
    }

    fn run_ahead(&mut self, until_ns: u64, ahead: Ahead) {
        self.pause();
        self.look_for(None, Wanted::Time(until_ns));
        if let Mode::Seeking(goal) = &mut self.mode {
            goal.ahead = Some(ahead);
        }
    }

    /// Whether a seek runs the loads or lines beyond the latest event.
    pub fn is_running_ahead(&self) -> bool {
        self.mode.goal().is_some_and(|goal| goal.ahead.is_some())
    }

    /// Whether cancelling the current seek must also stop a load.
    pub fn is_running_steady_load(&self) -> bool {
        self.mode.goal().is_some_and(|goal| goal.ahead == Some(Ahead::SteadyLoad))
    }

    fn future_ns(&self) -> Option<u64> {
        let future_ns = tasks::future_ns(self.world()).unwrap_or(0).max(self.end_ns);
        let has_future = self.world().next_event_ns().is_some_and(|next_ns| next_ns <= future_ns);
        (has_future && self.live.is_none()).then_some(future_ns)
    }

    /// Keeps the curves of the forecast, which ends when the user acts or opens another branch.
    pub(super) fn keep_forecast(&mut self) {
        let furthest = self.steps.furthest(&self.timeline);
        if furthest.now_ns() > self.timeline.branch().known_ns() {
            let curves = Curves::of(furthest);
            self.timeline.foresee(self.branch(), curves);
        }
    }

    /// Returns the sizes of all servers, as far as they are drawn.
    pub fn metrics(&self) -> String {
        let Curves { series, end_ns } = self.timeline.branch().curves();
        Table::new(&series, self.engine(), end_ns).to_string()
    }

    fn dashed(&self, wanted: Dashed) -> Option<&Branch> {
        // While the first edit replays, the open branch is its original.
        let is_first_edit = self.rerun_world().is_some() && !self.commentary().is_edit();
        match wanted {
            Dashed::Branch(id) if id != self.branch() => self.timeline.find_branch(id),
            Dashed::Nothing => None,
            Dashed::Branch(_) | Dashed::Original if is_first_edit => Some(self.timeline.branch()),
            Dashed::Branch(_) | Dashed::Original => {
                self.timeline.find_branch(self.commentary().original_branch?)
            }
        }
    }

    fn rerun_world(&self) -> Option<&World> {
        self.mode.goal()?.rerun.as_ref()?.world()
    }

    fn is_growing(&self) -> bool {
        self.is_running_ahead() || self.is_rerunning() || self.is_looking_ahead()
    }

    /// Returns how this run differs most from another branch, on one server or on any.
    pub(super) fn effect(&self, other: Dashed, node: Option<Node>) -> Option<Effect> {
        let other = self.dashed(other).filter(|_| !self.is_growing())?.curves();
        self.timeline.branch().curves().effect(&other, node, self.steps.aftermath_end_ns())
    }

    pub(super) fn over_time_view(&self) -> Option<OverTimeView> {
        let (wanted, node) = self.over_time.zip(self.query.node)?;
        let world = self.rerun_world().unwrap_or(self.world());
        let shown = self.rerun_world().unwrap_or(self.shown());
        let curves = self.rerun_world().map_or_else(|| self.timeline.branch().curves(), Curves::of);
        let dashed = self.dashed(wanted).map(|branch| DashedView {
            branch: branch.id,
            is_original: self.dashed(Dashed::Original).is_some_and(|it| it.id == branch.id),
            curves: branch.curves().view(node, branch.newest().spec()),
            effect: self.effect(wanted, Some(node)),
        });
        let mut servers = world.machines().get(node.index()).into_iter().chain(world.machines());
        let server = servers.find_map(|machine| machine.server());
        let ahead_ns =
            self.mode.goal().filter(|goal| goal.ahead.is_some()).map(|it| self.position(it).1);
        let has_load = world.clients().workloads().next().is_some();
        let future_ns = ahead_ns.or_else(|| self.future_ns());
        Some(OverTimeView {
            node,
            curves: curves.view(node, world.spec()),
            dashed,
            now: shown.series().and_then(|series| series.last(node)?.sizes),
            limits: server.map(self.engine().gauges.limits).unwrap_or_default(),
            lags: lags(shown),
            future_ns,
            is_growing: self.is_growing(),
            is_young: self.steps.furthest(&self.timeline).operations().acknowledged
                < YOUNG_OPERATIONS_MAX
                && !has_load
                && !self.is_growing(),
            can_change: self.can_change_settings() && self.world().remembers_all(),
        })
    }
}

fn lags(world: &World) -> Vec<(Node, u64)> {
    let Some(series) = world.series() else { return Vec::new() };
    let lag = |node| {
        let sample = series.last(node)?;
        let lag = sample.sizes?[Metric::LagEntries];
        let lasts = lag > 0 && world.now_ns() > sample.at_ns + SECOND_NS;
        (lasts || lag >= LAG_ENTRIES_MIN).then_some((node, lag))
    };
    series.nodes().filter_map(lag).collect()
}
