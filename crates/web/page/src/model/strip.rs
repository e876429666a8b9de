//! Lays out a strip of cells on a grid of equal columns. The captions below the strip use the same columns, so a marker
//! is always at the edge of its cell.
//!
//! A strip keeps as many of its newest labels as fit. The older tiles are folded into runs, so every entry stays
//! counted. The newest label and a pinned label are never folded; their text wraps if they do not fit.

use std::ops::Range;

use sim_view::Tile;

/// The columns of a strip, as in `tile.css`.
pub(crate) const COLUMNS: u32 = 36;

/// The width of a cell in pixels, with the gap after it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Width {
    /// What its text needs.
    pub(crate) least: f64,
    /// What it takes if there is room.
    pub(crate) most: f64,
}

impl Width {
    pub(crate) fn fixed(width: f64) -> Width {
        Width { least: width, most: width }
    }
}

/// The columns of each cell.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Spans {
    pub(crate) cells: Vec<u32>,
    /// Whether no cell is narrower than its text.
    pub(crate) fits: bool,
}

/// Shares out the columns of a strip. A caption above or below it has the width that some neighboring cells need.
pub(crate) fn spans(cells: &[Width], captions: &[(Range<usize>, f64)], width: f64) -> Spans {
    let column = width / f64::from(COLUMNS);
    let needed = |width: f64| {
        (1..=COLUMNS).find(|span| f64::from(*span) * column >= width).unwrap_or(COLUMNS + 1)
    };
    let mut spans: Vec<u32> = cells.iter().map(|cell| needed(cell.least)).collect();
    for (own, width) in captions {
        let covered: u32 = spans[own.clone()].iter().sum();
        spans[own.end - 1] += needed(*width).saturating_sub(covered);
    }
    let total: u32 = spans.iter().sum();
    // The widest cell wraps with the least harm.
    for _ in COLUMNS..total {
        spans.iter_mut().filter(|span| **span > 1).max().into_iter().for_each(|span| *span -= 1);
    }
    // A spare column goes to the cell that has the smallest share of its full width.
    for _ in total..COLUMNS {
        let share = |at: &usize| f64::from(spans[*at] + 1) * column / cells[*at].most;
        let growing = (0..cells.len()).filter(|at| share(at) <= 1.0);
        let Some(at) = growing.min_by(|one, other| share(one).total_cmp(&share(other))) else {
            break;
        };
        spans[at] += 1;
    }
    Spans { cells: spans, fits: total <= COLUMNS }
}

/// Lists the ways to fold a row, from no folding to the most. No run goes on after a marker.
pub(crate) fn foldings<'a>(
    tiles: &'a [Tile],
    pinned: Option<u64>,
    markers: &'a [u64],
) -> impl Iterator<Item = Vec<Tile>> + 'a {
    let newest = tiles.iter().rposition(|tile| tile.label.is_some()).unwrap_or(tiles.len());
    (0..=newest).map(move |count| fold_oldest(tiles, count, pinned, markers))
}

fn fold_oldest(tiles: &[Tile], count: usize, pinned: Option<u64>, markers: &[u64]) -> Vec<Tile> {
    let mut row: Vec<Tile> = Vec::new();
    for (place, tile) in tiles.iter().enumerate() {
        let is_pinned = tile.label.is_some() && pinned == Some(tile.last);
        let is_folded = place < count && !is_pinned;
        let is_open = |run: &&mut Tile| {
            run.label.is_none() && !markers.iter().any(|at| (run.last..tile.first).contains(at))
        };
        match row.last_mut().filter(is_open) {
            Some(run) if is_folded || tile.label.is_none() && tile.state == run.state => {
                run.join(tile);
            }
            _ => row.push(Tile { label: tile.label.clone().filter(|_| !is_folded), ..*tile }),
        }
    }
    row
}

/// Returns the number of tiles before a marker, unless its position is inside a tile.
pub(crate) fn before_marker(tiles: &[Tile], position: u64) -> Option<usize> {
    let count = tiles.iter().take_while(|tile| tile.last <= position).count();
    tiles.get(count).is_none_or(|next| position < next.first).then_some(count)
}

#[cfg(test)]
mod tests {
    use sim_view::{Label, TileState};

    use super::*;

    /// Folds entries 1 to 8, of which 5 and 8 have no label.
    fn folded(pinned: Option<u64>, markers: &[u64]) -> Vec<String> {
        let label = |index| (![5, 8].contains(&index)).then(|| Label::put(b"k", b"v"));
        let tiles: Vec<Tile> =
            (1..=8).map(|index| Tile::one(index, label(index), TileState::Plain)).collect();
        let name = |tile: &Tile| match tile.label {
            Some(_) => tile.last.to_string(),
            None => format!("{}-{}", tile.first, tile.last),
        };
        let describe = |row: Vec<Tile>| {
            assert_eq!(row.iter().map(|tile| tile.count).sum::<u64>(), 8, "every entry is counted");
            row.iter().map(name).collect::<Vec<_>>().join(" ")
        };
        foldings(&tiles, pinned, markers).map(describe).collect()
    }

    #[test]
    fn a_strip_folds_its_oldest_labels_first() {
        let rows = folded(None, &[]);
        assert_eq!(rows[0], "1 2 3 4 5-5 6 7 8-8");
        assert_eq!(rows[3], "1-3 4 5-5 6 7 8-8");
        assert_eq!(rows[4], "1-5 6 7 8-8");
    }

    #[test]
    fn a_strip_never_folds_the_newest_or_the_pinned_label() {
        assert_eq!(folded(None, &[]).last().unwrap(), "1-6 7 8-8");
        assert_eq!(folded(Some(3), &[]).last().unwrap(), "1-2 3 4-6 7 8-8");
    }

    #[test]
    fn a_marker_ends_a_run() {
        assert_eq!(folded(None, &[2]).last().unwrap(), "1-2 3-6 7 8-8");
    }

    #[test]
    fn a_marker_is_after_its_entry_or_nowhere() {
        let run = |first, last| Tile { first, ..Tile::one(last, None, TileState::Plain) };
        let tiles = [run(1, 8), run(9, 9), run(20, 30)];
        let ends = [0, 4, 8, 9, 15, 30, 40].map(|position| before_marker(&tiles, position));
        assert_eq!(ends, [Some(0), None, Some(1), Some(2), Some(2), Some(3), Some(3)]);
    }

    #[test]
    fn spare_columns_go_to_the_cells_that_can_grow() {
        let cells = [Width::fixed(55.0), Width { least: 80.0, most: 150.0 }];
        assert_eq!(spans(&cells, &[], 360.0), Spans { cells: vec![6, 15], fits: true });
    }

    #[test]
    fn a_caption_widens_its_last_cell() {
        let cells = [Width::fixed(20.0); 3];
        assert_eq!(spans(&cells, &[(0..2, 100.0), (2..3, 50.0)], 360.0).cells, [2, 8, 5]);
    }

    #[test]
    fn cells_that_do_not_fit_stay_inside_the_strip() {
        let cells = [Width::fixed(50.0), Width::fixed(900.0)];
        assert_eq!(spans(&cells, &[], 360.0), Spans { cells: vec![5, 31], fits: false });
    }
}
