//! What a command prints, and how it ends.

/// One of a program's two outputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stream {
    /// The standard output.
    Out,
    /// The standard error.
    Error,
}

/// Where an output goes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sink {
    /// To the terminal, as this stream.
    Terminal(Stream),
    /// To the next command or to a substitution: the buffer with this number.
    Pipe(usize),
    /// To the end of this file.
    File(String),
    /// To `/dev/null`.
    Nowhere,
}

/// The result of a program or of a line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    /// The text, in the order in which it was printed.
    pub chunks: Vec<(Stream, String)>,
    /// The exit status.
    pub status: u8,
    /// The process that the program left running in the background.
    pub process: Option<u32>,
    /// Whether the program runs until it is stopped. The rest of its line is dropped, as it would be by Ctrl-C.
    pub is_blocked: bool,
    /// Why nothing after it may run, in its line and in its script.
    pub ending: Option<Ending>,
}

/// Why a script ends early.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// It is invalid, or needs something that this shell lacks. What follows may depend on it.
    Refused,
    /// `exit`, or a failure after `set -e`.
    Exit,
}

impl Output {
    /// Creates the result of a program that succeeded and printed this text.
    pub fn of(text: &str) -> Output {
        let mut output = Output::default();
        output.print(Stream::Out, text);
        output
    }

    /// Creates the result of a program that failed with one line.
    pub fn failed(status: u8, line: &str) -> Output {
        let mut output = Output::default();
        output.fail(status, line);
        output
    }

    /// Creates the result of a program that is not available, or lacks an option.
    pub fn refused(status: u8, line: &str) -> Output {
        let mut output = Output::default();
        output.refuse(status, line);
        output
    }

    /// Fails with a line, and ends the script.
    pub fn refuse(&mut self, status: u8, line: &str) {
        self.fail(status, line);
        self.ending = Some(Ending::Refused);
    }

    /// Adds text.
    pub fn print(&mut self, stream: Stream, text: &str) {
        match self.chunks.last_mut() {
            _ if text.is_empty() => {}
            Some((last, chunk)) if *last == stream => chunk.push_str(text),
            _ => self.chunks.push((stream, text.to_owned())),
        }
    }

    /// Adds a line to the standard output.
    pub fn line(&mut self, line: &str) {
        self.print(Stream::Out, &format!("{line}\n"));
    }

    /// Adds a line to the standard error.
    pub fn warn(&mut self, line: &str) {
        self.print(Stream::Error, &format!("{line}\n"));
    }

    /// Adds a line to the standard error, and sets the exit status.
    pub fn fail(&mut self, status: u8, line: &str) {
        self.warn(line);
        self.status = status;
    }

    /// Adds the text of another output.
    pub fn append(&mut self, other: &Output) {
        other.chunks.iter().for_each(|(stream, text)| self.print(*stream, text));
    }

    /// Returns the text of one stream.
    pub fn text(&self, stream: Stream) -> String {
        self.chunks
            .iter()
            .filter(|(own, _)| *own == stream)
            .map(|(_, text)| text.as_str())
            .collect()
    }
}
