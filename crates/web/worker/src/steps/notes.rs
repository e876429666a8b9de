//! Relates the notes on the steps to the displayed moment, and tells them like a story's notes.
//!
//! Several notes can be at one moment, each with its picture. The one that the user has gone to last is shown.

use std::cmp::Ordering;

use sim::view::{HighlightView, Look, NarrationView, Note};
use sim_tools::stages::AHEAD_NS_MAX;
use sim_tools::steps::{Commentary, Placed};

use super::{OpenStep, StepList};
use crate::playback::Player;
use crate::position::{EventId, Position as _, Time};

/// The note that the user has gone to last: its step, and its position among that step's notes.
pub(super) type Cursor = Option<(usize, usize)>;

/// A time, and the [place](sim_tools::stages::Stage::place) of a stage. A time alone comes after its stages.
type Moment = (Time, usize);
const NO_STAGE: usize = usize::MAX;

impl StepList {
    /// Lists the notes that a reader sees.
    pub(crate) fn written<'a>(&self, commentary: &'a Commentary) -> Vec<Placed<'a>> {
        let mut notes = self.steps.notes(commentary);
        notes.retain(Placed::is_written);
        notes
    }

    pub(crate) fn find_note<'a>(
        &self,
        commentary: &'a Commentary,
        step: usize,
        nth: usize,
    ) -> Option<Placed<'a>> {
        self.steps.notes(commentary).into_iter().find(|it| (it.step, it.nth) == (step, nth))
    }

    pub(crate) fn set_cursor(&mut self, step: usize, nth: usize) {
        self.cursor = Some((step, nth));
    }

    /// Opens a note's step. Returns the event, the time and the place of its stage, if the step has that stage.
    pub(crate) fn open_noted(
        &mut self,
        player: &Player,
        note: Placed<'_>,
    ) -> Option<(EventId, Time, usize)> {
        self.set_cursor(note.step, note.nth);
        let is_near = Time(note.at_ns) <= self.begins(note.step)?.plus(AHEAD_NS_MAX);
        let is_open = self.open.as_ref().is_some_and(|open| open.index == note.step);
        if !is_open && (is_near || note.note.stage.is_some()) {
            self.open_at(player, note.step, None);
        }
        self.skip_passed_stages(player);
        let open = self.open.as_ref().filter(|open| open.index == note.step)?;
        note.stage(&open.preview).map(|stage| (stage.event_id(), stage.time(), stage.place))
    }

    /// Shows a stage of the open step, whose event the run has reached.
    pub(crate) fn show_place(&mut self, player: &Player, place: usize) {
        self.skip_passed_stages(player);
        self.open.iter_mut().for_each(|open| _ = open.show_place(place, player.event()));
    }

    fn moment(&self, player: &Player) -> Moment {
        let open = self.open_step(player);
        let place = open.and_then(OpenStep::chosen).or(self.shown_place(player).map(|it| it.1));
        let stage = open.zip(place).and_then(|(open, place)| open.preview.stage_at(place));
        let stage = stage.filter(|stage| stage.time() == player.clock());
        (player.clock(), stage.map_or(NO_STAGE, |stage| stage.place))
    }

    /// Returns whether a note comes before the displayed moment, at it, or after it.
    fn compare(&self, player: &Player, note: Placed<'_>) -> Ordering {
        let (now, place) = self.moment(player);
        let stage = self.preview(player).and_then(|stages| note.stage(stages));
        note.step.cmp(&self.current(player)).then(match stage {
            _ if note.note.look.is_none() && note.note.after_ns == 0 && self.next(player) > 0 => {
                Ordering::Equal
            }
            Some(stage) => (stage.time(), stage.place).cmp(&(now, place)),
            None => Time(note.at_ns).cmp(&now),
        })
    }

    /// Puts a note of a step at the displayed moment, or at the step's beginning if another step is displayed. Returns
    /// its position among that step's notes.
    pub(crate) fn place_note(
        &mut self,
        player: &Player,
        commentary: &mut Commentary,
        step: usize,
        mut note: Note,
    ) -> usize {
        let is_here = self.next(player) == step + 1;
        let (now, place) = self.moment(player);
        let stage = self.preview(player).and_then(|stages| stages.stage_at(place));
        let begins = self.begins(step).filter(|_| is_here).unwrap_or(now);
        note.after_ns = now.0.saturating_sub(begins.0);
        note.stage = stage.filter(|_| is_here).map(|stage| stage.view.name);
        let is_earlier = |other: &&Placed<'_>| {
            other.step == step && is_here && self.compare(player, **other).is_le()
        };
        let nth = self.steps.notes(commentary).iter().filter(is_earlier).count();
        commentary.change_notes(&self.steps, step, &mut |notes| notes.insert(nth, note.clone()));
        self.set_cursor(step, nth);
        nth
    }

    /// Tells the notes as a story, if there are any.
    pub(crate) fn narration(
        &self,
        player: &Player,
        commentary: &Commentary,
    ) -> Option<NarrationView> {
        let notes = Some(self.written(commentary)).filter(|notes| !notes.is_empty())?;
        let order: Vec<Ordering> = notes.iter().map(|note| self.compare(player, *note)).collect();
        let mut here = (0..notes.len()).filter(|at| order[*at].is_eq());
        let is_chosen = |at: &usize| Some((notes[*at].step, notes[*at].nth)) == self.cursor;
        let shown = here.clone().find(is_chosen).or_else(|| here.next());
        let number = shown.map_or(order.iter().filter(|it| it.is_lt()).count(), |at| at + 1);
        let count = |length: usize| u32::try_from(length).expect("a run has few notes");
        let note = shown.map_or_default(|at| notes[at].note.clone());
        let (answers, right) = note.words.choices();
        Some(NarrationView {
            text: note.words.text,
            number: count(number),
            of: count(notes.len()),
            is_between: shown.is_none(),
            staging: note.look.as_ref().map_or_default(Look::staging),
            look: note.look.map(HighlightView::from),
            answers,
            right,
            ..NarrationView::default()
        })
    }
}
