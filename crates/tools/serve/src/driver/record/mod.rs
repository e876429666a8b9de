//! Records the run to a scenario file while the cluster runs.
//!
//! The file can be replayed no matter how the run ends:
//!
//! - An action is written before its response is sent, and [`file`] makes each line atomic.
//! - A line is written only if the scenario parser accepts it and the final lines still fit within
//!   [`RECORDING_LINES_MAX`]. Otherwise the recording ends just before that action, and the cluster continues. A write
//!   error has the same effect.
//! - A scenario without an `end` line stops [`AFTERMATH_NS`] after its last action. When the run passes that time, the
//!   file gets a provisional `end` line, so the replay of a killed run still includes every late response.
//!
//! When the run ends normally, the file gets an `end` line and the final expectations of the original scenario.
//!
//! The link and the web app need the actions in memory. The world keeps them only while they fit into a [`Scenario`].

mod file;
pub(crate) mod readable;
#[cfg(test)]
mod tests;

use std::io;
use std::path::{Path, PathBuf};

use sim::World;
use sim::scenario::{
    AFTERMATH_NS, Context, END_BYTES, LINE_BYTES_MAX, LINES_MAX, Line, RECORDING_LINES_MAX,
    Scenario, Statement, TEXT_BYTES_MAX, TIME_MAX_NS, parse_command,
};

use crate::terminal::warn;
use file::RecordFile;

/// Why a recording cannot hold more of the run.
#[derive(Debug, thiserror::Error)]
enum Limit {
    #[error("a scenario is limited to {LINES_MAX} lines and {TEXT_BYTES_MAX} bytes")]
    Scenario,
    #[error("it exceeds {LINES_MAX} lines or {TEXT_BYTES_MAX} bytes, and is not being recorded")]
    Unrecorded,
    #[error("a recording is limited to {RECORDING_LINES_MAX} lines")]
    Lines,
    #[error("a scenario line is limited to {LINE_BYTES_MAX} bytes")]
    LineBytes,
    #[error("a scenario is limited to 720h")]
    Time,
    #[error("the scenario language cannot express an action: {0}")]
    Syntax(String),
}

/// Writes the recording, and tracks whether the run still fits into a scenario.
pub(crate) struct Recorder {
    /// `None` also after the recording has ended early.
    file: Option<RecordFile>,
    /// The heading of the file, which the world lacks.
    heading: Vec<String>,
    /// How many of the actions in the world's memory are recorded.
    taken: usize,
    /// Size of the scenario so far, including the lines that its end needs.
    lines: usize,
    bytes: usize,
    /// Time of the last recorded action.
    last_ns: u64,
    /// Time at which a replay of the file would stop.
    stops_ns: u64,
    /// Whether the world still has all actions.
    fits: bool,
    is_ended: bool,
}

impl Recorder {
    /// Starts the file with the cluster line.
    pub(crate) fn new(path: Option<&Path>, scenario: &Scenario) -> io::Result<Recorder> {
        let head = Scenario { lines: Vec::new(), ..scenario.clone() }.to_string();
        let tail: String = scenario.lines.iter().filter(|line| is_final(line)).map(text).collect();
        let mut recorder = Recorder {
            file: None,
            heading: scenario.heading.clone(),
            taken: 0,
            lines: head.lines().count() + 1 + tail.lines().count(),
            bytes: head.len() + END_BYTES + tail.len(),
            last_ns: 0,
            stops_ns: AFTERMATH_NS,
            fits: true,
            is_ended: false,
        };
        if let Some(path) = path {
            if !recorder.is_short() {
                return Err(io::Error::other(Limit::Scenario));
            }
            recorder.file = Some(RecordFile::create(path, &head)?);
        }
        Ok(recorder)
    }

    /// Returns the file, if it has the whole run.
    pub(crate) fn path(&self) -> Option<PathBuf> {
        self.file.as_ref().map(|file| file.path.clone())
    }

    /// Records the actions that have run since the last call.
    pub(crate) fn write(&mut self, world: &mut World) {
        if (self.fits || self.file.is_some())
            && let Err((at_ns, limit)) = self.take_all(world)
        {
            if self.file.is_none() {
                warn(format_args!("the run can no longer be replayed: {limit}"));
            }
            self.end_before(at_ns, &limit);
            self.fits = false;
        }
        self.fits &= self.is_short();
        if !self.fits {
            world.forget_recorded();
            self.taken = 0;
        }
    }

    /// Records all new actions. An error includes the time at which the run exceeded a limit.
    fn take_all(&mut self, world: &World) -> Result<(), (u64, Limit)> {
        for line in &world.recorded_lines()[self.taken..] {
            self.take(line, world.spec().context())?;
        }
        let now_ns = world.now_ns();
        if now_ns > TIME_MAX_NS {
            return Err((now_ns, Limit::Time));
        }
        if now_ns > self.stops_ns {
            self.stops_ns = TIME_MAX_NS.min(now_ns + AFTERMATH_NS);
            let end = text(&end_line(self.stops_ns));
            self.change_file(now_ns, |file| file.append_provisional(&end));
        }
        Ok(())
    }

