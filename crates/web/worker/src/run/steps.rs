//! Keeps the [step](sim_tools::steps) at the displayed time open, and goes from stage to stage across steps.
//!
//! Every step gets its stages here, whether the user has just made it or a scenario replays it. Finding them takes a
//! short replay, so a run that a script drives, or that plays at a fixed speed, passes its steps without them.

use sim::view::{Comparison, Dashed, StepsView};
use sim_tools::stages::{AHEAD_NS_MAX, Preview};
use sim_tools::steps::Step;
use sim_tools::timeline::Wanted;
use web_protocol::{Answer, Move, RequestId};

use super::mode::Mode;
use super::stages::Progress;
use super::{Reply, Run};

/// The step whose stages are known.
pub(super) struct OpenStep {
    pub(super) index: usize,
    pub(super) step: Step,
    pub(super) preview: Preview,
    pub(super) progress: Progress,
    /// Whether it comes from the scenario, and not from what the user has just done.
    pub(super) is_replayed: bool,
}

/// The stage at which a step is entered.
#[derive(Clone, Copy, Debug)]
pub(super) enum Entrance {
    First,
    Last,
}

impl Run {
    pub(super) fn update_steps(&mut self) {
        let groups = self.journal.groups(self.timeline.branch().id);
        self.steps.update(&self.timeline, groups, self.actions.planned());
        self.steps.follow_edits(self.journal.commentary(self.timeline.branch().id));
        let is_changed = |open: &mut Box<OpenStep>| self.steps.get(open.index) != Some(&open.step);
        self.actions.open.take_if(is_changed);
    }

    /// Whether the user sees the list. A story has its own steps, and a live cluster its own time.
    pub(super) fn has_list(&self) -> bool {
        self.has_stages && self.live.is_none() && self.exercise().is_none() && !self.is_told()
    }

    /// Returns the number of steps that have begun at the displayed time.
    pub(super) fn begun(&self) -> usize {
        self.steps.begun(self.shown(), self.clock_ns())
    }

    /// Returns the open step, unless the displayed time is before it.
    pub(super) fn open_step(&self) -> Option<&OpenStep> {
        // If the user acts twice within a turn, the second step begins only after the line of the first.
        let is_due = |open: &OpenStep| !open.is_replayed && !self.timeline.is_earlier();
        self.actions
            .open
            .as_deref()
            .filter(|open| open.step.begins_ns <= self.clock_ns() + 1 || is_due(open))
    }

    /// Returns the position of the step after the displayed one.
    pub(super) fn next_step(&self) -> usize {
        self.open_step().map_or_else(|| self.begun(), |open| open.index + 1)
    }

    /// Finds the stages of a step.
    pub(super) fn narrate(&mut self, index: usize, is_replayed: bool) {
        let preview =
            self.steps.narrate(&self.timeline, index, self.actions.plan_of(index, &self.steps));
        self.actions.open = preview.zip(self.steps.get(index)).map(|(mut preview, step)| {
            preview.set_scope(self.actions.scope);
            let (step, progress) = (step.clone(), Progress::default());
            Box::new(OpenStep { index, step, preview, progress, is_replayed })
        });
        self.actions.count += 1;
    }

    /// Opens the step that the displayed time has reached.
    pub(super) fn follow_step(&mut self) {
        if !(self.has_stages || self.over_time.is_some()) || self.live.is_some() {
            return;
        }
        self.update_steps();
        if self.is_travelling() || !self.has_stages {
            return;
        }
        let begun = self.begun();
        // The open step may be about to run its first line.
        let is_current = self.open_step().is_some_and(|open| open.index + 1 >= begun);
        let is_watched = self.is_auto() || self.is_by_hand && !self.mode.is_playing();
        if !is_current {
            self.actions.open = None;
            if is_watched {
                self.open_near_step();
            }
        }
    }

    /// Opens the last step that has begun, if it is near.
    pub(super) fn open_near_step(&mut self) {
        self.update_steps();
        if let Some(index) = self.begun().checked_sub(1).filter(|index| self.is_near(*index)) {
            self.narrate(index, true);
            self.skip_passed_stages();
        }
    }

