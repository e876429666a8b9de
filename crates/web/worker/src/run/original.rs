//! Keeps the original of a scenario as a branch, and leads there and back.
//!
//! An action or a reload in the middle of a scenario can change its later outcomes, as an edit does.

use sim::scenario::Scenario;
use sim::world::World;
use sim_tools::timeline::Curves;

use super::Run;

/// The most events that run ahead at once. The worker does nothing else meanwhile.
const AHEAD_EVENTS_MAX: u64 = 50_000;

impl Run {
    /// Runs a scenario to its last stage, and keeps the displayed time. The store has the latest world, so a reload
    /// then comes after the last step.
    pub(super) fn run_to_last_stage(&mut self) {
        let (shown, limit) = (self.shown().clone(), self.world().event() + AHEAD_EVENTS_MAX);
        self.timeline.look_at_newest();
        self.run_while(&|world| world.event() < limit && world.has_action_due(u64::MAX));
        self.update_steps();
        let last = self.steps.count().checked_sub(1).filter(|_| self.world().event() < limit);
        if let Some(last) = last.and_then(|last| self.steps.narrate(&self.timeline, last, None)) {
            self.run_while(&|world| world.event() < last.end.0);
        }
        if shown.event() < self.world().event() {
            self.timeline.look_at(shown);
        }
    }

    fn run_while(&mut self, goes_on: &dyn Fn(&World) -> bool) {
        while goes_on(self.world())
            && self.exceeded_limit().is_none()
            && self.timeline.step().is_some()
        {
            self.follow_script();
        }
    }

    /// Whether the user reads a scenario or a link, and has not changed this branch.
    pub(super) fn is_original(&self) -> bool {
        self.script.is_some()
            && self.is_by_hand
            && self.actions.planned().is_empty()
            && self.has_list()
            && self.world().is_scripted()
            && !self.commentary().is_edit()
    }

    /// Runs `act`. If that adds a step in the middle of an original, keeps the original, and also returns true.
    pub fn keeping_original<T>(&mut self, act: impl FnOnce(&mut Run) -> T) -> (T, bool) {
        let (world, count) = (self.world(), self.actions.count);
        let is_inside = self.is_original() && world.planned_actions().next().is_some();
        let original = is_inside.then(|| (world.recorded(), (world.event(), world.now_ns())));
        let curves = is_inside.then(|| self.timeline.branch().curves());
        let result = act(self);
        // An action in the past has started a branch, which leaves the original as it is.
        let original =
            original.filter(|_| self.actions.count != count && !self.commentary().is_edit());
        if let Some(((scenario, left_at), curves)) = original.as_ref().zip(curves) {
            self.keep_uninterrupted(scenario, *left_at, curves);
        }
        (result, original.is_some())
    }

    /// Keeps a scenario as the original of this run.
    pub(crate) fn keep_uninterrupted(
        &mut self,
        scenario: &Scenario,
        left_at: (u64, u64),
        curves: Curves,
    ) {
        let all: Vec<u32> = self.timeline.branches().iter().map(|branch| branch.id).collect();
        let (own, id, world) =
            (self.branch(), self.timeline.next_id(), World::of_scenario(scenario));
        self.journal.branched(own, (id, &world), left_at.1);
        self.timeline.restore(id, format!("branch {id}"), Some(left_at.0), world, left_at);
        self.timeline.foresee(id, curves);
        for branch in all {
            let commentary = self.journal.commentary_mut(branch);
            if branch == own || commentary.original_branch == Some(own) {
                commentary.set_original(id, &scenario.cluster);
            }
        }
    }

    /// Returns the branch with the original of this run, or else with the edit that was open last.
    pub(super) fn counterpart(&self) -> Option<u32> {
        let original = |id: u32| self.journal.commentary(id).original_branch;
        let last = self.switched_from.and_then(|id| self.timeline.find_branch(id));
        let mut all = self.timeline.branches().iter().chain(last).map(|branch| branch.id);
        all.rfind(|id| original(self.branch()) == Some(*id) || original(*id) == Some(self.branch()))
    }

    pub(super) fn open_counterpart(&mut self) {
        let Some(other) = self.counterpart() else { return };
        let is_original = !self.commentary().is_edit();
        let edits = self.journal.commentary(if is_original { other } else { self.branch() });
        let step = edits.counterpart(self.next_step().saturating_sub(1), is_original);
        self.switched_from = Some(self.branch());
        self.open_branch(other, Some(step));
    }
}
