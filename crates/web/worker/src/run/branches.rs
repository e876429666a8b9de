//! Starts, opens, renames and deletes branches, and keeps the original of a changed scenario as a branch.
//!
//! An action or a power failure in the middle of a scenario can change its later outcomes, as an edit does. So each
//! keeps the original too.

use ordered::Set;
use phrase::say;
use sim::scenario::{Action, Scenario};
use sim::world::{GivenAction, World};
use sim_tools::timeline::{BranchId, Curves, Timeline};
use web_protocol::{Answer, BranchAct, Refusal};

use super::navigate::user_actions;
use super::{Remarks, Run};
use crate::playback::Goal;
use crate::position::{EventId, Position as _, Time};
use crate::reply::refusal;

/// Maximum length of a branch name in characters.
const BRANCH_NAME_MAX: usize = 60;

/// A scenario whose later lines have yet to run, at the point where it is interrupted.
pub(crate) struct Original {
    scenario: Scenario,
    event: EventId,
    time: Time,
    curves: Curves,
}

impl Original {
    pub(crate) fn of(world: &World, curves: impl FnOnce() -> Curves) -> Option<Original> {
        world.planned_actions().next().is_some().then(|| Original {
            scenario: world.recorded(),
            event: world.event_id(),
            time: world.time(),
            curves: curves(),
        })
    }
}

impl Run {
    /// Applies an operation to a branch.
    pub(crate) fn branch_out(
        &mut self,
        branch: BranchId,
        act: BranchAct,
    ) -> Result<Answer, Refusal> {
        let is_done = match act {
            BranchAct::Open => self.open_branch(branch, None),
            BranchAct::Rename(name) => {
                let name: String = name.trim().chars().take(BRANCH_NAME_MAX).collect();
                self.is_edited = true;
                self.renew_kind();
                !name.is_empty() && self.timeline_mut().rename(branch, name)
            }
            BranchAct::Delete => self.timeline_mut().delete(branch),
        };
        if is_done {
            Ok(Answer::Done)
        } else {
            Err(say!("the branch does not exist, or is open").into())
        }
    }

    /// A branch from the store is replayed first. The current branch stays open meanwhile, so that neither an action nor
    /// the store gets a branch that is half replayed.
    fn open_branch(&mut self, id: BranchId, step: Option<usize>) -> bool {
        let Some(branch) = self.timeline().find_branch(id) else { return false };
        let end = EventId(branch.reached().0);
        self.steer(|player| player.start_seek(None, end.into(), Goal::Branch(id, step)));
        self.catch_up_branch(id);
        true
    }

    /// Returns the branch that is being replayed to open it.
    pub(crate) fn opening_branch(&self) -> Option<BranchId> {
        if let Goal::Branch(id, _) = self.player.goal()? { Some(*id) } else { None }
    }

    /// Replays one event of the branch that is opening, or else switches to it. Returns whether it is done.
    pub(super) fn catch_up_branch(&mut self, id: BranchId) -> bool {
        if self.timeline_mut().catch_up(id) {
            return false;
        }
        let ended = self.player.end_seek();
        // The user may have deleted the branch meanwhile.
        if self.timeline_mut().switch(id) {
            self.leave_branch();
            self.player.reset_clock();
            if let Some((_, Goal::Branch(_, Some(step)))) = ended {
                self.go_to_nearest_step(step);
            } else if self.world().event() == self.timeline().branch().first().event() {
                // A branch that was stored as disks has no running server yet.
                self.play(None);
            }
        }
        true
    }

    /// Changes the timeline. If that starts a branch, the branch gets the console's lines so far.
    pub(super) fn branch_off<T>(&mut self, change: impl FnOnce(&mut Timeline) -> T) -> T {
        let left = self.branch();
        let left_at = self.shown().time();
        let is_original = self.is_original();
        let result = change(self.timeline_mut());
        let branch = self.branch();
        if branch != left {
            self.leave_branch();
            self.journal.branched(left, (branch, self.player.timeline().newest()), left_at);
            self.left_branch = self.has_later_actions(left, left_at).then_some(left);
            if is_original {
                let cluster = self.world().spec().initial();
                self.journal.commentary_mut(branch).set_original(left, &cluster);
            }
        }
        result
    }

