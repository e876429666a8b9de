//! The verdicts on damaged directories of real etcd, whose true keys are known.

use std::fs::File;

use etcd::request::{LeaseGrant, Request};
use etcd_datadir::{DataDir, DataFile, ExportAs, Repaired};
use files::NewFiles;
use files::report::Proof;
use serde_json::{Map, Value, json};

use crate::corpus;
use crate::fixtures::{DB, as_backup, listed, restored, with_db_changed, without_pages};
use crate::machine::{Machine, changed, directory};

const NEEDS_LOG: &str = "Not proved: that takes a complete log";
const INTACT: &str = "Intact since it was saved. Not proved: that takes a complete log";

fn repair(name: &str) -> Option<Repaired> {
    Some(corpus::open(&reference::data("reports6")?, name).repair(None, 0, Vec::new()).unwrap())
}

/// The keys in the form of the reference data.
pub(crate) fn checksums(directory: &DataDir) -> Value {
    let keys = listed(directory, 0).into_iter().map(|kv| {
        let mut crc = flate2::Crc::new();
        crc.update(&kv.value);
        let fields = json!([crc.sum(), kv.create_revision, kv.mod_revision, kv.version, kv.lease]);
        (String::from_utf8_lossy(&kv.key).into_owned(), fields)
    });
    Value::Object(keys.collect())
}

/// Asserts the calm verdict on data that these witnesses have too.
#[track_caller]
pub(crate) fn assert_matches(proof: &Proof, names: &[&str]) {
    let reason = format!("Matches {}. {NEEDS_LOG}", names.join(" and "));
    let expected = json!({"status": "unproved", "reason": reason, "matches": names});
    assert_eq!(json!(proof), expected);
    assert_eq!(proof.line().to_string(), reason);
}

fn verdict_of_verify(input: &DataDir) -> String {
    let mut found = input.verify(None);
    input.prove(&mut found, &[]);
    found.proof.unwrap().line().to_string()
}

#[reference::test]
fn verdicts_prove_only_what_real_etcd_had() {
    let Some(folder) = reference::data("reports6") else { return };
    let expected =
        flate2::read::GzDecoder::new(File::open(folder.join("expected.json.gz")).unwrap());
    let expected: Map<String, Value> = serde_json::from_reader(expected).unwrap();
    let mut proved = Vec::new();
    for (name, truth) in &expected {
        let input = corpus::open(&folder, name);
        let verdict = verdict_of_verify(&input);
        assert!(verdict.starts_with("Not proved") || verdict.starts_with("Lost"), "{name}");
        let repaired = input.repair(None, 0, Vec::new()).ok();
        let is_claimed = |it: &Repaired| {
            it.proof.is_confirmed() || it.proof.notes.concat().contains("what the server had")
        };
        let Some(repaired) = repaired.filter(is_claimed) else { continue };
        assert_eq!(
            checksums(&directory(repaired.files)),
            truth["states"][repaired.served.unwrap().to_string()],
            "{name}"
        );
        proved.push(name);
    }
    assert_eq!(proved, ["copy-with-complete-wal"]);
}

#[reference::test]
fn verdicts_name_the_consequences_in_the_last_line() {
    for (name, start, part) in [
        ("history-restarts", "Lost", "the result ends at revision 151"),
        ("copy-skips-two-puts", "Not proved", "`--with`"),
        ("entries-applied-twice", "Not proved", "Keys may be missing or wrong"),
        ("flip-with-intact-copy", "Not proved", "copies that differ: /app/jobs/02"),
        ("leases-dropped", "Lost", "will never expire: /app/"),
        ("authentication-off", "Lost", "Authentication is now off"),
        ("old-leaf", "Lost", "will never expire: /app/nodes/01"),
        ("two-holes", "Lost", "are back: /app/"),
        ("other-keys-named", "Lost", "an unknown number of keys"),
        ("exact-but-alarming", "Not proved", "chain is broken"),
    ] {
        let Some(repaired) = repair(name) else { return };
        let lines = NewFiles::from(repaired).notes();
        let last = lines.last().unwrap().to_string();
        assert!(last.starts_with(start) && last.contains(part), "{name}: {last}");
        assert!(lines.len() < 25, "{name} has {} lines", lines.len());
    }
}

#[reference::test]
fn verdicts_leave_a_second_consequence_to_a_warning() {
    let Some(repaired) = repair("old-leaf") else { return };
    let warning =
        "WARNING: These keys may have been deleted, and are back: /app/nodes/01, /app/nodes/14";
    let lines = NewFiles::from(repaired).notes();
    assert!(lines.iter().any(|line| line.to_string().starts_with(warning)), "{lines:?}");
}

