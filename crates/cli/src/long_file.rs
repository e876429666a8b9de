//! Reads a recording that exceeds the scenario limits, in bounded memory.
//!
//! The file is read twice. The first pass checks every line and collects the outline, so a syntax error is reported
//! before the run starts. The second pass yields the actions.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read as _};
use std::path::{Path, PathBuf};

use sim::scenario::{LINES_MAX, Line, LongReader, Scenario, TEXT_BYTES_MAX};

use crate::failure::Failure;
use crate::scenario_file::warn_of_notice;

/// A long recording whose lines are valid.
pub(crate) struct LongFile {
    path: PathBuf,
    /// All lines except the actions.
    pub(crate) outline: Scenario,
    /// The number of actions. The file may still be growing.
    actions: usize,
}

impl LongFile {
    /// Checks a file. Returns `None` if it is within the scenario limits, or if it is not a regular UTF-8 file.
    pub(crate) fn open(path: &Path) -> Result<Option<LongFile>, Failure> {
        // Reading the file as an ordinary scenario reports any error.
        if !is_long(path).unwrap_or(false) {
            return Ok(None);
        }
        let mut pass = Pass::start(path)?;
        let actions = pass.by_ref().try_fold(0, |count, line| line.map(|_| count + 1))?;
        let outline = pass.reader.finish();
        let outline =
            outline.map_err(|error| Failure::Scenario { path: path.to_owned(), error })?;
        warn_of_notice(path, &outline);
        Ok(Some(LongFile { path: path.to_owned(), outline, actions }))
    }

    /// Reads the actions. It is an error if the file has lost some since it was checked.
    pub(crate) fn actions(&self) -> Result<impl Iterator<Item = Result<Line, Failure>>, Failure> {
        let shortened = || {
            let error = io::Error::other("the file has changed since it was opened");
            Err(Failure::Read { path: self.path.clone(), error })
        };
        Ok(Pass::start(&self.path)?.chain(std::iter::repeat_with(shortened)).take(self.actions))
    }
}

fn is_long(path: &Path) -> io::Result<bool> {
    // Reading from a pipe would consume it.
    if !path.metadata()?.is_file() {
        return Ok(false);
    }
    let mut start = Vec::new();
    File::open(path)?.take(TEXT_BYTES_MAX as u64 + 1).read_to_end(&mut start)?;
    let is_utf16 = start.iter().take(4).any(|byte| [0, 0xff].contains(byte));
    let mut lines = start.split_inclusive(|byte| *byte == b'\n');
    Ok(!is_utf16 && (start.len() > TEXT_BYTES_MAX || lines.nth(LINES_MAX).is_some()))
}

/// Yields the actions of a file, from its start.
struct Pass {
    path: PathBuf,
    file: BufReader<File>,
    reader: LongReader,
    line: Vec<u8>,
    number: usize,
}

impl Pass {
    fn start(path: &Path) -> Result<Pass, Failure> {
        let path = path.to_owned();
        match File::open(&path) {
            Ok(file) => {
                let (file, reader) = (BufReader::new(file), LongReader::default());
                Ok(Pass { path, file, reader, line: Vec::new(), number: 0 })
            }
            Err(error) => Err(Failure::Read { path, error }),
        }
    }

    fn next_action(&mut self) -> Result<Option<Line>, Failure> {
        loop {
            self.number += 1;
            let text = read_line(&mut self.file, &mut self.line, self.number);
            let text = text.map_err(|error| Failure::Read { path: self.path.clone(), error })?;
            if text.is_empty() {
                return Ok(None);
            }
            match self.reader.line(text) {
                Ok(None) => {}
                Ok(action) => return Ok(action),
                Err(error) => return Err(Failure::Scenario { path: self.path.clone(), error }),
            }
        }
    }
}

impl Iterator for Pass {
    type Item = Result<Line, Failure>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_action().transpose()
    }
}

/// Reads a line with its line break. The result is empty at the end of the file.
fn read_line<'a>(
    file: &mut BufReader<File>,
    line: &'a mut Vec<u8>,
    number: usize,
) -> io::Result<&'a str> {
    line.clear();
    if file.take(TEXT_BYTES_MAX as u64 + 1).read_until(b'\n', line)? > TEXT_BYTES_MAX {
        return Err(io::Error::other(format!(
            "line {number} has more than {TEXT_BYTES_MAX} bytes"
        )));
    }
    match std::str::from_utf8(line) {
        Ok(text) => Ok(text),
        // The recording of a killed process may end with a comment that is truncated mid-character.
        Err(error) if error.error_len().is_none() && line.starts_with(b"#") => Ok("#"),
        Err(_) => Err(io::Error::other(format!("line {number} is not valid UTF-8"))),
    }
}
