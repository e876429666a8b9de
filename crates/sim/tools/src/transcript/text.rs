//! Formats a transcript as lines of text.

use std::sync::Arc;

use ordered::sort_by_key;
use phrase::Phrase;
use sim::base::{MILLISECOND_NS, Outcome, print_time};
use sim::console;
use sim::engine::{Ended, Operation, WatchAnswer};
use sim::invariant::{State, Violation};
use sim::judge::Judgement;
use sim::scenario::{FaultNames, Question, Remark, Scenario, Statement};
use sim::view::one_line;
use sim::world::World;

use super::{Entry, EntryKind, Transcript};

/// The maximum number of characters printed for a binary value.
const BINARY_CHARS_MAX: usize = 200;

/// Returns the scenario's remarks up to a time, each with the time at which it was shown.
pub fn remarks<'a>(
    scenario: &'a Scenario,
    world: &World,
    until_ns: u64,
) -> impl Iterator<Item = (u64, &'a Remark)> {
    scenario.lines.iter().filter_map(move |line| {
        let Statement::Say(_, _, remark) = &line.statement else { return None };
        let said_ns = world.said_ns(line.number).filter(|said_ns| *said_ns <= until_ns)?;
        Some((said_ns, remark))
    })
}

impl Transcript {
    /// Formats a finished run: its summary, its events in time order, and its expectations.
    pub fn lines(&self, scenario: &Scenario, world: &World, until_ns: u64) -> Vec<String> {
        let entries = self.entries.iter().enumerate();
        let entries = entries.map(|(place, entry)| (entry.at_ns, self.entry(place, entry)));
        let found = world.checks().results().violations().iter();
        let violations = found.map(|one| (one.virtual_ns, vec![violation(one)]));
        let losses = world.checks().results().losses().iter();
        let losses =
            losses.map(|one| (one.virtual_ns, vec![format!("! data loss: {}", one.detail)]));
        let remarks = remarks(scenario, world, until_ns);
        let remarks = remarks.map(|(at_ns, one)| (at_ns, remark(one).into_iter().collect()));
        let heading = [scenario.title().unwrap_or_default(), &scenario.summary()]
            .map(|text| one_line(text, usize::MAX));
        let heading = heading.into_iter().filter(|text| !text.is_empty());
        let heading = heading.map(|text| (0, vec![format!("# {text}")]));
        let mut by_time: Vec<(u64, Vec<String>)> =
            heading.chain(entries).chain(violations).chain(losses).chain(remarks).collect();
        sort_by_key(&mut by_time, |(at_ns, _)| *at_ns);
        let mut lines = figures(world);
        lines.extend(self.snapshots.lines());
        lines.extend(by_time.into_iter().flat_map(|(at_ns, texts)| timed(at_ns, texts)));
        lines.extend(world.judgements().iter().map(judgement));
        lines
    }

    /// Formats one entry. A repeated exit with the same message gives no lines, because a server may be in a crash
    /// loop.
    fn entry(&self, place: usize, entry: &Entry) -> Vec<String> {
        let lost = entry.is_lost.then(|| "✗ the client did not get this response".to_owned());
        match &entry.what {
            EntryKind::Answered(ended) => answered(ended).into_iter().chain(lost).collect(),
            EntryKind::Received { command, answer } => {
                received(command, answer).into_iter().chain(lost).collect()
            }
            EntryKind::Exited(node, reason) => {
                let is_same = |other: &&Entry| matches!(&other.what, EntryKind::Exited(by, why) if by == node && why == reason);
                if self.entries[..place].iter().any(|other| is_same(&other)) {
                    return Vec::new();
                }
                let count = self.entries.iter().filter(is_same).count() as u64;
                vec![format!("{node} exited: {reason}{}", times(count))]
            }
            EntryKind::Warned(node, warning) => {
                vec![format!("{node} warns: {}{}", warning.text, times(entry.times))]
            }
            EntryKind::Happened { node, text, .. } => {
                let node = node.map_or_else(String::new, |node| format!("{node} "));
                let more = match entry.times - 1 {
                    0 => String::new(),
                    more => format!(" ({more} more later)"),
                };
                vec![format!("{node}{text}{more}")]
            }
        }
    }
}

