//! The timeline: a slider over the whole run, with markers for notable events.

use sim_view::search::{FUTURES, Sample};
use sim_view::timeline::{Mark, MarkKind};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use crate::actions::Actions;
use crate::words::{self, quantity};
use web_protocol::{Command, Span, Timeline};

use super::time_scale::Scale;

/// The number of marker positions. If markers share a position, only the most important is drawn.
const PLACES: u64 = 160;

pub(crate) struct Shown<'a> {
    /// The run and its branches.
    pub(crate) timeline: &'a Timeline,
    /// For sampled points in time, how many alternative runs ended in the same failure.
    pub(crate) curve: &'a [Sample],
    /// The run's time range.
    pub(crate) span: Span,
    /// The time that is on the clock.
    pub(crate) now_ns: u64,
    /// The current event number.
    pub(crate) event: u64,
}

/// Draws the line.
pub(crate) fn track(actions: &Actions, props: &Shown) -> Html {
    let Span { first_ns, newest_ns, end_ns, .. } = props.span;
    let ahead = props
        .timeline
        .planned
        .iter()
        .filter(move |(at_ns, _)| (newest_ns + 1..=end_ns).contains(at_ns));
    let newest_ns = newest_ns.max(props.now_ns).max(end_ns);
    let now = share(props.now_ns, first_ns, newest_ns);
    let seconds = |ns: u64| (ns / 1_000_000_000).to_string();
    let marks = drawn(&props.timeline.marks, first_ns, newest_ns)
        .into_iter()
        .map(|mark| draw(actions, mark, first_ns, newest_ns));
    html! {
        <div
            class="track"
            role="slider"
            tabindex="0"
            aria-label={words::MOMENT.spoken()}
            aria-valuemin={seconds(first_ns)}
            aria-valuemax={seconds(newest_ns)}
            aria-valuenow={seconds(props.now_ns)}
            aria-valuetext={format!("{}, {}", quantity::time(props.now_ns), words::event(props.event))}
            onpointerdown={pointed(actions, first_ns, newest_ns, true)}
            onpointermove={pointed(actions, first_ns, newest_ns, false)}
        >
            <Scale {first_ns} {newest_ns} />
            <svg aria-hidden="true">
                <rect class="rail" y="50%" width="100%" height="3" />
                <rect class="been" y="50%" width={now.clone()} height="3" />
                { for props.curve.windows(2).map(|pair| stretch(pair, first_ns, newest_ns)) }
                { for marks }
                <g>
                    { for ahead.map(|(at_ns, line)| planned(*at_ns, line, share(*at_ns, first_ns, newest_ns))) }
                </g>
                <rect class="thumb" x={now} y="50%" width="5" height="16" />
            </svg>
        </div>
    }
}

/// Draws a command that has yet to run.
fn planned(at_ns: u64, line: &str, cx: String) -> Html {
    html! {
        <circle class="planned" {cx} cy="50%" r="4">
            <title>{ format!("{}{}{line}", quantity::time(at_ns), words::COLON) }</title>
        </circle>
    }
}

/// Returns a time's horizontal position between two other times.
pub(super) fn share(at_ns: u64, first_ns: u64, newest_ns: u64) -> String {
    let length = u128::from(newest_ns.saturating_sub(first_ns).max(1));
    let hundredths = u128::from(at_ns.saturating_sub(first_ns)) * 10_000 / length;
    format!("{}.{:02}%", hundredths / 100, hundredths % 100)
}

/// Draws the curve between two points.
fn stretch(pair: &[Sample], first_ns: u64, newest_ns: u64) -> Html {
    let x = |moment: &Sample| share(moment.at_ns, first_ns, newest_ns);
    let y = |moment: &Sample| format!("{}%", 100 - 100 * moment.alike / FUTURES);
    let (from, to) = (&pair[0], &pair[1]);
    html! { <line class="curve" x1={x(from)} y1={y(from)} x2={x(to)} y2={y(to)} /> }
}

/// Returns the markers to draw, one per position.
fn drawn(marks: &[Mark], first_ns: u64, newest_ns: u64) -> Vec<&Mark> {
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

fn draw(actions: &Actions, mark: &Mark, first_ns: u64, newest_ns: u64) -> Html {
    let (actions, event) = (actions.clone(), mark.event);
    let click = Callback::from(move |press: PointerEvent| {
        press.stop_propagation();
        actions.go_to(event);
    });
    let node = mark.node.map_or_else(String::new, |node| format!("{node} "));
    html! {
        <text
            key={mark.event}
            data-kind={mark.kind.name()}
            x={share(mark.at_ns, first_ns, newest_ns)}
            y="50%"
            onpointerdown={click}
        >
            <title>
                { format!("{}{}{node}{}", quantity::time(mark.at_ns), words::COLON, mark.text) }
            </title>
            { words::mark(mark.kind) }
        </text>
    }
}

/// Seeks to the time under the pointer, on press and while dragging.
fn pointed(
    actions: &Actions,
    first_ns: u64,
    newest_ns: u64,
    is_press: bool,
) -> Callback<PointerEvent> {
    let actions = actions.clone();
    Callback::from(move |event: PointerEvent| {
        // Yew handles all events at the root, so the current target is not this element.
        let pointed = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        let track = pointed.and_then(|pointed| pointed.closest(".track").ok().flatten());
        let Some(track) = track.filter(|_| event.buttons() & 1 == 1) else { return };
        if is_press {
            // If capture fails, dragging works only while the pointer stays on the timeline.
            let _ = track.set_pointer_capture(event.pointer_id());
        }
        let rectangle = track.get_bounding_client_rect();
        let share = (f64::from(event.client_x()) - rectangle.left()) / rectangle.width().max(1.0);
        actions.send(Command::SeekTime { at_ns: between(share, first_ns, newest_ns) });
    })
}

#[expect(clippy::cast_precision_loss, reason = "a pixel is coarser")]
#[expect(clippy::cast_possible_truncation, reason = "between the two ends")]
#[expect(clippy::cast_sign_loss, reason = "clamped")]
fn between(share: f64, first_ns: u64, newest_ns: u64) -> u64 {
    first_ns + ((newest_ns.saturating_sub(first_ns)) as f64 * share.clamp(0.0, 1.0)) as u64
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
}
