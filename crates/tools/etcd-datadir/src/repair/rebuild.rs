//! The rebuild strategy, which writes new files from all intact data in the database and the WAL.

use phrase::{Phrase, say};

use super::database_only::without_foreign_log;
use super::proposal::Proposal;
use super::raft_log::{self, RaftLog};
use super::recovered_store::{base, consecutive};
use super::{LOST_ENTRIES, RepairError, Repaired, Target, was_record, with_verdict};
use crate::choice::Condition;
use crate::export::{self, Identity, Written, bumped};
use crate::proof::Checker;
use crate::read::snap;
use crate::read::wal::Contents;
use crate::state::replay::Booting;
use crate::verify::{self, Scan, api_2};
use crate::{DamageAt, DamageKind, DataDir, ExportAs};
use bolt::PageStore;

/// Recovers the state, and writes it with all members. If the database was `rolled_back`, that is the last entry that
/// it showed to be committed.
pub(super) fn rebuilt(
    (directory, scan): (&DataDir, &Scan),
    rolled_back: Option<u64>,
    checker: &Checker<'_>,
    target @ Target { release, is_patch_known, bump_revision, marks_unproved }: Target,
    store: impl PageStore + 'static,
) -> Result<Repaired, RepairError> {
    let (entries, identity, is_lone) = read_log(directory, scan);
    let inferred =
        base(directory, &entries, release, rolled_back.is_some()).transpose().map(|base| {
            let base = base?;
            // The hard state is not synced when only the commit index changes, so the database may know of more.
            let in_database =
                if base.is_database_foreign { 0 } else { applied_by_database(directory, &entries) };
            let end = if is_lone {
                u64::MAX
            } else {
                scan.commit.max(in_database).max(rolled_back.unwrap_or(0))
            };
            Proposal::inferred(base, &entries, end, Booting::of(release, is_patch_known))
        });
    let proposal = match inferred {
        Some(Ok(inferred)) => Some(Ok(inferred.checked(checker))),
        failed => checker
            .best(Condition::Incomplete)
            .map(|source| Ok(Proposal::of_source(checker, source, None)))
            .or(failed),
    };
    let Some(Proposal { state, lacks_rows, was_damaged, donor, report, .. }) =
        proposal.transpose()?
    else {
        return without_foreign_log(directory, target, store);
    };
    if bump_revision != 0 && !is_lone && identity.is_ok() {
        return Err(RepairError::BumpOfOne);
    }
    let (applied, mut report) = (state.applied_index(), report);
    let tail: Vec<raft::Entry> = consecutive(&entries, applied).cloned().collect();
    // The only voter also applies these entries. The checker leaves them out only if its backup lists other voters.
    if is_lone && !tail.is_empty() && report.proof.is_confirmed() {
        report.proof =
            crate::verdict::doubtful(&say!("nothing confirms the entries after {applied}"));
    }
    let donor = donor.filter(|donor| !donor.segments().is_empty());
    let early_end = early_end(&entries, scan, applied);
    let kept = tail.last().map_or(applied, |entry| entry.index);
    let gone = known_of(directory, scan, kept, report.chosen_history.is_some());
    report.lacks_entries = gone.is_some() || (early_end.is_some() && donor.is_none());
    report.warnings.extend(early_end.filter(|_| donor.is_none()));
    for loss in lost_entries(&entries, applied, &tail).into_iter().chain(gone) {
        report.discarded.push(loss);
        report.loss = Some(LOST_ENTRIES.into());
    }
    let damaged = scan.damage.iter().filter(|damage| was_record(damage));
    report.discarded.extend(damaged.filter_map(|damage| unread(damage, applied)));
    let identity = identity.and_then(|own| {
        let Some(donor) = donor else { return Ok(own.at(applied, &entries, tail)) };
        let (mut log, other, _) = read_log(donor, &verify::scan(donor.segments()));
        log.extend(entries.range(..=scan.commit).map(|(index, entry)| (*index, entry.clone())));
        let continues = log.get(&applied) == entries.get(&applied);
        Ok(own.caught_up(other?.at(applied, &log, if continues { tail } else { Vec::new() })))
    });
    // A member that is still joining knows no voter either, but it has no keys.
    let has_keys = state.store().revision() > 1;
    let identity = match identity.and_then(|it| if has_keys { it.with_voters() } else { Ok(it) }) {
        Ok(identity) => identity,
        Err(reason) => {
            report
                .discarded
                .push(say!("the member's identity ({reason}): it starts a new cluster"));
            export::restored(directory, applied.max(1))
        }
    };
    let listed = report.discarded.len();
    let identity = if api_2::lacks_them(release) {
        report.discarded.extend(api_2::lost(directory));
        identity.without_v2_keys()
    } else {
        report.discarded.extend(identity.passed_over());
        identity
    };
    if report.discarded.len() > listed {
        report.loss.get_or_insert_with(|| say!("v2 keys are missing"));
    }
    let last = state.store().revision();
    let range = Written { last, bumped: bumped(last, bump_revision)?, has_auth: true };
    let files = export::write(
        with_verdict(state, &report.proof, lacks_rows, was_damaged && marks_unproved),
        None,
        &identity,
        ExportAs::Directory,
        range,
        store,
    )?;
    report.done.push(say!("wrote a new database, WAL and snapshot as of entry {applied}"));
    Ok(Repaired { files, ..report })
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
    kept: u64,
    is_database_foreign: bool,
) -> Option<Phrase> {
    let snapshots = snap::files(directory).filter_map(snap::name).map(|name| name.index);
    let backend = directory.backend().and_then(|backend| backend.consistent_index());
    let backend = backend.ok().filter(|_| !is_database_foreign);
    let breaks = scan.damage.iter().filter(|damage| damage.kind == DamageKind::Chain);
    let names = breaks.filter_map(|damage| directory.segment(damage.file.rsplit('/').next()?));
    let before_segments = names.map(|segment| segment.name.first_index.saturating_sub(1));
    let last = snapshots.chain(backend).chain(before_segments).chain([scan.commit]).max()?;
    let message = || say!("entries {} to {last}: missing from the WAL", kept + 1);
    (last > kept).then(message)
}

/// Describes an unreadable record, unless the state already includes its entry. A broken checksum chain is not a record.
fn unread(damage: &DamageAt, applied: u64) -> Option<Phrase> {
    if damage.kind == DamageKind::Chain || damage.index.is_some_and(|index| index <= applied) {
        return None;
    }
    Some(say!("{} at {}: {} ({})", damage.file, damage.offset, damage.record, damage.kind))
}
