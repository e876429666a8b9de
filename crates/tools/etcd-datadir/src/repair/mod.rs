//! Implements `repair`, which turns a damaged directory into a directory that real etcd accepts.
//!
//! Flipped bits that a checksum identifies are corrected first ([`flipped_bits`]). Then the first of two
//! strategies that works is used:
//!
//! 1. Copy the files. The WAL is truncated at the damage, as etcd's own repair does, and the original segment is kept
//!    as `.broken`. Unreadable `.snap` files are renamed to `.broken`, and stray files are left out.
//! 2. Rebuild. If copying would lose readable data (entries after a hole, or a database that is damaged or ahead of the
//!    WAL), the state is rebuilt from the database and the WAL ([`recovered_store`]). It is written like an
//!    export, but with all members.
//!
//! If only the last commits of the database are damaged, the rebuild starts from an earlier commit ([`rollback`]).
//!
//! A database without a WAL is exported, because a server that started a new WAL on top of it would ignore its first
//! writes. A database and a WAL with different histories are never merged ([`two_histories`]).
//!
//! New files are read back and verified. [`audit`] then compares their keys with the input, and can refuse the result.
//!
//! Where the evidence is ambiguous, a rebuild estimates. A [better source](crate::choice) replaces the estimate, and the
//! [checker](crate::proof) gives the verdict. A result that is lost or not proved is still written.

mod audit;
mod compaction_marks;
mod consequences;
mod copy;
mod database_only;
mod flipped_bits;
mod gaps;
mod lost_keys;
mod misnamed_rows;
mod proposal;
mod raft_log;
mod rebuild;
mod recovered_store;
mod restored_revisions;
mod rollback;
mod salvage;
mod trial;
mod twin_rows;

use files::NewFiles;
use files::report::{Basis, Proof, Served, Status};
use phrase::{Phrase, Say, Text, say, text};

use self::copy::{cut, if_clean, unless_disproved};
use self::database_only::{snapshot, without_log};
use self::rebuild::rebuilt;
use crate::choice::Condition;
use crate::export::{self, ExportError};
use crate::matching::two_histories::{self, ChosenHistory};
use crate::objections;
use crate::proof::Witness;
use crate::read::release::release_of;
use crate::read::whole_history::older_log;
use crate::read::{etcd_2, ignored, leftovers};
use crate::verdict;
use crate::verify::sequence::{self, KNOWN_FLAWS};
use crate::verify::{self, Scan};
use crate::{
    DamageAt, DamageKind, DataDir, DataDirError, DataFile, Kind, Release, State, StateError,
    Verdict,
};
use bolt::PageStore;
use etcd::mvcc::{Backend as _, Bucket};

/// For a server that used, or seems to have used, `--wal-dir`.
const OWN_LOG: Text = text!(
    "the WAL is now in member/wal of the new directory. Start etcd without the old --wal-dir, or it replays the \
     old WAL"
);
/// For a member that may have lost acknowledged entries.
const REJOIN: Text = text!(
    "do not start this member in its old cluster: it may have lost entries that it acknowledged. Remove the \
     member, then add it again with an empty data directory"
);
const LOST_ENTRIES: Text = text!("the WAL has lost entries, so the last writes are missing");

/// What the result is for.
#[derive(Debug, Clone, Copy)]
struct Target {
    release: Release,
    is_patch_known: bool,
    bump_revision: i64,
    marks_unproved: bool,
}

/// What the caller asks for.
#[derive(Debug, Clone, Copy)]
pub(super) struct Options {
    pub(super) release: Option<Release>,
    pub(super) bump_revision: i64,
    /// Whether a rebuilt database records that it is not proved.
    pub(super) marks_unproved: bool,
}

/// The files of a repaired directory.
#[derive(Debug, Clone, Default)]
pub struct Repaired {
    /// Paths are relative to the new directory.
    pub files: Vec<DataFile>,
    /// The revision that a server will serve, if it is known.
    pub served: Option<i64>,
    /// The number of keys that a server will serve.
    pub keys: usize,
    /// What was done.
    pub done: Vec<Phrase>,
    /// What could not be kept.
    pub discarded: Vec<Phrase>,
    /// What the operator must know before starting a server with the files.
    pub warnings: Vec<Phrase>,
    /// Whether the member needs a quorum of other members to serve.
    pub is_one_of_several: bool,
    /// Whether the member may have lost acknowledged entries.
    pub lacks_entries: bool,
    /// The verdict.
    pub proof: Proof,
    /// A known loss, which outranks any proof.
    loss: Option<Phrase>,
    /// The name of the source that has the same data, unless the result is a copy or an estimate.
    source: Option<Phrase>,
    /// The history that was used, if the input has two.
    chosen_history: Option<ChosenHistory>,
}

