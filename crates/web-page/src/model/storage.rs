//! Lays out the picture of a server's storage: which tiles it has, and their columns.
//!
//! The log and the state each have their own columns. A column ends wherever a tile on its side ends, so the same entry
//! or revision is at the same place in memory and on disk. Runs are not to scale. If the followed writes do not fit, the
//! oldest ones are folded into the runs beside them.

use std::cmp::Reverse;
use std::ops::Range;

use sim_view::{StateView, StorageChange, StorageView, Tile, TileState, TreeSample, WriteView};

/// The width of a followed write's tile, in ems: the least that is readable, and the most that it gets.
const TILE_EMS: Range<f64> = 3.4..7.6;
/// The width of a run's column, relative to a followed write's: for fewer than 10 entries, fewer than 100, and more.
const RUN_WIDTHS: [f64; 3] = [0.55, 0.7, 0.95];
/// The share of the width that the log may have.
const LOG_SHARE: Range<f64> = 0.42..0.68;

/// The columns of one side.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Columns {
    /// The last position in each column.
    ends: Vec<u64>,
    /// The width of each column in ems. One more column takes the spare width.
    pub(crate) widths: Vec<f64>,
}

impl Columns {
    /// Returns the columns that hold these positions.
    pub(crate) fn span(&self, first: u64, last: u64) -> Range<usize> {
        let column = |position| self.ends.partition_point(|end| *end < position);
        column(first)..(column(last) + 1).min(self.widths.len())
    }

    /// Returns the width of some columns in ems.
    pub(crate) fn ems(&self, span: Range<usize>) -> f64 {
        self.widths.get(span).map_or(0.0, |widths| widths.iter().sum())
    }

    /// Creates the columns for these tiles, with widths relative to a followed write's.
    fn of<'a>(tiles: impl Iterator<Item = &'a Tile>) -> Columns {
        let mut tiles: Vec<&Tile> = tiles.collect();
        ordered::sort_by_key(&mut tiles, |tile| tile.last);
        let mut columns = Columns::default();
        for same in tiles.chunk_by(|one, other| one.last == other.last) {
            let count = same.iter().map(|tile| tile.count).min().unwrap_or(0);
            let is_named = same.iter().any(|tile| tile.write.is_some() || tile.count == 0);
            columns.ends.push(same[0].last);
            columns.widths.push(if is_named {
                1.0
            } else {
                RUN_WIDTHS[count.max(1).ilog10().min(2) as usize]
            });
        }
        columns
    }

    fn total(&self) -> f64 {
        self.widths.iter().sum()
    }

    /// Scales the widths so that `weight` fills a side, unless that would make tiles too wide.
    fn fit(&mut self, ems: f64, weight: f64) {
        let unit = (ems / weight.max(1.0)).min(TILE_EMS.end);
        self.widths.iter_mut().for_each(|width| *width *= unit);
        self.widths.push((ems - self.total()).max(0.0));
    }
}

/// A place where data was just removed, or where there is none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Gap {
    /// Entries that were dropped from memory.
    Dropped,
    /// This many log files were deleted.
    FilesDeleted(usize),
    /// A torn record was cut off.
    CutOff,
    /// Free pages in the database.
    FreeSpace,
}

/// The picture's contents.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Picture {
    /// The view, without the tiles of folded writes.
    pub(crate) view: StorageView,
    /// The gaps, each with a tile that gives its position.
    pub(crate) gaps: Vec<(Gap, Tile)>,
    pub(crate) log: Columns,
    pub(crate) state: Columns,
}

impl Picture {
    /// Lays out a view in a width of `ems`. Under load, it keeps room for the runs that come and go.
    pub(crate) fn new(
        view: &StorageView,
        writes: &[WriteView],
        ems: f64,
        is_loaded: bool,
    ) -> Picture {
        let mut folded = 0;
        loop {
            let mut picture = Picture::of(fold(view.clone(), &writes[..folded]));
            let (log, state) = picture.weights(is_loaded);
            if ems / (log + state) >= TILE_EMS.start || folded + 1 >= writes.len() {
                let share = (log / (log + state)).clamp(LOG_SHARE.start, LOG_SHARE.end);
                picture.log.fit(ems * share, log);
                picture.state.fit(ems * (1.0 - share), state);
                return picture;
            }
            folded += 1;
        }
    }