    /// Whether another branch has actions after a time that the current branch will not repeat.
    fn has_later_actions(&self, other: BranchId, after: Time) -> bool {
        let Some(other) = self.timeline().find_branch(other) else { return false };
        let planned: Set<u64> = self.world().scheduled_actions().map(|(at_ns, _)| at_ns).collect();
        user_actions(other.newest()).any(|(time, action)| {
            time > after && !planned.contains(&time.0) && !matches!(action, Action::Expect(_))
        })
    }

    /// Returns the branch with the later actions, if an action in the past has started the current branch.
    pub(crate) fn left_branch(&self) -> Option<BranchId> {
        self.left_branch
    }

    /// Forgets what belongs to the branch that was open until now, and refuses the requests that waited in it.
    pub(super) fn leave_branch(&mut self) {
        self.renew_kind();
        self.left_branch = None;
        self.remarks = Remarks::default();
        self.list.forget_last();
        let lines = self.console.enter_branch(self.player.timeline().newest());
        let ids = lines.into_iter().chain(self.player.leave_branch());
        let refuse = |id| refusal(id, say!("the run went on in another branch"));
        self.refused.extend(ids.chain(self.list.take_requests()).map(refuse));
    }

    // ---- changes ----

    /// Whether any branch was changed since the run opened. A live cluster keeps its own changes.
    pub(crate) fn has_changes(&self) -> bool {
        // A short replay may still refuse its edit, and then nothing has changed.
        let awaits_edit = self.journal.has_postponed_edit()
            || self.is_rerunning() && self.player.replay_percent().is_some();
        !self.is_live() && (self.is_edited || awaits_edit || self.changes().next().is_some())
    }

    /// Returns the line of the last change.
    pub fn last_change(&self) -> Option<String> {
        self.changes().rev().find_map(GivenAction::action).map(ToString::to_string)
    }

    fn changes(&self) -> impl DoubleEndedIterator<Item = &GivenAction> {
        let given = self.timeline().branches().iter().flat_map(|branch| branch.newest().given());
        given.filter(|action| !action.is_query())
    }

    // ---- the original ----

    /// Whether the user reads the steps of a scenario or a link, and has not changed this branch.
    pub(super) fn is_original(&self) -> bool {
        let is_read = self.screen.selection.is_by_hand && self.has_list() && !self.is_narrated();
        let is_unchanged = self.timeline().is_replay()
            && self.list.planned().is_empty()
            && !self.commentary().is_edit();
        self.console.shows_scenario() && is_read && is_unchanged
    }

    pub(super) fn unfinished_original(&self) -> Option<Original> {
        self.is_original()
            .then(|| Original::of(self.world(), || self.timeline().branch().curves()))?
    }

    /// Adds a branch with the original of this run.
    pub(crate) fn keep_original(&mut self, Original { scenario, event, time, curves }: Original) {
        let own = self.branch();
        let timeline = self.player.timeline_mut();
        let others: Vec<BranchId> = timeline.branches().iter().map(|branch| branch.id).collect();
        let id = timeline.next_id();
        let world = World::of_scenario(&scenario);
        self.journal.branched(own, (id, &world), time);
        timeline.restore(id, format!("branch {}", id.0), Some(event.0), world, (event.0, time.0));
        timeline.foresee(id, curves);
        for branch in others {
            let commentary = self.journal.commentary_mut(branch);
            if branch == own || commentary.original_branch == Some(own) {
                commentary.set_original(id, &scenario.cluster);
            }
        }
    }

    /// Returns the branch with the original of this run, or else with the edit that was open last.
    pub(super) fn counterpart(&self) -> Option<BranchId> {
        let original = |id| self.journal.commentary(id).original_branch;
        let last = self.switched_from.and_then(|id| self.timeline().find_branch(id));
        let mut all = self.timeline().branches().iter().chain(last).map(|branch| branch.id);
        all.rfind(|id| original(self.branch()) == Some(*id) || original(*id) == Some(self.branch()))
    }

    pub(super) fn open_counterpart(&mut self) {
        let Some(other) = self.counterpart() else { return };
        let is_original = !self.commentary().is_edit();
        let edits = self.journal.commentary(if is_original { other } else { self.branch() });
        let step = edits.counterpart(self.list.current(&self.player), is_original);
        self.switched_from = Some(self.branch());
        self.open_branch(other, Some(step));
    }
}
