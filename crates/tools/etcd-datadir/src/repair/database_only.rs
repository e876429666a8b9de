//! Repairs a database that has no usable WAL: a snapshot file, a bare database, or a directory that has lost its WAL.

use files::report::Proof;
use phrase::{Phrase, Say, Text, say, text};

use super::salvage::{salvage, scan_leaves};
use super::{OWN_LOG, RepairError, Repaired, Target, compaction_marks, unchecked, with_verdict};
use crate::export::{self, Export};
use crate::matching::two_histories::ChosenHistory;
use crate::read::backend::check_digest;
use crate::read::leaves::{has_detached_rows, has_foreign_root};
use crate::read::rows::{interrupted, newest_revision};
use crate::state::loss::Loss;
use crate::{DataDir, DataFile, ExportAs, Kind, State, StateError, verdict};
use bolt::PageStore;
use etcd::mvcc::{Bucket, FileBackend, Rules, Store};

/// For a member that has lost its WAL and therefore starts a new cluster.
const APART: Text = text!(
    "the database lists other members. Isolate this member from them, because it accepts writes on its own"
);

/// Pads a database that ends within a page with zeros. The missing bytes are usually zeros.
fn up_to_the_page(directory: &DataDir) -> Option<DataDir> {
    let [file] = directory.files() else { return None };
    let page_bytes = u64::from(directory.backend().ok()?.file().meta().page_bytes);
    let len = file.len().next_multiple_of(page_bytes);
    let bytes = file.range(0, file.len()).ok().filter(|_| len > file.len())?;
    DataDir::from_files([DataFile::new(&*file.path, bytes, len)]).ok()
}

/// Reads the state of a backend without its WAL, salvaging it if necessary, and returns the losses.
fn readable(directory: &DataDir) -> Result<(State, Vec<Loss>), StateError> {
    if let Some((store, lost)) = hidden_keys(directory).or_else(|| hidden_history(directory)) {
        return Ok((State::uncompacted(store, &[])?, lost));
    }
    let error = match State::despite_digest(directory) {
        Ok(state) => return Ok((state, Vec::new())),
        Err(error) => error,
    };
    let longer = up_to_the_page(directory);
    if let Some(state) = longer.and_then(|longer| State::despite_digest(&longer).ok()) {
        return Ok((state, Vec::new()));
    }
    let file = directory.backend()?;
    let read = salvage(&file, Rules::CURRENT).ok().or_else(|| scan_leaves(&file, Rules::CURRENT));
    let (store, lost) = read.ok_or(error)?;
    Ok((State::uncompacted(store, &[])?, lost))
}

/// Salvages the revisions of a database that has lost its `key` bucket. Such a database opens, and looks empty.
fn hidden_keys(directory: &DataDir) -> Option<(Store<FileBackend>, Vec<Loss>)> {
    let file =
        directory.backend().ok().filter(|file| file.lacks_keys() || has_foreign_root(file))?;
    let renamed = salvage(&file, Rules::CURRENT).ok().filter(|(store, _)| store.revision() > 1);
    renamed.or_else(|| scan_leaves(&file, Rules::CURRENT))
}

/// Salvages a database that opens, but whose tree has lost rows or whose compaction is scheduled beyond its last row.
fn hidden_history(directory: &DataDir) -> Option<(Store<FileBackend>, Vec<Loss>)> {
    let file = directory.backend().ok()?;
    let rows = FileBackend::new(file.file().clone()).ok()?;
    let is_impossible =
        interrupted(&rows).zip(newest_revision(&file)).is_some_and(|(due, newest)| due > newest);
    let is_miscounted = || file.file().check().problems.iter().any(|it| it.fault.is_uncounted());
    if !is_impossible && !has_detached_rows(&file, &rows) && !is_miscounted() {
        return None;
    }
    let (store, lost) = salvage(&file, Rules::CURRENT).ok()?;
    // Lost last revisions also explain such a compaction.
    if !is_impossible || lost.iter().any(Loss::may_have_last_revisions) {
        return Some((store, lost));
    }
    let agreed = compaction_marks::agreed(&store, &|_| false);
    Some((Store::restore(agreed, Rules::CURRENT).ok()?, lost))
}

