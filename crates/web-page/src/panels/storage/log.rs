//! The left side of the picture: the log in memory and on disk.

use sim_view::{MemoryLog, Stage, StorageChange, Tile, Transfer};
use web_protocol::quantity::{count, size};
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::sentence::Reference;
use crate::model::storage::Room;
use crate::model::view_model::Part;
use crate::panels::text::{ToHtml as _, counted, slotted};
use crate::panels::tile::{code, ems, hue};
use crate::words::inside as words;

use super::arrows::{self, Lane};
use super::canvas::{Canvas, vacant};
use super::row::{INSET, Row, opening};
use super::{buttons, gauge};

/// The room that the log files keep for a damaged record, in ems.
const DAMAGE_EMS: f64 = 6.5;

fn detail(panel: Panel, tile: &Tile) -> Detail {
    Detail { panel, entry: Some(tile.last), key: None }
}

/// Draws entries. A click on one opens it in a panel.
pub(super) fn tiles(
    canvas: &Canvas<'_>,
    panel: Panel,
    room: Room,
    tiles: &[Tile],
    arrives: &dyn Fn(&Tile) -> bool,
) -> Html {
    let detail = &|tile: &Tile| detail(panel, tile);
    Row { canvas, unit: canvas.log_unit(), room, is_flat: false, arrives, detail }.draw(tiles)
}

pub(super) fn memory(canvas: &Canvas<'_>) -> Html {
    let [name, _] = words::logs(canvas.consensus);
    let Some(log) = &canvas.view.log else { return vacant("memory-log", name) };
    let taken = log.sentinel.map_or(0.0, |_| ems(words::SENTINEL.spoken()) + INSET);
    let room = Room { taken, ..canvas.size.log_room };
    let entries = words::counted(canvas.log_unit(), log.gauge.size);
    html! {
        <div class={classes!("place", "memory-log", canvas.has_changed(StorageChange::LogCompacted).then_some("changed"))}>
            { canvas.heading(name, canvas.is_raft().then_some(words::IN_ORDER), buttons::raft_log(canvas)) }
            <div class="tiles">
                { log.sentinel.map(|index| sentinel(canvas, index)) }
                { tiles(canvas, Panel::Raft, room, &log.entries, &|_| canvas.is_at(Stage::Replay)) }
            </div>
            <div class="notes">{ progress(canvas, log) }{ arrows::draw(canvas.view, Lane::Across) }</div>
            { gauge::draw(log.gauge, 0, &words::down_from(entries, log.gauge.before.map(count))) }
        </div>
    }
}

fn sentinel(canvas: &Canvas<'_>, index: u64) -> Html {
    html! {
        <p class={classes!("tile", "sentinel", canvas.is_at(Stage::Load).then_some("arrives"))}>
            <i>{ words::SENTINEL.html() }</i><b>{ index }</b>
        </p>
    }
}

/// Draws the commit index and the last applied entry.
fn progress(canvas: &Canvas<'_>, log: &MemoryLog) -> Html {
    let applied =
        log.applied.map(|at| if canvas.is_raft() { at.to_string() } else { words::zxid(at) });
    html! {
        <p class="note progress">
            if let Some(index) = log.committed { { counted(&words::committed(), index) }{ " · " } }
            { applied.map(|applied| counted(&words::applied(), applied)) }
        </p>
    }
}

pub(super) fn disk(canvas: &Canvas<'_>) -> Html {
    let ([_, name], wal) = (words::logs(canvas.consensus), &canvas.view.wal);
    if canvas.props.part == Part::New && wal.files == 0 {
        return vacant("logfile", name);
    }
    let ([menu, button], end) = (buttons::log_files(canvas), damaged_end(canvas));
    let room = Room { taken: if end.is_some() { DAMAGE_EMS } else { 0.0 }, ..canvas.size.log_room };
    html! {
        <div class={classes!("place", "logfile", canvas.has_changed(StorageChange::FileDeleted).then_some("changed"))}>
            { canvas.heading(name, None, menu) }
            <div class="tiles">{ tiles(canvas, Panel::Wal, room, &wal.synced, &|tile| canvas.moves(tile, Transfer::Fsync)) }{ end }</div>
            <div class="notes">if canvas.is_raft() { { snapshots(canvas) } }{ button }</div>
            { gauge::draw(wal.gauge, 0, &files(canvas)) }
        </div>
    }
}

/// Returns the size of the log files. After a log compaction, it points out that they have not shrunk.
fn files(canvas: &Canvas<'_>) -> String {
    let wal = &canvas.view.wal;
    let now = words::in_files(wal.gauge.size, wal.files);
    let is_idle = !canvas.props.is_loaded
        && wal.unsynced.is_empty()
        && wal.synced.last().map(|tile| tile.last) <= wal.snapshot;
    match wal.gauge.before {
        None if is_idle && canvas.has_changed(StorageChange::LogCompacted) => {
            words::unchanged(&now)
        }
        before => words::down_from(now, before.map(size).filter(|it| *it != size(wal.gauge.size))),
    }
}

/// Draws the damaged record, or the place where the startup has just cut it off.
fn damaged_end(canvas: &Canvas<'_>) -> Option<Html> {
    let Some(tile) = &canvas.view.wal.damaged else {
        let is_cut =
            canvas.view.stage.is_some() && canvas.has_changed(StorageChange::TornRecordCut);
        return is_cut.then(|| html! { <p class="tile ghost">{ words::CUT_OFF.html() }</p> });
    };
    let label = tile.label.as_ref();
    Some(html! {
        <p class={classes!("tile", "torn", label.map(|label| hue(label.color())))} onclick={opening(canvas, detail(Panel::Wal, tile))}>
            <svg viewBox="0 0 100 50" preserveAspectRatio="none" aria-hidden="true"><path d="M1 1H90l8 8-9 8 10 8-10 8 9 8-7 8H1z" /></svg>
            <i>{ words::damage(tile.state).html() }</i>
            { label.map(code) }
        </p>
    })
}

/// Says where the last snapshot is and, in the workbench, when the next one is due.
fn snapshots(canvas: &Canvas<'_>) -> Html {
    let wal = &canvas.view.wal;
    let next = wal.next_snapshot.filter(|_| canvas.actions.is_some());
    let is_new = canvas.has_changed(StorageChange::SnapshotSaved)
        || canvas.has_changed(StorageChange::SnapshotInstalled)
        || canvas.is_at(Stage::Load);
    html! {
        <div>
            if let Some(index) = wal.snapshot {
                <p class={classes!("note", "snap", is_new.then_some("marked"))} data-name={Reference::Entry(index).id()}>{ counted(&words::snapshot_at(), index) }</p>
            } else if next.is_none() {
                <p class="note">{ words::NO_SNAPSHOT.html() }</p>
            }
            if let Some(index) = next { <div class="note next-snapshot">{ slotted(&words::next_snapshot_at(), buttons::next_snapshot(canvas, index)) }</div> }
        </div>
    }
}
