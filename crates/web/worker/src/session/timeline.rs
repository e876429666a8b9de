//! Sends the page the run's branches and marks when they change, and lists the requests of external clients.

use sim_tools::timeline::{Branch, BranchId, Mark};
use web_protocol::{Answer, BranchView, Event, Timeline};

use super::Session;
use crate::persistence::lacks_room_for_branch;

/// The most commands of a scenario that the timeline shows before they run.
const PLANNED_MAX: usize = 200;
const REQUESTS_LISTED_MAX: usize = 200;

/// A value that changes whenever the UI needs new timeline data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct TimelineVersion {
    on: BranchId,
    branches: usize,
    marks: usize,
    last_mark: Option<u64>,
    request_changes: u64,
}

impl Session {
    fn timeline_version(&self) -> TimelineVersion {
        let on = self.run.timeline().branch();
        TimelineVersion {
            on: on.id,
            branches: self.run.timeline().branches().len(),
            marks: on.marks().len(),
            last_mark: on.marks().last().map(|mark| mark.event),
            request_changes: on.request_changes(),
        }
    }

    pub(super) fn has_timeline_news(&self) -> bool {
        self.sent.timeline != Some(self.timeline_version())
    }

    pub(super) fn send_timeline(&mut self) {
        if self.has_timeline_news() {
            self.sent.timeline = Some(self.timeline_version());
            self.say(Event::Timeline(self.timeline()));
        }
    }

    pub(crate) fn timeline(&self) -> Timeline {
        let timeline = self.run.timeline();
        let planned = if self.run.is_narrated() { 0 } else { PLANNED_MAX };
        let planned = self.run.world().planned_actions().take(planned);
        Timeline {
            branches: timeline.branches().iter().map(|branch| self.describe(branch)).collect(),
            on: self.run.branch(),
            left: self.run.left_branch(),
            is_full: lacks_room_for_branch(timeline),
            marks: self.marks(),
            planned: planned.map(|(at_ns, action)| (at_ns, action.to_string())).collect(),
        }
    }

    fn describe(&self, branch: &Branch) -> BranchView {
        let (newest, newest_ns) = branch.reached();
        BranchView {
            id: branch.id,
            name: branch.name.clone(),
            began: branch.began,
            newest,
            newest_ns,
            actions: branch.actions(),
            is_omitted: self.persistence.omitted_branches().contains(&branch.id),
            request_changes: branch.request_changes(),
            last_request_ns: branch.newest().last_external_ns(),
        }
    }

    /// Returns the run's timeline markers, oldest first.
    pub(crate) fn marks(&self) -> Vec<Mark> {
        self.run.timeline().branch().marks().iter().map(|mark| Mark::clone(mark)).collect()
    }

    /// Lists the latest requests of external clients that contain a text.
    pub(super) fn requests(&self, text: &str, only_hit: bool) -> Answer {
        let words = text.trim().to_ascii_lowercase();
        let all = self.run.timeline().branch().requests().iter().rev();
        let mut found =
            all.filter(|row| (!only_hit || row.is_hit()) && (words.is_empty() || row.says(&words)));
        let listed = found.by_ref().take(REQUESTS_LISTED_MAX);
        let rows: Vec<_> = listed.map(|row| (**row).clone()).collect();
        let count = rows.len() + found.count();
        Answer::Requests(rows, count)
    }
}
