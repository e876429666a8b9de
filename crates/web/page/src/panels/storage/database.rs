//! The box of the database: its meta pages, the newest rows below its root, and its file as a bar of pages.

use sim_view::{
    DatabaseView, DiskFile, FileRole, MetaPage, PagePick, PageTree, Place, Revisions, Stage,
    StorageChange, Tile, TileState, Transfer, short_name,
};
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::sentence::Reference;
use crate::model::strip::Width;
use crate::model::text_width::ems;
use crate::model::view_model::Part;
use crate::panels::text::ToHtml;
use crate::words::disk;
use crate::words::inside::{self as words, Unit};

use super::canvas::{Canvas, Heading, LARGE};
use super::cells::{Cell, INSET};
use super::row::Row;
use super::sequence::Around;
use super::{buttons, look, page_file};

/// The padding of the root page, in pixels.
const PAGE_PADDING: f64 = 12.0;
/// The width of the consistent index, whose caption can wrap.
const INDEX_WIDTH: Width = Width { least: 72.0, most: 130.0 };

pub(super) fn detail(page: PagePick) -> Detail {
    Detail { page: Some(page), ..Detail::of(Panel::Database) }
}

pub(super) fn draw(canvas: &Canvas<'_>, state: &Revisions) -> Html {
    let heading = Heading::of(Panel::Database, words::DATABASE.0, words::DATABASE.1);
    let (alarm, copies) = (alarm(canvas, state), copies(canvas, state));
    // In a low window, an alarm or a second file takes the place of the meta pages.
    let is_full = alarm.is_some() || state.next_file.is_some() || !copies.is_empty();
    let has_metas = !canvas.size.is_tight() && (canvas.size.spare_lines > 0 || !is_full);
    let tree = state.tree.as_deref();
    let body = html! {
        <>
            { alarm }
            { tree.filter(|_| has_metas).map(|tree| metas(canvas, tree)) }
            { tree.zip(state.database.as_ref()).map(|(tree, file)| root(canvas, tree, file)) }
            { tree.map(|tree| page_file::draw(canvas, state, tree, false)) }
            { for copies.into_iter().map(copy) }
            { problem(canvas, state) }
            if canvas.has_changed(StorageChange::SnapshotInstalled) {
                <p class="note marked">{ words::FROM_LEADER.html() }</p>
            }
        </>
    };
    canvas.frame(Place::Database, "database", heading, body)
}

/// Lists the other databases that have no bar, because they are empty or gone.
fn copies<'a>(canvas: &Canvas<'a>, state: &Revisions) -> Vec<&'a DiskFile> {
    let drawn = state.tree.as_ref().and(state.next_file.as_ref()).map(|(name, _)| &**name);
    let is_copy =
        |file: &&DiskFile| file.role == FileRole::NextDatabase && Some(file.name()) != drawn;
    canvas.view.files.iter().filter(is_copy).take(2).collect()
}

fn copy(file: &DiskFile) -> Html {
    html! {
        <p
            class={classes!("disk-file", "line-above", look(file.mark))}
            title={file.path.clone()}
            data-bytes={file.bytes.to_string()}
        >
            <span class="file-name">{ short_name(file.name()) }</span>
            <span class="file-size">{ disk::file_state(file) }</span>
        </p>
    }
}

/// Draws both meta pages, and the edge from the current one to the root.
fn metas(canvas: &Canvas<'_>, tree: &PageTree) -> Html {
    let [current, other] = tree.metas;
    let meta = |page: MetaPage| {
        let class = classes!("tile", "flat", "meta", look(page.mark));
        html! {
            <@{canvas.tag()}
                {class}
                data-page={page.id.to_string()}
                onclick={canvas.opening(detail(PagePick::Id(page.id)))}
            >
                <b>{ disk::meta(page, true) }</b>
                <i>{ disk::meta_state(page, page == current).html() }</i>
            </@>
        }
    };
    let (pages, edge) =
        if current.id == 0 { ([current, other], 25) } else { ([other, current], 75) };
    html! {
        <div class="metas">
            { for pages.map(meta) }
            <svg viewBox="0 0 100 20" preserveAspectRatio="none" aria-hidden="true">
                <path d={format!("M{edge} 0C{edge} 16 50 4 50 20")} />
            </svg>
        </div>
    }
}

