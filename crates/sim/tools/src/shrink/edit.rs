//! The edits that make a scenario smaller, grouped into passes by kind.

use std::cmp::Ordering;
use std::ops::Range;

use sim::base::{MILLISECOND_NS, Node, SECOND_NS};
use sim::scenario::{
    Action, ClusterSpec, Count, Line, LoadCommand, Scenario, Statement, parse_command,
};

use super::play;

/// The maximum number of commands that replace a workload.
const COMMANDS_MAX: usize = 3;
/// The number of positions in a workload's operations from which replacements are tried.
const PLACES_MAX: usize = 8;
/// Times are rounded to multiples of these units.
const GRAINS_NS: [u64; 4] = [SECOND_NS, 100 * MILLISECOND_NS, 10 * MILLISECOND_NS, MILLISECOND_NS];
/// The operation counts tried as a workload's limit.
const COUNTS: [u64; 7] = [1, 2, 5, 10, 20, 50, 100];

/// A pass, which tries all edits of one kind in turn.
#[derive(Clone, Copy, Debug)]
pub(super) enum Pass {
    /// Removes this many adjacent lines, and tries this many seeds, because removing lines shifts the timing of the
    /// rest.
    Lines(usize, u64),
    /// Shortens the gap before a line.
    Gaps,
    /// Removes a server.
    Servers,
    /// Replaces a workload with client commands, or a mixed workload with a simple one.
    Loads,
    /// Removes a cluster setting.
    Settings,
    /// Truncates an initial log.
    Logs,
    /// Removes words from a line.
    Words,
    /// Uses smaller numbers and shorter words.
    Values,
    /// Uses earlier or rounder times.
    Times,
}

/// One way to make a scenario smaller.
#[derive(Clone, Debug)]
pub(super) enum Edit {
    /// Removes these lines.
    Drop(Range<usize>),
    /// Removes a server and all references to it.
    Server(Node),
    /// Removes these words from the `cluster` line, but keeps the number of members.
    Settings(Range<usize>),
    /// Truncates the initial log at this index to this many entries.
    Log(usize, usize),
    /// Replaces these words in a line.
    Words(usize, Range<usize>, String),
    /// Replaces a line with other lines.
    Replace(usize, Vec<Line>),
    /// Moves a line to another time. Later lines keep either their distance from it or their own times.
    Move { line: usize, to_ns: u64, keeps_distance: bool },
    /// Ends the run earlier.
    End(u64),
}

impl Pass {
    /// All passes, in the order in which they run.
    pub(super) const ALL: [Pass; 24] = [
        Pass::Lines(1024, 1),
        Pass::Lines(512, 1),
        Pass::Lines(256, 1),
        Pass::Lines(128, 1),
        Pass::Lines(64, 1),
        Pass::Lines(32, 1),
        Pass::Lines(16, 1),
        Pass::Lines(8, 1),
        Pass::Gaps,
        Pass::Lines(4, 1),
        Pass::Lines(2, 1),
        Pass::Lines(1, 1),
        Pass::Lines(8, 8),
        Pass::Lines(4, 8),
        Pass::Lines(2, 8),
        Pass::Lines(1, 8),
        Pass::Gaps,
        Pass::Servers,
        Pass::Settings,
        Pass::Logs,
        Pass::Loads,
        Pass::Words,
        Pass::Values,
        Pass::Times,
    ];
    /// The index of the first pass that later rounds repeat.
    pub(super) const AGAIN: usize = 13;

    /// Returns the number of seeds to try for each candidate.
    pub(super) fn seeds(self) -> u64 {
        match self {
            Pass::Lines(_, seeds) => seeds,
            Pass::Servers => 8,
            Pass::Settings | Pass::Loads => 2,
            Pass::Gaps | Pass::Logs | Pass::Words | Pass::Values | Pass::Times => 1,
        }
    }

