//! Finds the objects that differ between two sides. A side is one of the two files at one revision.
//!
//! An object differs if its stored bytes differ. Arrays are in the order before, after.

use std::collections::BTreeSet;

use etcd_datadir::{History, KeyDifference, LiveKey, LiveKeys};
use phrase::{Phrase, Say as _, say};
use serde::{Deserialize, Serialize};

use super::markup::shortened;
use super::snapshot::{Row, Snapshot};

/// One of the two files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Which {
    /// The file that the other tabs show.
    Open,
    Second,
}

/// A file at a revision.
pub(super) struct Side {
    pub(super) file: Which,
    /// What the input for the revision contains.
    pub(super) typed: String,
    /// The keys, or why the file does not have that revision.
    pub(super) state: Result<State, Phrase>,
}

/// The keys of a side.
pub(super) struct State {
    /// For a compacted revision, this is a replay of the log and not the file's own history.
    pub(super) history: History,
    pub(super) keys: LiveKeys,
}

impl Side {
    /// Reads all keys at the last revision.
    pub(super) fn last(file: Which, snapshot: &Snapshot) -> Side {
        Side::read(file, snapshot, &snapshot.history.revision().to_string())
    }

    /// Reads all keys at a revision. An empty text or 0 selects the last revision.
    pub(super) fn read(file: Which, snapshot: &Snapshot, typed: &str) -> Side {
        let state = State::read(snapshot, typed.trim());
        Side { file, typed: typed.into(), state }
    }
}

impl State {
    fn read(snapshot: &Snapshot, typed: &str) -> Result<State, Phrase> {
        let revision = if typed.is_empty() { Some(0) } else { typed.parse().ok() };
        let revision = revision.filter(|revision| *revision >= 0);
        let revision = revision.ok_or_else(|| {
            say!("Invalid revision {}: expected a whole number.", shortened(typed, 24))
        })?;
        let (name, history) = (&snapshot.name, &snapshot.history);
        let history = history.reaching(revision).map_err(|_| {
            let (oldest, last) = (history.compact_revision().max(1), history.revision());
            say!("{name} has no revision {revision}. Choose one from {oldest} to {last}.")
        })?;
        let keys = history.live_keys(revision).map_err(|error| error.say())?;
        Ok(State { history, keys })
    }
}

/// An object that differs.
pub(super) struct Changed {
    /// A side whose file lists the object, and its row there.
    listed: (usize, usize),
    pub(super) versions: [Option<LiveKey>; 2],
}

impl Changed {
    /// Returns `None` if the key is not an object in either file.
    fn new(files: [&Snapshot; 2], keys: &KeyDifference<'_>) -> Option<Changed> {
        let key = str::from_utf8(keys.key).ok()?;
        let listed = (0..2).find_map(|side| Some((side, files[side].row_of(key)?)))?;
        Some(Changed { listed, versions: [keys.first, keys.second] })
    }

    pub(super) fn row<'a>(&self, files: [&'a Snapshot; 2]) -> &'a Row {
        &files[self.listed.0].rows[self.listed.1]
    }

    /// Returns 0 for an added object, 1 for a removed object, and 2 for a changed object.
    pub(super) fn column(&self) -> usize {
        self.versions.iter().position(Option::is_none).unwrap_or(2)
    }
}

/// Returns the numbers of added, removed and changed objects.
pub(super) fn totals(changed: &[Changed]) -> [usize; 3] {
    let mut totals = [0; 3];
    for one in changed {
        totals[one.column()] += 1;
    }
    totals
}

/// A row of the list.
pub(super) enum Item {
    /// The heading of this range of changed objects.
    Kind(std::ops::Range<usize>),
    Object(usize),
}

/// The differences between two sides.
#[derive(Default)]
pub(super) struct Changes {
    /// Sorted by kind and key. Kinds with a removed object come first, then those with a changed object. Among the
    /// rest, kinds with a namespace come first, because users create those.
    pub(super) changed: Vec<Changed>,
    pub(super) items: Vec<Item>,
    /// The number of keys that both sides have with the same value.
    pub(super) unchanged_keys: usize,
    /// The number of keys that differ and are not objects.
    pub(super) other_keys: usize,
    /// The rows of the "after" file that were created and deleted between the two sides.
    pub(super) transient: Vec<usize>,
}

impl Changes {
    /// Returns the item to select at first: a removed object, else a changed one, else an added one.
    pub(super) fn first_item(&self) -> usize {
        let first = |column: usize| {
            let is_it = |item: &Item| matches!(item, Item::Object(at) if self.changed[*at].column() == column);
            self.items.iter().position(is_it)
        };
        first(1).or_else(|| first(2)).unwrap_or(1)
    }

    pub(super) fn between(files: [&Snapshot; 2], [before, after]: [&LiveKeys; 2]) -> Changes {
        let mut found = Changes { unchanged_keys: before.count(), ..Changes::default() };
        for keys in before.differences(after).filter(|keys| !keys.is_same_value()) {
            found.unchanged_keys -= usize::from(keys.first.is_some());
            match Changed::new(files, &keys) {
                Some(changed) => found.changed.push(changed),
                None => found.other_keys += 1,
            }
        }
        // The changed objects are still sorted by key.
        let is_transient = |row: &Row| {
            let deleted_at = row.deleted_at();
            deleted_at.is_some_and(|revision| {
                before.revision() < revision && revision <= after.revision()
            }) && found
                .changed
                .binary_search_by_key(&&row.listed.key, |it| &it.row(files).listed.key)
                .is_err()
        };
        let rows = &files[1].rows;
        found.transient = (0..rows.len()).filter(|at| is_transient(&rows[*at])).collect();
        let kinds_in = |column: usize| -> BTreeSet<&String> {
            let changed = found.changed.iter().filter(|changed| changed.column() == column);
            changed.map(|changed| &changed.row(files).kind).collect()
        };
        let (removed, changed) = (kinds_in(1), kinds_in(2));
        ordered::sort_by_key(&mut found.changed, |one| {
            let Row { kind, listed, .. } = one.row(files);
            (!removed.contains(kind), !changed.contains(kind), listed.id.namespace.is_empty(), kind)
        });
        let mut start = 0;
        for kind in
            found.changed.chunk_by(|one, other| one.row(files).kind == other.row(files).kind)
        {
            let range = start..start + kind.len();
            start = range.end;
            found.items.push(Item::Kind(range.clone()));
            found.items.extend(range.map(Item::Object));
        }
        found
    }
}
