//! Draws tiles as a strip: as many of the newest as fit, after a run that stands for the older ones.

use sim_view::{Label, Tile, TileState};
use yew::prelude::*;

use crate::model::inspected::Detail;
use crate::model::sentence::Reference;
use crate::model::strip::{COLUMNS, Spans, Width, before_marker, foldings};
use crate::model::text_width::ems;
use crate::panels::text::within;
use crate::panels::tile::{code, halves, name_of};
use crate::words::inside::{self as words, Unit};

use super::Setting;
use super::canvas::{CROWDED, Canvas, LARGE};
use super::cells::{self, Cell, INSET, Marker, caption_width};
use super::sequence::{Around, Item, Sequence};

/// The most entries in a run that has a thin cell for each.
const THIN_MAX: u64 = 9;
/// The width of a thin cell in pixels.
const THIN: Width = Width { least: 13.0, most: 30.0 };
/// The width of a record that has room.
const RECORD_WIDTH: f64 = 170.0;
/// A longer run is drawn as many narrow records.
const DENSE_MIN: u64 = 20;

/// How the tiles of one row are drawn.
pub(super) struct Row<'a> {
    pub(super) canvas: &'a Canvas<'a>,
    pub(super) unit: Unit,
    /// The width in pixels.
    pub(super) width: f64,
    /// Whether the tiles have only one line.
    pub(super) is_flat: bool,
    /// Whether a tile is arriving in this row, which animates it.
    pub(super) arrives: &'a dyn Fn(&Tile) -> bool,
    /// The row of a detailed panel that a click on a tile opens.
    pub(super) detail: &'a dyn Fn(&Tile) -> Detail,
}

/// One way to draw a row.
struct Plan<'a> {
    tiles: Vec<Tile>,
    sequence: Sequence<'a>,
    /// The font size of the labels.
    font: f64,
    has_thin_cells: bool,
    markers: Vec<Marker>,
    spans: Spans,
}

