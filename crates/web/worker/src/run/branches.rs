//! Branch operations, and the timeline data for the UI.

use ordered::Set;
use phrase::{say, text};
use sim::scenario::Action;
use sim::world::GivenAction;
use sim_tools::timeline::{Beside, Mark, Timeline, Wanted};

use super::Run;
use super::mode::Goal;
use super::steps::Entrance;
use super::undo::user_actions;
use web_protocol::{Answer, BranchAct, BranchView, Event, Refusal};

/// Maximum length of a branch name in characters.
const BRANCH_NAME_MAX: usize = 60;

/// A value that changes whenever the UI needs new timeline data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TimelineVersion {
    on: u32,
    branches: usize,
    marks: usize,
    last_mark: Option<u64>,
    request_changes: u64,
}

impl Run {
    /// Applies an operation to a branch.
    pub fn branch_out(&mut self, branch: u32, act: BranchAct) -> Result<Answer, Refusal> {
        let is_done = match act {
            BranchAct::Open => self.open_branch(branch, None),
            BranchAct::Rename(name) => {
                let name: String = name.trim().chars().take(BRANCH_NAME_MAX).collect();
                self.told = None;
                self.is_edited = true;
                !name.is_empty() && self.timeline.rename(branch, name)
            }
            BranchAct::Delete => self.timeline.delete(branch),
        };
        let message = || say!("the branch does not exist, or is open");
        if is_done { Ok(Answer::Done) } else { Err(Refusal::NotPossible { message: message() }) }
    }

    /// A branch from the store is replayed first. The current branch stays open meanwhile, so that neither an action nor
    /// the store gets a branch that is half replayed.
    pub(super) fn open_branch(&mut self, id: u32, step: Option<usize>) -> bool {
        let Some(branch) = self.timeline.find_branch(id) else { return false };
        let (event, _) = branch.reached();
        self.note_departure();
        let step = step.map(|index| (index, Entrance::First));
        self.set_out(Goal { opens: Some(id), step, ..Goal::at(Wanted::Event(event)) });
        self.catch_up_branch(id);
        true
    }

    /// Returns the branch that is being replayed to open it.
    pub fn opening_branch(&self) -> Option<u32> {
        self.mode.goal()?.opens
    }

    /// Replays one event of the branch that is opening, or else switches to it. Returns whether it is done.
    pub(super) fn catch_up_branch(&mut self, id: u32) -> bool {
        if self.timeline.catch_up(id) {
            return false;
        }
        let step = self.mode.goal().and_then(|goal| goal.step);
        self.mode.end_seek();
        // The user may have deleted the branch meanwhile.
        if self.timeline.switch(id) {
            self.leave_branch();
            self.playhead.move_to(self.shown().now_ns());
            if let Some((index, _)) = step {
                self.run_to_last_stage();
                self.go_to_nearest_step(index);
            } else if self.world().event() == self.timeline.branch().first().event() {
                // A branch that was stored as disks has no running server yet.
                self.play(None);
            }
        }
        true
    }

    /// Changes the timeline. If that starts a branch, the branch gets the console's lines so far.
    pub(super) fn branch_off<T>(&mut self, change: impl FnOnce(&mut Timeline) -> T) -> T {
        let (left, left_ns) = (self.branch(), self.shown().now_ns());
        let is_original = self.is_original();
        let result = change(&mut self.timeline);
        if self.branch() != left {
            self.leave_branch();
            self.journal.branched(left, (self.branch(), self.timeline.newest()), left_ns);
            self.left_branch = self.has_later_actions(left, left_ns).then_some(left);
            if is_original {
                let cluster = self.world().spec().initial();
                self.journal.commentary_mut(self.branch()).set_original(left, &cluster);
            }
        }
        result
    }

    /// Whether another branch has actions after a time that the current branch will not repeat.
    fn has_later_actions(&self, other: u32, after_ns: u64) -> bool {
        let Some(other) = self.timeline.find_branch(other) else { return false };
        let planned: Set<u64> = self.world().scheduled_actions().map(|(at_ns, _)| at_ns).collect();
        user_actions(other.newest()).any(|(at_ns, action)| {
            at_ns > after_ns && !planned.contains(&at_ns) && !matches!(action, Action::Expect(_))
        })
    }

