//! The lines that turn a scenario into a challenge. `sim_tools::challenge` plays them.
//!
//! ```text
//! setup 'campaign n1' 'crash n3'
//! play turns 'n3 is down.'
//! goal 'n3 is the leader' leader n3
//! dead-end 'n3 has exited for good.' failed n3
//! allow crash restart campaign
//! hint 'Let n3 catch up first.'
//! solution 'restart n3' 'crash n1' 'campaign n3'
//! debrief 'Only a server with every committed entry can win.'
//! moves 'restart n3'
//! ```
//!
//! These lines have no time, and come last. `moves` is a player's attempt, so that a link can carry it.
//!
//! After `play shell`, the challenge is an exercise. Each move is then a line for the terminal, and there is no `allow`.

use std::fmt;

use phrase::{Text, say, text};
use serde::Serialize;

use super::error::Problem;
use super::expect::quoted_action;
use super::remark::sentence;
use super::word::{Word, Words, quoted};
use super::{Action, ClientAction, Condition, Context, Target};
use crate::base::Node;
use crate::view::MOVES_MAX;

const KEYWORDS: [&str; 10] = [
    "setup",
    "play",
    "pause-after-line",
    "goal",
    "dead-end",
    "allow",
    "hint",
    "solution",
    "debrief",
    "moves",
];
/// The most servers. The picture has room for their labels, and each link needs a rule that stops vote requests.
const SERVERS_MAX: u32 = 7;
/// The most goals, hints and allowed commands.
const ITEMS_MAX: usize = 16;

/// The most command lines in an attempt at an exercise.
pub const SHELL_LINES_MAX: usize = 200;
/// Stands for a line break in a command line.
const LINE_BREAK: &str = "\u{2424}";

/// A task, its rules, and a player's attempt.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Challenge {
    /// Set for an exercise, whose solution and attempt are command lines.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shell: Option<ShellLines>,
    /// The moves that lead to the starting position.
    pub setup: Vec<Move>,
    /// That position in words.
    pub position: String,
    /// The goals, in the order in which they must be met.
    pub goals: Vec<Goal>,
    /// The positions from which the goals cannot be met, each with the reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub dead_ends: Vec<Goal>,
    /// The allowed moves, with one for each server that a command applies to.
    pub allowed: Vec<Move>,
    /// The hints.
    pub hints: Vec<String>,
    /// The shortest solution that the author knows.
    pub solution: Vec<Move>,
    /// What the solution teaches.
    pub debrief: String,
    /// The player's moves.
    pub moves: Vec<Move>,
    /// The commands after `allow`.
    commands: Vec<String>,
}

/// The command lines of an exercise. Each `solution` or `moves` line adds to them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ShellLines {
    /// A repair that passes.
    pub solution: Vec<String>,
    /// The player's attempt.
    pub typed: Vec<String>,
    /// The time that passes after each line, if not the usual.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pause_ns: Option<u64>,
}

/// Something that the player must bring about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Goal {
    /// The goal in words.
    pub text: String,
    /// The conditions, which must be true at the same time.
    pub when: Vec<Condition>,
}

/// One turn of a player.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Move {
    /// A minute passes, and then only this server requests votes.
    Campaign(Node),
    /// A minute passes.
    Wait,
    /// The server's disk completes no fsync until the server restarts.
    Stall(Node),
    /// The server compacts at its latest revision.
    Compact(Node),
    /// A client command or a fault.
    Act(Action),
}

impl Move {
    /// Returns the only server that the move concerns.
    pub fn server(&self) -> Option<Node> {
        let targets = match self {
            Move::Campaign(node) | Move::Stall(node) | Move::Compact(node) => return Some(*node),
            Move::Act(Action::Client(request)) => request.on.into_iter().collect(),
            Move::Act(Action::Fault(fault)) => fault.targets(),
            Move::Wait | Move::Act(_) => Vec::new(),
        };
        if let [Target::Node(node)] = targets[..] { Some(node) } else { None }
    }

    fn parse(word: &Word, context: Context) -> Result<Move, Problem> {
        let server = |name: &str| word.part(name, 0).node(context);
        let is_raft = !context.engine.has_connections;
        match word.text.split_whitespace().collect::<Vec<_>>()[..] {
            ["wait"] => Ok(Move::Wait),
            ["campaign", name] if is_raft => server(name).map(Move::Campaign),
            ["disk", "stall", name] => server(name).map(Move::Stall),
            ["on", name, "compact"] if is_raft => server(name).map(Move::Compact),
            _ => match quoted_action(word, context)? {
                action @ (Action::Client(_) | Action::Fault(_) | Action::Load(_)) => {
                    Ok(Move::Act(action))
                }
                Action::Expect(_) | Action::Bug(_) | Action::External(_) | Action::Host(_) => {
                    Err(word.problem(text!("not a move:"), text!("a client command or a fault")))
                }
            },
        }
    }