    /// Returns all edits of this kind that apply to the scenario.
    pub(super) fn edits(self, scenario: &Scenario) -> Vec<Edit> {
        // The last line is `end`.
        let lines = scenario.lines.len() - 1;
        match self {
            Pass::Lines(size, _) => {
                let starts = (0..lines).step_by(size);
                let fits = size == 1 || size < lines;
                starts.filter(|_| fits).map(|at| Edit::Drop(at..lines.min(at + size))).collect()
            }
            Pass::Gaps => (0..lines).filter_map(|line| gap(scenario, line)).collect(),
            Pass::Servers => {
                (1..=scenario.cluster.nodes).rev().map(|node| Edit::Server(Node(node))).collect()
            }
            Pass::Loads => loads(scenario),
            Pass::Settings => {
                let words = cluster_line(scenario).split(' ').count();
                let each = (2..words).map(|word| Edit::Settings(word..word + 1));
                std::iter::once(Edit::Settings(3..words)).chain(each).collect()
            }
            Pass::Logs => {
                let lengths = scenario.cluster.logs.iter().map(|log| log.terms.len()).enumerate();
                lengths
                    .flat_map(|(log, all)| (0..all).map(move |left| Edit::Log(log, left)))
                    .collect()
            }
            Pass::Words => (0..lines).flat_map(|line| words(scenario, line)).collect(),
            Pass::Values => (0..lines).flat_map(|line| values(scenario, line)).collect(),
            Pass::Times => {
                let end = half_of_the_rest(scenario).map(Edit::End);
                end.into_iter().chain((0..lines).flat_map(|line| times(scenario, line))).collect()
            }
        }
    }
}

fn at_ns(line: &Line) -> u64 {
    match line.statement {
        Statement::At(at_ns, _) | Statement::Say(at_ns, ..) | Statement::End(at_ns) => at_ns,
        Statement::Comment(_) | Statement::AtEnd(_) => 0,
    }
}

fn action(line: &Line) -> Option<&Action> {
    if let Statement::At(_, action) = &line.statement { Some(action) } else { None }
}

/// Returns the printed `cluster` line.
fn cluster_line(scenario: &Scenario) -> String {
    ClusterSpec { logs: Vec::new(), ..scenario.cluster.clone() }.to_string()
}

/// Splits a printed line at spaces, so a quoted argument may become several words.
fn printed(scenario: &Scenario, line: usize) -> Vec<String> {
    let text = action(&scenario.lines[line]).map_or_default(ToString::to_string);
    text.split(' ').map(str::to_owned).collect()
}

// ---- generating edits ----

fn loads(scenario: &Scenario) -> Vec<Edit> {
    let mut edits = Vec::new();
    for sent in play::sent(scenario) {
        let load = &scenario.lines[sent.place];
        for simple in ["load put key=k value=1B rate=10/s", "load put"] {
            let action = parse_command(simple, scenario.cluster.context());
            let simple = action.map(|action| Statement::At(at_ns(load), action));
            let simple = simple.map(|statement| Line { number: 0, statement });
            edits.extend(simple.map(|line| Edit::Replace(sent.place, vec![line])));
        }
        for many in 1..=COMMANDS_MAX.min(sent.lines.len()) {
            let last = sent.lines.len() - many;
            // The latest operations are closest to the violation.
            let places = (0..=last).rev().step_by(last / PLACES_MAX + 1);
            edits.extend(
                places
                    .map(|from| Edit::Replace(sent.place, sent.lines[from..from + many].to_vec())),
            );
        }
    }
    edits
}

/// Tries short runs of words that may belong together, then single words. Settings are only removed singly.
fn words(scenario: &Scenario, line: usize) -> Vec<Edit> {
    let words = printed(scenario, line);
    let is_setting = |word: &String| word.contains('=');
    let few = (1..=3).rev().flat_map(|many| (1..words.len()).map(move |from| from..from + many));
    let few = few.filter(|range| {
        let words = words.get(range.clone());
        words.is_some_and(|words| words.len() == 1 || !words.iter().any(is_setting))
    });
    few.map(|range| Edit::Words(line, range, String::new())).collect()
}

fn values(scenario: &Scenario, line: usize) -> Vec<Edit> {
    let words = printed(scenario, line);
    let mut edits = Vec::new();
    for (place, word) in words.iter().enumerate().skip(1) {
        let new = smaller(word).into_iter();
        edits.extend(new.map(|new| Edit::Words(line, place..place + 1, new)));
    }
    let is_load =
        |action: &Action| matches!(action, Action::Load(load) if *load != LoadCommand::Stop);
    if action(&scenario.lines[line]).is_some_and(is_load) {
        let is_end = |word: &String| word.starts_with("count=") || word.starts_with("for=");
        let last = words.iter().position(is_end).unwrap_or(words.len());
        let counts = COUNTS.iter().map(|count| format!("count={count}"));
        edits.extend(counts.map(|count| Edit::Words(line, last..words.len(), count)));
    }
    edits
}