    /// Whether any branch was changed since the run opened. A live cluster keeps its own changes.
    pub fn has_changes(&self) -> bool {
        // A short replay may still refuse its edit, and then nothing has changed.
        let awaits_edit = self.journal.has_postponed_edit()
            || self.is_rerunning() && self.replay_percent().is_some();
        self.live.is_none() && (self.is_edited || awaits_edit || self.changes().next().is_some())
    }

    /// Returns the line of the last change.
    pub fn last_change(&self) -> Option<String> {
        self.changes().rev().find_map(GivenAction::action).map(ToString::to_string)
    }

    fn changes(&self) -> impl DoubleEndedIterator<Item = &GivenAction> {
        let given = self.timeline.branches().iter().flat_map(|branch| branch.newest().given());
        given.filter(|action| !action.is_query())
    }

    pub(super) fn leave_branch(&mut self) {
        (self.left_branch, self.form) = (None, None);
        self.actions.forget_last();
        if let Some(script) = &mut self.script {
            script.skip_to(self.timeline.newest());
        }
        let unanswered = self.abandon(text!("the run went on in another branch"));
        self.unanswered.extend(unanswered);
        self.at_newest = None;
    }

    /// Shows a story's run without its injected bugs beside it, or hides that run.
    pub fn show_beside(&mut self, is_shown: bool) {
        self.beside =
            is_shown.then(|| Beside::without_bugs(&self.timeline)).flatten().map(Box::new);
    }

    /// Returns the timeline data if it has changed.
    pub fn timeline_news(&mut self) -> Option<Event> {
        if !self.has_timeline_news() {
            return None;
        }
        self.told = Some(self.to_tell());
        let on = self.timeline.branch();
        let branches = self.timeline.branches().iter().map(|branch| {
            let (newest, newest_ns) = branch.reached();
            BranchView {
                id: branch.id,
                name: branch.name.clone(),
                began: branch.began,
                newest,
                newest_ns,
                actions: branch.actions(),
                is_omitted: self.omitted_branches.contains(&branch.id),
                request_changes: branch.request_changes(),
                last_request_ns: branch.newest().last_external_ns(),
            }
        });
        Some(Event::Timeline {
            branches: branches.collect(),
            on: on.id,
            left: self.left_branch,
            is_full: self.lacks_room_for_branch(),
            marks: self.marks(),
            planned: self.planned(),
        })
    }

    /// A story must not give away what comes next.
    fn planned(&self) -> Vec<(u64, String)> {
        const PLANNED_MAX: usize = 200;
        let actions =
            self.world().planned_actions().take(if self.is_told() { 0 } else { PLANNED_MAX });
        actions.map(|(at_ns, action)| (at_ns, action.to_string())).collect()
    }

    /// Returns whether the timeline data has changed.
    pub fn has_timeline_news(&self) -> bool {
        self.told != Some(self.to_tell())
    }

    fn to_tell(&self) -> TimelineVersion {
        let on = self.timeline.branch();
        TimelineVersion {
            on: on.id,
            branches: self.timeline.branches().len(),
            marks: on.marks().len(),
            last_mark: on.marks().last().map(|mark| mark.event),
            request_changes: on.request_changes(),
        }
    }

    /// Lists the latest requests of external clients that contain a text.
    pub fn requests(&self, text: &str, only_hit: bool) -> Answer {
        const LISTED_MAX: usize = 200;
        let words = text.trim().to_ascii_lowercase();
        let all = self.timeline.branch().requests().iter().rev();
        let mut found =
            all.filter(|row| (!only_hit || row.is_hit()) && (words.is_empty() || row.says(&words)));
        let rows: Vec<_> = found.by_ref().take(LISTED_MAX).map(|row| (**row).clone()).collect();
        let count = rows.len() + found.count();
        Answer::Requests(rows, count)
    }

    /// Returns the run's timeline markers, oldest first.
    pub fn marks(&self) -> Vec<Mark> {
        self.timeline.branch().marks().iter().map(|mark| Mark::clone(mark)).collect()
    }
}
