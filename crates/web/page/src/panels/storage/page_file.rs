//! Draws a database file as a bar of its pages, and the file that is to replace it, to one scale.

use std::fmt::Write as _;

use sim_view::{Mark, PagePick, PageStrip, PageTree, Revisions, short_name};
use web_protocol::quantity::size;
use yew::prelude::*;

use crate::panels::size::pointed_part;
use crate::panels::text::ToHtml as _;
use crate::words::disk;

use super::canvas::Canvas;
use super::database::detail;
use super::look;

/// The pages that an opened bar has room for at least, so that a small file is seen to grow.
const PAGES_MIN: u64 = 16;
/// The width of a page that has room for its name, in pixels.
const NAMED_WIDTH: f64 = 46.0;

pub(super) fn draw(canvas: &Canvas<'_>, state: &Revisions, tree: &PageTree, is_open: bool) -> Html {
    let file = &tree.file;
    let gauge = state.database.as_ref().map_or_default(|file| file.gauge);
    let quota = state
        .quota
        .filter(|quota| quota.is_small() || quota.bytes / 4 <= gauge.size)
        .map(|quota| quota.bytes);
    let next_pages = state.next_file.as_ref().map_or(0, |(_, next)| next.pages);
    let widest = gauge.before.unwrap_or(0).max(quota.unwrap_or(0) / 10 * 11) / file.page_bytes;
    let scale = widest.max(file.pages).max(next_pages).max(if is_open { PAGES_MIN } else { 1 });
    let has_room = |each: f64, width: f64| {
        u32::try_from(scale).is_ok_and(|pages| f64::from(pages) * each <= width)
    };
    let root = tree.levels.first().and_then(|level| level.pages.first()).map(|page| page.id);
    let numbers = |file: &PageStrip| -> Vec<(u64, String)> {
        let is_numbered = is_open && has_room(1.5, canvas.size.opened_ems());
        (0..file.pages).take_while(|_| is_numbered).map(|id| (id, id.to_string())).collect()
    };
    let mut names = numbers(file);
    if !is_open && has_room(NAMED_WIDTH, canvas.size.right) {
        names.extend([0, 1].map(|id| (id, format!("meta {id}"))));
        names.extend(root.map(|id| (id, disk::ROOT.to_string())));
    }
    let x = |bytes: u64| share(bytes / file.page_bytes, scale);
    let pages = file.pages;
    let onclick = canvas.opener().map(|open| {
        move |event: MouseEvent| {
            if let Some(id) = pointed_part(&event, "svg", scale).filter(|id| *id < pages) {
                open.emit(detail(PagePick::Id(id)));
            }
        }
    });
    let own = html! {
        <svg
            aria-hidden="true"
            data-pages={pages.to_string()}
            data-free={file.free.to_string()}
            {onclick}
        >
            <pattern
                id="hatch"
                width="5"
                height="5"
                patternUnits="userSpaceOnUse"
                patternTransform="rotate(45)"
            >
                <path d="M1 0V5" />
            </pattern>
            if let Some(before) = gauge.before {
                <rect class="is-removed" width={x(before)} height="100%" />
            }
            { cells(file, scale, &names) }
            if let Some(bytes) = quota {
                <line class="quota" x1={x(bytes)} x2={x(bytes)} y1="0" y2="125%" />
            }
        </svg>
    };
    let next = state.next_file.as_ref().map(|(name, next)| {
        let bar = html! { <svg aria-hidden="true">{ cells(next, scale, &numbers(next)) }</svg> };
        named(canvas, name, next, None, bar)
    });
    // A directory's picture has only the file that the user has chosen.
    let name = canvas.directory.and(canvas.view.files.first()).map_or("db", |file| file.name());
    html! { <>{ named(canvas, name, file, quota, own) }{ next }</> }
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
        <div
            class="disk-file page-file"
            title={file.map(|file| file.path.clone())}
            data-bytes={file.map(|file| file.bytes.to_string())}
        >
            <span class="file-name">{ short_name(name) }</span>
            <span class="file-size">
                { format!("{} · {}", disk::pages(pages), size(pages.pages.saturating_mul(pages.page_bytes))) }
            </span>
            if file.is_some_and(|file| !file.is_name_synced) {
                <span class="undecided">{ disk::NAME_NOT_SYNCED.html() }</span>
            }
            if let Some(bytes) = quota {
                <span class="quota">{ disk::quota(bytes) }</span>
            }
            { bar }
        </div>
    }
}

/// Draws a file's pages. Neighbors in use share a rectangle, so that a growing file changes few elements.
fn cells(file: &PageStrip, scale: u64, names: &[(u64, String)]) -> Html {
    let (mut end, mut borders) = (0, String::new());
    let run = |marks: &[Mark]| {
        let first = end;
        end = file.pages.min(first + marks.len() as u64 * file.per_cell);
        for at in u64::from(first == 0)..marks.len() as u64 {
            _ = write!(borders, "M{} 0V1", first + at * file.per_cell);
        }
        html! {
            <rect
                class={look(marks[0])}
                x={share(first, scale)}
                width={share(end - first, scale)}
                height="100%"
            />
        }
    };
    let runs: Html =
        file.cells.chunk_by(|one, next| [*one, *next] == [Mark::Durable; 2]).map(run).collect();
    let name = |(id, name): &(u64, String)| {
        html! { <text x={share(2 * id + 1, 2 * scale)} y="50%">{ name }</text> }
    };
    html! {
        <>
            <g>{ runs }</g>
            <svg
                viewBox={format!("0 0 {scale} 1")}
                preserveAspectRatio="none"
                pointer-events="none"
            >
                <path class="borders" d={borders} />
            </svg>
            { for names.iter().map(name) }
        </>
    }
}

fn share(part: u64, whole: u64) -> String {
    let hundredths = part.saturating_mul(10_000) / whole;
    format!("{}.{:02}%", hundredths / 100, hundredths % 100)
}
