//! The box of the database: its tree, its newest rows, and its file as a bar of pages.

use std::fmt::Write as _;

use sim_view::{
    FileRole, Mark, PagePick, PageStrip, PageTree, Revisions, Stage, StateView, StorageChange,
    Tile, Transfer, short_name,
};
use web_protocol::quantity::size;
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::sentence::Reference;
use crate::model::storage::Room;
use crate::model::view_model::Part;
use crate::panels::size::pointed_part;
use crate::panels::text::{ToHtml, counted};
use crate::words::disk;
use crate::words::inside::{self as words, Unit};

use super::canvas::{Canvas, vacant};
use super::files::look;
use super::page_tree::Drawing;
use super::row::Row;
use super::{buttons, going_to};

/// The pages that a bar has room for at least, so that a small file is seen to grow.
const PAGES_MIN: u64 = 16;

pub(super) fn detail(page: PagePick) -> Detail {
    Detail { page: Some(page), ..Detail::of(Panel::Database) }
}

/// Returns the name of the second file that this box draws.
pub(super) fn next_name<'a>(canvas: &Canvas<'a>) -> Option<&'a str> {
    let StateView::Revisions(state) = &canvas.view.state else { return None };
    state.tree.as_ref().and(state.next_file.as_ref()).map(|(name, _)| &**name)
}

pub(super) fn draw(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    if canvas.props.part == Part::New && state.database.is_none() {
        return vacant("database", words::DATABASE);
    }
    let is_changed = canvas.has_changed(StorageChange::KeysCompacted)
        || canvas.has_changed(StorageChange::SnapshotInstalled)
        || canvas.view.transfer == Some(Transfer::Defragment);
    let (room, alarm) = (canvas.size.on_disk(canvas.size.room), alarm(canvas, state));
    // In a low window, an alarm or a second file takes the place of the tree.
    let has_tree =
        canvas.size.is_tall || alarm.is_none() && (state.next_file.is_none() || !is_changed);
    html! {
        <div class={classes!("place", "database", is_changed.then_some("changed"))}>
            { canvas.heading(Panel::Database, words::DATABASE, None, buttons::of_box(canvas, Panel::Database, false)) }
            { alarm }
            if let Some(tree) = state.tree.as_ref().filter(|_| has_tree) { { Drawing { canvas, tree, width: room.width, is_small: true }.draw() } }
            if let Some(file) = &state.database { <div class="tiles">{ rows(canvas, room, &file.rows) }</div> }
            { state.tree.as_ref().map(|tree| files(canvas, state, tree, false)) }
            { notes(canvas, state) }
        </div>
    }
}

/// Draws rows that are in the database file, or are being written to it.
pub(super) fn rows(canvas: &Canvas<'_>, room: Room, tiles: &[Tile]) -> Html {
    let arrives = &|tile: &Tile| canvas.moves(tile, Transfer::Commit);
    let detail = &|tile: &Tile| detail(PagePick::Revision(tile.last));
    Row { canvas, unit: Unit::Rows, room, is_flat: true, arrives, detail }.draw(tiles)
}

pub(super) fn alarm(canvas: &Canvas<'_>, state: &Revisions) -> Option<Html> {
    state.quota?.has_alarm.then(|| html! { <div class="alarm"><strong>{ disk::NO_SPACE.html() }</strong><div>{ buttons::way_out(canvas) }</div></div> })
}

/// Draws the consistent index and the file's real length, or why the file cannot be read.
pub(super) fn notes(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    let damage = state.tree.as_ref().and_then(|tree| tree.damage.as_ref());
    let Some(database) = state.database.as_ref().filter(|_| damage.is_none()) else {
        let why = damage.map_or_else(|| words::NO_DATABASE.html(), ToHtml::html);
        return html! { if canvas.props.part != Part::Booting { <p class="note broken">{ why }</p> } };
    };
    let file = canvas.view.files.iter().find(|file| file.role == FileRole::Database);
    let index = database.consistent_index;
    html! {
        <div class="notes">
            <p class={classes!("note", canvas.is_at(Stage::Apply).then_some("marked"))} data-name={Reference::Entry(index).id()}>{ counted(&words::entries_up_to(), index) }</p>
            if canvas.has_changed(StorageChange::SnapshotInstalled) {
                <p class="note marked">{ words::FROM_LEADER.html() }</p>
            } else if let Some(file) = file.filter(|file| file.bytes > database.gauge.size) {
                <p class="file-size">{ disk::reserved(file.bytes) }</p>
            }
        </div>
    }
}

