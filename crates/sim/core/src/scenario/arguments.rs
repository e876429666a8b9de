//! Parses the arguments of a client command like a command-line tool: positional arguments in order, and options
//! anywhere before `--`.

use std::fmt;

use phrase::{Phrase, Text, say, text};

use super::error::Problem;
use super::word::{Word, Words, quoted};

/// The positional arguments and options of a command.
pub(crate) struct Arguments {
    plain: Vec<Word>,
    options: Vec<(String, Option<Word>)>,
    end_column: u32,
}

impl Arguments {
    /// Parses the rest of the line. `flags` take no value. `valued` options take the next word unless they use `=`.
    pub(crate) fn read(
        words: &mut Words,
        flags: &[&str],
        valued: &[&str],
    ) -> Result<Arguments, Problem> {
        let mut plain = Vec::new();
        let mut options = Vec::new();
        let mut only_plain = false;
        while let Some(word) = words.take() {
            if only_plain || !word.text.starts_with('-') || word.text == "-" {
                plain.push(word);
            } else if word.text == "--" {
                only_plain = true;
            } else {
                options.push(read_option(words, &word, flags, valued)?);
            }
        }
        Ok(Arguments { plain, options, end_column: words.column() })
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.options.iter().any(|(option, value)| {
            option == name && value.as_ref().is_none_or(|value| value.text != "false")
        })
    }

    pub(crate) fn value(&self, name: &str) -> Option<&Word> {
        self.options.iter().rev().find(|(option, _)| option == name)?.1.as_ref()
    }

    /// Returns all values of a repeatable option.
    pub(crate) fn values(&self, name: &str) -> impl Iterator<Item = &Word> {
        self.options
            .iter()
            .filter(move |(option, _)| option == name)
            .filter_map(|(_, value)| value.as_ref())
    }

    /// Returns the value of a required option.
    pub(crate) fn required_value(
        &self,
        name: &str,
        what: impl Into<Phrase>,
    ) -> Result<&Word, Problem> {
        let value = self.value(name).filter(|value| !value.text.is_empty());
        value.ok_or_else(|| Problem::new(self.end_column, text!("the line ends too early"), what))
    }

    /// Parses an option as a non-negative integer. The default is 0.
    pub(crate) fn number(&self, name: &str) -> Result<i64, Problem> {
        self.value(name).map_or(Ok(0), natural)
    }

    /// Parses an option as one of the `known` names, ignoring case. The default is the first name.
    pub(crate) fn one_of<T: Copy>(&self, name: &str, known: &[(&str, T)]) -> Result<T, Problem> {
        let Some(word) = self.value(name) else { return Ok(known[0].1) };
        let found = known.iter().find(|(text, _)| text.eq_ignore_ascii_case(&word.text));
        found.map(|(_, value)| *value).ok_or_else(|| {
            let names: Vec<&str> = known.iter().map(|(text, _)| *text).collect();
            let expected = names.iter().filter(|name| !name.is_empty()).copied();
            let expected = expected.collect::<Vec<_>>().join(", ");
            word.problem(text!("problem" => "unknown value"), &expected).suggest(&word.text, names)
        })
    }

    /// Returns a positional argument.
    pub(crate) fn word(&self, index: usize) -> Option<&Word> {
        self.plain.get(index)
    }

    /// Returns a required positional argument.
    pub(crate) fn required(&self, index: usize, what: impl Into<Phrase>) -> Result<&Word, Problem> {
        self.plain
            .get(index)
            .ok_or_else(|| Problem::new(self.end_column, text!("the line ends too early"), what))
    }

    /// Returns all positional arguments. There must be at least `required` and at most `N`.
    pub(crate) fn plain<const N: usize>(
        self,
        required: usize,
        names: [Text; N],
    ) -> Result<[Option<String>; N], Problem> {
        if self.plain.len() < required {
            let expected = names[self.plain.len()];
            return Err(Problem::new(self.end_column, text!("the line ends too early"), expected));
        }
        self.at_most(N)?;
        let mut plain = self.plain.into_iter().map(|word| word.text);
        Ok(std::array::from_fn(|_| plain.next()))
    }

    /// Rejects more than `words` positional arguments.
    pub(crate) fn at_most(&self, words: usize) -> Result<(), Problem> {
        match self.plain.get(words) {
            Some(word) => {
                Err(word.problem(text!("unexpected argument"), text!("the end of the line")))
            }
            None => Ok(()),
        }
    }
}

fn read_option(
    words: &mut Words,
    word: &Word,
    flags: &[&str],
    valued: &[&str],
) -> Result<(String, Option<Word>), Problem> {
    let (name, value) = match word.text.split_once('=') {
        Some((name, _)) => (name.to_owned(), Some(word.key_value("")?.1)),
        None => (word.text.clone(), None),
    };
    if !flags.contains(&name.as_str()) && !valued.contains(&name.as_str()) {
        let all = || flags.iter().chain(valued).copied();
        let expected = all().collect::<Vec<_>>().join(", ");
        let expected =
            if expected.is_empty() { say!("expected" => "no option") } else { expected.into() };
        return Err(word
            .problem(text!("problem" => "unknown option"), &expected)
            .suggest(&name, all()));
    }
    let value = match value {
        None if valued.contains(&name.as_str()) => {
            Some(words.expect(say!("a value for `{name}`"))?)
        }
        value => value,
    };
    Ok((name, value))
}

/// Parses a non-negative integer.
pub(crate) fn natural(word: &Word) -> Result<i64, Problem> {
    let number = word.number_in(0, i64::MAX.unsigned_abs(), text!("expected" => "a number"))?;
    Ok(number.cast_signed())
}

// ---- printing ----

/// Prints ` --name` if the flag is set.
pub(crate) fn flag(f: &mut fmt::Formatter<'_>, name: &str, given: bool) -> fmt::Result {
    if given { write!(f, " {name}") } else { Ok(()) }
}

/// Prints ` --name N` unless the number is 0.
pub(crate) fn number(f: &mut fmt::Formatter<'_>, name: &str, number: i64) -> fmt::Result {
    if number == 0 { Ok(()) } else { write!(f, " {name} {number}") }
}

/// Prints the positional arguments, preceded by `--` if any looks like an option.
pub(crate) fn arguments<'a>(
    f: &mut fmt::Formatter<'_>,
    words: impl IntoIterator<Item = &'a str>,
) -> fmt::Result {
    let words: Vec<&str> = words.into_iter().collect();
    if words.iter().any(|word| word.starts_with('-') && *word != "-") {
        f.write_str(" --")?;
    }
    words.iter().try_for_each(|word| write!(f, " {}", quoted(word)))
}
