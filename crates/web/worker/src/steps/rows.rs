//! The rows of the list and its forms. The outcomes of later steps come from a forecast, which runs in the time that a
//! turn has left.

use sim::view::{StepChange, StepsForm, StepsView};
use sim_tools::steps::Migration;
use sim_tools::timeline::Curves;
use web_protocol::{Answer, RequestId, StepsAct};

use super::StepList;
use crate::journal::Journal;
use crate::playback::Player;
use crate::reply::Reply;

impl StepList {
    /// Lists the steps from this one on, until another step opens.
    pub(crate) fn list_from(&mut self, first: usize) {
        self.listed = Some((self.opened, first));
    }

    /// Returns the list around the displayed step. It has a comparison once `is_surveyed`.
    pub(crate) fn view(&self, player: &Player, journal: &Journal, is_surveyed: bool) -> StepsView {
        let count = self.steps.count();
        let next = self.next(player);
        let chosen = self.listed.filter(|(opened, _)| *opened == self.opened);
        // The list moves by a third of its length, so that most steps leave it as it is.
        let third = StepsView::LISTED_MAX / 3;
        let first = chosen.map_or((next / third).saturating_sub(1) * third, |(_, first)| first);
        let first = first.min(count.saturating_sub(StepsView::LISTED_MAX));
        let listed = first..count.min(first + StepsView::LISTED_MAX);
        let (reached, stages) = self.stage_counts(player);
        let commentary = journal.commentary(player.branch());
        let is_known = commentary.is_edit() && is_surveyed;
        StepsView {
            count,
            current: next.checked_sub(1),
            rows: self.steps.commented_rows(player.timeline(), commentary, listed.clone()),
            listed,
            has_previous: reached > 1 || self.previous(player).is_some(),
            has_next: reached < stages || next < count,
            branch: player.branch(),
            comparison: self.steps.comparison(player.timeline(), commentary, is_known),
            form: self.form.clone(),
            ..StepsView::default()
        }
    }

    // ---- forms ----

    pub(crate) fn form(&self) -> Option<&StepsForm> {
        self.form.as_ref()
    }

    pub(crate) fn set_form(&mut self, form: Option<StepsForm>) {
        self.form = form;
    }

    /// If an act fills in the form of a step or a note, returns whether that form is open.
    pub(crate) fn fits_form(&self, act: &StepsAct) -> Option<bool> {
        match (&self.form, act) {
            (form, StepsAct::Note(_) | StepsAct::MoveNote(_)) => {
                Some(matches!(form, Some(StepsForm::Note(..))))
            }
            (
                Some(StepsForm::Step(form)),
                StepsAct::Change(StepChange::Stage(step, _) | StepChange::Commands(step, _)),
            ) => Some(form.step == *step),
            _ => None,
        }
    }

    // ---- outcomes ----

    /// Asks for all rows. [`StepList::answer_requests`] returns the reply.
    pub(crate) fn ask_for_rows(&mut self, id: RequestId) {
        self.requests.push(id);
    }

    pub(crate) fn is_asked(&self) -> bool {
        !self.requests.is_empty()
    }

    pub(crate) fn take_requests(&mut self) -> Vec<RequestId> {
        std::mem::take(&mut self.requests)
    }

    /// Whether the forecast has more to find.
    pub(crate) fn is_looking_ahead(&self, player: &Player) -> bool {
        self.planned().is_empty() && self.steps.is_looking_ahead(player.timeline(), player.end().0)
    }

    /// Frees the forecast's memory.
    pub(crate) fn stop_looking_ahead(&mut self) {
        self.steps.stop_looking_ahead();
    }

    /// Runs the forecast on, and returns its curves if they reach further than the branch's.
    pub(crate) fn look_ahead(
        &mut self,
        player: &Player,
        out_of_time: &mut dyn FnMut() -> bool,
    ) -> Option<Curves> {
        self.steps.look_ahead(player.timeline(), player.end().0, out_of_time);
        let furthest = self.steps.furthest(player.timeline());
        (furthest.now_ns() > player.timeline().branch().known_ns()).then(|| Curves::of(furthest))
    }

    /// Answers the requests for all rows.
    pub(crate) fn answer_requests(&mut self, player: &Player, journal: &Journal) -> Vec<Reply> {
        self.update(player, journal);
        let commentary = journal.commentary(player.branch());
        let rows = self.steps.commented_rows(player.timeline(), commentary, 0..self.steps.count());
        self.requests.drain(..).map(|id| (id, Ok(Answer::Steps(rows.clone())))).collect()
    }

    /// Finds the original outcomes of an edit that an earlier release has saved.
    pub(crate) fn migrate_edit(
        &mut self,
        player: &Player,
        journal: &mut Journal,
        out_of_time: &mut dyn FnMut() -> bool,
    ) {
        let started = self.migration.take();
        let commentary = journal.commentary(player.branch());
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
        migration.finish(journal.commentary_mut(player.branch()));
        self.steps.compare_again();
    }
}
