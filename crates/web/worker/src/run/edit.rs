//! Edits the list of steps. A [change](WhatIf) replays as a seek, so it shows its progress and can be cancelled.
//!
//! The open branch stays as it is until the replay has ended. The result is a new branch, which replaces the result of
//! the change before it, unless the user has acted there since.
//!
//! The journal has the change until its replay ends, so a saved cluster stores it. If the page closes or the user
//! leaves the run before that, the replay starts again when the run next opens.

use phrase::{Phrase, say};
use sim::view::{StepChange, StepsForm};
use sim_tools::steps::{Edit, WhatIf, settings};
use sim_tools::timeline::BranchId;
use web_protocol::{Answer, ConsoleLine, RequestId, StepsAct};

use super::Run;
use crate::console::command_in;
use crate::playback::{Goal, Rerun};
use crate::position::Time;
use crate::reply::{Reply, refusal};

/// The ID of a replay that no request waits for. The page shows its refusal as a notice.
const UNASKED: RequestId = 0;

impl Run {
    /// Whether a change is being replayed.
    pub fn is_rerunning(&self) -> bool {
        self.player.rerun().is_some()
    }

    /// A lesson has no list of steps, but *Over time* has settings.
    pub(super) fn shows_settings(&self) -> bool {
        self.has_list() || self.screen.selection.over_time.is_some() && self.kind.rules().is_listed
    }

    /// Edits the steps that the user has seen in a branch. Returns the reply, unless it waits for a replay.
    pub(crate) fn edit_steps(
        &mut self,
        id: RequestId,
        branch: BranchId,
        act: StepsAct,
    ) -> Option<Reply> {
        self.update_steps();
        let is_setting = matches!(act, StepsAct::Change(StepChange::Setting(_)));
        let is_shown = if is_setting { self.shows_settings() } else { self.has_list() };
        // After a change, the same number can be another step, unless the open form names it.
        let is_current = self.list.fits_form(&act).unwrap_or(branch == self.branch() && is_shown);
        match act {
            StepsAct::Close => self.set_form(None),
            _ if !is_current => {
                return Some(refusal(id, say!("The steps have changed meanwhile. Try again.")));
            }
            StepsAct::Change(change) => {
                let keeps_form = matches!(self.list.form(), Some(StepsForm::Step(_)))
                    && matches!(change, StepChange::Commands(..) | StepChange::Stage(..));
                let edit = Edit::new(self.list.steps(), without_programs(change));
                let started = edit.and_then(|edit| self.start_rerun(id, edit, keeps_form));
                return started.err().map(|why| refusal(id, why));
            }
            StepsAct::OpenStep(step) => self.open_step_form(step),
            StepsAct::OpenInsert(step) => self.open_form(Some(StepsForm::Insert(step))),
            StepsAct::OpenSettings => {
                self.open_form(Some(StepsForm::Settings(settings(&self.world().spec().initial()))));
            }
            StepsAct::AddNote(step, look) => self.add_note(step, look),
            StepsAct::OpenNote(step, nth) => self.open_note(step, nth),
            StepsAct::Note(words) => self.write_note(&words),
            StepsAct::MoveNote(look) => self.move_note(look),
            StepsAct::Switch => self.open_counterpart(),
        }
        Some((id, Ok(Answer::Done)))
    }

    fn open_form(&mut self, form: Option<StepsForm>) {
        self.player.pause();
        self.set_form(form);
    }

    fn open_step_form(&mut self, step: usize) {
        let form = self.list.steps().form(self.timeline(), self.commentary(), step);
        self.open_form(form.map(StepsForm::Step));
    }

    /// Starts the replay of a postponed change. Returns the reply if that fails.
    pub(crate) fn resume_edit(&mut self) -> Option<Reply> {
        let edit = self.journal.take_postponed_edit()?;
        self.update_steps();
        self.start_rerun(UNASKED, edit, false).err().map(|why| refusal(UNASKED, why))
    }

    /// Drops a postponed change that may have stopped the worker, and tells the user.
    pub fn drop_postponed_edit(&mut self) {
        if self.journal.take_postponed_edit().is_some() {
            let why = say!(
                "The last edit was not applied, because the engine stopped during its replay."
            );
            self.refused.push(refusal(UNASKED, why));
        }
    }

    fn start_rerun(&mut self, id: RequestId, edit: Edit, keeps_form: bool) -> Result<(), Phrase> {
        let what_if = WhatIf::new(
            (self.timeline(), self.list.steps()),
            (self.whole_scenario(), self.player.end().0),
            self.journal.groups(self.branch()),
            self.commentary(),
            edit.clone(),
        )?;
        self.journal.begin_edit(edit);
        let goal = Goal::Edit(Box::new(Rerun::new(what_if, keeps_form)));
        self.steer(|player| {
            let clock = player.clock();
            player.start_seek(Some(id), player.event().into(), goal);
            player.set_clock(clock);
        });
        Ok(())
    }

    /// Replays a small part of the change, and returns the reply at its end.
    pub(super) fn advance_rerun(&mut self) -> Option<Reply> {
        let is_done = self.player.rerun_mut()?.advance();
        if is_done == Ok(false) {
            return None;
        }
        let (Some(id), Goal::Edit(rerun)) = self.player.end_seek()? else { return None };
        if let Err(why) = is_done {
            return Some(refusal(id, why));
        }
        self.open_rerun(*rerun);
        Some((id, Ok(Answer::Done)))
    }

    fn open_rerun(&mut self, Rerun { what_if, lines, keeps_form, .. }: Rerun) {
        let left = self.branch();
        let current = self.list.current(&self.player);
        let is_replaced = self.list.steps().all_have_templates(self.commentary());
        let skipped = what_if.skipped_ns().map(|at_ns| self.journal.answered_by(left, Time(at_ns)));
        let timeline = self.player.timeline_mut();
        let name = timeline.branch().name.clone();
        timeline.foresee(left, what_if.unchanged_curves());
        let (edited, groups, commentary, step) = what_if.finish();
        // The original keeps the whole of a task that the user has paused.
        for line in self.list.planned() {
            timeline.newest_mut().perform_at(line.at_ns, line.action.clone());
        }
        timeline.adopt(edited);
        let branch = timeline.branch().id;
        if is_replaced {
            timeline.delete(left);
            timeline.rename(branch, name);
            self.journal.remove(left);
        }
        *self.journal.groups_mut(branch) = groups;
        *self.journal.commentary_mut(branch) = commentary;
        for (line, count) in skipped.into_iter().flatten().chain(lines).zip(1..) {
            self.journal.typed(branch, ConsoleLine { id: RequestId::MAX - count, ..line });
        }
        self.is_edited = true;
        self.leave_branch();
        self.player.reset_clock();
        if self.screen.selection.over_time.is_some() && step.is_none() {
            return self.run_like_original();
        }
        let step = step.unwrap_or(current);
        self.go_to_nearest_step(step);
        if keeps_form {
            self.open_step_form(step);
        }
    }
}

/// A form takes a client's command line, such as `etcdctl put a 1`, as the command in it.
fn without_programs(mut change: StepChange) -> StepChange {
    let texts = match &mut change {
        StepChange::Insert(_, text) => std::slice::from_mut(text),
        StepChange::Commands(_, texts) => texts,
        StepChange::Stage(..)
        | StepChange::LeaveOut(_)
        | StepChange::PutBack(_)
        | StepChange::Setting(_) => &mut [],
    };
    for text in texts {
        *text = command_in(text).to_owned();
    }
    change
}
