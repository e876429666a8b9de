//! Draws each client beside its server, with its request and what it knows about it, and the votes beside each candidate.

use sim_view::{Annotations, ClientView, Color, Label, Palette, Party, Reply, Tally};
use yew::prelude::*;

use crate::model::sentence::Reference;
use crate::model::text_width::ems;
use crate::model::view_model::Part;
use crate::panels::tile::{color_of, halves, hue, short_value};
use crate::words;

use crate::model::cluster::geometry::{Area, Extent, px};
use crate::model::cluster::ring::Ring;
use crate::model::cluster::seats::{LINE_CARD, TINY_CARD, VOTE, VOTERS_MAX};

/// The smallest text that can be read from the back of a room.
const FONT_MIN: f64 = 13.0;
/// The font size of a value.
pub(super) const VALUE_FONT: f64 = 14.0;
/// The room for the name in a card of one line.
const NAME_WIDTH: f64 = 50.0;

/// Draws a value on its color, centered on a point. `font` is the size of the text.
pub(super) fn pill(text: &str, color: Option<Color>, (x, y): (f64, f64), font: f64) -> Html {
    let (width, height) = (pill_width(text, font), font * 1.4);
    html! {
        <g
            class={classes!("value", color.map(hue))}
            data-name={Reference::Value(text).id()}
            transform={format!("translate({} {})", px(x), px(y))}
        >
            <rect
                x={px(-width / 2.0)}
                y={px(-height / 2.0)}
                width={px(width)}
                height={px(height)}
                rx={px(height / 2.0)}
            />
            <text font-size={px(font)}>{ text }</text>
        </g>
    }
}

pub(super) fn pill_width(text: &str, font: f64) -> f64 {
    (ems(text) * 1.08 + 0.9).max(1.6) * font
}

pub(super) fn cards(ring: &Ring, annotations: &Annotations) -> Html {
    let draw = |view: &ClientView| {
        let area = ring.card(view.client)?;
        let link =
            view.node.and_then(|node| ring.way(Party::Client(view.client), Party::Server(node)));
        let link = link
            .map(|(from, to)| format!("M{} {}L{} {}", px(from.x), px(from.y), px(to.x), px(to.y)));
        Some(html! {
            <g
                key={format!("{:?}", view.client)}
                class={view.is_disconnected.then_some("disconnected")}
            >
                <path class="link" d={link} />
                { card(view, area, &annotations.palette) }
            </g>
        })
    };
    html! { <g>{ for annotations.clients.iter().filter_map(draw) }</g> }
}

fn card(view: &ClientView, area: Area, palette: &Palette) -> Html {
    let Extent { width, height } = area.extent;
    let is_tiny = [TINY_CARD, LINE_CARD].contains(&area.extent);
    let indent = if area.extent == LINE_CARD { NAME_WIDTH } else { 0.0 };
    // The height of the reply, and its middle.
    let (line, reply_y) = if is_tiny { (height, 0.0) } else { (height / 3.0, height / 3.0) };
    let font = (height / 5.0 + 0.5).max(FONT_MIN);
    let class = match view.reply {
        Reply::Waiting | Reply::Read(_) | Reply::Needs(_) | Reply::CompareFailed => "reply",
        Reply::Ok => "reply good",
        Reply::Failed
        | Reply::TimedOut
        | Reply::Lost
        | Reply::Disconnected
        | Reply::Dead
        | Reply::Canceled => "reply bad",
    };
    // The smallest card has no line for the request, so it shows the value until the reply comes.
    let waiting_value = match (&view.label, &view.reply) {
        (Label::Put { value, .. }, Reply::Waiting) if area.extent == TINY_CARD => Some(value),
        _ => None,
    };
    let [left, top] = [-width / 2.0, -height / 2.0].map(px);
    let reply_path = format!(
        "M{left} {}h{}v{}q0 8-8 8h{}q-8 0-8-8z",
        px(reply_y - line / 2.0),
        px(width),
        px(line - 8.0),
        px(16.0 - width)
    );
    html! {
        <g
            class="client-card"
            data-name="client"
            font-size={px(font)}
            data-server={view.node.map(|node| node.to_string())}
            transform={format!("translate({} {})", px(area.middle.x), px(area.middle.y))}
        >
            <rect
                class="sheet"
                x={left.clone()}
                y={top.clone()}
                width={px(width)}
                height={px(height)}
                rx="8"
            />
            if is_tiny {
                <title>{ view.label.to_string() }</title>
                if indent > 0.0 {
                    <text class="who" x={px((indent - width) / 2.0 + 2.0)}>
                        { words::client(view) }
                    </text>
                }
            } else {
                <text class="who" y={px(2.0 - line)}>
                    { words::shortened(&words::client(view), 12) }
                </text>
                if view.requests > 1 {
                    <text>{ words::requests(view.requests) }</text>
                } else {
                    { request(&view.label, color_of(&view.label, palette), width - 8.0, font) }
                }
            }
            <g {class}>
                if indent == 0.0 {
                    <path d={reply_path} />
                }
                if let Reply::Read(Some(value)) = &view.reply {
                    { pill(&short_value(&value.text), value.color, (indent / 2.0, reply_y), VALUE_FONT) }
                } else if let Some(value) = waiting_value {
                    { pill(&short_value(value), color_of(&view.label, palette), (0.0, reply_y), VALUE_FONT) }
                } else {
                    <text x={px(indent / 2.0)} y={px(reply_y)}>{ words::reply(&view.reply) }</text>
                }
            </g>
            <rect class="edge" x={left} y={top} width={px(width)} height={px(height)} rx="8" />
        </g>
    }
}

