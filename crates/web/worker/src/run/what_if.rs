//! Edits the list of steps. A [change](WhatIf) replays as a seek, so it shows its progress and can be cancelled.
//!
//! The open branch stays as it is until the replay has ended. The result is a new branch, which replaces the result of
//! the change before it, unless the user has acted there since.
//!
//! The journal has the change until its replay ends, so a saved cluster stores it. If the page closes or the user leaves
//! the run before that, the replay starts again when the run next opens.

use phrase::{Phrase, say};
use sim::view::{StepChange, StepsForm};
use sim::world::World;
use sim_tools::steps::{Commentary, Edit, Migration, WhatIf, settings};
use sim_tools::timeline::Wanted;
use web_protocol::{Answer, ConsoleLine, Refusal, RequestId, StepsAct};

use super::mode::{Goal, Mode};
use super::script::Script;
use super::{Reply, Run};

/// The ID of a replay that no request waits for. The page shows its refusal as a notice.
const UNASKED: RequestId = 0;

/// A change that is being replayed, and the console of its run.
pub(super) struct Rerun {
    what_if: WhatIf,
    script: Script,
    lines: Vec<ConsoleLine>,
    /// Whether the form of the changed step stays open.
    keeps_form: bool,
}

impl Rerun {
    pub(super) fn percent(&self) -> u64 {
        self.what_if.percent()
    }

    pub(super) fn world(&self) -> Option<&World> {
        self.what_if.world()
    }

    pub(super) fn free_memory(&mut self) -> bool {
        self.what_if.free_memory()
    }
}

impl Run {
    /// Returns the commentary of the current branch.
    pub fn commentary(&self) -> &Commentary {
        self.journal.commentary(self.branch())
    }

    /// Whether a change is being replayed.
    pub fn is_rerunning(&self) -> bool {
        self.mode.goal().is_some_and(|goal| goal.rerun.is_some())
    }

    /// A lesson has no list of steps, but *Over time* has settings.
    pub(super) fn can_change_settings(&self) -> bool {
        let is_attempt = self.game().is_some() || self.exercise().is_some();
        self.has_list() || self.over_time.is_some() && self.live.is_none() && !is_attempt
    }

    /// Edits the steps that the user has seen in a branch. Returns the reply, unless it waits for a replay.
    pub fn edit_steps(&mut self, id: RequestId, branch: u32, act: StepsAct) -> Option<Reply> {
        self.update_steps();
        // After a change, the same number can be another step, unless the open form names it.
        let is_current = match (&act, &self.form) {
            (StepsAct::Close, _) => true,
            (
                StepsAct::Note(step, _)
                | StepsAct::Change(StepChange::Stage(step, _) | StepChange::Commands(step, _)),
                Some(StepsForm::Step(form)),
            ) => form.step == *step,
            (StepsAct::Change(StepChange::Setting(_)), _) => {
                branch == self.branch() && self.can_change_settings()
            }
            _ => branch == self.branch() && self.has_list(),
        };
        match act {
            _ if !is_current => {
                return Some(refusal(id, say!("The steps have changed meanwhile. Try again.")));
            }
            StepsAct::Change(change) => {
                let keeps_form = self.form.is_some()
                    && matches!(change, StepChange::Commands(..) | StepChange::Stage(..));
                let edit = Edit::new(&self.steps, change);
                let started = edit.and_then(|edit| self.start_rerun(id, edit, keeps_form));
                return started.err().map(|why| refusal(id, why));
            }
            StepsAct::OpenStep(step) => self.open_step_form(step),
            StepsAct::OpenInsert(step) => self.open_form(Some(StepsForm::Insert(step))),
            StepsAct::OpenSettings => {
                self.open_form(Some(StepsForm::Settings(settings(&self.world().spec().initial()))));
            }
            StepsAct::Close => self.form = None,
            StepsAct::Note(step, text) => {
                if !self.is_edited && self.is_original() && !self.is_travelling() {
                    self.run_to_last_stage();
                }
                self.is_edited = true;
                self.journal.commentary_mut(self.branch()).set_note(&self.steps, step, &text);
            }
            StepsAct::Switch => self.open_counterpart(),
        }
        Some((id, Ok(Answer::Done)))
    }

