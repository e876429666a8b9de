//! The row below the lanes: the other servers, the time axis, and the choice of the dashed run.

use std::rc::Rc;

use sim_view::timeline::BranchId;
use sim_view::{Dashed, Node};
use web_protocol::Timeline;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::{Actions, use_actions};
use crate::model::over_time::plot::share;
use crate::model::over_time::{Chart, Choice};
use crate::model::page::PageEvent;
use crate::model::time_scale::labels;
use crate::panels::size::use_size;
use crate::panels::text::{button, option};
use crate::words::quantity::count;
use crate::words::{branch_name, over_time as words};

/// The cluster picture selects a server of a larger cluster.
const SERVERS_MAX: usize = 7;
/// A label this near to an edge stays on its inner side.
const EDGE_PIXELS: f64 = 18.0;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) chart: Rc<Chart>,
    pub(super) servers: Rc<Vec<Node>>,
    pub(super) timeline: Rc<Timeline>,
    pub(super) pointed_ns: Option<u64>,
    pub(super) is_story: bool,
}

#[component]
pub(super) fn Axis(props: &Props) -> Html {
    use_language();
    let actions = use_actions();
    let place = use_node_ref();
    let (width, _) = use_size(&place);
    let chart = &props.chart;
    let range = &chart.range;
    let tick = |(at_ns, label): (u64, String)| {
        let x = width * share(at_ns - range.start, range.end - range.start);
        let anchor = match x {
            ..EDGE_PIXELS => "start",
            _ if x > width - EDGE_PIXELS => "end",
            _ => "middle",
        };
        html! { <text x={format!("{x:.0}")} y="18" text-anchor={anchor}>{ label }</text> }
    };
    let ticks = labels(range.start, range.end, width).into_iter();
    let has_servers = !props.is_story && (2..=SERVERS_MAX).contains(&props.servers.len());
    html! {
        <footer>
            <div class="servers" role="group" aria-label={words::SERVERS.spoken()}>
                if has_servers {
                    { for props.servers.iter().map(|node| server(&actions, chart, *node)) }
                }
            </div>
            <div class="plot times" ref={place} aria-hidden="true">
                <svg>{ for ticks.map(tick) }</svg>
                if let Some(at_ns) = props.pointed_ns {
                    <span>{ words::clock(at_ns) }</span>
                }
            </div>
            <div class="choices">
                if chart.is_zoomed() {
                    { button("", words::WHOLE_RUN, actions.changing(|| PageEvent::OverTime(Choice::Zoom(None)))) }
                }
                if !props.is_story && props.timeline.branches.len() > 1 {
                    { dashed(&actions, props) }
                }
            </div>
        </footer>
    }
}

fn server(actions: &Actions, chart: &Chart, node: Node) -> Html {
    let lag = chart.view.lags.iter().find(|(own, _)| *own == node).map(|(_, lag)| *lag);
    let label = lag.map(|lag| words::behind(node, lag, chart.is_raft));
    html! {
        <button
            aria-pressed={(node == chart.view.node).to_string()}
            aria-label={label.clone()}
            title={label}
            onclick={actions.changing(move || PageEvent::Select(node))}
        >
            { node.to_string() }
            if let Some(lag) = lag {
                <small class="undecided">{ format!("−{}", count(lag)) }</small>
            }
        </button>
    }
}

fn dashed(actions: &Actions, props: &Props) -> Html {
    let shown = props.chart.view.dashed.as_ref().map(|dashed| dashed.branch);
    let others = props.timeline.branches.iter().filter(|branch| branch.id != props.timeline.on);
    let choices = others.map(|branch| {
        let name = words::of_dashed(false, &branch_name(&branch.name));
        option(&branch.id.0.to_string(), &name, shown == Some(branch.id))
    });
    let onchange = actions.dispatching(|event: Event| {
        let value = event.target_unchecked_into::<HtmlSelectElement>().value();
        PageEvent::OverTime(Choice::Dashed(
            value.parse().map(BranchId).map_or(Dashed::Nothing, Dashed::Branch),
        ))
    });
    let nothing = option("", words::NOT_DASHED.spoken(), shown.is_none());
    html! {
        <select aria-label={words::DASHED.spoken()} {onchange}>
            { for [nothing].into_iter().chain(choices) }
        </select>
    }
}
