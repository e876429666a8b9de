//! Draws a database's tree: the meta pages on top, and the leaves at the bottom.
//!
//! A level is a row of equally wide cells, so the edges between two levels follow from the numbers of cells, and nothing
//! is measured. The copies of an unfinished commit are in a second lane, below the meta page that will point to them.

use sim_view::{Mark, MetaPage, PagePick, PageRow, PageTree, TreeLevel, TreePage};
use yew::prelude::*;

use crate::model::page_tree::{Cell, fold, is_copied, parent};
use crate::panels::text::ToHtml as _;
use crate::panels::tile::code;
use crate::words::disk as words;
use crate::words::inside::Unit;

use super::canvas::Canvas;
use super::database::detail;
use super::look;

/// The width of the edges' drawing in SVG units.
const WIDTH: usize = 1_000;

/// How a tree is drawn.
pub(super) struct Drawing<'a> {
    pub(super) canvas: &'a Canvas<'a>,
    pub(super) tree: &'a PageTree,
    /// The width in ems.
    pub(super) width: f64,
    /// Whether pages have one line, and leaves no text.
    pub(super) is_small: bool,
}

impl Drawing<'_> {
    pub(super) fn draw(&self) -> Html {
        let PageTree { metas: [current, other], levels, copies, .. } = self.tree;
        // Under a load, a second lane would come and go ten times a second.
        let has_copies = !copies.is_empty()
            && (!self.canvas.props.is_loaded || self.canvas.props.part.is_gone());
        let lanes = if has_copies {
            let depth = levels.len().max(copies.len());
            let pointer = (other.mark == Mark::Unsynced).then_some(WIDTH / 2);
            html! {
                <>
                    <div class="lane">
                        <div class="level">{ self.meta(*current) }</div>
                        { self.levels(levels, depth, 0.6, Some(WIDTH / 2)) }
                    </div>
                    <div class="lane copies">
                        <div class="level">{ self.meta(*other) }</div>
                        { self.levels(copies, depth, 0.4, pointer) }
                    </div>
                </>
            }
        } else {
            let (metas, cell) =
                if current.id == 0 { ([*current, *other], 1) } else { ([*other, *current], 2) };
            html! {
                <div class="lane">
                    <div class="level metas">{ for metas.map(|page| self.meta(page)) }</div>
                    { self.levels(levels, levels.len(), 1.0, Some(center(cell, 4))) }
                </div>
            }
        };
        html! {
            <div class={classes!("page-tree", self.is_small.then_some("small"))}>{ lanes }</div>
        }
    }

    /// Draws `depth` levels in a share of the width. `meta` is where the edge to the root starts, if there is one.
    fn levels(&self, levels: &[TreeLevel], depth: usize, share: f64, meta: Option<usize>) -> Html {
        let cell_ems = if self.is_small { 3.8 } else { 7.4 };
        let room =
            (1..=12).take_while(|cells| f64::from(*cells) * cell_ems <= self.width * share).count();
        let mut rows: Vec<Vec<Cell<'_>>> =
            (0..depth).map(|at| levels.get(at).map_or_default(|level| fold(level, room))).collect();
        // A phone has room only for the changed path.
        for cells in rows.iter_mut().filter(|cells| room < 2 && cells.len() > 1 && !self.is_small) {
            cells.retain(|cell| !matches!(cell, Cell::Shared(_)));
        }
        let level = |(at, cells): (usize, &Vec<Cell<'_>>)| {
            let old = self.tree.levels.get(at).filter(|_| levels.len() == self.tree.levels.len());
            let kept = old.and_then(|old| old.pages.iter().find(|page| !page.is_replaced));
            let above = at.checked_sub(1).map(|above| &rows[above]);
            let edge = |(at, cell): (usize, &Cell<'_>)| {
                let from =
                    above.map_or(meta, |above| Some(center(parent(cell, above)?, above.len())))?;
                let (to, mark) = (
                    center(at, cells.len()),
                    if let Cell::Page(page) = cell { page.mark } else { Mark::Removed },
                );
                Some(html! {
                    <path class={look(mark)} d={format!("M{from} 0C{from} 6 {to} 4 {to} 10")} />
                })
            };
            html! {
                <>
                    <svg
                        class="edges"
                        viewBox={format!("0 0 {WIDTH} 10")}
                        preserveAspectRatio="none"
                        aria-hidden="true"
                    >
                        { for cells.iter().enumerate().filter_map(edge) }
                    </svg>
                    <div class="level">
                        { for cells.iter().map(|cell| self.cell(cell, cells.len() == 1, kept)) }
                    </div>
                </>
            }
        };
        rows.iter().enumerate().map(level).collect()
    }

    /// `kept` is a page of the old tree at this depth that the commit does not replace.
    fn cell(&self, cell: &Cell<'_>, is_alone: bool, kept: Option<&TreePage>) -> Html {
        match cell {
            Cell::Page(page) => self.page(page, is_alone),
            Cell::Folded(pages) => {
                html! { <div class="folded">{ words::folded(pages.len(), self.is_small) }</div> }
            }
            Cell::Shared(pages) => {
                let only = kept.filter(|_| *pages == 1).map(|page| page.id);
                let text = if self.is_small {
                    words::folded(*pages, true)
                } else {
                    words::shared(*pages, only)
                };
                html! { <div class="folded">{ text }</div> }
            }
        }
    }

    fn meta(&self, page: MetaPage) -> Html {
        let name = words::meta(page, false);
        self.frame(
            page.id,
            classes!(look(page.mark)),
            &name,
            html! {
                <>
                    <span>{ words::meta(page, self.is_small) }</span>
                    if !self.is_small && page == self.tree.metas[0] {
                        <em>{ words::CURRENT.html() }</em>
                    }
                </>
            },
        )
    }

    fn page(&self, page: &TreePage, is_alone: bool) -> Html {
        let (name, has_rows) = (words::contents(page), page.rows > 0);
        let copy = if page.is_replaced && !self.is_small && !self.canvas.props.is_loaded {
            is_copied(page, &self.tree.copies)
        } else {
            None
        };
        let contents = html! {
            <>
                if !self.is_small || is_alone || !has_rows {
                    <span>{ &name }</span>
                }
                if has_rows {
                    { self.rows(page) }
                }
                if let Some(row) = page.writes.last().filter(|_| !self.is_small) {
                    { code(&row.label) }
                }
                if let Some(is_copied) = copy {
                    <em>{ (if is_copied { words::COPIED } else { words::EMPTIED }).html() }</em>
                }
            </>
        };
        self.frame(page.id, classes!(look(page.mark), has_rows.then_some("leaf")), &name, contents)
    }

    fn frame(&self, id: u64, class: Classes, name: &str, contents: Html) -> Html {
        let is_open = self.tree.opened.as_ref().is_some_and(|page| page.id == id);
        html! {
            <div>
                <@{self.canvas.tag()}
                    class={classes!("tree-page", class, is_open.then_some("selected"))}
                    title={format!("{}: {name}", words::page(id))}
                    data-page={id.to_string()}
                    onclick={self.canvas.opening(detail(PagePick::Id(id)))}
                >
                    if !self.is_small {
                        <i>{ words::page(id) }</i>
                    }
                    { contents }
                </@>
            </div>
        }
    }

    /// Draws how full a leaf is, with its rows as equal slices.
    fn rows(&self, page: &TreePage) -> Html {
        let (fill, lines) = (page.fill.max(page.rows.min(8) * 6), page.rows.min(14));
        let starts: Vec<String> =
            (1..lines).map(|at| format!("M{} 0V10", at * fill / lines)).collect();
        let slice = |row: &PageRow| {
            let (write, lit) = self.canvas.write_id(Unit::Rows, row.revision, Some(&row.label));
            let (x, width) = (row.position * fill / page.rows, (fill / page.rows).max(6));
            html! {
                <rect
                    class={classes!("slice", self.canvas.hue(&row.label), lit)}
                    x={x.min(100 - width).to_string()}
                    width={width.to_string()}
                    height="10"
                    data-write={write}
                />
            }
        };
        html! {
            <svg viewBox="0 0 100 10" preserveAspectRatio="none" aria-hidden="true">
                <rect class="records" width={fill.to_string()} height="10" />
                <path class="starts" d={starts.concat()} />
                { for page.writes.iter().map(slice) }
            </svg>
        }
    }
}

fn center(cell: usize, cells: usize) -> usize {
    (2 * cell + 1) * WIDTH / (2 * cells)
}
