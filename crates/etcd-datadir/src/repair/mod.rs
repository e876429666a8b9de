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
//! A database without a WAL is exported, because a server that started a new WAL on top of it would ignore its first
//! writes. A database and a WAL with different histories are never merged ([`two_histories`]).
//!
//! New files are read back, and the result is verified before it is returned. All discarded data is listed.

mod compaction_marks;
mod flipped_bits;
mod raft_log;
mod recovered_store;
mod restored_revisions;
mod salvage;

use files::NewFiles;
use files::report::Served;
use ordered::Map;
use phrase::{Phrase, Say, Text, say, text};

use self::recovered_store::{Base, base, consecutive};
use self::salvage::{salvage, scan_leaves};
use crate::export::{self, Export, ExportError, Identity, Written, bumped};
use crate::matching::two_histories::{self, ChosenHistory};
use crate::read::backend::check_digest;
use crate::read::kind::WAL_DIRECTORY;
use crate::read::release::release_of;
use crate::read::wal::Contents;
use crate::read::wal::until;
use crate::read::whole_history::older_log;
use crate::read::{etcd_2, ignored, snap};
use crate::state::loss::Loss;
use crate::state::replaced_keys;
use crate::state::replay::Booting;
use crate::verify::sequence::{self, KNOWN_FLAWS};
use crate::verify::{self, Scan, api_2};
use crate::{
    BackendFile, DamageAt, DamageKind, DataDir, DataDirError, DataFile, ExportAs, Kind, Release,
    State, StateError, Verdict,
};
use bolt::PageStore;
use etcd::mvcc::{Backend as _, Bucket, Compaction, Rules};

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
/// For a member that has lost its WAL and therefore starts a new cluster.
const APART: Text = text!(
    "the database lists other members. Isolate this member from them, because it accepts writes on its own"
);

/// The files of a repaired directory.
#[derive(Debug, Clone)]
pub struct Repaired {
    /// Paths are relative to the new directory.
    pub files: Vec<DataFile>,
    /// The revision that a server will serve, if it is known.
    pub served: Option<i64>,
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
}

impl From<Repaired> for NewFiles {
    fn from(repaired: Repaired) -> NewFiles {
        let Repaired { files, served, done, discarded, warnings, .. } = repaired;
        let (is_snapshot, served) = (export::is_snapshot(&files), served.map(Served::Revision));
        NewFiles { files, is_snapshot, served, done, discarded, warnings }
    }
}

/// Why a repair failed.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum RepairError {
    /// The file is a bbolt database of another program.
    #[say("only etcd data directories and snapshot files can be repaired")]
    NotEtcd,
    /// Neither the backend nor the log has all of the state.
    #[say("{backend}; cannot rebuild it from the WAL: {log}")]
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
    /// The result fails verification.
    #[say("etcd still refuses to start after the repair: {0}")]
    NotRepaired(Phrase),
}

/// Repairs a directory for `release`.
pub(super) fn repair(
    directory: &DataDir,
    release: Option<Release>,
    bump_revision: i64,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let mut repaired = of_own_files(directory, release, bump_revision, store)?;
    repaired.discarded.extend(directory.deltas_warning());
    // Copied files already have this warning from their verification.
    let doubt = two_histories::doubt(directory).filter(|doubt| !repaired.warnings.contains(doubt));
    repaired.warnings.extend(doubt);
    repaired.warnings.extend(ignored::others(directory));
    Ok(repaired)
}

