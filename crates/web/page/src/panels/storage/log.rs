//! The left side of the picture: the log in memory and on disk.

use sim_view::{MemoryLog, Stage, StorageChange, Tile, TileState, Transfer};
use web_protocol::quantity::count;
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::sentence::Reference;
use crate::model::storage::Room;
use crate::model::view_model::Part;
use crate::panels::text::{ToHtml as _, counted, slotted};
use crate::panels::tile::{code, ems, hue};
use crate::words::disk;
use crate::words::inside as words;

use super::arrows::{self, Lane};
use super::canvas::{Canvas, vacant};
use super::row::{INSET, Row};
use super::{Setting, buttons, files, gauge};

/// The room that the log files keep for a damaged record, in ems.
const DAMAGE_EMS: f64 = 9.5;
/// For how many later entries an overwritten entry keeps its tile.
const RECENT_ENTRIES: u64 = 4;

fn detail(panel: Panel, tile: &Tile) -> Detail {
    Detail { entry: Some(tile.last), ..Detail::of(panel) }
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
    Row { canvas, unit: canvas.log_unit(), room, is_flat: panel == Panel::Wal, arrives, detail }
        .draw(tiles)
}

pub(super) fn memory(canvas: &Canvas<'_>) -> Html {
    let [name, _] = words::logs(canvas.consensus);
    let Some(log) = &canvas.view.log else { return vacant("memory-log", name) };
    let taken = log.sentinel.map_or(0.0, |_| ems(words::SENTINEL.spoken()) + INSET);
    let room = Room { taken, ..canvas.size.log_room };
    let entries = words::counted(canvas.log_unit(), log.gauge.size);
    let arrow = arrows::draw(canvas.view, Lane::Across);
    html! {
        <div class={classes!("place", "memory-log", arrow.is_some().then_some("applies"), canvas.has_changed(StorageChange::LogCompacted).then_some("changed"))}>
            { canvas.heading(Panel::Raft, name, canvas.is_raft().then_some(words::IN_ORDER), buttons::of_box(canvas, Panel::Raft, false)) }
            <div class="tiles">
                { log.sentinel.map(|index| sentinel(canvas, index)) }
                { tiles(canvas, Panel::Raft, room, &log.entries, &|_| canvas.is_at(Stage::Replay)) }
            </div>
            <div class="notes">{ progress(canvas, log) }{ arrow }</div>
            { gauge::draw(log.gauge, &words::down_from(entries, log.gauge.before.map(count))) }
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
    if canvas.props.part == Part::New && wal.files.is_empty() {
        return vacant("logfile", name);
    }
    let end = damaged_end(canvas).or_else(|| overwritten(canvas));
    let room = Room {
        taken: if end.is_some() { DAMAGE_EMS } else { 0.0 },
        ..canvas.size.on_disk(canvas.size.log_room)
    };
    html! {
        <div class={classes!("place", "logfile", canvas.has_changed(StorageChange::FileDeleted).then_some("changed"))}>
            { canvas.heading(Panel::Wal, name, None, buttons::of_box(canvas, Panel::Wal, false)) }
            { files::logs(canvas, false) }
            <div class="tiles">{ tiles(canvas, Panel::Wal, room, &wal.synced, &|tile| canvas.moves(tile, Transfer::Fsync)) }{ end }</div>
            if canvas.is_raft() { { files::others(canvas, false) }{ snapshots(canvas) } }
        </div>
    }
}

/// Draws a write that was overwritten among the last entries. Older ones show only in their file's bar.
fn overwritten(canvas: &Canvas<'_>) -> Option<Html> {
    let (file, last) = (canvas.view.wal.files.last()?, canvas.view.wal.synced.last()?.last);
    let record = file
        .slices
        .iter()
        .rfind(|record| record.state == TileState::Overwritten && record.label.is_some())?;
    let index = record.index.filter(|index| index + RECENT_ENTRIES > last)?;
    Some(html! {
        <@{canvas.tag()} class="tile flat lost" title={disk::OVERWRITTEN.spoken()} onclick={canvas.opening(files::detail(file.seq, record.offset))}>
            <i>{ index }</i>{ record.label.as_ref().map(code) }
        </@>
    })
}

/// Draws the damaged record, or the place where the startup has just cut it off.
fn damaged_end(canvas: &Canvas<'_>) -> Option<Html> {
    let Some(tile) = &canvas.view.wal.damaged else {
        let is_cut =
            canvas.view.stage.is_some() && canvas.has_changed(StorageChange::TornRecordCut);
        return is_cut.then(|| html! { <p class="tile flat ghost">{ words::CUT_OFF.html() }</p> });
    };
    let label = tile.label.as_ref();
    let is_corrupt = tile.state == TileState::Corrupt;
    let look = if is_corrupt { "partial corrupt" } else { "torn" };
    Some(html! {
        <@{canvas.tag()} class={classes!("tile", "flat", look, label.map(|label| hue(label.color())))} onclick={canvas.opening(detail(Panel::Wal, tile))}>
            if !is_corrupt { <svg viewBox="0 0 100 50" preserveAspectRatio="none" aria-hidden="true"><path d="M1 1H90l8 8-9 8 10 8-10 8 9 8-7 8H1z" /></svg> }
            <i>{ words::damage(tile.state).html() }</i>
            { label.map(code) }
        </@>
    })
}

/// Says where the last snapshot is and when the next one is due. A story's `focus` reveals the details.
fn snapshots(canvas: &Canvas<'_>) -> Html {
    let wal = &canvas.view.wal;
    let next = wal.next_snapshot.filter(|_| canvas.actions.is_some());
    let is_guided = canvas.props.setting == Setting::Guided;
    let is_new = canvas.has_changed(StorageChange::SnapshotSaved)
        || canvas.has_changed(StorageChange::SnapshotInstalled)
        || canvas.is_at(Stage::Load);
    html! {
        <div class="notes">
            if let Some(index) = wal.snapshot {
                <p class={classes!("note", "snap", is_new.then_some("marked"))} data-name={Reference::Entry(index).id()}>
                    { counted(&words::snapshot_at(), index) }
                    if let Some((term, members)) = wal.snapshot_metadata.filter(|_| is_guided) { <span class="metadata">{ disk::snapshot_metadata(term, members) }</span> }
                </p>
            } else if next.is_none() {
                <p class="note">{ words::NO_SNAPSHOT.html() }</p>
            }
            if let Some(index) = wal.next_snapshot.filter(|_| is_guided) { <p class="note limit">{ counted(&words::next_snapshot_at(), index) }</p> }
            if let Some(index) = next { <div class="note next-snapshot">{ slotted(&words::next_snapshot_at(), buttons::next_snapshot(canvas, index)) }</div> }
        </div>
    }
}
