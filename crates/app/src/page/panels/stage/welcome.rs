//! The first look at the stage: what this place is, and what rings and letters mean, written where they are.

use phrase::Text;
use sim::view::NodeView;
use yew::prelude::*;

use crate::page::actions::browser;
use crate::page::model::scene::Part;
use crate::page::panels::text::{ToHtml as _, within};
use crate::page::words::{self, EngineText};

use super::ring::{Point, Ring};

/// Height of a line of a label.
const LINE: f64 = 14.0;

/// Draws the sentence.
pub(super) fn welcome(engine: &EngineText) -> Html {
    within("p", "welcome", html! { <>{ engine.welcome }{ " " }{ project() }</> })
}

/// Draws the link to the project, if whoever built the site gave its address.
pub(crate) fn project() -> Html {
    let link =
        |href| html! { <a {href} target="_blank" rel="noreferrer">{ words::PROJECT.html() }</a> };
    browser::meta("project").map(link).unwrap_or_default()
}

/// Draws the labels of three servers: beside the upper one, and beside the way to it. More servers leave no room.
pub(super) fn labels(ring: &Ring, nodes: &[NodeView]) -> Html {
    let ([top, _, left], [first, ..]) = (&ring.places[..], nodes) else { return html! {} };
    let ring_words =
        if Part::of(first) == Part::Leader { words::LEADER_RING } else { words::ELECTION_RING };
    let way = top.towards(*left, 0.4);
    html! {
        <>
            { lines("label", Point { x: top.x + ring.radius + 18.0, y: top.y - LINE }, &ring_words.spoken().lines().collect::<Vec<_>>()) }
            if left.y - top.y > 10.0 * LINE { { lines("label end", Point { x: way.x - 26.0, y: way.y - LINE }, &words::LETTERS.map(Text::spoken)) } }
        </>
    }
}

/// Draws lines of text below each other.
pub(super) fn lines(class: &'static str, at: Point, lines: &[impl AsRef<str>]) -> Html {
    let line = |(number, text): (u32, &str)| {
        html! { <text {class} x={format!("{:.1}", at.x)} y={format!("{:.1}", at.y + LINE * f64::from(number))}>{ text }</text> }
    };
    (0..).zip(lines.iter().map(AsRef::as_ref)).map(line).collect()
}
