//! An overview of a server's data directory: log segments with a tick per record, snapshots and database pages.
//!
//! Clicking an element shows its bytes.

use phrase::Text;
use sim_view::{
    DirectoryView, Node, PageUse, PagesView, SegmentView, SnapshotMark, TickKind, WalRow, WalView,
};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::inspected::RecordPick;
use crate::model::page::PageEvent;
use crate::panels::glyph::{drawn, path};
use crate::panels::menu::{dropping, heading, menu};
use crate::panels::text::within;
use crate::words;

use super::acts::{doing, explained};

/// Width of a segment in SVG units.
const WIDTH: u64 = 1000;
/// Page cells per line.
const CELLS: usize = 56;
/// Width of a cell with its gap.
const CELL: usize = 11;

pub(super) fn directory(
    actions: &Actions,
    node: Node,
    wal: &WalView,
    shown: &DirectoryView,
) -> Html {
    let chosen = wal.record.as_ref().map(|(_, record)| record);
    let open = {
        let actions = actions.clone();
        Callback::from(move |number| actions.open_disk(node, Some(number)))
    };
    html! {
        <section class="directory" aria-label={words::DIRECTORY.spoken()}>
            { log(&wal.segments, shown, chosen, &actions.dispatching(PageEvent::PickRecord)) }
            if let Some(pages) = &shown.pages { { database(pages, &[], &open) } }
            <div class="picture-acts">
                { acts(actions, node, wal) }
                { explained(&words::explain_directory(wal.total, Some(&shown.snapshots))) }
            </div>
        </section>
    }
}

/// Draws the segments, the preallocated next segment and the snapshots that records refer to. `pick` receives the
/// clicked byte.
pub(crate) fn log(
    segments: &[SegmentView],
    shown: &DirectoryView,
    chosen: Option<&WalRow>,
    pick: &Callback<RecordPick>,
) -> Html {
    let snapshots = &shown.snapshots;
    html! {
        <>
            <div class="segments">
                { for segments.iter().map(|one| segment(one, snapshots, chosen, pick)) }
                if let Some(bytes) = shown.prepared_bytes {
                    <div class="segment prepared" title={words::PREPARED.spoken()}>
                        { drawn(format!("<svg height=\"24\" width=\"100%\"></svg><span>{}</span>", words::next_segment(bytes))) }
                    </div>
                }
            </div>
            if !snapshots.is_empty() {
                <p class="snaps">{ words::SNAPSHOTS }{ " " }{ for snapshots.iter().map(|mark| snapshot(mark, pick)) }</p>
            }
        </>
    }
}

/// The bytes that a segment's bar spans. To scale, the records of a nearly empty segment would share one pixel, so
/// they get at least a third of the bar, and a break mark shows that the free space is shortened.
fn span(segment: &SegmentView) -> u64 {
    segment.bytes.min(3 * segment.used_bytes).max(segment.used_bytes).max(1)
}

/// Draws a tick at the offset of each record.
fn segment(
    segment: &SegmentView,
    marks: &[SnapshotMark],
    chosen: Option<&WalRow>,
    pick: &Callback<RecordPick>,
) -> Html {
    let span = span(segment);
    let x = |offset: u64| offset * WIDTH / span;
    let gap = path("gap", if span < segment.bytes { "M650 24l20-24m-5 24l20-24" } else { "" });
    let path = |synced: bool, kind: TickKind| {
        let ticks = segment.ticks.iter().filter(|tick| (tick.synced, tick.kind) == (synced, kind));
        let (top, bottom) = if kind == TickKind::Entry { (5, 19) } else { (9, 15) };
        ticks.map(|tick| format!("M{} {top}V{bottom}", x(tick.offset))).collect::<Vec<_>>().concat()
    };
    let engine = marks.iter().filter(|mark| mark.segment == segment.seq);
    let marks = engine.map(|mark| format!("M{} 0V24", x(mark.offset))).collect::<Vec<_>>().concat();
    let chosen = chosen.filter(|record| record.segment == segment.seq);
    // The marker leaves a gap for the tick, whose color shows whether the record is synced.
    let chosen = chosen.map(|record| format!("M{} 0V4m0 16v4", x(record.piece.offset)));
    let kinds =
        [(TickKind::Entry, "entries"), (TickKind::State, "state"), (TickKind::Other, "other")];
    let synced = kinds.map(|(kind, class)| self::path(class, &path(true, kind))).concat();
    let others = kinds.map(|(kind, _)| self::path("unsynced", &path(false, kind))).concat();
    let (marks, chosen) =
        (self::path("mark", &marks), self::path("chosen", &chosen.unwrap_or_default()));
    html! {
        <div class="segment" title={segment.name.clone()} onclick={pointed(segment, pick)}>
            { drawn(format!("<svg viewBox=\"0 0 {WIDTH} 24\" height=\"24\" width=\"100%\" preserveAspectRatio=\"none\" aria-hidden=\"true\">{gap}{synced}{others}{marks}{chosen}</svg>")) }
            <span>{ words::segment(segment) }</span>
        </div>
    }
}

