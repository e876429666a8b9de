//! Draws a server in the cluster view: a disc with its role's glyph, its name and its status.

use sim_view::{Node, NodeView};
use yew::prelude::*;

use crate::actions::use_engine;
use crate::model::view_model::Part;
use crate::panels::glyph::role_path;
use crate::words::EngineText;

use super::geometry::Point;
use super::ring::Detail;

/// The server state that the disc shows. Timers are animated separately.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct DiscState {
    node: Node,
    name: AttrValue,
    part: Part,
    term: u64,
    /// The second line below the disc.
    fine: String,
    commit: u64,
    applied: u64,
}

impl DiscState {
    pub(super) fn of(engine: &EngineText, view: &NodeView) -> DiscState {
        DiscState {
            node: view.node,
            name: AttrValue::from(view.name.clone()),
            part: Part::of(view),
            term: view.term,
            fine: engine.server_fine(view),
            commit: view.commit,
            applied: view.applied,
        }
    }
}

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) standing: DiscState,
    pub(super) place: Point,
    pub(super) radius: f64,
    pub(super) detail: Detail,
    /// Whether its labels are above the disc.
    pub(super) is_above: bool,
    pub(super) selected: bool,
    pub(super) marked: bool,
    pub(super) choose: Callback<Node>,
    pub(super) mark: Callback<Node>,
}

#[component]
pub(super) fn ServerDisc(props: &Props) -> Html {
    let engine = use_engine();
    let DiscState { node, part, term, commit, applied, ref name, .. } = props.standing;
    let (choose, mark) = (props.choose.clone(), props.mark.clone());
    let click = Callback::from(
        move |event: MouseEvent| {
            if event.shift_key() { mark.emit(node) } else { choose.emit(node) }
        },
    );
    let choose = props.choose.clone();
    let focus = Callback::from(move |_: FocusEvent| choose.emit(node));
    html! {
        <g class={classes!("node", part.class(), (props.radius < TINY).then_some("tiny"))} role="option" id={format!("server-{node}")}
            aria-selected={props.selected.to_string()} tabindex={if props.selected { "0" } else { "-1" }}
            aria-label={engine.server_label(name, part, term, [commit, applied])}
            transform={format!("translate({:.1} {:.1})", props.place.x, props.place.y)}
            onclick={click} onfocus={focus}>
            { disc(props) }
            { labels(engine, props) }
        </g>
    }
}

/// Smaller discs fit only a number, so the disc itself takes the role's shape.
const TINY: f64 = 18.0;

fn disc(props: &Props) -> Html {
    let Props { radius, standing, .. } = props;
    html! {
        <>
            <circle class="halo" r={px(radius + 11.0)} />
            if props.marked { <circle class="marked" r={px(radius + 15.0)} /> }
            if standing.part.is_up() && standing.part != Part::Leader { <circle class="track" r={px(radius + 5.0)} /> }
            if *radius < TINY {
                <path class="body" d={role_path(standing.part, radius * 1.12)} />
            } else {
                <circle class="body" r={px(*radius)} />
                <path class="glyph" d={role_path(standing.part, (radius * 0.26).clamp(5.0, 11.0))}
                    transform={format!("translate(0 {:.1})", radius * -0.34)} />
            }
        </>
    }
}

fn labels(engine: &EngineText, props: &Props) -> Html {
    let Props { radius, standing, detail, .. } = props;
    let tiny = *radius < TINY;
    let name = if tiny { standing.node.0.to_string() } else { standing.name.to_string() };
    let below = if tiny { 3.5 } else { radius * 0.46 };
    let has_fine = *detail == Detail::Full && standing.part.is_up();
    let first = match (props.is_above, has_fine) {
        (true, true) => -radius - 34.0,
        (true, false) => -radius - 18.0,
        (false, _) => radius + 26.0,
    };
    html! {
        <>
            <text class="name" y={px(below)}>{ name }</text>
            if *detail != Detail::Name {
                <text class="under" y={px(first)}>{ engine.server_line(standing.part, standing.term) }</text>
            }
            if has_fine {
                <text class="under fine" y={px(first + 16.0)}>{ &standing.fine }</text>
            }
        </>
    }
}

fn px(length: f64) -> String {
    format!("{length:.1}")
}