    fn of(view: StorageView) -> Picture {
        let gaps = gaps(&view);
        let gap = |is_free| {
            gaps.iter()
                .filter(move |(gap, _)| (*gap == Gap::FreeSpace) == is_free)
                .map(|(_, tile)| tile)
        };
        let (wal, sentinel) = (&view.wal, view.log.as_ref().and_then(|log| log.sentinel));
        let sentinel = sentinel.map(|index| placeholder(index, u64::from(index == 0)));
        let entries = view.log.iter().flat_map(|log| &log.entries).chain(&sentinel);
        let log = Columns::of(
            entries.chain(&wal.synced).chain(&wal.unsynced).chain(&wal.damaged).chain(gap(false)),
        );
        let state = match &view.state {
            StateView::Revisions(state) => {
                let index = state.index.iter().flatten().flat_map(|row| &row.revisions);
                let saved = state.database.iter().flat_map(|database| &database.rows);
                Columns::of(
                    index
                        .chain(state.batch.iter().flatten())
                        .chain(&state.unsynced)
                        .chain(saved)
                        .chain(gap(true)),
                )
            }
            StateView::Trees { memory, snapshot } => {
                let count = paths(memory.as_ref(), snapshot.as_ref()).len() as u64;
                let has_others = memory.iter().chain(snapshot).any(|tree| tree.others > 0);
                let nodes = (0..count)
                    .map(|at| placeholder(at, 0))
                    .chain(has_others.then(|| placeholder(count, 10)));
                Columns::of(nodes.collect::<Vec<_>>().iter())
            }
        };
        Picture { view, gaps, log, state }
    }

    /// Returns the width that each side needs, in tiles.
    fn weights(&self, is_loaded: bool) -> (f64, f64) {
        let applied = self.view.log.as_ref().and_then(|log| log.applied).unwrap_or(u64::MAX);
        let saved = match &self.view.state {
            StateView::Revisions(state) => {
                state.database.as_ref().and_then(|file| file.rows.last())
            }
            StateView::Trees { .. } => None,
        };
        let weight = |columns: &Columns, settled: u64, passing: f64| {
            let settled = columns.ems(0..columns.ends.partition_point(|end| *end <= settled));
            columns.total().max(if is_loaded { settled + passing } else { 1.0 })
        };
        let saved = saved.map_or(u64::MAX, |tile| tile.last);
        (weight(&self.log, applied, 3.0 * RUN_WIDTHS[0]), weight(&self.state, saved, RUN_WIDTHS[1]))
    }
}

/// A tile that only takes a column. Without a count, it is as wide as a followed write.
fn placeholder(position: u64, count: u64) -> Tile {
    Tile { first: position, last: position, count, write: None, state: TileState::Plain }
}

/// Returns the followed paths that are in either tree, the last changed first. Each has a column, and
/// the other nodes share the last one.
pub(crate) fn paths<'a>(
    memory: Option<&'a TreeSample>,
    snapshot: Option<&'a TreeSample>,
) -> Vec<&'a str> {
    let mut nodes: Vec<_> =
        memory.into_iter().chain(snapshot).flat_map(|tree| &tree.nodes).collect();
    ordered::sort_by_key(&mut nodes, |node| Reverse(node.zxid));
    let mut paths = Vec::new();
    for path in nodes.into_iter().filter_map(|node| node.label.key()) {
        if !paths.contains(&path) {
            paths.push(path);
        }
    }
    paths
}

fn gaps(view: &StorageView) -> Vec<(Gap, Tile)> {
    let count = |change| view.changes.iter().filter(|one| **one == change).count();
    let before =
        |position: u64| Some(Tile { first: 0, ..placeholder(position.checked_sub(1)?, 0) });
    let (sentinel, synced) = (view.log.as_ref().and_then(|log| log.sentinel), &view.wal.synced);
    let is_dropped =
        count(StorageChange::LogCompacted) + count(StorageChange::SnapshotInstalled) > 0;
    let deleted = count(StorageChange::FileDeleted);
    let is_cut = count(StorageChange::TornRecordCut) > 0 && view.stage.is_some();
    let database = match &view.state {
        StateView::Revisions(state) => state.database.as_ref(),
        StateView::Trees { .. } => None,
    };
    // A small file always has a few free pages from its last commits.
    let roomy =
        database.filter(|file| file.compact_revision > 0 && file.free_bytes * 2 > file.bytes);
    let gaps = [
        (Gap::Dropped, sentinel.filter(|_| is_dropped).and_then(before)),
        (
            Gap::FilesDeleted(deleted),
            synced.first().filter(|_| deleted > 0).and_then(|tile| before(tile.first)),
        ),
        (
            Gap::CutOff,
            is_cut.then(|| placeholder(synced.last().map_or(0, |tile| tile.last) + 1, 0)),
        ),
        (Gap::FreeSpace, roomy.map(|_| placeholder(0, 0))),
    ];
    gaps.into_iter().filter_map(|(gap, tile)| Some((gap, tile?))).collect()
}

