//! Several witnesses together: their order changes nothing, a true one raises no alarm, and a wrong one prevents a proof.

use etcd::mvcc::{Bucket, Row};
use etcd_datadir::{DataDir, DataFile, Witness};

use super::Random;
use super::history::Truth;
use super::proofs::{damaged, holds};
use crate::fixtures::{as_backup, listed, with_db_changed};
use crate::machine::directory;

/// Some of the other members, and up to two backups.
fn true_witnesses(truth: &Truth, random: &mut Random) -> Vec<Witness> {
    let backups = [0, truth.databases.len() - 1].map(|at| vec![as_backup(&truth.databases[at])]);
    let all = truth.others.iter().cloned().chain(backups).enumerate().filter(|_| !random.one_in(3));
    all.map(|(number, files)| (format!("true-{number}"), directory(files))).collect()
}

/// A backup or a member that shows no damage, and has another value in a row that no compaction removes.
fn wrong_witness(truth: &Truth, random: &mut Random) -> Option<Witness> {
    let [oldest, last] = [vec![truth.databases[0].clone()], truth.files.clone()]
        .map(|files| directory(files).state().unwrap().store().backend().bucket(Bucket::Key));
    let lasts = |(name, row): &&(bytes::Bytes, bytes::Bytes)| {
        let row = Row::read(row).unwrap();
        let mut later = truth
            .rows
            .range(name.clone()..)
            .skip(1)
            .take_while(|it| super::rules::main_of(it.0) <= truth.compacted);
        row.lease == 0
            && !row.value.is_empty()
            && !later.any(|it| Row::read(&it.1.row).unwrap().key == row.key)
    };
    let rows: Vec<_> = oldest.iter().filter(|it| last.contains(it)).filter(lasts).collect();
    let (_, row) = rows.get(random.below(rows.len().max(1)))?;
    let mask = random.pick(&[1, 3]);
    let edited =
        |files: Vec<DataFile>| with_db_changed(files, row, |bytes| bytes[row.len() - 1] ^= mask);
    let member = truth
        .others
        .last()
        .filter(|_| random.one_in(2))
        .map(|files| directory(edited(files.clone())));
    let is_source = |it: &DataDir| {
        let has_row =
            it.state().unwrap().store().backend().bucket(Bucket::Key).iter().any(|it| it.1 == row);
        it.verify(None).is_clean() && !has_row
    };
    let backup = || directory(vec![as_backup(&edited(vec![truth.databases[0].clone()])[0])]);
    Some((random.pick(&["false", "wrong"]).into(), member.filter(is_source).unwrap_or_else(backup)))
}

/// The last lines of `verify` and `repair`, and all that they report and write.
fn reports(input: &DataDir, witnesses: &[Witness]) -> (Vec<String>, impl PartialEq + use<>) {
    let mut found = input.verify(None);
    input.prove(&mut found, witnesses);
    let repaired = input.repair_with(witnesses, None, 0, Vec::new());
    let proofs = found.proof.iter().chain(repaired.iter().map(|it| &it.proof));
    let lines = proofs.map(|proof| proof.line().to_string()).collect();
    let written = repaired
        .map(|it| (listed(&directory(it.files.clone()), 0), files::NewFiles::from(it).notes()));
    (lines, (found, written))
}

fn input(truth: &Truth, is_damaged: bool, random: &mut Random) -> Option<DataDir> {
    DataDir::from_files(if is_damaged { damaged(truth, random) } else { truth.files.clone() }).ok()
}

#[test]
fn generated_witnesses_in_another_order_change_nothing() {
    super::check_histories(0..reference::by_tier(20, 300), |truth, _, random| {
        let input = input(truth, random.one_in(2), random)?;
        let mut witnesses = true_witnesses(truth, random);
        witnesses.extend(wrong_witness(truth, random).filter(|_| !random.one_in(3)));
        let before = reports(&input, &witnesses);
        (1..witnesses.len()).for_each(|end| witnesses.swap(end, random.below(end)));
        let after = reports(&input, &witnesses);
        Some(
            (before == after)
                .then_some(true)
                .ok_or_else(|| format!("{:?}, then {:?}", before.0, after.0)),
        )
    });
}

#[test]
fn generated_witnesses_give_no_proof_if_one_disagrees() {
    super::check_histories(0..reference::by_tier(20, 500), |truth, _, random| {
        let (is_damaged, mut witnesses) = (random.one_in(2), true_witnesses(truth, random));
        let (input, wrong) = (input(truth, is_damaged, random)?, wrong_witness(truth, random)?);
        // A damaged directory is no source, so it takes another witness to disagree.
        if is_damaged && witnesses.is_empty() {
            return None;
        }
        witnesses.push(wrong);
        let (lines, _) = reports(&input, &witnesses);
        let is_kept = || {
            input
                .repair_with(&witnesses, None, 0, Vec::new())
                .is_ok_and(|it| it.done.iter().all(|it| !it.contains("rebuilt")))
        };
        let is_confirmation =
            |line: &String| line.starts_with("Proved") || line.starts_with("Matches");
        let holds = !lines.iter().any(is_confirmation) && (is_damaged || is_kept());
        Some(holds.then_some(true).ok_or_else(|| format!("{lines:?}")))
    });
}

#[test]
fn generated_witnesses_that_are_only_older_or_newer_do_not_disagree() {
    super::check_histories(0..reference::by_tier(20, 500), |truth, _, random| {
        let (input, witnesses) = (directory(truth.files.clone()), true_witnesses(truth, random));
        let mut found = input.verify(None);
        input.prove(&mut found, &witnesses);
        let proof = found.proof.as_ref()?;
        let is_calm = found.is_clean()
            && !proof.line().text.contains("differ")
            && !proof.line().text.contains("wrong");
        Some(
            (is_calm && holds(proof, truth, &input))
                .then_some(true)
                .ok_or_else(|| format!("{found:?}")),
        )
    });
}
