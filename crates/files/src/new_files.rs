//! Files that were made of a directory, repaired or exported, and what became of its content.

use phrase::{Phrase, Say};

use crate::DataFile;
use crate::report::{Note, NoteKind, Served};

/// New files.
#[derive(Debug, Clone, Default)]
pub struct NewFiles {
    /// Paths are relative to the new directory.
    pub files: Vec<DataFile>,
    /// Whether they are a single snapshot file in place of a directory.
    pub is_snapshot: bool,
    /// The last change that a server will have, if it is known.
    pub served: Option<Served>,
    /// What was changed.
    pub done: Vec<Phrase>,
    /// What the source has and they have not.
    pub given_up: Vec<Phrase>,
    /// What must be known before a server starts with them.
    pub warnings: Vec<Phrase>,
}

impl NewFiles {
    /// All that is to be known of them, in the order in which it is read.
    pub fn notes(&self) -> Vec<Note> {
        let notes = |kind, texts: &[Phrase]| -> Vec<Note> {
            texts.iter().map(|text| Note { kind, text: text.clone() }).collect()
        };
        let served = self.served.map(|served| served.say());
        [
            notes(NoteKind::Done, &self.done),
            notes(NoteKind::NotKept, &self.given_up),
            notes(NoteKind::Served, served.as_slice()),
            notes(NoteKind::Warning, &self.warnings),
        ]
        .concat()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn losses_and_warnings_begin_with_the_word_for_them() {
        let text = |text: &str| vec![Phrase::from(text)];
        let new = NewFiles {
            served: Some(Served::Revision(8)),
            done: text("cut"),
            given_up: text("entry 9"),
            warnings: text("keep it apart"),
            ..NewFiles::default()
        };
        let lines: Vec<String> = new.notes().iter().map(Note::to_string).collect();
        let expected = [
            "cut",
            "not kept: entry 9",
            "a server will serve revision 8",
            "WARNING: keep it apart",
        ];
        assert_eq!(lines, expected);
    }
}
