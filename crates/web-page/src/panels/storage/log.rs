//! The left side of the picture: the log in memory, in the page cache and on disk.

use sim_view::{DiskLog, MemoryLog, Stage, StorageChange, Tile, TileState, Transfer};
use yew::prelude::*;

use crate::model::engine::Consensus;
use crate::model::inspected::{Detail, Panel};
use crate::model::storage::Gap;
use crate::panels::text::{ToHtml as _, slotted};
use crate::panels::tile::{code, ems, hue};
use crate::words::inside::{self as words, Unit};

use super::parts::{Canvas, Row, Side, at, position, title, whole, with_number};

pub(super) fn draw(canvas: &Canvas<'_>) -> Html {
    let view = &canvas.picture.view;
    let arrives = |tile: &Tile| canvas.moves(tile, Transfer::Append);
    html! {
        <>
            { memory(canvas, view.log.as_ref()) }
            <div class="pending left">{ tiles(canvas, Panel::Wal, &view.wal.unsynced, true, &arrives) }</div>
            <div class="files left">
                { disk(canvas, &view.wal) }
                if canvas.consensus == Consensus::Raft { { snapshot(canvas, view.wal.snapshot) } }
            </div>
        </>
    }
}

fn unit(canvas: &Canvas<'_>) -> Unit {
    if canvas.consensus == Consensus::Raft { Unit::Entries } else { Unit::Transactions }
}

fn tiles(
    canvas: &Canvas<'_>,
    panel: Panel,
    tiles: &[Tile],
    is_flat: bool,
    arrives: &dyn Fn(&Tile) -> bool,
) -> Html {
    let detail = |tile: &Tile| Detail { entry: Some(tile.last), ..whole(panel) };
    canvas.tiles(
        &Row { side: Side::Log, unit: unit(canvas), is_flat, arrives, detail: &detail },
        tiles,
    )
}

fn memory(canvas: &Canvas<'_>, log: Option<&MemoryLog>) -> Html {
    let is_changed = canvas.has_changed(StorageChange::LogCompacted);
    let class = classes!(
        "part",
        "log",
        "left",
        log.is_none().then_some("vacant"),
        is_changed.then_some("changed")
    );
    let hint = (canvas.consensus == Consensus::Raft).then(|| words::IN_ORDER.to_string());
    html! {
        <div {class} onclick={canvas.opening(whole(Panel::Raft))}>
            { title(words::logs(canvas.consensus)[0], hint) }
            if let Some(log) = log {
                { markers(canvas, log) }
                { canvas.gaps(Side::Log, |gap| gap == Gap::Dropped) }
                { log.sentinel.map(|index| sentinel(canvas, index)) }
                { tiles(canvas, Panel::Raft, &log.entries, false, &|_| canvas.is_at(Stage::Replay)) }
            }
        </div>
    }
}

fn sentinel(canvas: &Canvas<'_>, index: u64) -> Html {
    let (at, width) = canvas.span(Side::Log, index, index);
    let has_room = ems(words::SENTINEL.spoken()) <= width;
    html! {
        <p class={classes!("tile", "sentinel", canvas.is_at(Stage::Load).then_some("arrives"))} data-at={at} title={words::SENTINEL.spoken()}>
            <i>{ position(Unit::Entries, index, width) }</i>
            <span class={classes!((!has_room).then_some("outside"))}>{ words::SENTINEL.html() }</span>
        </p>
    }
}