    /// Parses a command after `allow`. Without a server it stands for one move for each server. A client with a session
    /// keeps its own server.
    fn parse_allowed(word: &Word, context: Context) -> Result<Vec<Move>, Problem> {
        let (command, whole) = (&word.text, Move::parse(word, context));
        let (verb, rest) = command.split_once(' ').unwrap_or((command, ""));
        let for_each = |form: &dyn Fn(Node) -> String| {
            let one = |number| Move::parse(&word.part(&form(Node(number)), 0), context);
            (1..=context.nodes).map(one).collect::<Result<Vec<Move>, _>>()
        };
        let sent_to = |node| format!("on {node} {command}");
        match whole {
            Ok(Move::Act(Action::Client(ClientAction { on: None, command })))
                if command.session().is_none() =>
            {
                for_each(&sent_to)
            }
            Ok(one) => Ok(vec![one]),
            Err(problem) => for_each(&|node| format!("{command} {node}"))
                .or_else(|_| for_each(&|node| format!("{verb} {node} {rest}")))
                .or_else(|_| for_each(&sent_to))
                .map_err(|_| problem),
        }
    }
}

impl Challenge {
    /// Parses a player's moves, which must be allowed. The error names the first one that is not.
    pub fn read_moves(
        &self,
        lines: &[String],
        context: Context,
    ) -> Result<Vec<Move>, phrase::Phrase> {
        let line: Vec<String> = lines.iter().map(|line| quoted(line)).collect();
        let moves =
            Words::split(&line.join(" ")).and_then(|mut it| self.parse_moves(&mut it, context));
        moves.map_err(|problem| problem.at_line(1).message())
    }

    fn parse_moves(&self, words: &mut Words, context: Context) -> Result<Vec<Move>, Problem> {
        let mut moves = Vec::new();
        while let Some(word) = words.take() {
            let one = Move::parse(&word, context)?;
            if !self.allowed.contains(&one) {
                let expected = text!("a move from an earlier `allow` line");
                return Err(word.problem(text!("this move is not allowed:"), expected));
            }
            push(&mut moves, one, MOVES_MAX, word.column)?;
        }
        Ok(moves)
    }
}

fn push<T>(list: &mut Vec<T>, item: T, most: usize, column: u32) -> Result<(), Problem> {
    if list.len() == most {
        return Err(Problem::new(
            column,
            text!("one too many"),
            say!("expected" => "at most {most}"),
        ));
    }
    list.push(item);
    Ok(())
}

/// Collects the lines of a challenge.
#[derive(Default)]
pub(super) struct Reader {
    challenge: Challenge,
    has_play: bool,
}

impl Reader {
    /// Takes a line if it belongs to a challenge. A line with an error changes nothing, since it may be tried again.
    pub(super) fn line(&mut self, words: &mut Words, context: Context) -> Result<bool, Problem> {
        let (column, is_keyword) =
            (words.column(), words.peek().is_some_and(|it| KEYWORDS.contains(&it)));
        if !is_keyword && !self.has_play && self.challenge.setup.is_empty() {
            return Ok(false);
        }
        let keyword = words.one_of(&KEYWORDS, text!("a challenge cannot continue with"))?;
        let misplaced =
            |expected: Text| Problem::new(column, say!("misplaced `{keyword}` line"), expected);
        match (matches!(keyword.as_str(), "setup" | "play"), self.has_play) {
            (true, true) => {
                return Err(misplaced(text!("one `play` line, after any `setup` lines")));
            }
            (false, false) => return Err(misplaced(text!("a `play` line before it"))),
            _ => {}
        }
        if context.nodes > SERVERS_MAX {
            let expected = say!("expected" => "at most {SERVERS_MAX}");
            return Err(Problem::new(column, text!("too many servers for a challenge"), expected));
        }
        let mut challenge = self.challenge.clone();
        add(&mut challenge, &keyword, words, context)?;
        words.finish()?;
        (self.challenge, self.has_play) = (challenge, self.has_play || keyword == "play");
        Ok(true)
    }

    pub(super) fn finish(self) -> Result<Option<Box<Challenge>>, Problem> {
        let Reader { challenge, has_play } = self;
        let missing = match () {
            () if !has_play && challenge.setup.is_empty() => return Ok(None),
            () if !has_play => "play",
            () if challenge.goals.is_empty() && challenge.shell.is_none() => "goal",
            () if challenge.allowed.is_empty() && challenge.shell.is_none() => "allow",
            () => return Ok(Some(Box::new(challenge))),
        };
        Err(Problem::new(1, say!("the challenge has no `{missing}` line"), ""))
    }
}