impl From<Repaired> for NewFiles {
    fn from(repaired: Repaired) -> NewFiles {
        let Repaired { files, served, keys, mut done, discarded, warnings, proof, .. } = repaired;
        done.push(if keys == 1 { say!("kept 1 key") } else { say!("kept {keys} keys") });
        let (is_snapshot, served) = (export::is_snapshot(&files), served.map(Served::Revision));
        NewFiles { files, is_snapshot, served, done, discarded, warnings, proof: Some(proof) }
    }
}

/// Why a repair failed.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum RepairError {
    /// The file is a bbolt database of another program.
    #[say("only etcd data directories and snapshot files can be repaired")]
    NotEtcd,
    /// Neither the backend nor the log has all of the state.
    #[say("{backend}; cannot rebuild it from the WAL: {log}. Instead, {}", verify::USE_BACKUP)]
    NothingLeft {
        /// What is wrong with the backend.
        backend: Phrase,
        /// Why the WAL cannot replace it.
        log: Phrase,
    },
    /// A bump of one member would make its revisions differ from the other members.
    #[say(
        "cannot bump the revision of only one member of a cluster. Use `export` to write a single-member cluster, \
         or a snapshot file to restore on all members"
    )]
    BumpOfOne,
    /// The recovered state cannot be written.
    #[say("{0}")]
    Export(#[from] ExportError),
    /// The recovered data does not form a valid state.
    #[say("{0}")]
    State(#[from] StateError),
    /// The resulting files do not form a data directory.
    #[say("{0}")]
    Files(#[from] DataDirError),
    /// The input had keys, and none of them can be recovered.
    #[say("no key can be recovered, so nothing was written. Instead, {}", verify::USE_BACKUP)]
    Empty,
    /// etcd serves more from the input than from the result, which lacks these keys or their newest values.
    #[say(
        "the result would be worse than what etcd serves without a repair, so nothing was written. It lacks the \
         newest values of {0}. Instead, replace the member if its cluster has a quorum. Otherwise start etcd on a \
         copy of the directory, check its keys, and run `etcdctl snapshot save`"
    )]
    Worse(Phrase),
    /// The database has rows from entries after its consistent index, and the state at that index cannot be rebuilt.
    #[say(
        "the database has revisions from entries after its consistent index {index}, and a repair would apply those \
         entries twice, so nothing was written. Instead, {}. Without a backup, repair only the file member/snap/db: \
         `quorarium log` prints the later writes",
        verify::USE_BACKUP
    )]
    RowsAhead {
        /// The consistent index.
        index: u64,
    },
    /// The database is damaged, and nothing shows whether a backup is from before the restore or after the WAL.
    #[say(
        "{0} could be newer than the WAL, and a replay would then undo its later writes, so nothing was written. If \
         it was saved after this member was restored, restore it instead of repairing. If this member was restored \
         from it, run that `etcdutl snapshot restore` again into an empty directory, copy its member/snap/db into a \
         copy of this directory, and repair that copy without --with"
    )]
    UndatedBackup(Phrase),
    /// The repair has failed for the first reason, and the witnesses do not fit for the second.
    #[say("{0}. {1}")]
    Unfit(Phrase, Phrase),
    /// The result fails verification.
    #[say("etcd still refuses to start after the repair: {0}")]
    NotRepaired(Phrase),
}