/// Turns the tiles of some writes into runs, and joins them with their neighbors.
fn fold(mut view: StorageView, writes: &[WriteView]) -> StorageView {
    let fold = |tiles: &mut Vec<Tile>, markers: &[Option<u64>]| fold_row(tiles, writes, markers);
    if let Some(log) = &mut view.log {
        fold(&mut log.entries, &[log.applied, log.committed]);
    }
    fold(&mut view.wal.synced, &[]);
    fold(&mut view.wal.unsynced, &[]);
    if let StateView::Revisions(state) = &mut view.state {
        let saved = state.database.as_ref().and_then(|file| file.rows.last()).map(|tile| tile.last);
        state.index.iter_mut().flatten().for_each(|row| fold(&mut row.revisions, &[saved]));
        let saved = state.database.iter_mut().map(|file| &mut file.rows);
        saved
            .chain(&mut state.batch)
            .chain([&mut state.unsynced])
            .for_each(|tiles| fold(tiles, &[]));
    }
    view
}

fn fold_row(tiles: &mut Vec<Tile>, writes: &[WriteView], markers: &[Option<u64>]) {
    // A folded write also separates the runs in rows that do not have it.
    let is_edge = |before: &Tile, after: &Tile| {
        let mut positions =
            writes.iter().flat_map(|write| [write.entry.map(|(index, _)| index), write.revision]);
        positions
            .any(|position| position.is_some_and(|at| (before.last..=after.first).contains(&at)))
    };
    for tile in tiles.iter_mut() {
        tile.write.take_if(|request| writes.iter().any(|write| write.request == *request));
    }
    tiles.dedup_by(|tile, before| {
        let joins = (before.write, tile.write, before.state) == (None, None, tile.state)
            && !markers.contains(&Some(before.last))
            && is_edge(before, tile);
        if joins {
            (before.last, before.count) = (tile.last, before.count + tile.count);
        }
        joins
    });
}

#[cfg(test)]
mod tests {
    use sim::viewer::Viewer;
    use sim::{Scenario, World};
    use sim_view::{Node, Query, View};

    use super::*;

    /// Returns n1's storage under load, with four typed writes in between.
    fn loaded(until_ms: u64) -> (StorageView, Vec<WriteView>) {
        let text = "cluster etcd nodes=3 seed=1\n1s load put key=k/{0..9} rate=200/s for=5s\n\
                    2s put a 1\n2.2s put b 2\n2.4s put c 3\n2.6s put d 4\n";
        let mut world = World::of_scenario(&Scenario::parse(text).unwrap());
        world.run_until(until_ms * 1_000_000);
        let query = Query { node: Some(Node(1)), has_storage: true, ..Query::default() };
        let View { storage, writes, .. } = Viewer::new().view(&world, &query);
        (storage.unwrap(), writes)
    }

    #[test]
    fn storage_tiles_of_a_row_never_share_a_column_and_a_write_lines_up() {
        for (until_ms, ems) in [(2_003, 70.0), (2_612, 70.0), (2_612, 28.0), (3_001, 40.0)] {
            let (view, writes) = loaded(until_ms);
            let Picture { view, log, .. } = Picture::new(&view, &writes, ems, true);
            let rows = [&view.log.as_ref().unwrap().entries, &view.wal.synced, &view.wal.unsynced];
            let span = |tile: &Tile| log.span(tile.first, tile.last);
            for row in rows {
                assert!(
                    row.windows(2).all(|pair| span(&pair[0]).end <= span(&pair[1]).start),
                    "{row:?}"
                );
            }
            for tile in rows.into_iter().flatten().filter(|tile| tile.write.is_some()) {
                assert_eq!(span(tile).len(), 1, "{tile:?}");
            }
        }
    }

    #[test]
    fn storage_folds_the_oldest_writes_when_narrow_and_loses_no_entry() {
        let (view, writes) = loaded(3_001);
        let total = |tiles: &[Tile]| tiles.iter().map(|tile| tile.count).sum::<u64>();
        let named = |ems| {
            let picture = Picture::new(&view, &writes, ems, true);
            assert_eq!(total(&picture.view.wal.synced), total(&view.wal.synced));
            assert!((picture.log.total() + picture.state.total() - ems).abs() < 1e-6);
            let named: Vec<u64> =
                picture.view.wal.synced.iter().filter_map(|tile| tile.write).collect();
            assert_eq!(picture.view.wal.synced.len(), 2 * named.len() + 1, "runs are joined");
            named
        };
        assert_eq!(named(90.0).len(), 4);
        assert_eq!(named(20.0), [writes[3].request]);
    }
}
