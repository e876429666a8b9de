//! Cuts the entries of one server's memory or disk into the tiles of a strip.

use sim_view::{Content, Damage, Entries, EntryRun, LogView};

use super::axis::{Axis, Column, damaged};

/// A fold with more tiles than this joins its oldest.
const FOLD_TILES_MAX: usize = 3;

/// A part of a strip.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Tile {
    pub(crate) first: u64,
    pub(crate) last: u64,
    /// Its borders on the axis, from 0 to 1.
    pub(crate) borders: (f64, f64),
    pub(crate) kind: Kind,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Kind {
    Entries(Held),
    /// The memory no longer has these entries.
    Compacted,
    /// The log files lack these entries, and the snapshot replaces them. This many files that had them are purged.
    InSnapshot(u64),
    Damaged(Damage),
}

/// The entries of a tile.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Held {
    pub(crate) count: u64,
    /// The terms of the first and the last.
    pub(crate) terms: (u64, u64),
    /// What the only entry holds, or that all are bookkeeping.
    pub(crate) content: Option<Content>,
    /// The term of the entry that the first has overwritten.
    pub(crate) old_term: Option<u64>,
    pub(crate) is_synced: bool,
    pub(crate) is_conflict: bool,
}

/// Returns the tiles of a server's memory. They show what is not synced only if no disk strip does.
pub(super) fn of_memory(axis: &Axis, log: &LogView, shows_sync: bool) -> Option<Vec<Tile>> {
    let memory = log.memory.as_ref()?;
    let state = |run: &EntryRun| EntryRun { is_synced: run.is_synced || !shows_sync, ..*run };
    let runs: Vec<EntryRun> = memory.runs.iter().map(state).collect();
    let mut tiles = Vec::from_iter(hollow(axis, (0, memory.base.0), Kind::Compacted));
    tiles.extend(axis.columns.iter().flat_map(|column| in_column(axis, log, &runs, *column)));
    Some(tiles)
}

/// Returns the tiles of a server's log files. `is_discarded` tells a position that no snapshot can have.
pub(super) fn of_disk(axis: &Axis, log: &LogView, is_discarded: &dyn Fn(u64) -> bool) -> Vec<Tile> {
    let Entries { base: (snapshot, _), runs } = &log.disk;
    let before = |run: Option<&EntryRun>| run.map_or(*snapshot, |run| run.first.saturating_sub(1));
    let purged = (0, before(runs.first()).min(*snapshot));
    let mut tiles = Vec::from_iter(hollow(axis, purged, Kind::InSnapshot(log.purged_files)));
    // A received snapshot leaves a gap. Only the newest is drawn, so that the tiles stay few.
    let gap = (1..=runs.len()).rev().find_map(|at| {
        let gap = (runs[at - 1].last, before(runs.get(at)).min(*snapshot));
        let tile = hollow(axis, gap, Kind::InSnapshot(0))?;
        (!is_discarded(tile.last)).then_some((at, tile))
    });
    let (older, newer) = runs.split_at(gap.as_ref().map_or(0, |(at, _)| *at));
    tiles.extend(axis.columns.iter().flat_map(|column| in_column(axis, log, older, *column)));
    tiles.extend(gap.map(|(_, tile)| tile));
    tiles.extend(axis.columns.iter().flat_map(|column| in_column(axis, log, newer, *column)));
    if let Some((position, damage)) = damaged(log).zip(log.damage) {
        tiles.extend(hollow(axis, (position - 1, position), Kind::Damaged(damage)));
    }
    tiles
}

/// Returns a tile for the positions after one and up to another, if the axis has any.
fn hollow(axis: &Axis, (after, last): (u64, u64), kind: Kind) -> Option<Tile> {
    let first = axis.next(after);
    let last = axis.floor(last);
    (first <= last).then(|| Tile {
        first,
        last,
        borders: (axis.after(after), axis.after(last)),
        kind,
    })
}

/// Returns a tile for each stretch of entries in one state.
fn in_column(axis: &Axis, log: &LogView, runs: &[EntryRun], (first, last): Column) -> Vec<Tile> {
    let start = runs.partition_point(|run| run.last < first);
    let inside = runs[start..].iter().take_while(|run| run.first <= last);
    let clip =
        |run: &EntryRun| EntryRun { first: run.first.max(first), last: run.last.min(last), ..*run };
    let inside: Vec<EntryRun> = inside.map(clip).collect();
    let state = |run: &EntryRun| (run.is_synced, run.is_conflict);
    let mut stretches: Vec<&[EntryRun]> =
        inside.chunk_by(|one, next| state(one) == state(next)).collect();
    if stretches.len() > FOLD_TILES_MAX {
        let oldest = stretches.drain(..=stretches.len() - FOLD_TILES_MAX);
        let length = oldest.map(<[EntryRun]>::len).sum();
        stretches.insert(0, &inside[..length]);
    }
    stretches.into_iter().map(|stretch| tile(axis, log, stretch)).collect()
}

fn tile(axis: &Axis, log: &LogView, runs: &[EntryRun]) -> Tile {
    let EntryRun { first, term: first_term, .. } = runs[0];
    let EntryRun { last, term, .. } = runs[runs.len() - 1];
    let is_internal = |position: u64| {
        position <= log.setup || log.content(position, term) == Some(&Content::Internal)
    };
    let content = if (first..=last).rev().take_while(|at| *at > log.setup).all(is_internal) {
        Some(Content::Internal)
    } else {
        log.content(last, term).filter(|_| first == last).cloned()
    };
    let overwritten = log.overwritten.iter().find(|(index, _)| first == last && *index == first);
    let held = Held {
        count: runs.iter().map(|run| run.last - run.first + 1).sum(),
        terms: (first_term, term),
        content,
        old_term: overwritten.map(|(_, old)| *old).filter(|old| *old != term),
        is_synced: runs.iter().all(|run| run.is_synced),
        is_conflict: runs.iter().all(|run| run.is_conflict),
    };
    let borders = (axis.after(first.saturating_sub(1)), axis.after(last));
    Tile { first, last, borders, kind: Kind::Entries(held) }
}