/// Finds the record under the pointer.
fn pointed(segment: &SegmentView, pick: &Callback<RecordPick>) -> Callback<MouseEvent> {
    let (pick, seq, span) = (pick.clone(), segment.seq, span(segment));
    Callback::from(move |event: MouseEvent| {
        // Yew handles all events at the root, so the current target is not this element.
        let under = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        let drawing = under.and_then(|under| under.closest(".segment").ok().flatten());
        let Some(area) = drawing.map(|drawing| drawing.get_bounding_client_rect()) else { return };
        let share = (f64::from(event.client_x()) - area.left()) / area.width().max(1.0);
        pick.emit(RecordPick { segment: seq, offset: part(span, share) });
    })
}

#[expect(clippy::cast_precision_loss, reason = "a pixel is coarser")]
#[expect(clippy::cast_possible_truncation, reason = "at most the whole")]
#[expect(clippy::cast_sign_loss, reason = "clamped")]
fn part(whole: u64, share: f64) -> u64 {
    (whole as f64 * share.clamp(0.0, 1.0)) as u64
}

/// Draws a `.snap` file, linked to its snapshot record.
fn snapshot(mark: &SnapshotMark, pick: &Callback<RecordPick>) -> Html {
    let SnapshotMark { segment, offset, index, has_file } = *mark;
    let place = RecordPick { segment, offset };
    html! {
        <button class={classes!("mono", (!has_file).then_some("purged"))} title={words::snapshot_title(has_file).spoken()}
            onclick={pick.reform(move |_: MouseEvent| place)}>{ index }</button>
    }
}

/// Draws the database pages. `open` receives the clicked page number. Cells in `damaged` are crossed out.
pub(crate) fn database(pages: &PagesView, damaged: &[usize], open: &Callback<u64>) -> Html {
    let at = |cell: usize| (cell % CELLS * CELL, cell / CELLS * CELL);
    let path = |is_for: PageUse| {
        let cells = pages.cells.iter().enumerate().filter(|(_, (one, _))| *one == is_for);
        let square = |(cell, _): (usize, _)| {
            let (x, y) = at(cell);
            format!("M{x} {y}h9v9h-9z")
        };
        cells.map(square).collect::<String>()
    };
    let (width, height) =
        (pages.cells.len().min(CELLS) * CELL, pages.cells.len().div_ceil(CELLS) * CELL);
    let squares = words::PAGE_USES.map(|(is_for, class)| self::path(class, &path(is_for))).concat();
    let cross = |cell: &usize| {
        let (x, y) = at(*cell);
        format!("M{x} {y}l9 9m0-9l-9 9")
    };
    let crosses = self::path("damaged", &damaged.iter().map(cross).collect::<String>());
    let numbers: Vec<u64> = pages.cells.iter().map(|(_, number)| *number).collect();
    let open = open.clone();
    let pointed = Callback::from(move |event: MouseEvent| {
        let under = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        if under.is_none_or(|under| under.closest("svg").ok().flatten().is_none()) {
            return;
        }
        let place = |pixels: i32| usize::try_from(pixels).unwrap_or(0) / CELL;
        let cell = place(event.offset_y()) * CELLS + place(event.offset_x());
        if let Some(number) = numbers.get(cell) {
            open.emit(*number);
        }
    });
    html! {
        <div class="pages" onclick={pointed}>
            { drawn(format!("<svg width=\"{width}\" height=\"{height}\" aria-hidden=\"true\">{squares}{crosses}</svg>")) }
            <p>{ words::pages(pages) }</p>
        </div>
    }
}

/// Draws the menu of faults for the selected record. Storage has the faults of the whole disk.
pub(super) fn acts(actions: &Actions, node: Node, wal: &WalView) -> Html {
    let record = wal.record.as_ref().map(|(_, record)| record);
    let segment =
        record.and_then(|record| wal.segments.iter().find(|one| one.seq == record.segment));
    let place = record.zip(segment).map(|(record, segment)| {
        let path = format!("{}/{}", actions.page().engine.log_folder, segment.name);
        (path, record.piece.offset + record.piece.length / 2, record.synced)
    });
    let flip = place.as_ref().map(|(path, at, _)| format!("flip {node} {path} {at}"));
    let lose = place.as_ref().filter(|(_, _, synced)| !synced);
    let lose = lose.map(|(path, at, _)| format!("disk forget {node} {path} {}", at / 4096));
    let fault = |(word, title): (Text, Text), line| {
        within("li", "", doing(actions, word.spoken(), title, line))
    };
    let items = vec![
        heading(words::SELECTED_RECORD),
        fault(words::FLIP_BIT, flip),
        fault(words::LOSE_PAGE, lose),
    ];
    menu("faults-menu", "", None, dropping(words::DISK_FAULTS), items)
}
