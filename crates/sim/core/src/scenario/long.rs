//! Reads a recording that exceeds the limits of a [`Scenario`], one line at a time.
//!
//! The caller gets each action and need not keep it. All other lines form the outline, an ordinary scenario with the
//! usual limits. `World::run_long` takes both. Only the CLI uses this module, so its errors are not
//! translated.

use super::error::{ParseError, Problem};
use super::typed::MARK;
use super::{AFTERMATH_NS, LINES_MAX, Line, Reader, Scenario, Statement, TEXT_BYTES_MAX};

/// The maximum number of lines in a recording.
pub const RECORDING_LINES_MAX: u32 = 100_000_000;

/// The state between two lines.
#[derive(Default)]
pub struct LongReader {
    reader: Reader,
    /// The time of the last action.
    last_ns: u64,
    /// The size of the outline.
    lines: usize,
    bytes: usize,
}

impl LongReader {
    /// Parses the next line, as leniently as [`Scenario::read`]. Returns it if it is an action.
    pub fn line(&mut self, text: &str) -> Result<Option<Line>, ParseError> {
        let number = self.reader.number + 1;
        if number > RECORDING_LINES_MAX {
            let expected = format!("at most {RECORDING_LINES_MAX}");
            return Err(Problem::new(1, "too many lines", expected).at_line(number));
        }
        let text = text.trim_end_matches(['\r', '\n']);
        let text = text.strip_prefix(MARK).filter(|_| number == 1).unwrap_or(text);
        self.reader.pasted_line(number, text, true)?;
        let action = self.reader.lines.pop_if(|line| matches!(line.statement, Statement::At(..)));
        match &action {
            Some(Line { statement: Statement::At(at_ns, _), .. }) => self.last_ns = *at_ns,
            Some(_) | None => self.count(text).map_err(|problem| problem.at_line(number))?,
        }
        Ok(action)
    }

    fn count(&mut self, text: &str) -> Result<(), Problem> {
        self.lines += 1;
        self.bytes += text.len() + 1;
        if self.lines > LINES_MAX || self.bytes > TEXT_BYTES_MAX {
            let expected = format!("at most {LINES_MAX} such lines and {TEXT_BYTES_MAX} bytes");
            return Err(Problem::new(1, "too many lines that are not commands", expected));
        }
        Ok(())
    }

    /// Returns the outline. It always has an `end` line, because the default end depends on the actions.
    pub fn finish(self) -> Result<Scenario, ParseError> {
        let (has_end, last_ns) = (self.reader.ended, self.last_ns);
        let mut outline = self.reader.finish()?;
        if !has_end {
            let end_ns = outline.ends_ns().max(last_ns + AFTERMATH_NS);
            outline.lines.push(Line { number: 0, statement: Statement::End(end_ns) });
        }
        Ok(outline)
    }
}