fn of_own_files(
    directory: &DataDir,
    release: Option<Release>,
    bump_revision: i64,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let is_patch_known = release.is_some();
    let release = release.unwrap_or_else(|| release_of(directory));
    if is_of_others(directory) {
        return Err(RepairError::NotEtcd);
    }
    if directory.kind() != Kind::Etcd {
        return snapshot(directory, bump_revision, store);
    }
    if directory.segments().is_empty() {
        return checked(without_log(directory, bump_revision, store)?, release, is_patch_known);
    }
    let (corrected, scan, mut done) = flipped_bits::turned_back(directory);
    let with_database = etcd_2::with_database(&corrected)?;
    done.extend(with_database.is_some().then(|| {
        say!("added an empty database: this is an etcd 2 directory, with its keys in the snapshots and the WAL")
    }));
    let corrected = with_database.unwrap_or(corrected);
    let copy = cut(&corrected, &scan).filter(|_| bump_revision == 0);
    let repaired = match copy.and_then(|copy| if_clean(copy, release, is_patch_known)) {
        Some(copy) => copy,
        None => rebuilt(&corrected, &scan, release, is_patch_known, bump_revision, store)?,
    };
    let mut repaired = checked(repaired, release, is_patch_known)?;
    if verify::is_cut_short(&corrected, &scan) {
        repaired.discarded.push(missing_end(&scan));
        repaired.lacks_entries = true;
    }
    if repaired.lacks_entries && repaired.is_one_of_several {
        repaired.warnings.push(REJOIN.into());
    }
    let is_elsewhere = directory.log_folder().is_some() || older_log(directory).is_some();
    repaired.warnings.extend(is_elsewhere.then(|| OWN_LOG.into()));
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

/// Whether the file is a readable bbolt database without a `key` bucket, and so belongs to another program.
fn is_of_others(directory: &DataDir) -> bool {
    let has_none = |file: BackendFile| {
        file.file().root().bucket(Bucket::Key.name().as_bytes()).is_ok_and(|found| found.is_none())
    };
    directory.kind() == Kind::Bbolt && directory.backend().is_ok_and(has_none)
}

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

/// Writes the contents of a snapshot file or bare backend to a new snapshot file with a correct digest.
fn snapshot(
    directory: &DataDir,
    bump_revision: i64,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let longer =
        |error| up_to_the_page(directory).ok_or(error).and_then(|longer| readable(&longer));
    let (state, lost) = readable(directory).or_else(longer)?;
    let mut discarded: Vec<Phrase> = lost.iter().map(Loss::say).collect();
    let export = Export { bump_revision, ..ExportAs::Snapshot.into() };
    let exported = export::export_state(directory, with_known_flaws(state), export, store)?;
    let done = vec![say!("wrote the contents to a new file with a correct SHA-256 digest")];
    discarded.extend(exported.discarded);
    let (files, served) = (exported.files, Some(exported.revision));
    Ok(Repaired {
        files,
        served,
        done,
        discarded,
        warnings: exported.warnings.into_iter().chain(wrong_digest(directory)).collect(),
        is_one_of_several: false,
        lacks_entries: false,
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
fn without_log(
    directory: &DataDir,
    bump_revision: i64,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let (state, lost) = readable(directory)?;
    let mut members = 0;
    state.store().backend().each(Bucket::Members, &mut |_, _| members += 1);
    let export = Export { bump_revision, ..ExportAs::Directory.into() };
    let state = with_known_flaws(state);
    let exported = if lost.is_empty() {
        export::export(directory, state, export, store)?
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
    Ok(Repaired {
        files: exported.files,
        served: None,
        done,
        discarded,
        warnings,
        is_one_of_several: false,
        lacks_entries: false,
    })
}

/// Like `without_log`, for a database next to an incomplete WAL with a different history.
fn without_foreign_log(
    directory: &DataDir,
    bump_revision: i64,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let mut repaired = without_log(&directory.database_only(), bump_revision, store)?;
    repaired.done = vec![say!("wrote a new database, WAL and snapshot from the database only")];
    repaired.discarded.insert(0, ChosenHistory::Database.other().into());
    Ok(repaired)
}

/// The copy strategy. Returns `None` if readable entries follow the damage, except for etcd 2, whose keys a rebuilt
/// store would not contain.
fn cut(directory: &DataDir, scan: &Scan) -> Option<Repaired> {
    let mut repaired = Repaired {
        files: Vec::new(),
        served: None,
        done: Vec::new(),
        discarded: Vec::new(),
        warnings: Vec::new(),
        is_one_of_several: false,
        lacks_entries: false,
    };
    let place = scan.damage.first().map(|damage| (damage.file.clone(), damage.offset));
    let following = scan.damage.iter().find_map(|damage| {
        let follows = damage.follows.as_ref()?;
        Some((follows.first_index?, follows.last_index?))
    });
    if let Some((first, last)) = following {
        if !etcd_2::is_one(directory) {
            return None;
        }
        repaired.discarded.push(say!("entries {first} to {last}: they follow the damage"));
    }
    let mut is_behind = false;
    for file in directory.files() {
        let damaged = place.as_ref().filter(|place| place.0 == file.path).map(|place| place.1);
        let broken = || file.at(format!("{}.broken", file.path));
        if let Some(offset) = damaged {
            repaired.done.push(say!(
                "truncated {} at offset {offset}; the original is kept as .broken",
                file.path
            ));
            repaired.files.push(broken());
            repaired.files.extend((offset > 0).then(|| file.until(offset)));
            is_behind = true;
        } else if is_behind && is_segment(directory, file) {
            repaired.discarded.push(say!("{}: it follows the damage", file.path));
            repaired.files.push(broken());
        } else if snap::name(file).is_some() && snap::read(file).is_err() {
            repaired.done.push(say!("renamed {} to .broken", file.path));
            repaired.files.push(broken());
        } else if verify::is_stray(file) {
            repaired.done.push(say!("left out {}", file.path));
        } else {
            repaired.files.push(file.clone());
        }
    }
    let torn = scan.damage.iter().filter(|damage| was_record(damage));
    repaired.discarded.extend(torn.map(|damage| {
        say!("{} at {}: {} ({})", damage.file, damage.offset, damage.record, damage.kind)
    }));
    Some(repaired)
}

fn is_segment(directory: &DataDir, file: &DataFile) -> bool {
    let name = file.path.strip_prefix(WAL_DIRECTORY);
    name.is_some_and(|name| directory.segment(name).is_some())
}

/// Accepts a copy from which a server starts without loss or damage, and adds what could not be checked in it.
fn if_clean(mut copy: Repaired, release: Release, is_patch_known: bool) -> Option<Repaired> {
    let directory = DataDir::from_files(copy.files.clone()).ok()?;
    let found = verify::verify(&directory, Some(release), is_patch_known);
    let is_clean = found.verdict == Verdict::Boots && found.is_clean();
    copy.warnings.extend(unchecked(found.not_checked));
    is_clean.then_some(copy)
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

/// The rebuild strategy, which recovers the state from all intact data.
fn rebuilt(
    directory: &DataDir,
    scan: &Scan,
    release: Release,
    is_patch_known: bool,
    bump_revision: i64,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let log = Contents::of(directory);
    let mut entries = raft_log::read(directory, scan, true);
    let identity = Identity::of_member(directory, &log, &entries);
    let is_lone = identity.as_ref().is_ok_and(|identity| identity.is_lone(&entries));
    if !is_lone {
        entries = raft_log::read(directory, scan, false);
    }
    let Some(base) = base(directory, &entries, release)? else {
        return without_foreign_log(directory, bump_revision, store);
    };
    let Base {
        store: base,
        applied: from,
        witness,
        mut done,
        mut discarded,
        not_checked,
        suspect,
        is_database_foreign,
        ..
    } = base;
    done.extend(base.compactions().last().map(|compaction| {
        let revision = compaction.revision();
        say!("finished an interrupted compaction: history up to revision {revision} is gone")
    }));
    if bump_revision != 0 && !is_lone && identity.is_ok() {
        return Err(RepairError::BumpOfOne);
    }
    // The hard state is not synced when only the commit index changes, so the database may know of more.
    let in_database = directory.backend().and_then(|backend| backend.consistent_index()).ok();
    let in_database =
        in_database.filter(|index| !is_database_foreign && entries.contains_key(index));
    let end = if is_lone { u64::MAX } else { scan.commit.max(in_database.unwrap_or(0)) };
    let following: Vec<raft::Entry> = consecutive(&entries, from).cloned().collect();
    let committed = until(&following, end);
    let state = match witness {
        Some(left) => {
            let witness = |key: &[u8]| left.get(Bucket::Key, key);
            State::witnessed(base, committed.iter().cloned(), &witness)?
        }
        None => State::booted(base, committed, Booting::of(release, is_patch_known))?,
    };
    done.extend(replaced_keys_kept(&state));
    let applied = state.applied_index();
    discarded.extend(lost_entries(&entries, applied, &following));
    let gone = known_of(directory, scan, applied, is_database_foreign);
    let mut warnings = unchecked(not_checked);
    warnings.extend(suspect.into_iter().chain(state.permission_warning()));
    let lacks_entries = gone.is_some();
    discarded.extend(gone);
    let damaged = scan.damage.iter().filter(|damage| was_record(damage));
    discarded.extend(damaged.filter_map(|damage| unread(damage, applied)));
    let tail: Vec<raft::Entry> =
        following.into_iter().filter(|entry| entry.index > applied).collect();
    let identity = match identity {
        Ok(identity) => identity.at(applied, &entries, tail),
        Err(reason) => {
            discarded.push(say!("the member's identity ({reason}): it starts a new cluster"));
            export::restored(directory, applied.max(1))
        }
    };
    let identity = if api_2::lacks_them(release) {
        discarded.extend(api_2::lost(directory));
        identity.without_v2_keys()
    } else {
        discarded.extend(identity.passed_over());
        identity
    };
    let last = state.store().revision();
    let range = Written { last, bumped: bumped(last, bump_revision)?, has_auth: true };
    let files =
        export::write(with_known_flaws(state), None, &identity, ExportAs::Directory, range, store)?;
    done.push(say!("wrote a new database, WAL and snapshot as of entry {applied}"));
    Ok(Repaired {
        files,
        served: None,
        done,
        discarded,
        warnings,
        is_one_of_several: false,
        lacks_entries,
    })
}

fn unchecked(not_checked: Vec<Phrase>) -> Vec<Phrase> {
    not_checked.into_iter().map(|what| say!("not checked: {what}")).collect()
}

/// Records the flaws that remain in the history, so that `verify` does not ask for another repair.
fn with_known_flaws(mut state: State) -> State {
    match sequence::known_flaws(state.clone().compacted().store()) {
        Some(flaws) => state.store_mut().backend_mut().put(Bucket::Meta, KNOWN_FLAWS, flaws),
        None => state.store_mut().backend_mut().delete(Bucket::Meta, KNOWN_FLAWS),
    }
    state
}

/// Reports the compactions that the repair runs itself because real etcd would lose keys in them.
fn replaced_keys_kept(state: &State) -> Vec<Phrase> {
    let due: Vec<i64> = state.store().compactions().map(Compaction::revision).collect();
    if due.is_empty() {
        return Vec::new();
    }
    let at_risk = replaced_keys::at_risk(state.store().backend(), due[0]).into_iter();
    at_risk
        .filter(|one| due.contains(&one.revision))
        .map(|one| say!("finished the compaction at revision {} and kept the keys replaced in that revision", one.revision))
        .collect()
}

fn lost_entries(
    entries: &Map<u64, raft::Entry>,
    applied: u64,
    following: &[raft::Entry],
) -> Option<Phrase> {
    let kept = following.last().map_or(applied, |entry| entry.index).max(applied);
    let mut gone = entries.range(kept.saturating_add(1)..).map(|(index, _)| index);
    let first = gone.next()?;
    Some(match gone.next_back() {
        Some(last) => say!("WAL entries {first} to {last}: earlier entries are missing"),
        None => say!("WAL entry {first}: earlier entries are missing"),
    })
}

/// Reports missing entries whose existence a commit index, a snapshot or the backend proves.
fn known_of(
    directory: &DataDir,
    scan: &Scan,
    applied: u64,
    is_database_foreign: bool,
) -> Option<Phrase> {
    let snapshots = snap::files(directory).filter_map(snap::name).map(|name| name.index);
    let backend = directory.backend().and_then(|backend| backend.consistent_index());
    let backend = backend.ok().filter(|_| !is_database_foreign);
    let last = snapshots.chain(backend).chain([scan.commit]).max()?;
    let message = || say!("entries {} to {last}: missing from the WAL", applied + 1);
    (last > applied).then(message)
}

/// Whether the damage affects a record, and is not just garbage after the end of the WAL. Bytes at the start of a sector
/// are the rest of a record that began in a zeroed sector.
fn was_record(damage: &DamageAt) -> bool {
    damage.kind != DamageKind::Garbage || damage.index.is_some() || damage.offset % 512 < 16
}

/// Describes an unreadable record, unless the state already includes its entry.
fn unread(damage: &DamageAt, applied: u64) -> Option<Phrase> {
    if damage.index.is_some_and(|index| index <= applied) {
        return None;
    }
    Some(say!("{} at {}: {} ({})", damage.file, damage.offset, damage.record, damage.kind))
}