/// Draws the root page with what a reader finds below it: the newest rows, and the consistent index.
fn root(canvas: &Canvas<'_>, tree: &PageTree, file: &DatabaseView) -> Html {
    let page = tree.levels.first().and_then(|level| level.pages.first());
    let below: usize = tree.levels.iter().skip(1).map(|level| level.total).sum();
    let mut tiles = file.rows.clone();
    for tile in tiles
        .iter_mut()
        .filter(|tile| tile.label.is_some() && file.flipped.contains(&(tile.last, tile.sub)))
    {
        tile.state = TileState::Corrupt;
    }
    let before = tiles.is_empty().then(|| Cell {
        width: Width { least: 60.0, most: canvas.size.right },
        contents: html! {
            <p class="tile run">
                <i>{ words::NO_ROWS.html() }</i>
            </p>
        },
    });
    let around = Around {
        before,
        after: vec![consistent_index(canvas, file.consistent_index)],
        ..Around::default()
    };
    html! {
        <div class="root-page">
            if let Some(page) = page {
                <p class="line-above">
                    <b>{ disk::root_page(page.id) }</b>
                    <span>{ disk::below_root(page.count, below) }</span>
                </p>
            }
            { rows(canvas, (canvas.size.right - PAGE_PADDING, false), |row| row.draw(&tiles, &around)) }
        </div>
    }
}

fn consistent_index(canvas: &Canvas<'_>, index: u64) -> Cell {
    let class =
        classes!("tile", "consistent-index", canvas.is_at(Stage::Apply).then_some("marked"));
    let least = INDEX_WIDTH.least.max(ems(&index.to_string()) * LARGE + INSET);
    let contents = html! {
        <p {class} data-name={Reference::Entry(index).id()}>
            <i>{ words::CONSISTENT_INDEX.html() }</i>
            <code>{ index }</code>
        </p>
    };
    Cell { width: Width { least, ..INDEX_WIDTH }, contents }
}

/// Draws rows that are in the database file, or are being written to it.
pub(super) fn rows(
    canvas: &Canvas<'_>,
    (width, is_flat): (f64, bool),
    draw: impl FnOnce(&Row<'_>) -> Html,
) -> Html {
    let arrives = &|tile: &Tile| canvas.moves(tile, Transfer::Commit);
    let detail = &|tile: &Tile| detail(PagePick::Revision(tile.last, tile.sub));
    draw(&Row { canvas, unit: Unit::Rows, width, is_flat, arrives, detail })
}

pub(super) fn alarm(canvas: &Canvas<'_>, state: &Revisions) -> Option<Html> {
    state.quota?.has_alarm.then(|| {
        html! {
            <div class="alarm">
                <strong>{ disk::NO_SPACE.html() }</strong>
                <div>{ buttons::way_out(canvas) }</div>
            </div>
        }
    })
}

/// Says where the file is damaged, if it is.
pub(super) fn problem(canvas: &Canvas<'_>, state: &Revisions) -> Option<Html> {
    let damage = state.tree.as_ref().and_then(|tree| tree.damage.as_ref());
    let is_expected = matches!(canvas.props.part, Part::New | Part::Booting);
    let why = damage.map_or_else(|| words::NO_DATABASE.html(), ToHtml::html);
    (!is_expected && (damage.is_some() || state.database.is_none())).then(|| {
        html! {
            <p class="note broken damage">
                <span>{ why }</span>
                { buttons::remedies(canvas) }
            </p>
        }
    })
}