#[reference::test]
fn verdicts_come_with_the_keys_whose_last_write_is_before_a_hole() {
    let Some(repaired) = repair("two-holes") else { return };
    for key in ["nodes/10", "nodes/14", "nodes/19", "nodes/29", "users/20"] {
        assert!(repaired.warnings.concat().contains(key), "{key}: {:?}", repaired.warnings);
    }
}

#[reference::test]
fn verdicts_remember_a_repair_that_lost_keys() {
    let Some(repaired) = repair("loss-forgotten") else { return };
    let verdict = verdict_of_verify(&directory(repaired.files));
    assert!(verdict.starts_with("Lost: an earlier repair may have lost keys"), "{verdict}");
}

/// The backup of a server that has put a value into three keys.
fn backup_with(value: &str) -> DataDir {
    let mut machine = Machine::boot(&[]);
    for key in ["a", "b", "c"] {
        machine.put(key, value);
    }
    backup_of(&machine.files())
}

pub(crate) fn backup_of(files: &[DataFile]) -> DataDir {
    directory(vec![as_backup(files.iter().find(|file| file.path == DB).unwrap())])
}

#[test]
fn verdicts_do_not_take_the_new_digest_of_a_damaged_backup_for_a_proof() {
    let backup = backup_with("original");
    assert_eq!(verdict_of_verify(&backup), INTACT);
    let flipped = changed(&backup.files()[0], |bytes| {
        let at = memchr::memmem::rfind(bytes, b"original").unwrap();
        bytes[at] ^= 1;
    });
    let repaired = directory(vec![flipped]).repair(None, 0, Vec::new()).unwrap();
    assert!(!repaired.proof.is_confirmed());
    assert_eq!(
        verdict_of_verify(&directory(repaired.files)),
        "Not proved: it comes from a repair or an export that was not proved"
    );
}

#[test]
fn verdicts_accept_the_backup_of_a_restore_and_name_another() {
    let mut machine = Machine::boot(&restored(&backup_with("first")));
    machine.put("d", "later");
    let input = directory(machine.files());
    let with = |value| {
        input.repair_with(&[("old.db".into(), backup_with(value))], None, 0, Vec::new()).unwrap()
    };
    assert_matches(&with("first").proof, &["old.db"]);
    let other = with("other").proof.line().to_string();
    assert!(other.starts_with("Not proved: the database and old.db differ in a, b, c"), "{other}");
}

#[test]
fn verdicts_of_verify_name_a_value_in_which_the_backup_differs() {
    let mut machine = Machine::boot(&[]);
    for key in ["first", "second", "third"] {
        machine.put(key, &key.to_uppercase());
    }
    let backup = backup_of(&machine.files());
    let mut machine = Machine::boot(&restored(&backup));
    machine.put("d", "later");
    let input = directory(with_db_changed(machine.files(), b"SECOND", |value| value[0] ^= 1));
    let mut found = input.verify(None);
    assert!(found.is_clean());
    let witnesses = [("old.db".into(), backup)];
    let repaired = input.repair_with(&witnesses, None, 0, Vec::new()).unwrap();
    let line = repaired.proof.line().to_string();
    assert!(line.starts_with("Not proved: the database and old.db differ in second"), "{line}");
    assert_eq!(listed(&directory(repaired.files), 0), listed(&input, 0));
    input.prove(&mut found, &witnesses);
    assert!(!found.is_clean() && found.proof == Some(repaired.proof), "{found:?}");
}

#[test]
fn verdicts_count_the_later_writes_of_a_backup_as_lost() {
    let mut machine = Machine::boot(&[]);
    machine.put("a", "early");
    let early = machine.files();
    let mut machine = Machine::boot(&early);
    (0..40).for_each(|_| machine.tick());
    machine.put("b", "late");
    let verdict = |backup| {
        let repaired =
            directory(early.clone()).repair_with(&[("new.db".into(), backup)], None, 0, Vec::new());
        repaired.unwrap().proof.line().to_string()
    };
    assert!(verdict(backup_of(&machine.files())).starts_with("Lost: new.db has later writes"));
    assert!(
        verdict(backup_with("foreign")).starts_with("Not proved: the WAL and new.db differ in a")
    );
}

#[reference::test]
fn verdicts_survive_an_export_of_damaged_or_unproved_data() {
    let exported = |files| {
        verdict_of_verify(&directory(
            directory(files).export(ExportAs::Snapshot, Vec::new()).unwrap().files,
        ))
    };
    let mut machine = Machine::boot(&[]);
    for value in ["first", "second", "original"] {
        machine.put("key", value);
    }
    let files = machine.files();
    assert_eq!(exported(files.clone()), INTACT);
    let damaged = with_db_changed(files, b"original", |value| value[0] ^= 1);
    assert!(exported(damaged.clone()).starts_with("Not proved"));
    assert_eq!(exported(directory(damaged).repair(None, 0, Vec::new()).unwrap().files), INTACT);
    let Some(unproved) = repair("flip-with-intact-copy") else { return };
    assert!(exported(unproved.files).starts_with("Not proved"));
}

