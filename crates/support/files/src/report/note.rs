//! The lines that `repair` and `export` report about their output.

use std::fmt;

use phrase::{Phrase, Text, text};
use serde::{Deserialize, Serialize};

/// One note about a repaired or exported directory. `Display` gives the line that the CLI prints.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note {
    /// The category, which selects the line's prefix.
    pub kind: NoteKind,
    /// The text after the prefix.
    pub text: Phrase,
}

/// The category of a [`Note`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoteKind {
    /// Something that was changed.
    Done,
    /// Data in the source that the result does not contain.
    NotKept,
    /// The last revision or transaction that a server will serve.
    Served,
    /// What the operator must know before starting a server with the result.
    Warning,
    /// The verdict that the data is right.
    Proved,
    /// The verdict that data is missing.
    Lost,
    /// The verdict that the data may be right or wrong.
    Unproved,
    /// The verdict that the data is not proved, but is intact or matches another copy.
    Confirmed,
}

impl NoteKind {
    /// The line's prefix, including its trailing space.
    pub fn label(self) -> Text {
        match self {
            NoteKind::Done | NoteKind::Confirmed => Text::of(""),
            NoteKind::NotKept => text!("note" => "not kept: "),
            NoteKind::Served => text!("note" => "a server will serve "),
            NoteKind::Warning => text!("note" => "WARNING: "),
            NoteKind::Proved => text!("note" => "Proved: "),
            NoteKind::Lost => text!("note" => "Lost: "),
            NoteKind::Unproved => text!("note" => "Not proved: "),
        }
    }
}

impl fmt::Display for Note {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.kind.label(), self.text)
    }
}
