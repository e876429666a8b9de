//! The output of `repair` or `export`: the new files and a report of what changed.

use std::collections::BTreeMap;

use phrase::{Phrase, Say, say};

use crate::DataFile;
use crate::report::{Note, NoteKind, Proof, Served};

/// A report lists this many findings that differ only in their numbers.
const SIMILAR_MAX: usize = 3;

/// Repaired or exported files, with notes for the user.
#[derive(Debug, Clone, Default)]
pub struct NewFiles {
    /// Paths are relative to the new directory.
    pub files: Vec<DataFile>,
    /// Whether the output is a single snapshot file instead of a directory.
    pub is_snapshot: bool,
    /// The last revision or transaction that a server will serve, if it is known.
    pub served: Option<Served>,
    /// What was changed.
    pub done: Vec<Phrase>,
    /// Data in the source that the new files do not contain.
    pub discarded: Vec<Phrase>,
    /// What the operator must know before starting a server with the files.
    pub warnings: Vec<Phrase>,
    /// The verdict of a repair. An export has none.
    pub proof: Option<Proof>,
}

impl NewFiles {
    /// Returns all notes in display order.
    pub fn notes(&self) -> Vec<Note> {
        let notes = |kind, texts: &[Phrase]| -> Vec<Note> {
            counted(texts).into_iter().map(|text| Note { kind, text }).collect()
        };
        let served = self.served.map(|served| served.say());
        [
            notes(NoteKind::Done, &self.done),
            notes(NoteKind::NotKept, &self.discarded),
            notes(NoteKind::Served, served.as_slice()),
            notes(NoteKind::Warning, &self.warnings),
            notes(
                NoteKind::Warning,
                &self.proof.iter().flat_map(Proof::warnings).cloned().collect::<Vec<_>>(),
            ),
            self.proof.iter().map(Proof::line).collect(),
        ]
        .concat()
    }
}

/// Replaces repeated findings with their number. A finding begins with a file's path, unlike a list of keys.
fn counted(lines: &[Phrase]) -> Vec<Phrase> {
    let mut counts = BTreeMap::new();
    let is_listed = |line: &&Phrase| {
        let count = counts.entry(line.replace(|it: char| it.is_ascii_digit(), "")).or_insert(0);
        *count += usize::from(line.split(' ').next().is_some_and(|word| word.contains('/')));
        *count <= SIMILAR_MAX
    };
    let mut listed: Vec<Phrase> = lines.iter().filter(is_listed).cloned().collect();
    let more = lines.len() - listed.len();
    listed.extend((more > 0).then(|| say!("{more} more like those above; `--json` lists all")));
    listed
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
            discarded: text("entry 9"),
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