/// Returns variants of a word with a smaller number or shorter text.
fn smaller(word: &str) -> Vec<String> {
    let (name, value) = word.split_once('=').map_or(("", word), |(name, value)| (name, value));
    let name = if name.is_empty() { String::new() } else { format!("{name}=") };
    let digits = value.chars().take_while(char::is_ascii_digit).count();
    let unit = &value[digits..];
    let mut new = Vec::new();
    if let Ok(number) = value[..digits].parse::<u64>() {
        let numbers = [1, 2, 10, number / 2].into_iter().filter(|new| (1..number).contains(new));
        new.extend(numbers.map(|number| format!("{name}{number}{unit}")));
    }
    // Try a single key instead of a pattern, and a minimal text if the word is free text.
    new.extend(value.split_once('/').map(|(key, _)| format!("{name}{key}")));
    new.extend((value.len() > 1).then(|| format!("{name}1")));
    new
}

/// Halves the gap before a line, if the gap is long.
fn gap(scenario: &Scenario, line: usize) -> Option<Edit> {
    let now_ns = at_ns(&scenario.lines[line]);
    let before_ns = line.checked_sub(1).map_or(0, |line| at_ns(&scenario.lines[line]));
    let to_ns = before_ns + (now_ns - before_ns) / 2 / GRAINS_NS[1] * GRAINS_NS[1];
    let is_long = now_ns - before_ns > SECOND_NS;
    is_long.then_some(Edit::Move { line, to_ns, keeps_distance: true })
}

fn times(scenario: &Scenario, line: usize) -> Vec<Edit> {
    let now_ns = at_ns(&scenario.lines[line]);
    let before_ns = line.checked_sub(1).map_or(0, |line| at_ns(&scenario.lines[line]));
    let after_ns = at_ns(&scenario.lines[line + 1]);
    let earlier = GRAINS_NS.iter().map(|grain_ns| now_ns / grain_ns * grain_ns);
    let earlier = std::iter::once(before_ns).chain(earlier).filter(|to_ns| *to_ns >= before_ns);
    let later = GRAINS_NS.iter().map(|grain_ns| now_ns.next_multiple_of(*grain_ns));
    let later = later.filter(|to_ns| *to_ns <= after_ns).map(|to_ns| (to_ns, false));
    let both = earlier.flat_map(|to_ns| [(to_ns, true), (to_ns, false)]).chain(later);
    let moves = both.filter(|(to_ns, _)| *to_ns != now_ns);
    moves.map(|(to_ns, keeps_distance)| Edit::Move { line, to_ns, keeps_distance }).collect()
}

/// Halves the time after the last command, for violations that are detected only at the end of a run.
fn half_of_the_rest(scenario: &Scenario) -> Option<u64> {
    let [.., last, end] = &scenario.lines[..] else { return None };
    let (last_ns, end_ns) = (at_ns(last), at_ns(end));
    let half_ns = last_ns + (end_ns - last_ns) / 2;
    let half_ns = half_ns.next_multiple_of(100 * MILLISECOND_NS);
    (half_ns < end_ns).then_some(half_ns)
}

// ---- applying edits ----

