//! The scenario language, used by the console, scenario files, links, golden tests and the CLI.
//!
//! ```text
//! # Lost leader: another server takes over, and no acknowledged write is lost.
//! cluster etcd nodes=3 seed=42
//! 0s      load put key=user/{0..99} value=16B rate=200/s
//! 2s      crash leader
//! 4s      restart all
//! expect leader within 3s
//! ```
//!
//! A scenario is a list of console commands with times, which must not decrease. Lines that start with `#` are comments
//! and are preserved; the first comment is the title. The `cluster` line comes first, followed by any initial logs. A
//! command without a time runs at the time of the previous line. An `expect` without a time is evaluated at the end of
//! the run, which is the `end` line or 5 s after the last timed line.
//!
//! Parsing is pure and bounded ([`TEXT_BYTES_MAX`], [`LINES_MAX`]); [`LongReader`] reads longer recordings. An error
//! reports the line, the column, what was expected and similar known words. Printing is canonical: parsing and
//! printing a printed scenario gives the same text. Each group of verbs has its own file, and [`verbs`] lists them all.

pub(crate) mod arguments;
pub mod as_line;
mod bug;
mod challenge;
mod client;
mod cluster;
mod commented;
mod cue;
pub(crate) mod error;
mod expect;
mod external;
mod fault_names;
mod given;
mod growth;
mod heading;
pub(crate) mod host;
mod long;
pub(crate) mod node;
mod pattern;
mod quantity;
mod remark;
mod typed;
pub(crate) mod verb;
pub mod word;

use std::fmt;

use phrase::{Phrase, say, text};
use serde::Serialize;

pub use crate::base::TEXT_BYTES_MAX;
pub use crate::base::{
    MILLISECOND_NS, Node, SECOND_NS, Span, TIME_MAX_NS, parse_time, print_share, print_size,
    print_time,
};
pub use crate::fault::Fault;
pub use crate::workload::{Load, LoadCommand, LoadEnd, RATE_MAX};
pub use challenge::{Challenge, Goal, Move, SHELL_LINES_MAX, ShellLines};
pub use client::ClientAction;
pub use cluster::{ClusterSpec, Count, NODES_MAX};
pub use cluster::{small, time_or_milliseconds, yes_or_no};
pub use cue::{Condition, Cue, Highlight, OnStep, PANELS, PARTS, Runs};
pub use error::ParseError;
pub use expect::{Expectation, Expected, Received, Write};
pub use external::{ClientCall, ExternalAction};
pub use fault_names::FaultNames;
pub use files::decode_text;
pub use given::{GIVEN_ENTRIES_MAX, GivenLog};
pub use heading::title_in;
pub use host::HostAction;
pub use long::{LongReader, RECORDING_LINES_MAX};
pub use node::{Context, Target};
pub use pattern::{KeyPattern, VALUE_BYTES_MAX};
pub use remark::{Question, Remark, is_translation};
pub use typed::{lines as split_lines, read_command};
pub use verb::{Group, Verb, find as find_verb, verbs};

use crate::bugs::BugId;
use crate::engine::ENGINES;
use crate::view::NoteText;
use error::Problem;
use word::Words;

/// The maximum size of a line. It fits the largest request that a server accepts, in base64.
pub const LINE_BYTES_MAX: usize = 3 << 20;
/// The maximum number of lines in a scenario.
pub const LINES_MAX: usize = 100_000;
/// An upper bound for the size of a printed `end` line.
pub const END_BYTES: usize = 64;
/// How long a run continues after its last timed line.
pub const AFTERMATH_NS: u64 = 5 * SECOND_NS;

/// A change to the world, requested by the user or by a scenario line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Action {
    /// Sends a client request.
    Client(ClientAction),
    /// Starts or stops a workload.
    Load(LoadCommand),
    /// Injects or repairs a fault.
    Fault(Fault),
    /// Checks a condition.
    Expect(Expectation),
    /// Enables an injected bug.
    Bug(BugId),
    /// Replays an external client's action.
    #[serde(rename = "Program")]
    External(ExternalAction),
    /// Acts on the host of the servers.
    Host(HostAction),
}

