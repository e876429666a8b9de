//! Reads command lines from standard input. A command may continue over several lines.

use std::io::{self, BufRead as _, Write as _};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use terminal::{LINE_BYTES_MAX, normalized, split_line, without_prompt};

use crate::failure::Failure;

pub(super) struct Input {
    /// Whole lines that have not run yet.
    text: String,
    /// The beginning of the next line.
    partial: Vec<u8>,
    has_ended: bool,
    /// Set by Ctrl-C at a terminal.
    is_interrupted: Option<Arc<AtomicBool>>,
}

fn failed(error: io::Error) -> Failure {
    Failure::Read { path: "standard input".into(), error }
}

impl Input {
    pub(super) fn new(is_interactive: bool) -> Result<Input, Failure> {
        let is_interrupted = is_interactive.then(Arc::<AtomicBool>::default);
        if let Some(flag) = &is_interrupted {
            // The next command ends a program that is still running, so Ctrl-C only has to spare the attempt.
            signal_hook::flag::register(signal_hook::consts::SIGINT, Arc::clone(flag))
                .map_err(failed)?;
        }
        Ok(Input { text: String::new(), partial: Vec::new(), has_ended: false, is_interrupted })
    }

    /// Returns the next command line, or `None` at the end of the input.
    pub(super) fn next_line(&mut self) -> Result<Option<String>, Failure> {
        loop {
            if let Some((line, rest)) = split_line(&self.text) {
                let line = line.to_owned();
                self.text.drain(..self.text.len() - rest.len());
                return Ok(Some(line));
            }
            self.text.drain(..self.text.len() - without_prompt(&self.text).len());
            if self.has_ended || self.text.len() + self.partial.len() > LINE_BYTES_MAX + 1 {
                // The shell reports what is wrong with it.
                let rest = std::mem::take(&mut self.text) + &String::from_utf8_lossy(&self.partial);
                self.partial.clear();
                return Ok(Some(rest.trim_end().to_owned()).filter(|rest| !rest.is_empty()));
            }
            self.read()?;
        }
    }

    /// Drops the commands that were entered together with the last one.
    pub(super) fn discard(&mut self) {
        self.text.clear();
    }

    /// Reads what is available, so that a long command is parsed once per block and not once per line.
    fn read(&mut self) -> Result<(), Failure> {
        if self.is_interrupted.is_some() {
            // A failure to show the prompt does not affect the result.
            let _ = write!(io::stderr(), "{} ", if self.text.is_empty() { '$' } else { '>' });
        }
        let mut stdin = io::stdin().lock();
        let block = stdin.fill_buf().map_err(failed)?;
        let length = block.len();
        self.partial.extend(block);
        stdin.consume(length);
        self.has_ended = length == 0;
        if self.is_interrupted.as_ref().is_some_and(|flag| flag.swap(false, Ordering::Relaxed)) {
            self.discard();
        }
        // A carriage return at the end may be half of a line break.
        let known = self.partial.strip_suffix(b"\r").unwrap_or(&self.partial);
        let whole = known.iter().rposition(|byte| b"\n\r".contains(byte)).map_or(0, |at| at + 1);
        let lines =
            self.partial.drain(..if self.has_ended { self.partial.len() } else { whole }).collect();
        let lines = String::from_utf8(lines).map_err(|error| failed(io::Error::other(error)))?;
        self.text += &normalized(&lines);
        Ok(())
    }
}
