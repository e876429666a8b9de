//! The notes on a run's steps: their stored form, their moments, and their lines in a scenario.
//!
//! - A step's notes are in the order in which a reader meets them, and none comes after the next step has begun.
//! - A note without a text is still being written. Only the list of steps has it.
//! - A scenario whose remarks are all `step` notes is a run with notes. With any other remark or comment, it is a story.

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use sim::scenario::{
    Cue, Highlight, Line, NODES_MAX, OnStep, PANELS, Remark, Scenario, Statement, TIME_MAX_NS,
    Target, is_translation,
};
use sim::view::{Look, Note, NoteText, Staging};

use super::{Commentary, Step, StepKey, Steps};
use crate::stages::{Preview, Stage};

/// Starts the stored form. Releases up to 0.9 stored one text for each step, and no text has this byte.
const MARK: u8 = 0xff;

/// The notes of one step.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Notes(pub(super) Vec<Note>);

impl Notes {
    /// Returns the notes that have a text.
    pub(super) fn written(&self) -> Option<Notes> {
        self.those(|words| !words.text.is_empty())
    }

    /// Returns some notes. They may come from a link, so each is made valid as a line of a scenario.
    fn those(&self, is_kept: fn(&NoteText) -> bool) -> Option<Notes> {
        let within = |note: &Note| Note {
            look: note.look.clone().filter(is_valid),
            words: note.words.within_limits(),
            ..note.clone()
        };
        let notes = self.0.iter().map(within).filter(|note| is_kept(&note.words));
        Some(Notes(notes.collect())).filter(|notes| !notes.0.is_empty())
    }

    pub(super) fn has_stage(&self) -> bool {
        self.0.iter().any(|note| note.stage.is_some())
    }

    /// Moves each note to the time that its stage has now.
    pub(super) fn follow_stages(&mut self, begins_ns: u64, stages: &Preview) {
        for note in &mut self.0 {
            if let Some(stage) = stage_of(note, begins_ns.saturating_add(note.after_ns), stages) {
                note.after_ns = stage.at_ns.saturating_sub(begins_ns);
            }
        }
    }
}

fn is_valid(Look { panel, node, zoom, .. }: &Look) -> bool {
    PANELS.contains(&panel.as_str())
        && (1..=NODES_MAX).contains(&node.0)
        && zoom.is_none_or(|(from_ns, to_ns)| from_ns.max(to_ns) <= TIME_MAX_NS)
}

impl Serialize for Notes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        postcard::to_vec(&(MARK, &self.0)).expect("plain data encodes").serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Notes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Notes, D::Error> {
        let bytes = Vec::<u8>::deserialize(deserializer)?;
        let notes = if let [MARK, notes @ ..] = &bytes[..] {
            postcard::from_bytes(notes).ok()
        } else {
            let text = String::from_utf8(bytes).ok();
            let words = text.map(|text| NoteText { text, ..NoteText::default() });
            words.map(|words| vec![Note { words, ..Note::default() }])
        };
        notes.map(Notes).ok_or_else(|| de::Error::custom("malformed notes"))
    }
}

/// A note at its place in a run.
#[derive(Clone, Copy, Debug)]
pub struct Placed<'a> {
    /// The position of its step.
    pub step: usize,
    /// Its position among the notes of that step.
    pub nth: usize,
    /// Its time.
    pub at_ns: u64,
    /// The note.
    pub note: &'a Note,
}

impl Placed<'_> {
    /// Finds its stage among its step's stages. An edit or a fault may have taken that stage away.
    pub fn stage<'a>(&self, stages: &'a Preview) -> Option<&'a Stage> {
        stage_of(self.note, self.at_ns, stages)
    }

    /// Whether a reader sees it.
    pub fn is_written(&self) -> bool {
        !self.note.words.text.is_empty()
    }

    fn line(&self) -> Line {
        let Note { stage, look, words, .. } = self.note;
        let highlight = |look: &Look| Highlight {
            panel: look.panel.clone(),
            server: Target::Node(look.node),
            index: look.index,
            write: None,
        };
        let cue = Cue {
            step: Some(stage.map_or(OnStep::Time, OnStep::Stage)),
            look: look.as_ref().map(highlight),
            staging: look.as_ref().map_or_default(Look::staging),
            ..Cue::default()
        };
        Line {
            number: 0,
            statement: Statement::Say(self.at_ns, cue.into(), Remark::of_note(words)),
        }
    }
}

fn stage_of<'a>(note: &Note, at_ns: u64, stages: &'a Preview) -> Option<&'a Stage> {
    let named = stages.all().iter().filter(|stage| Some(stage.view.name) == note.stage);
    named.min_by_key(|stage| stage.at_ns.abs_diff(at_ns))
}

/// A note of a scenario, whose step is not known yet.
pub struct NoteLine {
    /// The number of its line.
    pub number: u32,
    at_ns: u64,
    /// The command above it.
    above: Option<StepKey>,
    note: Note,
}

impl NoteLine {
    /// Whether a scenario has remarks or comments that steps cannot keep.
    pub fn is_story(scenario: &Scenario) -> bool {
        let has_step =
            scenario.lines.iter().any(|line| matches!(line.statement, Statement::At(..)));
        scenario.lines.iter().any(|line| match &line.statement {
            Statement::Say(_, _, Remark::Stage(_))
            | Statement::At(..)
            | Statement::AtEnd(_)
            | Statement::End(_) => false,
            Statement::Say(_, cue, remark) => !has_step || read(cue, remark).is_none(),
            Statement::Comment(text) => !is_translation(text),
        })
    }