fn add(
    challenge: &mut Challenge,
    keyword: &str,
    words: &mut Words,
    context: Context,
) -> Result<(), Problem> {
    let column = words.column();
    match keyword {
        "solution" | "moves"
            if let Some(ShellLines { solution, typed, .. }) = &mut challenge.shell =>
        {
            let lines = if keyword == "moves" { typed } else { solution };
            while let Some(word) = words.take() {
                push(lines, word.text.replace(LINE_BREAK, "\n"), SHELL_LINES_MAX, word.column)?;
            }
        }
        "pause-after-line" => {
            let lines = challenge.shell.as_mut();
            let lines = lines
                .ok_or_else(|| Problem::new(column, text!("only an exercise has a pause"), ""))?;
            let word = words.expect(text!("expected" => "a time of at most a minute"))?;
            let time_ns = Some(word.time()?).filter(|time_ns| *time_ns <= 60 * super::SECOND_NS);
            let too_long = || {
                word.problem(text!("too long:"), text!("expected" => "a time of at most a minute"))
            };
            lines.pause_ns = Some(time_ns.ok_or_else(too_long)?);
        }
        "setup" => {
            while let Some(word) = words.take() {
                push(&mut challenge.setup, Move::parse(&word, context)?, MOVES_MAX, word.column)?;
            }
        }
        "play" => {
            let kinds = if context.engine.has_host && challenge.setup.is_empty() {
                &["turns", "shell"][..]
            } else {
                &["turns"]
            };
            challenge.shell = (words.one_of(kinds, text!("unknown kind of play"))? == "shell")
                .then(ShellLines::default);
            challenge.position = sentence(words)?;
        }
        "dead-end" if challenge.shell.is_some() => {
            return Err(Problem::new(column, text!("an exercise has no dead ends"), ""));
        }
        "goal" | "dead-end" => {
            let text = words.expect(text!("the goal in quotes, and its condition"))?.text;
            let goal = Goal {
                text,
                when: Condition::parse_all(words, context, challenge.shell.is_some())?,
            };
            let list =
                if keyword == "goal" { &mut challenge.goals } else { &mut challenge.dead_ends };
            push(list, goal, ITEMS_MAX, column)?;
        }
        "allow" if challenge.shell.is_some() => {
            return Err(Problem::new(column, text!("an exercise allows every command"), ""));
        }
        "allow" => {
            while let Some(word) = words.take() {
                let mut moves = Move::parse_allowed(&word, context)?;
                moves.retain(|one| !challenge.allowed.contains(one));
                challenge.allowed.append(&mut moves);
                push(&mut challenge.commands, word.text, ITEMS_MAX, word.column)?;
            }
        }
        "hint" => push(&mut challenge.hints, sentence(words)?, ITEMS_MAX, column)?,
        "solution" => challenge.solution = challenge.parse_moves(words, context)?,
        "debrief" => challenge.debrief = sentence(words)?,
        _ => challenge.moves = challenge.parse_moves(words, context)?,
    }
    Ok(())
}

impl fmt::Display for Move {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Move::Campaign(node) => write!(f, "campaign {node}"),
            Move::Wait => f.write_str("wait"),
            Move::Stall(node) => write!(f, "disk stall {node}"),
            Move::Compact(node) => write!(f, "on {node} compact"),
            Move::Act(action) => action.fmt(f),
        }
    }
}

/// Writes a line of quoted items, unless there are none.
fn write_list<T: ToString>(f: &mut fmt::Formatter<'_>, keyword: &str, items: &[T]) -> fmt::Result {
    let items: Vec<String> = items.iter().map(|item| quoted(&item.to_string())).collect();
    if items.is_empty() { Ok(()) } else { writeln!(f, "{keyword} {}", items.join(" ")) }
}

impl fmt::Display for Challenge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_list(f, "setup", &self.setup)?;
        let kind = if self.shell.is_some() { "shell" } else { "turns" };
        writeln!(f, "play {kind} {}", quoted(&self.position))?;
        if let Some(pause_ns) = self.shell.as_ref().and_then(|lines| lines.pause_ns) {
            writeln!(f, "pause-after-line {}", super::print_time(pause_ns))?;
        }
        for (keyword, list) in [("goal", &self.goals), ("dead-end", &self.dead_ends)] {
            for Goal { text, when } in list {
                let when: Vec<String> = when.iter().map(ToString::to_string).collect();
                writeln!(f, "{keyword} {} {}", quoted(text), when.join(" and "))?;
            }
        }
        write_list(f, "allow", &self.commands)?;
        self.hints.iter().try_for_each(|hint| writeln!(f, "hint {}", quoted(hint)))?;
        write_list(f, "solution", &self.solution)?;
        if !self.debrief.is_empty() {
            writeln!(f, "debrief {}", quoted(&self.debrief))?;
        }
        for (keyword, lines) in
            self.shell.iter().flat_map(|all| [("solution", &all.solution), ("moves", &all.typed)])
        {
            lines
                .iter()
                .try_for_each(|line| write_list(f, keyword, &[line.replace('\n', LINE_BREAK)]))?;
        }
        write_list(f, "moves", &self.moves)
    }
}
