//! Marks: what happened in a run that people want to go back to.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::{Record, TraceEvent};
use crate::scenario::{Action, Fault, Node};

/// One of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The moment.
    pub event: u64,
    /// Its virtual time.
    pub at_ns: u64,
    /// Its kind.
    pub kind: MarkKind,
    /// The server that it is about.
    pub node: Option<Node>,
    /// In words, without the server.
    pub text: Phrase,
}

/// What happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MarkKind {
    /// Somebody acted: the visitor, a line of the scenario, a plan.
    Act,
    /// A server leads, or serves alone.
    Leader,
    /// A server lost its power or ended.
    Crash,
    /// It came back.
    Start,
    /// The network was cut.
    Cut,
    /// History was compacted.
    Compaction,
    /// A snapshot was taken or installed.
    Snapshot,
    /// A promise was broken.
    Violation,
}

impl MarkKind {
    /// As scripts read it.
    pub fn name(self) -> &'static str {
        match self {
            MarkKind::Act => "act",
            MarkKind::Leader => "leader",
            MarkKind::Crash => "crash",
            MarkKind::Start => "start",
            MarkKind::Cut => "cut",
            MarkKind::Compaction => "compaction",
            MarkKind::Snapshot => "snapshot",
            MarkKind::Violation => "violation",
        }
    }
}

impl Mark {
    /// The mark of what happened, if it is worth one.
    pub(crate) fn of(record: &Record) -> Option<Mark> {
        let kind = kind(&record.what)?;
        let (node, text) = if let TraceEvent::Acted(action) = &record.what {
            (None, action.to_string().into())
        } else {
            crate::view::said_of(&record.what)?
        };
        Some(Mark { event: record.event, at_ns: record.at_ns, kind, node, text })
    }

    /// Whether it has these words, which are in lower case.
    pub(crate) fn says(&self, words: &str) -> bool {
        let node = self.node.map_or_else(String::new, |node| format!("{node} "));
        format!("{node}{}", self.text).to_ascii_lowercase().contains(words)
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
        TraceEvent::Told(_, event) => event.mark()?,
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
