//! The directory viewer's state: the files, the open directory and its last verdict.
//!
//! A repair replaces the directory with the repaired copy, so that only one of them is in memory. Every later query,
//! including a boot, applies to the copy. To return to the source directory, the UI opens it again.

use std::io;

use files::DataFile;
use files::report::{Findings, Verdict};
use phrase::{Phrase, Say as _, say};

use super::boot::boot;
use super::diagnosis::{self, Flip, Repair};
use super::directory::Directory;
use super::opened::OpenError;
use super::rewrite::Rewritten;
use web_protocol::directory::{Diagnosis, DirectoryReply, Question, Repaired, Rewrite, Written};

/// Stores a new file outside the directory viewer, and returns its length.
pub type Save<'a> = &'a mut dyn FnMut(&Rewritten) -> io::Result<u64>;

/// The state of a directory viewer.
#[derive(Debug, Default)]
pub struct Session {
    files: Vec<DataFile>,
    /// `None` if the files contain no directory, or several.
    directory: Option<Directory>,
    /// The findings of the last verdict.
    pub(super) findings: Findings,
    /// The flipped bit that the last verdict starts with.
    flip: Option<Flip>,
    /// Set if the directory is a repaired copy.
    repair: Option<Repair>,
}

impl Session {
    /// Opens the directory among these files. If there are several, they can still be booted together.
    pub fn open(&mut self, name: &str, files: Vec<DataFile>) -> Result<&Directory, OpenError> {
        self.open_announcing(name, files, &|| {})
    }

    /// Opens the files, and calls `on_kubernetes` early if they seem to hold Kubernetes data.
    pub fn open_announcing(
        &mut self,
        name: &str,
        files: Vec<DataFile>,
        on_kubernetes: &dyn Fn(),
    ) -> Result<&Directory, OpenError> {
        self.files.clone_from(&files);
        Ok(self.directory.insert(Directory::announcing(name, files, on_kubernetes)?))
    }

    /// Answers a question.
    pub fn answer(&mut self, question: &Question, save: Save<'_>) -> DirectoryReply {
        self.try_answer(question, save).unwrap_or_else(DirectoryReply::Refused)
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the directory answers all other questions")]
    fn try_answer(
        &mut self,
        question: &Question,
        save: Save<'_>,
    ) -> Result<DirectoryReply, Phrase> {
        Ok(match question {
            Question::Boot if self.directory.is_none() => boot(&self.files),
            Question::Members => DirectoryReply::Diagram(super::members::compare(&self.files)?),
            Question::Verify { release } => {
                DirectoryReply::Verified(Box::new(self.verify(release)?))
            }
            Question::Diagram { finding } => {
                let directory = self.directory.as_ref().ok_or_else(nothing_open)?;
                DirectoryReply::Diagram(diagnosis::picture(directory, &self.findings, *finding))
            }
            Question::Make(rewrite) => self.make(rewrite, save)?,
            _ => self.directory.as_mut().ok_or_else(nothing_open)?.answer(question),
        })
    }

    fn verify(&mut self, release: &str) -> Result<Diagnosis, Phrase> {
        let directory = self.directory.as_mut().ok_or_else(nothing_open)?;
        self.findings = directory.verify(release)?;
        let findings = &self.findings;
        // A copy may have findings that no repair removes, such as a missing log file.
        let is_usable = findings.verdict != Verdict::Refuses;
        if let Some(repair) = self.repair.as_ref().filter(|_| is_usable) {
            return Ok(diagnosis::of_copy(directory, findings, repair));
        }
        let (diagnosis, flip) = diagnosis::of(directory, findings);
        self.flip = flip;
        Ok(diagnosis)
    }

    fn make(&mut self, rewrite: &Rewrite, save: Save<'_>) -> Result<DirectoryReply, Phrase> {
        let made = self.directory.as_ref().ok_or_else(nothing_open)?.rewrite(rewrite)?;
        let bytes = save(&made).map_err(|error| say!("{error}"))?;
        let Rewritten { name, notes, files, folder } = made;
        let mut repaired = None;
        if let Rewrite::Repair { release } = rewrite {
            let copy = self.open(folder.as_ref().unwrap_or(&name), files);
            let description = copy.map_err(|error| error.say())?.description();
            self.repair = Some(Repair::new(&notes, self.flip.take()));
            repaired = Some(Box::new(Repaired { description, diagnosis: self.verify(release)? }));
        }
        Ok(DirectoryReply::Written(Box::new(Written { name, bytes, notes }), repaired))
    }
}

fn nothing_open() -> Phrase {
    say!("nothing is open")
}
