//! Cues, which define when a story's remark appears and which panel it highlights:
//! `if broken when leader n3 and not log n1 9 3 look raft n1 9`.
//!
//! A remark without `when` is due at its time. A remark with `when` waits from that time until all its conditions are
//! true. A story therefore stops when something has happened, however long that takes.

use std::fmt;

use phrase::text;
use serde::Serialize;

use super::error::Problem;
use super::expect::{self, Expected};
use super::node::Context;
use super::word::Words;
use crate::base::Node;

/// The web app's panels that a remark can refer to.
const PANELS: [&str; 11] = [
    "storage", "messages", "logs", "raft", "loop", "wal", "keys", "recovery", "sessions",
    "ensemble", "console",
];

/// The `if`, `when` and `look` clauses before a remark.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Cue {
    /// The runs in which the remark appears.
    pub runs: Runs,
    /// The conditions to wait for. Empty if the remark is due at its time.
    pub when: Vec<Condition>,
    /// The panel to highlight.
    pub look: Option<Highlight>,
}

/// One condition in a `when` clause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Condition {
    /// The condition to evaluate.
    pub what: Expected,
    /// False if the condition is negated with `not`.
    pub is_true: bool,
}

/// Selects runs for a remark. A scenario with an injected bug also runs without the bug, and needs different text then.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub enum Runs {
    /// All runs.
    #[default]
    All,
    /// Runs with the injected bug.
    Broken,
    /// Runs without the injected bug.
    Fixed,
}

/// A location in the web app.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Highlight {
    /// The panel's name in the web app's markup.
    pub panel: String,
    /// The server that the panel shows.
    pub node: Node,
    /// The log entry or transaction to highlight, if any.
    pub index: Option<u64>,
}

impl Cue {
    pub(super) fn parse(words: &mut Words, context: Context) -> Result<Cue, Problem> {
        let runs = if words.take_if("if") { Runs::parse(words)? } else { Runs::All };
        let mut when = Vec::new();
        if words.take_if("when") {
            when.push(Condition::parse(words, context)?);
            while words.take_if("and") {
                when.push(Condition::parse(words, context)?);
            }
        }
        let look = words.take_if("look").then(|| Highlight::parse(words, context)).transpose()?;
        Ok(Cue { runs, when, look })
    }

    /// Whether the cue has no clauses. Otherwise a remark must follow.
    pub(super) fn is_empty(&self) -> bool {
        *self == Cue::default()
    }
}

impl Condition {
    fn parse(words: &mut Words, context: Context) -> Result<Condition, Problem> {
        let is_true = !words.take_if("not");
        Ok(Condition { what: expect::parse_what(words, context)?, is_true })
    }
}

impl fmt::Display for Condition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", if self.is_true { "" } else { "not " }, self.what)
    }
}

impl Runs {
    fn parse(words: &mut Words) -> Result<Runs, Problem> {
        let word = words.one_of(&["broken", "fixed"], text!("unknown run"))?;
        Ok(if word == "broken" { Runs::Broken } else { Runs::Fixed })
    }

    /// Whether the selection includes a run.
    pub(crate) fn include(self, has_bug: bool) -> bool {
        match self {
            Runs::All => true,
            Runs::Broken => has_bug,
            Runs::Fixed => !has_bug,
        }
    }
}

impl Highlight {
    fn parse(words: &mut Words, context: Context) -> Result<Highlight, Problem> {
        let panel = words.one_of(&PANELS, text!("unknown panel"))?;
        let node = words.node(context)?;
        let is_number = |word: &str| word.starts_with(|c: char| c.is_ascii_digit());
        let index = if words.peek().is_some_and(is_number) {
            Some(words.expect(text!("expected" => "an index"))?.number_in(
                0,
                u64::MAX,
                text!("expected" => "an index"),
            )?)
        } else {
            None
        };
        Ok(Highlight { panel, node, index })
    }
}

/// Prints a trailing space unless the cue is empty.
impl fmt::Display for Cue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self.runs {
            Runs::All => "",
            Runs::Broken => "if broken ",
            Runs::Fixed => "if fixed ",
        })?;
        for (place, what) in self.when.iter().enumerate() {
            write!(f, "{} {what} ", if place == 0 { "when" } else { "and" })?;
        }
        let Some(Highlight { panel, node, index }) = &self.look else { return Ok(()) };
        write!(f, "look {panel} {node} ")?;
        index.map_or(Ok(()), |index| write!(f, "{} ", expect::place(index)))
    }
}