/// Draws a command in the middle of a card. A key that does not fit is shortened.
fn request(label: &Label, color: Option<Color>, width: f64, font: f64) -> Html {
    let fitted = |text: &str, room: f64| {
        let forms = (1..=text.chars().count()).rev().map(|count| words::shortened(text, count));
        forms.into_iter().find(|form| ems(form) * font <= room).unwrap_or_default()
    };
    let Label::Put { key, value } = label else {
        return html! { <text>{ fitted(&halves(label).concat(), width) }</text> };
    };
    let value = short_value(value);
    let size = VALUE_FONT;
    let value_width = pill_width(&value, size);
    let key = format!("{}=", fitted(key, width - value_width - font));
    let edge = (ems(&key) * font - value_width) / 2.0;
    html! {
        <>
            <text class="key" x={px(edge)}>{ key }</text>
            { pill(&value, color, (edge + 1.0 + value_width / 2.0, 0.0), size) }
        </>
    }
}

pub(super) fn tallies(
    ring: &Ring,
    annotations: &Annotations,
    part: impl Fn(&Tally) -> Part,
) -> Html {
    let draw = |tally: &Tally| {
        let (_, area) = ring.tallies.iter().find(|(candidate, _)| *candidate == tally.candidate)?;
        let has_votes = tally.votes.len() <= VOTERS_MAX && area.extent.height > VOTE.height;
        let refused = tally.votes.iter().filter(|(_, vote)| *vote == Some(false)).count();
        let corner = area.corner();
        Some(html! {
            <g
                key={tally.candidate.0}
                class={classes!("tally", part(tally).class(), tally.is_pre_vote.then_some("pre"))}
                transform={format!("translate({} {})", px(corner.x), px(corner.y))}
            >
                if has_votes {
                    { for (0..).zip(&tally.votes).map(|(at, (voter, vote))| one_vote(at, &voter.to_string(), *vote)) }
                }
                <text
                    class="sum"
                    y={px(area.extent.height - 8.0)}
                >
                    { words::tally(tally) }
                    if !has_votes && refused > 0 {
                        <tspan class="no">{ format!(" ✗{refused}") }</tspan>
                    }
                </text>
            </g>
        })
    };
    html! { <g>{ for annotations.tallies.iter().filter_map(draw) }</g> }
}

fn one_vote(at: u32, voter: &str, vote: Option<bool>) -> Html {
    let (class, sign) = match vote {
        Some(true) => ("vote yes", "✓"),
        Some(false) => ("vote no", "✗"),
        None => ("vote", ""),
    };
    html! {
        <g {class} transform={format!("translate({} 0)", VOTE.width * f64::from(at))}>
            <rect width={px(VOTE.width - 4.0)} height={px(VOTE.height)} rx="5" />
            <text x={px(VOTE.width / 2.0 - 2.0)} y={px(VOTE.height / 2.0)}>
                { format!("{sign}{voter}") }
            </text>
        </g>
    }
}