    fn take(&mut self, line: &Line, context: Context) -> Result<(), (u64, Limit)> {
        let Statement::At(at_ns, _) = line.statement else {
            unreachable!("a world records only actions")
        };
        let text = text(line);
        self.lines += 1;
        self.bytes += text.len();
        if self.file.is_none() && self.fits && !self.is_short() {
            return Err((at_ns, Limit::Unrecorded));
        }
        if self.lines > RECORDING_LINES_MAX as usize {
            return Err((at_ns, Limit::Lines));
        }
        if text.len() > LINE_BYTES_MAX {
            return Err((at_ns, Limit::LineBytes));
        }
        if at_ns > TIME_MAX_NS {
            return Err((at_ns, Limit::Time));
        }
        let command = text[..text.len() - 1].split_once(' ').map_or("", |(_, command)| command);
        if self.file.is_some()
            && let Err(error) = parse_command(command, context)
        {
            return Err((at_ns, Limit::Syntax(error.problem.into_english())));
        }
        self.change_file(at_ns, |file| file.append(&text));
        self.taken += 1;
        (self.last_ns, self.stops_ns) = (at_ns, at_ns + AFTERMATH_NS);
        Ok(())
    }

    /// Whether the run is within the limits of a [`Scenario`].
    fn is_short(&self) -> bool {
        self.lines <= LINES_MAX && self.bytes <= TEXT_BYTES_MAX
    }

    /// A write error ends the recording before `at_ns`.
    fn change_file(&mut self, at_ns: u64, change: impl FnOnce(&mut RecordFile) -> io::Result<()>) {
        if let Some(Err(error)) = self.file.as_mut().map(change) {
            self.end_before(at_ns, &error);
        }
    }

    /// Ends the file early. Its replay is the run up to `at_ns`.
    fn end_before(&mut self, at_ns: u64, reason: &dyn std::error::Error) {
        let Some(mut file) = self.file.take() else { return };
        if !self.is_ended {
            let end_ns = at_ns.saturating_sub(1).clamp(self.last_ns, TIME_MAX_NS);
            // A full disk may have no room for this line either. The file replays without it.
            let _ = file.append(&text(&end_line(end_ns)));
        }
        let path = file.path.display();
        warn(format_args!("{path}: the recording ends here and can still be replayed: {reason}"));
    }

    /// Ends the run at this time, as `quorarium run` does. Returns the whole run, if it fits into a scenario.
    pub(crate) fn end(&mut self, world: &mut World) -> Option<Scenario> {
        self.write(world);
        let now_ns = world.now_ns();
        let mut scenario = Scenario { heading: self.heading.clone(), ..world.recorded() };
        let is_over = |line: &Line| match line.statement {
            Statement::At(at_ns, _) | Statement::Say(at_ns, ..) => at_ns <= now_ns,
            Statement::Comment(_) | Statement::AtEnd(_) => true,
            Statement::End(_) => false,
        };
        scenario.lines.retain(is_over);
        let place = scenario.lines.iter().position(is_final).unwrap_or(scenario.lines.len());
        scenario.lines.insert(place, end_line(now_ns));
        self.write_end(now_ns, &scenario.lines[place..]);
        world.run_scenario(&scenario, now_ns, &mut |_| ());
        self.fits.then_some(scenario)
    }

    /// Ends the recording after the simulation has panicked, and tells the user where the run is.
    pub(crate) fn end_at_panic(&mut self, world: &mut World) {
        if !self.is_ended {
            // The world records an action before it runs it, so this includes an action that panicked.
            self.write(world);
            self.write_end(world.now_ns(), &[end_line(world.now_ns())]);
        }
        let advice = match self.path() {
            Some(path) => format!("{} has the run up to the panic", path.display()),
            None => "there is no recording up to the panic (see --record)".to_owned(),
        };
        warn(format_args!("the simulation panicked, which is a bug in Quorarium; {advice}"));
    }

    fn write_end(&mut self, now_ns: u64, lines: &[Line]) {
        self.is_ended = true;
        for line in lines {
            self.change_file(now_ns, |file| file.append(&text(line)));
        }
    }
}

/// Whether a line is an expectation that is checked at the end of the run.
fn is_final(line: &Line) -> bool {
    matches!(line.statement, Statement::AtEnd(_))
}

fn end_line(at_ns: u64) -> Line {
    Line { number: 0, statement: Statement::End(at_ns) }
}

fn text(line: &Line) -> String {
    format!("{line}\n")
}
