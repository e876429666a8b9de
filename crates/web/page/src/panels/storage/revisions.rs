//! The key index of a store with revisions, and its batch.

use sim_view::{IndexRow, IndexView, Label, PagePick, Place, Revisions, Stage, Tile, Transfer};
use web_protocol::quantity::count;
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::storage::newest_keys;
use crate::model::strip::Width;
use crate::model::text_width::ems;
use crate::panels::text::ToHtml as _;
use crate::panels::tile::short_key;
use crate::words::inside::{self as words, Unit};
use crate::words::lease;

use super::canvas::{Canvas, Heading, LARGE, nothing};
use super::cells::{Cell, INSET, caption_width};
use super::row::Row;
use super::sequence::Around;

/// The keys that the box has room for on a laptop.
const KEYS: usize = 2;
/// The line between a key and its revisions, in pixels.
const LINK_WIDTH: f64 = 22.0;

pub(super) fn index(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    let heading = Heading::of(Panel::Keys, words::KEY_INDEX.0, words::KEY_INDEX.1);
    let Some(index) = &state.index else {
        return canvas.frame(Place::State, "index", heading, canvas.vacant());
    };
    let rows = newest_keys(&index.rows, KEYS + canvas.size.spare_lines.min(2));
    let body = html! {
        <>
            if rows.is_empty() {
                { nothing(words::NO_KEYS) }
            } else {
                <div class="key-rows">{ keys(canvas, &rows) }</div>
            }
            <div class="batch">
                { state.batch.as_ref().map(|tiles| batch(canvas, state, tiles)) }
            </div>
        </>
    };
    canvas.frame(Place::State, "index", Heading { size: size(index, rows.len()), ..heading }, body)
}

/// Counts the revisions if some keys have no row, or some revisions were just removed.
fn size(index: &IndexView, rows: usize) -> Option<String> {
    match index.gauge.before {
        Some(before) => Some(words::down_from(
            &words::counted(Unit::Revisions, index.gauge.size),
            &count(before),
        )),
        None => ((rows as u64) < index.keys).then(|| words::some_keys(rows, index.keys)),
    }
}

fn keys(canvas: &Canvas<'_>, rows: &[&IndexRow]) -> Html {
    // The revisions of all keys start at one edge.
    let name_width = |row: &&IndexRow| {
        let owner = if row.lease == 0 { 0.0 } else { caption_width(words::LEASE.spoken()) + INSET };
        ems(&short_key(&row.key)) * LARGE + owner
    };
    let widest = rows.iter().map(name_width).fold(0.0, f64::max);
    let width = Width::fixed((widest + LINK_WIDTH).min(canvas.size.right / 2.0));
    let key = |row: &&IndexRow| {
        let style = Row {
            canvas,
            unit: Unit::Revisions,
            width: canvas.size.right,
            is_flat: rows.len() > 1 || canvas.size.is_tight(),
            arrives: &|tile| canvas.is_at(Stage::Rebuild) || canvas.moves(tile, Transfer::Apply),
            detail: &|tile| detail_of(Some(row), tile),
        };
        let contents = html! {
            <code class="key-name" title={row.key.clone()}>
                { short_key(&row.key) }
                if row.lease != 0 {
                    <i class="owner" title={lease(row.lease)}>{ words::LEASE.html() }</i>
                }
            </code>
        };
        let around = Around { before: Some(Cell { width, contents }), ..Around::default() };
        html! { <div class="key">{ style.draw(&row.revisions, &around) }</div> }
    };
    rows.iter().map(key).collect()
}

pub(super) fn batch(canvas: &Canvas<'_>, state: &Revisions, tiles: &[Tile]) -> Html {
    let style = Row {
        canvas,
        unit: Unit::Rows,
        width: canvas.size.right - caption_width(words::BATCH.spoken()) * 1.2,
        is_flat: true,
        arrives: &|tile| canvas.is_at(Stage::Apply) || canvas.moves(tile, Transfer::Apply),
        detail: &|tile| detail(state, tile),
    };
    html! {
        <>
            <b>{ words::BATCH.html() }</b>
            if tiles.is_empty() {
                <span>{ words::empty_batch(state.batch_interval_ns) }</span>
            }
            { style.loose(tiles) }
        </>
    }
}

fn detail_of(row: Option<&IndexRow>, tile: &Tile) -> Detail {
    let key = row.map(|row| (row.position, Some(row.key.clone())));
    Detail { key, page: Some(PagePick::Revision(tile.last, tile.sub)), ..Detail::of(Panel::Keys) }
}

/// Finds the key of a tile.
fn detail(state: &Revisions, tile: &Tile) -> Detail {
    let mut rows = state.index.iter().flat_map(|index| &index.rows);
    let row = rows.find(|row| match tile.label.as_ref().and_then(Label::key) {
        Some(key) => row.key == key,
        None => row.revisions.iter().any(|own| (own.last, own.sub) == (tile.last, tile.sub)),
    });
    detail_of(row, tile)
}
