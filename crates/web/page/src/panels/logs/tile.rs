//! Draws a tile of the picture *Cluster*: one entry, a fold of entries, or what is left of entries that are gone.

use sim_view::{Color, Content, Label, Palette};
use yew::prelude::*;
use yew::virtual_dom::Key;

use super::row::Look;
use super::{SMALL, fitting, placed, room};
use crate::model::logs::{Held, Kind, Tile};
use crate::model::sentence::Reference;
use crate::panels::tile::{halves, hue, name_of, short_value, tint};
use crate::words::{self, logs};

/// How much wider bold text is.
const BOLD: f64 = 1.06;

/// What the tiles of a strip share.
pub(super) struct Strip<'a> {
    pub(super) look: &'a Look,
    pub(super) pointed: Option<u64>,
    /// The last entry that has come from the disk.
    pub(super) replayed: u64,
    pub(super) differing: &'a [u64],
}

/// Draws the tile with this number in its strip.
pub(super) fn draw(strip: &Strip<'_>, at: usize, tile: &Tile) -> Html {
    let look = strip.look;
    // An element stays with its entry, so that it slides. Under a load nothing slides, and new elements are slow.
    let key = |kind: String| if look.is_busy { at.into() } else { Key::from(kind) };
    let (class, forms) = match &tile.kind {
        Kind::Entries(held) => {
            return entries(strip, tile, held, key(format!("{} {}", tile.first, held.terms.0)));
        }
        Kind::Compacted => ("logs-hollow", logs::compacted(look.has_epochs)),
        Kind::InSnapshot(files) => ("logs-hollow", logs::in_snapshot(*files)),
        Kind::Damaged(damage) => ("logs-hollow broken", logs::damaged(*damage)),
    };
    html! {
        <span
            key={key(format!("{class} {}", tile.first))}
            {class}
            data-first={tile.first.to_string()}
            data-last={tile.last.to_string()}
            data-name={names(look, tile).join(" ")}
            ~style={placed(tile.borders)}
        >
            { fitting(forms, room(tile.borders, look.width)) }
        </span>
    }
}

/// A column's heading names its first and its last entry, so a sentence can refer to them.
fn names(look: &Look, tile: &Tile) -> Vec<String> {
    let name = |position: u64| Reference::Entry(position.saturating_sub(look.uncounted)).id();
    vec![name(tile.first), name(tile.last)]
}

fn entries(strip: &Strip<'_>, tile: &Tile, held: &Held, key: Key) -> Html {
    let look = strip.look;
    let room = room(tile.borders, look.width);
    let command =
        if let Some(Content::Command(label)) = &held.content { Some(label) } else { None };
    let term = held.terms.1;
    let is_setup = tile.first == 1 && held.content == Some(Content::Internal);
    let is_old = held.terms.0 != term && !held.is_conflict;
    let names_term = look.has_terms && !is_setup && !is_old && !look.is_figure;
    let class = classes!(
        "logged",
        if look.is_figure {
            tint(term)
        } else {
            color(held.content.as_ref(), &look.palette).into()
        },
        (held.count > 1).then_some("fold"),
        (!held.is_synced).then_some("unsynced"),
        held.is_conflict.then_some("conflict"),
        (tile.last <= strip.replayed).then_some("replayed"),
        strip.differing.contains(&tile.last).then_some("differs"),
        strip.pointed.is_some_and(|at| (tile.first..=tile.last).contains(&at)).then_some("pointed")
    );
    let label = if look.is_figure {
        Some(term.to_string())
    } else {
        fitting(forms(held.content.as_ref(), held.count, look.has_epochs), room / BOLD)
    };
    let mut names = names(look, tile);
    names.extend(command.and_then(name_of));
    names.extend((names_term || look.is_figure).then(|| Reference::Term(term).id()));
    let terms = names_term.then(|| fitting(logs::terms(held.terms), room / SMALL)).flatten();
    let is_noted = !held.is_synced && terms.is_none() && !look.is_figure;
    html! {
        <span
            key={key}
            {class}
            title={command.map(Label::to_string)}
            data-first={tile.first.to_string()}
            data-last={tile.last.to_string()}
            data-name={names.join(" ")}
            ~style={placed(tile.borders)}
        >
            <b>{ label }</b>
            if terms.is_some() || look.is_figure && held.old_term.is_some() {
                <small>
                    { terms }
                    if let Some(old) = held.old_term {
                        <s>{ old }</s>
                    }
                </small>
            }
            if is_noted {
                <em>{ fitting(vec![logs::NOT_SYNCED.to_string()], room / SMALL) }</em>
            }
        </span>
    }
}

/// Returns the class of the color of entries.
pub(super) fn color(content: Option<&Content>, palette: &Palette) -> &'static str {
    hue(if let Some(Content::Command(label)) = content { palette.of(label) } else { Color::Slate })
}

/// Returns the labels of entries, from the longest to the shortest.
pub(super) fn forms(content: Option<&Content>, count: u64, has_epochs: bool) -> Vec<String> {
    let mut forms = match content {
        // The value tells the writes to one key apart.
        Some(Content::Command(label @ Label::Put { value, .. })) => {
            vec![halves(label).concat(), short_value(value)]
        }
        Some(Content::Command(label)) => {
            let [verb, rest] = halves(label);
            vec![format!("{verb}{rest}"), verb]
        }
        Some(Content::Empty) => vec![words::EMPTY_ENTRY.to_string()],
        Some(Content::Internal) => vec![words::play::SETUP_ENTRY.to_string()],
        None => logs::entries(count, has_epochs),
    };
    forms.push("…".to_owned());
    forms
}
