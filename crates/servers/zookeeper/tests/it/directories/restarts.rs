//! A server that starts across a gap writes a valid snapshot of a wrong tree, which no command may prove. It is not
//! even intact while the logs show the gap.

use chacha20::ChaCha8Rng;
use files::report::{Basis, DamageKind, Proof, Status};
use rand_core::SeedableRng as _;
use zookeeper::Acl;
use zookeeper::database::{Database, Files};
use zookeeper::snapshot::{SnapshotWriter, ZxidDigest};
use zookeeper::tree::Loader;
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
    Some(with_snapshot(folder, &database))
}

fn with_snapshot(mut folder: Folder, database: &Database) -> Folder {
    let (mut writer, mut bytes) = SnapshotWriter::begin(&database.sessions, &database.tree);
    while let Some(nodes) = writer.nodes(&database.tree, 1 << 20) {
        bytes.extend(nodes);
    }
    let digest = ZxidDigest { zxid: database.last_processed, digest: database.tree.digest() };
    bytes.extend(writer.finish(Some(digest), None));
    folder.insert(format!("version-2/snapshot.{:x}", database.last_processed.0), bytes);
    folder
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
                !proofs.iter().any(Proof::is_confirmed),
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
    assert!(!proofs.iter().any(Proof::is_confirmed), "{proofs:?}");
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
            || !verdict(&own, &[]).is_confirmed()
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

#[reference::test]
fn a_real_snapshot_that_contradicts_a_logged_digest_is_damage() {
    let Some(archive) = reference::data("reports8/zookeeper-partial.tar.gz") else { return };
    let directory = DataDir::from_files(unpack(&archive)).unwrap();
    let found = directory.verify(None);
    let damage: Vec<_> = found.damage.iter().map(|it| (it.kind, &*it.file)).collect();
    assert_eq!(damage, [(DamageKind::Digest, "version-2/snapshot.87")]);
    assert!(!found.is_clean() && found.advice.is_some(), "{found:?}");
    assert!(!verdicts(&directory).iter().any(Proof::is_confirmed));
}

/// The snapshot of a wrong tree has a valid checksum, and no log is left to show the gap.
#[test]
fn generated_snapshots_without_their_logs_are_intact_and_never_proved() {
    let mut cases = 0;
    for seed in 0..reference::by_tier(30, 300) {
        let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
        let history = History::generate(&mut dice);
        let Some(mut folder) = restarted(history.folder.clone(), &mut dice) else { continue };
        let newest = format!("version-2/snapshot.{:x}", history.last.0);
        folder.retain(|path, _| *path == newest || !(is_log(path) || is_snapshot(path)));
        let Ok(directory) = DataDir::from_files(data_files(&folder)) else { continue };
        if !folder.contains_key(&newest) || !directory.verify(None).is_clean() {
            continue;
        }
        cases += 1;
        let alone = verdict(&directory, &[]);
        assert!(!alone.is_proved(), "seed {seed}: {alone:?}");
        assert!(alone.line().to_string().starts_with("Intact since it was saved."), "{alone:?}");
        let with_copy = verdict(&directory, &[("copy".into(), directory.clone())]);
        assert!(!with_copy.is_proved(), "seed {seed}: {with_copy:?}");
        assert!(with_copy.line().to_string().starts_with("Matches copy."), "{with_copy:?}");
    }
    assert!(cases > 2, "only {cases} snapshots");
}

/// Directories with a complete log, each with its state.
fn proved() -> Vec<(Folder, Database)> {
    let generated = |seed| History::generate(&mut Dice(ChaCha8Rng::seed_from_u64(seed))).folder;
    let restored = |folder: Folder| {
        let database = Files::of(&data_files(&folder)).restore().unwrap().database;
        (folder, database)
    };
    let folders = (0..12).map(generated).filter(|it| verdict(&opened(it), &[]).is_proved());
    let all: Vec<_> = folders.map(restored).collect();
    assert!(all.len() > 2, "only {} directories are proved", all.len());
    all
}

fn opened(folder: &Folder) -> DataDir {
    DataDir::from_files(data_files(folder)).unwrap()
}

fn without_logs(mut folder: Folder) -> Folder {
    folder.retain(|path, _| !is_log(path));
    folder
}

#[test]
fn the_complete_log_of_another_member_proves_a_snapshot() {
    for (folder, database) in proved() {
        let own = opened(&without_logs(with_snapshot(folder.clone(), &database)));
        let proof = verdict(&own, &[("other".into(), opened(&folder))]);
        assert!(matches!(proof.status, Status::Proved { by: Basis::Member, .. }), "{proof:?}");
        assert_eq!(proof.matches, ["other"]);
    }
}

#[test]
fn a_snapshot_with_another_session_is_not_proved_and_does_not_match() {
    for (folder, mut database) in proved() {
        database.sessions.insert(77, 4000);
        let own = opened(&with_snapshot(folder.clone(), &database));
        assert!(!verdict(&own, &[]).is_proved());
        let proof = verdict(&own, &[("other".into(), opened(&folder))]);
        assert!(proof.is_disputed() && proof.matches.is_empty(), "{proof:?}");
    }
}

/// No digest covers the contents of an ACL.
#[test]
fn a_snapshot_with_another_acl_than_the_complete_log_is_disputed() {
    for (folder, database) in proved() {
        let mut loader = Loader::default();
        for (id, list) in database.tree.acls() {
            loader.acl(id, list.iter().map(|it| Acl { perms: Acl::READ, ..it.clone() }).collect());
        }
        for (path, node) in database.tree.nodes() {
            loader.node(path.into(), node.clone()).unwrap();
        }
        let own = opened(&with_snapshot(folder, &Database { tree: loader.finish(), ..database }));
        let mut found = own.verify(None);
        own.prove(&mut found, &[]);
        assert!(found.damage.is_empty() && found.is_disputed, "{found:?}");
        assert!(found.proof.is_some_and(|it| it.is_disputed()));
    }
}