/// A cluster specification and a list of timed commands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Scenario {
    /// Comments before the cluster line, without their `#`.
    pub heading: Vec<String>,
    /// The `cluster` line and any `log` lines.
    pub cluster: ClusterSpec,
    /// All lines after the cluster specification.
    pub lines: Vec<Line>,
    /// The rules and moves, if the scenario is a challenge. Its other lines then only set up the position.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub challenge: Option<Box<Challenge>>,
    /// The value of `upstream-io` in the text. It has no effect on the run and is not printed, but tells whether the
    /// text was written for the simpler disk operations that releases up to 0.9 had.
    #[serde(skip)]
    pub upstream_io: Option<bool>,
}

/// One line after the cluster line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Line {
    /// The line number in the source text, from 1, or 0 for a generated line.
    pub number: u32,
    /// The parsed content.
    pub statement: Statement,
}

/// The content of a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Statement {
    /// `# text`
    Comment(String),
    /// An action at a virtual time.
    At(u64, Action),
    /// A story's remark, due from a virtual time. Remarks do not affect the run.
    Say(u64, Box<Cue>, Remark),
    /// An `expect` that is evaluated at the end of the run.
    AtEnd(Expectation),
    /// The run ends here.
    End(u64),
}

impl Line {
    /// Whether the line injects a bug.
    pub fn is_bug(&self) -> bool {
        matches!(self.statement, Statement::At(_, Action::Bug(_)))
    }
}

impl Scenario {
    /// Creates a scenario with no commands.
    pub fn new(cluster: ClusterSpec) -> Scenario {
        Scenario {
            heading: Vec::new(),
            cluster,
            lines: Vec::new(),
            challenge: None,
            upstream_io: None,
        }
    }

    /// Parses a scenario.
    pub fn parse(text: &str) -> Result<Scenario, ParseError> {
        Scenario::parse_lines(text, text.lines(), false)
    }

    fn parse_lines<'a>(
        text: &str,
        lines: impl Iterator<Item = &'a str>,
        is_pasted: bool,
    ) -> Result<Scenario, ParseError> {
        if text.len() > TEXT_BYTES_MAX {
            let problem = say!("the scenario has {} bytes", text.len());
            return Err(
                Problem::new(1, problem, say!("expected" => "at most {TEXT_BYTES_MAX}")).at_line(1)
            );
        }
        let mut reader = Reader::default();
        for (index, line) in lines.enumerate() {
            let number = u32::try_from(index + 1).unwrap_or(u32::MAX);
            if index == LINES_MAX {
                let expected = say!("expected" => "at most {LINES_MAX}");
                return Err(Problem::new(1, text!("too many lines"), expected).at_line(number));
            }
            reader.pasted_line(number, line, is_pasted)?;
        }
        reader.finish()
    }

    /// Returns the default end time of the run. Remarks after that time are still shown.
    pub fn ends_ns(&self) -> u64 {
        let (mut last_ns, mut said_ns) = (0, 0);
        for line in &self.lines {
            match &line.statement {
                Statement::End(at_ns) => return *at_ns,
                Statement::At(at_ns, _) => last_ns = *at_ns,
                Statement::Say(at_ns, ..) => said_ns = *at_ns,
                Statement::Comment(_) | Statement::AtEnd(_) => {}
            }
        }
        said_ns.max(last_ns + AFTERMATH_NS)
    }

    /// Returns a warning if the text asks for something that the run does not do.
    pub fn notice(&self) -> Option<Phrase> {
        (self.upstream_io == Some(false)).then(|| {
            say!("`upstream-io=false` is ignored: servers always make the real servers' disk operations.")
        })
    }
}

