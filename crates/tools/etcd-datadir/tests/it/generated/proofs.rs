//! The one rule of verdicts, for all kinds of damage together: a proved result equals the truth at its entry.
//!
//! So does a result that a witness confirms, because no generated witness shares the directory's damage.

use std::collections::BTreeMap;

use bytes::Bytes;
use etcd::mvcc::Bucket;
use etcd_datadir::{DataDir, DataFile, Repaired, Witness};
use files::report::{Proof, Status, Through};

use super::damage::{self, Damage, stored_rows};
use super::history::Truth;
use super::lost_writes::{self, Loss, true_keys};
use super::rules::main_of;
use super::tally::{Outcome, Tally};
use super::{CASES_PER_HISTORY, Choose, Random};
use crate::fixtures::{DB, WAL, as_backup, listed};
use crate::machine::directory;
use crate::verdicts::assert_matches;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    None,
    Backup,
    Members,
    DamagedMember,
    /// A cluster with the same IDs and another history.
    Foreign,
}

/// Applies up to three kinds of damage.
pub(super) fn damaged(truth: &Truth, random: &mut Random) -> Vec<DataFile> {
    let loss = random.pick(&[Loss::OneCommit, Loss::SeveralCommits]);
    let old = random.one_in(3).then(|| lost_writes::damaged(truth, loss, random)).flatten();
    let count = random.pick(&[1, 1, 2]) - usize::from(old.is_some());
    with_faults(old.unwrap_or_else(|| truth.files.clone()), &truth.files, count, random)
}

fn with_faults(
    mut files: Vec<DataFile>,
    intact: &[DataFile],
    count: usize,
    random: &mut Random,
) -> Vec<DataFile> {
    let rare: [Choose; 5] = [
        damage::in_meta,
        damage::in_count,
        damage::in_last_row,
        damage::in_wal_start,
        damage::in_root,
    ];
    let rows = stored_rows(intact);
    for _ in 0..count {
        let choose = if random.one_in(3) { random.pick(&rare) } else { damage::choose };
        for one in choose(random, intact, &rows) {
            one.apply(&mut files);
        }
    }
    files
}

fn witnesses(
    evidence: Evidence,
    truth: &Truth,
    foreign: &Truth,
    random: &mut Random,
) -> Vec<Witness> {
    let backup = |truth: &Truth| vec![as_backup(&truth.databases[0])];
    let files = match evidence {
        Evidence::None => Vec::new(),
        Evidence::Backup => vec![backup(truth)],
        Evidence::Members => truth.others[random.below(2)..].to_vec(),
        Evidence::DamagedMember => {
            vec![with_faults(truth.others[0].clone(), &truth.others[0], 1, random)]
        }
        Evidence::Foreign => foreign.others.iter().cloned().chain([backup(foreign)]).collect(),
    };
    files
        .into_iter()
        .filter_map(|files| Some(("witness".into(), DataDir::from_files(files).ok()?)))
        .collect()
}

/// Whether a directory has the keys, the history and the leases that the leader had after an entry.
fn is_true(truth: &Truth, result: &DataDir, index: u64) -> bool {
    let state = result.state().unwrap();
    let store = state.store();
    let written = || truth.rows.iter().filter(|(_, written)| written.index <= index);
    let revision = written().next_back().map_or(1, |(name, _)| main_of(name));
    let is_kept = |(name, _): &(Bytes, Bytes)| main_of(name) > store.compact_revision();
    let history = written().map(|(name, written)| (name.clone(), written.row.clone()));
    let leases = truth.leases.range(..=index).next_back().map_or(&[][..], |(_, leases)| leases);
    store.revision() == revision
        && store.compact_revision() <= truth.compacted
        && true_keys(truth, revision).into_values().eq(listed(result, 0))
        && store
            .backend()
            .bucket(Bucket::Key)
            .into_iter()
            .filter(is_kept)
            .eq(history.filter(is_kept))
        && store.backend().bucket(Bucket::Lease) == leases
}

