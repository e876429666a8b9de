//! Draws a server in the cluster view: a disc with its role's glyph, its name, its value of the followed key, and its
//! status.

use sim_view::{Annotations, Node, NodeView, Value};
use yew::prelude::*;

use crate::actions::use_engine;
use crate::model::sentence::Reference;
use crate::model::text_width::ems;
use crate::model::view_model::Part;
use crate::panels::glyph::role_path;
use crate::panels::tile::{short_value, tint};
use crate::words::{self, EngineText};

use super::clients::{VALUE_FONT, pill, pill_width};
use crate::model::cluster::geometry::{Point, px};
use crate::model::cluster::ring::Detail;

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
    /// The followed key.
    key: Option<String>,
    /// The server's own value of that key.
    value: Option<Value>,
    /// Whether a crash waits for the server.
    is_armed: bool,
    /// Whether one of its fsyncs is switched off, or will lie.
    is_unsynced: bool,
    is_removed: bool,
}

impl DiscState {
    pub(super) fn of(engine: &EngineText, view: &NodeView, annotations: &Annotations) -> DiscState {
        DiscState {
            node: view.node,
            name: AttrValue::from(view.name.clone()),
            part: Part::of(view),
            term: view.term,
            fine: annotations
                .remarks
                .get(view.node.index())
                .map_or_else(|| engine.server_fine(view), phrase::Phrase::spoken),
            commit: view.commit,
            applied: view.applied,
            key: annotations.key.clone(),
            value: annotations.values.get(view.node.index()).cloned().flatten(),
            is_armed: annotations.armed.contains(&view.node),
            is_unsynced: annotations.unsynced.contains(&view.node),
            is_removed: annotations.removed.contains(&view.node),
        }
    }
}

#[derive(Properties, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "each is drawn on its own")]
pub(super) struct Props {
    pub(super) standing: DiscState,
    pub(super) place: Point,
    /// The width of the picture, which the labels stay within.
    pub(super) width: f64,
    pub(super) radius: f64,
    pub(super) detail: Detail,
    /// Whether its labels are above the disc.
    pub(super) is_above: bool,
    /// The number of servers. With many, the discs do not name the key.
    pub(super) servers: usize,
    /// False until a lesson has introduced terms.
    pub(super) has_term: bool,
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
    let class = classes!(
        "node",
        part.class(),
        props.standing.is_removed.then_some("removed"),
        (props.radius < TINY).then_some("tiny")
    );
    html! {
        <g
            {class}
            role="option"
            data-name={name.clone()}
            id={format!("server-{node}")}
            aria-selected={props.selected.to_string()}
            tabindex={if props.selected { "0" } else { "-1" }}
            aria-description={engine.server_label(name, part, term, [commit, applied])}
            transform={format!("translate({:.1} {:.1})", props.place.x, props.place.y)}
            onclick={click}
            onfocus={focus}
        >
            { disc(props) }
            { contents(props) }
            { labels(engine, props) }
        </g>
    }
}

/// Smaller discs fit only a number, so the disc itself takes the role's shape.
const TINY: f64 = 18.0;
const FEW: usize = 5;
const PHONE_WIDTH: f64 = 440.0;

/// Whether a server knows its log and keys. One that is starting has not read them yet.
fn has_state(part: Part) -> bool {
    part.is_up() && part != Part::Booting
}

fn disc(props: &Props) -> Html {
    let Props { radius, standing, .. } = props;
    // At the top of the picture, a badge moves down onto the rim.
    let above = (-radius - 16.0).max(14.0 - props.place.y);
    html! {
        <>
            <circle class="halo" r={px(radius + 11.0)} />
            if props.marked {
                <circle class="marked" r={px(radius + 15.0)} />
            }
            if standing.part.is_up() && standing.part != Part::Leader {
                <circle class="track" r={px(radius + 5.0)} />
            }
            if *radius < TINY {
                <path class="body" d={role_path(standing.part, radius * 1.12)} />
            } else {
                <circle class="body" r={px(*radius)} />
            }
            if standing.is_unsynced && *radius >= TINY {
                <text class="no-fsync" y={px(if props.is_above { radius + 17.0 } else { above })}>
                    <title>{ words::play::NO_FSYNC_TITLE.spoken() }</title>
                    { words::play::NO_FSYNC.spoken() }
                </text>
            }
            if standing.is_armed {
                <path
                    class="bolt"
                    d="M4-13-8 2h7l-3 11L8-2H1z"
                    transform={format!("translate({0} -{0})", px(radius * 0.75))}
                >
                    <title>{ words::inside::ARMED.spoken() }</title>
                </path>
            }
        </>
    }
}

