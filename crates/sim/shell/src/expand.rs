//! Turns words into arguments, in bash's order: braces, `~`, variables and substitutions, splitting, file names.

use ordered::Map;

use crate::braces::{self, Piece};
use crate::glob::Field;
use crate::run::{Ran, Runner, Stop};
use crate::syntax::{Part, Word, is_name, is_of_name};
use crate::{TEXT_BYTES_MAX, arithmetic};

/// The most arguments of a command or a loop.
const ARGUMENTS_MAX: usize = 10_000;

impl Runner<'_> {
    /// Expands words into any number of arguments.
    pub(crate) fn arguments(&mut self, words: &[Word]) -> Ran<Vec<String>> {
        let (mut arguments, mut bytes) = (Vec::new(), 0);
        for word in words {
            for pieces in braces::expand(word)? {
                for field in self.fields(&pieces, &mut bytes)? {
                    arguments.extend(field.paths(self.system));
                }
                if arguments.len() > ARGUMENTS_MAX {
                    return Err(Stop::Limit(format!(
                        "a command has more than {ARGUMENTS_MAX} arguments"
                    )));
                }
            }
        }
        Ok(arguments)
    }

    /// Expands one word, and splits the unquoted results at spaces.
    fn fields(&mut self, pieces: &[Piece<'_>], bytes: &mut usize) -> Ran<Vec<Field>> {
        let (mut fields, mut open) = (Vec::new(), None::<Field>);
        for (at, piece) in pieces.iter().enumerate() {
            let (text, is_quoted) = match (piece, pieces.get(1)) {
                (Piece::Text(text), _) => (text.clone(), true),
                (Piece::Part(Part::Sign('~')), None) if at == 0 => (self.variable("HOME")?, true),
                (Piece::Part(Part::Sign('~')), Some(Piece::Part(next)))
                    if at == 0 && is_slash(next) =>
                {
                    (self.variable("HOME")?, true)
                }
                (Piece::Part(part), _) => self.part(part, bytes)?,
            };
            let split = text.split(|letter: char| !is_quoted && letter.is_ascii_whitespace());
            for (index, text) in split.enumerate() {
                fields.extend(open.take_if(|_| index > 0));
                if is_quoted || !text.is_empty() {
                    open.get_or_insert_default().push(text, is_quoted);
                }
            }
        }
        fields.extend(open);
        Ok(fields)
    }

    /// Expands a word without splitting it, as in an assignment.
    pub(crate) fn text(&mut self, word: &Word) -> Ran<String> {
        let (mut text, mut bytes) = (String::new(), 0);
        for (at, part) in word.iter().enumerate() {
            // `export A=~` has the name in the same word.
            let is_start =
                text.is_empty() || at == 1 && text.strip_suffix('=').is_some_and(is_name);
            let is_home = matches!(part, Part::Sign('~'))
                && is_start
                && word.get(at + 1).is_none_or(is_slash);
            text += &if is_home { self.variable("HOME")? } else { self.part(part, &mut bytes)?.0 };
        }
        Ok(text)
    }

    /// Returns a part's text, and whether it stays in one piece.
    fn part(&mut self, part: &Part, bytes: &mut usize) -> Ran<(String, bool)> {
        let (text, is_quoted) = match part {
            Part::Text(text) => (text.clone(), true),
            Part::Sign(sign) => (sign.to_string(), false),
            Part::Variable { name, is_quoted } => (self.variable(name)?, *is_quoted),
            Part::Substitution { list, is_quoted } => {
                (self.substitute(list)?.trim_end_matches('\n').to_owned(), *is_quoted)
            }
            Part::Arithmetic(word) => {
                let text = self.text(word)?;
                let names = text.split(|letter| !is_of_name(letter)).filter(|name| is_name(name));
                let values = names.map(|name| Ok((name, self.variable(name)?)));
                let values: Map<&str, String> = values.collect::<Ran<_>>()?;
                let value = arithmetic::evaluate(&text, &|name| {
                    values.get(name).cloned().unwrap_or_default()
                });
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

    fn variable(&mut self, name: &str) -> Ran<String> {
        let shell = &mut *self.shell;
        Ok(match (name, shell.variables.get(name)) {
            (_, Some((value, _))) => value.clone(),
            ("?", _) => shell.status.to_string(),
            ("!", _) => shell.last_process.map_or_default(|process| process.to_string()),
            // Every session has the same numbers, so that it can be replayed.
            ("RANDOM", _) => {
                shell.random = shell.random.wrapping_mul(1_103_515_245).wrapping_add(1_013_904_223);
                (shell.random >> 16 & 0x7fff).to_string()
            }
            _ if shell.options.contains('u') => {
                return Err(Stop::Limit(format!("{name}: unbound variable")));
            }
            _ => String::new(),
        })
    }
}

fn is_slash(part: &Part) -> bool {
    matches!(part, Part::Text(text) if text.starts_with('/'))
}
