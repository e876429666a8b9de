//! A server that starts across a gap writes a valid snapshot of a wrong tree, which no command may prove.

use files::report::Proof;
use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng as _;
use zookeeper::database::Files;
use zookeeper::snapshot::{SnapshotWriter, ZxidDigest};
use zookeeper_datadir::{DataDir, Witness};

use super::evidence::{is_log, is_snapshot, zxid};
use super::history::History;
use super::rules::Started;
use super::{Dice, Folder, data_files};
use crate::corpus::unpack;

/// Loses a log in the middle and all later snapshots, and adds the snapshot of the next startup.
fn restarted(mut folder: Folder, dice: &mut Dice) -> Option<Folder> {
    let mut logs: Vec<String> = folder.keys().filter(|path| is_log(path)).cloned().collect();
    logs.sort_by_key(|path| zxid(path));
    let lost = dice.pick(logs.get(1..logs.len().checked_sub(1)?)?)?;
    folder.retain(|path, _| path != lost && !(is_snapshot(path) && zxid(path) >= zxid(lost)));
    let database = Files::of(&data_files(&folder)).restore().ok()?.database;
    let (mut writer, mut bytes) = SnapshotWriter::begin(&database.sessions, &database.tree);
    while let Some(nodes) = writer.nodes(&database.tree, 1 << 20) {
        bytes.extend(nodes);
    }
    let digest = ZxidDigest { zxid: database.last_processed, digest: database.tree.digest() };
    bytes.extend(writer.finish(Some(digest), None));
    folder.insert(format!("version-2/snapshot.{:x}", database.last_processed.0), bytes);
    Some(folder)
}

fn verdict(directory: &DataDir, witnesses: &[Witness]) -> Proof {
    let mut found = directory.verify(None);
    directory.prove(&mut found, witnesses);
    found.proof.unwrap()
}

/// The verdicts of `verify` and `repair`, and of `verify` on the output of `repair` and `export`.
fn verdicts(directory: &DataDir) -> [Proof; 4] {
    let (repaired, exported) = (directory.repair(None).unwrap(), directory.export(None).unwrap());
    let of = |files| verdict(&DataDir::from_files(files).unwrap(), &[]);
    [verdict(directory, &[]), repaired.proof, of(repaired.files), of(exported.files)]
}

#[test]
fn generated_restarts_across_a_gap_give_no_false_proof() {
    let (seeds, mut wrong) = (reference::range("SEEDS", 0..reference::by_tier(60, 1500)), 0);
    for seed in seeds.clone() {
        let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
        let history = History::generate(&mut dice);
        let Some(folder) = restarted(history.folder.clone(), &mut dice) else { continue };
        let started = Started::from(&data_files(&folder)).unwrap();
        if history.trees.get(&started.last) != Some(&started.nodes) {
            wrong += 1;
            let proofs = verdicts(&DataDir::from_files(data_files(&folder)).unwrap());
            assert!(
                !proofs.iter().any(Proof::is_proved),
                "seed {seed}: {:?} {proofs:?}",
                folder.keys()
            );
        }
    }
    assert!(wrong >= seeds.count() / 10, "only {wrong} trees are wrong");
}

#[reference::test]
fn a_real_restart_does_not_hide_a_gap() {
    let Some(archive) = reference::data("reports7/zookeeper-gap.tar.gz") else { return };
    let mut files = unpack(&archive);
    files.retain(|file| file.path.contains("after-restart"));
    let proofs = verdicts(&DataDir::from_files(files).unwrap());
    assert!(!proofs.iter().any(Proof::is_proved), "{proofs:?}");
    assert!(proofs[0].line().text.contains("between 0x59 and 0x80"), "{proofs:?}");
}

/// Without its logs, the wrong tree shows no damage.
#[test]
fn generated_witnesses_that_disagree_prevent_a_proof_in_any_order() {
    let mut disputes = 0;
    for seed in 0..reference::by_tier(30, 300) {
        let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
        let history = History::generate(&mut dice);
        let Some(mut wrong) = restarted(history.folder.clone(), &mut dice) else { continue };
        wrong.retain(|path, _| *path == format!("version-2/snapshot.{:x}", history.last.0));
        let open = |folder: &Folder| DataDir::from_files(data_files(folder)).unwrap();
        let differs = |it: Started| it.nodes != history.trees[&history.last];
        let own = open(&history.folder);
        if wrong.is_empty()
            || !Started::from(&data_files(&wrong)).is_some_and(differs)
            || !verdict(&own, &[]).is_proved()
        {
            continue;
        }
        let mut witnesses =
            [("right".into(), open(&history.folder)), ("wrong".into(), open(&wrong))];
        let proof = verdict(&own, &witnesses);
        assert!(
            proof.line().to_string().starts_with("Not proved: wrong has another tree"),
            "seed {seed}: {proof:?}"
        );
        witnesses.reverse();
        assert_eq!(verdict(&own, &witnesses), proof, "seed {seed}");
        disputes += 1;
    }
    assert!(disputes > 2, "only {disputes} witnesses disagree");
}