impl Edit {
    /// Applies the edit. Returns `None` if the result is not a valid scenario.
    pub(super) fn of(&self, scenario: &Scenario) -> Option<Scenario> {
        let mut new = scenario.clone();
        match self {
            Edit::Drop(range) => _ = new.lines.drain(range.clone()),
            Edit::Server(node) => return without_server(scenario, *node),
            Edit::Settings(range) => {
                let line = cluster_line(scenario);
                let words = line.split(' ').enumerate();
                let stays = |place: usize, word: &str| {
                    !range.contains(&place) || range.len() > 1 && word.starts_with("members=")
                };
                let words = words.filter(|(place, word)| stays(*place, word));
                let words: Vec<&str> = words.map(|(_, word)| word).collect();
                let cluster = Scenario::parse(&words.join(" ")).ok()?.cluster;
                let ClusterSpec { seed, mut logs, .. } = scenario.cluster.clone();
                logs.retain(|log| log.node.0 <= cluster.members.low);
                new.cluster = ClusterSpec { seed, logs, ..cluster };
                // Removing `nodes` or `members` may change the set of servers.
                let servers = |scenario: &Scenario| scenario.cluster.nodes;
                let names_none_that_is_gone =
                    |new: &Scenario| Scenario::parse(&new.to_string()).is_ok();
                return Some(new).filter(|new| match servers(new).cmp(&servers(scenario)) {
                    Ordering::Less => names_none_that_is_gone(new),
                    Ordering::Equal => true,
                    Ordering::Greater => false,
                });
            }
            Edit::Log(log, entries) => {
                let logs = &mut new.cluster.logs;
                logs[*log].terms.truncate(*entries);
                logs.retain(|log| !log.terms.is_empty());
            }
            Edit::Words(line, range, word) => {
                let mut words = printed(scenario, *line);
                let word = Some(word.clone()).filter(|word| !word.is_empty());
                words.splice(range.clone(), word);
                let at_ns = at_ns(&scenario.lines[*line]);
                let action = parse_command(&words.join(" "), scenario.cluster.context()).ok()?;
                new.lines[*line].statement = Statement::At(at_ns, action);
            }
            Edit::Replace(line, lines) => {
                new.lines.splice(line..=line, lines.iter().cloned());
                ordered::sort_by_key(&mut new.lines, at_ns);
            }
            Edit::Move { line, to_ns, keeps_distance } => {
                move_line(&mut new.lines, *line, *to_ns, *keeps_distance);
            }
            Edit::End(to_ns) => new.lines.last_mut()?.statement = Statement::End(*to_ns),
        }
        Some(new)
    }
}

fn move_line(lines: &mut [Line], line: usize, to_ns: u64, keeps_distance: bool) {
    let from_ns = at_ns(&lines[line]);
    let moved = if keeps_distance { lines.len() } else { line + 1 };
    for line in &mut lines[line..moved] {
        if let Statement::At(at_ns, _) | Statement::End(at_ns) = &mut line.statement {
            *at_ns = *at_ns - from_ns + to_ns;
        }
    }
}

/// Removes a server and renumbers the servers after it. Keeps the lines that are still valid.
fn without_server(scenario: &Scenario, node: Node) -> Option<Scenario> {
    let mut new = scenario.clone();
    let cluster = &mut new.cluster;
    cluster.nodes = cluster.nodes.checked_sub(1).filter(|nodes| *nodes > 0)?;
    if node.0 <= cluster.members.high {
        cluster.members = Count::of(cluster.members.high - 1);
    }
    if cluster.members.high == 0 {
        return None;
    }
    cluster.engine.flags().check(cluster.nodes, 1).ok()?;
    cluster.logs.retain(|log| log.node != node);
    for log in cluster.logs.iter_mut().filter(|log| log.node > node) {
        log.node.0 -= 1;
    }
    let context = cluster.context();
    new.lines.retain_mut(|line| {
        let Statement::At(_, action) = &mut line.statement else { return true };
        let text = renamed(&action.to_string(), node);
        let is_other = |word: &&str| !names(word, GONE);
        let without = || text.split(' ').filter(is_other).collect::<Vec<_>>().join(" ");
        let read = parse_command(&text, context).or_else(|_| parse_command(&without(), context));
        read.map(|read| *action = read).is_ok()
    });
    Some(new)
}

/// A placeholder that is not a valid server number.
const GONE: u32 = 0;

/// Renumbers the servers in a line. The removed server becomes [`GONE`].
fn renamed(text: &str, gone: Node) -> String {
    let mut new = String::new();
    for piece in text.split_inclusive(|c: char| !c.is_ascii_alphanumeric()) {
        let name = piece.trim_end_matches(|c: char| !c.is_ascii_alphanumeric());
        let number = name.strip_prefix('n').and_then(|digits| digits.parse::<u32>().ok());
        match number {
            Some(number) if number >= gone.0 => {
                let moved = if number == gone.0 { GONE } else { number - 1 };
                new.extend(["n", &moved.to_string(), &piece[name.len()..]]);
            }
            _ => new.push_str(piece),
        }
    }
    new
}

fn names(word: &str, number: u32) -> bool {
    let name = format!("n{number}");
    word.split(|c: char| !c.is_ascii_alphanumeric()).any(|piece| piece == name)
}
