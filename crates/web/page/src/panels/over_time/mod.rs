//! Over time: one server's sizes through the whole run, as lanes on one time axis.
//!
//! Pointing shows the values at a time, a click goes there, and dragging zooms. The playhead and the pointer are lines
//! above each [`plot`], so moving them draws no curve again.

mod axis;
mod lane;
mod load_form;
mod plot;
pub(crate) mod say;

use std::ops::Range;
use std::rc::Rc;

use sim_view::{Node, SteadyLoad};
use web_protocol::{Command, Timeline};
use web_sys::Element;
use yew::prelude::*;

use self::axis::Axis;
use self::lane::LaneRow;
use self::load_form::LoadForm;
use crate::actions::{Actions, browser, navigation, use_actions};
use crate::model::layout::Layout;
use crate::model::over_time::lanes::Lane;
use crate::model::over_time::plot::share;
use crate::model::over_time::{Chart, Choice};
use crate::model::page::{Page, PageEvent};
use crate::model::story::StoryEvent;
use crate::words::over_time as words;

/// A shorter drag is a click, and a click this near to a mark is on the mark.
const SLACK_PIXELS: f64 = 9.0;
/// The part of the axis that an arrow key moves.
const KEY_STEPS: u64 = 50;

#[derive(Properties, Clone, PartialEq)]
pub(crate) struct Props {
    chart: Rc<Chart>,
    servers: Rc<Vec<Node>>,
    timeline: Rc<Timeline>,
    /// The form for a load, if it is open.
    form: Option<SteadyLoad>,
    /// Whether the user has opened that form.
    is_form_asked: bool,
    /// A story chooses the time and the server.
    is_story: bool,
    has_settings: bool,
    /// The lanes that a story hides, and those that it highlights.
    hidden: Vec<String>,
    focused: Vec<String>,
}

impl Props {
    /// Returns `None` unless the view is on the screen, and a frame has it.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let chart = page.chart()?;
        let is_story = page.navigation.layout == Layout::Story;
        let staging = page.narration().filter(|_| is_story).map(|story| &story.staging);
        let has_form = page.over_time.has_form.unwrap_or(chart.view.is_young) && !is_story;
        Some(Props {
            servers: page.servers.clone(),
            timeline: page.timeline.clone(),
            form: has_form.then_some(page.over_time.load),
            is_form_asked: page.over_time.has_form == Some(true),
            is_story,
            has_settings: chart.view.can_change && !page.is_embedded && !page.reads_run(),
            hidden: staging.map_or_default(|staging| staging.hide.clone()),
            focused: staging.map_or_default(|staging| staging.focus.clone()),
            chart: Rc::new(chart),
        })
    }
}

/// Where the pointer is on the time axis.
#[derive(Clone, Copy, PartialEq)]
#[expect(clippy::struct_field_names, reason = "a name has its unit")]
struct Pointer {
    at_ns: u64,
    /// The time that [`SLACK_PIXELS`] cover.
    slack_ns: u64,
    /// Where its button went down, while it is held.
    pressed_ns: Option<u64>,
}

impl Pointer {
    #[expect(clippy::cast_precision_loss, reason = "a pixel is coarser")]
    #[expect(clippy::cast_possible_truncation, reason = "at most the range")]
    #[expect(clippy::cast_sign_loss, reason = "clamped")]
    fn of(event: &PointerEvent, range: &Range<u64>) -> Option<Pointer> {
        // Yew handles all events at the root, so the current target is not the plot.
        let plot = event.target_dyn_into::<Element>()?.closest(".plot").ok()??;
        let area = plot.get_bounding_client_rect();
        let time = |pixels: f64| {
            let share = (pixels / area.width().max(1.0)).clamp(0.0, 1.0);
            ((range.end - range.start) as f64 * share) as u64
        };
        let at_ns = range.start + time(f64::from(event.client_x()) - area.left());
        Some(Pointer { at_ns, slack_ns: time(SLACK_PIXELS), pressed_ns: None })
    }

    fn dragged(self) -> Option<Range<u64>> {
        let from_ns = self.pressed_ns.filter(|ns| ns.abs_diff(self.at_ns) > self.slack_ns)?;
        Some(from_ns.min(self.at_ns)..from_ns.max(self.at_ns))
    }
}

