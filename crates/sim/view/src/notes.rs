//! What an author adds to a run: its title, and notes on its steps.
//!
//! Saved clusters store a [`Note`] with postcard, so its fields must stay.

use serde::{Deserialize, Serialize};

use crate::{HighlightView, Node, StageName, Staging};

/// A run's title, and its author's sentence about the whole run. Either can be empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heading {
    /// A name for the run.
    pub title: String,
    /// What a reader should look at.
    pub summary: String,
}

impl Heading {
    /// The most characters in a title.
    pub const TITLE_MAX: usize = 80;

    /// Makes each text one line within its limit.
    pub fn new(title: &str, summary: &str) -> Heading {
        Heading {
            title: one_line(title, Heading::TITLE_MAX),
            summary: one_line(summary, NoteText::CHARS_MAX),
        }
    }
}

/// A note on a step, with the moment and the picture that its author saw.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    /// Its time since the beginning of the step.
    pub after_ns: u64,
    /// Its stage, which it follows when an edit changes the times. Without one, the time decides.
    pub stage: Option<StageName>,
    /// Its picture. The notes of releases up to 0.9 have none, and are about their whole step.
    pub look: Option<Look>,
    /// What it says.
    pub words: NoteText,
}

/// A picture of the web app.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Look {
    /// The panel or the view, as `look` names it in a scenario.
    pub panel: String,
    /// The selected server.
    pub node: Node,
    /// The selected entry, page or snapshot.
    pub index: Option<u64>,
    /// See [`Staging::record`].
    pub record: Option<(u64, u64)>,
    /// See [`Staging::zoom`].
    pub zoom: Option<(u64, u64)>,
}

impl Look {
    /// Returns the clauses that it needs beside `look`.
    pub fn staging(&self) -> Staging {
        Staging { record: self.record, zoom: self.zoom, ..Staging::default() }
    }
}

impl From<Look> for HighlightView {
    fn from(Look { panel, node, index, .. }: Look) -> HighlightView {
        HighlightView { panel, node, index, holders: Vec::new(), key: None }
    }
}

/// A sentence, or a question with its answers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NoteText {
    /// The sentence or the question. A note without one is not shown.
    pub text: String,
    /// The answers as they are typed, so some may be empty or equal.
    pub answers: Vec<String>,
    /// The position of the right answer.
    pub right: Option<usize>,
}

impl NoteText {
    /// The most characters in a note or an answer.
    pub const CHARS_MAX: usize = 280;
    /// The most answers to a question.
    pub const ANSWERS_MAX: usize = 6;

    /// Makes each text one line within the limit.
    #[must_use]
    pub fn within_limits(&self) -> NoteText {
        let line = |text: &String| one_line(text, NoteText::CHARS_MAX);
        let answers = self.answers.iter().take(NoteText::ANSWERS_MAX).map(line).collect();
        NoteText { text: line(&self.text), answers, right: self.right }
    }

    /// Returns the distinct answers, and the position of the right one. With fewer than two, it is no question.
    pub fn choices(&self) -> (Vec<String>, Option<usize>) {
        let mut distinct: Vec<String> = Vec::new();
        for answer in &self.answers {
            if !answer.is_empty() && !distinct.contains(answer) {
                distinct.push(answer.clone());
            }
        }
        if distinct.len() < 2 {
            return (Vec::new(), None);
        }
        let right = self.right.and_then(|at| self.answers.get(at));
        let right = distinct.iter().position(|answer| Some(answer) == right);
        (distinct, right)
    }
}

/// Makes a text one line of at most this many characters.
pub fn one_line(text: &str, chars_max: usize) -> String {
    let letters = text.trim().chars().take(chars_max);
    let line: String = letters.map(|it| if it.is_control() { ' ' } else { it }).collect();
    line.trim().to_owned()
}
