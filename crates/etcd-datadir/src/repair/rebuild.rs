//! The rebuild strategy, which writes new files from all intact data in the database and the WAL.

use std::collections::BTreeSet;

use bytes::Bytes;
use phrase::{Phrase, say};

use super::database_only::without_foreign_log;
use super::raft_log::{self, RaftLog};
use super::recovered_store::{Base, base, consecutive};
use super::{RepairError, Repaired, unchecked, was_record, with_known_flaws};
use crate::export::{self, Identity, Written, bumped};
use crate::matching::two_histories::ChosenHistory;
use crate::read::request::v3_request;
use crate::read::snap;
use crate::read::wal::{Contents, until};
use crate::read::writes::{Write, Writes, named};
use crate::state::replaced_keys;
use crate::state::replay::Booting;
use crate::verify::{Scan, api_2};
use crate::{DamageAt, DamageKind, DataDir, ExportAs, Release, State};
use bolt::PageStore;
use etcd::mvcc::{Backend as _, Bucket, Compaction};

/// Recovers the state, and writes it with all members. If the database was `rolled_back`, that is the last entry that
/// it showed to be committed.
pub(super) fn rebuilt(
    directory: &DataDir,
    scan: &Scan,
    rolled_back: Option<u64>,
    release: Release,
    is_patch_known: bool,
    bump_revision: i64,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let (entries, identity, is_lone) = read_log(directory, scan);
    let Some(base) = base(directory, &entries, release, rolled_back.is_some())? else {
        return without_foreign_log(directory, bump_revision, store);
    };
    let Base {
        store: base,
        applied: from,
        committed: in_pages,
        lacks_rows,
        unrepaired,
        witness,
        mut done,
        mut discarded,
        not_checked,
        suspect,
        is_database_foreign,
        ..
    } = base;
    done.extend(base.compactions().last().map(|last| export::finished(last.revision())));
    if bump_revision != 0 && !is_lone && identity.is_ok() {
        return Err(RepairError::BumpOfOne);
    }
    let in_database =
        if is_database_foreign { 0 } else { applied_by_database(directory, &entries) };
    // The hard state is not synced when only the commit index changes, so the database may know of more.
    let end = if is_lone {
        u64::MAX
    } else {
        scan.commit.max(in_database).max(in_pages).max(rolled_back.unwrap_or(0))
    };
    let following: Vec<raft::Entry> = consecutive(&entries, from).cloned().collect();
    let committed = until(&following, end);
    let is_incomplete = lacks_rows || !unrepaired.is_empty() || !suspect.is_empty();
    let doubtful = doubtful_writes(committed, base.revision()).filter(|_| is_incomplete);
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
    let mut warnings = [unrepaired, unchecked(not_checked)].concat();
    warnings
        .extend(suspect.warning().into_iter().chain(doubtful).chain(state.permission_warnings()));
    let early_end = early_end(&entries, scan, applied);
    let lacks_entries = gone.is_some() || early_end.is_some();
    warnings.extend(early_end);
    discarded.extend(gone);
    let damaged = scan.damage.iter().filter(|damage| was_record(damage));
    discarded.extend(damaged.filter_map(|damage| unread(damage, applied)));
    let tail: Vec<raft::Entry> =
        following.into_iter().filter(|entry| entry.index > applied).collect();
    let identity = identity.map(|identity| identity.at(applied, &entries, tail));
    // A member that is still joining knows no voter either, but it has no keys.
    let has_keys = state.store().revision() > 1;
    let identity = match identity.and_then(|it| if has_keys { it.with_voters() } else { Ok(it) }) {
        Ok(identity) => identity,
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
    let files = export::write(
        with_known_flaws(state, lacks_rows),
        None,
        &identity,
        ExportAs::Directory,
        range,
        store,
    )?;
    done.push(say!("wrote a new database, WAL and snapshot as of entry {applied}"));
    Ok(Repaired {
        files,
        done,
        discarded,
        warnings,
        lacks_entries,
        chosen_history: is_database_foreign.then_some(ChosenHistory::Log),
        ..Repaired::default()
    })
}

/// Returns the entries, the member's identity before them, and whether it is the only voter after them.
pub(super) fn read_log(
    directory: &DataDir,
    scan: &Scan,
) -> (RaftLog, Result<Identity, Phrase>, bool) {
    let all = raft_log::read(directory, scan, true);
    let identity = Identity::of_member(directory, &Contents::of(directory), &all);
    let is_lone = identity.as_ref().is_ok_and(|identity| identity.is_lone(&all));
    let entries = if is_lone { all } else { raft_log::read(directory, scan, false) };
    (entries, identity, is_lone)
}

/// The consistent index if the WAL has that entry, and otherwise 0.
fn applied_by_database(directory: &DataDir, entries: &RaftLog) -> u64 {
    let index = directory.backend().and_then(|backend| backend.consistent_index());
    index.ok().filter(|index| entries.contains_key(index)).unwrap_or(0)
}

/// Warns if the WAL ends before the database.
fn early_end(entries: &RaftLog, scan: &Scan, applied: u64) -> Option<Phrase> {
    let last = entries.keys().next_back().copied().unwrap_or(0).max(scan.commit);
    (last < applied).then(|| export::early_end(applied))
}

/// Names the keys of the entries that are applied to an incomplete store at `revision`. Their comparisons may fail or
/// succeed where they did not before.
fn doubtful_writes(entries: &[raft::Entry], revision: i64) -> Option<Phrase> {
    let writes = entries.iter().filter_map(|entry| Some(Writes::of(*v3_request(entry)?)));
    let keys: BTreeSet<Bytes> = writes
        .flat_map(|writes| writes.all().iter().map(Write::first_key).collect::<Vec<_>>())
        .collect();
    (!keys.is_empty()).then(|| {
        say!(
            "the WAL was applied to an incomplete database, so revisions {} and later may differ from what clients \
             saw. They write to {}",
            revision + 1,
            named(&keys.iter().collect::<Vec<_>>())
        )
    })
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

fn lost_entries(entries: &RaftLog, applied: u64, following: &[raft::Entry]) -> Option<Phrase> {
    let kept = following.last().map_or(applied, |entry| entry.index).max(applied);
    let mut gone = entries.range(kept.saturating_add(1)..).map(|(index, _)| index);
    let first = gone.next()?;
    Some(match gone.next_back() {
        Some(last) => say!("WAL entries {first} to {last}: earlier entries are missing"),
        None => say!("WAL entry {first}: earlier entries are missing"),
    })
}

/// Reports missing entries whose existence a commit index, a snapshot, the backend or a segment's name proves.
fn known_of(
    directory: &DataDir,
    scan: &Scan,
    applied: u64,
    is_database_foreign: bool,
) -> Option<Phrase> {
    let snapshots = snap::files(directory).filter_map(snap::name).map(|name| name.index);
    let backend = directory.backend().and_then(|backend| backend.consistent_index());
    let backend = backend.ok().filter(|_| !is_database_foreign);
    let breaks = scan.damage.iter().filter(|damage| damage.kind == DamageKind::Chain);
    let names = breaks.filter_map(|damage| directory.segment(damage.file.rsplit('/').next()?));
    let before_segments = names.map(|segment| segment.name.first_index.saturating_sub(1));
    let last = snapshots.chain(backend).chain(before_segments).chain([scan.commit]).max()?;
    let message = || say!("entries {} to {last}: missing from the WAL", applied + 1);
    (last > applied).then(message)
}

/// Describes an unreadable record, unless the state already includes its entry. A broken checksum chain is not a record.
fn unread(damage: &DamageAt, applied: u64) -> Option<Phrase> {
    if damage.kind == DamageKind::Chain || damage.index.is_some_and(|index| index <= applied) {
        return None;
    }
    Some(say!("{} at {}: {} ({})", damage.file, damage.offset, damage.record, damage.kind))
}
