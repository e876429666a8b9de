//! Puts the tiles of a strip and its other cells into one order. A heading spans whole cells, so both have one scale.

use std::ops::Range;

use sim_view::Tile;

use super::cells::Cell;

/// What a strip has besides its tiles.
#[derive(Default)]
pub(super) struct Around {
    pub(super) before: Option<Cell>,
    /// What stands between the tiles, in order, each after a position. `u64::MAX` is after all other cells.
    pub(super) between: Vec<(u64, Between)>,
    pub(super) after: Vec<Cell>,
    /// The markers in ascending order, each with its position, its class and its caption.
    pub(super) markers: Vec<(u64, &'static str, String)>,
    /// Whether the last cell takes the room that the others leave.
    pub(super) is_filled: bool,
    /// The caption below the last cell.
    pub(super) end: Option<String>,
}

/// Something in a strip that is no tile.
pub(super) enum Between {
    Cell(Cell),
    /// The end of a heading, which is above all cells since the previous one.
    Heading(Cell),
}

/// A cell of a plan.
pub(super) enum Item<'a> {
    Tile(Tile),
    Cell(&'a Cell),
    /// The place below a heading that has no other cell.
    Blank,
}

/// The cells of a strip in order, and the headings above them.
#[derive(Default)]
pub(super) struct Sequence<'a> {
    pub(super) items: Vec<Item<'a>>,
    pub(super) headings: Vec<(Range<usize>, &'a Cell)>,
    /// The number of cells up to each tile, after the number of those that are always before the first.
    pub(super) ends: Vec<usize>,
}

impl<'a> Sequence<'a> {
    pub(super) fn of(tiles: &[Tile], around: &'a Around) -> Sequence<'a> {
        let mut all = Sequence::default();
        let mut between = around.between.iter().peekable();
        all.items.extend(around.before.iter().map(Item::Cell));
        all.ends.push(all.items.len());
        for tile in tiles {
            while let Some((_, next)) = between.next_if(|(after, _)| *after < tile.first) {
                all.push(next);
            }
            all.items.push(Item::Tile(tile.clone()));
            all.ends.push(all.items.len());
        }
        while let Some((_, next)) = between.next_if(|(after, _)| *after < u64::MAX) {
            all.push(next);
        }
        all.items.extend(around.after.iter().map(Item::Cell));
        between.for_each(|(_, next)| all.push(next));
        all
    }

    fn push(&mut self, next: &'a Between) {
        let start = self.headings.last().map_or(0, |(cells, _)| cells.end);
        match next {
            Between::Cell(cell) => self.items.push(Item::Cell(cell)),
            Between::Heading(heading) => {
                self.items.extend((start == self.items.len()).then_some(Item::Blank));
                self.headings.push((start..self.items.len(), heading));
            }
        }
    }
}
