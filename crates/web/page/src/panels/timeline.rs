//! The timeline: a slider over the whole run, with markers for notable events.

use sim_view::search::{FUTURES, Sample};
use sim_view::timeline::Mark;
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::marks::{between, drawn, share};
use crate::words::{self, quantity};
use web_protocol::{Command, Span, Timeline};

use super::time_scale::Scale;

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

/// Draws the curve between two points.
fn stretch(pair: &[Sample], first_ns: u64, newest_ns: u64) -> Html {
    let x = |moment: &Sample| share(moment.at_ns, first_ns, newest_ns);
    let y = |moment: &Sample| format!("{}%", 100 - 100 * moment.alike / FUTURES);
    let (from, to) = (&pair[0], &pair[1]);
    html! { <line class="curve" x1={x(from)} y1={y(from)} x2={x(to)} y2={y(to)} /> }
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
