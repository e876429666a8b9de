//! Writes a run's title and the notes on its steps, and takes a reader from note to note.
//!
//! The journal has them while the run is open. A scenario and a link have them as lines, which the run takes out when
//! it opens, because a world with remarks is a story that ends at the first action.

use sim::scenario::Scenario;
use sim::view::{Heading, Look, Note, NoteText, StepsForm};
use sim_tools::steps::{NoteLine, Steps};

use super::Run;
use crate::playback::Goal;
use crate::position::Time;

impl Run {
    // ---- lines ----

    /// Takes the notes of the scenario that this run has been made from.
    pub(super) fn read_notes(&mut self, notes: Vec<NoteLine>) {
        self.note_lines = notes.iter().map(|note| note.number).collect();
        if !notes.is_empty() {
            self.update_steps();
            self.journal.commentary_mut(self.player.branch()).add_notes(self.list.steps(), notes);
        }
    }

    /// Adds the title, the notes and the stages of the faults to this run's scenario.
    pub(super) fn with_notes(&self, mut scenario: Scenario) -> Scenario {
        // A story and an attempt have their own title and notes.
        if !self.is_narrated() && !self.is_attempt() {
            self.annotate(&mut scenario);
        }
        self.commentary().add_stage_lines(&mut scenario);
        scenario
    }

    fn annotate(&self, scenario: &mut Scenario) {
        let commentary = self.commentary();
        scenario.set_title_and_summary(&commentary.heading);
        if commentary.has_notes() {
            // The list is current only while the page shows it.
            let mut steps = Steps::default();
            steps.update(self.timeline(), self.journal.groups(self.branch()), self.list.planned());
            steps.annotate(commentary, scenario);
        }
    }

    // ---- writing ----

    /// Sets the title and the summary. In a story or an attempt, they are only for its links.
    pub(crate) fn set_heading(&mut self, Heading { title, summary }: &Heading) {
        if !self.is_narrated() && !self.is_attempt() {
            self.is_edited = true;
        }
        self.journal.commentary_mut(self.branch()).heading = Heading::new(title, summary);
    }

    /// Opens or closes a form of the steps.
    pub(super) fn set_form(&mut self, form: Option<StepsForm>) {
        if matches!(self.list.form(), Some(StepsForm::Note(..))) {
            self.journal.commentary_mut(self.player.branch()).drop_empty_notes();
        }
        self.list.set_form(form);
    }

    pub(super) fn add_note(&mut self, step: usize, look: Look) {
        self.pause_after_action();
        self.set_form(None);
        self.place_note(step, Note { look: Some(look), ..Note::default() });
    }

    pub(super) fn open_note(&mut self, step: usize, nth: usize) {
        self.go_to_step_note(step, nth, false);
        self.set_form(Some(StepsForm::Note(step, nth)));
    }

    /// Sets the text of the open form's note.
    pub(super) fn write_note(&mut self, words: &NoteText) {
        self.is_edited = true;
        self.change_open_note(&mut |notes, nth| notes[nth].words = words.within_limits());
    }

    /// Moves the open form's note to the displayed step and moment.
    pub(super) fn move_note(&mut self, look: Look) {
        self.pause_after_action();
        self.is_edited = true;
        let mut moved = None;
        self.change_open_note(&mut |notes, nth| moved = Some(notes.remove(nth)));
        if let Some(note) = moved {
            self.place_note(self.list.current(&self.player), Note { look: Some(look), ..note });
        }
    }

    fn place_note(&mut self, step: usize, note: Note) {
        self.follow_step();
        let commentary = self.journal.commentary_mut(self.player.branch());
        let nth = self.list.place_note(&self.player, commentary, step, note);
        self.list.set_form(Some(StepsForm::Note(step, nth)));
    }

    fn change_open_note(&mut self, change: &mut dyn FnMut(&mut Vec<Note>, usize)) {
        let Some(&StepsForm::Note(step, nth)) = self.list.form() else { return };
        let commentary = self.journal.commentary_mut(self.player.branch());
        commentary.change_notes(self.list.steps(), step, &mut |notes| {
            if nth < notes.len() {
                change(notes, nth);
            }
        });
    }

    // ---- reading ----

    /// Goes to a note of the story or on a step, counted from 1.
    pub(crate) fn go_to_note(&mut self, number: usize, is_animated: bool) {
        if self.is_narrated() {
            return self.steer(|player| player.go_to_note(number, is_animated));
        }
        self.update_steps();
        let notes = self.list.written(self.commentary());
        if let Some(note) = notes.get(number.saturating_sub(1)).or(notes.last()) {
            self.go_to_step_note(note.step, note.nth, is_animated);
        }
    }

    pub(super) fn go_to_step_note(&mut self, step: usize, nth: usize, is_animated: bool) {
        let Some(note) = self.list.find_note(self.commentary(), step, nth) else { return };
        // A stage shows only a part of its nanosecond.
        let time = Time(note.at_ns).minus(note.note.stage.is_some().into());
        self.steer(|player| player.go_to_time(time, Goal::Note(step, nth), is_animated));
    }

    /// Shows a note whose time a seek has reached.
    pub(super) fn show_note(&mut self, step: usize, nth: usize) {
        self.update_steps();
        let commentary = self.journal.commentary(self.player.branch());
        let Some(note) = self.list.find_note(commentary, step, nth) else { return };
        let time = Time(note.at_ns);
        if let Some((event, time, place)) = self.list.open_noted(&self.player, note) {
            self.go_near(event, time);
            self.list.show_place(&self.player, place);
        } else {
            self.player.set_clock(time);
        }
    }

    /// Shows a note, counted from 1, whose event the run has reached. Its time can be later than that event.
    pub(super) fn choose_note(&mut self, number: usize) {
        let notes = self.list.written(self.journal.commentary(self.player.branch()));
        let Some(note) = notes.get(number.wrapping_sub(1)) else { return };
        self.list.set_cursor(note.step, note.nth);
        let time = Time(note.at_ns);
        if time > self.player.clock() && !self.player.has_event_before(time) {
            self.player.set_clock(time);
        }
    }

    /// Returns the note, counted from 1, that is on a line of the scenario, or else the last one before it.
    pub(super) fn note_at_line(&self, line: u32) -> Option<usize> {
        let count = self.note_lines.partition_point(|number| *number <= line);
        (!self.note_lines.is_empty()).then_some(count.max(1))
    }
}
