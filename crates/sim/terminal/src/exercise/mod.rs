//! Plays an exercise: a scenario with `play shell`, whose timed lines set up an outage.
//!
//! A pause follows each command line, and no time passes otherwise. An attempt is therefore a function of its
//! lines, and going back is an attempt with fewer lines. A repair is judged by its outcome, never by its commands.

mod backup;
mod changes;
mod rehearsal;
mod verdict;

use std::sync::Arc;

use ordered::Map;
use phrase::{Phrase, say, text};
use sim::scenario::{Challenge, SECOND_NS, SHELL_LINES_MAX, ShellLines, Statement, is_translation};
use sim::view::exercise::{BackupVerdict, ExerciseView, INTERRUPT, TerminalEntry, Verdict};
use sim::{Node, Scenario, World};

use crate::{Output, Stream, Terminal};

/// The time that passes after each line, unless the scenario names another.
const PAUSE_NS: u64 = 10 * SECOND_NS;
/// The most events in the setup, and in a whole attempt.
const EVENTS_MAX: u64 = 3_000_000;
/// The most output that an entry keeps.
const OUTPUT_BYTES_MAX: usize = 32 << 10;

/// The running servers at each revision that the setup wrote.
type Writers = Map<i64, Vec<Node>>;

/// An exercise, and the state after each of its lines.
#[derive(Clone)]
pub struct Attempt {
    scenario: Scenario,
    /// The first state is the one after the setup.
    states: Vec<State>,
    writers: Writers,
    /// The keys after the setup's last write.
    keys: changes::Keys,
    verdict: Option<Verdict>,
    /// The user's backup, in a rehearsal.
    backup: Option<Arc<backup::Backup>>,
}

#[derive(Clone)]
struct State {
    world: World,
    terminal: Terminal,
    /// The line that led to the state.
    entry: TerminalEntry,
    backup: Option<BackupVerdict>,
}

/// Whether a scenario is an exercise or a terminal session.
pub fn is_exercise(scenario: &Scenario) -> bool {
    scenario.challenge.as_ref().is_some_and(|challenge| challenge.shell.is_some())
}

impl Attempt {
    /// Sets up an exercise, and runs the lines of its `moves`.
    pub fn new(scenario: &Scenario) -> Result<Attempt, Phrase> {
        let lines = scenario.challenge.as_ref().and_then(|challenge| challenge.shell.as_ref());
        let lines =
            lines.ok_or(text!("the scenario is not an exercise: it has no `play shell` line"))?;
        let (world, writers, keys) = set_up(scenario)?;
        let first = State {
            terminal: Terminal::new(&world, true)?,
            world,
            entry: TerminalEntry::default(),
            backup: None,
        };
        let mut attempt = Attempt {
            scenario: scenario.clone(),
            states: vec![first],
            writers,
            keys,
            verdict: None,
            backup: None,
        };
        lines.typed.iter().try_for_each(|line| attempt.enter(line).map(drop))?;
        Ok(attempt)
    }

    fn challenge(&self) -> &Challenge {
        self.scenario.challenge.as_deref().expect("`new` has checked that")
    }

    fn pause_ns(&self) -> u64 {
        self.challenge().shell.as_ref().and_then(|lines| lines.pause_ns).unwrap_or(PAUSE_NS)
    }

    fn state(&self) -> &State {
        self.states.last().expect("the first state stays")
    }

    /// Returns the world after the last line.
    pub fn world(&self) -> &World {
        &self.state().world
    }

    /// Whether the last line is waiting for Ctrl-C.
    pub fn is_blocked(&self) -> bool {
        self.state().terminal.is_blocked()
    }

    /// Runs one command line, and returns its output.
    pub fn enter(&mut self, line: &str) -> Result<Output, Phrase> {
        let State { mut world, mut terminal, .. } = self.state().clone();
        if self.states.len() > SHELL_LINES_MAX || world.event() > EVENTS_MAX {
            return Err(say!(
                "this attempt is too long to continue: go back to an earlier command, or restart"
            ));
        }
        if line.len() > shell::LINE_BYTES_MAX
            || line.chars().any(|letter| letter.is_control() && !"\n\t".contains(letter))
        {
            return Err(say!(
                "the line has a control character, or more than {} bytes",
                shell::LINE_BYTES_MAX
            ));
        }
        let mut output = if line == INTERRUPT {
            terminal.interrupt(&mut world)
        } else {
            terminal.run(&mut world, line)
        };
        if line != INTERRUPT {
            output.append(&terminal.idle(&mut world, self.pause_ns()));
        }
        let entry =
            TerminalEntry { line: line.to_owned(), label: label(line), output: shortened(&output) };
        let backup = self.backup.as_ref().map(|backup| backup.judge(&world));
        self.states.push(State { world, terminal, entry, backup });
        self.verdict = None;
        Ok(output)
    }

    /// Runs command lines until one of them ends the script. Returns how many have run.
    pub fn enter_all(&mut self, lines: &[String]) -> Result<usize, Phrase> {
        for (before, line) in lines.iter().enumerate() {
            if self.enter(line)?.ending.is_some() {
                return Ok(before + 1);
            }
        }
        Ok(lines.len())
    }

    /// Keeps only this many lines.
    pub fn go_back(&mut self, lines: usize) {
        self.states.truncate(lines.saturating_add(1));
        self.verdict = None;
    }

