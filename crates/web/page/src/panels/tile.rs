//! Draws commands and followed writes, which look the same in every picture.

use sim_view::{Color, Content, Label, Outcome, Palette, WriteView};
use yew::prelude::*;

use crate::model::sentence::Reference;
use crate::panels::text::{ToHtml as _, within};
use crate::words::{self, shortened};

/// The most characters that a tile shows of a key, of a value and of any other command.
const KEY_CHARS: usize = 12;
const VALUE_CHARS: usize = 8;
const COMMAND_CHARS: usize = 14;
/// What fits into a tile in a column.
const COLUMN_CHARS: usize = 11;

/// Returns a color's class in `tokens.css`.
pub(crate) fn hue(color: Color) -> &'static str {
    match color {
        Color::Teal => "hue teal",
        Color::Amber => "hue amber",
        Color::Blue => "hue blue",
        Color::Pink => "hue pink",
        Color::Lime => "hue lime",
        Color::Violet => "hue violet",
        Color::Green => "hue green",
        Color::Slate => "hue slate",
    }
}

/// Shortens a key. Paths have a common start, so a path keeps its end.
pub(crate) fn short_key(key: &str) -> String {
    match key.char_indices().nth_back(KEY_CHARS - 1) {
        Some((start, _)) if start > 0 && key.contains('/') => format!("…{}", &key[start..]),
        _ => shortened(key, KEY_CHARS),
    }
}

pub(crate) fn short_value(value: &str) -> String {
    shortened(value, VALUE_CHARS)
}

/// Returns a command's color, if it sets a value.
pub(crate) fn color_of(label: &Label, palette: &Palette) -> Option<Color> {
    label.key().is_some().then(|| palette.of(label))
}

/// Draws a value on its color.
pub(crate) fn pill(value: &str, color: Option<Color>) -> Html {
    html! {
        <span class={classes!("pill", color.map(hue))} data-name={Reference::Value(value).id()}>
            { short_value(value) }
        </span>
    }
}

/// Draws a command within a line of text. A narrow place hides the part with the class `subject`.
pub(crate) fn command(label: &Label, color: Option<Color>) -> Html {
    match label {
        Label::Put { key, value } => html! {
            <span class="command">
                <span class="subject">{ short_key(key) }{ "=" }</span>
                { pill(value, color) }
            </span>
        },
        Label::Other(_) => {
            html! {
                <span class="command">
                    <span class="subject other">{ halves(label).concat() }</span>
                </span>
            }
        }
    }
}

/// Returns the class that tints a term. It only tells neighboring terms apart.
pub(crate) fn tint(term: u64) -> String {
    format!("term t{}", term % 9)
}

/// Shortens a label, and splits it where it may wrap.
pub(crate) fn halves(label: &Label) -> [String; 2] {
    match label {
        Label::Put { key, value } => [short_key(key), format!("={}", short_value(value))],
        Label::Other(text) => {
            let text = shortened(text, COMMAND_CHARS);
            let (verb, rest) = text.split_at(text.find(' ').unwrap_or(text.len()));
            [verb.to_owned(), rest.to_owned()]
        }
    }
}

/// Returns the name by which a story refers to a write.
pub(crate) fn name_of(label: &Label) -> Option<String> {
    if let Label::Put { value, .. } = label { Some(Reference::Value(value).id()) } else { None }
}

/// Draws a label as code.
pub(crate) fn code(label: &Label) -> Html {
    let [first, second] = halves(label);
    html! {
        <code
            class={matches!(label, Label::Other(_)).then_some("other")}
            data-name={name_of(label)}
        >
            <span>{ first }</span>
            <span>{ second }</span>
        </code>
    }
}

/// Returns the color class and the text of an entry's tile in a column.
pub(crate) fn contents(content: &Content, palette: &Palette) -> (&'static str, Html) {
    match content {
        Content::Command(label) => (
            hue(palette.of(label)),
            html! {
                <code title={label.to_string()} data-name={name_of(label)}>
                    { in_column(label) }
                </code>
            },
        ),
        Content::Empty => ("run", within("span", "", words::EMPTY_ENTRY)),
        Content::Internal => ("run", within("span", "", words::play::SETUP_ENTRY)),
    }
}

/// Shortens a label to fit a column. The value tells the writes to one key apart, so the key gives way.
fn in_column(label: &Label) -> String {
    let [first, second] = halves(label);
    let room = COLUMN_CHARS.saturating_sub(second.chars().count());
    match label {
        // A load's values differ only at their end.
        Label::Put { value, .. }
            if label.color() == Color::Slate && first.chars().count() > room =>
        {
            short_value(value)
        }
        Label::Put { key, .. } if first.chars().count() > room => {
            shortened(key, room.saturating_sub(1)) + &second
        }
        Label::Put { .. } | Label::Other(_) => shortened(&(first + &second), COLUMN_CHARS),
    }
}

/// Draws a followed write within a line of text.
pub(crate) fn chip(write: &WriteView, is_unsynced: bool) -> Html {
    html! {
        <code
            class={classes!("chip", hue(write.color), is_unsynced.then_some("unsynced"))}
            data-name={name_of(&write.label)}
        >
            { halves(&write.label).concat() }
        </code>
    }
}

/// Draws the result of a request, or that the client still waits.
pub(crate) fn outcome(outcome: Option<Outcome>) -> Html {
    let class = match outcome {
        None => "knows",
        Some(Outcome::Acknowledged) => "knows agreed",
        Some(Outcome::Failed | Outcome::Unknown) => "knows broken",
    };
    html! { <span {class}>{ words::client_outcome(outcome).html() }</span> }
}
