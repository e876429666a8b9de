//! What the engines share to describe where a server keeps its data. A picture of memory reads only the
//! server's memory, so no damage to a file changes it. A picture of a file reads only the disk.

use std::collections::VecDeque;
use std::ops::Range;

use disk::{Disk, FileId};
use files::report::Piece;
use sim::activity::{Flipped, Level, Levels, PowerCut};
use sim::base::Node;
use sim::client::Clients;
use sim::engine::Server;
use sim::machine::Machine;
use sim::view::{
    Color, DiskFile, FileRole, Gauge, Label, Mark, Query, Stage, StorageView, Tile, TileState,
    WriteView,
};

use crate::viewer::engine::Caches;
use crate::viewer::flips;

/// The most labels in a row, which is as many as a wide screen shows.
pub(crate) const LABELS: usize = 8;
/// The number of newest entries in which a row looks for commands.
const SEARCHED: usize = 256;
/// A row with this many tiles puts all older entries into one tile, whatever their states.
const TILES: usize = 3 * LABELS;

/// The key of the writes that only prepare a task. ZooKeeper's has a leading `/`. Underscores follow if the user has it.
pub(crate) const FILLER_KEY: &str = "filler";

pub(crate) fn is_filler(key: &[u8]) -> bool {
    let rest = key.strip_prefix(b"/").unwrap_or(key).strip_prefix(FILLER_KEY.as_bytes());
    rest.is_some_and(|rest| rest.iter().all(|byte| *byte == b'_'))
}

/// Whether a command looks like a person's write. A workload's values have no color.
pub(crate) fn is_by_hand(label: &Label) -> bool {
    label.color() != Color::Slate || label.is_deletion()
}

/// An engine's functions that read a server's storage.
pub(crate) struct Readers {
    /// Builds the view. The caller adds what only the run knows.
    pub(crate) view: fn(&mut Caches, &Subject<'_>) -> StorageView,
    /// Compares a disk before and after a power cut, and returns the fates of the unsynced entries.
    pub(crate) fates: fn(&Disk, &Disk) -> Vec<Tile>,
    /// Returns the key that changed last, if possible not a [filler](is_filler).
    pub(crate) newest_key: fn(&Server) -> Option<Vec<u8>>,
    /// Returns the first key that a revision has changed.
    pub(crate) key_of_revision: fn(&Server, u64) -> Option<Vec<u8>>,
}

/// The server whose storage an engine describes.
pub(crate) struct Subject<'a> {
    pub(crate) node: Node,
    /// The process, once its startup is complete.
    pub(crate) server: Option<&'a Server>,
    pub(crate) disk: &'a Disk,
    /// The clients that own the watches, and the machines that serve them.
    pub(crate) watching: (&'a Clients, &'a [Machine]),
    /// What the user has selected. That entry gets a label however old it is.
    pub(crate) query: &'a Query,
    /// The followed writes, which stand out however old they are.
    pub(crate) writes: &'a [WriteView],
    /// The paths and lengths of the files that were just deleted.
    pub(crate) deleted: &'a [(&'a str, u64)],
    /// The bytes that `flip` has changed.
    pub(crate) flips: &'a [&'a Flipped],
    /// The power cut that has ended the last process, if that is what ended it.
    pub(crate) power_cut: Option<&'a PowerCut>,
    pub(crate) now_ns: u64,
    /// The earlier sizes.
    pub(crate) levels: Levels,
    /// If the process has just started: the stage to show, and the disk before the startup. The engine holds back what
    /// later stages do.
    pub(crate) startup: Option<(Stage, &'a Disk)>,
}

impl Subject<'_> {
    pub(crate) fn stage(&self) -> Option<Stage> {
        self.startup.map(|(stage, _)| stage)
    }

    /// Lists the files on one of the server's disks. `role` gets a file's name.
    pub(crate) fn files(
        &self,
        disk: &Disk,
        data_dir: &str,
        role: fn(&str) -> FileRole,
    ) -> Vec<DiskFile> {
        let file = |path: &str, bytes, mark, is_name_synced| {
            let path = path.strip_prefix(data_dir).unwrap_or(path).trim_start_matches('/');
            let name = path.rsplit('/').next().unwrap_or(path);
            DiskFile { path: path.to_owned(), bytes, role: role(name), mark, is_name_synced }
        };
        let is_lost = |path: &str| {
            self.power_cut.is_some_and(|cut| cut.before.exists(path) && !cut.after.exists(path))
        };
        let deleted = self.deleted.iter().filter(|(path, _)| !disk.exists(path));
        let mut files: Vec<_> = deleted
            .map(|(path, bytes)| file(path, *bytes, Mark::Removed, !is_lost(path)))
            .collect();
        files.extend(disk.files().iter().map(|(path, entry)| {
            let has_name = disk.is_name_durable(path);
            let is_synced = has_name && disk.is_durable(entry.file, 0..entry.len);
            let has_bad_sector = disk.faults().unreadable.iter().any(|(of, _)| *of == entry.file);
            let mark = match is_synced {
                _ if has_bad_sector || !self.flips_in(disk, entry.file).is_empty() => Mark::Damaged,
                true => Mark::Durable,
                false => Mark::Unsynced,
            };
            file(path, entry.len, mark, has_name)
        }));
        ordered::sort_by(&mut files, |one, other| one.path.cmp(&other.path));
        files
    }

    /// Returns the offsets of a file's bytes that `flip` has changed.
    pub(crate) fn flips_in(&self, disk: &Disk, file: FileId) -> Vec<u64> {
        flips::in_file(self.flips, disk, file)
    }

    /// Returns the offsets of the flipped bytes in a piece of the file.
    pub(crate) fn flipped(&self, disk: &Disk, file: FileId, piece: &Piece) -> Vec<u64> {
        let mut offsets = self.flips_in(disk, file);
        offsets.retain(|offset| (piece.offset..piece.offset + piece.length).contains(offset));
        offsets
    }

    /// Returns the gauge of a place that has this size now.
    pub(crate) fn gauge(&self, mut level: Level, size: u64) -> Gauge {
        level.set(self.now_ns, size);
        // A stage is smaller than the state after it, although nothing was removed.
        Gauge { before: level.gauge.before.filter(|_| self.startup.is_none()), ..level.gauge }
    }
}

