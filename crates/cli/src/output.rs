//! Writes text and JSON to standard output. Every command prints through [`Output`].
//!
//! - Text is escaped ([`serve::terminal`]), so data cannot control a terminal or forge a line. Only [`Output::bytes`]
//!   and [`Output::raw`] write data unchanged, and only if standard output is not a terminal.
//! - A closed pipe is not an error. The rest of the output is dropped, and the command still returns its exit code. Any
//!   other write error, such as a full disk, is a [`Failure`].

mod json;
mod report;
mod table;

use std::fmt::Write as _;
use std::io::{self, BufWriter, ErrorKind, IsTerminal as _, StdoutLock, Write};

use ::serve::terminal::escape;
use serde::Serialize;

pub(crate) use self::json::write_json;
use crate::failure::Failure;
pub(crate) use ::serve::terminal::{log, warn};

/// Where a command writes its result.
pub(crate) struct Output {
    writer: BufWriter<Pipe>,
    is_terminal: bool,
}

impl Output {
    /// Locks standard output.
    pub(crate) fn new() -> Output {
        let stdout = io::stdout().lock();
        let is_terminal = stdout.is_terminal();
        Output { writer: BufWriter::new(Pipe { stdout, is_closed: false }), is_terminal }
    }

    /// Whether the reader has closed the pipe. A command may then stop early if its exit code is already known.
    pub(crate) fn is_closed(&self) -> bool {
        self.writer.get_ref().is_closed
    }

    /// Writes exactly one line: a line break in it is escaped.
    pub(crate) fn line(&mut self, line: &str) -> Result<(), Failure> {
        self.text(line)?;
        self.write(b"\n")
    }

    /// Writes several lines. Data in them must have no line breaks.
    pub(crate) fn lines(&mut self, lines: &str) -> Result<(), Failure> {
        lines.split('\n').try_for_each(|line| self.line(line))
    }

    /// Writes a part of a line.
    pub(crate) fn text(&mut self, text: &str) -> Result<(), Failure> {
        self.write(escape(text).as_bytes())
    }

    /// Writes data and a line break. A terminal gets one escaped line.
    pub(crate) fn bytes(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        if self.is_terminal {
            return self.line(&printable(bytes));
        }
        self.write(bytes)?;
        self.write(b"\n")
    }

    /// Writes data that is the whole output. A terminal gets it escaped, except for its line breaks.
    pub(crate) fn raw(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        if !self.is_terminal {
            return self.write(bytes);
        }
        let lines: Vec<String> = bytes.split(|byte| *byte == b'\n').map(printable).collect();
        self.write(lines.join("\n").as_bytes())
    }

    /// Like [`Output::raw`], with a line break at the end.
    pub(crate) fn raw_line(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.raw(bytes)?;
        self.write(b"\n")
    }

    /// Writes one line of JSON.
    pub(crate) fn json(&mut self, value: &impl Serialize) -> Result<(), Failure> {
        self.part(value)?;
        self.write(b"\n")
    }

    /// Writes JSON inside a line.
    pub(crate) fn part(&mut self, value: &impl Serialize) -> Result<(), Failure> {
        write_json(&mut self.writer, value).map_err(Failure::Output)
    }

    /// Flushes the buffer.
    pub(crate) fn finish(mut self) -> Result<(), Failure> {
        self.writer.flush().map_err(Failure::Output)
    }

    fn write(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        self.writer.write_all(bytes).map_err(Failure::Output)
    }
}

/// Prints a command's whole output with [`Output::raw`].
pub(crate) fn print_raw(bytes: &[u8]) -> Result<(), Failure> {
    let mut output = Output::new();
    output.raw(bytes)?;
    output.finish()
}

/// Replaces the progress line on standard error, which must be a terminal. An empty text removes the line.
pub(crate) fn progress(text: &str) {
    // A failure to show progress does not affect the result.
    let _ = write!(io::stderr(), "\r{text}\x1b[K");
}

/// Returns bytes as one escaped line. Bytes that are not UTF-8 become `\xNN`.
fn printable(bytes: &[u8]) -> String {
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        text.push_str(&escape(chunk.valid()));
        for byte in chunk.invalid() {
            write!(text, "\\x{byte:02x}").expect("writing to a string cannot fail");
        }
    }
    text
}

/// Standard output that discards all writes after the pipe is closed.
struct Pipe {
    stdout: StdoutLock<'static>,
    is_closed: bool,
}

impl Pipe {
    fn unless_closed<T>(
        &mut self,
        dropped: T,
        write: impl FnOnce(&mut StdoutLock<'static>) -> io::Result<T>,
    ) -> io::Result<T> {
        if !self.is_closed {
            match write(&mut self.stdout) {
                Err(error) if error.kind() == ErrorKind::BrokenPipe => self.is_closed = true,
                result => return result,
            }
        }
        Ok(dropped)
    }
}

impl Write for Pipe {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.unless_closed(bytes.len(), |stdout| stdout.write(bytes))
    }

    fn flush(&mut self) -> io::Result<()> {
        self.unless_closed((), Write::flush)
    }
}

#[cfg(test)]
mod tests {
    use super::printable;

    #[test]
    fn bytes_for_a_terminal_are_one_printable_line() {
        // 0x9b starts an escape sequence in a terminal that does not use UTF-8.
        assert_eq!(printable(b"a\n\x1b[2J\x9b\xff\xc3\xa9"), r"a\n\u{1b}[2J\x9b\xffé");
    }
}