/// Parses one console command, which has no time.
pub fn parse_command(text: &str, context: Context) -> Result<Action, ParseError> {
    if text.len() > LINE_BYTES_MAX {
        return Err(Problem::new(
            1,
            text!("the line is too long"),
            text!("expected" => "a command"),
        )
        .at_line(1));
    }
    Words::split(text)
        .and_then(|mut words| verb::parse_action(&mut words, context))
        .map_err(|problem| problem.at_line(1))
}

/// The parser's state.
#[derive(Default)]
struct Reader {
    heading: Vec<String>,
    cluster: Option<ClusterSpec>,
    upstream_io: Option<bool>,
    lines: Vec<Line>,
    challenge: challenge::Reader,
    last_ns: u64,
    /// The highest machine that an action has added as a member.
    machines: u32,
    has_statements: bool,
    ended: bool,
    number: u32,
}

impl Reader {
    /// Parses a line. If it was pasted and does not parse, tries it again with ASCII quotes and spaces.
    fn pasted_line(&mut self, number: u32, text: &str, is_pasted: bool) -> Result<(), ParseError> {
        self.number = number;
        let Err(problem) = self.line(text) else { return Ok(()) };
        let is_read = is_pasted && typed::as_typed(text).any(|typed| self.line(&typed).is_ok());
        if is_read { Ok(()) } else { Err(problem.at_line(number)) }
    }

    fn line(&mut self, text: &str) -> Result<(), Problem> {
        if let Some(comment) = text.trim_start().strip_prefix('#') {
            self.comment(comment.trim());
            return Ok(());
        }
        if text.len() > LINE_BYTES_MAX {
            return Err(Problem::new(
                1,
                text!("the line is too long"),
                say!("at most {LINE_BYTES_MAX} bytes"),
            ));
        }
        let mut words = Words::split(text)?;
        if words.is_empty() {
            return Ok(());
        }
        let statement = match &mut self.cluster {
            None => return self.cluster(&mut words),
            Some(cluster) if words.peek() == Some("log") && !self.has_statements => {
                return cluster.parse_log(&mut words);
            }
            Some(cluster) => {
                let context = cluster.context();
                if self.challenge.line(&mut words, context)? {
                    self.has_statements = true;
                    return Ok(());
                }
                self.statement(&mut words, context)?
            }
        };
        self.has_statements = true;
        self.lines.push(Line { number: self.number, statement });
        Ok(())
    }

    fn comment(&mut self, text: &str) {
        // Drop control characters, which the parser would reject in the printed line.
        let text: String = text.chars().filter(|c| !c.is_control()).collect();
        let text = text.trim().to_owned();
        if self.cluster.is_none() {
            self.heading.push(text);
        } else {
            self.lines.push(Line { number: self.number, statement: Statement::Comment(text) });
        }
    }

    fn cluster(&mut self, words: &mut Words) -> Result<(), Problem> {
        let word = words.expect("`cluster etcd nodes=3 seed=1`")?;
        if word.text != "cluster" {
            return Err(word.problem(text!("missing `cluster` line before"), ENGINES[0].usage));
        }
        let (cluster, upstream_io) = ClusterSpec::parse(words)?;
        self.cluster = Some(cluster);
        self.upstream_io = upstream_io;
        Ok(())
    }

