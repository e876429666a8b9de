//! The pieces that the parts of the picture share: titles, tiles and gaps.

use std::ops::Range;

use sim_view::{Label, Stage, StorageChange, Tile, TileState, Transfer, WriteView};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::engine::Consensus;
use crate::model::inspected::{Detail, Panel};
use crate::model::page::PageEvent;
use crate::model::sentence::Reference;
use crate::model::storage::{Columns, Gap, Picture};
use crate::panels::text::{ToHtml as _, slotted};
use crate::panels::tile::{code, ems, fitting, halves, hue, name_of};
use crate::words::inside::{self as words, Name, Unit};

/// What a tile's border and margins take from its columns, in ems.
const INSET: f64 = 0.6;

/// A side of the picture.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Log,
    State,
}

/// What all parts draw from.
pub(super) struct Canvas<'a> {
    pub(super) picture: &'a Picture,
    pub(super) writes: &'a [WriteView],
    pub(super) consensus: Consensus,
    /// `None` if clicks open nothing.
    pub(super) actions: Option<&'a Actions>,
}

/// How the tiles of one row are drawn.
pub(super) struct Row<'a> {
    pub(super) side: Side,
    pub(super) unit: Unit,
    /// Whether the tiles have only one line.
    pub(super) is_flat: bool,
    /// Whether a tile is arriving in this row, which animates it.
    pub(super) arrives: &'a dyn Fn(&Tile) -> bool,
    /// The row that a click on a tile opens.
    pub(super) detail: &'a dyn Fn(&Tile) -> Detail,
}

impl Canvas<'_> {
    pub(super) fn columns(&self, side: Side) -> &Columns {
        if side == Side::Log { &self.picture.log } else { &self.picture.state }
    }

    /// Returns the width of a side in ems.
    pub(super) fn width(&self, side: Side) -> f64 {
        self.columns(side).widths.iter().sum()
    }

    pub(super) fn write(&self, request: Option<u64>) -> Option<&WriteView> {
        self.writes.iter().find(|write| Some(write.request) == request)
    }

    pub(super) fn has_changed(&self, change: StorageChange) -> bool {
        self.picture.view.changes.contains(&change)
    }

    pub(super) fn is_at(&self, stage: Stage) -> bool {
        self.picture.view.stage == Some(stage)
    }

    /// Returns whether a tile's write has just made this move.
    pub(super) fn moves(&self, tile: &Tile, transfer: fn(u64) -> Transfer) -> bool {
        tile.write.is_some_and(|write| self.picture.view.transfer == Some(transfer(write)))
    }

    /// Returns whether the label of a followed write needs two lines.
    pub(super) fn wraps(&self) -> bool {
        let view = &self.picture.view;
        let tiles = view.log.iter().flat_map(|log| &log.entries).chain(&view.wal.synced);
        let widest =
            |side| self.columns(side).widths.iter().rev().skip(1).copied().fold(0.0, f64::max);
        let room = [Side::Log, Side::State]
            .map(widest)
            .into_iter()
            .filter(|ems| *ems > 0.0)
            .fold(f64::MAX, f64::min);
        let mut writes = tiles.filter_map(|tile| self.write(tile.write));
        writes.any(|write| code_ems(&write.label) > room - INSET)
    }

    /// Returns a click handler that opens a detailed panel.
    pub(super) fn opening(&self, detail: Detail) -> Option<Callback<MouseEvent>> {
        let actions = self.actions?.clone();
        Some(Callback::from(move |event: MouseEvent| {
            event.stop_propagation();
            actions.dispatch(PageEvent::OpenDetail(detail.clone()));
        }))
    }

    /// Returns the value of `grid-column` for some positions, and their width in ems.
    pub(super) fn span(&self, side: Side, first: u64, last: u64) -> (String, f64) {
        let span = self.columns(side).span(first, last);
        (at(side, &span), self.columns(side).ems(span) - INSET)
    }

    pub(super) fn tiles(&self, row: &Row<'_>, tiles: &[Tile]) -> Html {
        let draw = |(number, tile): (usize, &Tile)| {
            let (at, width) = self.span(row.side, tile.first, tile.last);
            let write = self.write(tile.write);
            let (key, color, text) = match write {
                Some(write) => (
                    format!("write {}", write.request),
                    hue(write.color),
                    named(row, tile, write, width),
                ),
                None => (
                    format!("run {number}"),
                    if tile.count > 99 && width > 4.0 { "run thick" } else { "run" },
                    run(row, tile, width),
                ),
            };
            let class = classes!(
                "tile",
                color,
                state(tile.state),
                row.is_flat.then_some("flat"),
                (row.arrives)(tile).then_some("arrives")
            );
            let title = write.map(|write| write.label.to_string());
            let entry = (row.unit == Unit::Entries && tile.first == tile.last)
                .then(|| Reference::Entry(tile.last).id());
            let names = [write.and_then(|it| name_of(&it.label)), entry]
                .map(Option::unwrap_or_default)
                .join(" ");
            html! { <p {key} {class} {title} data-name={names} data-at={at} onclick={self.opening((row.detail)(tile))}>{ text }</p> }
        };
        tiles.iter().enumerate().map(draw).collect()
    }

    /// Draws the gaps of the wanted kinds.
    pub(super) fn gaps(&self, side: Side, is_wanted: fn(Gap) -> bool) -> Html {
        let draw = |(gap, tile): &(Gap, Tile)| {
            let class = if *gap == Gap::FreeSpace { "tile free" } else { "tile ghost" };
            html! { <p {class} data-at={self.span(side, tile.first, tile.last).0}><span>{ words::gap(*gap) }</span></p> }
        };
        self.picture.gaps.iter().filter(|(gap, _)| is_wanted(*gap)).map(draw).collect()
    }
}