/// Prefixes the first line with the time in whole milliseconds, and indents the other lines.
fn timed(at_ns: u64, texts: Vec<String>) -> impl Iterator<Item = String> {
    let time = print_time(at_ns / MILLISECOND_NS * MILLISECOND_NS);
    texts.into_iter().enumerate().map(move |(place, text)| match place {
        0 => format!("  {time:<7} {text}"),
        _ => format!("            {text}"),
    })
}

fn times(count: u64) -> String {
    if count > 1 { format!(" ({count} times)") } else { String::new() }
}

fn figures(world: &World) -> Vec<String> {
    let (time, operations) = (print_time(world.now_ns()), world.operations_at_end());
    let (events, fingerprint) = (world.event(), world.fingerprint());
    let mut lines = vec![
        format!("  {time} virtual, {events} events, fingerprint {fingerprint:016x}"),
        format!(
            "  operations: {} acknowledged, {} failed, {} unknown",
            operations.acknowledged, operations.failed, operations.unknown
        ),
    ];
    lines.extend(
        last_error_of_load(world)
            .map(|error| format!("    the last workload operation failed: {error}")),
    );
    lines.push(invariants(world));
    lines.extend(known_bugs(world));
    lines.extend(reasons(world));
    let names = |faults: &FaultNames| faults.iter().collect::<Vec<_>>().join(", ");
    if !world.faults_drawn().is_empty() {
        lines.push(format!("  faults injected: {}", names(world.faults_drawn())));
        let fired = Some(names(&world.faults_fired())).filter(|fired| !fired.is_empty());
        lines.push(format!("  faults that took effect: {}", fired.as_deref().unwrap_or("none")));
    }
    lines
}

/// Returns the error of the last workload operation, if it failed. Workload operations are not listed otherwise.
fn last_error_of_load(world: &World) -> Option<Phrase> {
    let last = world.clients().ended().rfind(|ended| ended.operation.client.is_automatic())?;
    console::answer_of(last).error.filter(|_| last.outcome == Outcome::Failed)
}

/// Lists the invariants that are violated, and counts the others by their result.
fn invariants(world: &World) -> String {
    let (checks, found) = (world.checks(), world.checks().results());
    let (mut held, mut inconclusive, mut unexercised, mut violated) = (0, 0, 0, Vec::new());
    for invariant in checks.invariants() {
        match found.state(invariant) {
            State::Holds { .. } => held += 1,
            State::Violated { .. } => violated.push(invariant.id()),
            State::Unknown { .. }
                if found.inconclusive_invariants().any(|(one, _)| one == invariant) =>
            {
                inconclusive += 1;
            }
            State::Unknown { .. } => unexercised += 1,
        }
    }
    let mut parts = vec![format!("  invariants: {held} hold")];
    parts.extend((!violated.is_empty()).then(|| format!("violated: {}", violated.join(" "))));
    parts.extend((inconclusive > 0).then(|| format!("{inconclusive} inconclusive")));
    parts.extend((unexercised > 0).then(|| format!("{unexercised} not exercised")));
    parts.join("; ")
}

/// Names the bugs of the simulated release that violate the same invariants as this run. That is only a guess at the cause.
fn known_bugs(world: &World) -> impl Iterator<Item = String> {
    let (checks, flags) = (world.checks(), world.spec().engine.flags());
    let is_explained = world.may_lose_writes();
    let violated = checks.invariants().into_iter();
    let violated = violated.filter(move |it| !is_explained && checks.results().is_broken(*it));
    violated.flat_map(|invariant| {
        let bugs = flags.bugs_violating(invariant).into_iter();
        bugs.map(move |bug| format!("    a possible cause of {}: {bug}", invariant.id()))
    })
}