    fn statement(&mut self, words: &mut Words, context: Context) -> Result<Statement, Problem> {
        let column = words.column();
        if self.ended && words.peek() != Some("expect") {
            let expected = text!("only untimed `expect` lines");
            return Err(Problem::new(column, text!("command after `end`"), expected));
        }
        let at_ns = self.time(words)?;
        let at_or_last_ns = at_ns.unwrap_or(self.last_ns);
        self.last_ns = at_or_last_ns;
        if words.peek() == Some("cluster") {
            return Err(Problem::new(
                words.column(),
                text!("duplicate `cluster` line"),
                text!("expected" => "a command"),
            ));
        }
        if words.peek() == Some("log") {
            let expected = text!("untimed `log` lines before the first command");
            return Err(Problem::new(words.column(), text!("misplaced `log` line"), expected));
        }
        if words.take_if("end") {
            words.finish()?;
            self.ended = true;
            return Ok(Statement::End(at_or_last_ns));
        }
        // Cues cannot name an added machine, because they may be evaluated before it exists.
        let cue = Cue::parse(words, context)?;
        let with_added = Context { nodes: context.nodes.max(self.machines), ..context };
        if let Some(remark) = Remark::parse(words, with_added)? {
            return self.say(at_or_last_ns, cue, remark, column);
        }
        if !cue.is_empty() {
            let expected = text!("expected" => "`note`, `ask` or `meanwhile`");
            return Err(words.expect(expected)?.problem(text!("a cue cannot precede"), expected));
        }
        let context = with_added;
        let action = verb::parse_action(words, context)?;
        self.machines = self.machines.max(action.machines_needed());
        match action {
            Action::Expect(expectation) if at_ns.is_none() => Ok(Statement::AtEnd(expectation)),
            action @ (Action::Client(_)
            | Action::Load(_)
            | Action::Fault(_)
            | Action::Expect(_)
            | Action::Bug(_)
            | Action::External(_)
            | Action::Host(_)) => Ok(Statement::At(at_or_last_ns, action)),
        }
    }

    /// Parses a remark. Remarks at the same time are shown together, so at most one of them may be a question.
    fn say(
        &self,
        now_ns: u64,
        cue: Cue,
        remark: Remark,
        column: u32,
    ) -> Result<Statement, Problem> {
        let has_clauses = cue != Cue { runs: cue.runs, ..Cue::default() };
        let expected = text!("`when` and `look` only before `note` or `ask`");
        match &remark {
            Remark::Meanwhile(_) if has_clauses => {
                return Err(Problem::new(column, text!("`meanwhile` takes no cue"), expected));
            }
            Remark::Reason(..) if has_clauses => {
                return Err(Problem::new(column, text!("`reason` takes no cue"), expected));
            }
            Remark::Try(_) if has_clauses => {
                return Err(Problem::new(column, text!("`try` takes no cue"), expected));
            }
            Remark::Reason(answer, _) => self.check_reason(answer, column)?,
            Remark::Stage(_) => self.check_stage(now_ns, &cue, column)?,
            Remark::Note(_) | Remark::Ask(_) | Remark::Meanwhile(_) | Remark::Try(_) => {}
        }
        let is_long = |text: &String| text.chars().count() > NoteText::CHARS_MAX;
        if let Some(words) = cue.step.and_then(|_| remark.as_note())
            && (is_long(&words.text) || words.answers.iter().any(is_long))
        {
            let expected = say!("at most {} characters", NoteText::CHARS_MAX);
            return Err(Problem::new(column, text!("the note is too long"), expected));
        }
        let is_question = |line: &Line| {
            let Statement::Say(at_ns, earlier, remark) = &line.statement else { return false };
            let meet = earlier.runs == cue.runs || [earlier.runs, cue.runs].contains(&Runs::All);
            *at_ns == now_ns && meet && earlier.is_timed() && matches!(remark, Remark::Ask(_))
        };
        let is_timed = matches!(remark, Remark::Ask(_)) && cue.is_timed();
        if is_timed && self.lines.iter().rev().any(is_question) {
            let what = text!("two questions at the same time");
            return Err(Problem::new(column, what, text!("one question at a time")));
        }
        Ok(Statement::Say(now_ns, Box::new(cue), remark))
    }

    /// Checks that an `at` line is just below a fault, and has its time.
    fn check_stage(&self, now_ns: u64, cue: &Cue, column: u32) -> Result<(), Problem> {
        let above = self.lines.last().map(|line| &line.statement);
        if cue.is_empty()
            && matches!(above, Some(Statement::At(at_ns, Action::Fault(_))) if *at_ns == now_ns)
        {
            return Ok(());
        }
        let expected = text!("`at` just below a fault, with no other time and no cue");
        Err(Problem::new(column, text!("misplaced `at` line"), expected))
    }

