//! The maps of an opened data directory: log segments with a tick per record, snapshots and database pages.
//!
//! Clicking an element shows its bytes.

use sim_view::{DirectoryView, PageUse, PagesView, SegmentView, SnapshotMark, TickKind, WalRow};
use wasm_bindgen::JsCast;
use web_sys::Element;
use yew::prelude::*;

use crate::model::inspected::RecordPick;
use crate::panels::glyph::{drawn, path};
use crate::panels::size::pointed_part;
use crate::words;

/// Width of a segment in SVG units.
const WIDTH: u64 = 1000;
/// Page cells per line.
const CELLS: usize = 56;
/// Width of a cell with its gap.
const CELL: usize = 11;

/// Draws the segments, the preallocated next segment and the snapshots that records refer to. `pick` receives the
/// clicked byte.
pub(super) fn log(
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
        if let Some(offset) = pointed_part(&event, ".segment", span) {
            pick.emit(RecordPick { segment: seq, offset });
        }
    })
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
pub(super) fn database(pages: &PagesView, damaged: &[usize], open: &Callback<u64>) -> Html {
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
