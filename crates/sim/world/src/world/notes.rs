//! Reads a scenario's comments and remarks into the notes of its story. A comment takes the time of the line after it.

use crate::scenario::{
    Action, Condition, Cue, Highlight, Line, Question, Remark, Runs, Scenario, Statement,
    is_translation,
};
use crate::view::{Staging, TryView};

/// When a note is due.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Due {
    #[default]
    AtItsTime,
    /// A nanosecond after its time, because it follows actions of that time.
    AfterActions,
    WhenMet,
    Then,
}

/// One sentence or question of a story.
#[derive(Clone, Debug, Default)]
pub(super) struct Note {
    pub(super) at_ns: u64,
    pub(super) due: Due,
    /// For a `then` note, these are the conditions of the note before it.
    pub(super) when: Vec<Condition>,
    pub(super) look: Option<Highlight>,
    pub(super) staging: Staging,
    /// The text to show on the way to this note, and the time from which it applies.
    pub(super) meanwhile: Option<(u64, String)>,
    pub(super) text: String,
    pub(super) question: Option<Question>,
    /// The reason for each answer to the question.
    pub(super) reasons: Vec<String>,
    pub(super) task: Option<TryView>,
    /// Whether only the run with the injected bug has this note.
    pub(super) is_of_bug: bool,
    /// The line numbers of its remarks.
    pub(super) lines: Vec<u32>,
}

impl Note {
    fn is_timed(&self) -> bool {
        matches!(self.due, Due::AtItsTime | Due::AfterActions)
    }

    fn explain(&mut self, answer: &str, reason: &str) {
        let answers = self.question.iter().flat_map(|question| &question.answers);
        self.reasons.resize(answers.clone().count(), String::new());
        for (_, own) in answers.zip(&mut self.reasons).filter(|(own, _)| *own == answer) {
            reason.clone_into(own);
        }
    }

    fn say(&mut self, text: &str) {
        if !self.text.is_empty() && !text.is_empty() {
            self.text.push(' ');
        }
        self.text.push_str(text);
    }
}

/// Collects notes from a scenario's lines.
#[derive(Default)]
struct Reader {
    has_bug: bool,
    notes: Vec<Note>,
    lines: Vec<(u64, Line)>,
    /// Comments that will take the time of the next line.
    comments: Vec<Line>,
    meanwhile: Option<(u64, String)>,
    /// The time of the last action so far.
    acted_ns: Option<u64>,
    /// Whether the last note or question belongs to the other version of the story.
    is_skipping: bool,
}

impl Reader {
    /// Returns the note at this time, creating it if needed. Remarks at the same time share a note.
    fn timed(&mut self, at_ns: u64) -> &mut Note {
        let is_new = self.notes.last().is_none_or(|last| !last.is_timed() || last.at_ns != at_ns);
        if is_new {
            let due = if self.acted_ns == Some(at_ns) { Due::AfterActions } else { Due::AtItsTime };
            return self.push(at_ns, due, Vec::new());
        }
        self.notes.last_mut().expect("there is one now")
    }

    fn push(&mut self, at_ns: u64, due: Due, when: Vec<Condition>) -> &mut Note {
        let meanwhile = self.meanwhile.take();
        self.notes.push(Note { at_ns, due, when, meanwhile, ..Note::default() });
        self.notes.last_mut().expect("there is one now")
    }

    /// Assigns a time to the pending comments.
    fn comment(&mut self, at_ns: u64) {
        for line in std::mem::take(&mut self.comments) {
            if let Statement::Comment(text) = &line.statement
                && !is_translation(text)
            {
                self.timed(at_ns).say(text.trim());
            }
            self.lines.push((at_ns, line));
        }
    }

    fn remark(&mut self, line: u32, at_ns: u64, cue: Cue, remark: &Remark) {
        let Cue { runs, when, is_then, step, look, staging } = cue;
        let is_included = runs.include(self.has_bug);
        if matches!(remark, Remark::Note(_) | Remark::Ask(_)) {
            self.is_skipping = !is_included;
        }
        if !is_included {
            return;
        }
        let (text, question) = match remark {
            Remark::Note(text) => (text, None),
            Remark::Ask(question) => (&question.text, Some(question.clone())),
            Remark::Meanwhile(text) => {
                self.meanwhile = Some((at_ns, text.clone()));
                return;
            }
            Remark::Stage(_) => return,
            Remark::Try(task) => {
                return self
                    .notes
                    .last_mut()
                    .into_iter()
                    .for_each(|note| note.task = Some(task.clone()));
            }
            Remark::Reason(answer, reason) => {
                let asking = self.notes.last_mut().filter(|_| !self.is_skipping);
                return asking.into_iter().for_each(|note| note.explain(answer, reason));
            }
        };
        // Each note on a command has its own picture, also if several have one time.
        let follows = |before: &&Note| is_then || step.is_some() && before.at_ns == at_ns;
        let note = match self.notes.last().filter(follows) {
            Some(before) => self.push(before.at_ns, Due::Then, before.when.clone()),
            None if when.is_empty() => self.timed(at_ns),
            None => self.push(at_ns, Due::WhenMet, when),
        };
        if staging != Staging::default() {
            note.staging = staging;
        }
        note.say(text);
        note.is_of_bug |= runs == Runs::Broken;
        note.look = look.or(note.look.take());
        note.question = question.or(note.question.take());
        note.lines.push(line);
    }
}

/// Returns a scenario's notes, and the lines of its narration, each with its time.
pub(super) fn read(scenario: &Scenario) -> (Vec<Note>, Vec<(u64, Line)>) {
    let mut reader =
        Reader { has_bug: scenario.lines.iter().any(Line::is_bug), ..Reader::default() };
    for line in &scenario.lines {
        match &line.statement {
            Statement::Comment(_) => reader.comments.push(line.clone()),
            Statement::Say(at_ns, cue, remark) => {
                reader.comment(*at_ns);
                reader.remark(line.number, *at_ns, Cue::clone(cue), remark);
                reader.lines.push((*at_ns, line.clone()));
            }
            Statement::At(at_ns, action) => {
                reader.comment(*at_ns);
                if !matches!(action, Action::Expect(_) | Action::Bug(_)) {
                    reader.acted_ns = Some(*at_ns);
                }
            }
            Statement::End(at_ns) => reader.comment(*at_ns),
            Statement::AtEnd(_) => reader.comment(scenario.ends_ns()),
        }
    }
    reader.comment(scenario.ends_ns());
    // A story ends at its last conditional note, unless that note asks a question.
    let has_end = |last: &Note| !last.is_timed() && last.question.is_none();
    if reader.notes.last().is_some_and(|last| !has_end(last)) {
        reader.timed(scenario.ends_ns());
    }
    (reader.notes, reader.lines)
}
