//! Turns words into arguments: replaces variables and substitutions, and splits unquoted results at spaces.

use crate::run::{Ran, Runner, Stop};
use crate::syntax::{Part, Word};
use crate::{TEXT_BYTES_MAX, arithmetic};

/// The most arguments of a command or a loop.
const ARGUMENTS_MAX: usize = 10_000;

impl Runner<'_> {
    /// Expands words into any number of arguments.
    pub(crate) fn arguments(&mut self, words: &[Word]) -> Ran<Vec<String>> {
        let (mut arguments, mut bytes) = (Vec::new(), 0);
        for word in words {
            let mut open: Option<String> = None;
            for part in word {
                let (text, is_quoted) = self.part(part, &mut bytes)?;
                let pieces = text.split(|letter: char| !is_quoted && letter.is_ascii_whitespace());
                for (index, piece) in pieces.enumerate() {
                    arguments.extend(open.take_if(|_| index > 0));
                    if is_quoted || !piece.is_empty() {
                        open.get_or_insert_default().push_str(piece);
                    }
                }
            }
            arguments.extend(open);
            if arguments.len() > ARGUMENTS_MAX {
                return Err(Stop::Limit(format!(
                    "a command has more than {ARGUMENTS_MAX} arguments"
                )));
            }
        }
        Ok(arguments)
    }

    /// Expands a word without splitting it.
    pub(crate) fn text(&mut self, word: &Word) -> Ran<String> {
        let mut bytes = 0;
        word.iter().map(|part| Ok(self.part(part, &mut bytes)?.0)).collect()
    }

    /// Returns a part's text, and whether it stays in one piece.
    fn part(&mut self, part: &Part, bytes: &mut usize) -> Ran<(String, bool)> {
        let (text, is_quoted) = match part {
            Part::Text(text) => (text.clone(), true),
            Part::Variable { name, is_quoted } => (self.variable(name), *is_quoted),
            Part::Substitution { list, is_quoted } => {
                (self.substitute(list)?.trim_end_matches('\n').to_owned(), *is_quoted)
            }
            Part::Arithmetic(word) => {
                let text = self.text(word)?;
                let value = arithmetic::evaluate(&text, &|name| self.variable(name));
                let refused = || {
                    Stop::Limit(
                        "$(( )): only whole numbers with + - * / % are available here".to_owned(),
                    )
                };
                (value.ok_or_else(refused)?.to_string(), true)
            }
        };
        *bytes += text.len();
        if *bytes > TEXT_BYTES_MAX {
            return Err(Stop::too_much("the arguments"));
        }
        Ok((text, is_quoted))
    }

    fn variable(&self, name: &str) -> String {
        match name {
            "?" => self.shell.status.to_string(),
            "!" => self.shell.last_process.map(|process| process.to_string()).unwrap_or_default(),
            _ => self.shell.variables.get(name).map(|(value, _)| value.clone()).unwrap_or_default(),
        }
    }
}