/// Draws what is inside the disc.
fn contents(props: &Props) -> Html {
    let Props { radius, standing: DiscState { node, name, part, key, value, .. }, .. } = props;
    if *radius < TINY {
        return html! { <text class="name" y="0" font-size="12">{ node.0 }</text> };
    }
    let font = (radius * 0.34).clamp(if *radius < 20.0 { 12.0 } else { 13.0 }, 22.0);
    let glyph = |size: f64, x: f64, y: f64| {
        html! {
            <path
                class="glyph"
                d={role_path(*part, size)}
                transform={format!("translate({} {})", px(x), px(y))}
            />
        }
    };
    let Some(key) = key.as_ref().filter(|_| has_state(*part)) else {
        return html! {
            <>
                { glyph((radius * 0.26).clamp(5.0, 11.0), 0.0, radius * -0.34) }
                <text class="name" y={px(radius * 0.34)} font-size={px(font)}>{ name }</text>
            </>
        };
    };
    let has_key = props.servers <= FEW && *radius >= 40.0;
    let (top, bottom) =
        if has_key { (radius * -0.44, radius * 0.42) } else { (radius * -0.34, radius * 0.3) };
    let text =
        value.as_ref().map_or_else(|| words::NOT_SET.to_string(), |value| short_value(&value.text));
    // A long value first gets a smaller font, down to the smallest, and then loses its end.
    let room = radius * 1.65;
    let smallest = if value.is_some() { VALUE_FONT } else { 12.0 };
    let size = (room / pill_width(&text, 1.0)).clamp(smallest, VALUE_FONT.max(font * 0.92));
    let mut forms = (1..=text.chars().count()).rev().map(|count| words::shortened(&text, count));
    let text = forms.find(|form| pill_width(form, size) <= 2.0 * radius + 10.0).unwrap_or_default();
    html! {
        <>
            { glyph(font * 0.34, -font * ems(name) / 2.0 - 1.0, top) }
            <text class="name after-glyph" x={px(font * 0.42)} y={px(top)} font-size={px(font)}>
                { name }
            </text>
            if has_key {
                <text class="key" y={px(radius * -0.04)}>{ words::shortened(key, 12) }</text>
            }
            <g
                class={classes!(value.is_none().then_some("unset"))}
            >
                { pill(&text, value.as_ref().and_then(|value| value.color), (0.0, bottom), size) }
            </g>
        </>
    }
}

/// Draws the role and the term above or below the disc.
fn labels(engine: &EngineText, props: &Props) -> Html {
    const FONT: f64 = 13.0;
    let Props { radius, standing, detail, .. } = props;
    let has_fine = *detail == Detail::Full && has_state(standing.part);
    let first = match (props.is_above, has_fine) {
        (true, true) => -radius - 38.0,
        (true, false) => -radius - 22.0,
        (false, _) => radius + 22.0,
    };
    let line = engine.server_line(standing.part, standing.term);
    let (role, term) = line.split_once(" · ").unwrap_or((&line, ""));
    let role = if standing.is_removed { words::play::REMOVED.spoken() } else { role };
    // On a phone, the longest role leaves no room for the term, which a pre-vote does not change.
    let is_crowded = standing.part == Part::PreCandidate && props.width < PHONE_WIDTH;
    let term = if props.has_term && !is_crowded { term } else { "" };
    let (role_width, term_width) = (ems(role) * FONT, ems(term) * FONT + 6.0);
    let inwards =
        |width: f64| props.place.x.max(width / 2.0).min(props.width - width / 2.0) - props.place.x;
    let edge = (role_width - term_width) / 2.0 + inwards(role_width + term_width + 6.0);
    html! {
        <g>
            if *detail != Detail::Name && term.is_empty() {
                <text class="under role" y={px(first)}>{ role }</text>
            } else if *detail != Detail::Name {
                <rect
                    class={tint(standing.term)}
                    data-name={Reference::Term(standing.term).id()}
                    x={px(edge + 3.0)}
                    y={px(first - 9.0)}
                    width={px(term_width)}
                    height="18"
                    rx="4"
                />
                <text class="under" y={px(first)}>
                    <tspan class="role" x={px(edge - 2.0)} text-anchor="end">{ role }</tspan>
                    <tspan class="between" x={px(edge)}>{ " · " }</tspan>
                    <tspan class="number" x={px(edge + 3.0 + term_width / 2.0)}>{ term }</tspan>
                </text>
            }
            if has_fine {
                <text
                    class="under fine"
                    x={px(inwards(ems(&standing.fine) * FONT))}
                    y={px(first + 17.0)}
                >
                    { &standing.fine }
                </text>
            }
        </g>
    }
}