/// Returns the value of `grid-column` for some columns of a side.
pub(super) fn at(side: Side, span: &Range<usize>) -> String {
    let name = if side == Side::Log { "log" } else { "state" };
    format!("{name} {} / {name} {}", span.start + 1, span.end + 1)
}

/// Draws a part's title. A hint that does not fit is left out.
pub(super) fn title((name, source): Name, hint: Option<String>) -> Html {
    html! {
        <h3>
            <b>{ name.html() }</b>
            <small>{ source }</small>
            if let Some(hint) = hint { <span>{ hint }</span> }
        </h3>
    }
}

/// Returns a panel without a selected row.
pub(super) fn whole(panel: Panel) -> Detail {
    Detail { panel, entry: None, key: None }
}

/// Draws the first form of a sentence that fits, with a bold number.
pub(super) fn with_number(forms: [String; 2], number: &str, width: f64) -> Html {
    slotted(&fitting(forms, width - ems(number) + 1.0), html! { <b>{ number }</b> })
}

fn code_ems(label: &Label) -> f64 {
    halves(label)
        .concat()
        .chars()
        .map(|character| if character >= '\u{2e80}' { 1.0 } else { 0.61 })
        .sum()
}

fn state(state: TileState) -> Option<&'static str> {
    match state {
        TileState::Unsynced => Some("unsynced"),
        TileState::Compacted => Some("compacted"),
        TileState::Plain | TileState::Torn | TileState::Corrupt => None,
    }
}

/// Names a position in a row.
pub(super) fn position(unit: Unit, position: u64, width: f64) -> String {
    let forms = match unit {
        Unit::Entries => words::entry(position),
        Unit::Transactions | Unit::Nodes => words::zxid(position),
        Unit::Rows | Unit::Revisions => words::revision(position),
    };
    fitting(forms, width)
}

fn named(row: &Row<'_>, tile: &Tile, write: &WriteView, width: f64) -> Html {
    let position = html! { <i>{ position(row.unit, tile.last, width) }</i> };
    if row.unit == Unit::Revisions && write.label.is_deletion() {
        html! { <i>{ fitting(words::tombstone(tile.last), width) }</i> }
    } else if row.unit == Unit::Revisions {
        // The index has no values.
        position
    } else if !row.is_flat {
        html! { <>{ position }{ code(&write.label) }</> }
    } else if write.label.key().is_some() && code_ems(&write.label) > width {
        html! { <code><span>{ halves(&write.label)[1].strip_prefix('=') }</span></code> }
    } else {
        code(&write.label)
    }
}

fn run(row: &Row<'_>, tile: &Tile, width: f64) -> Html {
    let [counted, times, rounded] = words::run(row.unit, tile.count);
    let range = if tile.first == tile.last {
        tile.last.to_string()
    } else {
        format!("{}–{}", tile.first, tile.last)
    };
    let has_range = !matches!(row.unit, Unit::Transactions | Unit::Nodes)
        && ems(&range).max(ems(&counted)) <= width;
    if row.is_flat || counted.split(' ').any(|word| ems(word) > width) {
        html! { <span>{ fitting([counted, times, rounded], width + 0.2) }</span> }
    } else {
        html! { <>if has_range { <i>{ range }</i> }<span class="counted">{ counted }</span></> }
    }
}