/// Sorts entries or rows into tiles, from the newest to the oldest.
#[derive(Default)]
pub(crate) struct Row {
    selected: Option<u64>,
    /// The positions that have a marker. No tile goes on after one.
    markers: Vec<u64>,
    tiles: Vec<Tile>,
    added: usize,
    labels: usize,
}

impl Row {
    /// Creates a row that also labels this position.
    pub(crate) fn selecting(selected: Option<u64>) -> Row {
        Row { selected, ..Row::default() }
    }

    /// Ends a tile at each of these positions.
    pub(crate) fn marking(mut self, markers: impl IntoIterator<Item = u64>) -> Row {
        self.markers.extend(markers);
        self
    }

    fn has_marker(&self, positions: &Range<u64>) -> bool {
        self.markers.iter().any(|marker| positions.contains(marker))
    }

    /// Adds the next older index, zxid or revision. `read` is called only for the newest few.
    pub(crate) fn prepend(
        &mut self,
        position: u64,
        state: TileState,
        read: impl FnOnce() -> Option<Label>,
    ) {
        let is_read =
            self.is_reading() || self.selected == Some(position) || state == TileState::Torn;
        self.push(Tile::one(position, is_read.then(read).flatten(), state));
    }

    /// Adds older items that have one state, without visiting them all. `position` ascends with an item's number.
    pub(crate) fn prepend_all(
        &mut self,
        mut numbers: Range<usize>,
        state: TileState,
        position: &dyn Fn(usize) -> u64,
        read: &dyn Fn(usize) -> Option<Label>,
    ) {
        while self.is_reading()
            && let Some(number) = numbers.next_back()
        {
            self.prepend(position(number), state, || read(number));
        }
        let Range { start, end } = numbers;
        match numbers.len() {
            0 => {}
            1 => self.prepend(position(start), state, || read(start)),
            count => {
                let (first, last) = (position(start), position(end - 1));
                let is_selected = self.selected.is_some_and(|at| (first..=last).contains(&at));
                if is_selected || self.has_marker(&(first..last)) {
                    self.prepend_all(start + count / 2..end, state, position, read);
                    self.prepend_all(start..start + count / 2, state, position, read);
                } else {
                    self.push(Tile { first, count: count as u64, ..Tile::one(last, None, state) });
                }
            }
        }
    }

    fn is_reading(&self) -> bool {
        self.labels < LABELS && self.added < SEARCHED
    }

    fn push(&mut self, tile: Tile) {
        self.added += 1;
        self.labels += usize::from(tile.label.is_some());
        let is_full = self.tiles.len() >= TILES;
        let is_marked =
            self.tiles.last().is_some_and(|run| self.has_marker(&(tile.last..run.first)));
        let may_join = tile.label.is_none() && !is_marked;
        match self.tiles.last_mut().filter(|run| may_join && run.label.is_none()) {
            Some(run) if run.state == tile.state || is_full => run.join(&tile),
            _ => self.tiles.push(tile),
        }
    }

    /// Returns the tiles, oldest first.
    pub(crate) fn tiles(mut self) -> Vec<Tile> {
        self.tiles.reverse();
        self.tiles
    }
}

/// Returns what a power cut did to an unsynced record.
pub(crate) fn fate(is_readable: bool, is_damaged: bool) -> TileState {
    match (is_readable, is_damaged) {
        (true, _) => TileState::Kept,
        (false, true) => TileState::Torn,
        (false, false) => TileState::Lost,
    }
}

/// Returns the items with the highest positions, in ascending order.
pub(crate) fn newest<T>(items: impl Iterator<Item = (u64, T)>) -> Vec<(u64, T)> {
    let mut kept: VecDeque<(u64, T)> = VecDeque::new();
    let (mut lowest, mut highest) = (0, 0);
    for item in items {
        if item.0 < lowest {
            continue;
        }
        // Keys that are written in order arrive in order.
        if item.0 >= highest {
            highest = item.0;
            kept.push_back(item);
        } else {
            kept.insert(kept.partition_point(|(position, _)| *position <= item.0), item);
        }
        if kept.len() > LABELS {
            lowest = kept.pop_front().map_or(0, |(position, _)| position);
        }
    }
    kept.into()
}