pub(super) fn holds(proof: &Proof, truth: &Truth, result: &DataDir) -> bool {
    if let Status::Proved { through: Through::Entry(index), .. } = proof.status {
        return is_true(truth, result, index);
    }
    !proof.is_confirmed() || is_true(truth, result, result.state().unwrap().applied_index())
}

fn has_first_entry(directory: &DataDir) -> bool {
    directory.files().iter().any(|file| file.path == WAL)
}

/// Returns the verdict of a repair and whether it is exact, or a false proof.
fn outcome(
    truth: &Truth,
    input: &DataDir,
    witnesses: &[Witness],
) -> Result<(&'static str, bool), String> {
    let mut found = input.verify(None);
    input.prove(&mut found, witnesses);
    if !holds(found.proof.as_ref().unwrap(), truth, input) {
        return Err(format!("verify: {found:?}"));
    }
    let Ok(repaired) = input.repair_with(witnesses, None, 0, Vec::new()) else {
        return Ok(("refused", false));
    };
    for line in found.proof.iter().chain([&repaired.proof]).map(Proof::line) {
        assert!(line.text.split(". ").count() <= 2, "{line}");
    }
    let result = directory(repaired.files);
    // The result must not prove itself, or be proved by the member that it was copied from.
    let mut again = result.verify(None);
    result.prove(&mut again, witnesses);
    if !holds(again.proof.as_ref().unwrap(), truth, &result) {
        return Err(format!("verify after repair: {again:?}"));
    }
    if !holds(&repaired.proof, truth, &result) {
        return Err(format!("repair: {:?} {:?}", repaired.proof, repaired.done));
    }
    let mut logs = witnesses.iter().map(|it| &it.1).chain([input]);
    if repaired.proof.is_proved() && !logs.any(has_first_entry) {
        return Err(format!("proved without a complete WAL: {:?}", repaired.proof));
    }
    let verdict = match repaired.proof.status {
        Status::Proved { .. } => "proved",
        Status::Lost { .. } => "lost",
        Status::Unproved { .. } if repaired.proof.is_confirmed() => "matches",
        Status::Unproved { .. } => "not proved",
    };
    let intact = directory(truth.files.clone()).state().unwrap().applied_index();
    Ok((verdict, is_true(truth, &result, intact.max(result.state().unwrap().applied_index()))))
}

/// Applies the rule to a directory without witnesses.
pub(super) fn check_alone(truth: &Truth, files: Vec<DataFile>) -> Outcome {
    super::keep(&files);
    outcome(truth, &directory(files), &[]).map(|(_, is_exact)| is_exact)
}

/// With `--nocapture`, it prints the table in the reference.
#[test]
fn generated_proofs_equal_the_truth_at_their_entry() {
    check(reference::range("SEEDS", 0..reference::by_tier(60, 2000))).assert_exact(91, 86);
}

#[test]
fn generated_proofs_reject_the_files_of_a_cluster_with_almost_the_same_writes() {
    for seed in [100_966, 219_959, 402_163, 402_169, 405_721, 406_079, 411_078, 415_516, 508_400] {
        check(seed..seed + 1);
    }
}

#[test]
fn generated_proofs_do_not_count_a_copy_of_a_member_as_a_second_member() {
    let is_purged = |files: &Vec<DataFile>| {
        directory(files.clone()).inspect().wal.unwrap().first_index > Some(1)
    };
    let truth = (0..100)
        .map(Truth::new)
        .find(|it| {
            it.others.iter().chain([&it.files]).filter(|files| is_purged(files)).count() == 3
        })
        .unwrap();
    let others: Vec<Witness> =
        truth.others.iter().map(|files| ("other".into(), directory(files.clone()))).collect();
    let input = directory(truth.files.into_iter().filter(|file| file.path != DB).collect());
    let copy = directory(input.repair_with(&others[..1], None, 0, Vec::new()).unwrap().files);
    let verdict = |witnesses| {
        copy.repair_with(witnesses, None, 0, Vec::new()).unwrap().proof.line().to_string()
    };
    assert!(verdict(&others[..1]).starts_with("Not proved: it comes from a repair"));
    assert_matches(&input.repair_with(&others, None, 0, Vec::new()).unwrap().proof, &["other"]);
}