/// Draws the commit index and the applied index, and names the entries that still wait.
fn markers(canvas: &Canvas<'_>, log: &MemoryLog) -> Html {
    let columns = &canvas.picture.log;
    let all = columns.widths.len();
    // The word `sentinel` may be above its tile.
    let is_crowded = |edge| columns.ems(0..edge) < 11.0;
    let flag = |class: &'static str, sentence: String, index: u64| {
        let edge = columns.span(index, index).end;
        // The text is left of the line, unless there is more room on the right.
        let is_flipped = columns.ems(0..edge)
            < (ems(&sentence) + ems(&index.to_string())).min(columns.ems(edge..all));
        let span = if is_flipped { edge..all } else { 0..edge };
        html! {
            <p class={classes!("flag", class, is_flipped.then_some("flipped"), is_crowded(edge).then_some("early"))} data-at={at(Side::Log, &span)}>
                <span>{ slotted(&sentence, html! { <b>{ index }</b> }) }</span>
            </p>
        }
    };
    let waits = |tile: &&Tile| match canvas.consensus {
        Consensus::Raft => tile.state == TileState::Unsynced,
        Consensus::Standalone | Consensus::Zab => Some(tile.first) > log.applied,
    };
    let word = if canvas.consensus == Consensus::Raft { words::NOT_SAVED } else { words::QUEUED };
    let waiting =
        log.entries.iter().find(waits).map(|tile| columns.span(tile.first, tile.first).start..all);
    html! {
        <>
            if let Some((committed, applied)) = log.committed.zip(log.applied) {
                { flag("committed", words::committed(), committed) }
                { flag("applied", words::applied(), applied) }
            }
            if let Some(span) = waiting { <p class="waiting" data-at={at(Side::Log, &span)}>{ word.html() }</p> }
        </>
    }
}

fn disk(canvas: &Canvas<'_>, wal: &DiskLog) -> Html {
    let class = classes!(
        "file",
        "logfile",
        canvas.has_changed(StorageChange::FileDeleted).then_some("changed")
    );
    let last = wal.synced.last().filter(|_| canvas.consensus == Consensus::Raft);
    html! {
        <div {class} onclick={canvas.opening(whole(Panel::Wal))}>
            { title(words::logs(canvas.consensus)[1], (wal.files > 1).then(|| words::files(wal.files))) }
            { canvas.gaps(Side::Log, |gap| matches!(gap, Gap::FilesDeleted(_) | Gap::CutOff)) }
            { tiles(canvas, Panel::Wal, &wal.synced, false, &|tile| canvas.moves(tile, Transfer::Fsync)) }
            { wal.damaged.map(|tile| damaged(canvas, tile)) }
            if let Some(tile) = last {
                <p class="note">{ with_number(words::entries_up_to(), &tile.last.to_string(), canvas.width(Side::Log)) }</p>
            }
        </div>
    }
}

fn damaged(canvas: &Canvas<'_>, tile: Tile) -> Html {
    let write = canvas.write(tile.write);
    let detail = Detail { entry: Some(tile.last), ..whole(Panel::Wal) };
    html! {
        <p class={classes!("tile", "torn", write.map(|write| hue(write.color)))} data-at={canvas.span(Side::Log, tile.first, tile.last).0} onclick={canvas.opening(detail)}>
            <svg viewBox="0 0 100 50" preserveAspectRatio="none" aria-hidden="true"><path d="M1 1H80l8 8-10 8 12 8-11 8 9 8-7 8H1z" /></svg>
            <i>{ words::damage(tile.state).html() }</i>
            { write.map(|write| code(&write.label)) }
        </p>
    }
}

fn snapshot(canvas: &Canvas<'_>, index: Option<u64>) -> Html {
    let Some(index) = index else {
        return html! { <p class="snap none">{ words::NO_SNAPSHOT.html() }</p> };
    };
    let is_new = [StorageChange::SnapshotSaved, StorageChange::SnapshotInstalled]
        .into_iter()
        .any(|change| canvas.has_changed(change));
    html! {
        <p class={classes!("snap", (is_new || canvas.is_at(Stage::Load)).then_some("changed"))} onclick={canvas.opening(whole(Panel::Wal))}>
            <span>{ with_number(words::snapshot_at(), &index.to_string(), canvas.width(Side::Log) - 1.0) }</span>
            <small>{ SNAPSHOT_FILE }</small>
        </p>
    }
}

const SNAPSHOT_FILE: &str = ".snap";
