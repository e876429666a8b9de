//! Draws the selected message: an arrow from sender to receiver, and a card with its words and the actions on it.

use phrase::Text;
use sim_view::{Endpoint, MessageCard, MessageView, WriteView};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::page::PageEvent;
use crate::panels::glyph::Icon;
use crate::panels::messages::{color, fields};
use crate::panels::source::{DetailLevel, source};
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText};

use super::acts::Placed;
use super::geometry::{Extent, Point, px};
use super::ring::Ring;

/// Returns the middle of the card, which is larger if it has actions.
fn place(ring: &Ring, has_actions: bool) -> Point {
    let (width, height) = if has_actions { (300.0, 140.0) } else { (230.0, 90.0) };
    ring.middle(Extent { width, height }).middle
}

pub(super) fn arrow(ring: &Ring, card: &MessageCard, has_actions: bool) -> Html {
    let Some((from, to)) = ring.way(card.hop.from, card.hop.to) else { return Html::default() };
    let length = from.distance(to).max(1.0);
    let (tip, base) = (to.towards(from, 6.0 / length), to.towards(from, 16.0 / length));
    let (x, y) = ((tip.y - base.y) * 0.5, (base.x - tip.x) * 0.5);
    let line = |points: &[Point]| {
        format!(
            "M{}",
            points
                .iter()
                .map(|at| format!("{} {} ", px(at.x), px(at.y)))
                .collect::<Vec<_>>()
                .concat()
        )
    };
    let head =
        [Point { x: base.x + x, y: base.y + y }, tip, Point { x: base.x - x, y: base.y - y }];
    html! {
        <g class={classes!("chosen", color(card.hop.class))}>
            <path class="tie" d={line(&[from.towards(to, 0.5), place(ring, has_actions)])} />
            <path d={line(&[from, tip]) + &line(&head)} />
        </g>
    }
}

/// Draws the card. A message in flight in the workbench also has its details and actions.
pub(super) fn card(
    actions: &Actions,
    engine: &EngineText,
    ring: &Ring,
    (card, flight): (&MessageCard, Option<&MessageView>),
    writes: &[WriteView],
) -> Html {
    let way = [card.hop.from, card.hop.to].map(words::party).join(" → ");
    html! {
        <Placed class={classes!("picked", color(card.hop.class))} label={way.clone()} takes_focus={flight.is_some()} at={ring.share(place(ring, flight.is_some()))}>
            <p aria-live="polite"><b>{ card.headline.html() }</b>{ fields(engine, card, writes) }</p>
            { flight.map(|flight| details(actions, engine, flight, &way)) }
            <button class="plain close" aria-label={words::PUT_DOWN.spoken()} title={words::PUT_DOWN.spoken()}
                onclick={actions.dispatching(|_| PageEvent::Pick(None))}>{ Icon::Close.draw() }</button>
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
            <small title={words::channel(kind).map(Text::spoken)}><code>{ kind }</code>{ format!(" {way}: ") }{ label.html() }{ source(&message.source, DetailLevel::Name) }</small>
            if matches!((from, to), (Endpoint::Node(_), Endpoint::Node(_))) {
                <div>
                    if !is_held { { act(words::HOLD, "hold") } }
                    { act(words::DELIVER, "deliver") }
                    // A TCP connection cannot lose or duplicate a single packet.
                    { act(if is_ensemble { words::BREAK } else { words::LOSE }, "lose") }
                    if !is_ensemble { { act(words::DOUBLE, "duplicate") } }
                </div>
            }
        </>
    }
}
