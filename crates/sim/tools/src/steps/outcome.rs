//! Puts the result of a line into a few words. `sim/world/tests/it/claims/outcomes.rs` checks them by experiments.

use phrase::{Phrase, say};
use sim::activity::{LineResult, LoadTally};
use sim::base::{ClientId, Node, Tone};
use sim::scenario::Action;
use sim::view::{Label, Reply};
use sim::world::World;

use crate::stages::{entry_name, revision_name};

/// A row has room for the names of this many servers.
const NAMES_MAX: usize = 2;

/// An outcome and its tone.
pub(super) type Said = (Phrase, Tone);

/// Describes a result in the world that has run furthest. `has_one_key` is false for a range of keys.
pub(super) fn describe(
    result: &LineResult,
    action: &Action,
    has_one_key: bool,
    world: &World,
    tally: &dyn Fn(u32) -> LoadTally,
) -> Said {
    match result {
        LineResult::Done => (say!("outcome" => "done"), Tone::Plain),
        LineResult::Skipped => (say!("outcome" => "skipped"), Tone::Undecided),
        LineResult::Refused(why) => failure(why),
        LineResult::Waiting => (say!("outcome" => "waiting"), Tone::Undecided),
        LineResult::Dropped => no_reply(),
        LineResult::Answered { reply, printed, .. } if !has_one_key => of_reply(reply, printed),
        LineResult::Answered { reply, revision, printed } => {
            of_key(action, reply, *revision, printed, world)
        }
        LineResult::Load(client) => of_load(*client, tally(*client), world),
        LineResult::Unsynced { entry, only_on } => unsynced(&entry_name(world, *entry), only_on),
        LineResult::PowerCut => (say!("outcome" => "down"), Tone::Plain),
        LineResult::Starting => (say!("outcome" => "not serving yet"), Tone::Undecided),
        LineResult::Serving => (say!("outcome" => "serving"), Tone::Agreed),
        LineResult::Exited(node) => (say!("outcome" => "{node} exits"), Tone::Broken),
        LineResult::Expectation(at) => match world.judgements().get(*at).and_then(|it| it.ok) {
            Some(true) => (say!("outcome" => "passed"), Tone::Agreed),
            Some(false) => (say!("outcome" => "failed"), Tone::Broken),
            None => (say!("outcome" => "waiting"), Tone::Undecided),
        },
    }
}

fn unsynced(entry: &Phrase, only_on: &[Node]) -> Said {
    let text = match only_on.len() {
        0 => say!("outcome" => "{entry} not synced"),
        1..=NAMES_MAX => {
            let nodes = Phrase::list(only_on.iter().map(Node::to_string));
            say!("outcome" => "{entry} not synced on {nodes}")
        }
        count => say!("outcome" => "{entry} not synced on {count} servers"),
    };
    (text, Tone::Broken)
}

fn failure(why: &str) -> Said {
    (say!("outcome" => "failed: {}", why.trim_start_matches("Error: ")), Tone::Broken)
}

fn no_reply() -> Said {
    (say!("outcome" => "no reply"), Tone::Undecided)
}

#[expect(clippy::wildcard_enum_match_arm, reason = "only the pictures make the other replies")]
fn of_reply(reply: &Reply, printed: &str) -> Said {
    match reply {
        Reply::Ok | Reply::Read(_) => (say!("outcome" => "OK"), Tone::Agreed),
        Reply::CompareFailed => (say!("outcome" => "comparison failed"), Tone::Plain),
        Reply::TimedOut => (say!("outcome" => "timeout"), Tone::Undecided),
        Reply::Lost => no_reply(),
        _ => failure(printed),
    }
}

fn of_key(
    action: &Action,
    reply: &Reply,
    revision: Option<i64>,
    printed: &str,
    world: &World,
) -> Said {
    let label =
        if let Action::Client(request) = action { Some(request.command.label()) } else { None };
    let missing = || (say!("outcome" => "no such key"), Tone::Plain);
    match (reply, revision) {
        (Reply::Read(Some(value)), _) => (say!("outcome" => "gets {}", value.text), Tone::Agreed),
        (Reply::Read(None), _) => missing(),
        // etcdctl prints the number of deleted keys.
        (Reply::Ok, _) if label.as_ref().is_some_and(Label::is_deletion) && printed == "0" => {
            missing()
        }
        (Reply::Ok, Some(revision)) => {
            (say!("outcome" => "OK, {}", revision_name(world, revision)), Tone::Agreed)
        }
        _ => of_reply(reply, printed),
    }
}

/// Whether a result is still open, so that it depends on how long the run goes on.
#[expect(clippy::wildcard_enum_match_arm, reason = "the others have ended")]
pub(super) fn is_open(result: &LineResult, world: &World) -> bool {
    match result {
        LineResult::Waiting => true,
        LineResult::Load(client) => is_running(*client, world),
        LineResult::Expectation(at) => world.judgements().get(*at).is_none_or(|it| it.ok.is_none()),
        _ => false,
    }
}

fn is_running(load: u32, world: &World) -> bool {
    let clients = world.clients();
    clients.workloads.first_of(load).is_some() || clients.under_way(ClientId::Simulated(load)) > 0
}

fn of_load(client: u32, LoadTally { acknowledged, ended }: LoadTally, world: &World) -> Said {
    if is_running(client, world) {
        (say!("outcome" => "running, {acknowledged} OK"), Tone::Plain)
    } else if acknowledged == ended {
        (say!("outcome" => "{acknowledged} OK"), Tone::Agreed)
    } else {
        (say!("outcome" => "{acknowledged} of {ended} OK"), Tone::Undecided)
    }
}
