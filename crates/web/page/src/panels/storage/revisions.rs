//! The key index of a store with revisions, and its batch.

use sim_view::{
    IndexRow, Label, PagePick, Revisions, Stage, StorageChange, Tile, TileState, Transfer,
};
use web_protocol::quantity::count;
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::storage::{Room, newest_keys};
use crate::panels::text::ToHtml as _;
use crate::panels::tile::{code_ems, ems, short_key};
use crate::words::inside::{self as words, Unit};

use super::canvas::{Canvas, vacant};
use super::row::{INSET, Row};
use super::{buttons, gauge};

pub(super) fn index(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    let Some(index) = &state.index else { return vacant("index", words::KEY_INDEX) };
    let mut saved = state.database.iter().flat_map(|file| &file.rows);
    let is_compacting = saved.any(|tile| tile.state == TileState::Compacted)
        || canvas.has_changed(StorageChange::KeysCompacted);
    let revisions = words::revisions_of(index.gauge.size, index.keys);
    html! {
        <div class={classes!("place", "index", is_compacting.then_some("changed"))}>
            { canvas.heading(Panel::Keys, words::KEY_INDEX, Some(words::NO_VALUES), buttons::of_box(canvas, Panel::Keys, false)) }
            <div class="key-rows">{ for newest_keys(&index.rows, canvas.size.keys).into_iter().map(|row| key(canvas, row)) }</div>
            <div class="batch">{ state.batch.as_ref().map(|tiles| batch(canvas, state, tiles)) }</div>
            { gauge::draw(index.gauge, &words::down_from(revisions, index.gauge.before.map(count))) }
        </div>
    }
}

/// Returns the room on one line, after a name of this width.
fn after(canvas: &Canvas<'_>, name_ems: f64) -> Room {
    Room { lines: 1, taken: name_ems + INSET / 2.0, ..canvas.size.room }
}

fn key(canvas: &Canvas<'_>, row: &IndexRow) -> Html {
    let name = short_key(&row.key);
    let style = Row {
        canvas,
        unit: Unit::Revisions,
        room: after(canvas, code_ems(&name)),
        is_flat: true,
        arrives: &|tile| canvas.is_at(Stage::Rebuild) || canvas.moves(tile, Transfer::Apply),
        detail: &|tile| detail_of(Some(row), tile),
    };
    html! { <div class="key"><code title={row.key.clone()}>{ name }</code>{ style.draw(&row.revisions) }</div> }
}

pub(super) fn batch(canvas: &Canvas<'_>, state: &Revisions, tiles: &[Tile]) -> Html {
    let style = Row {
        canvas,
        unit: Unit::Rows,
        room: after(canvas, ems(words::BATCH.spoken()) * 1.1),
        is_flat: true,
        arrives: &|tile| canvas.is_at(Stage::Apply) || canvas.moves(tile, Transfer::Apply),
        detail: &|tile| detail(state, tile),
    };
    html! {
        <>
            <b>{ words::BATCH.html() }</b>
            if tiles.is_empty() { <span>{ words::empty_batch(state.batch_interval_ns) }</span> }
            { style.draw(tiles) }
        </>
    }
}

fn detail_of(row: Option<&IndexRow>, tile: &Tile) -> Detail {
    let key = row.map(|row| (row.position, Some(row.key.clone())));
    Detail { key, page: Some(PagePick::Revision(tile.last)), ..Detail::of(Panel::Keys) }
}

/// Finds the key of a tile.
fn detail(state: &Revisions, tile: &Tile) -> Detail {
    let mut rows = state.index.iter().flat_map(|index| &index.rows);
    let row = rows.find(|row| match tile.label.as_ref().and_then(Label::key) {
        Some(key) => row.key == key,
        None => row.revisions.iter().any(|own| own.last == tile.last),
    });
    detail_of(row, tile)
}
