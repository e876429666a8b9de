//! Text descriptions of events.

use phrase::{Phrase, Text, say};

use super::{Record, Trace, TraceEvent};
use crate::base::{Node, Outcome, Tone};
use crate::engine::Engine;
use crate::scenario::{Action, Fault};
use crate::view::LogLine;

/// The most deleted files that a line names. The trace has all.
const FILES_NAMED: usize = 8;

/// Returns the latest notable events, oldest first.
pub fn log_lines(trace: &Trace, lines: usize, engine: &Engine) -> Vec<LogLine> {
    let notable = trace.notable();
    let skipped = notable.len().saturating_sub(lines);
    notable.skip(skipped).filter_map(|record| line(record, engine)).collect()
}

/// Whether the event appears in the event log.
pub(crate) fn is_notable(what: &TraceEvent) -> bool {
    describe(what, Text::of("")).is_some()
}

fn line(record: &Record, engine: &Engine) -> Option<LogLine> {
    let Description { node, tone, text } = describe(&record.what, engine.stream)?;
    let source = source_of(&record.what).to_owned();
    Some(LogLine { event: record.event, at_ns: record.at_ns, node, tone, source, text })
}

/// Returns the key of the upstream function for an event. Power and network faults have none.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other events happen outside of servers")]
fn source_of(what: &TraceEvent) -> &'static str {
    match what {
        TraceEvent::Reported(_, event) => event.source(),
        TraceEvent::Booted(_, 1) => "@start",
        TraceEvent::Booted(..) => "@restart",
        _ => "",
    }
}

/// Returns the server involved and a description of the event.
pub fn describe_record(what: &TraceEvent) -> Option<(Option<Node>, Phrase)> {
    describe(what, Text::of("")).map(|Description { node, text, .. }| (node, text))
}

struct Description {
    node: Option<Node>,
    tone: Tone,
    text: Phrase,
}

#[expect(clippy::unnecessary_wraps, reason = "it stands beside arms that have nothing to say")]
fn of(node: Node, tone: Tone, text: Phrase) -> Option<Description> {
    Some(Description { node: Some(node), tone, text })
}

/// Describes an event for the event log. Most events have no description and only enter the fingerprint. `stream` is
/// the engine's word for a client stream.
fn describe(what: &TraceEvent, stream: Text) -> Option<Description> {
    match what {
        TraceEvent::Acted(action) => acted(action),
        TraceEvent::Reported(node, event) => {
            event.describe().and_then(|(tone, text)| of(*node, tone, text))
        }
        TraceEvent::Booted(node, 1) => of(*node, Tone::Plain, say!("a server" => "starts")),
        TraceEvent::Booted(node, boots) => of(*node, Tone::Plain, say!("restarts (boot {boots})")),
        TraceEvent::PowerCut { node, survived, lost } => {
            of(*node, Tone::Broken, power_cut(*survived, *lost))
        }
        TraceEvent::Died(node, reason) => of(*node, Tone::Broken, say!("exits: {reason}")),
        TraceEvent::Flipped { node, ok: true } => {
            of(*node, Tone::Broken, say!("has a flipped bit on its disk"))
        }
        TraceEvent::Skipped(node) => {
            of(*node, Tone::Plain, say!("command skipped: not possible in this state"))
        }
        TraceEvent::Purged { node, files, .. } => of(*node, Tone::Plain, purged(files)),
        TraceEvent::DiskTouched { node, ok: false } => {
            of(*node, Tone::Plain, say!("disk fault skipped: no such location"))
        }
        TraceEvent::Flipped { node, ok: false } => {
            of(*node, Tone::Plain, say!("bit flip skipped: no such byte"))
        }
        TraceEvent::Ended { request, outcome: Outcome::Unknown, .. } => Some(Description {
            node: None,
            tone: Tone::Undecided,
            text: say!("request {request}: no reply, outcome unknown"),
        }),
        TraceEvent::HostRefused(why) => Some(Description {
            node: None,
            tone: Tone::Undecided,
            text: say!("the command failed: {why}"),
        }),
        TraceEvent::WatchBroken { watcher } => Some(Description {
            node: None,
            tone: Tone::Plain,
            text: say!("{stream} {watcher} lost its connection and is reconnecting"),
        }),
        TraceEvent::Ticked(_)
        | TraceEvent::SyncIssued(..)
        | TraceEvent::Synced(..)
        | TraceEvent::Sent { .. }
        | TraceEvent::Delivered { .. }
        | TraceEvent::Lost { .. }
        | TraceEvent::Unreachable(..)
        | TraceEvent::Requested { .. }
        | TraceEvent::Received(..)
        | TraceEvent::Replied(..)
        | TraceEvent::Ended { .. }
        | TraceEvent::Judged { .. }
        | TraceEvent::DiskTouched { ok: true, .. }
        | TraceEvent::WatchOpened { .. }
        | TraceEvent::WatchReceived { .. } => None,
    }
}

fn purged(files: &[String]) -> Phrase {
    let names = Phrase::list(files.iter().take(FILES_NAMED));
    match files.len().saturating_sub(FILES_NAMED) {
        _ if files.is_empty() => say!("has no files to purge"),
        0 => say!("purges {names}"),
        more => say!("purges {names} and {more} more"),
    }
}

fn power_cut(survived: u64, lost: u64) -> Phrase {
    match (survived, lost) {
        (0, 0) => say!("loses power; everything was synced"),
        (0, 1) => say!("loses power; 1 disk write had not been synced"),
        (0, lost) => say!("loses power; {lost} disk writes had not been synced"),
        (survived, lost) => {
            say!("loses power; {lost} of {} unsynced disk writes are lost", survived + lost)
        }
    }
}

fn acted(action: &Action) -> Option<Description> {
    let tone = match action {
        Action::Client(_) | Action::Expect(_) | Action::External(_) => return None,
        Action::Fault(Fault::Reload(_) | Fault::Chaos(_)) | Action::Load(_) | Action::Host(_) => {
            Tone::Plain
        }
        Action::Fault(fault) if fault.breaks() => Tone::Broken,
        Action::Bug(_) => Tone::Broken,
        Action::Fault(_) => Tone::Agreed,
    };
    Some(Description { node: None, tone, text: action.to_string().into() })
}
