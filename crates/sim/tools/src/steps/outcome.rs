//! Finds the outcome of a line as a value, and puts it into a few words.
//!
//! `sim/world/tests/it/claims/outcomes.rs` checks the words by experiments.

use phrase::{Phrase, say};
use sim::activity::{LineOutcome, Outcomes, Started};
use sim::base::{ClientId, Node, Tone};
use sim::view::{Response, StepOutcome, StepResult};
use sim::world::World;

use crate::stages::{entry_name, list_words, response_words};

/// A row has room for the names of this many servers.
const NAMES_MAX: usize = 2;

/// A line's outcome in the world that has run furthest.
pub(super) struct Found {
    pub(super) outcome: StepOutcome,
    /// When a watch last had a message, or a start came to serve. A shorter run has another outcome.
    pub(super) changed_ns: u64,
}

impl Found {
    /// `parts` has the outcomes since the line, oldest first. Loads and watches go on after a reload.
    pub(super) fn of(line: &LineOutcome, parts: &[&Outcomes], world: &World) -> Found {
        let result = match line.started {
            None => return Found { outcome: line.outcome.clone(), changed_ns: line.changed_ns },
            Some(Started::Stream(watcher)) => return of_stream(watcher, parts),
            Some(Started::Load(client)) => of_load(client, parts, world),
            Some(Started::Expectation(at)) => {
                let verdict = world.judgements().get(at).and_then(|it| it.ok);
                verdict.map_or(StepResult::Waiting, StepResult::Judged)
            }
        };
        Found { outcome: result.into(), changed_ns: 0 }
    }

    /// Whether the outcome is the same for every run that lasts until this time.
    pub(super) fn is_final(&self, until_ns: u64) -> bool {
        let result = &self.outcome.result;
        !matches!(result, StepResult::Waiting | StepResult::Load { total: None, .. })
            && self.changed_ns <= until_ns
    }
}

fn of_stream(watcher: u64, parts: &[&Outcomes]) -> Found {
    let mut found = Found { outcome: StepResult::Waiting.into(), changed_ns: 0 };
    let mut events = 0;
    for tally in parts.iter().filter_map(|part| part.streams.tally(watcher)) {
        events += tally.events;
        found.outcome.digest = found.outcome.digest.wrapping_add(tally.digest);
        found.changed_ns = tally.changed_ns;
        let response = match &tally.response {
            Some(Response::Watching(_)) => Response::Watching(events),
            // A session that has expired since was still opened.
            Some(_)
                if matches!(found.outcome.result, StepResult::Answered(Response::Connected(_))) =>
            {
                continue;
            }
            Some(response) => response.clone(),
            None => continue,
        };
        found.outcome.result = StepResult::Answered(response);
    }
    found
}

fn of_load(client: u32, parts: &[&Outcomes], world: &World) -> StepResult {
    let clients = world.clients();
    let is_running = clients.workloads.first_of(client).is_some()
        || clients.under_way(ClientId::Simulated(client)) > 0;
    let tallies = || parts.iter().map(|part| part.load(client));
    StepResult::Load {
        acknowledged: tallies().map(|tally| tally.acknowledged).sum(),
        total: (!is_running).then(|| tallies().map(|tally| tally.ended).sum()),
    }
}

/// Describes a result.
pub(super) fn words(result: &StepResult, world: &World) -> Phrase {
    match result {
        StepResult::Done => say!("outcome" => "done"),
        StepResult::Skipped => say!("outcome" => "skipped"),
        StepResult::Waiting => say!("outcome" => "waiting"),
        StepResult::Answered(response) => response_words(response, world),
        StepResult::Sent => say!("outcome" => "sent on the stream"),
        StepResult::Vanished => say!("outcome" => "client gone"),
        StepResult::Load { acknowledged, total } => match total {
            None => say!("outcome" => "running, {acknowledged} OK"),
            Some(ended) if ended == acknowledged => say!("outcome" => "{acknowledged} OK"),
            Some(ended) => say!("outcome" => "{acknowledged} of {ended} OK"),
        },
        StepResult::Unsynced { entry, only_on } => unsynced(&entry_name(world, *entry), only_on),
        StepResult::PowerCut => say!("outcome" => "down"),
        StepResult::Starting => say!("outcome" => "not serving yet"),
        StepResult::Serving => say!("outcome" => "serving"),
        StepResult::Exited(node) => say!("outcome" => "{node} exits"),
        StepResult::Judged(true) => say!("outcome" => "passed"),
        StepResult::Judged(false) => say!("outcome" => "failed"),
        StepResult::Commands(count) => say!("outcome" => "commands: {count}"),
        StepResult::Saving => say!("outcome" => "not written yet"),
        StepResult::Saved => say!("outcome" => "snapshot written"),
        StepResult::Interrupted => say!("outcome" => "interrupted"),
        StepResult::Purged(files) => say!("outcome of a purge" => "deleted {}", list_words(files)),
        StepResult::Copied => say!("outcome" => "copied"),
        StepResult::Moved => say!("outcome" => "moved"),
        StepResult::Removed => say!("outcome" => "removed"),
        StepResult::Made => say!("outcome" => "directory made"),
        StepResult::Restored => say!("outcome" => "restored"),
    }
}

/// Adds an outcome's servers to its words, if the same step has hit other servers in another run.
pub(super) fn contrast(words: Phrase, outcome: &StepOutcome, other: &StepOutcome) -> Phrase {
    if outcome.servers == other.servers || outcome.servers.is_empty() {
        return words;
    }
    say!("outcome" => "{words} ({})", names(&outcome.servers))
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "most results are what their line has asked for"
)]
pub(super) fn tone(result: &StepResult) -> Tone {
    match result {
        StepResult::Answered(response) => match response {
            Response::Failed(_)
            | Response::RolledBack(_)
            | Response::WatchCompacted(_)
            | Response::Cancelled(_) => Tone::Broken,
            Response::TimedOut | Response::Lost => Tone::Undecided,
            Response::Missing
            | Response::NoLease
            | Response::Deleted(0)
            | Response::Transaction { holds: Some(false), .. } => Tone::Plain,
            _ => Tone::Agreed,
        },
        StepResult::Unsynced { .. } | StepResult::Exited(_) | StepResult::Judged(false) => {
            Tone::Broken
        }
        StepResult::Load { acknowledged, total: Some(ended) } if ended != acknowledged => {
            Tone::Undecided
        }
        StepResult::Skipped
        | StepResult::Waiting
        | StepResult::Starting
        | StepResult::Saving
        | StepResult::Interrupted => Tone::Undecided,
        StepResult::Load { total: Some(_), .. }
        | StepResult::Serving
        | StepResult::Saved
        | StepResult::Judged(true) => Tone::Agreed,
        _ => Tone::Plain,
    }
}

fn unsynced(entry: &Phrase, only_on: &[Node]) -> Phrase {
    match only_on.len() {
        0 => say!("outcome" => "{entry} not synced"),
        1..=NAMES_MAX => say!("outcome" => "{entry} not synced on {}", names(only_on)),
        count => say!("outcome" => "{entry} not synced on {count} servers"),
    }
}

fn names(nodes: &[Node]) -> Phrase {
    Phrase::list(nodes.iter().map(Node::to_string))
}