#[test]
fn generated_proofs_reject_a_member_that_has_lost_its_consistent_index() {
    check(603_353..603_354);
}

#[test]
fn generated_proofs_reject_a_member_whose_database_is_ahead_of_its_consistent_index() {
    check(706_892..706_893);
}

#[test]
fn generated_proofs_reject_a_backup_that_reaches_further_than_the_complete_wal() {
    check(808_536..808_537);
}

fn check(seeds: std::ops::Range<u64>) -> Tally {
    let (mut table, mut outcomes) = (BTreeMap::new(), Vec::new());
    let first = seeds.start / CASES_PER_HISTORY;
    let mut foreign = Truth::new(first.wrapping_sub(1));
    for history in first..seeds.end.div_ceil(CASES_PER_HISTORY) {
        let truth = Truth::new(history);
        let kinds = [
            Evidence::None,
            Evidence::None,
            Evidence::Backup,
            Evidence::Foreign,
            Evidence::Members,
            Evidence::DamagedMember,
        ];
        for seed in seeds.clone().filter(|seed| seed / CASES_PER_HISTORY == history) {
            let random = &mut Random::new(!seed);
            let Ok(input) = DataDir::from_files(damaged(&truth, random)) else { continue };
            super::keep(input.files());
            let evidence = random.pick(&kinds[..4 + truth.others.len()]);
            let outcome = outcome(&truth, &input, &witnesses(evidence, &truth, &foreign, random));
            *table.entry((evidence, outcome.clone().ok())).or_insert(0) += 1;
            let failure = |wrong| format!("seed {seed}, {evidence:?}: {wrong}\n  {:?}", truth.plan);
            outcomes.push(outcome.map(|(_, is_exact)| is_exact).map_err(failure));
        }
        foreign = truth;
    }
    println!("{table:?}");
    Tally::of(outcomes)
}

/// Keeps the checker useful. The damage only destroys rows, because a changed row that stays valid can contradict the WAL.
#[test]
fn generated_proofs_follow_from_a_complete_wal_and_matches_from_a_fitting_backup() {
    super::check_histories(0..reference::by_tier(60, 1000), |truth, _, random| {
        let first = directory(truth.files.clone()).inspect().wal?.first_index?;
        let backup = directory(vec![as_backup(&truth.databases[0])]);
        let state = backup.state().ok()?;
        // Without a database, only a put that both have ties the backup to the WAL.
        let mut puts = listed(&backup, 0)
            .into_iter()
            .filter(|it| it.mod_revision >= state.store().compact_revision());
        let fits = puts.any(|put| {
            truth
                .rows
                .iter()
                .any(|(name, it)| main_of(name) == put.mod_revision && it.index >= first)
        });
        let start = if first == 1 { 0 } else { state.applied_index() };
        let witnesses =
            if first == 1 { Vec::new() } else { fits.then_some(vec![("backup".into(), backup)])? };
        let (mut files, page) = (truth.files.clone(), random.below(12) * 4096);
        let change = match random.below(4) {
            0 => damage::Change::Remove,
            1 => damage::Change::Truncate(page),
            _ => damage::Change::Fill(page..page + 4096, 0),
        };
        Damage { path: DB.into(), change: change.clone() }.apply(&mut files);
        let is_right = |it: &Repaired| {
            let result = directory(it.files.clone());
            let is_exact = is_true(truth, &result, result.state().unwrap().applied_index());
            is_exact
                && holds(&it.proof, truth, &result)
                && (it.proof.is_confirmed() || truth.needs_database > start)
                && it.proof.is_proved() == (first == 1 && it.proof.is_confirmed())
        };
        Some(match directory(files).repair_with(&witnesses, None, 0, Vec::new()) {
            Ok(it) if is_right(&it) => Ok(true),
            other => Err(format!("{change:?}: {:?}", other.map(|it| (it.proof, it.warnings)))),
        })
    });
}