impl Row<'_> {
    pub(super) fn draw(&self, tiles: &[Tile], around: &Around) -> Html {
        let plan = self.plan(tiles, around);
        let contents = plan.sequence.items.iter().map(|item| match item {
            Item::Tile(tile) => self.tile(0, tile, plan.has_thin_cells && self.is_thin(tile)),
            Item::Cell(cell) => cell.contents.clone(),
            Item::Blank => within("p", "tile ghost", Html::default()),
        });
        let headings = &plan.sequence.headings;
        let names = headings.iter().map(|(_, heading)| heading.contents.clone());
        let spans: Vec<u32> =
            headings.iter().map(|(own, _)| plan.spans.cells[own.clone()].iter().sum()).collect();
        let class =
            classes!(self.is_flat.then_some("flat"), (plan.font < LARGE).then_some("crowded"));
        html! {
            <>
                if !spans.is_empty() {
                    { cells::strip(classes!("file-row"), names, &spans) }
                }
                { cells::strip(class, contents, &plan.spans.cells) }
                if !around.markers.is_empty() || around.end.is_some() {
                    { cells::captions(&plan.markers, around.end.as_deref(), &plan.spans.cells, self.width) }
                }
            </>
        }
    }

    /// Whether no cell would be narrower than its text.
    pub(super) fn fits(&self, tiles: &[Tile], around: &Around) -> bool {
        self.plan(tiles, around).spans.fits
    }

    /// Draws tiles at their own width, for a line that has other contents too.
    pub(super) fn loose(&self, tiles: &[Tile]) -> Html {
        let tiles = self.plan(tiles, &Around::default()).tiles;
        tiles.iter().enumerate().map(|(place, tile)| self.tile(place, tile, false)).collect()
    }

    /// Makes cells for tiles that follow the strip's own, in at most this row's width.
    pub(super) fn cells(&self, tiles: &[Tile]) -> Vec<Cell> {
        let tiles = self.plan(tiles, &Around::default()).tiles;
        let cell = |tile| Cell {
            width: self.width_of(tile, self.smallest_font()),
            contents: self.tile(0, tile, false),
        };
        tiles.iter().map(cell).collect()
    }

    /// A story is read from further away, so its labels do not shrink.
    fn smallest_font(&self) -> f64 {
        let is_story = matches!(self.canvas.props.setting, Setting::Guided | Setting::Paired);
        if is_story && !self.canvas.size.is_tight() { LARGE } else { CROWDED }
    }

    /// Returns the first plan that fits: with thin cells, with large labels, and then with fewer and fewer labels.
    fn plan<'a>(&self, tiles: &[Tile], around: &'a Around) -> Plan<'a> {
        let pinned = self.canvas.props.pinned.filter(|_| self.unit == self.canvas.log_unit());
        let marked = around.markers.iter().map(|(position, ..)| *position);
        let positions: Vec<u64> =
            marked.chain(around.between.iter().map(|(after, _)| *after)).collect();
        let font = if self.is_flat { self.smallest_font() } else { LARGE };
        let mut plan = self.lay_out(tiles.to_vec(), font, true, around);
        let whole = std::iter::once((tiles.to_vec(), font));
        let mut others =
            whole.chain(foldings(tiles, pinned, &positions).map(|row| (row, self.smallest_font())));
        while !plan.spans.fits
            && let Some((row, font)) = others.next()
        {
            plan = self.lay_out(row, font, false, around);
        }
        plan
    }

    fn lay_out<'a>(
        &self,
        tiles: Vec<Tile>,
        font: f64,
        has_thin_cells: bool,
        around: &'a Around,
    ) -> Plan<'a> {
        let width_of = |tile: &Tile| match u32::try_from(tile.count) {
            Ok(count) if has_thin_cells && self.is_thin(tile) => {
                Width { least: THIN.least * f64::from(count), most: THIN.most * f64::from(count) }
            }
            _ => self.width_of(tile, font),
        };
        let sequence = Sequence::of(&tiles, around);
        let widths = sequence.items.iter().map(|item| match item {
            Item::Tile(tile) => width_of(tile),
            Item::Cell(cell) => cell.width,
            Item::Blank => Width::fixed(INSET),
        });
        let widths: Vec<Width> = widths.collect();
        let marker = |(position, class, text): &(u64, &'static str, String)| {
            let cells = sequence.ends[before_marker(&tiles, *position)?];
            (cells > 0).then(|| Marker { cells, class, text: text.clone() })
        };
        let mut markers: Vec<Marker> = around.markers.iter().filter_map(marker).collect();
        markers.dedup_by_key(|marker| marker.cells);
        let headings = sequence.headings.iter().map(|(own, it)| (own.clone(), it.width.least));
        let mut spans = cells::layout(&widths, headings.collect(), &markers, self.width);
        let spare = COLUMNS.saturating_sub(spans.cells.iter().sum());
        if let Some(last) = spans.cells.last_mut().filter(|_| around.is_filled) {
            *last += spare;
        }
        Plan { tiles, sequence, font, has_thin_cells, markers, spans }
    }

    /// Whether a run has only the first few entries, whose indexes fit into thin cells.
    fn is_thin(&self, tile: &Tile) -> bool {
        self.unit == Unit::Entries
            && !self.is_flat
            && tile.label.is_none()
            && tile.last <= THIN_MAX
            && is_gapless(tile)
    }

    fn width_of(&self, tile: &Tile, font: f64) -> Width {
        let caption = self.caption(tile).map_or(INSET, |caption| caption_width(&caption));
        let value = self.value(tile).map_or(0.0, |value| ems(&value) * font);
        let least =
            if self.is_flat { caption + value + INSET / 2.0 } else { caption.max(value + INSET) };
        match tile.label {
            Some(_) => Width { least, most: RECORD_WIDTH.max(least) },
            None if tile.count >= DENSE_MIN => Width { least, most: self.width },
            None => Width { least, most: least * 1.5 },
        }
    }

    /// Returns the text below a tile's caption. The index has no values, so there it is the revision.
    fn value(&self, tile: &Tile) -> Option<String> {
        let label = tile.label.as_ref()?;
        Some(if self.unit == Unit::Revisions {
            words::revision(tile.last)
        } else {
            halves(&self.shown(label)).concat()
        })
    }

    /// Leaves out the parents of a znode, which the tree shows.
    fn shown(&self, label: &Label) -> Label {
        let own_name = |path: &str| match path.rsplit_once('/') {
            Some((parent, name)) if !parent.is_empty() => name.to_owned(),
            _ => path.to_owned(),
        };
        match label {
            _ if self.canvas.is_raft() => label.clone(),
            Label::Put { key, value } if value.is_empty() => Label::Other(own_name(key)),
            Label::Put { key, value } => Label::Put { key: own_name(key), value: value.clone() },
            Label::Other(text) => text.split_once(' ').map_or_else(
                || label.clone(),
                |(verb, path)| Label::Other(format!("{verb} {}", own_name(path))),
            ),
        }
    }

    /// Returns a tile's position, or the extent of a run.
    fn caption(&self, tile: &Tile) -> Option<String> {
        let Tile { first, last, count, .. } = *tile;
        Some(match (self.unit, &tile.label) {
            (Unit::Revisions, Some(label)) => {
                label.is_deletion().then(|| words::TOMBSTONE.to_string())?
            }
            (Unit::Revisions, None) => words::older(count),
            (Unit::Rows, Some(_)) if tile.state == TileState::Corrupt => words::damaged_row(last),
            (Unit::Rows, Some(_)) => words::revision(last),
            (Unit::Transactions | Unit::Nodes, Some(_)) => words::zxid(last),
            (Unit::Transactions, None) if count == 1 => words::zxid(last),
            (Unit::Entries, Some(_)) if !self.is_flat => words::entry(last),
            (Unit::Entries, _) if count == 1 => last.to_string(),
            // The leader's snapshot leaves a gap in the WAL, which a range would hide.
            (Unit::Entries, _) if is_gapless(tile) => format!("{first}–{last}"),
            (unit, _) => words::counted(unit, count),
        })
    }

    fn tile(&self, place: usize, tile: &Tile, is_thin: bool) -> Html {
        let arrives = (self.arrives)(tile);
        let (write, lit) = self.canvas.write_id(self.unit, tile.last, tile.label.as_ref());
        let class = classes!(
            "tile",
            lit,
            tile.label.as_ref().map_or("run", |label| self.canvas.hue(label)),
            state(tile.state),
            self.is_flat.then_some("flat"),
            is_thin.then_some("thin"),
            (tile.count >= DENSE_MIN).then_some("dense"),
            arrives.then_some("arrives")
        );
        let tooltip = tile
            .label
            .as_ref()
            .map_or_else(|| words::counted(self.unit, tile.count), Label::to_string);
        let onclick = self.canvas.opening((self.detail)(tile));
        // Only a new element starts the animation again.
        let key = if arrives { format!("{place} {}", tile.last) } else { place.to_string() };
        html! {
            <@{self.canvas.tag()}
                {key}
                {class}
                data-write={write}
                data-last={tile.last.to_string()}
                title={tooltip}
                data-name={self.names(tile)}
                {onclick}
            >
                { self.contents(tile, is_thin) }
            </@>
        }
    }

    fn contents(&self, tile: &Tile, is_thin: bool) -> Html {
        if is_thin {
            return (tile.first..=tile.last).map(|index| html! { <i>{ index }</i> }).collect();
        }
        let value = match &tile.label {
            Some(_) if self.unit == Unit::Revisions => html! { <code>{ self.value(tile) }</code> },
            label => label.as_ref().map_or_default(|label| code(&self.shown(label))),
        };
        html! {
            <>
                if let Some(caption) = self.caption(tile) {
                    <i>{ caption }</i>
                }
                { value }
            </>
        }
    }

    /// Returns the names by which a sentence refers to a tile.
    fn names(&self, tile: &Tile) -> String {
        let entry = (self.unit == Unit::Entries && tile.count == 1)
            .then(|| Reference::Entry(tile.last).id());
        [tile.label.as_ref().and_then(name_of), entry].map(Option::unwrap_or_default).join(" ")
    }
}

fn is_gapless(tile: &Tile) -> bool {
    tile.last.checked_sub(tile.first) == Some(tile.count - 1)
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
