//! The opened database: its tree, its file, and the rows and fields of one page.

use sim_view::{FileRole, Mark, OpenedPage, PagePick, PageRow, PageTree, Revisions, Stage};
use yew::prelude::*;

use crate::model::inspected::{Form, Inspected};
use crate::model::sentence::Reference;
use crate::panels::server::explained;
use crate::panels::server::hex::Record;
use crate::panels::storage::canvas::Canvas;
use crate::panels::storage::database::{alarm, detail, problem};
use crate::panels::storage::page_tree::Drawing;
use crate::panels::storage::{buttons, look, page_file};
use crate::panels::text::{ToHtml as _, counted};
use crate::panels::tile::code;
use crate::words::{disk, inside};

use super::{DATABASE, piece};

/// The fields of a page's header.
const HEADER_FIELDS: usize = 4;
/// The most fields of a page without revisions. *All bytes* has the others.
const FIELDS_MAX: usize = 40;

pub(super) fn draw(canvas: &Canvas<'_>, state: &Revisions, inspected: &Inspected) -> Html {
    let Some(tree) = &state.tree else { return notes(canvas, state) };
    html! {
        <>
            { alarm(canvas, state) }
            { Drawing { canvas, tree, width: canvas.size.opened_ems(), is_small: tree.opened.is_some() }.draw() }
            if let Some(opened) = &tree.opened {
                { problem(canvas, state) }
                { page(canvas, state, opened, inspected) }
            } else {
                if inspected.page.is_some() {
                    <p class="note">{ disk::NO_ROW.html() }</p>
                }
                { page_file::draw(canvas, state, tree, true) }
                { notes(canvas, state) }
                { legend(state, tree) }
            }
        </>
    }
}

/// Draws the consistent index and the file's real length, or why the file cannot be read.
fn notes(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    let problem = problem(canvas, state);
    let Some(database) = state.database.as_ref().filter(|_| problem.is_none()) else {
        return problem.unwrap_or_default();
    };
    let file = canvas.view.files.iter().find(|file| file.role == FileRole::Database);
    let index = database.consistent_index;
    html! {
        <div class="notes">
            <p
                class={classes!("note", canvas.is_at(Stage::Apply).then_some("marked"))}
                data-name={Reference::Entry(index).id()}
            >
                { counted(&inside::entries_up_to(), index) }
            </p>
            if let Some(file) = file.filter(|file| file.bytes > database.gauge.size) {
                <p class="file-size">{ disk::reserved(file.bytes) }</p>
            }
        </div>
    }
}

/// Names the marks that the files have now.
pub(super) fn legend(state: &Revisions, tree: &PageTree) -> Html {
    let is_used = |mark: &Mark| {
        tree.file.cells.contains(mark)
            || state.next_file.iter().any(|(_, file)| file.cells.contains(mark))
    };
    let marks =
        [Mark::Durable, Mark::Free, Mark::Changed, Mark::Unsynced, Mark::Lost, Mark::Damaged]
            .into_iter()
            .filter(is_used);
    let marks = marks.map(|mark| {
        html! {
            <span>
                <svg aria-hidden="true">
                    <rect class={look(mark)} width="100%" height="100%" />
                </svg>
                { disk::mark(mark).html() }
            </span>
        }
    });
    html! {
        <div class="legend">
            { for marks }
            <span>{ disk::page_size(&tree.file) }</span>
            { explained(&disk::DATABASE_EXPLAINED) }
        </div>
    }
}

fn page(
    canvas: &Canvas<'_>,
    state: &Revisions,
    OpenedPage { id, rows, piece, flipped }: &OpenedPage,
    inspected: &Inspected,
) -> Html {
    let row = |row: &PageRow| {
        let pick = PagePick::Revision(row.revision, row.sub);
        let is_flipped =
            state.database.iter().any(|file| file.flipped.contains(&(row.revision, row.sub)));
        let name = if is_flipped {
            inside::damaged_row(row.revision)
        } else {
            inside::revision(row.revision)
        };
        html! {
            <button
                class={classes!("tile", "flat", canvas.hue(&row.label), is_flipped.then_some("partial corrupt"))}
                aria-pressed={(inspected.page == Some(pick)).to_string()}
                onclick={canvas.opening(detail(pick))}
            >
                <i>{ name }</i>
                { code(&row.label) }
            </button>
        }
    };
    let (name, fields) = match inspected.page {
        Some(PagePick::Revision(revision, _)) => (inside::revision(revision), FIELDS_MAX),
        _ => (disk::page(*id), if rows.is_empty() { FIELDS_MAX } else { HEADER_FIELDS }),
    };
    // The rest of a page is unused. In a row, the last byte belongs to the value.
    let end = piece.fields.iter().map(|field| field.end).max().unwrap_or(piece.offset);
    let byte = piece::selected_byte(piece, inspected.byte, end.saturating_sub(1).max(piece.offset));
    let line = format!("flip {} {DATABASE} {byte}", canvas.props.node);
    let flip =
        canvas.actions.map(|actions| piece::flip_button(byte, buttons::performing(actions, line)));
    html! {
        <>
            if !rows.is_empty() {
                <div class="page-rows">{ for rows.iter().map(row) }</div>
            }
            { super::revision(canvas, inspected) }
            { piece::title(canvas, &name, piece, inspected, flip.unwrap_or_default()) }
            if inspected.form == Form::Bytes {
                <Record
                    piece={piece.clone()}
                    flipped={flipped.clone()}
                    pick={piece::picking(canvas, byte)}
                />
            } else {
                if let Some(damage) = &piece.damage {
                    <p class="note broken">{ damage.html() }</p>
                } else if piece.fields.is_empty() {
                    <p class="note">{ piece.summary.html() }</p>
                }
                { piece::fields(piece, fields, &disk::page_field) }
            }
        </>
    }
}