#[component]
pub(crate) fn OverTime(props: &Props) -> Html {
    let actions = use_actions();
    let pointer = use_state_eq(|| None::<Pointer>);
    let chart = &props.chart;
    let place = use_node_ref();
    // The content security policy forbids a `style` attribute.
    use_effect_with((place.clone(), positions(chart, *pointer)), |(place, positions)| {
        let Some(element) = place.cast() else { return };
        for (name, value) in positions {
            browser::set_style(&element, name, value);
        }
    });
    let on_pointer = |event_to_pointer: fn(&PointerEvent, Pointer, Option<Pointer>) -> Pointer| {
        let pointer = pointer.clone();
        let range = chart.range.clone();
        Callback::from(move |event: PointerEvent| {
            let own = Pointer::of(&event, &range);
            pointer.set(own.map(|own| event_to_pointer(&event, own, *pointer)));
        })
    };
    let onpointerdown = on_pointer(|event, own, _| {
        // The drag goes on outside the lane.
        if let Some(target) = event.target_dyn_into::<Element>() {
            _ = target.set_pointer_capture(event.pointer_id());
        }
        Pointer { pressed_ns: (event.button() == 0).then_some(own.at_ns), ..own }
    });
    let onpointermove = on_pointer(|_, own, before| Pointer {
        pressed_ns: before.and_then(|it| it.pressed_ns),
        ..own
    });
    let onpointerup = {
        let actions = actions.clone();
        let pointer = pointer.clone();
        let props = props.clone();
        Callback::from(move |event: PointerEvent| {
            let pressed_ns = pointer.and_then(|before| before.pressed_ns);
            if let Some(own) =
                Pointer::of(&event, &props.chart.range).filter(|_| pressed_ns.is_some())
            {
                release(&actions, &props, &event, Pointer { pressed_ns, ..own });
            }
            pointer.set(None);
        })
    };
    let onpointerleave = {
        let pointer = pointer.clone();
        Callback::from(move |_: PointerEvent| pointer.set(None))
    };
    let onkeydown = {
        let actions = actions.clone();
        let props = props.clone();
        Callback::from(move |event: KeyboardEvent| press(&actions, &props, &event))
    };
    let pointed_ns = pointer.map(|pointer| pointer.at_ns);
    let lane = |lane: &Lane| {
        let is_named = |names: &[String]| names.iter().any(|name| name == lane.id());
        let is_dimmed = !props.focused.is_empty() && !is_named(&props.focused);
        html! {
            if !is_named(&props.hidden) {
                <LaneRow
                    lane={*lane}
                    chart={chart.clone()}
                    {pointed_ns}
                    {is_dimmed}
                    is_story={props.is_story}
                    has_settings={props.has_settings}
                    branch={props.timeline.on}
                />
            }
        }
    };
    html! {
        <div
            class="over-time"
            ref={place}
            role="group"
            tabindex="0"
            aria-label={words::KEYS.spoken()}
            data-growing={chart.view.is_growing.to_string()}
            {onpointerdown}
            {onpointermove}
            {onpointerup}
            onpointercancel={&onpointerleave}
            {onpointerleave}
            {onkeydown}
        >
            { for chart.lanes.iter().map(lane) }
            <Axis
                chart={chart.clone()}
                servers={props.servers.clone()}
                timeline={props.timeline.clone()}
                {pointed_ns}
                is_story={props.is_story}
            />
            if let Some(load) = props.form {
                <LoadForm {load} is_asked={props.is_form_asked} />
            }
        </div>
    }
}

/// Places the playhead, the pointer and a drag, as properties that each lane's lines read.
fn positions(chart: &Chart, pointer: Option<Pointer>) -> [(&'static str, String); 3] {
    let Range { start, end } = chart.range;
    let property = |name, at_ns: Option<u64>| {
        let at_ns = at_ns.filter(|at_ns| (start..=end).contains(at_ns));
        let percent = at_ns.map_or(-1_000.0, |at_ns| 100.0 * share(at_ns - start, end - start));
        (name, format!("{percent:.2}%"))
    };
    let pointed_ns = pointer.map(|pointer| pointer.at_ns);
    let dragged = pointer.and_then(Pointer::dragged);
    [
        property("--now", Some(chart.now_ns)),
        property("--from", dragged.as_ref().map(|range| range.start).or(pointed_ns)),
        property("--to", dragged.map(|range| range.end).or(pointed_ns)),
    ]
}

/// Zooms to a drag, or goes to the time of a click. A mark of the clicked lane attracts the click.
fn release(actions: &Actions, props: &Props, event: &PointerEvent, pointer: Pointer) {
    if let Some(range) = pointer.dragged() {
        return actions.dispatch(PageEvent::OverTime(Choice::Zoom(Some(range))));
    }
    let row = event.target_dyn_into::<Element>().and_then(|at| at.closest("[data-lane]").ok()?);
    let id = row.and_then(|row| row.get_attribute("data-lane"));
    let lane = props.chart.lanes.iter().find(|lane| Some(lane.id()) == id.as_deref());
    let mut marks = props.chart.marks();
    marks.retain(|cause| lane.is_some_and(|lane| lane.has_mark(cause)));
    let distance_ns = |at_ns: &u64| at_ns.abs_diff(pointer.at_ns);
    let nearest = marks.iter().map(|cause| cause.at_ns).min_by_key(distance_ns);
    let on_mark = nearest.filter(|at_ns| distance_ns(at_ns) <= pointer.slack_ns);
    go_to(actions, on_mark.unwrap_or(pointer.at_ns));
}

/// Goes to a time. A story has no sentence for it, so the workbench opens.
fn go_to(actions: &Actions, at_ns: u64) {
    let page = actions.page();
    if page.reads_run() {
        actions.dispatch(PageEvent::Story(StoryEvent::Moved));
    } else if page.navigation.layout == Layout::Story {
        if page.is_embedded {
            return;
        }
        navigation::open_workbench(actions);
    }
    actions.send(Command::SeekTime { at_ns });
}

fn press(actions: &Actions, props: &Props, event: &KeyboardEvent) {
    let is_own =
        event.target_dyn_into::<Element>().is_some_and(|at| at.class_name() == "over-time");
    if !is_own || event.ctrl_key() || event.meta_key() || event.alt_key() {
        return;
    }
    let chart = &props.chart;
    let step_ns = (chart.range.end - chart.range.start) / KEY_STEPS;
    let zoom = |range| actions.dispatch(PageEvent::OverTime(Choice::Zoom(range)));
    match event.key().as_str() {
        "+" | "=" => zoom(chart.zoomed(1, 2)),
        "-" => zoom(chart.zoomed(2, 1)),
        "0" => zoom(None),
        "Home" => go_to(actions, chart.range.start),
        "End" => go_to(actions, chart.range.end),
        "ArrowLeft" if event.shift_key() => go_to(actions, chart.now_ns.saturating_sub(step_ns)),
        "ArrowRight" if event.shift_key() => go_to(actions, chart.now_ns + step_ns),
        _ => return,
    }
    event.prevent_default();
    // The page has other uses for these keys.
    event.stop_propagation();
}
