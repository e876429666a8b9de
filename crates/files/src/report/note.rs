//! What the making of a new directory has done to its content, line by line.

use std::fmt;

use phrase::{Phrase, Text, text};
use serde::{Deserialize, Serialize};

/// One thing to know of a repaired or exported directory. As text, it is the line that the command prints.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    /// What it is about.
    pub kind: NoteKind,
    /// The text after the words of its kind.
    pub text: Phrase,
}

/// What a [`Note`] is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoteKind {
    /// Something that was changed.
    Done,
    /// Something that the source has and the result has not.
    NotKept,
    /// The last change that a server will have.
    Served,
    /// What must be known before a server starts with it.
    Warning,
}

impl NoteKind {
    /// The words before the text, with the space after them.
    pub fn words(self) -> Text {
        match self {
            NoteKind::Done => Text::of(""),
            NoteKind::NotKept => text!("note" => "not kept: "),
            NoteKind::Served => text!("note" => "a server will serve "),
            NoteKind::Warning => text!("note" => "WARNING: "),
        }
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.kind.words(), self.text)
    }
}
