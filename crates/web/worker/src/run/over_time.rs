//! Builds the view *Over time*, and runs a load to its end as fast as possible.
//!
//! The curves cover the whole branch, wherever the playhead is. The forecast of the steps extends them beyond the
//! latest event, so a scenario or a lesson shows its whole curve before it has played.

use sim::base::{Node, SECOND_NS};
use sim::series::Table;
use sim::view::{Dashed, DashedView, Effect, Metric, OverTimeView, SteadyLoad};
use sim::world::World;
use sim_tools::tasks;
use sim_tools::timeline::{Branch, Curves};

use super::Run;
use crate::playback::Goal;
use crate::position::{Position as _, Time};

/// A run with fewer operations has no curve to speak of.
const YOUNG_OPERATIONS_MAX: u64 = 20;
/// A smaller lag is noticeable only if it lasts. Under a load, every follower is a few entries behind.
const LAG_ENTRIES_MIN: u64 = 100;

impl Run {
    /// Runs the steady load that has just been planned.
    pub(super) fn run_steady_load(&mut self, load: SteadyLoad) {
        let begins =
            self.list.planned().last().map_or(self.player.clock(), |line| Time(line.at_ns));
        self.run_ahead(begins.plus((u64::from(load.seconds) + 1) * SECOND_NS), Goal::SteadyLoad);
    }

    /// Runs the remaining lines and loads.
    pub(crate) fn run_to_end(&mut self) {
        self.run_ahead(self.future().unwrap_or(self.world().time()), Goal::Rest);
    }

    /// Runs an edit for as long as the sizes of its original have changed.
    pub(super) fn run_like_original(&mut self) {
        let original = self.dashed(Dashed::Original).map(Branch::curves);
        let until = original.map(|it| Time(it.end_ns.min(it.series.last_change_ns() + SECOND_NS)));
        let until = until.max(self.future()).unwrap_or_default();
        self.run_ahead(until.max(self.world().time()), Goal::Rest);
    }

    fn run_ahead(&mut self, until: Time, goal: Goal) {
        self.player.pause();
        self.steer(|player| player.seek(None, until.into(), goal));
    }

    /// Returns when the last line or load ends, if that is still to come.
    fn future(&self) -> Option<Time> {
        let future = Time(tasks::future_ns(self.world()).unwrap_or(0)).max(self.player.end());
        let has_future =
            self.world().next_event_ns().is_some_and(|next_ns| Time(next_ns) <= future);
        (has_future && !self.is_live()).then_some(future)
    }

    /// Returns the sizes of all servers, as far as they are drawn.
    pub fn metrics(&self) -> String {
        let Curves { series, end_ns } = self.timeline().branch().curves();
        Table::new(&series, self.engine(), end_ns).to_string()
    }

    fn dashed(&self, wanted: Dashed) -> Option<&Branch> {
        // While the first edit replays, the open branch is its original.
        let is_first_edit = self.rerun_world().is_some() && !self.commentary().is_edit();
        match wanted {
            Dashed::Branch(id) if id != self.branch() => self.timeline().find_branch(id),
            Dashed::Nothing => None,
            Dashed::Branch(_) | Dashed::Original if is_first_edit => Some(self.timeline().branch()),
            Dashed::Branch(_) | Dashed::Original => {
                self.timeline().find_branch(self.commentary().original_branch?)
            }
        }
    }

    pub(super) fn rerun_world(&self) -> Option<&World> {
        self.player.rerun()?.what_if.world()
    }

    fn is_growing(&self) -> bool {
        self.player.is_running_ahead() || self.is_rerunning() || self.is_looking_ahead()
    }

    /// Returns how this run differs most from another branch, on one server or on any.
    pub(super) fn effect(&self, other: Dashed, node: Option<Node>) -> Option<Effect> {
        if self.is_growing() {
            return None;
        }
        let other = self.dashed(other)?.curves();
        self.timeline().branch().curves().effect(&other, node, self.list.steps().aftermath_end_ns())
    }

    pub(super) fn over_time_view(&self) -> Option<OverTimeView> {
        let wanted = self.screen.selection.over_time?;
        let node = self.query().node?;
        let world = self.rerun_world().unwrap_or(self.world());
        let shown = self.rerun_world().unwrap_or(self.shown());
        let curves =
            self.rerun_world().map_or_else(|| self.timeline().branch().curves(), Curves::of);
        let dashed = self.dashed(wanted).map(|branch| DashedView {
            branch: branch.id,
            is_original: self.dashed(Dashed::Original).is_some_and(|it| it.id == branch.id),
            curves: branch.curves().view(node, branch.newest().spec()),
            effect: self.effect(wanted, Some(node)),
        });
        let mut servers = world.machines().get(node.index()).into_iter().chain(world.machines());
        let server = servers.find_map(|machine| machine.server());
        let has_load = world.clients().workloads().next().is_some();
        let future = self.player.ahead_until().or_else(|| self.future());
        Some(OverTimeView {
            node,
            curves: curves.view(node, world.spec()),
            dashed,
            now: shown.series().and_then(|series| series.last(node)?.sizes),
            limits: server.map_or_default(self.engine().gauges.limits),
            lags: lags(shown),
            future_ns: future.map(|time| time.0),
            is_growing: self.is_growing(),
            is_young: self.list.steps().furthest(self.timeline()).operations().acknowledged
                < YOUNG_OPERATIONS_MAX
                && !has_load
                && !self.is_growing(),
            can_change: self.shows_settings() && self.kind.rules().is_editable,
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
