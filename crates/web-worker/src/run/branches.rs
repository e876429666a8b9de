//! Branch operations, their stored form, and the timeline data for the UI.

use phrase::{Say as _, say, text};
use sim_tools::timeline::{Beside, MAIN, Mark, Timeline};

use super::Run;
use web_protocol::{Answer, BranchAct, BranchView, Event, Other, Refusal};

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
            BranchAct::Open => {
                let is_there = self.timeline.switch(branch);
                if is_there {
                    self.leave_branch();
                    let (event, _) = self.timeline.branch().reached();
                    self.travel(None, event);
                }
                is_there
            }
            BranchAct::Rename(name) => {
                let name: String = name.trim().chars().take(BRANCH_NAME_MAX).collect();
                self.told = None;
                !name.is_empty() && self.timeline.rename(branch, name)
            }
            BranchAct::Delete => self.timeline.delete(branch),
        };
        let message = || say!("the branch does not exist, or is open");
        if is_done { Ok(Answer::Done) } else { Err(Refusal::NotPossible { message: message() }) }
    }

    /// Changes the timeline. If that starts a branch, the branch gets the console's lines so far.
    pub(super) fn branch_off<T>(&mut self, change: impl FnOnce(&mut Timeline) -> T) -> T {
        let (left, left_ns) = (self.branch(), self.shown().now_ns());
        let result = change(&mut self.timeline);
        if self.branch() != left {
            self.leave_branch();
            self.journal.branched(left, self.branch(), left_ns);
        }
        result
    }

    fn leave_branch(&mut self) {
        self.actions.forget_last();
        if let Some(script) = &mut self.script {
            script.skip_to(self.timeline.newest());
        }
        let unanswered = self.abandon(text!("the run went on in another branch"));
        self.unanswered.extend(unanswered);
        self.at_newest = None;
    }

    /// Shows a second run beside this run, or hides it.
    pub fn show_beside(&mut self, other: Option<Other>) -> Result<Answer, Refusal> {
        let beside = other.map(|other| match other {
            Other::Branch(id) => {
                Beside::branch(&self.timeline, id).ok_or(text!("there is no such branch"))
            }
            Other::WithoutBugs => Beside::without_bugs(&self.timeline)
                .ok_or(text!("this run cannot be played again from its beginning")),
        });
        let beside =
            beside.transpose().map_err(|why| Refusal::NotPossible { message: why.say() })?;
        self.beside = beside.map(Box::new);
        Ok(Answer::Done)
    }

    /// Encodes the other branches for the store.
    pub fn kept_branches(&self) -> Vec<u8> {
        let on = self.timeline.branch();
        let others = self.timeline.kept();
        if others.is_empty() && on.began.is_none() && on.name == MAIN {
            return Vec::new();
        }
        postcard::to_allocvec(&(&on.name, on.began, others)).expect("plain data")
    }

    /// Encodes the console transcripts of all branches for the store.
    pub fn kept_lines(&self) -> Vec<u8> {
        let on = self.branch();
        let all = self.timeline.branches().iter();
        let others = all.filter(|one| one.id != on && one.newest().remembers_all());
        let ids: Vec<u32> = std::iter::once(on).chain(others.map(|one| one.id)).collect();
        self.journal.encode(&ids)
    }

    /// Restores the stored branches, and returns whether they could be decoded.
    pub fn bring_back(&mut self, branches: &[u8]) -> bool {
        if branches.is_empty() {
            return true;
        }
        let Ok((name, began, others)) = postcard::from_bytes(branches) else { return false };
        self.timeline.call(name, began);
        self.timeline.bring_back(others);
        true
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
                request_changes: branch.request_changes(),
                last_request_ns: branch.newest().last_external_ns(),
            }
        });
        Some(Event::Timeline {
            branches: branches.collect(),
            on: on.id,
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
