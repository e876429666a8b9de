//! The right side of the picture for a store with revisions: the key index, the batch and the database.

use sim_view::{
    DatabaseView, IndexRow, Revisions, Stage, StorageChange, Tile, TileState, Transfer,
};
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::sentence::Reference;
use crate::model::storage::Gap;
use crate::panels::text::ToHtml as _;
use crate::words::inside::{self as words, Unit};

use super::parts::{Canvas, Row, Side, title, whole, with_number};

const CONSISTENT_INDEX: &str = "consistent_index";

pub(super) fn draw(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    let rows = |tiles: &[Tile], is_flat, arrives: &dyn Fn(&Tile) -> bool| {
        let detail = |tile: &Tile| detail(state, tile);
        canvas.tiles(
            &Row { side: Side::State, unit: Unit::Rows, is_flat, arrives, detail: &detail },
            tiles,
        )
    };
    let is_applied =
        |tile: &Tile| canvas.moves(tile, Transfer::Apply) || canvas.is_at(Stage::Apply);
    let is_committed = |tile: &Tile| canvas.moves(tile, Transfer::Commit);
    let saved = state.database.as_ref().map_or(&[][..], |file| &file.rows);
    let is_compacting = saved.iter().any(|tile| tile.state == TileState::Compacted);
    let keys = || canvas.opening(whole(Panel::Keys));
    html! {
        <>
            <div class="state right">
                <div class={classes!("part", "index", state.index.is_none().then_some("vacant"), is_compacting.then_some("changed"))} onclick={keys()}>
                    { title(words::KEY_INDEX, Some(words::NO_VALUES.to_string())) }
                    if canvas.has_changed(StorageChange::KeysCompacted) || is_compacting { <p class="tile ghost flat">{ words::REVISIONS_REMOVED.html() }</p> }
                    { for state.index.iter().flatten().map(|row| key(canvas, row)) }
                </div>
                <div class={classes!("part", "batch", state.batch.is_none().then_some("vacant"))} onclick={keys()}>
                    { title(words::BATCH, Some(words::saved_every(state.batch_interval_ns))) }
                    { rows(state.batch.as_deref().unwrap_or_default(), false, &is_applied) }
                </div>
            </div>
            <div class="pending right">{ rows(&state.unsynced, true, &is_committed) }</div>
            <div class="files right">
                <div class={classes!("file", "database", is_changed(canvas).then_some("changed"))} onclick={keys()}>
                    { title(words::DATABASE, canvas.has_changed(StorageChange::SnapshotInstalled).then(|| words::FROM_LEADER.to_string())) }
                    { canvas.gaps(Side::State, |gap| gap == Gap::FreeSpace) }
                    { rows(saved, false, &is_committed) }
                    { facts(canvas, state.database.as_ref()) }
                </div>
            </div>
        </>
    }
}

fn is_changed(canvas: &Canvas<'_>) -> bool {
    canvas.has_changed(StorageChange::KeysCompacted)
        || canvas.has_changed(StorageChange::SnapshotInstalled)
        || canvas.picture.view.transfer == Some(Transfer::Defragment)
}

fn detail_of(row: &IndexRow) -> Detail {
    Detail { key: Some((row.position, row.key.clone())), ..whole(Panel::Keys) }
}

/// Finds the key of a tile's last revision.
fn detail(state: &Revisions, tile: &Tile) -> Detail {
    let has_it = |row: &&IndexRow| row.revisions.iter().any(|own| own.last == tile.last);
    state.index.iter().flatten().find(has_it).map_or(whole(Panel::Keys), detail_of)
}

fn key(canvas: &Canvas<'_>, row: &IndexRow) -> Html {
    let arrives = |tile: &Tile| canvas.is_at(Stage::Rebuild) || canvas.moves(tile, Transfer::Apply);
    let style = Row {
        side: Side::State,
        unit: Unit::Revisions,
        is_flat: true,
        arrives: &arrives,
        detail: &|_| detail_of(row),
    };
    let [others, ..] = words::run(Unit::Nodes, row.keys);
    html! {
        <div class="key" key={format!("{:?}", row.key)}>
            if let Some(key) = &row.key { <code title={key.clone()}>{ key }</code> } else { <span>{ others }</span> }
            { canvas.tiles(&style, &row.revisions) }
        </div>
    }
}

fn facts(canvas: &Canvas<'_>, database: Option<&DatabaseView>) -> Html {
    let Some(DatabaseView { consistent_index, bytes, free_bytes, .. }) = database else {
        return html! { <p class="note">{ words::NO_DATABASE.html() }</p> };
    };
    let up_to = with_number(
        words::entries_up_to(),
        &consistent_index.to_string(),
        canvas.width(Side::State) + 2.0,
    );
    let space = words::space(*bytes, *free_bytes);
    html! {
        <>
            <p class="note" data-name={Reference::Entry(*consistent_index).id()}><span class={classes!(canvas.is_at(Stage::Apply).then_some("marked"))}>{ up_to }</span><small>{ CONSISTENT_INDEX }</small></p>
            <p class="usage">
                <progress aria-hidden="true" max={bytes.to_string()} value={(bytes - free_bytes).to_string()} />
                <span class={classes!(is_changed(canvas).then_some("marked"))}>{ space }</span>
            </p>
        </>
    }
}