/// Repairs a directory for `release`.
pub(super) fn repair(
    directory: &DataDir,
    witnesses: &[Witness],
    options: Options,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    if leftovers::has_unfinished_write(directory) {
        return Err(ExportError::UnfinishedWrite.into());
    }
    let (corrected, scan, mut done) = flipped_bits::turned_back(directory);
    let mut repaired = if corrected.segments().is_empty() {
        let mut repaired = of_database(&corrected, options, store)?;
        repaired.warnings.extend(verdict::without_wal(witnesses));
        repaired
    } else {
        of_member(&corrected, &scan, witnesses, options, store)?
    };
    audit::check(directory, (&corrected, &scan), options.release, &mut repaired)?;
    done.append(&mut repaired.done);
    repaired.done = done;
    let is_elsewhere = directory.log_folder().is_some() || older_log(directory).is_some();
    if is_elsewhere {
        repaired.warnings.insert(0, OWN_LOG.into());
    }
    if let Some(deltas) = directory.deltas_warning() {
        repaired.discarded.push(deltas);
        repaired.proof = repaired
            .proof
            .with_loss(say!("the changes in Gardener's deltas are missing"))
            .advising(say!("`export` applies them"));
    }
    let mut of_source = verify::cut_off_entries(directory);
    of_source.extend(two_histories::doubt(directory));
    // Copied files already have these warnings from their verification.
    of_source.retain(|warning| !repaired.warnings.contains(warning));
    repaired.warnings.extend(of_source);
    repaired.warnings.extend(ignored::others(directory));
    Ok(repaired)
}

fn of_database(
    directory: &DataDir,
    Options { release, bump_revision, marks_unproved }: Options,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    if is_of_others(directory) {
        return Err(RepairError::NotEtcd);
    }
    if directory.kind() != Kind::Etcd {
        return snapshot(directory, bump_revision, store);
    }
    let (is_patch_known, release) =
        (release.is_some(), release.unwrap_or_else(|| release_of(directory)));
    let target = Target { release, is_patch_known, bump_revision, marks_unproved };
    checked(without_log(directory, target, store)?, release, is_patch_known)
}

fn of_member(
    input: &DataDir,
    scan: &Scan,
    witnesses: &[Witness],
    Options { release, bump_revision, marks_unproved }: Options,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let is_patch_known = release.is_some();
    let earlier = rollback::to_intact_commit(input);
    let directory = earlier.as_ref().map_or(input, |earlier| &earlier.directory);
    let release = release.unwrap_or_else(|| release_of(directory));
    let checker = objections::checker(input, scan, witnesses, &release);
    if let Some(backup) = checker.sources.iter().find(|source| source.is_undated)
        && checker.best(Condition::Incomplete).is_none()
    {
        return Err(RepairError::UndatedBackup(backup.name()));
    }
    let mut done = Vec::from_iter(earlier.as_ref().map(|earlier| earlier.done.clone()));
    let with_database = etcd_2::with_database(directory)?;
    done.extend(with_database.is_some().then(|| {
        say!("added an empty database: this is an etcd 2 directory, with its keys in the snapshots and the WAL")
    }));
    let corrected = with_database.as_ref().unwrap_or(directory);
    let copy = cut(corrected, scan).filter(|_| bump_revision == 0 && earlier.is_none());
    let committed = earlier.as_ref().map(|earlier| earlier.committed);
    let copy = copy.and_then(|copy| if_clean(copy, release, is_patch_known));
    let target = Target { release, is_patch_known, bump_revision, marks_unproved };
    let repaired = match copy.and_then(|copy| unless_disproved(copy, &checker)) {
        Some(copy) => copy,
        None => {
            rebuilt((corrected, scan), committed, &checker, target, store).map_err(|error| {
                verdict::warnings(&checker, None)
                    .iter()
                    .fold(error, |error, unfit| RepairError::Unfit(error.say(), unfit.clone()))
            })?
        }
    };
    let mut repaired = checked(repaired, release, is_patch_known)?;
    if verify::is_cut_short(corrected, scan) {
        repaired.discarded.push(missing_end(scan));
        repaired.loss.get_or_insert_with(|| say!("the end of the WAL file is missing"));
        repaired.lacks_entries = true;
    }
    if let Some((_, proof)) = verdict::rolled_back(&checker) {
        repaired.proof = proof;
    }
    let is_member = |(name, other): &Witness| {
        other.kind() == Kind::Etcd && repaired.proof.matches.contains(name)
    };
    let is_from_member = match repaired.proof.status {
        Status::Proved { by, .. } => by == Basis::Member,
        Status::Lost { .. } | Status::Unproved { .. } => {
            repaired.proof.is_confirmed() && witnesses.iter().any(is_member)
        }
    };
    if repaired.lacks_entries || (checker.ends_at_damage() && !is_from_member) {
        let note = say!("The end of the WAL is damaged or missing, and may have had later writes");
        let in_cluster = say!(
            "{note}; if so, etcd panics in the running cluster, and you must replace the member"
        );
        repaired.proof.notes.insert(0, if repaired.is_one_of_several { in_cluster } else { note });
    }
    repaired.warnings.extend(
        unreadable_end(scan)
            .into_iter()
            .chain(verdict::warnings(&checker, repaired.source.as_ref())),
    );
    if repaired.lacks_entries && repaired.is_one_of_several {
        repaired.warnings.push(REJOIN.into());
    }
    done.append(&mut repaired.done);
    Ok(Repaired { done, ..repaired })
}

