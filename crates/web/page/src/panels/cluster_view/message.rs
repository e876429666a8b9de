//! Draws the selected message: an arrow from sender to receiver, and a card with its words and the actions on it.
//! While a story stands still, its other messages in flight are arrows too.

use phrase::Text;
use sim_view::{Endpoint, Label, MessageCard, MessageView, Palette};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::page::PageEvent;
use crate::panels::glyph::Icon;
use crate::panels::messages::{color, fields};
use crate::panels::source::{DetailLevel, source};
use crate::panels::text::ToHtml as _;
use crate::panels::tile::short_value;
use crate::words::{self, EngineText};

use super::acts::Placed;
use super::clients::{VALUE_FONT, pill};
use crate::model::cluster::geometry::{Extent, Line, Point, px};
use crate::model::cluster::ring::Ring;

/// Returns the middle of the card, which is larger if it has actions.
fn place(ring: &Ring, has_actions: bool) -> Point {
    let (width, height) = if has_actions { (300.0, 140.0) } else { (230.0, 90.0) };
    ring.middle(Extent { width, height }).middle
}

fn path(points: &[Point]) -> String {
    let corners: Vec<String> =
        points.iter().map(|at| format!("{} {} ", px(at.x), px(at.y))).collect();
    format!("M{}", corners.concat())
}

/// Returns the outline of an arrow that ends just before the end of a line.
fn arrow_path(line: Line) -> String {
    let (tip, base) = (line.extended(0.0, -6.0).to, line.extended(0.0, -16.0));
    path(&[line.from, tip]) + &path(&[base.shifted(5.0).to, tip, base.shifted(-5.0).to])
}

pub(super) fn arrow(ring: &Ring, card: &MessageCard, has_actions: bool) -> Html {
    let Some((from, to)) = ring.way(card.hop.from, card.hop.to) else { return Html::default() };
    html! {
        <g class={classes!("chosen", color(card.hop.class))}>
            <path class="tie" d={path(&[from.towards(to, 0.5), place(ring, has_actions)])} />
            <path d={arrow_path(Line { from, to })} />
        </g>
    }
}

/// Draws messages as arrows, each with the value that it carries. The selected message has its own arrow.
pub(super) fn in_flight(
    ring: &Ring,
    flights: &[MessageCard],
    selected: Option<&MessageCard>,
    palette: &Palette,
) -> Html {
    let ends = |card: &MessageCard| (card.hop.from, card.hop.to);
    let draw = |card: &MessageCard| {
        let (from, to) = ring.way(card.hop.from, card.hop.to)?;
        let is_met =
            flights.iter().chain(selected).any(|other| ends(other) == (card.hop.to, card.hop.from));
        let line = Line { from, to }.shifted(if is_met { 10.0 } else { 0.0 });
        let at = line.from.towards(line.to, 0.72);
        let value = match &card.command {
            Some(label @ Label::Put { value, .. }) => {
                Some(pill(&short_value(value), Some(palette.of(label)), (at.x, at.y), VALUE_FONT))
            }
            Some(Label::Other(_)) | None => None,
        };
        Some(html! {
            <g key={card.hop.id} class={classes!("in-flight", color(card.hop.class))}>
                <path d={arrow_path(line)} />
                { value }
            </g>
        })
    };
    let others = flights.iter().filter(|card| selected.map(ends) != Some(ends(card)));
    html! { <g>{ for others.filter_map(draw) }</g> }
}

/// Draws the card. A message in flight in the workbench also has its details and actions.
pub(super) fn card(
    actions: &Actions,
    engine: &EngineText,
    ring: &Ring,
    (card, flight): (&MessageCard, Option<&MessageView>),
    palette: &Palette,
) -> Html {
    let way = [card.hop.from, card.hop.to].map(words::party).join(" → ");
    html! {
        <Placed
            class={classes!("picked", color(card.hop.class))}
            label={way.clone()}
            takes_focus={flight.is_some()}
            at={ring.share(place(ring, flight.is_some()))}
        >
            <p aria-live="polite">
                <b>{ card.headline.html() }</b>
                { fields(engine, card, palette) }
            </p>
            if flight.is_none() {
                <cite>
                    { way.clone() }
                    { words::name_in_paper(&card.kind).map(|name| format!(" · {name}")) }
                </cite>
            }
            { flight.map(|flight| details(actions, engine, flight, &way)) }
            <button
                class="plain close"
                aria-label={words::PUT_DOWN.spoken()}
                title={words::PUT_DOWN.spoken()}
                onclick={actions.dispatching(|_| PageEvent::Pick(None))}
            >
                { Icon::Close.draw() }
            </button>
        </Placed>
    }
}

fn details(actions: &Actions, engine: &EngineText, message: &MessageView, way: &str) -> Html {
    let MessageView { id, from, to, kind, label, is_held, .. } = message;
    let is_ensemble = engine.facts.is_ensemble();
    let act = |word: Text, verb: &'static str| {
        let line = format!("{verb} message={id}");
        let onclick = actions.clicking(move |actions| {
            actions.perform(line.clone());
            if verb == "lose" {
                actions.dispatch(PageEvent::Pick(None));
            }
        });
        html! { <button {onclick}>{ word.html() }</button> }
    };
    html! {
        <>
            <small title={words::channel(kind).map(Text::spoken)}>
                <code>{ kind }</code>
                { format!(" {way}: ") }
                { label.html() }
                { source(&message.source, DetailLevel::Name) }
            </small>
            if matches!((from, to), (Endpoint::Node(_), Endpoint::Node(_))) {
                <div>
                    if !is_held {
                        { act(words::HOLD, "hold") }
                    }
                    { act(words::DELIVER, "deliver") }
                    // A TCP connection cannot lose or duplicate a single packet.
                    { act(if is_ensemble { words::BREAK } else { words::LOSE }, "lose") }
                    if !is_ensemble {
                        { act(words::DOUBLE, "duplicate") }
                    }
                </div>
            }
        </>
    }
}