    /// Takes the notes out of a scenario, unless it is a story.
    pub fn take_all(scenario: &mut Scenario) -> Vec<NoteLine> {
        let mut notes = Vec::new();
        if NoteLine::is_story(scenario) {
            return notes;
        }
        let mut above = None;
        scenario.lines.retain(|&Line { number, ref statement }| {
            if let Statement::At(at_ns, _) = statement {
                above = Some(key_after(above, *at_ns));
            }
            let Statement::Say(at_ns, cue, remark) = statement else { return true };
            notes.extend(read(cue, remark).map(|note| NoteLine {
                number,
                at_ns: *at_ns,
                above,
                note,
            }));
            false
        });
        notes
    }
}

/// Reads a remark, unless it has more than a [`Note`] can keep.
fn read(cue: &Cue, remark: &Remark) -> Option<Note> {
    let Staging { record, zoom, .. } = cue.staging;
    let look = cue.look.as_ref().and_then(|Highlight { panel, server, index, .. }| {
        let Target::Node(node) = *server else { return None };
        Some(Look { panel: panel.clone(), node, index: *index, record, zoom })
    });
    let stage = if let OnStep::Stage(name) = cue.step? { Some(name) } else { None };
    let note = Note { after_ns: 0, stage, look, words: remark.as_note()? };
    let line = Placed { step: 0, nth: 0, at_ns: 0, note: &note }.line();
    matches!(line.statement, Statement::Say(_, again, _) if *again == *cue).then_some(note)
}

pub(super) fn key_after(above: Option<StepKey>, at_ns: u64) -> StepKey {
    let rank = above.filter(|above| above.at_ns == at_ns).map_or(0, |above| above.rank + 1);
    StepKey { at_ns, rank }
}

impl Steps {
    /// Lists all notes, in the order in which a reader meets them.
    pub fn notes<'a>(&self, commentary: &'a Commentary) -> Vec<Placed<'a>> {
        let mut all = Vec::new();
        for (key, Notes(notes)) in &commentary.notes {
            let Some(step) = self.position(*key) else { continue };
            let Step { begins_ns, until_ns, .. } = self.list[step].0;
            let last_ns = until_ns.map_or(TIME_MAX_NS, |until_ns| until_ns.saturating_sub(1));
            let mut at_ns = begins_ns;
            for (nth, note) in notes.iter().enumerate() {
                at_ns = begins_ns.saturating_add(note.after_ns).min(last_ns).max(at_ns);
                all.push(Placed { step, nth, at_ns, note });
            }
        }
        all
    }

    /// Returns the position of the step that has a line.
    fn position(&self, line: StepKey) -> Option<usize> {
        let first =
            self.list.partition_point(|(step, _)| self.line(step.lines.start).0 < line.at_ns);
        let later = (first..self.count()).find(|index| self.key(*index) > Some(line));
        later.unwrap_or(self.count()).checked_sub(1)
    }

    /// Adds the notes to the scenario of these steps.
    pub fn annotate(&self, commentary: &Commentary, scenario: &mut Scenario) {
        let mut notes = self.notes(commentary).into_iter().filter(Placed::is_written).peekable();
        let mut above = None;
        for line in std::mem::take(&mut scenario.lines) {
            if let Statement::At(at_ns, _) = line.statement {
                above = Some(key_after(above, at_ns));
            }
            let is_before = |note: &Placed<'_>| match line.statement {
                Statement::At(at_ns, _) if at_ns == note.at_ns => {
                    self.key(note.step + 1).is_some_and(|next| above >= Some(next))
                }
                Statement::At(at_ns, _) | Statement::Say(at_ns, ..) => note.at_ns < at_ns,
                Statement::Comment(_) => false,
                Statement::AtEnd(_) | Statement::End(_) => true,
            };
            scenario
                .lines
                .extend(std::iter::from_fn(|| notes.next_if(is_before)).map(|it| it.line()));
            scenario.lines.push(line);
        }
        scenario.lines.extend(notes.map(|note| note.line()));
    }
}

impl Commentary {
    /// Whether any step has a note.
    pub fn has_notes(&self) -> bool {
        !self.notes.is_empty()
    }

    /// Changes the notes of a step.
    pub fn change_notes(
        &mut self,
        steps: &Steps,
        index: usize,
        change: &mut dyn FnMut(&mut Vec<Note>),
    ) {
        let Some(key) = steps.key(index) else { return };
        let mut notes = self.notes.remove(&key).unwrap_or_default();
        change(&mut notes.0);
        if !notes.0.is_empty() {
            self.notes.insert(key, notes);
        }
    }

    /// Forgets the notes that have neither a text nor an answer.
    pub fn drop_empty_notes(&mut self) {
        let is_typed =
            |words: &NoteText| words.answers.iter().chain([&words.text]).any(|it| !it.is_empty());
        let notes =
            self.notes.iter().filter_map(|(key, notes)| Some((*key, notes.those(is_typed)?)));
        self.notes = notes.collect();
    }

    /// Adds a scenario's notes to its steps.
    pub fn add_notes(&mut self, steps: &Steps, lines: Vec<NoteLine>) {
        for NoteLine { at_ns, above, note, .. } in lines {
            let of_line = above.and_then(|above| steps.position(above));
            let next = of_line.map_or(0, |index| index + 1);
            // A task can wait before its first line.
            let waits = steps.get(next).is_some_and(|step| {
                (step.begins_ns..steps.line(step.lines.start).0).contains(&at_ns)
            });
            let index = of_line.filter(|_| !waits).unwrap_or(next);
            let Some(step) = steps.get(index) else { continue };
            let note = Note { after_ns: at_ns.saturating_sub(step.begins_ns), ..note };
            self.change_notes(steps, index, &mut |notes| notes.push(note.clone()));
        }
    }
}
