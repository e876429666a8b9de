//! What the engines share to describe where a server keeps its data.

use std::sync::Arc;

use disk::Disk;

use super::{Command, Server};
use crate::base::{Node, RecordPosition};
use crate::view::{Stage, Tile, TileState, WriteView};

/// The server whose storage an engine describes.
pub(crate) struct Subject<'a> {
    pub(crate) node: Node,
    /// The process, once its startup is complete.
    pub(crate) server: Option<&'a Server>,
    pub(crate) disk: &'a Disk,
    /// The number of startups, and whether the machine has power. If either changes, so may written bytes.
    pub(crate) power: (u32, bool),
    /// The followed writes, oldest first.
    pub(crate) writes: &'a [Followed],
    /// If the process has just started: the stage to show, and the disk before the startup. The engine holds back what
    /// later stages do.
    pub(crate) startup: Option<(Stage, &'a Disk)>,
}

/// A followed write.
pub(crate) struct Followed {
    pub(crate) view: WriteView,
    pub(crate) command: Arc<Command>,
    /// The records that each server has appended along with its entry.
    pub(crate) records: Vec<(Node, RecordPosition)>,
}

impl Subject<'_> {
    /// Returns the followed keys in order, each once.
    pub(crate) fn keys(&self) -> Vec<&str> {
        let mut keys: Vec<&str> =
            self.writes.iter().filter_map(|write| write.command.key()).collect();
        ordered::sort_by_key(&mut keys, |key| *key);
        keys.dedup();
        keys
    }

    /// Starts a row in which each followed entry gets its own tile. Tiles also end at the `markers`.
    pub(crate) fn log_row(&self, markers: &[u64]) -> Row {
        Row::new(self.writes.iter().filter_map(|write| Some(write.view.entry?.0)), markers)
    }

    /// Names the followed write of each tile that has one. `term_at` returns the term of an entry in this row.
    pub(crate) fn name_entries(&self, tiles: &mut [Tile], term_at: impl Fn(u64) -> Option<u64>) {
        for write in self.writes {
            let Some((index, term)) = write.view.entry else { continue };
            let tile = tiles.iter_mut().find(|tile| (tile.first, tile.last) == (index, index));
            if let Some(tile) = tile.filter(|_| term_at(index) == Some(term)) {
                tile.write = Some(write.view.request);
            }
        }
    }

    /// Returns the tile of the damaged record that follows entry `last`. `start` is the record's file and offset.
    pub(crate) fn damaged(&self, last: u64, start: (u64, u64), state: TileState) -> Tile {
        let has_record = |(node, place): &(Node, RecordPosition)| {
            (*node, place.segment) == (self.node, start.0)
                && (place.offset..place.offset + place.length).contains(&start.1)
        };
        let entries = self.writes.iter().filter(|write| write.records.iter().any(has_record));
        let mut entries =
            entries.filter_map(|write| Some((write.view.entry?.0, write.view.request)));
        // A new epoch's first zxid does not follow the last zxid.
        let write = entries.find(|(index, _)| *index == last + 1 || index >> 32 > last >> 32);
        let index = write.map_or(last + 1, |(index, _)| index);
        Tile {
            first: index,
            last: index,
            count: 1,
            write: write.map(|(_, request)| request),
            state,
        }
    }
}

/// Sorts positions into tiles. A position is an index, a zxid or a revision.
#[derive(Clone)]
pub(crate) struct Row {
    /// The highest position of each tile, ascending.
    ends: Vec<u64>,
    tiles: Vec<Tile>,
    /// The tile that got the previous position. Most positions come in order.
    current: usize,
}

impl Row {
    /// Creates a row in which each of the `single` positions has its own tile. Tiles also end at the `markers`.
    pub(crate) fn new(single: impl Iterator<Item = u64>, markers: &[u64]) -> Row {
        let around = single.flat_map(|position| [position.saturating_sub(1), position]);
        let mut ends: Vec<u64> = around.chain(markers.iter().copied()).chain([u64::MAX]).collect();
        ordered::sort_by_key(&mut ends, |end| *end);
        ends.dedup();
        let empty =
            Tile { first: u64::MAX, last: 0, count: 0, write: None, state: TileState::Plain };
        Row { tiles: vec![empty; ends.len()], ends, current: 0 }
    }

    pub(crate) fn add(&mut self, position: u64) {
        let is_below = self.current > 0 && position <= self.ends[self.current - 1];
        if is_below || position > self.ends[self.current] {
            self.current = self.ends.partition_point(|end| *end < position);
        }
        let tile = &mut self.tiles[self.current];
        (tile.first, tile.last) = (tile.first.min(position), tile.last.max(position));
        tile.count += 1;
    }

    /// Adds more positions, and returns the tiles in order.
    pub(crate) fn with(mut self, positions: impl IntoIterator<Item = u64>) -> Vec<Tile> {
        positions.into_iter().for_each(|position| self.add(position));
        self.tiles.retain(|tile| tile.count > 0);
        self.tiles
    }
}

/// Marks the tiles after a position as not synced.
pub(crate) fn unsynced_after(position: u64, mut tiles: Vec<Tile>) -> Vec<Tile> {
    for tile in tiles.iter_mut().filter(|tile| tile.first > position) {
        tile.state = TileState::Unsynced;
    }
    tiles
}