    /// Whether a short replay reaches a step, and its stages may still say something about the displayed time.
    fn is_near(&self, index: usize) -> bool {
        let is_near = |step: &Step| {
            let first = self.shown().outcome(step.lines.start);
            let is_resumed = |event| event == self.timeline.branch().resumed();
            let has_run = step.lines.start < self.shown().recorded_count();
            (!has_run || first.is_some_and(|line| !is_resumed(line.event)))
                && self.clock_ns() <= step.begins_ns + AHEAD_NS_MAX
        };
        self.has_list() && self.steps.get(index).is_some_and(is_near)
    }

    /// Closes a step that a seek has left. The last stage of a step can be at the time at which the next one begins.
    pub(super) fn close_step_ahead(&mut self) {
        let begun = self.begun();
        self.actions.open.take_if(|open| open.index >= begun);
    }

    /// Goes to another step or stage, and pauses there.
    pub fn go(&mut self, to: Move) {
        self.follow_step();
        let (next_stage, stages) = self.stage_counts();
        match to {
            Move::Stage(at) => self.go_to_stage(at),
            Move::Step(index) => self.go_to_entrance(index, Entrance::First),
            Move::Next if next_stage < stages => self.go_to_stage(next_stage),
            Move::Next => self.go_to_entrance(self.next_step(), Entrance::First),
            Move::Previous if next_stage > 1 => self.go_to_stage(next_stage - 2),
            Move::Previous => {
                if let Some(index) = self.previous_step() {
                    self.go_to_entrance(index, Entrance::Last);
                }
            }
        }
    }

    /// Returns how many stages of the open step have been reached, and how many it has.
    fn stage_counts(&self) -> (usize, usize) {
        let all = self.open_step().map_or(0, |open| open.preview.stages.len());
        (self.shown_stage().map_or(0, |at| at + 1), all)
    }

    /// Goes to a step of a branch that has just opened, or else to its last step.
    pub(super) fn go_to_nearest_step(&mut self, index: usize) {
        self.update_steps();
        self.go_to_entrance(index.min(self.steps.count().saturating_sub(1)), Entrance::First);
    }

    /// Returns the step whose last stage comes before the displayed step's first.
    fn previous_step(&self) -> Option<usize> {
        let index = self.open_step().map_or_else(|| self.begun(), |open| open.index);
        index.checked_sub(1).filter(|index| self.steps.can_show(&self.timeline, *index))
    }

    /// The way there may be long, so it is a seek, which shows its progress and can be cancelled.
    fn go_to_entrance(&mut self, index: usize, entrance: Entrance) {
        let step = self.steps.get(index).filter(|_| self.steps.can_show(&self.timeline, index));
        let Some(begins_ns) = step.map(|step| step.begins_ns) else { return };
        if self.open_step().is_some_and(|open| open.index == index) {
            return self.enter_open_step(entrance);
        }
        self.form = None;
        let wanted = begins_ns.checked_sub(1).map_or(Wanted::Event(0), Wanted::Time);
        self.look_for(None, wanted);
        if let Mode::Seeking(goal) = &mut self.mode {
            goal.step = Some((index, entrance));
        }
    }

    /// Whether a short seek to a step is under way. Its frames would flash the stages that it passes.
    pub fn is_entering_step(&self) -> bool {
        let is_under_way =
            self.is_rerunning() || self.mode.goal().is_some_and(|goal| goal.step.is_some());
        is_under_way && self.replay_percent().is_none()
    }

    /// Opens a step, once a seek has reached its beginning.
    pub(super) fn enter_step(&mut self, index: usize, entrance: Entrance) {
        self.update_steps();
        self.narrate(index, true);
        self.enter_open_step(entrance);
    }

    fn enter_open_step(&mut self, entrance: Entrance) {
        let stages = self.actions.open.as_ref().map_or(0, |open| open.preview.stages.len());
        self.go_to_stage(match entrance {
            Entrance::First => 0,
            Entrance::Last => stages.saturating_sub(1),
        });
    }

    /// Returns the open step, and the displayed stage's [place](sim_tools::stages::Stage::place), for a link.
    pub(super) fn shown_place(&self) -> Option<(usize, usize)> {
        let open = self.open_step()?;
        Some((open.index, open.preview.stages[self.shown_stage()?].place))
    }