    fn open_form(&mut self, form: Option<StepsForm>) {
        self.pause();
        self.form = form;
    }

    fn open_step_form(&mut self, step: usize) {
        self.open_form(
            self.steps.form(&self.timeline, self.commentary(), step).map(StepsForm::Step),
        );
    }

    /// Starts the replay of a postponed change. Returns the reply if that fails.
    pub fn resume_edit(&mut self) -> Option<Reply> {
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
            self.unanswered.push(refusal(UNASKED, why));
        }
    }

    /// Finds the original outcomes of an edit that an earlier release has saved.
    pub(super) fn migrate_edit(&mut self, out_of_time: &mut dyn FnMut() -> bool) {
        let started = self.migration.take();
        let commentary = self.commentary();
        if !commentary.needs_migration() {
            return;
        }
        let started = started.filter(|migration| migration.is_for(commentary));
        let mut migration = started.unwrap_or_else(|| Box::new(Migration::new(commentary)));
        while !migration.advance() {
            if out_of_time() {
                self.migration = Some(migration);
                return;
            }
        }
        migration.finish(self.journal.commentary_mut(self.branch()));
        self.steps.compare_again();
    }

    fn start_rerun(&mut self, id: RequestId, edit: Edit, keeps_form: bool) -> Result<(), Phrase> {
        let what_if = WhatIf::new(
            (&self.timeline, &self.steps),
            (self.whole_scenario(), self.end_ns),
            self.journal.groups(self.branch()),
            self.commentary(),
            edit.clone(),
        )?;
        self.journal.begin_edit(edit);
        let clock_ns = self.clock_ns();
        self.note_departure();
        let rerun = Some(Box::new(Rerun {
            what_if,
            script: Script::of_edit(),
            lines: Vec::new(),
            keeps_form,
        }));
        self.set_out(Goal { id: Some(id), rerun, ..Goal::at(Wanted::Event(self.shown().event())) });
        self.playhead.move_to(clock_ns);
        Ok(())
    }

    /// Replays a small part of the change, and returns the reply at its end.
    pub(super) fn advance_rerun(&mut self) -> Option<Reply> {
        let Mode::Seeking(goal) = &mut self.mode else { return None };
        let mut rerun = goal.rerun.take()?;
        let is_done = rerun.what_if.advance();
        if let Some(world) = rerun.what_if.world() {
            rerun.lines.extend(rerun.script.news(world));
        }
        if is_done == Ok(false) {
            goal.rerun = Some(rerun);
            return None;
        }
        let id = self.mode.end_seek()?;
        if let Err(why) = is_done {
            return Some(refusal(id, why));
        }
        self.open_rerun(*rerun);
        Some((id, Ok(Answer::Done)))
    }

    fn open_rerun(&mut self, Rerun { what_if, lines, keeps_form, .. }: Rerun) {
        self.timeline.foresee(self.branch(), what_if.unchanged_curves());
        let (timeline, groups, commentary, step) = what_if.finish();
        let shows_curves = self.over_time.is_some() && step.is_none();
        let step = step.unwrap_or(self.next_step().saturating_sub(1));
        let (left, name) = (self.branch(), self.timeline.branch().name.clone());
        let is_replaced = self.steps.all_have_templates(self.commentary());
        // The original keeps the whole of a task that the user has paused.
        for line in self.actions.planned() {
            self.timeline.newest_mut().perform_at(line.at_ns, line.action.clone());
        }
        self.timeline.adopt(timeline);
        let branch = self.branch();
        if is_replaced {
            self.timeline.delete(left);
            self.timeline.rename(branch, name);
            self.journal.remove(left);
        }
        *self.journal.groups_mut(branch) = groups;
        *self.journal.commentary_mut(branch) = commentary;
        for line in lines {
            self.journal.typed(branch, line);
        }
        self.is_edited = true;
        self.leave_branch();
        self.playhead.move_to(self.shown().now_ns());
        if shows_curves {
            return self.run_like_original();
        }
        self.go_to_nearest_step(step);
        if keeps_form {
            self.open_step_form(step);
        }
    }
}

fn refusal(id: RequestId, message: Phrase) -> Reply {
    (id, Err(Refusal::NotPossible { message }))
}
