//! Folds the levels of a database's tree into the room that its picture has.
//!
//! A level keeps its most important pages. The others are counted in the gaps between them, so no page is unaccounted for.

use std::ops::Range;

use sim_view::{TreeLevel, TreePage};

/// One of the equally wide cells of a level.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Cell<'a> {
    Page(&'a TreePage),
    /// The pages at these positions.
    Folded(Range<usize>),
    /// This many pages, which a new tree shares with the old one.
    Shared(usize),
}

/// Returns at most `room` cells, or as few as show the most important page.
pub(crate) fn fold(level: &TreeLevel, room: usize) -> Vec<Cell<'_>> {
    let mut rows = (2..=level.pages.len()).rev().map(|count| keeping(level, count));
    rows.find(|cells| cells.len() <= room).unwrap_or_else(|| keeping(level, 1))
}

fn keeping(level: &TreeLevel, count: usize) -> Vec<Cell<'_>> {
    let (mut cells, mut next) =
        (Vec::from_iter((level.shared > 0).then_some(Cell::Shared(level.shared))), 0);
    for page in level.pages.iter().filter(|page| page.rank < count) {
        cells.extend((next < page.position).then_some(Cell::Folded(next..page.position)));
        cells.push(Cell::Page(page));
        next = page.position + 1;
    }
    cells.extend((next < level.total).then_some(Cell::Folded(next..level.total)));
    cells
}

/// Finds the cell in the level above that has a cell's parent, if that is known.
pub(crate) fn parent(cell: &Cell<'_>, above: &[Cell<'_>]) -> Option<usize> {
    let Cell::Page(child) = cell else { return (above.len() == 1).then_some(0) };
    above.iter().position(|other| match other {
        Cell::Page(page) => page.position == child.parent,
        Cell::Folded(positions) => positions.contains(&child.parent),
        Cell::Shared(_) => false,
    })
}

/// Whether a commit copies a page that it replaces, or has deleted all its rows. `None` if the listed copies do not tell.
pub(crate) fn is_copied(page: &TreePage, copies: &[TreeLevel]) -> Option<bool> {
    let Some((first, last)) = page.revisions else { return Some(true) };
    let ranges = || copies.iter().flat_map(|level| &level.pages).filter_map(|copy| copy.revisions);
    if ranges().flat_map(|(from, to)| [from, to]).any(|row| (first..=last).contains(&row)) {
        return Some(true);
    }
    let has_unlisted = copies.iter().any(|level| level.pages.len() < level.total);
    (!has_unlisted && !ranges().any(|(from, to)| from < first && last < to)).then_some(false)
}

#[cfg(test)]
mod tests {
    use sim_view::Mark;

    use super::*;

    fn page((position, rank): (usize, usize)) -> TreePage {
        TreePage {
            id: 0,
            position,
            parent: 0,
            rank,
            bucket: String::new(),
            is_branch: false,
            count: 0,
            fill: 0,
            rows: 0,
            revisions: None,
            writes: Vec::new(),
            mark: Mark::Durable,
            is_replaced: false,
        }
    }

    #[test]
    fn page_tree_calls_a_leaf_copied_or_emptied_only_if_the_copies_show_it() {
        let leaf = |rows| TreePage { revisions: Some(rows), ..page((0, 0)) };
        let fate = |rows, total| {
            is_copied(&leaf((5, 9)), &[TreeLevel { pages: vec![leaf(rows)], total, shared: 0 }])
        };
        assert_eq!([fate((5, 10), 1), fate((2, 6), 2)], [Some(true); 2]);
        assert_eq!(fate((10, 12), 1), Some(false));
        assert_eq!([fate((2, 12), 1), fate((10, 12), 2)], [None; 2]);
    }

    #[test]
    fn page_tree_keeps_the_most_important_pages_and_counts_the_rest() {
        let level = TreeLevel {
            pages: [(0, 2), (50, 0), (98, 3), (99, 1)].map(page).into(),
            total: 100,
            shared: 0,
        };
        let name = |cell: &Cell<'_>| {
            if let Cell::Page(page) = cell {
                page.position.to_string()
            } else {
                format!("{cell:?}")
            }
        };
        let shown = |room| fold(&level, room).iter().map(name).collect::<Vec<_>>().join(" ");
        assert_eq!(shown(6), "0 Folded(1..50) 50 Folded(51..98) 98 99");
        assert_eq!(shown(4), "Folded(0..50) 50 Folded(51..99) 99");
        assert_eq!(shown(1), "Folded(0..50) 50 Folded(51..100)");
    }
}
