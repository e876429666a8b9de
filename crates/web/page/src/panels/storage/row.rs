//! Draws a row of tiles: as many of the newest as fit, after a run that counts the older ones.

use sim_view::{Label, Tile, TileState};
use yew::prelude::*;

use crate::model::inspected::Detail;
use crate::model::sentence::Reference;
use crate::model::storage::{Room, fold};
use crate::panels::tile::{code, code_ems, ems, halves, hue, name_of};
use crate::words::inside::{self as words, Unit};

use super::canvas::Canvas;

/// What a tile takes besides its text, in ems: padding, border and the gap to the next tile.
pub(super) const INSET: f64 = 1.15;
/// The gap between the caption and the label of a flat tile, in ems.
const CAPTION_GAP: f64 = 0.35;

/// How the tiles of one row are drawn.
pub(super) struct Row<'a> {
    pub(super) canvas: &'a Canvas<'a>,
    pub(super) unit: Unit,
    pub(super) room: Room,
    /// Whether the tiles have only one line.
    pub(super) is_flat: bool,
    /// Whether a tile is arriving in this row, which animates it.
    pub(super) arrives: &'a dyn Fn(&Tile) -> bool,
    /// The row of a detailed panel that a click on a tile opens.
    pub(super) detail: &'a dyn Fn(&Tile) -> Detail,
}

impl Row<'_> {
    pub(super) fn draw(&self, tiles: &[Tile]) -> Html {
        let pinned = self.canvas.props.pinned.filter(|_| self.unit == self.canvas.log_unit());
        let tiles = fold(tiles, self.room, pinned, &|tile| self.width(tile));
        tiles.iter().enumerate().map(|(place, tile)| self.tile(place, tile)).collect()
    }

    /// Returns the label that a tile shows. The index has no values.
    fn label<'t>(&self, tile: &'t Tile) -> Option<&'t Label> {
        tile.label.as_ref().filter(|_| self.unit != Unit::Revisions)
    }

    fn width(&self, tile: &Tile) -> f64 {
        let label = self.label(tile).map_or(0.0, |label| code_ems(&halves(label).concat()));
        let caption = ems(&self.caption(tile));
        INSET
            + if self.is_flat {
                label + caption + label.min(CAPTION_GAP)
            } else {
                label.max(caption)
            }
    }

    /// Returns a tile's position, or the extent of a run.
    fn caption(&self, tile: &Tile) -> String {
        let Tile { first, last, count, .. } = *tile;
        match (self.unit, &tile.label) {
            (Unit::Revisions, Some(label)) if label.is_deletion() => words::TOMBSTONE.to_string(),
            (Unit::Revisions, None) => words::older(count),
            (Unit::Rows | Unit::Revisions, Some(_)) => words::revision(last),
            (Unit::Transactions | Unit::Nodes, Some(_)) => words::zxid(last),
            (Unit::Entries, Some(_)) if self.canvas.size.is_large() => words::entry(last),
            (Unit::Entries, _) if count == 1 => last.to_string(),
            // The leader's snapshot leaves a gap in the WAL, which a range would hide.
            (Unit::Entries, _) if last - first + 1 == count => format!("{first}–{last}"),
            (unit, _) => words::counted(unit, count),
        }
    }

    fn tile(&self, place: usize, tile: &Tile) -> Html {
        let arrives = (self.arrives)(tile);
        // Only a new element starts the animation again.
        let key = if arrives { format!("{place} {}", tile.last) } else { place.to_string() };
        let color = tile.label.as_ref().map_or("run", |label| hue(label.color()));
        let (write, lit) = self.canvas.write_id(self.unit, tile.last, tile.label.as_ref());
        let class = classes!(
            "tile",
            lit,
            color,
            state(tile.state),
            self.is_flat.then_some("flat"),
            arrives.then_some("arrives")
        );
        let tooltip = tile
            .label
            .as_ref()
            .map_or_else(|| words::counted(self.unit, tile.count), Label::to_string);
        html! {
            <@{self.canvas.tag()} {key} {class} data-write={write} title={tooltip} data-name={self.names(tile)} onclick={self.canvas.opening((self.detail)(tile))}>
                <i>{ self.caption(tile) }</i>
                if let Some(label) = self.label(tile) { { code(label) } } else if !self.is_flat { <b>{ "…" }</b> }
            </@>
        }
    }

    /// Returns the names by which a sentence refers to a tile.
    fn names(&self, tile: &Tile) -> String {
        let entry = (self.unit == Unit::Entries && tile.count == 1)
            .then(|| Reference::Entry(tile.last).id());
        [tile.label.as_ref().and_then(name_of), entry].map(Option::unwrap_or_default).join(" ")
    }
}

/// Returns the class of a state.
pub(super) fn state(state: TileState) -> Option<&'static str> {
    match state {
        TileState::Plain => None,
        TileState::Unsynced => Some("unsynced"),
        TileState::Compacted => Some("compacted"),
        TileState::Torn => Some("partial"),
        TileState::Corrupt => Some("partial corrupt"),
        TileState::Lost | TileState::Overwritten => Some("lost"),
        TileState::Kept => Some("kept"),
    }
}