    /// Returns the attempt with the lines of the exercise's solution, if it has one.
    fn solved(&self) -> Option<Attempt> {
        let solution = &self.challenge().shell.as_ref()?.solution;
        let mut solved = self.clone();
        solved.go_back(0);
        solution.iter().try_for_each(|line| solved.enter(line).map(drop)).ok()?;
        (!solution.is_empty()).then_some(solved)
    }

    /// Judges the repair. The attempt itself stays as it is.
    pub fn check(&mut self) -> &Verdict {
        let verdict = verdict::judge(self);
        self.verdict.insert(verdict)
    }

    /// Returns the exercise with the attempt's lines as its `moves`.
    pub fn scenario(&self) -> Scenario {
        let mut scenario = self.scenario.clone();
        if let Some(ShellLines { typed, .. }) =
            scenario.challenge.as_mut().and_then(|challenge| challenge.shell.as_mut())
        {
            *typed = self.states[1..].iter().map(|state| state.entry.line.clone()).collect();
        }
        scenario
    }

    /// Describes the attempt.
    pub fn view(&self) -> ExerciseView {
        let challenge = self.challenge();
        let mut heading =
            self.scenario.heading.iter().filter(|line| !is_translation(line)).cloned();
        ExerciseView {
            title: heading.next().unwrap_or_default(),
            alert: heading.collect::<Vec<_>>().join(" "),
            position: challenge.position.clone(),
            goals: challenge.goals.iter().map(|goal| goal.text.clone()).collect(),
            hints: challenge.hints.clone(),
            solution: challenge.shell.iter().flat_map(|lines| lines.solution.clone()).collect(),
            entries: self.states[1..].iter().map(|state| state.entry.clone()).collect(),
            is_blocked: self.is_blocked(),
            pause_ns: self.pause_ns(),
            names: self.state().terminal.names(self.world()),
            verdict: self.verdict.clone(),
            backup: self.state().backup.clone(),
        }
    }

    /// Says what each server's data directory holds, for the picture.
    pub fn remarks(&self) -> Vec<Phrase> {
        let remark = |node| {
            self.world()
                .stored_revision(node)
                .map_or_else(|| say!("no data"), |revision| say!("revision {revision}"))
        };
        self.world().machines().iter().map(|machine| remark(machine.node())).collect()
    }
}

/// Runs the timed lines, and notes which servers were running at each revision, and the keys after the last write.
fn set_up(scenario: &Scenario) -> Result<(World, Writers, changes::Keys), Phrase> {
    let mut timed = Scenario { challenge: None, ..scenario.clone() };
    timed.lines.retain(|line| matches!(line.statement, Statement::At(..)));
    let (mut world, mut writers, until_ns) =
        (World::of_scenario(&timed), Map::new(), scenario.ends_ns());
    world.keep_logs();
    world.forget_trace();
    let mut written = world.clone();
    while world.next_event_ns().is_some_and(|next_ns| next_ns <= until_ns) {
        let acknowledged = world.operations().acknowledged;
        if world.step() > Some(EVENTS_MAX) {
            return Err(say!(
                "the setup takes more than {EVENTS_MAX} events: use a shorter one or a lighter load"
            ));
        }
        if world.operations().acknowledged > acknowledged {
            let revision = world.up().filter_map(|node| world.stored_revision(node)).max();
            writers.get_or_insert_with(revision.unwrap_or(0), || world.up().collect());
            written = world.clone();
        }
    }
    world.wait_until(until_ns);
    Ok((world, writers, changes::served(&written).unwrap_or_default()))
}

/// Returns the words that tell a command from its neighbors, such as `member add` or `rm -r`.
fn label(line: &str) -> String {
    let mut words =
        line.split_whitespace().skip_while(|word| word.contains('=') && !word.contains("$("));
    let program = words.next().unwrap_or(line).rsplit("$(").next().unwrap_or_default();
    let is_name = |word: &&str| {
        word.chars().all(|letter| letter.is_ascii_lowercase() || letter == '-')
            && !word.starts_with('-')
    };
    let label = match (program, words.clone().filter(is_name).collect::<Vec<_>>().as_slice()) {
        ("etcdctl" | "etcdutl", ["endpoint" | "snapshot", second, ..]) => (*second).to_owned(),
        ("etcdctl" | "etcdutl", [first @ ("member" | "alarm" | "lease"), second, ..]) => {
            format!("{first} {second}")
        }
        ("etcdctl" | "etcdutl", [first, ..]) => (*first).to_owned(),
        _ => words
            .next()
            .filter(|word| word.starts_with(['$', '-']) && word.len() < 5)
            .map_or_else(|| program.to_owned(), |word| format!("{program} {word}")),
    };
    label.chars().take(16).collect()
}

/// etcd's tools log their progress to the standard error.
fn is_progress(line: &str) -> bool {
    line.contains("\tinfo\t") || line.starts_with(r#"{"level":"info""#)
}

fn shortened(output: &Output) -> Vec<(bool, String)> {
    let (mut kept, mut left) = (Vec::<(bool, String)>::new(), OUTPUT_BYTES_MAX);
    for (stream, text) in &output.chunks {
        for line in text[..text.floor_char_boundary(left)].split_inclusive('\n') {
            let is_error = *stream == Stream::Error && !is_progress(line);
            match kept.last_mut() {
                Some((was_error, before)) if *was_error == is_error => before.push_str(line),
                _ => kept.push((is_error, line.to_owned())),
            }
        }
        let Some(rest) = left.checked_sub(text.len()) else {
            kept.push((true, format!("\n(only the first {OUTPUT_BYTES_MAX} bytes are shown; use grep, head or tail)\n")));
            break;
        };
        left = rest;
    }
    kept
}
