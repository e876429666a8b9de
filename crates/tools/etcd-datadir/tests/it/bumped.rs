//! Directories that were restored with `--bump-revision`, which adds a row without a key and skips revisions.

use etcd::request::Request;
use etcd_datadir::{DataDir, DataFile, Export, ExportAs, Verification, Witness};
use serde_json::json;

use crate::fixtures::{listed, restored, without_pages};
use crate::machine::{Machine, directory};
use crate::verdicts::backup_of;

/// Two backups of one server. Only the later backup has `key/2` and `key/3`.
fn backups() -> [DataDir; 2] {
    let mut machine = Machine::boot(&[]);
    [0, 2].map(|first| {
        machine.put(&format!("key/{first}"), "saved");
        machine.put(&format!("key/{}", first + 1), "saved");
        backup_of(&machine.files())
    })
}

/// The files of a server that started from a backup with a bump, and then got some puts.
fn bumped(backup: &DataDir, bump_revision: i64, puts: usize) -> Vec<DataFile> {
    let export = Export { bump_revision, ..ExportAs::Snapshot.into() };
    let snapshot = directory(backup.export(export, Vec::new()).unwrap().files);
    let mut machine = Machine::boot(&restored(&snapshot));
    for number in 0..puts {
        machine.put(&format!("later/{number}"), &"x".repeat(600));
    }
    machine.files()
}

fn verified(files: Vec<DataFile>, backup: &DataDir) -> Verification {
    let input = directory(files);
    let mut found = input.verify(None);
    input.prove(&mut found, &[("backup.db".into(), backup.clone())]);
    found
}

#[track_caller]
fn assert_matches(found: &Verification) {
    assert!(found.is_clean() && found.warnings.is_empty(), "{found:?}");
    assert_eq!(json!(found.proof)["matches"], json!(["backup.db"]), "{found:?}");
    assert!(found.proof.as_ref().unwrap().is_confirmed(), "{found:?}");
}

#[test]
fn bumped_directory_matches_the_backup_that_was_restored() {
    let [_, backup] = backups();
    for bump in [1, 1000] {
        for puts in [0, 1, 10] {
            assert_matches(&verified(bumped(&backup, bump, puts), &backup));
        }
    }
}

#[test]
fn bumped_directory_matches_a_backup_that_was_bumped_before() {
    let [_, first] = backups();
    let backup = backup_of(&bumped(&first, 100, 3));
    assert_matches(&verified(bumped(&backup, 1000, 3), &backup));
}

#[test]
fn bumped_repair_matches_the_backup_from_just_before() {
    let mut machine = Machine::boot(&[]);
    machine.put("key", "saved");
    let files = machine.files();
    let repaired = directory(files.clone()).repair(None, 1000, Vec::new()).unwrap();
    let mut machine = Machine::boot(&repaired.files);
    machine.put("key", "later");
    assert_matches(&verified(machine.files(), &backup_of(&files)));
}

#[test]
fn bumped_directory_neither_matches_an_older_backup_nor_disagrees_with_it() {
    let [older, backup] = backups();
    let found = verified(bumped(&backup, 1000, 10), &older);
    assert!(found.is_clean(), "{found:?}");
    assert_eq!(json!(found.proof)["matches"], json!([]), "{found:?}");
}

#[test]
fn bumped_directory_gets_its_lost_pages_back_from_the_backup() {
    let [_, backup] = backups();
    let files = bumped(&backup, 1000, 20);
    let damaged = directory(without_pages(files.clone(), b"later/12"));
    let witnesses: [Witness; 1] = [("backup.db".into(), backup)];
    let repaired = damaged.repair_with(&witnesses, None, 0, Vec::new()).unwrap();
    assert_eq!(json!(repaired.proof)["matches"], json!(["backup.db"]), "{:?}", repaired.proof);
    assert_eq!(listed(&directory(repaired.files), 0), listed(&directory(files), 0));
}

#[test]
fn bumped_directory_has_no_key_without_a_name() {
    let [_, backup] = backups();
    let input = directory(bumped(&backup, 1000, 0));
    assert_eq!(listed(&input, 0), listed(&backup, 0));
    let Request::Range(unnamed) = Request::get("") else { unreachable!() };
    assert_eq!(input.list(&unnamed).unwrap().next_page(1).unwrap().unwrap().count, 0);
    let space = input.inspect().space.unwrap();
    assert_eq!((space.live_keys, space.keys.len()), (4, 4));
}
