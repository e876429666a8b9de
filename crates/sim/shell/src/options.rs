//! Parses the one-letter options of Unix tools.

use crate::unavailable;

/// A tool's options and operands.
#[derive(Clone, Debug, Default)]
pub struct Options {
    given: Vec<(char, String)>,
    /// The other arguments.
    pub operands: Vec<String>,
}

impl Options {
    /// Parses arguments as `getopt` does. `known` has the letters, each followed by `:` if it takes a value. With `#`,
    /// an argument such as `-5` is the value of `-n`. The error names an option that is not known.
    pub fn parse(tool: &str, arguments: &[String], known: &str) -> Result<Options, String> {
        let (mut options, mut arguments) = (Options::default(), arguments.iter());
        while let Some(argument) = arguments.next() {
            let letters = argument.strip_prefix('-').unwrap_or_default();
            if argument == "--" {
                options.operands.extend(arguments.by_ref().cloned());
            } else if letters.is_empty() {
                options.operands.push(argument.clone());
            } else if known.contains('#') && letters.bytes().all(|byte| byte.is_ascii_digit()) {
                options.given.push(('n', letters.to_owned()));
            } else {
                options.read(letters, known, &mut arguments).map_err(|problem| match problem {
                    Some(letter) => format!("{tool}: option requires an argument -- '{letter}'"),
                    None => unavailable(&format!("{tool} {argument}")),
                })?;
            }
        }
        Ok(options)
    }

    /// The error has the letter whose value is missing, or nothing for an unknown letter.
    fn read(
        &mut self,
        letters: &str,
        known: &str,
        rest: &mut std::slice::Iter<'_, String>,
    ) -> Result<(), Option<char>> {
        for (at, letter) in letters.char_indices() {
            let (_, after) =
                known.split_once(letter).filter(|_| letter.is_ascii_alphanumeric()).ok_or(None)?;
            if after.starts_with(':') {
                let attached = Some(&letters[at + 1..]).filter(|value| !value.is_empty());
                let value =
                    attached.or_else(|| rest.next().map(String::as_str)).ok_or(Some(letter))?;
                self.given.push((letter, value.to_owned()));
                break;
            }
            self.given.push((letter, String::new()));
        }
        Ok(())
    }

    /// Whether an option was given.
    pub fn has(&self, letter: char) -> bool {
        self.value(letter).is_some()
    }

    /// Returns the last value of an option.
    pub fn value(&self, letter: char) -> Option<&str> {
        self.values(letter).last()
    }

    /// Returns all values of an option.
    pub fn values(&self, letter: char) -> impl Iterator<Item = &str> {
        self.given.iter().filter(move |(own, _)| *own == letter).map(|(_, value)| value.as_str())
    }

    /// Returns the value of an option that is a count.
    pub fn count(&self, letter: char) -> Result<Option<usize>, String> {
        self.value(letter)
            .map(|value| value.parse().map_err(|_| format!("invalid number: '{value}'")))
            .transpose()
    }
}
