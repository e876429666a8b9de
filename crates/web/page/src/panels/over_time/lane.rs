//! One lane: its name and value, its plot, and the settings that shape it.

use std::rc::Rc;

use phrase::Text;
use sim_view::timeline::BranchId;
use sim_view::{Node, StepChange, Task};
use web_protocol::{Request, StepsAct};
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use super::plot::Plot;
use crate::actions::language::use_language;
use crate::actions::{Actions, browser, navigation, use_actions};
use crate::model::inspected::{Detail, Panel};
use crate::model::layout::Layout;
use crate::model::over_time::Chart;
use crate::model::over_time::lanes::{Lane, Setting, sizes_at, slowest_write_ns};
use crate::model::page::PageEvent;
use crate::panels::storage::buttons::button;
use crate::panels::text::{ToHtml as _, option};
use crate::words::quantity::span;
use crate::words::{DEFRAG_TITLE, inside, over_time as words};

/// The value of the writes covers this part of the axis.
const WRITE_PARTS: u64 = 50;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) lane: Lane,
    pub(super) chart: Rc<Chart>,
    pub(super) pointed_ns: Option<u64>,
    pub(super) is_dimmed: bool,
    pub(super) is_story: bool,
    pub(super) has_settings: bool,
    /// The open branch.
    pub(super) branch: BranchId,
}

#[component]
pub(super) fn LaneRow(props: &Props) -> Html {
    use_language();
    let actions = use_actions();
    // A lesson's task names a setting.
    let is_unfolded = use_state(|| actions.page().story.trial.is_some());
    let Props { lane, ref chart, .. } = *props;
    let (name, note) = words::lane(lane);
    let (large, small) = value(lane, chart, props.pointed_ns);
    let settings = if props.has_settings { lane.settings() } else { &[] };
    let unfold = {
        let is_unfolded = is_unfolded.clone();
        Callback::from(move |_| is_unfolded.set(!*is_unfolded))
    };
    html! {
        <section
            class={classes!("size-lane", lane.class(), props.is_dimmed.then_some("dimmed"))}
            data-lane={lane.id()}
        >
            <header>
                if let Some(panel) = lane.panel().filter(|_| !props.is_story) {
                    <h3>
                        <button
                            class="plain"
                            onclick={actions.clicking(move |actions| open(actions, panel))}
                        >
                            { name.html() }
                        </button>
                    </h3>
                } else {
                    <h3>{ name.html() }</h3>
                }
                <p>
                    <b>{ large }</b>
                    { " " }
                    <small>{ small }</small>
                </p>
                if let Some(note) = note {
                    <small title={words::lane_hint(lane).map(Text::spoken)}>{ note.html() }</small>
                }
                if !settings.is_empty() {
                    <button
                        class="unfold"
                        aria-expanded={is_unfolded.to_string()}
                        onclick={unfold}
                    >
                        { words::SETTINGS.html() }
                    </button>
                }
                if lane == Lane::Database && !props.is_story {
                    { remedies(&actions, chart.view.node) }
                }
            </header>
            <div class="plot">
                <Plot {lane} chart={chart.clone()} />
            </div>
            <div class={classes!("knobs", is_unfolded.then_some("unfolded"))}>
                { for settings.iter().map(|setting| knob(&actions, props, setting)) }
            </div>
        </section>
    }
}

/// Draws the two actions that bring the database down.
fn remedies(actions: &Actions, node: Node) -> Html {
    let compact = (inside::COMPACT_KEYS, inside::COMPACT_KEYS_TITLE);
    html! {
        <div class="remedies">
            { button(compact, actions.starting(Task::CompactKeys(node))) }
            { button((inside::DEFRAGMENT, DEFRAG_TITLE), actions.starting(Task::Defragment(node))) }
        </div>
    }
}

/// Opens a box at the displayed time.
pub(super) fn open(actions: &Actions, panel: Panel) {
    actions.dispatch(PageEvent::OpenDetail(Detail::of(panel)));
    browser::take_focus_along(crate::panels::storage::PANEL_ID);
}

/// Returns the value under the pointer, or else at the displayed time.
fn value(lane: Lane, chart: &Chart, pointed_ns: Option<u64>) -> (String, String) {
    let curves = &chart.view.curves;
    let nothing = || ("–".to_owned(), String::new());
    if lane == Lane::Writes {
        let within_ns = (chart.range.end - chart.range.start) / WRITE_PARTS;
        let took_ns = slowest_write_ns(curves, pointed_ns.unwrap_or(chart.now_ns), within_ns);
        return took_ns.map_or_else(nothing, |took_ns| (span(took_ns), String::new()));
    }
    match pointed_ns.map_or(chart.view.now, |at_ns| sizes_at(curves, at_ns)) {
        Some(sizes) => words::value(lane, &sizes, chart.is_raft),
        None if pointed_ns > Some(curves.end_ns) => nothing(),
        None => (words::DOWN.to_string(), String::new()),
    }
}

/// Draws a setting. A change reruns at once.
fn knob(actions: &Actions, props: &Props, &(key, choices): &Setting) -> Html {
    let chart = &props.chart;
    let value_in = |settings: &[(String, String)]| {
        settings.iter().find(|(own, _)| own == key).map_or_default(|(_, value)| value.clone())
    };
    let current = value_in(&chart.view.curves.settings);
    let dashed = chart.view.dashed.as_ref().map(|dashed| value_in(&dashed.curves.settings));
    let mut values: Vec<&str> = choices.to_vec();
    for value in dashed.iter().chain([&current]) {
        if !values.contains(&value.as_str()) {
            values.push(value);
        }
    }
    let is_changed = dashed.as_ref().is_some_and(|dashed| *dashed != current);
    let onchange = {
        let actions = actions.clone();
        let branch = props.branch;
        let current = current.clone();
        Callback::from(move |event: Event| {
            let select = event.target_unchecked_into::<HtmlSelectElement>();
            change(&actions, branch, format!("{key}={}", select.value()));
            // The next frame has the new value, unless the change is refused or cancelled.
            select.set_value(&current);
        })
    };
    html! {
        <label class={is_changed.then_some("changed")}>
            <code>{ key }</code>
            <select {onchange}>
                { for values.iter().map(|value| option(value, &words::choice(key, value), *value == current)) }
            </select>
        </label>
    }
}

fn change(actions: &Actions, branch: BranchId, setting: String) {
    browser::ask_to_keep();
    if actions.page().navigation.layout == Layout::Story {
        navigation::open_workbench(actions);
    }
    actions.dispatch(PageEvent::Acted);
    let act = StepsAct::Change(StepChange::Setting(setting));
    actions.try_to(Request::EditSteps(branch, act));
}