    /// Checks that the last note is a question with this answer.
    fn check_reason(&self, answer: &str, column: u32) -> Result<(), Problem> {
        let last_note = self.lines.iter().rev().find_map(|line| match &line.statement {
            Statement::Say(_, _, Remark::Ask(question)) => Some(&question.answers[..]),
            Statement::Say(_, _, Remark::Note(_)) => Some(&[]),
            Statement::Say(..)
            | Statement::Comment(_)
            | Statement::At(..)
            | Statement::AtEnd(_)
            | Statement::End(_) => None,
        });
        let answers = || last_note.into_iter().flatten().map(String::as_str);
        if answers().any(|known| known == answer) {
            return Ok(());
        }
        let expected = text!("an answer of the question just before it");
        Err(Problem::new(column, text!("`reason` for an unlisted answer"), expected)
            .suggest(answer, answers()))
    }

    fn time(&self, words: &mut Words) -> Result<Option<u64>, Problem> {
        if !words.peek().is_some_and(|word| word.starts_with(|c: char| c.is_ascii_digit())) {
            return Ok(None);
        }
        let word = words.expect(text!("expected" => "a time"))?;
        let at_ns = word.time()?;
        if at_ns < self.last_ns {
            let expected =
                say!("{} or later (lines must be in time order)", print_time(self.last_ns));
            return Err(word.problem(text!("problem" => "out-of-order time"), &expected));
        }
        Ok(Some(at_ns))
    }

    fn finish(self) -> Result<Scenario, ParseError> {
        let Reader { heading, cluster, upstream_io, lines, number, challenge, .. } = self;
        let missing = || {
            Problem::new(1, text!("missing `cluster` line"), ENGINES[0].usage)
                .at_line(number.max(1))
        };
        let challenge = challenge.finish().map_err(|problem| problem.at_line(number))?;
        Ok(Scenario {
            heading,
            cluster: cluster.ok_or_else(missing)?,
            lines,
            challenge,
            upstream_io,
        })
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Action::Client(action) => action.fmt(f),
            Action::Load(load) => load.fmt(f),
            Action::Fault(fault) => fault.fmt(f),
            Action::Expect(expectation) => expectation.fmt(f),
            Action::Bug(bug) => write!(f, "bug {bug}"),
            Action::External(external) => external.fmt(f),
            Action::Host(action) => action.fmt(f),
        }
    }
}

impl fmt::Display for Statement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Statement::Comment(text) => write_comment(f, text),
            Statement::At(at_ns, action) if f.alternate() => {
                write!(f, "{:<7} {}", print_time(*at_ns), action.without_bytes())
            }
            Statement::At(at_ns, action) => write!(f, "{:<7} {action}", print_time(*at_ns)),
            // Without a time, the line follows its fault to another time.
            Statement::Say(_, _, remark @ Remark::Stage(_)) => write!(f, "{:<7} {remark}", ""),
            Statement::Say(at_ns, cue, remark) => {
                write!(f, "{:<7} {cue}{remark}", print_time(*at_ns))
            }
            Statement::AtEnd(expectation) => expectation.fmt(f),
            Statement::End(at_ns) => write!(f, "{:<7} end", print_time(*at_ns)),
        }
    }
}

impl fmt::Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.statement.fmt(f)
    }
}

/// The alternate form, `{:#}`, has each action [without its bytes](Action::without_bytes).
impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for comment in &self.heading {
            write_comment(f, comment)?;
            f.write_str("\n")?;
        }
        writeln!(f, "{}", self.cluster)?;
        for line in &self.lines {
            line.fmt(f)?;
            f.write_str("\n")?;
        }
        self.challenge.iter().try_for_each(|challenge| challenge.fmt(f))
    }
}

fn write_comment(f: &mut fmt::Formatter<'_>, text: &str) -> fmt::Result {
    if text.is_empty() { f.write_str("#") } else { write!(f, "# {text}") }
}
