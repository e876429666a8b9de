//! The box of the log on disk: the entries in all its files as one strip, in file order.

use sim_view::{
    DiskFile, FileRole, LogFile, Mark, OldEntry, Place, StorageChange, Tile, TileState, Transfer,
};
use web_protocol::quantity::size;
use yew::prelude::*;

use crate::model::engine::files::segment;
use crate::model::inspected::{Detail, Panel};
use crate::model::strip::Width;
use crate::model::text_width::ems;
use crate::model::view_model::Part;
use crate::panels::text::{ToHtml as _, within};
use crate::panels::tile::{code, halves};
use crate::words::{disk, inside as words};

use super::canvas::{Canvas, Heading, LARGE, nothing};
use super::cells::{Cell, INSET, caption_width};
use super::log::entries;
use super::row::Row;
use super::sequence::{Around, Between};
use super::{log_headings, record_at};

/// The width of the shortened reserve, which also takes what the records leave.
const RESERVE: Width = Width { least: 30.0, most: 70.0 };
/// The pixels that the newest write saves if its value wraps below its key.
const WRAPPED: f64 = 30.0;

pub(super) fn draw(canvas: &Canvas<'_>) -> Html {
    let [_, (name, hint)] = words::logs(canvas.consensus);
    let files = log_files(canvas);
    let body = match files[..] {
        [] if canvas.props.part == Part::New => Html::default(),
        [] => nothing(words::NO_FILE),
        [only] => html! { <>{ caption(canvas, only) }{ strip(canvas, &[]) }</> },
        _ => strip(canvas, &files),
    };
    canvas.frame(Place::Wal, "logfile", Heading::of(Panel::Wal, name, hint), body)
}

/// Lists the log files, oldest first.
pub(super) fn log_files<'a>(canvas: &Canvas<'a>) -> Vec<&'a DiskFile> {
    let mut files: Vec<&DiskFile> =
        canvas.view.files.iter().filter(|file| file.role == FileRole::Log).collect();
    ordered::sort_by_key(&mut files, |file| segment(&file.path));
    files
}

fn caption(canvas: &Canvas<'_>, only: &DiskFile) -> Html {
    let is_plain = only.is_name_synced && only.mark != Mark::Damaged;
    let log = canvas.view.wal.files.first().filter(|_| is_plain);
    let facts =
        log.map_or_else(|| disk::file_state(only), |log| disk::filled(log.used_bytes, log.bytes));
    log_headings::file(canvas, "line-above", only, facts)
}

/// Draws the entries. Several files get a heading each, above their own entries.
fn strip(canvas: &Canvas<'_>, files: &[&DiskFile]) -> Html {
    let wal = &canvas.view.wal;
    let reserve = wal
        .files
        .last()
        .map(|file| file.bytes.saturating_sub(file.used_bytes))
        .filter(|bytes| *bytes > 0);
    let reserved = reserve.map(|bytes| disk::reserve(&size(bytes), canvas.is_raft()));
    let mut after: Vec<Cell> = damaged_end(canvas).into_iter().collect();
    after.extend(after_damage(canvas));
    after.extend(reserved.clone().map(|title| Cell {
        width: RESERVE,
        contents: html! { <p class="tile reserve" {title} /> },
    }));
    let covered = wal.snapshot.filter(|index| *index > 0);
    let markers = covered.map(|index| {
        (index, "replay", words::snapshot_reaches(&disk::number(index, canvas.is_raft())))
    });
    let end =
        if wal.after_damage.is_empty() { reserved } else { Some(disk::NOT_REACHED.to_string()) };
    let mut around = Around {
        is_filled: reserve.is_some(),
        after,
        markers: markers.into_iter().collect(),
        end,
        ..Around::default()
    };
    // The oldest files give up their headings until the strip fits.
    for named in (0..=files.len().min(LogFile::HEADINGS - 2)).rev() {
        around.between = between(canvas, files, named);
        let fits = |row: &Row<'_>| row.fits(&wal.synced, &around);
        if named == 0
            || entries(canvas, Panel::Wal, (canvas.size.left + WRAPPED, false), &|_| false, fits)
        {
            break;
        }
    }
    let arrives = &|tile: &Tile| canvas.moves(tile, Transfer::Fsync);
    entries(canvas, Panel::Wal, (canvas.size.left, false), arrives, |row| {
        row.draw(&wal.synced, &around)
    })
}

