//! Evaluates the integer expression in `$((…))`: numbers, variables, parentheses, `+`, `-`, `*`, `/` and `%`.

use crate::NESTING_MAX;
use crate::syntax::{is_name, is_of_name};

/// The operators, from the lowest precedence.
const LEVELS: [&str; 2] = ["+-", "*/%"];

/// Returns `None` for other syntax, an overflow or a division by zero. `variable` returns a variable's text.
pub(crate) fn evaluate(text: &str, variable: &dyn Fn(&str) -> String) -> Option<i64> {
    let mut reader = Reader { rest: text, variable };
    reader.operations(0, 0).filter(|_| reader.rest.trim().is_empty())
}

struct Reader<'a> {
    rest: &'a str,
    variable: &'a dyn Fn(&str) -> String,
}

impl Reader<'_> {
    fn sign(&mut self, signs: &str) -> Option<char> {
        self.rest = self.rest.trim_start();
        let sign = self.rest.chars().next().filter(|sign| signs.contains(*sign))?;
        self.rest = &self.rest[1..];
        Some(sign)
    }

    fn operations(&mut self, level: usize, depth: usize) -> Option<i64> {
        let Some(signs) = LEVELS.get(level) else { return self.operand(depth) };
        let mut value = self.operations(level + 1, depth)?;
        while let Some(sign) = self.sign(signs) {
            let apply = match sign {
                '+' => i64::checked_add,
                '-' => i64::checked_sub,
                '*' => i64::checked_mul,
                '/' => i64::checked_div,
                _ => i64::checked_rem,
            };
            value = apply(value, self.operations(level + 1, depth)?)?;
        }
        Some(value)
    }

    fn operand(&mut self, depth: usize) -> Option<i64> {
        match self.sign("(-") {
            // In bash, `--` is a decrement.
            _ if depth > NESTING_MAX || self.rest.starts_with('-') => None,
            Some('-') => self.operand(depth + 1)?.checked_neg(),
            Some(_) => self.operations(0, depth + 1).filter(|_| self.sign(")").is_some()),
            None => {
                let word;
                (word, self.rest) = self.rest.split_at(
                    self.rest.find(|letter| !is_of_name(letter)).unwrap_or(self.rest.len()),
                );
                let text = if is_name(word) { (self.variable)(word) } else { word.to_owned() };
                match text.trim() {
                    "" if is_name(word) => Some(0),
                    // In bash, that is an octal number.
                    text if text.len() > 1 && text.starts_with('0') => None,
                    text => text.parse().ok(),
                }
            }
        }
    }
}