/// Reports a truncated WAL file, which may have contained acknowledged writes or the member's vote.
fn missing_end(scan: &Scan) -> Phrase {
    let last = scan.records.iter().filter_map(|good| good.index).max();
    say!(
        "anything after entry {}: the WAL file was truncated, so acknowledged writes may be missing",
        last.unwrap_or(0)
    )
}

/// Warns about garbage after the last record, which may be a record whose header is destroyed.
fn unreadable_end(scan: &Scan) -> Option<Phrase> {
    let DamageAt { file, offset, length, .. } =
        scan.damage.last().filter(|last| !was_record(last))?;
    Some(say!(
        "{file} has {length} unreadable bytes at offset {offset}. If they were a record, writes may be missing"
    ))
}

/// Whether the file is a readable bbolt database without a `key` bucket, and so belongs to another program.
fn is_of_others(directory: &DataDir) -> bool {
    directory.kind() == Kind::Bbolt && directory.backend().is_ok_and(|file| file.lacks_keys())
}

/// Verifies the result, and fails unless a server starts from it without loss.
fn checked(
    mut repaired: Repaired,
    release: Release,
    is_patch_known: bool,
) -> Result<Repaired, RepairError> {
    let directory = DataDir::from_files(repaired.files.clone())?;
    // Damage may have hidden the cluster version of the source.
    let release = if is_patch_known { release } else { release.max(release_of(&directory)) };
    let found = directory.verify(Some(release));
    if found.verdict != Verdict::Boots || !found.lost.is_empty() {
        return Err(RepairError::NotRepaired(found.reason));
    }
    repaired.served = found.revision();
    repaired.is_one_of_several = found.quorum.is_some();
    repaired.warnings.extend(found.quorum.filter(|quorum| !quorum.is_learner).map(|quorum| {
        say!(
            "this member is one of {} voters and needs a quorum to serve clients. To run a single-member cluster, \
             use `export`",
            quorum.voters
        )
    }));
    let damage =
        found.damage.iter().map(|one| say!("{}: {}: {}", one.file, one.record, one.detail));
    repaired.warnings.extend(damage);
    repaired.warnings.extend(found.warnings);
    Ok(repaired)
}

fn unchecked(not_checked: Vec<Phrase>) -> Vec<Phrase> {
    not_checked.into_iter().map(|what| say!("not checked: {what}")).collect()
}

/// Records the flaws that remain in the history, so that `verify` does not ask for another repair. With
/// `has_losses`, it also ranks this member below the others.
fn with_known_flaws(mut state: State, has_losses: bool) -> State {
    match sequence::known_flaws(state.clone().compacted().store(), has_losses) {
        Some(flaws) => state.store_mut().backend_mut().put(Bucket::Meta, KNOWN_FLAWS, flaws),
        None => state.store_mut().backend_mut().delete(Bucket::Meta, KNOWN_FLAWS),
    }
    state
}

/// Also records that a doubtful state is not proved. A confirmation clears what earlier repairs have recorded.
fn with_verdict(mut state: State, proof: &Proof, has_losses: bool, is_doubtful: bool) -> State {
    let backend = state.store_mut().backend_mut();
    if proof.is_confirmed() {
        backend.delete(Bucket::Meta, KNOWN_FLAWS);
    } else if is_doubtful {
        sequence::mark_unproved(backend);
    }
    with_known_flaws(state, has_losses)
}

/// Whether the damage affects a record, and is not just garbage after the end of the WAL. Bytes at the start of a sector
/// are the rest of a record that began in a zeroed sector.
fn was_record(damage: &DamageAt) -> bool {
    damage.kind != DamageKind::Garbage || damage.index.is_some() || damage.offset % 512 < 16
}