#[test]
fn verdicts_tell_the_backup_of_a_restore_from_one_with_the_same_keys() {
    let mut machine = Machine::boot(&[]);
    machine.put("a", "first");
    let files = machine.files();
    let mut machine = Machine::boot(&files);
    (0..40).for_each(|_| machine.tick());
    machine.call(Request::LeaseGrant(LeaseGrant { id: 7, ttl: 1000 })).unwrap();
    let (before, after) = (backup_of(&files), backup_of(&machine.files()));
    let mut machine = Machine::boot(&restored(&after));
    machine.put("b", "later");
    let files = machine.files();
    let with = |files, backup| {
        directory(files).repair_with(&[("old.db".into(), backup)], None, 0, Vec::new()).unwrap()
    };
    assert_matches(&with(files.clone(), after).proof, &["old.db"]);
    let wrong = with(files.clone(), before);
    assert!(!wrong.proof.is_confirmed() && wrong.done.is_empty(), "{:?}", wrong.done);
    assert!(wrong.proof.line().text.contains("differ in their leases"), "{:?}", wrong.proof);
    let own = backup_of(&files);
    let rebuilt = with(files.into_iter().filter(|file| file.path != DB).collect(), own);
    assert_eq!(rebuilt.keys, 2);
    assert_matches(&rebuilt.proof, &["old.db"]);
}

#[test]
fn verdicts_doubt_the_backup_of_a_twin_cluster_with_another_lease() {
    let [own, twin] = [7, 8].map(|id| {
        let mut machine = Machine::boot(&restored(&backup_with("first")));
        (0..40).for_each(|_| machine.tick());
        machine.call(Request::LeaseGrant(LeaseGrant { id, ttl: 1000 })).unwrap();
        machine.put("d", "later");
        machine.files()
    });
    let backups = [&twin, &own].map(|files| ("old.db".into(), backup_of(files)));
    let emptied = directory(own.iter().filter(|file| file.path != DB).cloned().collect());
    let proof =
        |input: &DataDir, backups| input.repair_with(backups, None, 0, Vec::new()).unwrap().proof;
    assert!(!proof(&directory(own), &backups[..1]).is_confirmed());
    assert!(!proof(&emptied, &backups).is_confirmed());
    // Nothing is left that could tell the twin's backup from the right one.
    assert_matches(&proof(&emptied, &backups[..1]), &["old.db"]);
}

#[test]
fn verdicts_use_the_backup_of_a_restore_for_lost_pages_without_a_proof() {
    let backup = backup_with("first");
    let mut machine = Machine::boot(&restored(&backup));
    for number in 0..20 {
        machine.put(&format!("key/{number}"), &"x".repeat(600));
    }
    let files = machine.files();
    let damaged = directory(without_pages(files.clone(), b"first"));
    let repaired = damaged.repair_with(&[("old.db".into(), backup)], None, 0, Vec::new()).unwrap();
    assert!(!repaired.proof.is_confirmed());
    assert_eq!(repaired.proof.matches, ["old.db"]);
    assert_eq!(listed(&directory(repaired.files), 0), listed(&directory(files), 0));
}

#[test]
fn verdicts_call_a_healthy_backup_intact_also_after_a_repair() {
    let backup = backup_with("original");
    let mut found = backup.verify(None);
    backup.prove(&mut found, &[]);
    assert!(found.is_clean() && found.warnings.is_empty(), "{found:?}");
    let expected = json!({"status": "unproved", "reason": INTACT, "matches": []});
    assert_eq!(json!(found.proof), expected);
    let repaired = backup.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(json!(repaired.proof), expected);
    assert_eq!(verdict_of_verify(&directory(repaired.files)), INTACT);
}

#[test]
fn verdicts_list_all_backups_that_match_in_the_order_of_their_names() {
    let mut machine = Machine::boot(&restored(&backup_with("first")));
    machine.put("d", "later");
    let mut machine = Machine::boot(&machine.files());
    let files = machine.files();
    let input = directory(files.clone());
    let mut found = input.verify(None);
    let witnesses = [("new.db".into(), backup_of(&files)), ("a.db".into(), backup_with("first"))];
    input.prove(&mut found, &witnesses);
    assert!(found.is_clean(), "{found:?}");
    assert_matches(&found.proof.unwrap(), &["a.db", "new.db"]);
}