/// Explains why checks are inconclusive, one line per reason.
fn reasons(world: &World) -> Vec<String> {
    let mut groups: Vec<(String, &Phrase)> = Vec::new();
    for (invariant, why) in world.checks().results().inconclusive_invariants() {
        match groups.iter_mut().find(|(_, known)| *known == why) {
            Some((ids, _)) => *ids = format!("{ids} {}", invariant.id()),
            None => groups.push((invariant.id().to_owned(), why)),
        }
    }
    groups.iter().map(|(ids, why)| format!("    inconclusive {ids}: {why}")).collect()
}

/// An external client's request is shown in words, and its values are shortened.
fn answered(ended: &Ended) -> Vec<String> {
    let Operation { client, command, node, named, held_ns, .. } = &ended.operation;
    let server = command.is_about_server().then_some(*node).or(*named);
    let server = server.map_or_else(String::new, |node| format!("on {node} "));
    let mut ended = ended.clone();
    let request = match client.external() {
        Some(client) => {
            Arc::make_mut(&mut ended.answer).body.shorten_values();
            format!("client {client} {server}{}", command.in_words())
        }
        None => format!("{server}{}", command.without_bytes()),
    };
    let console::Answer { output, error, .. } = console::answer_of(&ended);
    let mut lines = exchange(&request, &error.unwrap_or(output));
    lines.extend(ended.answer.body.footnote());
    if *held_ns >= MILLISECOND_NS {
        let time = print_time(held_ns / MILLISECOND_NS * MILLISECOND_NS);
        lines.push(format!("! a fault held this request for up to {time}"));
    }
    lines
}

/// Returns a command and the lines of its output, with binary data shortened.
///
/// The output does not mark where a value ends, and a binary value may contain line breaks. Consecutive binary lines
/// therefore count as one value.
fn exchange(command: &str, output: &str) -> Vec<String> {
    let is_binary = |line: &str| {
        line.contains(|one: char| {
            one == char::REPLACEMENT_CHARACTER || one.is_control() && one != '\t'
        })
    };
    let mut lines = vec![command.to_owned()];
    let output: Vec<&str> = output.lines().collect();
    for run in output.chunk_by(|line, next| is_binary(line) && is_binary(next)) {
        lines.push(if is_binary(run[0]) { shortened(&run.join("\n")) } else { run[0].to_owned() });
    }
    lines
}

/// Returns the start of binary data as one line.
fn shortened(data: &str) -> String {
    let (mut text, mut rest) = (String::new(), data.chars());
    for one in rest.by_ref().take(BINARY_CHARS_MAX) {
        if one.is_control() {
            text.extend(one.escape_default());
        } else {
            text.push(one);
        }
    }
    text.extend(rest.next().map(|_| '…'));
    text
}

fn received(command: &str, answer: &WatchAnswer) -> Vec<String> {
    let mut answer = answer.clone();
    if command.starts_with("client ") {
        answer.shorten_values();
    }
    let output = answer.print().unwrap_or_else(|error| error);
    let mut lines = exchange(command, &output);
    if let Some(revision) = answer.compacted() {
        lines.push(format!("compact revision {revision}"));
    }
    lines
}

/// Formats a remark as a comment. Only notes and questions are printed.
fn remark(remark: &Remark) -> Option<String> {
    Some(match remark {
        Remark::Note(text) => format!("# {text}"),
        Remark::Ask(Question { text, answers, right }) => {
            let right = right.map_or_else(String::new, |place| format!(" {}", answers[place]));
            format!("# {text} ({}){right}", answers.join(", "))
        }
        Remark::Meanwhile(_) | Remark::Reason(..) | Remark::Try(_) | Remark::Stage(_) => {
            return None;
        }
    })
}

fn violation(violation: &Violation) -> String {
    let invariant = violation.invariant.info();
    format!("✗ {} {}: {}", invariant.id, invariant.name, violation.detail)
}

fn judgement(judgement: &Judgement) -> String {
    let Judgement { line, expectation, ok, detail, .. } = judgement;
    let mark = if *ok == Some(true) { "✓" } else { "✗" };
    format!("  {mark} line {line}: {expectation}: {detail}")
}
