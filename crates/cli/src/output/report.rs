//! Prints data directory reports. A report quotes untrusted names of files, members and users. Each string is escaped
//! before layout, so a line break in a name cannot start a new line.

use ::serve::terminal::escape;
use files::report::{Advice, Finding, Findings, Overview};
use phrase::Phrase;

use super::Output;
use crate::failure::Failure;

impl Output {
    /// Writes the summary of a directory.
    pub(crate) fn overview(&mut self, mut overview: Overview) -> Result<(), Failure> {
        let facts = overview.topics.iter_mut().flat_map(|topic| &mut topic.facts);
        facts.flat_map(|(name, value)| [name, value]).for_each(escape_phrase);
        overview.summary.iter_mut().chain([&mut overview.kind]).for_each(escape_phrase);
        self.lines(&overview.to_string())
    }

    /// Writes the verdict on a directory.
    pub(crate) fn findings(&mut self, mut findings: Findings) -> Result<(), Failure> {
        let Findings { reason, served, advice, damage, lost, warnings, not_checked, .. } =
            &mut findings;
        let found = damage.iter_mut().chain(lost);
        let found = found.flat_map(|Finding { title, place, detail, .. }| [title, place, detail]);
        let advice = advice.iter_mut().flat_map(|Advice { cause, remedy, .. }| [cause, remedy]);
        let others = [reason].into_iter().chain(served).chain(warnings).chain(not_checked);
        found.chain(advice).chain(others).for_each(escape_phrase);
        self.lines(&findings.to_string())
    }
}

fn escape_phrase(phrase: &mut Phrase) {
    *phrase = escape(phrase).into_owned().into();
}
