//! An export that changes the keys first: it applies Gardener's deltas, and leaves out chosen keys.
//!
//! To leave keys out, the export deletes them in one new revision and compacts the store at that revision. Removing only
//! their records would leave holes in the history that a watcher could resume from.

use phrase::{Phrase, say};

use super::{Export, ExportError, Exported, deltas};
use crate::read::ignored::last_of;
use crate::{DataDir, DataFile, Kind, State};
use bolt::PageStore;
use etcd::mvcc::{FileBackend, KeyRange, Store};

/// The changes to make before an export.
#[derive(Debug, Clone, Default)]
pub struct Edits {
    /// The files next to a snapshot. Those that are named like Gardener's deltas are applied.
    pub neighbours: Vec<DataFile>,
    /// The keys to leave out. It must be empty if the export is of an earlier revision.
    pub without: Vec<KeyRange>,
}

/// What the edits did.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Edited {
    /// The paths of the deltas that were applied.
    pub deltas: Vec<String>,
    /// For each range of [`Edits::without`], the number of keys in it.
    pub left_out: Vec<usize>,
}

impl DataDir {
    /// Like [`DataDir::export`], after some edits. A delta that cannot be applied is reported as discarded.
    pub fn export_edited(
        &self,
        export: Export,
        edits: &Edits,
        store: impl PageStore + 'static,
    ) -> Result<(Exported, Edited), ExportError> {
        let mut directory = self.clone();
        let (mut edited, mut discarded) = (Edited::default(), Vec::new());
        if self.kind() != Kind::Etcd {
            let is_handled =
                |path: &String| edits.neighbours.iter().any(|file| name(&file.path) == name(path));
            directory.ignored.retain(|path| last_of(path).is_none() || !is_handled(path));
        }
        let (findings, mut state) = (super::findings(&directory), State::before_compactions(self)?);
        if self.kind() != Kind::Etcd {
            edited.deltas = apply_deltas(state.store_mut(), &edits.neighbours, &mut discarded);
        }
        if !edits.without.is_empty() {
            edited.left_out = leave_out(state.store_mut(), &edits.without, &mut discarded)?;
        }
        let mut exported = super::export(&directory, findings, state, export, store)?;
        exported.discarded.extend(discarded);
        Ok((exported, edited))
    }
}

fn name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Returns the paths of the deltas that added revisions.
fn apply_deltas(
    store: &mut Store<FileBackend>,
    files: &[DataFile],
    discarded: &mut Vec<Phrase>,
) -> Vec<String> {
    let mut files: Vec<(i64, &DataFile)> =
        files.iter().filter_map(|file| Some((last_of(&file.path)?, file))).collect();
    ordered::sort_by_key(&mut files, |(last, _)| *last);
    let (mut applied, mut without_lease, mut problem) = (Vec::new(), 0, None);
    for (last, file) in &files {
        let before = store.revision();
        if *last > before {
            // An overlapping delta may make up for one that fails.
            match deltas::apply(store, file) {
                Ok(count) => (without_lease, problem) = (without_lease + count, None),
                Err(reason) => {
                    _ = problem.get_or_insert(say!("{} cannot be applied: {reason}", file.path));
                }
            }
        }
        applied.extend((store.revision() > before).then(|| file.path.clone()));
    }
    let (next, last) = (store.revision() + 1, files.last().map_or(0, |(last, _)| *last));
    let cause =
        problem.unwrap_or_else(|| say!("the last delta ends before the revision in its name"));
    discarded.extend((next <= last).then(|| say!("revisions {next} to {last}: {cause}")));
    discarded.extend((without_lease > 0).then(|| {
        say!("the leases of {without_lease} puts in the deltas: deltas do not record leases, so these keys do not expire")
    }));
    applied
}

fn leave_out(
    store: &mut Store<FileBackend>,
    ranges: &[KeyRange],
    discarded: &mut Vec<Phrase>,
) -> Result<Vec<usize>, ExportError> {
    let counts: Vec<usize> =
        ranges.iter().map(|range| store.index().range(range, store.revision()).count()).collect();
    let mut txn = store.write();
    let deleted: usize = ranges.iter().map(|range| txn.delete_range(range)).sum();
    let revision = txn.end().revision;
    if revision > store.compact_revision() {
        store.compact(revision)?;
    }
    let keys = if deleted == 1 { say!("1 key") } else { say!("{deleted} keys") };
    discarded
        .push(say!("{keys}, as requested, and the history of all keys before revision {revision}"));
    Ok(counts)
}
