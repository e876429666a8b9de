//! The right side of the picture for a store with revisions: the key index with the batch, and the database.

use sim_view::{
    DatabaseView, IndexRow, Label, Revisions, Stage, StorageChange, Tile, TileState, Transfer,
};
use web_protocol::quantity::{count, size};
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::sentence::Reference;
use crate::model::storage::{Room, newest_keys};
use crate::model::view_model::Part;
use crate::panels::text::{ToHtml as _, counted};
use crate::panels::tile::{code_ems, ems, short_key};
use crate::words::inside::{self as words, Unit};

use super::canvas::{Canvas, vacant};
use super::row::{INSET, Row};
use super::{buttons, gauge};

const CONSISTENT_INDEX: &str = "consistent_index";

/// Draws the box in memory and the box on disk.
pub(super) fn draw(canvas: &Canvas<'_>, state: &Revisions) -> [Html; 2] {
    [index(canvas, state), database(canvas, state)]
}

fn index(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    let Some(index) = &state.index else { return vacant("index", words::KEY_INDEX) };
    let mut saved = state.database.iter().flat_map(|file| &file.rows);
    let is_compacting = saved.any(|tile| tile.state == TileState::Compacted)
        || canvas.has_changed(StorageChange::KeysCompacted);
    let revisions = words::revisions_of(index.gauge.size, index.keys);
    html! {
        <div class={classes!("place", "index", is_compacting.then_some("changed"))}>
            { canvas.heading(words::KEY_INDEX, Some(words::NO_VALUES), buttons::index(canvas)) }
            <div class="key-rows">{ for newest_keys(&index.rows, canvas.size.keys).into_iter().map(|row| key(canvas, row)) }</div>
            <div class="batch">{ state.batch.as_ref().map(|tiles| batch(canvas, state, tiles)) }</div>
            { gauge::draw(index.gauge, 0, &words::down_from(revisions, index.gauge.before.map(count))) }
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
        detail: &|_| detail_of(Some(row)),
    };
    html! { <div class="key"><code title={row.key.clone()}>{ name }</code>{ style.draw(&row.revisions) }</div> }
}

fn batch(canvas: &Canvas<'_>, state: &Revisions, tiles: &[Tile]) -> Html {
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

/// Draws rows that are in the database file, or are being written to it.
pub(super) fn rows(canvas: &Canvas<'_>, state: &Revisions, room: Room, tiles: &[Tile]) -> Html {
    let arrives = &|tile: &Tile| canvas.moves(tile, Transfer::Commit);
    let detail = &|tile: &Tile| detail(state, tile);
    Row { canvas, unit: Unit::Rows, room, is_flat: false, arrives, detail }.draw(tiles)
}

fn database(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    if canvas.props.part == Part::New && state.database.is_none() {
        return vacant("database", words::DATABASE);
    }
    let is_changed = canvas.has_changed(StorageChange::KeysCompacted)
        || canvas.has_changed(StorageChange::SnapshotInstalled)
        || canvas.view.transfer == Some(Transfer::Defragment);
    html! {
        <div class={classes!("place", "database", is_changed.then_some("changed"))}>
            { canvas.heading(words::DATABASE, None, buttons::database(canvas)) }
            if let Some(file) = &state.database {
                <div class="tiles">{ rows(canvas, state, canvas.size.room, &file.rows) }</div>
                { consistent_index(canvas, file.consistent_index) }
                { gauge::draw(file.gauge, file.free_bytes, &space(file)) }
            } else if canvas.props.part != Part::Booting {
                <p class="note">{ words::NO_DATABASE.html() }</p>
            }
        </div>
    }
}

fn consistent_index(canvas: &Canvas<'_>, index: u64) -> Html {
    html! {
        <div class="notes">
            <p class={classes!("note", canvas.is_at(Stage::Apply).then_some("marked"))} data-name={Reference::Entry(index).id()}>{ counted(&words::entries_up_to(), index) }</p>
            if canvas.has_changed(StorageChange::SnapshotInstalled) {
                <p class="note marked">{ words::FROM_LEADER.html() }</p>
            } else if canvas.size.is_large() {
                <small>{ CONSISTENT_INDEX }</small>
            }
        </div>
    }
}

fn space(DatabaseView { gauge, free_bytes, .. }: &DatabaseView) -> String {
    match gauge.before {
        Some(before) => words::down_from(size(gauge.size), Some(size(before))),
        None => words::space(gauge.size, *free_bytes),
    }
}

fn detail_of(row: Option<&IndexRow>) -> Detail {
    Detail {
        panel: Panel::Keys,
        entry: None,
        key: row.map(|row| (row.position, Some(row.key.clone()))),
    }
}

/// Finds the key of a tile.
fn detail(state: &Revisions, tile: &Tile) -> Detail {
    let mut rows = state.index.iter().flat_map(|index| &index.rows);
    detail_of(rows.find(|row| match tile.label.as_ref().and_then(Label::key) {
        Some(key) => row.key == key,
        None => row.revisions.iter().any(|own| own.last == tile.last),
    }))
}
