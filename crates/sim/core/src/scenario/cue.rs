//! Cues, which define when a story's remark appears and how it is presented:
//! `if broken when leader n3 and not log n1 9 3 look raft n1 9 word term`.
//!
//! A remark without `when` is due at its time. A remark with `when` waits from that time until all its conditions are
//! true. A story therefore stops when something has happened, however long that takes. With `then`, a remark is another
//! note at the moment of the note before it. With `step`, it is a note on the command above it, as the workbench makes
//! them.

use std::fmt;

use phrase::text;
use serde::Serialize;

use super::error::Problem;
use super::expect::{self, Expected, Write};
use super::node::{Context, Target};
use super::word::{Words, quoted};
use super::{NODES_MAX, print_time};
use crate::view::{Stage, StageName, Staging};

/// The web app's panels that a remark can refer to.
pub const PANELS: [&str; 18] = [
    "storage",
    "messages",
    "logs",
    "raft",
    "loop",
    "wal",
    "keys",
    "recovery",
    "sessions",
    "ensemble",
    "console",
    "crash-test",
    "database",
    "over-time",
    "snapshots",
    "leader",
    "cluster",
    "servers",
];

/// The clauses that can follow `look`, in any order.
pub(super) const CLAUSES: [&str; 12] = [
    "stage",
    "follow",
    "hide",
    "show",
    "focus",
    "figure",
    "word",
    "click",
    "beside",
    "source",
    "open-record",
    "zoom",
];

/// The parts of the pictures that `hide` and `show` accept.
pub const PARTS: [&str; 24] = [
    "client", "log", "leader", "majority", "commit", "timer", "term", "vote", "forecast",
    "raft-log", "WAL", "index", "batch", "database", "sentinel", "snapshot", "sizes", "names",
    "cluster", "fields", "zxid", "replay", "writes", "disk",
];

/// The parts that `focus` accepts.
const FOCUSED: [&str; 22] = [
    "raft-log",
    "WAL",
    "index",
    "batch",
    "database",
    "sentinel",
    "snapshot",
    "timer",
    "vote",
    "zxid",
    "order",
    "limit",
    "files",
    "checksum",
    "version",
    "padding",
    "meta",
    "consistent-index",
    "queue",
    "row",
    "replay",
    "writes",
];

/// The commands that `click` can announce.
const CLICKS: [&str; 6] = ["crash", "kill", "restart", "isolate", "pause", "resume"];

const STAGES: [(Stage, &str); 4] = [
    (Stage::Load, "load"),
    (Stage::Replay, "replay"),
    (Stage::Rebuild, "rebuild"),
    (Stage::Apply, "apply"),
];

/// The clauses before a remark.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Cue {
    /// The runs in which the remark appears.
    pub runs: Runs,
    /// The conditions to wait for. Empty if the remark is due at its time.
    pub when: Vec<Condition>,
    /// Whether the remark is due just after the note before it.
    pub is_then: bool,
    /// Set if the remark is a note on the command above it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<OnStep>,
    /// The panel to highlight.
    pub look: Option<Highlight>,
    /// The other clauses.
    pub staging: Staging,
}

/// The moment of a note on a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum OnStep {
    /// The time of the note's line.
    Time,
    /// The command's stage of this name that is nearest to that time.
    Stage(StageName),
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
    pub server: Target,
    /// The log entry or transaction to highlight, if any.
    pub index: Option<u64>,
    /// The write whose entry is highlighted, if it is named in place of an index.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write: Option<Write>,
}

impl Cue {
    pub(super) fn parse(words: &mut Words, context: Context) -> Result<Cue, Problem> {
        let runs = if words.take_if("if") { Runs::parse(words)? } else { Runs::All };
        let step = words.take_if("step").then(|| OnStep::parse(words)).transpose()?;
        let is_then = step.is_none() && words.take_if("then");
        let when = if step.is_none() && !is_then && words.take_if("when") {
            Condition::parse_all(words, context, false)?
        } else {
            Vec::new()
        };
        // A note must stay valid if an edit removes its server, and can be about a server that a command has added.
        let servers =
            if step.is_some() { Context { nodes: NODES_MAX, ..context } } else { context };
        let look = words.take_if("look").then(|| Highlight::parse(words, servers)).transpose()?;
        Ok(Cue { runs, when, is_then, step, look, staging: staging(words, context)? })
    }

    /// Whether the remark is due at the time of its line, together with the other remarks of that time.
    pub fn is_timed(&self) -> bool {
        self.when.is_empty() && !self.is_then && self.step.is_none()
    }

    /// Whether the cue has no clauses. Otherwise a remark must follow.
    pub(super) fn is_empty(&self) -> bool {
        *self == Cue::default()
    }
}

impl OnStep {
    fn parse(words: &mut Words) -> Result<OnStep, Problem> {
        let is_stage =
            |word: &str| !["look", "note", "ask"].contains(&word) && !CLAUSES.contains(&word);
        if !words.peek().is_some_and(is_stage) {
            return Ok(OnStep::Time);
        }
        super::remark::stage(words).map(OnStep::Stage)
    }
}

