//! Scenario parse errors, with their location and spelling suggestions.

use phrase::{Phrase, Say, say, text};
use serde::{Deserialize, Serialize};

/// A parse error: the location, the problem, and what was expected.
#[derive(Clone, Debug, PartialEq, Eq, Say, Serialize, Deserialize)]
#[say("line {line}, column {column}: {message}", message = self.message())]
pub struct ParseError {
    /// Line number, from 1.
    pub line: u32,
    /// Column of the offending word in characters, from 1.
    pub column: u32,
    /// The problem as a short phrase, such as ``unknown command `crsh` ``.
    pub problem: Phrase,
    /// What is valid at this position.
    pub expected: Phrase,
    /// Known words that resemble the offending word, best first.
    pub suggestions: Vec<String>,
}

impl ParseError {
    /// Returns the message without the location, for callers that show the location separately.
    pub fn message(&self) -> Phrase {
        let expected =
            (!self.expected.is_empty()).then(|| say!("syntax" => "expected {}", self.expected));
        let suggested = match self.suggestions.as_slice() {
            [] => None,
            [one] => Some(say!("did you mean `{one}`?")),
            [first, second, ..] => Some(say!("did you mean `{first}` or `{second}`?")),
        };
        let clauses = [Some(&self.problem), expected.as_ref(), suggested.as_ref()];
        Phrase::join(clauses.into_iter().flatten(), text!("; "))
    }
}

impl std::error::Error for ParseError {}

/// A [`ParseError`] before its line number is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    pub(crate) column: u32,
    pub(crate) what: Phrase,
    pub(crate) expected: Phrase,
    pub(crate) suggestions: Vec<String>,
}

impl Problem {
    pub(crate) fn new(column: u32, what: impl Into<Phrase>, expected: impl Into<Phrase>) -> Self {
        Problem { column, what: what.into(), expected: expected.into(), suggestions: Vec::new() }
    }

    /// Adds the known words that most resemble `word` as suggestions.
    pub(crate) fn suggest<'a>(
        mut self,
        word: &str,
        known: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        self.suggestions = nearest(word, &mut known.into_iter());
        self
    }

    pub(crate) fn at_line(self, line: u32) -> ParseError {
        let Problem { column, what, expected, suggestions } = self;
        ParseError { line, column, problem: what, expected, suggestions }
    }
}

/// Returns at most two known words close to `word`. The allowed edit distance is a third of its length, at least 2, and
/// less than its full length. Not generic, to avoid a copy per iterator type.
fn nearest(word: &str, known: &mut dyn Iterator<Item = &str>) -> Vec<String> {
    let word: String = word.chars().take(64).collect();
    let length = word.chars().count();
    let reach = (length / 3).max(2).min(length.saturating_sub(1));
    let mut scored: Vec<(usize, &str)> = known
        .map(|candidate| {
            let prefix = word.len() > 2
                && (candidate.starts_with(&word)
                    || candidate.len() > 2 && word.starts_with(candidate));
            (if prefix { 0 } else { strsim::levenshtein(&word, candidate) }, candidate)
        })
        .filter(|(distance, _)| *distance <= reach)
        .collect();
    ordered::sort_by_key(&mut scored, |row| *row);
    scored.dedup();
    scored.into_iter().take(2).map(|(_, candidate)| candidate.to_owned()).collect()
}