/// Lists the ends of the files and the overwritten entry, in file order.
fn between(canvas: &Canvas<'_>, files: &[&DiskFile], named: usize) -> Vec<(u64, Between)> {
    let mut all = log_headings::of(canvas, files, named);
    if let Some(old) = &canvas.view.wal.overwritten {
        // The files before the record's own are closed first, even if they end with the same entry.
        let earlier = all.partition_point(|(last_file, ..)| *last_file < old.record.0);
        all.insert(earlier, (old.record.0, old.after, Between::Cell(overwritten(canvas, old))));
    }
    all.into_iter().map(|(_, after, item)| (after, item)).collect()
}

/// Draws the entries that are in the file, but behind its damage.
fn after_damage(canvas: &Canvas<'_>) -> Vec<Cell> {
    let mut tiles = canvas.view.wal.after_damage.clone();
    tiles.retain(|tile| tile.state != TileState::Unsynced);
    let cells = |row: &Row<'_>| row.cells(&tiles);
    let gray = |cell: Cell| Cell { contents: within("div", "unreached", cell.contents), ..cell };
    entries(canvas, Panel::Wal, (canvas.size.left * 0.4, false), &|_| false, cells)
        .into_iter()
        .map(gray)
        .collect()
}

/// Makes the cell of a record that is no entry of the log.
fn record(caption: &str, tile: &Tile, contents: Html) -> Cell {
    let label =
        tile.label.as_ref().map_or(0.0, |label| ems(&halves(label).concat()) * LARGE + INSET);
    let least = caption_width(caption).max(label) + INSET;
    Cell { width: Width { least, most: least * 1.3 }, contents }
}

/// Draws a write that was overwritten among the last entries.
fn overwritten(
    canvas: &Canvas<'_>,
    OldEntry { tile, record: (seq, offset), .. }: &OldEntry,
) -> Cell {
    let caption = disk::old_entry(tile.last);
    let contents = html! {
        <@{canvas.tag()}
            class="tile lost"
            title={disk::OVERWRITTEN.spoken()}
            onclick={canvas.opening(record_at(*seq, *offset))}
        >
            <i>{ &caption }</i>
            { tile.label.as_ref().map(code) }
        </@>
    };
    record(&caption, tile, contents)
}

/// Draws the damaged record, or the place where the startup has just cut it off.
fn damaged_end(canvas: &Canvas<'_>) -> Option<Cell> {
    let Some(tile) = &canvas.view.wal.damaged else {
        let is_cut =
            canvas.view.stage.is_some() && canvas.has_changed(StorageChange::TornRecordCut);
        let width = Width::fixed(caption_width(words::CUT_OFF.spoken()) + INSET);
        return is_cut.then(|| Cell {
            width,
            contents: html! {
                <p class="tile ghost">
                    <i>{ words::CUT_OFF.html() }</i>
                </p>
            },
        });
    };
    let (label, caption) = (tile.label.as_ref(), words::damage(tile.state));
    let look = if tile.state == TileState::Corrupt { "partial corrupt" } else { "torn" };
    let onclick = canvas.opening(Detail { entry: Some(tile.last), ..Detail::of(Panel::Wal) });
    let contents = html! {
        <@{canvas.tag()}
            class={classes!("tile", look, label.map(|label| canvas.hue(label)))}
            {onclick}
        >
            <i>{ caption.html() }</i>
            { label.map(code) }
        </@>
    };
    Some(record(caption.spoken(), tile, contents))
}
