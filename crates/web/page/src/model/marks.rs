//! Places times and marks on the timeline, and lists the marks among the events.

use sim_view::timeline::{Mark, MarkKind};
use sim_view::{LogLine, Tone};

/// The number of marker positions. If markers share a position, only the most important is drawn.
const PLACES: u64 = 160;
/// Maximum number of older markers listed.
const MARKS_MAX: usize = 100;

/// Returns a time's horizontal position between two other times.
pub(crate) fn share(at_ns: u64, first_ns: u64, newest_ns: u64) -> String {
    let length = u128::from(newest_ns.saturating_sub(first_ns).max(1));
    let hundredths = u128::from(at_ns.saturating_sub(first_ns)) * 10_000 / length;
    format!("{}.{:02}%", hundredths / 100, hundredths % 100)
}

#[expect(clippy::cast_precision_loss, reason = "a pixel is coarser")]
#[expect(clippy::cast_possible_truncation, reason = "between the two ends")]
#[expect(clippy::cast_sign_loss, reason = "clamped")]
pub(crate) fn between(share: f64, first_ns: u64, newest_ns: u64) -> u64 {
    first_ns + ((newest_ns.saturating_sub(first_ns)) as f64 * share.clamp(0.0, 1.0)) as u64
}

/// Returns the markers to draw, one per position.
pub(crate) fn drawn(marks: &[Mark], first_ns: u64, newest_ns: u64) -> Vec<&Mark> {
    let width = (newest_ns.saturating_sub(first_ns) / PLACES).max(1);
    let place = |mark: &Mark| mark.at_ns.saturating_sub(first_ns) / width;
    let mut drawn: Vec<&Mark> = Vec::new();
    for mark in marks {
        match drawn.last_mut() {
            Some(last) if place(last) == place(mark) => {
                if weight(mark.kind) > weight(last.kind) {
                    *last = mark;
                }
            }
            _ => drawn.push(mark),
        }
    }
    drawn
}

fn weight(kind: MarkKind) -> u8 {
    match kind {
        MarkKind::Violation => 7,
        MarkKind::Crash => 6,
        MarkKind::Leader => 5,
        MarkKind::Cut => 4,
        MarkKind::Act => 3,
        MarkKind::Start | MarkKind::Expiry => 2,
        MarkKind::Compaction => 1,
        MarkKind::Snapshot | MarkKind::Purge => 0,
    }
}

/// Marks older than the events, newest first.
pub(crate) fn earlier(marks: &[Mark], log: &[LogLine]) -> impl Iterator<Item = LogLine> {
    let first = log.first().map_or(0, |line| line.event);
    marks.iter().rev().filter(move |mark| mark.event < first).take(MARKS_MAX).map(|mark| LogLine {
        event: mark.event,
        at_ns: mark.at_ns,
        node: mark.node,
        tone: tone(mark.kind),
        source: String::new(),
        text: mark.text.clone(),
    })
}

fn tone(kind: MarkKind) -> Tone {
    match kind {
        MarkKind::Leader => Tone::Agreed,
        MarkKind::Crash | MarkKind::Cut | MarkKind::Violation => Tone::Broken,
        MarkKind::Act
        | MarkKind::Start
        | MarkKind::Compaction
        | MarkKind::Snapshot
        | MarkKind::Purge
        | MarkKind::Expiry => Tone::Plain,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mark(event: u64, kind: MarkKind) -> Mark {
        Mark { event, at_ns: event * 1_000, kind, node: None, text: "".into(), reason: None }
    }

    #[test]
    fn of_marks_at_one_place_the_weightiest_is_drawn() {
        let marks = [
            mark(1, MarkKind::Act),
            mark(2, MarkKind::Crash),
            mark(3, MarkKind::Snapshot),
            mark(9_000, MarkKind::Snapshot),
        ];
        let events = |newest| -> Vec<u64> {
            drawn(&marks, 0, newest).into_iter().map(|mark| mark.event).collect()
        };
        assert_eq!(events(9_000_000), [2, 9_000]);
        assert_eq!(events(1_000), [1, 2, 3, 9_000], "all have their place");
    }

    #[test]
    fn a_time_is_where_the_pointer_was() {
        assert_eq!(share(between(0.25, 1_000, 9_000), 1_000, 9_000), "25.00%");
        assert_eq!(between(-1.0, 5, 9), 5);
        assert_eq!(between(2.0, 5, 9), 9);
        assert_eq!(share(7, 7, 7), "0.00%", "a run that has not begun");
    }

    #[test]
    fn marks_from_before_the_listed_events_are_listed_too() {
        let mark = |event| Mark {
            event,
            at_ns: event,
            kind: MarkKind::Crash,
            reason: None,
            node: None,
            text: format!("mark {event}").into(),
        };
        let line = |event| LogLine {
            source: String::new(),
            event,
            at_ns: event,
            node: None,
            tone: Tone::Plain,
            text: format!("event {event}").into(),
        };
        let texts = |log: &[LogLine]| {
            let marks = [mark(2), mark(5), mark(9)];
            earlier(&marks, log).map(|line| line.text).collect::<Vec<_>>()
        };
        assert_eq!(texts(&[line(7), line(9)]), ["mark 5", "mark 2"], "newest first");
        assert_eq!(texts(&[]), [""; 0], "nothing has happened at this moment");
    }
}