/// Draws the database file and the file that is to replace it, to one scale.
pub(super) fn files(
    canvas: &Canvas<'_>,
    state: &Revisions,
    tree: &PageTree,
    is_open: bool,
) -> Html {
    let (file, gauge) =
        (&tree.file, state.database.as_ref().map(|file| file.gauge).unwrap_or_default());
    let quota = state
        .quota
        .filter(|quota| quota.is_small() || quota.bytes / 4 <= gauge.size)
        .map(|quota| quota.bytes);
    let next_pages = state.next_file.as_ref().map_or(0, |(_, next)| next.pages);
    let widest = gauge.before.unwrap_or(0).max(quota.unwrap_or(0) / 10 * 11) / file.page_bytes;
    let scale = widest.max(file.pages).max(next_pages).max(PAGES_MIN);
    let has_numbers = is_open
        && u32::try_from(scale)
            .is_ok_and(|pages| f64::from(pages) * 1.5 <= canvas.size.whole_width());
    let x = |bytes: u64| share(bytes / file.page_bytes, scale);
    let pages = file.pages;
    let onclick = canvas.links.cloned().map(|actions| {
        move |event: MouseEvent| {
            if let Some(id) = pointed_part(&event, "svg", scale).filter(|id| *id < pages) {
                going_to(&actions, detail(PagePick::Id(id))).emit(event);
            }
        }
    });
    let own = html! {
        <svg aria-hidden="true" data-pages={pages.to_string()} data-free={file.free.to_string()} {onclick}>
            <pattern id="hatch" width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><path d="M1 0V5" /></pattern>
            if let Some(before) = gauge.before { <rect class="is-removed" width={x(before)} height="100%" /> }
            { cells(file, scale, has_numbers) }
            if let Some(bytes) = quota { <line class="quota" x1={x(bytes)} x2={x(bytes)} y1="0" y2="125%" /> }
        </svg>
    };
    html! {
        <>
            { named(canvas, "db", file, quota, own) }
            if let Some((name, next)) = &state.next_file { { named(canvas, name, next, None, html! { <svg aria-hidden="true">{ cells(next, scale, has_numbers) }</svg> }) } }
        </>
    }
}

fn named(
    canvas: &Canvas<'_>,
    name: &str,
    pages: &PageStrip,
    quota: Option<u64>,
    bar: Html,
) -> Html {
    let file = canvas.view.files.iter().find(|file| file.name() == name);
    html! {
        <div class="disk-file page-file" title={file.map(|file| file.path.clone())} data-bytes={file.map(|file| file.bytes.to_string())}>
            <span class="file-name">{ short_name(name) }</span>
            <span class="file-size">{ format!("{} · {}", disk::pages(pages), size(pages.pages.saturating_mul(pages.page_bytes))) }</span>
            if file.is_some_and(|file| !file.is_name_synced) { <span class="undecided">{ disk::NAME_NOT_SYNCED.html() }</span> }
            if let Some(bytes) = quota { <span class="quota">{ disk::quota(bytes) }</span> }
            { bar }
        </div>
    }
}

/// Draws a file's pages. Neighbors in use share a rectangle, so that a growing file changes few elements.
fn cells(file: &PageStrip, scale: u64, has_numbers: bool) -> Html {
    let (mut end, mut borders) = (0, String::new());
    let run = |marks: &[Mark]| {
        let first = end;
        end = file.pages.min(first + marks.len() as u64 * file.per_cell);
        for at in 1..marks.len() as u64 {
            _ = write!(borders, "M{} 0V1", first + at * file.per_cell);
        }
        html! { <rect class={look(marks[0])} x={share(first, scale)} width={share(end - first, scale)} height="100%" /> }
    };
    let runs: Html =
        file.cells.chunk_by(|one, next| [*one, *next] == [Mark::Durable; 2]).map(run).collect();
    let number = |id: u64| html! { <text x={share(2 * id + 1, 2 * scale)} y="50%">{ id }</text> };
    html! {
        <>
            <g>{ runs }</g>
            <svg viewBox={format!("0 0 {scale} 1")} preserveAspectRatio="none" pointer-events="none"><path class="borders" d={borders} /></svg>
            if has_numbers { <g>{ for (0..file.pages).map(number) }</g> }
        </>
    }
}

fn share(part: u64, whole: u64) -> String {
    let hundredths = part.saturating_mul(10_000) / whole;
    format!("{}.{:02}%", hundredths / 100, hundredths % 100)
}