/// Writes the contents of a snapshot file or bare backend to a new snapshot file with a correct digest.
pub(super) fn snapshot(
    directory: &DataDir,
    bump_revision: i64,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let longer =
        |error| up_to_the_page(directory).ok_or(error).and_then(|longer| readable(&longer));
    let (state, lost) = readable(directory).or_else(longer)?;
    let mut discarded: Vec<Phrase> = lost.iter().map(Loss::say).collect();
    let export = Export { bump_revision, ..ExportAs::Snapshot.into() };
    let proof = verdict::of_file(directory, &directory.verify(None));
    let state = with_verdict(state, &proof, !lost.is_empty(), true);
    let exported = export::export_state(directory, state, export, store)?;
    let done = vec![say!("wrote the contents to a new file with a correct SHA-256 digest")];
    discarded.extend(exported.discarded);
    let (files, served) = (exported.files, Some(exported.revision));
    Ok(Repaired {
        files,
        served,
        proof,
        done,
        discarded,
        warnings: exported.warnings.into_iter().chain(wrong_digest(directory)).collect(),
        ..Repaired::default()
    })
}

/// The new digest covers whatever the file contains, so it hides the damage that the old digest showed.
fn wrong_digest(directory: &DataDir) -> Option<Phrase> {
    let is_wrong = directory.kind() == Kind::EtcdSnapshot
        && directory.files().iter().any(|file| check_digest(file).is_err());
    is_wrong.then(|| {
        say!("not checked: all revisions: the digest does not match, and nothing shows which values are damaged")
    })
}

/// Exports a backend without a WAL as a new cluster, with a new WAL at its consistent index.
pub(super) fn without_log(
    directory: &DataDir,
    Target { bump_revision, marks_unproved, .. }: Target,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let (state, lost) = readable(directory)?;
    let mut members = 0;
    state.store().backend().each(Bucket::Members, &mut |_, _| members += 1);
    let export = Export { bump_revision, ..ExportAs::Directory.into() };
    let state = with_verdict(state, &Proof::default(), !lost.is_empty(), marks_unproved);
    let is_whole = lost.is_empty() && !directory.backend().is_ok_and(|file| file.lacks_keys());
    let exported = if is_whole {
        export::with_findings(directory, export::findings(directory), state, export, store)?.0
    } else {
        export::export_state(directory, state, export, store)?
    };
    let done = vec![say!("wrote a new database, WAL and snapshot: the WAL was missing")];
    let mut discarded = exported.discarded;
    discarded.extend(lost.iter().map(Loss::say));
    discarded.push(
        say!("the WAL, including the member ID and all writes after the last database commit: etcd starts as a new \
            single-member cluster"),
    );
    let mut warnings = vec![OWN_LOG.into()];
    warnings.extend(unchecked(vec![say!("all revisions: the WAL does not cover them")]));
    warnings.extend((members > 1).then(|| APART.into()));
    let proof = Proof::lost(say!(
        "no WAL fits the database, so any writes after its last commit are missing"
    ));
    Ok(Repaired { files: exported.files, proof, done, discarded, warnings, ..Repaired::default() })
}

/// Like `without_log`, for a database next to an incomplete WAL with a different history.
pub(super) fn without_foreign_log(
    directory: &DataDir,
    target: Target,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let mut repaired = without_log(&directory.database_only(), target, store)?;
    repaired.done = vec![say!("wrote a new database, WAL and snapshot from the database only")];
    repaired.chosen_history = Some(ChosenHistory::Database);
    repaired.discarded.insert(0, ChosenHistory::Database.other().into());
    Ok(repaired)
}
