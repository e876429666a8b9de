//! The band between memory and disk: what is written but not synced, and what a power cut did to it.

use sim_view::{FileRole, Mark, Revisions, StateView, StorageChange, Tile, TileState, Transfer};
use yew::prelude::*;

use crate::model::inspected::Panel;
use crate::model::view_model::Part;
use crate::panels::text::{ToHtml as _, within};
use crate::words::disk;
use crate::words::inside as words;

use super::canvas::Canvas;
use super::{database, legend, log, row};

pub(super) fn draw(canvas: &Canvas<'_>) -> Html {
    let (view, commit) = (canvas.view, commit(canvas));
    let mut unsynced = view.wal.unsynced.clone();
    unsynced.extend(
        view.wal.after_damage.iter().filter(|tile| tile.state == TileState::Unsynced).cloned(),
    );
    let fates = view.wal.at_power_cut.chunk_by(|one, next| one.state == next.state);
    let state = if let StateView::Revisions(state) = &view.state { Some(state) } else { None };
    let remark = remark(canvas, !unsynced.is_empty(), commit.is_some());
    html! {
        <div
            class={classes!("band", "cache", (canvas.props.part == Part::Down).then_some("powerless"))}
        >
            { legend(words::NOT_SYNCED, None) }
            <div class="pending left">
                { commit }
                { entries(canvas, &unsynced, &|tile| canvas.moves(tile, Transfer::Append)) }
                { for fates.map(|tiles| outcome(canvas, tiles)) }
                { remark }
            </div>
            <div class="pending right">{ state.map(|state| of_database(canvas, state)) }</div>
        </div>
    }
}

fn entries(canvas: &Canvas<'_>, tiles: &[Tile], arrives: &dyn Fn(&Tile) -> bool) -> Html {
    let width = canvas.size.left * if canvas.size.is_tight() { 0.4 } else { 0.8 };
    log::entries(canvas, Panel::Wal, (width, true), arrives, |row| row.loose(tiles))
}

/// Draws the rows and the pages of a commit whose fsync has not ended, or was left out.
fn of_database(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    let width = canvas.size.right * if canvas.size.is_tight() { 0.3 } else { 0.6 };
    html! {
        <>
            { database::rows(canvas, (width, true), |row| row.loose(&state.unsynced)) }
            if state.unsynced_pages > 0 {
                <p class="tile flat run unsynced">
                    <i>{ disk::database_pages(state.unsynced_pages) }</i>
                </p>
            }
        </>
    }
}

/// Explains a band that has no entry, or a failed fsync.
fn remark(canvas: &Canvas<'_>, has_entries: bool, has_commit: bool) -> Option<Html> {
    if canvas.has_changed(StorageChange::SyncFailed) {
        return Some(html! {
            <div class="after-cut">
                <strong>{ words::SYNC_FAILED.html() }</strong>
            </div>
        });
    }
    let (view, props) = (canvas.view, canvas.props);
    // The WAL can have an unsynced commit index, and its next segment holds nothing.
    let has_file = view.files.iter().any(|file| {
        file.mark == Mark::Unsynced && !matches!(file.role, FileRole::Log | FileRole::NextLog)
    });
    let is_buffered = view.log.as_ref().is_some_and(|log| !log.buffer.is_empty());
    // Under a load, the text would come and go many times a second.
    let is_idle = !has_entries && !has_file && !props.is_loaded && view.wal.at_power_cut.is_empty();
    let text = if has_commit { disk::COMMIT_REMARK } else { words::NOTHING_WAITS };
    // The records behind damage are not read, and one of them may be waiting.
    (is_idle && view.wal.damaged.is_none() && !is_buffered && props.part.is_up())
        .then(|| within("p", "explanation", text))
}

/// Draws a commit index that the log has not synced. A lesson leaves it out, and entries need its room.
fn commit(canvas: &Canvas<'_>) -> Option<Html> {
    let (wal, commit) = (&canvas.view.wal, canvas.props.commit?);
    let has_room = wal.unsynced.is_empty() && wal.at_power_cut.is_empty() && wal.damaged.is_none();
    let (part, is_current) =
        (canvas.props.part, canvas.view.log.is_some() && canvas.view.stage.is_none());
    let state = if part == Part::Down { "lost" } else { is_current.then_some("unsynced")? };
    (canvas.links.is_some() && has_room && wal.commit? < commit).then(|| {
        html! {
            <p class={classes!("tile", "flat", "run", state)} title={disk::COMMIT_WAITS.spoken()}>
                <i>{ format!("commit {commit}") }</i>
            </p>
        }
    })
}

/// Draws entries that have the same fate, and names it.
fn outcome(canvas: &Canvas<'_>, tiles: &[Tile]) -> Html {
    let state = tiles[0].state;
    html! {
        <div class="after-cut" data-fate={row::state(state)}>
            { entries(canvas, tiles, &|_| false) }
            if let Some(fate) = words::fate(state) {
                <strong>{ fate.html() }</strong>
            }
        </div>
    }
}
