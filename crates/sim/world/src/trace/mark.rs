//! Marks: notable events in a run, which users can jump to on the timeline.

use phrase::{Phrase, say};

use super::{Record, TraceEvent};
use crate::scenario::{Action, Fault};
use crate::view::timeline::{Mark, MarkKind};

/// Returns the mark for a record, if the record is notable.
pub(super) fn of(record: &Record) -> Option<Mark> {
    let kind = kind(&record.what)?;
    let (node, text) = if let TraceEvent::Acted(action) = &record.what {
        (None, action.to_string().into())
    } else {
        super::describe_record(&record.what)?
    };
    Some(Mark {
        event: record.event,
        at_ns: record.at_ns,
        kind,
        node,
        text,
        reason: reason(&record.what),
    })
}

/// Says why a timer has caused an event.
#[expect(clippy::wildcard_enum_match_arm, reason = "no timer causes the other marks")]
fn reason(what: &TraceEvent) -> Option<Phrase> {
    match what {
        TraceEvent::Reported(_, event) => event.reason(),
        TraceEvent::Purged { retained: Some(count), .. } => Some(say!(
            "Autopurge keeps the {count} newest snapshots and their logs. One older log stays: it may have later transactions."
        )),
        _ => None,
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "most of what happens is worth no mark")]
fn kind(what: &TraceEvent) -> Option<MarkKind> {
    Some(match what {
        TraceEvent::Acted(action) => match &**action {
            Action::Expect(_) => return None,
            Action::Fault(fault) if is_cut(fault) => MarkKind::Cut,
            _ => MarkKind::Act,
        },
        TraceEvent::Reported(_, event) => event.mark()?,
        TraceEvent::Purged { .. } => MarkKind::Purge,
        TraceEvent::Booted(_, boots) if *boots > 1 => MarkKind::Start,
        TraceEvent::PowerCut { .. } | TraceEvent::Died(..) => MarkKind::Crash,
        _ => return None,
    })
}

fn is_cut(fault: &Fault) -> bool {
    matches!(
        fault,
        Fault::Partition(_) | Fault::Isolate(_) | Fault::Cut(_) | Fault::Bridge(_) | Fault::Ring(_)
    )
}
