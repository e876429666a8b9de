//! The strip between memory and disk: what is written but not synced, and what a power cut did to it.

use sim_view::{StateView, StorageChange, Tile, Transfer};
use yew::prelude::*;

use crate::model::inspected::Panel;
use crate::model::storage::Room;
use crate::model::view_model::Part;
use crate::panels::text::ToHtml as _;
use crate::words::disk;
use crate::words::inside as words;

use super::arrows::{self, Lane};
use super::canvas::Canvas;
use super::{database, legend, log, row};

pub(super) fn draw(canvas: &Canvas<'_>) -> Html {
    let view = canvas.view;
    // The band's name and the arrows need the rest.
    let room = Room { width: canvas.size.room.width / 2.0, lines: 1, taken: 0.0 };
    let is_appended = |tile: &Tile| canvas.moves(tile, Transfer::Append);
    let fates = view.wal.at_power_cut.chunk_by(|one, next| one.state == next.state);
    html! {
        <div class={classes!("band", "cache", (canvas.props.part == Part::Down).then_some("powerless"))}>
            { legend(words::NOT_SYNCED, None) }
            <div class="pending left">
                { commit(canvas) }
                { log::tiles(canvas, Panel::Wal, room, &view.wal.unsynced, &is_appended) }
                { for fates.map(|tiles| outcome(canvas, room, tiles)) }
                if canvas.has_changed(StorageChange::SyncFailed) {
                    <div class="after-cut"><strong>{ words::SYNC_FAILED.html() }</strong></div>
                } else {
                    { arrows::draw(view, Lane::Log) }
                }
            </div>
            <div class="pending right">
                if let StateView::Revisions(state) = &view.state { { database::rows(canvas, room, &state.unsynced) } }
                { arrows::draw(view, Lane::State) }
            </div>
        </div>
    }
}

/// Draws a commit index that the log has not synced. A lesson leaves it out, and entries need its room.
fn commit(canvas: &Canvas<'_>) -> Option<Html> {
    let (wal, commit) = (&canvas.view.wal, canvas.props.commit?);
    let has_room = wal.unsynced.is_empty() && wal.at_power_cut.is_empty() && wal.damaged.is_none();
    let (part, is_current) =
        (canvas.props.part, canvas.view.log.is_some() && canvas.view.stage.is_none());
    let state = if part == Part::Down { "lost" } else { is_current.then_some("unsynced")? };
    (canvas.links.is_some() && has_room && wal.commit? < commit).then(|| html! {
        <p class={classes!("tile", "flat", "run", state)} title={disk::COMMIT_WAITS.spoken()}><i>{ format!("commit {commit}") }</i></p>
    })
}

/// Draws entries that have the same fate, and names it.
fn outcome(canvas: &Canvas<'_>, room: Room, tiles: &[Tile]) -> Html {
    let state = tiles[0].state;
    html! {
        <div class="after-cut" data-fate={row::state(state)}>
            { log::tiles(canvas, Panel::Wal, room, tiles, &|_| false) }
            if let Some(fate) = words::fate(state) { <strong>{ fate.html() }</strong> }
        </div>
    }
}
