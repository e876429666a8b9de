//! Chooses what the picture of a server's storage draws in the room that it has.
//!
//! A row keeps as many of its newest labels as fit. The older tiles are folded into runs, so every entry stays counted.
//! The newest label and a pinned label are never folded; the row wraps if they do not fit.

use sim_view::{IndexRow, Tile};

/// The room for a row of tiles, in ems.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Room {
    pub(crate) width: f64,
    pub(crate) lines: usize,
    /// What something else takes at the start of the first line.
    pub(crate) taken: f64,
}

impl Room {
    fn fits(self, mut widths: impl Iterator<Item = f64>) -> bool {
        let (mut lines, mut used) = (1, self.taken);
        widths.all(|width| {
            (lines, used) =
                if used + width <= self.width { (lines, used + width) } else { (lines + 1, width) };
            lines <= self.lines
        })
    }
}

/// Folds the oldest tiles until the row fits.
pub(crate) fn fold(
    tiles: &[Tile],
    room: Room,
    pinned: Option<u64>,
    width: &dyn Fn(&Tile) -> f64,
) -> Vec<Tile> {
    let newest = tiles.iter().rposition(|tile| tile.label.is_some()).unwrap_or(tiles.len());
    let mut rows = (0..newest).map(|count| fold_oldest(tiles, count, pinned));
    rows.find(|row| room.fits(row.iter().map(width)))
        .unwrap_or_else(|| fold_oldest(tiles, newest, pinned))
}

fn fold_oldest(tiles: &[Tile], count: usize, pinned: Option<u64>) -> Vec<Tile> {
    let mut row: Vec<Tile> = Vec::new();
    for (place, tile) in tiles.iter().enumerate() {
        let is_pinned = tile.label.is_some() && pinned == Some(tile.last);
        let is_folded = place < count && !is_pinned;
        match row.last_mut().filter(|run| run.label.is_none()) {
            Some(run) if is_folded || tile.label.is_none() && tile.state == run.state => {
                run.join(tile);
            }
            _ => row.push(Tile { label: tile.label.clone().filter(|_| !is_folded), ..*tile }),
        }
    }
    row
}

/// Returns the keys that changed last. They are in key order, so that a write does not move their rows.
pub(crate) fn newest_keys(rows: &[IndexRow], count: usize) -> Vec<&IndexRow> {
    let mut newest: Vec<&IndexRow> = rows.iter().rev().take(count).collect();
    ordered::sort_by_key(&mut newest, |row| row.position);
    newest
}

#[cfg(test)]
mod tests {
    use sim_view::{Label, TileState};

    use super::*;

    /// Folds entries 1 to 8, of which 5 and 8 have no label. A label is 2 ems wide, and a run 1 em.
    fn folded(width: f64, lines: usize, pinned: Option<u64>) -> String {
        let label = |index| (![5, 8].contains(&index)).then(|| Label::put(b"k", b"v"));
        let tiles: Vec<Tile> =
            (1..=8).map(|index| Tile::one(index, label(index), TileState::Plain)).collect();
        let room = Room { width, lines, taken: 1.0 };
        let row = fold(&tiles, room, pinned, &|tile| if tile.label.is_some() { 2.0 } else { 1.0 });
        assert_eq!(row.iter().map(|tile| tile.count).sum::<u64>(), 8, "every entry is counted");
        let name = |tile: &Tile| match tile.label {
            Some(_) => tile.last.to_string(),
            None => format!("{}-{}", tile.first, tile.last),
        };
        row.iter().map(name).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn storage_rows_keep_as_many_of_the_newest_labels_as_fit() {
        assert_eq!(folded(15.0, 1, None), "1 2 3 4 5-5 6 7 8-8");
        assert_eq!(folded(10.0, 1, None), "1-3 4 5-5 6 7 8-8");
        assert_eq!(folded(9.0, 1, None), "1-5 6 7 8-8");
        assert_eq!(folded(5.0, 2, None), "1-3 4 5-5 6 7 8-8");
    }

    #[test]
    fn storage_rows_never_fold_the_newest_or_the_pinned_label() {
        assert_eq!(folded(1.0, 1, None), "1-6 7 8-8");
        assert_eq!(folded(1.0, 1, Some(3)), "1-2 3 4-6 7 8-8");
    }
}