fn staging(words: &mut Words, context: Context) -> Result<Staging, Problem> {
    let mut staging = Staging::default();
    while words.peek().is_some_and(|word| CLAUSES.contains(&word)) {
        let clause = words.one_of(&CLAUSES, text!("unknown clause"))?;
        let mut argument = |what| words.expect(what).map(|word| word.text);
        match clause.as_str() {
            "follow" => staging.follow = Some(argument(text!("expected" => "a key"))?),
            "word" => staging.word = Some(argument(text!("expected" => "a word"))?),
            "beside" => staging.beside = Some(argument(text!("the name of a story"))?),
            "source" => {
                let names = argument(text!("functions such as `WAL.Save,WAL.sync`"))?;
                staging.sources = names.split(',').map(str::to_owned).collect();
            }
            "figure" => {
                let names = argument(text!("names for the logs, such as `a,b,c`"))?;
                staging.figure = names.split(',').map(str::to_owned).collect();
            }
            "open-record" => {
                let mut number = |what| words.expect(what)?.number_in(0, u64::MAX, what);
                let file = number(text!("the number of a log file"))?;
                staging.record = Some((file, number(text!("an offset in that file"))?));
            }
            "zoom" => {
                let mut time = || words.expect(text!("expected" => "a time"))?.time();
                staging.zoom = Some((time()?, time()?));
            }
            "hide" => staging.hide = parts(words, &PARTS)?,
            "show" => staging.show = parts(words, &PARTS)?,
            "focus" => staging.focus = parts(words, &FOCUSED)?,
            "stage" => {
                let name = words.one_of(&STAGES.map(|(_, name)| name), text!("unknown stage"))?;
                staging.stage = STAGES.iter().find(|(_, own)| *own == name).map(|it| it.0);
            }
            _ => {
                let node = words.node(context)?;
                staging.click = Some((node, words.one_of(&CLICKS, text!("a click cannot run"))?));
            }
        }
    }
    Ok(staging)
}

fn parts(words: &mut Words, known: &[&str]) -> Result<Vec<String>, Problem> {
    let expected = text!("parts of the picture, such as `timer,vote`");
    let list = words.expect(expected)?;
    let parts: Vec<String> = list.text.split(',').map(str::to_owned).collect();
    match parts.iter().find(|part| !known.contains(&part.as_str())) {
        Some(part) => Err(list
            .problem(text!("unknown part in"), expected)
            .suggest(part, known.iter().copied())),
        None => Ok(parts),
    }
}

fn write_staging(f: &mut fmt::Formatter<'_>, staging: &Staging) -> fmt::Result {
    let Staging {
        stage,
        follow,
        hide,
        show,
        focus,
        figure,
        word,
        click,
        beside,
        sources,
        record,
        zoom,
    } = staging;
    let list = |items: &[String]| (!items.is_empty()).then(|| quoted(&items.join(",")));
    let arguments = [
        STAGES.iter().find(|(own, _)| Some(*own) == *stage).map(|(_, name)| (*name).to_owned()),
        follow.as_deref().map(quoted),
        list(hide),
        list(show),
        list(focus),
        list(figure),
        word.as_deref().map(quoted),
        click.as_ref().map(|(node, verb)| format!("{node} {verb}")),
        beside.as_deref().map(quoted),
        list(sources),
        record.map(|(file, offset)| format!("{file} {offset}")),
        zoom.map(|(from_ns, to_ns)| format!("{} {}", print_time(from_ns), print_time(to_ns))),
    ];
    CLAUSES.iter().zip(arguments).try_for_each(|(clause, argument)| {
        argument.map_or(Ok(()), |argument| write!(f, "{clause} {argument} "))
    })
}

impl Condition {
    /// Parses conditions that are joined by `and`.
    pub(super) fn parse_all(
        words: &mut Words,
        context: Context,
        is_judged_once: bool,
    ) -> Result<Vec<Condition>, Problem> {
        let mut all = vec![Condition::parse(words, context, is_judged_once)?];
        while words.take_if("and") {
            all.push(Condition::parse(words, context, is_judged_once)?);
        }
        Ok(all)
    }

    fn parse(
        words: &mut Words,
        context: Context,
        is_judged_once: bool,
    ) -> Result<Condition, Problem> {
        let is_true = !words.take_if("not");
        // The other conditions are cheap enough to evaluate after every event.
        if words.peek() == Some("writable") && !is_judged_once {
            return Err(Problem::new(
                words.column(),
                text!("only `expect` and exercises support `writable`"),
                "",
            ));
        }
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
    pub fn include(self, has_bug: bool) -> bool {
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
        let server = words.one_target(context)?;
        let is_number = |word: &str| word.starts_with(|c: char| c.is_ascii_digit());
        let write = Write::parse(words);
        let index = if write.is_none() && words.peek().is_some_and(is_number) {
            Some(words.expect(text!("expected" => "an index"))?.number_in(
                0,
                u64::MAX,
                text!("expected" => "an index"),
            )?)
        } else {
            None
        };
        Ok(Highlight { panel, server, index, write })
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
        match self.step {
            Some(OnStep::Stage(name)) => write!(f, "step {} ", name.word())?,
            Some(OnStep::Time) => f.write_str("step ")?,
            None => {}
        }
        for (place, what) in self.when.iter().enumerate() {
            write!(f, "{} {what} ", if place == 0 { "when" } else { "and" })?;
        }
        f.write_str(if self.is_then { "then " } else { "" })?;
        if let Some(Highlight { panel, server, index, write }) = &self.look {
            write!(f, "look {panel} {server} ")?;
            index.map_or(Ok(()), |index| write!(f, "{} ", expect::place(index)))?;
            write.iter().try_for_each(|write| write!(f, "{write} "))?;
        }
        write_staging(f, &self.staging)
    }
}
