//! The recording: a scenario that grows while the cluster runs.
//!
//! Each action is written to the file as soon as it has run, so that a recording survives the program. At the end the
//! file gets the `end` line, and what the scenario that the run began with expects then.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::PathBuf;

use sim::World;
use sim::scenario::{LINES_MAX, Line, Scenario, Statement, TEXT_BYTES_MAX};

/// Room for the `end` line.
const END_BYTES: usize = 64;

/// See the module's head.
pub(crate) struct Recorder {
    out: Option<(PathBuf, File)>,
    /// Lines before the first action.
    head: usize,
    /// Actions that were counted, and written if there is a file.
    lines: usize,
    bytes: usize,
}

impl Recorder {
    /// Begins the file with the cluster; without one, counts only whether the run still fits into a scenario.
    pub(crate) fn new(path: Option<PathBuf>, scenario: &Scenario) -> io::Result<Recorder> {
        let head = Scenario { lines: Vec::new(), ..scenario.clone() }.to_string();
        let create = |path: PathBuf| {
            let mut file = File::create(&path)?;
            file.write_all(head.as_bytes())?;
            Ok::<_, io::Error>((path, file))
        };
        let lines = head.lines().count();
        Ok(Recorder {
            out: path.map(create).transpose()?,
            head: lines,
            lines: 0,
            bytes: head.len(),
        })
    }

    /// Takes what has run since the last call.
    pub(crate) fn write(&mut self, world: &mut World) {
        if !world.remembers_all() {
            // Memory must not grow with a run that is too long to be recorded.
            world.forget_recorded();
            return;
        }
        let new = &world.recorded_lines()[self.lines..];
        if new.is_empty() {
            return;
        }
        let text = text(new);
        self.lines += new.len();
        self.bytes += text.len();
        self.append(&text);
        // The `end` line needs room too.
        if self.head + self.lines >= LINES_MAX || self.bytes + END_BYTES > TEXT_BYTES_MAX {
            eprintln!(
                "quorarium: the run no longer fits into a scenario ({LINES_MAX} lines, {TEXT_BYTES_MAX} bytes): the \
                 cluster goes on, and the recording ends here"
            );
            self.append(&format!("{}\n", Statement::End(world.now_ns())));
            self.out = None;
            world.forget_recorded();
        }
    }

    /// A recording that cannot be written is given up; the cluster goes on.
    fn append(&mut self, text: &str) {
        let Some((path, file)) = &mut self.out else { return };
        if let Err(error) = file.write_all(text.as_bytes()) {
            eprintln!("quorarium: {}: {error}; the recording ends here", path.display());
            self.out = None;
        }
    }

    /// Ends the run at this time, as `quorarium run` does; gives the whole of it, if it fits into a scenario.
    pub(crate) fn end(&mut self, world: &mut World) -> Option<Scenario> {
        self.write(world);
        let now_ns = world.now_ns();
        let mut scenario = world.recorded();
        let is_over = |line: &Line| match line.statement {
            Statement::At(at_ns, _) | Statement::Say(at_ns, ..) => at_ns <= now_ns,
            Statement::Comment(_) | Statement::AtEnd(_) => true,
            Statement::End(_) => false,
        };
        scenario.lines.retain(is_over);
        let is_judged = |line: &Line| matches!(line.statement, Statement::AtEnd(_));
        let place = scenario.lines.iter().position(is_judged).unwrap_or(scenario.lines.len());
        let end = Line { number: 0, statement: Statement::End(now_ns) };
        scenario.lines.insert(place, end);
        world.run_scenario(&scenario, now_ns, &mut |_| ());
        if !world.remembers_all() {
            return None;
        }
        self.append(&text(&scenario.lines[place..]));
        Some(scenario)
    }
}

fn text(lines: &[Line]) -> String {
    lines.iter().flat_map(|line| [line.to_string(), "\n".to_owned()]).collect()
}