    /// Opens the step of a link, whose run is at its event. The links of earlier releases name no stage.
    pub fn open_linked_step(&mut self, place: Option<(usize, usize)>) {
        self.update_steps();
        let begun = self.begun();
        // The sender may have seen a task's wait begin, but no step beyond the next event.
        let is_next = self.steps.get(begun).is_some_and(|step| !self.is_before(step.begins_ns));
        let is_shown = |index| is_next && index == begun || Some(index) == begun.checked_sub(1);
        let place = place.filter(|(index, _)| is_shown(*index));
        let Some(index) = place.map(|(index, _)| index).or(begun.checked_sub(1)) else { return };
        self.narrate(index, true);
        self.skip_passed_stages();
        if let Some((_, place)) = place {
            self.show_place(place);
        }
    }

    /// Lists the steps from this one on, until another step opens.
    pub fn list_steps(&mut self, first: usize) {
        self.listed = Some((self.actions.count, first));
    }

    pub(super) fn steps_view(&self) -> Option<StepsView> {
        if !self.has_list() {
            return None;
        }
        let (count, next) = (self.steps.count(), self.next_step());
        let chosen = self.listed.filter(|(opened, _)| *opened == self.actions.count);
        // The list moves by a third of its length, so that most steps leave it as it is.
        let third = StepsView::LISTED_MAX / 3;
        let first = chosen.map_or((next / third).saturating_sub(1) * third, |(_, first)| first);
        let first = first.min(count.saturating_sub(StepsView::LISTED_MAX));
        let listed = first..count.min(first + StepsView::LISTED_MAX);
        let (next_stage, stages) = self.stage_counts();
        let commentary = self.commentary();
        let is_known = commentary.is_edit() && !self.is_surveying();
        Some(StepsView {
            count,
            current: next.checked_sub(1),
            rows: self.steps.commented_rows(&self.timeline, commentary, listed.clone()),
            listed,
            has_previous: next_stage > 1 || self.previous_step().is_some(),
            has_next: next_stage < stages || next < count,
            branch: self.branch(),
            title: commentary.title.clone(),
            summary: commentary.summary.clone(),
            can_change: self.world().remembers_all(),
            comparison: self
                .steps
                .comparison(&self.timeline, commentary, is_known)
                .map(|it| Comparison { effect: self.effect(Dashed::Original, None), ..it }),
            counterpart: self.counterpart(),
            form: self.form.clone(),
        })
    }

    /// Asks for all rows. The reply waits until their outcomes are known.
    pub fn ask_for_steps(&mut self, id: RequestId) {
        self.step_requests.push(id);
    }

    /// Whether outcomes of earlier or later steps are still being found.
    pub fn is_surveying(&self) -> bool {
        self.timeline.is_recalling()
            || self.is_looking_ahead()
            || !self.step_requests.is_empty()
            || self.commentary().needs_migration()
    }

    pub(super) fn is_looking_ahead(&self) -> bool {
        let is_wanted = !self.step_requests.is_empty() || self.over_time.is_some();
        (self.has_list() || is_wanted && self.live.is_none())
            && self.actions.planned().is_empty()
            && self.steps.is_looking_ahead(&self.timeline, self.end_ns)
    }

    /// Uses the rest of a turn to find outcomes, and answers the requests for the rows once it has all.
    pub(super) fn survey(&mut self, out_of_time: &mut dyn FnMut() -> bool) -> Vec<Reply> {
        if !self.step_requests.is_empty() {
            self.update_steps();
            while self.timeline.recall() && !out_of_time() {}
        }
        if !self.is_travelling() && self.is_looking_ahead() {
            self.update_steps();
            self.steps.look_ahead(&self.timeline, self.end_ns, out_of_time);
            self.keep_forecast();
        }
        if !self.is_travelling() {
            self.migrate_edit(out_of_time);
        }
        if self.step_requests.is_empty() || self.timeline.is_recalling() || self.is_looking_ahead()
        {
            return Vec::new();
        }
        self.update_steps();
        let rows = Answer::Steps(self.steps.commented_rows(
            &self.timeline,
            self.commentary(),
            0..self.steps.count(),
        ));
        self.step_requests.drain(..).map(|id| (id, Ok(rows.clone()))).collect()
    }
}
